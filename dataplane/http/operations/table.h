// The table of operations: for each call that a vendor serves, how it is billed, which stored objects it names or
// creates, and who may make it. Source: the SDKs in tests/e2e/requirements.txt; the soak row sdk-operations lists what
// they have and this table lacks. Thread: constants.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "shared/provider/types.h"

namespace aurora::operations {

enum class Billing : uint8_t {
  kFree,
  kUsage,      // by the tokens or units of the request and its response, at the model's price
  kJob,        // likewise, but the usage is reported when the job has finished
  kStorage,    // by time or size, which no response reports; it runs no model that the client could choose
  kUnmetered,  // it runs a model, but the response does not report all that the vendor bills
};

enum Methods : uint8_t {
  kGet = 1,  // and HEAD
  kPost = 2,
  kPut = 4,
  kPatch = 8,
  kDelete = 16,
  kOptions = 32,
  kUnknownMethod = 64,
  kAnyMethod = 127,
};

enum Effects : uint8_t {
  kCreates = 1,           // The response is a new object, which belongs to the caller.
  kIssuesCredential = 2,  // The response lets its holder call the vendor past this gateway.
  kWholeAccount = 4,      // It reads or changes what all teams share.
  // It runs, searches or continues the object in its path. Any other write changes that object, which needs an owner.
  kOnlyUses = 8,
};

struct Operation {
  uint8_t methods;
  // The path without its version and project. Google's ":method" is a segment. "a|b" is either word, "*" any segment,
  // and "**" any number of segments. "{id}" is the stored object that the operation names.
  std::string_view path;
  Billing billing;
  uint8_t effects = 0;
};

// The rows that apply at a provider of this type, in the order in which they are searched. Providers copy each other's
// APIs, so the rows of the large vendors apply to all of them.
std::span<const std::span<const Operation>> TablesOf(provider::Type type);

enum class Ownership : uint8_t {
  kRow,       // recorded in the registry, so that lists can be filtered
  kSealedId,  // encrypted into the id, because there is an object for each request
};

struct Collection {
  std::string_view name;
  Ownership ownership = Ownership::kRow;
  bool makes_files = false;   // Its objects name files or models that the provider has created for them.
  bool chosen_names = false;  // At Google the client chooses the id, which may be any word.
};

// Returns null if no vendor stores objects under this name. Case is ignored.
const Collection* CollectionNamed(std::string_view name);

}  // namespace aurora::operations

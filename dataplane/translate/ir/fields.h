// The fields of requests that no writer needs to understand, and what becomes of each one at another protocol.
// To treat a new field differently, change its row in the folder of the client's protocol. A field without a row is
// dropped and named. Thread: constant data.
#pragma once

#include <initializer_list>
#include <span>
#include <string_view>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/translate/ir/losses.h"
#include "dataplane/translate/ir/message.h"
#include "dataplane/translate/ir/models.h"
#include "dataplane/translate/ir/request_fields.h"

namespace aurora::dialect {

// What becomes of a field at a protocol that does not have it.
inline constexpr std::string_view kDrop = "-";    // named in the list of dropped fields
inline constexpr std::string_view kRefuse = "!";  // status 400

struct FieldRule {
  struct Known {
    Protocol protocol = Protocol::kVertex;  // the default matches no body
    std::string_view name = {};
  };

  std::string_view name;       // at the client's protocol
  std::string_view unused;     // a value that has no effect, beside null, false, "", [] and {}
  std::string_view elsewhere;  // kDrop or kRefuse
  Known known[kProtocols];     // the other protocols that have the field
};

struct FieldTable {
  std::span<const FieldRule> plain;
};

// Adds a member of the client's request to `request.plain`, unless it has no effect.
void ReadPlain(Json member, Request& request);
// Names the members of an object that its reader does not know, unless they are empty.
void DropOthers(Json object, std::string_view path, std::initializer_list<std::string_view> known, Losses& losses);
// Reads a reasoning effort, and names a word that is none.
Effort ReadEffort(Json word, Request& request, Losses& losses);
// Writes the plain fields that `to` and the model know, and rejects or drops the others.
void WritePlain(const Request& request, Protocol to, const Target& target, JsonWriter& writer, Losses& losses);

}  // namespace aurora::dialect

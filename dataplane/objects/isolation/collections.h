// The collections in which providers store objects, and where a path points in them. Thread: pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace aurora::objects {

enum class Ownership : uint8_t {
  kRow,       // recorded in the Registry, so that lists can be filtered
  kSealedId,  // encrypted into the id, because there is an object for each request
};

struct Collection {
  std::string_view name;
  Ownership ownership;
  bool makes_files;  // its objects name files that the provider has created for them
};

struct Location {
  const Collection* collection = nullptr;  // null: the path names none
  std::string id;                          // "": the collection itself
  std::string below;                       // the segments after the id, such as "content"

  bool in(std::string_view name) const { return collection != nullptr && collection->name == name; }
};

// `path` may have any prefix, and may be written in any way that a provider is likely to accept.
Location Locate(std::string_view path);

// Whether the path concerns the provider's whole account: its users, keys, projects or bills.
bool IsAccountAdministration(std::string_view path);

}  // namespace aurora::objects

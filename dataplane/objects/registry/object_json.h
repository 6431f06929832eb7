// What the JSON of providers says about a stored object. Thread: pure. Lifetime: results point into the document.
#pragma once

#include <algorithm>
#include <string_view>

#include "dataplane/base/json/json.h"
#include "dataplane/objects/registry/registry.h"

namespace aurora::objects {

// "": the value cannot be an id. Google's "files/abc" is "abc".
inline std::string_view IdIn(dialect::Json value) {
  const std::string_view id = value.text().substr(value.text().rfind('/') + 1);
  const bool plain = std::all_of(id.begin(), id.end(), [](char c) { return c > ' ' && c < '\x7f' && c != '\\'; });
  return plain && id.size() <= kIdBytesMax ? id : std::string_view();
}

inline std::string_view IdOf(dialect::Json object) {
  const dialect::Json name = object["name"];
  return IdIn(object["id"] || name.text().find('/') == std::string_view::npos ? object["id"] : name);
}

// The array of a response that is a list; null if it is an object.
inline dialect::Json EntriesOf(dialect::Json root) {
  if (root.is_array()) {
    return root;
  }
  if (IdOf(root).empty()) {
    for (const dialect::Json member : root) {
      if (member.is_array() && (member.name() == "data" || (!member.empty() && (*member.begin()).is_object()))) {
        return member;
      }
    }
  }
  return {};
}

// The response, if this is one or an event about one.
inline dialect::Json ResponseIn(dialect::Json root) {
  return root["response"].is_object() ? root["response"] : root;
}

// Google's batch has its results in one or both of these places.
inline dialect::Json OutputOfBatch(dialect::Json batch) {
  const dialect::Json output = batch["metadata"]["output"];
  return output.is_object() && !output.empty() ? output : batch["response"];
}

// Returns the batch whose results Google stores in a file of this name, or "".
inline std::string_view BatchOfFile(std::string_view id) {
  constexpr std::string_view kPrefix = "batch-";
  return id.starts_with(kPrefix) ? id.substr(kPrefix.size()) : std::string_view();
}

inline bool IsRunning(dialect::Json response) {
  const std::string_view status = response["status"].text();
  return status == "queued" || status == "in_progress";
}

}  // namespace aurora::objects

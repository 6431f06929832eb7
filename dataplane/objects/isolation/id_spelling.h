// How requests spell ids. References and its quick test share these rules. Thread: pure.
#pragma once

#include <cstddef>
#include <string_view>

#include "dataplane/objects/isolation/sealed_id.h"
#include "shared/http/message.h"

namespace aurora::objects {

// A longer string is no id, even if each character is written as \uXXXX.
inline constexpr size_t kEscapedBytesMax = 6 * kSealedBytesMax;
// A shorter id is looked for only where an id is expected, because it could be an ordinary word.
inline constexpr size_t kDistinctIdBytes = Registry::kEndBytes;
inline constexpr std::string_view kGoogleFiles = "files/";

// Removes the query and the fragment of a URL.
inline std::string_view WithoutQuery(std::string_view text) {
  text = text.substr(0, text.find('#'));
  return text.substr(0, text.find('?'));
}

// A proxy in front of Google may put its own host into the URI of a file.
inline bool IsGoogleUri(std::string_view path) {
  if (!http::StartsWithIgnoreCase(path, "http")) {
    return false;
  }
  const std::string_view host = path.substr(path.find(':') + 1);
  return http::StartsWithIgnoreCase(host, "//generativelanguage.googleapis.com") ||
         path.find("/v1beta/files/") != std::string_view::npos;
}

// Whether a tool of this type runs code in a container.
inline bool RunsCode(std::string_view type) {
  return type == "code_interpreter" || type == "shell" || type.starts_with("code_execution");
}

}  // namespace aurora::objects

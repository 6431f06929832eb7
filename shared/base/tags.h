// Lists of request tags, as headers, usage rows and usage totals have them: separated by commas.
// Source: docs/reference/usage.md#tags.
// Thread: pure functions.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "shared/base/utf8.h"

namespace aurora {

inline constexpr size_t kTagBytesMax = 128;
inline constexpr size_t kClientTagsMax = 16;  // of one request, besides those of its key
// Stands for all tags of a request that are invalid or beyond a bound.
inline constexpr std::string_view kExcessTag = "(other)";

// Removes the first tag from the list and returns it without surrounding white space. It may be empty.
constexpr std::string_view TakeTag(std::string_view& list) {
  std::string_view tag = list.substr(0, list.find(','));
  list.remove_prefix(std::min(tag.size() + 1, list.size()));
  tag.remove_prefix(std::min(tag.find_first_not_of(" \t"), tag.size()));
  return tag.substr(0, tag.find_last_not_of(" \t") + 1);
}

constexpr bool HasTag(std::string_view list, std::string_view tag) {
  while (!list.empty()) {
    if (TakeTag(list) == tag) {
      return true;
    }
  }
  return false;
}

inline std::vector<std::string> SplitTags(std::string_view list) {
  std::vector<std::string> tags;
  while (!list.empty()) {
    tags.emplace_back(TakeTag(list));
  }
  return tags;
}

inline void AppendTag(std::string_view tag, std::string& list) {
  list.append(list.empty() ? "" : ",").append(tag);
}

// Returns "env" for "env:prod" and "env=prod", and "" for a tag without a value.
constexpr std::string_view NameOfTag(std::string_view tag) {
  const size_t end = tag.find_first_of(":=");
  return tag.substr(0, end == std::string_view::npos ? 0 : end);
}

inline bool IsValidTag(std::string_view tag) {
  const auto is_forbidden = [](unsigned char c) { return c < ' ' || c == 0x7f || c == ','; };
  return !tag.empty() && tag.size() <= kTagBytesMax && tag.front() != ' ' && tag.back() != ' ' && tag != kExcessTag &&
         IsUtf8(tag) && std::none_of(tag.begin(), tag.end(), is_forbidden);
}

}  // namespace aurora

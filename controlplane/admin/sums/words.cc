#include "controlplane/admin/sums/words.h"

#include <algorithm>

#include "shared/base/lower_case.h"

namespace aurora::sums {

Words::Words(std::string_view search) {
  while (!search.empty()) {
    const std::string_view word = search.substr(0, search.find(' '));
    search.remove_prefix(std::min(word.size() + 1, search.size()));
    if (!word.empty()) {
      words_.push_back(Utf8ToLower(word));
    }
  }
}

bool Words::AreIn(std::string_view text) const {
  // A search of the usage log calls this for every row, and most paths need no copy.
  const bool is_lower = std::ranges::none_of(text, [](unsigned char c) { return c >= 0x80 || (c >= 'A' && c <= 'Z'); });
  const std::string copy = is_lower ? "" : Utf8ToLower(text);
  const std::string_view lower = is_lower ? text : copy;
  return std::ranges::all_of(words_, [lower](const std::string& word) { return lower.find(word) != lower.npos; });
}

}  // namespace aurora::sums

#include "controlplane/verdicts/key_names.h"

#include <algorithm>

namespace aurora::verdicts {

std::string WithKeyNames(std::string_view text, const NameOfKey& name_of) {
  constexpr std::string_view kScope = "key:";
  std::string out;
  std::string_view previous;
  bool in_command = false;
  while (!text.empty()) {
    const std::string_view word = text.substr(0, text.find(' '));
    const std::string_view bare = word.substr(0, word.find_last_not_of(":;,.") + 1);

    std::string id;
    if (bare.starts_with(kScope)) {
      id = bare.substr(kScope.size(), bare.find('@') - kScope.size());
    } else if (previous == "key" || previous == "AuthKey") {
      id = bare;
    }
    const std::string name = id.empty() || in_command ? "" : name_of(id);

    out += bare;
    if (!name.empty() && name != id) {
      out += " (" + name + ")";
    }
    const std::string_view with_space = text.substr(0, word.size() + 1);
    out += with_space.substr(bare.size());
    text.remove_prefix(with_space.size());
    in_command = in_command != (std::ranges::count(word, '`') % 2 == 1);
    previous = word;
  }
  return out;
}

}  // namespace aurora::verdicts

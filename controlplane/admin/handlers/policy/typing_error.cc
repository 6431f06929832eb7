#include "controlplane/admin/handlers/policy/typing_error.h"

#include <algorithm>
#include <string>

#include "absl/strings/ascii.h"

namespace aurora::admin {

bool IsTypingError(std::string_view typed, std::string_view known) {
  const bool ends_in_word =
      known.size() >= 4 && std::ranges::all_of(known.substr(known.size() - 4), absl::ascii_isalpha);
  const size_t longer = std::max(typed.size(), known.size());
  while (!typed.empty() && known.starts_with(typed.front())) {
    typed.remove_prefix(1);
    known.remove_prefix(1);
  }
  size_t same_end = 0;
  for (; !typed.empty() && known.ends_with(typed.back()); ++same_end) {
    typed.remove_suffix(1);
    known.remove_suffix(1);
  }
  if (typed.size() > 2 || known.size() > 2 || std::string(typed).append(known).find_first_of("0123456789") < 4) {
    return false;
  }

  const bool swapped = typed.size() == 2 && known.size() == 2 && typed[0] == known[1] && typed[1] == known[0];
  const bool missing = typed.size() + known.size() == 1;
  const bool replaced = typed.size() == 1 && known.size() == 1;

  // A series may be numbered by its last letter, as prod-a and prod-b or teama and teamb are.
  constexpr std::string_view kFirstLetters = "abcdABCD";
  const bool counts_up = replaced && kFirstLetters.contains(typed[0]) && kFirstLetters.contains(known[0]);
  const bool wrong = replaced && (same_end > 0 || (ends_in_word && !counts_up));
  return (swapped && longer >= 3) || (missing && longer >= 4) || (wrong && longer >= 5);
}

}  // namespace aurora::admin

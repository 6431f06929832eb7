#include "shared/signin/sign_out.h"

#include "shared/base/user_path.h"
#include "shared/signin/person.h"

namespace aurora::signin {

bool SignOuts::Blocks(uint64_t person, std::string_view key_path) const {
  const auto covers_key = [key_path](std::string_view id) {
    const std::string_view name = PersonOfBlock(id);
    const std::string_view scope = id.substr(name.size());
    return IsWithinPath(key_path, scope) || PersonPath(key_path, name) == scope;
  };
  const auto found = blocks.find(person);
  return found != blocks.end() && std::ranges::any_of(found->second, covers_key);
}

}  // namespace aurora::signin

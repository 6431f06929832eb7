#include "controlplane/admin/handlers/traffic/person_filter.h"

#include <vector>

#include "controlplane/admin/handlers/traffic/keys_and_limits.h"
#include "controlplane/policy/kinds/field.h"
#include "controlplane/policy/rbac/rights.h"
#include "shared/base/lower_case.h"

namespace aurora::admin {

std::string PathAsPerson(const Caller& caller, const std::string& typed_path) {
  const std::string path = kinds::AskedUserPath(typed_path);
  const size_t name = path.rfind('/') + 1;
  const std::string person = path.substr(0, name) + Utf8ToLower(path.substr(name));
  return person == path || (caller.role == access::kTeam && !access::Covers(caller.user_path, person)) ? "" : person;
}

void HasKeysAt(store::Store& store, const std::string& typed_path, std::function<void(bool)> then) {
  const auto keys = std::make_shared<std::vector<v1::KeyUsage>>();
  store.Read([keys, path = kinds::AskedUserPath(typed_path)](
                 store::Reader& reader) { return ReadKeys(reader, path, 0, keys.get()); },
             [keys, then = std::move(then)](const absl::Status& status) { then(!status.ok() || !keys->empty()); });
}

}  // namespace aurora::admin

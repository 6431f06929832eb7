#include "dataplane/objects/isolation/tenant.h"

#include "dataplane/routing/auth/tuned_models.h"
#include "shared/base/user_path.h"

namespace aurora::objects {
namespace {

std::string_view PersonOfOwner(std::string_view owner) {
  return owner.substr(0, owner.size() - 1);
}

std::string_view NameInPath(std::string_view path) {
  return path.substr(path.rfind('/') + 1);
}

}  // namespace

bool Tenant::MayUse(const Object& object) const {
  if (object.tuned_model.empty()) {
    return MayUseObjectsOf(object.owner);
  }
  const bool is_persons_path = !person.empty() && person == key_path;
  return !among_teams || policy::IsInTeamOfModel(key_path, is_persons_path, object.owner);
}

bool Tenant::MayUseObjectsOf(std::string_view owner) const {
  if (!IsPersonal(owner)) {
    return IsRootPath(key_path) ? !among_teams || IsRootPath(owner) : IsWithinPath(owner, key_path);
  }

  // The name alone is not enough, because the administrator of any team can make a key for it.
  const std::string_view path = PersonOfOwner(owner);
  const bool is_below_key = !IsRootPath(key_path) && IsWithinPath(path, key_path);
  return path == person || (is_below_key && !person.empty() && NameInPath(path) == NameInPath(person));
}

std::string Tenant::AsOwner() const {
  return person.empty() ? std::string(key_path) : std::string(person) + '/';
}

std::string_view TeamOfOwner(std::string_view owner) {
  return IsPersonal(owner) ? PathAbove(PersonOfOwner(owner)) : owner;
}

}  // namespace aurora::objects

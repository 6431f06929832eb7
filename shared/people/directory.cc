#include "shared/people/directory.h"

#include <algorithm>

#include "shared/base/user_path.h"
#include "shared/signin/person.h"
#include "shared/signin/sign_out.h"

namespace aurora::people {

void Directory::Occupy(std::string_view path) {
  while (!path.empty() && occupied_paths_.emplace(path).second) {
    path = PathAbove(path);
  }
}

void Directory::AddKey(std::string_view id, const v1::AuthKeyResolved& key, bool serves_tokens) {
  const v1::AuthKeySpec& spec = key.spec();
  const bool shared = serves_tokens || NamesPeople(spec);
  const Owner owner = shared ? Owner() : OwnerOf(spec);
  keys_[std::string(id)] = {.name = spec.name(),
                            .user_path = spec.user_path(),
                            .owner = owner,
                            .contact = shared ? signin::PersonSegment(spec.owner()) : "",
                            .metadata = spec.metadata().text(),
                            .names_people = NamesPeople(spec),
                            .serves_tokens = serves_tokens,
                            .enabled = key.enabled(),
                            .revoked = key.has_deactivated_at()};

  names_owners_ = names_owners_ || !spec.owner().empty();
  Occupy(spec.user_path());
  if (shared) {
    naming_paths_.insert(spec.user_path() == "/" ? "" : spec.user_path());
  }
  if (!owner.name.empty()) {
    owners_.insert(owner.name);
    owned_paths_.insert(owner.path);
  }
}

void Directory::AddTeam(const v1::TeamSpec& team) {
  teams_[team.path()] = team;
  Occupy(team.path());
}

void Directory::AddBlock(std::string_view id, const v1::PersonBlockSpec& block) {
  blocks_.emplace(signin::PersonOfBlock(id), block);
}

std::string Directory::PersonAt(std::string_view path) const {
  if (teams_.contains(path)) {
    return "";
  }
  std::string name = signin::SegmentOfPath(path);
  if (IsAddress(name) || owned_paths_.contains(path)) {
    return name;
  }

  // A path without keys was named by a request, unless its key has since been moved or deleted.
  const bool was_named = naming_paths_.contains(PathAbove(path)) || owners_.contains(name) || blocks_.contains(name);
  return was_named && !occupied_paths_.contains(path) ? name : "";
}

std::string_view Directory::TeamOf(std::string_view path) const {
  while (!teams_.contains(path) && !PathAbove(path).empty()) {
    path = PathAbove(path);
  }
  return PersonAt(path).empty() ? path : "";
}

std::vector<std::string> Directory::NamesakesOf(std::string_view person) const {
  std::vector<std::string> paths;
  for (const std::string& path : occupied_paths_) {
    if (signin::SegmentOfPath(path) == person && PersonAt(path).empty()) {
      paths.push_back(path);
    }
  }
  std::ranges::sort(paths);
  return paths;
}

std::string_view Directory::KeyName(std::string_view id) const {
  const auto found = keys_.find(id);
  return found == keys_.end() ? std::string_view() : found->second.name;
}

}  // namespace aurora::people

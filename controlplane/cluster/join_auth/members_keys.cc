#include "controlplane/cluster/join_auth/members_keys.h"

#include <algorithm>
#include <utility>

namespace aurora::joining {

MembersKeys::MembersKeys(std::vector<MembersKey> stored) {
  for (MembersKey& key : stored) {
    const std::string id = key.id;
    keys_[id] = std::move(key);
  }
}

absl::Status MembersKeys::Revoke(std::string_view id) {
  const auto at = keys_.find(id);
  if (at == keys_.end()) {
    return NotFound("id: no members' key \"" + std::string(id) + "\"; `cluster members-key list` shows them");
  }
  at->second.revoked = true;
  return absl::OkStatus();
}

bool MembersKeys::Merge(const MembersKey& told) {
  if (const auto at = keys_.find(told.id); at != keys_.end()) {
    return told.revoked && !std::exchange(at->second.revoked, true);
  }
  if (keys_.size() >= kKnownKeysMax) {
    return false;
  }

  keys_[told.id] = told;
  ForgetSurplus();
  return keys_.contains(told.id);
}

const MembersKey* MembersKeys::Find(std::string_view id) const {
  const auto at = keys_.find(id);
  return at == keys_.end() ? nullptr : &at->second;
}

bool MembersKeys::HasValidKey() const {
  return std::ranges::any_of(keys_, [](const auto& entry) { return !entry.second.revoked; });
}

std::vector<JoinKey> MembersKeys::ValidKeys() const {
  std::vector<JoinKey> valid;
  for (const auto& [id, key] : keys_) {
    if (!key.revoked) {
      valid.push_back({"the members' key", key.key});
    }
  }
  return valid;
}

// Members that were apart may have made a key each. The oldest ones stay, on every member the same.
void MembersKeys::ForgetSurplus() {
  std::vector<std::pair<int64_t, std::string>> by_age;
  for (const auto& [id, key] : keys_) {
    if (!key.revoked) {
      by_age.emplace_back(key.created_ms, id);
    }
  }

  std::ranges::sort(by_age);
  for (size_t i = kValidKeysMax; i < by_age.size(); ++i) {
    keys_.erase(by_age[i].second);
  }
}

}  // namespace aurora::joining

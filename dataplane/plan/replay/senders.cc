#include "dataplane/plan/replay/senders.h"

namespace aurora::plan {

// Usage rows do not say which secret a request had, so it is taken to be the key's newest.
Senders::Senders(const model::Snapshot& snapshot) {
  for (const auto& shard : snapshot.key_shards) {
    if (shard == nullptr) {
      continue;
    }
    for (const auto& [hash, secret] : *shard) {
      const model::KeySecret*& newest = secrets_[secret.key->id];
      newest = newest == nullptr || secret.not_after_ms == 0 ? &secret : newest;
    }
  }
}

const model::KeySecret* Senders::SecretOf(std::string_view key_id) const {
  const auto found = secrets_.find(key_id);
  return found == secrets_.end() ? nullptr : found->second;
}

std::optional<Sender> Senders::Of(const Group& group) const {
  const auto found = secrets_.find(group.key_id);
  if (found == secrets_.end()) {
    return std::nullopt;
  }
  const model::AuthKey& key = *found->second->key;
  const std::string_view path = key.user_path.empty() ? std::string_view("/") : key.user_path;
  return Sender{found->second, model::ParentPath(group.user_path) == path ? group.user_path : ""};
}

}  // namespace aurora::plan

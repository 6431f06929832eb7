#include "controlplane/admin/handlers/changes/revival.h"

#include <algorithm>
#include <vector>

#include "aurora/v1/policy.pb.h"
#include "controlplane/admin/handlers/access/revoking.h"
#include "controlplane/admin/handlers/policy/unreadable_secrets.h"

namespace aurora::admin {

bool HasOtherSecret(const Deps& deps, const store::Entry& one, const store::Entry& other) {
  const crypto::SealKeys keys(deps.config->storage.encryption_key, deps.config->storage.encryption_key_previous);
  const std::vector<StoredSecret> known = StoredSecretsOf(other);

  return std::ranges::any_of(StoredSecretsOf(one), [&](const StoredSecret& secret) {
    const absl::StatusOr<crypto::Secret> text = crypto::Open(keys, secret.sealed, secret.aad);
    const auto is_same = [&](const StoredSecret& candidate) {
      const absl::StatusOr<crypto::Secret> its_text = crypto::Open(keys, candidate.sealed, candidate.aad);
      return candidate.sealed == secret.sealed || (text.ok() && its_text.ok() && text->Reveal() == its_text->Reveal());
    };
    return !secret.sealed.empty() && std::ranges::none_of(known, is_same);
  });
}

bool RevivesKey(const store::Entry& entry, const replication::Write& write, int64_t now_ms) {
  if (!IsStoppedKey(entry, now_ms)) {
    return false;
  }

  store::Entry after = entry;
  after.row.facts.Join(write.facts);
  if (v1::AuthKeyResolved key; write.spec.has_value() && key.mutable_spec()->ParseFromString(*write.spec)) {
    after.resolved = key.SerializeAsString();
  }
  return !IsStoppedKey(after, now_ms);
}

}  // namespace aurora::admin

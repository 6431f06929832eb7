#include "controlplane/admin/handlers/access/revoking.h"

#include <algorithm>

#include "aurora/v1/policy.pb.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {
namespace {

bool IsExpiredKey(const store::Entry& entry, int64_t now_ms) {
  v1::AuthKeyResolved key;
  if (entry.kind != schema::kAuthKey || !key.ParseFromString(entry.resolved.value_or(""))) {
    return false;
  }
  return key.spec().has_expires_at() && key.spec().expires_at().seconds() <= now_ms / 1000;
}

}  // namespace

bool IsStoppedKey(const store::Entry& entry, int64_t now_ms) {
  return (entry.kind == schema::kAuthKey && entry.row.facts.Disabled()) || IsExpiredKey(entry, now_ms);
}

bool Revokes(const store::Entry& before, const store::Entry& after, int64_t now_ms) {
  // No node has served a key that is new.
  if (after.kind == schema::kAuthKey && before.row.empty()) {
    return false;
  }

  const replication::Facts& earlier = before.row.facts;
  const replication::Facts& facts = after.row.facts;
  const bool disables = facts.Disabled() && facts.disables != earlier.disables;
  const bool ends = facts.ended_at != earlier.ended_at || facts.revoked != earlier.revoked;
  return disables || ends || (IsExpiredKey(after, now_ms) && !IsExpiredKey(before, now_ms));
}

bool StopsKey(const v1::UpdateAuthKeyRequest& request, int64_t now_ms) {
  const v1::AuthKey& key = request.auth_key();
  const auto updates = [&request](std::string_view field) {
    return std::ranges::contains(request.update_fields(), field);
  };
  const bool disables = updates("enabled") && key.has_enabled() && !key.enabled();
  const bool expires = updates("expires_at") && key.has_expires_at() && key.expires_at().seconds() <= now_ms / 1000;
  return disables || expires;
}

}  // namespace aurora::admin

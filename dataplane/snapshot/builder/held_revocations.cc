#include "dataplane/snapshot/builder/held_revocations.h"

#include <algorithm>
#include <cstdint>

#include "aurora/v1/policy.pb.h"
#include "dataplane/snapshot/builder/builder.h"
#include "shared/schema/kinds.h"

namespace aurora::snapshot {
namespace {

void ShortenSecret(const v1::Revocation& revocation, v1::KeySecret& secret) {
  for (const v1::Revocation::Expiry& expiry : revocation.expiries()) {
    const int64_t held_ms = expiry.not_after_unix_ms();
    const int64_t stored_ms = secret.not_after().seconds() * 1000 + secret.not_after().nanos() / 1'000'000;
    const bool earlier = !secret.has_not_after() || held_ms < stored_ms;
    if (expiry.sha256() == secret.sha256() && earlier) {
      secret.mutable_not_after()->set_seconds(held_ms / 1000);
      secret.mutable_not_after()->set_nanos(static_cast<int32_t>(held_ms % 1000) * 1'000'000);
    }
  }
}

std::optional<std::string> RestrictKey(const v1::Revocation& revocation, std::optional<std::string_view> stored) {
  v1::AuthKeyResolved key;
  if (!stored.has_value() || !key.ParseFromString(std::string(*stored))) {
    return std::nullopt;
  }
  key.set_enabled(key.enabled() && !revocation.disabled());
  if (revocation.ended()) {
    key.mutable_deactivated_at();  // the data plane only checks that it is present
  }

  auto& secrets = *key.mutable_spec()->mutable_secrets();
  const auto& revoked = revocation.revoked_sha256();
  for (int i = secrets.size() - 1; i >= 0; --i) {
    if (std::find(revoked.begin(), revoked.end(), secrets[i].sha256()) != revoked.end()) {
      secrets.DeleteSubrange(i, 1);
    } else {
      ShortenSecret(revocation, secrets[i]);
    }
  }
  return key.SerializeAsString();
}

std::string UniteSignOuts(const v1::Revocation& revocation, std::optional<std::string_view> stored) {
  v1::SignOutSpec united;
  std::map<uint64_t, v1::EndedSession> sessions;  // the result must be sorted by id
  for (const std::string& encoded : {revocation.sign_out(), std::string(stored.value_or(""))}) {
    v1::SignOutSpec spec;
    if (!spec.ParseFromString(encoded)) {
      continue;
    }
    united.set_signed_out_unix_ms(std::max(united.signed_out_unix_ms(), spec.signed_out_unix_ms()));
    for (const v1::EndedSession& session : spec.ended()) {
      sessions.emplace(session.id(), session);
    }
  }

  for (const auto& session : sessions) {
    *united.add_ended() = session.second;
  }
  return united.SerializeAsString();
}

}  // namespace

std::vector<HeldRevocations::RowName> HeldRevocations::Update(const v1::HoldRevocations& call) {
  std::vector<RowName> changed;
  for (const v1::Revocation& revocation : call.revocations()) {
    const std::string& kind = revocation.kind();
    if (kind != schema::kAuthKey && kind != schema::kSignOut && kind != schema::kPersonBlock) {
      continue;
    }
    const RowName& name = changed.emplace_back(revocation.kind(), revocation.id());
    if (revocation.released()) {
      held_.erase(name);
    } else {
      held_[name] = revocation;
    }
  }
  return changed;
}

std::vector<HeldRevocations::RowName> HeldRevocations::Clear() {
  std::vector<RowName> changed;
  changed.reserve(held_.size());
  for (const auto& held : held_) {
    changed.push_back(held.first);
  }
  held_.clear();
  return changed;
}

void HeldRevocations::Apply(std::string_view kind, std::string_view id, std::optional<std::string_view> stored,
                            Builder& builder) const {
  const auto held = held_.empty() ? held_.end() : held_.find(RowName(kind, id));
  if (held == held_.end()) {
    builder.Apply(kind, id, stored);
  } else if (kind == schema::kPersonBlock) {
    v1::PersonBlockSpec block;
    block.set_active(true);
    held->second.disabled() ? builder.Apply(kind, id, block.SerializeAsString()) : builder.Apply(kind, id, stored);
  } else if (kind == schema::kSignOut) {
    builder.Apply(kind, id, UniteSignOuts(held->second, stored));
  } else {
    builder.Apply(kind, id, RestrictKey(held->second, stored));
  }
}

void HeldRevocations::ApplyAlone(Builder& builder) const {
  for (const auto& held : held_) {
    Apply(held.second.kind(), held.second.id(), std::nullopt, builder);
  }
}

}  // namespace aurora::snapshot

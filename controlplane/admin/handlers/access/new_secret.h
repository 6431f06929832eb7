// New secrets of keys and admin tokens. Only the hash is stored. Internal to controlplane/admin/handlers. Thread:
// stateless.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "aurora/v1/policy.pb.h"
#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/policy/replication/row.h"
#include "shared/crypto/encoding.h"
#include "shared/crypto/random.h"
#include "shared/crypto/secret.h"
#include "shared/crypto/sha256.h"

namespace aurora::admin {

inline constexpr int64_t kOverlapMaxSeconds = 30LL * 86400;

struct NewSecret {
  std::string value;
  v1::KeySecret stored;
};

inline NewSecret MakeSecret(std::string_view prefix) {
  NewSecret s;
  s.value = std::string(prefix) + crypto::Base64UrlEncode(crypto::RandomBytes(32));
  const crypto::Digest digest = crypto::Sha256Of(s.value);
  s.stored.set_sha256(std::string(reinterpret_cast<const char*>(digest.data()), digest.size()));
  s.stored.set_redacted(crypto::Secret(s.value).Redacted(prefix.size()));
  return s;
}

// Keeps the hash of a key's old secret, so that attempts with it are recognized.
inline void RememberReplaced(v1::KeySecret old, int64_t now_ms, v1::AuthKeySpec* spec) {
  constexpr int kRememberedMax = 10;
  if (!old.has_not_after() || old.not_after().seconds() > now_ms / 1000) {
    SetMillis(now_ms, old.mutable_not_after());
  }
  *spec->add_replaced_secrets() = std::move(old);
  spec->mutable_replaced_secrets()->DeleteSubrange(0, std::max(spec->replaced_secrets_size() - kRememberedMax, 0));
}
inline void RememberReplaced(const v1::KeySecret& /*old*/, int64_t /*now_ms*/, v1::AdminTokenSpec* /*spec*/) {}

// Puts a new secret in the place of the old one, which stays valid for `overlap_ms`. At most one old secret is kept,
// the latest; the others are revoked.
template <class Spec>
void ReplaceSecret(const v1::KeySecret& fresh, int64_t overlap_ms, int64_t now_ms, Spec* spec,
                   replication::Facts* facts) {
  const auto before = spec->secrets();
  spec->clear_secrets();
  for (v1::KeySecret old : before) {
    if (overlap_ms == 0 || old.has_not_after()) {
      facts->revoked.insert(old.sha256());
      RememberReplaced(old, now_ms, spec);
    } else {
      SetMillis(now_ms + overlap_ms, old.mutable_not_after());
      *spec->add_secrets() = std::move(old);
    }
  }
  *spec->add_secrets() = fresh;
  SetMillis(now_ms, spec->mutable_updated_at());
}

// By which people recognise the secret: that of the one that stays, not of one that expires after a rotation.
template <class Spec>
std::string RedactedOf(const Spec& spec) {
  std::string out;
  for (const v1::KeySecret& s : spec.secrets()) {
    if (!s.has_not_after() || out.empty()) {
      out = s.redacted();
    }
  }
  return out;
}

// A second rotation would end a secret that its holder has just received, or the overlap of the one before it.
template <class Spec>
absl::Status CheckReplacedSecret(const Spec& spec, const std::string& seen) {
  const std::string present = RedactedOf(spec);
  if (seen.empty() || seen == present) {
    return absl::OkStatus();
  }
  return absl::AbortedError("replaces: the secret was already rotated to " + present + ", so nothing was changed");
}

}  // namespace aurora::admin

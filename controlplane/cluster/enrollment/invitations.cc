#include "controlplane/cluster/enrollment/invitations.h"

#include <algorithm>
#include <array>

#include "shared/base/civil.h"
#include "shared/base/status.h"
#include "shared/crypto/encoding.h"
#include "shared/crypto/sha256.h"

namespace aurora::enrollment {
namespace {

constexpr std::string_view kPrefix = "aurora-invite-";
constexpr size_t kChecksumBytes = 4;
constexpr size_t kIdBytes = 4;
constexpr int64_t kValidByDefault = 3600;
constexpr int64_t kValidMax = 86400;
constexpr int64_t kListedAfterExpiry = 7 * kValidMax;

std::string HashOf(std::string_view bytes) {
  const crypto::Digest digest = crypto::Sha256Of(bytes);
  return {digest.begin(), digest.end()};
}

// Without the issuer's key id, a client would trust the CAs of its system.
bool IsComplete(const v1::InvitationToken& token) {
  const bool pins_cluster = token.issuer_key_id().size() == sizeof(crypto::Digest) && !token.cluster_id().empty();
  return pins_cluster && token.secret().size() == kInvitationSecretBytes && !token.addresses().empty();
}

}  // namespace

std::string FormatInvitation(const v1::InvitationToken& token) {
  const std::string bytes = token.SerializeAsString();
  return std::string(kPrefix) + crypto::Base64UrlEncode(HashOf(bytes).substr(0, kChecksumBytes) + bytes);
}

absl::StatusOr<v1::InvitationToken> ParseInvitation(std::string_view text) {
  std::string compact(text);
  std::erase_if(compact, [](char c) { return c == ' ' || c == '\t' || c == '\r' || c == '\n'; });
  if (!compact.starts_with(kPrefix)) {
    return InvalidArgument("is not an invitation, want the aurora-invite-... that `aurora-ctl cluster invite` prints");
  }

  const std::string bytes = crypto::Base64UrlDecode(compact.substr(kPrefix.size())).value_or("");
  const std::string content = bytes.substr(std::min(bytes.size(), kChecksumBytes));
  const bool is_intact = bytes.starts_with(HashOf(content).substr(0, kChecksumBytes));
  v1::InvitationToken token;
  if (!is_intact || !token.ParseFromString(content) || !IsComplete(token)) {
    return InvalidArgument("is incomplete or altered; copy the whole invitation again");
  }
  return token;
}

std::string IdOf(const v1::InvitationToken& token) {
  return crypto::HexLower(HashOf(token.secret()).substr(0, kIdBytes));
}

std::string IdOf(const v1::IssuedInvitation& invitation) {
  return crypto::HexLower(invitation.secret_hash().substr(0, kIdBytes));
}

InvitationState StateOf(const v1::IssuedInvitation& invitation, int64_t now_s) {
  if (invitation.revoked()) {
    return InvitationState::kRevoked;
  }
  if (!invitation.used_key_id().empty()) {
    return InvitationState::kUsed;
  }
  return now_s < invitation.expires_s() ? InvitationState::kUsable : InvitationState::kExpired;
}

std::string NameOf(InvitationState state) {
  constexpr std::array kNames = {"usable", "used", "expired", "revoked"};
  return kNames.at(static_cast<size_t>(state));
}

absl::Status ExpiredInvitation(const std::string& id, int64_t expires_s) {
  std::string text = "invitation " + id + " expired at ";
  AppendRfc3339(text, expires_s);
  return PermissionDenied(text + kInviteAgain);
}

absl::StatusOr<int64_t> ValidSeconds(int64_t requested) {
  if (requested < 0 || requested > kValidMax) {
    return InvalidArgument("valid_seconds: is " + std::to_string(requested) + ", want 1 to 86400 (one day)");
  }
  return requested == 0 ? kValidByDefault : requested;
}

absl::StatusOr<v1::IssuedInvitation*> AddInvitation(v1::EnrollmentRecord& record, const v1::InvitationToken& token,
                                                    const std::string& actor, int64_t now_s) {
  auto& all = *record.mutable_invitations();
  const bool is_full = all.size() >= kInvitationsMax;
  const auto is_obsolete = [&](const v1::IssuedInvitation& invitation) {
    const bool has_ended = StateOf(invitation, now_s) != InvitationState::kUsable;
    return (is_full && has_ended) || now_s > invitation.expires_s() + kListedAfterExpiry;
  };
  all.erase(std::remove_if(all.begin(), all.end(), is_obsolete), all.end());
  if (all.size() >= kInvitationsMax) {
    return ResourceExhausted("this node has " + std::to_string(kInvitationsMax) + " usable invitations: revoke one");
  }

  v1::IssuedInvitation* const added = all.Add();
  added->set_secret_hash(HashOf(token.secret()));
  added->set_created_by(actor);
  added->set_created_s(now_s);
  added->set_expires_s(token.expires_s());
  return added;
}

absl::StatusOr<v1::IssuedInvitation*> RevokeInvitation(v1::EnrollmentRecord& record, const std::string& id) {
  for (v1::IssuedInvitation& invitation : *record.mutable_invitations()) {
    if (IdOf(invitation) != id) {
      continue;
    }
    if (!invitation.used_by().empty()) {
      return FailedPrecondition("invitation " + id + " was already used by " + invitation.used_by() +
                                ", which has the cluster's keys: see docs/reference/rotation.md#the-clusters-own-ca");
    }
    invitation.set_revoked(true);
    return &invitation;
  }
  return NotFound("id: no such invitation; `aurora-ctl cluster invitations list` shows the ids");
}

absl::StatusOr<v1::IssuedInvitation*> FindRedeemable(v1::EnrollmentRecord& record, std::string_view secret,
                                                     std::string_view key_id, int64_t now_s) {
  const std::string hash = HashOf(secret);
  auto& all = *record.mutable_invitations();
  const auto found = std::find_if(all.begin(), all.end(), [&](const v1::IssuedInvitation& invitation) {
    return crypto::ConstantTimeEqual(invitation.secret_hash(), hash);
  });
  if (found == all.end()) {
    return PermissionDenied(std::string("the issuer does not know this invitation") + kInviteAgain);
  }

  const std::string id = IdOf(*found);
  if (found->revoked()) {
    return PermissionDenied("invitation " + id + " was revoked" + kInviteAgain);
  }
  if (!found->used_key_id().empty() && found->used_key_id() != key_id) {
    return PermissionDenied("invitation " + id + " was already used by " + found->used_by() + kInviteAgain);
  }
  if (now_s >= found->expires_s()) {
    return ExpiredInvitation(id, found->expires_s());
  }
  return &*found;
}

int64_t LastExpiry(const v1::EnrollmentRecord& record) {
  int64_t last = 0;
  for (const v1::IssuedInvitation& invitation : record.invitations()) {
    last = std::max(last, invitation.expires_s());
  }
  return last;
}

}  // namespace aurora::enrollment

#include "controlplane/admin/handlers/token.h"

#include "absl/strings/match.h"
#include "controlplane/admin/handlers/access/token_book.h"
#include "shared/config/exposure.h"
#include "shared/crypto/strength.h"

namespace aurora::admin {

TokenCheck::TokenCheck(const crypto::Secret& master_key, const TokenBook* book, Identify identify)
    : enabled_(!master_key.empty()),
      guessable_(enabled_ && !crypto::WeakBecause(master_key.Reveal()).empty()),
      digest_(crypto::Sha256Of(master_key.Reveal())),
      book_(book),
      identify_(std::move(identify)) {}

absl::Status TokenCheck::Check(std::string_view authorization, Caller* caller) const {
  if (!enabled_) {
    return PermissionDenied(
        "this node accepts no admin token: set AURORA_MASTER_KEY and restart, or use aurora-ctl on "
        "the "
        "node's own socket");
  }
  constexpr std::string_view kScheme = "Bearer ";
  if (authorization.size() < kScheme.size() ||
      !absl::EqualsIgnoreCase(Absl(authorization.substr(0, kScheme.size())), Absl(kScheme))) {
    return Unauthenticated(
        "no admin token: send 'Authorization: Bearer' with one, such as the node's AURORA_MASTER_KEY");
  }
  const std::string_view token = authorization.substr(kScheme.size());
  std::optional<Caller> found;
  // Compares digests, so that both sides have the same length whatever was sent.
  if (crypto::ConstantTimeEqual(crypto::Sha256Of(token), digest_)) {
    found = Caller{"token"};
  } else if (identify_ != nullptr && token.starts_with("ey")) {  // a JSON web token begins with {" in base64
    AURORA_ASSIGN_OR_RETURN(found, identify_(token));
    AURORA_RETURN_IF_ERROR(book_ == nullptr ? absl::OkStatus() : book_->CheckPerson(*found));
  } else if (book_ != nullptr) {
    AURORA_ASSIGN_OR_RETURN(found, book_->Find(token));
  }
  if (!found.has_value()) {
    return Unauthenticated(
        "wrong admin token: it must be the node's AURORA_MASTER_KEY, or one of `aurora-ctl tokens create` that was not "
        "revoked (not an API key)");
  }
  if (caller != nullptr) {
    *caller = *std::move(found);
  }
  return absl::OkStatus();
}

absl::Status TokenCheck::CheckFromNetwork() const {
  if (!guessable_) {
    return absl::OkStatus();
  }
  return PermissionDenied(
      "the master key is easy to guess, so it and the sessions that it protects work only from loopback: use a token "
      "of `aurora-ctl tokens create`, or " +
      std::string(config::kMasterKeyAdvice));
}

}  // namespace aurora::admin

#include "controlplane/admin/handlers/access/token_book.h"

#include <algorithm>
#include <utility>

#include "aurora/v1/policy.pb.h"
#include "aurora/v1/revocations.pb.h"
#include "controlplane/admin/handlers/access/token_uses.h"
#include "controlplane/admin/handlers/handlers_impl.h"
#include "shared/schema/kinds.h"
#include "shared/signin/person.h"

namespace aurora::admin {
namespace {

crypto::Digest TokenDigestOf(const std::string& sha256) {
  crypto::Digest digest{};
  std::copy_n(sha256.begin(), std::min(sha256.size(), digest.size()), digest.begin());
  return digest;
}

// The id of a block that applies everywhere is the person's name.
absl::Status ReadBlockTimes(store::Reader& reader, std::map<std::string, int64_t>& blocked_s) {
  for (bool more = true; more;) {
    const std::string after = blocked_s.empty() ? "" : blocked_s.rbegin()->first;
    AURORA_ASSIGN_OR_RETURN(const auto entries, reader.List(schema::kPersonBlock, after, store::kListMax));
    for (const store::Entry& entry : entries) {
      AURORA_ASSIGN_OR_RETURN(const auto block, DecodeStored<v1::PersonBlockSpec>(entry.resolved.value_or("")));
      blocked_s[entry.id] = block.active() ? INT64_MAX : block.blocked_at().seconds();
    }
    more = entries.size() == store::kListMax;
  }
  return absl::OkStatus();
}

}  // namespace

std::string SignedInPerson(const Caller& caller) {
  constexpr std::string_view kSignedIn = "oidc ";
  const bool has_signed_in = caller.token_id.empty() && caller.actor.starts_with(kSignedIn);
  return has_signed_in ? signin::PersonSegment(caller.actor.substr(kSignedIn.size())) : "";
}

void TokenBook::Follow(store::StoreOptions* options) {
  // Every write and merge of a row computes its value in force.
  for (const std::string_view followed : {schema::kAdminToken, schema::kPersonBlock}) {
    store::Resolve& resolve = options->resolve[std::string(followed)];
    resolve = [this, next = std::move(resolve)](std::string_view kind, std::string_view id,
                                                const replication::Row& row) {
      stale_ = true;
      return next(kind, id, row);
    };
  }
  options->on_head = [this, next = std::move(options->on_head)](uint64_t head, uint64_t urgent) {
    if (next) {
      next(head, urgent);
    }
    LoadIfStale();
  };
  options->on_state = [this, next = std::move(options->on_state)](const store::StoreState& state) {
    if (next) {
      next(state);
    }
    if (state.state == store::State::kOpen) {
      LoadIfStale();
    }
  };
}

void TokenBook::Begin(store::Store* store) {
  store_ = store;
  LoadIfStale();
}

void TokenBook::Hold(const v1::Revocation& revocation) {
  const std::lock_guard lock(mutex_);
  // A block can be lifted, so it is held only until the store works again.
  if (revocation.kind() == schema::kPersonBlock && revocation.disabled() && !revocation.released()) {
    held_people_.insert(revocation.id());
    stale_ = true;
  }
  if (revocation.kind() != schema::kAdminToken) {
    return;
  }
  if (revocation.ended()) {
    held_tokens_.insert(revocation.id());
  }
  for (const v1::Revocation::Expiry& expiry : revocation.expiries()) {
    int64_t& ends_ms = held_secrets_.emplace(TokenDigestOf(expiry.sha256()), expiry.not_after_unix_ms()).first->second;
    ends_ms = std::min(ends_ms, expiry.not_after_unix_ms());
  }
  for (const std::string& sha256 : revocation.revoked_sha256()) {
    held_secrets_[TokenDigestOf(sha256)] = 0;
  }
}

bool TokenBook::IsTokenHeld(std::string_view id) const {
  const std::lock_guard lock(mutex_);
  return held_tokens_.contains(id);
}

bool TokenBook::IsSecretHeld(const crypto::Digest& digest) const {
  const std::lock_guard lock(mutex_);
  const auto held = held_secrets_.find(digest);
  return held != held_secrets_.end() && unix_ms_() >= held->second;
}

// A block within a path has that path in its id, so the administrator of a team cannot lock out a higher one.
bool TokenBook::IsOwnerBlocked(const Book& book, const std::string& token_id) const {
  const auto owner = book.owners.find(token_id);
  if (owner == book.owners.end()) {
    return false;
  }
  const auto blocked = book.blocked_s.find(owner->second);
  const std::lock_guard lock(mutex_);
  return held_people_.contains(owner->second) || (blocked != book.blocked_s.end() && blocked->second == INT64_MAX);
}

void TokenBook::LoadIfStale() {
  store::Store* const store = store_;
  if (store == nullptr || !stale_.exchange(false)) {
    return;
  }
  store->Read([this](store::Reader& reader) { return Load(reader); },
              [this](const absl::Status& status) {
                if (!status.ok()) {
                  stale_ = true;
                }
              });
}

absl::Status TokenBook::Load(store::Reader& reader) {
  auto fresh = std::make_shared<Book>();
  std::string after;
  while (true) {
    AURORA_ASSIGN_OR_RETURN(const auto entries, reader.List(schema::kAdminToken, after, store::kListMax));
    for (const store::Entry& entry : entries) {
      AURORA_ASSIGN_OR_RETURN(const auto spec, DecodeStored<v1::AdminTokenSpec>(*entry.resolved));
      fresh->callers[entry.id] = {.actor = spec.name(),
                                  .role = spec.role(),
                                  .user_path = spec.user_path(),
                                  .token_id = entry.id,
                                  .expires_ms = spec.expires_at().seconds() * 1000};
      if (!spec.owner().empty()) {
        fresh->owners[entry.id] = spec.owner();
      }
      for (const v1::KeySecret& s : spec.secrets()) {
        crypto::Digest digest = TokenDigestOf(s.sha256());
        fresh->secrets[digest] = {entry.id, s.not_after().seconds() * 1000 + s.not_after().nanos() / 1'000'000};
      }
    }
    if (entries.size() < store::kListMax) {
      break;
    }
    after = entries.back().id;
  }
  AURORA_RETURN_IF_ERROR(ReadBlockTimes(reader, fresh->blocked_s));
  const std::lock_guard lock(mutex_);
  held_people_.clear();
  book_ = std::move(fresh);
  return absl::OkStatus();
}

std::shared_ptr<const TokenBook::Book> TokenBook::book() const {
  const std::lock_guard lock(mutex_);
  return book_;
}

absl::StatusOr<std::optional<Caller>> TokenBook::Find(std::string_view secret) const {
  if (!secret.starts_with(kAdminTokenPrefix)) {
    return std::nullopt;
  }
  const crypto::Digest digest = crypto::Sha256Of(secret);
  return FindByHash(std::string(digest.begin(), digest.end()));
}

absl::StatusOr<std::optional<Caller>> TokenBook::FindByHash(const std::string& sha256) const {
  const std::shared_ptr<const Book> now = book();
  const auto found = now->secrets.find(TokenDigestOf(sha256));
  if (found == now->secrets.end() || Ended(found->second.not_after_ms)) {
    return std::nullopt;
  }
  if (IsSecretHeld(found->first) || IsTokenHeld(found->second.token_id)) {
    return std::nullopt;
  }
  Caller caller = now->callers.find(found->second.token_id)->second;
  caller.secret_sha256 = sha256;
  if (Ended(caller.expires_ms)) {
    return Unauthenticated("the admin token \"" + caller.actor +
                           "\" has expired; an administrator can create a new "
                           "one");
  }
  if (IsOwnerBlocked(*now, caller.token_id)) {
    return Unauthenticated("an administrator has blocked the owner of the admin token \"" + caller.actor + "\"");
  }
  if (uses_ != nullptr) {
    uses_->Note(caller.token_id, unix_ms_() / 1000);
  }
  return caller;
}

absl::Status TokenBook::CheckPerson(const Caller& caller, int64_t signed_in_s) const {
  const std::string person = SignedInPerson(caller);
  if (person.empty()) {
    return absl::OkStatus();
  }
  const std::lock_guard lock(mutex_);
  const auto blocked = book_->blocked_s.find(person);
  const bool ended =
      held_people_.contains(person) || (blocked != book_->blocked_s.end() && signed_in_s <= blocked->second);
  return ended ? Unauthenticated("an administrator has blocked this person") : absl::OkStatus();
}

}  // namespace aurora::admin

// TokenBook: the admin tokens in force, kept in memory for the faces. It follows the store: a token that was revoked or
// made here or on another node counts from the commit on.
// Source: docs/reference/admin-access.md. Thread: any; a lock is enough because admin calls are rare. It reads on the
// store's thread. Bounds: kAdminTokensMax tokens can be made. Errors: Unauthenticated for an expired token,
// and for one whose owner is blocked in the whole cluster.
// Requires: the book outlives the store. Call Follow before the store is made, and Begin after it.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "controlplane/admin/handlers/access/caller.h"
#include "controlplane/policy/store/store.h"
#include "shared/crypto/sha256.h"

namespace aurora::v1 {
class Revocation;
}  // namespace aurora::v1

namespace aurora::admin {

inline constexpr std::string_view kAdminTokenPrefix = "sk_adm_";
inline constexpr int64_t kAdminTokensMax = 1000;

// The person whom the OpenID provider has signed in as this caller; "": it is another kind of caller.
std::string SignedInPerson(const Caller& caller);

class TokenUses;

class TokenBook {
 public:
  // `uses`: gets each use of a token, and outlives the book. It may be null.
  explicit TokenBook(std::function<int64_t()> unix_ms, TokenUses* uses = nullptr)
      : unix_ms_(std::move(unix_ms)), uses_(uses) {}

  // Has the store tell of each change.
  void Follow(store::StoreOptions* options);
  void Begin(store::Store* store);
  // Enforces a revocation that is not stored yet; other kinds are ignored. It stays, because no token is ever revived.
  void Hold(const v1::Revocation& revocation);

  // Who has this secret; absent: nobody.
  absl::StatusOr<std::optional<Caller>> Find(std::string_view secret) const;
  // The same for Caller::secret_sha256.
  absl::StatusOr<std::optional<Caller>> FindByHash(const std::string& sha256) const;
  // Unauthenticated if the person whom the OpenID provider has signed in at this Unix time is blocked, or has been
  // since. Other callers are nobody's.
  absl::Status CheckPerson(const Caller& caller, int64_t signed_in_s = INT64_MAX) const;

 private:
  struct Secret {
    std::string token_id;
    int64_t not_after_ms = 0;  // 0 = as long as the token
  };
  struct Book {
    std::map<std::string, Caller, std::less<>> callers;  // by the row's id
    std::map<crypto::Digest, Secret> secrets;
    std::map<std::string, std::string> owners;  // by the row's id, if the token has one
    std::map<std::string, int64_t> blocked_s;   // by person: their sessions up to this Unix time have ended
  };

  void LoadIfStale();
  absl::Status Load(store::Reader& reader);
  std::shared_ptr<const Book> book() const;
  bool IsTokenHeld(std::string_view id) const;
  bool IsSecretHeld(const crypto::Digest& digest) const;
  bool IsOwnerBlocked(const Book& book, const std::string& token_id) const;
  bool Ended(int64_t at_ms) const { return at_ms != 0 && unix_ms_() >= at_ms; }

  const std::function<int64_t()> unix_ms_;
  TokenUses* const uses_;
  std::atomic<store::Store*> store_ = nullptr;
  std::atomic<bool> stale_ = true;
  mutable std::mutex mutex_;
  std::shared_ptr<const Book> book_ = std::make_shared<const Book>();  // guarded by mutex_
  std::set<std::string, std::less<>> held_tokens_;                     // guarded by mutex_
  std::set<std::string> held_people_;                                  // guarded by mutex_
  std::map<crypto::Digest, int64_t> held_secrets_;                     // when each ends; guarded by mutex_
};

}  // namespace aurora::admin

#include "controlplane/admin/handlers/access/token_uses.h"

#include <algorithm>
#include <utility>

#include "controlplane/admin/handlers/cluster_api.h"
#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/peers/calls.h"
#include "shared/crypto/encoding.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {
namespace {

// In the store's table meta: an encoded v1::TokenUses in base64.
constexpr std::string_view kMetaTokenUses = "token_uses";
// A dashboard calls every few seconds, which should not cause a write each time.
constexpr int64_t kUseResolutionS = 60;

}  // namespace

void TokenUses::Note(const std::string& token_id, int64_t now_s) {
  const std::lock_guard lock(mutex_);
  int64_t& used_s = (*known_.mutable_used_unix_s())[token_id];
  if (now_s >= used_s + kUseResolutionS) {
    used_s = now_s;
    changed_ = true;
  }
}

void TokenUses::Merge(const v1::TokenUses& other) {
  const std::lock_guard lock(mutex_);
  if (other.known_since_unix_s() > 0 && other.known_since_unix_s() < known_.known_since_unix_s()) {
    known_.set_known_since_unix_s(other.known_since_unix_s());
    changed_ = true;
  }
  for (const auto& [id, theirs] : other.used_unix_s()) {
    int64_t& used_s = (*known_.mutable_used_unix_s())[id];
    changed_ = changed_ || theirs > used_s;
    used_s = std::max(used_s, theirs);
  }
}

v1::TokenUses TokenUses::known() const {
  const std::lock_guard lock(mutex_);
  return known_;
}

bool TokenUses::TakeChange() {
  const std::lock_guard lock(mutex_);
  return std::exchange(changed_, false);
}

// NOLINTBEGIN(clang-analyzer-cplusplus.NewDeleteLeaks): The analyzer loses a std::function that a lambda captures.
void CollectTokenUses(const Deps& deps, const std::function<void(const v1::TokenUses&)>& done) {
  TokenUses* const uses = deps.token_uses;
  if (uses == nullptr || deps.cluster == nullptr) {
    done(uses == nullptr ? v1::TokenUses() : uses->known());
    return;
  }
  deps.cluster->AskPeers("", peers::kTokenUses.name, "", peers::kTokenUses.timeout,
                         [uses, done](const PeerAnswers& answers) {
                           for (const auto& [node_id, answer] : answers) {
                             if (v1::TokenUses theirs; answer.ok() && theirs.ParseFromString(*answer)) {
                               uses->Merge(theirs);
                             }
                           }
                           done(uses->known());
                         });
}
// NOLINTEND(clang-analyzer-cplusplus.NewDeleteLeaks)

void SetLastUse(const v1::TokenUses& uses, v1::AdminToken& token) {
  if (const auto used = uses.used_unix_s().find(token.id()); used != uses.used_unix_s().end()) {
    token.mutable_last_used_at()->set_seconds(used->second);
  }
}

void TokenUseKeeper::Tick(int64_t now_ms) {
  if (save_.TakeTurn(now_ms) && deps_.token_uses->TakeChange()) {
    Save();
  }
  if (collect_.TakeTurn(now_ms) && deps_.cluster != nullptr && !deps_.cluster->IsLeaf()) {
    CollectTokenUses(deps_, [](const v1::TokenUses& /*uses*/) {});
  }
}

// The stored record is merged first, which is also how the first call loads it.
void TokenUseKeeper::Save() {
  const auto merge = [uses = deps_.token_uses](store::Reader& reader, std::string* text) {
    v1::TokenUses stored;
    if (stored.ParseFromString(crypto::Base64Decode(reader.Meta(kMetaTokenUses).value_or("")).value_or(""))) {
      uses->Merge(stored);
    }

    v1::TokenUses kept = uses->known();
    auto& used = *kept.mutable_used_unix_s();
    for (auto at = used.begin(); at != used.end();) {
      const absl::StatusOr<store::Entry> token = reader.Get(schema::kAdminToken, at->first);
      const bool is_revoked = token.ok() && !token->resolved.has_value();
      at = is_revoked ? used.erase(at) : std::next(at);
    }
    *text = crypto::Base64Encode(kept.SerializeAsString());
    return absl::OkStatus();
  };
  const auto write = [store = deps_.store](const absl::StatusOr<std::string>& text) {
    if (text.ok()) {
      store->SetMeta(std::string(kMetaTokenUses), *text);
    }
  };
  ReplyFromStore<std::string>(*deps_.store, write, merge);
}

}  // namespace aurora::admin

// TokenUses: when each admin token was last used, as far as this node knows. TokenUseKeeper stores that, and merges it
// with what the other nodes know, so it outlasts a node. Source: docs/reference/admin-access.md#owners-and-last-use.
// Thread: any, except for Tick, which has one. Units: Unix seconds.
// Always: a use writes no policy, and a node that loses its record also forgets since when it has had one.
#pragma once

#include <cstdint>
#include <functional>
#include <mutex>
#include <string>

#include "aurora/v1/access.pb.h"
#include "controlplane/admin/handlers/deps.h"
#include "controlplane/service/interval.h"

namespace aurora::admin {

class TokenUses {
 public:
  explicit TokenUses(int64_t now_s) { known_.set_known_since_unix_s(now_s); }

  void Note(const std::string& token_id, int64_t now_s);
  void Merge(const v1::TokenUses& other);
  v1::TokenUses known() const;
  // Returns whether something has changed since the last call.
  bool TakeChange();

 private:
  mutable std::mutex mutex_;
  v1::TokenUses known_;  // guarded by mutex_
  bool changed_ = true;  // guarded by mutex_
};

// Asks the other nodes, and then calls `done` with all that is known. Nodes that do not respond are left out.
void CollectTokenUses(const Deps& deps, const std::function<void(const v1::TokenUses&)>& done);
void SetLastUse(const v1::TokenUses& uses, v1::AdminToken& token);

class TokenUseKeeper {
 public:
  // Requires: deps.token_uses.
  explicit TokenUseKeeper(const Deps& deps) : deps_(deps) {}

  void Tick(int64_t now_ms);

 private:
  void Save();

  const Deps& deps_;
  service::Interval save_{Duration::Seconds(10)};
  service::Interval collect_{Duration::Seconds(600), /*first_after=*/Duration::Seconds(30)};
};

}  // namespace aurora::admin

// ApplySet: which rows the files of one owner describe and own, so that a row that leaves the files can be deleted. It
// is a row of the policy itself, and so reaches every node. Source: docs/reference/policy-files.md#pruning. Internal
// to controlplane/admin/handlers. Thread: the store's, inside a transaction.
// Always: a row that another owner's files describe is never deleted, and one of no owner only by an exact apply.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "controlplane/admin/handlers/handlers.h"
#include "controlplane/admin/handlers/policy/undescribed.h"
#include "controlplane/policy/store/store.h"

namespace aurora::admin {

class ApplySet {
 public:
  // A document and its row before and after the apply.
  struct Row {
    std::string kind;
    std::string id;
    std::optional<store::Entry> before;
    store::Entry after;
    bool disables_key = false;  // the document says `enabled: false`
    // Update sets these two.
    bool adopted = false;
    std::string other_owner = {};  // who keeps a row that would otherwise be adopted
  };
  // What becomes of a row that has left the files.
  struct Pruned {
    std::string kind;
    std::string id;
    store::Entry before;
    store::Entry after;
    bool disabled = false;     // a key: its id could never be used again after a delete
    bool undescribed = false;  // the owner did not have it
  };

  ApplySet(const Caller& caller, const v1::ApplyRequest& request, const config::Oidc& oidc, int64_t now_ms)
      : caller_(caller), request_(request), oidc_(oidc), now_ms_(now_ms) {}

  // Stores which rows belong to the request's owner now. Prunes what the request asks for, and returns it.
  absl::StatusOr<std::vector<Pruned>> Update(const store::Transaction& tx, std::vector<Row>& rows);
  // The keys that Update would have pruned if they had not been disabled already.
  const std::vector<store::Entry>& pruned_earlier() const { return pruned_earlier_; }

 private:
  struct Claim {
    std::string owner;
    std::string made;
  };

  absl::Status Load(store::Reader& reader);
  v1::ApplySetRow Describe(Row& row) const;
  bool Owns(const v1::ApplySetRow& row, const store::Entry& entry) const;
  absl::Status Leave(const store::Transaction& tx, v1::ApplySetRow row);
  absl::Status Prune(const store::Transaction& tx, v1::ApplySetRow row, store::Entry entry, bool undescribed);
  absl::Status PruneUndescribed(const store::Transaction& tx, std::set<EntityName> described);
  absl::Status Store(const store::Transaction& tx);

  const Caller& caller_;
  const v1::ApplyRequest& request_;
  const config::Oidc& oidc_;
  const int64_t now_ms_;
  v1::ApplySetSpec old_;
  std::map<EntityName, const v1::ApplySetRow*> old_rows_;
  std::multimap<EntityName, Claim> others_;  // what the files of other owners describe
  v1::ApplySetSpec next_;
  std::vector<Pruned> pruned_;
  std::vector<store::Entry> pruned_earlier_;
};

// Finds the apply that has disabled a key. It reads the sets once for all documents of a transaction, and only if one
// of them is that of a disabled key.
class DisablesOfApplies {
 public:
  struct Disable {
    std::string owner;  // empty if the key is enabled, or was also disabled in another way
    bool pruned = false;
  };
  absl::StatusOr<Disable> Of(store::Reader& reader, const store::Entry& key);

 private:
  using ByKeyAndDigest = std::map<std::pair<std::string, std::string>, Disable>;

  std::optional<ByKeyAndDigest> known_;
};

}  // namespace aurora::admin

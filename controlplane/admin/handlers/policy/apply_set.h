// ApplySet: which rows the files of one owner have made, so that a row that leaves the files can be deleted. It is a
// row of the policy itself, and so reaches every node. Internal to controlplane/admin/handlers. Thread: the store's,
// inside a transaction. Always: a row that others made, or that another owner's files describe, is never deleted.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "controlplane/admin/handlers/handlers.h"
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
  };
  // What becomes of a row that has left the files.
  struct Pruned {
    std::string kind;
    std::string id;
    store::Entry before;
    store::Entry after;
    bool disabled = false;  // a key: its id could never be used again after a delete
  };

  ApplySet(const Caller& caller, std::string owner, int64_t now_ms)
      : caller_(caller), owner_(std::move(owner)), now_ms_(now_ms) {}

  // Stores which rows belong to the owner now. With `prune` it removes those that are no longer among `rows`, and names
  // them.
  absl::StatusOr<std::vector<Pruned>> Update(const store::Transaction& tx, const std::vector<Row>& rows, int documents,
                                             bool prune);
  // The keys that Update would have pruned if they had not been disabled already.
  const std::vector<store::Entry>& pruned_earlier() const { return pruned_earlier_; }

  struct Disable {
    std::string owner;  // empty if the key is enabled, or was also disabled in another way
    bool pruned = false;
  };
  // The apply that has disabled the key.
  static absl::StatusOr<Disable> DisableOf(store::Reader& reader, const store::Entry& key);

 private:
  absl::StatusOr<bool> OthersHave(store::Reader& reader, std::string_view kind, std::string_view id) const;
  absl::Status Leave(const store::Transaction& tx, const v1::ApplySetRow& row, bool prune, std::vector<Pruned>& out);

  const Caller& caller_;
  const std::string owner_;
  const int64_t now_ms_;
  v1::ApplySetSpec next_;
  std::vector<store::Entry> pruned_earlier_;
};

}  // namespace aurora::admin

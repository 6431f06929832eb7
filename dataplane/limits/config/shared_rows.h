// SharedRows: the stored budgets, rate limits, credits, session caps, teams and Models, from which it makes
// SharedLimits. Source: docs/reference/limits.md. Thread: the reader thread. Bounds: a change converts the rows of the
// owners that it concerns and of those with credits or jobs, and copies their shards. An owner is a key id or a user
// path. Errors: skipped() names a budget that is not enforced. Always: the result depends on the rows, the time and the
// paths of keys, and not on the order of changes.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "absl/status/status.h"
#include "dataplane/base/types/counted_limit.h"
#include "dataplane/limits/config/spending.h"
#include "shared/provider/model_entries.h"

namespace aurora::snapshot {

class SharedRows {
 public:
  struct Draft {
    std::shared_ptr<model::SharedLimits> limits;  // null: there are none
    std::vector<model::CountedLimit*> fresh;      // those of `limits` that need a place
    std::vector<uint64_t> gone;                   // the ids of the limits of current() that were removed or replaced
  };

  // `spec` absent: the row is deleted.
  void Apply(std::string_view kind, std::string_view id, std::optional<std::string_view> spec);
  // `change`: 1 for a key that is added, -1 for one that is removed.
  void CountApiKey(const std::string& user_path, int change);
  void SetJobs(std::vector<HeldJob> jobs) {
    stale_ = stale_ || jobs != jobs_;
    jobs_ = std::move(jobs);
  }
  // True: other credits or imported amounts may apply now.
  bool SetTime(int64_t unix_s);
  // The Unix time at which the next imported amount stops counting. INT64_MAX: none does.
  int64_t import_ends_s() const { return time_.stale_from_s; }
  void Clear();

  // Whether current() lacks a change. It does so until a draft is accepted.
  bool stale() const { return stale_; }
  Draft MakeDraft();
  // Requires: nothing has changed since the draft was made.
  void Accept(Draft draft);
  const std::shared_ptr<model::SharedLimits>& current() const { return current_; }
  absl::Status skipped() const { return skipped_.empty() ? absl::OkStatus() : skipped_.begin()->second; }

 private:
  using Table = std::map<std::string, std::string, std::less<>>;  // specs by id
  // The order of the kinds is that of an owner's limits.
  enum class Kind : uint8_t { kBudget, kModelBudget, kSessionCap, kRateLimit };
  struct OwnedRow {
    Kind kind = Kind::kBudget;
    const Table::value_type* row = nullptr;
  };
  // The other paths under which credits and requests find the limits of a path such as /team/Ann.
  struct Spelled {
    std::string lower;
    std::string of_person;  // "": the same, or none
  };

  static std::optional<Kind> OwnedKind(std::string_view kind);
  static std::string OwnerOf(const OwnedRow& row);
  void Link(const OwnedRow& row);
  void Unlink(const OwnedRow& row);
  void ChangeAll();
  void ReadStoredModels();
  void ChangeCredited(const model::SharedLimits& shared);
  void AddOwner(const std::string& owner, model::SharedLimits& shared);
  void IndexSpellings(model::SharedLimits& shared);

  std::map<std::string, Table, std::less<>> rows_;      // by kind
  StringMap<absl::InlinedVector<OwnedRow, 1>> owners_;  // each sorted by kind and id
  StringMap<Spelled> spelled_;                          // by owner, only for those with another spelling
  StringSet changed_;                                   // the owners whose limits in current_ are outdated
  StringMap<int64_t> keys_on_path_;
  StringMap<std::string> spellings_;  // as in current_, but also for paths with keys
  std::vector<provider::StoredModel> stored_models_;
  bool models_changed_ = false;  // since stored_models_ was read
  std::vector<HeldJob> jobs_;
  BudgetTime time_;
  std::map<std::pair<Kind, std::string>, absl::Status> skipped_;
  std::shared_ptr<model::SharedLimits> current_;
  bool stale_ = false;
};

}  // namespace aurora::snapshot

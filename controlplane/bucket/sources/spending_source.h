// SpendingSource: what is spent of budgets and daily limits, from the ledger of this node's data plane.
// Thread: the keeper's. Errors: those of the data plane.
#pragma once

#include <optional>
#include <string_view>

#include "aurora/v1/limits.pb.h"
#include "controlplane/bucket/archive/node.h"
#include "shared/config/config.h"

namespace aurora::bucket {

class SpendingSource final : public Source {
 public:
  explicit SpendingSource(const config::Config& config) : config_(config) {}

  absl::Status Merge(const v1::BucketRecords& records) override;
  void Seek(const v1::BucketCoverage& /*known*/) override { cursor_.Clear(); }
  absl::StatusOr<std::optional<v1::BucketCoverage>> Read(v1::BucketRecords& out) override;
  bool HasUnconfirmed() const override;

  // The data plane has ended, so Read takes what it has saved in limits.db.
  void UseSavedTotals() { uses_saved_totals_ = true; }

 private:
  absl::Status ReadSaved(std::string_view query, v1::BucketRecords& out) const;

  const config::Config& config_;
  v1::TotalsPage cursor_;
  bool uses_saved_totals_ = false;
};

}  // namespace aurora::bucket

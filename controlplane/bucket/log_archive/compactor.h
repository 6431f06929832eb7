// Compactor: merges the added pieces of the log into indexed ones, and deletes those that have expired.
// Source: docs/internals/request-log.md#in-the-bucket. Thread: one; the calls block.
// Bounds: one day's index and a few pieces are in memory. Errors: those of Vault; a later call repeats what has failed.
// Always: a piece is deleted only after a conditional write has put its rows into the index, so several compactors may
// run at once, and may be killed at any time.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "controlplane/bucket/archive/vault.h"
#include "controlplane/bucket/log_archive/layout.h"
#include "shared/base/time.h"
#include "shared/erasure/selection.h"

namespace aurora::log_archive {

class Compactor {
 public:
  struct Retention {
    Duration rows;
    Duration prompts = {};
  };

  Compactor(bucket::Vault& vault, std::string_view cluster_id, Retention retention)
      : vault_(vault), layout_(cluster_id), retention_(retention) {}

  // Each later run carries these out in the whole log, also in what is added late.
  void SetErasures(std::shared_ptr<const erasure::Selection> erasures);
  // Call this once an hour, and after a new erasure.
  // It deletes at most one day of rows, so that a clock that is far ahead destroys little.
  absl::Status Run(int64_t now_ms);
  // Rewrites what only the previous encryption key decrypts, except for prompts.
  absl::Status ReEncrypt();

 private:
  class DayMerge;

  absl::StatusOr<ListedDays> List();
  absl::Status DeleteDay(int64_t day, const ListedDay& listed);
  absl::Status ExpirePrompts(int64_t now_ms);
  absl::Status MergeDays(const ListedDays& days, int64_t first_day);
  absl::Status FinishErasures();

  bucket::Vault& vault_;
  const Layout layout_;
  const Retention retention_;
  std::set<std::string> current_indexes_;  // the ETags of those that are known to have the current key
  std::optional<int64_t> first_prompt_day_;

  std::shared_ptr<const erasure::Selection> erasures_ = std::make_shared<erasure::Selection>();
  // What is known to have nothing of them: the ETags of indexes, and the names of objects with prompts.
  std::set<std::string> erased_indexes_;
  std::set<std::string> erased_prompts_;
};

}  // namespace aurora::log_archive

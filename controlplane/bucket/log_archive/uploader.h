// Uploader: adds the new and the changed rows of a node's log to the bucket.
// Source: docs/internals/request-log.md#in-the-bucket. Thread: one; the calls block. Bounds: one piece is in memory.
// Errors: those of Vault and of the log. The next call continues where a failed one has ended.
// Always: it only reads traffic.db, and holds no snapshot of it while it waits for the bucket.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "aurora/v1/log_archive.pb.h"
#include "controlplane/admin/usage/usage_log.h"
#include "controlplane/bucket/archive/vault.h"
#include "controlplane/bucket/log_archive/layout.h"
#include "shared/base/time.h"
#include "shared/erasure/selection.h"

namespace aurora::log_archive {

class Uploader {
 public:
  struct Settings {
    std::string traffic_path;
    std::string state_path;  // Without this file, the whole log is sent again.
    std::string bucket_url;
    std::string cluster_id;
    std::string node_id;
    std::string region = {};
    Duration prompts_max_age = {};  // 0: no prompts are sent
    // It is called before each write, and its error ends the call.
    std::function<absl::Status()> may_write = [] { return absl::OkStatus(); };
  };

  Uploader(Settings settings, bucket::Vault& vault);

  // Sends all that the bucket lacks, the newest day first.
  absl::Status Run(int64_t now_ms);
  // Erases in what this node has sent and no hub has merged. Requires: the node's own log has nothing of these.
  absl::Status Erase(const erasure::Selection& selection);

 private:
  absl::Status SendRows(traffic::UsageLog& log, int64_t now_ms);
  // `ids`: those of the batches that have ended on one day.
  absl::Status SendDay(traffic::UsageLog& log, sums::Interval ids, int64_t now_ms);
  // Returns the id up to which the rows are sent.
  absl::StatusOr<int64_t> SendPiece(traffic::UsageLog& log, sums::Interval ids, int64_t revision);
  absl::Status SendPrompts(sqlite::Database& log, int64_t now_ms);
  void SaveState();

  const Settings settings_;
  bucket::Vault& vault_;
  const Layout layout_;
  v1::LogUploadState state_;
  bool is_state_saved_ = true;
};

}  // namespace aurora::log_archive

// LogWriter: puts this node's request log into the bucket once a minute, and runs the compactor while the node holds
// the claim. Source: docs/internals/request-log.md#in-the-bucket. Thread: any; each of the two has a thread of its own.
// Errors: a failed upload becomes a warning, and is repeated. Always: no request waits for it.
#pragma once

#include <atomic>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>

#include "controlplane/admin/usage/former_logs.h"
#include "controlplane/admin/usage/worker.h"
#include "controlplane/bucket/driver/connection.h"
#include "controlplane/bucket/log_archive/compactor.h"
#include "controlplane/bucket/log_archive/uploader.h"
#include "shared/base/time.h"
#include "shared/erasure/selection.h"

namespace aurora::bucket {

class LogWriter {
 public:
  LogWriter(const config::Config& config, s3::Traffic& traffic, const std::atomic<bool>& cancel, Instant now);

  // Call it every second.
  void Tick(Instant now, bool holds_claim);
  // Makes the next tick upload.
  void UploadSoon();
  // See traffic::FormerLogs::Erase. The next ticks do the work.
  using SharedSelection = traffic::FormerLogs::SharedSelection;
  traffic::BucketErasures Erase(SharedSelection all, SharedSelection in_own_log);
  // Begins to send all that the bucket lacks.
  void Finish();
  // Blocks until that has ended, which it does soon after `cancel`.
  void AwaitFinish();
  void Stop();

  // Returns why the last upload has failed, or "".
  std::string Problem() const;

 private:
  // These run on the threads of the workers.
  void UploadWhenDue(Instant now);
  absl::Status OpenUploader();
  absl::Status Upload();
  void EraseWhenDue(Instant now, const erasure::Selection& selection);
  // Returns the ids of the erasures that have left nothing in the bucket.
  absl::StatusOr<std::set<std::string>> EraseOwnObjects(const erasure::Selection& selection);
  void CompactWhenDue(Instant now, bool merges, const SharedSelection& erasures);
  absl::Status Compact(bool merges, const SharedSelection& erasures);
  void EndFinishStep();

  const config::Config& config_;
  const std::atomic<bool>& cancel_;

  Connection upload_connection_;
  std::optional<log_archive::Uploader> uploader_;
  bool is_own_bucket_ = false;
  Connection compaction_connection_;
  std::optional<log_archive::Compactor> compactor_;

  mutable std::mutex mutex_;  // It guards all that follows.
  std::condition_variable finished_;
  Instant next_upload_;
  Instant next_merge_;
  Instant next_re_encryption_;
  bool is_uploading_ = false;
  bool is_compacting_ = false;
  int finish_steps_ = 0;  // that have not ended
  std::string problem_;

  SharedSelection erasures_ = std::make_shared<erasure::Selection>();
  SharedSelection compacted_erasures_ = erasures_;  // those that the last merge of this node has carried out
  SharedSelection own_erasures_ = erasures_;        // those that are finished in its own log
  traffic::BucketErasures erased_;
  std::string compaction_obstacle_;
  Instant next_erasure_;
  Instant next_erasing_merge_;
  int erasure_attempts_ = 0;  // since `own_erasures_` has changed
  bool is_erasing_ = false;

  // The uploader also erases, so that nothing which it has read before an erasure is sent after it.
  traffic::Worker uploads_{/*waiting_max=*/3};
  traffic::Worker compactions_{/*waiting_max=*/2};
};

}  // namespace aurora::bucket

// FormerLogs: the rows that no present node has, as the cluster's bucket keeps them. controlplane/bucket has the real
// ones. Source: docs/internals/request-log.md#in-the-bucket.
// Thread: executor, Erase and the On calls on any. The others wait for the bucket, so only the executor may make them.
// Errors: those of the bucket; DeadlineExceeded if it is too slow.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "controlplane/admin/usage/gone_rows.h"
#include "controlplane/admin/usage/repriced_blocks.h"
#include "controlplane/admin/usage/request_log.h"
#include "controlplane/service/executor.h"

namespace aurora::erasure {
class Selection;
}

namespace aurora::traffic {

// Which rows a query takes from the bucket.
struct FormerScope {
  // For each node that has responded itself, the first id of its log. Only its earlier rows are taken.
  std::map<std::string, int64_t> present = {};
  std::string node_id = {};  // "": all
  int64_t first_id = 0;
  bool is_polled = false;  // Pages repeat the query, so it may miss pieces of the last seconds.

  // Returns the scope that completes a result with these parts.
  static FormerScope Beside(const google::protobuf::RepeatedPtrField<v1::NodePart>& parts, std::string node_id);
};

class FormerLog : public RequestLog {
 public:
  // The regions of the nodes that have rows with these ids.
  virtual absl::StatusOr<std::set<std::string>> Regions(sums::Interval ids) = 0;
  virtual absl::Status ScanRegion(const std::string& region, sums::Interval ids, bool newest_first,
                                  schema::UsageVisitor visit) = 0;
  // What the calls so far have learnt about the days that they have read.
  virtual const ArchivedNodes& findings() const = 0;
};

// Returns one batch for each: the same rows with their new costs, or "" if none has changed.
using PriceBatches = std::function<absl::StatusOr<std::vector<std::string>>(const std::vector<std::string>& batches)>;

struct FormerRepricing {
  std::vector<RepricedBatch> changes;  // They are in the bucket.
  absl::Status written;                // An error: further changes are not.
  int64_t next_id = 0;                 // the first id of the next page; 0: this is the last one
};

struct BucketErasures {
  std::set<std::string> finished_ids;
  std::string obstacle;  // the latest error, or ""
};

class FormerLogs {
 public:
  virtual ~FormerLogs() = default;

  virtual service::Executor& executor() = 0;
  // The time limit is for all calls of the log together.
  virtual absl::StatusOr<std::unique_ptr<FormerLog>> Open(FormerScope scope, Duration time_limit) = 0;
  // Adds the logged prompt and response of the row `out.served()`, if the bucket has them.
  virtual absl::Status FindTexts(v1::ExplainResponse& out) = 0;
  // Reprices one page of the rows, the oldest first.
  virtual absl::StatusOr<FormerRepricing> Reprice(FormerScope scope, const LogQuery& rows,
                                                  const PriceBatches& price) = 0;
  // Returns when those requests of this node began whose rows a hub has repriced in the bucket, if there are any.
  enum class Afterwards : uint8_t { kRemember, kForget };
  virtual absl::StatusOr<std::optional<sums::Interval>> FindOwnRepriced(Afterwards afterwards) = 0;
  // Rows of this node's own log have new costs.
  virtual void OnOwnLogChanged() = 0;
  // Another node may have repriced rows in the bucket.
  virtual void OnBucketChanged() = 0;
  // Has the erasures carried out in the bucket, and returns how far that has come. `in_own_log` are those of `all` that
  // have left nothing in this node's own log. The same pointer stands for the same erasures.
  using SharedSelection = std::shared_ptr<const erasure::Selection>;
  virtual BucketErasures Erase(SharedSelection all, SharedSelection in_own_log) = 0;
};

// Has `read` query the former logs on their executor, and then calls `done` with what it has learnt, including any
// error. Without a bucket, `logs` is null and only `done` is called.
void ReadFormerLogs(FormerLogs* logs, FormerScope scope, Duration time_limit,
                    std::function<absl::Status(FormerLog&)> read, std::function<void(ArchivedNodes)> done);

}  // namespace aurora::traffic

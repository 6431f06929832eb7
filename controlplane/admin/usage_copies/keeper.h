// UsageKeeper: sums this node's usage, keeps the sums of the others, and computes reports from them, so that these stay
// right when a node is down or gone. Source: docs/internals/usage-totals.md.
// Thread: the public methods on any, except where noted; all work with the files on the worker's.
// Errors: those of Fetcher and traffic::Summary. If usage_sums.db cannot be opened, reports come from the usage logs of
// the nodes that respond, and name the others.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "aurora/v1/kept.pb.h"
#include "controlplane/admin/usage/block_reads.h"
#include "controlplane/admin/usage/gone_rows.h"
#include "controlplane/admin/usage_copies/chunks.h"
#include "controlplane/admin/usage_copies/file_state.h"
#include "controlplane/service/fetcher.h"
#include "controlplane/service/service.h"

namespace aurora::traffic {
class Blocks;
struct Report;
class Summary;
}  // namespace aurora::traffic

namespace aurora::admin {

// In the store's table meta: when other hubs last returned usage that this node's disk had lost.
inline constexpr std::string_view kMetaUsageReturned = "usage_returned_ms";

class UsageKeeper final : public service::Service, public Fetcher {
 public:
  UsageKeeper(const service::Deps& deps, service::Executor& worker);
  ~UsageKeeper() override;

  void Start(peers::Dispatcher& calls) override;
  // Counts new rows, fetches those of other nodes, and merges and deletes old sums, when that is due.
  void Tick(int64_t now_ms) override;

  struct ReportOptions {
    bool latencies = true;
    // For a further page, or a search as people type: a large report is reused if it is at most 15 s old.
    bool reuse = false;
    traffic::NodeIds omitted = {};  // the nodes whose usage is left out; not with `reuse`
  };
  using SharedReport = std::shared_ptr<const traffic::Report>;
  // Replies on the worker's thread, unless the time range is invalid.
  void Summarize(const v1::GetUsageSummaryRequest& request, const ReportOptions& options, Reply<SharedReport> reply);
  // On the worker's thread: completes the nodes of a result from the request logs, which has the rows with these ids of
  // one node or, with "", of all.
  void NoteGoneRows(sums::Interval ids, const std::string& node_id, const traffic::ArchivedNodes& archived,
                    std::vector<v1::NodePart>* nodes);
  // Calls `done`, on any thread, with the encoded v1::ConversationTurns of each other node.
  void AskForTurns(const v1::TurnsRequest& request, std::function<void(peers::Responses)> done);
  // On the worker's thread: the costs of requests since this time have changed.
  void Repriced(int64_t since_us);
  // On the worker's thread, after each page of a repricing. Counting waits for a few seconds if another page follows,
  // because that page would make it start again.
  void NoteRepricingPage(bool is_last);
  // On the worker's thread, and valid until its next task.
  absl::StatusOr<traffic::Blocks*> OpenBlocks();
  UsageFileState FileState() const;

 private:
  struct Files;

  absl::StatusOr<std::string> Request(bool all) override;
  absl::StatusOr<bool> Store(const std::string& response) override;

  absl::StatusOr<Files*> Opened();
  // Of members, it imports only the totals from before this time.
  absl::Status ImportHourlyTotals(int64_t heard_before_ms);
  void Count();
  void NoteCounted(const absl::Status& status);
  void RollUp();
  void Upkeep();
  absl::StatusOr<v1::UsageBlocksResponse> RespondWithBlocks(const v1::UsageBlocksRequest& request);
  absl::StatusOr<std::string> RespondWithSummary(const std::string& question);
  absl::StatusOr<std::string> RespondToPeerWithSummary(const std::string& question);
  absl::StatusOr<std::string> RespondWithTurns(const v1::TurnsRequest& request);
  void Compute(v1::GetUsageSummaryRequest request, const ReportOptions& options, Reply<traffic::Report> reply);
  absl::Status AddResponses(traffic::Summary& summary, const std::string& node_id, peers::Responses answers);
  void FinishWithFormerRows(const std::shared_ptr<traffic::Summary>& summary, const std::string& node_id,
                            const Reply<traffic::Report>& reply);
  absl::StatusOr<traffic::Report> Finish(traffic::Summary& summary, const std::string& node_id,
                                         const traffic::ArchivedNodes& archived);
  // Runs `then` on the worker's thread, once the members are up to date.
  void WithMembers(std::function<void()> then);

  service::Executor& queries_;
  // A node of a cluster also counts whenever a hub polls it. Reports read the rows that are not counted yet from the
  // log.
  service::Interval count_{Duration::Seconds(30)};
  service::Interval upkeep_{Duration::Seconds(3600), /*first_after=*/Duration::Seconds(60)};
  service::Interval poll_{service::kCopyEvery};
  ChunkStore chunks_;
  struct State;
  const std::unique_ptr<State> state_;  // on the worker's thread
  mutable std::mutex mutex_;
  std::string error_;    // guarded by mutex_
  int64_t lost_ms_ = 0;  // the same
};

}  // namespace aurora::admin

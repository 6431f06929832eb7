// Summary: the sums of a time range for the whole cluster. The asked node adds up the blocks that it has. Each node
// adds the rows that those lack: its newest ones, and those of the partial hours at both ends of the range. Source:
// docs/internals/usage-totals.md#queries. Thread: one at a time. Bounds: kCellsMax groups. Errors: InvalidArgument
// names the parameter; ResourceExhausted for too many groups; those of Blocks and UsageLog. Always: a row counts once.
// For a node that does not respond, the partial hours count in full, unless its last request has ended earlier.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "aurora/v1/admin.pb.h"
#include "controlplane/admin/sums/grouping.h"
#include "controlplane/admin/usage/former_logs.h"
#include "controlplane/admin/usage/own_sums.h"

namespace aurora::traffic {

inline constexpr size_t kCellsMax = 250'000;

int64_t MicrosOf(const google::protobuf::Timestamp& time);
sums::Filter FilterOf(const v1::UsageFilter& filter);

// Sets `since` and `until` of a request from its period or the defaults. A time before `hours_since_ms`, of which only
// days are kept, is widened to a whole day, unless it is the end of a month in a `time_zone`.
absl::Status SetRange(int64_t now_ms, int64_t hours_since_ms, v1::GetUsageSummaryRequest* request);

// This node's encoded response to the encoded question "GetUsageSummary".
absl::StatusOr<std::string> AnswerSummary(const std::string& traffic_path, const OwnState& own,
                                          const std::string& question);

struct Report {
  google::protobuf::Timestamp since;
  google::protobuf::Timestamp until;
  sums::Sums total;
  sums::Groups groups;
  std::vector<v1::NodePart> nodes;
};

class Summary {
 public:
  struct Sources {
    std::string sums_path;  // "": there are no blocks
    const NodeIds& members;
    int64_t now_ms = 0;
    bool latencies = true;  // false: the report is faster, and has none
    NodeIds omitted = {};   // the nodes whose usage is left out
  };
  // Takes a snapshot of the blocks. Requires: SetRange.
  static absl::StatusOr<std::unique_ptr<Summary>> Begin(const v1::GetUsageSummaryRequest& request,
                                                        const Sources& sources);

  // For AnswerSummary on every node.
  const std::string& question() const { return question_; }
  bool needs_log() const { return grouping_.needs_log(); }
  void AddResponse(const std::string& node_id, const absl::StatusOr<std::string>& response);
  // With needs_log, and after all responses: these two add the rows that the nodes no longer have.
  FormerScope ScopeOfFormerRows() const;
  absl::Status AddFormerRows(RequestLog& log);
  // `caught_up_ms`: when this node last had all blocks of a node, or 0.
  absl::StatusOr<Report> Finish(absl::FunctionRef<int64_t(const std::string&)> caught_up_ms);

 private:
  // How much of its log the response of a node stands for.
  struct Node {
    int64_t first_id = INT64_MAX;  // it has considered its rows from this one on
    bool whole_log = false;        // not only the gaps
  };

  Summary(const v1::GetUsageSummaryRequest& request, const sums::Grouping& grouping, const sums::Selection& selection);
  absl::Status ReadHeaders(const Sources& sources, v1::UsageGapsRequest::Gaps* gaps);
  // The rows of a node that the blocks have.
  absl::StatusOr<sums::Intervals> SummedRows(const std::string& node_id);
  absl::Status Accept(const std::string& node_id, const std::string& response);
  // The time range in which the block's cells count. Empty if none of them does.
  std::optional<sums::TimeRange> RangeOf(const Block& block) const;
  // Removes the blocks that it has added from blocks_.
  absl::Status AddWeeks(sums::WeeklyRollup rollup);
  absl::Status AddBlock(const Block& block);
  absl::Status NoteAbsent(absl::FunctionRef<int64_t(const std::string&)> caught_up_ms);
  bool Selects(const std::string& node_id) const;

  const v1::GetUsageSummaryRequest request_;
  const sums::Grouping grouping_;
  const sums::Filter filter_;
  NodeIds omitted_;
  std::string question_;
  sums::TimeRange inner_;  // the whole hours within the range
  sums::TimeRange outer_;  // the hours that it touches
  std::optional<sqlite::Database> db_;
  std::optional<sqlite::Transaction> snapshot_;
  std::vector<Block> blocks_;
  NodeIds read_;       // the members, and the nodes with blocks of their own
  Coverage coverage_;  // of those
  NodeIds asked_;      // the nodes whose coverage the question has
  std::map<std::string, Node> responded_;
  NodeIds with_sums_;  // the nodes that have kept sums in the range
  sums::Cells cells_;
  Report report_;  // until Finish: the nodes
};

}  // namespace aurora::traffic

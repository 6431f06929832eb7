// Totals: hourly sums of what the nodes of the cluster have served, kept by each of them.
// Source: docs/usage.md#nodes-that-do-not-answer; shared/schema/totals_db.h; proto/aurora/v1/kept.proto.
// Thread: one at a time. Bounds: kTotalsPerNode sums of each node, the latest ones; an answer to a peer has about
// kAnswerBytes, and the peer asks again for the rest.
// Errors: those of SQLite. Always: a sum is replaced as a whole, so the same answer may come twice.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "aurora/v1/admin.pb.h"
#include "aurora/v1/kept.pb.h"
#include "shared/sqlite/database.h"

namespace aurora::traffic {

inline constexpr int64_t kTotalsPerNode = 200'000;
inline constexpr size_t kAnswerBytes = 600'000;
// After this time without an answer, others pass on what they keep of a node.
inline constexpr int64_t kGoneAfterMs = 15'000;

class Totals {
 public:
  struct Self {
    std::string uid;
    std::string node_id;
  };

  static absl::StatusOr<std::unique_ptr<Totals>> Open(const std::string& path, Self self);

  // Adds what this node has served since the last call, or a part of it. False: there is more.
  absl::StatusOr<bool> Count(const std::string& traffic_path, int64_t now_ms);
  // The costs of past requests have changed: all are counted again. The old sums stay until then.
  absl::Status CountAnew();

  absl::StatusOr<v1::UsageTotalsRequest> Known();
  absl::StatusOr<v1::UsageTotalsResponse> Answer(const v1::UsageTotalsRequest& request, int64_t now_ms);
  // False: the node has more to tell.
  absl::StatusOr<bool> Learn(const v1::UsageTotalsResponse& answer, int64_t now_ms);
  absl::Status Prune(int64_t before_ms);

  // Adds the kept share of each node that `all` lacks: of those that did not answer, and of those that are no members
  // any more. Such a node gets `as_of` instead of `trouble`.
  absl::Status AddMissing(const v1::GetUsageSummaryRequest& request, v1::GetUsageSummaryResponse* all);

 private:
  struct Node {
    std::string uid;
    std::string node_id;
    int64_t as_of_ms = 0;
    int64_t first_hour = 0;  // kNoHour: it has served nothing
    int64_t since_ms = 0;    // 0: unknown
  };

  Totals(sqlite::Database db, Self self) : db_(std::move(db)), self_(std::move(self)) {}
  absl::StatusOr<int64_t> NextRevision(const std::string& uid, int64_t now_ms);
  absl::Status CountInto(const std::string& uid, sqlite::Database& traffic, int64_t after, int64_t last,
                         int64_t now_ms);
  absl::Status PutNode(const v1::NodeTotals& node, int64_t heard_ms, int64_t last_id);
  absl::Status PutOrigin(const std::string& uid, int64_t since_ms);
  absl::Status PutIdleSelf(int64_t now_ms);
  absl::Status NoteOwnOrigin(sqlite::Database& traffic);
  absl::StatusOr<std::vector<Node>> Nodes();
  absl::Status AddEarlier(std::span<const Node> lives, const v1::GetUsageSummaryRequest& request,
                          v1::GetUsageSummaryResponse* all);
  absl::Status Add(const Node& node, int64_t before_hour, const v1::GetUsageSummaryRequest& request,
                   v1::GetUsageSummaryResponse* all);

  sqlite::Database db_;
  const Self self_;
};

}  // namespace aurora::traffic

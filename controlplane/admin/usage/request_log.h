// RequestLog: the rows that a query reads, from a node's own file or from the bucket.
// Source: docs/internals/request-log.md#queries. Thread: one at a time. Units: Unix microseconds.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/statusor.h"
#include "aurora/v1/admin.pb.h"
#include "controlplane/admin/sums/cells.h"
#include "controlplane/admin/usage/index/postings.h"
#include "shared/base/time.h"
#include "shared/schema/usage_table.h"

namespace aurora::traffic {

// The node that has received a call reads before the others do, and both must end before a client gives up.
inline constexpr Duration kSearchWithin = Duration::Seconds(4);

struct LogQuery {
  int64_t since_us = 0;  // of a request's start
  int64_t until_us = INT64_MAX;
  int64_t first_id = 0;
  int64_t last_id = INT64_MAX;
  // The remaining members only spare work, so the visitor must still check each row.
  Terms terms = {};
  // If set, the rows of such callers are wanted whether or not they have the terms.
  std::function<bool(std::string_view key, std::string_view path)> is_wanted_caller = {};
  // If set, only the rows of such callers' conversations are wanted. It is not set together with the one above.
  std::function<bool(std::string_view key, std::string_view path)> is_only_caller = {};
  // Only the rows that match this filter, and whose status is from the first of these to the second, are wanted.
  sums::Filter filter = {};
  std::optional<std::pair<int64_t, int64_t>> statuses = {};
  // These are as in RowResult.
  bool only_with_findings = false;
  bool only_long_prompts = false;
  std::string text = {};  // as in schema::ForEachUsageRow
  // If set, it may get the encoded sums of sessions by day instead of their rows. False ends the search.
  std::function<bool(std::string_view cells)> take_sessions = {};
};

class RequestLog {
 public:
  virtual ~RequestLog() = default;

  // Visits the newest rows first. Returns 0, or, if the time has run out, the id up to which the rows are unread.
  virtual absl::StatusOr<int64_t> ForEach(const LogQuery& query, schema::UsageVisitor visit) = 0;
  // Sets log_starts_at, if this is the log of one node.
  virtual absl::Status Describe(v1::NodePart* part) = 0;
};

}  // namespace aurora::traffic

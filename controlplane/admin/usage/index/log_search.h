// LogSearch: reads the request log, the newest rows first. It seeks where the index is up to date, and scans the rest.
// Source: docs/internals/request-log.md#queries. Thread: one at a time. Units: Unix microseconds.
// Errors: those of the log. An index that cannot be read only makes the search slower.
// Always: the rows found do not depend on the state of the index, and a search that runs out of time has advanced.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "aurora/v1/admin.pb.h"
#include "controlplane/admin/usage/request_log.h"
#include "controlplane/admin/usage/usage_log.h"

namespace aurora::traffic {

class LogSearch final : public RequestLog {
 public:
  // Takes a snapshot of the log and its index. The time limit is for all calls together.
  static absl::StatusOr<LogSearch> Open(const std::string& traffic_path, Duration time_limit);

  absl::StatusOr<int64_t> ForEach(const LogQuery& query, schema::UsageVisitor visit) override;
  absl::Status Describe(v1::NodePart* part) override;

 private:
  class Pass;

  absl::Status OpenIndex(const std::string& path);
  // Returns the paths of the indexed rows that have such a key and path, or nothing if that is not known.
  std::optional<StringSet> PathsOfCallers(absl::FunctionRef<bool(std::string_view key, std::string_view path)> matches);
  // Nothing if the filter wants all callers, or so many that a scan soon finds a page.
  std::optional<Terms> TermsOfCallers(const sums::Filter& filter);

  UsageLog log_;
  std::unique_ptr<sqlite::Database> index_;  // null: there are no segments
  std::vector<Segment> segments_;            // the valid ones
  std::chrono::steady_clock::time_point deadline_;
};

// `first_id`: of the node's oldest row, or 0 if its log is empty.
void SetLogStart(int64_t first_id, v1::NodePart* part);

}  // namespace aurora::traffic

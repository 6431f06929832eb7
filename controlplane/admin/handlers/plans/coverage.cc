#include "controlplane/admin/handlers/plans/coverage.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include <google/protobuf/util/time_util.h>

#include "absl/strings/str_cat.h"
#include "aurora/v1/replay.pb.h"
#include "controlplane/admin/usage/block_reads.h"

namespace aurora::admin {
namespace {

// The totals count a request in the hour in which it begins, and the log when it ends, so the two never quite agree.
constexpr int64_t kMissingPercentMax = 5;

v1::GetUsageSummaryRequest TotalsSince(int64_t since_us, const std::string& user_paths) {
  v1::GetUsageSummaryRequest query;
  *query.mutable_since() = google::protobuf::util::TimeUtil::MicrosecondsToTimestamp(since_us);
  query.mutable_filter()->set_user_path(user_paths);
  return query;
}

v1::GetUsageSummaryRequest TotalsSinceWholeHour(const RequestTotals& totals) {
  return TotalsSince(totals.since_us / traffic::kHourUs * traffic::kHourUs, totals.user_paths);
}

}  // namespace

void ReadRequestTotals(const Deps& deps, TrafficCalls& calls, const Caller& caller, RequestTotals totals,
                       const Reply<RequestTotals>& reply) {
  using Usage = absl::StatusOr<v1::GetUsageSummaryResponse>;
  const v1::GetUsageSummaryRequest query = TotalsSince(totals.since_us, totals.user_paths);
  calls.Handle(caller, query, [&deps, &calls, caller, totals = std::move(totals), reply](const Usage& usage) mutable {
    if (!usage.ok()) {
      reply(usage.status());
      return;
    }
    totals.requests = usage->total().requests();
    if (deps.former_logs == nullptr) {
      reply(totals);
      return;
    }

    calls.Handle(caller, TotalsSinceWholeHour(totals), [totals, reply](const Usage& longer) mutable {
      totals.since_whole_hour = longer.ok() ? std::optional(longer->total().requests()) : std::nullopt;
      reply(totals);
    });
  });
}

void NarrowRequestTotals(TrafficCalls& calls, const Caller& caller, const RequestTotals& totals,
                         const google::protobuf::RepeatedPtrField<std::string>& parts,
                         const std::function<void(const int64_t&)>& done) {
  if (!totals.since_whole_hour.has_value() || !FindMissingRequests(totals.requests, parts).has_value()) {
    done(totals.requests);
    return;
  }

  // A report by minute comes from the logs alone.
  v1::GetUsageSummaryRequest before = TotalsSinceWholeHour(totals);
  *before.mutable_until() = google::protobuf::util::TimeUtil::MicrosecondsToTimestamp(totals.since_us);
  before.set_group_by("minute");
  calls.Handle(caller, before, [totals, done](const absl::StatusOr<v1::GetUsageSummaryResponse>& usage) {
    done(std::min(totals.requests, *totals.since_whole_hour - (usage.ok() ? usage->total().requests() : 0)));
  });
}

std::optional<MissingRequests> FindMissingRequests(int64_t in_totals,
                                                   const google::protobuf::RepeatedPtrField<std::string>& parts) {
  int64_t read = 0;
  for (const std::string& bytes : parts) {
    v1::RecentTraffic part;
    part.ParseFromString(bytes);
    for (const v1::RecentTraffic::Group& group : part.groups()) {
      read = std::accumulate(group.requests().begin(), group.requests().end(), read);
    }
  }

  const int64_t missing = in_totals - read;
  if (100 * missing <= kMissingPercentMax * in_totals) {
    return std::nullopt;
  }
  return MissingRequests{.count = missing,
                         .note = absl::StrCat("the hour had up to ", in_totals, " requests, but only ", read,
                                              " could be read from the request logs")};
}

}  // namespace aurora::admin

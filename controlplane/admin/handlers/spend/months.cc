#include "controlplane/admin/handlers/spend/months.h"

#include <algorithm>
#include <optional>

#include "controlplane/admin/handlers/budgets/periods.h"
#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/admin/sums/grouping.h"
#include "controlplane/policy/kinds/field.h"
#include "shared/base/status.h"
#include "shared/time_zone/time_zone.h"

namespace aurora::admin {
namespace {

absl::Status SetMonthInZone(tz::Zone of_cluster, int64_t now_s, v1::GetUsageSummaryRequest& request) {
  const std::optional<tz::Zone> zone = request.time_zone() == "cluster" ? of_cluster : tz::Find(request.time_zone());
  if (!zone.has_value()) {
    return kinds::Bad("time_zone", kinds::Quote(request.time_zone()) +
                                       " is unknown; allowed are cluster and IANA names such as Europe/Berlin");
  }
  AURORA_ASSIGN_OR_RETURN(const sums::Grouping grouping, sums::Grouping::Parse(request.group_by(), ""));
  if (!IsMonthPeriod(request.period()) || request.has_since() || request.has_until() ||
      std::min(grouping.Find("day"), grouping.Find("month")) < grouping.size()) {
    return kinds::Bad("time_zone", "is allowed only with a month as the period, and not with groups by day or month");
  }

  // The zone's date also decides which month is the present one.
  const tz::LocalClock clock(*zone, tz::LocalClock::Unit::kDays);
  AURORA_ASSIGN_OR_RETURN(const sums::TimeRange local, sums::ParsePeriod(request.period(), clock.ToLocal(now_s)));
  request.mutable_since()->set_seconds(sums::StartOf(sums::TimeUnit::kHour, clock.ToUnix(local.since_s)));
  request.mutable_until()->set_seconds(sums::StartOf(sums::TimeUnit::kHour, clock.ToUnix(local.until_s)));
  request.clear_period();
  return absl::OkStatus();
}

}  // namespace

void WithMonthInZone(const Deps& deps, const v1::GetUsageSummaryRequest& request,
                     const Reply<v1::GetUsageSummaryRequest>& reply) {
  if (request.time_zone().empty()) {
    reply(request);
    return;
  }
  ReplyFromStore(*deps.store, reply,
                 [request, now_s = deps.unix_ms() / 1000](store::Reader& reader, v1::GetUsageSummaryRequest* out) {
                   *out = request;
                   return SetMonthInZone(ReadDefaultZone(reader), now_s, *out);
                 });
}

}  // namespace aurora::admin

// The call that compares the cost of a period with that of an earlier one.
#include <algorithm>
#include <functional>
#include <string>
#include <utility>

#include "controlplane/admin/causes/cost_change.h"
#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/admin/handlers/people/named_usage.h"
#include "controlplane/admin/handlers/spend/months.h"
#include "controlplane/admin/handlers/spend/rates.h"
#include "controlplane/admin/handlers/traffic/person_filter.h"
#include "controlplane/admin/services/services.h"
#include "controlplane/admin/usage/summary.h"
#include "controlplane/admin/usage/worker.h"
#include "controlplane/policy/kinds/field.h"
#include "controlplane/service/on_worker.h"
#include "shared/base/status.h"

namespace aurora::admin {
namespace {

// A client takes the beginnings of two adjacent periods from the clock at different times.
constexpr int64_t kRoundingS = 60;

struct ComparedPeriods {
  v1::GetUsageSummaryRequest earlier;
  v1::GetUsageSummaryRequest later;
};

v1::GetUsageSummaryRequest ComparedSummary(const v1::UsageFilter& filter, int64_t since_s, int64_t until_s) {
  v1::GetUsageSummaryRequest request;
  request.set_group_by(std::string(causes::kComparedBy));
  *request.mutable_filter() = filter;
  request.mutable_since()->set_seconds(since_s);
  request.mutable_until()->set_seconds(until_s);
  return request;
}

absl::StatusOr<ComparedPeriods> PeriodsToCompare(const v1::CompareUsageRequest& r, int64_t now_ms) {
  AURORA_ASSIGN_OR_RETURN(const sums::Interval micros, RangeOfReport(r, now_ms));
  const int64_t next_s = now_ms / 1000 + 1;
  const int64_t since_s = micros.after / traffic::kSecondUs;
  const int64_t end_s = (micros.last + traffic::kSecondUs - 1) / traffic::kSecondUs;
  if (since_s >= next_s) {
    return kinds::Bad(r.period().empty() ? "since" : "period", "is in the future");
  }

  const bool is_month = IsMonthPeriod(r.period());
  int64_t earlier_s = is_month ? sums::StartOf(sums::TimeUnit::kMonth, since_s - 1) : since_s - (end_s - since_s);
  earlier_s = std::max<int64_t>(r.has_earlier_since() ? r.earlier_since().seconds() : earlier_s, 0);
  if (earlier_s >= since_s) {
    return InvalidArgument("the earlier period must begin before the later one");
  }

  int64_t until_s = std::min(end_s, next_s);
  if (is_month && until_s < end_s && until_s - since_s > sums::kDayS) {
    until_s = sums::StartOf(sums::TimeUnit::kDay, until_s);  // The hours of a month ago may be gone.
  }
  int64_t earlier_until_s = earlier_s + (until_s - since_s);
  if (is_month && until_s == end_s && sums::StartOf(sums::TimeUnit::kMonth, earlier_s) == earlier_s) {
    earlier_until_s = sums::StartOf(sums::TimeUnit::kMonth, earlier_s + 31 * sums::kDayS);
  }
  earlier_until_s = r.has_earlier_until() ? r.earlier_until().seconds() : earlier_until_s;
  if (earlier_until_s <= earlier_s) {
    return kinds::Bad("earlier_until", "must be after earlier_since");
  }
  if (r.has_earlier_since() && earlier_until_s > since_s + kRoundingS) {
    return InvalidArgument("the earlier period overlaps the later one; let it begin earlier");
  }
  return ComparedPeriods{ComparedSummary(r.filter(), earlier_s, std::min(earlier_until_s, since_s)),
                         ComparedSummary(r.filter(), since_s, until_s)};
}

v1::CompareUsageResponse CompareReports(const Deps& deps, const traffic::Report& earlier,
                                        const traffic::Report& later) {
  ProvidersAndModels models;
  for (const auto& [values, sums] : later.groups) {
    if (sums[sums::kCostNanoUsd] > 0) {
      models.emplace(values[1], values[2]);
    }
  }
  const v1::ModelRates rates = AskForRates(*deps.config, models, later.until.seconds() - 1);

  v1::CompareUsageResponse out;
  *out.mutable_since() = later.since;
  *out.mutable_until() = later.until;
  *out.mutable_earlier_since() = earlier.since;
  *out.mutable_earlier_until() = earlier.until;
  out.set_cost_nano_usd(later.total[sums::kCostNanoUsd]);
  out.set_earlier_cost_nano_usd(earlier.total[sums::kCostNanoUsd]);
  for (v1::CostCause& cause : causes::ExplainChange(earlier.groups, later.groups, causes::RateTable(rates))) {
    *out.add_causes() = std::move(cause);
  }
  out.mutable_nodes()->Add(later.nodes.begin(), later.nodes.end());
  return out;
}

void ComparePeriods(const Deps& deps, traffic::Worker& worker, const ComparedPeriods& periods,
                    const Reply<v1::CompareUsageResponse>& reply) {
  using Report = absl::StatusOr<UsageKeeper::SharedReport>;
  const auto compare = [&deps, &worker, reply](const Report& earlier, const Report& later) {
    OnWorker(worker, reply, [&deps, earlier, later]() -> absl::StatusOr<v1::CompareUsageResponse> {
      AURORA_RETURN_IF_ERROR(earlier.status());
      AURORA_RETURN_IF_ERROR(later.status());
      return CompareReports(deps, **earlier, **later);
    });
  };
  deps.usage->Summarize(periods.earlier, {.latencies = false}, [&deps, periods, compare](const Report& earlier) {
    deps.usage->Summarize(periods.later, {.latencies = false}, std::bind_front(compare, earlier));
  });
}

}  // namespace

void TrafficCalls::Handle(const Caller& c, const v1::CompareUsageRequest& r, Reply<v1::CompareUsageResponse> reply) {
  const auto is_empty = [](const v1::CompareUsageResponse& out) {
    return out.cost_nano_usd() == 0 && out.earlier_cost_nano_usd() == 0;
  };
  reply = PersonFallback(*this, *deps_.store, services_.usage()).Wrap(c, r, is_empty, std::move(reply));
  if (!r.filter().session().empty()) {
    reply(kinds::Bad("session", "is not allowed in a comparison"));
    return;
  }

  v1::CompareUsageRequest request = r;
  request.mutable_filter()->set_user_path(kinds::AskedUserPath(r.filter().user_path()));
  WithPersonFilter(deps_, request, reply, [this, reply](const v1::CompareUsageRequest& complete) {
    const absl::StatusOr<ComparedPeriods> periods = PeriodsToCompare(complete, deps_.unix_ms());
    periods.ok() ? ComparePeriods(deps_, worker_, *periods, reply) : reply(periods.status());
  });
}

}  // namespace aurora::admin

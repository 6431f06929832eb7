#include "tools/aurora-ctl/plans/text.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "tools/aurora-ctl/output.h"

namespace aurora::ctl {
namespace {

void PrintPlannedTraffic(std::ostream& out, const v1::PlanTraffic& traffic) {
  if (traffic.requests() == 0) {
    PlanLine(out, "There were no requests in the last hour.");
    return;
  }
  PlanLine(out, "This affects ", traffic.affected(), " of ", traffic.requests(), " requests of the last hour (",
           PercentText(traffic.affected(), traffic.requests()), ").");
  for (const v1::PlanEffect& effect : traffic.effects()) {
    PlanLine(out, "  ", effect.estimated() ? "about " : "", effect.requests(), " ",
             absl::StrReplaceAll(effect.type(), {{"s_", " a "}, {"_", " "}}), ": ", effect.reason());
    PlanLine(out, "    keys: ", CallersText(effect.callers(), effect.total_callers()));
  }
  if (traffic.repriced() > 0) {
    PlanLine(out, "  Their cost goes from about ", Dollars(traffic.cost_before_usd()), " to ",
             Dollars(traffic.cost_after_usd()), ".");
  }
}

}  // namespace

std::string CallersText(const google::protobuf::RepeatedPtrField<v1::PlanCaller>& callers, int64_t total) {
  std::string text = absl::StrJoin(callers, ", ", [](std::string* out, const v1::PlanCaller& caller) {
    absl::StrAppend(out, caller.auth_key_name(), caller.user_path().empty() ? "" : " in ", caller.user_path(), " (",
                    caller.requests(), ")");
  });
  if (const int64_t more = total - callers.size(); more > 0) {
    absl::StrAppend(&text, " and ", more, " more");
  }
  return text;
}

std::string PercentText(int64_t part, int64_t whole) {
  const int64_t permille = whole == 0 ? 0 : (1000 * part + whole - 1) / whole;
  return absl::StrCat(static_cast<double>(permille) / 10, " %");
}

void PrintPlan(std::ostream& out, const v1::PlanChangeResponse& plan) {
  constexpr int kEntitiesShown = 20;
  if (plan.entities().empty()) {
    PlanLine(out, "Nothing would change.");
    return;
  }
  for (int i = 0; i < std::min(plan.entities_size(), kEntitiesShown); ++i) {
    const v1::PlannedEntity& entity = plan.entities(i);
    const std::string fields = entity.result() == "deleted" ? "" : absl::StrJoin(entity.not_evaluated(), ", ");
    PlanLine(out, entity.kind(), " ", entity.name(), " would be ", entity.result(), ".",
             fields.empty() ? "" : " Not evaluated: " + fields + ".");
  }
  if (plan.entities_size() > kEntitiesShown) {
    PlanLine(out, plan.entities_size() - kEntitiesShown, " more entities would change.");
  }
  for (const v1::PlanProblem& problem : plan.problems()) {
    PlanLine(out, "Problem: ", problem.kind(), " ", problem.name(), ": ", problem.message());
  }
  const bool all_missing = plan.has_missing_requests() && plan.traffic().requests() == 0;
  if (plan.has_traffic() && !all_missing) {
    PrintPlannedTraffic(out, plan.traffic());
  }
  for (const std::string& warning : plan.warnings()) {
    PlanLine(out, "Warning: ", warning);
  }
  for (const std::string& unknown : plan.unknown()) {
    PlanLine(out, "Unknown: ", unknown);
  }
}

}  // namespace aurora::ctl

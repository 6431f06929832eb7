#include "controlplane/verdicts/attention.h"

#include <algorithm>
#include <map>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "controlplane/verdicts/limits.h"
#include "controlplane/verdicts/verdict.h"

namespace aurora::verdicts {
namespace {

using faults::Code;
using Names = std::vector<std::string>;

constexpr size_t kNamed = 4;
constexpr int64_t kFailuresMin = 5;
constexpr int64_t kOutageIsOneIn = 5;

// Whether the report from which a list was taken goes on.
enum class Rest : uint8_t { kNone, kUnread };

std::string FirstOf(const Names& names, Rest rest = Rest::kNone) {
  std::string text = absl::StrJoin(std::span(names).first(std::min(names.size(), kNamed)), ", ");
  if (names.size() > kNamed) {
    absl::StrAppend(&text, " and ", rest == Rest::kUnread ? "over " : "", names.size() - kNamed, " more");
  }
  return text;
}

std::string DescribeProvider(const v1::ProviderStatus& provider) {
  Names facts;
  if (!provider.cause().empty()) {
    facts.push_back(absl::AsciiStrToLower(provider.verdict().title()));
  }
  if (provider.failed_attempts() > 0) {
    facts.push_back(absl::StrCat(provider.failed_attempts(), " of ", provider.attempts(), " attempts failed"));
  }
  if (provider.cause().empty() && !provider.unreachable_from().empty()) {
    facts.push_back("unreachable from " +
                    FirstOf({provider.unreachable_from().begin(), provider.unreachable_from().end()}));
  }
  return facts.empty() ? provider.name() : absl::StrCat(provider.name(), " (", absl::StrJoin(facts, "; "), ")");
}

// One owner can have budgets for several periods and models.
std::string DescribeBudget(const v1::LimitState& budget, const std::string& detail = "") {
  const std::string& key = budget.auth_key_name().empty() ? budget.auth_key_id() : budget.auth_key_name();
  Names facts;
  if (!budget.model_budget().empty()) {
    facts.push_back(budget.model_budget());
  }
  facts.push_back(budget.window() == "total" ? "in total" : "per " + budget.window());
  if (!detail.empty()) {
    facts.push_back(detail);
  }
  return absl::StrCat(key.empty() ? budget.user_path() : "key " + key, " (", absl::StrJoin(facts, ", "), ")");
}

class AttentionList {
 public:
  // Runs the check, or notes why it cannot run.
  template <class Report>
  void Check(const char* name, const Checked<Report>& report, void (AttentionList::*check)(const Report&)) {
    if (!report.has_value()) {
      return;
    }
    if (!report->ok()) {
      Add({Code::kNotChecked, absl::StrCat(name, ": ", report->status().message())});
      return;
    }
    checked_.emplace_back(name);
    (this->*check)(**report);
  }

  void OfStatus(const v1::GetNodeStatusResponse& status) {
    if (!status.has_verdict()) {
      Add({Code::kNotChecked, "health: the node has an older version"});
    }
    out_.mutable_faults()->MergeFrom(status.faults());
    if (SeverityOf(status.verdict()) >= Severity::kWarning) {
      *out_.mutable_verdict() = status.verdict();
    }
    for (const v1::FailureAlarm& alarm : status.alarms()) {
      alarmed_.insert(alarm.entity());
    }
  }

  // However small a team is, it cannot work if a provider fails its requests.
  void OfOutages(const v1::GetUsageSummaryResponse& usage) {
    std::map<std::string, Names> teams_by_provider;
    for (const v1::UsageGroup& group : usage.groups()) {
      const int64_t failed = group.provider_errors();
      const bool fails = failed >= kFailuresMin && failed * kOutageIsOneIn >= group.requests();
      if (fails && group.values_size() == 2 && !group.values(0).empty()) {
        teams_by_provider[group.values(0)].push_back(
            absl::StrCat(failed, " of ", group.requests(), " requests of ",
                         group.values(1).empty() ? "keys without a team" : group.values(1)));
      }
    }
    for (const auto& [provider, teams] : teams_by_provider) {
      has_outage_ = true;
      if (!alarmed_.contains("Provider " + provider)) {
        Add({Code::kProviderOutage,
             absl::StrCat("In the last ", kOutageMinutes, " minutes, ", provider, " has failed ", FirstOf(teams), "."),
             provider});
      }
    }
    NoteMissingNodes(usage);
  }

  // No alarm covers sparse failures without a change, or what a team sees.
  void OfRequests(const v1::ListUsageResponse& latest) {
    const auto has_failed = [](const v1::UsageEntry& entry) {
      return entry.status() >= 400 && entry.outcome() != "cancelled";
    };
    const int64_t failed = std::ranges::count_if(latest.entries(), has_failed);
    const bool is_explained = has_outage_ || !alarmed_.empty();
    if (is_explained || failed < kFailuresMin || 2 * failed < latest.entries_size()) {
      return;
    }
    const v1::UsageEntry& last = *std::ranges::find_if(latest.entries(), has_failed);
    Add({Code::kRecentFailures,
         absl::StrCat(failed, " of the latest ", latest.entries_size(), " requests failed, the last with: ",
                      last.error().empty() ? absl::StrCat("HTTP ", last.status()) : last.error())});
  }

  void OfProviders(const v1::GetProviderStatusResponse& status) {
    Names failing;
    Names degraded;
    for (const v1::ProviderStatus& provider : status.providers()) {
      const Severity severity = SeverityOf(provider.verdict());
      if (severity == Severity::kCritical) {
        failing.push_back(DescribeProvider(provider));
      } else if (severity == Severity::kUnknown) {
        Add({Code::kNotChecked, "providers: the state of " + provider.name() + " is unknown"});
      } else if (provider.health() == "degraded" || !provider.cause().empty()) {
        degraded.push_back(DescribeProvider(provider));
      }
    }
    AddList(Code::kProvidersFailing, failing);
    AddList(Code::kProvidersDegraded, degraded);
    if (std::ranges::none_of(status.providers(), &v1::ProviderStatus::enabled)) {
      Add({Code::kNoProvider, "No model can be served."});
    }
  }

  void OfBudgets(const v1::ListLimitsResponse& limits) {
    std::map<Code, Names> found;
    Code last = Code::kNotChecked;
    for (const v1::LimitState& budget : limits.limits()) {
      if (const auto finding = FindingOf(budget); finding.has_value()) {
        last = finding->first;
        found[last].push_back(finding->second);
      }
    }

    const bool ends_early = !limits.next_page_token().empty() && FindingOf(*limits.limits().rbegin()).has_value();
    for (const auto& [code, names] : found) {
      const bool may_go_on = ends_early && faults::InfoOf(code).severity == faults::InfoOf(last).severity;
      AddList(code, names, may_go_on ? Rest::kUnread : Rest::kNone);
    }
  }

  void OfPeople(const v1::ListPeopleResponse& over_budget) {
    Names names;
    for (const v1::Person& person : over_budget.people()) {
      names.push_back(person.name());
    }
    AddList(Code::kPeopleOverBudget, names, over_budget.next_page_token().empty() ? Rest::kNone : Rest::kUnread);
  }

  void OfPrices(const v1::GetUsageSummaryResponse& usage) {
    Names unpriced;
    Names estimated;
    for (const v1::UsageGroup& model : usage.groups()) {
      const std::string name = absl::StrJoin(model.values(), "/");
      if (model.unpriced() > 0) {
        unpriced.push_back(
            absl::StrCat(name, " (", model.unpriced(), model.unpriced() == 1 ? " request)" : " requests)"));
      }
      // A model with a price has a few estimates too, for requests whose clients have left.
      if (model.estimated() > 0 && 2 * model.estimated() >= model.requests() - model.errors()) {
        estimated.push_back(name);
      }
    }
    AddList(Code::kModelsUnpriced, unpriced);
    AddList(Code::kPricesEstimated, estimated);
  }

  v1::GetAttentionResponse Finish() && {
    SortWorstFirst(*out_.mutable_faults());
    if (!out_.has_verdict()) {
      *out_.mutable_verdict() = VerdictOfHealthy();
    }
    return std::move(out_);
  }

 private:
  static std::optional<std::pair<Code, std::string>> FindingOf(const v1::LimitState& budget) {
    const std::string& code = budget.verdict().code();
    if (budget.unit() != "micro_usd" || code == "ok") {
      return std::nullopt;
    }
    if (code == "exhausted" || code == "rejecting") {
      return std::pair(code == "exhausted" ? Code::kBudgetsUsedUp : Code::kBudgetsRejecting, DescribeBudget(budget));
    }
    if (code == "near_limit") {
      const auto percent = static_cast<int>(100 * budget.used());
      return std::pair(Code::kBudgetsNearLimit, DescribeBudget(budget, absl::StrCat(percent, "%")));
    }
    if (code == "running_out") {
      return std::pair(Code::kBudgetsRunningOut, DescribeBudget(budget, WhenItRunsOut(budget)));
    }
    return std::pair(Code::kNotChecked, "the budget of " + DescribeBudget(budget));
  }

  void Add(const faults::Fault& fault) { *out_.add_faults() = VerdictOf(fault); }

  void AddList(Code code, const Names& names, Rest rest = Rest::kNone) {
    if (!names.empty()) {
      Add({code, FirstOf(names, rest)});
    }
  }

  // Nodes leave an autoscaled cluster every day, and have no recent requests then.
  void NoteMissingNodes(const v1::GetUsageSummaryResponse& usage) {
    Names missing;
    for (const v1::NodePart& node : usage.nodes()) {
      const std::string& why = node.error().empty() ? node.silent() : node.error();
      if (!why.empty() && !node.gone() && why != "it is no longer a member") {
        missing.push_back(node.node_id());
      }
    }
    if (!missing.empty()) {
      Add({Code::kNotChecked, "the recent requests of " + FirstOf(missing)});
    }
  }

  v1::Verdict VerdictOfHealthy() const {
    const std::string summary = Summary(out_.faults());
    if (summary.empty()) {
      return MakeVerdict("all_clear", Severity::kOk, "All clear",
                         absl::StrCat("Nothing needs attention: ", absl::StrJoin(checked_, ", "), "."));
    }
    const v1::Verdict& worst = out_.faults(0);
    if (SeverityOf(worst) == Severity::kUnknown) {
      return MakeVerdict("unknown", Severity::kUnknown, "Unknown", "Some checks could not run.", worst.advice());
    }
    return MakeVerdict("needs_attention", SeverityOf(worst), "Needs attention", summary, worst.advice());
  }

  v1::GetAttentionResponse out_;
  Names checked_;
  std::set<std::string> alarmed_;  // entities
  bool has_outage_ = false;
};

}  // namespace

v1::GetAttentionResponse JudgeAttention(const Checked<v1::GetNodeStatusResponse>& status,
                                        const TrafficReports& reports) {
  // Each of the first three leaves out what an earlier one explains.
  AttentionList list;
  list.Check("health", status, &AttentionList::OfStatus);
  list.Check("outages", reports.outages, &AttentionList::OfOutages);
  list.Check("requests", reports.requests, &AttentionList::OfRequests);
  list.Check("providers", reports.providers, &AttentionList::OfProviders);
  list.Check("budgets", reports.budgets, &AttentionList::OfBudgets);
  list.Check("people", reports.people, &AttentionList::OfPeople);
  list.Check("prices", reports.prices, &AttentionList::OfPrices);
  return std::move(list).Finish();
}

}  // namespace aurora::verdicts

#include "controlplane/admin/budgets/pass.h"

#include <algorithm>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>

#include "absl/strings/numbers.h"
#include "controlplane/admin/usage/summary.h"
#include "controlplane/policy/kinds/calendar.h"
#include "controlplane/policy/kinds/spending.h"
#include "controlplane/policy/store/values.h"
#include "shared/base/status.h"
#include "shared/base/user_path.h"
#include "shared/schema/kinds.h"
#include "shared/signin/person.h"

namespace aurora::admin {
namespace {

constexpr std::string_view kMetaBudgetsSince = "budgets_reconciled_since_ms";
constexpr Duration kPassStepWithin = Duration::Seconds(30);
constexpr Duration kPassStopsWithin = Duration::Millis(20);
constexpr int kReportsOfPassMax = 4;
// A budget that never resets is open for as long as a monthly one can be.
constexpr int64_t kTotalOpenForS = int64_t{31} * 24 * 3600;

template <class Budget>
std::string NameOfBudget(const Budget& budget, const std::string& period) {
  return budget.scope() + "@" + (budget.model_budget().empty() ? period : budget.model_budget());
}

// `names`: null for all.
template <class Spec, class Visit>
absl::Status ForEachBudget(store::Reader& reader, std::string_view kind, const std::set<std::string>* names,
                           Visit visit) {
  Spec spec;
  if (names == nullptr) {
    return store::VisitAllValues(reader, kind, [&](std::string_view id, std::string_view value) {
      if (spec.ParseFromArray(value.data(), static_cast<int>(value.size()))) {
        visit(std::string(id), spec);
      }
      return true;
    });
  }

  for (const std::string& name : *names) {
    const absl::StatusOr<store::Entry> entry = reader.Get(kind, name);
    if (!entry.ok() && !absl::IsNotFound(entry.status())) {
      return entry.status();
    }
    if (entry.ok() && entry->resolved.has_value() && spec.ParseFromString(*entry->resolved)) {
      visit(name, spec);
    }
  }
  return absl::OkStatus();
}

// The name of the default that the budget replaces. "": it is of a key.
std::string DefaultOfBudget(const std::string& name) {
  const size_t suffix = name.rfind('@');
  const size_t slash = name.rfind('/', suffix);
  return suffix == std::string::npos || slash == std::string::npos ? ""
                                                                   : name.substr(0, slash) + "/*" + name.substr(suffix);
}

bool HasKeyBudget(const v1::BudgetUsage& usage) {
  return std::any_of(usage.budgets().begin(), usage.budgets().end(),
                     [](const auto& budget) { return budget.scope().starts_with("key:"); });
}

// The path at or below which lie all requests that a budget of `path` counts. That is the parent for a default, and
// for a path that a person's requests spell differently.
std::string CountedPathOf(const std::string& path) {
  const std::string_view parent = PathAbove(path);
  const std::string of_person = signin::PersonPath(parent, signin::PersonSegment(signin::SegmentOfPath(path)));
  return of_person == path ? path : std::string(parent);
}

// The range ends in the future, so that the current hour comes from the sums and not from the logs.
v1::GetUsageSummaryRequest ReportRequestFor(const v1::BudgetUsage& usage, int64_t now_s) {
  const int64_t end_s = tz::PeriodAt(usage.period(), static_cast<tz::Zone>(usage.zone()), usage.since_unix_s()).until_s;
  v1::GetUsageSummaryRequest request;
  request.mutable_since()->set_seconds(usage.since_unix_s());
  request.mutable_until()->set_seconds(end_s == kEndOfTimeS ? CalendarPeriodAt("month", now_s).until_s : end_s);
  request.set_group_by(std::string("user_path") + (usage.by_target() ? ",provider,model" : "") +
                       (HasKeyBudget(usage) ? ",auth_key" : ""));
  if (usage.budgets_size() == 1) {
    const std::string& scope = usage.budgets(0).scope();
    const std::string owner = scope.substr(scope.find(':') + 1);
    if (HasKeyBudget(usage)) {
      request.mutable_filter()->set_auth_key_id(owner);
    } else {
      request.mutable_filter()->set_user_path(CountedPathOf(owner));
    }
  }
  return request;
}

void SetBudgetGroups(const sums::Groups& groups, v1::BudgetUsage& usage) {
  const bool by_key = HasKeyBudget(usage);
  usage.clear_groups();
  for (const auto& [values, totals] : groups) {
    v1::BudgetUsage::Group* const group = usage.add_groups();
    group->set_user_path(values.front());
    if (usage.by_target()) {
      group->set_provider(values[1]);
      group->set_model(values[2]);
    }
    group->set_auth_key_id(by_key ? values.back() : "");
    group->set_cost_nano_usd(totals[sums::kCostNanoUsd]);
  }
}

bool MayServe(const v1::ClusterNode& node) {
  return node.role() != "guest" && node.role() != "witness" && node.status() != "left";
}

traffic::NodeIds RespondersOf(const traffic::Report& report) {
  traffic::NodeIds responders;
  for (const v1::NodePart& part : report.nodes) {
    if (part.error().empty() && part.silent().empty()) {
      responders.insert(part.node_id());
    }
  }
  return responders;
}

// Returns when one of these nodes last had a request counted by a hub that is not among them.
int64_t LastUseOfAbsentHub(const std::vector<v1::CountsConfirmation>& nodes) {
  std::set<uint64_t> hubs;
  for (const v1::CountsConfirmation& node : nodes) {
    if (node.hub()) {
      hubs.insert(node.node());
    }
  }

  int64_t last_ms = 0;
  for (const v1::CountsConfirmation& node : nodes) {
    for (const v1::CountsConfirmation::HubUse& use : node.used()) {
      last_ms = hubs.contains(use.hub()) ? last_ms : std::max(last_ms, use.last_ms());
    }
  }
  return last_ms;
}

}  // namespace

template <class Result, class Start>
absl::StatusOr<Result> BudgetPass::Await(Start start) const {
  struct Slot {
    std::mutex mutex;
    std::condition_variable filled;
    std::optional<absl::StatusOr<Result>> result;
  };
  const auto slot = std::make_shared<Slot>();
  start([slot](absl::StatusOr<Result> result) {
    const std::lock_guard lock(slot->mutex);
    slot->result.emplace(std::move(result));
    slot->filled.notify_all();
  });
  std::unique_lock lock(slot->mutex);
  for (Duration waited; !slot->result.has_value(); waited = waited + kPassStopsWithin) {
    if (stopping_ || waited > kPassStepWithin) {
      return Unavailable("this node is stopping or overloaded");
    }
    deps_.clock->Wait(slot->filled, lock, kPassStopsWithin);
  }
  return *std::move(slot->result);
}

absl::Status BudgetPass::ReadBudgets(store::Reader& reader, const Names* names, Stored& out) {
  // The row of a deleted calendar still has the time of that change.
  const store::Entry calendar = reader.Get(schema::kCalendar, schema::kDefaultCalendar).value_or(store::Entry());
  const tz::Zone default_zone = kinds::DefaultZoneOf(calendar.resolved.value_or(""));
  const replication::Sibling* const change = calendar.row.Newest();
  const int64_t calendar_ms = change == nullptr ? 0 : static_cast<int64_t>(change->hlc.unix_ms);

  // A disk that has lost usage has lost counts too, so every budget is treated as if it had been written then.
  int64_t returned_ms = 0;
  if (!absl::SimpleAtoi(reader.Meta(kMetaUsageReturned).value_or(""), &returned_ms)) {
    returned_ms = 0;
  }

  const auto add = [&](const std::string& name, const auto& spec) -> StoredBudget& {
    const std::string period = kinds::NameOfPeriod(spec.period());
    const int64_t written_ms = traffic::MicrosOf(spec.updated_at()) / 1000;
    const StoredBudget budget{
        .scope = spec.scope(),
        .model_budget = "",
        .period = period,
        .zone = tz::ZoneOfPeriod(period, spec.time_zone(), default_zone),
        .enabled = !spec.has_enabled() || spec.enabled(),
        .created_ms = traffic::MicrosOf(spec.created_at()) / 1000,
        .updated_ms = std::max({written_ms, returned_ms, spec.time_zone().empty() ? calendar_ms : 0})};
    return out.budgets.emplace(name, budget)->second;
  };
  const auto add_of_models = [&add](const std::string& name, const v1::ModelBudgetSpec& spec) {
    StoredBudget& budget = add(name, spec);
    budget.model_budget = spec.name();
    // The instance of such a default has not counted what a person spent under a model budget of their own.
    budget.updated_ms = spec.scope().ends_with("/*") ? INT64_MAX : budget.updated_ms;
  };
  absl::Status status = ForEachBudget<v1::BudgetSpec>(reader, schema::kBudget, names, add);
  status.Update(ForEachBudget<v1::ModelBudgetSpec>(reader, schema::kModelBudget, names, add_of_models));
  return status;
}

absl::StatusOr<BudgetPass::Stored> BudgetPass::ReadStored(std::optional<Names> names) const {
  const auto out = std::make_shared<Stored>();
  const auto read = [out, names = std::move(names)](store::Reader& reader) {
    if (!absl::SimpleAtoi(reader.Meta(kMetaBudgetsSince).value_or(""), &out->upgraded_ms)) {
      out->upgraded_ms = 0;
    }
    return ReadBudgets(reader, names.has_value() ? &*names : nullptr, *out);
  };
  absl::StatusOr<Stored> stored = Await<Stored>([&](const auto& done) {
    deps_.store->Read(read,
                      [out, done](const absl::Status& status) { status.ok() ? done(std::move(*out)) : done(status); });
  });
  // This is stored before any budget exists. After a restart, the first one would otherwise seem older than the
  // upgrade.
  if (stored.ok() && stored->upgraded_ms == 0) {
    stored->upgraded_ms = started_ms_;
    deps_.store->SetMeta(std::string(kMetaBudgetsSince), std::to_string(started_ms_));
  }
  return stored;
}

absl::StatusOr<BudgetPass::Stored> BudgetPass::ReadSelected(const Selection& selection) const {
  if (selection.all) {
    return ReadStored(std::nullopt);
  }
  Names names = selection.written;
  names.insert(selection.repeated.begin(), selection.repeated.end());
  AURORA_ASSIGN_OR_RETURN(Stored stored, ReadStored(names));

  // A default takes over from a disabled budget, and may not have counted what was spent under that.
  Names defaults;
  for (const auto& [name, budget] : stored.budgets) {
    if (!budget.enabled && selection.repeated.contains(name) && !names.contains(DefaultOfBudget(name))) {
      defaults.insert(DefaultOfBudget(name));
    }
  }
  if (!defaults.empty()) {
    AURORA_ASSIGN_OR_RETURN(Stored more, ReadStored(std::move(defaults)));
    stored.budgets.merge(more.budgets);
  }
  return stored;
}

absl::StatusOr<BudgetWarnings> BudgetPass::Run(const Selection& selection) {
  AURORA_ASSIGN_OR_RETURN(Stored stored, ReadSelected(selection));
  // A budget that this node does not have yet is reconciled by its name, in UTC. In another zone a later pass does it.
  for (const std::string& name : selection.written) {
    if (const size_t at = name.rfind('@'); at != std::string::npos && !stored.budgets.contains(name)) {
      stored.budgets.emplace(name, StoredBudget{name.substr(0, at), "", name.substr(at + 1)});
    }
  }
  for (auto& [name, budget] : stored.budgets) {
    budget.updated_ms = selection.written.contains(name) ? INT64_MAX : budget.updated_ms;
  }
  if (stored.budgets.empty()) {
    return BudgetWarnings();
  }
  v1::DataPlaneCall call;
  call.mutable_count_repricings();
  AURORA_ASSIGN_OR_RETURN(const std::string count, deps_.call_data_plane(call));
  int64_t repricings = 0;
  if (!absl::SimpleAtoi(count, &repricings)) {
    return Internal("the response of the data plane cannot be read");
  }
  BudgetWarnings warnings;
  absl::Status status;
  for (auto& [period, usage] : Select(stored, repricings > 0)) {
    usage.set_period(period.first);
    usage.set_zone(period.second);
    usage.set_repricings(repricings);
    usage.set_urgent(selection.urgent);
    status.Update(Reconcile(usage, warnings));
  }
  AURORA_RETURN_IF_ERROR(status);
  return warnings;
}

BudgetPass::UsageByPeriod BudgetPass::Select(const Stored& stored, bool repriced) const {
  const int64_t now_s = deps_.unix_ms() / 1000;
  UsageByPeriod by_period;
  for (const auto& [name, one] : stored.budgets) {
    const bool of_models = !one.model_budget.empty();
    const int64_t since_s = tz::PeriodAt(one.period, one.zone, now_s).since_s;
    const int64_t open_since_ms = (one.period == kTotalPeriod ? now_s - kTotalOpenForS : since_s) * 1000;

    // The ledger has counted all of any other.
    if (kinds::IsPeriodName(one.period) && (one.updated_ms >= open_since_ms || repriced)) {
      v1::BudgetUsage& usage = by_period[{one.period, one.zone}];
      usage.set_since_unix_s(since_s);
      usage.set_by_target(usage.by_target() || of_models);
      v1::BudgetUsage::Budget* const budget = usage.add_budgets();
      budget->set_scope(one.scope);
      budget->set_model_budget(one.model_budget);
      budget->set_written(one.updated_ms >= std::max(open_since_ms, of_models ? 0 : stored.upgraded_ms));
    }
  }
  return by_period;
}

absl::Status BudgetPass::Reconcile(v1::BudgetUsage& usage, BudgetWarnings& warnings) const {
  AURORA_ASSIGN_OR_RETURN(const traffic::NodeIds absent, AddConfirmedReport(usage));
  AURORA_ASSIGN_OR_RETURN(const v1::BudgetUsageResult result, Submit(usage));
  if (result.needs_targets() && !usage.by_target()) {
    usage.set_by_target(true);
    return Reconcile(usage, warnings);
  }
  for (const v1::BudgetUsageResult::Warning& warning : result.warnings()) {
    warnings[NameOfBudget(warning, usage.period())].push_back(warning.text());
  }
  if (!absent.empty() && usage.urgent()) {
    const std::string text = "the spent amount is provisional: it may lack earlier usage until " + *absent.begin() +
                             (absent.size() > 1 ? " and " + std::to_string(absent.size() - 1) + " more are" : " is") +
                             " available";
    for (const v1::BudgetUsage::Budget& budget : usage.budgets()) {
      warnings[NameOfBudget(budget, usage.period())].push_back(text);
    }
  }
  return absl::OkStatus();
}

// A base never falls. So it must not get the usage of a member whose counts may follow, or whose prices may have
// changed.
absl::StatusOr<traffic::NodeIds> BudgetPass::AddConfirmedReport(v1::BudgetUsage& usage) const {
  UsageKeeper::ReportOptions options{.latencies = false};
  for (int i = 0; i < kReportsOfPassMax; ++i) {
    const auto summarize = [&](const auto& done) {
      usage_.Summarize(ReportRequestFor(usage, deps_.unix_ms() / 1000), options, done);
    };
    AURORA_ASSIGN_OR_RETURN(const UsageKeeper::SharedReport report, Await<UsageKeeper::SharedReport>(summarize));
    AURORA_ASSIGN_OR_RETURN(const traffic::NodeIds unconfirmed, ConfirmCounts(*report, usage));
    if (std::includes(options.omitted.begin(), options.omitted.end(), unconfirmed.begin(), unconfirmed.end())) {
      SetBudgetGroups(report->groups, usage);
      return options.omitted;
    }
    options.omitted.insert(unconfirmed.begin(), unconfirmed.end());
  }
  return Unavailable("further members fail to confirm their counts with each report");
}

absl::StatusOr<std::string> BudgetPass::ConfirmOwnCounts() const {
  v1::DataPlaneCall call;
  call.mutable_confirm_counts();
  return deps_.call_data_plane(call);
}

// A request is counted before its row is written. So the counts that nodes have after the report include all of it.
absl::StatusOr<traffic::NodeIds> BudgetPass::ConfirmCounts(const traffic::Report& report,
                                                           v1::BudgetUsage& usage) const {
  peers::Responses responses;
  v1::ListNodesResponse members;
  if (deps_.cluster != nullptr) {
    const auto ask = [this](const auto& done) { deps_.cluster->CallNodes("", peers::kConfirmCounts, {}, done); };
    AURORA_ASSIGN_OR_RETURN(responses, Await<peers::Responses>(ask));
    AURORA_ASSIGN_OR_RETURN(members,
                            Await<v1::ListNodesResponse>([this](const auto& done) { deps_.cluster->Nodes(done); }));
  }
  AURORA_ASSIGN_OR_RETURN(const std::string own, ConfirmOwnCounts());
  responses.emplace_back(deps_.config->cluster.node_id, own);
  traffic::NodeIds confirmed;
  std::vector<v1::CountsConfirmation> confirmations;
  usage.clear_hubs();
  for (const auto& [node_id, response] : responses) {
    if (v1::CountsConfirmation confirmation; response.ok() && confirmation.ParseFromString(*response)) {
      confirmed.insert(node_id);
      usage.set_hubs(usage.hubs() + (confirmation.hub() ? 1 : 0));
      confirmations.push_back(std::move(confirmation));
    }
  }
  const traffic::NodeIds reported = RespondersOf(report);
  traffic::NodeIds unconfirmed;
  bool may_lack_hub = false;
  for (const v1::ClusterNode& node : members.nodes()) {
    if (MayServe(node) && (!confirmed.contains(node.node_id()) || !reported.contains(node.node_id()))) {
      unconfirmed.insert(node.node_id());
      may_lack_hub = may_lack_hub || node.role() != "leaf";
    }
  }
  usage.set_counts_may_follow(may_lack_hub && confirmed.size() > usage.hubs());
  if (usage.counts_may_follow()) {
    AURORA_RETURN_IF_ERROR(MarkNewBudgets(LastUseOfAbsentHub(confirmations), usage));
  }
  return unconfirmed;
}

absl::Status BudgetPass::MarkNewBudgets(int64_t absent_hub_used_ms, v1::BudgetUsage& usage) const {
  Names names;
  for (const v1::BudgetUsage::Budget& budget : usage.budgets()) {
    names.insert(NameOfBudget(budget, usage.period()));
  }
  AURORA_ASSIGN_OR_RETURN(const Stored stored, ReadStored(std::move(names)));
  const int64_t now_ms = deps_.unix_ms();

  for (v1::BudgetUsage::Budget& budget : *usage.mutable_budgets()) {
    const auto found = stored.budgets.find(NameOfBudget(budget, usage.period()));
    const int64_t created_ms = found == stored.budgets.end() ? 0 : found->second.created_ms;
    const bool misdated = created_ms > now_ms;
    budget.set_created(created_ms >= usage.since_unix_s() * 1000);
    budget.set_counts_complete(!misdated && created_ms > absent_hub_used_ms);
  }
  return absl::OkStatus();
}

absl::StatusOr<v1::BudgetUsageResult> BudgetPass::Submit(const v1::BudgetUsage& usage) const {
  v1::DataPlaneCall call;
  call.set_reconcile_budgets(usage.SerializeAsString());
  AURORA_ASSIGN_OR_RETURN(const std::string response, deps_.call_data_plane(call));
  v1::BudgetUsageResult result;
  if (!result.ParseFromString(response)) {
    return Internal("the response of the data plane cannot be read");
  }
  return result;
}

}  // namespace aurora::admin

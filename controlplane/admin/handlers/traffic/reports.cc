// Reports from the usage sums: the summary, and the lists of keys and teams with their spend.
#include <algorithm>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_join.h"
#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/admin/handlers/listing.h"
#include "controlplane/admin/handlers/people/named_usage.h"
#include "controlplane/admin/handlers/spend/months.h"
#include "controlplane/admin/handlers/traffic/budgets.h"
#include "controlplane/admin/handlers/traffic/keys_and_limits.h"
#include "controlplane/admin/handlers/traffic/person_filter.h"
#include "controlplane/admin/handlers/traffic/spending.h"
#include "controlplane/admin/services/services.h"
#include "controlplane/admin/usage/summary.h"
#include "controlplane/admin/usage/usage_group.h"
#include "controlplane/policy/kinds/field.h"
#include "controlplane/policy/rbac/rights.h"
#include "controlplane/policy/rbac/team_paths.h"
#include "controlplane/service/on_worker.h"
#include "shared/signin/person.h"

namespace aurora::admin {
namespace {

constexpr int64_t kLastUseDays = 90;
constexpr size_t kTeamModelsMax = 5;
// These are generous estimates of what a row gains after its page is chosen.
constexpr size_t kBudgetBytes = 1000;
constexpr size_t kKeyNameBytes = 256;

// The administrator of several teams has a list of paths.
std::string TopOfPaths(const std::string& paths) {
  return paths.find(access::kTeamSeparator) == std::string::npos ? paths : "/";
}

sums::Number RankedBy(std::string_view sort) {
  return sort.ends_with("cost_nano_usd") || sort.ends_with("cost_usd") ? sums::kCostNanoUsd
         : sort.ends_with("output_tokens")                             ? sums::kOutputTokens
         : sort.ends_with("_tokens")                                   ? sums::kInputTokens
         : sort.ends_with("errors")                                    ? sums::kErrors
                                                                       : sums::kRequests;
}

double RankOf(std::string_view sort, const sums::Sums& sums) {
  if (sort.ends_with("prompt_cache_hit_rate")) {
    return sums.PromptCacheHitRate();
  }
  const bool by_savings = sort.find("prompt_cache_savings") != std::string_view::npos;
  return static_cast<double>(by_savings ? sums.PromptCacheSavings() : sums[RankedBy(sort)]);
}

// A month may have 100 000 sessions, and making a message of each takes longer than adding them up. Returns the cost
// below which a group is neither on the requested page nor the next after it, or 0.
int64_t LeastListedCost(const v1::GetUsageSummaryRequest& request, const sums::Groups& groups) {
  if ((request.sort() != "-cost_nano_usd" && request.sort() != "-cost_usd") || !request.search().empty() ||
      !request.page_token().empty() || request.top() > 0) {
    return 0;
  }
  const int page_size = std::max(request.page_size(), kPageMax);
  if (std::cmp_less_equal(groups.size(), page_size)) {
    return 0;
  }

  std::vector<int64_t> costs;
  costs.reserve(groups.size());
  for (const auto& [values, sums] : groups) {
    costs.push_back(sums[sums::kCostNanoUsd]);
  }
  const auto beyond_page = costs.begin() + page_size;
  std::nth_element(costs.begin(), beyond_page, costs.end(), std::greater());
  return *beyond_page;
}

// `total_groups` counts the groups that it has left out because they cannot be on the page.
v1::GetUsageSummaryResponse ResponseOf(const v1::GetUsageSummaryRequest& request, const traffic::Report& report) {
  v1::GetUsageSummaryResponse out;
  *out.mutable_since() = report.since;
  *out.mutable_until() = report.until;
  traffic::FillGroup(report.total, out.mutable_total());
  out.mutable_nodes()->Add(report.nodes.begin(), report.nodes.end());
  const auto omitted = [&request](const auto& group) {
    return !request.with_attempts() && group.second[sums::kRequests] == 0;
  };
  sums::Groups top;
  if (request.top() > 0) {
    top = report.groups;
    std::erase_if(top, omitted);
    top = sums::KeepTop(top, static_cast<size_t>(request.top()),
                        [&request](const sums::Sums& sums) { return RankOf(request.sort(), sums); });
  }
  const int64_t least_cost = LeastListedCost(request, report.groups);
  for (const auto& one : request.top() > 0 ? top : report.groups) {
    if (omitted(one)) {
      continue;
    }
    const auto& [values, sums] = one;
    if (sums[sums::kCostNanoUsd] < least_cost) {
      out.set_total_groups(out.total_groups() + 1);
      continue;
    }
    v1::UsageGroup* const group = out.add_groups();
    group->set_group(absl::StrJoin(values, ","));
    group->mutable_values()->Add(values.begin(), values.end());
    traffic::FillGroup(sums, group);
  }
  return out;
}

// `position`: of the key's id among the values of a group.
void NameGroups(store::Reader& reader, int position, v1::GetUsageSummaryResponse* out) {
  std::map<std::string, std::string> names;
  for (v1::UsageGroup& group : *out->mutable_groups()) {
    const auto [name, added] = names.try_emplace(group.values(position));
    if (added) {
      name->second = KeyName(reader, name->first);
    }
    group.set_name(name->second);
  }
}

// A list may have 100 000 people, so only a sort by budget asks for those of all rows.
absl::Status ArrangeWithBudgets(ListQuery query, google::protobuf::Message* list,
                                const std::function<void()>& add_budgets) {
  if (query.sort.find("budget") != std::string::npos) {
    add_budgets();
    return Arrange(query, list);
  }
  query.later_bytes = kBudgetBytes;
  AURORA_RETURN_IF_ERROR(Arrange(query, list));
  add_budgets();
  return absl::OkStatus();
}

// `asked`: the path of the list. A key above it is listed for the requests of that person.
void AddKeyBudgets(std::string_view asked, const people::Directory& directory, Budgets& budgets,
                   v1::ListKeyUsageResponse* out) {
  std::vector<std::string_view> paths;
  for (const v1::KeyUsage& key : out->keys()) {
    const auto known = directory.keys().find(key.id());
    const bool owned = known != directory.keys().end() && !known->second.owner.name.empty();
    const std::string& own = owned ? known->second.owner.path : key.user_path();
    paths.push_back(own.size() < asked.size() ? asked : own);
  }
  budgets.ReadInstances(paths);
  auto path = paths.begin();
  for (v1::KeyUsage& key : *out->mutable_keys()) {
    if (const v1::LimitState* budget = budgets.OfKey(key.id(), *path++); budget && key.state() != "revoked") {
      *key.mutable_budget() = *budget;
    }
  }
}

void AddTeamBudgets(Budgets& budgets, v1::ListTeamsResponse* out) {
  std::vector<std::string_view> paths = {out->parent().user_path()};
  for (const v1::Team& team : out->teams()) {
    paths.push_back(team.user_path());
  }
  budgets.ReadInstances(paths);
  const auto add = [&budgets](v1::Team& team) {
    if (const v1::LimitState* budget = budgets.OfPath(team.user_path()); budget != nullptr) {
      *team.mutable_budget() = *budget;
    }
    if (const v1::LimitState* each = budgets.OfPath(team.user_path() + "/*"); each != nullptr) {
      *team.mutable_person_budget() = *each;
    }
  };
  add(*out->mutable_parent());
  std::for_each(out->mutable_teams()->begin(), out->mutable_teams()->end(), add);
}

// A person's requests use keys of the path above, which they may own.
bool IsKeyOfPath(const v1::KeyUsage& key, const std::string& path, const sums::Groups& groups) {
  if (path.empty() || access::Covers(path, key.user_path())) {
    return true;
  }
  const auto used = groups.lower_bound({key.id()});
  const bool has_used = used != groups.end() && used->first.front() == key.id();
  return key.user_path() == ParentOf(path) &&
         (has_used || signin::PersonSegment(key.owner()) == signin::SegmentOfPath(path));
}

bool HasKeyState(const v1::KeyUsage& key, const std::string& wanted) {
  return wanted == "not_revoked" ? key.state() != "revoked" : wanted.empty() || key.state() == wanted;
}

// The report is grouped by auth_key and month.
absl::StatusOr<v1::ListKeyUsageResponse> KeysOf(const v1::ListKeyUsageRequest& request, const std::string& month,
                                                Spending& spending, Budgets& budgets) {
  v1::ListKeyUsageResponse out;
  const sums::Groups& groups = spending.report->groups;
  const std::string path = kinds::AskedUserPath(request.filter().user_path());
  for (v1::KeyUsage& key : spending.keys) {
    if (!HasKeyState(key, request.state()) ||
        (!request.filter().auth_key_id().empty() && key.id() != request.filter().auth_key_id()) ||
        !IsKeyOfPath(key, path, groups)) {
      continue;
    }
    for (auto at = groups.lower_bound({key.id()}); at != groups.end() && at->first.front() == key.id(); ++at) {
      const sums::Sums& sums = at->second;
      key.mutable_last_used_at()->set_seconds(std::max(key.last_used_at().seconds(), sums.last_start_s));
      if (at->first.back() == month) {
        key.set_requests(sums[sums::kRequests]);
        key.set_cost_nano_usd(sums[sums::kCostNanoUsd]);
        key.set_unpriced(sums[sums::kUnpriced]);
        key.set_estimated(sums[sums::kEstimated]);
      }
    }
    *out.add_keys() = std::move(key);
  }
  out.mutable_nodes()->Add(spending.report->nodes.begin(), spending.report->nodes.end());
  AURORA_RETURN_IF_ERROR(ArrangeWithBudgets(
      QueryOf(request, "name"), &out, [&] { AddKeyBudgets(TopOfPaths(path), *spending.directory, budgets, &out); }));
  return out;
}

// A budget on /team/Ann counts the person /team/ann, unless either path has keys. The report is grouped by user_path.
void RespellPeople(const Spending& spending, Budgets& budgets) {
  std::set<std::string_view> of_keys;
  for (const v1::KeyUsage& key : spending.keys) {
    of_keys.insert(key.user_path());
  }
  const sums::Groups& groups = spending.report->groups;
  budgets.Respell([&](const std::string& path, const std::string& person) {
    const auto used = groups.lower_bound({person});
    return used != groups.end() && used->first.front() == person && !of_keys.contains(path) &&
           !of_keys.contains(person);
  });
}

// The user paths at and below one, each with the sums of those below it.
class TeamTree {
 public:
  // `paths`: one, or those that the administrator of several teams has.
  TeamTree(const std::string& paths, const Spending& spending, const Budgets& budgets)
      : top_(TopOfPaths(paths)), directory_(*spending.directory) {
    nodes_[top_];
    AddDeclared(paths);
    for (const auto& [values, sums] : spending.report->groups) {  // by user_path and model
      Node& node = At(values.front());
      node.sums.Add(sums);
      node.models[values.back()].Add(sums);
    }
    for (const v1::KeyUsage& key : spending.keys) {
      if (key.state() != "revoked") {
        ++At(key.user_path()).keys;
      }
    }
    for (const auto& [path, budget] : budgets.by_path()) {
      if (access::Covers(top_, path) && !path.ends_with("/*")) {
        At(path);
      }
    }
    // A path sorts before all paths below it, so each node is complete when it is added to its parent.
    for (auto at = nodes_.rbegin(); at != nodes_.rend(); ++at) {
      if (at->first != top_) {
        AddToParent(at->first, at->second);
      }
    }
  }

  void Fill(bool recursive, v1::ListTeamsResponse* out) const {
    for (const auto& [path, node] : nodes_) {
      if (path == top_) {
        FillTeam(path, node, out->mutable_parent());
      } else if (recursive || ParentOf(path) == top_) {
        FillTeam(path, node, out->add_teams());
      }
    }
  }

 private:
  struct Node {
    sums::Sums sums;
    std::map<std::string_view, sums::Sums> models;
    int keys = 0;
    int children = 0;
    int owned_above = 0;  // keys of the parent that this person owns
    std::set<std::string> people;
  };

  // Teams and the owners of keys are listed before their first request.
  void AddDeclared(const std::string& paths) {
    for (const auto& [path, team] : directory_.teams()) {
      if (access::Covers(paths, path)) {
        At(path);
      }
    }
    for (const auto& [id, key] : directory_.keys()) {
      if (!key.revoked && !key.owner.name.empty() && access::Covers(paths, key.owner.path)) {
        At(key.owner.path).owned_above += key.owner.path == key.user_path ? 0 : 1;
      }
    }
  }

  // In a company that declares nothing, each used path at the end of a team counts as a person.
  std::string CountedPerson(const std::string& path, const Node& node) const {
    if (directory_.declares_any()) {
      return directory_.PersonAt(path);
    }
    return ParentOf(path) != "/" && node.children == 0 && node.sums[sums::kRequests] > 0 ? path : "";
  }

  // Creates the node, and those above it.
  Node& At(std::string_view path) {
    path = path.size() > 1 ? path : top_;
    if (const auto found = nodes_.find(path); found != nodes_.end()) {
      return found->second;
    }
    for (std::string_view above = path; above.size() > 1 && nodes_.emplace(above, Node()).second;) {
      above = ParentOf(above);
    }
    return nodes_.find(path)->second;
  }

  void AddToParent(const std::string& path, const Node& child) {
    Node& parent = At(ParentOf(path));
    parent.sums.Add(child.sums);
    for (const auto& [model, sums] : child.models) {
      parent.models[model].Add(sums);
    }
    parent.people.insert(child.people.begin(), child.people.end());
    if (std::string person = CountedPerson(path, child); !person.empty()) {
      parent.people.insert(std::move(person));
    }
    parent.keys += child.keys;
    ++parent.children;
  }

  void FillTeam(const std::string& path, const Node& node, v1::Team* team) const {
    v1::UsageGroup group;
    traffic::FillGroup(node.sums, &group);
    team->set_user_path(path);
    team->set_children(node.children);
    team->set_keys(node.keys + node.owned_above);
    team->set_people(static_cast<int32_t>(node.people.size()));
    team->set_person(directory_.PersonAt(path));
    if (const auto declared = directory_.teams().find(path); declared != directory_.teams().end()) {
      team->set_declared(true);
      team->set_display_name(declared->second.display_name());
    }
    team->set_requests(group.requests());
    team->set_errors(group.errors());
    team->set_total_tokens(group.total_tokens());
    team->set_cost_nano_usd(group.cost_nano_usd());
    team->set_unpriced(group.unpriced());
    team->set_estimated(group.estimated());
    team->set_prompt_cache_hit_rate(group.prompt_cache_hit_rate());
    team->set_prompt_cache_savings_nano_usd(group.prompt_cache_savings_nano_usd());
    if (group.has_last_used_at()) {
      *team->mutable_last_used_at() = group.last_used_at();
    }
    std::vector<std::tuple<int64_t, int64_t, std::string_view>> used;
    for (const auto& [model, sums] : node.models) {
      if (!model.empty() && sums[sums::kRequests] > sums[sums::kErrors]) {
        used.emplace_back(-sums[sums::kCostNanoUsd], -sums[sums::kRequests], model);
      }
    }
    std::sort(used.begin(), used.end());
    for (size_t i = 0; i < std::min(used.size(), kTeamModelsMax); ++i) {
      team->add_models(std::string(std::get<2>(used[i])));
    }
  }

  const std::string top_;
  const people::Directory& directory_;
  std::map<std::string, Node, std::less<>> nodes_;
};

}  // namespace

void TrafficCalls::Handle(const Caller& c, const v1::GetUsageSummaryRequest& r,
                          Reply<v1::GetUsageSummaryResponse> reply) {
  using Response = v1::GetUsageSummaryResponse;
  v1::GetUsageSummaryRequest request = r;
  request.mutable_filter()->set_user_path(kinds::AskedUserPath(r.filter().user_path()));
  const absl::StatusOr<sums::Grouping> grouping = sums::Grouping::Parse(r.group_by(), "");
  if (!grouping.ok()) {
    reply(grouping.status());
    return;
  }
  if (r.top() < 0) {
    reply(InvalidArgument("top: " + std::to_string(r.top()) + " is negative"));
    return;
  }
  if (!r.filter().session().empty() && !grouping->by_session()) {
    reply(InvalidArgument("session: is allowed only if group_by has session"));
    return;
  }
  ListQuery query = QueryOf(r, "-requests");
  query.page_size = query.page_size == 0 ? kPageMax : query.page_size;
  const auto key = static_cast<int>(grouping->Find("auth_key"));
  const bool by_key = static_cast<size_t>(key) < grouping->size();
  query.later_bytes = by_key ? kKeyNameBytes : 0;
  const auto is_empty = [](const Response& out) { return out.total().requests() == 0; };
  reply = PersonFallback(*this, *deps_.store, services_.usage()).Wrap(c, r, is_empty, std::move(reply));
  auto respond = [this, request, query, key, by_key,
                  reply](const absl::StatusOr<UsageKeeper::SharedReport>& report) mutable {
    if (!report.ok()) {
      reply(report.status());
      return;
    }
    const auto out = std::make_shared<Response>(ResponseOf(request, **report));
    AddForecast(request.period(), **report, deps_.unix_ms() / 1000, *out);
    // Only a search or a sort needs the names of all keys.
    const bool names_first = by_key && (!query.search.empty() || query.sort.ends_with("name"));
    const int32_t left_out = out->total_groups();
    const absl::Status arranged = names_first ? absl::OkStatus() : Arrange(query, out.get());
    out->set_total_groups(out->total_groups() + left_out);
    if (!by_key || !arranged.ok()) {
      arranged.ok() ? reply(std::move(*out)) : reply(arranged);
      return;
    }
    ReplyFromStore(*deps_.store, std::move(reply), [=](store::Reader& reader, Response* named) -> absl::Status {
      *named = std::move(*out);
      NameGroups(reader, key, named);
      return names_first ? Arrange(query, named) : absl::OkStatus();
    });
  };
  WithPersonFilter(deps_, request, reply, [this, grouping = *grouping, respond, reply](const auto& complete) {
    WithMonthInZone(deps_, complete, [this, grouping, respond, reply](const auto& dated) {
      dated.ok() ? SummarizeByName(deps_, *dated, grouping, respond) : reply(dated.status());
    });
  });
}

void TrafficCalls::Handle(const Caller& c, const v1::ListKeyUsageRequest& r, Reply<v1::ListKeyUsageResponse> reply) {
  if (const std::string& s = r.state();
      !s.empty() && s != "active" && s != "disabled" && s != "expired" && s != "revoked" && s != "not_revoked") {
    reply(InvalidArgument("state: " + kinds::Quote(s) +
                          " is unknown; allowed are active, disabled, expired, revoked, not_revoked"));
    return;
  }
  const int64_t now_s = deps_.unix_ms() / 1000;
  v1::GetUsageSummaryRequest request;
  request.set_group_by("auth_key,month");
  request.mutable_since()->set_seconds(sums::StartOf(sums::TimeUnit::kDay, now_s) - kLastUseDays * sums::kDayS);
  request.mutable_filter()->set_user_path(kinds::AskedUserPath(r.filter().user_path()));
  request.mutable_filter()->set_auth_key_id(r.filter().auth_key_id());
  const std::string& path = request.filter().user_path();
  const bool sees_parent = !path.empty() && (c.role != access::kTeam || access::Covers(c.user_path, ParentOf(path)));
  const auto is_empty = [](const v1::ListKeyUsageResponse& out) { return out.keys().empty(); };
  FromSpending<v1::ListKeyUsageResponse>(
      {deps_, services_.usage(), worker_, ContinuesList(r), sees_parent ? std::string(ParentOf(path)) : path}, c,
      request,
      [r, month = sums::TimeLabel(sums::TimeUnit::kMonth, now_s)](Spending& spending, Budgets& budgets) {
        return KeysOf(r, month, spending, budgets);
      },
      PersonFallback(*this, *deps_.store, services_.usage()).Wrap(c, r, is_empty, std::move(reply)));
}

void TrafficCalls::Handle(const Caller& c, const v1::ListTeamsRequest& r, Reply<v1::ListTeamsResponse> reply) {
  using Response = v1::ListTeamsResponse;
  const std::string paths = r.filter().user_path().empty() ? "/" : kinds::AskedUserPath(r.filter().user_path());
  v1::GetUsageSummaryRequest request;
  request.set_group_by("user_path,model");
  request.set_period(r.period().empty() ? "this_month" : r.period());
  request.mutable_filter()->set_user_path(paths);
  // Any spelling of a name has an instance of a default, so only a stored budget shows that the path is meant.
  const auto has_budget = std::make_shared<bool>(false);
  const auto is_empty = [has_budget](const Response& out) { return out.parent().requests() == 0 && !*has_budget; };
  const auto build = [r, paths, has_budget, period = request.period(), now_s = deps_.unix_ms() / 1000](
                         Spending& spending, Budgets& budgets) -> absl::StatusOr<Response> {
    Response out;
    AddForecast(period, *spending.report, now_s, out);
    *has_budget = budgets.OfPath(TopOfPaths(paths)) != nullptr;
    RespellPeople(spending, budgets);
    TeamTree(paths, spending, budgets).Fill(r.recursive(), &out);
    out.mutable_nodes()->Add(spending.report->nodes.begin(), spending.report->nodes.end());
    AURORA_RETURN_IF_ERROR(
        ArrangeWithBudgets(QueryOf(r, "-cost_nano_usd"), &out, [&] { AddTeamBudgets(budgets, &out); }));
    return out;
  };
  FromSpending<Response>({deps_, services_.usage(), worker_, ContinuesList(r), paths}, c, request, build,
                         PersonFallback(*this, *deps_.store, services_.usage()).Wrap(c, r, is_empty, std::move(reply)));
}

}  // namespace aurora::admin

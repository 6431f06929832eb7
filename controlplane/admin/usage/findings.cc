#include "controlplane/admin/usage/findings.h"

#include <algorithm>
#include <array>
#include <tuple>
#include <utility>
#include <vector>

#include <google/protobuf/util/time_util.h>

#include "controlplane/admin/usage/index/log_search.h"
#include "controlplane/admin/usage/summary.h"
#include "controlplane/admin/usage/usage_log.h"
#include "shared/base/status.h"
#include "shared/base/string_map.h"

namespace aurora::traffic {
namespace {

using FindingGroups = google::protobuf::RepeatedPtrField<v1::FindingGroup>;

google::protobuf::Timestamp TimeOfMicros(int64_t micros) {
  return google::protobuf::util::TimeUtil::MicrosecondsToTimestamp(micros);
}

// Counts requests, which arrive with the newest first.
class FindingCounter {
 public:
  explicit FindingCounter(v1::ListFindingsResponse& out) : out_(out) {}

  void Count(const schema::UsageRow& row, const schema::UsageFinding& finding, std::string_view path) {
    auto found = slots_.find(KeyOf(finding, path));
    if (found == slots_.end() && bytes_ > kBytesMax) {
      path = sums::kOtherValues;
      found = slots_.find(KeyOf(finding, path));
    }
    const Slot slot = found == slots_.end() ? AddSlot(row, finding, path) : found->second;
    slot.group->set_requests(slot.group->requests() + 1);
    if (std::exchange(last_row_of_total_[slot.total], row.id) != row.id) {
      v1::FindingGroup* const total = out_.mutable_guardrails(static_cast<int>(slot.total));
      total->set_requests(total->requests() + 1);
    }
  }

 private:
  static constexpr size_t kBytesMax = 800'000;

  struct Slot {
    v1::FindingGroup* group;
    size_t total;
  };

  const std::string& KeyOf(const schema::UsageFinding& finding, std::string_view path) {
    key_.assign(finding.guardrail).push_back('\t');
    key_.append(finding.rule).push_back(finding.monitored ? '\n' : '\t');
    return key_.append(finding.effect).append(path);
  }

  Slot AddSlot(const schema::UsageRow& row, const schema::UsageFinding& finding, std::string_view path) {
    v1::FindingGroup* const group = out_.add_findings();
    group->set_guardrail(std::string(finding.guardrail));
    group->set_effect(std::string(finding.effect));
    group->set_monitored(finding.monitored);
    group->set_last_request_id(std::string(row.request_id));
    *group->mutable_last_seen_at() = TimeOfMicros(row.started_at_us);
    schema::UsageFinding of_any_rule = finding;
    of_any_rule.rule = "";
    const auto [total, is_new] = totals_.try_emplace(KeyOf(of_any_rule, ""), totals_.size());
    if (is_new) {
      *out_.add_guardrails() = *group;
      last_row_of_total_.push_back(-1);
    }
    group->set_rule(std::string(finding.rule));
    group->set_user_path(std::string(path));
    bytes_ += group->ByteSizeLong();
    return slots_[KeyOf(finding, path)] = {group, total->second};
  }

  v1::ListFindingsResponse& out_;
  StringMap<Slot> slots_;
  StringMap<size_t> totals_;
  std::vector<int64_t> last_row_of_total_;
  std::string key_;
  size_t bytes_ = 0;
};

// The result is sorted, so that ties have the same order on every page.
void MergeFindingGroups(FindingGroups& part, FindingGroups& all) {
  const auto key = [](const v1::FindingGroup* group) {
    return std::tuple_cat(std::tie(group->guardrail(), group->rule(), group->user_path(), group->effect()),
                          std::tuple(group->monitored()));
  };
  std::vector<v1::FindingGroup*> groups(all.pointer_begin(), all.pointer_end());
  groups.insert(groups.end(), part.pointer_begin(), part.pointer_end());
  std::ranges::stable_sort(groups, {}, key);
  FindingGroups merged;
  v1::FindingGroup* last = nullptr;
  for (v1::FindingGroup* const group : groups) {
    if (last == nullptr || key(last) != key(group)) {
      last = merged.Add();
    }
    const int64_t requests = last->requests() + group->requests();
    if (last->requests() == 0 || MicrosOf(group->last_seen_at()) > MicrosOf(last->last_seen_at())) {
      last->Swap(group);
    }
    last->set_requests(requests);
  }
  all.Swap(&merged);
}

}  // namespace

absl::Status FindingFilter::Check() const {
  constexpr std::array<std::string_view, 6> kEffects = {"", "allowed", "redacted", "withheld", "blocked", "failed"};
  return std::ranges::count(kEffects, effect) > 0
             ? absl::OkStatus()
             : InvalidArgument("effect: \"" + std::string(effect.substr(0, 60)) +
                               "\" is unknown; give allowed, redacted, withheld, blocked or failed");
}

bool FindingFilter::Matches(const schema::UsageFinding& finding) const {
  return (guardrail.empty() || finding.guardrail == guardrail) && (rule.empty() || finding.rule == rule) &&
         (effect.empty() || finding.effect == effect);
}

bool FindingFilter::MatchesAny(std::string_view findings) const {
  for (schema::UsageFinding finding; schema::TakeFinding(findings, finding);) {
    if (Matches(finding)) {
      return true;
    }
  }
  return false;
}

std::string FindingFilter::Text() const {
  return rule.empty() ? std::string(schema::kFindingMark).append(guardrail) : std::string(rule);
}

absl::Status CompleteFindingsRequest(int64_t now_ms, v1::ListFindingsRequest* request) {
  if (const std::string& by = request->group_by(); !by.empty() && by != "team" && by != "user_path" && by != "rule") {
    return InvalidArgument("group_by: \"" + by.substr(0, 60) + "\" is unknown; allowed are team, user_path, rule");
  }
  v1::GetUsageSummaryRequest range;
  range.set_period(request->period());
  range.set_allocated_since(request->release_since());
  range.set_allocated_until(request->release_until());
  AURORA_RETURN_IF_ERROR(SetRange(now_ms, 0, &range));
  *request->mutable_since() = range.since();
  *request->mutable_until() = range.until();
  return FindingFilter::Of(*request).Check();
}

absl::StatusOr<v1::ListFindingsResponse> CountFindings(const std::string& traffic_path,
                                                       const v1::ListFindingsRequest& request, Duration time_limit) {
  AURORA_ASSIGN_OR_RETURN(LogSearch log, LogSearch::Open(traffic_path, time_limit));
  return CountFindings(log, request);
}

absl::StatusOr<v1::ListFindingsResponse> CountFindings(RequestLog& log, const v1::ListFindingsRequest& request) {
  const sums::Filter filter = FilterOf(request.filter());
  AURORA_ASSIGN_OR_RETURN(const sums::Grouping teams, sums::Grouping::Parse("subteam", filter.path));
  const int depth = request.group_by() == "user_path" ? INT32_MAX : teams.selection().path_depth;
  const bool by_path = request.group_by() != "rule";
  const FindingFilter wanted = FindingFilter::Of(request);
  const std::string& session = request.filter().session();
  const LogQuery query = {.since_us = MicrosOf(request.since()),
                          .until_us = MicrosOf(request.until()),
                          .terms = Terms::OfSession(session),
                          .filter = filter,
                          .only_with_findings = true,
                          .text = wanted.Text()};
  v1::ListFindingsResponse counted;
  FindingCounter counter(counted);
  const auto count = [&](const schema::UsageRow& row) {
    if (row.findings.empty() || (!session.empty() && row.session != session) || !filter.Matches(CellOf(row))) {
      return true;
    }
    const std::string_view path = by_path ? sums::PathPrefix(row.user_path, depth) : std::string_view();
    std::string_view findings = row.findings;
    for (schema::UsageFinding finding; schema::TakeFinding(findings, finding);) {
      if (wanted.Matches(finding)) {
        counter.Count(row, finding, path);
      }
    }
    return true;
  };
  AURORA_ASSIGN_OR_RETURN(const int64_t unread_id, log.ForEach(query, count));
  if (unread_id > 0) {
    *counted.mutable_complete_since() = TimeOfMicros(std::min(unread_id + 1, query.until_us));
  }
  v1::ListFindingsResponse sorted;
  AURORA_RETURN_IF_ERROR(log.Describe(sorted.add_nodes()));
  MergeFindings(std::move(counted), &sorted);
  return sorted;
}

void MergeFindings(v1::ListFindingsResponse part, v1::ListFindingsResponse* all) {
  MergeFindingGroups(*part.mutable_findings(), *all->mutable_findings());
  MergeFindingGroups(*part.mutable_guardrails(), *all->mutable_guardrails());
  if (MicrosOf(part.complete_since()) > MicrosOf(all->complete_since())) {
    *all->mutable_complete_since() = part.complete_since();
  }
}

}  // namespace aurora::traffic

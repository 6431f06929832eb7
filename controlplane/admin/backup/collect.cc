#include "controlplane/admin/backup/collect.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/str_join.h"
#include "aurora/v1/limits.pb.h"
#include "controlplane/admin/backup/audit_collector.h"
#include "controlplane/admin/backup/usage_collector.h"

namespace aurora::backup {
namespace {

// By then the requests that ended before the backup began are in their usage log, and known to every hub.
constexpr Duration kSettle = Duration::Millis(500);

// Groups the nodes by what they lack and why, so that an outage of many gives one sentence.
class Gaps {
 public:
  void Note(const std::string& what, const std::string& node_id, const absl::Status& status) {
    if (!status.ok()) {
      nodes_[{what, std::string(Std(status.message()))}].insert(node_id);
    }
  }
  void AddTo(Contents& contents) const {
    std::set<std::string> all;
    for (const auto& [gap, node_ids] : nodes_) {
      contents.lacks.push_back(gap.first + " of " + absl::StrJoin(node_ids, ", ") + ": " + gap.second);
      all.insert(node_ids.begin(), node_ids.end());
    }
    contents.missing_nodes.assign(all.begin(), all.end());
  }

 private:
  std::map<std::pair<std::string, std::string>, std::set<std::string>> nodes_;
};

// Returns the number of rows, and adds the ids of their records to `written`.
absl::StatusOr<int64_t> FetchTotals(Nodes& nodes, const std::string& node_id, RecordWriter& out,
                                    std::vector<int64_t>& written) {
  v1::ClaimsFrame request;
  v1::TotalsPage& cursor = *request.mutable_totals();
  for (int64_t rows = 0;;) {
    AURORA_ASSIGN_OR_RETURN(const auto response, nodes.Call(node_id, peers::kLimitTotals, request));
    const v1::TotalsPage& page = response.totals();
    if ((cursor.life() != 0 && page.life() != cursor.life()) || (page.limit().empty() && !page.complete())) {
      return Unavailable("its data plane has restarted");
    }
    if (!page.limit().empty()) {
      written.push_back(out.Add(RecordKind::kTotals, response.SerializeAsString()));
      rows += page.limit_size();
    }
    if (page.complete() || !out.status().ok()) {
      return rows;
    }
    cursor.set_life(page.life());
    cursor.set_round(page.round());
    cursor.set_place(page.place());
    cursor.set_cell(page.cell());
  }
}

// Every hub has the totals of all nodes, so one is enough. `members`: the hubs first.
void CollectTotals(Nodes& nodes, const std::vector<Member>& members, RecordWriter& out, Contents& contents) {
  absl::Status first_error;
  for (const Member& member : members) {
    std::vector<int64_t> written;
    const absl::StatusOr<int64_t> rows = FetchTotals(nodes, member.node_id, out, written);
    if (rows.ok()) {
      contents.limit_totals = *rows;
      if (!member.hub) {
        contents.lacks.push_back("the latest spent totals: no hub has sent them, so they are the copy on " +
                                 member.node_id);
      }
      return;
    }
    first_error.Update(WithContext(member.node_id, rows.status()));
    for (const int64_t id : written) {
      out.Remove(id);
    }
  }
  contents.lacks.push_back("the spent totals of limits and budgets: " + std::string(Std(first_error.message())));
}

}  // namespace

absl::StatusOr<Contents> CollectRecords(Nodes& nodes, RecordWriter& out) {
  AURORA_RETURN_IF_ERROR(nodes.Pause(kSettle));
  AURORA_ASSIGN_OR_RETURN(std::vector<Member> members, nodes.Members());
  Gaps gaps;
  for (const Member& member : members) {
    gaps.Note("the latest spending, usage and audit entries", member.node_id, member.reached);
  }
  std::erase_if(members, [](const Member& member) { return !member.reached.ok(); });
  std::stable_partition(members.begin(), members.end(), [](const Member& member) { return member.hub; });
  Contents contents;
  if (std::ranges::none_of(members, &Member::hub)) {
    contents.lacks.emplace_back("the usage totals and audit logs that hubs keep: no hub has responded");
  }
  CollectTotals(nodes, members, out, contents);
  UsageCollector usage(nodes, out);
  AuditCollector audit(nodes, out);
  for (const Member& member : members) {
    gaps.Note("usage totals", member.node_id, usage.Fetch(member.node_id));
    gaps.Note("audit entries", member.node_id, audit.FetchOwn(member.node_id));
  }
  for (const Member& member : members) {
    gaps.Note("the audit logs of absent nodes on the disk", member.node_id, audit.FetchCopies(member));
  }
  AURORA_RETURN_IF_ERROR(nodes.Pause(Duration()));  // during a shutdown all nodes seem to fail
  contents.usage_requests = usage.requests();
  contents.audit_entries = audit.entries();
  gaps.AddTo(contents);
  return contents;
}

}  // namespace aurora::backup

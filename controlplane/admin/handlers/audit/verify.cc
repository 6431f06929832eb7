// `audit verify`: collects what the nodes remember of each other, lets each member check its own log, and checks the
// copies of those that are gone.
#include "controlplane/policy/audit/verify.h"

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "controlplane/admin/audit_copies/marks.h"
#include "controlplane/admin/handlers/audit/replies.h"
#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/admin/handlers/traffic/everywhere.h"
#include "controlplane/admin/services/services.h"
#include "controlplane/policy/audit/chain.h"
#include "controlplane/policy/audit/query.h"

namespace aurora::admin {
namespace {

constexpr size_t kMarksSentMax = 3000;  // so that a request fits into a frame
constexpr size_t kFormerLogsListedMax = 1000;

v1::VerifiedAudit LogOf(const std::string& node_id, audit::Report report, const std::vector<audit::Mark>& marks) {
  v1::VerifiedAudit out;
  out.set_node_id(node_id);
  out.set_entries(report.entries);
  out.set_first_seq(report.first_seq);
  out.set_last_seq(report.last_seq);
  out.set_last_hash(audit::ToHex(report.last_hash));
  out.set_wrong(report.wrong);
  std::set<std::string_view> witnesses;
  for (const audit::Mark& mark : marks) {
    witnesses.insert(mark.remembered_by);
  }
  out.set_witnesses(static_cast<int32_t>(witnesses.size()));
  for (audit::Finding& finding : report.findings) {
    v1::AuditFinding* const to = out.add_findings();
    to->set_seq(finding.seq);
    to->set_what(std::move(finding.what));
  }
  return out;
}

// What the members said before their logs are checked.
struct AuditSurvey {
  std::string selected;                                   // a node id; "": all
  std::map<std::string, std::vector<audit::Mark>> marks;  // by uid
  std::set<std::string> uids;                             // of the members that responded
  std::map<std::string, std::string> silent;              // why the others did not, by node id
  std::map<std::string, std::string> unread;              // by node id: after which uid; "" stands for all peers

  void Add(const std::string& node_id, const absl::StatusOr<std::string>& answer) {
    v1::AuditMarksResponse response;
    if (!answer.ok() || !response.ParseFromString(*answer)) {
      silent[node_id] = answer.ok() ? "its response cannot be read" : Std(answer.status().message());
      return;
    }
    for (const v1::AuditMark& mark : response.remembered()) {
      marks[mark.node_uid()].push_back(FromProto(mark));
    }
    uids.insert(response.newest().node_uid());
    if (!response.more_after_uid().empty()) {
      unread[node_id] = response.more_after_uid();
    }
  }
  bool IsMember(const std::string& uid, const std::string& node_id) const {
    return uids.contains(uid) || silent.contains(node_id);
  }
  // With the marks of former nodes too, it would soon not fit into a frame.
  v1::CheckAuditRequest RequestForMembers() const {
    v1::CheckAuditRequest request;
    request.set_node_id(selected);
    const size_t per_log = std::max<size_t>(kMarksSentMax / (uids.size() + silent.size() + 1), 2);
    for (const auto& [uid, of_log] : marks) {
      if (!IsMember(uid, of_log.front().node_id)) {
        continue;
      }
      std::vector<audit::Mark> newest = of_log;
      std::ranges::sort(newest, std::greater(), &audit::Mark::seq);
      for (size_t i = 0; i < std::min(per_log, newest.size()); ++i) {
        ToProto(newest[i], request.add_marks());
      }
    }
    return request;
  }
};

using AnswersReply = absl::AnyInvocable<void(PeerAnswers)>;
using AskMarks = std::function<void(const std::string& node_id, const std::string& request, AnswersReply done)>;

// One question at a time, so that the survey needs no lock.
void CollectMarks(const std::shared_ptr<AuditSurvey>& survey, const AskMarks& ask, const std::function<void()>& done) {
  if (survey->unread.empty()) {
    done();
    return;
  }
  auto next = survey->unread.extract(survey->unread.begin());
  v1::AuditMarksRequest request;
  request.set_after_uid(next.mapped());
  ask(next.key(), request.SerializeAsString(), [survey, ask, done](const PeerAnswers& answers) {
    for (const auto& [node_id, answer] : answers) {
      survey->Add(node_id, answer);
    }
    CollectMarks(survey, ask, done);
  });
}

// Checks the selected copy. Entries that members remember and the copy lacks are a gap, not a change.
absl::Status VerifyCopy(audit::Verifier& selected, const audit::CopiedLog& log, std::vector<audit::Mark> marks,
                        v1::VerifyAuditResponse* all) {
  int64_t remembered = 0;
  for (const audit::Mark& mark : marks) {
    remembered = std::max(remembered, mark.seq);
  }
  std::erase_if(marks, [&log](const audit::Mark& mark) { return mark.seq > log.last_seq; });
  if (log.last_seq > 0) {
    AURORA_ASSIGN_OR_RETURN(audit::Report report, selected.Verify(marks));
    *all->add_logs() = LogOf(log.node_id, std::move(report), marks);
  }
  if (remembered > log.last_seq) {
    AddPart(log.node_id,
            NotFound("it is gone, and its entries " + std::to_string(log.last_seq + 1) + " to " +
                     std::to_string(remembered) + " were not copied"),
            all);
  } else if (!log.closed) {
    AddPart(log.node_id, absl::OkStatus(), all);
    v1::NodePart& part = *all->mutable_nodes()->rbegin();
    SetMillis(log.as_of_ms > 0 ? log.as_of_ms : log.heard_ms, part.mutable_as_of());
    part.set_silent("it is gone without a handover, so entries may be missing");
  }
  return absl::OkStatus();
}

// Intact logs, gaps and warnings become one line each, so that the response stays small. Changed logs keep their own.
void AddSummarized(const v1::VerifyAuditResponse& older, v1::VerifyAuditResponse* all) {
  v1::VerifiedAudit intact;
  int64_t intact_logs = 0;
  for (const v1::VerifiedAudit& log : older.logs()) {
    if (log.wrong() > 0) {
      *all->add_logs() = log;
      continue;
    }
    intact.set_witnesses(++intact_logs == 1 ? log.witnesses() : std::min(intact.witnesses(), log.witnesses()));
    intact.set_entries(intact.entries() + log.entries());
  }
  if (intact_logs > 0) {
    intact.set_node_id(std::to_string(intact_logs) + " older nodes");
    *all->add_logs() = std::move(intact);
  }
  for (const bool gaps : {true, false}) {
    const auto is_alike = [gaps](const v1::NodePart& part) { return part.trouble().empty() != gaps; };
    const int64_t count = std::ranges::count_if(older.nodes(), is_alike);
    if (count == 0) {
      continue;
    }
    v1::NodePart& latest = *all->add_nodes() = *std::ranges::find_if(older.nodes(), is_alike);
    std::string& text = gaps ? *latest.mutable_trouble() : *latest.mutable_silent();
    text += count == 1 ? "" : "; the same holds for " + std::to_string(count - 1) + " older nodes";
    latest.set_error(latest.trouble());
  }
}

absl::StatusOr<bool> VerifyGone(AuditKeeper& keeper, const AuditSurvey& survey, v1::VerifyAuditResponse* all) {
  absl::StatusOr<std::vector<audit::CopiedLog>> logs = keeper.Absent({});
  if (!logs.ok()) {
    AddPart("copies", logs.status(), all);
    return false;
  }
  std::set<std::string> copied;
  for (const audit::CopiedLog& log : *logs) {
    copied.insert(log.uid);
  }
  for (const auto& [uid, marks] : survey.marks) {
    const audit::Mark& newest = *std::ranges::max_element(marks, {}, &audit::Mark::at_ms);
    if (newest.at_ms >= keeper.OldestMs() && !copied.contains(uid)) {
      logs->push_back({.uid = uid, .node_id = newest.node_id});
    }
  }
  std::erase_if(*logs, [&survey](const audit::CopiedLog& log) {
    return survey.IsMember(log.uid, log.node_id) || (!survey.selected.empty() && survey.selected != log.node_id);
  });
  if (logs->empty()) {
    return false;
  }
  AURORA_ASSIGN_OR_RETURN(sqlite::Database* const db, keeper.Select(""));
  AURORA_ASSIGN_OR_RETURN(audit::Verifier verifier, audit::Verifier::Open(*db));
  std::ranges::stable_sort(*logs, std::greater(), &audit::CopiedLog::heard_ms);
  v1::VerifyAuditResponse older;
  for (size_t i = 0; i < logs->size(); ++i) {
    const audit::CopiedLog& log = (*logs)[i];
    AURORA_RETURN_IF_ERROR(keeper.Select(log.uid).status());
    const auto marks = survey.marks.find(log.uid);
    AURORA_RETURN_IF_ERROR(VerifyCopy(verifier, log,
                                      marks == survey.marks.end() ? std::vector<audit::Mark>() : marks->second,
                                      i < kFormerLogsListedMax ? all : &older));
  }
  AddSummarized(older, all);
  return true;
}

void Conclude(const AuditSurvey& survey, v1::VerifyAuditResponse* all) {
  // Without a member's marks a rewritten log could pass.
  for (v1::NodePart& part : *all->mutable_nodes()) {
    if (const auto why = survey.silent.find(part.node_id()); why != survey.silent.end() && part.trouble().empty()) {
      part.set_trouble("its marks of the other logs are missing: " + why->second);
      part.set_error(part.trouble());
    }
  }
  const auto& logs = all->logs();
  const auto& nodes = all->nodes();
  all->set_good(std::all_of(logs.begin(), logs.end(), [](const auto& log) { return log.wrong() == 0; }));
  all->set_complete(std::all_of(nodes.begin(), nodes.end(), [](const auto& n) { return n.trouble().empty(); }));
  std::stable_sort(all->mutable_logs()->begin(), all->mutable_logs()->end(),
                   [](const auto& a, const auto& b) { return a.node_id() < b.node_id(); });
}

}  // namespace

void AuditCalls::Own(const v1::CheckAuditRequest& r, Reply<v1::VerifyAuditResponse> reply) {
  AfterWrites(*deps_.store, worker_, std::move(reply), [this, r]() -> absl::StatusOr<v1::VerifyAuditResponse> {
    const std::string uid = deps_.store->origin().node_uid;
    std::vector<audit::Mark> marks;
    for (const v1::AuditMark& mark : r.marks()) {
      if (mark.node_uid() == uid) {
        marks.push_back(FromProto(mark));
      }
    }
    AURORA_ASSIGN_OR_RETURN(sqlite::Database db, OpenAudit(deps_.policy_path));
    AURORA_ASSIGN_OR_RETURN(audit::Report report, audit::Verify(db, marks));
    v1::VerifyAuditResponse out;
    *out.add_logs() = LogOf(deps_.config->cluster.node_id, std::move(report), marks);
    return out;
  });
}

void AuditCalls::Handle(const Caller&, const v1::VerifyAuditRequest& r, Reply<v1::VerifyAuditResponse> reply) {
  using Response = v1::VerifyAuditResponse;
  auto survey = std::make_shared<AuditSurvey>();
  survey->selected = r.node_id();
  const Reply<Response> finish =
      WithCopies(worker_, std::move(reply), [this, survey](Response* all) -> absl::StatusOr<bool> {
        AURORA_ASSIGN_OR_RETURN(const bool any, VerifyGone(services_.audit(), *survey, all));
        Conclude(*survey, all);
        return any;
      });
  const auto check = [this, survey, finish] {
    Everywhere<v1::CheckAuditRequest, Response>(
        {deps_, worker_}, peers::kCheckAudit, survey->RequestForMembers(),
        [this](const auto& own, auto done) { Own(own, std::move(done)); },
        [](const Response& part, Response* all) { all->mutable_logs()->MergeFrom(part.logs()); }, finish);
  };
  if (deps_.cluster == nullptr) {
    check();
    return;
  }
  const auto ask = [this](const std::string& node_id, const std::string& request, AnswersReply done) {
    if (node_id != deps_.config->cluster.node_id) {
      deps_.cluster->AskPeers(node_id, peers::kAuditMarks.name, request, peers::kAuditMarks.timeout, std::move(done));
      return;
    }
    own_.Dispatch(peers::kAuditMarks.name, request,
                  [node_id, done = std::move(done)](absl::StatusOr<std::string> own) mutable {
                    done({{node_id, std::move(own)}});
                  });
  };
  survey->unread = {{"", ""}, {deps_.config->cluster.node_id, ""}};
  CollectMarks(survey, ask, check);
}

}  // namespace aurora::admin

// Calls about the audit log. Each node has a log of its own: the asked node answers for itself and asks the others.
// For nodes that are absent it answers from its copies of their logs.
#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "controlplane/admin/handlers/audit/marks.h"
#include "controlplane/admin/handlers/audit/pages.h"
#include "controlplane/admin/handlers/chores.h"
#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/admin/handlers/listing.h"
#include "controlplane/admin/handlers/on_worker.h"
#include "controlplane/admin/handlers/traffic/everywhere.h"
#include "controlplane/policy/audit/chain.h"
#include "controlplane/policy/audit/query.h"

namespace aurora::admin {
namespace {

v1::VerifiedAudit LogOf(const std::string& node_id, audit::Report report, const std::vector<audit::Mark>& marks) {
  v1::VerifiedAudit out;
  out.set_node_id(node_id);
  out.set_entries(report.entries);
  out.set_first_seq(report.first_seq);
  out.set_last_seq(report.last_seq);
  out.set_last_hash(audit::ToHex(report.last_hash));
  out.set_wrong(report.wrong);
  out.set_witnesses(static_cast<int32_t>(marks.size()));
  for (audit::Finding& finding : report.findings) {
    v1::AuditFinding* const to = out.add_findings();
    to->set_seq(finding.seq);
    to->set_what(std::move(finding.what));
  }
  return out;
}

absl::StatusOr<v1::GetAuditResponse> EntryAt(sqlite::Database& db, const std::string& node_id, int64_t seq) {
  AURORA_ASSIGN_OR_RETURN(const audit::Linked found, audit::Get(db, seq));
  v1::GetAuditResponse out;
  ToProto(found.entry, node_id, out.mutable_entry());
  out.set_before(found.entry.before);
  out.set_after(found.entry.after);
  out.set_hash(audit::ToHex(found.hash));
  out.set_linked_later(found.later);
  return out;
}

// Completes the response of the members on the worker's thread. `add`: absl::StatusOr<bool>(Response*), false if it has
// no copy to add. Then a node id that no member has stays an error.
template <class Response, class Add>
Reply<Response> WithCopies(traffic::Worker& worker, Reply<Response> reply, Add add) {
  return [&worker, reply = std::move(reply), add](absl::StatusOr<Response> answer) mutable {
    if (!answer.ok() && !absl::IsNotFound(answer.status())) {
      reply(std::move(answer));
      return;
    }
    OnWorker<Response>(worker, std::move(reply), [add, answer = std::move(answer)]() -> absl::StatusOr<Response> {
      Response all = answer.value_or(Response());
      AURORA_ASSIGN_OR_RETURN(const bool any, add(&all));
      return any || answer.ok() ? absl::StatusOr<Response>(std::move(all)) : answer;
    });
  };
}

absl::StatusOr<bool> ListAbsent(AuditKeeper& keeper, const v1::ListAuditRequest& r, size_t size,
                                v1::ListAuditResponse* all) {
  std::set<std::string> responded;
  for (const v1::NodePart& part : all->nodes()) {
    if (part.trouble().empty()) {
      responded.insert(part.node_id());
    }
  }
  const absl::StatusOr<std::vector<audit::CopiedLog>> logs = keeper.Absent(responded);
  if (!logs.ok()) {
    AddPart("copies", logs.status(), all);
    return false;
  }
  bool any = false;
  for (const audit::CopiedLog& log : *logs) {
    // Each disk of a node counts for itself, so `before_seq` means the one that responded.
    const bool other_count = r.before_seq() != 0 && responded.contains(log.node_id);
    if ((r.node_id().empty() || r.node_id() == log.node_id) && !other_count) {
      AURORA_ASSIGN_OR_RETURN(const audit::Filter filter, FilterOf(r, log.node_id));
      AURORA_ASSIGN_OR_RETURN(sqlite::Database* const db, keeper.Select(log.uid));
      AURORA_ASSIGN_OR_RETURN(v1::ListAuditResponse page, ListPage(*db, log.node_id, filter, r.search(), size));
      MergePage(std::move(page), r.search(), size, all);
      any = true;
    }
  }
  return any;
}

// If the node does not return the entry, looks for it in the copies of that node's logs, the newest first.
Reply<v1::GetAuditResponse> OrFromCopy(traffic::Worker& worker, AuditKeeper& keeper, const std::string& node_id,
                                       int64_t seq, Reply<v1::GetAuditResponse> reply) {
  using Result = absl::StatusOr<v1::GetAuditResponse>;
  return [&worker, &keeper, node_id, seq, reply = std::move(reply)](Result answer) mutable {
    if (answer.ok()) {
      reply(std::move(answer));
      return;
    }
    OnWorker(worker, std::move(reply), [&keeper, node_id, seq, failed = answer.status()]() -> Result {
      for (const audit::CopiedLog& log : keeper.Absent({}).value_or(std::vector<audit::CopiedLog>())) {
        if (log.node_id == node_id && seq <= log.last_seq) {
          AURORA_ASSIGN_OR_RETURN(sqlite::Database* const db, keeper.Select(log.uid));
          return EntryAt(*db, node_id, seq);
        }
      }
      return failed;
    });
  };
}

// What the members said before their logs are checked.
struct AuditSurvey {
  std::string selected;                                   // a node id; "": all
  std::map<std::string, std::vector<audit::Mark>> marks;  // by uid
  std::set<std::string> uids;                             // of the members that responded
  std::map<std::string, std::string> silent;              // why the others did not, by node id

  void Add(const v1::AuditMarksResponse& response) {
    for (const v1::AuditMark& mark : response.remembered()) {
      marks[mark.node_uid()].push_back(FromProto(mark));
    }
    uids.insert(response.newest().node_uid());
  }
  bool IsMember(const std::string& uid, const std::string& node_id) const {
    return uids.contains(uid) || silent.contains(node_id);
  }
  // With the marks of former nodes too, it would soon not fit into a frame.
  v1::CheckAuditRequest RequestForMembers() const {
    v1::CheckAuditRequest request;
    request.set_node_id(selected);
    for (const auto& [uid, of_log] : marks) {
      for (const audit::Mark& mark : of_log) {
        if (IsMember(uid, mark.node_id)) {
          ToProto(mark, request.add_marks());
        }
      }
    }
    return request;
  }
};

// Checks the copy of one log. Entries that members remember and the copy lacks are a gap, not a change.
absl::Status VerifyCopy(AuditKeeper& keeper, const audit::CopiedLog& log, std::vector<audit::Mark> marks,
                        v1::VerifyAuditResponse* all) {
  int64_t remembered = 0;
  for (const audit::Mark& mark : marks) {
    remembered = std::max(remembered, mark.seq);
  }
  std::erase_if(marks, [&log](const audit::Mark& mark) { return mark.seq > log.last_seq; });
  if (log.last_seq > 0) {
    AURORA_ASSIGN_OR_RETURN(sqlite::Database* const db, keeper.Select(log.uid));
    AURORA_ASSIGN_OR_RETURN(audit::Report report, audit::Verify(*db, marks));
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
    SetMillis(log.as_of_ms, part.mutable_as_of());
    part.set_silent("it is gone without a handover, so later entries may be missing");
  }
  return absl::OkStatus();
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
  bool any = false;
  for (const audit::CopiedLog& log : *logs) {
    if (!survey.IsMember(log.uid, log.node_id) && (survey.selected.empty() || survey.selected == log.node_id)) {
      const auto marks = survey.marks.find(log.uid);
      AURORA_RETURN_IF_ERROR(
          VerifyCopy(keeper, log, marks == survey.marks.end() ? std::vector<audit::Mark>() : marks->second, all));
      any = true;
    }
  }
  return any;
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

// Answers from the log on the worker's thread, once the store has written what it was given before. So whoever got an
// answer finds the entry of that call. A log that can no longer be written can still be read.
template <class Response, class Ask>
void AfterWrites(store::Store& store, traffic::Worker& worker, Reply<Response> reply, Ask ask) {
  auto shared = std::make_shared<Reply<Response>>(std::move(reply));
  store.Read([](store::Reader&) { return absl::OkStatus(); },
             [&worker, shared, ask = std::move(ask)](const absl::Status&) {
               OnWorker<Response>(worker, std::move(*shared), ask);
             });
}

}  // namespace

void Handlers::Own(const v1::ListAuditRequest& r, Reply<v1::ListAuditResponse> reply) {
  const std::string node_id = deps_.config->cluster.node_id;
  const auto page = PageOf(r.page_size(), "");
  auto filter = FilterOf(r, node_id);
  if (!page.ok() || !filter.ok() || r.before_seq() < 0) {
    reply(!page.ok() ? page.status() : !filter.ok() ? filter.status() : InvalidArgument("before_seq: is negative"));
    return;
  }
  AfterWrites(*deps_.store, *worker_, std::move(reply),
              [this, node_id, search = r.search(), size = page->size,
               filter = *std::move(filter)]() -> absl::StatusOr<v1::ListAuditResponse> {
                AURORA_ASSIGN_OR_RETURN(sqlite::Database db, OpenAudit(deps_));
                return ListPage(db, node_id, filter, search, size);
              });
}

void Handlers::Handle(const Caller&, const v1::ListAuditRequest& r, Reply<v1::ListAuditResponse> reply) {
  const auto page = PageOf(r.page_size(), "");
  if (absl::Status valid = page.ok() ? CheckSearch(r.search()) : page.status(); !valid.ok()) {
    reply(std::move(valid));
    return;
  }
  v1::ListAuditRequest request = r;
  if (r.before_seq() != 0 && r.node_id().empty()) {
    request.set_node_id(deps_.config->cluster.node_id);
  }
  Everywhere<v1::ListAuditRequest, v1::ListAuditResponse>(
      {deps_, *worker_}, "ListAudit", request, [this](const auto& own, auto done) { Own(own, std::move(done)); },
      [search = r.search(), size = page->size](v1::ListAuditResponse part, v1::ListAuditResponse* all) {
        MergePage(std::move(part), search, size, all);
      },
      WithCopies(*worker_, std::move(reply), [this, request, size = page->size](v1::ListAuditResponse* all) {
        return ListAbsent(chores_->audit(), request, size, all);
      }));
}

void Handlers::Own(const v1::GetAuditRequest& r, Reply<v1::GetAuditResponse> reply) {
  AfterWrites(*deps_.store, *worker_, std::move(reply),
              [this, seq = r.seq()]() -> absl::StatusOr<v1::GetAuditResponse> {
                AURORA_ASSIGN_OR_RETURN(sqlite::Database db, OpenAudit(deps_));
                return EntryAt(db, deps_.config->cluster.node_id, seq);
              });
}

void Handlers::Handle(const Caller&, const v1::GetAuditRequest& r, Reply<v1::GetAuditResponse> reply) {
  const std::string asked = r.node_id().empty() ? deps_.config->cluster.node_id : r.node_id();
  reply = OrFromCopy(*worker_, chores_->audit(), asked, r.seq(), std::move(reply));
  if (asked == deps_.config->cluster.node_id) {
    Own(r, std::move(reply));
    return;
  }
  const absl::Status unknown = NotFound("node_id: \"" + r.node_id().substr(0, 100) + "\" is not a member");
  if (deps_.cluster == nullptr) {
    reply(unknown);
    return;
  }
  deps_.cluster->AskPeers(
      r.node_id(), "GetAudit", r.SerializeAsString(), kPeersAnswerWithin,
      [unknown, node_id = r.node_id(), reply = std::move(reply)](const PeerAnswers& answers) mutable {
        v1::GetAuditResponse out;
        if (answers.empty()) {
          reply(unknown);
        } else if (const auto& answer = answers.front().second; !answer.ok()) {
          reply(WithContext(node_id, answer.status()));
        } else if (!out.ParseFromString(*answer)) {
          reply(Internal(node_id + ": its response cannot be read"));
        } else {
          reply(std::move(out));
        }
      });
}

void Handlers::Own(const v1::AuditMarksRequest& r, Reply<v1::AuditMarksResponse> reply) {
  AfterWrites(*deps_.store, *worker_, std::move(reply), [this, r]() -> absl::StatusOr<v1::AuditMarksResponse> {
    AURORA_ASSIGN_OR_RETURN(sqlite::Database db, OpenAudit(deps_));
    AURORA_ASSIGN_OR_RETURN(audit::Mark newest, audit::Newest(db));
    newest.node_uid = deps_.store->origin().node_uid;
    v1::AuditMarksResponse out;
    admin::ToProto(newest, out.mutable_newest());
    for (const v1::AuditMark& known : r.known()) {
      if (known.node_uid() == newest.node_uid) {
        AURORA_ASSIGN_OR_RETURN(*out.mutable_known_hash(), audit::HashAt(db, known.seq()));
      }
    }
    AURORA_ASSIGN_OR_RETURN(const int64_t first, db.QueryInt64("SELECT COALESCE(MIN(seq), 0) FROM audit_link"));
    out.set_first_seq(first);
    if (!r.known().empty()) {
      return out;
    }
    AURORA_ASSIGN_OR_RETURN(std::vector<audit::Mark> marks, audit::Marks(db));
    for (audit::Mark& mark : marks) {
      mark.remembered_by = deps_.config->cluster.node_id;
      admin::ToProto(mark, out.add_remembered());
    }
    return out;
  });
}

void Handlers::Own(const v1::CheckAuditRequest& r, Reply<v1::VerifyAuditResponse> reply) {
  AfterWrites(*deps_.store, *worker_, std::move(reply), [this, r]() -> absl::StatusOr<v1::VerifyAuditResponse> {
    const std::string uid = deps_.store->origin().node_uid;
    std::vector<audit::Mark> marks;
    for (const v1::AuditMark& mark : r.marks()) {
      if (mark.node_uid() == uid) {
        marks.push_back(FromProto(mark));
      }
    }
    AURORA_ASSIGN_OR_RETURN(sqlite::Database db, OpenAudit(deps_));
    AURORA_ASSIGN_OR_RETURN(audit::Report report, audit::Verify(db, marks));
    v1::VerifyAuditResponse out;
    *out.add_logs() = LogOf(deps_.config->cluster.node_id, std::move(report), marks);
    return out;
  });
}

void Handlers::Own(const v1::AuditCopiesRequest& r, Reply<v1::AuditCopiesResponse> reply) {
  AfterWrites(*deps_.store, *worker_, std::move(reply), [this, r] { return chores_->audit().Answer(r); });
}

// First collects what the nodes remember of each other, then lets each one check its own log, and then checks the
// copies of those that are gone.
void Handlers::Handle(const Caller&, const v1::VerifyAuditRequest& r, Reply<v1::VerifyAuditResponse> reply) {
  using Response = v1::VerifyAuditResponse;
  auto survey = std::make_shared<AuditSurvey>();
  survey->selected = r.node_id();
  auto finish = std::make_shared<Reply<Response>>(
      WithCopies(*worker_, std::move(reply), [this, survey](Response* all) -> absl::StatusOr<bool> {
        AURORA_ASSIGN_OR_RETURN(const bool any, VerifyGone(chores_->audit(), *survey, all));
        Conclude(*survey, all);
        return any;
      }));
  const auto check = [this, survey, finish] {
    Everywhere<v1::CheckAuditRequest, Response>(
        {deps_, *worker_}, "CheckAudit", survey->RequestForMembers(),
        [this](const auto& own, auto done) { Own(own, std::move(done)); },
        [](const Response& part, Response* all) { all->mutable_logs()->MergeFrom(part.logs()); },
        [finish](absl::StatusOr<Response> answer) { (*finish)(std::move(answer)); });
  };
  if (deps_.cluster == nullptr) {
    check();
    return;
  }
  Own(v1::AuditMarksRequest(), [this, survey, check](absl::StatusOr<v1::AuditMarksResponse> own) {
    if (own.ok()) {
      survey->Add(*own);
    }
    deps_.cluster->AskPeers("", "AuditMarks", "", kPeersAnswerWithin, [survey, check](const PeerAnswers& answers) {
      for (const auto& [node_id, answer] : answers) {
        if (v1::AuditMarksResponse marks; answer.ok() && marks.ParseFromString(*answer)) {
          survey->Add(marks);
        } else {
          survey->silent[node_id] = answer.ok() ? "its response cannot be read" : Std(answer.status().message());
        }
      }
      check();
    });
  });
}

}  // namespace aurora::admin

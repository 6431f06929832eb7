#include "controlplane/admin/audit_copies/marks.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <optional>
#include <utility>

#include "controlplane/policy/audit/query.h"
#include "controlplane/policy/store/writer.h"
#include "controlplane/service/fetcher.h"
#include "controlplane/service/on_worker.h"
#include "shared/base/status.h"
#include "shared/log/log.h"
#include "shared/schema/aurora_db.h"

namespace aurora::admin {
namespace {

constexpr Duration kAnswerWithin = Duration::Seconds(5);
constexpr size_t kSilentNamedMax = 32;

struct Remembered {
  std::optional<audit::Mark> stored;
  int64_t end_seq = 0;  // of the copy, if it has ended
};

// A node may write and leave between two polls of marks, so the end of the copy counts as a mark too. `copies` is null
// only if there is nothing but a stored mark.
absl::StatusOr<std::vector<audit::Mark>> MarksOf(const std::string& uid, const Remembered& node,
                                                 audit::Copies* copies) {
  std::optional<audit::Mark> mark = node.stored;
  if (!mark.has_value()) {
    AURORA_ASSIGN_OR_RETURN(mark, copies->MarkOf(uid));
  }
  std::vector<audit::Mark> marks;
  if (mark.has_value()) {
    marks.push_back(*std::move(mark));
  }
  if (node.end_seq > (marks.empty() ? 0 : marks.front().seq)) {
    AURORA_ASSIGN_OR_RETURN(mark, copies->MarkAt(uid, node.end_seq));
    if (mark.has_value()) {
      marks.push_back(*std::move(mark));
    }
  }
  return marks;
}

}  // namespace

absl::StatusOr<sqlite::Database> OpenAudit(const std::string& policy_path) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Database db, schema::OpenAuroraForRead(policy_path));
  db.SetTimeLimit(kAnswerWithin);
  return db;
}

void ToProto(const audit::Mark& mark, v1::AuditMark* out) {
  out->set_node_uid(mark.node_uid);
  out->set_node_id(mark.node_id);
  out->set_seq(mark.seq);
  out->set_hash(mark.hash);
  out->set_at_ms(mark.at_ms);
  out->set_remembered_by(mark.remembered_by);
}

audit::Mark FromProto(const v1::AuditMark& mark) {
  return {mark.node_uid(), mark.node_id(), mark.seq(), mark.hash(), mark.at_ms(), mark.remembered_by()};
}

void AuditMarks::Start(peers::Dispatcher& calls) {
  calls.Handle(peers::kAuditMarks, [this](const auto& request, const auto& reply) {
    AfterWrites(*deps_.store, worker_, reply, [this, request] { return Respond(request); });
  });
}

absl::StatusOr<v1::AuditMarksResponse> AuditMarks::Respond(const v1::AuditMarksRequest& request) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Database db, OpenAudit(deps_.policy_path));
  AURORA_ASSIGN_OR_RETURN(audit::Mark newest, audit::Newest(db));
  newest.node_uid = deps_.store->origin().node_uid;
  v1::AuditMarksResponse out;
  ToProto(newest, out.mutable_newest());
  for (const v1::AuditMark& known : request.known()) {
    if (known.node_uid() == newest.node_uid) {
      AURORA_ASSIGN_OR_RETURN(*out.mutable_known_hash(), audit::HashAt(db, known.seq()));
    }
  }
  AURORA_ASSIGN_OR_RETURN(const int64_t first, db.QueryInt64("SELECT COALESCE(MIN(seq), 0) FROM audit_link"));
  out.set_first_seq(first);
  if (request.known().empty()) {
    AURORA_RETURN_IF_ERROR(AddRemembered(db, request.after_uid(), &out));
  }
  return out;
}

void AuditMarks::Tick(int64_t now_ms) {
  const bool is_hub = deps_.cluster != nullptr && !deps_.IsLeaf();
  if (is_hub && poll_.TakeTurn(now_ms) && !busy_.exchange(true)) {
    Step([this] { Send(); });
  }
}

void AuditMarks::Step(std::function<void()> step) {
  service::Executor::Task task = [this, step = std::move(step)](bool run) {
    if (run) {
      step();
    } else {
      busy_ = false;
    }
  };
  if (!worker_.Post(task)) {
    busy_ = false;
  }
}

void AuditMarks::Send() {
  absl::StatusOr<sqlite::Database> db = OpenAudit(deps_.policy_path);
  absl::StatusOr<std::vector<audit::Mark>> stored = db.ok() ? audit::Marks(*db) : db.status();
  if (!stored.ok()) {
    busy_ = false;  // without what is known, a changed log would be taken for a new one
    return;
  }
  std::vector<audit::Mark> known = *std::move(stored);
  Recall(&known);
  const v1::AuditMarksRequest request = RequestFor(known);
  deps_.cluster->CallGroup(peers::Group::kNeighbors, peers::kAuditMarks, request,
                           [this, known = std::move(known)](peers::Responses answers) {
                             Step([this, known, answers = std::move(answers)] { Learn(known, answers); });
                           });
}

// Errors of audit_copies.db are ignored, so that the marks of members work without that file.
void AuditMarks::Recall(std::vector<audit::Mark>* known) {
  audit::Copies* const copies = keeper_.CopiesIfAny().value_or(nullptr);
  if (copies == nullptr) {
    return;
  }
  std::set<std::string> lacking = responded_;
  for (const audit::Mark& mark : *known) {
    lacking.erase(mark.node_uid);
  }
  for (const std::string& uid : lacking) {
    if (std::optional<audit::Mark> mark = copies->MarkOf(uid).value_or(std::nullopt); mark.has_value()) {
      known->push_back(*std::move(mark));
    }
  }
}

std::vector<audit::Mark> AuditMarks::Superseded(const std::vector<audit::Mark>& known) {
  audit::Copies* const copies = keeper_.CopiesIfAny().value_or(nullptr);
  std::vector<audit::Mark> superseded;
  for (const audit::Mark& mark : known) {
    if (copies != nullptr && !responded_.contains(mark.node_uid) && copies->Supersedes(mark).value_or(false)) {
      superseded.push_back(mark);
    }
  }
  return superseded;
}

absl::Status AuditMarks::AddRemembered(sqlite::Database& db, const std::string& after_uid,
                                       v1::AuditMarksResponse* response) {
  AURORA_ASSIGN_OR_RETURN(std::vector<audit::Mark> stored, audit::Marks(db));
  AURORA_ASSIGN_OR_RETURN(audit::Copies* const copies, keeper_.CopiesIfAny());
  std::vector<audit::CopiedLog> logs;
  if (copies != nullptr) {
    AURORA_ASSIGN_OR_RETURN(logs, copies->LogsAfter(after_uid, kLogsInRangeMax + 1));
  }
  std::map<std::string, Remembered> nodes;
  for (const audit::CopiedLog& log : logs) {
    nodes[log.uid].end_seq = keeper_.HasEnded(log) ? log.last_seq : 0;
  }
  for (const audit::Mark& mark : stored) {
    nodes[mark.node_uid].stored = mark;
  }
  size_t bytes = 0;
  size_t read = 0;
  for (auto next = nodes.upper_bound(after_uid); next != nodes.end(); ++next) {
    if (bytes >= kFetchedBytes || ++read > kLogsInRangeMax) {
      response->set_more_after_uid(std::prev(next)->first);
      break;
    }
    AURORA_ASSIGN_OR_RETURN(std::vector<audit::Mark> marks, MarksOf(next->first, next->second, copies));
    for (audit::Mark& mark : marks) {
      mark.remembered_by = deps_.config->cluster.node_id;
      ToProto(mark, response->add_remembered());
      bytes += response->remembered().rbegin()->ByteSizeLong();
    }
  }
  return absl::OkStatus();
}

// Most marks may be those of nodes that are gone. If one of them responds after all, the next request names it.
v1::AuditMarksRequest AuditMarks::RequestFor(std::vector<audit::Mark> known) {
  std::sort(known.begin(), known.end(), [](const audit::Mark& a, const audit::Mark& b) { return a.at_ms > b.at_ms; });
  v1::AuditMarksRequest request;
  request.add_known();  // an empty list is the request of `audit verify`
  named_.clear();
  size_t silent = 0;
  for (audit::Mark& mark : known) {
    if (responded_.contains(mark.node_uid) || ++silent <= kSilentNamedMax) {
      mark.hash.clear();
      ToProto(mark, request.add_known());
      named_.insert(mark.node_uid);
    }
  }
  return request;
}

void AuditMarks::Tell(const audit::Mark& known) {
  if (!told_.insert(known.node_uid).second) {
    return;
  }
  const std::string text = "the audit log of " + known.node_id + " no longer has its entry " +
                           std::to_string(known.seq) + " as this node recorded it; see `aurora-ctl audit verify`";
  log::Warn(text, {{"event", "audit_log_changed"}});
  deps_.store->AppendEvent("critical", "audit_log_changed", text);
}

void AuditMarks::Learn(std::vector<audit::Mark> known, const peers::Responses& answers) {
  const int64_t now_ms = deps_.unix_ms();
  std::map<std::string, v1::AuditMarksResponse> responses;  // by node id
  responded_.clear();
  for (const auto& [node_id, answer] : answers) {
    v1::AuditMarksResponse response;
    if (answer.ok() && response.ParseFromString(*answer) && !response.newest().node_uid().empty()) {
      responded_.insert(response.newest().node_uid());
      responses[node_id] = std::move(response);
    }
  }
  Recall(&known);
  std::vector<audit::Mark> news;
  for (const auto& [node_id, response] : responses) {
    audit::Mark newest = FromProto(response.newest());
    newest.node_id = node_id;
    newest.at_ms = now_ms;
    const auto old = std::find_if(known.begin(), known.end(),
                                  [&](const audit::Mark& mark) { return mark.node_uid == newest.node_uid; });
    if (old != known.end() && !named_.contains(old->node_uid)) {
      continue;
    }
    if (old != known.end()) {
      const bool pruned = old->seq < response.first_seq();
      const bool forgotten = now_ms - old->at_ms > deps_.config->storage.changes_max_age.millis();
      if (response.known_hash() != old->hash && !pruned && !forgotten) {
        Tell(*old);
        continue;
      }
      if (newest.seq == old->seq) {
        continue;
      }
    }
    if (newest.seq > 0) {
      news.push_back(std::move(newest));
    }
  }
  std::vector<audit::Mark> superseded = Superseded(known);
  if (news.empty() && superseded.empty()) {
    busy_ = false;
    return;
  }
  deps_.store->Background(
      [news = std::move(news), superseded = std::move(superseded)](store::Writer& writer, uint64_t) {
        AURORA_RETURN_IF_ERROR(audit::Forget(writer.db(), superseded));
        return audit::Remember(writer.db(), news);
      },
      [this](const absl::Status&) { busy_ = false; });
}

}  // namespace aurora::admin

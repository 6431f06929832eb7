#include "controlplane/admin/handlers/audit/marks.h"

#include <algorithm>
#include <utility>

#include "controlplane/policy/audit/query.h"
#include "controlplane/policy/store/writer.h"
#include "shared/base/status.h"
#include "shared/log/log.h"
#include "shared/schema/aurora_db.h"

namespace aurora::admin {
namespace {

constexpr Duration kAnswerWithin = Duration::Seconds(5);
constexpr size_t kSilentNamedMax = 32;

}  // namespace

absl::StatusOr<sqlite::Database> OpenAudit(const Deps& deps) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Database db, schema::OpenAuroraForRead(deps.policy_path));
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

void AuditMarks::Ask() {
  if (deps_.cluster == nullptr || busy_.exchange(true)) {
    return;
  }
  traffic::Worker::Task task = [this](bool run) {
    std::vector<audit::Mark> known;
    if (run) {
      if (auto db = OpenAudit(deps_); db.ok()) {
        known = audit::Marks(*db).value_or(std::vector<audit::Mark>());
      } else {
        run = false;  // without what is known, a changed log would be taken for a new one
      }
    }
    if (!run) {
      busy_ = false;
      return;
    }
    const v1::AuditMarksRequest request = RequestFor(known);
    deps_.cluster->AskGroup(ClusterApi::Group::kNeighbors, "AuditMarks", request.SerializeAsString(),
                            kPeersAnswerWithin,
                            [this, known = std::move(known)](const PeerAnswers& answers) { Learn(known, answers); });
  };
  if (!worker_.Post(task)) {
    busy_ = false;
  }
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

void AuditMarks::Learn(const std::vector<audit::Mark>& known, const PeerAnswers& answers) {
  const int64_t now_ms = deps_.unix_ms();
  std::vector<audit::Mark> news;
  responded_.clear();
  for (const auto& [node_id, answer] : answers) {
    v1::AuditMarksResponse response;
    if (!answer.ok() || !response.ParseFromString(*answer) || response.newest().node_uid().empty()) {
      continue;
    }
    audit::Mark newest = FromProto(response.newest());
    newest.node_id = node_id;
    newest.at_ms = now_ms;
    responded_.insert(newest.node_uid);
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
  if (news.empty()) {
    busy_ = false;
    return;
  }
  deps_.store->Background(
      [news = std::move(news)](store::Writer& writer, uint64_t) { return audit::Remember(writer.db(), news); },
      [this](const absl::Status&) { busy_ = false; });
}

}  // namespace aurora::admin

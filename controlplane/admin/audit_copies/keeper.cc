#include "controlplane/admin/audit_copies/keeper.h"

#include <algorithm>
#include <map>
#include <utility>

#include "controlplane/admin/audit_copies/marks.h"
#include "controlplane/admin/backup/audit_merge.h"
#include "controlplane/service/fetcher.h"
#include "controlplane/service/on_worker.h"
#include "shared/base/status.h"
#include "shared/schema/audit_copies_db.h"

namespace aurora::admin {
namespace {

using backup::ContinuationOf;
using backup::kClosedCopy;

constexpr int64_t kNamedWhileHeardMs = 60'000;

bool IsGone(const audit::CopiedLog& log, int64_t now_ms) {
  return log.heard_ms < now_ms - audit::kGoneAfterMs;
}

// Whether the copy has entries that the asking hub lacks, or a handover that it has missed.
bool Continues(const audit::CopiedLog& log, const v1::AuditCopy& known) {
  return log.last_seq > known.last_seq() ||
         (log.last_seq == known.last_seq() && log.closed && known.as_of_ms() > 0 && log.as_of_ms > known.as_of_ms());
}

// Shortens the range if it has too many logs.
absl::StatusOr<std::vector<audit::CopiedLog>> LogsIn(audit::Copies& copies, v1::UidRange* range) {
  AURORA_ASSIGN_OR_RETURN(std::vector<audit::CopiedLog> logs, copies.LogsAfter(range->after(), kLogsInRangeMax));
  std::erase_if(logs, [range](const auto& log) { return !range->until().empty() && log.uid > range->until(); });
  if (logs.size() == kLogsInRangeMax) {
    range->set_until(logs.back().uid);
  }
  return logs;
}

// `room`: the bytes that the response may still grow by.
void AddExcerpt(const audit::CopiedLog& log, audit::Excerpt excerpt, size_t* room, v1::AuditCopiesResponse* response) {
  *room -= std::min(*room, excerpt.bytes + log.uid.size() + log.node_id.size());
  response->set_more(*room == 0);
  v1::AuditCopy* const copy = response->add_logs();
  copy->set_node_uid(log.uid);
  copy->set_node_id(log.node_id);
  copy->set_as_of_ms(excerpt.to_end ? log.as_of_ms : 0);
  copy->set_last_seq(excerpt.to_end && log.closed ? kClosedCopy : 0);
  for (audit::ChainEntry& entry : excerpt.entries) {
    v1::AuditCopyEntry* const out = copy->add_entries();
    out->set_seq(entry.seq);
    out->set_previous(entry.previous);
    out->set_later(entry.later);
    out->set_at_ms(entry.at_ms);
    out->set_hash(std::move(entry.hash));
    for (std::string& text : entry.texts) {
      out->add_texts(std::move(text));
    }
  }
}

}  // namespace

void AuditKeeper::Start(peers::Dispatcher& calls) {
  calls.Handle(peers::kAuditCopies, [this](const auto& request, const auto& reply) {
    AfterWrites(*deps().store, executor(), reply, [this, request] { return Answer(request); });
  });
}

void AuditKeeper::Tick(int64_t now_ms) {
  if (poll_.TakeTurn(now_ms)) {
    Poll();
  }
  if (prune_.TakeTurn(now_ms)) {
    Prune();
  }
}

absl::StatusOr<audit::Copies*> AuditKeeper::Opened() {
  if (!copies_.has_value()) {
    if (deps().audit_copies_path.empty()) {
      return Unavailable("the audit logs of other nodes are not stored here");
    }
    AURORA_ASSIGN_OR_RETURN(sqlite::Database db, schema::OpenAuditCopies(deps().audit_copies_path));
    copies_.emplace(std::move(db));
  }
  return &*copies_;
}

absl::StatusOr<sqlite::Database*> AuditKeeper::Select(const std::string& uid) {
  AURORA_ASSIGN_OR_RETURN(audit::Copies* const copies, Opened());
  return copies->Select(uid);
}

absl::StatusOr<audit::Copies*> AuditKeeper::CopiesIfAny() {
  const std::string& path = deps().audit_copies_path;
  return path.empty() || (deps().cluster == nullptr && !sqlite::FileIdentity::OfPath(path).ok()) ? nullptr : Opened();
}

// Names the logs of the nodes that may respond, and as many from the start of the range as fit.
absl::Status AuditKeeper::AddKnown(audit::Copies& copies, v1::AuditCopiesRequest* request) const {
  const int64_t heard_since_ms = deps().unix_ms() - kNamedWhileHeardMs;
  AURORA_RETURN_IF_ERROR(copies.Archive(heard_since_ms));
  const auto add = [request](const audit::CopiedLog& log) {
    v1::AuditCopy* const known = request->add_known();
    known->set_node_uid(log.uid);
    known->set_last_seq(log.last_seq);
    known->set_as_of_ms(log.closed || request->own_only() ? 0 : std::max<int64_t>(log.as_of_ms, 1));
  };
  AURORA_ASSIGN_OR_RETURN(std::vector<audit::CopiedLog> logs, copies.RecentLogs());
  std::erase_if(logs, [heard_since_ms](const audit::CopiedLog& log) { return log.heard_ms < heard_since_ms; });
  std::ranges::for_each(logs, add);
  if (!request->own_only()) {
    AURORA_ASSIGN_OR_RETURN(logs, LogsIn(copies, request->mutable_range()));
    std::ranges::for_each(logs, add);
  }
  return absl::OkStatus();
}

absl::StatusOr<std::string> AuditKeeper::Request(bool all) {
  AURORA_ASSIGN_OR_RETURN(audit::Copies* const copies, Opened());
  v1::AuditCopiesRequest request;
  request.set_all(all);
  if (const std::optional<std::string> after = sweeps_.Next(all, deps().unix_ms()); after.has_value()) {
    request.mutable_range()->set_after(*after);
  } else {
    request.set_own_only(true);
  }
  if (absl::Status listed = AddKnown(*copies, &request); !listed.ok()) {
    copies_.reset();  // opened again the next time
    sweeps_ = {};
    return listed;
  }
  v1::AuditCopy* const own = request.add_known();  // a copy of it would take the room of the others
  own->set_node_uid(deps().store->origin().node_uid);
  own->set_last_seq(INT64_MAX);
  return request.SerializeAsString();
}

absl::StatusOr<uint64_t> AuditKeeper::DigestOfGone(audit::Copies& copies) const {
  AURORA_ASSIGN_OR_RETURN(uint64_t digest, copies.DigestOfArchived());
  AURORA_ASSIGN_OR_RETURN(const std::vector<audit::CopiedLog> logs, copies.RecentLogs());
  for (const audit::CopiedLog& log : logs) {
    digest += (log.last_seq > 0 || log.closed) && IsGone(log, deps().unix_ms()) ? audit::DigestOf(log) : 0;
  }
  return digest;
}

absl::StatusOr<v1::AuditCopiesResponse> AuditKeeper::Answer(const v1::AuditCopiesRequest& request) {
  std::map<std::string, v1::AuditCopy> known;
  for (const v1::AuditCopy& log : request.known()) {
    known[log.node_uid()] = log;
  }
  const int64_t now_ms = deps().unix_ms();
  const audit::CopiedLog own{.uid = deps().store->origin().node_uid,
                             .node_id = deps().config->cluster.node_id,
                             .as_of_ms = now_ms,
                             .closed = closed_};
  v1::AuditCopiesResponse response;
  size_t room = kFetchedBytes;
  AURORA_ASSIGN_OR_RETURN(sqlite::Database db, OpenAudit(deps().policy_path));
  AURORA_ASSIGN_OR_RETURN(audit::Excerpt written, audit::ReadAfter(db, known[own.uid].last_seq(), room));
  AddExcerpt(own, std::move(written), &room, &response);
  response.set_own_only(request.own_only());
  response.set_all(request.all());
  *response.mutable_range() = request.range();
  AURORA_ASSIGN_OR_RETURN(audit::Copies* const copies, CopiesIfAny());
  if (copies == nullptr) {
    return response;
  }
  AURORA_ASSIGN_OR_RETURN(const uint64_t digest, DigestOfGone(*copies));
  response.set_gone_digest(digest);
  if (request.own_only()) {
    return response;
  }
  AURORA_ASSIGN_OR_RETURN(const std::vector<audit::CopiedLog> logs, LogsIn(*copies, response.mutable_range()));
  for (const audit::CopiedLog& log : logs) {
    if (room > 0 && (request.all() || IsGone(log, now_ms)) && log.heard_ms >= OldestMs() &&
        Continues(log, known[log.uid])) {
      AURORA_ASSIGN_OR_RETURN(audit::Excerpt copied, copies->EntriesAfter(log.uid, known[log.uid].last_seq(), room));
      AddExcerpt(log, std::move(copied), &room, &response);
    }
  }
  return response;
}

absl::StatusOr<bool> AuditKeeper::Store(const std::string& response) {
  v1::AuditCopiesResponse parsed;
  if (!parsed.ParseFromString(response) || parsed.logs().empty()) {
    return InvalidArgument("the response cannot be read");
  }
  AURORA_ASSIGN_OR_RETURN(audit::Copies* const copies, Opened());
  // The first log is that of the node that responds; it passes on the others.
  const v1::AuditCopy& own = parsed.logs(0);
  std::vector<audit::Continuation> passed_on;
  for (int i = 1; i < parsed.logs_size(); ++i) {
    if (!parsed.logs(i).node_uid().empty() && parsed.logs(i).node_uid() != deps().store->origin().node_uid) {
      AURORA_ASSIGN_OR_RETURN(passed_on.emplace_back(), ContinuationOf(parsed.logs(i)));
    }
  }
  AURORA_RETURN_IF_ERROR(copies->Append(passed_on));
  audit::Sweeps::Response swept{own.node_uid(), parsed.all(), parsed.gone_digest(), std::nullopt};
  if (!parsed.more() && !parsed.own_only()) {
    swept.fetched = {parsed.range().after(), parsed.range().until()};
  }
  const bool whole = sweeps_.Learn(swept, deps().unix_ms()) && !parsed.more();
  if (!own.node_uid().empty() && own.node_uid() != deps().store->origin().node_uid) {
    AURORA_ASSIGN_OR_RETURN(audit::Continuation next, ContinuationOf(own));
    next.log.heard_ms = deps().unix_ms();
    // A handover includes the logs that the node passes on. Without a time, this does not undo one that has finished.
    if (next.log.closed && !whole) {
      next.log.closed = false;
      next.log.as_of_ms = 0;
    }
    AURORA_RETURN_IF_ERROR(copies->Append({&next, 1}));
  }
  return whole;
}

absl::StatusOr<std::vector<audit::CopiedLog>> AuditKeeper::Absent(const std::set<std::string>& responded) {
  std::vector<audit::CopiedLog> absent;
  AURORA_ASSIGN_OR_RETURN(audit::Copies* const copies, CopiesIfAny());
  if (copies == nullptr) {
    return absent;
  }
  AURORA_ASSIGN_OR_RETURN(const std::vector<audit::CopiedLog> logs, copies->Logs());
  for (size_t i = 0; i < logs.size(); ++i) {
    const std::string& node_id = logs[i].node_id;
    const bool newest = (i == 0 || logs[i - 1].node_id != node_id) && node_id != deps().config->cluster.node_id;
    // Another node may have taken the id without becoming a neighbor of this one.
    if (!newest || !responded.contains(node_id) || HasEnded(logs[i])) {
      absent.push_back(logs[i]);
    }
  }
  return absent;
}

bool AuditKeeper::HasEnded(const audit::CopiedLog& log) const {
  return log.closed || IsGone(log, deps().unix_ms());
}

void AuditKeeper::Prune() {
  Background([this] {
    if (audit::Copies* const copies = CopiesIfAny().value_or(nullptr); copies != nullptr) {
      copies->Prune(OldestMs()).IgnoreError();  // next time
    }
  });
}

}  // namespace aurora::admin

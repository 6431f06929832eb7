#include "controlplane/admin/backup/audit_merge.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "controlplane/policy/audit/chain.h"
#include "controlplane/policy/audit/query.h"
#include "shared/base/status.h"
#include "shared/crypto/sha256.h"
#include "shared/sqlite/sync.h"

namespace aurora::backup {
namespace {

// A node that loses aurora.db keeps its uid and starts another chain. The chain of the backup then needs a uid of its
// own, and the same one in each restore.
std::string UidOfFork(const v1::RestoredAudit& log) {
  const crypto::Digest digest = crypto::Sha256Of(log.excerpt().node_uid() + log.first().hash());
  return audit::ToHex(std::string(digest.begin(), digest.begin() + 16));
}

// Empty if the node's own log has the entries, or has pruned them.
absl::StatusOr<std::string> UidBesideOwnLog(const v1::RestoredAudit& log, sqlite::Database& own) {
  AURORA_ASSIGN_OR_RETURN(const std::string hash, audit::HashAt(own, log.last().seq()));
  AURORA_ASSIGN_OR_RETURN(const int64_t first_seq, own.QueryInt64("SELECT COALESCE(MIN(seq), 0) FROM audit_link"));
  return hash == log.last().hash() || log.last().seq() < first_seq ? "" : UidOfFork(log);
}

absl::StatusOr<std::string> UidAmongCopies(const v1::RestoredAudit& log, audit::Copies& copies) {
  for (const v1::AuditCopyEntry* end : {&log.first(), &log.last()}) {
    AURORA_ASSIGN_OR_RETURN(const auto held, copies.MarkAt(log.excerpt().node_uid(), end->seq()));
    if (held.has_value() && held->hash != end->hash()) {
      return UidOfFork(log);
    }
  }
  return log.excerpt().node_uid();
}

}  // namespace

absl::StatusOr<audit::Continuation> ContinuationOf(const v1::AuditCopy& copy) {
  std::vector<audit::ChainEntry> entries;
  for (const v1::AuditCopyEntry& in : copy.entries()) {
    audit::ChainEntry entry{in.seq(), in.previous(), in.later(), in.at_ms(), in.hash(), {}};
    if (std::cmp_not_equal(in.texts_size(), entry.texts.size())) {
      return InvalidArgument("an audit entry has " + std::to_string(in.texts_size()) + " texts instead of 8");
    }
    std::copy(in.texts().begin(), in.texts().end(), entry.texts.begin());
    entries.push_back(std::move(entry));
  }
  const audit::CopiedLog log{.uid = copy.node_uid(),
                             .node_id = copy.node_id(),
                             .as_of_ms = copy.as_of_ms(),
                             .heard_ms = std::max(copy.as_of_ms(), entries.empty() ? 0 : entries.back().at_ms),
                             .closed = copy.last_seq() == kClosedCopy};
  return audit::Continuation{log, std::move(entries)};
}

absl::StatusOr<int64_t> MergeAudit(const v1::RestoreRecordsRequest& request, const std::string& own_uid,
                                   sqlite::Database& own_log, audit::Copies& copies, int64_t now_ms) {
  std::vector<audit::Continuation> logs;
  int64_t added = 0;
  for (const v1::RestoredAudit& log : request.audit()) {
    AURORA_ASSIGN_OR_RETURN(audit::Continuation next, ContinuationOf(log.excerpt()));
    AURORA_ASSIGN_OR_RETURN(next.log.uid,
                            next.log.uid == own_uid ? UidBesideOwnLog(log, own_log) : UidAmongCopies(log, copies));
    if (next.log.uid.empty()) {
      continue;
    }
    AURORA_ASSIGN_OR_RETURN(sqlite::Database* const copy, copies.Select(next.log.uid));
    AURORA_ASSIGN_OR_RETURN(const audit::Mark newest, audit::Newest(*copy));
    std::erase_if(next.entries, [&newest](const audit::ChainEntry& entry) { return entry.seq <= newest.seq; });
    if (!next.entries.empty()) {
      // A log that was heard just now would be taken for that of the running node with the same id, and not be listed.
      next.log.heard_ms = std::min(next.log.heard_ms, now_ms - audit::kGoneAfterMs - 1);
      added += std::ssize(next.entries);
      logs.push_back(std::move(next));
    }
  }
  AURORA_RETURN_IF_ERROR(copies.Append(logs));
  AURORA_ASSIGN_OR_RETURN(sqlite::Database* const db, copies.Select(""));
  AURORA_RETURN_IF_ERROR(sqlite::SyncJournal(*db));
  return added;
}

}  // namespace aurora::backup

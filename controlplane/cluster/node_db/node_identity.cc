#include "controlplane/cluster/node_db/node_identity.h"

#include <filesystem>
#include <system_error>
#include <utility>

#include "controlplane/policy/store/reader.h"
#include "shared/base/status.h"
#include "shared/schema/aurora_db.h"

namespace aurora::identity {
namespace {

enum class Presence { kMissing, kThere, kUnreadable };

struct AuroraFacts {
  Presence presence = Presence::kMissing;
  std::vector<replication::FeedEpoch> history;
  std::string node_uid;
  std::string cluster_id;
};

absl::StatusOr<std::string> MetaOrEmpty(store::Reader& reader, std::string_view key) {
  absl::StatusOr<std::string> value = reader.Meta(key);
  return absl::IsNotFound(value.status()) ? std::string() : value;
}

AuroraFacts LookAt(const std::string& path) {
  AuroraFacts facts;
  std::error_code error;
  if (!std::filesystem::exists(path, error)) {
    return facts;
  }
  absl::StatusOr<sqlite::Database> db = schema::OpenAuroraForRead(path);
  if (absl::IsUnavailable(db.status())) {
    return facts;  // the first start was interrupted
  }
  facts.presence = Presence::kUnreadable;
  if (!db.ok()) {
    return facts;
  }
  store::Reader reader(&*db);
  absl::StatusOr<std::string> uid = MetaOrEmpty(reader, schema::kMetaNodeUid);
  absl::StatusOr<std::string> cluster = MetaOrEmpty(reader, schema::kMetaClusterId);
  absl::StatusOr<std::vector<replication::FeedEpoch>> history = reader.History();
  if (!uid.ok() || !cluster.ok() || !history.ok()) {
    return facts;
  }
  facts.history = *std::move(history);
  facts.presence = uid->empty() ? Presence::kMissing : Presence::kThere;
  facts.node_uid = *std::move(uid);
  facts.cluster_id = *std::move(cluster);
  return facts;
}

// Checks whether aurora.db still has the position that election.db knows to have been on its disk. Returns what is
// wrong; empty: nothing.
std::string WentBack(const AuroraFacts& aurora, const schema::Position& mark) {
  if (aurora.presence == Presence::kMissing) {
    return mark.seq == 0 ? "" : "aurora.db is missing; it had " + std::to_string(mark.seq) + " changes";
  }
  for (const replication::FeedEpoch& epoch : aurora.history) {
    if (epoch.epoch == mark.epoch) {
      return epoch.last_seq >= mark.seq ? ""
                                        : "aurora.db is an older copy: it ends at change " +
                                              std::to_string(epoch.last_seq) + " of a run in which this node reached " +
                                              std::to_string(mark.seq);
    }
  }
  return "aurora.db is an older copy: it lacks the run in which this node reached change " +
         std::to_string(mark.seq);
}

// The mark stays until the Store is open and has stored kMetaRestored. If the process crashes before, the next start
// finds the rollback again.
absl::Status CheckMark(ElectionDb& election, const AuroraFacts& aurora, NodeIdentity& identity) {
  if (aurora.presence == Presence::kUnreadable) {
    return absl::OkStatus();
  }
  AURORA_ASSIGN_OR_RETURN(const std::optional<schema::Position> mark, election.FeedMark());
  if (!mark.has_value()) {
    return absl::OkStatus();
  }
  identity.rolled_back = WentBack(aurora, *mark);
  // otherwise another event reports the problem
  if (!identity.rolled_back.empty() && aurora.presence == Presence::kThere) {
    identity.events.push_back(
        {"aurora_db_rolled_back", identity.rolled_back + "; it catches up with all members first"});
  }
  return absl::OkStatus();
}

absl::Status TellAurora(const std::string& path, const NodeIdentity& identity) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Database db, schema::OpenAuroraForWrite(path));
  AURORA_ASSIGN_OR_RETURN(sqlite::Transaction tx, sqlite::Transaction::Begin(db));
  {
    AURORA_ASSIGN_OR_RETURN(
        sqlite::Statement put,
        db.Prepare("INSERT INTO meta (key, value) VALUES (?1, ?2) ON CONFLICT (key) DO UPDATE SET value = ?2"));
    AURORA_RETURN_IF_ERROR(put.BindText(1, schema::kMetaNodeUid).BindText(2, identity.node_uid).Run());
    if (!identity.cluster_id.empty()) {
      AURORA_RETURN_IF_ERROR(put.BindText(1, schema::kMetaClusterId).BindText(2, identity.cluster_id).Run());
    }
  }
  return std::move(tx).Commit();
}

absl::Status Refused(const ElectionDb& election, const std::string& aurora_path, std::string_view what,
                     const std::string& a, const std::string& b) {
  return FailedPrecondition(
      election.path() + " has " + std::string(what) + " " + a + ", " + aurora_path + " has " + b +
      ": one of them belongs to another node or backup; restore the matching file, or move election.db "
      "away to continue with aurora.db under a new uid");
}

// For a new election.db.
absl::StatusOr<NodeIdentity> NewUid(ElectionDb& election, const AuroraFacts& aurora, std::string_view fresh_uid) {
  NodeIdentity identity;
  identity.node_uid = fresh_uid;
  identity.cluster_id = aurora.cluster_id;
  if (aurora.presence != Presence::kMissing) {
    std::string text = "election.db was missing: this node has the new uid " + identity.node_uid;
    text += aurora.node_uid.empty() ? "" : ", previously " + aurora.node_uid;
    text += aurora.cluster_id.empty() ? "" : ", and stays in cluster " + aurora.cluster_id;
    identity.events.push_back({"election_db_missing", std::move(text)});
  }
  // The note that aurora.db must be updated is in the same transaction. Otherwise a crash between the two writes would
  // leave two different identities.
  AURORA_RETURN_IF_ERROR(election.SetIdentity(identity.node_uid, identity.cluster_id,
                                              aurora.presence != Presence::kMissing));
  return identity;
}

absl::StatusOr<NodeIdentity> Known(ElectionDb& election, const std::string& aurora_path, const AuroraFacts& aurora,
                                   const ElectionState& state, bool pending) {
  NodeIdentity identity;
  identity.node_uid = state.node_uid;
  identity.cluster_id = state.founding.cluster_id;
  if (aurora.presence == Presence::kMissing) {
    identity.aurora_lacks_cluster_id = !identity.cluster_id.empty();
    std::string text = "aurora.db was missing: uid " + identity.node_uid;
    text += identity.cluster_id.empty() ? " stays" : " and cluster " + identity.cluster_id + " stay";
    identity.events.push_back({"aurora_db_missing", text + ", the policy starts empty"});
    return identity;
  }
  if (aurora.presence == Presence::kUnreadable || pending) {
    return identity;
  }
  if (aurora.node_uid != identity.node_uid) {
    return Refused(election, aurora_path, "node uid", identity.node_uid, aurora.node_uid);
  }
  if (identity.cluster_id.empty() && !aurora.cluster_id.empty()) {
    identity.cluster_id = aurora.cluster_id;
    AURORA_RETURN_IF_ERROR(election.SetIdentity(identity.node_uid, identity.cluster_id, false));
    AURORA_RETURN_IF_ERROR(election.SetFounding({identity.cluster_id, std::nullopt, {}}));
    identity.events.push_back({"election_db_older", "election.db has no cluster id; using that of aurora.db, " +
                                                        identity.cluster_id});
  } else if (aurora.cluster_id.empty()) {
    identity.aurora_lacks_cluster_id = !identity.cluster_id.empty();
  } else if (aurora.cluster_id != identity.cluster_id) {
    return Refused(election, aurora_path, "cluster id", identity.cluster_id, aurora.cluster_id);
  }
  return identity;
}

}  // namespace

absl::StatusOr<NodeIdentity> ResolveIdentity(ElectionDb& election, const std::string& aurora_path,
                                             std::string_view fresh_uid) {
  AURORA_ASSIGN_OR_RETURN(const ElectionState state, election.Load());
  AURORA_ASSIGN_OR_RETURN(bool pending, election.AuroraPending());
  const AuroraFacts aurora = LookAt(aurora_path);
  const bool is_new = state.node_uid.empty();
  AURORA_ASSIGN_OR_RETURN(NodeIdentity identity, is_new ? NewUid(election, aurora, fresh_uid)
                                                        : Known(election, aurora_path, aurora, state, pending));
  AURORA_RETURN_IF_ERROR(CheckMark(election, aurora, identity));
  pending = pending || (is_new && aurora.presence != Presence::kMissing);
  // If aurora.db cannot be written now (unreadable, disk full), the note stays and a later start tries again.
  if (pending && aurora.presence == Presence::kThere && TellAurora(aurora_path, identity).ok()) {
    AURORA_RETURN_IF_ERROR(election.SetAuroraTold());
  } else if (pending && aurora.presence == Presence::kMissing) {
    AURORA_RETURN_IF_ERROR(election.SetAuroraTold());  // the Store creates aurora.db with our uid
  }
  return identity;
}

}  // namespace aurora::identity

// Calls for backups. They are made, verified, restored and deleted on the backups' thread, and listed on the worker's.
// Each result becomes an event; the audit table names the caller.
#include <string>
#include <utility>

#include "absl/strings/str_join.h"
#include "controlplane/admin/backup/collect.h"
#include "controlplane/admin/backup/restore.h"
#include "controlplane/admin/budgets/reconciler.h"
#include "controlplane/admin/handlers/audit/audited.h"
#include "controlplane/admin/handlers/backup/cluster_nodes.h"
#include "controlplane/admin/handlers/backup/exact.h"
#include "controlplane/admin/handlers/backup/in_bucket.h"
#include "controlplane/admin/handlers/backup/key_check.h"
#include "controlplane/admin/handlers/backup/other_nodes.h"
#include "controlplane/admin/handlers/changes/recorder.h"
#include "controlplane/admin/handlers/changes/repricer.h"
#include "controlplane/admin/handlers/cluster_api.h"
#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/admin/usage/worker.h"
#include "controlplane/policy/backup/backup_dir.h"
#include "controlplane/policy/kinds/field.h"
#include "shared/log/log.h"
#include "shared/protojson/valid_text.h"

namespace aurora::admin {
namespace {

constexpr std::string_view kBackup = "Backup";

void Fill(const std::string& name, const backup::BackupInfo& info, v1::Backup* out) {
  out->set_name(name);
  out->set_bytes(static_cast<int64_t>(info.bytes));
  if (info.created_ms > 0) {
    SetMillis(info.created_ms, out->mutable_created_at());
  }
  out->set_rows(info.rows);
  out->set_node_uid(info.node_uid);
  out->set_cluster_id(info.cluster_id);
  out->set_schema(info.schema);
  out->set_sha256(info.sha256);
  const backup::Contents& contents = info.contents;
  out->set_limit_totals(contents.limit_totals);
  out->set_usage_requests(contents.usage_requests);
  out->set_audit_entries(contents.audit_entries);
  out->mutable_missing_nodes()->Add(contents.missing_nodes.begin(), contents.missing_nodes.end());
  out->mutable_lacks()->Add(contents.lacks.begin(), contents.lacks.end());
  protojson::MakeTextValid(*out);  // a list shows files that are not verified
}

std::string Lacks(const backup::BackupInfo& info) {
  return info.contents.lacks.empty() ? "" : "; it lacks " + absl::StrJoin(info.contents.lacks, "; ");
}

std::string Of(const std::string& cluster_id) {
  return cluster_id.empty() ? "no cluster" : "cluster " + cluster_id;
}

void Tell(store::Store& store, bool warning, std::string type, const std::string& text) {
  warning ? log::Warn(text, {{"event", type}}) : log::Info(text, {{"event", type}});
  store.AppendEvent(warning ? "warning" : "info", std::move(type), text);
}

// The error for the caller. A failure that is not the caller's mistake also becomes an event.
absl::Status Failed(store::Store& store, std::string type, const std::string& doing, const std::string& name,
                    const absl::Status& why) {
  if (absl::IsNotFound(why)) {
    return NotFound("no backup \"" + name + "\"");
  }
  if (absl::IsAlreadyExists(why)) {
    return AlreadyExists("there is a backup \"" + name + "\" already; give another name");
  }
  Tell(store, true, std::move(type), doing + " backup " + name + ": " + std::string(Std(why.message())));
  return absl::IsDataLoss(why)
             ? DataLoss("backup \"" + name + "\" is damaged: " + std::string(Std(why.message())))
             : why;
}

store::AuditEntry Audit(const Caller& caller, std::string_view action, const std::string& name, std::string detail) {
  store::AuditEntry entry = AuditOf(caller, action);
  entry.kind = kBackup;
  entry.id = name;
  entry.detail = std::move(detail);
  return entry;
}

std::string Numbers(const v1::Backup& backup) {
  return std::to_string(backup.rows()) + " rows, " + std::to_string(backup.bytes()) + " bytes";
}

// Sets `needs_new_cluster` of the backups that would be restored on this node. Other nodes have set it for their files.
Reply<v1::ListBackupsResponse> WithClusterCheck(store::Store& store, Reply<v1::ListBackupsResponse> reply) {
  return [&store, reply = std::move(reply)](const absl::StatusOr<v1::ListBackupsResponse>& listed) {
    if (!listed.ok()) {
      reply(listed);
      return;
    }
    ReplyFromStore(store, reply, [&store, list = *listed](store::Reader& reader, v1::ListBackupsResponse* out) {
      const absl::StatusOr<std::string> cluster_id = backup::ReadClusterId(reader);
      *out = list;
      for (v1::Backup& one : *out->mutable_backups()) {
        if (cluster_id.ok() && !one.has_needs_new_cluster()) {
          one.set_needs_new_cluster(backup::NeedsNewCluster({one.cluster_id(), one.node_uid()},
                                                            {*cluster_id, store.origin().node_uid}));
        }
      }
      return absl::OkStatus();
    });
  };
}

// Calls `then` once the name is checked and this node has the file, if the bucket does.
template <class Response>
void WithLocalFile(const Deps& deps, const std::string& name, const Reply<Response>& reply,
                   std::function<void()> then) {
  if (absl::Status wrong = kinds::CheckSegment("name", name); !wrong.ok()) {
    reply(std::move(wrong));
    return;
  }
  FetchIfMissing(deps, name, [reply, then = std::move(then)](const absl::Status& fetched) {
    if (fetched.ok()) {
      then();
    } else {
      reply(fetched);
    }
  });
}

}  // namespace

void BackupCalls::Handle(const Caller& c, const v1::CreateBackupRequest& r, Reply<v1::CreateBackupResponse> reply) {
  const std::string name =
      r.name().empty() ? backup::DefaultBackupName(deps_.unix_ms(), deps_.config->cluster.node_id) : r.name();
  if (absl::Status wrong = kinds::CheckSegment("name", name); !wrong.ok()) {
    reply(std::move(wrong));
    return;
  }
  Create(c, name, false, std::move(reply));
}

void BackupCalls::Create(const Caller& c, const std::string& name, bool scheduled,
                         Reply<v1::CreateBackupResponse> reply) {
  const config::Storage& storage = deps_.config->storage;
  backup::CreateRequest request{backup::BackupPath(deps_.backup_dir, name)};
  request.collect = [this](backup::RecordWriter& out) {
    ClusterNodes nodes(deps_, own_);
    return backup::CollectRecords(nodes, out);
  };
  request.reserve.min_free_bytes = static_cast<uint64_t>(storage.min_free_bytes);
  if (scheduled) {
    request.reserve.log_max_bytes =
        static_cast<uint64_t>(storage.traffic_max_bytes) + static_cast<uint64_t>(storage.audit_max_bytes);
    request.keep = storage.backup_keep;
  }
  const auto respond = [reply, c, store = deps_.store](v1::Backup backup) {
    store::AuditEntry entry = Audit(c, "create", backup.name(), Numbers(backup));
    v1::CreateBackupResponse response;
    *response.mutable_backup() = std::move(backup);
    AnswerAfter<v1::CreateBackupResponse>(*store, std::move(entry), reply, std::move(response));
  };
  deps_.backups->Create(std::move(request), [=, &deps = deps_](const absl::StatusOr<backup::BackupInfo>& made) {
    if (!made.ok()) {
      reply(Failed(*deps.store, "backup_failed", "making", name, made.status()));
      return;
    }
    v1::Backup backup;
    Fill(name, *made, &backup);
    Tell(*deps.store, !made->contents.lacks.empty(), "backup_created",
         "backup " + name + " was created: " + Numbers(backup) + Lacks(*made));
    CopyToBucket(deps, std::move(backup), scheduled, respond);
  });
}

void BackupCalls::Handle(const Caller& c, const v1::ListBackupsRequest&, Reply<v1::ListBackupsResponse> reply) {
  reply = WithClusterCheck(*deps_.store, std::move(reply));
  // A node that collects the lists of the others calls without an actor, and reads the bucket itself.
  reply = WithOtherNodes(deps_, c, c.actor.empty() ? reply : WithBucket(deps_, reply));
  traffic::Worker::Task task = [reply, dir = deps_.backup_dir](bool run) {
    if (!run) {
      reply(Unavailable("this node is stopping"));
      return;
    }
    const auto files = backup::ListBackups(dir);
    if (!files.ok()) {
      reply(files.status());
      return;
    }
    v1::ListBackupsResponse response;
    for (const backup::BackupFile& file : *files) {
      v1::Backup* out = response.add_backups();
      Fill(file.name, file.info, out);
      out->set_problem(file.problem);
    }
    reply(std::move(response));
  };
  if (!worker_.Post(task)) {
    reply(ResourceExhausted("too many queries are queued; try again"));
  }
}

void BackupCalls::Handle(const Caller& c, const v1::VerifyBackupRequest& r, Reply<v1::VerifyBackupResponse> reply) {
  reply = OrOnOtherNode(deps_, own_, c, r, std::move(reply));
  WithLocalFile(deps_, r.name(), reply, [this, r, reply] { Verify(r, reply); });
}

void BackupCalls::Verify(const v1::VerifyBackupRequest& r, const Reply<v1::VerifyBackupResponse>& reply) {
  deps_.backups->Verify(
      backup::BackupPath(deps_.backup_dir, r.name()),
      [reply, name = r.name(), store = deps_.store](const absl::StatusOr<backup::BackupInfo>& info) {
        if (!info.ok()) {
          reply(Failed(*store, "backup_damaged", "verifying", name, info.status()));
          return;
        }
        v1::VerifyBackupResponse response;
        Fill(name, *info, response.mutable_backup());
        reply(std::move(response));
      });
}

void BackupCalls::Handle(const Caller& c, const v1::DeleteBackupRequest& r, Reply<v1::DeleteBackupResponse> reply) {
  if (absl::Status wrong = kinds::CheckSegment("name", r.name()); !wrong.ok()) {
    reply(std::move(wrong));
    return;
  }
  const auto respond = [reply, c, name = r.name(), store = deps_.store](const absl::Status& gone) {
    if (!gone.ok()) {
      reply(Failed(*store, "backup_delete_failed", "deleting", name, gone));
      return;
    }
    Tell(*store, false, "backup_deleted", "backup " + name + " was deleted by " + c.actor);
    AnswerAfter<v1::DeleteBackupResponse>(*store, Audit(c, "delete", name, ""), reply, v1::DeleteBackupResponse());
  };
  deps_.backups->Delete(backup::BackupPath(deps_.backup_dir, r.name()),
                        [&deps = deps_, name = r.name(), respond](const absl::Status& of_file) {
                          DeleteInBucket(deps, name, of_file, respond);
                        });
}

// Every chunk is audited, because a caller may start at any offset.
void BackupCalls::Handle(const Caller& c, const v1::DownloadBackupRequest& r, Reply<v1::DownloadBackupResponse> reply) {
  reply = OrOnOtherNode(deps_, own_, c, r, std::move(reply));
  WithLocalFile(deps_, r.name(), reply, [this, c, r, reply] { Download(c, r, reply); });
}

void BackupCalls::Download(const Caller& c, const v1::DownloadBackupRequest& r,
                           const Reply<v1::DownloadBackupResponse>& reply) {
  traffic::Worker::Task task = [reply, c, r, dir = deps_.backup_dir, store = deps_.store](bool run) {
    absl::StatusOr<backup::BackupChunk> chunk = Unavailable("this node is stopping");
    if (run) {
      chunk = backup::ReadBackupChunk(backup::BackupPath(dir, r.name()), r.offset());
    }
    if (!chunk.ok()) {
      reply(absl::IsNotFound(chunk.status()) ? NotFound("no backup \"" + r.name() + "\"") : chunk.status());
      return;
    }
    const std::string range = std::to_string(chunk->data.size()) + " bytes at offset " + std::to_string(r.offset());
    v1::DownloadBackupResponse response;
    response.set_data(std::move(chunk->data));
    response.set_size(chunk->size);
    response.set_etag(std::move(chunk->etag));
    AnswerAfter<v1::DownloadBackupResponse>(*store, Audit(c, "download", r.name(), range), reply,
                                            std::move(response));
  };
  if (!worker_.Post(task)) {
    reply(ResourceExhausted("too many admin requests are queued; try again"));
  }
}

void BackupCalls::Handle(const Caller& c, const v1::RestoreBackupRequest& r, Reply<v1::RestoreBackupResponse> reply) {
  if (absl::Status wrong = CheckRestore(deps_, r); !wrong.ok()) {
    reply(std::move(wrong));
    return;
  }
  WithLocalFile(deps_, r.name(), reply, [this, c, r, reply] { Restore(c, r, reply); });
}

void BackupCalls::Restore(const Caller& c, const v1::RestoreBackupRequest& r,
                          const Reply<v1::RestoreBackupResponse>& reply) {
  backup::RestoreRequest request{backup::BackupPath(deps_.backup_dir, r.name()), r.new_cluster(),
                                Audit(c, "restore", r.name(), r.new_cluster() ? "for a new cluster" : "")};
  request.merge_records = [this, path = request.path](const auto& records) -> absl::StatusOr<backup::Added> {
    const config::Storage& storage = deps_.config->storage;
    const crypto::SealKeys keys(storage.encryption_key, storage.encryption_key_previous);
    AURORA_RETURN_IF_ERROR(CheckBackupKey(path, keys, *deps_.store));  // the records are merged before the policy
    ClusterNodes nodes(deps_, own_);
    return backup::RestoreRecords(nodes, records);
  };
  deps_.backups->Restore(std::move(request), [this, c, r, reply, name = r.name(), store = deps_.store,
                                              cluster = deps_.cluster, fresh = r.new_cluster()](
                                                 const absl::StatusOr<backup::RestoreResult>& restored) {
    if (!restored.ok()) {
      reply(Failed(*store, "backup_restore_failed", "restoring", name, restored.status()));
      return;
    }
    Tell(*store, false, "backup_restored",
         "backup " + name + " of " + Of(restored->backup.cluster_id) + " was merged" +
             (fresh ? " for a new cluster" : "") + ": " + std::to_string(restored->rows) + " rows, " +
             std::to_string(restored->changed) + " changed, " + std::to_string(restored->conflicts) +
             " in conflict; newer local values are kept" + Lacks(restored->backup));
    if (cluster != nullptr && !fresh) {
      cluster->Restored();
    }
    v1::RestoreBackupResponse response;
    Fill(name, restored->backup, response.mutable_backup());
    response.set_rows(static_cast<int64_t>(restored->rows));
    response.set_changed(static_cast<int64_t>(restored->changed));
    response.set_conflicts(static_cast<int64_t>(restored->conflicts));
    response.set_usage_requests_added(restored->added.usage_requests);
    response.set_audit_entries_added(restored->added.audit_entries);
    CompareAfterMerge(c, r, std::move(response), reply);
  });
}

void BackupCalls::CompareAfterMerge(const Caller& c, const v1::RestoreBackupRequest& r,
                                    v1::RestoreBackupResponse merged, const Reply<v1::RestoreBackupResponse>& reply) {
  const auto comparison = std::make_shared<BackupComparison>(deps_, c, r);
  const auto response = std::make_shared<v1::RestoreBackupResponse>(std::move(merged));
  const auto done = [=, this](const absl::Status& status) {
    const std::optional<store::Entry>& last = comparison->last();
    if (!status.ok()) {
      reply(WithContext("the backup was merged, and all newer values are kept", status));
    } else if (!last.has_value()) {
      reply(*response);
    } else {
      const v1::ChangeRecord& record = std::static_pointer_cast<ChangeRecorder>(c.journal)->record();
      repricer_.Add(c, record, response->backup().created_at().seconds() * 1000, deps_.unix_ms());
      deps_.budgets->Hurry();
      ReplyMaybeRevoked(deps_.enforcement, *last, r.options(), comparison->revokes(), *response, reply);
    }
  };

  if (const absl::Status read = comparison->Read(backup::BackupPath(deps_.backup_dir, r.name())); !read.ok()) {
    done(read);
  } else if (r.exact()) {
    TransactWrites(deps_, [=](const store::Transaction& tx) { return comparison->Revert(tx, *response); }, done);
  } else {
    deps_.store->Read([=](store::Reader& reader) { return comparison->ListKept(reader, *response); }, done);
  }
}

}  // namespace aurora::admin

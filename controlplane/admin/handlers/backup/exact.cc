#include "controlplane/admin/handlers/backup/exact.h"

#include <algorithm>
#include <ranges>

#include "controlplane/admin/handlers/access/revoking.h"
#include "controlplane/admin/handlers/backup/in_bucket.h"
#include "controlplane/admin/handlers/changes/revival.h"
#include "controlplane/admin/handlers/changes/undo.h"
#include "controlplane/admin/handlers/changes/written_fields.h"
#include "controlplane/admin/handlers/cluster_api.h"
#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/admin/handlers/policy/older_nodes.h"
#include "controlplane/admin/handlers/policy/plan.h"
#include "controlplane/admin/handlers/policy/unreadable_secrets.h"
#include "controlplane/changes/undo/restore.h"
#include "controlplane/changes/undo/summary.h"
#include "controlplane/policy/backup/backup_dir.h"
#include "controlplane/policy/backup/backup_thread.h"
#include "controlplane/policy/kinds/field.h"
#include "controlplane/policy/store/row_codec.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {
namespace {

constexpr int kKeptListedMax = 1000;
constexpr size_t kComparedPageRows = 1000;
constexpr std::string_view kStaysForSecret = "a secret that was replaced or deleted would be in use again";

bool IsOnlyListed(std::string_view kind) {
  return kind == schema::kAdminToken || kind == schema::kPersonBlock;
}

// The other kinds are records of what has happened, such as stored objects and sign-outs.
bool IsComparedKind(std::string_view kind) {
  return schema::IsInFiles(schema::InfoOfKind(kind)) || kind == schema::kWorkflowScope || kind == schema::kApplySet ||
         IsOnlyListed(kind);
}

// Absent: the row is deleted, or this version cannot read it.
std::optional<std::string> ValueInForce(std::string_view kind, const replication::Row& row) {
  return kinds::Find(kinds::All(), kind)->resolve(row).value_or(std::nullopt);
}

std::string ActiveVersionOf(const std::optional<std::string>& scope_value) {
  v1::WorkflowScopeSpec scope;
  scope.ParseFromString(scope_value.value_or(""));
  return scope.active_id();
}

}  // namespace

absl::Status BackupComparison::Read(const std::string& path) {
  replication::RowRef after;
  for (bool more = true; more;) {
    AURORA_ASSIGN_OR_RETURN(const auto page, backup::BackupRows(path, after, kComparedPageRows));
    for (const replication::WireRow& wire : page) {
      after = {wire.kind, wire.id};
      if (IsComparedKind(wire.kind)) {
        store::Entry& entry = backup_[{wire.kind, wire.id}];
        entry.kind = wire.kind;
        entry.id = wire.id;
        AURORA_ASSIGN_OR_RETURN(entry.row, store::DecodeRow(wire.row));
        const kinds::Value value = kinds::Find(kinds::All(), wire.kind)->resolve(entry.row);
        entry.resolved = value.value_or(std::nullopt);
        entry.parked = value.ok() ? std::nullopt : std::optional(value.status().ToString());
      }
    }
    more = page.size() == kComparedPageRows;
  }
  return absl::OkStatus();
}

store::Entry BackupComparison::InBackup(const std::string& kind, const std::string& id) const {
  const auto found = backup_.find({kind, id});
  store::Entry entry = found == backup_.end() ? store::Entry() : found->second;
  entry.kind = kind;
  entry.id = id;
  return entry;
}

std::string BackupComparison::WhyStays(const v1::ChangedRow& row, const store::Entry& then,
                                       const store::Entry& now) const {
  if (IsOnlyListed(row.kind())) {
    return "a restore leaves admin tokens and blocks as they are";
  }
  if (!row.permanent().empty()) {
    return row.permanent();
  }
  if (then.parked.has_value()) {
    return "this version cannot read the value in the backup";
  }

  const replication::Dot any_dot{.origin = {}, .counter = 1};
  const std::optional<replication::Write> write = changes::UndoWrite(row, {now.row, now.resolved}, any_dot);
  if (!write.has_value() || RevivesKey(now, *write, deps_.unix_ms())) {
    return "a key that is disabled or has expired may have leaked; edit the key to let it work again";
  }

  const crypto::SealKeys keys(deps_.config->storage.encryption_key, deps_.config->storage.encryption_key_previous);
  if (!MissingKeyIds(*kinds::Find(kinds::All(), row.kind()), row.before(), keys).empty()) {
    return "its earlier secrets are encrypted with a key that this node does not have";
  }
  if (!request_.restore_secrets() && HasOtherSecret(deps_, then, now)) {
    return std::string(kStaysForSecret);
  }
  return "";
}

std::optional<v1::ChangedRow> BackupComparison::Compare(store::Reader& reader, const store::Entry& now) const {
  const store::Entry then = InBackup(now.kind, now.id);
  // A credential that the backup lacks is as good as absent once it does not work.
  const bool is_credential = now.kind == schema::kAuthKey || now.kind == schema::kAdminToken;
  const bool is_off = is_credential && (now.row.facts.Disabled() || now.row.facts.ended_at.has_value());
  if (then.resolved == now.resolved || (is_off && !then.resolved.has_value())) {
    return std::nullopt;
  }

  v1::ChangedRow row = changes::DescribeRow(now.kind, now.id, {then.row, then.resolved}, {now.row, now.resolved});
  row.clear_disable();  // So it is not lifted.
  if (now.kind == schema::kWorkflowScope) {
    const std::string earlier = ActiveVersionOf(then.resolved);
    const std::string present = ActiveVersionOf(now.resolved);
    if (earlier == present) {
      return std::nullopt;
    }
    row.set_action(earlier.empty() ? "created" : present.empty() ? "deleted" : "changed");
  } else if (then.resolved && now.resolved && schema::IsInFiles(schema::InfoOfKind(now.kind))) {
    // A value that was changed and changed back differs only in its times.
    const auto fields_of = [&](const store::Entry& entry) {
      return WrittenFields(deps_, reader, entry, ShowRow(deps_.entity_kinds, entry.kind, reader, entry).value_or(""));
    };
    for (const std::string& name : DifferingFields(fields_of(then), fields_of(now))) {
      row.add_fields(name);
    }
    if (row.fields().empty() && !HasOtherSecret(deps_, then, now) && !HasOtherSecret(deps_, now, then)) {
      return std::nullopt;
    }
  }
  row.set_permanent(WhyStays(row, then, now));
  return row;
}

absl::StatusOr<std::vector<v1::ChangedRow>> BackupComparison::Differences(store::Reader& reader) const {
  std::vector<v1::ChangedRow> rows;
  for (const std::string_view kind : schema::kKinds) {
    std::string after;
    // The scope of a workflow stands for its versions.
    for (bool more = IsComparedKind(kind) && kind != schema::kWorkflow; more;) {
      AURORA_ASSIGN_OR_RETURN(const auto page, reader.List(kind, after, kComparedPageRows, /*live_only=*/false));
      for (const store::Entry& now : page) {
        after = now.id;
        if (std::optional<v1::ChangedRow> row = Compare(reader, now)) {
          rows.push_back(*std::move(row));
        }
      }
      more = page.size() == kComparedPageRows;
    }
  }
  return rows;
}

absl::Status BackupComparison::ListKept(store::Reader& reader, v1::RestoreBackupResponse& response) const {
  AURORA_ASSIGN_OR_RETURN(std::vector<v1::ChangedRow> rows, Differences(reader));
  std::erase_if(rows, changes::IsBookkeeping);
  const auto is_revertible = [](const v1::ChangedRow& row) { return row.permanent().empty(); };
  std::ranges::stable_partition(rows, is_revertible);

  response.set_kept_count(std::ssize(rows));
  response.set_revertible(std::ranges::count_if(rows, is_revertible));
  response.set_kept_for_secrets(std::ranges::count(rows, kStaysForSecret, &v1::ChangedRow::permanent));
  for (const v1::ChangedRow& row : rows | std::views::take(kKeptListedMax)) {
    v1::ChangedEntity& entity = *response.add_kept();
    entity.set_kind(std::string(changes::ShownKind(row)));
    entity.set_name(row.id());
    entity.set_action(row.action());
    *entity.mutable_fields() = row.fields();
    entity.set_permanent(row.permanent());
  }
  return absl::OkStatus();
}

absl::Status BackupComparison::WriteBack(const store::Transaction& tx, const v1::ChangedRow& row) {
  store::Entry before;
  store::Edit edit = [&](const store::EditContext& context) -> absl::StatusOr<std::optional<replication::Write>> {
    before = context.current;
    return changes::UndoWrite(row, {before.row, before.resolved}, context.dot);
  };
  store::Attribution audit = AuditOf(caller_, "restore");
  audit.detail = "backup " + request_.name();
  AURORA_ASSIGN_OR_RETURN(
      const store::WriteResult result,
      tx.write({row.kind(), row.id(), RequireUpgradedNodes(deps_.cluster, std::move(edit)), audit}));

  revokes_ = revokes_ || (result.changed && Revokes(before, result.entry, deps_.unix_ms()));
  // Urgent rows overtake the others.
  if (result.changed && (!result.entry.row.Urgent() || !last_.has_value() || last_->row.Urgent())) {
    last_ = result.entry;
  }
  return absl::OkStatus();
}

// The version that the scope had in the backup may have been deleted since.
absl::Status BackupComparison::RestoreActiveVersion(const store::Transaction& tx, const v1::ChangedRow& scope) {
  const store::Entry then = InBackup(std::string(schema::kWorkflow), ActiveVersionOf(scope.before()));
  if (!then.resolved.has_value()) {
    return absl::OkStatus();
  }
  AURORA_ASSIGN_OR_RETURN(const store::Entry now, tx.reader.Get(then.kind, then.id));
  return WriteBack(tx, changes::DescribeRow(now.kind, now.id, {then.row, then.resolved}, {now.row, now.resolved}));
}

absl::Status BackupComparison::Revert(const store::Transaction& tx, v1::RestoreBackupResponse& response) {
  AURORA_ASSIGN_OR_RETURN(std::vector<v1::ChangedRow> rows, Differences(tx.reader));
  std::erase_if(rows, [](const v1::ChangedRow& row) { return !row.permanent().empty(); });
  std::ranges::stable_sort(rows, {}, UndoOrder);

  for (const v1::ChangedRow& row : rows) {
    const bool is_entity = !changes::IsBookkeeping(row);
    if (row.kind() == schema::kWorkflowScope) {
      AURORA_RETURN_IF_ERROR(RestoreActiveVersion(tx, row));
    }
    if (is_entity || last_.has_value()) {  // The lists of the owners come last, and only accompany entities.
      AURORA_RETURN_IF_ERROR(WriteBack(tx, row));
    }
    response.set_reverted(response.reverted() + (is_entity ? 1 : 0));
  }
  return ListKept(tx.reader, response);
}

absl::Status BackupComparison::ImitateMerge(const store::Transaction& tx) const {
  for (const store::Entry& then : backup_ | std::views::values) {
    const auto edit = [&then](const store::EditContext& context) -> absl::StatusOr<std::optional<replication::Write>> {
      const std::optional<std::string> value = ValueInForce(then.kind, Merge(context.current.row, then.row));
      if (value == context.current.resolved || IsOnlyListed(then.kind)) {
        return std::nullopt;
      }

      replication::Write write{.spec = value.value_or(""), .deleted = !value.has_value(), .facts = then.row.facts};
      if (v1::AuthKeyResolved key; then.kind == schema::kAuthKey && key.ParseFromString(value.value_or(""))) {
        write.spec = key.spec().SerializeAsString();
      }
      return write;
    };
    AURORA_RETURN_IF_ERROR(tx.write({then.kind, then.id, edit}).status());
  }
  return absl::OkStatus();
}

absl::Status CheckRestore(const Deps& deps, const v1::RestoreBackupRequest& request) {
  AURORA_RETURN_IF_ERROR(kinds::CheckSegment("name", request.name()));
  AURORA_RETURN_IF_ERROR(CheckOptions(request.options()));
  if (request.restore_secrets() && !request.exact()) {
    return InvalidArgument("restore_secrets: needs exact, because a merge keeps all newer values");
  }
  if (request.exact() && deps.cluster != nullptr && deps.cluster->IsLeaf()) {
    return FailedPrecondition(
        "this node is a leaf, and only hubs write policy; restore the backup on a hub, which fetches it from the "
        "bucket, or gets it with `aurora-ctl backup download` and `backup import`");
  }
  return absl::OkStatus();
}

void RehearseRestore(const Deps& deps, const Caller& caller, const v1::RestoreBackupRequest& request,
                     const Reply<AnyResponse>& reply) {
  const absl::Status valid =
      request.exact() ? CheckRestore(deps, request) : InvalidArgument("exact: is required; a merge has no plan");
  if (!valid.ok()) {
    reply(valid);
    return;
  }

  const auto comparison = std::make_shared<BackupComparison>(deps, caller, request);
  const auto response = std::make_shared<v1::RestoreBackupResponse>();
  const auto work = [comparison, response](const store::Transaction& tx) -> absl::Status {
    AURORA_RETURN_IF_ERROR(comparison->ImitateMerge(tx));
    return comparison->Revert(tx, *response);
  };
  const auto done = [response, reply](const absl::Status& status) {
    status.ok() ? reply(AnyResponse(std::make_unique<v1::RestoreBackupResponse>(*response))) : reply(status);
  };

  const std::string path = backup::BackupPath(deps.backup_dir, request.name());
  const auto verified = [=, &deps, name = request.name()](const absl::StatusOr<backup::BackupInfo>& info) {
    if (const absl::Status status = info.ok() ? comparison->Read(path) : info.status(); !status.ok()) {
      reply(absl::IsNotFound(status) ? NotFound("no backup \"" + name + "\"") : status);
      return;
    }
    TransactWrites(deps, work, done);
  };
  FetchIfMissing(deps, request.name(), [=, &deps](const absl::Status& fetched) {
    fetched.ok() ? deps.backups->Verify(path, verified) : reply(fetched);
  });
}

}  // namespace aurora::admin

#include <algorithm>

#include <CLI/CLI.hpp>

#include "shared/protojson/protojson.h"
#include "tools/aurora-ctl/commands/commands.h"
#include "tools/aurora-ctl/flags.h"

namespace aurora::ctl {
namespace {

using Json = nlohmann::ordered_json;

const std::vector<Column> kBackupColumns = {
    {"NAME", "name"},         {"CREATED", "created_at"},  {"BYTES", "bytes"},        {"ROWS", "rows"},
    {"PROBLEM", "problem"},   {"CLUSTER", "cluster_id", true}, {"NODE-UID", "node_uid", true},
    {"SHA-256", "sha256", true}, {"LACKS", "lacks"}, {"NODE", "node_id"}};

// The list shows the backups of all nodes, but a write stays on the node that is called.
int FailBackupWrite(Session& session, const grpc::Status& status) {
  return status.error_code() == grpc::StatusCode::NOT_FOUND
             ? session.Fail(kNotFound,
                            status.error_message() + "; if the list command shows it on another node, add --node")
             : session.Fail(status);
}

// One backup. Its `problem` is shown as a warning.
Json BackupJson(const v1::Backup& backup) {
  Json body = protojson::ToJson(backup);
  body.erase("problem");
  return body;
}

void WarnOfGaps(const Session& session, const v1::Backup& backup) {
  for (const std::string& lack : backup.lacks()) {
    session.err << "aurora-ctl: warning: the backup lacks " << lack << "\n";
  }
  if (!backup.problem().empty()) {
    session.err << "aurora-ctl: warning: " << backup.problem() << "\n";
  }
}

void PrintRestored(const Session& session, const std::string& name, const v1::RestoreBackupResponse& response) {
  Json all = protojson::ToJson(response);
  Json body = {{"name", name},
               {"created_at", all["backup"]["created_at"]},
               {"rows", response.rows()},
               {"changed", response.changed()},
               {"conflicts", response.conflicts()},
               {"reverted", response.reverted()},
               {"kept_count", response.kept_count()},
               {"limit_totals", response.backup().limit_totals()},
               {"usage_requests_added", response.usage_requests_added()},
               {"audit_entries_added", response.audit_entries_added()},
               {"missing_nodes", all["backup"]["missing_nodes"]},
               {"lacks", all["backup"]["lacks"]}};
  if (!PrintsTables(session)) {
    body["revertible"] = response.revertible();
    body["kept"] = all["kept"];
  }
  PrintEntity(session.out, session.format, body);

  if (PrintsTables(session) && !response.kept().empty()) {
    session.out << "\nThese were left as they are, and differ from the backup:\n";
    Print(session.out, session.format, all, all["kept"],
          {{"KIND", "kind"}, {"NAME", "name"}, {"SINCE-THEN", "action"}, {"FIELDS", "fields"}, {"STAYS", "permanent"}});
  }
}

}  // namespace

int BackupCreate(Session& session, const std::string& name) {
  v1::CreateBackupRequest request;
  request.set_name(name);
  v1::CreateBackupResponse response;
  if (const grpc::Status status = session.Call(request, &response); !status.ok()) {
    return session.Fail(status);
  }
  PrintEntity(session.out, session.format, BackupJson(response.backup()));
  WarnOfGaps(session, response.backup());
  return kOk;
}

int BackupList(Session& session) {
  v1::ListBackupsResponse response;
  if (const grpc::Status status = session.List(v1::ListBackupsRequest(), &response); !status.ok()) {
    return session.Fail(status);
  }
  const Json body = protojson::ToJson(response);
  std::vector<Column> columns = kBackupColumns;
  if (std::ranges::any_of(response.backups(), &v1::Backup::has_bucket_url)) {
    columns.push_back({"BUCKET", "bucket_url"});
  }
  Print(session.out, session.format, body, body["backups"], columns);
  if (response.has_warning()) {
    session.err << "aurora-ctl: warning: " << response.warning() << "\n";
  }
  return kOk;
}

int BackupVerify(Session& session, const std::string& name) {
  v1::VerifyBackupRequest request;
  request.set_name(name);
  v1::VerifyBackupResponse response;
  if (const grpc::Status status = session.Call(request, &response); !status.ok()) {
    return session.Fail(status);
  }
  PrintEntity(session.out, session.format, BackupJson(response.backup()));
  WarnOfGaps(session, response.backup());
  return kOk;
}

int BackupDelete(Session& session, const std::string& name) {
  v1::DeleteBackupRequest request;
  request.set_name(name);
  v1::DeleteBackupResponse response;
  if (const grpc::Status status = session.Call(request, &response); !status.ok()) {
    return FailBackupWrite(session, status);
  }
  PrintEntity(session.out, session.format, Json{{"name", name}, {"deleted", true}});
  return kOk;
}

void AddRestoreFlags(CLI::App* command, RestoreFlags& flags) {
  command->add_flag("--new-cluster", flags.new_cluster, "Accept a backup of another cluster that no longer exists");
  CLI::Option* const exact = command->add_flag(
      "--exact", flags.exact, "Also make the policy equal to the backup; revocations, blocks and disabled keys stay");
  command->add_flag("--restore-secrets", flags.restore_secrets, "Also restore secrets that were replaced or deleted")
      ->needs(exact);
  AddWaitFlags(command, flags.write);
  AddPlanFlags(command);
  command->add_flag("-y,--yes")->description("Do not ask before a harmful change");
}

int BackupRestore(Session& session, const std::string& name, const RestoreFlags& flags) {
  if (session.review.requested() && !flags.exact) {
    return session.Fail(kUsage, "--plan and --max-affected need --exact; a merge keeps all newer values");
  }
  v1::RestoreBackupRequest request;
  request.set_name(name);
  request.set_new_cluster(flags.new_cluster);
  request.set_exact(flags.exact);
  request.set_restore_secrets(flags.restore_secrets);
  Apply(flags.write, request.mutable_options());

  session.review.question = "Make the policy equal to the backup?";
  v1::RestoreBackupResponse response;
  const grpc::Status status = flags.exact ? session.Call(request, &response) : session.client->Call(request, &response);
  if (!status.ok()) {
    return FailBackupWrite(session, status);
  }
  if (flags.exact && !response.has_kept_count()) {
    return session.Fail(kConflict, "the node's version does not support --exact, and has only merged the backup");
  }

  PrintRestored(session, name, response);
  WarnOfGaps(session, response.backup());
  if (response.revertible() > 0) {
    session.err << "aurora-ctl: warning: changes since the backup are kept. To make the policy equal to it, repeat the "
                   "command with --exact; --exact --plan shows what that would do\n";
  } else if (flags.exact && response.kept_count() > 0 && !PrintsTables(session)) {
    session.err << "aurora-ctl: warning: some entities still differ from the backup; see the field kept\n";
  }
  if (response.kept_for_secrets() > 0) {
    session.err << "aurora-ctl: warning: entities whose secrets were replaced or deleted are kept. If no earlier "
                   "secret has leaked, repeat the command with --exact --restore-secrets\n";
  }
  return response.has_propagation() ? session.CheckEnforced(response.propagation(), flags.write) : kOk;
}

}  // namespace aurora::ctl

#include "controlplane/main/ops.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <map>
#include <system_error>
#include <utility>

#include <nlohmann/json.hpp>

#include "controlplane/policy/store/store_metrics.h"

namespace aurora::node {
namespace {

// The names of other kinds, such as keys and budgets, may be those of people. `aurora-ctl status` has them.
std::string EntityLabel(const std::string& entity) {
  constexpr std::array<std::string_view, 7> kNamedKinds = {"Alias",     "Capacity", "Error",   "Guardrail",
                                                           "McpServer", "Model",    "Provider"};
  std::string kind = entity.substr(0, entity.find(' '));
  return std::ranges::contains(kNamedKinds, kind) ? entity : kind;
}

double FileBytes(const std::string& path) {
  std::error_code missing;
  const auto size = std::filesystem::file_size(path, missing);
  return missing ? 0.0 : static_cast<double>(size);
}

httpd::Response Health(const std::vector<std::string>& reasons) {
  nlohmann::ordered_json body;
  body["status"] = reasons.empty() ? "ok" : "unavailable";
  body["reasons"] = reasons;
  httpd::Response response;
  response.status = reasons.empty() ? 200 : 503;
  response.content_type = "application/json";
  response.body = body.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace);
  return response;
}

}  // namespace

void NodeMetrics::SetAlarms(std::vector<v1::FailureAlarm> alarms) {
  const std::lock_guard lock(mutex_);
  alarms_ = std::move(alarms);
}

void NodeMetrics::CollectAlarms(metrics::Families& families) const {
  const std::lock_guard lock(mutex_);
  // Without an alarm, one series without labels shows that this node watches.
  std::map<metrics::Labels, double> ratios;
  for (const v1::FailureAlarm& alarm : alarms_.empty() ? std::vector<v1::FailureAlarm>(1) : alarms_) {
    const std::string status = alarm.status() == 0 ? "" : std::to_string(alarm.status());
    const std::string change = alarm.undoable() ? alarm.change_id() : "";  // The alert advises undoing it.
    double& ratio = ratios[{{"entity", EntityLabel(alarm.entity())}, {"status", status}, {"change", change}}];
    ratio = std::max(ratio, alarm.ratio());
  }

  for (const auto& [labels, ratio] : ratios) {
    families.Gauge("aurora_requests_failing_ratio",
                   "Share of the cluster's requests that fail, for each alarm requests_failing; 0 without one.", labels,
                   ratio);
  }
}

void NodeMetrics::CollectInto(metrics::Families& families) const {
  CollectAlarms(families);
  const bool writable = store_.state().state == store::State::kOpen;
  families.Gauge("aurora_db_size_bytes", "Size of aurora.db.", {}, FileBytes(db_path_));
  families.Gauge("aurora_db_wal_size_bytes", "Size of aurora.db's write-ahead log.", {},
                 FileBytes(db_path_ + "-wal"));
  const store::StoreMetrics& m = store_.metrics();
  families.Histogram("aurora_db_query_duration_seconds",
                     "Duration of a read, or a write batch with its fsync, on aurora.db.", {{"op", "write"}},
                     m.write);
  families.Histogram("aurora_db_query_duration_seconds",
                     "Duration of a read, or a write batch with its fsync, on aurora.db.", {{"op", "read"}},
                     m.read);
  families.Histogram("aurora_db_checkpoint_duration_seconds", "Duration of WAL checkpoints of aurora.db.", {},
                     m.checkpoint);
  for (const auto& [op, count] : {std::pair("write", &m.write_errors), {"read", &m.read_errors},
                                  {"open", &m.open_errors}}) {
    families.Counter("aurora_db_errors_total", "Failed operations on aurora.db.", {{"op", op}},
                     static_cast<double>(count->value()));
  }
  families.Counter("aurora_db_busy_total", "Writes that waited too long for the file's lock.", {},
                   static_cast<double>(m.busy.value()));
  families.Gauge("aurora_store_rows", "Policy rows, including tombstones.", {}, static_cast<double>(m.rows.value()));
  families.Gauge("aurora_store_tombstones", "Tombstones of deleted rows.", {},
                 static_cast<double>(m.tombstones.value()));
  families.Gauge("aurora_store_parked", "Rows whose newest value this version cannot read.", {},
                 static_cast<double>(m.parked.value()));
  families.Gauge("aurora_sync_conflicts", "Rows with concurrent values.", {},
                 static_cast<double>(m.conflicts.value()));
  families.Gauge("aurora_store_writable", "1 while the store accepts writes.", {}, writable ? 1 : 0);
  families.Counter("aurora_audit_events_total", "Entries ever written to the audit table.", {},
                   static_cast<double>(audit_events_.load(std::memory_order_relaxed)));
  const backup::BackupStats backups = backups_.stats();
  families.Gauge("aurora_backup_last_success_timestamp_seconds", "Time of the newest backup; 0 if there is none.",
                 {}, static_cast<double>(backups.last_unix_ms) / 1000);
  families.Gauge("aurora_backup_age_seconds", "Age of the newest backup in this node's directory; +Inf without one.",
                 {}, backups.age_seconds);
  families.Gauge("aurora_backup_incomplete", "1 if the newest backup lacks a node or a kind of records.", {},
                 backups.newest_incomplete ? 1 : 0);
  families.Gauge("aurora_backup_interval_seconds", "Time between scheduled backups; 0 if there are none.", {},
                 static_cast<double>(backups.interval.millis()) / 1000);
  families.Gauge("aurora_backup_last_duration_seconds", "Duration of the last backup since startup.", {},
                 backups.last_seconds);
  families.Gauge("aurora_backup_last_size_bytes", "Size of the last backup since startup.", {},
                 static_cast<double>(backups.last_bytes));
  families.Counter("aurora_backup_failures_total", "Failed backups.", {},
                   static_cast<double>(backups.failures));
  families.Counter("aurora_rolepage_rewrites_total",
                   "Role page headers found not to match and rewritten.", {},
                   page_.rewritten().empty() ? 0 : 1);
  families.Gauge("aurora_data_plane_up", "1 while a data plane holds its lock on the role page.",
                 {}, page_.DataPlaneAlive() ? 1 : 0);
}

absl::StatusOr<std::unique_ptr<OpsServer>> OpsServer::Open(uv::Loop& loop, uv::Mailbox& mailbox,
                                                           const config::HostPort& listen,
                                                           Deps deps) {
  std::unique_ptr<OpsServer> ops(new OpsServer(mailbox, std::move(deps)));
  httpd::Server::Options options;
  options.host = listen.host;
  options.port = listen.port;
  auto server = httpd::Server::Open(
      loop, options,
      [self = ops.get()](const httpd::Request& request, const httpd::Responder& responder) {
        self->Handle(request, responder);
      });
  if (!server.ok()) {
    return WithContext("metrics.controlplane_listen " + listen.ToString(), server.status());
  }
  ops->server_ = *std::move(server);
  return ops;
}

void OpsServer::Handle(const httpd::Request& request, const httpd::Responder& responder) {
  if (request.method != http::Method::kGet && request.method != http::Method::kHead) {
    responder.Send(405, "only GET and HEAD are allowed here\n");
  } else if (request.path == "/livez") {
    responder.Send(Health({}));
  } else if (request.path == "/readyz") {
    responder.Send(Health(deps_.reasons()));
  } else if (request.path == "/metrics") {
    Scrape(responder);
  } else {
    responder.Send(404, "available paths are /livez, /readyz and /metrics\n");
  }
}

// Only the store thread may read the audit table. If the store cannot be read, the last number stays.
void OpsServer::Scrape(const httpd::Responder& responder) {
  deps_.store->Read(
      [metrics = deps_.metrics](store::Reader& reader) -> absl::Status {
        AURORA_ASSIGN_OR_RETURN(const std::vector<store::AuditEntry> newest, reader.Audit(0, 1));
        metrics->SetAuditEvents(newest.empty() ? 0 : newest.front().seq);
        return absl::OkStatus();
      },
      [&box = mailbox_, registry = deps_.registry, responder](const absl::Status&) {
        (void)box.Post([registry, responder] {
          httpd::Response response;
          response.content_type = std::string(metrics::Registry::kContentType);
          response.body = registry->Render();
          responder.Send(std::move(response));
        });
      });
}

}  // namespace aurora::node

// The routes of backups.
#include <array>
#include <functional>
#include <limits>
#include <utility>

#include <nlohmann/json.hpp>

#include "controlplane/admin/rest/routes.h"

namespace aurora::admin::rest {
namespace {

using http::Method;
using Json = nlohmann::ordered_json;

// A damaged backup file is the fault of neither the caller nor the store, so it has a status of its own.
httpd::Response FailureOfFile(const Call& call, const absl::Status& status) {
  return absl::IsDataLoss(status)
             ? ErrorResponse({422, "invalid_request_error", "backup_damaged"}, Std(status.message()), "")
             : call.error(status);
}

template <class Request, class Response, class Show>
void RunOnFile(const Call& call, const Request& request, Show show) {
  Serve(*call.handlers, call.caller, request, Reply<Response>([call, show](absl::StatusOr<Response> answer) {
          call.finish(answer.ok() ? show(*answer) : FailureOfFile(call, answer.status()));
        }));
}

void Create(Call call) {
  v1::CreateBackupRequest request;
  if (OptionalBody(call, &request)) {
    RunOnFile<v1::CreateBackupRequest, v1::CreateBackupResponse>(
        call, request, [](const auto& r) { return JsonResponse(201, protojson::ToJson(r.backup())); });
  }
}

void List(Call call) {
  v1::ListBackupsRequest request;
  if (const absl::Status status = ReadQuery(call, &request); !status.ok()) {
    Fail(call, status);
    return;
  }
  RunOnFile<v1::ListBackupsRequest, v1::ListBackupsResponse>(
      call, request, [](const auto& r) { return JsonResponse(200, protojson::ToJson(r)); });
}

void VerifyBackup(Call call) {
  v1::VerifyBackupRequest request;
  request.set_name(call.id);
  RunOnFile<v1::VerifyBackupRequest, v1::VerifyBackupResponse>(
      call, request, [](const auto& r) { return JsonResponse(200, protojson::ToJson(r.backup())); });
}

void Restore(Call call) {
  v1::RestoreBackupRequest request;
  if (!OptionalBody(call, &request)) {
    return;
  }
  if (!request.name().empty() && request.name() != call.id) {
    Fail(call, InvalidArgument("name: differs from the one in the path"));
    return;
  }
  request.set_name(call.id);
  if (const absl::Status status = Options(call, request.mutable_options()); !status.ok()) {
    Fail(call, status);
    return;
  }
  call.error = std::bind_front(FailureOfFile, call);
  Show(call, request);
}

void DownloadChunk(Call call) {
  int64_t offset = 0;
  if (const absl::Status status = Number(call, "offset", std::numeric_limits<int64_t>::max(), &offset); !status.ok()) {
    Fail(call, status);
    return;
  }
  v1::DownloadBackupRequest request;
  request.set_name(call.id);
  request.set_offset(offset);
  Show(call, request);
}

void Delete(Call call) {
  v1::DeleteBackupRequest request;
  request.set_name(call.id);
  RunOnFile<v1::DeleteBackupRequest, v1::DeleteBackupResponse>(
      call, request, [](const auto& r) { return JsonResponse(200, protojson::ToJson(r)); });
}

constexpr std::array kBackupRoutes = {
    Route{Method::kGet, "backups", kPageParameters, List, {"ListBackups"}},
    Route{Method::kPost, "backups", "", Create, {"CreateBackup", kEntity}},
    Route{Method::kDelete, "backups/:name", "", Delete, {"DeleteBackup"}},
    Route{Method::kPost, "backups/:name/verify", "", VerifyBackup, {"VerifyBackup", kEntity}},
    Route{Method::kGet, "backups/:name/download", "offset", DownloadChunk, {"DownloadBackup"}},
    Route{Method::kPost, "backups/:name/restore", "wait timeout_ms", Restore, {"RestoreBackup"}},
};

}  // namespace

std::span<const Route> BackupRoutes() {
  return kBackupRoutes;
}

}  // namespace aurora::admin::rest

#include "dataplane/main/backup_routes.h"

#include <fstream>
#include <optional>
#include <sstream>
#include <utility>

#include "dataplane/limits/driver/claims_codec.h"
#include "shared/config/hostport.h"
#include "shared/log/log.h"

namespace aurora::server {
namespace {

// Empty: the request was rejected.
std::optional<remote::TotalsPage> AcceptTotalsPage(std::string_view bytes, const httpd::Request& request,
                                                   const httpd::Responder& responder) {
  if (!config::IsLoopbackHost(request.peer) || request.method != http::Method::kPost) {
    responder.Send(403, "this is for the control plane of this machine\n");
    return std::nullopt;
  }
  std::optional<remote::Batch> batch = limits::DecodeBatch(bytes);
  if (!batch.has_value() || !batch->totals.has_value()) {
    responder.Send(400, "there is no page of totals\n");
    return std::nullopt;
  }
  return std::move(batch->totals);
}

void ServeTotals(limits::Driver& driver, const httpd::Request& request, const httpd::Responder& responder) {
  const std::optional<remote::TotalsPage> asked = AcceptTotalsPage(request.body, request, responder);
  if (!asked.has_value()) {
    return;
  }
  absl::StatusOr<remote::TotalsPage> page = driver.ReadTotals(asked->cursor);
  if (!page.ok()) {
    responder.Send(503, std::string(Std(page.status().message())) + "\n");
    return;
  }
  remote::Batch batch;
  batch.totals = *std::move(page);
  responder.Send(
      {.status = 200, .content_type = "application/x-protobuf", .headers = {}, .body = limits::EncodeBatch(batch)});
}

}  // namespace

void AddBackupRoutes(const std::string& runtime_dir, limits::Driver& driver, OpsRoutes& routes) {
  routes.Add("/limits/totals", std::bind_front(ServeTotals, std::ref(driver)));
  routes.Add("/limits/restore", [&driver, &routes, path = runtime_dir + "/totals.restore"](
                                    const httpd::Request& request, const httpd::Responder& responder) {
    std::ostringstream bytes;
    bytes << std::ifstream(path, std::ios::binary).rdbuf();
    std::optional<remote::TotalsPage> page = AcceptTotalsPage(bytes.str(), request, responder);
    if (!page.has_value()) {
      return;
    }
    driver.RestoreTotals(std::move(page->rows), [&routes, responder](const absl::Status& status) {
      if (!status.ok()) {
        log::Warn("the limit totals of a backup were not restored", {{"error", status}});
      }
      routes.SendLater(responder, status.ok() ? 200 : 503, "{}");
    });
  });
}

}  // namespace aurora::server

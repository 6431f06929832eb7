#include "dataplane/main/budget_routes.h"

#include <fstream>
#include <sstream>
#include <utility>

#include "shared/config/hostport.h"

namespace aurora::server {
namespace {

bool AcceptBudgetCall(const httpd::Request& request, const httpd::Responder& responder) {
  const bool local = config::IsLoopbackHost(request.peer) && request.method == http::Method::kPost;
  if (!local) {
    responder.Send(403, "this is for the control plane of this machine\n");
  }
  return local;
}

auto BudgetReplyTo(OpsRoutes& routes, const httpd::Responder& responder) {
  return [&routes, responder](const absl::StatusOr<std::string>& result) {
    routes.SendLater(responder, result.ok() ? 200 : 503, result.value_or(std::string(result.status().message())));
  };
}

}  // namespace

void AddBudgetRoutes(const std::string& runtime_dir, const LimitsWiring& wiring, const PublishedSnapshots& snapshots,
                     OpsRoutes& routes) {
  routes.Add("/limits/repricings", [&wiring](const httpd::Request& request, const httpd::Responder& responder) {
    if (AcceptBudgetCall(request, responder)) {
      int64_t count = 0;
      wiring.driver().WithLedger(
          [&count](quota::Keeper& keeper, const quota::Moment& now) { count = quota::Repricings(keeper, now); });
      responder.Send(200, std::to_string(count));
    }
  });
  routes.Add("/limits/confirm", [&wiring, &routes](const httpd::Request& request, const httpd::Responder& responder) {
    if (AcceptBudgetCall(request, responder)) {
      wiring.corrector().ConfirmCounts(BudgetReplyTo(routes, responder));
    }
  });
  // Any local user can reach the port, but only the control plane can write the file.
  routes.Add("/limits/reconcile", [&wiring, &snapshots, &routes, path = runtime_dir + "/budgets.usage"](
                                      const httpd::Request& request, const httpd::Responder& responder) {
    if (!AcceptBudgetCall(request, responder)) {
      return;
    }
    const std::ifstream file(path, std::ios::binary);
    std::shared_ptr<const model::Snapshot> snapshot = snapshots.Latest();
    if (!file.is_open() || snapshot == nullptr) {
      responder.Send(503, "there is no usage report or no policy\n");
      return;
    }
    std::ostringstream usage;
    usage << file.rdbuf();
    wiring.corrector().Reconcile(std::move(snapshot), usage.str(), BudgetReplyTo(routes, responder));
  });
}

}  // namespace aurora::server

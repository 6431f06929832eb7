// Plans: the request of a write, sent to plan/PATH instead of PATH. A node that cannot plan a write lacks its path, so
// it cannot mistake the plan for the write.
#include <array>

#include "controlplane/admin/rest/routes.h"
#include "shared/policyfile/planned_write.h"

namespace aurora::admin::rest {
namespace {

// The face passes the plan of a write to the route of that write. These routes get the rest, and describe plans.
void RejectPlan(Call call) {  // NOLINT(performance-unnecessary-value-param): the type of Route::run
  Fail(call, NotFound("this method and path are not a write of policy, so there is nothing to plan"));
}

constexpr Route PlanRoute(http::Method method) {
  return {method, "plan/*path", "", RejectPlan, {"PlanChange"}};
}

constexpr std::array kPlanRoutes = {PlanRoute(http::Method::kPost), PlanRoute(http::Method::kPut),
                                    PlanRoute(http::Method::kPatch), PlanRoute(http::Method::kDelete)};

}  // namespace

std::span<const Route> PlanRoutes() {
  return kPlanRoutes;
}

bool CanBePlanned(const Route& route) {
  return policyfile::PlanFieldOf(std::string(route.shape.method) + "Request") != nullptr;
}

void ShowPlan(Call call, const AnyMessage& write) {
  call.plans = false;
  Show(call, policyfile::PlanRequestOf(write).value_or(v1::PlanChangeRequest()));
}

}  // namespace aurora::admin::rest

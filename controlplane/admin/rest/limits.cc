// GET limits, with a warning for each member whose usage the budgets may lack.
#include <utility>

#include <nlohmann/json.hpp>

#include "controlplane/admin/rest/routes.h"
#include "shared/policyfile/provisional.h"

namespace aurora::admin::rest {
namespace {

// A team may not list nodes, so this does not go through Serve. It gets only their ids, which its usage reports have
// too.
void ShowWithProvisionalWarnings(const Call& call, nlohmann::ordered_json body) {
  Reply<v1::ListNodesResponse> show =
      [call, body = std::move(body)](const absl::StatusOr<v1::ListNodesResponse>& members) mutable {
        if (members.ok()) {
          for (const std::string& node_id : policyfile::UnconfirmedMembers(*members)) {
            body["warnings"].push_back(policyfile::ProvisionalWarning(node_id));
          }
        }
        call.finish(JsonResponse(200, body));
      };
  HandleHere(*call.handlers, call.caller, v1::ListNodesRequest(), ForAnyResponse(std::move(show)));
}

}  // namespace

void ListLimits(Call call) {  // NOLINT(performance-unnecessary-value-param): the signature of Route::run
  v1::ListLimitsRequest request;
  if (const absl::Status status = ReadQuery(call, &request); !status.ok()) {
    Fail(call, status);
    return;
  }
  Reply<v1::ListLimitsResponse> show = [call](const absl::StatusOr<v1::ListLimitsResponse>& limits) {
    if (!limits.ok()) {
      Fail(call, limits.status());
    } else if (policyfile::HasBudget(*limits)) {
      ShowWithProvisionalWarnings(call, protojson::ToJson(*limits));
    } else {
      call.finish(JsonResponse(200, protojson::ToJson(*limits)));
    }
  };
  Serve(*call.handlers, call.caller, request, std::move(show));
}

}  // namespace aurora::admin::rest

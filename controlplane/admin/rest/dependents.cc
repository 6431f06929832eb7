// GET dependents, and the same entities as a warning in the response to a DELETE.
#include "shared/policyfile/dependents.h"

#include <array>
#include <memory>
#include <utility>

#include <nlohmann/json.hpp>

#include "aurora/v1/rest.pb.h"
#include "controlplane/admin/rest/entity_walk.h"
#include "controlplane/admin/rest/routes.h"
#include "shared/json/parse.h"
#include "shared/policyfile/form.h"

namespace aurora::admin::rest {
namespace {

using Json = nlohmann::ordered_json;

void FindDependents(const Call& call, std::string_view kind, const std::string& name,
                    std::function<void(const absl::Status&, const policyfile::Dependents&)> done) {
  const auto dependents = std::make_shared<policyfile::Dependents>(std::string(kind), name);
  WalkEntities(
      call, dependents->KindsToRead(),
      [dependents](std::string_view of_kind, const Json& entities) {
        for (const Json& entity : entities) {
          dependents->Add(of_kind, entity);
        }
        return absl::OkStatus();
      },
      [dependents, done = std::move(done)](const absl::Status& status) { done(status, *dependents); },
      [dependents](const v1::AuthKey& key) { return dependents->MayInclude(key); });
}

void ListDependents(Call call) {
  const auto kinds = policyfile::KindsInFiles({call.query["kind"]});
  if (!kinds.ok() || call.query["name"].empty()) {
    Fail(call, kinds.ok() ? InvalidArgument("name: is required") : kinds.status());
    return;
  }
  FindDependents(call, kinds->front(), call.query["name"],
                 [call](const absl::Status& status, const policyfile::Dependents& dependents) {
                   v1::ListDependentsResponse list;
                   for (const policyfile::Dependent& one : dependents.List()) {
                     v1::DependentEntity& entity = *list.add_dependents();
                     entity.set_kind(one.kind);
                     entity.set_name(one.name);
                     entity.set_field(one.field);
                   }
                   call.finish(status.ok() ? JsonResponse(200, protojson::ToJson(list)) : call.error(status));
                 });
}

httpd::Response WithWarning(httpd::Response response, const std::string& warning) {
  Json body = ParseOrderedJson(response.body);
  if (response.status != 200 || warning.empty() || !body.is_object()) {
    return response;
  }
  body["warnings"] = Json::array({warning});
  return JsonResponse(response.status, body);
}

constexpr std::string_view kDependentsOperation =
    R"({"operationId": "ListDependents", "responses": {"200": {"content": {
  "application/json": {"schema": {"required": ["dependents"], "properties": {"dependents": {"type": "array", "items": {
    "type": "object", "required": ["kind", "name", "field"],
    "properties": {"kind": {"type": "string"}, "name": {"type": "string"}, "field": {"type": "string"}}}}}}}}}}})";

constexpr std::array kDependentRoutes = {
    Route{http::Method::kGet, "dependents", "kind name", ListDependents, {"", {}, kDependentsOperation}}};

}  // namespace

// A failed search does not prevent the delete, which reports its own errors.
void DeleteWithDependents(const Route& route, const Call& call) {
  FindDependents(call, EntityKindOf(route), call.id,
                 [run = route.run, call](const absl::Status&, const policyfile::Dependents& dependents) {
                   Call warned = call;
                   warned.finish = [finish = call.finish, warning = dependents.Warning()](httpd::Response response) {
                     finish(WithWarning(std::move(response), warning));
                   };
                   run(std::move(warned));
                 });
}

std::span<const Route> DependentRoutes() {
  return kDependentRoutes;
}

}  // namespace aurora::admin::rest

// GET export: the policy as a file that `apply` takes, without secrets.
#include <array>
#include <memory>
#include <utility>

#include <nlohmann/json.hpp>

#include "absl/strings/str_split.h"
#include "controlplane/admin/rest/entity_walk.h"
#include "controlplane/admin/rest/routes.h"
#include "shared/policyfile/form.h"
#include "shared/policyfile/yaml.h"

namespace aurora::admin::rest {
namespace {

using Json = nlohmann::ordered_json;

// Appends the entities of a page. `entities`: as the API shows them.
absl::Status AppendDocuments(std::string_view kind, const Json& entities, std::string& text) {
  Json documents = Json::array();
  for (const Json& entity : entities) {
    AURORA_ASSIGN_OR_RETURN(const auto document, policyfile::DocumentOf(std::string(kind), entity));
    if (document.has_value()) {
      documents.push_back(policyfile::ToJson(*document));
    }
  }
  if (!documents.empty()) {
    text += (text.empty() ? "" : "---\n") + policyfile::FileOf(documents);
  }
  return absl::OkStatus();
}

httpd::Response PolicyFileResponse(std::string text) {
  httpd::Response response;
  response.status = 200;
  response.content_type = "application/yaml";
  response.headers.emplace_back("Content-Disposition", "attachment; filename=\"aurora-policy.yaml\"");
  response.body = std::move(text);
  return response;
}

void ExportPolicy(Call call) {
  std::vector<std::string> typed;
  if (const auto kind = call.query.find("kind"); kind != call.query.end()) {
    typed = absl::StrSplit(kind->second, ',');
  }
  auto kinds = policyfile::KindsInFiles(typed);
  if (!kinds.ok()) {
    Fail(call, kinds.status());
    return;
  }
  const auto text = std::make_shared<std::string>();
  WalkEntities(
      call, *std::move(kinds),
      [text](std::string_view kind, const Json& entities) { return AppendDocuments(kind, entities, *text); },
      [call, text](const absl::Status& status) {
        call.finish(status.ok() ? PolicyFileResponse(std::move(*text)) : call.error(status));
      });
}

constexpr std::string_view kExportOperation = R"({"operationId": "ExportPolicy", "responses": {"200": {"content": {
  "application/json": null, "application/yaml": {}}}}})";

constexpr std::array kExportRoutes = {
    Route{http::Method::kGet, "export", "kind", ExportPolicy, {"", {}, kExportOperation}}};

}  // namespace

std::span<const Route> ExportRoutes() {
  return kExportRoutes;
}

}  // namespace aurora::admin::rest

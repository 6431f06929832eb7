// GET export: the policy as a file that `apply` takes, without secrets. It is read page by page, so that writes get
// their turn meanwhile.
#include <array>
#include <memory>
#include <utility>

#include <nlohmann/json.hpp>

#include "absl/strings/str_split.h"
#include "controlplane/admin/rest/routes.h"
#include "shared/policyfile/form.h"
#include "shared/policyfile/yaml.h"
#include "shared/schema/kinds.h"

namespace aurora::admin::rest {
namespace {

using Json = nlohmann::ordered_json;

constexpr int kExportPage = 200;

struct Export {
  Call call;
  std::vector<std::string_view> kinds;
  size_t at = 0;
  std::string text;
};
using Running = std::shared_ptr<Export>;

void ReadKind(const Running& job);

// Appends the entities of a page. `entities`: as the API shows them.
absl::Status Append(const Running& job, const Json& entities) {
  Json documents = Json::array();
  for (const Json& entity : entities) {
    AURORA_ASSIGN_OR_RETURN(const auto document, policyfile::DocumentOf(std::string(job->kinds[job->at]), entity));
    if (document.has_value()) {
      documents.push_back(policyfile::ToJson(*document));
    }
  }
  if (!documents.empty()) {
    job->text += (job->text.empty() ? "" : "---\n") + policyfile::FileOf(documents);
  }
  return absl::OkStatus();
}

// `entities`: turns the answer into an array.
template <class Request, class Response, class Entities>
void ReadPage(const Running& job, Request request, Entities entities) {
  request.set_page_size(kExportPage);
  Serve(*job->call.handlers, job->call.caller, request,
        Reply<Response>([job, request, entities](absl::StatusOr<Response> page) mutable {
          const absl::Status status = page.ok() ? Append(job, entities(*page)) : page.status();
          if (!status.ok()) {
            Fail(job->call, status);
          } else if (!page->next_page_token().empty()) {
            request.set_page_token(page->next_page_token());
            ReadPage<Request, Response>(job, std::move(request), entities);
          } else {
            ++job->at;
            ReadKind(job);
          }
        }));
}

// For kinds with calls of their own. `list`: the member with the entities.
template <class Request, class Response>
void ReadOwn(const Running& job, const char* list) {
  ReadPage<Request, Response>(job, Request(), [list](const Response& page) { return protojson::ToJson(page)[list]; });
}

void ReadShared(const Running& job) {
  v1::ListEntitiesRequest request;
  request.set_kind(std::string(job->kinds[job->at]));
  ReadPage<v1::ListEntitiesRequest, v1::ListEntitiesResponse>(job, request, [](const v1::ListEntitiesResponse& page) {
    Json out = Json::array();
    for (const std::string& entity : page.entities()) {
      out.push_back(Json::parse(entity, nullptr, false));
    }
    return out;
  });
}

void Finish(const Running& job) {
  httpd::Response response;
  response.status = 200;
  response.content_type = "application/yaml";
  response.headers.emplace_back("Content-Disposition", "attachment; filename=\"aurora-policy.yaml\"");
  response.body = std::move(job->text);
  job->call.finish(std::move(response));
}

void ReadKind(const Running& job) {
  if (job->at == job->kinds.size()) {
    Finish(job);
    return;
  }
  const std::string_view kind = job->kinds[job->at];
  if (kind == schema::kProvider) {
    ReadOwn<v1::ListProvidersRequest, v1::ListProvidersResponse>(job, "providers");
  } else if (kind == schema::kModel) {
    ReadOwn<v1::ListModelsRequest, v1::ListModelsResponse>(job, "models");
  } else if (kind == schema::kAlias) {
    ReadOwn<v1::ListAliasesRequest, v1::ListAliasesResponse>(job, "aliases");
  } else if (kind == schema::kAuthKey) {
    ReadOwn<v1::ListAuthKeysRequest, v1::ListAuthKeysResponse>(job, "auth_keys");
  } else if (kind == schema::kModelOverride) {
    ReadOwn<v1::ListModelOverridesRequest, v1::ListModelOverridesResponse>(job, "model_overrides");
  } else {
    ReadShared(job);
  }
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
  const auto job = std::make_shared<Export>();
  job->call = std::move(call);
  job->kinds = *std::move(kinds);
  ReadKind(job);
}

constexpr std::array kExportRoutes = {Route{http::Method::kGet, "export", "kind", ExportPolicy}};

}  // namespace

std::span<const Route> ExportRoutes() {
  return kExportRoutes;
}

}  // namespace aurora::admin::rest

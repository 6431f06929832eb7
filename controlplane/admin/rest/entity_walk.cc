#include "controlplane/admin/rest/entity_walk.h"

#include <memory>
#include <utility>

#include <nlohmann/json.hpp>

#include "controlplane/admin/rest/routes.h"
#include "shared/json/parse.h"
#include "shared/policyfile/form.h"
#include "shared/protojson/zeros.h"
#include "shared/schema/kinds.h"

namespace aurora::admin::rest {
namespace {

using Json = nlohmann::ordered_json;

constexpr int kWalkPage = 200;

struct EntityWalk {
  Handlers* handlers;
  Caller caller;
  std::vector<std::string_view> kinds;
  PageVisitor visit;
  std::function<void(const absl::Status&)> done;
  KeyFilter is_wanted;
  size_t at = 0;
};
using Running = std::shared_ptr<EntityWalk>;

void ReadKind(const Running& job);

// `entities`: turns the response into an array.
template <class Request, class Response, class Entities>
void ReadPage(const Running& job, Request request, const Entities& entities) {
  request.set_page_size(kWalkPage);
  Serve(*job->handlers, job->caller, request,
        Reply<Response>([job, request, entities](absl::StatusOr<Response> page) mutable {
          const absl::Status status = page.ok() ? job->visit(job->kinds[job->at], entities(*page)) : page.status();
          if (!status.ok()) {
            job->done(status);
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

void ReadKeys(const Running& job) {
  using Response = v1::ListAuthKeysResponse;
  ReadPage<v1::ListAuthKeysRequest, Response>(job, {}, [is_wanted = job->is_wanted](const Response& page) {
    Json out = Json::array();
    for (const v1::AuthKey& key : page.auth_keys()) {
      if (is_wanted == nullptr || is_wanted(key)) {
        out.push_back(protojson::ToJson(key));
      }
    }
    return out;
  });
}

void ReadShared(const Running& job) {
  v1::ListEntitiesRequest request;
  request.set_kind(std::string(job->kinds[job->at]));
  const auto* const type = policyfile::TypeOfKind(request.kind());
  using Response = v1::ListEntitiesResponse;
  ReadPage<v1::ListEntitiesRequest, Response>(job, request, [type](const Response& page) {
    Json out = Json::array();
    for (const std::string& entity : page.entities()) {
      out.push_back(ParseOrderedJson(entity));
      if (!page.explicit_zero()) {  // This is a leaf, and its hub is of version 0.6.0.
        protojson::ZerosToNull(*type, out.back());
      }
    }
    return out;
  });
}

void ReadKind(const Running& job) {
  if (job->at == job->kinds.size()) {
    job->done(absl::OkStatus());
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
    ReadKeys(job);
  } else if (kind == schema::kModelOverride) {
    ReadOwn<v1::ListModelOverridesRequest, v1::ListModelOverridesResponse>(job, "model_overrides");
  } else {
    ReadShared(job);
  }
}

}  // namespace

void WalkEntities(const Call& call, std::vector<std::string_view> kinds, PageVisitor visit,
                  std::function<void(const absl::Status&)> done, KeyFilter is_wanted) {
  Caller caller = call.caller;
  caller.if_match.clear();
  caller.if_none_match.clear();
  ReadKind(std::make_shared<EntityWalk>(EntityWalk{call.handlers, std::move(caller), std::move(kinds), std::move(visit),
                                                   std::move(done), std::move(is_wanted)}));
}

}  // namespace aurora::admin::rest

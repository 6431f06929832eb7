// The routes of the kinds that share their calls, generated from the table of kinds.
#include <utility>

#include <nlohmann/json.hpp>

#include "controlplane/admin/rest/routes.h"
#include "controlplane/policy/kinds/kind.h"
#include "shared/json/parse.h"
#include "shared/schema/kinds.h"

namespace aurora::admin::rest {
namespace {

using http::Method;
using Json = nlohmann::ordered_json;

// `text` comes from a handler, so it is valid JSON.
Json EntityOf(const std::string& text) {
  return ParseOrderedJson(text);
}

template <class Response>
Json Written(const Response& answer) {
  Json body = EntityOf(answer.entity());
  if constexpr (requires { answer.warnings(); }) {
    if (!answer.warnings().empty()) {
      body["warnings"] = std::vector<std::string>(answer.warnings().begin(), answer.warnings().end());
    }
  }
  body["propagation"] = protojson::ToJson(answer.propagation());
  return body;
}

void ListEntities(Call call) {
  v1::ListEntitiesRequest request;
  request.set_kind(std::string(call.kind->name));
  if (const absl::Status status = ReadQuery(call, &request); !status.ok()) {
    Fail(call, status);
    return;
  }
  using Response = v1::ListEntitiesResponse;
  Run<v1::ListEntitiesRequest, Response>(call, request, [&kind = *call.kind](const Response& r) {
    Json rows = Json::array();
    for (const std::string& entity : r.entities()) {
      rows.push_back(EntityOf(entity));
    }
    Json body;
    body[std::string(kind.list)] = std::move(rows);
    if (kind.writes == kinds::Writes::kOnce) {
      body["in_force"] = std::vector<std::string>(r.in_force().begin(), r.in_force().end());
    }
    body["next_page_token"] = r.next_page_token();
    if (r.has_total()) {
      body["total"] = r.total();
    }
    return JsonResponse(200, body);
  });
}

void GetEntity(Call call) {
  v1::GetEntityRequest request;
  request.set_kind(std::string(call.kind->name));
  request.set_name(call.id);
  using Response = v1::GetEntityResponse;
  Run<v1::GetEntityRequest, Response>(
      call, request,
      [](const Response& r) { return WithEntityTag(JsonResponse(200, EntityOf(r.entity())), r.entity()); });
}

void PutEntity(Call call) {
  v1::PutEntityRequest request;
  request.set_kind(std::string(call.kind->name));
  request.set_name(call.id);
  request.set_entity(call.body);
  if (const absl::Status status = Options(call, request.mutable_options()); !status.ok()) {
    Fail(call, status);
    return;
  }
  using Response = v1::PutEntityResponse;
  Run<v1::PutEntityRequest, Response>(
      call, request,
      [](const Response& r) { return WithEntityTag(JsonResponse(r.created() ? 201 : 200, Written(r)), r.entity()); });
}

// The node would report an entity that exists as a failed condition, which the client has not sent.
void CreateEntity(Call call) {
  const bool has_condition = !call.caller.if_match.empty() || !call.caller.if_none_match.empty();
  if (has_condition || call.kind->writes == kinds::Writes::kOnce) {
    PutEntity(std::move(call));
    return;
  }

  call.caller.if_none_match = "*";
  call.error = [error = std::move(call.error)](const absl::Status& status) {
    constexpr std::string_view kCondition = "If-None-Match: ";
    const std::string_view message = Std(status.message());
    const size_t at = absl::IsAborted(status) ? message.find(kCondition) : std::string_view::npos;
    if (at == std::string_view::npos) {
      return error(status);
    }
    return error(AlreadyExists(std::string(message.substr(at + kCondition.size())) + "; replace it with PUT"));
  };
  PutEntity(std::move(call));
}

// A request that names a row and says whether to wait for the other members.
template <class Request>
bool NameEntity(const Call& call, Request* request) {
  request->set_kind(std::string(call.kind->name));
  request->set_name(call.id);
  const absl::Status status = Options(call, request->mutable_options());
  if (!status.ok()) {
    Fail(call, status);
  }
  return status.ok();
}

void DeactivateEntity(Call call) {
  using Response = v1::DeactivateEntityResponse;
  v1::DeactivateEntityRequest request;
  if (NameEntity(call, &request)) {
    Run<v1::DeactivateEntityRequest, Response>(
        call, request, [](const Response& r) { return JsonResponse(200, Written(r)); });
  }
}

void DeleteEntity(Call call) {
  using Response = v1::DeleteEntityResponse;
  v1::DeleteEntityRequest request;
  if (const absl::Status status = ReadQuery(call, &request); !status.ok()) {
    Fail(call, status);
  } else if (NameEntity(call, &request)) {
    Run<v1::DeleteEntityRequest, Response>(
        call, request, [](const Response& r) { return JsonResponse(200, protojson::ToJson(r)); });
  }
}

}  // namespace

EntityRoutes::EntityRoutes(std::span<const kinds::Kind> kinds) {
  for (const kinds::Kind& kind : kinds) {
    if (kind.prototype != nullptr) {
      Add(kind);
    }
  }
}

void EntityRoutes::Add(const kinds::Kind& kind) {
  const std::string_view all = patterns_.emplace_back(kind.rest);
  const bool versioned = kind.writes == kinds::Writes::kVersions;
  const std::string_view one = patterns_.emplace_back(std::string(kind.rest) + (versioned ? "/*id" : "/*name"));
  const std::string_view of_list = kind.name == schema::kTeam ? kPageAndMetadataParameters : kPageParameters;
  routes_.push_back({Method::kGet, all, of_list, ListEntities, {"ListEntities"}, &kind});
  routes_.push_back({Method::kPost, all, kWriteParameters, CreateEntity, {"PutEntity", kWritten}, &kind});
  if (versioned) {
    const std::string_view deactivate = patterns_.emplace_back(std::string(one) + "/deactivate");
    routes_.push_back(
        {Method::kPost, deactivate, kWriteParameters, DeactivateEntity, {"DeactivateEntity", kWritten}, &kind});
  }
  routes_.push_back({Method::kGet, one, "", GetEntity, {"GetEntity", kEntity}, &kind});
  routes_.push_back({Method::kPut, one, kWriteParameters, PutEntity, {"PutEntity", kWritten}, &kind});
  const std::string_view of_delete = kind.name == schema::kTeam
                                         ? patterns_.emplace_back(std::string(kWriteParameters) + " disable_keys")
                                         : kWriteParameters;
  routes_.push_back({Method::kDelete, one, of_delete, DeleteEntity, {"DeleteEntity"}, &kind});
}

}  // namespace aurora::admin::rest

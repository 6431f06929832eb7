// The table of the admin REST API: which call belongs to each method and path. All decisions are made in Handlers.
#include "controlplane/admin/rest/routes.h"

#include <algorithm>
#include <array>
#include <optional>
#include <type_traits>
#include <utility>
#include <vector>

#include <google/protobuf/descriptor.h>
#include <nlohmann/json.hpp>

#include "controlplane/admin/handlers/entities_impl.h"
#include "shared/base/utf8.h"
#include "shared/fields/fields.h"
#include "shared/fields/propagation.h"
#include "shared/protojson/zeros.h"
#include "shared/schema/kinds.h"

namespace aurora::admin::rest {
namespace {

using http::Method;
using Json = nlohmann::ordered_json;

// ---- What comes in ----

// Takes a field from the path. The body may repeat it but not contradict it.
template <class Entity>
absl::Status SetFromPath(const char* name, const std::string& value, Entity* entity) {
  const google::protobuf::FieldDescriptor* field = Entity::descriptor()->FindFieldByName(name);
  const std::string given = entity->GetReflection()->GetString(*entity, field);
  if (!given.empty() && given != value) {
    return InvalidArgument(std::string(name) + ": differs from the one in the path");
  }
  entity->GetReflection()->SetString(entity, field, value);
  return absl::OkStatus();
}

// Reads the body as an entity that the path names. Returns the fields that the body contains.
template <class Entity>
absl::StatusOr<std::vector<std::string>> Body(const Call& call, const char* id_field,
                                              Entity* entity) {
  AURORA_ASSIGN_OR_RETURN(std::vector<std::string> fields, protojson::FromWrittenText(call.body, entity));
  if (id_field == nullptr) {
    return fields;
  }
  std::erase(fields, id_field);
  if constexpr (std::is_same_v<Entity, v1::Model>) {
    // The path of a model is "provider/id"; the id may contain further slashes.
    const size_t slash = call.id.find('/');
    if (slash == std::string::npos) {
      return InvalidArgument("id: the path must be models/PROVIDER/ID");
    }
    AURORA_RETURN_IF_ERROR(SetFromPath("provider", call.id.substr(0, slash), entity));
    AURORA_RETURN_IF_ERROR(SetFromPath(id_field, call.id.substr(slash + 1), entity));
  } else {
    AURORA_RETURN_IF_ERROR(SetFromPath(id_field, call.id, entity));
  }
  return fields;
}

absl::Status ReadParameter(const Call& call, const std::string& name, const std::string& value,
                           google::protobuf::Message* message) {
  using Field = google::protobuf::FieldDescriptor;
  const Field* const field = message->GetDescriptor()->FindFieldByName(name);
  const google::protobuf::Reflection& reflection = *message->GetReflection();
  if (field == nullptr) {
    return absl::OkStatus();
  }
  if (field->type() == Field::TYPE_STRING) {
    if (!IsUtf8(value)) {
      return InvalidArgument(name + ": is not UTF-8");
    }
    reflection.SetString(message, field, value);
  } else if (field->type() == Field::TYPE_BOOL) {
    if (!value.empty() && value != "true" && value != "false") {
      return InvalidArgument(name + ": \"" + value.substr(0, 60) + "\" is not allowed; want true or false");
    }
    reflection.SetBool(message, field, value == "true");
  } else if (field->type() == Field::TYPE_INT32) {
    int64_t number = 0;
    AURORA_RETURN_IF_ERROR(Number(call, name, 1000, &number));
    reflection.SetInt32(message, field, static_cast<int32_t>(number));
  } else if (field->type() == Field::TYPE_INT64) {
    int64_t number = 0;
    AURORA_RETURN_IF_ERROR(Number(call, name, INT64_MAX, &number));
    reflection.SetInt64(message, field, number);
  } else if (field->type() == Field::TYPE_DOUBLE) {
    double number = 0;
    if (!absl::SimpleAtod(value, &number)) {
      return InvalidArgument(name + ": \"" + value.substr(0, 60) + "\" is not allowed; want a number such as 0.25");
    }
    reflection.SetDouble(message, field, number);
  } else if (field->message_type() == google::protobuf::Timestamp::descriptor()) {
    return Time(call, name, static_cast<google::protobuf::Timestamp*>(reflection.MutableMessage(message, field)));
  }
  return absl::OkStatus();
}

// ---- What goes out ----

// Shows one entity of the response message.
template <class Request, class Response, auto entity>
void ShowEntity(const Call& call, const Request& request) {
  Run<Request, Response>(call, request, [](const Response& answer) {
    const auto& shown = (answer.*entity)();
    return WithEntityTag(JsonResponse(200, protojson::ToJson(shown)), protojson::ToJsonText(shown));
  });
}

// ---- The shapes of calls ----

template <class Request>
void Plain(Call call) {
  Show(call, Request());
}

// `set_id`: the request's setter for the field that names the entity.
template <class Request, class Response, auto entity>
void Get(Call call) {
  Request request;
  if constexpr (requires { request.set_id(call.id); }) {
    request.set_id(call.id);
  } else if constexpr (requires { request.set_name(call.id); }) {
    request.set_name(call.id);
  } else {
    request.set_selector(call.id);
  }
  ShowEntity<Request, Response, entity>(call, request);
}

template <class Request>
absl::Status NameWrite(const Call& call, Request* request) {
  if constexpr (requires { request->set_id(call.id); }) {
    request->set_id(call.id);
  } else if constexpr (requires { request->set_name(call.id); }) {
    request->set_name(call.id);
  } else {
    request->set_selector(call.id);
  }
  return Options(call, request->mutable_options());
}

template <class Request>
void Delete(Call call) {
  Request request;
  if (const absl::Status status = NameWrite(call, &request); !status.ok()) {
    Fail(call, status);
    return;
  }
  Show(call, request);
}

template <class Request, class Response, auto in, auto out, const char* id_field>
void Put(Call call) {
  Request request;
  absl::Status status = Options(call, request.mutable_options());
  const absl::StatusOr<std::vector<std::string>> fields = Body(call, id_field, (request.*in)());
  if (status.ok()) {
    status = fields.status();
  }
  if constexpr (requires { request.set_keep_credentials(true); }) {
    request.set_keep_credentials(fields.ok() &&
                                 std::find(fields->begin(), fields->end(), "credentials") == fields->end());
  }
  if (!status.ok()) {
    Fail(call, status);
    return;
  }
  Write<Request, Response, out>(call, request);
}

constexpr char kId[] = "id";
constexpr char kName[] = "name";
constexpr char kSelector[] = "selector";

// ---- Keys ----

void CreateKey(Call call) {
  v1::CreateAuthKeyRequest request;
  absl::Status status = Options(call, request.mutable_options());
  if (status.ok()) {
    status = Body(call, nullptr, request.mutable_auth_key()).status();
  }
  if (!status.ok()) {
    Fail(call, status);
    return;
  }
  Write<v1::CreateAuthKeyRequest, v1::CreateAuthKeyResponse, &v1::CreateAuthKeyResponse::auth_key>(
      call, request);
}

void UpdateKey(const Call& call, std::optional<std::vector<std::string>> all) {
  v1::UpdateAuthKeyRequest request;
  absl::Status status = Options(call, request.mutable_options());
  absl::StatusOr<std::vector<std::string>> fields = Body(call, kId, request.mutable_auth_key());
  if (status.ok()) {
    status = fields.status();
  }
  if (!status.ok()) {
    Fail(call, status);
    return;
  }
  for (std::string& field : all.has_value() ? *all : *fields) {
    request.add_update_fields(std::move(field));
  }
  Write<v1::UpdateAuthKeyRequest, v1::UpdateAuthKeyResponse, &v1::UpdateAuthKeyResponse::auth_key>(
      call, request);
}

// A client may send back a key as it has read it. Fields that only the server sets are ignored there.
void PutKey(Call call) {
  UpdateKey(call, fields::SettableFields(schema::kAuthKey));
}

void PatchKey(Call call) {
  UpdateKey(call, std::nullopt);
}

void DeactivateKey(Call call) {
  v1::DeactivateAuthKeyRequest request;
  if (const absl::Status status = NameWrite(call, &request); !status.ok()) {
    Fail(call, status);
    return;
  }
  Write<v1::DeactivateAuthKeyRequest, v1::DeactivateAuthKeyResponse,
        &v1::DeactivateAuthKeyResponse::auth_key>(call, request);
}

void RotateKey(Call call) {
  v1::RotateAuthKeyRequest request;
  absl::Status status;
  if (!call.body.empty()) {
    const auto fields = protojson::FromJsonText(call.body, &request);
    status = fields.status();
    for (size_t i = 0; status.ok() && i < fields->size(); ++i) {
      if ((*fields)[i] != "overlap_seconds" && (*fields)[i] != "replaces") {
        status = InvalidArgument((*fields)[i] + ": not a field of this body; it takes overlap_seconds and replaces");
      }
    }
  }
  if (status.ok()) {
    status = NameWrite(call, &request);
  }
  if (!status.ok()) {
    Fail(call, status);
    return;
  }
  Write<v1::RotateAuthKeyRequest, v1::RotateAuthKeyResponse, &v1::RotateAuthKeyResponse::auth_key>(
      call, request);
}

// ---- The cluster ----

void RemoveNode(Call call) {
  v1::RemoveNodeRequest request;
  request.set_node_id(call.id);
  Show(call, request);
}

template <class Request>
void RevokeById(Call call) {
  Request request;
  request.set_id(call.id);
  Show(call, request);
}

// The body is the request; an empty body is an empty request.
template <class Request>
void Ask(Call call) {
  if (Request request; OptionalBody(call, &request)) {
    Show(call, request);
  }
}

template <class Request>
void AskNode(Call call) {
  Request request;
  request.set_node_id(call.id);
  Show(call, request);
}

void CordonNode(Call call) {
  if (v1::CordonNodeRequest request; OptionalBody(call, &request)) {
    request.set_node_id(call.id);
    Show(call, request);
  }
}

// ---- The table ----

constexpr std::string_view kPage = kPageParameters;
constexpr std::string_view kWrite = kWriteParameters;
constexpr auto kSignOutPerson = Delete<v1::SignOutPersonRequest>;

template <class Kind>
struct Entity;

#define AURORA_ENTITY(Kind, Plural, field, id_field)                                               \
  template <>                                                                                      \
  struct Entity<v1::Kind> {                                                                        \
    static constexpr auto kList = Query<v1::List##Plural##Request>;                                \
    static constexpr auto kGet =                                                                   \
        Get<v1::Get##Kind##Request, v1::Get##Kind##Response, &v1::Get##Kind##Response::field>;     \
    static constexpr auto kPut =                                                                   \
        Put<v1::Put##Kind##Request, v1::Put##Kind##Response,                                       \
            &v1::Put##Kind##Request::mutable_##field, &v1::Put##Kind##Response::field, id_field>;  \
    static constexpr auto kDelete = Delete<v1::Delete##Kind##Request>;                             \
  };
AURORA_ENTITY(Provider, Providers, provider, kName)
AURORA_ENTITY(Model, Models, model, kId)
AURORA_ENTITY(Alias, Aliases, alias, kName)
AURORA_ENTITY(ModelOverride, ModelOverrides, model_override, kSelector)
#undef AURORA_ENTITY

void ProviderStatus(Call call) {
  v1::GetProviderStatusRequest request;
  const auto is_set = [&call](const char* name) { return call.query.contains(name) && call.query.at(name) == "true"; };
  request.set_models(is_set("models"));
  request.set_cluster(is_set("cluster"));
  request.set_by_node(is_set("by_node"));
  Show(call, request);
}

void TestProvider(Call call) {
  v1::TestProviderRequest request;
  request.set_name(call.id);
  Show(call, request);
}

void TestWebhook(Call call) {
  v1::TestWebhookRequest request;
  request.set_name(call.id);
  Show(call, request);
}

void ListMcpTools(Call call) {
  v1::ListMcpToolsRequest request;
  request.set_server(call.id);
  if (const absl::Status status = ReadQuery(call, &request); !status.ok()) {
    Fail(call, status);
    return;
  }
  Show(call, request);
}

// Seals the stored credentials with the encryption key of now, and changes nothing else.
void ResealProvider(Call call) {
  v1::PutProviderRequest request;
  request.mutable_provider()->set_name(call.id);
  request.set_reseal_only(true);
  if (const absl::Status status = Options(call, request.mutable_options()); !status.ok()) {
    Fail(call, status);
    return;
  }
  Write<v1::PutProviderRequest, v1::PutProviderResponse, &v1::PutProviderResponse::provider>(call, request);
}

constexpr auto kListKeys = Query<v1::ListAuthKeysRequest>;
constexpr auto kGetKey =
    Get<v1::GetAuthKeyRequest, v1::GetAuthKeyResponse, &v1::GetAuthKeyResponse::auth_key>;
constexpr auto kDeleteKey = Delete<v1::DeleteAuthKeyRequest>;

constexpr std::string_view kPatchKey = R"({"operationId": "PatchAuthKey"})";
constexpr std::string_view kReseal =
    R"({"operationId": "ReencryptProvider", "requestBody": null, "responses": {"201": null}})";

// The first route that matches is used, so "providers/status" stands before "providers/:name".
constexpr std::array kRoutes = {
    Route{Method::kGet,
          "cluster/status",
          "",
          ShowOrOff<v1::GetClusterStatusRequest, v1::GetClusterStatusResponse>,
          {"GetClusterStatus", kResponseOrOff}},
    Route{Method::kGet, "cluster/nodes", kPage, Query<v1::ListNodesRequest>, {"ListNodes"}},
    Route{Method::kDelete, "cluster/nodes/:node_id", "", RemoveNode, {"RemoveNode"}},
    Route{Method::kPost, "cluster/nodes/:node_id/drain", "", AskNode<v1::DrainNodeRequest>, {"DrainNode"}},
    Route{Method::kPost, "cluster/nodes/:node_id/undrain", "", AskNode<v1::UndrainNodeRequest>, {"UndrainNode"}},
    Route{Method::kPost, "cluster/nodes/:node_id/cordon", "", CordonNode, {"CordonNode"}},
    Route{Method::kPost, "cluster/nodes/:node_id/uncordon", "", AskNode<v1::UncordonNodeRequest>, {"UncordonNode"}},
    Route{Method::kPost, "cluster/contact", "", Ask<v1::ContactNodeRequest>, {"ContactNode"}},
    Route{Method::kGet, "cluster/members-keys", kPage, Query<v1::ListMembersKeysRequest>, {"ListMembersKeys"}},
    Route{
        Method::kDelete, "cluster/members-keys/:id", "", RevokeById<v1::RevokeMembersKeyRequest>, {"RevokeMembersKey"}},
    Route{Method::kGet, "cluster/invitations", kPage, Query<v1::ListInvitationsRequest>, {"ListInvitations"}},
    Route{Method::kPost, "cluster/invitations", "", Ask<v1::CreateInvitationRequest>, {"CreateInvitation"}},
    Route{
        Method::kDelete, "cluster/invitations/:id", "", RevokeById<v1::RevokeInvitationRequest>, {"RevokeInvitation"}},
    Route{Method::kGet,
          "failover/status",
          "",
          ShowOrOff<v1::GetFailoverStatusRequest, v1::GetFailoverStatusResponse>,
          {"GetFailoverStatus", kResponseOrOff}},
    Route{Method::kPost, "failover/transfer", "", Ask<v1::TransferLeadershipRequest>, {"TransferLeadership"}},
    Route{Method::kPost, "failover/region", "", Ask<v1::SwitchRegionRequest>, {"SwitchRegion"}},
    Route{Method::kPost, "voters/add", "", Ask<v1::AddVotersRequest>, {"AddVoters"}},
    Route{Method::kPost, "voters/remove", "", Ask<v1::RemoveVotersRequest>, {"RemoveVoters"}},
    Route{Method::kPost, "voters/unsafe-recover", "", Ask<v1::UnsafeRecoverRequest>, {"UnsafeRecover"}},
    Route{Method::kGet, "node/status", "with_cluster", Query<v1::GetNodeStatusRequest>, {"GetNodeStatus"}},
    Route{Method::kGet, "config", "", Plain<v1::GetEffectiveConfigRequest>, {"GetEffectiveConfig"}},
    // Before the routes of the kind itself (entities.cc).
    Route{Method::kGet, "guardrails/types", "", Plain<v1::ListGuardrailTypesRequest>, {"ListGuardrailTypes"}},

    Route{Method::kGet, "auth-keys", kPageAndMetadataParameters, kListKeys, {"ListAuthKeys"}},
    Route{Method::kPost, "auth-keys/find", "", Ask<v1::FindAuthKeyRequest>, {"FindAuthKey"}},
    Route{Method::kPost, "auth-keys", kWrite, CreateKey, {"CreateAuthKey", kWritten}},
    Route{Method::kPost, "auth-keys/:id/deactivate", kWrite, DeactivateKey, {"DeactivateAuthKey", kWritten}},
    Route{Method::kPost, "auth-keys/:id/rotate", kWrite, RotateKey, {"RotateAuthKey", kWritten}},
    Route{Method::kGet, "auth-keys/:id", "", kGetKey, {"GetAuthKey", kEntity}},
    Route{Method::kPut, "auth-keys/:id", kWrite, PutKey, {"UpdateAuthKey", kWritten}},
    Route{Method::kPatch, "auth-keys/:id", kWrite, PatchKey, {"UpdateAuthKey", kWritten, kPatchKey}},
    Route{Method::kDelete, "auth-keys/:id", kWrite, kDeleteKey, {"DeleteAuthKey"}},

    Route{Method::kGet, "providers", kPage, Entity<v1::Provider>::kList, {"ListProviders"}},
    Route{Method::kGet, "providers/status", "models cluster by_node", ProviderStatus, {"GetProviderStatus"}},
    Route{Method::kPost, "providers/:name/test", "", TestProvider, {"TestProvider"}},
    Route{Method::kPost, "providers/:name/reseal", kWrite, ResealProvider, {"PutProvider", kWritten, kReseal}},
    Route{Method::kDelete, "people/*name/sessions", kWrite, kSignOutPerson, {"SignOutPerson"}},
    Route{Method::kPost, "webhooks/:name/test", "", TestWebhook, {"TestWebhook"}},
    Route{Method::kGet, "mcp-tools", "search", ListMcpTools, {"ListMcpTools"}},
    Route{Method::kGet, "mcp-servers/:name/tools", "search", ListMcpTools, {"ListMcpTools"}},
    Route{Method::kGet, "exchanges", "", Plain<v1::ListExchangesRequest>, {"ListExchanges"}},
    Route{Method::kPost, "explain", "", Ask<v1::ExplainRequest>, {"Explain"}},
    Route{
        Method::kGet, "limits", "auth_key person people page_size page_token search sort", ListLimits, {"ListLimits"}},
    Route{Method::kPost, "usage/reprice", "", Ask<v1::RepriceUsageRequest>, {"RepriceUsage"}},
    Route{Method::kGet, "providers/:name", "", Entity<v1::Provider>::kGet, {"GetProvider", kEntity}},
    Route{Method::kPut, "providers/:name", kWrite, Entity<v1::Provider>::kPut, {"PutProvider", kWritten}},
    Route{Method::kDelete, "providers/:name", kWrite, Entity<v1::Provider>::kDelete, {"DeleteProvider"}},

    Route{Method::kGet, "served-models", kPage, Query<v1::ListServedModelsRequest>, {"ListServedModels"}},
    // Model ids and selectors contain '/'. It may be encoded or not.
    Route{Method::kGet, "models", kPage, Entity<v1::Model>::kList, {"ListModels"}},
    Route{Method::kGet, "models/*id", "", Entity<v1::Model>::kGet, {"GetModel", kEntity}},
    Route{Method::kPut, "models/*id", kWrite, Entity<v1::Model>::kPut, {"PutModel", kWritten}},
    Route{Method::kDelete, "models/*id", kWrite, Entity<v1::Model>::kDelete, {"DeleteModel"}},

    Route{Method::kGet, "aliases", kPage, Entity<v1::Alias>::kList, {"ListAliases"}},
    Route{Method::kGet, "aliases/*name", "", Entity<v1::Alias>::kGet, {"GetAlias", kEntity}},
    Route{Method::kPut, "aliases/*name", kWrite, Entity<v1::Alias>::kPut, {"PutAlias", kWritten}},
    Route{Method::kDelete, "aliases/*name", kWrite, Entity<v1::Alias>::kDelete, {"DeleteAlias"}},

    Route{Method::kGet, "model-overrides", kPage, Entity<v1::ModelOverride>::kList, {"ListModelOverrides"}},
    Route{
        Method::kGet, "model-overrides/*selector", "", Entity<v1::ModelOverride>::kGet, {"GetModelOverride", kEntity}},
    Route{Method::kPut,
          "model-overrides/*selector",
          kWrite,
          Entity<v1::ModelOverride>::kPut,
          {"PutModelOverride", kWritten}},
    Route{Method::kDelete,
          "model-overrides/*selector",
          kWrite,
          Entity<v1::ModelOverride>::kDelete,
          {"DeleteModelOverride"}},
};

}  // namespace

absl::Status Number(const Call& call, const std::string& name, int64_t most, int64_t* out) {
  const auto found = call.query.find(name);
  if (found == call.query.end()) {
    return absl::OkStatus();
  }
  if (!absl::SimpleAtoi(Absl(found->second), out) || *out < 0 || *out > most) {
    return InvalidArgument(name + ": must be a whole number from 0 to " + std::to_string(most));
  }
  return absl::OkStatus();
}

void RunAny(const Call& call, const AnyMessage& request, std::function<httpd::Response(const AnyResponse&)> show) {
  if (call.plans) {
    ShowPlan(call, request);
    return;
  }
  ServeAny(*call.handlers, call.caller, request,
           [call, show = std::move(show)](const absl::StatusOr<AnyResponse>& response) {
             const std::string change_id = response.ok() ? fields::TakeChangeId(**response) : "";
             httpd::Response shown = response.ok() ? show(*response) : call.error(response.status());
             if (!change_id.empty()) {
               shown.headers.emplace_back("Aurora-Change", change_id);
             }
             call.finish(std::move(shown));
           });
}

void Show(const Call& call, const AnyMessage& request) {
  RunAny(call, request, [](const AnyResponse& response) { return JsonResponse(200, protojson::ToJson(*response)); });
}

absl::Status ReadQuery(const Call& call, google::protobuf::Message* request) {
  const google::protobuf::FieldDescriptor* const filter = request->GetDescriptor()->FindFieldByName("filter");
  for (const auto& [name, value] : call.query) {
    const bool own = request->GetDescriptor()->FindFieldByName(name) != nullptr || filter == nullptr;
    AURORA_RETURN_IF_ERROR(
        ReadParameter(call, name, value, own ? request : request->GetReflection()->MutableMessage(request, filter)));
  }
  return absl::OkStatus();
}

std::vector<std::span<const Route>> Tables(const EntityRoutes& kinds) {
  return {Routes(),       LogRoutes(),   BackupRoutes(),       SyncRoutes(),      ApplyRoutes(),     ExportRoutes(),
          ImportRoutes(), TokenRoutes(), AuditRoutes(),        GossipKeyRoutes(), DependentRoutes(), ChangeRoutes(),
          PeopleRoutes(), PlanRoutes(),  SettingsFileRoutes(), ObjectRoutes(),    EditRoutes(),      OverviewRoutes(),
          kinds.routes()};
}

std::span<const Route> Routes() {
  return kRoutes;
}

}  // namespace aurora::admin::rest

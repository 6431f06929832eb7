// Commands for providers, models, aliases and overrides. They differ only in names, so each kind is a class of traits.
// tools/aurora-ctl/commands/shared.cc has the kinds that share their calls.
#include <algorithm>
#include <sstream>

#include "absl/strings/str_replace.h"
#include "shared/base/status.h"
#include "shared/config/value.h"
#include "shared/fields/fields.h"
#include "shared/policyfile/documents.h"
#include "shared/policyfile/form.h"
#include "shared/protojson/protojson.h"
#include "shared/schema/kinds.h"
#include "tools/aurora-ctl/apply.h"
#include "tools/aurora-ctl/commands/commands.h"
#include "tools/aurora-ctl/kinds.h"

namespace aurora::ctl {
namespace {

using Json = nlohmann::ordered_json;

// NOLINTBEGIN: one macro for all four kinds keeps them the same, and the generated names require a macro.
#define TRAITS(Kind, Plural, list_field, entity_field, id_setter)                \
  struct Kind##Traits {                                                          \
    using Entity = v1::Kind;                                                     \
    using ListRequest = v1::List##Plural##Request;                               \
    using ListResponse = v1::List##Plural##Response;                             \
    using GetRequest = v1::Get##Kind##Request;                                   \
    using GetResponse = v1::Get##Kind##Response;                                 \
    using DeleteRequest = v1::Delete##Kind##Request;                             \
    using DeleteResponse = v1::Delete##Kind##Response;                           \
    static constexpr std::string_view kListName = #list_field;                   \
    static const auto& Rows(const ListResponse& r) { return r.list_field(); }    \
    static const Entity& Get(const GetResponse& r) { return r.entity_field(); }  \
    template <class R>                                                           \
    static void SetId(R& r, const std::string& id) {                             \
      r.set_##id_setter(id);                                                     \
    }                                                                            \
  }
TRAITS(Provider, Providers, providers, provider, name);
TRAITS(Model, Models, models, model, id);
TRAITS(Alias, Aliases, aliases, alias, name);
TRAITS(ModelOverride, ModelOverrides, model_overrides, model_override, selector);
#undef TRAITS
// NOLINTEND

struct AuthKeyTraits {
  using ListRequest = v1::ListAuthKeysRequest;
  using ListResponse = v1::ListAuthKeysResponse;
  static const auto& Rows(const ListResponse& r) { return r.auth_keys(); }
};

template <class T, class EachRow>
grpc::Status ForEach(Session& session, const EachRow& each) {
  typename T::ListResponse all;
  grpc::Status status = session.List(typename T::ListRequest(), &all);
  for (const auto& row : T::Rows(all)) {
    each(row);
  }
  return status;
}

template <class T>
int List(Session& session, const std::string& kind) {
  auto rows = Json::array();
  const grpc::Status status =
      ForEach<T>(session, [&](const typename T::Entity& row) { rows.push_back(protojson::ToJson(row)); });
  if (!status.ok()) {
    return session.Fail(status);
  }
  Json body;
  body[std::string(T::kListName)] = rows;
  const std::span<const Column> columns = CommandsOf(kind).columns;
  Print(session.out, session.format, body, rows, {columns.begin(), columns.end()});
  return kOk;
}

template <class T>
int GetOne(Session& session, const std::string& id) {
  typename T::GetRequest request;
  T::SetId(request, id);
  typename T::GetResponse response;
  if (const grpc::Status status = session.Call(request, &response); !status.ok()) {
    return session.Fail(status);
  }
  PrintEntity(session.out, session.format, protojson::ToJson(T::Get(response)));
  return kOk;
}

template <class T>
int DeleteOne(Session& session, const std::string& id, const WriteFlags& write) {
  typename T::DeleteRequest request;
  T::SetId(request, id);
  Apply(write, request.mutable_options());
  typename T::DeleteResponse response;
  if (const grpc::Status status = session.Call(request, &response); !status.ok()) {
    return session.Fail(status);
  }
  return session.PrintWrite(nullptr, response.propagation(), write);
}

}  // namespace

grpc::Status EachEntity(Session& session, const std::string& kind, const std::function<void(const Json&)>& each,
                        const std::function<bool(const v1::AuthKey&)>& is_wanted) {
  const auto as_json = [&each](const google::protobuf::Message& row) { each(protojson::ToJson(row)); };
  const auto if_wanted = [&](const v1::AuthKey& key) {
    if (is_wanted == nullptr || is_wanted(key)) {
      as_json(key);
    }
  };
  return IsShared(kind)       ? SharedEach(session, kind, each)
         : kind == "Provider" ? ForEach<ProviderTraits>(session, as_json)
         : kind == "Model"    ? ForEach<ModelTraits>(session, as_json)
         : kind == "Alias"    ? ForEach<AliasTraits>(session, as_json)
         : kind == "AuthKey"  ? ForEach<AuthKeyTraits>(session, if_wanted)
                              : ForEach<ModelOverrideTraits>(session, as_json);
}

int EntityList(Session& session, const std::string& kind) {
  if (IsShared(kind)) {
    return SharedList(session, kind);
  }
  return kind == "Provider" ? List<ProviderTraits>(session, kind)
         : kind == "Model"  ? List<ModelTraits>(session, kind)
         : kind == "Alias"  ? List<AliasTraits>(session, kind)
                            : List<ModelOverrideTraits>(session, kind);
}

int EntityGet(Session& session, const std::string& kind, const std::string& id) {
  if (IsShared(kind)) {
    return SharedGet(session, kind, id);
  }
  return kind == "Provider" ? GetOne<ProviderTraits>(session, id)
         : kind == "Model"  ? GetOne<ModelTraits>(session, id)
         : kind == "Alias"  ? GetOne<AliasTraits>(session, id)
                            : GetOne<ModelOverrideTraits>(session, id);
}

int PrintEntityTag(Session& session, const std::function<int(Session&)>& get) {
  std::ostringstream unused;
  Session quiet{session.in, unused, session.err, session.environment, session.format, std::move(session.client)};
  const int code = get(quiet);
  const auto tag = quiet.client->told().find("etag");
  if (code != kOk || tag == quiet.client->told().end()) {
    return code != kOk ? code : session.Fail(kConflict, "the node's version does not support --etag; upgrade it");
  }
  session.out << absl::StrReplaceAll(tag->second, {{"\"", ""}}) << "\n";
  return kOk;
}

int EntityDelete(Session& session, const std::string& kind, const std::string& id,
                 const WriteFlags& write) {
  if (IsShared(kind)) {
    return SharedDelete(session, kind, id, write);
  }
  return kind == "Provider" ? DeleteOne<ProviderTraits>(session, id, write)
         : kind == "Model"  ? DeleteOne<ModelTraits>(session, id, write)
         : kind == "Alias"  ? DeleteOne<AliasTraits>(session, id, write)
                            : DeleteOne<ModelOverrideTraits>(session, id, write);
}

int ModelsList(Session& session, const std::string& which) {
  if (which == "stored" || (which.empty() && session.format != Format::kTable && session.format != Format::kWide)) {
    return List<ModelTraits>(session, "Model");
  }
  v1::ListServedModelsResponse response;
  if (const grpc::Status status = session.List(v1::ListServedModelsRequest(), &response); !status.ok()) {
    if (!which.empty() || status.error_code() == grpc::StatusCode::INVALID_ARGUMENT) {
      return session.Fail(status);
    }
    const int code = List<ModelTraits>(session, "Model");
    return code == kOk ? session.Fail(kOk, "warning: only stored models are shown: " + status.error_message()) : code;
  }
  const Json body = protojson::ToJson(response);
  const bool estimates = std::ranges::count(response.models(), "estimate", &v1::ServedModel::cost_source) > 0;
  Print(session.out, session.format, body, body["models"],
        {{"PROVIDER", "provider"},
         {"MODEL", "model"},
         {"SOURCE", "source"},
         {"INPUT-USD/MTOK", "input_per_mtok"},
         {"OUTPUT-USD/MTOK", "output_per_mtok"},
         {"HEALTH", "health"},
         {"ALIASES", "aliases"},
         {"CONTEXT", "context_window", true},
         {"PRICE-FROM", "cost_source", /*wide=*/!estimates},
         {"ATTEMPTS", "attempts", true},
         {"FAILED", "failed_attempts", true}});
  return kOk;
}

namespace {

void PrintPoolServers(Session& session, const Json& providers) {
  Json rows = Json::array();
  for (const Json& provider : providers) {
    for (Json server : provider.value("servers", Json::array())) {
      server["provider"] = provider.value("name", "");
      rows.push_back(std::move(server));
    }
  }
  if (!rows.empty()) {
    session.out << "\n";
    Print(session.out, session.format, rows, rows,
          {{"POOL", "provider"},
           {"SERVER", "address"},
           {"STATE", "state"},
           {"RUNNING", "running_requests"},
           {"FIRST-TOKEN-MS", "first_token_ms"},
           {"SEEN-BY", "nodes"}});
  }
}

}  // namespace

int ProvidersStatus(Session& session) {
  static const std::vector<Column> kColumns = {{"NAME", "name"},
                                               {"SOURCE", "source"},
                                               {"ENABLED", "enabled"},
                                               {"CIRCUIT", "circuit"},
                                               {"ANSWERS-MS", "answers_after_ms"},
                                               {"FAILING", "failing_models"},
                                               {"CREDENTIALS", "credentials"},
                                               {"KEYS", "keys", true},
                                               {"MODELS", "discovered_models"},
                                               {"LISTED", "discovered_at"},
                                               {"PROBLEM", "discovery_error"},
                                               {"HEALTH", "health"},
                                               {"ATTEMPTS", "attempts"},
                                               {"FAILED", "failed_attempts"}};
  v1::GetProviderStatusRequest request;
  request.set_cluster(session.client->node().empty());
  v1::GetProviderStatusResponse response;
  const grpc::Status status = session.Call(request, &response);
  if (!status.ok()) {
    return session.Fail(status);
  }
  const Json body = protojson::ToJson(response);
  Json rows = body["providers"];
  for (Json& row : rows) {
    for (Json& key : row["keys"]) {
      key.erase("failure");  // The lines below the table describe it.
    }
  }
  Print(session.out, session.format, body, rows, kColumns);
  if (session.format == Format::kTable || session.format == Format::kWide) {
    PrintPoolServers(session, rows);
    session.out.flush();
    for (const v1::ProviderStatus& provider : response.providers()) {
      for (const std::string& problem : provider.problems()) {
        session.err << Cell(provider.name() + ": " + problem) << "\n";
      }
    }
  }
  return kOk;
}

int ProvidersTest(Session& session, const std::string& name) {
  v1::TestProviderRequest request;
  request.set_name(name);
  v1::TestProviderResponse response;
  if (const grpc::Status status = session.Call(request, &response); !status.ok()) {
    return session.Fail(status);
  }
  const Json body = protojson::ToJson(response);
  Print(session.out, session.format, body, body["keys"],
        {{"KEY", "id"}, {"MODELS", "models"}, {"TOOK-MS", "took_ms"}, {"PROBLEM", "problem"}});
  const bool works = std::all_of(response.keys().begin(), response.keys().end(),
                                 [](const v1::TestedKey& key) { return key.problem().empty() || key.untested(); });
  return works ? kOk : kError;
}

int WebhooksTest(Session& session, const std::string& name) {
  v1::TestWebhookRequest request;
  request.set_name(name);
  v1::TestWebhookResponse response;
  if (const grpc::Status status = session.Call(request, &response); !status.ok()) {
    return session.Fail(status);
  }
  const Json body = protojson::ToJson(response);
  Print(session.out, session.format, body, Json::array({body}),
        {{"DELIVERED", "delivered"}, {"STATUS", "status"}, {"TOOK-MS", "took_ms"}, {"ERROR", "error"}});
  return response.delivered() ? kOk : kError;
}

namespace {

// A put that keeps a secret encrypts it with the present key. Adds a row for each entity.
grpc::Status ResealSharedKinds(Session& session, const WriteFlags& write, Json& rows) {
  for (const schema::KindNames& names : schema::kShared) {
    const std::string kind(names.kind);
    std::vector<Json> entities;
    grpc::Status status = std::ranges::none_of(fields::FindKind(kind)->fields, &fields::FieldRule::has_secret)
                              ? grpc::Status::OK
                              : EachEntity(session, kind, [&](const Json& entity) { entities.push_back(entity); });
    std::erase_if(entities, [&kind](const Json& entity) {
      return kind == schema::kGuardrail && entity.value(Json::json_pointer("/config/headers"), Json()).empty();
    });
    for (size_t i = 0; status.ok() && i < entities.size(); ++i) {
      v1::PutEntityRequest request;
      request.set_kind(kind);
      request.set_entity(entities[i].dump());
      Apply(write, request.mutable_options());
      v1::PutEntityResponse response;
      status = session.Call(request, &response);
      rows.push_back({{"name", kind + "/" + response.name()},
                      {"result", response.changed() ? "resealed" : "unchanged"}});
    }
    if (!status.ok()) {
      return status;
    }
  }
  return grpc::Status::OK;
}

}  // namespace

int ProvidersReseal(Session& session, const WriteFlags& write) {
  session.review.done = true;  // No request depends on how a secret is encrypted.
  std::vector<std::string> stored;
  const grpc::Status listed = ForEach<ProviderTraits>(session, [&](const v1::Provider& p) {
    if (p.source() != "environment") {
      stored.push_back(p.name());
    }
  });
  if (!listed.ok()) {
    return session.Fail(listed);
  }
  auto rows = Json::array();
  int code = kOk;
  for (const std::string& name : stored) {
    v1::PutProviderRequest request;
    request.mutable_provider()->set_name(name);
    // the node does it in one step, so that a concurrent change by somebody else is kept
    request.set_reseal_only(true);
    Apply(write, request.mutable_options());
    v1::PutProviderResponse response;
    const grpc::Status status = session.Call(request, &response);
    if (status.error_code() == grpc::StatusCode::NOT_FOUND) {
      continue;  // the provider was deleted meanwhile
    }
    if (!status.ok()) {
      session.err << "aurora-ctl: Provider " << name << " was not re-encrypted\n";
      code = session.Fail(status);
      break;
    }
    Json row;
    row["name"] = name;
    row["result"] = response.changed() ? "resealed" : "unchanged";
    rows.push_back(std::move(row));
    code = session.CheckEnforced(response.propagation(), write) == kOk ? code : kPartial;
  }
  if (const grpc::Status status = ResealSharedKinds(session, write, rows); !status.ok()) {
    return session.Fail(status);
  }
  Json body;
  body["providers"] = rows;
  Print(session.out, session.format, body, rows, {{"NAME", "name"}, {"RESULT", "result"}});
  return code;
}

}  // namespace aurora::ctl

// Commands for the kinds that share their calls. Their entities are JSON here and in the protocol, so a new kind works
// at once.
#include "shared/base/status.h"
#include "shared/json/parse.h"
#include "shared/policyfile/form.h"
#include "shared/protojson/zeros.h"
#include "shared/schema/kinds.h"
#include "tools/aurora-ctl/apply.h"
#include "tools/aurora-ctl/commands/commands.h"
#include "tools/aurora-ctl/kinds.h"

namespace aurora::ctl {
namespace {

using Json = nlohmann::ordered_json;

Json Parsed(const std::string& entity) {
  Json json = ParseOrderedJson(entity);
  return json.is_object() ? json : Json::object();
}

}  // namespace

bool IsShared(const std::string& kind) {
  return schema::HasSharedCalls(schema::InfoOfKind(kind));
}

grpc::Status SharedEach(Session& session, const std::string& kind, const std::function<void(const Json&)>& each) {
  v1::ListEntitiesRequest request;
  request.set_kind(kind);
  request.set_metadata(session.list.metadata);
  v1::ListEntitiesResponse all;
  grpc::Status status = session.List(request, &all);
  for (const std::string& entity : all.entities()) {
    Json parsed = Parsed(entity);
    if (!all.explicit_zero()) {
      protojson::ZerosToNull(*policyfile::TypeOfKind(kind), parsed);
    }
    each(parsed);
  }
  return status;
}

int SharedList(Session& session, const std::string& kind) {
  auto rows = Json::array();
  const grpc::Status status = SharedEach(session, kind, [&](const Json& row) { rows.push_back(row); });
  if (!status.ok()) {
    return session.Fail(status);
  }
  Json body;
  body[std::string(schema::InfoOfKind(kind).names.list)] = rows;
  const std::span<const Column> columns = CommandsOf(kind).columns;
  Print(session.out, session.format, body, rows, {columns.begin(), columns.end()});
  return kOk;
}

int SharedGet(Session& session, const std::string& kind, const std::string& id) {
  const absl::StatusOr<std::string> name = StoredName(session, kind, id);
  if (!name.ok()) {
    return session.Fail(kUsage, Std(name.status().message()));
  }
  v1::GetEntityRequest request;
  request.set_kind(kind);
  request.set_name(*name);
  v1::GetEntityResponse response;
  if (const grpc::Status status = session.Call(request, &response); !status.ok()) {
    return session.Fail(status);
  }
  PrintEntity(session.out, session.format, Parsed(response.entity()));
  return kOk;
}

int SharedDelete(Session& session, const std::string& kind, const std::string& id, const WriteFlags& write) {
  const absl::StatusOr<std::string> name = StoredName(session, kind, id);
  if (!name.ok()) {
    return session.Fail(kUsage, Std(name.status().message()));
  }
  v1::DeleteEntityRequest request;
  request.set_kind(kind);
  request.set_name(*name);
  request.set_disable_keys(write.disable_keys);
  Apply(write, request.mutable_options());
  v1::DeleteEntityResponse response;
  if (const grpc::Status status = session.Call(request, &response); !status.ok()) {
    return session.Fail(status);
  }
  return session.PrintWrite(Json::object(), response.propagation(), write);
}

int WorkflowDeactivate(Session& session, const std::string& id, const WriteFlags& write) {
  v1::DeactivateEntityRequest request;
  request.set_kind(std::string(schema::kWorkflow));
  request.set_name(id);
  Apply(write, request.mutable_options());
  v1::DeactivateEntityResponse response;
  if (const grpc::Status status = session.Call(request, &response); !status.ok()) {
    return session.Fail(status);
  }
  return session.PrintWrite(Parsed(response.entity()), response.propagation(), write, true);
}

}  // namespace aurora::ctl

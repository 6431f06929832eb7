// GET settings-file: the entities that the `policy` of a settings file describes, so that the dashboard can mark them.
#include <array>
#include <memory>
#include <utility>

#include <nlohmann/json.hpp>

#include "aurora/v1/rest.pb.h"
#include "controlplane/admin/handlers/access/team.h"
#include "controlplane/admin/rest/routes.h"
#include "shared/schema/kinds.h"
#include "shared/schema/settings_owner.h"

namespace aurora::admin::rest {
namespace {

absl::Status ReadFileEntities(const Caller& caller, store::Reader& reader, v1::ListSettingsFileEntitiesResponse& list) {
  const absl::StatusOr<store::Entry> stored = reader.Get(schema::kApplySet, schema::kSettingsOwner);
  if (!stored.ok()) {
    return absl::IsNotFound(stored.status()) ? absl::OkStatus() : stored.status();
  }
  v1::ApplySetSpec set;
  if (!set.ParseFromString(stored->resolved.value_or(""))) {
    return Internal("the list of the settings file's entities cannot be read");
  }

  for (const v1::ApplySetRow& row : set.rows()) {
    // The set names a workflow by its scope. A key that has left the file stays in it, because it may return.
    const std::string_view kind = row.kind() == schema::kWorkflow ? schema::kWorkflowScope : row.kind();
    const absl::StatusOr<store::Entry> entry = reader.Get(kind, row.id());
    const bool is_stored = entry.ok() && entry->resolved.has_value();
    if (is_stored && !row.pruned() && team::MayRead(caller, reader, *entry)) {
      v1::SettingsFileEntity& entity = *list.add_entities();
      entity.set_kind(row.kind());
      entity.set_name(row.id());
    }
  }
  return absl::OkStatus();
}

void RespondWithFileEntities(const Call& call) {
  const auto entities = std::make_shared<v1::ListSettingsFileEntitiesResponse>();
  call.handlers->deps().store->Read(
      [caller = call.caller, entities](store::Reader& reader) { return ReadFileEntities(caller, reader, *entities); },
      [call, entities](const absl::Status& status) {
        call.finish(status.ok() ? JsonResponse(200, protojson::ToJson(*entities)) : call.error(status));
      });
}

// The route has no call of its own. It needs the permission to list keys, which every reader of policy has.
// NOLINTNEXTLINE(performance-unnecessary-value-param): the table of routes wants this signature
void ListFileEntities(Call call) {
  v1::ListAuthKeysRequest request;
  request.set_page_size(1);
  Serve(*call.handlers, call.caller, request,
        Reply<v1::ListAuthKeysResponse>([call](const absl::StatusOr<v1::ListAuthKeysResponse>& permitted) {
          if (permitted.ok()) {
            RespondWithFileEntities(call);
          } else {
            Fail(call, permitted.status());
          }
        }));
}

constexpr std::string_view kSettingsFileOperation =
    R"({"operationId": "ListSettingsFileEntities", "responses": {"200": {"content": {
  "application/json": {"schema": {"required": ["entities"], "properties": {"entities": {"type": "array", "items": {
    "type": "object", "required": ["kind", "name"],
    "properties": {"kind": {"type": "string"}, "name": {"type": "string"}}}}}}}}}}})";

constexpr std::array kSettingsFileRoutes = {
    Route{http::Method::kGet, "settings-file", "", ListFileEntities, {"", {}, kSettingsFileOperation}}};

}  // namespace

std::span<const Route> SettingsFileRoutes() {
  return kSettingsFileRoutes;
}

}  // namespace aurora::admin::rest

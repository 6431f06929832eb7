// POST edits. The body is that of aurora.v1.SaveEditsRequest, with `before` and `after` as objects or null.
#include <array>
#include <string>

#include <nlohmann/json.hpp>

#include "controlplane/admin/rest/routes.h"

namespace aurora::admin::rest {
namespace {

// Entities are text in the message, because their form depends on the kind.
absl::Status EditedEntitiesToText(nlohmann::ordered_json& body) {
  const auto edits = body.find("edits");
  if (edits == body.end() || !edits->is_array()) {
    return InvalidArgument(R"(edits: want an array of {"kind":…,"before":{…},"after":{…}})");
  }
  for (size_t i = 0; i < edits->size(); ++i) {
    nlohmann::ordered_json& edit = (*edits)[i];
    for (const char* const name : {"before", "after"}) {
      const auto entity = edit.find(name);
      if (entity == edit.end() || entity->is_null()) {
        continue;
      }
      if (!entity->is_object()) {
        return InvalidArgument("edits[" + std::to_string(i) + "]." + name + ": want an object or null");
      }
      *entity = entity->dump(-1, ' ', /*ensure_ascii=*/false, nlohmann::ordered_json::error_handler_t::replace);
    }
  }
  return absl::OkStatus();
}

absl::Status ReadEdits(const Call& call, v1::SaveEditsRequest* request) {
  AURORA_ASSIGN_OR_RETURN(nlohmann::ordered_json body, protojson::Parse(call.body, {.max_bytes = size_t{4} << 20}));
  AURORA_RETURN_IF_ERROR(EditedEntitiesToText(body));
  AURORA_RETURN_IF_ERROR(protojson::FromJson(body, request).status());
  return Options(call, request->mutable_options());
}

void SaveEdits(Call call) {  // NOLINT(performance-unnecessary-value-param): the type of Route::run
  v1::SaveEditsRequest request;
  if (const absl::Status status = ReadEdits(call, &request); !status.ok()) {
    Fail(call, status);
    return;
  }
  Show(call, request);
}

constexpr std::array kEditRoutes = {Route{http::Method::kPost, "edits", kWriteParameters, SaveEdits, {"SaveEdits"}}};

}  // namespace

std::span<const Route> EditRoutes() {
  return kEditRoutes;
}

}  // namespace aurora::admin::rest

// One edit of a SaveEdits call, parsed and validated. Source: docs/reference/admin-api.md#edits. Internal to
// controlplane/admin/handlers. Thread: the caller's.
// Errors: InvalidArgument "field: …" for a field of `after`; PermissionDenied for a kind that a team may not write.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "absl/status/statusor.h"
#include "aurora/v1/admin.pb.h"
#include "controlplane/admin/handlers/policy/plan.h"

namespace aurora::admin {

struct ParsedEdit {
  std::string kind;
  nlohmann::json before;      // null: the caller saw no entity
  std::string old_id;         // the row that `before` describes, as FindRow takes it
  std::optional<Plan> plan;   // absent: the entity is deleted
  std::vector<Plan> budgets;  // of a team
  bool from_now = false;      // it is a price without a time
  std::string secret;         // of a key, if the edit creates it
};

absl::StatusOr<ParsedEdit> ParseEdit(const Deps& deps, const Caller& caller, const v1::EntityEdit& edit,
                                     int64_t now_ms);

}  // namespace aurora::admin

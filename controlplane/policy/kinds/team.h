// The kinds Team and PersonBlock. Source: docs/reference/teams-and-people.md,
// docs/reference/teams-and-people.md#people. Thread: stateless. Errors: field.h.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "aurora/v1/policy.pb.h"
#include "controlplane/policy/kinds/kind.h"
#include "shared/schema/kinds.h"

namespace aurora::kinds {

struct TeamRules {
  using Spec = v1::TeamSpec;
  static constexpr std::string_view kKind = schema::kTeam;
  static constexpr Writes kWrites = Writes::kReplace;
  static absl::Status Validate(const Spec& spec);
  static absl::Status Complete(std::string_view name, int64_t now_s, Spec* spec);
  static std::string Id(const Spec& spec) { return spec.path(); }
  static std::string Scope(const Spec& spec) { return "path:" + spec.path(); }
  static bool Loosens(const Spec& before, const Spec& after);
};

// A lifted block keeps a value, because the dashboard's sessions from before it must stay ended.
absl::StatusOr<std::optional<std::string>> ResolvePersonBlock(const replication::Row& row);

}  // namespace aurora::kinds

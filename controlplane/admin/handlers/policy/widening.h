// Finds the names in a write that would make it grant more than it appears to, such as a key on /slaes that escapes the
// budget of /sales. Other names that refer to nothing fail closed, and only get a warning (references.h).
// Source: docs/reference/policy-files.md#rejected-mistakes. Thread: the ReferenceFinder's.
// Errors: what cannot be read has no mistakes. Always: a mistake that the stored entity has already is not reported.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "controlplane/admin/handlers/policy/references.h"
#include "controlplane/policy/store/reader.h"

namespace aurora::admin {

// An entity as a write would store it. A workflow's id is its scope, and a key's value is an AuthKeyResolved.
struct ProposedRow {
  std::string kind;
  std::string id;
  std::string value;
  bool means_existing = false;  // The write is meant to change the entity, although it would create a missing one.
};

struct Widening {
  size_t row = 0;
  absl::Status error;  // InvalidArgument "field: …"
};

// False if FindWidening has nothing to look at in this row.
bool MayWiden(const ProposedRow& row);

// Returns the first mistake. `stored` must have its paths. `team_paths`: those that the caller is confined to, and
// beyond which it learns nothing; "" = it is not confined.
std::optional<Widening> FindWidening(KnownPolicy stored, store::Reader& reader, std::span<const ProposedRow> rows,
                                     const std::string& team_paths);

}  // namespace aurora::admin

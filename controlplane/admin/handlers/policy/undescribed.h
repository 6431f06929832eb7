// Finds the entities that no policy file describes. Source: docs/reference/policy-files.md#what-no-file-describes.
// Internal to controlplane/admin/handlers. Thread: the store's. Errors: those of the Reader.
#pragma once

#include <cstdint>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "aurora/v1/admin.pb.h"
#include "aurora/v1/policy.pb.h"
#include "controlplane/policy/store/reader.h"
#include "shared/config/config.h"

namespace aurora::admin {

// A kind and an id. The id of a workflow is its scope.
using EntityName = std::pair<std::string, std::string>;

// Returns true if the owner's files described the row when they were last applied.
inline bool IsInFiles(const v1::ApplySetRow& row) {
  return !row.left() && !row.pruned();
}

absl::StatusOr<std::vector<v1::ApplySetSpec>> ReadApplySets(store::Reader& reader);

// Returns what the files of all owners but `except_owner` describe.
std::set<EntityName> DescribedBy(std::span<const v1::ApplySetSpec> sets, std::string_view except_owner);

// Returns the name of a key if it differs from its id, and otherwise "".
std::string LabelOf(const store::Entry& entry);

struct UndescribedQuery {
  std::set<EntityName> described;
  int64_t now_ms = 0;
  bool with_stopped_keys = false;  // A disabled or expired key grants nothing, so it is normally left out.
};

// Returns true if the entity limits a key that is disabled and in no file. It stays, because the key may be enabled
// again.
bool LimitsPrunedKey(store::Reader& reader, const std::set<EntityName>& described, std::string_view kind,
                     std::string_view value);

// Keys come first, and an entity comes before those that it may refer to. That is the order in which to prune them.
absl::StatusOr<std::vector<v1::UndescribedEntity>> FindUndescribed(store::Reader& reader, const config::Oidc& oidc,
                                                                   const UndescribedQuery& query);

// Counts all of `found`, and names at most `limit`.
v1::Undescribed SummarizeUndescribed(std::vector<v1::UndescribedEntity> found, int limit);

// Adds nothing to the status of a gateway whose policy is in no files.
absl::Status AddUndescribed(store::Reader& reader, const config::Oidc& oidc, int64_t now_ms,
                            v1::GetNodeStatusResponse& status);

}  // namespace aurora::admin

#include "controlplane/policy/kinds/stored_object.h"

#include <tuple>
#include <utility>

#include "aurora/v1/objects.pb.h"
#include "controlplane/policy/kinds/resolve.h"
#include "shared/base/status.h"

namespace aurora::kinds {
namespace {

absl::Status CheckObjectKey(std::string_view bytes) {
  v1::ObjectKeySpec spec;
  return spec.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())) && spec.secret().size() == kObjectKeyBytes
             ? absl::OkStatus()
             : InvalidArgument("secret: it must have " + std::to_string(kObjectKeyBytes) + " bytes");
}

}  // namespace

absl::StatusOr<std::optional<std::string>> ResolveStoredObject(const replication::Row& row) {
  const replication::Sibling* best = nullptr;
  std::pair<bool, uint64_t> best_progress;
  for (const replication::Sibling& sibling : row.siblings) {
    if (sibling.deleted) {
      continue;
    }
    v1::StoredObjectSpec spec;
    if (!spec.ParseFromString(sibling.spec) || spec.provider().empty() || spec.id().empty()) {
      return InvalidArgument("spec: a stored object needs a provider and an id");
    }
    const std::pair progress(spec.job().billed(), spec.job().billed_results());
    if (best == nullptr || progress > best_progress ||
        (progress == best_progress && std::tie(sibling.hlc, sibling.dot) < std::tie(best->hlc, best->dot))) {
      best = &sibling;
      best_progress = progress;
    }
  }
  return best == nullptr ? std::nullopt : std::optional(best->spec);
}

absl::StatusOr<std::optional<std::string>> ResolveObjectKey(const replication::Row& row) {
  return ResolveOnce(row, CheckObjectKey);
}

}  // namespace aurora::kinds

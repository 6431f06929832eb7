#include "controlplane/admin/handlers/audit/teach.h"

#include <string>

#include "controlplane/admin/handlers/policy/plan.h"

namespace aurora::admin {

void TeachKinds(std::span<const kinds::Kind> kinds, store::StoreOptions* options) {
  for (const kinds::Kind& kind : kinds) {
    options->resolve[std::string(kind.name)] = [resolve = kind.resolve](std::string_view, std::string_view,
                                                                        const replication::Row& row) {
      return resolve(row);
    };
  }
  options->shown = [kinds](store::Reader& reader, const store::Entry& entry) {
    const absl::StatusOr<std::string> shown = ShowRow(kinds, entry.kind, reader, entry);
    return shown.ok() ? *shown : ValueJson(entry.kind, *entry.resolved);  // kinds that have no calls of their own
  };
}

}  // namespace aurora::admin

// Holds a write back until it is known not to grant more than it appears to (widening.h). Internal to
// controlplane/admin/handlers. Thread: any; the callbacks run on the caller's thread or on the ReferenceFinder's.
#pragma once

#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "controlplane/admin/handlers/handlers.h"
#include "controlplane/admin/handlers/policy/reference_finder.h"
#include "controlplane/admin/handlers/policy/widening.h"
#include "controlplane/policy/rbac/rights.h"

namespace aurora::admin {

inline void CheckProposedRows(const Deps& deps, const Caller& caller, std::vector<ProposedRow> rows,
                              std::function<void(std::optional<Widening>)> done) {
  if (deps.references == nullptr || std::ranges::none_of(rows, MayWiden)) {
    done(std::nullopt);
    return;
  }
  deps.references->CheckWrite(std::move(rows), caller.role == access::kTeam ? caller.user_path : "", std::move(done));
}

// Replies with the mistake of the row, or else calls `write`, which must reply.
template <class Response>
void WriteUnlessWidening(const Deps& deps, const Caller& caller, ProposedRow row, const Reply<Response>& reply,
                         std::function<void()> write) {
  CheckProposedRows(deps, caller, {std::move(row)},
                    [reply, write = std::move(write)](const std::optional<Widening>& widening) {
                      if (widening.has_value()) {
                        reply(widening->error);
                      } else {
                        write();
                      }
                    });
}

}  // namespace aurora::admin

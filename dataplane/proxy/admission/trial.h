// Trial: what Admission finds out about a request that is only explained. Such a request passes the same checks as a
// real one, but its limits are only asked. Source: docs/reference/routing.md#explaining-a-request. Thread: one loop.
// Always: while Environment::trial is set, nothing is reserved, and no rejection is reported to the ledger.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "dataplane/base/types/snapshot.h"
#include "dataplane/routing/router/route.h"

namespace aurora::admission {

// Why a target that the key may use does not get a request.
enum class Removal : uint8_t { kClientCredential, kNoFallback, kNoPrice, kSpentBudget };

struct Trial {
  struct Target {
    routing::Candidate candidate;  // only its indices may be used
    std::string model;
    std::optional<Removal> removal = {};
  };

  // The router has resolved the name `asked` to `route`.
  void NoteResolved(const model::Catalog& catalog, std::string_view asked, const routing::Route& route);
  // A check has left only the targets of `rest`.
  void NoteRemoved(const routing::Route& rest, Removal why);

  // The caller sets this before the limits are asked if the response is in the cache, so that the request is free.
  bool is_cached = false;

  std::string model;                 // in the catalog's spelling; "": no model has selected the targets
  std::vector<Target> targets;       // in the router's order
  std::optional<bool> with_budgets;  // Demand::budgets; absent: the request has ended before its cost was estimated
  bool reached_reserve = false;      // Admission::Reserve has been called.
  bool lost_first_target = false;    // A spent model budget has removed the target that would have been tried first.
};

}  // namespace aurora::admission

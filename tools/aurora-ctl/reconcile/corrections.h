// Writes the commands that make Aurora's prices those of the bill. Source: docs/reference/reconcile.md#corrections.
// Thread: pure. Errors: none; a finding gets no command if none would be right.
// Always: the commands are safe to paste into a POSIX shell, although clients choose the names of models.
#pragma once

#include <vector>

#include "tools/aurora-ctl/reconcile/findings.h"
#include "tools/aurora-ctl/reconcile/price_checks.h"
#include "tools/aurora-ctl/reconcile/stored_prices.h"

namespace aurora::ctl::reconcile {

// Sets the commands of the result and of its findings. `checks` are ordered by day.
void AddCorrections(const std::vector<PriceCheck>& checks, const std::vector<StoredPrice>& prices,
                    Reconciliation& result);

}  // namespace aurora::ctl::reconcile

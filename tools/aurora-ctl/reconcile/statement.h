// Prints the result of a reconciliation. Source: docs/reference/reconcile.md#output. Thread: one. Errors: none.
// Always: the amounts of the rows add up to the difference, and no control character of a vendor reaches a terminal.
#pragma once

#include <string>
#include <vector>

#include "tools/aurora-ctl/reconcile/bill.h"
#include "tools/aurora-ctl/reconcile/findings.h"
#include "tools/aurora-ctl/session.h"

namespace aurora::ctl::reconcile {

struct Statement {
  std::string vendor;
  DayRange days = {};  // those that were compared
  std::vector<std::string> providers = {};
  std::vector<VendorKey> keys = {};
  std::vector<std::string> missing_nodes = {};
  Reconciliation result = {};
  bool by_day = false;  // tables and CSV have a row for each day of a finding
};

// The notes go to stderr.
void PrintStatement(Session& session, const Statement& statement);

}  // namespace aurora::ctl::reconcile

// Reads Aurora's side of a reconciliation from a node: its providers, its stored prices and its usage totals.
// Thread: one. Errors: the status of the call. Always: nothing of the vendor's bill or admin key is sent.
#pragma once

#include <string>
#include <vector>

#include <grpcpp/support/status.h>

#include "tools/aurora-ctl/reconcile/account.h"
#include "tools/aurora-ctl/reconcile/bill.h"
#include "tools/aurora-ctl/reconcile/stored_prices.h"
#include "tools/aurora-ctl/reconcile/vendors.h"
#include "tools/aurora-ctl/session.h"

namespace aurora::ctl::reconcile {

struct Records {
  std::vector<Candidate> candidates;
  std::vector<StoredPrice> prices;
  std::vector<UsageLine> usage;            // of all providers
  std::vector<std::string> missing_nodes;  // whose usage of these days is not all there
};

// `providers` are the candidates, which may have been deleted. Without any, those of the vendor's type are.
// It prints a warning for each node that has not responded.
grpc::Status ReadRecords(Session& session, const Vendor& vendor, const std::vector<std::string>& providers,
                         const DayRange& days, Records& records);

}  // namespace aurora::ctl::reconcile

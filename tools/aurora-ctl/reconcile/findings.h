// Splits the difference between a bill and Aurora's usage by cause, model and key.
// Source: docs/reference/reconcile.md#causes. Thread: pure. Units: nano-USD. An amount is positive if the vendor
// charges more than Aurora has recorded. Errors: none.
// Always: the findings and `within_tolerance_nano_usd` add up to the difference, and a finding's days, if it has
// any, to its amount.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "tools/aurora-ctl/reconcile/account.h"
#include "tools/aurora-ctl/reconcile/bill.h"
#include "tools/aurora-ctl/reconcile/stored_prices.h"

namespace aurora::ctl::reconcile {

enum class Cause : uint8_t {
  kOtherKey,
  kOwnKey,
  kDiscount,
  kWrongPrice,
  kEstimatedPrice,
  kNotRepriced,
  kEstimatedUsage,
  kLostUsage,
  kUnexplained,
};

struct Finding {
  Cause cause = Cause::kUnexplained;
  std::string model;  // "" for charges without one
  std::string keys;   // the vendor's ids, joined by '+'; "" if the cause is not one of a key
  int64_t nano_usd = 0;
  std::map<int64_t, int64_t> nano_usd_by_day = {};
  std::vector<std::string> commands = {};  // store the right price; several findings can have the same one
};

struct Comparison {
  std::vector<BillLine> bill;
  std::vector<UsageLine> usage;  // only what the account pays
  Account account;
  std::vector<StoredPrice> prices;
  bool lacks_nodes = false;
  double tolerance = 0;  // as a share of what is billed for a model
};

struct Reconciliation {
  int64_t billed_nano_usd = 0;
  int64_t recorded_nano_usd = 0;
  int64_t within_tolerance_nano_usd = 0;
  std::vector<Finding> findings;      // the largest first
  std::vector<std::string> commands;  // those of all findings in the order to run them, and then the repricing
  std::vector<std::string> notes;
};

Reconciliation Reconcile(const Comparison& comparison);

}  // namespace aurora::ctl::reconcile

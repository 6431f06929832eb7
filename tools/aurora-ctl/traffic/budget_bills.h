// BudgetBills: what the usage report has for the scope and the current period of budgets.
// Thread: one. Bounds: two reports for each period, read when first needed. Errors: an amount is absent, and the reason
// is printed.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "aurora/v1/admin.pb.h"
#include "tools/aurora-ctl/session.h"

namespace aurora::ctl {

class BudgetBills {
 public:
  BudgetBills(Session& session, int64_t now_s) : session_(session), now_s_(now_s) {}

  // In micro-USD.
  std::optional<int64_t> Of(const v1::LimitState& budget);
  // The members whose latest usage the reports lack.
  const std::set<std::string>& absent() const { return absent_; }

 private:
  using Costs = std::map<std::string, int64_t>;  // nano-USD by key id or by the path of a budget

  std::optional<Costs> Read(const std::string& period, bool by_key);

  Session& session_;
  const int64_t now_s_;
  std::map<std::pair<std::string, bool>, std::optional<Costs>> reports_;
  std::set<std::string> absent_;
};

}  // namespace aurora::ctl

// BudgetBills: what the usage report has for the scope and the current period of budgets.
// Thread: one. Bounds: four reports for each period and zone, read when first needed. Errors: an amount is absent, and
// the reason is printed.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "aurora/v1/admin.pb.h"
#include "shared/provider/model_entries.h"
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
  // Nano-USD by key id or by the path of a budget, and then by provider and model.
  using Costs = std::map<std::string, std::map<std::pair<std::string, std::string>, int64_t>>;

  std::optional<Costs> Read(const v1::LimitState& budget, bool by_key, bool by_model);
  const std::vector<provider::StoredModel>& StoredModels();

  Session& session_;
  const int64_t now_s_;
  std::map<std::tuple<std::string, std::string, bool, bool>, std::optional<Costs>> reports_;
  std::set<std::string> absent_;
  std::optional<std::vector<provider::StoredModel>> stored_models_;  // read when first needed
};

}  // namespace aurora::ctl

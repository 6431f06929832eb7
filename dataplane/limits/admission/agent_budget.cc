#include "dataplane/limits/admission/agent_budget.h"

#include <algorithm>
#include <vector>

#include "dataplane/limits/admission/words.h"
#include "shared/base/civil.h"

namespace aurora::charges {
namespace {

struct BudgetUse {
  int64_t max = 0;  // micro-USD
  int64_t used = 0;
  int64_t reset_s = 0;
  std::string period;

  double share() const { return max == 0 ? 1 : static_cast<double>(used) / static_cast<double>(max); }
  int percent() const { return static_cast<int>(share() * 100 + 1e-9); }
};

// The fullest comes first. For a rejected request: those that it exceeds, and first the one that resets last.
std::vector<BudgetUse> UsesOf(const Charges& charges, const Hold& hold, int64_t unix_s) {
  std::vector<BudgetUse> uses;
  const size_t known = hold.hub == nullptr ? hold.limits.size() : std::min(hold.limits.size(), hold.left.size());
  for (size_t i = 0; i < known; ++i) {
    const model::CountedLimit& limit = *hold.limits[i];
    if (limit.unit != model::LimitUnit::kMicroUsd || !limit.model_budget().empty()) {
      continue;
    }
    const int64_t unspent = hold.hub == nullptr ? charges.Left(limit) + charges.SetAside(limit) : hold.left[i];
    if (hold.admitted || hold.bookings[i].units > unspent) {
      uses.push_back({limit.max, std::clamp<int64_t>(limit.max - unspent, 0, limit.max), ResetOf(limit.window, unix_s),
                      limit.window == model::LimitWindow::kDay ? "daily" : std::string(NameOf(limit.window)) + "ly"});
    }
  }
  std::ranges::stable_sort(uses, [&hold](const BudgetUse& a, const BudgetUse& b) {
    return hold.admitted ? a.share() > b.share() : a.reset_s > b.reset_s;
  });
  return uses;
}

std::string Cents(int64_t micro_usd) {
  return std::to_string((micro_usd + 5'000) / 10'000);
}

}  // namespace

std::string AgentBudgetLines(const Charges& charges, const Hold& hold, int64_t unix_s) {
  const std::vector<BudgetUse> uses = UsesOf(charges, hold, unix_s);
  std::string lines;
  if (uses.empty()) {
    return lines;
  }
  const auto add = [&lines](std::string_view name, std::string_view value) {
    lines.append("anthropic-ratelimit-unified-").append(name).append(": ").append(value).append("\r\n");
  };
  const BudgetUse& use = uses.front();
  add("reset", std::to_string(use.reset_s));
  add("overage-reset", std::to_string(use.reset_s));
  if (!hold.admitted) {
    add("status", "rejected");
    add("overage-utilization", "1");
    add("overage-surpassed-threshold", "1");
    add("overage-period", use.period);
    add("overage-disabled-reason", "org_spend_cap_reached");
    return lines;
  }
  const int percent = std::min(use.percent(), 99);
  const std::string_view status = percent >= 75 ? "allowed_warning" : "allowed";
  add("status", status);
  add("overage-status", status);
  add("representative-claim", "overage");
  add("overage-utilization", (percent < 10 ? "0.0" : "0.") + std::to_string(percent));
  if (percent >= 75) {
    add("overage-surpassed-threshold", percent >= 95 ? "0.95" : "0.75");
  }
  return lines;
}

std::string_view WithoutAgentBudget(std::string_view headers) {
  return headers.substr(0, headers.find("anthropic-ratelimit-unified-reset: "));
}

std::string AgentBudgetJson(const Charges* charges, const Hold* hold, int64_t unix_s) {
  const std::vector<BudgetUse> uses = hold == nullptr ? std::vector<BudgetUse>() : UsesOf(*charges, *hold, unix_s);
  if (uses.empty()) {
    return R"({"limits":[]})";
  }
  const BudgetUse& first = uses.front();
  std::string json = R"({"extra_usage":{"is_enabled":true,"currency":"USD","monthly_limit":)" + Cents(first.max) +
                     R"(,"used_credits":)" + Cents(first.used) + R"(,"utilization":)" +
                     std::to_string(first.percent()) + R"(},"limits":[)";
  for (const BudgetUse& use : uses) {
    json.append(&use == &first ? R"({"is_active":true)" : R"(,{"is_active":false)");
    json.append(R"(,"kind":"spend","severity":"normal","group":")").append(use.period);
    json.append(R"(","percent":)").append(std::to_string(use.percent())).append(R"(,"resets_at":")");
    AppendRfc3339(json, use.reset_s);
    json += R"("})";
  }
  return json + "]}";
}

}  // namespace aurora::charges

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
  int64_t reset_s = 0;  // 0: never
  std::string period;

  double share() const { return max == 0 ? 1 : static_cast<double>(used) / static_cast<double>(max); }
  int percent() const { return static_cast<int>(share() * 100 + 1e-9); }
  int64_t end_s() const { return reset_s == 0 ? INT64_MAX : reset_s; }
};

std::string AdjectiveOf(model::LimitWindow window) {
  if (window == model::LimitWindow::kTotal) {
    return "total";
  }
  return window == model::LimitWindow::kDay ? "daily" : std::string(NameOf(window)) + "ly";
}

// The fullest comes first. For a rejected request: those that it exceeds, and first the one that resets last.
std::vector<BudgetUse> UsesOf(const Charges& charges, const Hold& hold, int64_t unix_s) {
  std::vector<BudgetUse> uses;
  for (size_t i = 0; i < hold.limits.size(); ++i) {
    const model::CountedLimit& limit = *hold.limits[i];
    if (limit.unit != model::LimitUnit::kMicroUsd || !limit.model_budget().empty()) {
      continue;
    }
    const std::optional<int64_t> unspent = UnspentOf(charges, hold, i);
    // Claude Code does not retry a request that is marked as rejected.
    if (unspent.has_value() && (hold.admitted || (!hold.retryable && hold.bookings[i].units > *unspent))) {
      uses.push_back({limit.max, std::clamp<int64_t>(limit.max - *unspent, 0, limit.max), ResetOf(limit, unix_s),
                      AdjectiveOf(limit.window)});
    }
  }
  std::ranges::stable_sort(uses, [&hold](const BudgetUse& a, const BudgetUse& b) {
    return hold.admitted ? a.share() > b.share() : a.end_s() > b.end_s();
  });
  return uses;
}

std::string Cents(int64_t micro_usd) {
  return std::to_string((micro_usd + 5'000) / 10'000);
}

}  // namespace

std::optional<int64_t> UnspentOf(const Charges& charges, const Hold& hold, size_t index) {
  if (hold.hub == nullptr) {
    return charges.Left(*hold.limits[index]) + charges.SetAside(*hold.limits[index]);
  }
  return index < hold.left.size() ? std::optional(std::max<int64_t>(hold.left[index], 0)) : std::nullopt;
}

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
  if (use.reset_s != 0) {
    add("reset", std::to_string(use.reset_s));
    add("overage-reset", std::to_string(use.reset_s));
  }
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
  return headers.substr(0, headers.find("anthropic-ratelimit-unified-"));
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
    json.append(R"(","percent":)").append(std::to_string(use.percent())).append(R"(,"resets_at":)");
    if (use.reset_s == 0) {
      json += "null}";
      continue;
    }
    AppendRfc3339(json += '"', use.reset_s);
    json += R"("})";
  }
  return json + "]}";
}

}  // namespace aurora::charges

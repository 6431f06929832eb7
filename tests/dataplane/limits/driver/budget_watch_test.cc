#include "dataplane/limits/driver/budget_watch.h"

#include <string>
#include <vector>

#include "tests/support/test.h"

namespace aurora::limits {
namespace {

struct Rig {
  explicit Rig(uint8_t alert_percent) {
    limits.by_path["/team"].push_back({.id = 1,
                                       .max = 10'000'000,
                                       .unit = model::LimitUnit::kMicroUsd,
                                       .window = model::LimitWindow::kMonth,
                                       .alert_percent = alert_percent,
                                       .path = std::make_shared<const std::string>("/team")});
  }
  std::vector<std::string> Spend(int64_t micro_usd) {
    std::vector<std::string> types;
    for (const BudgetNews& news : watch.Look(&limits, [&](const auto& limit) { return limit.max - micro_usd; })) {
      types.emplace_back(news.type);
      text = news.text;
    }
    return types;
  }

  model::SharedLimits limits;
  BudgetWatch watch;
  std::string text;
};

using Types = std::vector<std::string>;

TEST_CASE("a budget is told of once when its threshold is reached and once when all is spent") {
  Rig rig(80);
  CHECK(rig.Spend(0).empty());
  CHECK(rig.Spend(7'999'999).empty());
  CHECK(rig.Spend(8'100'000) == Types{"budget_alert"});
  CHECK(rig.text == "budget path:/team@month: 81 % of its 10 USD is spent");
  CHECK(rig.Spend(9'000'000).empty());
  CHECK(rig.Spend(7'900'000).empty());  // a refund
  CHECK(rig.Spend(8'100'000).empty());
  CHECK(rig.Spend(10'500'000) == Types{"budget_spent"});
  CHECK(rig.Spend(10'500'000).empty());
  REQUIRE(rig.watch.uses().size() == 1);
  CHECK(rig.watch.uses()[0].name == "path:/team@month");
  CHECK(rig.watch.uses()[0].spent == 1.05);

  CHECK(rig.Spend(0).empty());  // the next month
  CHECK(rig.Spend(9'000'000) == Types{"budget_alert"});
}

TEST_CASE("what was reached before the first look was told by an earlier run") {
  Rig rig(80);
  CHECK(rig.Spend(9'000'000).empty());
  CHECK(rig.Spend(9'500'000).empty());
  CHECK(rig.Spend(10'000'000) == Types{"budget_spent"});
}

TEST_CASE("a budget without an alert is told of when all is spent") {
  Rig rig(0);
  CHECK(rig.Spend(0).empty());
  CHECK(rig.Spend(9'900'000).empty());
  CHECK(rig.Spend(10'000'000) == Types{"budget_spent"});
  CHECK(rig.watch.Look(nullptr, nullptr).empty());
  CHECK(rig.watch.uses().empty());
}

}  // namespace
}  // namespace aurora::limits

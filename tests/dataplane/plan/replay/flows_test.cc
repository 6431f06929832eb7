// How requests move through fallbacks and quotas. tests/e2e/changes/soak_rehearsal.py compares it with real nodes.
#include "dataplane/plan/replay/flows.h"

#include <array>
#include <cmath>
#include <utility>
#include <vector>

#include "dataplane/plan/outage/shrinking.h"
#include "dataplane/plan/replay/inherited_caches.h"
#include "tests/support/test.h"

namespace aurora::plan {
namespace {

// 600 requests in each of ten minutes.
Group TenASecond() {
  static constexpr std::array<uint32_t, 10> kEach = {600, 600, 600, 600, 600, 600, 600, 600, 600, 600};
  Group group;
  group.served = true;
  group.requests = 6000;
  group.minutes = 0b11'1111'1111;
  group.per_minute = kEach;
  group.latency_us = 2'000'000;
  return group;
}

Option Target(const std::string& provider, uint32_t tier, const model::Capacity* quota = nullptr) {
  static const auto* const kProvider = new model::Provider();
  return {.provider = kProvider,
          .provider_name = provider,
          .name = provider + "/m",
          .tier = tier,
          .target = static_cast<uint32_t>(provider.front()),
          .capacity = quota,
          .amounts = {1, 100, 90, 10, 0}};
}

// The percentages that each option serves, and last the one that fails.
std::vector<long> Percents(std::vector<Option> options, const StringSet& down) {
  Decision decision;
  decision.options = std::move(options);
  Flows flows;
  flows.Add(TenASecond(), decision);
  const Fate fate = flows.Solve(down, 1).front();
  std::vector<long> percents;
  for (size_t i = 0; i < decision.options.size(); ++i) {
    percents.push_back(std::lround(100 * fate.served[i]));
  }
  percents.push_back(std::lround(100 * fate.Failed()));
  return percents;
}

using Shares = std::vector<long>;

TEST_CASE("the targets of one order share the requests of one that is down", "[plan]") {
  std::vector<Option> options = {Target("a", 0), Target("b", 0), Target("c", 0), Target("d", 3)};
  options[2].weight = 3;
  CHECK(Percents(options, {}) == Shares{20, 20, 60, 0, 0});
  CHECK(Percents(options, {"a"}) == Shares{0, 25, 75, 0, 0});
  CHECK(Percents(options, {"a", "b", "c"}) == Shares{0, 0, 0, 100, 0});
  CHECK(Percents(options, {"a", "b", "c", "d"}) == Shares{0, 0, 0, 0, 100});
}

TEST_CASE("what exceeds a quota goes to the next target, and fails at the last", "[plan]") {
  const model::Capacity requests{.name = "b", .models = {}, .requests = 120, .utilization = 1};
  const model::Capacity tokens{.name = "c", .models = {}, .tokens = 30'000, .utilization = 1};
  const model::Capacity running{.name = "d", .models = {}, .concurrent_requests = 6};
  CHECK(Percents({Target("a", 0), Target("b", 1, &requests), Target("c", 2, &tokens)}, {"a"}) == Shares{0, 20, 50, 30});
  CHECK(Percents({Target("b", 0, &requests), Target("a", 0)}, {}) == Shares{20, 80, 0});
  CHECK(Percents({Target("d", 0, &running)}, {}) == Shares{30, 70});
}

TEST_CASE("each obstacle leads where the retries lead", "[plan]") {
  const auto with = [](Obstacle obstacle, bool has_long_fallback) {
    std::vector<Option> options = {Target("a", 0), Target("b", 1), Target("c", 2)};
    options[0].obstacle = obstacle;
    options[2].for_long_prompts = has_long_fallback;
    return Percents(options, {});
  };
  CHECK(with(Obstacle::kContextWindow, true) == Shares{0, 0, 100, 0});
  CHECK(with(Obstacle::kContextWindow, false) == Shares{0, 0, 0, 100});
  CHECK(with(Obstacle::kMedia, true) == Shares{0, 100, 0, 0});
  CHECK(with(Obstacle::kSearch, true) == Shares{0, 100, 0, 0});
}

TEST_CASE("only a conversation's first turn inherits a cache, wherever its turns were served", "[plan]") {
  const auto inherited = [](bool has_more) {
    int64_t sum = 0;
    InheritedCaches caches;
    caches.Add(1, std::array{Turn{1, 5400, 50, 5000, &sum}, Turn{3, 6200, 50, 5760, &sum}}, has_more);
    caches.Add(1, std::array{Turn{2, 5800, 50, 5376, &sum}, Turn{4, 9100, 50, 9000, &sum}}, false);
    caches.Add(2, std::array{Turn{1, 3000, 50, 0, &sum}, Turn{2, 3400, 50, 3000, &sum}}, false);
    caches.Finish();
    return sum;
  };
  CHECK(inherited(false) == 5000 + 9000);
  CHECK(inherited(true) == 5000);
}

TEST_CASE("the ledger's policy decides what is set aside for lost hubs", "[plan]") {
  quota::Rules rules{.keep_lost = Duration::Seconds(120)};
  CHECK(std::lround(100 * AsideFor(rules, 3, 1, false).part) == 33);
  CHECK(AsideFor(rules, 3, 0, false) == Aside());
  rules.policy = quota::Policy::kFailClosed;
  CHECK(AsideFor(rules, 3, 2, false) == Aside{1, Duration::Max(), Duration::Max()});
  CHECK(AsideFor(rules, 3, 1, false).lasts_for_minute < AsideFor(rules, 3, 1, false).lasts);
  rules.one_admits = true;
  CHECK(AsideFor(rules, 3, 1, false) == Aside());
}

TEST_CASE("a limit that has shrunk rejects only what exceeds the rest, and only while it lasts", "[plan]") {
  const auto rejected = [](int64_t max) {
    const model::CountedLimit limit{
        .unit = model::LimitUnit::kRequests, .window = model::LimitWindow::kMinute, .path = nullptr};
    const Group group = TenASecond();
    Decision decision;
    decision.destinations.push_back({.limits = {{&limit, "key", max}}});
    Shrinking shrinking;
    shrinking.Add(group, decision);
    return std::lround(6000 * shrinking.Under({0.5, Duration::Seconds(120), Duration::Seconds(120)}).front().share);
  };
  CHECK(rejected(1200) == 0);
  CHECK(rejected(800) == 400);
}

}  // namespace
}  // namespace aurora::plan

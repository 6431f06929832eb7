// The rate limits and budgets of a snapshot, and the places where they are counted.
#include "dataplane/limits/config/limits.h"

#include <algorithm>

#include "dataplane/snapshot/builder/builder.h"
#include "shared/schema/kinds.h"
#include "tests/dataplane/snapshot/builder/policy.h"
#include "tests/support/test.h"

namespace aurora::snapshot {
namespace {

// Gives each limit the next place, or none at all.
class Places final : public LimitPlacer {
 public:
  void Begin(std::string_view) override {}
  absl::StatusOr<Placed> Place(std::span<const quota::Limit> limits, std::span<const quota::LimitId> gone) override {
    if (full) {
      return ResourceExhausted("no place is left");
    }
    Placed placed;
    placed.generation = ++generation;
    for (size_t i = 0; i < limits.size(); ++i) {
      placed.places.push_back(next++);
    }
    left.assign(gone.begin(), gone.end());
    return placed;
  }

  bool full = false;
  quota::Index next = 10;
  uint32_t generation = 0;
  std::vector<quota::LimitId> left;  // of the latest call
};

std::string Limited(std::string_view secret) {
  v1::AuthKeyResolved key;
  key.set_enabled(true);
  key.mutable_spec()->mutable_rate_limits()->set_requests_per_minute(5);
  key.mutable_spec()->mutable_rate_limits()->set_tokens_per_day(100);
  if (!secret.empty()) {
    AddSecret(secret, key.mutable_spec());
  }
  return key.SerializeAsString();
}

const model::CountedLimits& LimitsOf(const model::Snapshot& snapshot, std::string_view secret) {
  const model::SecretHash hash = HashOf(secret);
  return snapshot.key_shards[hash[0]]->at(hash).key->counted;
}

TEST_CASE("each limit of a key has a place, which it leaves with the key") {
  Places places;
  Builder builder({}, crypto::Secret(), false, &places);
  CHECK_FALSE(builder.Build(1, "1")->counts);
  builder.Apply(schema::kAuthKey, "k", Limited("s"));
  const auto with = builder.Build(2, "2");
  CHECK(with->counts);
  CHECK(with->limits_generation == 1);
  const model::CountedLimits& limits = LimitsOf(*with, "s");
  REQUIRE(limits.size() == 2);
  CHECK(limits[0].place == 10);
  CHECK(limits[1].place == 11);
  builder.Apply(schema::kAuthKey, "k", std::nullopt);
  CHECK_FALSE(builder.Build(3, "3")->counts);
  CHECK(places.left == std::vector<quota::LimitId>{limits[0].id, limits[1].id});
}

TEST_CASE("a key that nobody can use takes no place") {
  Places places;
  Builder builder({}, crypto::Secret(), false, &places);
  builder.Apply(schema::kAuthKey, "k", Limited(""));
  CHECK_FALSE(builder.Build(1, "1")->counts);
  CHECK(places.next == 10);
}

TEST_CASE("limits without a place are not enforced, the others stay, and a problem says so") {
  Places places;
  Builder builder({}, crypto::Secret(), false, &places);
  v1::BudgetSpec budget;
  budget.set_scope("path:/team");
  budget.set_period(v1::BUDGET_PERIOD_MONTH);
  budget.set_limit_usd(1.5);
  builder.Apply(schema::kBudget, "b", budget.SerializeAsString());
  const auto before = builder.Build(1, "1");
  const model::CountedLimit& counted = before->shared_limits->by_path.at("/team").at(0);
  CHECK(counted.max == 1'500'000);
  CHECK(counted.window == model::LimitWindow::kMonth);
  CHECK(counted.place == 10);

  places.full = true;
  builder.Apply(schema::kAuthKey, "k", Limited("s"));
  budget.set_limit_usd(2);
  builder.Apply(schema::kBudget, "b", budget.SerializeAsString());
  const auto full = builder.Build(2, "2");
  CHECK(LimitsOf(*full, "s").empty());
  CHECK(full->shared_limits == before->shared_limits);
  CHECK(builder.problems().at("limits") == "no place is left");

  places.full = false;
  const auto after = builder.Build(3, "3");
  CHECK(after->shared_limits->by_path.at("/team").at(0).max == 2'000'000);
  CHECK(builder.problems().empty());
}

TEST_CASE("a budget of an unknown period is reported, and is not read as one of another period") {
  Places places;
  Builder builder({}, crypto::Secret(), false, &places);
  v1::BudgetSpec budget;
  budget.set_scope("path:/team");
  budget.set_period(static_cast<v1::BudgetPeriod>(9));
  budget.set_limit_usd(1);
  builder.Apply(schema::kBudget, "b", budget.SerializeAsString());
  CHECK_FALSE(builder.Build(1, "1")->counts);
  CHECK_FALSE(builder.Build(2, "2")->counts);
  CHECK(builder.problems().at("limits").starts_with("a budget of path:/team is not enforced: its period 9 "));

  budget.set_period(v1::BUDGET_PERIOD_DAY);
  builder.Apply(schema::kBudget, "b", budget.SerializeAsString());
  CHECK(builder.Build(3, "3")->shared_limits->by_path.at("/team").at(0).window == model::LimitWindow::kDay);
  CHECK(builder.problems().empty());
}

}  // namespace
}  // namespace aurora::snapshot

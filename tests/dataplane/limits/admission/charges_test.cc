#include "dataplane/limits/admission/charges.h"

#include <memory>
#include <string>

#include "dataplane/limits/admission/words.h"
#include "dataplane/limits/ledger/keeper.h"
#include "tests/support/test.h"

namespace aurora::charges {
namespace {

using model::CountedLimit;
using model::LimitUnit;
using model::LimitWindow;

model::Price PriceOf(int64_t pico_usd_a_token) {
  model::Price price;
  price.rates.input = pico_usd_a_token;
  price.rates.output = pico_usd_a_token;
  return price;
}

// A node that is alone, and a clock that the test moves.
class Rig final : public Keeper {
 public:
  Rig() : words(1), keeper({.node = 1, .life = 7, .first_number = 1}, words, Now()) {
    quota::Outbox out;
    keeper.SetMembers(Now(), {}, out).IgnoreError();
    snapshot.shared_limits = shared;
  }

  CountedLimit Place(uint64_t id, LimitUnit unit, LimitWindow window, int64_t max) {
    const quota::Limit limit{quota::MakeLimitId(id * 8, static_cast<quota::Window>(window)), max};
    const quota::Index place = keeper.SetLimits(Now(), {&limit, 1}).value().places[0];
    return {.id = limit.id, .max = max, .place = place, .unit = unit, .window = window, .path = nullptr};
  }
  // A request of 100 bytes.
  Hold* Start() {
    Hold* const hold = charges.Begin(snapshot, key, true);
    REQUIRE(hold != nullptr);
    charges.Estimate(*hold, key, 0, 100, true, &price);
    return hold;
  }
  void Run(int64_t ms) {
    ms_ += ms;
    quota::Outbox out;
    keeper.Step(Now(), out);
  }

  bool ready() const override { return known; }
  void Wake() override { ++wakes; }
  Duration ConfirmationTime() const override { return Duration::Millis(500); }
  Duration RetryAfter(quota::Index limit, int64_t units) override { return keeper.RetryAfter(Now(), limit, units); }
  bool Pin(std::span<CountedLimit> /*instances*/) override { return true; }  // They use the place of their default.
  void AwaitCollection() override { words[0].fresh += std::exchange(collected, 0); }
  void WithLedger(absl::FunctionRef<void(quota::Keeper&, const quota::Moment&)> call) override { call(keeper, Now()); }
  void Alert(const CountedLimit& /*instance*/, int percent) override { alerted = percent; }

  quota::Moment Now() const { return {Instant::FromMicros(1'000'000 + ms_ * 1000), 1'767'571'200 + ms_ / 1000}; }

  int64_t ms_ = 0;
  quota::Words words;
  quota::Keeper keeper;
  std::shared_ptr<model::SharedLimits> shared = std::make_shared<model::SharedLimits>();
  model::Snapshot snapshot;
  model::AuthKey key;
  model::Price price = PriceOf(1'000'000);  // 0.000001 USD a token
  bool known = true;
  int wakes = 0;
  int64_t collected = 0;  // from the first word, and not published yet
  int alerted = 0;
  Charges charges{words, 0, *this, {Duration::Millis(30)}};
};

}  // namespace

TEST_CASE("a request takes its estimate and pays what it cost") {
  Rig rig;
  rig.key.counted = {rig.Place(1, LimitUnit::kTokens, LimitWindow::kMinute, 1'000)};
  const CountedLimit& limit = rig.key.counted[0];
  Hold* const first = rig.Start();
  CHECK(first->booked.tokens == 525);  // 100 bytes are 25 tokens; the first answer is thought to have 500
  CHECK(rig.charges.Admit(*first).limit == nullptr);
  CHECK(rig.charges.Left(limit) == 475);
  Hold* const second = rig.Start();
  const Refusal refusal = rig.charges.Admit(*second);
  CHECK(refusal.limit == &limit);
  CHECK_FALSE(refusal.unconfirmed);
  rig.charges.Cancel(second);
  rig.charges.End(first, {.tokens = 30, .nano_usd = 0}, 10);
  rig.Run(100);
  CHECK(rig.charges.Left(limit) == 970);
  Hold* const third = rig.Start();
  CHECK(third->booked.tokens < 100);  // it has learnt
  rig.charges.Cancel(third);
}

TEST_CASE("an estimate approaches the cost of cached turns from above, and forgets the cache after a miss") {
  Rig rig;
  rig.key.counted = {rig.Place(1, LimitUnit::kMicroUsd, LimitWindow::kMonth, 1'000'000'000)};
  rig.price.rates.cached_input = rig.price.rates.input / 10;
  const auto estimate_of_turn = [&rig](int64_t cached) {
    Hold* const hold = rig.charges.Begin(rig.snapshot, rig.key, true);
    rig.charges.Estimate(*hold, rig.key, 0, 100'000, true, &rig.price);
    const int64_t micro_usd = hold->booked.nano_usd / 1000;
    REQUIRE(rig.charges.Admit(*hold).limit == nullptr);
    rig.charges.End(hold, {.tokens = 25'100, .nano_usd = 1, .cached_tokens = cached}, 100);
    return micro_usd;
  };

  constexpr int64_t kCached = 23'750;
  constexpr int64_t kCost = 25'100 - kCached + kCached / 10;
  CHECK(estimate_of_turn(kCached) == 25'500);
  for (int turn = 0; turn < 10; ++turn) {
    CHECK(estimate_of_turn(kCached) > kCost);
  }
  CHECK(estimate_of_turn(0) < kCost * 5 / 4);
  CHECK(estimate_of_turn(kCached) == 25'100);
}

TEST_CASE("a request waits for a refund that is on its way, but only if it fits afterwards") {
  const int64_t cost = GENERATE(475, 476);  // Each estimate is 525.
  const bool fits = cost == 475;
  Rig rig;
  rig.key.counted = {rig.Place(1, LimitUnit::kTokens, LimitWindow::kDay, 1'000)};
  Hold* const first = rig.Start();
  REQUIRE(rig.charges.Admit(*first).limit == nullptr);
  rig.charges.End(first, {.tokens = cost, .nano_usd = cost * 1000}, 0);

  Hold* const second = rig.Start();
  CHECK((rig.charges.Foresee(*second).limit == nullptr) == fits);
  CHECK(rig.charges.Admit(*second).unconfirmed == fits);
  CHECK(rig.wakes == (fits ? 1 : 0));

  rig.Run(0);
  CHECK(rig.words[0].returning == 0);
  CHECK((rig.charges.Admit(*second).limit == nullptr) == fits);
  rig.charges.Cancel(second);
}

TEST_CASE("a budget admits a request whose prompt fits, and lets the next one wait for it") {
  const int64_t left = GENERATE(24, 25);  // The prompt costs 25, and its estimate is 525.
  Rig rig;
  rig.key.counted = {rig.Place(1, LimitUnit::kMicroUsd, LimitWindow::kMonth, 1'000)};
  rig.charges.Spend(rig.snapshot, rig.key, true, {.nano_usd = (1'000 - left) * 1000});
  Hold* const first = rig.Start();
  CHECK((rig.charges.Foresee(*first).limit == nullptr) == (left == 25));
  const Refusal refusal = rig.charges.Admit(*first);
  if (left == 24) {
    CHECK(TextOf(refusal).code == "insufficient_quota");
    CHECK(rig.charges.StateOf(rig.key.counted[0]) == quota::BudgetState::kRejecting);
    rig.charges.Cancel(first);
    return;
  }

  REQUIRE(refusal.limit == nullptr);
  Hold* const second = rig.Start();
  CHECK(rig.charges.Foresee(*second).limit == nullptr);
  const RefusalText text = TextOf(rig.charges.Admit(*second));
  CHECK(text.code == "rate_limit_exceeded");
  CHECK(text.lines == "Retry-After: 5\r\nretry-after-ms: 5000\r\n");
  CHECK(rig.charges.MayPark(*second, Instant::FromMicros(0)));
  CHECK(rig.charges.MayPark(*second, Instant::FromMicros(1'000'000)));
  CHECK_FALSE(rig.charges.MayPark(*second, Instant::FromMicros(1'030'000)));
  rig.charges.Cancel(first);
  CHECK(rig.charges.Admit(*second).limit == nullptr);
  rig.charges.Cancel(second);
}

TEST_CASE("a person's budget alerts also if the request ends while the keeper collects its estimate") {
  Rig rig;
  model::CountedLimits each = {rig.Place(1, LimitUnit::kMicroUsd, LimitWindow::kMonth, 1'000'000)};
  each[0].alert_percent = 10;
  rig.shared->defaults["/team"] = &each;
  rig.key.user_path = "/team/ann";
  Hold* const hold = rig.Start();
  REQUIRE(rig.charges.Admit(*hold).limit == nullptr);

  rig.collected = rig.words[0].fresh.exchange(0);
  REQUIRE(rig.collected > 0);
  rig.charges.End(hold, {.tokens = 1000, .nano_usd = 100'000'000}, 10);
  CHECK(rig.alerted == 10);
}

TEST_CASE("a guess that is larger than the whole limit keeps out no request, but a prompt that is does") {
  Rig rig;
  rig.key.counted = {rig.Place(1, LimitUnit::kTokens, LimitWindow::kMinute, 100),
                     rig.Place(2, LimitUnit::kMicroUsd, LimitWindow::kDay, 100)};
  Hold* const first = rig.Start();
  REQUIRE(rig.charges.Admit(*first).limit == nullptr);
  CHECK(rig.charges.Left(rig.key.counted[0]) == 75);  // its 25 tokens are more than an eighth of the limit
  rig.charges.End(first, {.tokens = 30, .nano_usd = 30'000}, 10);
  Hold* const next = rig.Start();  // at once
  CHECK(rig.charges.Admit(*next).limit == nullptr);
  rig.charges.Cancel(next);
  rig.Run(100);
  CHECK(rig.charges.Left(rig.key.counted[0]) == 70);
  CHECK(rig.charges.Left(rig.key.counted[1]) == 70);
  Rig narrow;
  narrow.key.counted = {narrow.Place(1, LimitUnit::kTokens, LimitWindow::kMinute, 20)};
  Hold* const large = narrow.Start();  // 25 tokens without any answer
  CHECK(narrow.charges.Admit(*large).limit != nullptr);
  narrow.charges.Cancel(large);
}

TEST_CASE("what was never sent costs nothing, and what ended without a count keeps its estimate") {
  Rig rig;
  rig.key.counted = {rig.Place(1, LimitUnit::kRequests, LimitWindow::kMinute, 10),
                     rig.Place(2, LimitUnit::kTokens, LimitWindow::kDay, 10'000),
                     rig.Place(3, LimitUnit::kRunning, LimitWindow::kRunning, 2)};
  const auto left = [&](size_t i) { return rig.charges.Left(rig.key.counted[i]); };
  Hold* const held = rig.Start();
  REQUIRE(rig.charges.Admit(*held).limit == nullptr);
  rig.Run(100);
  CHECK((left(0) == 9 && left(1) == 9'475 && left(2) == 1));
  rig.charges.Cancel(held);
  rig.Run(100);
  CHECK((left(0) == 10 && left(1) == 10'000 && left(2) == 2));
  Hold* const unknown = rig.Start();
  REQUIRE(rig.charges.Admit(*unknown).limit == nullptr);
  rig.charges.End(unknown, unknown->booked, 0);
  rig.Run(100);
  CHECK((left(0) == 9 && left(1) == 9'475 && left(2) == 2));
}

TEST_CASE("budgets cover a user path, everything below it, and nothing beside it") {
  Rig rig;
  for (const char* path : {"/", "/team", "/team/a", "/tea", "/team/a/b"}) {
    rig.shared->by_path[path] = {
        rig.Place(100 + rig.shared->by_path.size(), LimitUnit::kMicroUsd, LimitWindow::kDay, 5)};
  }
  rig.shared->by_key["k"] = {rig.Place(200, LimitUnit::kMicroUsd, LimitWindow::kDay, 5)};
  const auto covering = [&](const char* id, const char* path) {
    rig.key.id = id;
    rig.key.user_path = path;
    Hold* const hold = rig.charges.Begin(rig.snapshot, rig.key, true);
    const size_t count = hold == nullptr ? 0 : hold->limits.size();
    if (hold != nullptr) {
      rig.charges.Cancel(hold);
    }
    return count;
  };
  CHECK(covering("k", "/team/a") == 4);
  CHECK(covering("x", "/team/a") == 3);
  CHECK(covering("x", "/teams") == 1);
  CHECK(covering("x", "/") == 1);
  CHECK(covering("x", "") == 1);
}

TEST_CASE("a workflow that switches budgets off leaves the rate limits of the same user path") {
  Rig rig;
  rig.key.id = "k";
  rig.key.user_path = "/team";
  rig.shared->by_key["k"] = {rig.Place(1, LimitUnit::kMicroUsd, LimitWindow::kDay, 5)};
  rig.shared->by_path["/team"] = {rig.Place(2, LimitUnit::kMicroUsd, LimitWindow::kDay, 5)};
  CHECK(rig.charges.Begin(rig.snapshot, rig.key, false) == nullptr);
  rig.shared->by_path["/team"].push_back(rig.Place(3, LimitUnit::kRequests, LimitWindow::kMinute, 5));
  Hold* const hold = rig.charges.Begin(rig.snapshot, rig.key, false);
  REQUIRE(hold != nullptr);
  REQUIRE(hold->limits.size() == 1);
  CHECK(hold->limits[0]->unit == LimitUnit::kRequests);
  rig.charges.Cancel(hold);
}

TEST_CASE("a node that does not know what others spent lets requests wait for a moment, and then refuses them") {
  Rig rig;
  rig.known = false;
  rig.key.counted = {rig.Place(1, LimitUnit::kRequests, LimitWindow::kMinute, 10)};
  Hold* const hold = rig.Start();
  const Refusal refusal = rig.charges.Admit(*hold);
  CHECK(refusal.unconfirmed);
  CHECK(rig.charges.MayPark(*hold, Instant::FromMicros(0)));
  CHECK(rig.charges.MayPark(*hold, Instant::FromMicros(29'000)));
  CHECK_FALSE(rig.charges.MayPark(*hold, Instant::FromMicros(30'000)));
  rig.known = true;
  CHECK(rig.charges.Admit(*hold).limit == nullptr);
  rig.charges.Cancel(hold);
}

TEST_CASE("a request that lacks only confirmations also waits for as long as they take, unless quota.park is 0") {
  Rig rig;
  rig.key.counted = {rig.Place(1, LimitUnit::kRequests, LimitWindow::kMinute, 10)};
  rig.words[rig.key.counted[0].place].free = 0;
  Hold* const hold = rig.Start();
  CHECK(rig.charges.Admit(*hold).unconfirmed);
  CHECK(rig.charges.MayPark(*hold, Instant::FromMicros(0)));
  CHECK(rig.charges.MayPark(*hold, Instant::FromMicros(529'000)));
  CHECK_FALSE(rig.charges.MayPark(*hold, Instant::FromMicros(530'000)));
  CHECK_FALSE(Charges(rig.words, 0, rig, {Duration()}).MayPark(*hold, Instant::FromMicros(0)));
  rig.charges.Cancel(hold);
}

TEST_CASE("a caller is told which limit is used up, what is left, and when to come back") {
  Rig rig;
  rig.key.counted = {rig.Place(1, LimitUnit::kRequests, LimitWindow::kMinute, 1),
                     rig.Place(2, LimitUnit::kTokens, LimitWindow::kMinute, 5'000)};
  Hold* const hold = rig.Start();
  REQUIRE(rig.charges.Admit(*hold).limit == nullptr);
  std::string lines;
  AppendLimitLines(rig.charges, *hold, false, 0, lines);
  CHECK(lines ==
        "x-ratelimit-limit-requests: 1\r\nx-ratelimit-remaining-requests: 0\r\nx-ratelimit-reset-requests: 60s\r\n"
        "x-ratelimit-limit-tokens: 5000\r\nx-ratelimit-remaining-tokens: 4475\r\nx-ratelimit-reset-tokens: 60s\r\n");
  lines.clear();
  AppendLimitLines(rig.charges, *hold, true, 1'767'571'200, lines);
  CHECK(lines.find("anthropic-ratelimit-requests-reset: 2026-01-05T00:01:00Z\r\n") != std::string::npos);
  Hold* const late = rig.Start();
  const RefusalText text = TextOf(rig.charges.Admit(*late));
  CHECK(text.code == "rate_limit_exceeded");
  CHECK(text.message == "This API key is limited to 1 request per minute. Try again in 61 s.");
  CHECK(text.lines.starts_with("Retry-After: 61\r\n"));
  rig.charges.Cancel(late);
  rig.charges.Cancel(hold);

  CountedLimit budget = rig.Place(3, LimitUnit::kMicroUsd, LimitWindow::kMonth, 12'500'000);
  const RefusalText spent = TextOf({.limit = &budget, .unconfirmed = false, .retry_after = Duration::Seconds(90'000)});
  CHECK(spent.code == "insufficient_quota");
  CHECK(spent.message ==
        "This API key has a budget of 12.50 USD per month, and the remainder does not cover this request. Try again in "
        "25 "
        "hours.");
  const RefusalText days = TextOf({.limit = &budget, .unconfirmed = false, .retry_after = Duration::Seconds(630'000)});
  CHECK(days.message.ends_with("Try again in 8 days."));
  budget.window = LimitWindow::kHour;
  CHECK(TextOf({.limit = &budget, .unconfirmed = false, .retry_after = {}}).message.find("12.50 USD per hour") !=
        std::string::npos);
  CHECK(spent.lines == "Retry-After: 90000\r\nretry-after-ms: 90000000\r\nx-should-retry: false\r\n");
}

}  // namespace aurora::charges

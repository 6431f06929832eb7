#include "dataplane/routing/health/health.h"

#include <array>
#include <string>

#include "tests/support/test.h"

namespace aurora::health {
namespace {

Instant At(int64_t ms) { return Instant::FromMicros(1'000'000'000 + ms * 1000); }

model::Provider Make(std::initializer_list<uint32_t> weights) {
  model::Provider provider;
  provider.slot = 3;
  provider.resilience.breaker_failures = 2;
  provider.resilience.breaker_open = Duration::Seconds(10);
  model::Slot slot = 10;
  for (const uint32_t w : weights) {
    model::Credential credential;
    credential.slot = slot++;
    credential.weight = w;
    provider.credentials.push_back(credential);
  }
  return provider;
}

}  // namespace

TEST_CASE("a breaker opens after consecutive failures, lets one probe through, and closes on success") {
  Health health{Rng(1)};
  const model::Provider p = Make({});
  for (const bool connects : {false, true}) {
    const Target target{p, 5};
    const auto fail = [&](Instant at) {
      connects ? health.AnswerFailed(target, at) : health.ConnectFailed(p, at);
    };
    CHECK(health.TryTarget(target, At(0)));
    fail(At(0));
    CHECK(health.TryTarget(target, At(1)));
    health.Succeeded(target);
    fail(At(2));
    CHECK(health.Breaker(target, At(3)) == BreakerState::kClosed);
    fail(At(3));
    CHECK(health.Breaker(target, At(4)) == BreakerState::kOpen);
    CHECK_FALSE(health.TryTarget(target, At(9000)));
    CHECK(health.Breaker(target, At(10003)) == BreakerState::kHalfOpen);
    CHECK(health.TryTarget(target, At(10003)));
    CHECK_FALSE(health.TryTarget(target, At(10004)));
    fail(At(10005));
    CHECK_FALSE(health.TryTarget(target, At(20000)));
    CHECK(health.TryTarget(target, At(20006)));
    health.Unknown(target);
    CHECK(health.TryTarget(target, At(20007)));
    health.Succeeded(target);
    CHECK(health.Breaker(target, At(20008)) == BreakerState::kClosed);
  }
}

TEST_CASE("a provider without a slot is remembered nowhere") {
  Health health{Rng(1)};
  model::Provider p = Make({});
  p.slot = model::kNoSlot;
  const Target target{p, model::kNoSlot};
  for (int i = 0; i < 5; ++i) {
    health.AnswerFailed(target, At(i));
    health.ConnectFailed(p, At(i));
  }
  health.Rest(target, At(60'000));
  health.StreamOptionsRefused(p.slot);
  CHECK(health.TryTarget(target, At(10)));
  CHECK_FALSE(health.RefusesStreamOptions(p.slot));
}

TEST_CASE("a breaker that opens and one that closes are each told once") {
  Health health{Rng(1)};
  const model::Provider p = Make({});
  const Target target{p, 5};
  const auto told = [&] {
    std::string text;
    for (const BreakerChange& change : health.TakeChanges()) {
      text += (change.of_model ? "model " : "provider ") + std::to_string(change.slot) +
              (change.open ? " gone; " : " back; ");
    }
    return text;
  };
  health.ConnectFailed(p, At(0));
  CHECK_FALSE(health.changed());
  for (int i = 1; i < 10; ++i) {
    health.ConnectFailed(p, At(i));
  }
  CHECK(health.changed());
  CHECK(told() == "provider 3 gone; ");
  health.ConnectFailed(p, At(20'000));
  CHECK(told().empty());
  health.AnswerFailed(target, At(30'000));
  health.AnswerFailed(target, At(30'001));
  CHECK(told() == "provider 3 back; model 5 gone; ");
  health.Succeeded(target);
  CHECK(told() == "model 5 back; ");
  health.Succeeded(target);
  CHECK_FALSE(health.changed());
  health.Rest(target, At(60'000));  // the provider asked for a pause
  health.Succeeded(target);
  CHECK(told().empty());
}

TEST_CASE("a model that fails takes no other model of its provider with it; a provider out of reach takes all") {
  Health health{Rng(1)};
  const model::Provider p = Make({});
  for (int i = 0; i < 10; ++i) {
    health.AnswerFailed({p, 5}, At(i));
  }
  CHECK(health.Breaker({p, 5}, At(11)) == BreakerState::kOpen);
  CHECK(health.TryTarget({p, 6}, At(11)));
  CHECK(health.TryTarget({p}, At(11)));
  health.ConnectFailed(p, At(12));
  health.ConnectFailed(p, At(13));
  CHECK_FALSE(health.TryTarget({p, 6}, At(14)));
  CHECK_FALSE(health.TryTarget({p}, At(14)));
}

TEST_CASE("others wait for a probe that thinks no longer than five seconds") {
  Health health{Rng(1)};
  model::Provider p = Make({});
  p.resilience.breaker_failures = 1;
  p.timeouts.first_byte = Duration::Seconds(600);
  health.AnswerFailed({p, 5}, At(0));
  CHECK(health.TryTarget({p, 5}, At(10'000)));
  CHECK_FALSE(health.TryTarget({p, 5}, At(14'999)));
  CHECK(health.TryTarget({p, 5}, At(15'000)));
}

TEST_CASE("a model rests as long as its provider asked for") {
  Health health{Rng(1)};
  const model::Provider p = Make({});
  health.Rest({p, 5}, At(40'000));
  CHECK_FALSE(health.TryTarget({p, 5}, At(39'999)));
  CHECK(health.TryTarget({p, 6}, At(0)));
  CHECK(health.TryTarget({p, 5}, At(40'000)));
}

TEST_CASE("a breaker with no failure limit never opens") {
  Health health{Rng(1)};
  model::Provider p = Make({});
  p.resilience.breaker_failures = 0;
  for (int i = 0; i < 100; ++i) {
    health.ConnectFailed(p, At(i));
    health.AnswerFailed({p, 5}, At(i));
  }
  health.Rest({p, 5}, At(10'000));
  CHECK(health.TryTarget({p, 5}, At(101)));
}

TEST_CASE("credentials are drawn by weight, and a cooling or tried one is never drawn") {
  Health health{Rng(7)};
  const model::Provider p = Make({1, 3, 6});
  std::array<int, 3> drawn{};
  for (int i = 0; i < 10000; ++i) {
    ++drawn[static_cast<size_t>(health.ChooseCredential(p, 0, At(0)))];
  }
  CHECK(drawn[0] > 800);
  CHECK(drawn[0] < 1200);
  CHECK(drawn[2] > 5700);
  CHECK(drawn[2] < 6300);
  health.CoolCredential(p.credentials[2].slot, At(5000));
  for (int i = 0; i < 100; ++i) {
    CHECK(health.ChooseCredential(p, 1, At(100)) == 1);
  }
  health.CoolCredential(p.credentials[1].slot, At(3000));
  CHECK(health.ChooseCredential(p, 1, At(100)) == -1);
  Instant ready;
  CHECK(health.SoonestCredential(p, At(100), ready) >= 0);
  CHECK(ready == At(100));
  health.CoolCredential(p.credentials[0].slot, At(4000));
  const int soonest = health.SoonestCredential(p, At(100), ready);
  REQUIRE(soonest >= 0);
  CHECK(ready == At(3000));
  health.WakeCredential(p.credentials[static_cast<size_t>(soonest)].slot);
  CHECK(health.SoonestCredential(p, At(100), ready) == soonest);
  CHECK(ready == At(100));
  CHECK(health.SoonestCredential(Make({}), At(100), ready) == -1);
  CHECK(health.ChooseCredential(p, 0, At(3000)) == 1);
}

TEST_CASE("a credential with the weight 0 is not used, even while the others cool down") {
  Health health{Rng(7)};
  const model::Provider p = Make({0, 1});
  for (uint64_t conversation = 0; conversation < 100; ++conversation) {
    CHECK(health.ChooseCredential(p, 0, At(0), conversation) == 1);
  }
  health.CoolCredential(p.credentials[1].slot, At(5000));
  CHECK_FALSE(health.HasCredential(p, 0, At(100)));
  CHECK(health.ChooseCredential(p, 0, At(100)) == -1);
  Instant ready;
  CHECK(health.SoonestCredential(p, At(100), ready) == 1);
}

TEST_CASE("a conversation keeps its credential, and many of them are spread by weight") {
  Health health{Rng(7)};
  Health another{Rng(8)};
  model::Provider p = Make({1, 3, 6});
  for (size_t i = 0; i < p.credentials.size(); ++i) {
    p.credentials[i].id = "key-" + std::to_string(i);
  }
  std::array<int, 3> drawn{};
  for (uint64_t conversation = 1; conversation <= 10000; ++conversation) {
    const int first = health.ChooseCredential(p, 0, At(0), conversation);
    CHECK(another.ChooseCredential(p, 0, At(0), conversation) == first);
    ++drawn[static_cast<size_t>(first)];
  }
  CHECK(drawn[0] > 800);
  CHECK(drawn[0] < 1200);
  CHECK(drawn[2] > 5700);
  CHECK(drawn[2] < 6300);
  // While one rests, only its conversations go elsewhere. They come back.
  for (uint64_t conversation = 1; conversation <= 100; ++conversation) {
    const int first = another.ChooseCredential(p, 0, At(0), conversation);
    health.CoolCredential(p.credentials[2].slot, At(5000));
    const int meanwhile = health.ChooseCredential(p, 0, At(100), conversation);
    CHECK((first == 2 ? meanwhile != 2 : meanwhile == first));
    CHECK(health.ChooseCredential(p, 0, At(5000), conversation) == first);
    CHECK(health.ChooseCredential(p, 1u << first, At(5000), conversation) != first);
  }
  CHECK(health.ChooseCredential(p, 7, At(0), 1) == -1);
}

TEST_CASE("a shorter rest does not end a longer one") {
  Health health{Rng(1)};
  health.CoolCredential(1, At(60'000));
  health.CoolCredential(1, At(5'000));
  CHECK_FALSE(health.CredentialReady(1, At(59'999)));
  CHECK(health.CredentialReady(1, At(60'000)));
}

TEST_CASE("retries are bounded by a fifth of the requests plus three a second") {
  Health health{Rng(1)};
  int retried = 0;
  while (health.TryRetry(At(0))) {
    ++retried;
  }
  CHECK(retried <= 100);
  for (int i = 0; i < 50; ++i) {
    health.RequestStarted(At(0));
  }
  int more = 0;
  while (health.TryRetry(At(0))) {
    ++more;
  }
  CHECK(more == 10);
  CHECK_FALSE(health.TryRetry(At(100)));
  int later = 0;
  while (health.TryRetry(At(2000))) {
    ++later;
  }
  CHECK(later == 6);
}

TEST_CASE("Retry-After is read as seconds or as a date, and never exceeds an hour") {
  const Duration fallback = Duration::Seconds(30);
  CHECK(ParseRetryAfter("7", 0, fallback) == Duration::Seconds(7));
  CHECK(ParseRetryAfter("1.5", 0, fallback) == Duration::Millis(1500));
  CHECK(ParseRetryAfter("999999999999", 0, fallback) == Duration::Seconds(3600));
  CHECK(ParseRetryAfter("", 0, fallback) == fallback);
  CHECK(ParseRetryAfter("soon", 0, fallback) == fallback);
  for (const char* bad : {"-5", ".", "1.2.3", "1e3", "0x10", "nan"}) {
    CHECK(ParseRetryAfter(bad, 0, fallback) == fallback);
  }
  CHECK(ParsePause("250", "7", 0, fallback) == Duration::Millis(250));
  CHECK(ParsePause("", "7", 0, fallback) == Duration::Seconds(7));
  CHECK(ParsePause("soon", "", 0, fallback) == fallback);
  CHECK(ParseRetryAfter("Sun, 06 Nov 1994 08:49:37 GMT", 784111777 - 20, fallback) == Duration::Seconds(20));
  CHECK(ParseRetryAfter("Sun, 06 Nov 1994 08:49:37 GMT", 784111777 + 20, fallback) == Duration::Seconds(0));
  CHECK(ParseRetryAfter("Sun, 06 Xxx 1994 08:49:37 GMT", 0, fallback) == fallback);
}

TEST_CASE("the time until a limit of OpenAI's is whole again is read in its own form") {
  CHECK(ParseReset("6m0s") == Duration::Seconds(360));
  CHECK(ParseReset("1h2m3.5s") == Duration::Seconds(3600));
  CHECK(ParseReset("12ms") == Duration::Millis(12));
  CHECK(ParseReset("1.5s") == Duration::Millis(1500));
  for (const char* bad : {"", "s", "5", "5d", "-5s", "1s x"}) {
    CHECK(ParseReset(bad) == Duration());
  }
}

TEST_CASE("what fails elsewhere gets one probe, whose result counts") {
  Health health{Rng(1)};
  const model::Provider p = Make({});
  const Target target{p, 5};
  health.FailsElsewhere(target, At(0));
  CHECK(health.Breaker(target, At(0)) == BreakerState::kHalfOpen);
  CHECK(health.Breaker({p, 6}, At(0)) == BreakerState::kClosed);
  CHECK(health.TryTarget(target, At(1)));
  CHECK(!health.TryTarget(target, At(2)));
  health.AnswerFailed(target, At(3));
  CHECK(health.Breaker(target, At(4)) == BreakerState::kOpen);
  health.WorksElsewhere(target);  // here it has failed, so that is no hint any more
  CHECK(health.Breaker(target, At(5)) == BreakerState::kOpen);
  CHECK(health.TakeChanges().size() == 1);
  health.FailsElsewhere({p}, At(6));
  CHECK(health.TryTarget({p, 6}, At(7)));
  health.Succeeded({p, 6});
  CHECK(health.Breaker({p, 6}, At(8)) == BreakerState::kClosed);
  CHECK(health.TakeChanges().empty());
}

TEST_CASE("a hint ends when the target works elsewhere, or by itself") {
  Health health{Rng(1)};
  const model::Provider p = Make({});
  const Target target{p, 5};
  health.FailsElsewhere(target, At(0));
  health.WorksElsewhere(target);
  CHECK(health.Breaker(target, At(1)) == BreakerState::kClosed);
  health.FailsElsewhere(target, At(1000));
  const Instant later = At(1000) + Health::kHintLasts;
  CHECK(health.Breaker(target, later) == BreakerState::kClosed);
  CHECK(health.TryTarget(target, later));
  CHECK(health.TryTarget(target, later));
  health.AnswerFailed(target, later);  // two failures open a breaker, so the hint must not count as one
  CHECK(health.Breaker(target, later) == BreakerState::kClosed);
}

}  // namespace aurora::health

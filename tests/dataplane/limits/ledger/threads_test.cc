#include <atomic>
#include <thread>

#include "dataplane/limits/ledger/driver.h"
#include "tests/support/test.h"

namespace aurora::quota {
namespace {

TEST_CASE("two loops and a keeper on the same words lose no unit and admit no unit too many") {
  constexpr int64_t kMax = 20'000;
  const Limit limits[] = {{MakeLimitId(256, Window::kDay), kMax},
                          {MakeLimitId(512, Window::kRunning), 3},
                          {MakeLimitId(768, Window::kDay), kMax * 10}};
  Words words(2);
  int64_t now_us = 1'000'000;
  const auto now = [&] { return Moment{Instant::FromMicros(now_us), 1'000'000}; };
  Keeper keeper({.node = 1, .life = 1, .first_number = 1}, words, now());
  const std::vector<Index> places = keeper.SetLimits(now(), limits).value().places;
  Outbox out;
  REQUIRE(keeper.SetMembers(now(), {}, out).ok());

  std::atomic<int64_t> admitted{0};
  std::atomic<int64_t> running{0};
  std::atomic<int64_t> running_most{0};
  std::atomic<int> done{0};
  const auto loop = [&](size_t index) {
    Admission admission(words, index);
    for (int i = 0; i < 200'000 && admitted.load() < kMax; ++i) {
      Booking bookings[] = {{.limit = places[0], .units = 1},
                            {.limit = places[1], .running = true, .units = 1},
                            {.limit = places[2], .units = 5}};
      if (admission.Admit(bookings).kind != Verdict::Kind::kAdmitted) {
        std::this_thread::yield();
        continue;
      }
      ++admitted;
      const int64_t most = ++running;
      if (most > running_most.load()) {
        running_most.store(most);
      }
      admission.Settle(bookings[2], 3);
      --running;
      admission.Release(bookings[1]);
    }
    ++done;
  };
  std::thread first(loop, 0);
  std::thread second(loop, 1);
  while (done.load() < 2) {
    now_us += 1000;
    out.Clear();
    keeper.Step(now(), out);
  }
  first.join();
  second.join();
  for (int i = 0; i < 100; ++i) {
    now_us += 100'000;
    keeper.Step(now(), out);
  }
  CHECK(admitted.load() > 0);
  CHECK(admitted.load() <= kMax);
  CHECK(running_most.load() <= 3);
  CHECK(words[places[1]].free.load() == 3);
  const int64_t spent = keeper.Explain(now(), places[0]).spent;
  CHECK(spent >= admitted.load());
  CHECK(words[places[0]].free.load() == kMax - spent);
  // A refund whose second cannot be told stays booked; nothing else may be missing or too much.
  const int64_t tokens = keeper.Explain(now(), places[2]).spent;
  CHECK(tokens >= 3 * admitted.load());
  CHECK(words[places[2]].free.load() == 10 * kMax - tokens);
}

}  // namespace
}  // namespace aurora::quota

// Once warm, a request allocates nothing: this test counts every malloc of the loop's thread while 1 KB requests pass.
// Thread: only threads that have switched the counter on are counted. Not built with sanitizers, which replace malloc
// themselves.
#include <cstdlib>

#include <dlfcn.h>

#include "dataplane/limits/admission/charges.h"
#include "dataplane/limits/ledger/keeper.h"
#include "tests/dataplane/server/downstream/harness.h"
#include "tests/support/test.h"

namespace {
thread_local bool counting = false;
std::atomic<uint64_t> allocations{0};
}  // namespace

// glibc's own functions. Defining malloc here replaces it for the whole process, including operator new.
extern "C" {
void* __libc_malloc(size_t size);
void* __libc_calloc(size_t count, size_t size);
void* __libc_realloc(void* old, size_t size);

void* malloc(size_t size) {
  if (counting) {
    allocations.fetch_add(1, std::memory_order_relaxed);
  }
  return __libc_malloc(size);
}
void* calloc(size_t count, size_t size) {
  if (counting) {
    allocations.fetch_add(1, std::memory_order_relaxed);
  }
  return __libc_calloc(count, size);
}
void* realloc(void* old, size_t size) {
  if (counting) {
    allocations.fetch_add(1, std::memory_order_relaxed);
  }
  return __libc_realloc(old, size);
}
}

namespace aurora::server::testing {

// How often 500 requests allocate on the loop, after 200 others.
uint64_t AllocationsOf(Gateway& gateway) {
  Socket client = Socket::Connect(gateway.port());
  const std::string request = ChatRequest();
  const auto pass = [&](int count) {
    for (int i = 0; i < count; ++i) {
      REQUIRE(client.Send(request));
      REQUIRE(client.ReadResponse().status == 200);
    }
  };
  pass(200);
  // OnLoop itself allocates only on the calling thread, which is not counted.
  gateway.OnLoop([] { return counting = true; });
  allocations = 0;
  pass(500);
  const uint64_t counted = allocations;
  gateway.OnLoop([] { return counting = false; });
  return counted;
}

std::string Answer() {
  return R"({"id":"c","choices":[{"index":0,"message":{"role":"assistant","content":")" + std::string(700, 'y') +
         R"("}}],"usage":{"prompt_tokens":7,"completion_tokens":3}})";
}

TEST_CASE("a warm 1 KB request allocates nothing on the loop", "[server]") {
  Provider provider(Provider::Always(Answer()));
  Gateway gateway(provider.port());
  CHECK(AllocationsOf(gateway) == 0);
}

// A node that is alone. Only the gateway's one loop calls it.
struct Alone final : charges::Keeper {
  Alone() {
    quota::Outbox out;
    keeper.SetMembers(Now(), {}, out).IgnoreError();
  }
  model::CountedLimit Place(uint64_t id, model::LimitUnit unit, model::LimitWindow window) {
    const quota::Limit limit{quota::MakeLimitId(id * 8, static_cast<quota::Window>(window)), 1'000'000};
    const quota::Index place = keeper.SetLimits(Now(), {&limit, 1}).value().places[0];
    return {.id = limit.id,
            .max = limit.max,
            .place = place,
            .unit = unit,
            .window = window,
            .path = nullptr};
  }
  static quota::Moment Now() { return {Instant::FromMicros(1'000'000), 1'767'571'200}; }
  bool ready() const override { return true; }
  void Wake() override {}
  Duration RetryAfter(quota::Index, int64_t) override { return Duration::Seconds(1); }

  quota::Words words{1};
  quota::Keeper keeper{{.node = 1, .life = 7, .first_number = 1}, words, Now()};
};

TEST_CASE("a warm request of a key with limits allocates nothing on the loop either", "[server]") {
  using model::LimitUnit;
  using model::LimitWindow;
  Alone alone;
  GatewayOptions options;
  options.limits = {alone.Place(1, LimitUnit::kRequests, LimitWindow::kMinute),
                    alone.Place(2, LimitUnit::kTokens, LimitWindow::kMinute),
                    alone.Place(3, LimitUnit::kTokens, LimitWindow::kDay),
                    alone.Place(4, LimitUnit::kRunning, LimitWindow::kRunning),
                    alone.Place(5, LimitUnit::kMicroUsd, LimitWindow::kMonth)};
  options.adjust = [&alone](Worker::Options& worker) {
    worker.words = &alone.words;
    worker.keeper = &alone;
  };
  Provider provider(Provider::Always(Answer()));
  Gateway gateway(provider.port(), options);
  CHECK(AllocationsOf(gateway) == 0);
}

TEST_CASE("the counter sees an allocation", "[server]") {
  allocations = 0;
  counting = true;
  auto made = std::make_unique<std::string>(4096, 'x');
  counting = false;
  CHECK(made->size() == 4096);
  CHECK(allocations >= 2);
}

}  // namespace aurora::server::testing

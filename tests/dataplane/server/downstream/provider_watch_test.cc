#include "dataplane/server/downstream/provider_watch.h"

#include <thread>

#include "tests/dataplane/server/downstream/harness.h"
#include "tests/support/test.h"

namespace aurora::server::testing {
namespace {

struct Told {
  ProviderWatch watch{[this](const ProviderNews& news) { lines.push_back(std::string(news.type) + ": " + news.text); }};
  std::vector<std::string> lines;
};

model::Provider ProviderX() {
  model::Provider provider;
  provider.name = "x";
  provider.tls = true;
  provider.authority = "api.x.example";
  return provider;
}

}  // namespace

TEST_CASE("of all loops the first one tells that a provider is gone, and the first one that it is back", "[server]") {
  Told told;
  const model::Provider x = ProviderX();
  for (const bool open : {true, false}) {
    std::vector<std::thread> loops;
    for (int i = 0; i < 8; ++i) {
      loops.emplace_back([&] { told.watch.BreakerChanged(x, "", open); });
    }
    for (std::thread& loop : loops) {
      loop.join();
    }
  }
  REQUIRE(told.lines.size() == 2);
  CHECK(told.lines[0] ==
        "provider_unreachable: provider x cannot be reached: 5 connections in a row to https://api.x.example failed");
  CHECK(told.lines[1] == "provider_reachable: provider x can be reached again");
}

TEST_CASE("a model that keeps failing is told beside its provider", "[server]") {
  Told told;
  const model::Provider x = ProviderX();
  told.watch.BreakerChanged(x, "m", true);
  told.watch.BreakerChanged(x, "", true);
  told.watch.BreakerChanged(x, "m", true);
  told.watch.BreakerChanged(x, "m", false);
  REQUIRE(told.lines.size() == 3);
  CHECK(told.lines[0] == "model_failing: model m of provider x keeps failing: 5 requests in a row failed or timed out");
  CHECK(told.lines[2] == "model_working: model m of provider x works again");
}

TEST_CASE("a failure that lasts is told now and then, with a count", "[server]") {
  Told told;
  const model::Provider x = ProviderX();
  const Instant start = Instant::FromMicros(1'000'000);
  told.watch.BreakerChanged(x, "", true);
  for (int second = 1; second <= 700; ++second) {
    told.watch.Failed(x, "", 2, start + Duration::Seconds(second));
    told.watch.Look(start + Duration::Seconds(second));
  }
  REQUIRE(told.lines.size() == 3);
  CHECK(told.lines[1] == "provider_unreachable: provider x cannot be reached, still: 122 requests failed in 60 s");
  CHECK(told.lines[2] == "provider_unreachable: provider x cannot be reached, still: 1202 requests failed in 10 min");
  told.watch.BreakerChanged(x, "", false);
  CHECK(told.lines.size() == 4);
  told.watch.Look(start + Duration::Seconds(9000));
  CHECK(told.lines.size() == 4);
}

TEST_CASE("a credential that is refused is told once, and so is that it works again", "[server]") {
  Told told;
  const model::Provider x = ProviderX();
  const Instant start = Instant::FromMicros(1'000'000);
  const auto answered = [&](health::CredentialReport report, int64_t second) {
    told.watch.CredentialAnswered(x, "main", report, start + Duration::Seconds(second));
  };
  for (int second = 0; second < 50; ++second) {
    answered({.slot = 1, .refused = 9, .status = 401}, second);
    answered({.slot = 1, .limited = 1}, second);
  }
  answered({.slot = 1, .works = true}, 200);
  answered({.slot = 1, .works = true}, 201);
  CHECK(told.lines == std::vector<std::string>{
                          "credential_refused: credential main of provider x is rejected: the provider returns 401",
                          "credential_limited: credential main of provider x is rate limited and in cooldown: the "
                          "provider returns 429",
                          "credential_accepted: credential main of provider x is accepted again",
                          "credential_unlimited: credential main of provider x is no longer rate limited"});
}

TEST_CASE("what failed before a restart is told once when it works again, and not anew while it fails", "[server]") {
  Told before;
  const model::Provider x = ProviderX();
  before.watch.BreakerChanged(x, "", true);
  before.watch.BreakerChanged(x, "m", true);
  before.watch.BreakerChanged(x, "well", true);
  before.watch.BreakerChanged(x, "well", false);
  Told after;
  for (const std::string& line : before.lines) {
    const size_t colon = line.find(": ");
    after.watch.Recall(line.substr(0, colon), line.substr(colon + 2));
  }
  after.watch.Recall("certificate_expires", "provider x cannot be reached");
  CHECK(after.watch.Failing(x, ""));
  CHECK(after.watch.Failing(x, "m"));
  CHECK_FALSE(after.watch.Failing(x, "well"));
  after.watch.BreakerChanged(x, "m", true);
  CHECK(after.lines.empty());
  after.watch.BreakerChanged(x, "m", false);
  after.watch.BreakerChanged(x, "", false);
  CHECK(after.lines == std::vector<std::string>{"model_working: model m of provider x works again",
                                                "provider_reachable: provider x can be reached again"});
}

TEST_CASE("a provider that failed before a restart is reported when its first answer comes", "[server]") {
  const Provider provider(Provider::Always(std::string(kAnswer)));
  std::mutex mutex;
  std::vector<std::string> reports;
  GatewayOptions options;
  options.adjust = [&](Worker::Options& worker) {
    worker.failed_before = [](const model::Provider&, std::string_view) { return true; };
    worker.on_breaker = [&](const model::Provider& p, std::string_view model, bool open) {
      const std::lock_guard lock(mutex);
      reports.push_back(p.name + "/" + std::string(model) + (open ? " open" : " closed"));
    };
  };
  Gateway gateway(provider.port(), options);
  Socket client = Socket::Connect(gateway.port());
  for (int i = 0; i < 2; ++i) {
    REQUIRE(client.Send(ChatRequest()));
    CHECK(client.ReadResponse().status == 200);
  }
  REQUIRE(Eventually([&] {
    const std::lock_guard lock(mutex);
    return reports.size() == 2;
  }));
  gateway.Stop();
  CHECK(reports == std::vector<std::string>{"up/ closed", "up/m closed"});
}

TEST_CASE("a loop reports a provider out of reach once, however many requests fail", "[server]") {
  uint16_t closed_port = 0;
  {
    const Provider gone(Provider::Always("{}"));
    closed_port = gone.port();
  }
  std::mutex mutex;
  std::vector<std::string> reports;
  const auto count = [&] {
    const std::lock_guard lock(mutex);
    return reports.size();
  };
  GatewayOptions options;
  options.adjust = [&](Worker::Options& worker) {
    worker.on_breaker = [&](const model::Provider& provider, std::string_view model, bool open) {
      const std::lock_guard lock(mutex);
      reports.push_back(provider.name + "/" + std::string(model) + (open ? " open" : " closed"));
    };
  };
  Gateway gateway(closed_port, options);
  Socket client = Socket::Connect(gateway.port());
  for (int i = 0; i < 8; ++i) {
    REQUIRE(client.Send(ChatRequest()));
    CHECK(client.ReadResponse().status >= 500);
  }
  REQUIRE(Eventually([&] { return count() > 0; }));
  gateway.Stop();
  CHECK(reports == std::vector<std::string>{"up/ open"});
}

}  // namespace aurora::server::testing

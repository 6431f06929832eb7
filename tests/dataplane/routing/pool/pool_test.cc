// A pool avoids a server that is hung or slow, and no other.
#include "dataplane/routing/pool/watch.h"
#include "tests/dataplane/routing/pool/simulation.h"
#include "tests/support/test.h"

namespace aurora::pool {
namespace {

constexpr uint64_t kSeeds = 10;

State WorstOf(const Simulation& sim) {
  return std::ranges::max(sim.replicas, {}, &Simulation::Replica::worst).worst;
}

TEST_CASE("with one of three replicas hung, fewer than 3 % of the requests of two minutes reach it") {
  Simulation::Traffic traffic;
  traffic.per_second = GENERATE(4, 20);
  traffic.measure = GENERATE(Measure::kStream, Measure::kWholeResponse);
  traffic.conversations = GENERATE(true, false);
  traffic.client_timeout = Duration::Millis(GENERATE(800, 10'000, 600'000));
  const int warm_up = GENERATE(0, 30);
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
    CAPTURE(traffic.per_second, traffic.measure, traffic.conversations, traffic.client_timeout.millis(), warm_up, seed);
    Simulation sim(traffic, seed);
    sim.Run(warm_up);
    sim.ResetCounts();
    sim.replicas[0].hung = true;
    sim.Run(30);
    CHECK(sim.StateOf(0) == State::kHung);
    sim.Run(90);
    CHECK(sim.counts.at_hung < 0.03 * sim.counts.requests);
    CHECK(std::max(sim.replicas[1].worst, sim.replicas[2].worst) <= State::kBusy);
    CHECK(sim.pool.Working() == 2);

    // A client that waits a few seconds gets its response from another server.
    CHECK((sim.counts.failed == 0 || traffic.client_timeout < Duration::Seconds(10)));
  }
}

TEST_CASE("requests also leave a hung replica if responses are slow, prompts are long, or two replicas hang") {
  Simulation::Traffic traffic{.client_timeout = Duration::Seconds(60)};
  size_t hung = 1;
  SECTION("responses that take seconds") {
    traffic = {
        .measure = Measure::kWholeResponse, .usual = Duration::Seconds(4), .client_timeout = traffic.client_timeout};
  }
  SECTION("coding agents") {
    traffic.prompt_tokens = 60'000;
    traffic.usual = Duration::Seconds(1);
  }
  SECTION("two replicas") {
    hung = 2;
  }
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
    CAPTURE(hung, traffic.usual.millis(), seed);
    Simulation sim(traffic, seed);
    sim.Run(60);
    sim.ResetCounts();
    for (size_t i = 0; i < hung; ++i) {
      sim.replicas[i].hung = true;
    }
    sim.Run(150);
    CHECK(sim.counts.at_hung < 0.05 * sim.counts.requests);
    CHECK(sim.counts.failed <= (hung == 1 ? 0 : 2));  // A request moves once, perhaps to the other hung replica.
    CHECK(sim.StateOf(0) == State::kHung);
  }
}

TEST_CASE("a hung replica is avoided even if all clients give up before their requests are overdue") {
  const Simulation::Traffic traffic{.spread = 0.1, .client_timeout = Duration::Millis(400)};
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
    CAPTURE(seed);
    Simulation sim(traffic, seed);
    sim.Run(30);
    sim.ResetCounts();
    sim.replicas[0].hung = true;
    sim.Run(120);
    CHECK(sim.counts.failed < 0.03 * sim.counts.requests);
    CHECK(sim.StateOf(0) == State::kHung);
  }
}

TEST_CASE("a hung replica is avoided even if its requests cannot move") {
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
    Simulation sim({.client_timeout = Duration::Seconds(5), .may_move = false}, seed);
    sim.replicas[0].hung = true;
    sim.Run(120);
    CHECK((sim.counts.failed < 0.03 * sim.counts.requests && sim.counts.moved == 0));
    CHECK(sim.StateOf(0) == State::kHung);
  }
}

TEST_CASE("a replica that works again gets its share back, even if it has become slower") {
  const Simulation::Traffic traffic{.per_second = GENERATE(2.0, 20.0),
                                    .measure = GENERATE(Measure::kStream, Measure::kWholeResponse)};
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
    CAPTURE(traffic.per_second, seed);
    Simulation sim(traffic, seed);
    sim.replicas[0].hung = true;
    sim.Run(60);
    sim.replicas[0] = {.slowdown = 1.5, .blocked_until = {}};
    sim.Run(traffic.per_second > 10 ? 15 : 50);
    CHECK(sim.StateOf(0) == State::kHealthy);
    sim.ResetCounts();
    sim.Run(100);
    CHECK(sim.ShareOf(0) > 0.2);
  }
}

TEST_CASE("a long prefill ejects no healthy server") {
  const bool blocks = GENERATE(false, true);
  const int64_t tokens = GENERATE(30'000, 100'000);
  const Simulation::Traffic traffic{.measure = GENERATE(Measure::kStream, Measure::kWholeResponse)};
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
    CAPTURE(blocks, tokens, seed);
    Simulation sim(traffic, seed);
    sim.Run(20);
    sim.ResetCounts();
    const size_t busy = sim.SendLongPrompt(tokens, Duration::Seconds(45), blocks);
    sim.Run(47);
    CHECK(WorstOf(sim) <= (blocks ? State::kBusy : State::kHealthy));
    if (!blocks) {
      CHECK(sim.counts.moved == 0);
      CHECK(sim.ShareOf(busy) > 0.1);  // The long prompt is load, so it gets less than a third.
    }
    CHECK(sim.counts.failed == 0);

    sim.ResetCounts();
    sim.Run(30);
    CHECK(sim.StateOf(busy) == State::kHealthy);
    CHECK(sim.ShareOf(busy) > 0.2);
  }
}

TEST_CASE("equal servers with very uneven responses are neither hung nor slow, and few requests run twice") {
  Simulation::Traffic traffic{.per_second = GENERATE(0.5, 5.0), .spread = 1};
  SECTION("streams") {
    traffic.usual = Duration::Millis(500);
  }
  SECTION("whole responses") {
    traffic.measure = Measure::kWholeResponse;
    traffic.usual = Duration::Seconds(5);
  }
  SECTION("editors that cancel most requests") {
    traffic.client_timeout = Duration::Millis(150);
  }
  Simulation::Counts all;
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
    CAPTURE(traffic.per_second, traffic.usual.millis(), seed);
    Simulation sim(traffic, seed);
    sim.Run(600);
    CHECK(WorstOf(sim) <= State::kBusy);
    all.moved += sim.counts.moved;
    all.requests += sim.counts.requests;
  }
  CHECK(all.moved < 0.02 * all.requests);
}

TEST_CASE("long whole responses after short ones neither run twice nor make a server hung") {
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
    CAPTURE(seed);
    Simulation sim({.measure = Measure::kWholeResponse, .spread = 0.1, .output_max = 20}, seed);
    sim.Run(10);
    sim.ResetCounts();
    sim.traffic.per_second = 0.3;
    sim.traffic.usual = Duration::Seconds(60);
    sim.traffic.output_max = 4000;
    sim.Run(600);
    CHECK(WorstOf(sim) == State::kHealthy);
    CHECK(sim.counts.moved == 0);
  }
}

TEST_CASE("a replica that hangs while the token limits rise is still found") {
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
    CAPTURE(seed);
    Simulation sim({.measure = Measure::kWholeResponse, .client_timeout = Duration::Seconds(30), .output_max = 50},
                   seed);
    sim.Run(10);
    sim.ResetCounts();
    sim.traffic.output_max = 0;
    sim.replicas[0].hung = true;
    sim.Run(120);
    CHECK(sim.StateOf(0) == State::kHung);
    CHECK(sim.counts.at_hung < 0.03 * sim.counts.requests);
  }
}

TEST_CASE("a much slower replica gets less, and its share again when it has recovered") {
  const Simulation::Traffic traffic{.conversations = GENERATE(true, false)};
  const bool between_tokens = GENERATE(false, true);
  const int warm_up = GENERATE(0, 30);
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
    CAPTURE(traffic.conversations, between_tokens, warm_up, seed);
    Simulation sim(traffic, seed);
    sim.Run(warm_up);
    sim.replicas[0].slowdown = between_tokens ? 1 : 10;
    sim.replicas[0].each_token = Duration::Millis(between_tokens ? 100 : 5);
    sim.Run(60);
    CHECK(sim.replicas[0].worst == State::kSlow);
    sim.ResetCounts();
    sim.Run(60);
    CHECK(sim.StateOf(0) == State::kSlow);
    CHECK((sim.ShareOf(0) > 0.005 && sim.ShareOf(0) < 0.13));

    sim.replicas[0] = {};
    sim.Run(90);
    CHECK(sim.StateOf(0) == State::kHealthy);
  }
}

TEST_CASE("while all replicas are slow, each keeps its share, and few requests run twice") {
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
    CAPTURE(seed);
    Simulation sim({}, seed);
    sim.Run(30);
    sim.ResetCounts();
    for (Simulation::Replica& replica : sim.replicas) {
      replica.slowdown = 40;
    }
    sim.Run(120);
    CHECK(WorstOf(sim) <= State::kSlow);
    CHECK((sim.counts.failed == 0 && sim.counts.moved < 0.05 * sim.counts.requests));
    for (size_t i = 0; i < sim.replicas.size(); ++i) {
      CHECK((sim.ShareOf(i) > 0.25 && sim.StateOf(i) == State::kHealthy));
    }
  }
}

TEST_CASE("while all replicas are hung, all get requests, and they serve as soon as they work again") {
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
    CAPTURE(seed);
    Simulation sim({.client_timeout = Duration::Seconds(10)}, seed);
    sim.Run(30);
    sim.ResetCounts();
    for (Simulation::Replica& replica : sim.replicas) {
      replica.hung = true;
    }
    sim.Run(200);
    for (size_t i = 0; i < sim.replicas.size(); ++i) {
      CHECK((sim.ShareOf(i) > 0.2 && sim.StateOf(i) == State::kHung));
      sim.replicas[i].hung = false;
    }
    CHECK((sim.pool.Working() == 3 && sim.counts.moved < 10));

    sim.Run(15);
    sim.ResetCounts();
    sim.Run(10);
    CHECK((sim.counts.failed == 0 && WorstOf(sim) == State::kHealthy));
  }
}

TEST_CASE("a server is reported once when it is avoided, and once when it works again or has left") {
  Simulation sim({}, 1);
  Pools pools{{0, sim.pool}};
  Watch watch;
  std::vector<std::string> events;
  const auto run = [&](int seconds) {
    for (events.clear(); seconds > 0; --seconds) {
      sim.Run(1);
      for (const News& news : watch.Look(pools, sim.now)) {
        events.push_back((news.avoided ? "-" : "+") + news.text);
      }
    }
  };

  sim.replicas[1].hung = true;
  run(60);
  REQUIRE(events.size() == 1);
  CHECK(events[0].starts_with("-server 1 of provider p is avoided because it is hung: its requests have had no first"));

  SECTION("it works again") {
    sim.replicas[1].hung = false;
    run(60);
    CHECK(events == std::vector<std::string>{"+server 1 of provider p works again"});
  }
  SECTION("it is replaced") {
    pools[0] = sim.pool.WithAddresses({"0", "2"});
    run(5);
    CHECK(events ==
          std::vector<std::string>{"+server 1 of provider p works again or is replaced: it has left the pool"});
  }
}

TEST_CASE("a server that refuses connections during a rollout raises no event") {
  const Pools pools{{0, Pool{"p", "host"}.WithAddresses({"0", "1"})}};
  Watch watch;
  pools.at(0).servers[0]->Failed(/*unreachable=*/true, Instant());
  CHECK(watch.Look(pools, Instant()).empty());
  CHECK(watch.Look(pools, Instant() + Duration::Seconds(10)).empty());
  const std::vector<News> news = watch.Look(pools, Instant() + Duration::Seconds(20));
  REQUIRE(news.size() == 1);
  CHECK(news[0].text == "server 0 of provider p is avoided because it is unreachable: it accepts no connections");
}

}  // namespace
}  // namespace aurora::pool

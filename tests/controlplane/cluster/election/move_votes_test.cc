#include <algorithm>

#include "tests/controlplane/cluster/election/bench.h"
#include "tests/support/test.h"

namespace aurora::election::testing {
namespace {

using Names = std::vector<std::string>;

// Shuts the nodes down as the driver does: each one ends as soon as it may, and leaves the roster.
void ShutDown(Bench& bench, const Names& names, int64_t within_ms = 15'000) {
  for (const std::string& name : names) {
    bench.Call(name, [&](Election& e, Outbox& out) {
      if (!e.HasSpareSuccessor(bench.now)) {
        e.Transfer(bench.now, "", out).IgnoreError();
      }
      e.BeginStop(bench.now);
    });
  }
  const auto ended = [&](const std::string& name) {
    if (!bench.dead.contains(name) && bench.core(name).MayStop(bench.now)) {
      bench.dead.insert(name);
    }
    return bench.dead.contains(name);
  };
  REQUIRE(bench.RunUntil([&] { return std::ranges::count_if(names, ended) == std::ssize(names); }, within_ms));
  std::vector<Member> members;
  for (const auto& [name, node] : bench.nodes) {
    if (!bench.dead.contains(name)) {
      members.push_back({name, name});
    }
  }
  for (const Member& member : members) {
    bench.Call(member.uid, [&](Election& e, Outbox& out) { e.SetMembers(bench.now, members, out); });
  }
}

void Settle(Bench& bench) {
  REQUIRE(bench.RunUntilActive("a"));
  bench.Run(11'000);
}

bool ServesWithoutGap(Bench& bench, const std::string& name, int64_t ms) {
  return !bench.RunUntil([&] { return bench.Active() != name; }, ms);
}

TEST_CASE("a voter that is not needed stops at once and keeps its vote") {
  Bench bench({"a", "b", "c"});
  Settle(bench);
  const Instant began = bench.now;
  ShutDown(bench, {"c"});
  CHECK(bench.now - began < Duration::Seconds(1));
  CHECK(ServesWithoutGap(bench, "a", 30'000));
  CHECK(bench.core("a").config().Voters() == Names{"a", "b", "c"});
}

// Restarts the nodes one by one, and returns how often that changed the leader.
int RestartInTurn(Bench& bench, const Names& order) {
  int changes = 0;
  for (const std::string& name : order) {
    changes += bench.Active() == name ? 1 : 0;
    ShutDown(bench, {name});
    bench.Restart(name);
    bench.Run(11'000);
    REQUIRE_FALSE(bench.Active().empty());
  }
  return changes;
}

TEST_CASE("a rolling restart in any order changes the leader at most twice") {
  Names order = {"a", "b", "c"};
  do {
    for (const std::string first : {"b", "c"}) {
      CAPTURE(order, first);
      Bench bench({"a", "b", "c"});
      Settle(bench);
      bench.Call("a", [&](Election& e, Outbox& out) { REQUIRE(e.Transfer(bench.now, first, out).ok()); });
      REQUIRE(bench.RunUntilActive(first));
      bench.Run(11'000);
      CHECK(RestartInTurn(bench, order) <= 2);
    }
  } while (std::ranges::next_permutation(order).found);
}

TEST_CASE("a rolling restart changes the leader at most twice even if a standby restarted shortly before") {
  Names order = {"a", "b", "c"};
  do {
    for (const std::string standby : {"b", "c"}) {
      for (const std::string first : {"b", "c"}) {
        CAPTURE(order, standby, first);
        Bench bench({"a", "b", "c"});
        Settle(bench);
        RestartInTurn(bench, {standby});
        bench.Call("a", [&](Election& e, Outbox& out) { REQUIRE(e.Transfer(bench.now, first, out).ok()); });
        REQUIRE(bench.RunUntilActive(first));
        bench.Run(11'000);
        CHECK(RestartInTurn(bench, order) <= 2);
      }
    }
  } while (std::ranges::next_permutation(order).found);
}

TEST_CASE("all standbys may stop, and they get their votes back") {
  Bench bench({"a", "b", "c"});
  Settle(bench);
  bench.Forget();
  SECTION("together") {
    ShutDown(bench, {"b", "c"});
  }
  SECTION("one after the other") {
    ShutDown(bench, {"c"});
    ShutDown(bench, {"b"});
  }
  CHECK(ServesWithoutGap(bench, "a", 30'000));
  CHECK(bench.core("a").config().Voters() == Names{"a"});
  bench.Restart("b");
  bench.Restart("c");
  CHECK(ServesWithoutGap(bench, "a", 25'000));
  CHECK(bench.core("a").config().Voters() == Names{"a", "b", "c"});
  for (const Event& event : bench.nodes.at("a").events) {
    CHECK(event.kind != Event::Kind::kLapsed);
  }
}

TEST_CASE("the leader and a standby may stop together") {
  Bench bench({"a", "b", "c"});
  Settle(bench);
  ShutDown(bench, {"a", "b"});
  REQUIRE(bench.RunUntilActive("c"));
  CHECK(ServesWithoutGap(bench, "c", 10'000));
}

TEST_CASE("a cluster that shuts down as a whole keeps its voters") {
  Bench bench({"a", "b", "c"});
  Settle(bench);
  ShutDown(bench, {"a", "b", "c"});
  CHECK(bench.core("a").config().VoterCount() == 3);
}

TEST_CASE("a cluster with observers that shuts down as a whole keeps its voters") {
  Bench bench({"a", "b", "c", "d", "e"}, 3);
  Settle(bench);
  ShutDown(bench, {"a", "b", "c", "d", "e"});
  CHECK(bench.core("a").config().Voters() == Names{"a", "b", "c"});
}

TEST_CASE("any number of voters that stop together pass their votes to the members that stay") {
  const size_t voters = GENERATE(3U, 5U, 9U);
  const size_t staying = GENERATE(1U, 3U);
  const bool has_leader = GENERATE(true, false);
  CAPTURE(voters, staying, has_leader);
  Names all;
  while (all.size() < voters + staying) {
    all.emplace_back(1, static_cast<char>('a' + all.size()));
  }
  Bench bench(all, voters);
  Settle(bench);
  if (!has_leader) {  // The successor stops before the lease reaches it.
    bench.Call("a", [&](Election& e, Outbox& out) { REQUIRE(e.Transfer(bench.now, "b", out).ok()); });
  }

  ShutDown(bench, Names(all.begin(), all.begin() + static_cast<std::ptrdiff_t>(voters)), 60'000);
  bench.Run(2000);
  const std::string successor = bench.Active();
  REQUIRE(successor >= all[voters]);
  CHECK(ServesWithoutGap(bench, successor, 30'000));
}

TEST_CASE("voters that stop together give no vote to a region that has none") {
  Bench bench({"a", "b", "c"});
  bench.Add("d", {.uid = "d", .node_id = "d", .region = "far"}, bench.nodes.at("a").disk);
  bench.Introduce();
  Settle(bench);
  ShutDown(bench, {"a", "b", "c"});
  CHECK(bench.core("d").config().Voters() == Names{"a", "b", "c"});
}

TEST_CASE("the votes of nodes that left move to the nodes that replace them") {
  Bench bench({"a", "b", "c", "d", "e"}, 3);
  Settle(bench);
  ShutDown(bench, {"b"});
  ShutDown(bench, {"c"});
  CHECK(ServesWithoutGap(bench, "a", 40'000));
  CHECK(bench.core("a").config().Voters() == Names{"a", "d", "e"});
}

TEST_CASE("all voters may be replaced by new members without a pause between them") {
  Bench bench({"a", "b", "c", "d", "e", "f"}, 3);
  REQUIRE(bench.RunUntilActive("a"));
  for (const std::string& name : GENERATE(Names{"a", "b", "c"}, Names{"c", "b", "a"})) {
    ShutDown(bench, {name});
    REQUIRE(bench.RunUntil([&] { return !bench.Active().empty(); }, 5000));
    CHECK(bench.core(bench.Active()).config().VoterCount() > 1);
  }
  bench.Run(60'000);
  CHECK(bench.core(bench.Active()).config().Voters() == Names{"d", "e", "f"});
}

TEST_CASE("a silent voter loses its vote after voter_timeout, and only to a node of its region") {
  const std::string region = GENERATE("east", "west");
  Bench bench({"a", "b", "c"});
  const Durable disk = bench.nodes.at("a").disk;
  bench.Add("a", {.uid = "a", .node_id = "a", .region = "west", .voter_timeout = Duration::Seconds(20)}, disk);
  bench.Add("c", {.uid = "c", .node_id = "c", .region = "east"}, disk);
  bench.Add("d", {.uid = "d", .node_id = "d", .region = region}, disk);
  bench.Introduce();
  Settle(bench);
  bench.dead.insert("c");
  bench.Run(19'000);
  CHECK(bench.core("a").config().Voters() == Names{"a", "b", "c"});
  CHECK(ServesWithoutGap(bench, "a", 15'000));
  CHECK(bench.core("a").config().Voters() == Names{"a", "b", region == "east" ? "d" : "c"});
}

}  // namespace
}  // namespace aurora::election::testing

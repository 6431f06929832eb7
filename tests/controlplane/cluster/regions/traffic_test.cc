// Which regions take traffic, among simulated nodes.
#include "controlplane/cluster/regions/traffic.h"

#include <algorithm>

#include "controlplane/cluster/regions/findings.h"
#include "shared/base/rng.h"
#include "tests/controlplane/cluster/regions/world.h"
#include "tests/support/test.h"

namespace aurora::regions {
namespace {

using Phases = World::Phases;

constexpr const char* kEu = "eu1 eu2 eux";
constexpr const char* kUs = "us1 us2 usx";
constexpr const char* kBoth = "eu1 eu2 eux us1 us2 usx";
constexpr Local kWithoutProvider = {.ready = true};

std::vector<std::string> Names() {
  return {"eu1", "eu2", "eux", "us1", "us2", "usx"};
}

World Running(const std::string& primary = "eu") {
  World world(Names(), primary);
  world.Start();
  world.Run(10);
  return world;
}

bool Mentions(const std::vector<std::string>& texts, std::string_view part) {
  return std::ranges::any_of(texts, [part](const std::string& text) { return text.find(part) != std::string::npos; });
}

bool HasGap(const Phases& phases) {
  return std::ranges::count(phases, "") > 0;
}

}  // namespace

TEST_CASE("a first start gives the traffic to all nodes of the primary region at once") {
  World world(Names());
  world.Set("", {});
  world.Start();
  world.Run(8);
  world.Set("us", kWell);
  CHECK(world.Run(2) == Phases{""});

  world.Set("eu", kWell);
  CHECK(world.Run(100) == Phases{kEu});
  CHECK(Warnings(world.At("usx")).empty());
  CHECK(TrafficRegions(world.At("usx")) == "eu");
}

TEST_CASE("a primary region that is installed later does not wait for a minute") {
  World world(Names());
  world.Start("us");
  CHECK(world.After(100) == kUs);
  world.Start("eu");
  CHECK(world.After(1) == kBoth);
  CHECK(world.After(10) == kEu);
}

TEST_CASE("a rolling restart moves no traffic") {
  World world = Running();
  for (const std::string& name : Names()) {
    world.Set(name, {});
    CHECK_FALSE(Mentions(world.Run(1), "us"));
    world.Kill(name);
    CHECK_FALSE(Mentions(world.Run(8), "us"));
    world.Start(name);
    world.Set(name, kWell);
    CHECK_FALSE(Mentions(world.Run(1), "us"));
    CHECK(world.Run(1) == Phases{kEu});
  }
}

TEST_CASE("one leaf that can serve keeps the traffic in the primary region") {
  World world = Running();
  world.Set("eu1", {});
  world.Set("eu2", {});
  CHECK(world.Run(100) == Phases{"eux"});
}

TEST_CASE("the secondary takes over, and traffic returns after a stable minute with an overlap") {
  World world = Running();
  SECTION("killed") {
    world.Kill("eu");
    CHECK(world.After(7) == kUs);
    world.Start("eu");
  }
  SECTION("frozen") {
    world.Freeze("eu", true);
    CHECK(world.After(7) == kUs);
    world.Freeze("eu", false);
  }
  SECTION("unready") {
    world.Set("eu", {});
    CHECK(world.After(2) == kUs);
  }
  SECTION("without providers") {
    world.Set("eu", kWithoutProvider);
    CHECK_FALSE(HasGap(world.Run(7)));
    CHECK(world.At("eux").verdict() == Verdict::kNoProvider);
  }
  SECTION("cut off from everything") {
    world.Move("eu", 1);
    world.Set("eu", kWithoutProvider);
    CHECK(world.After(7) == kBoth);
    world.Move("eu", 0);
  }

  world.Set("eu", kWell);
  CHECK_FALSE(HasGap(world.Run(1)));
  CHECK(world.Run(58) == Phases{kUs});
  CHECK(Mentions(Warnings(world.At("eu1")), "traffic goes to us until"));
  CHECK_FALSE(HasGap(world.Run(2)));
  CHECK(world.Run(9) == Phases{kBoth});
  CHECK(world.After(2) == kEu);
}

TEST_CASE("a flapping primary does not get the traffic back, unless the secondary fails") {
  World world = Running();
  for (int round = 0; round < 5; ++round) {
    world.Kill("eu");
    CHECK(world.After(7) == kUs);
    world.Start("eu");
    CHECK(world.Run(45) == Phases{kUs});
  }
  world.Kill("us");
  CHECK(world.After(6) == kEu);
}

TEST_CASE("a node that was cut off or frozen takes no traffic away from a primary that never failed") {
  World world = Running();
  world.Move("us1", 1);
  world.Freeze("us2", true);
  world.Kill("usx");
  world.Run(20);

  world.Move("us1", 0);
  world.Freeze("us2", false);
  world.Start("eu1");
  world.Run(1);
  CHECK(world.Run(61) == Phases{"eu1 eu2 eux us1", kEu});
}

TEST_CASE("a secondary that starts without the primary takes the traffic and keeps it for a stable minute") {
  World world = Running();
  world.Kill("");
  world.Start("us");
  CHECK(world.After(6) == kUs);
  world.Run(30);
  world.Start("eu");
  CHECK(world.Run(59) == Phases{kUs});
}

TEST_CASE("a new control plane continues with the verdict of the previous one") {
  World world = Running();
  world.Start("eu1");
  world.At("eu1").Resume(Verdict::kTakesTraffic);
  world.Start("us1");
  world.At("us1").Resume(Verdict::kPassive);
  CHECK(world.Run(20) == Phases{kEu});
}

TEST_CASE("all other regions that reach a provider take over") {
  World world({"ap1", "eu1", "us1"});
  world.Start();
  CHECK(world.After(10) == "eu1");
  world.Kill("eu");
  CHECK(world.After(6) == "ap1 us1");
  world.Set("ap", kWithoutProvider);
  CHECK(world.After(6) == "us1");
}

TEST_CASE("without a primary, a region declines traffic only while it alone reaches no provider") {
  World world = Running("");
  world.Set("eu1", kWithoutProvider);
  CHECK(world.Run(20) == Phases{kBoth});
  world.Set("eu", kWithoutProvider);
  CHECK(world.After(6) == kUs);
  CHECK(Mentions(Warnings(world.At("us1")), "region eu reaches no provider"));

  world.Set("us", kWithoutProvider);
  CHECK_FALSE(HasGap(world.Run(1)));
  CHECK(world.Run(20) == Phases{kBoth});
}

TEST_CASE("an outage of the provider moves no traffic, although regions notice it at different times") {
  World world = Running();
  world.Set("eu", kWithoutProvider);
  CHECK(world.Run(4) == Phases{kEu});
  world.Set("us", kWithoutProvider);
  CHECK(world.Run(100) == Phases{kEu});
  world.Set("us", kWell);
  CHECK(world.Run(4) == Phases{kEu});
  world.Set("eu", kWell);
  CHECK(world.Run(100) == Phases{kEu});
}

TEST_CASE("a switch overlaps, outlasts restarts, and reaches a node that was down") {
  World world = Running();
  CHECK_FALSE(CheckSwitch(world.At("eu1"), "uss").ok());
  REQUIRE(CheckSwitch(world.At("eu1"), "us").ok());
  world.Kill("eu2");
  world.At("eu1").Switch("us", 1000);
  CHECK_FALSE(HasGap(world.Run(1)));
  CHECK(world.Run(9) == Phases{"eu1 eux us1 us2 usx"});
  CHECK(world.After(1) == kUs);

  world.Start();
  CHECK_FALSE(Mentions(world.Run(100), "eu"));
  CHECK(Mentions(Warnings(world.At("eu2")), "an operator has made us"));

  // This node's clock is behind.
  world.At("us1").Switch("eu", 5);
  CHECK_FALSE(HasGap(world.Run(11)));
  CHECK(world.After(1) == kEu);
  CHECK(Warnings(world.At("eu2")).empty());
}

TEST_CASE("a switch to the primary region ends the wait for a stable minute") {
  World world = Running();
  world.Kill("eu");
  world.Run(10);
  world.Start("eu");
  CHECK(world.After(5) == kUs);
  world.At("eu1").Switch("eu", 1);
  CHECK(world.After(1) == kBoth);
  CHECK(world.After(11) == kEu);
}

TEST_CASE("a wrong setting causes a warning, and all regions take traffic") {
  World world = Running("ue");
  CHECK(world.Run(100) == Phases{kBoth});
  CHECK(Mentions(Warnings(world.At("eu1")), "no node of the primary region ue is reachable"));

  world.Each("", [](SimNode& node) { node.settings.primary_region = node.settings.region == "eu" ? "us" : "eu"; });
  world.Start();
  world.Run(1);
  CHECK(world.Run(100) == Phases{kBoth});
  CHECK(Mentions(Warnings(world.At("eux")), "us1 has eu, eu1 has us"));
}

TEST_CASE("a report outlasts its stream only briefly") {
  PeerReports reports;
  reports.OnReport(Instant(), "uid", /*from_leaf=*/false, {});
  reports.OnStreamEnd(Instant(), "uid");
  reports.Expire(Instant() + Duration::Seconds(2));
  CHECK(reports.Has("uid"));
  reports.Expire(Instant() + Duration::Seconds(3));
  CHECK_FALSE(reports.Has("uid"));
}

TEST_CASE("after any faults and switches a ready node soon takes traffic, and in the end only the primary does") {
  for (uint64_t seed = 1; seed <= 50; ++seed) {
    CAPTURE(seed);
    Rng rng(seed);
    World world = Running();
    for (int round = 0; round < 30; ++round) {
      const std::string prefix = Names()[rng.Next() % 6].substr(0, 2 + rng.Next() % 2);
      const std::vector<std::function<void()>> events = {
          [&] { world.Start(prefix); },
          [&] { world.Set(prefix, {}); },
          [&] { world.Set(prefix, kWell); },
          [&] { world.Set(prefix, kWithoutProvider); },
          [&] { world.Freeze(prefix, rng.Next() % 3 == 0); },
          [&] { world.Move(prefix, static_cast<int>(rng.Next() % 2)); },
          [&] { world.At(Names()[rng.Next() % 6]).Switch(prefix.substr(0, 2), rng.Next() % 100); }};
      events[rng.Next() % events.size()]();
      world.Run(static_cast<int>(rng.Next() % 3));

      bool one_is_ready = false;
      world.Each("", [&](const SimNode& node) { one_is_ready |= node.local.ready && !node.frozen; });
      if (one_is_ready && round % 3 == 0) {
        world.Run(11);
        REQUIRE_FALSE(HasGap(world.Run(15)));
      }
    }

    world.Set("", kWell);
    world.Move("", 0);
    world.Freeze("", false);
    world.Run(75);
    REQUIRE(world.Run(5) == Phases{world.At("eu1").primary() == "eu" ? kEu : kUs});
  }
}

}  // namespace aurora::regions

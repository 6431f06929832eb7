#include "controlplane/gossip/swim/roll_call.h"

#include "tests/controlplane/gossip/swim/rig.h"
#include "tests/support/test.h"

namespace aurora::membership {
namespace {

// The other members are named by their numbers.
class Roll : public Rig {
 public:
  explicit Roll(int others) : others_(others) {
    for (int i = 0; i < others; ++i) {
      Alive(std::to_string(i), i + 2);
    }
  }

  // The first `responding` members respond to the roll call. Returns the number of its pings.
  size_t Pass(int seconds, int responding) {
    size_t pings = 0;
    for (; seconds > 0; --seconds) {
      Run(Duration::Seconds(1));
      out.Clear();
      core.roll_call().Step(out);
      REQUIRE(out.datagrams.size() <= RollCall::kPingsMax);
      for (const gossipwire::Ping& ping : Sent<gossipwire::Ping>()) {
        ++pings;
        if (std::stoi(ping.node) < responding) {
          Hear(gossipwire::Ack{ping.sequence, {}});
        }
      }
    }
    return pings;
  }
  int Silent() {
    int silent = 0;
    for (int i = 0; i < others_; ++i) {
      silent += core.roll_call().IsSilent(std::to_string(i)) ? 1 : 0;
    }
    return silent;
  }

 private:
  int others_;
};

}  // namespace

TEST_CASE("survivors know within 5 s which of 8 or 256 nodes are silent, and within 15 s which of 1024") {
  const int others = GENERATE(7, 255, 1023);
  const int responding = GENERATE(0, 2);
  Roll roll(others);
  roll.Pass(others < 256 ? 5 : 15, responding);
  CHECK(roll.Silent() == others - responding);
  CHECK(roll.core.LiveCount() == static_cast<size_t>(others) + 1);
  roll.Pass(4, others);
  CHECK(roll.Silent() == 0);
}

TEST_CASE("a node whose probes succeed calls no roll") {
  Roll roll(7);
  roll.answering = true;
  CHECK(roll.Pass(60, 0) == 0);
}

TEST_CASE("a roll call tolerates lost pings, and ends when each member has responded or is dead") {
  Roll roll(3);
  roll.answering = true;
  roll.core.roll_call().Request();
  roll.Pass(RollCall::kTries, 0);
  CHECK(roll.Silent() == 0);
  roll.Pass(1, 2);
  CHECK(roll.Silent() == 1);
  roll.Dead("2", 1, "0");
  CHECK(roll.Pass(10, 0) == 0);
}

}  // namespace aurora::membership

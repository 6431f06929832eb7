#include "controlplane/cluster/stand_in/stand_in.h"

#include <map>
#include <string>
#include <vector>

#include "controlplane/cluster/stand_in/diagnosis.h"
#include "tests/support/test.h"

namespace aurora::standin {
namespace {

// Three nodes without a leader. Offers arrive at once, but only within one side of a partition.
class Nodes {
 public:
  struct Node {
    StandIn core;
    Facts facts = {.allowed = true, .can_serve = true};
    Instant serve_until = {};
    int side = 0;
    bool paused = false;
  };

  Nodes() {
    for (const char* const id : {"a", "b", "c"}) {
      Start(id, 100);
    }
  }

  void Start(const std::string& id, int32_t priority) {
    nodes_.erase(id);
    nodes_.emplace(id, Node{.core = StandIn(now_, {id, priority})});
  }

  void SetLeader(Leader leader) {
    for (auto& [id, node] : nodes_) {
      node.facts.leader = leader;
      node.facts.term = 7;
    }
  }

  // Returns the nodes whose gates are open at the end.
  std::string Run(int64_t ms) {
    for (const Instant end = now_ + Duration::Millis(ms); now_ < end;) {
      now_ = now_ + kTickInterval;
      for (auto& [id, node] : nodes_) {
        if (Outbox out; !node.paused) {
          node.core.Tick(now_, node.facts, out);
          Carry(id, out);
        }
      }
    }
    return Open();
  }

  void HandOver(const std::string& from, const std::string& to) {
    Outbox out;
    At(from).core.HandOver(now_, to, out);
    Carry(from, out);
  }

  Node& At(const std::string& id) { return nodes_.at(id); }
  int offers() const { return offers_; }
  bool overlapped() const { return overlapped_; }

 private:
  std::string Open() const {
    std::string ids;
    for (const auto& [id, node] : nodes_) {
      ids += now_ < node.serve_until ? id : "";
    }
    return ids;
  }

  void Carry(const std::string& from, const Outbox& out) {
    At(from).serve_until = out.serve_until.value_or(At(from).serve_until);
    overlapped_ = overlapped_ || Open().size() > 1;
    for (auto& [id, node] : nodes_) {
      if (out.offer.has_value() && id != from && node.side == At(from).side && !node.paused) {
        node.core.OnOffer(now_, from, *out.offer);
        ++offers_;
      }
    }
  }

  Instant now_ = Instant::FromMicros(1'000'000);
  std::map<std::string, Node> nodes_;
  int offers_ = 0;
  bool overlapped_ = false;
};

TEST_CASE_METHOD(Nodes, "the node with the highest priority and then the lowest id stands in") {
  Start("a", 99);
  CHECK(Run(4000).empty());
  CHECK(Run(500) == "b");
  CHECK(At("a").core.chosen() == "b");
  CHECK(At("c").core.chosen() == "b");
  CHECK(Run(60'000) == "b");
  CHECK_FALSE(overlapped());
}

TEST_CASE_METHOD(Nodes, "ordinary failovers cause no offer") {
  for (int i = 0; i < 10; ++i) {
    SetLeader(Leader::kActive);
    Run(100);
    SetLeader(Leader::kNone);
    Run(3000);
  }
  CHECK(offers() == 0);
}

TEST_CASE_METHOD(Nodes, "a node needs both the permission and a ready data plane") {
  At("a").facts.allowed = false;
  At("b").facts.can_serve = false;
  CHECK(Run(5000) == "c");
  CHECK(At("a").core.chosen().empty());
  CHECK(At("b").core.chosen() == "c");
}

TEST_CASE_METHOD(Nodes, "a stand-in yields to a new leader at once, but returns if that never serves") {
  REQUIRE(Run(5000) == "a");
  SetLeader(Leader::kElected);
  CHECK(Run(50).empty());
  CHECK(Run(2000).empty());
  CHECK(Run(1000) == "a");
  SetLeader(Leader::kActive);
  CHECK(Run(50).empty());
  CHECK(At("b").core.chosen().empty());
}

TEST_CASE_METHOD(Nodes, "a better node that starts later follows the stand-in at once") {
  REQUIRE(Run(5000) == "a");
  Start("c", 1000);
  Run(300);
  CHECK(At("c").core.chosen() == "a");
  CHECK(Run(10'000) == "a");
}

TEST_CASE_METHOD(Nodes, "each side of a partition has a stand-in, and one remains afterwards") {
  At("a").side = 1;
  CHECK(Run(5000) == "ab");
  At("a").side = 0;
  CHECK(Run(300) == "a");
  CHECK(At("c").core.chosen() == "a");
}

TEST_CASE_METHOD(Nodes, "a stand-in is replaced without an overlap") {
  REQUIRE(Run(5000) == "a");
  SECTION("its control plane pauses") {
    At("a").paused = true;
    CHECK(Run(2500) == "b");
    At("a").paused = false;
    CHECK(Run(2000) == "b");
  }
  SECTION("its data plane drains") {
    At("a").facts.can_serve = false;
    CHECK(Run(1000) == "b");
  }
  SECTION("it hands over") {
    HandOver("a", "c");
    CHECK(Run(50) == "c");
    CHECK(Run(2000) == "c");
  }
  SECTION("its successor cannot serve") {
    At("c").facts.can_serve = false;
    HandOver("a", "c");
    CHECK(Run(1000) == "a");
  }
  CHECK_FALSE(overlapped());
}

TEST_CASE_METHOD(Nodes, "a node that was paused does not take its pause for a missing leader") {
  SetLeader(Leader::kActive);
  At("a").paused = true;
  Run(60'000);
  At("a").paused = false;
  At("a").facts.leader = Leader::kNone;
  CHECK(Run(3000).empty());
}

TEST_CASE_METHOD(Nodes, "a leaf waits longer than a hub") {
  At("a").facts.leaf = true;
  At("a").side = 1;
  CHECK(Run(6000) == "b");
  CHECK(Run(500) == "ab");
}

bool Mentions(const std::vector<Voter>& voters, const std::string& words) {
  std::string text;
  for (const std::string& cause : ExplainMissingLeader(voters)) {
    text += cause + "\n";
  }
  return text.find(words) != std::string::npos;
}

TEST_CASE("unsafe-recover is mentioned only if most voters are gone") {
  using enum Presence;
  CHECK_FALSE(Mentions({}, "unsafe-recover"));
  CHECK(ExplainMissingLeader({{"a"}, {"b"}, {"c"}}).empty());
  CHECK_FALSE(Mentions({{"a"}, {"b", kDisconnected}, {"c", kDisconnected}}, "unsafe-recover"));
  CHECK_FALSE(Mentions({{"a"}, {"b", kDisconnected}, {"c", kLostDisk}}, "unsafe-recover"));
  CHECK(Mentions({{"a"}, {"b", kDown}, {"c", kLostDisk}}, "if it is lost permanently"));
  CHECK(Mentions({{"a", kRemoved}}, "if it is lost permanently"));
  CHECK(Mentions({{"a", kLostDisk}}, "run `aurora-ctl voters unsafe-recover`"));
}

TEST_CASE("the diagnosis names a lost disk, and voters of which none can serve") {
  using enum Presence;
  CHECK(Mentions({{"a", kLostDisk}}, "voter a has lost its disk"));
  CHECK(Mentions({{"a", kConnected, false}, {"b", kConnected, false}, {"c", kDown}}, "no voter can lead"));
  CHECK_FALSE(Mentions({{"a", kConnected, false}, {"b"}, {"c", kDown}}, "no voter can lead"));
}

}  // namespace
}  // namespace aurora::standin

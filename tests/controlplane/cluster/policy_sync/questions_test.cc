// Questions between nodes: every node that is asked has an entry in the answer, whatever becomes of it.
#include "controlplane/cluster/policy_sync/questions.h"

#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "aurora/v1/sync.pb.h"
#include "shared/base/status.h"
#include "tests/support/test.h"

namespace aurora::sync {
namespace {

// Some nodes whose frames arrive when Deliver() runs.
class Net {
 public:
  struct Node {
    std::string name;
    bool up = true;
    std::unique_ptr<PeerQuestions> questions;
  };

  explicit Net(const std::vector<std::string>& names) {
    for (const std::string& name : names) {
      nodes_.push_back(std::make_unique<Node>());
      nodes_.back()->name = name;
    }
    for (const auto& node : nodes_) {
      Node* const self = node.get();
      self->questions = std::make_unique<PeerQuestions>(PeerQuestions::Deps{
          [this] { return now; }, [this](std::function<void()> task) { tasks_.push_back(std::move(task)); },
          [this, self](std::string_view uid, v1::ReplicateFrame&& frame) {
            auto kept = std::make_shared<v1::ReplicateFrame>(std::move(frame));
            tasks_.emplace_back(
                [this, to = std::string(uid), from = self->name, kept] { At(to).questions->OnFrame(from, *kept); });
            return At(std::string(uid)).up;
          },
          [this, self] {
            std::vector<SyncVerify::Other> others;
            for (const auto& other : nodes_) {
              if (other.get() != self) {
                others.push_back({other->name, "node-" + other->name, other->up});
              }
            }
            return others;
          }});
    }
  }
  Node& At(const std::string& name) {
    for (const auto& node : nodes_) {
      if (node->name == name) {
        return *node;
      }
    }
    FAIL("no node " << name);
    return *nodes_.front();
  }
  void Deliver() {
    while (!tasks_.empty()) {
      const std::function<void()> task = std::move(tasks_.front());
      tasks_.pop_front();
      task();
    }
  }
  // What `a` hears, as "node-b=answer node-c!error".
  void Ask(const std::string& only = "") {
    At("a").questions->Ask(only, "Echo", "hi", Duration::Seconds(2), [this](const PeerQuestions::Answers& answers) {
      ++done;
      for (const auto& [node_id, answer] : answers) {
        heard += (heard.empty() ? "" : " ") + node_id +
                 (answer.ok() ? "=" + *answer : "!" + std::string(Std(answer.status().message())));
      }
    });
  }

  Instant now = Instant::FromMicros(1);
  std::string heard;
  int done = 0;

 private:
  std::vector<std::unique_ptr<Node>> nodes_;
  std::deque<std::function<void()>> tasks_;
};

void Echo(Net::Node& node) {
  node.questions->SetAnswerer(
      [name = node.name](const std::string& method, const std::string& request, PeerQuestions::Respond respond) {
        respond(method + " " + request + " from " + name);
      });
}

}  // namespace

TEST_CASE("all others answer a question, or one that is named") {
  Net net({"a", "b", "c"});
  Echo(net.At("b"));
  Echo(net.At("c"));
  net.Ask();
  CHECK(net.done == 0);
  net.Deliver();
  CHECK(net.done == 1);
  CHECK(net.heard == "node-b=Echo hi from b node-c=Echo hi from c");
  net.heard.clear();
  net.Ask("node-c");
  net.Deliver();
  CHECK(net.heard == "node-c=Echo hi from c");
}

TEST_CASE("a node that cannot answer has an error in its place") {
  Net net({"a", "b", "c"});
  Echo(net.At("b"));
  SECTION("it is not connected") {
    net.At("c").up = false;
    net.Ask();
    net.Deliver();
    CHECK(net.heard == "node-c!it is not connected node-b=Echo hi from b");
  }
  SECTION("its stream ends") {
    std::vector<PeerQuestions::Respond> never;
    net.At("c").questions->SetAnswerer([&](const std::string&, const std::string&, PeerQuestions::Respond respond) {
      never.push_back(std::move(respond));
    });
    net.Ask();
    net.Deliver();
    CHECK(net.done == 0);
    net.At("a").questions->OnDown("c");
    net.Deliver();
    CHECK(net.heard == "node-b=Echo hi from b node-c!its stream closed");
    never[0]("too late");
    net.Deliver();
    CHECK(net.done == 1);
  }
  SECTION("it is silent") {
    net.At("c").questions->SetAnswerer([](const std::string&, const std::string&, const PeerQuestions::Respond&) {});
    net.Ask();
    net.Deliver();
    net.At("a").questions->Tick(net.now + Duration::Millis(1999));
    CHECK(net.done == 0);
    net.At("a").questions->Tick(net.now + Duration::Seconds(2));
    CHECK(net.heard == "node-b=Echo hi from b node-c!it did not respond in time");
  }
  SECTION("its answer is too large for a frame") {
    net.At("c").questions->SetAnswerer([](const std::string&, const std::string&, PeerQuestions::Respond respond) {
      respond(std::string(2'000'000, 'x'));
    });
    net.Ask("node-c");
    net.Deliver();
    CHECK(net.heard == "node-c!its response exceeds 1 MB; narrow the query");
  }
  CHECK(net.done == 1);
}

TEST_CASE("a node that stops answers what waits") {
  Net net({"a", "b"});
  net.At("b").questions->SetAnswerer([](const std::string&, const std::string&, const PeerQuestions::Respond&) {});
  net.Ask();
  net.Deliver();
  net.At("a").questions->Stop();
  CHECK(net.done == 1);
}

}  // namespace aurora::sync

// The calls between simulated control planes.
#include <algorithm>

#include "tests/sim/services/world.h"

namespace aurora::servicesim {
namespace {

// One call to several nodes. It ends with the last response or at its timeout.
struct PendingCall {
  void Finish() {
    if (done != nullptr) {
      std::exchange(done, nullptr)(responses);
    }
  }

  peers::Responses responses;
  int awaited = 0;
  absl::AnyInvocable<void(peers::Responses)> done;
};

class Network final : public peers::Peers {
 public:
  Network(World& world, Node& self) : world_(world), self_(self) {}

  bool IsLeaf() const override { return self_.leaf; }

  void Nodes(admin::Reply<v1::ListNodesResponse> reply) override {
    v1::ListNodesResponse members;
    for (const Node& node : world_.nodes) {
      v1::ClusterNode& member = *members.add_nodes();
      member.set_node_id(node.id);
      member.set_role(node.leaf ? "leaf" : "hub");
    }
    world_.scheduler.After(1, self_.alive, [reply, members] { reply(members); });
  }

  void AskPeers(const std::string& node_id, const std::string& method, const std::string& request, Duration within,
                absl::AnyInvocable<void(peers::Responses)> done) override {
    const auto is_called = [&node_id](const Node& node) { return node_id.empty() || node.id == node_id; };
    Call(is_called, method, request, within, std::move(done));
  }

  void AskGroup(peers::Group group, const std::string& method, const std::string& request, Duration within,
                absl::AnyInvocable<void(peers::Responses)> done) override {
    const auto is_called = [this, group](const Node& node) {
      if (group == peers::Group::kNeighbors) {
        return !self_.leaf && (!node.leaf || node.hub == &self_);
      }
      return group == peers::Group::kAll || !node.leaf;
    };
    Call(is_called, method, request, within, std::move(done));
  }

 private:
  void Call(const std::function<bool(const Node&)>& is_called, const std::string& method, const std::string& request,
            Duration within, absl::AnyInvocable<void(peers::Responses)> done) {
    const auto call = std::make_shared<PendingCall>();
    call->done = std::move(done);

    for (Node& peer : world_.nodes) {
      if (&peer == &self_ || !is_called(peer)) {
        continue;
      }
      if (self_.Reaches(peer)) {
        Send(peer, method, request, call);
      } else {
        call->responses.emplace_back(peer.id, absl::UnavailableError("it is not connected"));
      }
    }
    world_.scheduler.After(call->awaited == 0 ? 1 : within.millis(), self_.alive, [call] { call->Finish(); });
  }

  // The callbacks may outlive this object, so they refer only to the nodes.
  void Send(Node& peer, const std::string& method, const std::string& request,
            const std::shared_ptr<PendingCall>& call) {
    const size_t index = call->responses.size();
    call->responses.emplace_back(peer.id, absl::DeadlineExceededError("it does not respond"));
    ++call->awaited;

    const auto respond = [&self = self_, &peer, alive = self_.alive, call,
                          index](const absl::StatusOr<std::string>& response) {
      if (!peer.Reaches(self)) {
        return;
      }
      self.scheduler.After(self.scheduler.Between(1, 15), alive, [call, index, response] {
        call->responses[index].second = response;
        if (--call->awaited == 0) {
          call->Finish();
        }
      });
    };
    world_.scheduler.After(world_.scheduler.Between(1, 15), peer.alive, [&peer, method, request, respond] {
      peer.control->calls().Dispatch(method, request, respond);
    });
  }

  World& world_;
  Node& self_;
};

}  // namespace

std::unique_ptr<peers::Peers> NewNetwork(World& world, Node& node) {
  return std::make_unique<Network>(world, node);
}

}  // namespace aurora::servicesim

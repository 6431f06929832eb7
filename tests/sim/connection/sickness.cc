#include "tests/sim/connection/sickness.h"

#include <algorithm>

namespace aurora::connsim {
namespace {

constexpr uint16_t kRefusingPort = 9200;
constexpr uint16_t kDroppingPort = 9201;

std::shared_ptr<const detours::Peer> PeerAt(uint16_t port) {
  auto peer = std::make_shared<detours::Peer>();
  peer->id = port;
  peer->has_problem = port == kPeerPort;  // So the dead one is tried first.
  peer->address.slot = detours::kPeerSlot;
  peer->address.host = "127.0.0.1";
  peer->address.port = port;
  peer->address.authority = Cat("127.0.0.1:", port);
  return peer;
}

}  // namespace

void SickNode::Start(Node& node) {
  node_ = &node;
  Kernel::Get().ports[kDroppingPort].admit = [] { return Kernel::Admit::kIgnore; };
  if (plan_.moves_lease) {
    node.TakeOver();
  }
  PublishTable(plan_.known);
}

std::shared_ptr<const model::Snapshot> SickNode::CutOff(const model::Snapshot& snapshot) const {
  auto catalog = std::make_shared<model::Catalog>(*snapshot.catalog);
  for (size_t i = 0; i < kProviders; ++i) {
    if (plan_.HasLost(i)) {
      catalog->providers[i].port = plan_.drops ? kDroppingPort : kRefusingPort;
    }
  }
  auto changed = std::make_shared<model::Snapshot>(snapshot);
  changed->catalog = std::move(catalog);
  return changed;
}

void SickNode::Suspect(std::string_view /*provider*/) {
  Kernel& kernel = Kernel::Get();
  kernel.After(kernel.UpTo(Duration::Millis(300)), [this] { PublishTable(/*probed=*/true); });
  if (plan_.moves_lease) {
    kernel.After(kernel.UpTo(Duration::Millis(900)), [this] {
      history_.Trace("the sick node gives up its lease");
      history_.lease_moved_at = std::min(history_.lease_moved_at, Kernel::Get().now());
      node_->StepDown();
    });
  }
}

void SickNode::PublishTable(bool probed) {
  auto table = std::make_shared<detours::Table>();
  table->moves_lease = plan_.moves_lease;
  for (size_t i = 0; i < kProviders; ++i) {
    detours::Path& path = table->paths[ProviderName(i)];
    path.names.provider = ProviderName(i);
    path.lost = probed && plan_.HasLost(i);
    path.verified = probed ? Kernel::Get().now() : Instant();
    // One of the two peers has died without the table knowing it.
    path.hops = {{PeerAt(kPeerPort), path.lost}, {PeerAt(kRefusingPort), path.lost && Kernel::Get().rng.OneIn(2)}};
  }
  node_->PublishDetours(std::move(table));
}

std::string CheckDetour(const History& history, const Request& request) {
  const Scenario& scenario = history.scenario;
  const bool all_work = std::ranges::none_of(scenario.targets, &Target::flaky);
  const bool peer_stays = scenario.incident != Incident::kDrain && !history.Disturbed(request);
  // A stream cannot move once its client has a keep-alive, which precedes a hand-over only while the fault is unknown.
  // A Responses session receives these comments itself, so its client cannot tell.
  const bool hidden = history.ConnectionOf(request).plan.transport == Transport::kResponsesSocket &&
                      request.over - request.sent >= kKeepAlive;
  const bool may_move = scenario.sickness.known || !(request.reply.reading.keep_alive || hidden);
  if (scenario.sickness.lost != Sickness::kAll || !all_work || !peer_stays || !may_move) {
    return "";
  }

  for (const std::string_view error : {"cannot be reached", "did not accept a connection", "active node"}) {
    if (request.attempts.empty() && request.reply.body.find(error) != std::string::npos) {
      return Cat("the client got \"", error, "\", although the other node reaches the provider");
    }
  }
  return "";
}

}  // namespace aurora::connsim

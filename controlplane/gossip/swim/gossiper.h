// Gossiper: spreads news about members, in rounds of its own and in the spare room of other datagrams (SWIM 4.1).
// Thread: Membership's owner. Bounds: Config::datagram_bytes; one queued message for each node. Errors: none. Always:
// no round is due while there is no news.
#pragma once

#include <span>
#include <string_view>

#include "controlplane/gossip/swim/broadcast_queue.h"
#include "controlplane/gossip/swim/config.h"
#include "controlplane/gossip/swim/node_table.h"
#include "controlplane/gossip/swim/outbox.h"
#include "shared/base/time.h"

namespace aurora::membership {

class Gossiper {
 public:
  Gossiper(const Config& config, const NodeTable& table) : config_(config), table_(table) {}
  Gossiper(const Gossiper&) = delete;
  Gossiper& operator=(const Gossiper&) = delete;

  // Rounds are a whole number of intervals away from `phase`.
  void SetPhase(Instant phase) { gossip_phase_ = phase; }
  Instant due() const { return next_gossip_; }
  void Hurry(Instant now) { next_gossip_ = now; }
  BroadcastQueue& queue() { return queue_; }
  const BroadcastQueue& queue() const { return queue_; }

  void Broadcast(Instant now, std::string_view node, Message message);
  void Send(const Address& to, Message message, Outbox& out);
  void SendRound(Instant now, std::span<Record* const> to, Outbox& out);

 private:
  friend struct NewsForgotten;  // for the simulator

  int TransmitLimit() const;

  const Config& config_;
  const NodeTable& table_;
  BroadcastQueue queue_;
  Instant gossip_phase_;
  Instant next_gossip_ = Instant::Never();
};

}  // namespace aurora::membership

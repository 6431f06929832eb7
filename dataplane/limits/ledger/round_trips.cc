#include "dataplane/limits/ledger/round_trips.h"

#include <algorithm>

namespace aurora::quota {
namespace {

// Each round trip admits 1/N of what is left, so 4 N of them leave less than 2 % of a limit.
constexpr int64_t kRoundsPerNode = 4;
constexpr uint64_t kLifeMsMax = uint64_t{1} << 48;

}  // namespace

void RoundTrips::Hear(int64_t now_ms, Life own, NodeId from, const Head& head) {
  Peer& peer = peers_[from];
  peer.offset_ms = static_cast<int64_t>(std::min(head.life_ms, kLifeMsMax)) - now_ms;
  if (head.heard_life == own && head.echo_ms != 0) {
    peer.round_trip_ms = std::max<int64_t>(now_ms - static_cast<int64_t>(std::min(head.echo_ms, kLifeMsMax)), 0);
  }
}

uint64_t RoundTrips::EchoFor(NodeId to, const Head& head) const {
  const auto peer = peers_.find(to);
  return peer == peers_.end() ? 0 : head.life_ms + static_cast<uint64_t>(peer->second.offset_ms);
}

Duration RoundTrips::ConfirmationTime() const {
  int64_t longest_ms = 0;
  for (const auto& [node, peer] : peers_) {
    longest_ms = std::max(longest_ms, peer.round_trip_ms);
  }
  const auto nodes = static_cast<int64_t>(peers_.size()) + 1;
  return Duration::Millis(std::min(kRoundsPerNode * nodes * longest_ms, kConfirmationsMax.millis()));
}

}  // namespace aurora::quota

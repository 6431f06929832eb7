#include "controlplane/gossip/swim/gossiper.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "controlplane/gossip/swim/message_size.h"

namespace aurora::membership {
namespace {

constexpr size_t kCompoundHeader = 2;
constexpr size_t kCompoundPart = 2;

}  // namespace

void Gossiper::Broadcast(Instant now, std::string_view node, Message message) {
  queue_.Push(node, std::move(message));
  if (next_gossip_ == Instant::Never()) {
    const int64_t interval = config_.gossip_interval.micros();
    const int64_t into = (now - gossip_phase_).micros() % interval;
    next_gossip_ = now + Duration::Micros(into < 0 ? -into : interval - into);
  }
}

void Gossiper::Send(const Address& to, Message message, Outbox& out) {
  Datagram datagram;
  datagram.to = to;
  const size_t used = kCompoundHeader + kCompoundPart + MessageSize(message);
  datagram.messages.push_back(std::move(message));
  if (used < config_.datagram_bytes && !queue_.empty()) {
    queue_.Take(config_.datagram_bytes - used, kCompoundPart, TransmitLimit(), datagram.messages);
  }
  out.datagrams.push_back(std::move(datagram));
}

int Gossiper::TransmitLimit() const {
  const double n = static_cast<double>(table_.listed());
  const int limit = config_.retransmit_mult * static_cast<int>(std::ceil(std::log10(n + 1)));
  return config_.rules == Rules::kAurora ? std::max(config_.min_transmits, limit) : limit;
}

void Gossiper::SendRound(Instant now, std::span<Record* const> to, Outbox& out) {
  for (const Record* record : to) {
    Datagram datagram;
    datagram.to = record->address;
    queue_.Take(config_.datagram_bytes - kCompoundHeader, kCompoundPart, TransmitLimit(), datagram.messages);
    if (datagram.messages.empty()) {
      break;
    }
    out.datagrams.push_back(std::move(datagram));
  }
  next_gossip_ = queue_.empty() ? Instant::Never() : std::max(next_gossip_ + config_.gossip_interval, now);
}

}  // namespace aurora::membership

// Prober: the failure detector: direct, indirect and TCP pings, and pings sent for other nodes. Source: SWIM 4.1,
// Lifeguard's nacks; memberlist probeNode.
// Thread: Membership's owner. Bounds: one probe at a time; Config::max_relays. Errors: none. Always: it only reports a
// suspicion, and never changes the state of a member.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "controlplane/gossip/swim/awareness.h"
#include "controlplane/gossip/swim/gossiper.h"
#include "controlplane/gossip/swim/types.h"
#include "shared/base/rng.h"

namespace aurora::membership {

class Prober {
 public:
  // All of these outlive it.
  struct Deps {
    const Config& config;
    const Identity& self;
    Rng& rng;
    NodeTable& table;
    Awareness& awareness;
    Stats& stats;
    Gossiper& gossiper;
    uint64_t& stream_id;  // the last one given out
  };

  explicit Prober(const Deps& deps)
      : config_(deps.config),
        self_(deps.self),
        rng_(deps.rng),
        table_(deps.table),
        awareness_(deps.awareness),
        stats_(deps.stats),
        gossiper_(deps.gossiper),
        stream_id_(deps.stream_id),
        sequence_(static_cast<uint32_t>(rng_.Next())) {}
  Prober(const Prober&) = delete;
  Prober& operator=(const Prober&) = delete;

  void Start(const Record* own, Instant first_probe) {
    own_ = own;
    next_probe_ = first_probe;
  }
  void Stop() {
    probe_.active = false;
    next_probe_ = Instant::Never();
  }

  // Returns the suspicion if a probe has failed. Apply it before StartProbeIfDue.
  std::optional<gossipwire::Suspect> EndProbeIfDue(Instant now, Outbox& out);
  void StartProbeIfDue(Instant now, Outbox& out);
  void TickRelays(Instant now, Outbox& out);
  void Postpone(Duration by);
  Instant NextDeadline() const {
    const Instant due = !probe_.active ? next_probe_ : probe_.indirect ? probe_.end_at : probe_.timeout_at;
    return relays_.empty() ? due : std::min(due, relays_.front().deadline);
  }

  void OnPing(const Address& from, const gossipwire::Ping& ping, Outbox& out);
  void OnIndirectPing(Instant now, const Address& from, const gossipwire::IndirectPing& ping, Outbox& out);
  // False: it is not for a ping of this object.
  bool OnAck(const gossipwire::Ack& ack, Outbox& out);
  void OnNack(const gossipwire::Nack& nack);
  // The probe continues to its end, because UDP may still respond.
  void OnStreamPong(uint64_t id) { probe_.stream_answered |= probe_.active && probe_.stream_id == id; }

  // Probes this member before the others, if it is still suspected then.
  void ProbeSoon(std::string name) { urgent_.push_back(std::move(name)); }
  size_t urgent() const { return urgent_.size(); }
  size_t pending() const { return relays_.size() + urgent_.size(); }
  // For any ping of this node, so that an ack matches only one.
  uint32_t NextSequence() { return ++sequence_; }

 private:
  struct Probe {
    bool active = false;
    bool indirect = false;
    bool stream_answered = false;
    std::string target;
    uint32_t sequence = 0;
    uint64_t stream_id = 0;
    int nacks_expected = 0;
    int nacks = 0;
    Instant timeout_at;
    Instant end_at;
  };
  // A ping that we sent for another node.
  struct Relay {
    uint32_t sequence = 0;
    uint32_t asked_sequence = 0;
    Address asker;
    bool wants_nack = false;
    Instant deadline;
  };

  bool Aurora() const { return config_.rules == Rules::kAurora; }
  Record* NextTarget(Instant now);
  void StartProbe(Instant now, Outbox& out);
  void ProbeIndirectly(Instant now, Outbox& out);
  void NoteTcpOnly(Outbox& out);
  void Succeed();
  std::optional<gossipwire::Suspect> Fail();

  const Config& config_;
  const Identity& self_;
  Rng& rng_;
  NodeTable& table_;
  Awareness& awareness_;
  Stats& stats_;
  Gossiper& gossiper_;
  uint64_t& stream_id_;
  const Record* own_ = nullptr;
  uint32_t sequence_;
  Instant next_probe_ = Instant::Never();
  Probe probe_;
  int tcp_only_ = 0;  // probes in a row, of any nodes, that only TCP answered
  std::vector<std::string> urgent_;
  std::vector<Relay> relays_;    // sorted by deadline
  std::vector<Record*> picked_;  // buffer reused by Pick
};

}  // namespace aurora::membership

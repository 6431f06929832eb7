#include "dataplane/server/loop/failover.h"

#include <utility>

#include "shared/config/hostport.h"
#include "shared/log/log.h"
#include "shared/rolepage/boottime.h"

namespace aurora::loop {

bool SharedHoldBudget::Enter() {
  if (requests_.fetch_add(1, std::memory_order_relaxed) < forward::kHeldRequestsMax * scale_) {
    return true;
  }
  requests_.fetch_sub(1, std::memory_order_relaxed);
  return false;
}

bool SharedHoldBudget::TakeBytes(size_t bytes) {
  if (bytes_.fetch_add(bytes, std::memory_order_relaxed) + bytes <= forward::kHeldBytesMax * scale_) {
    return true;
  }
  bytes_.fetch_sub(bytes, std::memory_order_relaxed);
  return false;
}

void SharedHoldBudget::Leave(size_t bytes) {
  bytes_.fetch_sub(bytes, std::memory_order_relaxed);
  requests_.fetch_sub(1, std::memory_order_relaxed);
}

LoopFailover::LoopFailover(FailoverOptions options) : options_(std::move(options)) {
  peer_.name = "peer";
  peer_.slot = kPeerSlot;
  peer_.tls = options_.peer_tls;
  peer_.timeouts.connect = Duration::Seconds(1);
  (void)Refresh();
}

uint64_t LoopFailover::Now() const {
  return options_.clock == nullptr ? rolepage::BoottimeNs() : options_.clock();
}

exchange::GateLook LoopFailover::Look() const {
  if (options_.admission != nullptr) {
    return {*options_.admission == exchange::Admission::kOpen, options_.page->term(), 0};
  }
  const uint64_t now = Now();
  const rolepage::GateReading reading = options_.page->ReadGate(now);
  return {reading.open, reading.term, now};
}

bool LoopFailover::ShutAfterStall(uint64_t looked_ns) const {
  const uint64_t now = Now();
  return now - looked_ns > kStallNs && !options_.page->GateOpen(now);
}

uint64_t LoopFailover::PageVersion() const {
  return options_.page->nearest_version() + (options_.admission == nullptr ? options_.page->leader_version() : 0);
}

std::optional<rolepage::Leader> LoopFailover::PageNode() const {
  // In active_passive the nearest node is the stand-in, or the successor of this node while it serves.
  std::optional<rolepage::Leader> nearest = options_.page->nearest();
  const bool follows_leader = options_.admission == nullptr && nearest.has_value() && nearest->node_id.empty();
  return follows_leader ? options_.page->leader() : nearest;
}

bool LoopFailover::Refresh() {
  const bool was_here = std::exchange(serving_.here, Look().open);
  bool changed = was_here != serving_.here;
  if (const uint64_t version = PageVersion(); version != page_version_) {
    if (const auto leader = PageNode(); leader.has_value()) {
      page_version_ = version;  // a change made meanwhile has a later version and is seen next time
      changed = TakeLeader(*leader) || changed;
    } else if (!options_.page->problem().empty()) {
      page_version_ = version;
      changed = TakeLeader({}) || changed;
    }
  }
  return changed;
}

// False: the leader has not changed.
bool LoopFailover::TakeLeader(const rolepage::Leader& leader) {
  if (leader == leader_) {
    return false;
  }
  if (const auto former = uv::ParseIp(peer_.host, peer_.port); serving_.peer != nullptr && former.ok()) {
    former_peers_.Add(serving_.peer_id, *former);
  }
  leader_ = leader;
  ++serving_.version;
  serving_.leader_id = leader.node_id;
  serving_.peer = nullptr;
  if (leader.node_id.empty() || leader.node_id == options_.node_id) {
    return true;
  }
  const auto address = config::ParseHostPort(leader.address);
  if (!address.ok() || address->port == 0) {
    log::Warn("the peer address of the node that serves cannot be used",
              {{"serves", leader.node_id}, {"address", leader.address}});
    return true;
  }
  peer_.host = address->host;
  peer_.port = address->port;
  peer_.authority = address->ToString();
  serving_.peer = &peer_;
  serving_.peer_id = std::hash<std::string>()(peer_.authority);
  former_peers_.Remove(serving_.peer_id);
  return true;
}

}  // namespace aurora::loop

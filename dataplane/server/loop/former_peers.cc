#include "dataplane/server/loop/former_peers.h"

#include <cerrno>
#include <utility>
#include <vector>

namespace aurora::loop {

// A node that drains has closed its port. After any other error the probe stays without a reaction.
void FormerPeers::Peer::OnConnected(int error) {
  if (error == -ECONNREFUSED) {
    probe.reset();
  } else if (error == 0) {
    probe->StartRead();
    probe->Shutdown();
  }
}

void FormerPeers::Tick(uv::Loop& loop, Instant now, const Requests& requests) {
  std::vector<uint64_t> frozen;
  for (auto at = peers_.begin(); at != peers_.end();) {
    auto& [id, peer] = *at;
    bool done = false;
    if (peer.probe != nullptr) {
      // It takes two ticks, because this process may be the one that stood still.
      if (now - peer.probed_at >= kFrozenAfter && std::exchange(peer.overdue, true)) {
        frozen.push_back(id);
        peer.probe.reset();  // responses that still flow stay, so it is watched on
      }
    } else if (now - peer.probed_at >= kProbeEvery) {
      done = !requests.any_awaits(id);
      if (!done) {
        peer.probed_at = now;
        peer.overdue = false;
        peer.probe = std::make_unique<uv::TcpStream>(loop);
        peer.probe->SetObserver(&peer);
        (void)peer.probe->Connect(peer.address);  // as in OnConnected
      }
    }
    at = done ? peers_.erase(at) : std::next(at);
  }
  for (const uint64_t id : frozen) {
    requests.frozen(id);
  }
}

}  // namespace aurora::loop

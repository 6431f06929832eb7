// FormerPeers: watches the nodes that this loop no longer forwards to, as long as requests wait for them. Such a node
// usually finishes its requests: it has handed over, or only its control plane has died. A frozen one never does, and
// its kernel keeps the connections open. So it is probed: a running process closes a connection on which nothing is
// sent before FIN, with or without TLS.
// Thread: one loop. Bounds: one connection for each former peer at a time.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <span>

#include "shared/base/time.h"
#include "shared/uv/tcp.h"

namespace aurora::loop {

class FormerPeers {
 public:
  static constexpr Duration kProbeEvery = Duration::Millis(500);
  static constexpr Duration kFrozenAfter = Duration::Seconds(2);

  struct Requests {
    std::function<bool(uint64_t peer_id)> any_awaits;
    std::function<void(uint64_t peer_id)> frozen;
  };

  void Add(uint64_t peer_id, const sockaddr_storage& address) { peers_[peer_id].address = address; }
  // The node serves again.
  void Remove(uint64_t peer_id) { peers_.erase(peer_id); }
  bool empty() const { return peers_.empty(); }
  // Call it between callbacks, many times a second.
  void Tick(uv::Loop& loop, Instant now, const Requests& requests);

 private:
  struct Peer final : uv::StreamObserver {
    void OnConnected(int error) override;
    void OnData(std::span<char> /*bytes*/) override { probe.reset(); }
    void OnEof() override { probe.reset(); }
    void OnStreamError(int /*error*/) override { probe.reset(); }

    sockaddr_storage address{};
    std::unique_ptr<uv::TcpStream> probe;  // null: the last one got a reaction
    Instant probed_at;
    bool overdue = false;
  };

  std::map<uint64_t, Peer> peers_;
};

}  // namespace aurora::loop

#include "dataplane/main/known_peers.h"

#include <algorithm>
#include <fstream>
#include <utility>

#include "shared/config/stored/write_file.h"
#include "shared/log/log.h"

namespace aurora::server {

void KnownPeers::Update(const v1::ReachCall& call) {
  cleared_ = false;
  for (const v1::ReachPeer& peer : call.changed()) {
    if (peer.leaf()) {
      changed_ |= hubs_.erase(peer.node_id()) > 0;
    } else {
      hubs_[peer.node_id()] = peer;
      changed_ = true;
    }
  }

  const auto has_gone = [&call](const auto& hub) { return !std::ranges::contains(call.node_ids(), hub.first); };
  changed_ |= std::erase_if(hubs_, has_gone) > 0;
}

void KnownPeers::Clear() {
  hubs_.clear();
  changed_ |= !std::exchange(cleared_, true);
}

void KnownPeers::Tick(Instant now) {
  if (!changed_ || writing_ || now < next_write_) {
    return;
  }
  changed_ = false;
  writing_ = true;
  next_write_ = now + Duration::Seconds(1);

  v1::ReachCall stored;
  for (const auto& [node_id, hub] : hubs_) {
    *stored.add_changed() = hub;
  }
  const auto write = [path = path_, bytes = stored.SerializeAsString()] {
    if (const absl::Status status = config::ReplaceFile(path, bytes); !status.ok()) {
      log::Warn("cannot store the known peers", {{"why", status}});
    }
  };
  writer_.Run(write, [this] { writing_ = false; });
}

v1::ReachCall KnownPeers::Load() const {
  std::ifstream file(path_, std::ios::binary);
  v1::ReachCall stored;
  return stored.ParseFromIstream(&file) ? stored : v1::ReachCall();
}

}  // namespace aurora::server

#include "controlplane/cluster/election/peers.h"

namespace aurora::election {

const Uid* UidOf(const Peers& peers, std::string_view node_id) {
  for (const auto& [uid, peer] : peers) {
    if (peer.member && peer.node_id == node_id) {
      return &uid;
    }
  }
  return nullptr;
}

}  // namespace aurora::election

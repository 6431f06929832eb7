#include "controlplane/policy/store/former_peers.h"

#include <vector>

#include "shared/base/status.h"

namespace aurora::store {

absl::Status ForgetFormerPeers(sqlite::Database& db, const std::set<std::string>& peer_uids) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement list,
                          db.Prepare("SELECT peer_uid FROM cursor GROUP BY peer_uid ORDER BY MAX(position) DESC"));
  std::vector<std::string> former;
  while (true) {
    AURORA_ASSIGN_OR_RETURN(const bool more, list.Step());
    if (!more) {
      break;
    }
    if (std::string uid(list.Text(0)); !peer_uids.contains(uid)) {
      former.push_back(std::move(uid));
    }
  }
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement drop, db.Prepare("DELETE FROM cursor WHERE peer_uid = ?1"));
  for (size_t i = kFormerPeersKept; i < former.size(); ++i) {
    AURORA_RETURN_IF_ERROR(drop.BindText(1, former[i]).Run());
  }
  return absl::OkStatus();
}

}  // namespace aurora::store

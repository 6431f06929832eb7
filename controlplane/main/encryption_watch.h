// EncryptionWatch: notices stored secrets that this node cannot decrypt. It keeps a starting data plane unready while a
// ready peer can decrypt one of them, which stops a rollout with a wrong key.
// Source: docs/reference/rotation.md#a-wrong-or-lost-key. Thread: the control loop's.
// Always: without such a peer the node serves, and a data plane that is ready stays ready.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "controlplane/admin/handlers/policy/unreadable_secrets.h"
#include "controlplane/cluster/node/cluster.h"
#include "controlplane/peers/dispatcher.h"
#include "controlplane/policy/store/store.h"
#include "shared/rolepage/control_page.h"

namespace aurora::node {

class EncryptionWatch {
 public:
  EncryptionWatch(const config::Config& config, uv::Mailbox& mailbox, store::Store& store,
                  const rolepage::ControlPage& page);

  // Call it every second.
  void Tick();
  // Poll it once the node has caught up. It is false until the check that it starts has passed.
  bool MayServe(cluster::Cluster& cluster);
  void HandleCalls(peers::Dispatcher& calls) const;
  // For the status; empty if every secret can be decrypted.
  std::string Problem() const;

 private:
  bool DataPlaneReady() const;
  void Scan(std::function<void()> done);
  void OnKeyIds(const admin::PeerAnswers& answers);
  void Conclude(const std::string& decrypting_peer, bool all_responded);

  const crypto::SealKeys keys_;
  const bool witness_;
  uv::Mailbox& mailbox_;
  store::Store& store_;
  const rolepage::ControlPage& page_;
  std::vector<admin::UnreadableEntity> unreadable_;
  std::optional<schema::Position> scanned_;  // unreadable_ is at least this recent
  bool busy_ = false;                        // a scan or a check is running
  bool passed_ = false;
  int incomplete_checks_ = 0;
  Instant next_check_;
  std::string decrypting_peer_;
};

}  // namespace aurora::node

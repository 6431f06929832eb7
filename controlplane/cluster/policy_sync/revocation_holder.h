// RevocationHolder: enforces revocations from memory while this node cannot store them. It collects them from the hubs,
// and hands them to the data plane, the admin API and the leaves.
// Source: docs/internals/held-revocations.md. Thread: the control loop's. Bounds: kRowsMax rows; one merge, one call to
// the data plane, and one read for each peer at a time. Errors: failed merges and calls are repeated.
// Always: it moves no cursor and sends no Ack, so nothing that is only in memory counts as durable or enforced. While
// the disk keeps up, it sends nothing.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "aurora/v1/revocations.pb.h"
#include "controlplane/cluster/policy_sync/held_rows.h"
#include "controlplane/cluster/policy_sync/stall_watch.h"
#include "controlplane/policy/replication/replicator.h"
#include "controlplane/policy/store/store.h"
#include "shared/channel/client.h"
#include "shared/rolepage/control_page.h"
#include "shared/uv/timer.h"

namespace aurora::sync {

class RevocationHolder {
 public:
  static constexpr size_t kRowsMax = 20'000;

  struct Deps {
    store::Store* store = nullptr;
    rolepage::ControlPage* page = nullptr;
    const replication::Replicator* core = nullptr;
    std::string runtime_dir;
    StallWatch* stall = nullptr;
    // Runs a task on the loop, unless the holder is gone by then.
    std::function<void(std::function<void()>)> later;
    // Sends an encoded RevocationsFrame. Returns false if it was not queued.
    std::function<bool(const std::string& uid, std::string frame)> send;
    std::function<void(const v1::Revocation&)> on_held;
    std::function<void(replication::Parked)> on_parked;
  };

  RevocationHolder(uv::Loop& loop, Deps deps);

  // Call these around each write of replication. The rows are held if the write hangs or fails.
  uint64_t OnWriteBegan(std::span<const replication::WireRow> rows);
  void OnWriteEnded(uint64_t write, const absl::Status& status);
  // All revocations up to this position of the peer's feed are stored or held, so a poll can begin there.
  void OnRead(const std::string& uid, replication::FeedEpoch position);
  // Call this for each frame of the core, because the core drops rows while too many commits wait.
  void Observe(const replication::Frame& frame);

  void OnStreamUp(const std::string& uid);
  void OnFrame(const std::string& uid, const std::string& encoded);

 private:
  // It outlasts the peer's stream, because a hanging store cannot look up the cursor for the next one.
  struct Peer {
    replication::FeedEpoch read;
    std::optional<Instant> healthy_at;
    uint64_t passed_on = 0;  // the serial number up to which this leaf has the held rows
  };
  using Peers = std::span<const replication::PeerStatus>;

  void Wake();
  void Tick();
  bool Hold(std::span<const replication::WireRow> rows);
  void Release(Instant now, Peers peers);
  void StoreHeld(Instant now);
  void CallDataPlane();
  void PassOn(Peers peers);
  void Poll(Instant now, Peers peers);
  void FindHealthyHub(Peers peers);
  void RespondToPoll(const std::string& uid, replication::FeedEpoch after);
  bool IsHealthy() const;

  const Deps deps_;
  StallWatch& stall_;
  HeldRows held_{kRowsMax};
  channel::Client data_plane_;
  uv::Timer tick_;

  std::map<uint64_t, std::vector<replication::WireRow>> writes_;  // the unfinished ones, with rows not yet held
  uint64_t last_write_ = 0;
  std::map<std::string, Peer> peers_;  // by uid
  std::set<std::string> reading_for_;  // uids whose poll waits for the store
  Instant poll_at_;
  Instant store_at_;  // Never(): a merge is running

  // How far each receiver has followed held_.
  uint64_t announced_ = 0;
  uint64_t stored_ = 0;
  uint64_t delivered_ = 0;
  std::string process_id_;  // of the data plane that delivered_ refers to

  // Both of these mean that held_ is incomplete until this node has caught up.
  bool inherited_;  // an earlier control plane has left revocations with the data plane
  bool overflowed_ = false;
};

}  // namespace aurora::sync

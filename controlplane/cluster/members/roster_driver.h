// RosterDriver: runs the roster, carries out its outbox, and passes its members on to the election and to replication.
// Source: docs/internals/founding.md.
// Thread: the control loop's. Errors: events. Always: nothing of a founding record is announced before it is on disk;
// outboxes are carried out in order.
#pragma once

#include <atomic>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "controlplane/cluster/election/election.h"
#include "controlplane/cluster/failover/failover.h"
#include "controlplane/cluster/members/events.h"
#include "controlplane/cluster/members/former_driver.h"
#include "controlplane/cluster/members/role.h"
#include "controlplane/cluster/node_db/election_thread.h"
#include "controlplane/cluster/policy_sync/policy_sync.h"
#include "controlplane/cluster/roster/roster.h"
#include "controlplane/cluster/transport/links.h"
#include "controlplane/policy/store/store.h"
#include "shared/uv/loop.h"
#include "shared/uv/mailbox.h"
#include "shared/uv/timer.h"

namespace aurora::cluster {

// What the roster needs beyond the settings. The addresses are known once the ports are open.
struct RosterStart {
  std::string gossip_addr;
  std::string sync_addr;
  bool leaf = false;
  std::string awaited_cluster;  // the only cluster that this fresh node may join
  bool has_yielded = true;      // see roster::RosterConfig
  roster::FoundingRecord founding;
  roster::RosterRecord stored;
};

std::unique_ptr<roster::Roster> MakeRoster(const Self& self, RosterStart start);

class RosterDriver {
 public:
  struct Deps {
    uv::Loop& loop;
    uv::Mailbox& mailbox;
    identity::ElectionThread& election;
    store::Store& store;
    Events& events;
    roster::Roster& roster;
    streams::Links& links;
    sync::PolicySync& sync;
    failover::Failover& failover;
    HubRole& role;
    FormerDriver& former;
    const election::Durable& stored_election;
    std::function<void()> announce;  // sends a heartbeat, because its content has changed
    std::function<roster::LocalState()> local;
  };

  explicit RosterDriver(Deps deps);

  // Calls the roster and carries out its outbox. A call made meanwhile is carried out afterwards.
  template <class F>
  void Step(F&& call) {
    roster::Outbox out;
    std::forward<F>(call)(uv::Loop::Now(), WallMs(), out);
    Enqueue(std::move(out));
  }
  void Enqueue(roster::Outbox out);
  void Arm();
  void TakeLateResult();
  // Updates the content of the heartbeats. A change is sent at once.
  void TellLocal();
  // Passes on the members that count for wait=all: all that have not left.
  void TellSync();
  // Carries out an operator's `nodes remove`.
  absl::Status Remove(const std::string& actor, const std::string& node_id);
  // Removes a node that has been silent to its peers and in the bucket, unless there are signs that it runs.
  void RemoveSilent(const std::string& uid);
  // Deletes the replication state of nodes that are neither connected nor members.
  void ForgetFormerPeers();
  void Stop() { tick_.Stop(); }

 private:
  void Carry(roster::Outbox& out);
  roster::RemoveResult RemoveFromAllLists(const std::string& node_id);
  void OnFoundingStored(bool ok);
  void BeginFailover();
  void TellFailover(const roster::ClusterView& view);

  const Deps deps_;
  uv::Timer tick_;
  std::deque<roster::Outbox> outboxes_;
  bool carrying_ = false;
  std::vector<election::Member> failover_members_;  // as last passed to the election
  // The result of a founding write, kept here in case the mailbox was full when its answer came.
  static constexpr int kNoAnswer = 0;
  static constexpr int kStored = 1;
  static constexpr int kNotStored = 2;
  std::shared_ptr<std::atomic<int>> late_answer_ = std::make_shared<std::atomic<int>>(kNoAnswer);
};

}  // namespace aurora::cluster

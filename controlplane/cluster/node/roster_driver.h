// RosterDriver: runs the roster, carries out its outbox, and passes its members on to the election and to replication.
// Source: docs/protocols/founding.md.
// Thread: the control loop's. Errors: events. Always: nothing of a founding record is announced before it is on disk;
// outboxes are carried out in order.
#pragma once

#include <atomic>
#include <deque>
#include <memory>
#include <utility>
#include <vector>

#include "controlplane/cluster/node/context.h"
#include "controlplane/cluster/node/role.h"
#include "shared/uv/timer.h"

namespace aurora::cluster {

class RosterDriver {
 public:
  RosterDriver(NodeContext& node, HubRole& role);

  // Calls the roster and carries out its outbox. A call made meanwhile is carried out afterwards.
  template <class F>
  void Step(F&& call) {
    roster::Outbox out;
    std::forward<F>(call)(uv::Loop::Now(), WallMs(), out);
    Enqueue(std::move(out));
  }
  void OpenRoster(const config::HostPort& sync);
  void Enqueue(roster::Outbox out);
  void Arm();
  void TakeLateResult();
  void TellLocal();
  // Passes on the members that count for wait=all: all that have not left.
  void TellSync();
  void Stop() { tick_.Stop(); }

 private:
  roster::NodeInfo SelfInfo() const;
  void Carry(roster::Outbox& out);
  void OnFoundingStored(bool ok);
  void BeginFailover();
  void TellFailover(const roster::ClusterView& view);

  NodeContext& node_;
  HubRole& role_;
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

// ObjectLedger: writes the rows of stored objects for this node's data plane, and grants claims on the usage of jobs.
// Source: docs/reference/stored-objects.md; proto/aurora/v1/objects.proto. Thread: the control loop.
// Always: a response follows the commit, and waits up to a second until all nodes enforce it.
#pragma once

#include <atomic>
#include <functional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "aurora/v1/objects.pb.h"
#include "controlplane/policy/store/store.h"

namespace aurora::objects {

// A node that is killed right after a grant has not replicated it, so another node may grant the same part again. The
// holder of that second grant has charged it by the time the first one is repeated.
bool WasGrantedElsewhere(const v1::ClaimUsage& claim, const replication::Row& row);

class ObjectLedger {
 public:
  using Result = v1::LedgerResponse::Result;
  using Done = std::function<void(Result)>;
  using Responses = std::vector<absl::StatusOr<std::string>>;

  // How long after its start a node that has not synced grants no claim. Other nodes may have granted it meanwhile.
  static constexpr Duration kSyncPatience = Duration::Seconds(20);

  struct Deps {
    store::Store* store = nullptr;
    std::string node_id;
    std::function<int64_t()> unix_ms;
    std::function<Instant()> now;
    // Runs a task on the control loop. Called on any thread, until the store has stopped.
    std::function<void(std::function<void()>)> post;
    // The callbacks of the following may run on any thread.
    std::function<void(const store::Entry& row, Duration timeout, std::function<void()> done)> await_enforced;
    // These three are empty without a cluster. `node_id`: "" = all.
    std::function<void(const std::string& node_id, const std::string& method, const std::string& request,
                       std::function<void(Responses)> done)>
        ask_peers;
    std::function<void(std::function<void(std::vector<std::string>)> done)> live_nodes;
    // Reports whether this node has all rows of another member, or is the only one.
    std::function<void(std::function<void(bool)> done)> synced = nullptr;
  };

  explicit ObjectLedger(Deps deps) : deps_(std::move(deps)) {}

  void Handle(const v1::LedgerRequest& request, Done done);
  // The question of another node. An empty claim only shows that this version has isolation.
  void Grant(const v1::ClaimUsage& claim, Done done);

 private:
  using Writes = std::vector<store::WriteRequest>;

  void Record(const v1::LedgerRequest& request, Done done);
  void BeginIsolation(Done done);
  void Claim(const v1::ClaimUsage& claim, Done done);
  void WriteClaim(const v1::ClaimUsage& claim, Done done);
  enum class Await : bool { kCommit, kEnforcement };
  void Write(Writes writes, Done done, Await await = Await::kEnforcement);

  const Deps deps_;
  const Instant started_ = deps_.now();
  std::atomic<bool> synced_{false};  // at any time since the start; the calls of other nodes arrive on any thread
  std::vector<Done> beginning_;      // wait for BeginIsolation
};

}  // namespace aurora::objects

// ObjectLedger: writes the rows of stored objects for this node's data plane, and grants claims on the usage of jobs.
// Source: docs/stored-objects.md; proto/aurora/v1/objects.proto. Thread: the control loop.
// Always: a response follows the commit, and waits up to a second until all nodes enforce it. No row is written before
// every member knows its kind, because older versions would hold it as parked.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "aurora/v1/objects.pb.h"
#include "controlplane/policy/store/store.h"

namespace aurora::objects {

class ObjectLedger {
 public:
  using Result = v1::LedgerResponse::Result;
  using Done = std::function<void(Result)>;
  using Responses = std::vector<absl::StatusOr<std::string>>;

  struct Deps {
    store::Store* store = nullptr;
    std::string node_id;
    std::function<int64_t()> unix_ms;
    // Runs a task on the control loop. Called on any thread, until the store has stopped.
    std::function<void(std::function<void()>)> post;
    // The callbacks of the following may run on any thread.
    std::function<void(const store::Entry& row, Duration timeout, std::function<void()> done)> await_enforced;
    // These two are empty without a cluster. `node_id`: "" = all.
    std::function<void(const std::string& node_id, const std::string& method, const std::string& request,
                       std::function<void(Responses)> done)>
        ask_peers;
    std::function<void(std::function<void(std::vector<std::string>)> done)> live_nodes;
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
  void Write(Writes writes, Done done);

  const Deps deps_;
  std::vector<Done> beginning_;  // wait for BeginIsolation
};

}  // namespace aurora::objects

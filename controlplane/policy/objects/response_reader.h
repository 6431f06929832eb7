// ResponseReader: reads pages of translated responses from other nodes for this node's data plane.
// Source: proto/aurora/v1/objects.proto. Thread: the control loop.
// Bounds: kReadsPerNode questions to one node at a time, because admin calls share the limit on questions;
// kWaitingMax further reads for each node.
// Errors: FAILED if the node does not respond; DECLINED if it is no live member.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "controlplane/policy/objects/ledger.h"

namespace aurora::objects {

class ResponseReader {
 public:
  static constexpr size_t kReadsPerNode = 4;
  static constexpr size_t kWaitingMax = 1024;
  using Done = std::function<void(v1::LedgerResponse)>;

  // Uses node_id, post, ask_peers and live_nodes.
  explicit ResponseReader(ObjectLedger::Deps deps) : deps_(std::move(deps)) {}

  void Read(const v1::ReadResponse& read, Done done);

 private:
  struct Waiting {
    v1::ReadResponse read;
    Done done;
  };
  struct Queue {
    std::deque<Waiting> waiting;
    size_t running = 0;
  };

  void OnNodes(const std::vector<std::string>& node_ids);
  void Enqueue(const std::string& node_id, Waiting waiting);
  void Pump(const std::string& node_id);
  void OnResponse(const std::string& node_id, const ObjectLedger::Responses& responses, const Done& done);

  const ObjectLedger::Deps deps_;
  std::map<uint32_t, std::string> node_ids_;  // by tag, of the other nodes that were live at the last lookup
  std::vector<Waiting> unresolved_;           // they wait for a lookup
  std::map<std::string, Queue> queues_;       // by node id; none is idle
};

}  // namespace aurora::objects

// Sweeps: how far a hub has fetched the logs that other nodes pass on. A request lists what the hub has, and the list
// of all former nodes may not fit into one frame, so the hub goes through the uids range by range.
// Source: the question AuditCopies (proto/aurora/v1/kept.proto). Thread: pure. Units: ms.
// Bounds: two entries for each node that has responded lately. Always: a response may be lost, or come twice.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

namespace aurora::audit {

struct UidRange {
  std::string after;
  std::string until;  // "": there is no end
};

class Sweeps {
 public:
  struct Response {
    std::string node_uid;
    bool all = false;                 // it has the logs of live nodes too
    uint64_t digest = 0;              // of the node's copies of former nodes; 0: it has none
    std::optional<UidRange> fetched;  // the node has no further entry in this range
  };

  // True: nothing more is needed from that node.
  bool Learn(const Response& response, int64_t now_ms);
  // Where the range of the next request begins. Empty if no node has anything to pass on.
  std::optional<std::string> Next(bool all, int64_t now_ms);

 private:
  struct Sweep {
    uint64_t digest = 0;
    std::string until;
    bool done = false;
    int64_t heard_ms = 0;
  };

  std::map<std::pair<std::string, bool>, Sweep> sweeps_;  // by node uid and Response::all
};

}  // namespace aurora::audit

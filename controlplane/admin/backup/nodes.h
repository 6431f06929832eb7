// Nodes: the cluster as a backup or a restore sees it. A single node is a cluster of one hub.
// Thread: the backup thread; every call blocks. Errors: Cancelled when the process shuts down.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "controlplane/peers/calls.h"
#include "shared/base/status.h"
#include "shared/base/time.h"

namespace aurora::backup {

struct Member {
  std::string node_id;
  bool hub = false;
  absl::Status reached = {};  // why it does not respond
};

class Nodes {
 public:
  virtual ~Nodes() = default;

  // All that may have records, this node first.
  virtual absl::StatusOr<std::vector<Member>> Members() = 0;
  virtual absl::StatusOr<std::string> Ask(const std::string& node_id, const std::string& method,
                                          const std::string& request) = 0;
  virtual absl::Status Pause(Duration time) = 0;

  template <class Response, class Request>
  absl::StatusOr<Response> Call(const std::string& node_id, const peers::Call<Request, Response>& call,
                                const Request& request) {
    return call.Decode(Ask(node_id, call.name, request.SerializeAsString()));
  }
};

}  // namespace aurora::backup

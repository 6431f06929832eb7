// AuditCollector: reads audit logs into a backup, with their hashes. Source: the question AuditCopies
// (proto/aurora/v1/kept.proto). Thread: the backup thread. Bounds: one response and a number for each log.
// Errors: the node's; what it has sent until then stays. Always: the backup has each entry once, in the order of its
// log.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "aurora/v1/kept.pb.h"
#include "controlplane/admin/backup/nodes.h"
#include "controlplane/policy/backup/records.h"

namespace aurora::backup {

class AuditCollector {
 public:
  AuditCollector(Nodes& nodes, RecordWriter& out) : nodes_(nodes), out_(out) {}

  absl::Status FetchOwn(const std::string& node_id);
  // The node's copies of the logs that FetchOwn did not get. Call it after all of those.
  absl::Status FetchCopies(const Member& member);
  int64_t entries() const { return entries_; }

 private:
  struct Responder {
    std::string uid;
    bool has_former_logs = false;
  };

  absl::StatusOr<v1::AuditCopiesResponse> Round(const std::string& node_id, const v1::AuditCopiesRequest& request);

  Nodes& nodes_;
  RecordWriter& out_;
  std::map<std::string, int64_t> last_seq_;      // by uid; INT64_MAX: the backup has the whole original
  std::map<std::string, Responder> responders_;  // by node id
  int64_t entries_ = 0;
};

}  // namespace aurora::backup

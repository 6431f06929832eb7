// AuditMarks: remembers the newest audit entry of each other node, so that a log that was cut off or written anew is
// noticed. Source: docs/usage.md#who-changed-what; the question AuditMarks (proto/aurora/v1/kept.proto).
// Thread: Ask on one; the work is done on the worker's, the control loop's and the store's. Bounds: one entry a node.
// Errors: a node that does not answer is asked again the next time. An entry that is gone or different becomes an
// event, once in a start. Always: an entry that no longer fits is not replaced by a newer one until it is older than
// storage.changes_max_age.
#pragma once

#include <atomic>
#include <set>
#include <string>
#include <vector>

#include "controlplane/admin/handlers/cluster_api.h"
#include "controlplane/admin/handlers/handlers.h"
#include "controlplane/admin/usage/worker.h"
#include "controlplane/policy/audit/verify.h"

namespace aurora::admin {

// An open connection to aurora.db for queries of the audit log.
absl::StatusOr<sqlite::Database> OpenAudit(const Deps& deps);

void ToProto(const audit::Mark& mark, v1::AuditMark* out);
audit::Mark FromProto(const v1::AuditMark& mark);

class AuditMarks {
 public:
  AuditMarks(const Deps& deps, traffic::Worker& worker) : deps_(deps), worker_(worker) {}

  // Asks all other nodes. Returns at once; does nothing while an earlier call is at work.
  void Ask();

 private:
  v1::AuditMarksRequest RequestFor(std::vector<audit::Mark> known);
  void Learn(const std::vector<audit::Mark>& known, const PeerAnswers& answers);
  void Tell(const audit::Mark& known);

  const Deps& deps_;
  traffic::Worker& worker_;
  std::atomic<bool> busy_{false};
  std::set<std::string> told_;       // uids of nodes whose log no longer fits; used while busy_ is set
  std::set<std::string> responded_;  // uids, in the last round; likewise
  std::set<std::string> named_;      // uids of the marks in the request; likewise
};

}  // namespace aurora::admin

// The parts of the node that the handlers of the admin API use.
// Thread: any. Requires: everything that Deps points to outlives the replies.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "aurora/v1/admin.pb.h"
#include "controlplane/peers/reply.h"
#include "controlplane/policy/backup/backup_thread.h"
#include "controlplane/policy/kinds/resolve.h"
#include "controlplane/policy/store/store.h"
#include "shared/base/time.h"
#include "shared/config/config.h"

namespace aurora::people {
class DirectoryReader;
}

namespace aurora::traffic {
class FormerLogs;
class RequestLog;
class Worker;
}  // namespace aurora::traffic

namespace aurora::admin {

// Finds out which members enforce a write. The control loop answers from the role page and the peers
// (controlplane/cluster/policy_sync).
struct Enforcement {
  struct Written {
    std::string kind;
    std::string id;
    uint64_t seq = 0;
    bool urgent = false;  // The row is in the lane of revocations.
  };
  // Reports which members enforce the row, as soon as all do or when `timeout` has passed; without a timeout at once.
  // Runs `done` exactly once.
  std::function<void(const Written& row, Duration timeout, std::function<void(v1::Propagation)> done)> report;
  // Waits until this node enforces its feed up to `seq`, or `timeout` has passed. Runs `done` exactly once. May be
  // empty.
  std::function<void(uint64_t seq, Duration timeout, std::function<void()> done)> here;
};

// The facts in GetNodeStatus that do not come from the store.
struct NodeFacts {
  std::string version;
  std::string data_plane;  // up | down | draining
  int64_t applied_seq = 0;
  int64_t uptime_seconds = 0;
  std::vector<std::string> problems;             // why the node cannot do all of its job
  std::vector<std::string> warnings = {};        // for the status, which stays healthy
  std::vector<std::string> overdue = {};         // These degrade the status, although the node does its job.
  std::optional<int64_t> export_oldest_us = {};  // Unix time; 0: all records are exported; empty: there is no export
  std::string traffic_reason = {};               // why /traffic fails, if the data plane names a reason
};

class BucketBackups;
class BudgetReconciler;
class ChangeKeeper;
class ClusterApi;
class EnrollmentApi;
class FailureWatch;
class OutageScenarios;
class ReferenceFinder;
class Rehearsal;
class RetirementWatch;
class Services;
class TokenUses;
class UsageKeeper;

struct Deps {
  store::Store* store = nullptr;
  const config::Config* config = nullptr;
  Enforcement enforcement;
  std::function<NodeFacts()> facts;
  std::function<int64_t()> unix_ms;
  ClusterApi* cluster = nullptr;                        // null: clustering is off
  EnrollmentApi* enrollment = nullptr;                  // null: clustering is off
  std::shared_ptr<const OutageScenarios> lone_outages;  // for rehearsals while clustering is off
  // Sends a test event to the webhook of this name. May be empty.
  std::function<void(const std::string& name, Reply<v1::TestWebhookResponse> reply)> test_webhook;
  std::string traffic_path;       // opened read-only; the file may not exist yet
  std::string sums_path;          // usage_sums.db; "" = reports come from the usage logs alone
  std::string totals_path;        // usage_totals.db; "" = it is not imported
  std::string audit_copies_path;  // audit_copies.db; "" = the audit logs of other nodes are not kept
  std::string policy_path;  // aurora.db, opened read-only beside the store; "" = nobody is warned of missing names
  ReferenceFinder* references = nullptr;                         // set by Handlers
  BudgetReconciler* budgets = nullptr;                           // set by Handlers
  ChangeKeeper* changes = nullptr;                               // set by Handlers
  FailureWatch* failures = nullptr;                              // set by Handlers
  UsageKeeper* usage = nullptr;                                  // set by Handlers
  std::shared_ptr<people::DirectoryReader> directory = nullptr;  // set by Handlers; for the store's thread
  RetirementWatch* retirements = nullptr;                        // set by Handlers
  TokenUses* token_uses = nullptr;                               // null: the uses of admin tokens are not recorded
  backup::BackupThread* backups = nullptr;
  std::string backup_dir;
  BucketBackups* bucket = nullptr;             // null: there is no bucket
  traffic::FormerLogs* former_logs = nullptr;  // likewise
  // Returns false while an empty node is loading the bucket, and so must not act on its policy.
  std::function<bool()> is_loaded = [] { return true; };
  Rehearsal* rehearsal = nullptr;  // not null: writes are only planned, and must have no other effect either
  std::span<const kinds::Kind> entity_kinds = kinds::All();
};

}  // namespace aurora::admin

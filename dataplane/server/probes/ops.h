// Ops: the health of this data plane, as probes and load balancers see it on the client port and the metrics port.
// Source: docs/reference/health.md. Thread: any; it uses atomics, and a lock only for the reasons.
// /livez never depends on policy, leadership or other nodes. The other probes fail for the reasons that
// readiness::Explain names; this class only collects the facts.
// Always: /active answers 200 only if requests are admitted at that instant: the word in the role page is read for each
// answer.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <span>
#include <string>
#include <string_view>

#include "dataplane/proxy/exchange/context.h"
#include "shared/base/time.h"
#include "shared/readiness/readiness.h"

namespace aurora::probes {

struct OpsAnswer {
  int status = 200;
  std::string body;  // JSON
};

// Which node serves, as the role page says now.
struct Role {
  bool clustered = false;
  bool gated = false;  // active_passive: this node may serve only with a lease
  bool open = true;    // this node holds the lease now
  bool stands_in = false;  // it serves without one, because there is no leader
  uint64_t term = 0;
  std::string leader_id;  // "" = there is no leader
  std::string leader_address;
  readiness::Diversion diversion = readiness::Diversion::kNone;
};

// What keeps a node from serving besides that its control plane has not caught up. See readiness::Facts.
struct UnsyncedCause {
  bool left_cluster = false;
  std::string override_command = {};
  bool lacks_revocations = false;
  bool claimed = false;
  std::string awaits_bucket = {};
  bool operator==(const UnsyncedCause&) const = default;
};

// Returns the facts about the policy; the others are those of a node that serves. They refer to `cause`.
readiness::Facts SyncFacts(exchange::Admission admission, bool unstored, const UnsyncedCause& cause);

class Ops {
 public:
  explicit Ops(size_t loop_count);

  // True for "/livez" and the other health paths.
  static bool IsOpsPath(std::string_view path);
  OpsAnswer Answer(std::string_view path, Instant now) const;
  // Returns the reasons of /traffic as one text in `buffer`, or "" if that probe succeeds.
  std::string_view TrafficReason(std::span<char> buffer) const;

  void LoopTicked(size_t loop, Instant now) { ticks_[loop].store(now.micros(), std::memory_order_relaxed); }
  // Until its next LoopTicked, the loop waits for events and so cannot be stuck.
  void LoopRests(size_t loop) { ticks_[loop].store(0, std::memory_order_relaxed); }
  void SetDraining() { draining_ = true; }
  bool draining() const { return draining_; }
  // True while a cordon is in effect: load balancers and clients should use other nodes.
  void SetCordoned(bool cordoned) { cordoned_ = cordoned; }
  bool cordoned() const { return cordoned_.load(std::memory_order_relaxed); }
  // Why there is no policy to serve with, in the reader's words; "" = there is one.
  void SetPolicyProblem(std::string_view problem);
  // What is wrong with the policy file while the last good policy is still used; "" = nothing. /readyz answers 200 and
  // mentions it.
  void SetPolicyWarning(std::string_view warning);
  // Why this node, which is starting, would serve worse than its peers; "" = it would not.
  void SetProviderProblem(std::string_view problem);
  // True while this node should leave the balancer, because its policy lags behind that of a node which is ready.
  void SetLagging(bool lagging) { lagging_ = lagging; }
  void SetDiscovering(bool discovering) { discovering_ = discovering; }
  // False: other nodes have not told yet what they spent of limits and budgets.
  void SetCounting(bool counting) { counting_ = counting; }
  // Sets whether requests are admitted. `stale`: the policy may be old; if requests are admitted, /readyz answers 200
  // and mentions it. `unstored`: as in SyncGate.
  void SetAdmission(exchange::Admission admission, bool stale, bool unstored = false) {
    admission_.store(admission, std::memory_order_relaxed);
    stale_ = stale;
    unstored_ = unstored;
  }
  void SetUnsyncedCause(const UnsyncedCause& cause) {
    const std::lock_guard lock(mutex_);
    unsynced_cause_ = cause;
  }
  exchange::Admission admission() const { return admission_.load(std::memory_order_relaxed); }
  // `role` is called for every answer that depends on it, from any thread. Set it before the loops start. Without it
  // the node counts as a single node.
  void SetRoleSource(std::function<Role()> source) { role_ = std::move(source); }

 private:
  // Call it with mutex_ held. The result is valid until that is released.
  readiness::Reasons Explain(readiness::Probe probe, const Role& role) const;
  Role RoleNow() const { return role_ ? role_() : Role{}; }

  const size_t loop_count_;
  std::unique_ptr<std::atomic<int64_t>[]> ticks_;
  std::atomic<bool> draining_{false};
  std::atomic<bool> cordoned_{false};
  std::atomic<bool> lagging_{false};
  std::atomic<bool> discovering_{false};
  std::atomic<bool> counting_{true};
  std::atomic<bool> stale_{false};
  std::atomic<bool> unstored_{false};
  std::atomic<exchange::Admission> admission_{exchange::Admission::kOpen};
  mutable std::mutex mutex_;
  std::string policy_problem_ = "starting: policy is not loaded yet";  // guarded by mutex_
  std::string policy_warning_;  // guarded by mutex_
  std::string provider_problem_;  // guarded by mutex_
  UnsyncedCause unsynced_cause_;  // guarded by mutex_
  std::function<Role()> role_;
};

}  // namespace aurora::probes

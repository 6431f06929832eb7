// Handlers: the admin API itself, used by both faces (gRPC and REST). Source: docs/reference/admin-api.md;
// proto/aurora/v1/admin.proto.
// Thread: every method may be called from any thread and returns at once. The reply runs exactly once and must only
// post its work elsewhere. It runs on the store thread, on those that read traffic.db or look up names, on the backups'
// thread, or where Enforcement answers.
// Requires: everything that Deps points to outlives the replies.
// Errors, which the faces translate: InvalidArgument "field: …" (controlplane/policy/kinds/field.h), NotFound,
// AlreadyExists (409: an id is never used again), FailedPrecondition (409 read-only; 503 when the store refuses
// writes), ResourceExhausted, Unavailable. Always: the secret of a key appears only in the answers to create and
// rotate.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "controlplane/admin/handlers/calls.h"
#include "controlplane/admin/handlers/deps.h"
#include "controlplane/admin/handlers/plans/calls.h"
#include "controlplane/admin/usage_copies/file_state.h"
#include "controlplane/service/interval.h"

namespace aurora::admin {

class AttentionReader;
class BackupResponder;
class BackupScheduler;
class SpikeWatch;
class TokenUseKeeper;

template <class Calls, class Request>
concept Handles = requires(Calls& calls, const Caller& c, const Request& r) { calls.Handle(c, r, nullptr); };

class Handlers {
 public:
  explicit Handlers(Deps deps);
  ~Handlers();
  // Serves the calls of other nodes. Further parts of this node add their handlers before the control loop runs.
  peers::Dispatcher& peer_calls() { return *peer_calls_; }
  // Has the node `caller.node_id` answer a call. `request` and the answer are encoded messages.
  void Forward(const Caller& caller, const std::string& method, const std::string& request, Reply<std::string> reply);
  // True on a leaf, for the methods that its hub answers. PassToHub is then used like Forward.
  bool PassesToHub(std::string_view method) const;
  void PassToHub(const Caller& caller, const std::string& method, const std::string& request, Reply<std::string> reply);
  const std::string& node_id() const { return deps_.config->cluster.node_id; }
  // Does what is due of the work that nobody asks for. Call it about once a second, always on the same thread.
  void Tick();
  // Counts a sign-in, or a call with a token that was refused, for the audit log.
  void NoteSignIn(const std::string& address, bool accepted);
  // With clustering only, before this node leaves: has the others fetch its usage and audit log. `done` runs on any
  // thread, within a few seconds.
  void HandOver(std::function<void()> done);
  UsageFileState UsageFile() const;
  std::vector<v1::FailureAlarm> Alarms() const;
  AttentionReader& attention() { return *attention_; }
  // Call this before the store ends. Waits for the running query of traffic.db and refuses later ones.
  void Stop();

  // `reply` converts to Reply<Response>. The faces call Serve (access/serve.h), which checks permissions first.
  template <class Request, class Done>
  void Handle(const Caller& c, const Request& r, Done&& reply) {
    if constexpr (Handles<AccessCalls, Request>) {
      access_->Handle(c, r, std::forward<Done>(reply));
    } else if constexpr (Handles<PolicyCalls, Request>) {
      policy_->Handle(c, r, std::forward<Done>(reply));
    } else if constexpr (Handles<PlanCalls, Request>) {
      plans_->Handle(c, r, std::forward<Done>(reply));
    } else if constexpr (Handles<ClusterCalls, Request>) {
      cluster_->Handle(c, r, std::forward<Done>(reply));
    } else if constexpr (Handles<ChangeCalls, Request>) {
      changes_->Handle(c, r, std::forward<Done>(reply));
    } else if constexpr (Handles<NodeCalls, Request>) {
      node_->Handle(c, r, std::forward<Done>(reply));
    } else if constexpr (Handles<BackupCalls, Request>) {
      backup_->Handle(c, r, std::forward<Done>(reply));
    } else if constexpr (Handles<AuditCalls, Request>) {
      audit_->Handle(c, r, std::forward<Done>(reply));
    } else {
      traffic_->Handle(c, r, std::forward<Done>(reply));
    }
  }
  std::span<const kinds::Kind> entity_kinds() const { return deps_.entity_kinds; }
  const Deps& deps() const { return deps_; }

 private:
  void AnswerForwarded(const std::string& bytes, Reply<std::string> reply);
  void AnswerLeaf(const std::string& bytes, Reply<std::string> reply);
  void HandlePeerCalls();
  void AskRegions(std::function<void(std::vector<std::string>)> done) const;

  Deps deps_;
  std::unique_ptr<peers::Dispatcher> peer_calls_;
  service::Interval backfill_{Duration::Millis(3500)};
  std::unique_ptr<AttentionReader> attention_;
  // Before the workers, whose tasks refer to them.
  std::optional<AccessCalls> access_;
  std::optional<PolicyCalls> policy_;
  std::optional<PlanCalls> plans_;
  std::optional<ClusterCalls> cluster_;
  std::optional<NodeCalls> node_;
  std::optional<ChangeCalls> changes_;
  std::optional<BackupCalls> backup_;
  std::optional<AuditCalls> audit_;
  std::optional<TrafficCalls> traffic_;
  std::unique_ptr<BackupResponder> backup_responder_;
  std::unique_ptr<BackupScheduler> backup_scheduler_;
  std::unique_ptr<Repricer> repricer_;
  std::unique_ptr<SpikeWatch> spike_watch_;
  std::unique_ptr<RetirementWatch> retirement_watch_;
  std::unique_ptr<TokenUseKeeper> token_use_keeper_;
  std::unique_ptr<traffic::Worker> worker_;
  std::unique_ptr<traffic::Worker> trials_;  // for tests of providers, as one that hangs must not hold up other calls
  std::unique_ptr<ReferenceFinder> references_;
  std::unique_ptr<Services> services_;
};

}  // namespace aurora::admin

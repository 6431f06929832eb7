// Handlers: the admin API itself, used by both faces (gRPC and REST). Source: docs/admin-api.md;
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

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "aurora/v1/admin.pb.h"
#include "controlplane/admin/handlers/access/caller.h"
#include "aurora/v1/kept.pb.h"
#include "controlplane/policy/backup/backup_thread.h"
#include "controlplane/policy/kinds/resolve.h"
#include "controlplane/policy/store/store.h"
#include "shared/base/time.h"
#include "shared/config/config.h"

namespace aurora::traffic {
class Worker;
}

namespace aurora::admin {

template <class Response>
using Reply = absl::AnyInvocable<void(absl::StatusOr<Response>)>;

// Finds out which members enforce a write. The control loop answers from the role page and the peers
// (controlplane/cluster/policy_sync).
struct Enforcement {
  struct Written {
    std::string kind;
    std::string id;
    uint64_t seq = 0;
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
  std::vector<std::string> problems;  // why the node cannot do all of its job
};

class Chores;
class ClusterApi;
struct ClusterHealth;
class ReferenceFinder;

struct Deps {
  store::Store* store = nullptr;
  const config::Config* config = nullptr;
  Enforcement enforcement;
  std::function<NodeFacts()> facts;
  std::function<int64_t()> unix_ms;
  ClusterApi* cluster = nullptr;  // null: clustering is off
  // Responds to the questions of other nodes that are no admin calls. False: it does not know the method, and has left
  // `reply` alone. May be empty.
  std::function<bool(const std::string& method, const std::string& request, Reply<std::string>& reply)> other_questions;
  // Sends a test event to the webhook of this name. May be empty.
  std::function<void(const std::string& name, Reply<v1::TestWebhookResponse> reply)> test_webhook;
  std::string traffic_path;  // opened read-only; the file may not exist yet
  std::string sums_path;     // usage_sums.db; "" = reports come from the usage logs alone
  std::string totals_path;   // usage_totals.db; "" = what nodes of version 0.2 have served is not kept
  std::string audit_copies_path;  // audit_copies.db; "" = the audit logs of other nodes are not kept
  std::string policy_path;   // aurora.db, opened read-only beside the store; "" = nobody is warned of missing names
  ReferenceFinder* references = nullptr;  // set by Handlers
  backup::BackupThread* backups = nullptr;
  std::string backup_dir;
  std::span<const kinds::Kind> entity_kinds = kinds::All();
};

// The faces call Serve (access/serve.h), which judges the caller's rights first.
// What is wrong with usage_sums.db.
struct UsageFileState {
  std::string error;  // why new usage is not summed; "": it is
  bool lost = false;  // it was deleted within the last hour, and no other node had copies
};

class Handlers {
 public:
  explicit Handlers(Deps deps);
  ~Handlers();
  // Answers another node from what this node knows itself. `request` and the answer are encoded messages.
  void AnswerPeer(const std::string& method, const std::string& request, Reply<std::string> reply);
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
  // Call this before the store ends. Waits for the running query of traffic.db and refuses later ones.
  void Stop();

  void Handle(const Caller& c, const v1::ListAuthKeysRequest& r, Reply<v1::ListAuthKeysResponse> reply);
  void Handle(const Caller& c, const v1::GetAuthKeyRequest& r, Reply<v1::GetAuthKeyResponse> reply);
  void Handle(const Caller& c, const v1::CreateAuthKeyRequest& r, Reply<v1::CreateAuthKeyResponse> reply);
  void Handle(const Caller& c, const v1::UpdateAuthKeyRequest& r, Reply<v1::UpdateAuthKeyResponse> reply);
  void Handle(const Caller& c, const v1::DeactivateAuthKeyRequest& r, Reply<v1::DeactivateAuthKeyResponse> reply);
  void Handle(const Caller& c, const v1::RotateAuthKeyRequest& r, Reply<v1::RotateAuthKeyResponse> reply);
  void Handle(const Caller& c, const v1::DeleteAuthKeyRequest& r, Reply<v1::DeleteAuthKeyResponse> reply);

  void Handle(const Caller& c, const v1::ListAdminTokensRequest& r, Reply<v1::ListAdminTokensResponse> reply);
  void Handle(const Caller& c, const v1::GetAdminTokenRequest& r, Reply<v1::GetAdminTokenResponse> reply);
  void Handle(const Caller& c, const v1::CreateAdminTokenRequest& r, Reply<v1::CreateAdminTokenResponse> reply);
  void Handle(const Caller& c, const v1::RotateAdminTokenRequest& r, Reply<v1::RotateAdminTokenResponse> reply);
  void Handle(const Caller& c, const v1::RevokeAdminTokenRequest& r, Reply<v1::RevokeAdminTokenResponse> reply);
  void Handle(const Caller& c, const v1::WhoAmIRequest& r, Reply<v1::WhoAmIResponse> reply);

  void Handle(const Caller& c, const v1::ListProvidersRequest& r, Reply<v1::ListProvidersResponse> reply);
  void Handle(const Caller& c, const v1::GetProviderRequest& r, Reply<v1::GetProviderResponse> reply);
  void Handle(const Caller& c, const v1::PutProviderRequest& r, Reply<v1::PutProviderResponse> reply);
  void Handle(const Caller& c, const v1::DeleteProviderRequest& r, Reply<v1::DeleteProviderResponse> reply);

  void Handle(const Caller& c, const v1::ListModelsRequest& r, Reply<v1::ListModelsResponse> reply);
  void Handle(const Caller& c, const v1::GetModelRequest& r, Reply<v1::GetModelResponse> reply);
  void Handle(const Caller& c, const v1::PutModelRequest& r, Reply<v1::PutModelResponse> reply);
  void Handle(const Caller& c, const v1::DeleteModelRequest& r, Reply<v1::DeleteModelResponse> reply);

  void Handle(const Caller& c, const v1::ListAliasesRequest& r, Reply<v1::ListAliasesResponse> reply);
  void Handle(const Caller& c, const v1::GetAliasRequest& r, Reply<v1::GetAliasResponse> reply);
  void Handle(const Caller& c, const v1::PutAliasRequest& r, Reply<v1::PutAliasResponse> reply);
  void Handle(const Caller& c, const v1::DeleteAliasRequest& r, Reply<v1::DeleteAliasResponse> reply);

  void Handle(const Caller& c, const v1::ListModelOverridesRequest& r, Reply<v1::ListModelOverridesResponse> reply);
  void Handle(const Caller& c, const v1::GetModelOverrideRequest& r, Reply<v1::GetModelOverrideResponse> reply);
  void Handle(const Caller& c, const v1::PutModelOverrideRequest& r, Reply<v1::PutModelOverrideResponse> reply);
  void Handle(const Caller& c, const v1::DeleteModelOverrideRequest& r, Reply<v1::DeleteModelOverrideResponse> reply);

  // For kinds that have no calls of their own; InvalidArgument for any other kind.
  void Handle(const Caller& c, const v1::ListEntitiesRequest& r, Reply<v1::ListEntitiesResponse> reply);
  void Handle(const Caller& c, const v1::GetEntityRequest& r, Reply<v1::GetEntityResponse> reply);
  void Handle(const Caller& c, const v1::PutEntityRequest& r, Reply<v1::PutEntityResponse> reply);
  void Handle(const Caller& c, const v1::DeactivateEntityRequest& r, Reply<v1::DeactivateEntityResponse> reply);
  void Handle(const Caller& c, const v1::DeleteEntityRequest& r, Reply<v1::DeleteEntityResponse> reply);
  void Handle(const Caller& c, const v1::ListGuardrailTypesRequest& r, Reply<v1::ListGuardrailTypesResponse> reply);
  void Handle(const Caller& c, const v1::ApplyRequest& r, Reply<v1::ApplyResponse> reply);
  std::span<const kinds::Kind> entity_kinds() const { return deps_.entity_kinds; }

  void Handle(const Caller& c, const v1::GetClusterStatusRequest& r, Reply<v1::GetClusterStatusResponse> reply);
  void Handle(const Caller& c, const v1::ListNodesRequest& r, Reply<v1::ListNodesResponse> reply);
  void Handle(const Caller& c, const v1::RemoveNodeRequest& r, Reply<v1::RemoveNodeResponse> reply);
  void Handle(const Caller& c, const v1::ListGossipKeysRequest& r, Reply<v1::ListGossipKeysResponse> reply);
  void Handle(const Caller& c, const v1::InstallGossipKeyRequest& r, Reply<v1::InstallGossipKeyResponse> reply);
  void Handle(const Caller& c, const v1::UseGossipKeyRequest& r, Reply<v1::UseGossipKeyResponse> reply);
  void Handle(const Caller& c, const v1::RemoveGossipKeyRequest& r, Reply<v1::RemoveGossipKeyResponse> reply);
  void Handle(const Caller& c, const v1::CreateJoinTokenRequest& r, Reply<v1::CreateJoinTokenResponse> reply);
  void Handle(const Caller& c, const v1::ListJoinTokensRequest& r, Reply<v1::ListJoinTokensResponse> reply);
  void Handle(const Caller& c, const v1::RevokeJoinTokenRequest& r, Reply<v1::RevokeJoinTokenResponse> reply);
  void Handle(const Caller& c, const v1::GetFailoverStatusRequest& r, Reply<v1::GetFailoverStatusResponse> reply);
  void Handle(const Caller& c, const v1::TransferLeadershipRequest& r, Reply<v1::TransferLeadershipResponse> reply);
  void Handle(const Caller& c, const v1::DrainNodeRequest& r, Reply<v1::DrainNodeResponse> reply);
  void Handle(const Caller& c, const v1::UndrainNodeRequest& r, Reply<v1::UndrainNodeResponse> reply);
  void Handle(const Caller& c, const v1::AddVotersRequest& r, Reply<v1::AddVotersResponse> reply);
  void Handle(const Caller& c, const v1::RemoveVotersRequest& r, Reply<v1::RemoveVotersResponse> reply);
  void Handle(const Caller& c, const v1::UnsafeRecoverRequest& r, Reply<v1::UnsafeRecoverResponse> reply);
  void Handle(const Caller& c, const v1::GetNodeStatusRequest& r, Reply<v1::GetNodeStatusResponse> reply);
  void Handle(const Caller& c, const v1::GetProviderStatusRequest& r, Reply<v1::GetProviderStatusResponse> reply);
  void Handle(const Caller& c, const v1::TestProviderRequest& r, Reply<v1::TestProviderResponse> reply);
  void Handle(const Caller& c, const v1::ListMcpToolsRequest& r, Reply<v1::ListMcpToolsResponse> reply);
  void Handle(const Caller& c, const v1::TestWebhookRequest& r, Reply<v1::TestWebhookResponse> reply);
  void Handle(const Caller& c, const v1::ListExchangesRequest& r, Reply<v1::ListExchangesResponse> reply);
  void Handle(const Caller& c, const v1::ExplainRequest& r, Reply<v1::ExplainResponse> reply);
  void Handle(const Caller& c, const v1::ListLimitsRequest& r, Reply<v1::ListLimitsResponse> reply);
  void Handle(const Caller& c, const v1::GetEffectiveConfigRequest& r, Reply<v1::GetEffectiveConfigResponse> reply);
  void Handle(const Caller& c, const v1::GetUsageSummaryRequest& r, Reply<v1::GetUsageSummaryResponse> reply);
  void Handle(const Caller& c, const v1::ListUsageRequest& r, Reply<v1::ListUsageResponse> reply);
  void Handle(const Caller& c, const v1::ListKeyUsageRequest& r, Reply<v1::ListKeyUsageResponse> reply);
  void Handle(const Caller& c, const v1::ListTeamsRequest& r, Reply<v1::ListTeamsResponse> reply);
  void Handle(const Caller& c, const v1::ListServedModelsRequest& r, Reply<v1::ListServedModelsResponse> reply);
  void Handle(const Caller& c, const v1::RepriceUsageRequest& r, Reply<v1::RepriceUsageResponse> reply);
  void Handle(const Caller& c, const v1::GetCatalogModelRequest& r, Reply<v1::GetCatalogModelResponse> reply);
  void Handle(const Caller& c, const v1::ListEventsRequest& r, Reply<v1::ListEventsResponse> reply);
  void Handle(const Caller& c, const v1::ListAuditRequest& r, Reply<v1::ListAuditResponse> reply);
  void Handle(const Caller& c, const v1::GetAuditRequest& r, Reply<v1::GetAuditResponse> reply);
  void Handle(const Caller& c, const v1::VerifyAuditRequest& r, Reply<v1::VerifyAuditResponse> reply);
  void Handle(const Caller& c, const v1::GetSyncStatusRequest& r, Reply<v1::GetSyncStatusResponse> reply);
  void Handle(const Caller& c, const v1::VerifySyncRequest& r, Reply<v1::VerifySyncResponse> reply);
  void Handle(const Caller& c, const v1::ListSyncConflictsRequest& r, Reply<v1::ListSyncConflictsResponse> reply);

  void Handle(const Caller& c, const v1::CreateBackupRequest& r, Reply<v1::CreateBackupResponse> reply);
  void Handle(const Caller& c, const v1::ListBackupsRequest& r, Reply<v1::ListBackupsResponse> reply);
  void Handle(const Caller& c, const v1::VerifyBackupRequest& r, Reply<v1::VerifyBackupResponse> reply);
  void Handle(const Caller& c, const v1::RestoreBackupRequest& r, Reply<v1::RestoreBackupResponse> reply);
  void Handle(const Caller& c, const v1::DeleteBackupRequest& r, Reply<v1::DeleteBackupResponse> reply);
  void Handle(const Caller& c, const v1::DownloadBackupRequest& r, Reply<v1::DownloadBackupResponse> reply);

 private:
  void AnswerForwarded(const std::string& bytes, Reply<std::string> reply);
  void AnswerLeaf(const std::string& bytes, Reply<std::string> reply);
  // Queries traffic.db on the worker's thread. `ask`: absl::StatusOr<Response>().
  template <class Response, class Ask, class Then>
  void AskTraffic(Reply<Response> reply, Ask ask, Then then);
  // What this node knows itself; the public calls ask all nodes.
  void Own(const v1::ListUsageRequest& r, Reply<v1::ListUsageResponse> reply);
  void Own(const v1::ExplainRequest& r, Reply<v1::ExplainResponse> reply);
  void Own(const v1::ListAuditRequest& r, Reply<v1::ListAuditResponse> reply);
  void AskRegions(std::function<void(std::vector<std::string>)> done) const;
  void Own(const v1::GetAuditRequest& r, Reply<v1::GetAuditResponse> reply);
  void Own(const v1::AuditMarksRequest& r, Reply<v1::AuditMarksResponse> reply);
  void Own(const v1::CheckAuditRequest& r, Reply<v1::VerifyAuditResponse> reply);
  void Own(const v1::AuditCopiesRequest& r, Reply<v1::AuditCopiesResponse> reply);
  void Own(const v1::HandoverRequest& r, Reply<v1::HandoverResponse> reply);
  void FindHealth(bool models, Reply<ClusterHealth> reply);
  void HandleForCluster(const v1::GetProviderStatusRequest& r, Reply<v1::GetProviderStatusResponse> reply);
  void ListEverywhere(const v1::ListUsageRequest& r, size_t page_size, Reply<v1::ListUsageResponse> reply);
  void FindEverywhere(const v1::ExplainRequest& r, Reply<v1::ExplainResponse> reply);

  Deps deps_;
  std::unique_ptr<traffic::Worker> worker_;
  std::unique_ptr<traffic::Worker> trials_;  // for tests of providers, as one that hangs must not hold up other calls
  std::unique_ptr<ReferenceFinder> references_;
  std::unique_ptr<Chores> chores_;
};

}  // namespace aurora::admin

// The calls of the admin API, one class for each area. Handlers owns them and picks the one that has a Handle for the
// request. Source: proto/aurora/v1/admin.proto.
// Thread and errors: those of Handlers. Always: they keep no state between calls, and check no permissions.
#pragma once

#include <cstddef>

#include "aurora/v1/admin.pb.h"
#include "aurora/v1/kept.pb.h"
#include "controlplane/admin/handlers/access/caller.h"
#include "controlplane/admin/handlers/deps.h"

namespace aurora::peers {
class Dispatcher;
}

namespace aurora::admin {

struct ClusterHealth;
class Handlers;
class Repricer;

// Virtual keys and admin tokens.
class AccessCalls {
 public:
  explicit AccessCalls(const Deps& deps) : deps_(deps) {}

  void Handle(const Caller& c, const v1::ListAdminTokensRequest& r, Reply<v1::ListAdminTokensResponse> reply);
  void Handle(const Caller& c, const v1::GetAdminTokenRequest& r, Reply<v1::GetAdminTokenResponse> reply);
  void Handle(const Caller& c, const v1::CreateAdminTokenRequest& r, Reply<v1::CreateAdminTokenResponse> reply);
  void Handle(const Caller& c, const v1::RotateAdminTokenRequest& r, Reply<v1::RotateAdminTokenResponse> reply);
  void Handle(const Caller& c, const v1::UpdateAdminTokenRequest& r, Reply<v1::UpdateAdminTokenResponse> reply);
  void Handle(const Caller& c, const v1::RevokeAdminTokenRequest& r, Reply<v1::RevokeAdminTokenResponse> reply);
  void Handle(const Caller& c, const v1::WhoAmIRequest& r, Reply<v1::WhoAmIResponse> reply);
  void Handle(const Caller& c, const v1::BlockPersonRequest& r, Reply<v1::BlockPersonResponse> reply);
  void Handle(const Caller& c, const v1::UnblockPersonRequest& r, const Reply<v1::UnblockPersonResponse>& reply);
  void Handle(const Caller& c, const v1::ListObjectsRequest& r, const Reply<v1::ListObjectsResponse>& reply);
  void Handle(const Caller& c, const v1::AssignObjectsRequest& r, const Reply<v1::AssignObjectsResponse>& reply);
  void Handle(const Caller& c, const v1::ListAuthKeysRequest& r, Reply<v1::ListAuthKeysResponse> reply);
  void Handle(const Caller& c, const v1::GetAuthKeyRequest& r, Reply<v1::GetAuthKeyResponse> reply);
  void Handle(const Caller& c, const v1::FindAuthKeyRequest& r, Reply<v1::FindAuthKeyResponse> reply);
  void Handle(const Caller& c, const v1::CreateAuthKeyRequest& r, Reply<v1::CreateAuthKeyResponse> reply);
  void Handle(const Caller& c, const v1::UpdateAuthKeyRequest& r, Reply<v1::UpdateAuthKeyResponse> reply);
  void Handle(const Caller& c, const v1::DeactivateAuthKeyRequest& r, Reply<v1::DeactivateAuthKeyResponse> reply);
  void Handle(const Caller& c, const v1::RotateAuthKeyRequest& r, Reply<v1::RotateAuthKeyResponse> reply);
  void Handle(const Caller& c, const v1::DeleteAuthKeyRequest& r, Reply<v1::DeleteAuthKeyResponse> reply);
  void Handle(const Caller& c, const v1::RecordPersonalKeyRequest& r, Reply<v1::RecordPersonalKeyResponse> reply);
  void Handle(const Caller& c, const v1::SignOutPersonRequest& r, Reply<v1::SignOutPersonResponse> reply);

 private:
  const Deps& deps_;
};

// Providers, models, aliases and the other kinds of policy.
class PolicyCalls {
 public:
  explicit PolicyCalls(const Deps& deps) : deps_(deps) {}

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
  void Handle(const Caller& c, const v1::GetCatalogModelRequest& r, Reply<v1::GetCatalogModelResponse> reply);
  // For kinds that have no calls of their own; InvalidArgument for any other kind.
  void Handle(const Caller& c, const v1::ListEntitiesRequest& r, Reply<v1::ListEntitiesResponse> reply);
  void Handle(const Caller& c, const v1::GetEntityRequest& r, Reply<v1::GetEntityResponse> reply);
  void Handle(const Caller& c, const v1::PutEntityRequest& r, Reply<v1::PutEntityResponse> reply);
  void Handle(const Caller& c, const v1::DeactivateEntityRequest& r, Reply<v1::DeactivateEntityResponse> reply);
  void Handle(const Caller& c, const v1::DeleteEntityRequest& r, Reply<v1::DeleteEntityResponse> reply);
  void Handle(const Caller& c, const v1::ListGuardrailTypesRequest& r, Reply<v1::ListGuardrailTypesResponse> reply);
  void Handle(const Caller& c, const v1::ApplyRequest& r, Reply<v1::ApplyResponse> reply);
  void Handle(const Caller& c, const v1::SaveEditsRequest& r, const Reply<v1::SaveEditsResponse>& reply);

 private:
  const Deps& deps_;
};

// The history of changes.
class ChangeCalls {
 public:
  ChangeCalls(const Deps& deps, Repricer& repricer) : deps_(deps), repricer_(repricer) {}

  void Handle(const Caller& c, const v1::ListChangesRequest& r, const Reply<v1::ListChangesResponse>& reply);
  void Handle(const Caller& c, const v1::UndoChangeRequest& r, const Reply<v1::UndoChangeResponse>& reply);

 private:
  const Deps& deps_;
  Repricer& repricer_;
};

// Members, gossip keys, the members' key, failover and replication.
class ClusterCalls {
 public:
  explicit ClusterCalls(const Deps& deps) : deps_(deps) {}

  void Handle(const Caller& c, const v1::GetClusterStatusRequest& r, Reply<v1::GetClusterStatusResponse> reply);
  void Handle(const Caller& c, const v1::ListNodesRequest& r, Reply<v1::ListNodesResponse> reply);
  void Handle(const Caller& c, const v1::RemoveNodeRequest& r, Reply<v1::RemoveNodeResponse> reply);
  void Handle(const Caller& c, const v1::ListGossipKeysRequest& r, Reply<v1::ListGossipKeysResponse> reply);
  void Handle(const Caller& c, const v1::InstallGossipKeyRequest& r, Reply<v1::InstallGossipKeyResponse> reply);
  void Handle(const Caller& c, const v1::UseGossipKeyRequest& r, Reply<v1::UseGossipKeyResponse> reply);
  void Handle(const Caller& c, const v1::RemoveGossipKeyRequest& r, Reply<v1::RemoveGossipKeyResponse> reply);
  void Handle(const Caller& c, const v1::ListMembersKeysRequest& r, Reply<v1::ListMembersKeysResponse> reply);
  void Handle(const Caller& c, const v1::RevokeMembersKeyRequest& r, Reply<v1::RevokeMembersKeyResponse> reply);
  void Handle(const Caller& c, const v1::CreateInvitationRequest& r, Reply<v1::CreateInvitationResponse> reply);
  void Handle(const Caller& c, const v1::ListInvitationsRequest& r, Reply<v1::ListInvitationsResponse> reply);
  void Handle(const Caller& c, const v1::RevokeInvitationRequest& r, Reply<v1::RevokeInvitationResponse> reply);
  void Handle(const Caller& c, const v1::GetFailoverStatusRequest& r, Reply<v1::GetFailoverStatusResponse> reply);
  void Handle(const Caller& c, const v1::TransferLeadershipRequest& r, Reply<v1::TransferLeadershipResponse> reply);
  void Handle(const Caller& c, const v1::DrainNodeRequest& r, Reply<v1::DrainNodeResponse> reply);
  void Handle(const Caller& c, const v1::UndrainNodeRequest& r, Reply<v1::UndrainNodeResponse> reply);
  void Handle(const Caller& c, const v1::CordonNodeRequest& r, Reply<v1::CordonNodeResponse> reply);
  void Handle(const Caller& c, const v1::UncordonNodeRequest& r, Reply<v1::UncordonNodeResponse> reply);
  void Handle(const Caller& c, const v1::ContactNodeRequest& r, Reply<v1::ContactNodeResponse> reply);
  void Handle(const Caller& c, const v1::SwitchRegionRequest& r, Reply<v1::SwitchRegionResponse> reply);
  void Handle(const Caller& c, const v1::AddVotersRequest& r, Reply<v1::AddVotersResponse> reply);
  void Handle(const Caller& c, const v1::RemoveVotersRequest& r, Reply<v1::RemoveVotersResponse> reply);
  void Handle(const Caller& c, const v1::UnsafeRecoverRequest& r, Reply<v1::UnsafeRecoverResponse> reply);
  void Handle(const Caller& c, const v1::GetSyncStatusRequest& r, Reply<v1::GetSyncStatusResponse> reply);
  void Handle(const Caller& c, const v1::VerifySyncRequest& r, Reply<v1::VerifySyncResponse> reply);
  void Handle(const Caller& c, const v1::ListSyncConflictsRequest& r, Reply<v1::ListSyncConflictsResponse> reply);

 private:
  const Deps& deps_;
};

// The status, settings, events and webhooks of this node.
class NodeCalls {
 public:
  explicit NodeCalls(const Deps& deps) : deps_(deps) {}

  void Handle(const Caller& c, const v1::GetNodeStatusRequest& r, Reply<v1::GetNodeStatusResponse> reply);
  void Handle(const Caller& c, const v1::GetEffectiveConfigRequest& r, Reply<v1::GetEffectiveConfigResponse> reply);
  void Handle(const Caller& c, const v1::ListEventsRequest& r, Reply<v1::ListEventsResponse> reply);
  void Handle(const Caller& c, const v1::TestWebhookRequest& r, Reply<v1::TestWebhookResponse> reply);

 private:
  const Deps& deps_;
};

// Backups.
class BackupCalls {
 public:
  // `own` responds for this node to the questions that a backup sends to all nodes.
  BackupCalls(const Deps& deps, traffic::Worker& worker, Handlers& own, Repricer& repricer)
      : deps_(deps), worker_(worker), own_(own), repricer_(repricer) {}

  void Create(const Caller& c, const std::string& name, bool scheduled, Reply<v1::CreateBackupResponse> reply);
  void Handle(const Caller& c, const v1::CreateBackupRequest& r, Reply<v1::CreateBackupResponse> reply);
  void Handle(const Caller& c, const v1::ListBackupsRequest& r, Reply<v1::ListBackupsResponse> reply);
  void Handle(const Caller& c, const v1::VerifyBackupRequest& r, Reply<v1::VerifyBackupResponse> reply);
  void Handle(const Caller& c, const v1::DeleteBackupRequest& r, Reply<v1::DeleteBackupResponse> reply);
  void Handle(const Caller& c, const v1::DownloadBackupRequest& r, Reply<v1::DownloadBackupResponse> reply);
  void Handle(const Caller& c, const v1::RestoreBackupRequest& r, Reply<v1::RestoreBackupResponse> reply);

 private:
  // These three work on this node's file.
  void Verify(const v1::VerifyBackupRequest& r, const Reply<v1::VerifyBackupResponse>& reply);
  void Download(const Caller& c, const v1::DownloadBackupRequest& r, const Reply<v1::DownloadBackupResponse>& reply);
  void Restore(const Caller& c, const v1::RestoreBackupRequest& r, const Reply<v1::RestoreBackupResponse>& reply);
  // Lists what still differs from the backup, after it has made the policy equal to it if that is asked for.
  void CompareAfterMerge(const Caller& c, const v1::RestoreBackupRequest& r, v1::RestoreBackupResponse merged,
                         const Reply<v1::RestoreBackupResponse>& reply);

  const Deps& deps_;
  traffic::Worker& worker_;
  Handlers& own_;
  Repricer& repricer_;
};

// The audit log.
class AuditCalls {
 public:
  AuditCalls(const Deps& deps, traffic::Worker& worker, Services& services, const peers::Dispatcher& own)
      : deps_(deps), worker_(worker), services_(services), own_(own) {}

  void Handle(const Caller& c, const v1::ListAuditRequest& r, Reply<v1::ListAuditResponse> reply);
  void Handle(const Caller& c, const v1::GetAuditRequest& r, Reply<v1::GetAuditResponse> reply);
  void Handle(const Caller& c, const v1::VerifyAuditRequest& r, Reply<v1::VerifyAuditResponse> reply);

  // What this node knows itself; Handle asks all nodes.
  void Own(const v1::ListAuditRequest& r, Reply<v1::ListAuditResponse> reply);
  void Own(const v1::GetAuditRequest& r, Reply<v1::GetAuditResponse> reply);
  void Own(const v1::CheckAuditRequest& r, Reply<v1::VerifyAuditResponse> reply);

 private:
  const Deps& deps_;
  traffic::Worker& worker_;
  Services& services_;
  const peers::Dispatcher& own_;
};

// Usage, limits, running requests and the health of providers.
class TrafficCalls {
 public:
  TrafficCalls(const Deps& deps, traffic::Worker& worker, traffic::Worker& trials, Services& services)
      : deps_(deps), worker_(worker), trials_(trials), services_(services) {}

  void Handle(const Caller& c, const v1::GetProviderStatusRequest& r, Reply<v1::GetProviderStatusResponse> reply);
  void Handle(const Caller& c, const v1::TestProviderRequest& r, Reply<v1::TestProviderResponse> reply);
  void Handle(const Caller& c, const v1::ListServedModelsRequest& r, Reply<v1::ListServedModelsResponse> reply);
  void Handle(const Caller& c, const v1::ListMcpToolsRequest& r, Reply<v1::ListMcpToolsResponse> reply);
  void Handle(const Caller& c, const v1::ListLimitsRequest& r, Reply<v1::ListLimitsResponse> reply);
  void Handle(const Caller& c, const v1::RepriceUsageRequest& r, Reply<v1::RepriceUsageResponse> reply);
  void Handle(const Caller& c, const v1::ListExchangesRequest& r, Reply<v1::ListExchangesResponse> reply);
  void Handle(const Caller& c, const v1::ExplainRequest& r, Reply<v1::ExplainResponse> reply);
  void Handle(const Caller& c, const v1::ListUsageRequest& r, Reply<v1::ListUsageResponse> reply);
  void Handle(const Caller& c, const v1::GetUsageSummaryRequest& r, Reply<v1::GetUsageSummaryResponse> reply);
  void Handle(const Caller& c, const v1::ListKeyUsageRequest& r, Reply<v1::ListKeyUsageResponse> reply);
  void Handle(const Caller& c, const v1::ListTeamsRequest& r, Reply<v1::ListTeamsResponse> reply);
  void Handle(const Caller& c, const v1::ListFindingsRequest& r, Reply<v1::ListFindingsResponse> reply);
  void Handle(const Caller& c, const v1::ListFoundSecretsRequest& r, const Reply<v1::ListFoundSecretsResponse>& reply);
  void Handle(const Caller& c, const v1::ListAccessRequest& r, const Reply<v1::ListAccessResponse>& reply);
  void Handle(const Caller& c, const v1::ReviewAccessRequest& r, const Reply<v1::ReviewAccessResponse>& reply);
  void Handle(const Caller& c, const v1::ListRetiringModelsRequest& r,
              const Reply<v1::ListRetiringModelsResponse>& reply);
  void Handle(const Caller& c, const v1::CompareUsageRequest& r, Reply<v1::CompareUsageResponse> reply);
  void Handle(const Caller& c, const v1::ListCacheMissesRequest& r, Reply<v1::ListCacheMissesResponse> reply);
  void Handle(const Caller& c, const v1::ListPeopleRequest& r, Reply<v1::ListPeopleResponse> reply);
  void Handle(const Caller& c, const v1::GetPersonRequest& r, Reply<v1::GetPersonResponse> reply);
  void Handle(const Caller& c, const v1::ErasePersonRequest& r, const Reply<v1::ErasePersonResponse>& reply);
  void Handle(const Caller& c, const v1::EraseRequestTextRequest& r, const Reply<v1::EraseRequestTextResponse>& reply);

  // What this node knows itself; Handle asks all nodes.
  void Own(const v1::ListUsageRequest& r, Reply<v1::ListUsageResponse> reply);
  void Own(const v1::ListFindingsRequest& r, Reply<v1::ListFindingsResponse> reply);
  void Own(const v1::ListFoundSecretsRequest& r, Reply<v1::ListFoundSecretsResponse> reply);
  void Own(const v1::ExplainRequest& r, Reply<v1::ExplainResponse> reply);

 private:
  void FindHealth(bool models, Reply<ClusterHealth> reply);
  void HandleForCluster(const v1::GetProviderStatusRequest& r, Reply<v1::GetProviderStatusResponse> reply);
  // Queries traffic.db on the worker's thread. `ask`: absl::StatusOr<Response>().
  template <class Response, class Ask, class Then>
  void AskTraffic(Reply<Response> reply, Ask ask, Then then);
  void ListEverywhere(const v1::ListUsageRequest& r, size_t page_size, Reply<v1::ListUsageResponse> reply);
  void ListSecretsEverywhere(const v1::ListFoundSecretsRequest& r, const Reply<v1::ListFoundSecretsResponse>& reply);
  void FindEverywhere(const v1::ExplainRequest& r, Reply<v1::ExplainResponse> reply);
  absl::StatusOr<v1::ExplainResponse> FindInBucket(traffic::RequestLog& log, const v1::ExplainRequest& r) const;
  // These two reply once they have added the present names of the keys.
  void ReplyWithKeyNames(v1::ListUsageResponse page, Reply<v1::ListUsageResponse> reply) const;
  void ReplyWithKeyName(v1::ExplainResponse found, Reply<v1::ExplainResponse> reply) const;

  const Deps& deps_;
  traffic::Worker& worker_;
  traffic::Worker& trials_;
  Services& services_;
};

}  // namespace aurora::admin

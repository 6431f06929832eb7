// Every unary method of the admin service. One name defines the method, its messages and its label in metrics.
#pragma once

// clang-format off
#define AURORA_ADMIN_METHODS(X) \
  X(ListAuthKeys) X(GetAuthKey) X(CreateAuthKey) X(UpdateAuthKey) X(DeactivateAuthKey) X(RotateAuthKey) \
  X(DeleteAuthKey) X(ListProviders) X(GetProvider) X(PutProvider) X(DeleteProvider) X(ListModels) X(GetModel) \
  X(PutModel) X(DeleteModel) X(ListAliases) X(GetAlias) X(PutAlias) X(DeleteAlias) X(ListModelOverrides) \
  X(GetModelOverride) X(PutModelOverride) X(DeleteModelOverride) X(GetClusterStatus) X(GetNodeStatus) X(ListNodes) \
  X(RemoveNode) X(ListGossipKeys) X(InstallGossipKey) X(UseGossipKey) X(RemoveGossipKey) X(ListMembersKeys) \
  X(RevokeMembersKey) X(GetProviderStatus) X(TestProvider) X(ListExchanges) X(GetEffectiveConfig) \
  X(GetUsageSummary) X(ListUsage) X(RepriceUsage) X(GetCatalogModel) X(Explain) X(ListLimits) X(ListEvents) \
  X(ListAudit) X(GetAudit) X(VerifyAudit) X(ListEntities) X(GetEntity) X(PutEntity) X(DeactivateEntity) \
  X(DeleteEntity) X(ListGuardrailTypes) X(Apply) X(GetSyncStatus) X(ListSyncConflicts) X(CreateBackup) \
  X(ListBackups) X(VerifyBackup) X(RestoreBackup) X(DeleteBackup) X(DownloadBackup) X(VerifySync) \
  X(GetFailoverStatus) X(TransferLeadership) X(DrainNode) X(UndrainNode) X(AddVoters) X(RemoveVoters) \
  X(RecordPersonalKey) \
  X(TestWebhook) X(ListMcpTools) X(SignOutPerson) X(ListChanges) X(UndoChange) X(PlanChange) \
  X(UnsafeRecover) X(ListAdminTokens) X(GetAdminToken) X(CreateAdminToken) X(RotateAdminToken) X(RevokeAdminToken) \
  X(ListKeyUsage) X(ListTeams) X(ListFindings) X(ListServedModels) X(CompareUsage) X(ListCacheMisses) \
  X(ListPeople) X(GetPerson) X(BlockPerson) X(UnblockPerson) X(ListObjects) X(AssignObjects) \
  X(CordonNode) X(UncordonNode) X(SwitchRegion) X(CreateInvitation) X(ListInvitations) X(RevokeInvitation) \
  X(ContactNode) X(WhoAmI) X(FindAuthKey) X(SaveEdits) X(RehearseOutage) \
  X(ErasePerson) X(EraseRequestText) X(UpdateAdminToken) X(ListFoundSecrets) X(ListAccess) X(ReviewAccess) \
  X(ListRetiringModels)
// clang-format on

#include "controlplane/policy/rbac/rights.h"

#include <algorithm>
#include <array>

#include "controlplane/policy/rbac/team_paths.h"
#include "shared/base/status.h"

namespace aurora::access {
namespace {

using enum Right;

constexpr std::array kCalls = {
    CallRule{"ListAuthKeys", kRead, true},
    CallRule{"GetAuthKey", kRead, true},
    CallRule{"FindAuthKey", kRead, true},
    CallRule{"CreateAuthKey", kWrite, true},
    CallRule{"UpdateAuthKey", kWrite, true},
    CallRule{"DeactivateAuthKey", kWrite, true},
    CallRule{"RotateAuthKey", kWrite, true},
    CallRule{"DeleteAuthKey", kWrite, true},
    CallRule{"RecordPersonalKey", kWrite},
    CallRule{"SignOutPerson", kWrite},

    CallRule{"ListProviders", kRead},
    CallRule{"GetProvider", kRead},
    CallRule{"PutProvider", kWrite},
    CallRule{"DeleteProvider", kWrite},
    CallRule{"ListModels", kRead, true},
    CallRule{"GetModel", kRead, true},
    CallRule{"PutModel", kWrite},
    CallRule{"DeleteModel", kWrite},
    CallRule{"ListAliases", kRead, true},
    CallRule{"GetAlias", kRead, true},
    CallRule{"PutAlias", kWrite},
    CallRule{"DeleteAlias", kWrite},
    CallRule{"ListModelOverrides", kRead},
    CallRule{"GetModelOverride", kRead},
    CallRule{"PutModelOverride", kWrite},
    CallRule{"DeleteModelOverride", kWrite},

    CallRule{"PlanChange", kRead, true},  // and those of the planned write
    CallRule{"RehearseOutage", kRead},
    CallRule{"ListEntities", kRead, true},
    CallRule{"GetEntity", kRead, true},
    CallRule{"PutEntity", kWrite, true},
    CallRule{"DeactivateEntity", kWrite},
    CallRule{"DeleteEntity", kWrite, true},
    CallRule{"ListGuardrailTypes", kRead},
    CallRule{"Apply", kWrite, true},
    CallRule{"SaveEdits", kWrite, true},

    CallRule{"ListChanges", kRead, true},
    CallRule{"UndoChange", kWrite, true},

    CallRule{"ListAdminTokens", kRead},
    CallRule{"GetAdminToken", kRead},
    CallRule{"CreateAdminToken", kAccess},
    CallRule{"RotateAdminToken", kAccess},
    CallRule{"UpdateAdminToken", kAccess},
    CallRule{"RevokeAdminToken", kAccess},
    CallRule{"WhoAmI", kSelf, true},

    CallRule{"GetClusterStatus", kRead},
    CallRule{"ListNodes", kRead},
    CallRule{"RemoveNode", kOperate},
    CallRule{"ListGossipKeys", kRead},
    CallRule{"InstallGossipKey", kAccess},
    CallRule{"UseGossipKey", kAccess},
    CallRule{"RemoveGossipKey", kAccess},
    CallRule{"ListMembersKeys", kRead},
    CallRule{"RevokeMembersKey", kAccess},
    CallRule{"CreateInvitation", kAccess},  // Its holder receives the master key and the encryption key.
    CallRule{"ListInvitations", kRead},
    CallRule{"RevokeInvitation", kAccess},
    CallRule{"GetFailoverStatus", kRead},
    CallRule{"TransferLeadership", kOperate},
    CallRule{"DrainNode", kOperate},
    CallRule{"UndrainNode", kOperate},
    CallRule{"CordonNode", kOperate},
    CallRule{"UncordonNode", kOperate},
    CallRule{"ContactNode", kOperate},
    CallRule{"SwitchRegion", kOperate},
    CallRule{"AddVoters", kOperate},
    CallRule{"RemoveVoters", kOperate},
    CallRule{"UnsafeRecover", kOperate},
    CallRule{"GetNodeStatus", kRead},
    CallRule{"GetProviderStatus", kRead},
    CallRule{"TestProvider", kOperate},  // it sends requests to others
    CallRule{"TestWebhook", kOperate},
    CallRule{"ListMcpTools", kRead},
    CallRule{"ListExchanges", kRead},
    CallRule{"Explain", kRead, true},
    CallRule{"ListLimits", kRead, true},
    CallRule{"GetEffectiveConfig", kRead},
    CallRule{"GetUsageSummary", kRead, true},
    CallRule{"ListUsage", kRead, true},
    CallRule{"ListKeyUsage", kRead, true},
    CallRule{"ListTeams", kRead, true},
    CallRule{"ListPeople", kRead, true},
    CallRule{"GetPerson", kRead, true},
    CallRule{"BlockPerson", kWrite, true},
    CallRule{"UnblockPerson", kWrite, true},
    CallRule{"ErasePerson", kAccess},  // It destroys records, which a team's administrator or a deployer must not do.
    CallRule{"EraseRequestText", kWrite},
    CallRule{"ListObjects", kRead},
    CallRule{"AssignObjects", kWrite},  // A team could otherwise take what another one has stored before Aurora.
    CallRule{"ListFindings", kRead, true},
    CallRule{"ListFoundSecrets", kRead, true},
    CallRule{"ListAccess", kRead, true},
    CallRule{"ReviewAccess", kRead, true},
    CallRule{"ListRetiringModels", kRead},
    CallRule{"CompareUsage", kRead, true},
    CallRule{"ListCacheMisses", kRead, true},
    CallRule{"ListServedModels", kRead, true},
    CallRule{"RepriceUsage", kWrite},
    CallRule{"GetCatalogModel", kRead, true},
    CallRule{"ListEvents", kRead},
    CallRule{"ListAudit", kRead},
    CallRule{"GetAudit", kRead},
    CallRule{"VerifyAudit", kRead},
    CallRule{"GetSyncStatus", kRead},
    CallRule{"VerifySync", kOperate},
    CallRule{"ListSyncConflicts", kRead},

    CallRule{"CreateBackup", kOperate},
    CallRule{"ListBackups", kRead},
    CallRule{"VerifyBackup", kOperate},
    CallRule{"RestoreBackup", kAccess},  // it may bring back tokens that other nodes no longer know
    CallRule{"DeleteBackup", kWrite},
    CallRule{"DownloadBackup", kAccess},  // the file holds token hashes and encrypted credentials
};

// All that the role deployer may call. It reads policy for `export` and `diff`, and the status to check the result.
constexpr auto kDeployerCalls = std::to_array<std::string_view>(
    {"Apply", "PlanChange", "UndoChange", "ListChanges", "ListAuthKeys", "GetAuthKey", "ListProviders", "GetProvider",
     "ListModels", "GetModel", "ListAliases", "GetAlias", "ListModelOverrides", "GetModelOverride", "ListEntities",
     "GetEntity", "GetNodeStatus", "GetClusterStatus"});

struct RightName {
  Right right;
  std::string_view name;
};
constexpr std::array kRightNames = {RightName{kRead, "read"},   RightName{kOperate, "operate"},
                                    RightName{kWrite, "write"}, RightName{kAccess, "access"},
                                    RightName{kOwn, "team"},    RightName{kDeploy, "deploy"}};

// In the order of what they may do.
struct RoleRights {
  std::string_view role;
  std::array<Right, 4> rights;  // kSelf fills what is left
};
constexpr std::array kRoles = {RoleRights{kViewer, {kRead}}, RoleRights{kDeployer, {kDeploy}},
                               RoleRights{kOperator, {kRead, kOperate}},
                               RoleRights{kAdmin, {kRead, kOperate, kWrite, kAccess}}, RoleRights{kTeam, {kOwn}}};

const RoleRights* FindRole(std::string_view role) {
  const auto* const found = std::find_if(kRoles.begin(), kRoles.end(), [&](const auto& r) { return r.role == role; });
  return found == kRoles.end() ? nullptr : found;
}

bool Has(const RoleRights& role, Right right) {
  return right == kSelf || std::find(role.rights.begin(), role.rights.end(), right) != role.rights.end();
}

std::string NameOf(Right right) {
  const auto* const found =
      std::find_if(kRightNames.begin(), kRightNames.end(), [&](const auto& r) { return r.right == right; });
  return found == kRightNames.end() ? "" : std::string(found->name);
}

// The first role that has the right.
std::string_view LeastRole(Right right) {
  return std::find_if(kRoles.begin(), kRoles.end(), [&](const auto& r) { return Has(r, right); })->role;
}

}  // namespace

std::span<const CallRule> Calls() {
  return kCalls;
}

const CallRule* FindCall(std::string_view method) {
  const auto* const found =
      std::find_if(kCalls.begin(), kCalls.end(), [&](const CallRule& call) { return call.method == method; });
  return found == kCalls.end() ? nullptr : found;
}

bool IsRole(std::string_view role) {
  return FindRole(role) != nullptr;
}

std::string RoleNames() {
  std::string out;
  for (const RoleRights& role : kRoles) {
    out += (out.empty() ? "" : ", ") + std::string(role.role);
  }
  return out;
}

std::vector<std::string> RightsOf(std::string_view role) {
  std::vector<std::string> out;
  const RoleRights* const found = FindRole(role);
  for (const RightName& right : kRightNames) {
    if (found != nullptr && Has(*found, right.right)) {
      out.emplace_back(right.name);
    }
  }
  return out;
}

absl::Status Check(std::string_view role, std::string_view method, bool only_asks) {
  const RoleRights* const found = FindRole(role);
  const CallRule* const call = FindCall(method);
  if (found == nullptr || call == nullptr) {
    return PermissionDenied(found == nullptr ? "this node does not know the role \"" + std::string(role) +
                                                   "\"; upgrade it, or use a token with another role"
                                             : std::string(method) + " needs the admin token AURORA_MASTER_KEY");
  }
  const Right needed = only_asks && call->right != kSelf ? kRead : call->right;
  const bool deploys = std::ranges::contains(kDeployerCalls, method);
  if (Has(*found, needed) || (role == kTeam && call->team) || (deploys && Has(*found, kDeploy))) {
    return absl::OkStatus();
  }
  return PermissionDenied(std::string(method) + " needs the permission \"" + NameOf(needed) + "\", which the role " +
                          std::string(role) + " does not have; ask an administrator for a token with the role " +
                          std::string(LeastRole(needed)) + (deploys && needed == kWrite ? " or deployer" : ""));
}

bool MayReadTexts(std::string_view role) {
  const RoleRights* const found = FindRole(role);
  return found != nullptr && (Has(*found, kOperate) || Has(*found, kOwn));
}

bool Covers(std::string_view scope, std::string_view path) {
  while (!scope.empty()) {
    const std::string_view one = scope.substr(0, scope.find(kTeamSeparator));
    if (one == "/" || (!one.empty() && path.starts_with(one) && (path == one || path[one.size()] == '/'))) {
      return true;
    }
    scope.remove_prefix(std::min(one.size() + 1, scope.size()));
  }
  return false;
}

}  // namespace aurora::access

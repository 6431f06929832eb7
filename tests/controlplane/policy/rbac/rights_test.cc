// Which role may use which call.
#include "controlplane/policy/rbac/rights.h"

#include <set>

#include "aurora/v1/admin.pb.h"
#include "shared/base/status.h"
#include "tests/support/test.h"

namespace aurora::access {
namespace {

std::set<std::string> Methods() {
  const google::protobuf::ServiceDescriptor* const service = v1::WhoAmIRequest::descriptor()->file()->service(0);
  std::set<std::string> out;
  for (int i = 0; i < service->method_count(); ++i) {
    out.insert(service->method(i)->name());
  }
  return out;
}

// The calls that `role` may use.
std::set<std::string> Open(std::string_view role) {
  std::set<std::string> out;
  for (const std::string& method : Methods()) {
    if (Check(role, method, false).ok()) {
      out.insert(method);
    }
  }
  return out;
}

TEST_CASE("every call of the API has exactly one rule, and every rule is about a call") {
  std::set<std::string> ruled;
  for (const CallRule& call : Calls()) {
    INFO(call.method);
    CHECK(ruled.insert(std::string(call.method)).second);
  }
  CHECK(ruled == Methods());
}

TEST_CASE("a call without a rule is refused to every role, and an unknown role has no rights") {
  for (const std::string_view role : {kViewer, kDeployer, kOperator, kAdmin, kTeam}) {
    CHECK(absl::IsPermissionDenied(Check(role, "ReadEverybodysMail", false)));
  }
  for (const std::string& method : Methods()) {
    CHECK(absl::IsPermissionDenied(Check("emperor", method, false)));
  }
  CHECK(RightsOf("emperor").empty());
}

TEST_CASE("an admin may use every call, and an operator all that a viewer may") {
  CHECK(Open(kAdmin) == Methods());
  const std::set<std::string> viewer = Open(kViewer);
  const std::set<std::string> operators = Open(kOperator);
  CHECK(std::includes(operators.begin(), operators.end(), viewer.begin(), viewer.end()));
  for (const std::string& method : viewer) {
    INFO(method);
    CHECK((method.starts_with("List") || method.starts_with("Get") || method == "Explain" || method == "CompareUsage" ||
           method == "VerifyAudit" || method == "WhoAmI" || method == "PlanChange" || method == "RehearseOutage" ||
           method == "FindAuthKey" || method == "ReviewAccess"));
  }
  std::set<std::string> more;
  std::set_difference(operators.begin(), operators.end(), viewer.begin(), viewer.end(),
                      std::inserter(more, more.end()));
  CHECK(more == std::set<std::string>{"AddVoters", "CreateBackup", "DrainNode", "RemoveNode", "RemoveVoters",
                                      "TestProvider", "TestWebhook", "TransferLeadership", "UndrainNode",
                                      "UnsafeRecover", "VerifyBackup", "VerifySync", "CordonNode", "UncordonNode",
                                      "SwitchRegion", "ContactNode"});
}

TEST_CASE("a team may use what can be bounded by a user path, and names of models") {
  CHECK(Open(kTeam) ==
        std::set<std::string>{"Apply",           "CreateAuthKey",    "DeactivateAuthKey", "DeleteAuthKey",
                              "DeleteEntity",    "Explain",          "GetAlias",          "GetAuthKey",
                              "GetCatalogModel", "GetEntity",        "GetModel",          "GetUsageSummary",
                              "ListAliases",     "ListAuthKeys",     "ListEntities",      "ListLimits",
                              "ListModels",      "ListUsage",        "PutEntity",         "RotateAuthKey",
                              "UpdateAuthKey",   "WhoAmI",           "ListKeyUsage",      "ListTeams",
                              "ListFindings",    "ListServedModels", "ListChanges",       "UndoChange",
                              "PlanChange",      "ListPeople",       "GetPerson",         "BlockPerson",
                              "UnblockPerson",   "FindAuthKey",      "SaveEdits",         "CompareUsage",
                              "ListCacheMisses", "ListAccess",       "ReviewAccess",      "ListFoundSecrets"});
}

TEST_CASE("a deployer may apply and undo, and reads only policy and the status") {
  CHECK(Open(kDeployer) == std::set<std::string>{"Apply", "UndoChange", "PlanChange", "ListChanges", "ListAuthKeys",
                                                 "GetAuthKey", "ListProviders", "GetProvider", "ListModels", "GetModel",
                                                 "ListAliases", "GetAlias", "ListModelOverrides", "GetModelOverride",
                                                 "ListEntities", "GetEntity", "GetNodeStatus", "GetClusterStatus",
                                                 "WhoAmI"});
  CHECK_FALSE(Check(kDeployer, "RestoreBackup", /*only_asks=*/true).ok());
  CHECK_FALSE(MayReadTexts(kDeployer));
}

TEST_CASE("kept texts are for whoever operates the gateway or administers the team") {
  CHECK_FALSE(MayReadTexts(kViewer));
  CHECK_FALSE(MayReadTexts("emperor"));
  CHECK((MayReadTexts(kOperator) && MayReadTexts(kAdmin) && MayReadTexts(kTeam)));
}

TEST_CASE("a refusal names the missing right and the role that has it; a dry run needs only the right to read") {
  const std::string message(Std(Check(kViewer, "PutProvider", false).message()));
  CHECK(message.find("needs the permission \"write\"") != std::string::npos);
  CHECK(message.find("a token with the role admin") != std::string::npos);
  CHECK(std::string(Std(Check(kTeam, "ListNodes", false).message())).find("role viewer") != std::string::npos);
  CHECK(Check(kViewer, "Apply", true).ok());
  CHECK_FALSE(Check(kViewer, "Apply", false).ok());
  CHECK(RightsOf(kOperator) == std::vector<std::string>{"read", "operate"});
  CHECK(RightsOf(kTeam) == std::vector<std::string>{"team"});
}

TEST_CASE("a path covers itself and what lies below, not its neighbours") {
  CHECK(Covers("/team", "/team"));
  CHECK(Covers("/team", "/team/a/b"));
  CHECK_FALSE(Covers("/team", "/teams"));
  CHECK_FALSE(Covers("/team", "/"));
  CHECK_FALSE(Covers("/team", ""));
  CHECK(Covers("/", "/x"));
  CHECK_FALSE(Covers("", "/x"));
}

}  // namespace
}  // namespace aurora::access

// Rights: which role may use which call of the admin API. One table serves gRPC and REST. Source:
// docs/reference/admin-access.md. Thread: stateless. Pure.
// Errors: PermissionDenied names the missing right and who can give it.
// Always: a call that the table does not name is refused to every role.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"

namespace aurora::access {

inline constexpr std::string_view kViewer = "viewer";
inline constexpr std::string_view kDeployer = "deployer";  // compares, applies and undoes policy
inline constexpr std::string_view kOperator = "operator";
inline constexpr std::string_view kAdmin = "admin";
inline constexpr std::string_view kTeam = "team";  // administers the keys and limits at or below a user path

enum class Right : uint8_t {
  kSelf,     // everybody has it
  kRead,     // policy, cluster, usage, events and the audit log
  kOperate,  // nodes, failover, voters, backups
  kWrite,    // policy
  kAccess,   // admin tokens, invitations, the members' key and gossip keys
  kOwn,      // what lies at or below the caller's user path
  kDeploy,   // the calls that a pipeline needs for policy files
};

struct CallRule {
  std::string_view method;  // of aurora.v1.AdminService
  Right right;
  bool team = false;  // a team may use it too, for what is its own
};

std::span<const CallRule> Calls();
// Null: the table does not name the method.
const CallRule* FindCall(std::string_view method);

bool IsRole(std::string_view role);
// "viewer, deployer, operator, admin, team".
std::string RoleNames();
// The names of the rights that a role has, as answers show them. An unknown role has none.
std::vector<std::string> RightsOf(std::string_view role);

// `only_asks`: the call writes nothing, such as a dry run, so it needs the right to read.
absl::Status Check(std::string_view role, std::string_view method, bool only_asks);

// The texts of requests and answers that workflows keep. They are no policy, so viewers do not see them.
bool MayReadTexts(std::string_view role);

// True if `path` is `scope` or lies below it. "/" covers everything. `scope` may be a list of team_paths.h.
bool Covers(std::string_view scope, std::string_view path);

}  // namespace aurora::access

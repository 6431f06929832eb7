// Which role the groups of an OpenID provider give.
#include "controlplane/admin/oidc/roles.h"

#include <nlohmann/json.hpp>

#include "controlplane/policy/rbac/team_paths.h"
#include "shared/base/status.h"
#include "tests/support/test.h"

namespace aurora::oidc {
namespace {

config::Oidc Settings() {
  config::Oidc out;
  out.groups_claim = "groups";
  out.roles = {"eyes=viewer", "search=team:/search", "ads=team:/ads", "a=b=operator", "root=admin"};
  return out;
}

absl::StatusOr<admin::Caller> Of(const nlohmann::json& claims, const config::Oidc& settings = Settings()) {
  return CallerOf(openid::Claims(std::make_shared<const nlohmann::json>(claims)), settings);
}

std::string RoleOfGroups(const std::vector<std::string>& groups) {
  const auto caller = Of({{"sub", "u"}, {"groups", groups}});
  return caller.ok() ? caller->role + caller->user_path : "none";
}

TEST_CASE("of several groups the one with more rights counts, and several teams add up") {
  CHECK(RoleOfGroups({"eyes"}) == "viewer");
  CHECK(RoleOfGroups({"eyes", "root"}) == "admin");
  CHECK(RoleOfGroups({"root", "eyes"}) == "admin");
  CHECK(RoleOfGroups({"ads", "search"}) == "team/search\n/ads");
  CHECK(RoleOfGroups({"search", "eyes"}) == "viewer");
  CHECK(RoleOfGroups({"a=b"}) == "operator");
  CHECK(RoleOfGroups({"a", "roots", ""}) == "none");
}

TEST_CASE("somebody without a group gets the default role, or is refused by name") {
  const auto refused = Of({{"sub", "u"}, {"email", "x@example.com"}});
  CHECK(absl::IsPermissionDenied(refused.status()));
  CHECK(Std(refused.status().message()).starts_with("x@example.com "));
  config::Oidc settings = Settings();
  settings.default_role = "team:/guests";
  CHECK(Of({{"sub", "u"}}, settings)->user_path == "/guests");
}

TEST_CASE("the audit log's name cannot be that of a token, nor break a line") {
  CHECK(Of({{"sub", "u"}, {"email", "token"}, {"groups", "eyes"}})->actor == "oidc token");
  CHECK(Of({{"sub", "u"}, {"email", "a\n b"}, {"groups", "eyes"}})->actor == "oidc ab");
  CHECK(Of({{"sub", "u 1"}, {"email", 7}, {"groups", "eyes"}})->actor == "oidc u1");
}

TEST_CASE("a team below another of the same person is no team of its own, and the list is bounded") {
  CHECK(access::WithTeamPath("/a\n/b", "/b/c") == "/a\n/b");
  CHECK(access::WithTeamPath("/a\n/b", "/a") == "/a\n/b");
  CHECK(access::WithTeamPath("/a/x\n/ab\n/a/y", "/a") == "/ab\n/a");
  CHECK(access::WithTeamPath("/a", "/" + std::string(access::kTeamPathsBytesMax, 'b')) == "/a");
}

}  // namespace
}  // namespace aurora::oidc

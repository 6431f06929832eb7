// Who may use the objects and the tuned models of which owner.
#include "dataplane/objects/isolation/tenant.h"

#include <string>

#include "dataplane/routing/auth/access.h"
#include "tests/support/test.h"

namespace aurora::objects {
namespace {

TEST_CASE("a key without a team uses only the objects of such keys, unless no key has a path") {
  Tenant tenant{.key_path = GENERATE("", "/"), .provider_admin = GENERATE(false, true)};
  CHECK(tenant.MayUseObjectsOf(""));
  CHECK(tenant.MayUseObjectsOf("/"));
  CHECK_FALSE(tenant.MayUseObjectsOf("/sales"));
  CHECK(tenant.KeepsUnowned() == tenant.provider_admin);

  tenant.among_teams = false;
  CHECK(tenant.MayUseObjectsOf("/sales"));
  CHECK(tenant.KeepsUnowned());
  CHECK_FALSE(tenant.MayUseObjectsOf("/ann/"));
}

TEST_CASE("a team keeps no object without an owner, even with provider_admin") {
  const Tenant tenant{.key_path = "/sales", .provider_admin = true};
  CHECK(tenant.MayAdministerAccount());
  CHECK_FALSE(tenant.KeepsUnowned());
}

TEST_CASE("the object of a person is theirs alone, and they keep those of their team") {
  const Tenant ann{.key_path = "/eng", .person = "/eng/ann"};
  const std::string owner = ann.AsOwner();
  CHECK(ann.MayUseObjectsOf(owner));
  CHECK(Tenant{.key_path = "/eng/ann", .person = "/eng/ann"}.MayUseObjectsOf(owner));
  CHECK(ann.MayUseObjectsOf("/eng/search/ann/"));
  CHECK(ann.MayUseObjectsOf("/eng"));
  CHECK(ann.MayUseObjectsOf("/eng/search"));

  CHECK_FALSE(Tenant{.key_path = "/eng", .person = "/eng/bob"}.MayUseObjectsOf(owner));
  CHECK_FALSE(Tenant{.key_path = "/eng"}.MayUseObjectsOf(owner));
  CHECK_FALSE(Tenant{.key_path = "/sales", .person = "/sales/ann"}.MayUseObjectsOf(owner));
  CHECK_FALSE(Tenant{.key_path = "", .person = "/ann"}.MayUseObjectsOf(owner));
}

TEST_CASE("version 0.6.0 gives the object of a person to that person and to no other team") {
  const std::string owner = Tenant{.key_path = "/eng", .person = "/eng/ann"}.AsOwner();
  CHECK(policy::PathCovers("/eng", owner));
  CHECK(policy::PathCovers("/eng/ann", owner));
  CHECK_FALSE(policy::PathCovers("/sales", owner));
}

TEST_CASE("a tuned model serves the keys in, below and above its team") {
  const Object model{
      .provider = "openai", .id = "ft:m:a::1", .owner = std::string(TeamOfOwner("/eng/ml/ann/")), .tuned_model = "ft"};
  for (const char* path : {"/eng", "/eng/ml", "/eng/ml/bot"}) {
    CHECK(Tenant{.key_path = path}.MayUse(model));
  }
  for (const char* path : {"", "/", "/eng/web", "/eng/ml2"}) {
    CHECK_FALSE(Tenant{.key_path = path}.MayUse(model));
  }
}

}  // namespace
}  // namespace aurora::objects

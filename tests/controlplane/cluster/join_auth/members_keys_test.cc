#include "controlplane/cluster/join_auth/members_keys.h"

#include "tests/support/test.h"

namespace aurora::joining {
namespace {

MembersKey Made(const std::string& id, bool revoked = false) {
  return {.id = id, .key = crypto::Secret(std::string(32, id[0])), .created_ms = 1000 - id[0], .revoked = revoked};
}

TEST_CASE("members that exchange their keys agree in any order") {
  MembersKeys a({Made("k")});
  MembersKeys b({Made("k")});
  REQUIRE(b.Revoke("k").ok());
  CHECK_FALSE(b.Merge(*a.Find("k")));
  CHECK(a.Merge(*b.Find("k")));
  CHECK_FALSE(a.HasValidKey());
  CHECK_FALSE(b.HasValidKey());
  CHECK_FALSE(a.Merge(*b.Find("k")));  // nothing new, so nothing is passed on
  CHECK(absl::IsNotFound(a.Revoke("other")));
}

TEST_CASE("of the members' keys the oldest stay, and a revoked one never comes back") {
  MembersKeys keys({});
  CHECK_FALSE(keys.HasValidKey());
  for (const std::string id : {"f", "e", "d", "c", "b", "a"}) {
    keys.Merge(Made(id));
  }
  CHECK(keys.HasValidKey());
  CHECK(keys.ValidKeys().size() == kValidKeysMax);
  CHECK(keys.Find("a") == nullptr);

  REQUIRE(keys.Revoke("f").ok());
  CHECK(keys.ValidKeys().size() == kValidKeysMax - 1);
  CHECK_FALSE(keys.Merge(Made("f")));
  CHECK(keys.Find("f")->revoked);
}

TEST_CASE("the number of revoked keys is bounded") {
  MembersKeys keys({});
  for (size_t i = 0; i < kKnownKeysMax; ++i) {
    REQUIRE(keys.Merge(Made("k" + std::to_string(i), /*revoked=*/true)));
  }
  CHECK_FALSE(keys.Merge(Made("more", /*revoked=*/true)));
}

}  // namespace
}  // namespace aurora::joining

// The API keys for which JSON web tokens count, through changes of policy.
#include "dataplane/snapshot/builder/jwt_keys.h"

#include <string>

#include "dataplane/snapshot/builder/builder.h"
#include "shared/schema/kinds.h"
#include "tests/dataplane/snapshot/builder/policy.h"
#include "tests/support/test.h"

namespace aurora::snapshot {
namespace {

std::string KeyCalled(const std::string& name, const std::string& secret, bool enabled = true) {
  v1::AuthKeyResolved key;
  key.set_enabled(enabled);
  key.mutable_spec()->set_name(name);
  AddSecret(secret, key.mutable_spec());
  return key.SerializeAsString();
}

// The id of the key for which tokens count that want this one; "" = there is none.
std::string Counts(const model::Snapshot& snapshot, std::string_view wanted) {
  if (snapshot.jwt_keys == nullptr || !snapshot.jwt_keys->contains(wanted)) {
    return "";
  }
  const model::KeySecret* secret = snapshot.FindKey(snapshot.jwt_keys->find(wanted)->second);
  return secret == nullptr ? "dangling" : secret->key->id;
}

TEST_CASE("a key is found by name or id, and the one in force first") {
  Builder builder({}, crypto::Secret());
  builder.SetJwtKeys({"search", "id-3"});
  builder.Apply(schema::kAuthKey, "id-1", KeyCalled("search", "a", false));
  builder.Apply(schema::kAuthKey, "id-2", KeyCalled("search", "b"));
  builder.Apply(schema::kAuthKey, "id-3", KeyCalled("other", "c"));
  builder.Apply(schema::kAuthKey, "id-4", KeyCalled("unwanted", "d"));
  auto snapshot = builder.Build(1, "1");
  CHECK(Counts(*snapshot, "search") == "id-2");
  CHECK(Counts(*snapshot, "id-3") == "id-3");
  CHECK(snapshot->jwt_keys->size() == 2);

  builder.Apply(schema::kAuthKey, "id-2", std::nullopt);
  CHECK(Counts(*builder.Build(2, "2"), "search") == "id-1");  // so that the client is told that it is disabled
  builder.Apply(schema::kAuthKey, "id-1", KeyCalled("renamed", "a"));
  CHECK(Counts(*builder.Build(3, "3"), "search").empty());
  CHECK(Counts(*snapshot, "search") == "id-2");  // what runs keeps its own policy
}

TEST_CASE("rotating a key's secrets does not change the one for tokens, and clearing removes it") {
  Builder builder({}, crypto::Secret());
  builder.SetJwtKeys({"search"});
  builder.Apply(schema::kAuthKey, "id-1", KeyCalled("search", "a"));
  const auto before = builder.Build(1, "1");
  builder.Apply(schema::kAuthKey, "id-1", KeyCalled("search", "b"));
  const auto after = builder.Build(2, "2");
  CHECK(before->jwt_keys->find("search")->second == after->jwt_keys->find("search")->second);
  builder.Clear();
  CHECK(Counts(*builder.Build(3, "3"), "search").empty());
}

TEST_CASE("without the setting no key has a further secret") {
  Builder builder({}, crypto::Secret());
  builder.Apply(schema::kAuthKey, "id-1", KeyCalled("search", "a"));
  const auto snapshot = builder.Build(1, "1");
  CHECK(snapshot->jwt_keys == nullptr);
  size_t secrets = 0;
  for (const auto& shard : snapshot->key_shards) {
    secrets += shard == nullptr ? 0 : shard->size();
  }
  CHECK(secrets == 1);
}

}  // namespace
}  // namespace aurora::snapshot

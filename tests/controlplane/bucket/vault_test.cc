#include "controlplane/bucket/archive/vault.h"

#include <functional>

#include "tests/controlplane/bucket/rig.h"

namespace aurora::bucket {
namespace {

v1::BucketHub SecretHub() {
  v1::BucketHub hub;
  hub.set_node_id("a name that only members may learn");
  return hub;
}

// A store whose writes behave as the test says.
class OddStore final : public s3::ObjectStore {
 public:
  absl::StatusOr<s3::Object> Get(const std::string& name) override { return inner.Get(name); }
  absl::StatusOr<std::vector<s3::Listed>> List(const std::string& prefix) override { return inner.List(prefix); }
  absl::Status Delete(const std::string& name) override { return inner.Delete(name); }
  absl::StatusOr<std::string> Put(const std::string& name, std::string_view bytes,
                                  const s3::Condition& condition) override {
    return put(condition, [&](const s3::Condition& applied) { return inner.Put(name, bytes, applied); });
  }

  using Write = std::function<absl::StatusOr<std::string>(const s3::Condition&)>;
  std::function<absl::StatusOr<std::string>(const s3::Condition&, const Write&)> put;
  testing::MemoryStore inner;
};

}  // namespace

TEST_CASE("an object is encrypted, and not with the encryption key itself") {
  testing::MemoryStore store;
  Vault vault(store, KeyOf('a'));
  const std::string etag = vault.Write("one", SecretHub()).value();
  CHECK_THAT(store.objects["one"], !Catch::Contains("members"));
  CHECK_FALSE(crypto::Open(KeyOf('a').Reveal(), store.objects["one"], "one").ok());

  v1::BucketHub read;
  CHECK(vault.Read("one", read).value() == etag);
  CHECK(read.node_id() == SecretHub().node_id());
}

TEST_CASE("a store that wants If-Match without quotes gets it that way") {
  OddStore store;
  store.put = [](const s3::Condition& condition, const OddStore::Write& write) {
    return write(condition.value_or("").empty() ? condition : '"' + *condition + '"');
  };
  Vault vault(store, KeyOf('a'));
  REQUIRE(vault.CheckConditionalWrites().ok());

  const std::string first = vault.Write("one", SecretHub(), "").value();
  CHECK(vault.Write("one", SecretHub(), first).ok());
  CHECK(absl::IsAborted(vault.Write("one", SecretHub(), first).status()));
}

TEST_CASE("an object that was moved, changed or cut is damaged") {
  testing::MemoryStore store;
  Vault vault(store, KeyOf('a'));
  REQUIRE(vault.Write("one", SecretHub()).ok());
  const std::string bytes = store.objects["one"];
  v1::BucketHub read;

  store.objects["two"] = bytes;
  CHECK(absl::IsDataLoss(vault.Read("two", read).status()));
  store.objects["one"].back() ^= 1;
  CHECK(absl::IsDataLoss(vault.Read("one", read).status()));
  store.objects["one"] = bytes.substr(0, 10);
  CHECK(absl::IsDataLoss(vault.Read("one", read).status()));
  CHECK(absl::IsNotFound(vault.Read("three", read).status()));
}

TEST_CASE("the previous key reads old objects, but new ones need the current key") {
  testing::MemoryStore store;
  Vault old_vault(store, KeyOf('a'));
  Vault rotated(store, {KeyOf('b'), KeyOf('a')});
  REQUIRE(old_vault.Write("old", SecretHub()).ok());
  REQUIRE(rotated.Write("new", SecretHub()).ok());

  v1::BucketHub read;
  CHECK(rotated.Read("old", read).ok());
  CHECK(Vault(store, KeyOf('b')).Read("new", read).ok());
  const absl::Status status = old_vault.Read("new", read).status();
  CHECK(absl::IsFailedPrecondition(status));
  CHECK_THAT(TextOf(status), Catch::Contains("AURORA_ENCRYPTION_KEY"));
}

TEST_CASE("a store with conditional writes is tested once, and keeps no object of the test") {
  testing::MemoryStore store;
  Vault vault(store, KeyOf('a'));
  CHECK(TextOf(vault.CheckConditionalWrites()) == "OK");
  CHECK(store.objects.empty());

  store.before_request = [](std::string_view, const std::string&) { return Unavailable("no further request"); };
  CHECK(TextOf(vault.CheckConditionalWrites()) == "OK");
}

TEST_CASE("a store that ignores or rejects a condition is rejected with a message") {
  const std::string flaw = GENERATE("ignores If-None-Match", "ignores If-Match",
                                    "rejects a PUT whose If-Match is right", "rejects If-Match or If-None-Match");
  OddStore store;
  store.put = [&flaw](const s3::Condition& condition, const OddStore::Write& write) -> absl::StatusOr<std::string> {
    const bool is_if_match = condition.has_value() && !condition->empty();
    if (flaw == (is_if_match ? "ignores If-Match" : "ignores If-None-Match")) {
      return write(std::nullopt);
    }
    if (is_if_match && flaw.starts_with("rejects a PUT")) {
      return absl::AbortedError("412");
    }
    if (condition.has_value() && flaw.starts_with("rejects If-Match")) {
      return absl::UnimplementedError("501");
    }
    return write(condition);
  };

  Vault vault(store, KeyOf('a'));
  StoredHead none;
  const absl::Status status = ReplaceHead(vault, {}, none);
  CHECK(absl::IsFailedPrecondition(status));
  CHECK_THAT(TextOf(status), Catch::Contains("the store " + flaw));
  CHECK(store.inner.objects.empty());
}

TEST_CASE("a store is not rejected because the client has repeated a write whose response was lost") {
  OddStore store;
  store.put = [](const s3::Condition& condition, const OddStore::Write& write) {
    write(condition).IgnoreError();
    return write(condition);
  };
  CHECK(TextOf(Vault(store, KeyOf('a')).CheckConditionalWrites()) == "OK");
}

}  // namespace aurora::bucket

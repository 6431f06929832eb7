// The ledger on a real store, with the other nodes played by the test.
#include "controlplane/policy/objects/ledger.h"

#include <condition_variable>
#include <deque>
#include <mutex>
#include <optional>

#include "controlplane/policy/kinds/stored_object.h"
#include "tests/controlplane/policy/store/store_fixture.h"

namespace aurora::objects {
namespace {

using Response = v1::LedgerResponse;

class Node {
 public:
  Node() {
    store::StoreOptions options = store::testing::Options(dir_, 1);
    options.resolve[std::string(schema::kStoredObject)] = [](auto, auto, const replication::Row& row) {
      return kinds::ResolveStoredObject(row);
    };
    options.resolve[std::string(schema::kObjectKey)] = [](auto, auto, const replication::Row& row) {
      return kinds::ResolveObjectKey(row);
    };
    store_.emplace(std::move(options));
    REQUIRE(store_->WaitOpened().state == store::State::kOpen);
    ledger_.emplace(ObjectLedger::Deps{
        .store = &*store_,
        .node_id = "n2",
        .unix_ms = [] { return int64_t{5000}; },
        .now = [this] { return now; },
        .post = [this](std::function<void()> task) { Post(std::move(task)); },
        .await_enforced = [](const store::Entry&, Duration, const auto& done) { done(); },
        .ask_peers =
            [this](const std::string& node, const std::string&, const std::string&, const auto& done) {
              asked = node;
              done({peer});
            },
        .live_nodes = [this](const auto& done) { done(live); },
        .synced = [this](const auto& done) { done(synced); }});
  }

  ObjectLedger::Result Handle(const v1::LedgerRequest& request) {
    std::optional<ObjectLedger::Result> result;
    ledger_->Handle(request, [&result](ObjectLedger::Result got) { result = got; });
    while (!result.has_value()) {
      std::unique_lock lock(mutex_);
      posted_.wait(lock, [this] { return !tasks_.empty(); });
      const std::function<void()> task = std::move(tasks_.front());
      tasks_.pop_front();
      lock.unlock();
      task();
    }
    return *result;
  }
  ObjectLedger::Result Record() {
    v1::LedgerRequest request;
    request.add_record()->set_provider("p");
    request.mutable_record(0)->set_id("batch_1");
    return Handle(request);
  }
  ObjectLedger::Result Claim(uint64_t token, uint64_t from, uint64_t to, bool last) {
    v1::LedgerRequest request;
    v1::ClaimUsage* const claim = request.mutable_claim();
    claim->set_provider("p");
    claim->set_id("batch_1");
    claim->set_token(token);
    claim->set_from(from);
    claim->set_to(to);
    claim->set_last(last);
    return Handle(request);
  }
  uint64_t seq() const { return store_->head().seq; }

  absl::StatusOr<std::string> peer = absl::UnavailableError("not connected");
  std::vector<std::string> live = {"n3", "n2"};
  std::string asked;
  bool synced = true;
  Instant now;

 private:
  void Post(std::function<void()> task) {
    const std::lock_guard lock(mutex_);
    tasks_.push_back(std::move(task));
    posted_.notify_one();
  }

  testing::TempDir dir_;
  std::mutex mutex_;
  std::condition_variable posted_;
  std::deque<std::function<void()>> tasks_;
  std::optional<store::Store> store_;
  std::optional<ObjectLedger> ledger_;
};

TEST_CASE("the first record creates one key") {
  Node node;
  const uint64_t before = node.seq();
  CHECK(node.Record() == Response::DONE);
  CHECK(node.Record() == Response::DONE);
  CHECK(node.seq() == before + 2);
}

TEST_CASE("each part of a job is granted to one token, also when its claim is repeated") {
  Node node;
  CHECK(node.Claim(1, 0, 5, false) == Response::FAILED);
  REQUIRE(node.Record() == Response::DONE);
  CHECK(node.Claim(1, 0, 5, false) == Response::DONE);
  CHECK(node.Claim(1, 0, 5, false) == Response::DONE);
  CHECK(node.Claim(7, 0, 9, true) == Response::DECLINED);
  CHECK(node.Claim(3, 5, 9, true) == Response::DONE);
  CHECK(node.Record() == Response::DONE);
  CHECK(node.Claim(9, 9, 9, true) == Response::DECLINED);
}

TEST_CASE("a claim can be repeated after a later part was granted") {
  Node node;
  REQUIRE(node.Record() == Response::DONE);
  REQUIRE(node.Claim(1, 0, 5, false) == Response::DONE);
  REQUIRE(node.Claim(3, 5, 9, true) == Response::DONE);
  CHECK(node.Claim(1, 0, 5, false) == Response::DONE);
}

TEST_CASE("a job is given up once, and can still be charged") {
  Node node;
  REQUIRE(node.Record() == Response::DONE);
  CHECK(node.Claim(2, 0, 0, false) == Response::DONE);
  CHECK(node.Claim(4, 0, 0, false) == Response::DECLINED);
  CHECK(node.Claim(5, 0, 0, true) == Response::DONE);
}

TEST_CASE("a node that has just started grants no claim until it has synced, or has waited for that") {
  Node node;
  node.synced = false;
  REQUIRE(node.Record() == Response::DONE);
  CHECK(node.Claim(1, 0, 0, true) == Response::FAILED);
  if (GENERATE(true, false)) {
    node.synced = true;
  } else {
    node.now = node.now + ObjectLedger::kSyncPatience;
  }
  CHECK(node.Claim(1, 0, 0, true) == Response::DONE);
}

TEST_CASE("a repeated claim is declined if another node has granted the same part meanwhile") {
  const auto billed_by = [](uint64_t token) {
    v1::StoredObjectSpec spec;
    spec.mutable_job()->set_billed(token != 0);
    spec.mutable_job()->set_claim(token);
    replication::Sibling made;
    made.spec = spec.SerializeAsString();
    return made;
  };
  v1::ClaimUsage claim;
  claim.set_token(1);
  replication::Row row;
  row.siblings = {billed_by(1), billed_by(1), billed_by(0)};
  CHECK_FALSE(WasGrantedElsewhere(claim, row));
  row.siblings.push_back(billed_by(3));
  CHECK(WasGrantedElsewhere(claim, row));
}

TEST_CASE("a claim goes to the live node with the lowest id, and fails if that does not respond") {
  Node node;
  REQUIRE(node.Record() == Response::DONE);
  node.live = {"n3", "n1", "n2"};
  CHECK(node.Claim(1, 0, 0, true) == Response::FAILED);
  CHECK(node.asked == "n1");
}

TEST_CASE("of concurrent values, the first owner stays unless another is billed further") {
  const auto sibling = [](const std::string& owner, uint64_t at_ms, bool billed) {
    v1::StoredObjectSpec spec;
    spec.set_provider("p");
    spec.set_id("file-1");
    spec.set_owner(owner);
    spec.mutable_job()->set_billed(billed);
    replication::Sibling made;
    made.spec = spec.SerializeAsString();
    made.hlc.unix_ms = at_ms;
    return made;
  };
  replication::Row row;
  row.siblings = {sibling("/b", 2, false), sibling("/a", 1, false), sibling("", 0, true)};
  row.siblings[2].deleted = true;
  CHECK(kinds::ResolveStoredObject(row).value() == row.siblings[1].spec);
  row.siblings[0] = sibling("/a", 3, true);
  CHECK(kinds::ResolveStoredObject(row).value() == row.siblings[0].spec);
}

}  // namespace
}  // namespace aurora::objects

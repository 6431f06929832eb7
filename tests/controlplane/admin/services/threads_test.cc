// Two hubs run their services on real threads, so that ThreadSanitizer sees what the simulator cannot.
#include <atomic>
#include <chrono>
#include <future>

#include "aurora/v1/failures.pb.h"
#include "controlplane/admin/services/services.h"
#include "controlplane/admin/services/system.h"
#include "controlplane/admin/usage/summary.h"
#include "controlplane/admin/usage/worker.h"
#include "controlplane/changes/history/history.h"
#include "shared/schema/traffic_db.h"
#include "tests/support/temp_dir.h"
#include "tests/support/test.h"

namespace aurora::admin {
namespace {

constexpr int64_t kStartMs = 1'767'607'200'000;
constexpr int64_t kCost = 5000;

// Returns what `start` passes to its callback.
template <class Result, class Start>
Result Await(Start start) {
  const auto promise = std::make_shared<std::promise<Result>>();
  std::future<Result> result = promise->get_future();
  start([promise](Result value) { promise->set_value(std::move(value)); });
  REQUIRE(result.wait_for(std::chrono::seconds(60)) == std::future_status::ready);
  return result.get();
}

class Hub final : public peers::Peers {
 public:
  Hub(char name, const std::atomic<int64_t>& now_ms) : now_ms_(now_ms) {
    config_.cluster.node_id = std::string(1, name);
    store::StoreOptions options;
    options.path = dir_.Path("aurora.db");
    options.fresh_node_uid = std::string(32, name);
    options.epoch = 1;
    options.wall_ms = [&now_ms] { return static_cast<uint64_t>(now_ms.load()); };
    store = std::make_unique<store::Store>(options);
    REQUIRE(store->WaitOpened().state == store::State::kOpen);
    WriteUsageRow();

    service::Deps deps = SystemDeps(config_, *store, [&now_ms] { return now_ms.load(); });
    deps.cluster = this;
    deps.call_data_plane = [this](const v1::DataPlaneCall& call) { return RespondAsDataPlane(call); };
    deps.policy_path = options.path;
    deps.traffic_path = dir_.Path("traffic.db");
    deps.sums_path = dir_.Path("usage_sums.db");
    deps.audit_copies_path = dir_.Path("audit_copies.db");
    services = std::make_unique<Services>(deps, queries, /*new_reversion=*/nullptr);
    services->Start(calls_);
  }

  bool IsLeaf() const override { return false; }
  void Nodes(Reply<v1::ListNodesResponse> reply) override {
    v1::ListNodesResponse members;
    members.add_nodes()->set_node_id("a");
    members.add_nodes()->set_node_id("b");
    loop.PostOrDrop([reply, members] { reply(members); });
  }
  void AskGroup(peers::Group /*group*/, const std::string& method, const std::string& request, Duration within,
                absl::AnyInvocable<void(peers::Responses)> done) override {
    AskPeers("", method, request, within, std::move(done));
  }
  void AskPeers(const std::string& /*node_id*/, const std::string& method, const std::string& request,
                Duration /*within*/, absl::AnyInvocable<void(peers::Responses)> done) override {
    const auto finish = std::make_shared<decltype(done)>(std::move(done));
    const auto respond = [this, finish](const absl::StatusOr<std::string>& response) {
      loop.PostOrDrop([this, finish, response] { (*finish)({{other->config_.cluster.node_id, response}}); });
    };
    other->loop.PostOrDrop([this, method, request, respond] { other->calls_.Dispatch(method, request, respond); });
  }

  bool HasAuditCopy() {
    return Await<bool>([this](const auto& done) {
      queries.PostOrDrop([this, done] {
        const auto logs = services->audit().Absent({});
        done(logs.ok() && !logs->empty() && logs->front().last_seq > 0);
      });
    });
  }
  bool HasChange() {
    const auto read = [](store::Reader& reader) {
      return changes::History(reader.db()).Head().value_or(0) > 0 ? absl::OkStatus() : absl::NotFoundError("");
    };
    return Await<absl::Status>([&](const auto& done) { store->Read(read, done); }).ok();
  }

  Hub* other = nullptr;
  std::atomic<int64_t> billed{0};
  traffic::Worker loop{10'000};
  traffic::Worker queries{10'000};
  std::unique_ptr<store::Store> store;
  std::unique_ptr<Services> services;

 private:
  void WriteUsageRow() {
    schema::UsageRow row;
    row.id = row.started_at_us = kStartMs * 1000 - 1;
    row.user_path = "/team";
    row.cost_nano_usd = kCost;
    schema::UsageBatchEncoder batch;
    batch.Add(row);

    sqlite::Database db = schema::OpenTrafficForWrite(dir_.Path("traffic.db")).value();
    sqlite::Statement insert = db.Prepare("INSERT INTO usage_batch VALUES (?1, ?1, ?1, 1, ?2)").value();
    REQUIRE(insert.Bind(1, row.id).BindBlob(2, batch.Finish()).Run().ok());
  }

  // All requests fail, so that an alarm is raised.
  std::string RespondAsDataPlane(const v1::DataPlaneCall& call) {
    if (v1::BudgetUsage usage; usage.ParseFromString(call.reconcile_budgets()) && !usage.groups().empty()) {
      billed = usage.groups(0).cost_nano_usd();
    }
    if (!call.has_read_failures()) {
      return call.has_count_repricings() ? "0" : "";
    }

    v1::NodeFailures failures;
    for (int64_t unix_s = std::max(call.read_failures(), kStartMs / 1000) + 1; unix_s < now_ms_ / 1000; ++unix_s) {
      v1::FailureSecond& second = *failures.add_seconds();
      second.set_unix_s(unix_s);
      second.set_requests(20);
      v1::FailureCount& count = *second.add_failures();
      count.set_requests(20);
      count.set_latest_ms(unix_s * 1000);
      count.mutable_cause()->set_status(502);
      count.mutable_cause()->set_outage(true);
      count.mutable_cause()->set_auth_key_id("key" + std::to_string(unix_s % 4));
    }
    return failures.SerializeAsString();
  }

  const std::atomic<int64_t>& now_ms_;
  aurora::testing::TempDir dir_;
  config::Config config_;
  peers::Dispatcher calls_;
};

// Gives every service work from this thread while the loop ticks. Returns true once all have done theirs.
bool Exercise(Hub& hub, int64_t now_ms) {
  Services& services = *hub.services;
  hub.loop.PostOrDrop([&services, now_ms] { services.Tick(now_ms); });
  services.own_audit().NoteSignIn("192.0.2.1", /*accepted=*/true);

  v1::ChangeRecord change;
  change.set_id("c0ffee");
  change.set_at_ms(kStartMs);
  services.changes().Deliver(change);

  v1::PutEntityResponse budget;
  budget.set_name("path:/team@month");
  budget.set_changed(true);
  services.budgets().AfterPut([](const auto&) {})(budget);
  services.AfterReprice([](const auto&) {})(v1::RepriceUsageResponse());

  const auto report = Await<absl::StatusOr<UsageKeeper::SharedReport>>(
      [&services](const auto& done) { services.usage().Summarize({}, {}, done); });
  CHECK(report.value()->total[sums::kRequests] == 2);
  CHECK(services.usage().FileState().error.empty());
  return !services.failures().alarms().empty() && hub.billed == 2 * kCost && hub.HasAuditCopy() && hub.HasChange();
}

TEST_CASE("the services of two hubs work at the same time, and stop in the middle of their work") {
  // Protobuf is not instrumented, so ThreadSanitizer would not see the guards with which it initializes itself.
  v1::FailuresResponse::GetReflection();

  std::atomic<int64_t> now_ms = kStartMs;
  Hub a('a', now_ms);
  Hub b('b', now_ms);
  a.other = &b;
  b.other = &a;

  bool a_done = false;
  bool b_done = false;
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(60);
  while (!(a_done && b_done) && std::chrono::steady_clock::now() < deadline) {
    now_ms += 1000;
    a_done = Exercise(a, now_ms) || a_done;
    b_done = Exercise(b, now_ms) || b_done;
  }
  CHECK(a_done);
  CHECK(b_done);

  for (Hub* const hub : {&a, &b}) {
    hub->loop.Stop();
    hub->services->Stop();
    hub->queries.Stop();
    hub->store.reset();
  }
}

TEST_CASE("a call without a handler is unimplemented, and a malformed one does not reach its handler") {
  peers::Dispatcher calls;
  calls.Handle(peers::kHandover, [](const auto& /*request*/, const auto& reply) { reply(v1::HandoverResponse()); });
  const auto status_of = [&calls](const std::string& name, const std::string& request) {
    return Await<absl::StatusOr<std::string>>([&](const auto& done) { calls.Dispatch(name, request, done); }).status();
  };

  CHECK(status_of("Handover", "").ok());
  CHECK(absl::IsInvalidArgument(status_of("Handover", "\xff")));
  CHECK(absl::IsUnimplemented(status_of("Changes", "")));
}

}  // namespace
}  // namespace aurora::admin

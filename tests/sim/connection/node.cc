#include "tests/sim/connection/node.h"

#include <algorithm>
#include <utility>

#include "dataplane/base/memory/body_budget.h"
#include "dataplane/server/downstream/worker.h"
#include "dataplane/server/loop/shared_answers.h"
#include "shared/base/check.h"
#include "shared/rolepage/control_page.h"
#include "shared/rolepage/data_page.h"
#include "tests/sim/connection/limits.h"
#include "tests/sim/connection/scheduler.h"
#include "tests/support/temp_dir.h"

namespace aurora::connsim {
namespace {

// The lease's clock stands still, so a lease that was granted once lasts.
constexpr uint64_t kLeaseNowNs = 100'000'000'000;

// A mapped file. All histories use the same one, because making it would take longer than a history.
struct RolePage {
  RolePage() {
    const testing::TempDir directory;
    control = *rolepage::ControlPage::Open(directory.Path("role.page"));
    data = *rolepage::DataPage::Open(directory.Path("role.page"), 1, 1);
  }
  std::unique_ptr<rolepage::ControlPage> control;
  std::unique_ptr<rolepage::DataPage> data;
};

RolePage& role_page() {
  static RolePage page;
  return page;
}

loop::FailoverOptions PassiveOptions(std::shared_ptr<loop::SharedHoldBudget> budget) {
  role_page().control->SetActiveUntil(0);
  role_page().control->SetLeader({});
  loop::FailoverOptions options;
  options.page = role_page().data.get();
  options.node_id = "passive";
  options.budget = std::move(budget);
  options.metrics = std::make_shared<loop::FailoverMetrics>();
  options.clock = [] { return kLeaseNowNs; };
  return options;
}

// The budget must not end a flood before the guardrail's own bound does.
int64_t BudgetBytes(const Scenario& scenario) {
  return int64_t{scenario.focus == Focus::kFlood ? 1024 : 64} << 20;
}

loop::ServerOptions ServerSettings(std::shared_ptr<memory::BodyBudget> bodies) {
  loop::ServerOptions options;
  options.exchange.keepalive_comment = kKeepAlive;
  options.exchange.body_timeout = kClientTimeout;
  options.exchange.offloads = true;
  options.idle_timeout = kIdleTimeout;
  options.flush_timeout = kClientTimeout;
  options.high_watermark_bytes = kHighWatermark;
  options.low_watermark_bytes = kHighWatermark / 4;
  options.bodies = std::move(bodies);
  return options;
}

}  // namespace

struct Node::Parts {
  explicit Parts(int64_t budget_bytes) : bodies(std::make_shared<memory::BodyBudget>(budget_bytes)) {}

  probes::Ops ops{2};
  loop::SharedAnswers cache{{.bytes_max = size_t{16} << 20, .ttl = Duration::Seconds(3600)}, cache::Readers::kKey};
  std::shared_ptr<loop::LoopMetrics> metrics = std::make_shared<loop::LoopMetrics>();
  std::shared_ptr<memory::BodyBudget> bodies;
  std::shared_ptr<loop::SharedHoldBudget> held = std::make_shared<loop::SharedHoldBudget>();
  SimulatedScheduler scheduler;
  std::shared_ptr<pool::Pools> pools = std::make_shared<pool::Pools>();
  std::unique_ptr<server::Worker> worker;
};

Node::Node(History& history, uint64_t seed, bool passive, Limits* limits, detours::Observer* sick)
    : history_(history), parts_(std::make_unique<Parts>(BudgetBytes(history.scenario))) {
  parts_->ops.SetPolicyProblem("");
  server::Worker::Options options;
  options.index = passive ? 1 : 0;
  options.seed = seed;
  options.keeper = limits;
  options.capacity = &parts_->scheduler;
  options.words = limits == nullptr ? nullptr : &limits->words();
  options.server = ServerSettings(parts_->bodies);
  options.server.exchange.body_bytes_max = history.scenario.body_bytes_max;
  if (!history.scenario.keeps_requests) {
    options.server.exchange.kept_bytes_max = 0;
  }
  options.metrics = parts_->metrics;
  options.ops = &parts_->ops;
  options.cache = history.scenario.cache ? &parts_->cache : nullptr;
  options.usage = [this](const model::UsageRecord& record, const IpAddress& /*client*/) {
    Record(record);
    return true;
  };
  options.detour_observer = sick;
  if (passive && (sick == nullptr || history.scenario.sickness.moves_lease)) {
    options.failover = PassiveOptions(parts_->held);
  }
  parts_->worker = std::make_unique<server::Worker>(std::move(options));
  AURORA_CHECK(parts_->worker->Listen(server::Fd(passive ? kPassivePort : kActivePort)).ok());
  AURORA_CHECK(passive || parts_->worker->ListenForPeers(server::Fd(kPeerPort)).ok());
  for (model::Slot slot = 0; slot < kProviders; ++slot) {
    (*parts_->pools)[slot] = pool::Pool{ProviderName(slot), "127.0.0.1"}.WithAddresses({"127.0.0.2", "127.0.0.3"});
  }
  exchange::Context& context = parts_->worker->state().context;
  context.pools = parts_->pools;
  context.hedge_credit = 200;                          // as after many requests
  context.post = [this](std::function<void()> task) {  // the simulated mailbox would run it at once
    Kernel::Get().After(Kernel::Get().UpTo(Duration::Millis(20)), [this, task = std::move(task)] {
      if (parts_->worker != nullptr) {
        parts_->worker->state().Refresh();
        task();
      }
    });
  };
  parts_->worker->Start();
}

Node::~Node() {
  Shutdown();
}

void Node::Record(const model::UsageRecord& record) {
  if (record.provider.view() == "court" && record.superseded) {
    ++history_.judge_rows;
    return;
  }

  Row& row = history_.rows.emplace_back();
  row.record = record;
  row.at = Kernel::Get().now();
  if (parts_->worker != nullptr && record.provider_slot < kProviders) {
    const loop::LoopState& state = parts_->worker->state();
    const model::Provider& provider = state.context.snapshot->catalog->providers[record.provider_slot];
    const auto& servers = (*parts_->pools)[record.provider_slot].servers;
    row.healthy = state.health.Breaker({provider, record.provider_slot}, row.at) == health::BreakerState::kClosed &&
                  std::ranges::all_of(servers, [](const auto& server) { return server->failures() == 0; });
  }
  history_.Trace("usage record ", record.request_id.view(), ": ", record.provider.view(), "/", record.model.view(), " ",
                 model::kOutcomeNames[static_cast<size_t>(record.outcome)], " ", record.status, ", tokens ",
                 record.tokens.input, " in, ", record.tokens.cached_input, " cached, ", record.tokens.output, " out",
                 record.unread ? " (estimated) " : " ", record.error.view());
}

void Node::Connect(steps::StepSource& steps, objects::Ledger& ledger) {
  exchange::Context& context = parts_->worker->state().context;
  context.steps = &steps;
  context.ledger = &ledger;
}

void Node::Publish(std::shared_ptr<const model::Snapshot> snapshot) {
  if (parts_->worker != nullptr) {
    parts_->worker->Publish(std::move(snapshot));
  }
}

void Node::PublishDetours(std::shared_ptr<const detours::Table> table) {
  if (parts_->worker != nullptr) {
    parts_->worker->PublishDetours(std::move(table));
  }
}

void Node::Drain() {
  if (parts_->worker != nullptr) {
    parts_->worker->StopAccepting(Duration::Seconds(1));
  }
}

void Node::Shutdown() {
  if (parts_->worker != nullptr) {
    parts_->worker->Stop();
    parts_->worker.reset();
  }
}

void Node::LearnLeader() {
  role_page().control->SetLeader({1, "active", Cat("127.0.0.1:", kPeerPort)});
}

void Node::TakeOver() {
  role_page().control->SetLeader({2, "passive", ""});
  role_page().control->SetActiveUntil(kLeaseNowNs + 1'000'000'000);
}

void Node::StepDown() {
  role_page().control->SetActiveUntil(0);
  role_page().control->SetLeader({3, "active", Cat("127.0.0.1:", kPeerPort)});
}

size_t Node::budget_used() const {
  return static_cast<size_t>(parts_->bodies->used());
}

std::string Node::Leftovers() const {
  std::string text;
  const auto note = [&text](auto count, std::string_view what) {
    if (count != 0) {
      text += Cat(text.empty() ? "" : ", ", count, " ", what);
    }
  };
  note(parts_->metrics->InFlight(), "requests in flight");
  note(parts_->bodies->used(), "bytes of the memory budget");
  note(parts_->held->requests(), "held requests");
  note(parts_->scheduler.Holders(), "places at quotas");
  for (const auto& [slot, pool] : *parts_->pools) {
    note(pool.servers[0]->requests() + pool.servers[1]->requests(), "requests at servers of a pool");
  }
  if (server::Worker* const worker = parts_->worker.get(); worker != nullptr) {
    note(worker->connection_count(), "client connections");
    note(worker->state().buffers.bytes_in_use(), "bytes of buffers");
    note(worker->pool().connection_count() - worker->pool().idle_count(), "busy connections to servers");
  }
  return text;
}

}  // namespace aurora::connsim

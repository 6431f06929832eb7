#include "tests/sim/services/data_plane.h"

#include "aurora/v1/failures.pb.h"
#include "dataplane/limits/driver/raise_rule.h"
#include "dataplane/limits/ledger/calendar.h"
#include "dataplane/limits/ledger/reconcile.h"
#include "shared/schema/traffic_db.h"
#include "shared/schema/usage_batch.h"
#include "shared/schema/usage_runs.h"
#include "tests/sim/services/world.h"

namespace aurora::servicesim {
namespace {

constexpr quota::Limit kLimit = {quota::MakeLimitId(256, quota::Window::kMonth), 1'000'000'000};

quota::Moment OwnTime(const Node& node) {
  return {Instant::FromMicros((node.scheduler.now() + 5000) * 1000), node.UnixMs() / 1000};
}

// The failures outlast a revert by more than the other hubs wait, so that these are tempted to revert too.
bool FailsAt(const Truth& truth, int64_t at_ms) {
  const bool over = !truth.reverted_ms.empty() && at_ms > truth.reverted_ms.front() + 12'000;
  return at_ms >= truth.broken_ms && !over;
}

v1::NodeFailures FailuresAfter(int64_t after_s, const Node& node, const Truth& truth) {
  v1::NodeFailures failures;
  const int64_t now_s = node.UnixMs() / 1000;
  for (int64_t unix_s = std::max(after_s + 1, now_s - 10); unix_s < now_s; ++unix_s) {
    v1::FailureSecond& second = *failures.add_seconds();
    second.set_unix_s(unix_s);
    second.set_requests(20);
    if (!FailsAt(truth, unix_s * 1000 - kEpochMs - node.ahead_ms)) {
      continue;
    }

    v1::FailureCount& count = *second.add_failures();
    count.set_requests(20);
    count.set_latest_ms(unix_s * 1000 + 500);
    v1::FailureCause& cause = *count.mutable_cause();
    cause.set_kind("Provider");
    cause.set_name("main");
    cause.set_status(502);
    cause.set_code("provider_unreachable");
    cause.set_outage(true);
    cause.set_auth_key_id(node.id);
  }
  return failures;
}

}  // namespace

DataPlane::DataPlane(World& world, Node& node)
    : world_(world),
      node_(node),
      started_ms_(node.UnixMs()),
      log_(schema::OpenTrafficForWrite((node.folder / "traffic.db").string()).value()),
      keeper_({.node = node.uid,
               .life = world.NewId(),
               .first_number = static_cast<uint64_t>(started_ms_),
               .rules = {.policy = quota::Policy::kFailOpen}},
              words_, OwnTime(node)),
      time_(keeper_, node.uid, OwnTime(node), node.disk.totals) {
  keeper_.Restore(Now(), node.disk.totals);
  place_ = keeper_.SetLimits(Now(), {&kLimit, 1}).value().places.front();
  hub_use_.NoteAnyHub(started_ms_);
  if (!node.leaf) {
    world.scheduler.Every(100, node.alive, [this] { Step(); });
  }
}

void DataPlane::SaveTotals() {
  std::vector<quota::Total> totals;
  keeper_.TakeTotals(/*all=*/true, totals);
  for (const quota::Total& total : totals) {
    std::erase_if(node_.disk.totals, [&total](const quota::Total& old) {
      return old.limit == total.limit && old.period == total.period && old.node == total.node;
    });
    node_.disk.totals.push_back(total);
  }
}

quota::Moment DataPlane::Now() {
  return time_.Advance(OwnTime(node_));
}

DataPlane& DataPlane::Counter() const {
  return *(node_.leaf ? node_.hub : &node_)->data;
}

bool DataPlane::CanServe() const {
  return node_.IsConnected() && Counter().keeper_.ready();
}

int64_t DataPlane::Spent() {
  return keeper_.BalanceOf(Now(), kLimit.id).spent();
}

void DataPlane::UpdateLinks() {
  std::map<quota::NodeId, bool> linked;
  std::vector<quota::NodeId> members;
  for (const Node& hub : world_.hubs()) {
    if (&hub != &node_) {
      linked[hub.uid] = node_.Reaches(hub);
      members.push_back(hub.uid);
    }
  }

  quota::Outbox out;
  if (!std::ranges::all_of(members, [this](quota::NodeId uid) { return linked_.contains(uid); })) {
    Must(keeper_.SetMembers(Now(), members, out));
  }
  for (const auto& [uid, up] : linked) {
    if (!up) {
      keeper_.Disconnected(uid);
      keeper_.Failed(Now(), uid, out);
    } else if (!linked_[uid]) {
      keeper_.Connected(Now(), uid, out);
    }
  }
  linked_ = linked;
  Send(out);
}

void DataPlane::Step() {
  if (time_.TakeJump()) {
    for (auto& [uid, up] : linked_) {
      up = false;
    }
    UpdateLinks();
  }

  quota::Outbox out;
  keeper_.Step(Now(), out);
  Send(out);
}

void DataPlane::StepSoon() {
  world_.scheduler.After(5, node_.alive, [this] { Step(); });
}

void DataPlane::Send(const quota::Outbox& out) {
  for (const quota::Envelope& envelope : out.envelopes) {
    const auto to = std::ranges::find(world_.nodes, envelope.to, &Node::uid);
    if (to == world_.nodes.end() || !node_.Reaches(*to)) {
      continue;
    }

    const auto receive = [&from = node_, sender = node_.alive, to, envelope, entries = out.entries,
                          clock = time_.clock().Read(OwnTime(node_))] {
      if (!*sender || !from.Reaches(*to)) {
        return;
      }
      DataPlane& receiver = *to->data;
      receiver.time_.clock().Hear(from.uid, clock, OwnTime(*to).at);
      quota::Outbox response;
      receiver.keeper_.Receive(receiver.Now(), from.uid, envelope.head,
                               std::span(entries).subspan(envelope.first, envelope.count), response);
      receiver.Send(response);
    };
    world_.scheduler.After(2, to->alive, receive);
  }
}

int64_t DataPlane::Serve(size_t request, int64_t cost) {
  DataPlane& counter = Counter();
  if (counter.node_.disk.has_budget) {
    quota::Booking booking{.limit = counter.place_, .units = cost};
    const quota::Verdict verdict = quota::Admission(counter.words_, 0).Admit({&booking, 1});
    AURORA_CHECK(verdict.kind == quota::Verdict::Kind::kAdmitted);
    hub_use_.Note(counter.node_.uid, node_.UnixMs());
    world_.truth.counted_for_leaf += node_.leaf ? cost : 0;
  }

  std::map<int64_t, Row>& rows = node_.disk.rows;
  const int64_t now_us = node_.UnixMs() * 1000;
  const int64_t last_id = rows.empty() ? 0 : rows.rbegin()->first;
  const int64_t id = std::max(now_us, (run_begun_ ? last_id : schema::IdBeforeUsageRun(last_id, now_us)) + 1);
  if (!std::exchange(run_begun_, true)) {
    Must(schema::BeginUsageRun(log_, id));
  }
  rows[id] = {request, now_us, cost};
  WriteRow(id);
  return id;
}

// Each request has a path of its own, so that a report by path shows how often it counts.
void DataPlane::WriteRow(int64_t id) {
  const Row& stored = node_.disk.rows.at(id);
  const std::string path = PathOf(stored.request);
  schema::UsageRow row;
  row.id = id;
  row.started_at_us = stored.started_us;
  row.user_path = path;
  row.status = 200;
  row.outcome = "success";
  row.attempts = 1;
  row.cost_nano_usd = stored.cost * 1000;

  schema::UsageBatchEncoder batch;
  batch.Add(row);
  sqlite::Statement put = log_.Prepare("INSERT OR REPLACE INTO usage_batch VALUES (?1, ?1, ?2, 1, ?3)").value();
  Must(put.Bind(1, id).Bind(2, row.started_at_us).BindBlob(3, batch.Finish()).Run());
}

void DataPlane::Reprice(int64_t cost) {
  int64_t change = 0;
  for (auto& [id, row] : node_.disk.rows) {
    change += world_.truth.requests[row.request].misdated ? 0 : cost - row.cost;
    row.cost = cost;
    WriteRow(id);
  }

  DataPlane& counter = Counter();
  const uint64_t run = world_.NewId();
  quota::CountRepricing(counter.keeper_, counter.Now(), run);
  if (counter.node_.disk.has_budget) {
    quota::RecordRepricing(counter.keeper_, counter.Now(), run, kLimit.id, change);
  }
  counter.StepSoon();
}

absl::StatusOr<std::string> DataPlane::Respond(const v1::DataPlaneCall& call) {
  if (!*node_.alive) {
    return absl::UnavailableError("the node was killed");
  }
  if (call.has_read_failures()) {
    return FailuresAfter(call.read_failures(), node_, world_.truth).SerializeAsString();
  }
  if (call.has_count_repricings()) {
    return std::to_string(quota::Repricings(keeper_, Now()));
  }
  if (call.has_confirm_counts()) {
    return ConfirmCounts();
  }

  v1::BudgetUsage usage;
  AURORA_CHECK(call.has_reconcile_budgets() && usage.ParseFromString(call.reconcile_budgets()));
  AURORA_RETURN_IF_ERROR(Reconcile(usage));
  return std::string();
}

absl::StatusOr<std::string> DataPlane::ConfirmCounts() const {
  if (!CanServe()) {
    return absl::UnavailableError("no hub has confirmed the counts of this node");
  }
  v1::CountsConfirmation confirmation;
  confirmation.set_hub(!node_.leaf);
  confirmation.set_node(node_.uid);
  hub_use_.AddTo(confirmation);
  return confirmation.SerializeAsString();
}

bool DataPlane::AwaitHubs(uint32_t hubs) {
  const auto hears_all = [&] { return keeper_.counts().heard + 1 >= hubs; };
  const bool heard_all = hears_all();
  const uint64_t frame = keeper_.RequestConfirmation();
  StepSoon();
  for (int waited = 0; waited < 3000 && !keeper_.IsConfirmed(frame); waited += 10) {
    world_.scheduler.Sleep(10);
  }
  const bool confirmed = *node_.alive && heard_all && hears_all() && keeper_.IsConfirmed(frame);
  return confirmed && !time_.clock().HearsOtherPeriod(quota::Window::kMonth, Now());
}

// These are the steps of limits::BudgetCorrector for a budget that covers all requests.
absl::Status DataPlane::Reconcile(const v1::BudgetUsage& usage) {
  if (!keeper_.ready()) {
    return absl::UnavailableError("this node does not count limits yet");
  }
  quota::Statement statement{.limit = kLimit.id,
                             .period = quota::PeriodAt(quota::Window::kMonth, usage.since_unix_s()),
                             .repricings = usage.repricings()};
  for (const v1::BudgetUsage::Group& group : usage.groups()) {
    statement.cost += group.cost_nano_usd() / 1000;
  }

  const v1::BudgetUsage::Budget& budget = usage.budgets(0);
  const bool open = quota::IsBudgetOpen(keeper_, Now(), kLimit.id);
  const bool too_low = (open || budget.written()) && quota::Compare(keeper_, Now(), statement);
  if (too_low && limits::MayRaise({usage.counts_may_follow(), budget.counts_complete(), budget.created(), open})) {
    if (!AwaitHubs(usage.hubs()) || !quota::RaiseBase(keeper_, Now(), statement)) {
      return absl::UnavailableError("the counts have not arrived, or the report may hold old prices");
    }
    world_.Note(node_, "raises the budget to " + std::to_string(Spent()));

    // The manual lets the first pass over a new budget repeat what an absent hub has counted for a leaf.
    if (!open && usage.counts_may_follow() && !budget.counts_complete()) {
      world_.truth.excess_max += world_.truth.counted_for_leaf;
    }
  }

  if (budget.written() && keeper_.BalanceOf(Now(), kLimit.id).period == statement.period) {
    quota::OpenBudget(keeper_, Now(), kLimit.id);
  }
  return absl::OkStatus();
}

}  // namespace aurora::servicesim

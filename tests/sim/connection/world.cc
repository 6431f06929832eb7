#include "tests/sim/connection/world.h"

#include <algorithm>
#include <cstdio>
#include <functional>
#include <iterator>
#include <list>
#include <memory>

#include "shared/log/log.h"
#include "tests/sim/connection/client.h"
#include "tests/sim/connection/limits.h"
#include "tests/sim/connection/node.h"
#include "tests/sim/connection/policy.h"
#include "tests/sim/connection/servers.h"
#include "tests/sim/connection/sickness.h"

namespace aurora::connsim {
namespace {

class World {
 public:
  World(uint64_t seed, bool trace);
  std::vector<Violation> Run(Coverage& coverage);

 private:
  void Publish(bool with_key);
  void CauseIncidentIfDue();
  void CauseIncident();
  void ServeClients();
  void RepeatPrompts();
  // False: `done` does not hold in time.
  bool RunUntil(Duration patience, const std::function<bool()>& done);
  void WatchMemory();
  void CollectLimits();
  std::string Leftovers() const;

  const Scenario scenario_;
  Kernel kernel_;
  History history_;
  Servers servers_;
  const std::unique_ptr<Limits> limits_ = scenario_.limits ? std::make_unique<Limits>() : nullptr;
  const std::unique_ptr<SickNode> sick_ = scenario_.sickness.lost == 0 ? nullptr : std::make_unique<SickNode>(history_);
  std::list<Client> clients_;
  std::list<Node> nodes_;  // the active one, then the passive one if there is one
  uint64_t policies_ = 0;
  bool incident_due_ = false;
};

World::World(uint64_t seed, bool trace)
    : scenario_(seed),
      kernel_(~seed, scenario_.kernel),
      history_(scenario_, trace),
      servers_(history_, seed << 32 | 1) {
  if (trace) {
    std::printf("%s", scenario_.Describe().c_str());
  }
  nodes_.emplace_back(history_, seed, false, limits_.get());
  if (scenario_.passive_node) {
    nodes_.emplace_back(history_, seed + 1, true, limits_.get(), sick_.get());
  }
  if (sick_ != nullptr) {
    sick_->Start(nodes_.back());
  } else if (scenario_.incident == Incident::kStepDown) {
    nodes_.back().TakeOver();
  } else if (scenario_.passive_node) {
    kernel_.After(scenario_.leader_known ? Duration() : kernel_.UpTo(Duration::Seconds(4)), [this] {
      if (scenario_.incident != Incident::kTakeover || history_.incident_at == Instant::Never()) {
        nodes_.back().LearnLeader();
      }
    });
  }
  Publish(true);
}

void World::Publish(bool with_key) {
  const std::shared_ptr<const model::Snapshot> snapshot =
      MakeSnapshot(scenario_, ++policies_, with_key, limits_ == nullptr ? model::CountedLimits() : limits_->of_key());
  for (Node& node : nodes_) {
    node.Publish(sick_ != nullptr && &node == &nodes_.back() ? sick_->CutOff(*snapshot) : snapshot);
  }
}

void World::CauseIncidentIfDue() {
  const auto inside_body = [](const Request& r) { return !r.reply.body.empty() && r.over == Instant::Never(); };
  if (incident_due_ && (!scenario_.incident_inside_body || std::ranges::any_of(history_.requests, inside_body))) {
    incident_due_ = false;
    CauseIncident();
  }
}

void World::CauseIncident() {
  history_.incident_at = kernel_.now();
  history_.Trace("incident: ", kIncidentNames[static_cast<size_t>(scenario_.incident)]);
  switch (scenario_.incident) {
    case Incident::kNone:
      return;
    case Incident::kNewPolicy:
    case Incident::kNoGuardrails:
      return Publish(true);
    case Incident::kRevocation:
      return Publish(false);
    case Incident::kDrain:
      return nodes_.front().Drain();
    case Incident::kShutdown:
      return nodes_.front().Shutdown();
    case Incident::kPassiveShutdown:
      return nodes_.back().Shutdown();
    case Incident::kTakeover:
      return nodes_.back().TakeOver();
    case Incident::kStepDown:
      return nodes_.back().StepDown();
    case Incident::kPeerLinkLost:
      for (const auto& [port, accepted] : kernel_.accepted) {
        if (const std::shared_ptr<Socket> socket = accepted.lock(); port == kPeerPort && socket != nullptr) {
          socket->Sever();
        }
      }
      return;
  }
}

void World::WatchMemory() {
  size_t counted = 0;
  for (const Node& node : nodes_) {
    counted += node.budget_used();
  }
  // Only for a client that has stopped: one that reads takes the bytes a moment later.
  for (const Connection& connection : history_.connections) {
    if (const size_t queued = connection.queued_bytes(); queued > counted && connection.plan.stall > Duration()) {
      history_.uncounted_bytes = std::max(history_.uncounted_bytes, queued - counted);
    }
  }
}

bool World::RunUntil(Duration patience, const std::function<bool()>& done) {
  constexpr uint64_t kEventsMax = 2'000'000;  // a loop that spins does not advance the clock
  const Instant give_up = kernel_.now() + patience;
  while (!done() && kernel_.now() < give_up && kernel_.events < kEventsMax && kernel_.Step()) {
    WatchMemory();
    CauseIncidentIfDue();
  }
  return done();
}

void World::ServeClients() {
  const auto all_closed = [this] { return std::ranges::all_of(history_.connections, &Connection::closed); };
  if (!RunUntil(Duration::Seconds(1800), all_closed)) {
    history_.leftovers.emplace_back("a client waits forever");
  }
}

// Shows what the cache has stored.
void World::RepeatPrompts() {
  for (const ClientPlan& first : scenario_.clients) {
    for (const size_t prompt : first.prompts) {
      if (first.transport == Transport::kHttp && scenario_.prompts[prompt].api != Api::kMcp) {
        ClientPlan plan;
        plan.prompts = {prompt};
        plan.pauses = {Duration()};
        clients_.emplace_back(history_, plan, true);
      }
    }
  }
  ServeClients();
}

void World::CollectLimits() {
  if (limits_ == nullptr) {
    return;
  }
  const Limits::Totals totals = limits_->Collect();
  history_.charged_tokens = totals.tokens;
  if (totals.running != 0) {
    history_.leftovers.push_back(Cat("the limit on concurrent requests still counts ", totals.running));
  }
}

std::string World::Leftovers() const {
  std::string text = kernel_.jobs_running == 0 ? "" : "a job ";
  for (const Node& node : nodes_) {
    text += node.Leftovers();
  }
  return text;
}

std::vector<Violation> World::Run(Coverage& coverage) {
  const auto settle = [this] {
    // What a gateway has written may still be on its way to a server.
    bool arrived = false;
    kernel_.After(Duration::Millis(100), [&arrived] { arrived = true; });
    const int nodes_with_jobs = sick_ == nullptr ? 1 : 2;  // A request that is handed over runs its jobs again.
    // The workflow of each target may have jobs of its own.
    const Duration of_jobs = scenario_.kernel.job_delay_max * 2 * nodes_with_jobs * int64_t{kProviders};
    const Duration patience = Duration::Seconds(15) + of_jobs;
    if (!RunUntil(patience, [&] { return arrived && Leftovers().empty(); })) {
      history_.leftovers.push_back("after the clients have left there remain: " + Leftovers());
    }
  };
  if (scenario_.incident != Incident::kNone) {
    kernel_.After(scenario_.incident_after, [this] { incident_due_ = true; });
  }
  for (const ClientPlan& plan : scenario_.clients) {
    clients_.emplace_back(history_, plan, false);
  }
  ServeClients();
  settle();
  if (scenario_.cache && history_.leftovers.empty()) {
    RepeatPrompts();
    settle();
  }
  CollectLimits();
  nodes_.clear();
  history_.AssignRows();
  coverage.Add(history_, kernel_);
  return CheckInvariants(history_);
}

}  // namespace

std::vector<Violation> RunHistory(uint64_t seed, bool trace, Coverage& coverage) {
  log::SetLevel(log::Level::kError);
  return World(seed, trace).Run(coverage);
}

std::vector<Violation> RunSeed(uint64_t seed, bool trace, Coverage& coverage) {
  std::vector<Violation> violations = RunHistory(seed, trace, coverage);
  if (HasAccessHistory(seed)) {
    std::ranges::move(RunAccessHistory(seed, trace, coverage), std::back_inserter(violations));
  }
  return violations;
}

}  // namespace aurora::connsim

#include "tests/sim/capacity/world.h"

#include <algorithm>
#include <deque>
#include <functional>
#include <map>

#include "dataplane/routing/capacity/permit.h"

namespace aurora::capsim {
namespace {

using capacity::Pacer;

constexpr double kQueueSeconds = 10;
constexpr double kTokens = 1000;
constexpr double kEpoch = 1000;

Duration Span(double seconds) {
  return Duration::Micros(static_cast<int64_t>(seconds * 1e6));
}
Instant At(double seconds) {
  return Instant() + Span(kEpoch + seconds);
}

class World {
 public:
  explicit World(const Scenario& scenario) : s_(scenario), rng_(scenario.seed) {
    spec_.capacity = s_.stated.has_value() ? &*s_.stated : nullptr;
    for (size_t i = 0; i < s_.nodes; ++i) {
      nodes_.emplace_back(*this, i);
    }
    outcome_.loads.resize(s_.loads.size());
  }

  Outcome Run() {
    ReportPeers();
    for (size_t i = 0; i < s_.loads.size(); ++i) {
      After(s_.loads[i].from + UpTo(0.01), [this, i] { Arrive(i); });
    }
    while (!events_.empty() && events_.begin()->first < s_.seconds + 2 * kQueueSeconds) {
      const auto event = events_.extract(events_.begin());
      now_ = event.key();
      event.mapped()();
    }
    return outcome_;
  }

 private:
  struct Node final : capacity::Scheduler {
    Node(World& of, size_t number) : Scheduler({.seed = of.rng_.Next()}), world(of), index(number) {}
    void With(absl::FunctionRef<void(Pacer&, Instant)> call) override {
      call(pacer(), At(world.now_));
      for (auto& wake : pacer().TakeWakes()) {
        world.After(0, std::move(wake));
      }
      if (const Instant next = pacer().NextDeadline(); next < armed) {
        armed = next;
        world.After((next - At(world.now_)).seconds() + 0.001, [this, next] { Step(next); });
      }
    }
    void Step(Instant due) {
      if (due == armed) {
        armed = Instant::Never();
        With([this](Pacer& own, Instant now) {
          for (const capacity::Envelope& envelope : own.Step(now)) {
            world.Deliver(index, envelope);
          }
        });
      }
    }
    World& world;
    const size_t index;
    Instant armed = Instant::Never();
  };
  struct Request {
    size_t load = 0;
    Node* node = nullptr;
    double arrived = 0;
    int requeues = 0;
    std::optional<capacity::Ticket> ticket;
    std::unique_ptr<capacity::Permit> permit;
  };

  void After(double seconds, std::function<void()> event) {
    events_.emplace(now_ + std::max(seconds, 0.0), std::move(event));
  }
  double UpTo(double seconds) { return seconds * static_cast<double>(rng_.Below(1000)) / 1000; }
  bool IsDead(size_t node) const { return node + 1 == s_.nodes && now_ >= s_.last_node_dies_at; }

  void ReportPeers() {
    for (Node& node : nodes_) {
      capacity::Peers peers{
          .self = node.index + 1, .leaf = node.index >= s_.hubs, .nodes = static_cast<uint32_t>(s_.nodes)};
      for (size_t i = peers.leaf ? 0 : 1; i < s_.hubs; ++i) {
        peers.hubs.push_back((node.index + i) % s_.hubs + 1);
      }
      node.With([&](Pacer& pacer, Instant now) { pacer.SetPeers(peers, now); });
    }
    if (now_ + 1 < s_.control_planes_stop_at) {
      After(1, [this] { ReportPeers(); });
    }
  }

  void Deliver(size_t from, const capacity::Envelope& envelope) {
    for (Node& to : nodes_) {
      const bool addressed = envelope.to == capacity::kAllLeaves ? to.index >= s_.hubs : envelope.to == to.index + 1;
      if (addressed && !IsDead(from) && now_ < s_.control_planes_stop_at) {
        After(UpTo(0.004), [&to, from, report = envelope.report] {
          to.With([&](Pacer& pacer, Instant now) { pacer.Receive(from + 1, report, now); });
        });
      }
    }
  }

  void Arrive(size_t index) {
    const Load& load = s_.loads[index];
    const auto number = static_cast<size_t>(outcome_.loads[index].sent++);
    Request& request = requests_.emplace_back();
    request.load = index;
    request.node = &nodes_[load.nodes[number % load.nodes.size()]];
    request.arrived = now_;
    Admit(request);
    if (static_cast<double>(number + 1) < (std::min(load.until, s_.seconds) - load.from) * load.per_second - 0.5) {
      After(1 / load.per_second, [this, index] { Arrive(index); });
    }
  }

  void Admit(Request& request) {
    const Load& load = s_.loads[request.load];
    const capacity::Demand demand{
        .type = model::ProviderType::kGemini, .input = s_.estimate, .flow = {load.key, load.weight}};
    if (capacity::Gate* const gate = request.node->FindGate(spec_.id)) {
      request.permit = capacity::Permit::TryTake(*request.node, *gate, spec_, demand);
    }
    if (request.permit != nullptr) {
      Send(request);
      return;
    }
    request.ticket.emplace(*request.node, capacity::Waiter{.options = {{spec_, demand}},

                                                           .person = load.person,

                                                           .arrived = At(request.arrived),
                                                           .deadline = At(request.arrived + kQueueSeconds),
                                                           .fresh = request.requeues == 0});
    After(request.arrived + kQueueSeconds - now_, [this, &request] { Redeem(request); });
    request.ticket->OnDecision([this, &request] { After(0, [this, &request] { Redeem(request); }); });
  }

  void Redeem(Request& request) {
    if (request.ticket.has_value()) {
      request.permit = request.ticket->Redeem();
      const bool granted = request.ticket->waiter().state == capacity::Waiter::State::kGranted;
      request.ticket.reset();
      if (granted) {
        Send(request);
      }
    }
  }

  bool ProviderAccepts() {
    const double rate = s_.requests_per_second * (now_ >= s_.quota_drops_at ? 0.6 : 1);
    const double passed = now_ - std::exchange(refilled_, now_);
    requests_left_ = std::min(requests_left_ + passed * rate, rate);
    tokens_left_ = std::min(tokens_left_ + passed * s_.tokens_per_second, 10 * s_.tokens_per_second);
    if (requests_left_ < 1 || tokens_left_ < kTokens || rng_.Below(100) < s_.random_429_percent) {
      return false;
    }
    requests_left_ -= 1;
    tokens_left_ -= kTokens;
    return true;
  }

  void Send(Request& request) {
    if (IsDead(request.node->index)) {
      return;
    }
    ++outcome_.calls;
    request.node->traffic().Sent(spec_.id, At(now_));
    const bool wrong = now_ >= s_.wrong_header_at && outcome_.rejected == 0;
    if (wrong || !ProviderAccepts()) {
      ++outcome_.rejected;
      After(0.01, [this, &request, sent = now_, wrong] { OnRejected(request, sent, wrong ? 3600 : s_.retry_after); });
      return;
    }
    Outcome::OfLoad& of = outcome_.loads[request.load];
    of.served.push_back(now_);
    of.longest_wait = std::max(of.longest_wait, now_ - request.arrived);
    outcome_.running_max = std::max(outcome_.running_max, ++running_);
    After(0.5 + UpTo(1), [this, &request] {
      --running_;
      if (const auto permit = std::move(request.permit)) {
        permit->OnAccepted();
        permit->OnUsage({.input = static_cast<int64_t>(kTokens)});
      }
    });
  }

  void OnRejected(Request& request, double sent, std::optional<double> pause) {
    capacity::Objection objection{At(sent), pause ? std::optional(Span(*pause)) : std::nullopt};
    const auto permit = std::move(request.permit);
    if (permit != nullptr) {
      permit->OnError();
      objection.probe = permit->TakeProbe();
    }
    bool hopeful = false;
    request.node->With([&](Pacer& pacer, Instant now) { hopeful = pacer.OnObjection(spec_, objection, {}, now); });
    if (hopeful && request.requeues++ < 2 && now_ + pause.value_or(0.4) < request.arrived + kQueueSeconds) {
      After(capacity::Throttle::kReviewTime.seconds(), [this, &request] { Admit(request); });
    }
  }

  const Scenario& s_;
  Rng rng_;
  capacity::QuotaSpec spec_{.id = 7, .provider = "p", .model = "m"};
  double now_ = 0;
  std::multimap<double, std::function<void()>> events_;
  std::deque<Node> nodes_;
  std::deque<Request> requests_;
  double refilled_ = -kEpoch;
  double requests_left_ = 0;
  double tokens_left_ = 0;
  int running_ = 0;
  Outcome outcome_;
};

}  // namespace

double Outcome::Rate(size_t load, double from, double until) const {
  const auto within = [=](double at) { return at >= from && at < until; };
  return static_cast<double>(std::ranges::count_if(loads[load].served, within)) / (until - from);
}

double Outcome::Rate(double from, double until) const {
  double rate = 0;
  for (size_t load = 0; load < loads.size(); ++load) {
    rate += Rate(load, from, until);
  }
  return rate;
}

Outcome Run(const Scenario& scenario) {
  return World(scenario).Run();
}

}  // namespace aurora::capsim

// One history about access: a node, its Control, the Accounts, and a client for each few errands.
#include <algorithm>
#include <cstdio>
#include <list>

#include "shared/log/log.h"
#include "tests/sim/connection/access/checks.h"
#include "tests/sim/connection/access/control.h"
#include "tests/sim/connection/client.h"
#include "tests/sim/connection/node.h"
#include "tests/sim/connection/world.h"

namespace aurora::connsim {
namespace {

class AccessWorld {
 public:
  AccessWorld(uint64_t seed, bool trace)
      : plan_(seed),
        kernel_(~seed, plan_.scenario.kernel),
        history_(plan_.scenario, trace),
        accounts_(plan_, history_, seed << 32 | 1, [this](ProviderCall& call) { OnCall(call); }),
        limits_(plan_.requests_max),
        control_(plan_, limits_.of_key(), [this](auto snapshot) { node_.Publish(std::move(snapshot)); }),
        node_(history_, seed, /*passive=*/false, &limits_) {}

  std::vector<Violation> Run(Coverage& coverage);

 private:
  void OnCall(ProviderCall& call) {
    call.running = limits_.Collect().running;
    ChangeRulesIfDue();
  }
  void ChangeRulesIfDue();
  void ServeClients();

  const AccessPlan plan_;
  Kernel kernel_;
  History history_;
  Accounts accounts_;
  Limits limits_;
  Control control_;
  std::list<Client> clients_;
  Node node_;
};

void AccessWorld::ChangeRulesIfDue() {
  if (accounts_.calls().size() == plan_.change_at_call) {
    kernel_.After(plan_.change_delay, [this] {
      history_.Trace("the rules change");
      history_.incident_at = kernel_.now();
      control_.Enforce(plan_.after);
    });
  }
}

void AccessWorld::ServeClients() {
  constexpr uint64_t kEventsMax = 200'000;  // A loop that spins does not advance the clock.
  const Instant give_up = kernel_.now() + Duration::Seconds(300);
  const auto run_until = [&](const auto& done) {
    while (!done() && kernel_.now() < give_up && kernel_.events < kEventsMax && kernel_.Step()) {
    }
    return done();
  };
  if (!run_until([this] { return std::ranges::all_of(history_.connections, &Connection::closed); })) {
    history_.leftovers.emplace_back("a client waits forever");
  }

  // What the gateway has written may still be on its way to a provider.
  const Instant arrived = kernel_.now() + Duration::Millis(100);
  if (!run_until([&] { return kernel_.now() >= arrived && node_.Leftovers().empty(); })) {
    history_.leftovers.push_back("after the clients have left there remain: " + node_.Leftovers());
  }
}

std::vector<Violation> AccessWorld::Run(Coverage& coverage) {
  if (history_.tracing) {
    std::printf("The history about access:\n%s", plan_.Describe().c_str());
  }
  node_.Connect(control_, control_);
  control_.Enforce(plan_.before);
  ChangeRulesIfDue();
  for (const ClientPlan& client : plan_.scenario.clients) {
    clients_.emplace_back(history_, client, /*repeat=*/false);
  }
  ServeClients();

  AccessHistory seen{plan_, history_, accounts_.calls(), {}, limits_.Collect()};
  node_.Shutdown();
  history_.AssignRows();
  for (size_t errand = 0; errand < plan_.errands.size(); ++errand) {
    seen.rewritten.push_back(control_.HasRewritten(errand));
  }
  return CheckAccessHistory(seen, coverage);
}

}  // namespace

std::vector<Violation> RunAccessHistory(uint64_t seed, bool trace, Coverage& coverage) {
  log::SetLevel(log::Level::kError);
  return AccessWorld(seed, trace).Run(coverage);
}

}  // namespace aurora::connsim

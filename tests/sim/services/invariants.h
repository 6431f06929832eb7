// What the simulated cluster must report. Each check returns the first violation, or "". Thread: one.
#pragma once

#include <set>
#include <string>

#include "tests/sim/services/world.h"

namespace aurora::servicesim {

// What hubs have on their disks, whether they run or not.
struct Copies {
  void AddFrom(const Node& hub);
  bool Has(const Truth::Request& request) const;

  traffic::Coverage usage;
  std::set<std::string> audit_entries;
};

// Holds during any fault: no request counts twice, and the hub's report has every request that its disk had before.
std::string CheckDuringFaults(World& world, Node& hub);

// Ends all faults. Within two minutes, every hub then has each request once and at its price, a budget that equals the
// bill, and all audit entries, and a bad change has been reverted once.
std::string HealAndCheck(World& world);

}  // namespace aurora::servicesim

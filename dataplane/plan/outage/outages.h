// Outages: what the loss of providers or nodes does to the requests of one hour, under the present policy. Each group
// is decided once, and each outage then only moves shares of it. Source: docs/reference/rehearsals.md.
// Thread: one, and never an event loop. Memory: linear in the groups. Units: nano USD.
// Lifetime: the sites outlive it, and it outlives its results. Always: an outage without a loss affects nothing.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "dataplane/plan/outage/findings.h"
#include "dataplane/plan/outage/shrinking.h"
#include "dataplane/plan/replay/flows.h"

namespace aurora::plan {

// Nodes that have the same providers.
struct Site {
  Policy policy;
  StringSet other_providers = {};  // They are in the nodes' own settings, and not in those of the node that rehearses.
  std::vector<Group> groups = {};  // that these nodes have received
};

// For each site, the share of its requests that each site gets.
using Moves = std::vector<std::vector<double>>;

struct Scenario {
  StringSet providers = {};  // and single models, as in Option::IsAmong
  Moves moves = {};          // empty: all requests stay
  // No node serves before `serves_from`, and none from `serves_until` on. Both count from the first request.
  Duration serves_from = {};
  Duration serves_until = Duration::Max();
  Cause without_node = {};
  Aside aside = {};
};

struct Rehearsed {
  double failed = 0;
  double cost = 0;  // of all requests that are served
  Amount rerouted = {};
  double extra_cost_without_caches = 0;
  Findings findings = {};
  std::set<std::string> unknown = {};
};

class Outages {
 public:
  struct Totals {
    int64_t requests = 0;
    int64_t failed = 0;       // when they were sent, for another reason than a failing provider
    int64_t retried = 0;      // A provider had failed them, so they are replayed like the served ones.
    int64_t cached = 0;       // The response cache has served them.
    int64_t unexplained = 0;  // They were served, but the present policy rejects them.
    int64_t omitted = 0;      // time ran out
    double cost = 0;
  };

  // `omitted`: the requests that the nodes have left out. They are taken to load the quotas like the others.
  // `late` is called often, and says that no further group may be decided.
  Outages(std::span<const Site> sites, int64_t omitted, int64_t unix_us, std::function<bool()> late);

  // Absent if time has run out.
  std::optional<Rehearsed> Rehearse(const Scenario& scenario);

  const Totals& totals() const { return totals_; }
  // The providers to which requests can go.
  std::set<std::string> Providers() const;
  // From the first request to the last one.
  size_t seconds() const { return span_.second; }

 private:
  // A share of a group at one site.
  struct Placed {
    size_t sent = 0;  // an index of sent_
    size_t lane = 0;
    double share = 1;
    std::vector<Costs> costs = {};  // at each option
  };
  struct Placement {
    Flows flows;
    std::vector<Placed> placed;
  };
  // A group that is served without an outage. Its index is also that in usual_.placed.
  struct Sent {
    const Group* group = nullptr;
    const model::AuthKey* key = nullptr;
    size_t site = 0;
  };
  class Comparison;

  void PlaceUsually(size_t site);
  const Placement* PlacementFor(const Moves& moves);
  double ShareWithoutNode(const Group& group, const Scenario& scenario) const;

  const std::span<const Site> sites_;
  const int64_t unix_us_;
  const std::function<bool()> late_;
  Totals totals_;
  double scale_ = 1;
  std::pair<size_t, size_t> span_;

  std::vector<Sent> sent_;
  Placement usual_;
  std::vector<Fate> usual_fates_;
  Shrinking shrinking_;
  std::map<Moves, Placement> moved_;
  std::vector<std::pair<Aside, std::vector<Shrinking::Rejected>>> rejected_;
};

}  // namespace aurora::plan

// The reasons for which a probe fails. Operators and their scripts match these texts.
#include "shared/readiness/readiness.h"

#include <array>
#include <string>
#include <vector>

#include "tests/support/test.h"

namespace aurora::readiness {
namespace {

using Texts = std::vector<std::string>;

constexpr std::array kProbes = {Probe::kReady, Probe::kTraffic, Probe::kActive, Probe::kPassive};

Texts Why(const Facts& facts, Probe probe) {
  return Explain(facts, probe).Texts();
}

TEST_CASE("a single node that serves fails only the passive probe") {
  CHECK(Explain({}, Probe::kReady).empty());
  CHECK(Explain({}, Probe::kTraffic).empty());
  CHECK(Explain({}, Probe::kActive).empty());
  CHECK(Why({}, Probe::kPassive) == Texts{"active: this node may serve"});
}

TEST_CASE("each cause of unreadiness has one reason, with which every probe begins") {
  struct Row {
    Facts facts;
    std::string reason;
  };
  const std::string behind =
      "unsynced: the control plane has not caught up with the cluster since this node started; `aurora-ctl status` "
      "shows why";
  const std::string left =
      "unsynced: this node has left its cluster, so revocations do not wait for it; start its control plane. To serve "
      "the stored policy anyway, including keys that were revoked since, run: rm mark";
  const std::string no_contact =
      "stale: no contact with any member for cluster.max_staleness, and cluster.stale_policy is refuse; or, on a leaf, "
      "with any hub for cluster.leaf_timeout, if that is set";
  const std::vector<Row> rows = {
      {{.draining = true}, "draining: the process is shutting down"},
      {{.cordon_in_effect = true}, "cordoned: other nodes take the traffic until `aurora-ctl nodes uncordon`"},
      {{.policy_problem = "no policy"}, "no policy"},
      {{.provider_problem = "no provider"}, "no provider"},
      {{.sync = Sync::kUnsynced}, behind},
      {{.sync = Sync::kUnsynced, .override_command = "rm mark", .unstored = true}, behind},
      {{.sync = Sync::kUnsynced, .left_cluster = true, .override_command = "rm mark"}, left},
      {{.sync = Sync::kUnsynced, .left_cluster = true, .override_command = "rm mark", .lacks_revocations = true}, left},
      {{.sync = Sync::kUnsynced, .lacks_revocations = true},
       "unsynced: aurora.db lacks revocations that could not be written; waiting for them from the control plane"},
      {{.sync = Sync::kUnsynced, .left_cluster = true, .claimed = true},
       "unsynced: this node has just created a cluster, but another one remembers it as a member; `aurora-ctl status` "
       "shows how to rejoin"},
      {{.sync = Sync::kUnsynced, .awaits_bucket = "it is denied"}, "bucket: it is denied"},
      {{.sync = Sync::kStale}, no_contact},
      {{.sync = Sync::kStale, .left_cluster = true, .lacks_revocations = true}, no_contact},
      {{.sync = Sync::kStale, .unstored = true},
       "stale: policy from other nodes cannot be written to aurora.db; the disk may be full, read-only or hanging"},
      {{.lags = true},
       "lagging: another node is ready with newer policy, and this one cannot pass requests to it; `aurora-ctl status` "
       "shows why"},
      {{.sync = Sync::kStale, .lags = true}, no_contact},
      {{.discovering = true}, "starting: discovering the providers' models"},
      {{.counting = false}, "limits: waiting for the limit and budget counters of other nodes"},
  };

  for (const Row& row : rows) {
    CHECK(Why(row.facts, Probe::kReady) == Texts{row.reason});
    for (const Probe probe : kProbes) {
      CHECK(Why(row.facts, probe).at(0) == row.reason);
    }
  }
}

TEST_CASE("the causes of an old policy do not count while the policy is current") {
  CHECK(Explain({.left_cluster = true, .lacks_revocations = true, .unstored = true}, Probe::kReady).empty());
}

TEST_CASE("traffic follows the lease or the stand-in if there is a lease, and otherwise the region") {
  struct Row {
    Facts facts;
    Texts traffic;
    bool active;
  };
  const Texts passive = {"passive: this node holds no lease and is no stand-in"};
  const Texts passive_region = {"passive_region: another region has the traffic; `aurora-ctl status` names it"};
  const Texts no_provider = {"no_provider: this region reaches no provider, and another region does"};
  const std::vector<Row> rows = {
      {{.needs_lease = true}, passive, false},
      {{.needs_lease = true, .holds_lease = true}, {}, true},
      {{.needs_lease = true, .stands_in = true}, {}, false},
      {{.needs_lease = true, .diversion = Diversion::kNoProvider}, passive, false},
      {{.needs_lease = true, .holds_lease = true, .diversion = Diversion::kPassiveRegion}, {}, true},
      {{.needs_lease = true, .stands_in = true, .diversion = Diversion::kNoProvider}, {}, false},
      {{.diversion = Diversion::kPassiveRegion}, passive_region, true},
      {{.holds_lease = true, .stands_in = true, .diversion = Diversion::kPassiveRegion}, passive_region, true},
      {{.diversion = Diversion::kNoProvider}, no_provider, true},
  };

  for (const Row& row : rows) {
    CAPTURE(&row - rows.data());
    CHECK(Explain(row.facts, Probe::kReady).empty());
    CHECK(Why(row.facts, Probe::kTraffic) == row.traffic);
    CHECK(Why(row.facts, Probe::kActive) == (row.active ? Texts() : Texts{"passive: this node holds no lease"}));
    CHECK(Why(row.facts, Probe::kPassive) == (row.active ? Texts{"active: this node may serve"} : Texts()));
  }
}

TEST_CASE("all reasons that apply are listed in a fixed order") {
  const Facts facts = {.draining = true,
                       .cordon_in_effect = true,
                       .policy_problem = "policy: none",
                       .provider_problem = "provider: none",
                       .sync = Sync::kStale,
                       .discovering = true,
                       .counting = false,
                       .needs_lease = true};

  Texts names;
  for (const std::string& reason : Why(facts, Probe::kTraffic)) {
    names.push_back(reason.substr(0, reason.find(':')));
  }
  CHECK(names == Texts{"draining", "cordoned", "policy", "provider", "stale", "starting", "limits", "passive"});
}

TEST_CASE("joined reasons are separated by semicolons, and cut at the end of the buffer") {
  Reasons reasons;
  std::array<char, 32> large{};
  CHECK(reasons.Join(large).empty());

  reasons.Add("one ", "end");
  reasons.Add("");
  reasons.Add("two");
  CHECK(reasons.Join(large) == "one end; two");

  std::array<char, 5> small{};
  CHECK(reasons.Join(small) == "one e");
}

}  // namespace
}  // namespace aurora::readiness

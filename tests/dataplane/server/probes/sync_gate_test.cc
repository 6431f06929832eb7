#include "dataplane/server/probes/sync_gate.h"

#include "dataplane/server/probes/ops.h"
#include "tests/support/test.h"

namespace aurora::probes {

using exchange::Admission;

TEST_CASE("without a cluster the gate is open, whatever the page says") {
  SyncGate gate({.clustered = false, .refuse_when_stale = true});
  CHECK(gate.Look({}, 1) == Admission::kOpen);
  CHECK_FALSE(gate.stale());
}

TEST_CASE("nothing is admitted before the control plane has caught up, and a lost page takes nothing back") {
  SyncGate gate({.clustered = true, .refuse_when_stale = false});
  CHECK(gate.Look({}, 1) == Admission::kUnsynced);
  CHECK(gate.Look({.present = true, .synced = false, .ok_until_ns = 100}, 2) == Admission::kUnsynced);
  CHECK(gate.Look({.present = false, .synced = true, .ok_until_ns = 100}, 3) == Admission::kUnsynced);
  CHECK(gate.Look({.present = true, .synced = true, .ok_until_ns = 100}, 4) == Admission::kOpen);
  CHECK(gate.Look({.present = true, .synced = false, .ok_until_ns = 100}, 5) == Admission::kOpen);
  CHECK(gate.Look({}, 6) == Admission::kOpen);
  CHECK_FALSE(gate.stale());
}

TEST_CASE("a leaf that outlasts its hubs serves stale policy") {
  SyncGate gate({.clustered = true, .refuse_when_stale = false});
  const SyncSays says{.present = true, .synced = true, .ok_until_ns = 100, .leaf = true, .outlasts_hubs = true};
  CHECK(gate.Look(says, 100) == Admission::kOpen);
  CHECK(gate.Look({}, 101) == Admission::kOpen);
  CHECK(gate.stale());
}

TEST_CASE("a data plane serves without a control plane unless stale_policy forbids it, and obeys the next one") {
  SyncGate refuses({.clustered = true, .refuse_when_stale = true});
  refuses.ServeAlone(true);
  CHECK(refuses.Look({}, 1) == Admission::kUnsynced);
  SyncGate gate({.clustered = true, .refuse_when_stale = false});
  gate.ServeAlone(true);
  CHECK(gate.Look({.present = true}, 1) == Admission::kOpen);
  CHECK(gate.leaf());
  CHECK(gate.Look({.present = true, .leaf = true}, 2) == Admission::kStale);
  CHECK(gate.Look({.present = true, .synced = true, .ok_until_ns = 100}, 3) == Admission::kOpen);
  CHECK_FALSE(gate.leaf());
}

TEST_CASE("a leaf that may not outlast its hubs does not serve stale policy, also after the page is lost") {
  SyncGate gate({.clustered = true, .refuse_when_stale = false});
  CHECK(gate.Look({.present = true, .synced = true, .ok_until_ns = 100, .leaf = true}, 99) == Admission::kOpen);
  CHECK(gate.Look({}, 100) == Admission::kStale);
}

TEST_CASE("past the last word of the control plane the policy is stale, and refused only where it was asked for") {
  SyncGate serves({.clustered = true, .refuse_when_stale = false});
  SyncGate refuses({.clustered = true, .refuse_when_stale = true});
  for (SyncGate* gate : {&serves, &refuses}) {
    CHECK(gate->Look({.present = true, .synced = true, .ok_until_ns = 100}, 99) == Admission::kOpen);
    CHECK_FALSE(gate->stale());
  }
  CHECK(serves.Look({.present = true, .synced = true, .ok_until_ns = 100}, 100) == Admission::kOpen);
  CHECK(serves.stale());
  CHECK(refuses.Look({}, 100) == Admission::kStale);
  CHECK(refuses.Look({.present = true, .synced = true, .ok_until_ns = 300}, 101) == Admission::kOpen);
  CHECK_FALSE(refuses.stale());
}

TEST_CASE("readiness says why nothing is admitted, and warns of old policy that is served") {
  Ops ops(1);
  ops.SetPolicyProblem("");
  const Instant now = Instant::FromMicros(1);
  ops.SetAdmission(Admission::kUnsynced, false);
  CHECK(ops.Answer("/readyz", now).status == 503);
  CHECK(ops.Answer("/readyz", now).body.find("unsynced: ") != std::string::npos);
  CHECK(ops.Answer("/livez", now).status == 200);
  ops.SetAdmission(Admission::kOpen, true);
  CHECK(ops.Answer("/readyz", now).status == 200);
  CHECK(ops.Answer("/readyz", now).body.find("stale: ") != std::string::npos);
}

TEST_CASE("a node that cannot store policy admits nothing, whatever stale_policy says") {
  SyncGate gate({.clustered = true, .refuse_when_stale = false});
  CHECK(gate.Look({.present = true, .synced = true, .ok_until_ns = 100, .unstored = true}, 1) == Admission::kStale);
  CHECK(gate.Look({}, 2) == Admission::kStale);
  CHECK(gate.Look({.present = true, .synced = true, .ok_until_ns = 100}, 3) == Admission::kOpen);
}

}  // namespace aurora::probes

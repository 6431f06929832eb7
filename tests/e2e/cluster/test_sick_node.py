"""A request that another node could serve is served, and the status names the sick node.

soak_sick_node.py has the other rules, and tools/bench --nodes every kind of fault under load.
"""

import json

from support.node import until
from support.sick_nodes.rig import Rig
from support.sick_nodes.rows import remove_variables, reset
from support.sick_nodes.sandbox import sandboxed

LARGE_TURN = "word " * 800_000


@sandboxed
def test_a_node_that_loses_its_provider_goes_through_a_peer_until_it_is_repaired() -> None:
    with Rig("active_active") as rig:
        rig.start()
        assert rig.caller(rig.sick) == "n2"

        reset(rig)
        assert rig.caller(rig.sick, text=LARGE_TURN) != "n2"
        rig.await_status(r"node n2 cannot reach provider openai \(connect")
        until(lambda: rig.sick.metric("aurora_node_provider_fault") == 1, "the gauge shows the fault", 30)
        assert rig.caller(rig.sick) != "n2"
        assert rig.sick.is_ready()
        until(lambda: rig.forwarded() == 2, "each request was forwarded once")
        until(lambda: json.loads(rig.first.ctl("usage", "summary").stdout)["total"]["rescued_by_node"] == 2, "rescued")
        assert rig.first.provider("openai")["problems"][0].startswith("It cannot be reached from n2 (connect")

        rig.repair()
        until(lambda: rig.caller(rig.sick) == "n2", "the node calls the provider itself", 30)
        until(lambda: rig.first.status()["state"] == "healthy", rig.first.status, 30)
        assert rig.billing_errors() == []


@sandboxed
def test_the_lease_leaves_a_node_that_loses_its_provider_and_no_standby_calls_it() -> None:
    with Rig("active_passive") as rig:
        rig.start()
        assert [rig.caller(node) for node in rig.nodes] == ["n2"] * 3

        reset(rig)
        callers = [rig.caller(node, text=LARGE_TURN) for node in rig.nodes]
        assert callers == [rig.leader()] * 3
        rig.await_status("node n2 cannot reach provider openai")
        assert rig.sick.is_ready()
        assert rig.billing_errors() == []


@sandboxed
def test_a_node_that_starts_without_providers_is_unready_but_serves_what_arrives() -> None:
    with Rig("active_active") as rig:
        remove_variables(rig)
        rig.start()
        rig.sick.restart()  # Now it starts beside peers that are ready.
        rig.await_started(rig.sick)

        assert {rig.caller(rig.sick, model) for model in ("m", "openai/m")} <= {"n1", "n3"}
        rig.await_status("node n2 lacks provider openai")
        assert not rig.sick.is_ready() and "providers:" in rig.sick.readiness()
        assert rig.billing_errors() == []

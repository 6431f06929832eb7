"""When a request goes through a peer or the lease moves, and when not: tests/e2e/run soak_sick_node.py -n 4"""

import gzip
import json
import ssl
import subprocess
import time
from collections.abc import Callable

import httpx
import pytest
from support.node import BIN, until
from support.sick_nodes import network
from support.sick_nodes.rig import BACKUP_VARIABLES, MODES, NO_PROVIDER, Rig, RigNode
from support.sick_nodes.rows import remove_variables, reset
from support.sick_nodes.sandbox import sandboxed
from websockets.sync.client import connect

CHAT = {"model": "openai/m", "messages": [{"role": "user", "content": "hello"}]}
UNREACHABLE = "node n2 cannot reach provider openai"
both_modes = pytest.mark.parametrize("mode", MODES)


def stays(condition: Callable[[], object], seconds: float = 12) -> None:
    """Checks the condition repeatedly. The default is longer than the interval of idle probes."""
    deadline = time.monotonic() + seconds

    def has_held() -> bool:
        assert condition()
        return time.monotonic() > deadline

    until(has_held, "the time has passed", seconds + 60)


def fails(rig: Rig, node: RigNode, model: str = "openai/m") -> bool:
    return node.chat(rig.key, model).status in (502, 503)


def place(rig: Rig, *regions: str) -> None:
    for node, region in zip(rig.nodes, regions, strict=True):
        node.extra_env["CLUSTER_REGION"] = region


def authorization(rig: Rig) -> dict[str, str]:
    return {"authorization": f"Bearer {rig.key}"}


@pytest.mark.parametrize("setting", ["auto", "region", "any"])
@sandboxed
def test_a_request_leaves_its_region_only_if_the_setting_allows_it(setting: str) -> None:
    with Rig(CLUSTER_PROVIDER_FORWARDING=setting) as rig:
        place(rig, "us", "eu", "eu")
        rig.start()
        reset(rig)
        if setting == "any":
            until(lambda: rig.caller(rig.sick) == "n3", "the nearer peer has probed the provider too", 30)
        assert {rig.caller(rig.sick) for _ in range(10)} == {"n3"}

        rig.network.block(rig.nodes[2].host)
        if setting == "any":
            until(lambda: not fails(rig, rig.sick), "the other region serves", 30)
            assert rig.caller(rig.sick) == "n1"
        else:
            stays(lambda: fails(rig, rig.sick))


@sandboxed
def test_only_in_regions_binds_although_any_region_is_allowed() -> None:
    with Rig(CLUSTER_PROVIDER_FORWARDING="any") as rig:
        place(rig, "us", "eu", "us")
        rig.start()
        provider = {"type": "openai", "base_url": "https://provider.test/v1", "credentials": [{"api_key": "key"}]}
        rig.write("PUT", "providers/eu", provider | {"only_in_regions": ["eu"]})
        targets = [{"model": "openai/m", "only_in_regions": ["eu"]}, {"model": "openai/us", "only_in_regions": ["us"]}]
        rig.write("PUT", "aliases/regional", {"targets": targets})
        assert rig.caller(rig.sick, "eu/m") == rig.caller(rig.sick, "regional") == "n2"
        stays(lambda: rig.first.chat(rig.key, "eu/m").status == 404, 3)

        reset(rig)
        assert rig.caller(rig.sick) != "n2"
        stays(lambda: fails(rig, rig.sick, "eu/m"), 5)
        stays(lambda: fails(rig, rig.sick, "regional"), 5)


@sandboxed
def test_with_forwarding_off_requests_fail_and_the_status_still_names_the_node() -> None:
    with Rig(CLUSTER_PROVIDER_FORWARDING="off") as rig:
        rig.start()
        reset(rig)
        rig.await_status(UNREACHABLE)
        stays(lambda: fails(rig, rig.sick), 3)
        assert not rig.provider.bill


@pytest.mark.parametrize(("setting", "mtls", "served"), [("", False, False), ("region", False, True), ("", True, True)])
@sandboxed
def test_a_request_over_tls_crosses_a_plain_cluster_only_by_opt_in(setting: str, mtls: bool, served: bool) -> None:
    with Rig(CLUSTER_PROVIDER_FORWARDING=setting) as rig:
        ca = rig.certificates.ca
        for node in rig.nodes:
            cert, key = rig.certificates.leaf(node.name, f"IP:{node.host}")
            node.extra_env |= {"AURORA_SERVER_TLS_CERT": cert, "AURORA_SERVER_TLS_KEY": key}
            if mtls:
                node.extra_env |= {"CLUSTER_TLS_CERT": cert, "CLUSTER_TLS_KEY": key, "CLUSTER_TLS_CA": ca}
        rig.start()
        reset(rig)
        rig.await_status(UNREACHABLE)

        with httpx.Client(verify=ssl.create_default_context(cafile=ca), headers=authorization(rig)) as client:
            response = client.post(f"https://{rig.sick.host}:8080/v1/chat/completions", json=CHAT, timeout=30)
        assert response.status_code in ((200,) if served else (502, 503))
        assert len(rig.provider.bill) == served


@both_modes
@sandboxed
def test_a_403_of_the_provider_moves_no_request(mode: str) -> None:
    with Rig(mode) as rig:
        rig.start()
        rig.provider.denied.add("n2")
        stays(lambda: rig.sick.chat(rig.key, "openai/m").status != 200)
        assert not rig.provider.bill and not rig.first.status()["reasons"]


@pytest.mark.parametrize("host", ["127.0.0.1", "localhost"])
@sandboxed
def test_a_provider_on_loopback_is_never_reached_through_a_peer(host: str) -> None:
    with Rig() as rig:
        for node in (rig.first, rig.sick):
            node.toml = f'[providers.local]\ntype = "openai"\nbase_url = "http://{host}:9400/v1"\nmodels = ["demo"]\n'
        subprocess.Popen([*rig.first.machine.namespace.enter, f"{BIN}/demo-provider", "--listen", "127.0.0.1:9400"])
        rig.start()

        assert rig.first.chat(rig.key, "local/demo").status == 200
        stays(lambda: fails(rig, rig.sick, "local/demo"))
        assert rig.nodes[2].chat(rig.key, "local/demo").status == 404
        assert rig.forwarded() == 0 and not rig.first.status()["reasons"]


@sandboxed
def test_a_provider_with_another_url_is_reported_and_not_substituted() -> None:
    with Rig() as rig:
        rig.sick.extra_env["OPENAI_BASE_URL"] = "https://provider.test/other/v1"
        rig.start()
        rig.await_status("define provider openai with different types or URLs", "warnings")
        until(lambda: rig.sick.metric("aurora_node_provider_mismatch") == 1, "the gauge shows the difference", 30)

        reset(rig)
        stays(lambda: fails(rig, rig.sick))


@pytest.mark.parametrize("encoding", ["identity", "gzip"])
@both_modes
@sandboxed
def test_the_serving_node_applies_guardrails_once_to_the_original_request(mode: str, encoding: str) -> None:
    with Rig(mode) as rig:
        rig.start()
        rig.write("PUT", "guardrails/rules", {"type": "system_prompt", "config": {"text": "RULES"}})
        rig.write("PUT", "guardrails/pii", {"type": "pii_redact", "config": {}})
        rig.write("PUT", "workflows/%2F%23%2Fteam", {"features": {"guardrails": True}})
        rig.write("PUT", "aliases/chat", {"targets": [{"model": "openai/m"}]})
        body = json.dumps({"model": "chat", "messages": [{"role": "user", "content": "to bob@example.org"}]}).encode()
        headers = authorization(rig)
        if encoding == "gzip":
            body, headers = gzip.compress(body), headers | {"content-encoding": "gzip"}

        # The second request discovers the fault, and the third knows it.
        for step in (lambda: None, lambda: reset(rig), lambda: rig.await_status(UNREACHABLE)):
            step()
            response = rig.sick.request(rig.sick.proxy, "POST", "/v1/chat/completions", body, headers)
            assert response.status == 200, response.body

        direct, *moved = (call.body for call in rig.provider.bill)
        assert direct.count(b"RULES") == 1 and b"bob@" not in direct
        assert moved == [direct, direct]
        assert rig.billing_errors() == []


@both_modes
@sandboxed
def test_a_request_that_moves_takes_the_last_unit_of_a_limit_once(mode: str) -> None:
    with Rig(mode) as rig:
        rig.start()
        limits = {"requests_per_day": 1}
        rig.key = rig.write("POST", "auth-keys", {"name": "once", "rate_limits": limits})["value"]
        reset(rig)
        assert rig.caller(rig.sick) != "n2"
        assert rig.sick.chat(rig.key, "openai/m").status == 429


@pytest.mark.parametrize("opened", ["before", "after"])
@sandboxed
def test_the_turns_of_a_websocket_session_are_served_during_the_fault(opened: str) -> None:
    with Rig() as rig:
        rig.start()
        provider = {"type": "openai", "base_url": "https://provider.test/v1", "credentials": [{"api_key": "key"}]}
        rig.write("PUT", "providers/chat", provider | {"capability_overrides": ["api=chat"]})
        assert [rig.caller(node, "chat/m") for node in rig.nodes] == ["n1", "n2", "n3"]
        if opened == "after":
            reset(rig)
            rig.await_status("node n2 cannot reach provider chat")

        with connect(f"ws://{rig.sick.host}:8080/v1/responses", additional_headers=authorization(rig)) as session:
            turn = {"type": "response.create", "model": "chat/m", "store": False}
            for text in ("first", "second"):
                session.send(json.dumps(turn | {"input": text}))
                while (event := json.loads(session.recv(30)))["type"] != "response.completed":
                    assert event["type"] != "error", event
                turn["previous_response_id"] = event["response"]["id"]
                reset(rig)
        assert b"first" in rig.provider.bill[-1].body
        assert rig.billing_errors() == []


@pytest.mark.parametrize("fault", [remove_variables, reset])
@sandboxed
def test_a_node_lists_the_models_that_it_serves_through_a_peer(fault: Callable[[Rig], None]) -> None:
    with Rig(**BACKUP_VARIABLES) as rig:
        fault(rig)
        rig.start()

        def listed(node: RigNode) -> set[str]:
            return {model["id"] for model in node.models(rig.key).json()["data"]}

        until(lambda: len(listed(rig.first)) >= 2, "both providers have listed their models", 30)
        until(lambda: listed(rig.sick) == listed(rig.first), lambda: listed(rig.sick), 30)
        assert rig.caller(rig.sick, "m") != "n2"
        assert rig.caller(rig.sick, "spare") == "n2"


@both_modes
@sandboxed
def test_a_starting_node_is_unready_until_it_reaches_a_provider(mode: str) -> None:
    with Rig(mode) as rig:
        rig.start()
        reset(rig)
        rig.sick.restart()
        stays(lambda: not rig.sick.is_ready())
        assert "providers:" in rig.sick.readiness()
        assert rig.caller(rig.sick) != "n2"

        rig.repair()
        until(rig.sick.is_ready, rig.sick.readiness, 15)
        reset(rig)
        stays(rig.sick.is_ready)


@pytest.mark.parametrize("case", ["outage", "own-region", "second-provider"])
@sandboxed
def test_a_node_starts_without_a_provider_unless_its_region_does_better(case: str) -> None:
    with Rig(**BACKUP_VARIABLES if case == "second-provider" else {}) as rig:
        if case == "own-region":
            place(rig, "us", "eu", "us")
        rig.start()
        for node in rig.nodes if case == "outage" else [rig.sick]:
            rig.network.block(node.host)

        rig.sick.restart()
        until(rig.sick.is_ready, rig.sick.readiness, 30)


@pytest.mark.parametrize("change", ["remove", "replace", "new-url"])
@both_modes
@sandboxed
def test_a_deliberate_change_of_providers_rolls_out(mode: str, change: str) -> None:
    before, after, model = {
        "remove": (BACKUP_VARIABLES, NO_PROVIDER, "openai-backup/spare"),
        "replace": ({}, NO_PROVIDER | BACKUP_VARIABLES, "openai-backup/spare"),
        "new-url": ({}, {"OPENAI_BASE_URL": "https://backup.test/v1"}, "openai/spare"),
    }[change]
    with Rig(mode, AURORA_SERVER_DRAIN_GRACE="200ms", **before) as rig:
        rig.start()
        rig.caller(rig.sick)
        for node in rig.nodes:
            node.restart(**after)
            node.wait_ready(30)

        until(lambda: "provider" not in json.dumps(rig.first.status()), rig.first.status, 30)
        for node in rig.nodes:
            rig.caller(node, model)
        assert len(rig.backup.bill) == 3


@sandboxed
def test_the_lease_stays_if_no_voter_reaches_all_that_the_leader_does() -> None:
    with Rig("active_passive", **BACKUP_VARIABLES) as rig:
        rig.start()
        assert rig.caller(rig.first) == rig.caller(rig.first, "openai-backup/spare") == "n2"
        for node in (rig.first, rig.nodes[2]):
            rig.network.block(node.host, network.BACKUP)
            rig.await_status(f"node {node.name} cannot reach provider openai-backup")

        reset(rig)
        stays(lambda: fails(rig, rig.first) and rig.caller(rig.first, "openai-backup/spare") == "n2", 20)


@sandboxed
def test_the_lease_stays_if_the_lost_provider_is_not_in_use() -> None:
    with Rig("active_passive", **BACKUP_VARIABLES) as rig:
        rig.start()
        rig.network.block(rig.sick.host, network.BACKUP)
        rig.await_status("node n2 cannot reach provider openai-backup")
        stays(lambda: rig.caller(rig.first) == "n2")


@sandboxed
def test_a_fault_that_comes_and_goes_on_the_preferred_leader_moves_the_lease_once() -> None:
    with Rig("active_passive") as rig:
        rig.sick.extra_env["CLUSTER_PRIORITY"] = "1000"
        rig.start()
        assert rig.caller(rig.first) == "n2"
        term = rig.term()

        for step in (reset, Rig.repair) * 3:
            step(rig)
            stays(lambda: rig.caller(rig.sick) != "n2", 8)
        assert rig.term() == term + 1


@sandboxed
def test_a_request_is_not_passed_on_by_a_peer_that_has_just_lost_the_provider_too() -> None:
    with Rig() as rig:
        rig.start()
        reset(rig)
        assert rig.caller(rig.sick) != "n2"

        rig.network.block()
        stays(lambda: fails(rig, rig.sick), 3)
        assert rig.forwarded() == rig.sick.metric("aurora_provider_forwarded_requests_total")


@sandboxed
def test_a_peer_that_has_just_lost_the_provider_returns_the_request() -> None:
    with Rig() as rig:
        rig.start()
        reset(rig)
        healthy = {node.name: node for node in rig.nodes if node is not rig.sick}
        stays(lambda: rig.caller(rig.sick) in healthy, 3)
        rig.network.block(healthy.pop(rig.caller(rig.sick)).host)
        assert {rig.caller(rig.sick) for _ in range(5)} == set(healthy)

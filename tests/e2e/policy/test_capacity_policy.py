"""Capacity, priorities, queues and pools as policy: through REST, aurora-ctl and files."""

import json

import pytest
from support.node import Node
from support.released import admin

TARGET = {"model": "listed/gpt"}
MODELS = {"models": ["listed/gpt"]}
PROVIDER = {"type": "vllm", "base_url": "http://127.0.0.1:1/v1", "models": ["gpt", "gpt-mini", "other"]}


@pytest.fixture(scope="module")
def gateway():
    pool = {"VLLM_POOL": "true", "VLLM_QUEUE": "0s", "VLLM_ADDRESS_CONCURRENCY": "4"}
    node = Node(VLLM_BASE_URL=PROVIDER["base_url"], VLLM_MODELS="m", OLLAMA_MAX_QUEUE="512", **pool)
    try:
        admin(node.start(), "PUT", "providers/listed", PROVIDER)
        yield node
    finally:
        node.stop()


def call(node, method, path, body, token=""):
    headers = {"authorization": f"Bearer {token or node.token}"}
    return node.request(node.rest, method, f"/admin/api/v1/{path}", body, headers)


def test_flags_survive_an_export_and_zero_differs_from_absent(gateway, tmp_path):
    for command in (
        "capacities set flags --models demo/* --rpm 60 --input-tpm 900 --per-credential false --utilization 0.5",
        "aliases set flags --models listed/gpt,listed/other --queue-ms 0 --spill-after-ms 0 --hedge-after-ms 7",
        "aliases set flags --first-token-timeout-ms 5 --idle-timeout-ms 6",
        "aliases set plain --models listed/gpt",
        "providers set listed --queue-ms 0 --pool true --address-concurrency 2",
        "keys create --name urgent --priority HIGH",
        "keys create --name usual --priority normal",
    ):
        gateway.ctl(*command.split())
    exported = gateway.ctl("export").stdout
    specs = {(d["kind"], d["spec"].get("name", d["name"])): d["spec"] for d in json.loads(exported)}
    quota = {"requests_per_minute": 60, "input_tokens_per_minute": 900, "per_credential": False, "utilization": 0.5}
    assert specs["Capacity", "flags"].items() >= quota.items()
    times = {"spill_after_ms": 0, "first_token_timeout_ms": 5, "idle_timeout_ms": 6, "hedge_after_ms": 7}
    assert [target.items() >= times.items() for target in specs["Alias", "flags"]["targets"]] == [True, True]
    assert specs["Alias", "flags"]["queue_ms"] == 0
    assert "queue_ms" not in specs["Alias", "plain"] and specs["Alias", "plain"]["targets"] == [TARGET]
    assert specs["Provider", "listed"].items() >= {"queue_ms": 0, "pool": True, "address_concurrency": 2}.items()
    assert specs["AuthKey", "urgent"]["priority"] == "high" and "priority" not in specs["AuthKey", "usual"]
    gateway.ctl("capacities", "delete", "flags")
    gateway.ctl("keys", "update", "urgent", "--priority", "low")
    (tmp_path / "policy.json").write_text(exported)
    gateway.ctl("apply", "-f", str(tmp_path / "policy.json"))
    assert gateway.ctl("export").stdout == exported


def test_variables_set_a_pool_and_those_of_other_programs_are_ignored(gateway):
    provider = admin(gateway, "GET", "providers/vllm")
    assert (provider["queue_ms"], provider["pool"], provider["address_concurrency"]) == (0, True, 4)
    assert "ollama" not in gateway.log("controlplane").lower()


@pytest.mark.parametrize(
    ("collection", "body", "message"),
    [
        ("capacities", {}, "models: at least one"),
        *(("capacities", {"models": [m]}, "provider/prefix*") for m in ("gpt", "*", "p/", "/m", "*/m", "p/*m")),
        ("capacities", {"models": ["p/m", "p/m"]}, "listed twice"),
        ("capacities", MODELS | {"tokens_per_minute": -5}, "tokens_per_minute: -5"),
        ("capacities", MODELS | {"utilization": 95}, "utilization: 95 is out of range; allowed are 0.01 to 1"),
        ("capacities", MODELS | {"utilization": 0}, "utilization: 0"),
        ("capacities", MODELS | {"output_weight": -1}, "output_weight: -1"),
        ("aliases", {"targets": [TARGET], "queue_ms": -1}, "queue_ms: -1"),
        ("aliases", {"targets": [TARGET | {"hedge_after_ms": -1}]}, "targets[0].hedge_after_ms: -1"),
        ("providers", PROVIDER | {"queue_ms": 600001}, "queue_ms: 600001"),
        ("providers", PROVIDER | {"address_concurrency": 2}, "requires pool"),
    ],
)
def test_an_invalid_value_is_rejected(gateway, collection, body, message):
    response = call(gateway, "PUT", f"{collection}/bad", body)
    assert response.status == 400 and message in response.body.decode()


def test_a_capacity_that_matches_nothing_or_overlaps_gets_a_warning(gateway):
    def warning(name, pattern, **more):
        return " ".join(admin(gateway, "PUT", f"capacities/{name}", {"models": [pattern], **more}).get("warnings", []))

    assert "did you mean listed?" in warning("a", "lsted/gpt")
    assert "did you mean gpt-mini?" in warning("a", "listed/gpt-mimi")
    assert "matches nothing" in warning("a", "listed/claude*")
    assert warning("a", "listed/gpt*") == warning("b", "listed/other") == ""
    for pattern, winner in (("gpt", "b"), ("gpt-*", "b"), ("gpt*", "a"), ("*", "a")):
        text = warning("b", f"listed/{pattern}")
        assert 'of Capacity b overlaps "listed/gpt*" of Capacity a' in text and f"only against {winner}," in text
    assert warning("a", "listed/gpt*", enabled=False) == warning("b", "listed/*") == ""


def test_a_team_can_only_lower_a_priority_and_cannot_write_a_capacity(gateway):
    token = json.loads(gateway.ctl("tokens", "create", "--name", "t", "--role", "team", "--user-path", "/t").stdout)

    def status(method, path, **body):
        return call(gateway, method, path, body, token["value"]).status

    assert status("PUT", "capacities/team", **MODELS) == 403
    assert [status("POST", "auth-keys", name=p, priority=p) for p in ("high", "normal", "top")] == [403, 201, 400]
    key = admin(gateway, "POST", "auth-keys", {"name": "granted", "user_path": "/t", "priority": "high"})
    path = f"auth-keys/{key['id']}"
    assert status("PATCH", path, description="stays high") == 200
    assert [status("PATCH", path, priority=p) for p in ("normal", "high", "low", "normal")] == [200, 403, 200, 403]
    assert status("PUT", path, name="granted", user_path="/t") == 403  # an absent priority is normal

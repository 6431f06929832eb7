"""A plan shows what a write would do to the recent requests of three nodes, and writes nothing."""

from __future__ import annotations

import json
from collections.abc import Iterator
from typing import Any

import pytest
from support.cluster import Cluster
from support.detectors import Detectors
from support.node import Node, until
from support.plans import (
    QUESTION,
    Json,
    apply,
    at_terminal,
    await_logged,
    document,
    key_document,
    plan,
    rest,
    secret_of,
)
from support.released import admin

from policy.test_files import ctl

DEAD = "http://127.0.0.1:1/v1"
EAST, WEST = 12, 6  # requests
ALL = EAST + WEST


def provider(url: str, **more: Any) -> Json:
    return document("Provider", "main", type="openai", base_url=url, credentials=[{"api_key": "demo"}], **more)


def alias(*models: str) -> Json:
    return document("Alias", "chat", targets=[{"model": model, "order": i} for i, model in enumerate(models)])


def guardrail(kind: str, config: Json, **more: Any) -> Json:
    return document("Guardrail", "words", type=kind, config=config, **more)


def price(usd: float) -> Json:
    return document("Pricing", "main/demo", input_per_mtok=usd, output_per_mtok=usd)


@pytest.fixture(scope="module")
def hub(trio: Cluster) -> Node:
    first = trio.nodes[0]
    apply(first, provider(f"http://{first.host}:9400/v1"), price(1000), guardrail("regex_block", {"patterns": ["zzz"]}))
    apply(first, document("Budget", "path:/east@month", limit_usd=1000), key_document("idle", "/east"))
    east = key_document("east", "/east", person_from_body=True)
    apply(first, alias("main/demo"), east, key_document("west", "/west"), owner="git")
    until(lambda: first.provider("main")["discovered_models"], "the provider has listed its models")
    for i, key in enumerate(["east"] * EAST + ["west"] * WEST):
        assert trio.nodes[i % 3].chat(secret_of(key), "chat", user="ann").status == 200
    await_logged(first, ALL)
    return first


@pytest.fixture
def detectors() -> Iterator[Detectors]:
    server = Detectors()
    yield server
    server.stop()


MISTAKES = [
    (provider(DEAD), "newly_rejected", ALL, "the probe has failed"),
    (provider(DEAD, enabled=False), "newly_rejected", ALL, "no available target"),
    (alias("main/demmo"), "newly_rejected", ALL, "does not list"),
    (alias("mian/demo"), "newly_rejected", ALL, "no provider"),
    (alias("main/demmo", "demo/demo"), "rerouted", ALL, "from main/demo to demo/demo"),
    (document("Model", "main/demo", upstream_id="demmo"), "newly_rejected", ALL, "does not list"),
    (document("ModelOverride", "main/", user_paths=["/east"]), "newly_rejected", WEST, "model_not_allowed"),
    (guardrail("regex_block", {"patterns": ["zzz|"]}), "newly_rejected", ALL, "blocks the harmless text"),
    (guardrail("regex_block", {"patterns": ["."]}, direction="output"), "newly_rejected", ALL, "blocks the harmless"),
    (guardrail("length_limit", {"max_characters": 1}), "newly_rejected", ALL, "blocks the harmless text"),
    (guardrail("webhook", {"url": DEAD}), "newly_rejected", ALL, "cannot check texts"),
    (
        guardrail("presidio", {"url": DEAD, "roles": ["user"]}, on_error="allow"),
        "loses_guardrail",
        ALL,
        "cannot check texts",
    ),
    (
        guardrail("llm_judge", {"model": "nope", "prompt": "Judge {{text}}."}),
        "newly_rejected",
        ALL,
        "no provider serves",
    ),
    (guardrail("regex_block", {"patterns": ["zzz"]}, action="monitor"), "loses_guardrail", ALL, "words on requests"),
    (document("Workflow", "/#/west", guardrails=[{"ref": "wrods"}]), "newly_rejected", WEST, "does not exist"),
    (document("Workflow", "/", features={"budget": False}), "loses_budget", EAST, "the budget per month of /east"),
    (price(1), "repriced", ALL, "1000 times cheaper"),
    (price(20_000), "repriced", ALL, "20 times more expensive"),
    (document("RateLimit", "path:/west", requests_per_day=1), "newly_rejected", WEST - 1, "requests per day of /west"),
    (document("Budget", "path:/east@month", limit_usd=0.02), "newly_rejected", EAST, "over the budget"),
    (document("Budget", "path:/east/*@day", limit_usd=0.02), "newly_rejected", EAST, "per day of /east/ann"),
    (document("Budget", "key:west@week", limit_usd=0.01), "newly_rejected", WEST, "per week of the key"),
    (document("SessionCap", "path:/west", max_requests=9, require_session=True), "newly_rejected", WEST, "session id"),
]


@pytest.mark.parametrize(("mistake", "count", "requests", "text"), MISTAKES)
def test_a_mistake_is_harmful(hub: Node, mistake: Json, count: str, requests: int, text: str) -> None:
    planned = plan(hub, mistake)
    assert planned["harmful"] and planned["traffic"][count] == requests and text in json.dumps(planned), planned


def test_a_new_server_that_is_down_is_reported_but_harms_nobody(hub: Node) -> None:
    webhook, tools = document("Webhook", "alerts", url=DEAD, format="slack"), document("McpServer", "wiki", url=DEAD)
    planned = plan(hub, webhook, tools, provider(DEAD) | {"name": "new"})
    assert not planned["harmful"] and [problem["name"] for problem in planned["problems"]] == ["alerts", "wiki", "new"]


def test_an_unlisted_model_is_a_problem_even_if_no_request_would_reach_it(hub: Node) -> None:
    planned = plan(hub, alias("main/demo", "main/demmo"))
    assert planned["harmful"] and planned["traffic"]["affected"] == 0
    assert [problem["message"] for problem in planned["problems"]] == ["provider main does not list the model demmo"]


def test_a_limit_of_one_rejects_all_but_one_request_a_minute(hub: Node) -> None:
    [effect] = plan(hub, document("RateLimit", "path:/", requests_per_minute=1))["traffic"]["effects"]
    assert effect["estimated"] and effect["requests"] in (ALL - 1, ALL - 2)
    assert [(c["auth_key_name"], c["user_path"]) for c in effect["callers"]] == [
        ("east", "/east/ann"),
        ("west", "/west"),
    ]


def test_a_wrong_path_fails_the_probe_of_a_provider_with_configured_models(hub: Node) -> None:
    planned = plan(hub, provider(f"http://{hub.host}:9400/nowhere/v7", models=["demo"]))
    assert planned["traffic"]["newly_rejected"] == ALL and "404" in planned["problems"][0]["message"]


def test_a_prune_with_the_wrong_file_shows_what_it_removes(hub: Node) -> None:
    planned = plan(hub, alias("main/demo"), key_document("west", "/west"), owner="git", prune=True)
    assert [(entity["name"], entity["exact"]) for entity in planned["entities"]] == [("east", ["enabled"])]
    assert planned["traffic"]["newly_rejected"] == EAST


def test_ordinary_edits_are_not_harmful(hub: Node, trio: Cluster, detectors: Detectors) -> None:
    url = detectors.url
    for edit, affected in [
        (provider(f"http://{trio.nodes[1].host}:9400/v1"), ALL),
        (alias("main/demo", "demo/demo"), 0),
        (document("Alias", "chat", targets=[{"model": "main/demo", "weight": 2}, {"model": "demo/demo"}]), ALL // 3),
        (price(1500), ALL),
        (guardrail("sensitive_data", {}), 0),
        (guardrail("prompt_injection", {}), 0),
        (guardrail("webhook", {"url": f"{url}/hook"}), 0),
        (guardrail("presidio", {"url": url, "roles": ["user"]}), 0),
        (document("RateLimit", "path:/", requests_per_minute=ALL), 0),
        (document("Budget", "path:/east@month", limit_usd=10), 0),
    ]:
        planned = plan(hub, edit)
        assert (planned["harmful"], planned["traffic"]["affected"]) == (False, affected), planned


def test_no_plan_writes_anything(hub: Node) -> None:
    def state() -> list[Any]:
        return [
            rest(hub, "GET", "export").body,
            admin(hub, "GET", "node/status")["committed_seq"],
            admin(hub, "GET", "audit/log")["entries"],
        ]

    workflow = admin(hub, "POST", "workflows?wait=all", {"user_path": "/other"})["id"]
    override = admin(hub, "PUT", "model-overrides/demo/other?wait=all", {"enabled": True})["selector"]
    before = state()
    for method, path, body in [
        ("POST", "auth-keys", {"name": "new"}),
        ("PATCH", "auth-keys/east", {"description": "new"}),
        ("POST", "auth-keys/east/rotate", {}),
        ("POST", "auth-keys/east/deactivate", None),
        ("PUT", "providers/main", provider(DEAD)["spec"]),
        ("PUT", "models/main/demo", {}),
        ("PUT", "aliases/chat", alias("demo/demo")["spec"]),
        ("PUT", "budgets/path:/east@month", {"limit_usd": 1}),
        ("POST", "workflows", {}),
        ("POST", f"workflows/{workflow}/deactivate", None),
        *(("DELETE", path, None) for path in ("auth-keys/east", "providers/main", "aliases/chat", "guardrails/words")),
        *(("DELETE", path, None) for path in (f"workflows/{workflow}", f"model-overrides/{override}")),
    ]:
        planned = admin(hub, method, f"plan/{path}", body)
        assert len(planned["entities"]) == 1 and "sk_" not in json.dumps(planned), path
    for path in ("admin-tokens", "backups", "plan/apply", "nothing"):
        assert rest(hub, "POST", f"plan/{path}", {"name": "new", "role": "admin"}).status == 404
    for command in ("keys create --name new --budget 5", "keys revoke east", "providers delete main"):
        assert json.loads(hub.ctl(*command.split(), "--plan").stdout)["entities"]
    assert state() == before


def test_a_stored_secret_is_not_sent_to_a_proposed_host(hub: Node) -> None:
    response = rest(hub, "PUT", "plan/providers/main", {"type": "openai", "base_url": DEAD})
    assert response.status == 400 and b"not sent to another host" in response.body


def test_a_team_plans_only_its_own_writes_over_its_own_requests(hub: Node) -> None:
    token = admin(hub, "POST", "admin-tokens", {"name": "west", "role": "team", "user_path": "/west"})["value"]
    response = rest(hub, "PUT", "plan/rate-limits/path:/west", {"requests_per_day": 1}, token)
    assert response.json()["traffic"]["requests"] == WEST and b"east" not in response.body
    assert rest(hub, "DELETE", "plan/auth-keys/east", None, token).status == 404
    assert rest(hub, "DELETE", "plan/aliases/chat", None, token).status == 403
    assert rest(hub, "POST", "plan/apply", {"documents": [price(1)], "dry_run": True}, token).status == 403
    assert rest(hub, "PUT", "plan/rate-limits/path:/", {"requests_per_day": 1}, token).status == 403


def test_a_viewer_plans_only_a_dry_run_and_gets_no_probe(hub: Node) -> None:
    token = admin(hub, "POST", "admin-tokens", {"name": "viewer", "role": "viewer"})["value"]
    assert rest(hub, "POST", "plan/apply", {"documents": [provider(DEAD)]}, token).status == 403
    planned = rest(hub, "POST", "plan/apply", {"documents": [provider(DEAD)], "dry_run": True}, token).json()
    assert not planned["problems"] and "not probed" in planned["unknown"][0]


@pytest.mark.parametrize(
    ("command", "text"),
    [
        ("aliases set chat --models main/demmo", f"This affects {ALL} of {ALL} requests"),
        ("providers delete main", "is used by Alias chat"),
        ("guardrails delete words", f"{ALL} lose a guardrail"),
        ("keys delete west", "was last used at"),
        ("keys rotate west", f"{WEST} newly rejected"),
        ("keys rotate west --overlap 1h", "cannot be undone"),
    ],
)
def test_a_terminal_asks_once_before_harm(hub: Node, command: str, text: str) -> None:
    before = admin(hub, "GET", "node/status")["committed_seq"]
    code, seen = at_terminal(hub, *command.split())
    assert (code, seen.count(QUESTION)) == (1, 1) and text in seen, seen
    assert admin(hub, "GET", "node/status")["committed_seq"] == before


def test_a_terminal_does_not_ask_without_harm_or_before_a_key_is_disabled(hub: Node) -> None:
    for command in (
        "rotate idle",
        "update west --enabled false",
        "update west --enabled true",
        "update west --rpm 1 --yes",
        "update west --rpm 2 -o json",
        "update west --rpm none",
    ):
        code, seen = at_terminal(hub, "keys", *command.split())
        assert code == 0 and QUESTION not in seen, seen


def test_the_plan_of_a_file_does_not_enable_a_disabled_key(hub: Node) -> None:
    apply(hub, key_document("off", "/off", enabled=False))
    assert plan(hub, key_document("off", "/off", enabled=True))["entities"] == []


def test_a_confirmed_change_is_written_unless_somebody_was_faster(hub: Node) -> None:
    def after_another_edit() -> str:
        apply(hub, alias("main/demo", "demo/demo"))
        return "y"

    command = ("aliases", "set", "chat", "--models", "main/demmo")
    assert at_terminal(hub, *command, answer=after_another_edit)[0] == 6
    code, seen = at_terminal(hub, *command, answer=lambda: "y")
    assert code == 0 and "Undo: aurora-ctl undo " in seen
    assert plan(hub, alias("main/demo"))["traffic"]["newly_allowed"] == ALL
    apply(hub, alias("main/demo"))


def test_an_undo_is_planned_and_only_a_terminal_asks(hub: Node) -> None:
    hub.ctl("keys", "update", "west", "--deny-models", "chat")
    hub.ctl("undo")
    repair = admin(hub, "GET", "changes")["changes"][0]["id"]
    planned = json.loads(hub.ctl("undo", repair[:6], "--plan").stdout)
    assert (planned["undoes"], planned["traffic"]["newly_rejected"]) == (repair, WEST)
    code, seen = at_terminal(hub, "undo", repair)
    assert (code, seen.count(QUESTION)) == (1, 1) and f"{WEST} newly rejected" in seen, seen
    assert ctl(hub, "undo", repair, "--max-affected", "10").returncode == 10
    viewer = admin(hub, "POST", "admin-tokens", {"name": "onlooker", "role": "viewer"})["value"]
    assert rest(hub, "POST", f"plan/changes/{repair}/undo", token=viewer).status == 403
    assert admin(hub, "GET", "auth-keys/west")["denied_models"] == []

    script = hub.ctl("undo", repair)
    assert script.stderr == "" and admin(hub, "GET", "auth-keys/west")["denied_models"] == ["chat"]
    code, seen = at_terminal(hub, "undo", json.loads(script.stdout)["change"]["id"])
    assert code == 0 and QUESTION not in seen, seen


def test_enforcing_a_monitor_is_planned_from_its_findings(node: Node) -> None:
    def words(action: str) -> Json:
        return guardrail("regex_block", {"patterns": ["nightjar"]}, action=action)

    def personal(action: str) -> Json:
        return document("Guardrail", "personal", type="sensitive_data", config={"entities": ["email"]}, action=action)

    def counts(*documents: Json) -> list[int]:
        planned = plan(node, *documents)
        names = ("affected", "newly_rejected", "withheld", "redacted")
        return [*(planned["traffic"][name] for name in names), planned["harmful"]]

    apply(node, words("monitor"), personal("monitor"), key_document("app", "/app"))
    for text in ("hello", "nightjar", "nightjar", "nightjar for ann@corp.io", "I am ann@corp.io"):
        assert node.chat(secret_of("app"), text=text).status == 200
    await_logged(node, 5)
    assert counts(words("block")) == [3, 3, 0, 0, True]
    assert counts(words("withhold")) == [3, 0, 3, 0, True]
    assert counts(personal("redact")) == [2, 0, 0, 2, False]
    assert counts(words("block"), personal("block")) == [4, 4, 0, 0, True]
    apply(node, words("block"))
    assert counts(key_document("other", "/app")) == [0, 0, 0, 0, False]


def test_requests_that_a_spent_model_budget_sends_to_a_fallback_are_planned_there(node: Node) -> None:
    def closed(model: str) -> Json:
        name = model.split("/")[0]
        return document("ModelBudget", f"path:/east@{name}", models=[model], limit_usd=0)

    apply(node, provider(f"http://{node.host}:9400/v1"), price(1000), key_document("east", "/east"))
    apply(node, document("Pricing", "demo/demo", input_per_mtok=1000, output_per_mtok=1000))
    apply(node, alias("demo/demo", "main/demo"), closed("demo/demo"))
    until(lambda: node.provider("main")["discovered_models"], "the provider has listed its models")
    for _ in range(3):
        assert node.chat(secret_of("east"), "chat").status == 200
    await_logged(node, 3)

    planned = plan(node, closed("main/demo"))
    assert planned["harmful"] and planned["traffic"]["newly_rejected"] == 3, planned
    apply(node, closed("main/demo"))
    assert node.chat(secret_of("east"), "chat").status == 429


def test_a_script_is_stopped_only_by_max_affected(hub: Node) -> None:
    text = json.dumps(document("ModelOverride", "main/", user_paths=["/east"]))
    stopped = ctl(hub, "apply", "-f", "-", "--max-affected", "33", text=text)
    assert (stopped.returncode, stopped.stdout) == (10, "") and "33.4 % of recent requests" in stopped.stderr
    assert ctl(hub, "diff", "-f", "-", text=text).stdout == "ModelOverride main/: created\n"
    assert ctl(hub, "diff", "-f", "-", "--max-affected", "0", text=text).returncode == 10
    shown = ctl(hub, "diff", "-f", "-", "--plan", "-o", "json", text=text)
    assert (shown.returncode, json.loads(shown.stdout)["plan"]["traffic"]["affected"]) == (9, WEST)
    for wrong in ("101", "-1", "nan", "some"):
        assert ctl(hub, "apply", "-f", "-", f"--max-affected={wrong}", text=text).returncode == 2
    for flags in (["--max-affected", "34%"], []):
        done = ctl(hub, "apply", "-f", "-", *flags, text=text)
        assert done.returncode == 0 and bool(done.stderr) == bool(flags)
        admin(hub, "DELETE", "model-overrides/main%2F")


def test_what_is_down_is_unknown_and_stops_only_max_affected(hub: Node, trio: Cluster) -> None:
    trio.nodes[2].kill("controlplane")
    planned = plan(hub, alias("mian/demo"))
    assert planned["traffic"]["newly_rejected"] == ALL * 2 // 3 and "node n3" in planned["unknown"][0]
    hub.kill("dataplane")
    assert ctl(hub, "keys", "update", "west", "--rpm", "1", "--max-affected", "100").returncode == 7
    code, seen = at_terminal(hub, "keys", "update", "west", "--rpm", "1")
    assert code == 0 and "nothing was probed or replayed" in seen

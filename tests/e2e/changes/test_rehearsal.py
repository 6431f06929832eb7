"""`aurora-ctl rehearse`, and the same checks in plans. soak_rehearsal.py compares it with the loss of real nodes."""

from __future__ import annotations

import csv
import json
import time
from collections.abc import Iterator
from contextlib import ExitStack

import pytest
from policy.test_files import ctl
from support import usage_rows
from support.failover import ActivePassive
from support.node import Node, until
from support.plans import Json, apply, document, key_document, plan, rest
from support.rehearsal import Call, Company, alias, await_rehearsed, company, rehearse, send
from support.released import admin


def set_up(node: Node, firm: Company) -> None:
    firm.set_up(node)
    firm.add_keys(node, "1")
    calls = firm.calls("1")
    assert {send(node, call).status for call in calls} == {200}
    await_rehearsed(node, len(calls))


@pytest.fixture(scope="module")
def busy(shared: Node) -> Iterator[Node]:
    with company() as firm:
        set_up(shared, firm)
        yield shared


def findings_of(outage: Json) -> dict[tuple[str, str], dict[str, int]]:
    return {
        (finding["type"], finding["alias"]): {team["team"]: team["requests"] for team in finding["teams"]}
        for finding in outage["findings"]
    }


def test_the_rehearsal_of_a_provider_equals_its_real_outage(node: Node) -> None:
    with company() as firm:
        set_up(node, firm)
        usual_bill = firm.take_bill()
        calls_before = sum(vendor.seen() for vendor in firm.vendors.values())
        rehearsed = rehearse(node, "provider=main")
        assert sum(vendor.seen() for vendor in firm.vendors.values()) == calls_before

        (outage,) = rehearsed["outages"]
        assert findings_of(outage) == {
            ("context_window", "chat"): {"/research/agents": 12},
            ("not_allowed", "chat"): {"/legal": 10},
            ("no_target", "solo"): {"/search": 10},
            ("feature", "chat"): {"/search": 5},
            ("rerouted", "chat"): {"/research/agents": 28, "/search": 20},
        }
        assert all(finding["remedy"] for finding in outage["findings"] if finding["type"] != "rerouted")
        assert any("quota of spare/m" in text for text in outage["unknown"])

        firm.vendors["main"].down = True
        firm.add_keys(node, "2")
        failed = sum(send(node, call).status != 200 for call in firm.calls("2"))
        assert (outage["failed"], rehearsed["requests"]) == (failed, 100)
        assert rehearsed["cost_usd"] == pytest.approx(usual_bill, rel=0.01)
        assert outage["cost_usd"] == pytest.approx(firm.take_bill(), rel=0.01)
        # Each of the four conversations pays $5 instead of $0.50 for a million of its first tokens.
        assert outage["lost_cache_usd"] == pytest.approx((5000 + 4950 + 4900 + 4850) * 4.5 / 1e6, rel=0.01)
        assert outage["extra_cost_without_caches_usd"] > outage["extra_cost_usd"] > outage["lost_cache_usd"]


def test_the_remedies_remove_their_findings(node: Node) -> None:
    with company() as firm:
        set_up(node, firm)
        apply(
            node,
            alias("chat", "main/m", "spare/m", context_window_fallbacks=["third/m"]),
            alias("solo", "main/m", "third/m"),
            key_document("legal1", "/legal", allowed_providers=["main", "spare"]),
        )
        (outage,) = rehearse(node, "provider=main")["outages"]
        assert [(each["type"], each["requests"]) for each in outage["findings"] if each["remedy"]] == [("feature", 5)]

        apply(node, alias("chat", "main/m", "third/m"), key_document("legal1", "/legal"))
        assert ctl(node, "rehearse", "--provider", "main", "--max-affected", "0").returncode == 0
        assert rehearse(node, "provider=main,third")["outages"][0]["failed"] == 85

        apply(node, *firm.vendors["main"].documents("main", resilience={"max_retries": -1}))
        (outage,) = rehearse(node, "provider=main")["outages"]
        assert {each["type"] for each in outage["findings"] if each["remedy"]} == {"no_retry"}


def test_requests_that_a_provider_has_failed_count_against_it(node: Node) -> None:
    with company() as firm:
        firm.set_up(node)
        firm.add_keys(node, "1")
        firm.vendors["main"].down = True
        assert send(node, Call("search1", "solo", ["hello"])).status == 503
        await_rehearsed(node, 1)
        assert ctl(node, "rehearse", "--provider", "main", "--max-affected", "2").returncode == 10

        apply(node, key_document("search1", "/search", enabled=False))
        assert ctl(node, "rehearse", "--provider", "main", "--max-affected", "2").returncode == 7


def test_a_remedy_names_the_rule_or_the_workflow_that_decides(node: Node) -> None:
    with company() as firm:
        set_up(node, firm)
        rule = {"user_path": "/research", "targets": [{"model": "main/m"}]}
        workflow = document("Workflow", "/#/search", features={"fallback": False})
        apply(node, alias("chat", "main/m", "third/m", rules=[rule]), workflow)
        findings = rehearse(node, "provider=main")["outages"][0]["findings"]
        remedies = {each["type"]: each["remedy"] for each in findings if each["alias"] == "chat"}
        assert remedies["no_target"].endswith("to rule 1 (user path /research) of the alias chat")
        assert "features.fallback" in remedies["no_retry"]


def test_what_the_catalog_cannot_tell_fails_no_request(node: Node) -> None:
    """A batch of embeddings exceeds the window of each input, and the catalog often omits documents."""
    models = [
        document("Model", f"{provider}/{name}", provider=provider, id=name, upstream_id="demo", **facts)
        for provider in ("demo", "other")
        for name, facts in (("vectors", {"context_window": 100}), ("eyes", {"modalities": ["text", "image"]}))
    ]
    other = document("Provider", "other", type="openai", base_url=f"http://{node.host}:9400/v1", models=["demo"])
    apply(node, other, *models, alias("v", "demo/vectors", "other/vectors"), alias("e", "demo/eyes", "other/eyes"))
    headers = {"authorization": f"Bearer {node.create_key()[1]}"}
    pdf = {"type": "file", "file": {"filename": "a.pdf", "file_data": "data:application/pdf;base64,JVBERi0="}}
    for path, body in (
        ("embeddings", {"model": "v", "input": ["some words to embed"] * 200}),
        ("chat/completions", {"model": "e", "messages": [{"role": "user", "content": [pdf]}]}),
    ):
        assert node.request(node.proxy, "POST", f"/v1/{path}", body, headers).status == 200
    until(lambda: rehearse(node, "provider=demo")["outages"][0]["rerouted"] == 2, "both are rerouted", 30)
    assert any("whether other/eyes takes" in text for text in rehearse(node, "provider=demo")["outages"][0]["unknown"])


def test_each_single_failure_is_listed_with_the_worst_first(busy: Node) -> None:
    outages = [(outage["kind"], outage["name"], outage["failed"]) for outage in rehearse(busy)["outages"]]
    assert outages[:3] == [("node", "local", 100), ("provider", "main", 37), ("provider", "spare", 0)]

    shown = ctl(busy, "-o", "table", "rehearse").stdout
    for line in (
        "Without provider main, 37 requests fail (37 %) and 48 go to another target.",
        "about 12 for chat fail: they exceed the context window of spare/m (8000 tokens)",
        "remedy: add a target at another provider to the alias solo",
        "keys: legal1 in /legal (10)",
        "remedy: grow to a cluster",
        "Unknown: the quota of spare/m",
    ):
        assert line in shown, shown


def test_max_affected_makes_it_a_check(busy: Node) -> None:
    assert ctl(busy, "rehearse", "--provider", "main", "--max-affected", "37").returncode == 0
    assert ctl(busy, "rehearse", "--only", "provider", "--max-affected", "40%").returncode == 0
    failed = ctl(busy, "-o", "json", "rehearse", "--only", "provider", "--max-affected", "36")
    assert failed.returncode == 10 and "without provider main, 37 % of the requests fail" in failed.stderr
    assert json.loads(failed.stdout)["outages"][0]["name"] == "main"


def send_mostly_failing(node: Node, firm: Company) -> None:
    """One request needs the provider main, and three fail without any outage."""
    firm.set_up(node)
    firm.add_keys(node, "1")
    assert send(node, Call("search1", "solo", ["hello"])).status == 200
    assert [send(node, Call("search1", "no-such-model", ["hello"])).status for _ in range(3)] == [404] * 3
    await_rehearsed(node, 4)


def test_requests_that_fail_anyway_do_not_lower_the_share(node: Node) -> None:
    with company() as firm:
        send_mostly_failing(node, firm)
        checked = ctl(node, "-o", "table", "rehearse", "--provider", "main", "--max-affected", "30")
        assert "of which 3 fail anyway" in checked.stdout and "1 requests fail (100 %)" in checked.stdout
        assert checked.returncode == 10 and "100 % of the requests fail" in checked.stderr


def test_without_requests_it_says_that_it_does_not_know(node: Node) -> None:
    unchecked = ctl(node, "-o", "table", "rehearse", "--provider", "demo", "--max-affected", "5")
    assert unchecked.returncode == 7 and "no requests in the last day" in unchecked.stderr
    assert "Without provider demo, it is unknown how many requests fail." in unchecked.stdout

    alone = ctl(node, "-o", "table", "rehearse", "--node", "local", "--max-affected", "5")
    assert "Without node local, all requests fail." in alone.stdout
    assert alone.returncode == 10 and "100 % of the requests fail" in alone.stderr

    rows = csv.DictReader(ctl(node, "-o", "csv", "rehearse").stdout.splitlines())
    shares = {row["failure"]: row["share"] for row in rows}
    assert (shares["node local"], shares["provider demo"]) == ("100 %", "unknown")


@pytest.mark.parametrize(
    ("query", "status", "text"),
    [
        ("provider=mian", 404, "main, spare, third"),
        ("node=n7", 404, "want one of local"),
        ("zone=a", 404, "no node has set cluster.zone"),
        ("only=rack", 400, "want provider, node, zone or region"),
        ("only=node&provider=main", 400, "cannot be combined"),
        ("provider=,", 400, "separated by commas"),
    ],
)
def test_a_wrong_name_is_rejected_with_the_right_ones(busy: Node, query: str, status: int, text: str) -> None:
    response = rest(busy, "GET", f"rehearsal?{query}")
    assert response.status == status and text in response.body.decode(), response.body


def test_a_viewer_may_rehearse_and_a_team_may_not(busy: Node) -> None:
    viewer = admin(busy, "POST", "admin-tokens", {"name": "viewer", "role": "viewer"})["value"]
    team = admin(busy, "POST", "admin-tokens", {"name": "legal", "role": "team", "user_path": "/legal"})["value"]
    assert [rest(busy, "GET", "rehearsal", token=token).status for token in (viewer, team)] == [200, 403]


def test_a_plan_counts_the_requests_that_a_new_target_cannot_take(busy: Node) -> None:
    def reasons_of(planned: Json) -> dict[str, int]:
        effects = planned["traffic"]["effects"]
        return {each["reason"]: each["requests"] for each in effects if each["type"] == "newly_rejected"}

    # Images pass over the first target, and long prompts do not.
    planned = plan(busy, alias("chat", "spare/m", "main/m"))
    assert planned["harmful"] and planned["traffic"]["newly_rejected"] == 12
    assert reasons_of(planned) == {"they exceed the context window of spare/m (8000 tokens)": 12}
    assert reasons_of(plan(busy, alias("chat", "spare/m")))["spare/m takes no images"] == 5

    covered = plan(busy, alias("chat", "spare/m", context_window_fallbacks=["main/m"]))
    assert [each["reason"] for each in covered["traffic"]["effects"] if "window" in each["reason"]] == []
    assert not plan(busy, alias("chat", "third/m", "main/m"))["harmful"]


def write_past_hour(node: Node, hours_ago: int, requests: int, seconds: int) -> int:
    """The requests are spread evenly over the hour's first seconds. Returns its start."""
    start = (int(time.time()) // 3600 - hours_ago) * 3600
    like = usage_rows.Row(
        0, "past", "/past", "main", "past", 200, "success", 1000, 100, 10, 1, endpoint="chat_completions"
    )
    rows = (like._replace(id=(start + 1) * 10**6 + i * seconds * 10**6 // requests) for i in range(requests))
    usage_rows.write(f"{node.state}/traffic.db", "local", rows)
    return start


def test_the_busiest_hour_is_replayed_by_the_second(node: Node) -> None:
    with company() as firm:
        firm.set_up(node)
        quota = document("Capacity", "third", models=["third/*"], requests_per_minute=120, utilization=1)
        apply(node, key_document("past", "/past"), alias("main/past", "main/m", "third/m"), quota)
        write_past_hour(node, 2, 150, 3000)
        start = write_past_hour(node, 5, 200, 20)
        write_past_hour(node, 26, 900, 20)
        await_rehearsed(node, 200)

        rehearsed = rehearse(node, "provider=main")
        assert rehearsed["since"] == time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(start))
        # The quota serves two a second for 20 s, and for the 10 s that a request may wait.
        (finding, _) = rehearsed["outages"][0]["findings"]
        assert (finding["type"], rehearsed["requests"]) == ("quota", 200)
        assert finding["requests"] == pytest.approx(200 - 60, abs=4)
        assert "Capacity third (120 requests a minute)" in finding["reason"]


def test_a_plan_counts_the_requests_that_exceed_a_quota(busy: Node) -> None:
    quota = document("Capacity", "third", models=["third/*"], requests_per_minute=1)
    planned = plan(busy, alias("solo", "third/m"), quota)
    (effect,) = (each for each in planned["traffic"]["effects"] if each["type"] == "newly_rejected")
    assert planned["harmful"] and "Capacity third" in effect["reason"] and 5 <= effect["requests"] <= 10


class Placed(ActivePassive):  # type: ignore[misc]
    """n1 and n2 are in the region eu, and n3 is in us."""

    def build(self, name: str, host: str, **env: str) -> Node:
        place = {"n1": ("eu", "a", "100"), "n2": ("eu", "b", "80"), "n3": ("us", "a", "90")}[name]
        settings = dict(zip(("CLUSTER_REGION", "CLUSTER_ZONE", "CLUSTER_PRIORITY"), place, strict=True))
        return super().build(name, host, **settings, **env)

    def lead_by(self, node_id: str) -> None:
        self.await_successors()
        if self.id(self.leader()) != node_id:
            self.leader().ctl("failover", "to", node_id)
        until(lambda: self.settled() is self.node(node_id), f"{node_id} leads", 30)


def test_a_standby_without_a_provider_is_found() -> None:
    with company() as firm, ExitStack() as stack:
        cluster = Placed()
        stack.callback(cluster.stop)
        first = cluster.nodes[0]
        first.toml = firm.vendors["third"].toml("own")
        cluster.start().lead_by("n1")
        firm.set_up(first, spare={"only_in_regions": ["eu"]})
        firm.add_keys(first, "1")
        for name in ("own/m", "spare/m", "spare/m", "chat", "chat", "chat", "chat"):
            assert send(first, Call("search1", name, ["hello"])).status == 200
        until(lambda: rehearse(first, "provider=main")["outages"][0]["rerouted"] == 4, "all are in the log", 60)
        requests = rehearse(first)["requests"]  # The rig has listed the models too.

        for asked in cluster.nodes:
            outages = {f"{outage['kind']} {outage['name']}": outage for outage in rehearse(asked)["outages"]}
            failed = {name: outage["failed"] for name, outage in outages.items() if outage["failed"]}
            assert failed == {"region eu": requests, "node n1": 3, "provider spare": 2, "provider own": 1}
            assert outages["node n1"]["nodes"]["summary"].startswith("n3 serves after about 1.")
            assert outages["node n2"]["nodes"]["summary"] == "n1 serves without a pause"
            assert "CLUSTER_WITHOUT_QUORUM=serve" in outages["region eu"]["nodes"]["remedy"]
        assert rehearse(first, "zone=a")["outages"][0]["nodes"]["lost"] == 2

        cluster.nodes[1].kill("dataplane")
        cluster.nodes[1].kill("controlplane")
        until(lambda: cluster.status(first)["healthy_count"] == 2, "n2 is missed", 60)
        until(lambda: rehearse(first, "node=n3")["outages"][0]["nodes"]["serving"] == 0, "no majority remains", 60)

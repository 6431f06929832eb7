"""For each fault that a status can name, the Overview, the Cluster page and `aurora-ctl status` show the same.

Real nodes are made to have the faults of PROVOKED. For those of GIVEN, the real CLI and the real pages get a response
with that fault; verdicts_test.cc checks that the server puts every fault into both responses in this way.
"""

import base64
import json
import signal
import tempfile
from pathlib import Path

import pytest
from support.billed_cluster import admin
from support.browser import why_none
from support.budgets import set_price
from support.clock import shifted_clock
from support.elastic import elastic
from support.failover import ActivePassive
from support.node import until
from support.verdicts import (
    ROOT,
    SOURCE,
    STATUS_FAULTS,
    TRAFFIC_FAULTS,
    given_status,
    run_status,
    shown_by_cli,
    shown_by_page,
)

from dashboard.test_dashboard import confirm, look, quiet, row, sign_in

pytestmark = pytest.mark.skipif(bool(why_none()), reason=why_none())

PROVOKED = {
    "a data plane": ("data_plane_frozen", "data_plane_down"),
    "a drain": ("node_drained",),
    "a stopped voter": ("voter_missing",),
    "two killed voters": ("nobody_served", "no_leader", "node_failed"),
    "a cordon": ("node_cordoned",),
    "a switch": ("region_traffic",),
    "wrong settings": ("clock_skew", "encryption_key_differs", "mixed_failover_mode", "data_plane_missing"),
    "a wrong model": ("policy_warning",),
}
GIVEN = {
    "stand_in": "n2 serves as a stand-in, because this node knows no leader",
    "no_failover": "no automatic failover with two nodes: add a third or a witness",
    "election_disk": "voter n2: election.db is slow; repair its disk",
    "node_suspect": "n3 is suspect: it does not respond to gossip probes",
    "node_unreachable": "n3 runs at 192.0.2.3:7946 and is heard, but cannot be reached",
    "node_problem": "n3: policy store: <b>disk</b> full",
    "not_joined": "waiting for 2 more nodes",
    "connection_failed": "cannot connect to n2 at 192.0.2.2:7947",
    "no_hub": "this leaf is connected to no hub",
    "policy_lost": "no member has the cluster's policy, because all have joined with empty disks",
    "two_clusters": "there are two clusters: run `aurora-ctl cluster invite` here",
    "cloned_disk": "n1 and n4 have the same node uid",
    "certificate_invalid": "the cluster certificate of n2 has expired",
    "wrong_address": "the other nodes do not reach n1 at 192.0.2.1",
    "gossip_keys_differ": "gossip keys differ: n2 lacks gossip key 1a2b",
    "provider_unreachable": "node n2 cannot reach provider openai (dns: no such name), but n1 can",
    "provider_differs": "node n3 lacks provider azure, which the settings of n1 define",
    "node_warning": "n2 cannot write to the bucket",
    "leaf_failed": "the leaf n8 has failed",
    "leaves_lost": "unreachable, and may still accept revoked keys: n7",
    "hubs_overloaded": "the cluster has 900 leaves, but its hubs can take 512",
    "other_cluster": "another cluster runs on m1, and clusters never merge",
    "address_unusable": "the seed old.example does not resolve",
    "single_point_of_failure": "losing zone a would stop the cluster",
    "open_to_join": "any host that reaches port 7947 can join this cluster",
    "requests_failing": "Alias chat: requests fail (40 % of all) with 404 model_not_found.",
    "store_unavailable": "policy store: disk full",
    "data_plane_draining": "data plane is draining",
    "settings_not_applied": "n2 has another settings file",
    "export_behind": "the export of records is 90 s behind",
    "budget_spent": "Budget path:/eng@month: it is used up",
    "model_retiring": "model openai/o1 retires on 2026-10-23, in 5 days",
    "settings_warning": "the master key is easy to guess",
    "catalog_old": "the model catalog is 61 days old",
}


def test_every_fault_has_a_case_and_a_row_in_the_manual():
    assert len(STATUS_FAULTS | TRAFFIC_FAULTS) == SOURCE.count("Info{Code::")
    assert sorted([*GIVEN, *(code for codes in PROVOKED.values() for code in codes)]) == sorted(STATUS_FAULTS)
    manual = (ROOT / "docs/reference/verdicts.md").read_text()
    assert [code for code in STATUS_FAULTS | TRAFFIC_FAULTS if f"`{code}`" not in manual] == []


def open_dashboard(browser, node, page="cluster"):
    sign_in(browser, f"http://{node.host}:7949", node.token, page)


def assert_agreement(browser, address, codes, verdict):
    """Ends on the Cluster page, and returns the faults of the CLI. A fault's text may change while it is compared."""
    seen = {}

    def cli_names_them():
        seen["run"] = run_status(address, "json")
        seen["cli"] = shown_by_cli(json.loads(seen["run"].stdout))
        return seen["cli"][0] == verdict and set(codes) <= {fault[0] for fault in seen["cli"][1]}

    def page_agrees():
        browser.click("text=Refresh now")
        is_named = cli_names_them()
        seen["page"] = shown_by_page(browser)
        (title, faults), (expected_title, expected) = seen["page"], seen["cli"]
        return is_named and (title, faults[:1], sorted(faults)) == (expected_title, expected[:1], sorted(expected))

    until(cli_names_them, lambda: seen["cli"], 90)
    needs_attention = any(STATUS_FAULTS[code]["severity"] != "info" for code in codes)
    for page in ("Overview", "Cluster"):
        browser.click(f"nav >> text={page} >> nth=0")
        browser.see(f"h1:text-is('{page}')")
        until(page_agrees, lambda: f"{seen['page']} is not {seen['cli']}", 60)
        assert not (needs_attention and "All clear" in browser.text("main"))
    assert seen["run"].returncode == (0 if verdict == "Healthy" else 7)

    table = run_status(address, "table")
    assert ["verdict", verdict] in [line.split(None, 1) for line in table.stdout.splitlines()]
    for code in codes:
        assert "{title}: {advice}".format(**STATUS_FAULTS[code]) in table.stdout
    return seen["cli"][1]


def agree(browser, node, codes, verdict):
    return assert_agreement(browser, f"unix://{node.socket}", codes, verdict)


def actions_of(browser, node):
    """The buttons of a node's panel, each with whether it is enabled."""
    browser.click(f"{row(node)} button.link")
    browser.see("dialog.drawer")
    buttons = "[...document.querySelectorAll('dialog [data-action]')].map((b) => [b.dataset.action, !b.disabled])"
    found = dict(browser.evaluate(buttons))
    browser.press("Escape")
    browser.gone("dialog")
    return found


def act_on(browser, node, action, result):
    confirm(browser, node, action)
    browser.see(f"dialog [role=status]:has-text('{result}')")
    browser.click("dialog button.primary")
    browser.see("dialog.drawer")
    browser.press("Escape")
    browser.gone("dialog")


def test_the_faults_of_voters(browser):
    cluster = ActivePassive()
    try:
        leader = cluster.start().leader()
        first, second = (node for node in cluster.nodes if node is not leader)
        assert leader.chat(cluster.key).status == 200
        cluster.await_successors()
        open_dashboard(browser, first)
        browser.see(row("n3"))
        assert actions_of(browser, cluster.id(leader)) == {"make_leader": False, "drain": True}

        first.ctl("nodes", "drain", "--self")
        agree(browser, first, PROVOKED["a drain"], "Degraded")
        assert "was drained already" in first.ctl("nodes", "drain", "--self").stderr
        act_on(browser, cluster.id(first), "Undrain", "may lead again")

        frozen, down = PROVOKED["a data plane"]
        second.children["dataplane"].send_signal(signal.SIGSTOP)
        agree(browser, first, [frozen], "Degraded")
        second.kill("dataplane")
        agree(browser, first, [down], "Degraded")
        browser.see(f"{row(cluster.id(second))} .badge:has-text('Data plane down')")
        browser.see(".tile:has-text('Nodes healthy'):has-text('2 / 3')")
        assert cluster.status(first)["state"] == "degraded"
        look(browser, "verdict-data-plane")

        second.kill("controlplane", signal.SIGTERM)
        agree(browser, first, PROVOKED["a stopped voter"], "Degraded")

        for name in ("controlplane", "dataplane"):
            leader.kill(name)
        faults = agree(browser, first, PROVOKED["two killed voters"], "Nobody is served")
        assert faults[0][0] == "nobody_served" and cluster.status(first)["reasons"][0] == faults[0][2]
        assert first.chat(cluster.key).status == 503
        browser.see("[data-action=recover]:enabled")
        browser.see("[data-action=switch_over]:disabled")
        assert actions_of(browser, cluster.id(leader)) == {"remove": True}
        browser.click("nav >> text=Overview")
        browser.see("[data-fault]:first-child:has-text('Nobody is served')")
        look(browser, "verdict-nobody-served")
        quiet(browser)
    finally:
        cluster.stop()


def test_the_faults_and_actions_of_a_cluster_in_which_all_nodes_serve(browser, members, tmp_path):
    with elastic(names=["eu1"], CLUSTER_REGION="eu", CLUSTER_PRIMARY_REGION="eu") as cluster:
        hub, far = cluster.nodes[0], cluster.join("us1", CLUSTER_REGION="us")
        until(lambda: not cluster.status(hub)["faults"], lambda: cluster.status(hub), 90)
        assert hub.chat(hub.create_key()[1]).status == 200
        open_dashboard(browser, hub)
        browser.see(f"{row('us1')} .badge:has-text('Healthy')")
        offered = actions_of(browser, "us1")
        assert offered["cordon"] and "drain" not in offered

        browser.click(f"{row('us1')} button.link")
        browser.click("[data-action=cordon]")
        browser.fill("dialog .field input", "us1")
        browser.press("Enter")
        browser.see("dialog [role=alert]:has-text('no other node of its region')")
        browser.click("text=Any region")
        browser.click("dialog button[type=submit]")
        browser.see("dialog [role=status]:has-text('us1 takes no traffic')")
        assert far.get_status(far.proxy) == 503
        open_dashboard(browser, hub)
        agree(browser, hub, PROVOKED["a cordon"], "Healthy")
        browser.see(f"{row('us1')} .chip:has-text('Cordoned')")
        assert actions_of(browser, "eu1") == {"make_leader": False, "cordon": False}
        undrained = hub.ctl("nodes", "undrain", "us1", check=False)
        assert undrained.returncode == 6 and "cordoned, not drained" in undrained.stderr
        act_on(browser, "us1", "Uncordon", "us1 takes traffic again")
        assert admin(hub, "POST", "cluster/nodes/us1/uncordon", {})["result"]["code"] == "unchanged"
        assert "keeps taking traffic" in hub.ctl("nodes", "drain", "us1").stderr
        hub.ctl("nodes", "undrain", "us1")

        until(lambda: not cluster.status(hub)["warnings"], lambda: cluster.status(hub), 90)
        browser.click("[data-action=switch_region]")
        browser.fill("dialog input", "us")
        browser.click("dialog button[type=submit]")
        browser.see("dialog [role=status]:has-text('us is the primary region')")
        browser.click("dialog button.primary")
        agree(browser, hub, PROVOKED["a switch"], "Healthy")

        browser.click("text=Contact a node…")
        browser.fill("dialog input", far.host)
        browser.press("Enter")
        browser.see("dialog >> text=us1 has responded there")
        browser.click("dialog button.primary")

        old = admin(hub, "GET", "cluster/members-keys")["keys"][0]["id"]
        browser.goto(f"http://{hub.host}:7949/admin/dashboard/joining")
        browser.click(f"[data-members-key='{old}'] button")
        browser.fill("dialog input", "revoke")
        browser.press("Enter")
        browser.click("dialog [role=status] + * button")
        browser.see(f"[data-members-key='{old}'] .badge:has-text('Revoked')")

        wrong = {"CLUSTER_FAILOVER_MODE": "single_node", "AURORA_ENCRYPTION_KEY": base64.b64encode(b"x" * 32).decode()}
        members("odd", [hub.host], **wrong, **shifted_clock(tmp_path, 120)).start()
        agree(browser, hub, PROVOKED["wrong settings"], "Degraded")
        quiet(browser)


def test_a_node_without_a_cluster_has_a_verdict_too(browser, node):
    set_price(node, 1)
    assert node.chat(node.create_key()[1]).status == 200
    key = admin(node, "POST", "auth-keys", {"name": "nightly", "allowed_providers": ["absent"]})
    open_dashboard(browser, node)
    faults = agree(browser, node, PROVOKED["a wrong model"], "Healthy")
    assert any(f"AuthKey {key['id']} (nightly): " in reason for _, _, reason, _ in faults)

    browser.click("nav >> text=Overview")
    browser.see("[data-verdict=all_clear]")
    browser.send(fulfil={"url": "**/attention", "status": 503, "json": {"error": {"message": "overloaded"}}})
    browser.click("text=Refresh now")
    browser.see(".attention:has-text('Not checked'):not(:has-text('All clear'))")
    browser.send(unfulfil="**/attention")

    node.kill("dataplane")
    agree(browser, node, ["data_plane_down"], "Nobody is served")
    browser.click("nav >> text=Overview")
    unchecked = "[data-fault=not_checked]:has-text('budgets')"
    until(lambda: browser.click("text=Refresh now") or browser.call("isVisible", unchecked), browser.text)
    quiet(browser, "503")


@pytest.mark.parametrize("listed", ["reasons", "warnings", "nowhere"])
def test_the_given_faults(browser, shared, listed):
    table = sorted(STATUS_FAULTS.values(), key=lambda one: ["critical", "warning", "info"].index(one["severity"]))
    chosen = [one for one in table if one["code"] in GIVEN and one["listed"] == listed]
    faults = [
        {name: one[name] for name in ("code", "severity", "title", "advice")} | {"reason": GIVEN[one["code"]]}
        for one in chosen
    ]
    title, severity = ("Degraded", "warning") if listed == "reasons" else ("Healthy", "ok")
    status = {"verdict": {"code": title.lower(), "severity": severity, "title": title}, "faults": faults}

    open_dashboard(browser, shared)
    browser.send(fulfil={"url": "**/node/status?*", "json": admin(shared, "GET", "node/status") | status})
    browser.send(fulfil={"url": "**/attention", "json": status})
    with tempfile.TemporaryDirectory() as folder, given_status(Path(folder)) as given:
        given.give(status | ({} if listed == "nowhere" else {listed: [fault["reason"] for fault in faults]}))
        assert_agreement(browser, given.address, [fault["code"] for fault in faults], title)

"""What only the command line could do before: files, sync, joining, gossip keys, voters, and one node of several."""

from __future__ import annotations

import base64
import json
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from support.browser import Balancer, Browser, balancer_of, why_none
from support.cluster import Cluster
from support.member import Member
from support.node import free_address, until

from dashboard.test_dashboard import LOOKS, look, quiet, sign_in

pytestmark = pytest.mark.skipif(bool(why_none()), reason=why_none())


@pytest.fixture(scope="module")
def sealed() -> Iterator[Cluster]:
    """Three nodes whose gossip is encrypted."""
    key = base64.b64encode(bytes(range(32))).decode()
    cluster = Cluster(CLUSTER_GOSSIP_KEYS=key)
    try:
        yield cluster.start()
    finally:
        cluster.stop()


@pytest.fixture(scope="module")
def entry(sealed: Cluster) -> Iterator[Balancer]:
    balancer = balancer_of(sealed.nodes)
    yield balancer
    balancer.stop()


def confirm(browser: Browser, word: str) -> None:
    browser.fill("dialog input:not([type=checkbox])", word)
    browser.click("dialog button[type=submit]")


def saved(browser: Browser) -> None:
    """The page's link makes the browser save a file."""
    # The click is repeated, because a download that begins before waitForEvent has arrived is not reported to it.
    timer = browser.evaluate("setInterval(() => document.querySelector('a[download]').click(), 500)")
    browser.call("waitForEvent", "download", {"timeout": 10000})
    browser.evaluate(f"clearInterval({timer})")


def test_the_policy_is_taken_as_a_file_changed_and_applied(
    browser: Browser, balanced: Balancer, trio: Cluster, tmp_path: Path
) -> None:
    alias = {"kind": "Alias", "name": "filed", "spec": {"targets": [{"model": "demo/demo", "weight": 2}]}}
    assert trio.rest(trio.nodes[0], "POST", "apply?wait=all", {"documents": [alias]}).status == 200
    sign_in(browser, balanced.url, trio.nodes[0].token, "files")
    browser.select("select[aria-label=Kind]", "Alias")
    text = browser.evaluate("fetch(document.querySelector('a[download]').href).then(answer => answer.text())")
    assert text.startswith("kind: Alias\nname: filed\n") and "weight: 2" in text
    saved(browser)
    file = tmp_path / "policy.yaml"
    file.write_bytes(text.replace("weight: 2", "weight: 3").replace("\n", "\r\n").encode("utf-16"))
    browser.call("setInputFiles", "input[type=file]", str(file))
    browser.click("text=Compare")
    browser.see("li:has-text('Alias filed') >> text=targets[0].weight")
    look(browser, "files")
    browser.click("main button.primary:has-text('Apply')")
    browser.see("text=Enforced on 3 of 3 nodes")
    stored = [json.loads(node.ctl("aliases", "get", "filed").stdout)["targets"][0]["weight"] for node in trio.nodes]
    assert stored == [3, 3, 3]
    browser.fill("main textarea", "kind: Alias\nname: filed\nspec:\n  targets: 5\n")
    browser.click("text=Compare")
    browser.see("[role=alert] >> text=/line 4: Alias filed: spec.targets/")
    browser.fill(
        "main textarea",
        "model_list:\n- model_name: moved\n  litellm_params: {model: openai/m, api_key: sk-m, tpm: 1}\n",
    )
    browser.click("text=Convert this LiteLLM configuration")
    browser.see("text=Line 3: model_list[0].litellm_params.tpm")
    look(browser, "converted")
    browser.click("text=Compare")
    browser.see("li:has-text('Alias moved') >> text=created")
    file.write_bytes("name: Zürich\n".encode("cp1252"))
    browser.call("setInputFiles", "input[type=file]", str(file))
    browser.see("text=/is not UTF-8/")
    quiet(browser, "400")


def test_the_nodes_are_compared(browser: Browser, balanced: Balancer, trio: Cluster) -> None:
    sign_in(browser, balanced.url, trio.nodes[0].token, "sync")
    browser.see("[data-sync=n2]:has-text('From n3')")
    browser.click("main >> text='Compare'")
    browser.see("text=All nodes have the same policy", 20)
    look(browser, "sync")
    quiet(browser)


def test_a_gossip_key_lives_and_ends(browser: Browser, entry: Balancer, sealed: Cluster) -> None:
    provider = {"type": "openai", "base_url": "http://127.0.0.1:1/v1", "credentials": [{"api_key": "sk-sealed"}]}
    assert sealed.rest(sealed.nodes[0], "PUT", "providers/sealed?wait=all", provider).status == 201
    sign_in(browser, entry.url, sealed.nodes[0].token, "joining")
    browser.see("[data-gossip-key]")
    old = browser.evaluate("document.querySelector('[data-gossip-key]').dataset.gossipKey")
    browser.click("text=Install a key…")
    look(browser, "gossip-key")
    browser.click("dialog button[type=submit]")
    browser.see("dialog >> text=/Every member accepts/")
    new = browser.text("dialog strong.mono")
    browser.click("dialog button.primary")

    def everywhere() -> bool:
        browser.call("reload")
        browser.see(f"[data-gossip-key='{new}']")
        return browser.count(f"[data-gossip-key='{new}'] .tone-warn") == 0

    until(everywhere, "no member lacks the new key", 30)
    look(browser, "joining")
    browser.click(f"[aria-label='Use {new}']")
    confirm(browser, new)
    browser.see("text=Gossip is now encrypted with it")
    browser.click("dialog button.primary")
    browser.see(f"[data-gossip-key='{new}'] >> text=Primary")
    browser.click(f"[aria-label='Remove {old}']")
    confirm(browser, old)
    browser.see("text=No member accepts it any more")
    browser.click("dialog button.primary")
    browser.gone(f"[data-gossip-key='{old}']")
    assert sealed.status(sealed.nodes[1])["healthy_count"] == 3
    browser.click("button:has-text('Re-encrypt')")
    browser.see("text=The keys of 1 provider are encrypted with the current key")
    quiet(browser)


def test_backups_events_requests_and_settings_are_those_of_a_chosen_node_or_of_all(
    browser: Browser, entry: Balancer, sealed: Cluster
) -> None:
    sign_in(browser, entry.url, sealed.nodes[0].token, "backups")
    browser.see("text=No backup yet")
    browser.select("select[aria-label='Node that stores the new backup']", "n2")
    browser.click("text=Back up now")
    browser.see("li[data-backup] >> text=On n2")
    browser.click("li[data-backup] >> text=Check")
    browser.see("li[data-backup] >> text=Intact")
    stored_on = [backup["node_id"] for backup in sealed.rest(sealed.nodes[0], "GET", "backups").json()["backups"]]
    count = [stored_on.count(node.extra_env["CLUSTER_NODE_ID"]) for node in sealed.nodes]
    assert count == [0, 1, 0]
    browser.goto(f"{entry.url}/admin/dashboard/settings/routing?node=n3")
    browser.see("tr[data-key='cluster.node_id'] >> text='n3'")
    browser.goto(f"{entry.url}/admin/dashboard/settings/others")
    browser.evaluate("const make = URL.createObjectURL; URL.createObjectURL = (blob) => make(window.collected = blob)")
    browser.click("text=Collect")
    browser.see("text=Save the file")
    saved(browser)
    said = json.loads(browser.evaluate("window.collected.text()"))
    assert [said[name]["node/status"]["node_id"] for name in ("n1", "n2", "n3")] == ["n1", "n2", "n3"]
    assert sealed.nodes[0].token not in json.dumps(said)
    browser.goto(f"{entry.url}/admin/dashboard/events")
    browser.see("li:has-text('backup'):has-text('n2')")
    secret = json.loads(sealed.nodes[0].ctl("keys", "create", "--name", "everywhere", "--wait", "all").stdout)["value"]
    streams = [node.open_stream(secret) for node in sealed.nodes]
    try:
        browser.goto(f"{entry.url}/admin/dashboard/running")
        for name in ("n1", "n2", "n3"):
            browser.see(f"main li:has-text('everywhere'):has-text('on {name}')")
    finally:
        for connection, _ in streams:
            connection.close()
    quiet(browser)


def test_past_costs_are_computed_anew_on_every_node(browser: Browser, entry: Balancer, sealed: Cluster) -> None:
    made = json.loads(sealed.nodes[0].ctl("keys", "create", "--name", "payer", "--wait", "all").stdout)
    for node in sealed.nodes:
        assert node.chat(made["value"]).status == 200
    log = f"usage/log?auth_key_id={made['id']}"
    until(lambda: len(sealed.rest(sealed.nodes[0], "GET", log).json()["entries"]) == 3, "all are logged")
    price = {"selector": "demo/demo", "input_per_mtok": 1000, "output_per_mtok": 1000}
    price["effective_from"] = "2020-01-01T00:00:00Z"
    assert sealed.rest(sealed.nodes[0], "POST", "model-pricing?wait=all", price).status == 201
    sign_in(browser, entry.url, sealed.nodes[0].token, "policy?kind=model-pricing")
    browser.click("text=Recalculate costs")
    browser.see("text=/3 of [0-9]+ requests have another cost now/")
    assert "$0.00 became" not in browser.text("main")  # they had no price before
    look(browser, "reprice")
    quiet(browser)


@LOOKS
def test_accessible(browser: Browser, entry: Balancer, sealed: Cluster, width: int, dark: bool) -> None:
    sign_in(browser, entry.url, sealed.nodes[0].token, dark=dark, width=width, height=860)
    pages = {
        "sync": "[data-sync=n3]",
        "joining": "[data-gossip-key]",
        "files": "textarea",
        "backups": "text=/No backup|[0-9] in all/",  # An earlier test may have left one on any node.
    }
    for page, there in pages.items():
        browser.goto(f"{entry.url}/admin/dashboard/{page}")
        browser.see(there)
        look(browser, f"{page}-{'dark' if dark else 'light'}-{width}")
    quiet(browser)


@pytest.fixture
def led() -> Iterator[Cluster]:
    """Three nodes that have a leader."""
    cluster = Cluster(CLUSTER_FAILOVER_MODE="active_active")
    try:
        yield cluster.start()
    finally:
        cluster.stop()


def test_voters_are_added_and_removed_again(browser: Browser, led: Cluster, members: Callable[..., Member]) -> None:
    def submitted(sign: str) -> None:
        """The voters change again only 10 s after the last change, and the dialog says so."""

        def done() -> bool:
            browser.evaluate("document.querySelector('dialog button[type=submit]:not(:disabled)')?.click()")
            return bool(browser.call("isVisible", sign))

        until(done, lambda: browser.text("dialog"), 60)
        browser.click("dialog button.primary")

    settings = {name: value for name, value in led.env.items() if name.startswith("CLUSTER_")}
    for name in ("w1", "w2"):
        members(name, [led.seed], free_address(), **settings, CLUSTER_ROLE="witness").start()
    until(lambda: led.status(led.nodes[0]).get("healthy_count") == 5, "both witnesses are there", 30)
    sign_in(browser, f"http://{led.nodes[0].host}:7949", led.nodes[0].token)
    browser.click("text=Add voters…")
    look(browser, "voters")
    submitted("dialog >> text=/These vote now: .*w1, w2/")
    browser.click("text=Remove voters…")
    submitted("dialog >> text='These vote now: n1, n2, n3.'")
    quiet(browser, "409", "503")


def test_the_providers_page_names_a_node_that_cannot_use_a_provider(browser: Browser, sealed: Cluster) -> None:
    node = sealed.nodes[0]
    reasons = {
        "provider_unreachable": "node n2 cannot reach provider openai (dns: no such name), but n1 can",
        "provider_differs": "node n3 lacks provider azure, which the settings of n1 define",
    }
    sign_in(browser, f"http://{node.host}:7949", node.token, "keys")
    faults = [{"code": code, "reason": reason} for code, reason in reasons.items()]
    browser.send(fulfil={"url": "**/node/status?*", "json": {"faults": faults}})

    browser.click("nav >> text=Providers")
    for text in reasons.values():
        browser.see(f"li:has-text('{text}')")

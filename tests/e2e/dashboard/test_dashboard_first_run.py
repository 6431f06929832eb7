"""From an empty `aurora run` to a first response, to a second node, and to the picture of a cluster."""

import json
import os
import re
import subprocess
import tempfile
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import pytest
from support.browser import Browser, why_none
from support.cluster import Cluster
from support.node import BIN, Node, free_address, request, until
from support.upstream import Connection, Scripted

from dashboard.test_dashboard import SHOTS, look, quiet, sign_in

pytestmark = pytest.mark.skipif(bool(why_none()), reason=why_none())
Launch = Callable[[str], Path]


def look_everywhere(browser: Browser, name: str) -> None:
    """Checks the page on a dark phone, or for screenshots in both themes and widths. Each check takes a second."""
    more = [("dark", 1280), ("light", 390), ("light", 1280)] if SHOTS else []
    for theme, width in [("dark", 390), *more]:
        browser.call("emulateMedia", {"colorScheme": theme, "reducedMotion": "reduce"})
        browser.call("setViewportSize", {"width": width, "height": 860})
        look(browser, f"{name}-{theme}-{width}")
    browser.call("setViewportSize", {"width": 1280, "height": 860})


@pytest.fixture
def launch() -> Iterator[Launch]:
    """Runs a command line in an empty home until it serves, and returns its state directory."""
    with ExitStack() as stack:

        def start(command: str) -> Path:
            home = stack.enter_context(tempfile.TemporaryDirectory(prefix="aurora-first-"))
            environment = {"PATH": f"{BIN}:{os.environ['PATH']}", "HOME": home, "AURORA_SERVER_DRAIN_GRACE": "0s"}
            log = Path(home, "log")
            with log.open("w") as out:
                process = subprocess.Popen(["sh", "-c", f"exec env {command}"], env=environment, stdout=out, stderr=out)
            stack.callback(process.wait, 60)
            stack.callback(process.terminate)
            until(lambda: "serving on" in log.read_text(), log.read_text, 60)
            return Path(home, ".local/state/aurora")

        yield start


@pytest.fixture(scope="module")
def provider_url() -> Iterator[str]:
    """A provider that accepts only the key sk-right."""

    def respond(connection: Connection, head: str, _: bytes) -> None:
        if "Bearer sk-right" not in head:
            connection.answer('{"error": {"message": "Incorrect API key."}}', 401, "connection: close\r\n")
        elif head.startswith("GET"):
            connection.answer(json.dumps({"data": [{"id": "dall-e-3"}, {"id": "gpt-4o"}, {"id": "gpt-4o-mini"}]}))
        else:
            choice = {"index": 0, "delta": {"content": "Hello there!"}, "finish_reason": "stop"}
            usage = {"prompt_tokens": 9, "completion_tokens": 3}
            connection.sse(json.dumps({"choices": [choice], "usage": usage}), "[DONE]")
            connection.send("0\r\n\r\n")

    upstream = Scripted({"default": respond, "gpt-4o-mini": respond})
    yield f"http://127.0.0.1:{upstream.port}/v1"
    upstream.stop()


def fill(browser: Browser, fields: dict[str, str]) -> None:
    for label, text in fields.items():
        browser.fill(f"dialog label:text-is('{label}') + input", text)


def test_an_empty_gateway_leads_to_a_response(browser: Browser, launch: Launch, provider_url: str) -> None:
    host = free_address()
    state = launch(f"aurora run --listen {host}:8080")
    sign_in(browser, f"http://{host}:7949", (state / "master.key").read_text().strip(), "")
    browser.see("text=Get your first response")
    assert "All clear" not in browser.text("main")
    look_everywhere(browser, "first-run")

    browser.click("text=Add a provider…")
    fill(browser, {"Name": "openai", "Base URL": provider_url, "API key": "sk-wrong"})
    browser.click("dialog >> text=Save")
    browser.see(".first-run .notice:has-text('401')")
    look(browser, "first-run-wrong-key")
    browser.click(".first-run >> text=Edit…")
    fill(browser, {"API key": "sk-right"})
    browser.click("dialog >> text=Save")

    browser.click("text=Create a key")
    browser.see("input[name=model][value='openai/gpt-4o-mini']")
    browser.click("text=Say hello to")
    browser.see("text=Your gateway works")
    assert browser.text("[data-testid=first-response]") == "Hello there!"
    look_everywhere(browser, "first-response")

    until(lambda: browser.click("text=Refresh now") or browser.call("isVisible", ".tiles"), "the request is counted")
    browser.call("reload")
    browser.see("text=All clear")
    assert browser.count(".first-run") == 0
    quiet(browser)


def test_add_a_node_leads_to_a_node_that_serves_a_stored_provider(
    browser: Browser, launch: Launch, provider_url: str
) -> None:
    first, second = free_address(), free_address()
    state = launch(f"aurora run --cluster --listen {first}:8080")
    token, key = ((state / name).read_text().strip() for name in ("master.key", "api_key"))
    provider = {"type": "openai", "base_url": provider_url, "credentials": [{"api_key": "sk-right"}]}
    stored = request(
        (first, 7949), "PUT", "/admin/api/v1/providers/openai", provider, {"authorization": f"Bearer {token}"}
    )
    assert stored.status == 201

    sign_in(browser, f"http://{first}:7949", token)
    browser.click("text=Add a node…")
    browser.click("text=Create the command")
    browser.see("text=Waiting for the node")
    look_everywhere(browser, "add-a-node")
    launch(browser.text("[data-testid=join]").replace("0.0.0.0", second))
    browser.see("dialog >> text=has joined", 30)

    body = {"model": "openai/gpt-4o-mini", "stream": True, "messages": [{"role": "user", "content": "hello"}]}
    served = request((second, 8080), "POST", "/v1/chat/completions", body, {"authorization": f"Bearer {key}"})
    assert b"Hello there!" in served.body
    browser.click("text=Done")
    assert browser.count("[data-map-node]") == 2

    browser.click("text=Joining and keys")
    browser.see("[data-invitation]")
    browser.send(lose="**/cluster/invitations")
    browser.click("text=Add a node…")
    for said in ("does not respond", "has already created the invitation"):
        browser.click("text=Create the command")
        browser.see(f"dialog [role=alert]:has-text('{said}')")
    browser.click("dialog >> text=Cancel")
    browser.click("[data-invitation] >> text=Revoke…")
    browser.fill("dialog input", "revoke")
    browser.click("dialog button[type=submit]")
    browser.see("[data-invitation] >> text=Revoked")
    browser.press("Escape")
    look_everywhere(browser, "invitations")
    quiet(browser, "ERR_FAILED", "409")


@pytest.fixture(scope="module")
def zoned() -> Iterator[Cluster]:
    places = iter([("eu", "a"), ("eu", "b"), ("us", "a")])

    def make(**settings: Any) -> Node:
        region, zone = next(places)
        return Node(**settings, CLUSTER_REGION=region, CLUSTER_ZONE=zone)

    cluster = Cluster(make, CLUSTER_FAILOVER_MODE="active_active")
    try:
        yield cluster.start()
    finally:
        cluster.stop()


def test_the_pages_show_the_traffic_its_rescue_and_the_cause(
    browser: Browser, zoned: Cluster, provider_url: str
) -> None:
    node = zoned.nodes[0]
    credentials = [{"id": "main", "api_key": "sk-wrong"}]
    provider = {"type": "openai", "base_url": provider_url, "models": ["gpt-4o-mini"], "credentials": credentials}
    assert zoned.rest(node, "PUT", "providers/openai", provider).status == 201
    node.ctl("aliases", "set", "chat", "--models", "openai/gpt-4o-mini,demo/demo")
    key = node.create_key("app", "--wait", "all")[1]
    sign_in(browser, f"http://{node.host}:7949", node.token, "cluster?refresh=5")

    # The node that serves the pages gets no request, so it knows the cause only from the others.
    for other, requests in ((zoned.nodes[1], 36), (zoned.nodes[2], 12)):
        assert {other.chat(key, "chat").status for _ in range(requests)} == {200}
    browser.see("[data-map-provider=demo]:has-text('48/min'):has-text('Reached by 3 nodes')", 30)
    browser.see(".map-region:has-text('Region us') [data-map-node=n3]:has-text('12/min')")
    assert browser.count(".wires .busy") == 2
    look_everywhere(browser, "picture-3")
    assert "with or without a leader" not in browser.text("main")
    browser.click("text=Election details")
    assert "with or without a leader" in browser.text("main")

    browser.click("[data-map-provider=openai]:has-text('Key rejected') a")
    browser.see("tr[data-provider=openai]:has-text('Key main was rejected (HTTP 401)'):has-text('attempts failed')")
    assert not re.search(r"429(?! ms)", browser.text("tr[data-provider=openai]"))  # The row has latencies too.
    look_everywhere(browser, "cause")

    browser.click("nav >> text=Overview")
    browser.see(".tile:has-text('Rescued requests'):has-text('48 by a fallback')")
    browser.see(".attention >> text=openai (key rejected")
    assert browser.text(".tile:has-text('Provider errors') .tile-value") != "0%"
    look_everywhere(browser, "rescued")
    quiet(browser)


def test_the_picture_of_two_hundred_nodes_fits_a_screen_and_names_the_sick_ones(
    browser: Browser, zoned: Cluster
) -> None:
    node = zoned.nodes[0]
    real = zoned.rest(node, "GET", "cluster/nodes").json()["nodes"][0] | {"node_name": "", "role": "leaf"}
    shares = {"anthropic": 6, "azure": 1, "bedrock": 0, "openai": 3}
    nodes, traffic = [], []
    for i in range(200):
        place = {"region": ("eu-west", "us-east")[i % 2], "zone": "abc"[i % 3], "is_leader": i == 0}
        failed = {"status": "failed", "verdict": {"severity": "critical", "title": "Failed"}} if i == 77 else {}
        nodes.append(real | place | failed | {"node_id": f"gw-{i}"})
        rate = 5 + i * 37 % 23 + 20 * (i % 2)
        links = [{"provider": name, "state": "reached", "requests_per_minute": n * rate} for name, n in shares.items()]
        links[-1] |= {"state": "unreachable", "requests_per_minute": 0} if i in (8, 14) else {}
        traffic.append({"node_id": f"gw-{i}", "requests_per_minute": 10 * rate, "providers": links})
    del traffic[77]
    providers = [{"name": name, "enabled": True, "verdict": {"severity": "ok", "title": "Working"}} for name in shares]

    sign_in(browser, f"http://{node.host}:7949", node.token)
    browser.send(fulfil={"url": "**/cluster/nodes", "json": {"nodes": nodes}})
    browser.send(fulfil={"url": "**/providers/status*", "json": {"providers": providers, "by_node": traffic}})
    browser.call("reload")
    for text in ("Cannot reach openai: gw-8, gw-14", "Failed: gw-77", "Unreachable from 2 of 199 nodes"):
        browser.see(f".map >> text={text}")
    look_everywhere(browser, "picture-200")
    assert (browser.count("[data-map-node]"), browser.count(".wires .lost")) == (200, 1)
    assert browser.evaluate("document.querySelector('.map').offsetHeight") < 860
    browser.click("[data-map-node=gw-77]")
    browser.see("dialog h2:has-text('gw-77')")


def test_without_a_ca_the_dialog_lists_all_that_a_node_needs(
    browser: Browser, zoned: Cluster, launch: Launch, tmp_path: Path
) -> None:
    node, host = zoned.nodes[0], free_address()
    provider = {"type": "openai", "base_url": f"http://{node.host}:9400/v1", "credentials": [{"api_key": "sk-stored"}]}
    assert zoned.rest(node, "PUT", "providers/stored", provider).status == 201
    key = node.create_key("by-hand", "--wait", "all")[1]
    sign_in(browser, f"http://{node.host}:7949", node.token)
    browser.click("text=Add a node…")
    browser.click("text=Create the command")
    browser.see("text=Provider demo exists only in the settings of n1")
    look_everywhere(browser, "add-by-hand")

    for name in ("master", "encryption"):
        browser.see(f"text=Copy the {name} key of n1")
        (tmp_path / f"{name}.key").write_text(node.env()[f"AURORA_{name.upper()}_KEY"])
    command = browser.text("[data-testid=join]").replace("/etc/aurora", str(tmp_path)).replace("0.0.0.0", host)
    # All nodes share this machine, so the new one needs its own address for the cluster's ports.
    launch(f"CLUSTER_BIND_ADDR={host} CLUSTER_SYNC_BIND_ADDR={host} {command}")

    body = {"model": "stored/demo", "messages": [{"role": "user", "content": "hello"}]}
    assert request((host, 8080), "POST", "/v1/chat/completions", body, {"authorization": f"Bearer {key}"}).status == 200
    quiet(browser)

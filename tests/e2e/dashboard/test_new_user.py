"""A new user's job, done as the screen and --help suggest, in the dashboard alone and in aurora-ctl alone.

A provider is added, a team gets a key with a budget, its spend is seen by model, a failed request is explained, the key
is revoked. Then every page is looked at while a node does not answer. All on one cluster.
"""

from __future__ import annotations

import re
import signal
import subprocess

import pytest
from support.browser import Balancer, Browser, balancer_of, why_none
from support.cluster import Cluster
from support.node import BIN, until

from dashboard.test_dashboard import act, look, quiet, sign_in

MODELS = "gpt-4o, gpt-4o-mini, demo-fail-500"
needs_browser = pytest.mark.skipif(bool(why_none()), reason=why_none())


class Shell:
    """Runs commands as a user types them. Each word and flag stands in the help that the user has just read."""

    def __init__(self, socket: str) -> None:
        self.program = [f"{BIN}/aurora-ctl", "--addr", f"unix://{socket}"]

    def help(self, *words: str) -> str:
        return subprocess.run([*self.program, *words, "--help"], capture_output=True, text=True, timeout=30).stdout

    def run(self, command: str, stdin: str = "") -> str:
        words = command.split()
        path: list[str] = []
        while words[len(path)].isalpha() and len(path) < 2:
            assert re.search(rf"^  (\w+, *)*{words[len(path)]}\b", self.help(*path), re.MULTILINE), (path, command)
            path.append(words[len(path)])
        leaf = self.help(*path)
        for flag in (word for word in words if word.startswith("--")):
            assert flag in leaf, f"{flag} is not in the help of {path}"
        done = subprocess.run([*self.program, *words], input=stdin, capture_output=True, text=True, timeout=30)
        assert done.returncode == 0, (command, done.stderr)
        return done.stdout


def table(text: str) -> list[dict[str, str]]:
    """The rows of a table by the names of its columns."""
    head, *rows = text.splitlines()
    starts = [found.start() for found in re.finditer(r"\S+", head)]
    ends = [*starts[1:], 1000]
    return [{head[a:b].strip(): row[a:b].strip() for a, b in zip(starts, ends, strict=True)} for row in rows]


def test_the_job_in_the_command_line_alone(trio: Cluster) -> None:
    shell = Shell(trio.nodes[0].socket)
    address = f"http://{trio.nodes[0].host}:9400/v1"
    models = MODELS.replace(" ", "")
    flags = f"--type openai --base-url {address} --api-key-file - --models {models} --wait all"
    shell.run(f"providers set acme {flags}", "sk-of-acme")
    assert table(shell.run("providers test acme"))[0]["PROBLEM"] == "-"
    made = shell.run("keys create --name ads --user-path /ads --budget 50 --wait all")
    secret = re.search(r"^value +(\S+)", made, re.MULTILINE)
    assert secret is not None, made
    for node, model in zip(trio.nodes, models.split(","), strict=True):
        assert node.chat(secret[1], f"acme/{model}", "good morning").status == (500 if "fail" in model else 200)

    def spend() -> dict[str, float]:
        rows = table(shell.run("usage summary --group-by model --key ads"))
        return {row["GROUP"]: float(row["COST-USD"].removeprefix("$")) for row in rows}

    until(lambda: len(spend()) == 4, "three models and their total are there")
    costs = spend()
    assert costs["gpt-4o"] > costs["gpt-4o-mini"] > 0 == costs["demo-fail-500"], costs
    assert [row["MAX"] for row in table(shell.run("usage limits --key ads"))] == ["$50.00"]
    [failed] = table(shell.run("requests list --errors --key ads"))
    assert failed["ERROR"] == "server_error: The demo provider fails on purpose."
    assert "provider acme was called" in shell.run(f"requests get {failed['REQUEST']}")
    shell.run("keys revoke ads")
    assert [node.models(secret[1]).status for node in trio.nodes] == [401] * 3


@needs_browser
def test_the_job_in_the_dashboard_alone(browser: Browser, balanced: Balancer, trio: Cluster) -> None:
    def fill(label: str, text: str) -> None:
        browser.fill(f"dialog label:text-is('{label}') + input", text)

    sign_in(browser, balanced.url, trio.nodes[0].token, "")
    browser.click("nav >> text=Providers")
    browser.click("text=Add a provider…")
    fill("Name", "bolt")
    fill("Base URL", f"http://{trio.nodes[0].host}:9400/v1")
    fill("API key", "sk-of-bolt")
    fill("Models", MODELS)
    look(browser, "job-provider")
    browser.click("dialog >> text=Save")
    browser.see(".toast >> text=Enforced on 3 of 3 nodes")
    act(browser, "tr[data-provider=bolt]", "Test")
    browser.see(".toast >> text=It responds")
    browser.click("text=Dismiss")
    look(browser, "job-tested")

    browser.click("nav >> text=API keys")
    browser.click("text=Create key")
    fill("Name", "search")
    fill("Team or user", "/search")
    fill("Budget in US dollars", "50")
    browser.click("dialog button[type=submit]")
    secret = browser.text("[data-testid=secret]")
    browser.click("text=Try it in the playground")
    for model in MODELS.split(", "):
        browser.fill("input[name=model]", f"bolt/{model}")
        browser.fill("textarea", "good morning")
        browser.click("text=Send")
        browser.see("text=Why it failed" if "fail" in model else "button:text-is('Send')")
    log = "usage/log?user_path=/search&errors=true"
    until(lambda: trio.rest(trio.nodes[0], "GET", log).json()["entries"], "the failure is logged")
    browser.click("text=Why it failed")
    browser.see("dialog >> text=/It failed: provider bolt was called/")
    browser.see("dialog >> text=The provider returned a server error")
    look(browser, "job-failed")
    browser.press("Escape")

    browser.click("nav >> text=API keys")
    act(browser, "[data-key=search]", "Spend")
    cells = "[aria-label='Spend by model'] tr:has-text('%s') td:last-child"
    counted = cells % "gpt-4o-mini"
    until(lambda: browser.call("isVisible", counted) or browser.click("text=Refresh now"), "it is counted")
    assert browser.text(cells % "demo-fail-500") == "$0.00" != browser.text(cells % "gpt-4o-mini")
    look(browser, "job-spend")
    browser.click("nav >> text=Budgets and limits")
    browser.see("tr[data-limit='search micro_usd month'] >> text='$50.00' >> nth=0")

    browser.click("nav >> text=API keys")
    act(browser, "[data-key=search]", "Revoke…")
    browser.fill("dialog input", "search")
    browser.click("dialog button[type=submit]")
    browser.see(".toast >> text=Enforced on 3 of 3 nodes")
    assert [node.models(secret).status for node in trio.nodes] == [401] * 3
    quiet(browser, "500.*/playground")


@needs_browser
def test_a_budget_that_covers_no_key_is_told(browser: Browser, balanced: Balancer, trio: Cluster) -> None:
    sign_in(browser, balanced.url, trio.nodes[0].token, "limits")
    browser.click("text=Add a budget…")
    browser.fill("dialog label:text-is('User path') + input", "/serach")
    browser.fill("dialog label:text-is('US dollars') + input", "5")
    browser.click("dialog >> text=Save")
    browser.see(".toast >> text=no API key has the user path /serach")
    quiet(browser)


# What only the page itself shows, once its data is there. The last three pages name the node that is missing.
PAGES = {
    "Overview": "[aria-label='Spend by model'] >> text=gpt-4o-mini",
    "Requests": "li[data-request]",
    "Teams": "tr[data-team='/ads']",
    "People": "text=No people yet",
    "API keys": "[data-key=probe]",
    "Budgets and limits": "tr[data-limit='/serach micro_usd month']",
    "Providers": "tr[data-provider=acme]",
    "Models": "tr[data-model='acme/gpt-4o']",
    "MCP": "text=No MCP server is enabled",
    "Playground": "textarea",
    "Guardrails": "text=No stored guardrail yet",
    "Access": "text=No admin tokens yet",
    "Audit log": "ol.cards li >> nth=0",
    "Cluster": "text=/n3 has failed|n3 does not answer/",
    "History": "ol.cards li >> nth=0",
    "Webhooks": "text=No stored webhook yet",
    "Settings": "[data-key='cluster.node_id']",
}
FORMS = {"Providers": "Add a provider…", "API keys": "Create key", "Guardrails": "Add a workflow…"}
TAB_OF_FORM = {"Providers": "Health", "Guardrails": "Workflows"}
OF_ALL_NODES = {"Overview", "Teams", "Requests", "Audit log"}


@needs_browser
def test_every_page_works_on_a_phone_while_a_node_does_not_answer(browser: Browser, trio: Cluster) -> None:
    silent = [trio.nodes[2].children[name] for name in ("controlplane", "dataplane")]
    balancer = balancer_of(trio.nodes[:2])
    for process in silent:
        process.send_signal(signal.SIGSTOP)
    try:
        sign_in(browser, balancer.url, trio.nodes[0].token, "overview?refresh=5", width=390, height=844)
        browser.click("text=Menu")
        assert browser.evaluate("[...document.querySelectorAll('nav#pages a')].map(a => a.innerText)") == list(PAGES)
        browser.click("text=Close")
        for label, content in PAGES.items():
            browser.click("text=Menu")
            browser.click(f"nav#pages >> text='{label}'")
            browser.see(f"h1:text-is('{label}')")
            browser.see(f"main >> {content}", 30)
            if label in OF_ALL_NODES:
                browser.see("text=/(Without|No response from) n3/")
            browser.gone(".skeleton")
            assert not browser.call("isVisible", ".tone-bad[role=alert]"), browser.text("main")
            look(browser, f"phone-{label.lower().replace(' ', '-')}")
            for tab in browser.evaluate("[...document.querySelectorAll('nav.tabs a')].slice(1).map(a => a.innerText)"):
                browser.click(f"nav.tabs >> text='{tab}'")
                browser.see(f"nav.tabs [aria-current=page]:text-is('{tab}')")
                browser.gone(".skeleton")
                look(browser, f"phone-{label.lower().replace(' ', '-')}-{tab.lower().replace(' ', '-')}")
            if label in TAB_OF_FORM:
                browser.click(f"nav.tabs >> text='{TAB_OF_FORM[label]}'")
            if label in FORMS:
                browser.click(f"main button.primary >> text={FORMS[label]}")
                look(browser, f"phone-{label.lower().replace(' ', '-')}-form")
                browser.press("Escape")
        quiet(browser)
    finally:
        for process in silent:
            process.send_signal(signal.SIGCONT)
        balancer.stop()

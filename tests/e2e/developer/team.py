"""Three nodes behind a round-robin balancer and a real OpenID provider, set up as docs/guides/sso.md says."""

import functools
import json
import shlex
from contextlib import ExitStack, contextmanager
from types import SimpleNamespace

from support.cluster import Cluster
from support.manual import ROOT, as_toml, blocks
from support.node import Node
from support.openid import Provider
from support.round_robin import RoundRobin

PAGE = ROOT / "docs/guides/sso.md"


@contextmanager
def running_team(folder, providers="", make_balancer=RoundRobin, **env):
    with ExitStack() as stack:
        balancer = make_balancer([])
        stack.callback(balancer.stop)
        idp = Provider(balancer)
        idp.callback = f"{balancer.url}/oauth/callback"
        stack.callback(idp.start("RS256").stop)
        (folder / "secret").write_text("e2e-client-secret")
        (settings,) = map(as_toml, blocks(PAGE, "yaml"))
        for example, own in {
            "https://ai.example.com": balancer.url,
            "https://id.example.com": idp.issuer,
            "aurora-developers": "aurora",
            '"engineering=eng"': '"platform=eng", "search=eng"',
            "/etc/aurora/sign-in.secret": f"{folder}/secret",
        }.items():
            settings = settings.replace(example, own)
        cluster = Cluster(functools.partial(Node, providers + settings), CLUSTER_FAILOVER_MODE="active_active", **env)
        stack.callback(cluster.stop)
        balancer.nodes = cluster.start().nodes
        node = cluster.nodes[0]
        node.ctl("pricing", "set", "/", "--input", "10", "--output", "10")
        for line in blocks(PAGE, "sh")[0].splitlines():
            node.ctl(*shlex.split(line, comments=True)[1:], "--wait", "all")
        yield SimpleNamespace(url=balancer.url, balancer=balancer, nodes=cluster.nodes, node=node)


def approve(browser, name, end):
    """From the first page of a sign-in to the element `end`, in whichever order the pages come."""
    login, allow = "input[name=login]", "button[value=allow]"
    for _ in range(3):
        try:
            browser.see(f"{login}, {allow}, {end}", 30)
        except AssertionError:
            break
        if browser.call("isVisible", end):
            return
        step = login if browser.call("isVisible", login) else allow
        if step == login:
            browser.fill(login, name)
        browser.click("button")
        browser.gone(step, 30)
    raise AssertionError(browser.text())


def personal_key(url, browser, name):
    browser.open()
    browser.goto(f"{url}/key")
    browser.click("text=Sign in with your company account")
    approve(browser, name, "section[aria-label=Budgets]")
    browser.click("text=Create a personal key")
    approve(browser, name, "button:text('Copy the key')")
    return browser.text("pre:text-matches('^aurora_')")


def billed(team, name):
    """The person's requests that have cost something."""
    listed = team.node.ctl("requests", "list", "--user-path", f"/eng/{name}@example.com", "--limit", "10000")
    rows = json.loads(listed.stdout)["entries"]
    return {row["request_id"] for row in rows if int(row["cost_nano_usd"]) > 0}

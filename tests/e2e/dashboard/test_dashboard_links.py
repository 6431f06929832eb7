"""Each link and filter of a populated dashboard leads to the rows of its figure."""

import json
import time
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta

import pytest
from support import usage_rows
from support.browser import Browser, why_none
from support.cluster import Cluster
from support.mcp_peers import MODERN, Client
from support.node import Node, until
from support.periods import DAY, HOUR, stay_within
from support.plans import apply, document, key_document, rest, secret_of
from support.released import admin

from dashboard.crawler import Crawler, by_target
from dashboard.test_dashboard import look, quiet, sign_in
from dashboard.test_dashboard_usage import saved

pytestmark = pytest.mark.skipif(bool(why_none()), reason=why_none())

ANN, BOB, CEM = "ann@example.com", "bob@example.com", "cem@example.com"
ROWS = "tr[data-request]"
KEYS = [
    key_document("ann-laptop", "/eng", owner=ANN),
    key_document("ann-crm", "/sales", owner=ANN),
    key_document("bob-laptop", "/eng/web", owner=BOB),
    key_document("eng-bot", "/eng", tools=["wiki/*"], rate_limits={"requests_per_minute": 1000}),
    key_document("chat-app", "/sales", person_from_body=True),
    key_document("poor-bot", "/poor"),
    key_document("old-bot", "/eng"),
    key_document("loose", ""),
]
# The key, the model, how often, and more of the request.
SENT = [
    ("ann-laptop", "chat", 5, {"headers": {"x-session-id": "fix-the-build", "x-aurora-tags": "ci,nightly"}}),
    ("ann-laptop", "demo/demo", 1, {"text": "write to dora@example.com"}),
    ("ann-laptop", "chta", 2, {}),
    ("ann-crm", "chat", 2, {}),
    ("bob-laptop", "chat", 9, {"headers": {"x-aurora-tags": "ci"}}),
    ("bob-laptop", "demo-anthropic/demo", 2, {}),
    ("eng-bot", "rescued", 1, {}),
    ("eng-bot", "demo/demo", 3, {"text": "write to dora@example.com"}),
    ("chat-app", "chat", 3, {"user": CEM}),
    ("chat-app", "down", 2, {}),
    ("poor-bot", "chat", 3, {}),
    ("old-bot", "chat", 1, {}),
    ("loose", "chat", 1, {"text": "write to dora@example.com"}),
]


def past_rows(now: datetime) -> list[usage_rows.Row]:
    """Requests of last month, and one that is too old for the Overview and for a daily budget."""
    last_month = (now.replace(day=1) - timedelta(days=1)).replace(day=10)
    senders = [("ann-laptop", f"/eng/{ANN}")] * 20 + [("eng-bot", "/eng")] * 7 + [("bob-laptop", f"/eng/web/{BOB}")]
    sent = [(last_month.timestamp() + i, *sender) for i, sender in enumerate([*senders, ("ann-crm", f"/sales/{ANN}")])]
    sent.append((now.timestamp() - 30 * HOUR, "eng-bot", "/eng"))
    rows = [usage_rows.Row(int(at * 1e6), *who, "demo", "demo", 200, "success", 900, 7, 3, 10**9) for at, *who in sent]
    rows[0] = rows[0]._replace(status=502, outcome="server_error", input_tokens=0, output_tokens=0, cost_nano_usd=0)
    return rows


def requests_in(node: Node, query: str) -> int:
    return admin(node, "GET", f"usage/summary?{query}")["total"]["requests"]


def write_policy(node: Node, now: datetime) -> None:
    """A request to the provider demo costs a dollar, so that the rounded figures of rows add up."""
    at_noon = f"Etc/GMT{now.hour - 12:+}"  # The sign of these zones is inverted.
    rescued = [{"model": "demo-gemini/demo-fail-500"}, {"model": "demo/demo", "order": 1}]
    apply(
        node,
        document("Team", "/eng", display_name="Engineering", person_budget_usd=100),
        document("Team", "/eng/web"),
        document("Team", "/sales"),
        document("Budget", "path:/eng@month", limit_usd=500),
        document("Budget", "path:/eng/web/*@month", limit_usd=10),
        document("Budget", "path:/sales/*@month", limit_usd=3),
        document("Budget", "path:/poor@month", limit_usd=0),
        document("Budget", "key:eng-bot@day", limit_usd=20, time_zone=at_noon),
        document("Budget", "key:ann-crm@total", limit_usd=50),
        document("ModelBudget", "path:/eng@small", limit_usd=100, period="month", models=["demo/demo"]),
        document("RateLimit", "path:/eng", requests_per_minute=1000),
        document("Alias", "chat", targets=[{"model": "demo/demo"}]),
        document("Alias", "rescued", targets=rescued),
        document("Alias", "down", targets=[{"model": "demo-gemini/demo-fail-500"}]),
        document("Pricing", "demo/", per_request=1),
        document("Guardrail", "sensitive", type="sensitive_data", action="monitor"),
        document("McpServer", "wiki", url=f"http://{node.host}:9400/mcp"),
        document("Webhook", "pager", url=f"http://{node.host}:9400/hook", format="slack", events=["backup_failed"]),
    )


def send_requests(node: Node) -> None:
    for key, model, times, more in SENT:
        headers = {"authorization": f"Bearer {secret_of(key)}", **more.get("headers", {})}
        body = {"model": model, "messages": [{"role": "user", "content": more.get("text", "hello")}]}
        for _ in range(times):
            node.request(node.proxy, "POST", "/v1/chat/completions", body | {"user": more.get("user", "")}, headers)
    assert Client([node.proxy], secret_of("eng-bot"), MODERN).text("wiki__echo") == "hi"
    total = 1 + sum(times for _, _, times, _ in SENT)
    until(lambda: requests_in(node, "") == total, lambda: f"{requests_in(node, '')} of {total} requests are counted")


def budgets_agree(node: Node) -> bool:
    """A new budget takes over the usage of its period in the background."""
    for limit in admin(node, "GET", "limits")["limits"]:
        if limit["unit"] == "micro_usd" and not limit["user_path"].endswith("*") and not limit.get("model_budget"):
            whose = f"auth_key_id={limit['auth_key_id']}" if limit["auth_key_id"] else f"user_path={limit['user_path']}"
            total = admin(node, "GET", f"usage/summary?{whose}&since={limit['began_at'] or '2000-01-01'}")["total"]
            if total["cost_nano_usd"] != 1000 * (limit["max"] - limit["left"]):
                return False
    return True


@pytest.fixture(scope="module")
def company() -> Iterator[Node]:
    if time.gmtime(time.time() + HOUR).tm_mday == 1:
        stay_within(DAY, 600)  # The month must not end during a crawl.
    now = datetime.now(UTC)
    cluster = Cluster(names=("n1",), AURORA_STORAGE_TRAFFIC_MAX_AGE="2160h")
    node = cluster.nodes[0].leave_undecided("demo-anthropic")
    try:
        cluster.start()
        node.await_model_lists()
        apply(node, *KEYS)
        rows = past_rows(now)
        usage_rows.write(f"{node.state}/traffic.db", "n1", rows)
        until(lambda: requests_in(node, "since=2000-01-01") == len(rows), "the past is counted", 120)
        write_policy(node, now)
        send_requests(node)
        node.ctl("keys", "revoke", "old-bot")
        node.ctl("objects", "assign", "file-abc123", "--team", "/eng", "--provider", "demo")
        until(lambda: budgets_agree(node), lambda: admin(node, "GET", "limits"), 120)
        yield node
    finally:
        cluster.stop()


def visit(browser: Browser, node: Node, page: str, token: str = "") -> None:
    sign_in(browser, f"http://{node.host}:7949", token or node.token, page)


def test_every_link_and_menu_entry_leads_to_rows_that_add_up_to_its_figure(browser: Browser, company: Node) -> None:
    visit(browser, company, "overview")
    crawler = Crawler(browser)
    # Only a field leads to these views.
    past = ("/teams?period=last_month", "/people?period=last_month")
    crawler.crawl("/overview", *past, "/requests?group=session", "/findings?group=user_path")
    assert not crawler.problems, "\n".join(crawler.problems)
    quiet(browser)

    # The crawler must not pass because it has found nothing.
    compared = {(link.page.split("?")[0], link.place) for link in crawler.compared}
    assert compared >= {
        ("/overview", "Rejected"),
        ("/overview", "Spend by tag"),
        ("/overview", "Chart: Cost"),
        ("/teams", "Teams: Requests"),
        ("/teams", "Keys"),
        ("/people", "People: Requests"),
        ("/keys", "Keys: Spend"),
        ("/limits", "Limits: Requests"),
        ("/findings", "Findings"),
        ("/providers", "Providers: Requests"),
        ("/requests", "Sessions"),
    }
    assert any("range=last_month" in link.to for link in crawler.compared)
    assert any(link.page == "/limits" and "path=%2Feng%2Fweb&" in link.to for link in crawler.followed)
    assert crawler.actions >= {("Keys", "Rotate…"), ("Webhooks", "Send a test event")}


def test_no_link_leads_the_administrator_of_a_team_to_a_page_of_others(browser: Browser, company: Node) -> None:
    made = company.ctl("tokens", "create", "--name", "lead", "--role", "team", "--user-path", "/eng", "--wait", "all")
    visit(browser, company, "teams", json.loads(made.stdout)["value"])
    crawler = Crawler(browser)
    crawler.crawl("/teams", alike=by_target)
    assert not crawler.problems, "\n".join(crawler.problems)
    assert {link.to.split("?")[0] for link in crawler.followed} >= {"/overview", "/policy", "/limits", "/findings"}
    assert any("without=subpath" in link.to for link in crawler.compared)
    quiet(browser)


def test_the_filter_for_a_team_or_user_takes_a_path_or_a_name(browser: Browser, company: Node) -> None:
    visit(browser, company, "requests?range=24h")
    counts = {"/eng/web": 11, "sales": 7, "cem": 3, "web": 11, "ANN": 10, BOB: 11, "nobody": 0, ANN: 10}
    for typed, count in counts.items():
        browser.fill("input[aria-label='Team or user']", typed)
        until(lambda count=count: browser.count(ROWS) == count, lambda: browser.text("main"))
    look(browser, "requests-of-a-person")
    browser.click(f"[aria-label='Matching paths'] >> text=/^.sales.{ANN}$/")
    until(lambda: browser.count(ROWS) == 2, lambda: browser.text("main"))
    quiet(browser)

    rejected = rest(company, "GET", "usage/log?without=team")
    assert rejected.status == 400 and "allowed are auth_key, provider" in rejected.json()["error"]["message"]


@pytest.mark.parametrize(
    ("page", "expected"),
    [
        ("teams?period=last_month&q=web", {("/eng/web", BOB): 1}),
        ("teams?period=last_month&q=Engineering", {("/eng", ANN): 20, ("/eng", ""): 7, ("/eng/web", BOB): 1}),
        ("people?period=last_month&q=ann", {("/eng", ANN): 20, ("/sales", ANN): 1}),
    ],
)
def test_the_export_of_a_month_has_the_rows_of_the_search(browser: Browser, company: Node, page, expected) -> None:
    if ("/eng", "") in expected:  # Early in a month, the request of 30 hours ago is in the last one too.
        expected = expected | {("/eng", ""): requests_in(company, "period=last_month&auth_key_id=eng-bot")}
    visit(browser, company, page)
    browser.see("tbody tr")
    name, rows = saved(browser, "usage")
    assert len(rows) == len(expected)
    assert {(row["team"], row["person"]): int(row["requests"]) for row in rows} == expected
    assert name.endswith(f"-{page.split('q=')[1]}.csv")
    quiet(browser)

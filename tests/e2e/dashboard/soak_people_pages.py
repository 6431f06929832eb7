"""With 500 teams, 10 000 people and 10 000 keys on three nodes, each page loads within two seconds."""

import time
from collections.abc import Iterator

import pytest
from support import usage_rows
from support.browser import Browser, why_none
from support.cluster import NAMES, Cluster
from support.node import until
from usage.test_spend import SINCE, apply

from dashboard.soak_console import summed, wait_until_loaded
from dashboard.test_dashboard import quiet, sign_in
from dashboard.test_dashboard_people import key_document, secret_of
from dashboard.test_dashboard_usage import saved

pytestmark = pytest.mark.skipif(bool(why_none()), reason=why_none())

TEAMS, PEOPLE, WITHIN_S = 500, 10_000, 2.0
PAGES = {
    "overview": "[aria-label='Spend by key'] tbody tr",
    "teams": "[data-team]",
    "teams?path=/team-7": "[data-team='/team-7/person-7']",
    "policy?kind=teams": "[data-entity]",
    "people": "[data-person]",
    "people?q=person-9999": "[data-person=person-9999]",
    "people?name=person-7": "[data-request]",
    "requests?person=person-7": "[data-request]",
    "keys": "[data-key]",
    "limits": "[data-limit]",
    "policy?kind=budgets": "[data-entity]",
}
SLOWEST_CALL = """performance.getEntriesByType('resource').sort((a, b) => b.duration - a.duration)
    .map((call) => `${Math.round(call.duration)} ms ${call.name.split('/v1/').pop().slice(0, 60)}`)[0]"""


def history(model: str, end_us: int) -> Iterator[usage_rows.Row]:
    for i in range(PEOPLE):
        path = f"/team-{i % TEAMS}/person-{i}"
        yield usage_rows.Row(end_us - PEOPLE + i, f"key-{i}", path, "demo", model, 200, "success", 1, 9, 9, 10**6)


def populate(cluster: Cluster) -> None:
    """Each person has used another model on each node, and has a counter of their own budget."""
    documents = [
        ("Pricing", f"demo/demo@{SINCE}", {"per_request": 1}),
        *[("Team", f"/team-{i}", {"budget_usd": 900, "person_budget_usd": 1 + i % 50}) for i in range(TEAMS)],
        *[key_document(f"key-{i}", f"team-{i % TEAMS}", owner=f"person-{i}") for i in range(PEOPLE)],
    ]
    for i in range(0, len(documents), 1000):
        apply(cluster.nodes[0], *documents[i : i + 1000])
    for node, name in zip(cluster.nodes, NAMES, strict=True):
        usage_rows.write(f"{node.state}/traffic.db", name, history(f"model-{name}", time.time_ns() // 1000))
    for i in range(PEOPLE):
        assert cluster.nodes[i % 3].chat(secret_of(f"key-{i}")).status in (200, 429)
    until(lambda: all(summed(node.state) >= 4 * PEOPLE for node in cluster.nodes), "all rows are summed", 120)


def test_each_page_loads_within_two_seconds_and_the_export_has_everyone(browser: Browser, own: Cluster) -> None:
    populate(own)
    url = f"http://{own.nodes[1].host}:7949"
    sign_in(browser, url, own.nodes[1].token)

    took = {}
    for page, there in PAGES.items():
        began = time.monotonic()
        browser.goto(f"{url}/admin/dashboard/{page}")
        wait_until_loaded(browser, there)
        took[page] = time.monotonic() - began
        print(f"{page:26} {took[page]:.2f} s, slowest call {browser.evaluate(SLOWEST_CALL)}", flush=True)

    browser.goto(f"{url}/admin/dashboard/people")
    began = time.monotonic()
    file, rows = saved(browser, "usage")
    print(f"{file}: {len(rows)} rows in {time.monotonic() - began:.1f} s")
    assert len({row["person"] for row in rows}) == PEOPLE
    assert sum(int(row["requests"]) for row in rows) == 4 * PEOPLE
    quiet(browser)
    assert {page: seconds for page, seconds in took.items() if seconds > WITHIN_S} == {}

"""Support finds one request: by a local time, by its latency or cost, or among others with the same id."""

import json
import subprocess
from datetime import UTC, datetime, timedelta, timezone

import pytest
from dashboard.test_dashboard import quiet, sign_in
from policy.test_files import ctl
from support.browser import why_none
from support.node import request, until
from support.plans import rest

CHAT = "/v1/chat/completions"
# A fixed offset needs no time zone database. POSIX counts it westwards.
INDIA, INDIA_TZ = timezone(timedelta(hours=5, minutes=30)), "IST-5:30"


def send(node, key, text="hello", model="demo/demo", timeout=30, **headers):
    body = {"model": model, "messages": [{"role": "user", "content": text}]}
    headers = {name.replace("_", "-"): value for name, value in headers.items()}
    return request(node.proxy, "POST", CHAT, body, {"authorization": f"Bearer {key}", **headers}, timeout)


def rows(node, key_id, *flags, count=None):
    def listed():
        command = ("requests", "list", "--key", key_id, "--provider", "demo", *flags)
        return json.loads(node.ctl(*command).stdout)["entries"]

    return listed() if count is None else until(lambda: len(found := listed()) == count and found, listed)


def test_rows_with_one_request_id_each_open_their_own_request(shared):
    key_id, key = shared.create_key("repeats")
    for agent in ("claude-cli/2.1.3 (external, cli)", "OpenAI/Python 2.8.0"):
        assert send(shared, key, x_request_id="same", user_agent=agent).status == 200
    listed = rows(shared, key_id, count=2)
    assert [row["client_program"] for row in listed] == ["OpenAI/Python 2.8.0", "claude-cli/2.1.3"]

    table = ctl(shared, "requests", "list", "--key", key_id).stdout
    for row in listed:
        assert row["log_id"] in table
        assert json.loads(shared.ctl("requests", "get", row["log_id"]).stdout)["served"] == row

    token = rest(shared, "POST", "admin-tokens", {"name": "other", "role": "team", "user_path": "/other"}).json()
    assert rest(shared, "POST", "explain", {"request_id": listed[0]["log_id"]}, token["value"]).status == 404
    for unknown in (f"{listed[0]['id']}@another-node", "@", "0@local", "9" * 30 + "@local"):
        assert rest(shared, "POST", "explain", {"request_id": unknown}).status == 404


@pytest.mark.skipif(bool(why_none()), reason=why_none())
def test_the_dashboard_sorts_requests_and_opens_the_row_that_was_chosen(browser, shared):
    shared.ctl("pricing", "set", "demo/demo", "--input", "1000", "--output", "1000", "--wait", "all")
    key_id, key = shared.create_key("browsed")
    for words, agent in ((50, "dear/1"), (1, "cheap/1")):
        assert send(shared, key, "word " * words, x_request_id="twice", user_agent=agent).status == 200
    rows(shared, key_id, count=2)

    sign_in(browser, f"http://{shared.host}:7949", shared.token, f"requests?key={key_id}&provider=demo&sort=-cost")
    for place, agent in enumerate(("dear/1", "cheap/1")):
        browser.click(f"tr[data-request=twice] button >> nth={place}")
        browser.see(f"dialog dd:text-is('{agent}')")
        browser.press("Escape")
    quiet(browser)


def test_a_list_is_sorted_and_filtered_by_cost_and_latency(shared):
    shared.ctl("pricing", "set", "demo/demo", "--input", "1000", "--output", "1000", "--wait", "all")
    key_id, key = shared.create_key("ranked")
    for words in (5, 40, 1, 20, 10, 30, 2):
        assert send(shared, key, "word " * words).status == 200
    listed = rows(shared, key_id, count=7)

    for flag, field in (("cost", "cost_nano_usd"), ("latency", "latency_us")):
        highest = sorted((row[field] for row in listed), reverse=True)
        assert [row[field] for row in rows(shared, key_id, "--sort", flag, "--limit", "2")] == highest[:2]
    third = sorted(row["cost_nano_usd"] for row in listed)[-3]
    assert rows(shared, key_id, "--min-cost", f"{third / 1e9:.9f}") == [
        r for r in listed if r["cost_nano_usd"] >= third
    ]
    assert rows(shared, key_id, "--min-latency", "1h") == []


@pytest.mark.parametrize(
    ("query", "text"),
    [
        ("sort=status", "-latency or -cost"),
        ("sort=-cost&page_token=5", "one page"),
        ("min_cost_usd=-1", "0 to 1000000"),
        ("min_cost_usd=nan", "0 to 1000000"),
        ("min_cost_usd=cheap", "want a number"),
        ("min_latency_ms=99999999999", "0 to 86400000"),
    ],
)
def test_a_wrong_bound_or_order_is_rejected(shared, query, text):
    response = rest(shared, "GET", f"usage/log?{query}")
    assert response.status == 400 and text in response.json()["error"]["message"]


def test_a_client_that_gives_up_has_that_outcome_and_its_wait(shared):
    key_id, key = shared.create_key("impatient")
    with pytest.raises(TimeoutError):
        send(shared, key, model="demo/demo-hang", timeout=1)
    [row] = rows(shared, key_id, count=1)
    assert row["outcome"] == "cancelled"
    assert row["error"] == f"The client gave up after {row['latency_us'] // 1000 / 1000:g} s."
    assert ctl(shared, "requests", "list", "--key", key_id).stdout.splitlines()[1].split()[1] == "cancelled"
    assert rows(shared, key_id, "--status", "cancelled") == [row]
    shown = [line.split() for line in ctl(shared, "requests", "get", row["log_id"]).stdout.splitlines()]
    assert ["status", "cancelled"] in shown and ["status", "0"] not in shown


def test_a_visit_to_the_key_page_is_no_request(shared):
    made = json.loads(shared.ctl("keys", "create", "--name", "visitor", "--wait", "all").stdout)
    key_id, key = made["id"], made["value"]
    assert b'"v1/models?for=key-page"' in request(shared.proxy, "GET", "/key").body
    for path in ("/v1/key", "/v1/key/usage", "/v1/models?for=key-page"):
        assert request(shared.proxy, "GET", path, headers={"authorization": f"Bearer {key}"}).status == 200
    assert send(shared, key).status == 200
    rows(shared, key_id, count=1)
    assert len(json.loads(shared.ctl("requests", "list", "--key", key_id).stdout)["entries"]) == 1


def understood(done: subprocess.CompletedProcess[str]) -> list[datetime]:
    assert done.returncode == 0, done.stderr
    return [datetime.fromisoformat(line.split("(")[1].rstrip(")")) for line in done.stderr.splitlines() if "(" in line]


def test_a_local_time_is_read_in_the_zone_that_the_output_names(shared):
    def listed(*flags):
        return ctl(shared, "requests", "list", *flags, TZ=INDIA_TZ)

    dated = listed("--since", "2027-01-06 14:03")
    assert dated.stderr == "--since is 2027-01-06 14:03:00 IST (2027-01-06T08:33:00Z)\n"
    assert understood(listed("--since", "2027-01-06 14:03 utc")) == [datetime(2027, 1, 6, 14, 3, tzinfo=UTC)]

    since, until_then = understood(listed("--since", "23:50", "--until", "0:10"))
    assert f"{since.astimezone(INDIA):%H:%M}" == "23:50" and until_then - since == timedelta(minutes=20)
    assert timedelta() <= datetime.now(UTC) - since < timedelta(days=1, minutes=5)

    for wrong in ("25:00", "14:60", "2027-02-30 14:03", "14:03 PST"):
        rejected = listed("--since", wrong)
        assert rejected.returncode == 2 and wrong in rejected.stderr and '"14:03"' in rejected.stderr

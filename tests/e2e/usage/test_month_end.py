"""Chargeback, the causes of a change in cost, and those of missed prompt caches."""

from __future__ import annotations

import csv
import json
import re
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from observability.test_webhooks import SECRET, receiver  # noqa: F401
from support import usage_rows
from support.caching_provider import CachingProvider, turn
from support.elastic import PLANES, elastic, new_key, shut_down
from support.node import until
from support.plans import rest
from support.released import admin

from usage.test_prompt_cache import logged, provider  # noqa: F401
from usage.test_request_log import sheet, shown

DOLLAR = 10**9
PADDING = "These words make the prompt long enough for a cache. " * 80


def grouped(node, query, field="requests"):
    return {group["group"]: group[field] for group in admin(node, "GET", f"usage/summary?{query}")["groups"]}


def exported(node, *flags):
    return list(csv.DictReader(shown(node, "table", "usage", "export", "-f", "-", *flags).splitlines()))


def past(node, requests):
    """Each is its time, its path, its model and its cost in dollars."""
    rows = [
        usage_rows.Row(
            int(at.timestamp()) * 10**6 + i, "k", path, "p", model, 200, "success", 0, 1000, 10, usd * DOLLAR
        )
        for i, (at, path, model, usd) in enumerate(sorted(requests))
    ]
    usage_rows.write(f"{node.state}/traffic.db", "n1", rows)


def restart(node, change):
    shut_down(node)
    change()
    for plane in PLANES:
        node.spawn(plane)
    node.wait_ready(60)


def midnight(days_ago=0):
    return datetime.now(UTC).replace(hour=0, minute=0, second=0, microsecond=0) - timedelta(days_ago)


def test_spend_is_grouped_by_credential_and_by_the_nearest_metadata(node, provider):  # noqa: F811
    node.ctl("teams", "create", "eng", "--metadata", '{"cost_center": "100", "site": "Zürich"}')
    node.ctl("teams", "create", "eng/web", "--metadata", '{"cost_center": 200}')
    node.ctl("teams", "create", "eng/web/ui", "--metadata", '{"cost_center": null}')
    keys = [
        ("/eng/search/ann",),
        ("/eng/web/ui/bob",),
        ("/eng/web/bot", "--metadata", '{"cost_center": "=300"}'),
        ("/engine",),
    ]
    for i, flags in enumerate(keys):
        secret = new_key(node, f"key{i}", "--user-path", *flags)[1]
        for _ in range(i + 1):
            turn(node, secret, 2000, 500)
    logged(node, 10)

    assert grouped(node, "group_by=metadata.cost_center") == {"100": 1, "200": 2, "=300": 3, "": 4}
    assert grouped(node, "group_by=metadata.site,provider") == {"Zürich,caching": 6, ",caching": 4}
    assert grouped(node, "group_by=credential") == {name: provider.credentials.count(name) for name in ("east", "west")}
    table = sheet(node, "usage", "summary", "--group-by", "metadata.cost_center,PROVIDER", "--no-total")
    assert {row["metadata_cost_center"] for row in table} == {"100", "200", "'=300", ""}

    rows = exported(node, "--month", "this-month")
    assert list(rows[0]) == [
        *("month", "team", "person", "model", "requests", "input_tokens", "output_tokens", "cost_usd"),
        *("unpriced_requests", "estimated_requests", "estimated_cost_usd"),
        *("provider", "cached_input_tokens", "cache_creation_input_tokens"),
    ]
    assert (rows[0]["provider"], rows[0]["cached_input_tokens"], rows[0]["cache_creation_input_tokens"]) == (
        ("caching", "2000", "500")
    )
    by_centre = exported(node, "--month", "this-month", "--group-by", "metadata.cost_center,provider")
    assert {row["metadata.cost_center"]: row["requests"] for row in by_centre} == {
        "100": "1",
        "200": "2",
        "'=300": "3",
        "": "4",
    }

    month = admin(node, "GET", "usage/summary?group_by=team&period=this_month")
    assert month["forecast_nano_usd"] >= month["total"]["cost_nano_usd"] == 85_000_000
    assert admin(node, "GET", "usage/teams")["forecast_nano_usd"] == pytest.approx(month["forecast_nano_usd"], 0.01)
    assert not admin(node, "GET", "usage/teams?period=last_month").get("forecast_nano_usd")


def test_a_month_begins_in_the_clusters_time_zone(node):
    end = (midnight().replace(day=1) - timedelta(1)).replace(day=1)
    begin = (end - timedelta(1)).replace(day=1)
    hours = [
        begin - timedelta(hours=10),
        begin - timedelta(hours=8),
        end - timedelta(hours=10),
        end - timedelta(hours=8),
    ]
    node.extra_env["AURORA_STORAGE_TRAFFIC_MAX_AGE"] = "100d"
    restart(node, lambda: past(node, [(at, "/eng", "m", 2**i) for i, at in enumerate(hours)]))
    node.ctl("calendars", "set", "default", "--time-zone", "Asia/Tokyo")

    def cost(*flags):
        [row] = exported(node, "--month", f"{begin:%Y-%m}", *flags)
        assert row["month"] == f"{begin:%Y-%m}"
        return float(row["cost_usd"])

    assert (cost(), cost("--time-zone", "cluster"), cost("--time-zone", "pacific/auckland")) == (12, 6, 3)
    for query, reason in {
        "period=last_month&time_zone=Mars": "Europe/Berlin",
        "period=today&time_zone=cluster": "only with a month",
        "period=last_month&time_zone=cluster&group_by=day": "groups by day",
    }.items():
        response = rest(node, "GET", f"usage/summary?{query}")
        assert (response.status, reason in response.body.decode()) == (400, True), response.body


def test_why_names_the_causes_and_a_team_sees_only_its_own(node):
    before, after = midnight(2) + timedelta(hours=12), midnight(1) + timedelta(hours=12)
    requests = [(before, "/eng/ann", "small", 1)] * 10 + [(after, "/eng/ann", "large", 4)] * 10
    requests += [(before, "/ops/bob", "small", 1)] * 5 + [(after, "/ops/bob", "small", 1)] * 12
    restart(node, lambda: past(node, requests))

    assert re.findall(
        r"(?m)^([+-]\S+) +(\S+) +(.*?) *$", shown(node, "table", "usage", "why", "--period", "yesterday")
    ) == [
        ("+$37.00", "in", "all"),
        ("+$30.00", "/eng/ann", "another model, p/small to p/large"),
        ("+$7.00", "/ops/bob", "more requests, 5 to 12"),
    ]
    against = json.loads(node.ctl("usage", "why", "--period", "yesterday", "--against", f"{midnight(8):%F}").stdout)
    assert (against["earlier_cost_nano_usd"], against["earlier_until"]) == (0, f"{midnight(7):%FT%TZ}")
    today = admin(node, "GET", "usage/why?period=today")
    assert datetime.fromisoformat(today["until"]) - datetime.fromisoformat(today["earlier_until"]) == timedelta(1)
    months = admin(node, "GET", "usage/why?period=2026-03")
    assert [months[name][:10] for name in ("earlier_since", "earlier_until", "until")] == [
        *("2026-02-01", "2026-03-01", "2026-04-01")
    ]

    token = admin(node, "POST", "admin-tokens", {"name": "ops", "role": "team", "user_path": "/ops"})["value"]

    def as_team(path):
        return node.request(node.rest, "GET", f"/admin/api/v1/{path}", None, {"authorization": f"Bearer {token}"})

    own = as_team("usage/why?period=yesterday").json()
    assert [(cause["user_path"], cause["nano_usd"]) for cause in own["causes"]] == [("/ops/bob", 7 * DOLLAR)]
    assert {as_team(f"usage/{report}?user_path=/eng").status for report in ("why", "cache-misses")} == {403}


def test_a_day_far_above_the_usual_one_is_sent_with_its_causes(node, receiver):  # noqa: F811
    admin(node, "PUT", "webhooks/ops", {"url": receiver.url, "secret": SECRET, "events": ["spend_spike"]})
    usual = [(midnight(days), f"/{team}/ann", "small", 10) for days in range(1, 9) for team in ("eng", "ops")]
    today = [(midnight(), "/eng/ann", "small", 10)] * 9 + [(midnight(), "/ops/ann", "small", 10)] * 2
    restart(node, lambda: past(node, [*usual, *today, (midnight(), "/new/ann", "small", 500)]))

    [event] = until(lambda: receiver.of("spend_spike"), "the event arrives", 60)
    assert event.data["message"] == (
        f"/eng on {midnight():%F} is far above its usual day: $90.00 so far, against $10.00 on {midnight(3):%F}. "
        "Causes: +$80.00 /eng/ann more requests, 1 to 9"
    )

    # After a restart, only the team that has joined it is reported.
    restart(node, lambda: past(node, [(midnight() + timedelta(seconds=1), "/ops/ann", "small", 100)]))
    until(lambda: any(one.data["message"].startswith("/ops") for one in receiver.of("spend_spike")), "it arrives", 60)
    assert [one["type"] for one in admin(node, "GET", "events?last=100")["events"]].count("spend_spike") == 2


class Agent:
    """Its provider reports the reads and writes that the last message names."""

    def __init__(self, key, name, session=True):
        self.headers = {"x-api-key": key, "user-agent": f"{name}/1.2.3"}
        self.headers |= {"x-claude-code-session-id": f"session-of-{name}"} if session else {}
        self.body = {"model": "caching/large", "max_tokens": 10, "system": f"Secret rules. {PADDING}"}
        self.body["tools"] = [{"name": "read", "input_schema": {"type": "object"}}]
        self.history, self.tokens = [{"role": "user", "content": f"I am {name}."}], 0

    def send(self, node, hit=True, **changes):
        self.body |= changes
        read, self.tokens = self.tokens if hit else 0, max(self.tokens + 1000, 50_000)
        self.history.append({"role": "assistant", "content": "Go on."})
        last = {"role": "user", "content": f"read {read}, write {self.tokens - read}"}
        body = {**self.body, "messages": [*self.history, last]}
        response = node.request(node.proxy, "POST", "/v1/messages", body, self.headers)
        assert response.status == 200, response.body
        self.history.append({"role": "user", "content": "Done."})


def test_misses_get_their_causes_across_the_nodes_of_a_cluster():
    caching = CachingProvider()
    try:
        with elastic() as cluster:
            first, second, third = cluster.nodes
            caching.register(first, "east")
            key = new_key(first, "agents", "--user-path", "/eng/ann")[1]
            changes = {
                "clock": {"system": f"It is 12:01. {PADDING}"},
                "plugins": {"tools": [{"name": "write", "input_schema": {"type": "object"}}]},
                "switcher": {"model": "caching/small"},
                "diagnosed": {"diagnostics": {"previous_message_id": "msg_1"}},
            }
            for name, change in changes.items():
                agent = Agent(key, name, session=name != "clock")
                agent.send(first)
                agent.send(second)
                agent.send(third, hit=False, **change)
                agent.send(first)
            logged(first, 16)

            report = admin(second, "GET", "usage/cache-misses")
            assert {
                group["client_program"]: (group["cause"], group["vendor_diagnosis"]) for group in report["groups"]
            } == {
                "clock": ("system_prompt", ""),
                "plugins": ("tools", ""),
                "switcher": ("model", ""),
                "diagnosed": ("history", "messages_changed"),
            }
            # 52 000 tokens were written at $5 a million, instead of being read at $1.
            assert {(g["team"], g["misses"], g["lost_nano_usd"]) for g in report["groups"]} == {
                ("/eng", 1, 208_000_000)
            }
            assert re.search(
                r"/eng +clock +system_prompt +1 +\$0\.208 .*timestamp", shown(third, "table", "usage", "cache-misses")
            )
            third.ctl("requests", "get", report["groups"][0]["log_id"])
            assert not any(b"Secret rules" in file.read_bytes() for file in Path(third.state).glob("traffic*"))

            first.kill("dataplane")
            assert len(admin(first, "GET", "usage/cache-misses?session=session-of-plugins")["groups"]) == 1
    finally:
        caching.stop()

"""Compares Aurora's report of missed prompt caches with what the mock has billed, and with the planted causes."""

from __future__ import annotations

import collections
import itertools
import math

from support.day.accounting import CACHE_S, dollars
from support.day.figures import Figure, Side
from support.day.provider import Call
from support.elastic import eventually
from support.node import Node
from support.released import admin

LOST_TOKENS_MIN = 1024  # OpenAI rounds its hits down.
WRONG_PERCENT_MAX = 5


def true_cause(previous: Call, call: Call) -> str:
    planted = call.request.planted
    if planted == "no_cache_marks":
        return planted
    if call.at - previous.at > CACHE_S:
        return "pause"
    is_changed = call.request.changes != previous.request.changes
    if call.account != previous.account and not (is_changed and planted == "model"):
        return "credential"
    return "history" if planted in ("cleared", "edited") else planted


def lost_dollars(previous: Call, call: Call) -> float:
    assert previous.usage and call.usage
    usage = call.usage
    lost = min(previous.usage.input, usage.input) - usage.read
    written = min(lost, usage.written)
    as_hit = usage._replace(read=usage.read + lost, written=usage.written - written, plain=usage.plain - lost + written)
    return call.dollars - dollars(call.provider.vendor, as_hit) if lost >= LOST_TOKENS_MIN else 0


def figures(side: Side, node: Node) -> list[Figure]:
    """Each person's dollars are compared by cause, so the mistakes of different agents cannot cancel out."""
    served = [call for call in side.mock.calls if call.usage]
    conversations = collections.defaultdict(list)
    for call in served:
        conversations[call.request.conversation].append(call)
    true: dict[tuple[str, str], float] = collections.defaultdict(float)
    for calls in conversations.values():
        for previous, call in itertools.pairwise(calls):
            true[call.request.person, true_cause(previous, call)] += lost_dollars(previous, call)

    def logged() -> int:
        total = admin(node, "GET", "usage/summary?group_by=model")["total"]
        return int(total["requests"] - total["errors"])

    eventually(logged, len(served))
    reported: dict[tuple[str, str], float] = collections.defaultdict(float)
    for person in {person for person, _ in true}:
        for group in admin(node, "GET", f"usage/cache-misses?person={person}")["groups"]:
            reported[person, group["cause"]] += group["lost_nano_usd"] / 1e9

    lost = sum(true.values()) or math.nan
    missing = sum(max(usd - reported.get(key, 0), 0) for key, usd in true.items())
    invented = sum(max(usd - true.get(key, 0), 0) for key, usd in reported.items())
    return [
        Figure("lost by missed caches, USD", lost, None, None),
        Figure("of that without its cause, %", 100 * missing / lost, None, WRONG_PERCENT_MAX),
        Figure("reported with another cause, %", 100 * invented / lost, None, WRONG_PERCENT_MAX),
    ]

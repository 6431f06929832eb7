"""The ordinary day, and one scenario for each way in which a gateway can be worse than a direct client."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace

from support.day.figures import Measure, Side
from support.day.provider import Call, Fault, Provider
from support.day.responses import Error
from support.day.traffic import GPT, LAST_TURN, TURN_S, Agents, Group, Short

MEMORY_LIMIT_MIB = 1024
TPM = 2_000_000
OUTAGE_S, PAUSE_S = 40, 5


@dataclass(frozen=True)
class Scenario:
    name: str
    seconds: float
    providers: Sequence[Provider]
    groups: Sequence[Group]
    fault: Fault = lambda _: None
    measures: Sequence[Measure] = ()
    warm_up_s: float = TURN_S  # It has no faults and is not measured.
    strategy: str = ""  # With a strategy, all targets have the same order.
    body_memory_mib: int = MEMORY_LIMIT_MIB // 2
    none_fails: bool = False  # Otherwise as many requests may fail as of the direct client.
    guarded: bool = False  # The recommended guardrails apply.
    edited: bool = False  # An administrator makes harmless changes.
    explained: bool = False  # The report of missed caches is compared with the causes that were planted.
    above_ideal: float | None = 3
    added_p99_s: float | None = 0.5


def one_in_fifty(call: Call) -> Error | None:
    errors = (Error(429, retry_after=1), Error(429), Error(500), Error(529))
    return errors[int(call.draw * 50 * len(errors))] if call.draw < 1 / 50 else None


def share_gets(share: float, error: Error) -> Fault:
    return lambda call: error if call.provider.primary and call.draw < share else None


def first_get(count: int, error: Error) -> Fault:
    return lambda call: error if call.provider.primary and call.position < count and call.attempt == 1 else None


def culprit_gets(error: Error) -> Fault:
    return lambda call: error if call.provider.primary and not call.request.group.judged else None


def outage(call: Call) -> Error | None:
    return Error(503) if call.provider.primary and call.at < OUTAGE_S else None


def pause(call: Call) -> Error | None:
    return Error(429, reset_s=PAUSE_S - call.at) if call.at < PAUSE_S else None


def left_primary(most: float) -> Measure:
    return Measure("left the primary, %", Side.left_primary, most)


ANTHROPIC, BEDROCK_FALLBACK = Provider("anthropic"), Provider("bedrock", primary=False)
ONE_ACCOUNT = [ANTHROPIC, Provider("anthropic", primary=False)]
FOUR_ACCOUNTS = [Provider("anthropic", 4), BEDROCK_FALLBACK]
TWO_VENDORS = [*FOUR_ACCOUNTS, Provider("openai", 4), Provider("openai", primary=False)]
PAUSING = [Provider("openai"), Provider("openrouter"), Provider("bedrock")]
LOW_REMAINING = Provider("anthropic", quota={"input-tokens": TPM}, remaining=0.09)

SHORT = Short(name="short", per_second=3)
SPARSE = Short(name="short", per_second=0.5, nodes=1)  # No response is in flight whose success could end a pause.
TEAM = [Agents(name="claude", count=80), Short(name="short", per_second=1)]
MIXED_TEAM = [
    Agents(name="claude", count=56, silent_share=0.01),
    Agents(name="codex", model=GPT, count=24, silent_share=0.01),
    Short(name="short", per_second=2),
    Short(name="chat", model=GPT, per_second=1),
]
EIGHT_TURNS_A_SECOND = Agents(name="claude", count=8 * TURN_S, first_turn=25)
COLLEAGUES, OTHER_KEY = Agents(name="claude", count=24), Agents(name="other", key="other", count=24)
CULPRIT = Short(name="culprit", per_second=1, one_person=True, judged=False)
SAME_START = Agents(name="claude", count=40, first_turn=0, same_start=True, one_person=True)
SLOW = Agents(name="slow", count=300, first_turn=25, silent_share=1, silent_s=45, spread_s=40, nodes=1)
GREEDY = replace(SLOW, count=120, first_turn=LAST_TURN, silent_s=35, spread_s=25, judged=False)

NO_ERRORS = Measure("errors before clients' retries", Side.errors, 0)
PROBED = [
    Measure("primary without a call, s", Side.longest_gap, 10),
    Measure(
        "short requests elsewhere after 45 s, %",
        lambda side: side.left_primary(lambda request: request.turn is None and request.due > 45),
        0,
    ),
]
LONG_PAUSE = first_get(1, Error(503, retry_after=600))

CACHE = [
    Scenario("429-retry-after", 120, FOUR_ACCOUNTS, TEAM, share_gets(0.01, Error(429, retry_after=1))),
    Scenario("429-bare", 120, FOUR_ACCOUNTS, TEAM, share_gets(0.01, Error(429))),
    Scenario("five-500s", 360, ONE_ACCOUNT, TEAM, first_get(5, Error(500))),
    Scenario(
        "latency",
        120,
        ONE_ACCOUNT,
        TEAM,
        measures=[Measure("most moves in five minutes", Side.most_moves, 1)],
        strategy="latency",
    ),
    Scenario("429-spill", 120, ONE_ACCOUNT, TEAM, share_gets(0.02, Error(429)), [left_primary(4)]),
    Scenario("529-spill", 120, ONE_ACCOUNT, TEAM, share_gets(0.08, Error(529)), [left_primary(16)]),
    Scenario(
        "person-500s",
        45,
        ONE_ACCOUNT,
        [replace(CULPRIT, per_second=5, count=5), COLLEAGUES, OTHER_KEY, replace(SHORT, key="other")],
        culprit_gets(Error(500)),
        [left_primary(0)],
    ),
    Scenario("long-pause", 60, ONE_ACCOUNT, [SPARSE], LONG_PAUSE, PROBED, warm_up_s=0, none_fails=True),
    Scenario("long-pause-busy", 90, ONE_ACCOUNT, TEAM, LONG_PAUSE, PROBED, none_fails=True),
    *(
        Scenario(
            name,
            2 * TURN_S,
            TWO_VENDORS,
            [replace(SAME_START, session_ids=ids), replace(SAME_START, session_ids=ids, name="codex", model=GPT)],
            # A random choice puts more than 19 of 40 on one of four accounts in one run of 400.
            measures=[Measure("most sessions of 40 on an account", Side.busiest_account, 19)],
        )
        for name, ids in (("same-start", 1), ("same-start-no-id", 0))
    ),
    Scenario(
        "outage",
        180,
        TWO_VENDORS,
        MIXED_TEAM,
        outage,
        [Measure("most moves in five minutes after it", lambda side: side.most_moves(since=OUTAGE_S), 1)],
        none_fails=True,
        above_ideal=None,
        added_p99_s=None,
    ),
]

PACING = [
    *(
        Scenario(name, 30, [provider], [EIGHT_TURNS_A_SECOND, *others], measures=[NO_ERRORS], warm_up_s=0)
        for name, provider, others in (
            ("low-remaining", LOW_REMAINING, []),
            ("capacity", replace(LOW_REMAINING, capacity={"input_tokens_per_minute": TPM}), [SHORT]),
            ("capacity-share", replace(ANTHROPIC, capacity={"input_tokens_per_minute": TPM}), [SHORT]),
        )
    ),
    Scenario(
        "bedrock",
        30,
        [Provider("bedrock", quota={"tokens": TPM}, capacity={"tokens_per_minute": TPM, "output_weight": 5})],
        [Agents(name="claude", count=2 * TURN_S, first_turn=1)],
        measures=[NO_ERRORS, Measure("no first token within 2 s", Side.slow, 0, above_direct=True)],
        warm_up_s=0,
    ),
    *(
        Scenario(
            f"pause-{provider.vendor}",
            15,
            [provider],
            [Agents(name="agent", model=provider.model, count=12), replace(SHORT, model=provider.model, per_second=1)],
            pause,
            none_fails=True,
        )
        for provider in PAUSING
    ),
    *(
        Scenario(
            f"pause-{provider.vendor}-alone",
            PAUSE_S,
            [provider],
            [replace(SHORT, model=provider.model, per_second=100, count=1)],
            pause,
            warm_up_s=0,
            none_fails=True,
            added_p99_s=None,
        )
        for provider in PAUSING
    ),
    Scenario(
        "spending-cap",
        15,
        [ANTHROPIC],
        [COLLEAGUES, SHORT],
        share_gets(1, Error(429, spending_cap=True)),
        [Measure("clients that do not read the reason", Side.without_reason, 0)],
        above_ideal=None,
        added_p99_s=None,
    ),
]

PEOPLE = [
    Scenario("slow-requests", SLOW.spread_s, ONE_ACCOUNT, [SLOW], measures=[NO_ERRORS], warm_up_s=0),
    Scenario(
        "person-429s",
        30,
        [ANTHROPIC],
        [replace(CULPRIT, count=20), COLLEAGUES, SHORT],
        culprit_gets(Error(429, retry_after=5)),
        [NO_ERRORS],
    ),
    *(
        Scenario(
            name,
            3 * TURN_S,
            ONE_ACCOUNT,
            [replace(GREEDY, one_person=one_person), replace(others, nodes=1)],
            measures=[NO_ERRORS],
            warm_up_s=0,
            body_memory_mib=64,
        )
        for name, one_person, others in (("greedy-person", True, COLLEAGUES), ("invented-people", False, OTHER_KEY))
    ),
]

DAY = Scenario("day", 360, TWO_VENDORS, MIXED_TEAM, one_in_fifty)
GUARDED_DAY = replace(DAY, name="guardrails", guarded=True, none_fails=True)
EDITED_DAY = replace(DAY, name="edits", edited=True)
PLANTED = ["", "pause", "tools", "system_prompt", "cleared", "edited"]
MISSING_DAY = Scenario(
    "cache-misses",
    360,
    [Provider("anthropic", 4), Provider("openai", 4)],
    [
        *(Agents(name=f"claude-{p}", count=4, first_turn=12, planted=p) for p in (*PLANTED, "model", "no_cache_marks")),
        *(Agents(name=f"codex-{p}", model=GPT, count=4, first_turn=12, planted=p) for p in PLANTED),
        SHORT,
    ],
    share_gets(0.01, Error(429, retry_after=20)),
    explained=True,
    above_ideal=None,
    added_p99_s=None,
)

SCENARIOS = {s.name: s for s in (DAY, GUARDED_DAY, EDITED_DAY, MISSING_DAY, *CACHE, *PACING, *PEOPLE)}

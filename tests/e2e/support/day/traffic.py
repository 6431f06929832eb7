"""Plans who sends what and when. A plan depends only on the seed, so that both sides of a comparison get the same."""

from __future__ import annotations

import random
from dataclasses import dataclass

TURN_S = 12
FIRST_TOKENS, TURN_TOKENS, LAST_TURN = 50_000, 2000, 50
CLAUDE, OTHER_CLAUDE, GPT = "claude-sonnet-4-5", "claude-sonnet-4-6", "gpt-5"
CHANGE_EVERY, LONG_PAUSE_S = 6, 300


@dataclass(frozen=True, kw_only=True)
class Group:
    """Clients that behave alike."""

    name: str
    model: str = CLAUDE
    key: str = "team"
    one_person: bool = False
    nodes: int = 3  # Each call goes to a random one of these, as behind an ingress.
    judged: bool = True  # False is for those who cause a scenario's problem, and may suffer from it.

    def person(self, number: int) -> str:
        return self.name if self.one_person else f"{self.name}{number}"

    def plan(self, rng: random.Random, begin: float, end: float) -> list[list[Request]]:
        """Returns the requests of each client, which sends one at a time."""
        raise NotImplementedError


@dataclass(frozen=True)
class Request:
    group: Group
    person: str
    conversation: str
    due: float
    first_token_s: float  # The provider needs this long if everything is cached.
    output_tokens: int
    turn: int | None = None  # A short request has none.
    resumed: bool = False  # The earlier turns were sent before the run.
    session_id: bool = False
    same_start: bool = False
    silent_s: float = 0
    planted: str = ""  # as in Agents
    changes: int = 0  # The planted change has been made so often.

    @property
    def id(self) -> str:
        return f"{self.conversation}/{self.turn or 0}"


@dataclass(frozen=True, kw_only=True)
class Agents(Group):
    """Claude Code or Codex, by the model. An agent begins a new conversation after the last turn."""

    count: int
    first_turn: int | None = None  # By default, each agent is at a random point of its conversation.
    spread_s: float = TURN_S  # The agents begin one after the other within this time.
    session_ids: float = 0.75
    same_start: bool = False
    silent_share: float = 0
    silent_s: float = 60
    # What makes an agent miss the cache now and then: pause, model, tools, system_prompt, no_cache_marks, or a history
    # that is cleared or edited.
    planted: str = ""

    def plan(self, rng: random.Random, begin: float, end: float) -> list[list[Request]]:
        return [self.plan_agent(number, rng, begin, end) for number in range(self.count)]

    def plan_agent(self, number: int, rng: random.Random, begin: float, end: float) -> list[Request]:
        requests: list[Request] = []
        first = rng.randint(1, LAST_TURN) if self.first_turn is None else self.first_turn
        due, salt = begin + self.spread_s * (number + rng.random()) / self.count, rng.getrandbits(24)
        while due < end:
            conversation, turn = divmod(first + len(requests), LAST_TURN + 1)
            request = Request(
                self,
                self.person(number),
                f"{self.name}{number}-{salt + conversation:x}",
                due,
                first_token_s=rng.uniform(0.3, 0.7),
                output_tokens=rng.randint(200, 600),
                turn=turn,
                resumed=turn > 0 and not requests,
                session_id=number < self.session_ids * self.count,
                same_start=self.same_start,
                silent_s=self.silent_s if rng.random() < self.silent_share else 0,
                planted=self.planted,
                changes=len(requests) // CHANGE_EVERY if self.planted else 0,
            )
            requests.append(request)
            due += TURN_S * rng.uniform(0.75, 1.25) + request.silent_s
            due += LONG_PAUSE_S if self.planted == "pause" and len(requests) == 2 else 0
        return requests


@dataclass(frozen=True, kw_only=True)
class Short(Group):
    """Independent requests that are too short to be cached."""

    per_second: float
    count: int | None = None  # With a count they begin at second 0. Otherwise they last for the whole run.

    def plan(self, rng: random.Random, begin: float, end: float) -> list[list[Request]]:
        slots = range(self.count) if self.count else range(round(begin * self.per_second), round(end * self.per_second))
        times = [(slot + rng.random()) / self.per_second for slot in slots]
        return [
            [Request(self, self.person(i % 20), f"{self.name}{i}", due, rng.uniform(0.2, 0.4), rng.randint(10, 50))]
            for i, due in enumerate(times)
        ]

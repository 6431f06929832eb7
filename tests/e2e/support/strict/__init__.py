"""What real providers are known to reject. Each rule names its source: a public report as OWNER/REPOSITORY#NUMBER, an
SDK, a vendor's guide, or a recording in the cassettes of pydantic/pydantic-ai.

The rules share nothing with the gateway's capabilities, so that an error there shows here. `replay.py rules` compares
them with recorded requests that the real providers accepted.
"""

from . import claude, openai, others  # noqa: F401 (they add their rules)
from .rules import RULES, Request, items_of, problem_of

__all__ = ["RULES", "Request", "items_of", "problem_of"]

"""What Gemini and Cohere reject."""

import re
from itertools import pairwise

from .rules import (
    Json,
    Request,
    functions,
    parts_of,
    rule,
    schema_of,
    subschemas,
)

# Gemini

BUDGETS = {r"2\.5-pro": range(128, 32769), r"2\.5-flash$": range(24577), r"2\.5-flash-lite": [0, *range(512, 24577)]}


def thinking_config(r: Request) -> Json:
    return dict(r.body.get("generationConfig", {}).get("thinkingConfig", {}))


def budget_rejected(r: Request) -> bool:
    budget = thinking_config(r).get("thinkingBudget", -1)
    return budget != -1 and any(
        re.search(model, r.model) and budget not in allowed for model, allowed in BUDGETS.items()
    )


def count_of(message: Json, kind: str) -> int:
    return sum(kind in part for part in parts_of(message))


def unsigned_calls(r: Request) -> bool:
    """Only the steps since the user's latest text are checked."""
    texts = [i for i, message in enumerate(r.messages) if message.get("role") != "model" and count_of(message, "text")]
    steps = [
        [p for p in parts_of(message) if "functionCall" in p] for message in r.messages[texts[-1] if texts else 0 :]
    ]
    return any(calls and not calls[0].get("thoughtSignature") for calls in steps)


def dangling_references(r: Request) -> list[str]:
    schemas = [schema_of(tool) for tool in functions(r)]
    references = [(root, s["$ref"]) for root in schemas for s in subschemas(root) if s.get("$ref", "#") != "#"]
    return [ref for root, ref in references if ref.split("/")[-1] not in root.get(ref.split("/")[1], {})]


rule("gemini", "", "", "Google's guide to thinking", "The thinking budget is invalid for this model.", budget_rejected)
rule(
    "gemini",
    "",
    "",
    "cloudwego/eino-ext#762",
    "Please enable tool_config.include_server_side_tool_invocations to use Built-in tools with Function calling.",
    lambda r: (
        {"googleSearch", "functionDeclarations"} <= {name for tool in r.body.get("tools", []) for name in tool}
        and not r.body.get("toolConfig", {}).get("includeServerSideToolInvocations")
    ),
)
rule(
    "gemini",
    "",
    r"3(\.1)?-pro|3\.[7-9]-flash",
    "pydantic-ai, profiles/google.py",
    "Thinking level MINIMAL is not supported.",
    lambda r: thinking_config(r).get("thinkingLevel", "").lower() == "minimal",
)
rule(
    "gemini",
    "",
    r"gemini-2",
    "Google's guide to thinking",
    "Thinking level is not supported for this model.",
    lambda r: "thinkingLevel" in thinking_config(r),
)
rule(
    "gemini",
    "",
    "",
    "deepnoodle-ai/dive#287",
    "Requests ending with a model turn are not supported.",
    lambda r: 0 < count_of(r.messages[-1], "functionResponse") < len(parts_of(r.messages[-1])),
)
rule(
    "gemini",
    "",
    "",
    "cloudwego/eino-ext#571",
    "The numbers of function response parts and function call parts differ.",
    lambda r: any(
        sum("functionCall" in p for p in a) != sum("functionResponse" in p for p in b) for a, b in pairwise(r.turns)
    ),
)
rule(
    "gemini",
    "",
    "",
    "Google's guide to function calling",
    "A function call turn must come after a user turn.",
    lambda r: count_of(r.messages[0], "functionCall") > 0,
)
rule(
    "gemini",
    "",
    r"gemini-[3-9]",
    "BerriAI/litellm#16893",
    "Function call is missing a thought_signature.",
    unsigned_calls,
)
rule(
    "gemini", "", "", "JSON Schema: a reference needs its target", "Reference to undefined schema:", dangling_references
)

# Cohere

rule(
    "cohere",
    "",
    "",
    "cohere-python, the description of p",
    "p must be between 0.01 and 0.99.",
    lambda r: not 0.01 <= r.body.get("p", 0.5) <= 0.99,
)
rule(
    "cohere",
    "",
    "",
    "cohere-python, the description of k",
    "k must be between 0 and 500.",
    lambda r: not 0 <= r.body.get("k", 0) <= 500,
)
rule(
    "converse",
    "",
    "gpt-oss|qwen3",
    "crewAIInc/crewAI#3317, langgenius/dify-official-plugins#1767",
    "This model doesn't support the stopSequences field.",
    lambda r: r.body.get("inferenceConfig", {}).get("stopSequences"),
)

"""What Claude rejects on every platform, and what Bedrock rejects."""

import re
from functools import cache
from itertools import pairwise
from typing import Any

import botocore.session
from botocore.validate import ParamValidator

from .rules import (
    Json,
    Request,
    functions,
    given,
    objects_in,
    open_strict_objects,
    parts_of,
    repeated,
    root_unions,
    rule,
)

# Claude, on every platform

CLAUDE = "messages converse"
FIXED_SAMPLING = r"claude-(opus-4-[7-9]|(opus|sonnet|fable|mythos)-5)"
ALWAYS_THINKS = r"claude-(opus-5-[56]|sonnet-5-6|fable|mythos)"
NEVER_FORCED = r"claude-((opus|sonnet)-5-[56]|(fable|mythos)-5-[12])"
BEFORE_ADAPTIVE = r"claude-(3|\w+-4-[015]|\w+-4-2025)"


def claude_fields(r: Request) -> Json:
    """Under the names of Messages."""
    if r.protocol == "messages":
        return r.body
    options = r.body.get("inferenceConfig", {})
    names = {
        "max_tokens": "maxTokens",
        "temperature": "temperature",
        "top_p": "topP",
        "stop_sequences": "stopSequences",
    }
    return {
        **{ours: options.get(theirs) for ours, theirs in names.items()},
        **r.body.get("additionalModelRequestFields", {}),
    }


def thinking_type(r: Request) -> str:
    return str((claude_fields(r).get("thinking") or {}).get("type"))


def forces_tool(r: Request) -> bool:
    choice = r.body.get("toolConfig", {}).get("toolChoice", {})
    return "any" in choice or "tool" in choice or r.body.get("tool_choice", {}).get("type") in ("any", "tool")


def call_ids(blocks: list[Json]) -> list[str]:
    return [
        b["toolUse"]["toolUseId"] if "toolUse" in b else b["id"]
        for b in blocks
        if "toolUse" in b or b.get("type") == "tool_use"
    ]


def result_id(block: Json) -> str | None:
    return block.get("toolResult", {}).get("toolUseId") or (
        block["tool_use_id"] if block.get("type") == "tool_result" else None
    )


def calls_without_results(r: Request) -> set[str]:
    for first, second in pairwise(r.turns):
        calls = call_ids([block for block in first if block.get("toolUse", {}).get("type") != "server_tool_use"])
        leading = [result_id(block) for block in second if "cachePoint" not in block][: len(calls)]
        if missing := set(calls) - set(leading):
            return missing
    return set()


def budget_out_of_range(r: Request) -> bool:
    fields = claude_fields(r)
    return thinking_type(r) == "enabled" and not 1024 <= fields["thinking"]["budget_tokens"] < (
        fields["max_tokens"] or 1 << 30
    )


def is_thinking(block: Json) -> bool:
    return "reasoningContent" in block or block.get("type") in ("thinking", "redacted_thinking")


def calls_without_thinking(r: Request) -> bool:
    last = [parts_of(message) for message in r.messages if message["role"] == "assistant"][-1:]
    answered = any(result_id(block) for block in parts_of(r.messages[-1]))
    earlier = any(is_thinking(block) for block in r.blocks)
    return thinking_type(r) == "enabled" and answered and bool(last) and not earlier


def cache_marks(r: Request) -> list[Json]:
    return [o for o in objects_in(r.body) if o.get("cache_control") or "cachePoint" in o]


def beside_results(r: Request) -> set[str]:
    turns = [parts_of(message) for message in r.messages]
    return {kind for turn in turns if any(map(result_id, turn)) for block in turn for kind in block} - {"toolResult"}


rule(
    CLAUDE,
    "",
    "claude",
    "Anthropic's guide to tool use",
    "input_schema does not support at the top level:",
    root_unions,
)
rule(
    CLAUDE,
    "",
    "claude",
    "Anthropic's guide to structured outputs",
    "'additionalProperties' must be false.",
    open_strict_objects,
)
rule(
    CLAUDE,
    "",
    "claude",
    "Anthropic's guide to tool use",
    "`tool_use` ids must be unique:",
    lambda r: repeated(call_ids(r.blocks)),
)
rule(
    CLAUDE,
    "",
    "claude",
    "anthropic-sdk-python, ToolUseBlockParam",
    "tool_use.id: String should match pattern:",
    lambda r: [id for id in call_ids(r.blocks) if not re.fullmatch(r"[\w-]+", id)],
)
rule(
    CLAUDE, "", "", "V1ki/dsh-plugin-subscriptions#22", "No tool_result blocks immediately after", calls_without_results
)
rule(
    CLAUDE,
    "",
    "",
    "aws-samples/generative-ai-use-cases#1685",
    "Text content blocks must be non-empty.",
    lambda r: any(block.get("text") == "" for block in r.blocks),
)
rule(
    CLAUDE,
    "",
    "claude",
    "Anthropic's guide to extended thinking",
    "budget_tokens must be from 1024 to below max_tokens.",
    budget_out_of_range,
)
rule(
    CLAUDE,
    "",
    "claude",
    "Anthropic's guide to extended thinking",
    "Thinking may not be enabled when tool_choice forces tool use.",
    lambda r: thinking_type(r) == "enabled" and forces_tool(r),
)
rule(
    CLAUDE,
    "",
    "claude",
    "Anthropic's guide to extended thinking",
    "A final assistant message must start with a thinking block.",
    calls_without_thinking,
)
rule(
    CLAUDE,
    "",
    "claude",
    "Anthropic's guide to extended thinking",
    "`temperature` may only be set to 1 when thinking is enabled.",
    lambda r: thinking_type(r) in ("enabled", "adaptive") and claude_fields(r).get("temperature") not in (None, 1),
)
rule(
    CLAUDE,
    "",
    r"claude-\w+-4-[156]",
    "open-webui/open-webui#17922",
    "`temperature` and `top_p` cannot both be specified.",
    lambda r: len(given(claude_fields(r), "temperature", "top_p")) == 2,
)
rule(
    CLAUDE,
    "",
    FIXED_SAMPLING,
    "pydantic-ai, profiles/anthropic.py",
    "Not supported for this model:",
    lambda r: given(claude_fields(r), "temperature", "top_p", "top_k") or thinking_type(r) == "enabled",
)
rule(
    CLAUDE,
    "",
    ALWAYS_THINKS,
    "LiteLLM's model list, thinking_always_on",
    '"thinking.type.disabled" is not supported for this model.',
    lambda r: thinking_type(r) == "disabled",
)
rule(CLAUDE, "", NEVER_FORCED, "pydantic-ai, profiles/anthropic.py", "tool_choice cannot force a tool.", forces_tool)
rule(
    CLAUDE,
    "",
    "claude-sonnet-5-5",
    "pydantic-ai, profiles/anthropic.py",
    '"thinking.type.disabled" is not supported for this model. Use "thinking.type.between_tools".',
    lambda r: thinking_type(r) == "disabled",
)
rule(
    CLAUDE,
    "",
    r"claude-(?!sonnet-5-5)",
    "anthropic-sdk-python, BetaFallbackParam",
    '"thinking.type.between_tools" is not supported for this model.',
    lambda r: thinking_type(r) == "between_tools",
)
rule(
    "messages",
    "",
    r"claude-\w+-4-[67]",
    "anthropics/claude-code#61242",
    "role 'system' is not supported on this model",
    lambda r: "system" in r.roles,
)
rule(
    CLAUDE,
    "",
    BEFORE_ADAPTIVE,
    "pydantic-ai, profiles/anthropic.py",
    "Adaptive thinking is not supported on this model.",
    lambda r: thinking_type(r) == "adaptive",
)
rule(
    CLAUDE,
    "",
    r"claude-\w+-4-6",
    "cassette test_anthropic_explicit_effort_xhigh_unsupported_model_errors",
    "This model does not support this effort level.",
    lambda r: claude_fields(r).get("output_config", {}).get("effort") in ("none", "minimal", "xhigh"),
)
rule(
    CLAUDE,
    "",
    "claude",
    "Anthropic's API reference",
    "Each stop sequence must contain non-whitespace.",
    lambda r: any(not stop.strip() for stop in claude_fields(r).get("stop_sequences") or []),
)
rule(
    "messages",
    "",
    "",
    "anthropic-sdk-python, MetadataParam",
    "user_id appears to contain an email address.",
    lambda r: bool(re.fullmatch(r"\S+@\S+", r.body.get("metadata", {}).get("user_id") or "")),
)
rule(
    "messages converse chat",
    "",
    "claude",
    "Anthropic's guide to prompt caching",
    "A maximum of 4 blocks with cache_control may be provided.",
    lambda r: len(cache_marks(r)) > 4,
)

# Bedrock


@cache
def converse_shape() -> Any:
    return botocore.session.get_session().get_service_model("bedrock-runtime").operation_model("Converse").input_shape


def shape_errors(r: Request) -> str:
    return str(ParamValidator().validate({**r.body, "modelId": r.model}, converse_shape()).generate_report())


def document_names(r: Request) -> list[str]:
    return [o["document"]["name"] for o in objects_in(r.messages) if "source" in o.get("document", ())]


rule(
    "converse", "", "", "botocore, the service description of bedrock-runtime", "Malformed input request:", shape_errors
)
rule(
    "converse",
    "",
    "",
    "maximhq/bifrost#7003",
    "Messages can't contain duplicate document names:",
    lambda r: repeated(document_names(r)),
)
rule(
    "converse",
    "",
    "",
    "langgenius/dify#16421",
    "The toolConfig field must be defined when using toolUse blocks.",
    lambda r: bool(call_ids(r.blocks)) and "toolConfig" not in r.body,
)
rule(
    "converse",
    "",
    "nova|llama",
    "langgenius/dify#12340",
    "A conversation must start with a user message.",
    lambda r: r.roles[0] != "user",
)
rule(
    "converse",
    "",
    "llama|mistral",
    "pydantic/pydantic-ai#6081",
    "A toolResult cannot share its turn with",
    beside_results,
)
rule(
    "converse",
    "",
    "llama",
    "Amazon's guide to prompt caching",
    "This model does not support prompt caching.",
    lambda r: bool(cache_marks(r)),
)
rule(
    "converse",
    "",
    "nova",
    "LiteLLM's model list, supports_bedrock_tool_cache_point",
    "Extraneous key [cachePoint] in tools.",
    lambda r: any("cachePoint" in tool for tool in r.body.get("toolConfig", {}).get("tools", [])),
)
rule(
    "converse",
    "",
    "llama",
    "LiteLLM's model list, supports_tool_choice",
    "This model doesn't support toolChoice.",
    forces_tool,
)
rule(
    "converse",
    "",
    r"claude-(opus-4-[78]|\w+-5)",
    "LiteLLM's model list, bedrock_converse_supports_strict_tools",
    "tools.strict: Extra inputs are not permitted.",
    lambda r: any(tool.get("strict") for tool in functions(r)),
)
rule(
    "converse",
    "",
    r"gpt-[5-9]|grok-4.[6-9]",
    "pydantic-ai, providers/bedrock.py",
    "This model doesn't support the field",
    lambda r: given(r.body.get("inferenceConfig", {}), "temperature", "topP")[:1],
)

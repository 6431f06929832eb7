"""What OpenAI, Azure and compatible providers reject."""

import json
import re

from .rules import (
    Request,
    follows,
    functions,
    given,
    items_of,
    open_strict_objects,
    root_unions,
    rule,
    unknown,
)

# OpenAI and Azure

OPENAI = "openai azure"
REASONS = r"^(o3(?!-mini)|o4|gpt-[5-9](?!-chat))"
CHAT_FIELDS = """
    model messages tools tool_choice parallel_tool_calls max_tokens max_completion_tokens temperature top_p stop n
    functions function_call
    seed frequency_penalty presence_penalty logit_bias logprobs top_logprobs response_format reasoning_effort
    verbosity stream stream_options user safety_identifier metadata store service_tier prediction modalities audio
    moderation web_search_options prompt_cache_key prompt_cache_retention prompt_cache_options
"""
RESPONSES_FIELDS = """
    model input instructions tools tool_choice parallel_tool_calls max_output_tokens max_tool_calls temperature
    top_p top_logprobs text reasoning include store stream stream_options user safety_identifier metadata
    service_tier truncation background conversation previous_response_id prompt context_management moderation
    prompt_cache_key prompt_cache_retention prompt_cache_options client_metadata
"""
EFFORTS = {
    r"^gpt-5-pro": "high",
    r"^o\d|^gpt-5(\.1)?-codex(?!-max)": "low medium high",
    r"^gpt-5(-mini|-nano)?$": "minimal low medium high",
    r"^gpt-5\.6": "none low medium high xhigh max",
    r"^gpt-4": "",
}


def effort_of(r: Request) -> str | None:
    return r.body.get("reasoning_effort") or (r.body.get("reasoning") or {}).get("effort")


def unanswered_calls(r: Request) -> set[str]:
    waiting: set[str] = set()
    for message in r.messages:
        if message["role"] == "tool":
            waiting.discard(message["tool_call_id"])
        elif waiting:
            return waiting
        else:
            waiting = {call["id"] for call in message.get("tool_calls") or []}
    return waiting


def lone_reasoning(r: Request) -> bool:
    items = items_of(r.body)
    after = [b for a, b in zip(items, [*items[1:], {"role": "user"}], strict=True) if a.get("type") == "reasoning"]
    return any(item.get("role") == "user" for item in after)


def json_mode_without_word(r: Request) -> bool:
    form = r.body.get("response_format") or r.body.get("text", {}).get("format") or {}
    return form.get("type") == "json_object" and "json" not in json.dumps(r.messages or r.body["input"]).lower()


def stateless(r: Request) -> bool:
    return r.body.get("store") is False


rule(
    "chat",
    OPENAI,
    r"^(gpt|o\d).*(codex|-pro)",
    "LiteLLM's model list, mode responses",
    "This model is only supported in v1/responses.",
    lambda r: True,
)
rule(
    "chat",
    OPENAI,
    r"^gpt-5\.6",
    "BerriAI/litellm#34569",
    "Function tools with reasoning_effort are not supported in /v1/chat/completions.",
    lambda r: bool(functions(r)) and effort_of(r) != "none",
)
rule(
    "chat",
    OPENAI,
    r"^(gpt|o\d)",
    "openai-python, CompletionCreateParams",
    "Unknown parameter:",
    lambda r: unknown(r.body, CHAT_FIELDS),
)
rule(
    "responses",
    OPENAI,
    "",
    "openai-python, ResponseCreateParams",
    "Unknown parameter:",
    lambda r: unknown(r.body, RESPONSES_FIELDS),
)
rule(
    "chat",
    OPENAI,
    REASONS,
    "openai-python, the descriptions of stop and max_tokens",
    "Unsupported parameter:",
    lambda r: given(r.body, "stop", "max_tokens"),
)
rule(
    "chat responses",
    OPENAI,
    r"^(o\d|gpt-5(-(?!chat)|$|\.[56]|\.1-codex))",
    "langchain-ai/langchain#35424",
    "Unsupported parameter while the model reasons:",
    lambda r: (
        effort_of(r) != "none"
        and (given(r.body, "top_p") or ["temperature"] * (r.body.get("temperature") not in (None, 1)))
    ),
)
rule(
    "chat responses",
    OPENAI,
    "",
    "pydantic-ai, profiles/openai.py",
    "Unsupported value of the reasoning effort.",
    lambda r: any(re.search(m, r.model) and effort_of(r) not in (None, *v.split()) for m, v in EFFORTS.items()),
)
rule(
    "chat responses",
    OPENAI,
    r"^(gpt|o\d)",
    "OpenAI's guide to structured outputs",
    "Invalid schema for function: the root must be an object without",
    root_unions,
)
rule(
    "chat responses",
    OPENAI,
    r"^(gpt|o\d)",
    "OpenAI's guide to structured outputs",
    "Invalid schema for function: 'additionalProperties' is required to be false.",
    open_strict_objects,
)
rule(
    "chat responses",
    "openai azure deepseek",
    r"^(gpt|o\d|deepseek)",
    "OpenAI's guide to JSON mode",
    "'messages' must contain the word 'json' to use the format 'json_object'.",
    json_mode_without_word,
)
rule(
    "chat responses",
    OPENAI,
    "",
    "BerriAI/litellm#37623",
    "Invalid 'safety_identifier': string too long.",
    lambda r: len(r.body.get("safety_identifier") or "") > 64,
)
rule(
    "chat",
    OPENAI,
    "",
    "BerriAI/litellm#12941",
    "Invalid 'tool_calls[].id': string too long.",
    lambda r: any(len(call["id"]) > 40 for m in r.messages for call in m.get("tool_calls") or []),
)
rule("chat", "", "", "OpenAI's guide to function calling", "No tool message follows the calls", unanswered_calls)
rule(
    "responses",
    OPENAI,
    "",
    "cassette test_openai_responses_thinking_with_modified_history",
    "An item of type 'reasoning' was provided without its required following item.",
    lone_reasoning,
)
rule(
    "responses",
    OPENAI,
    "",
    "OpenAI's guide to reasoning",
    "Items are not persisted when `store` is set to false.",
    lambda r: (
        stateless(r) and any(i.get("type") == "reasoning" and not i.get("encrypted_content") for i in items_of(r.body))
    ),
)
rule(
    "responses",
    OPENAI,
    "",
    "openai-python, ResponseCreateParams",
    "Invalid 'max_output_tokens': expected >= 16.",
    lambda r: (r.body.get("max_output_tokens") or 16) < 16,
)

# OpenAI-compatible providers

MISTRAL_FIELDS = """
    model messages tools tool_choice parallel_tool_calls max_tokens temperature top_p stop n random_seed
    frequency_penalty presence_penalty response_format reasoning_effort stream prediction prompt_mode safe_prompt
    metadata prompt_cache_key
"""


def thinks_at_deepseek(r: Request) -> bool:
    return bool(r.body.get("thinking", {}).get("type") != "disabled")


rule(
    "chat",
    "groq mistral",
    "",
    "the message types of groq-python and mistralai",
    "Property 'reasoning_content' is unsupported.",
    lambda r: any("reasoning_content" in message for message in r.messages),
)
rule(
    "chat",
    "groq",
    "",
    "groq-python, CompletionCreateParams",
    "Unsupported property:",
    lambda r: given(r.body, "verbosity", "prompt_cache_key", "safety_identifier", "top_k"),
)
rule(
    "chat",
    "mistral",
    "",
    "mistralai, ChatCompletionRequest",
    "Extra inputs are not permitted:",
    lambda r: unknown(r.body, MISTRAL_FIELDS),
)
rule(
    "chat",
    "mistral",
    "",
    "mistral-common, the request validator",
    "Tool call id must be a-z, A-Z, 0-9, with a length of 9:",
    lambda r: [
        c["id"] for m in r.messages for c in m.get("tool_calls") or [] if not re.fullmatch(r"[^\W_]{9}", c["id"])
    ],
)
rule(
    "chat",
    "mistral",
    "",
    "zed-industries/zed#37021",
    "Unexpected role after role 'tool'.",
    lambda r: follows(r, "tool", "user") or follows(r, "tool", "system"),
)
rule(
    "chat",
    "mistral",
    "",
    "0xPlaygrounds/rig#1130",
    "Expected last role User or Tool (or Assistant with prefix True).",
    lambda r: r.roles[-1] == "assistant" and not r.messages[-1].get("prefix"),
)
rule(
    "chat",
    "deepseek",
    "reasoner|v4",
    "continuedev/continue#10193",
    "Missing `reasoning_content` field in the assistant message.",
    lambda r: thinks_at_deepseek(r) and any(m.get("tool_calls") and "reasoning_content" not in m for m in r.messages),
)
rule(
    "chat",
    "deepseek",
    "reasoner|v4",
    "pydantic-ai, providers/deepseek.py",
    "Thinking mode does not support this tool_choice.",
    lambda r: thinks_at_deepseek(r) and r.body.get("tool_choice") not in (None, "auto", "none"),
)
rule(
    "chat",
    "deepseek",
    "",
    "DeepSeek's API reference",
    "This response_format type is unavailable now.",
    lambda r: (r.body.get("response_format") or {}).get("type") == "json_schema",
)
rule(
    "chat",
    "xai",
    "^grok-4$",
    "xAI's guide to reasoning",
    "Argument not supported on this model:",
    lambda r: given(r.body, "stop", "presence_penalty", "frequency_penalty", "reasoning_effort"),
)
rule(
    "chat",
    "",
    r"Qwen3\.5",
    "the chat template of Qwen3.5",
    "System message must be at the beginning.",
    lambda r: "system" in r.roles[1:] or "developer" in r.roles,
)

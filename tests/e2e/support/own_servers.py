"""Self-hosted servers with a context of 40 000 tokens, which reject what the real ones reject, in their words.

The first segment of a path names the server. The sources are `renderers/params.py` and `serving_engine.py` of vLLM,
`tokenizer_manager.py` and `protocol.py` of SGLang, `validation.rs` and `server.rs` of TGI, and `openai/openai.go` of
Ollama. A model whose name contains "text" takes no media.
"""

import json
import sys
from collections.abc import Callable
from typing import Any

from support.polyglot import Asked, Polyglot, Said, next_step
from support.upstream import Call, Connection

Json = dict[str, Any]
CONTEXT = 40_000
MAXIMUM = f"This model's maximum context length is {CONTEXT} tokens"
# By name: the provider type.
SERVERS = {
    "vllm-8": "vllm",
    "vllm-11": "vllm",
    "vllm-17": "vllm",
    "vllm": "vllm",
    "sglang-0": "sglang",
    "sglang": "sglang",
    "tgi": "huggingface",
    "ollama": "ollama",
}
# These send the headers of a stream before they look at its prompt.
REJECT_IN_STREAM = ("sglang-0", "tgi")


def tokens_of(body: Json) -> int:
    return len(json.dumps([body["messages"], body.get("tools", [])])) // 4


def limit_of(body: Json) -> int:
    return int(body.get("max_completion_tokens") or body.get("max_tokens") or 0)


def overflow_at_vllm(server: str, prompt: int, limit: int) -> str:
    if server in ("vllm-17", "vllm") and limit > CONTEXT:
        return f"max_completion_tokens={limit} cannot be greater than max_model_len=max_total_tokens={CONTEXT}."
    if server == "vllm":  # It lowers the limit itself.
        too_long = f"{MAXIMUM}. However, your prompt contains at least {CONTEXT + 1} input tokens, which exceeds this "
        return too_long + "limit even without any output tokens." if prompt > CONTEXT else ""
    if prompt + limit <= CONTEXT:
        return ""

    if server == "vllm-8":
        return (
            f"{MAXIMUM}. However, you requested {prompt + limit} tokens ({prompt} in the messages, {limit} in the "
            "completion). Please reduce the length of the messages or completion."
        )
    if server == "vllm-11":
        return (
            f"'max_tokens' or 'max_completion_tokens' is too large: {limit}. {MAXIMUM} and your request has {prompt} "
            f"input tokens ({limit} > {CONTEXT} - {prompt})."
        )
    return (
        f"{MAXIMUM}. However, you requested {limit} output tokens and your prompt contains at least "
        f"{CONTEXT - limit + 1} input tokens, for a total of at least {CONTEXT + 1} tokens."
    )


def overflow_at_sglang(server: str, prompt: int, limit: int) -> str:
    if server == "sglang" and limit > CONTEXT:
        return f"max_completion_tokens is too large: {limit}.This model supports at most {CONTEXT} completion tokens."
    if prompt >= CONTEXT:
        return f"The input ({prompt} tokens) is longer than the model's context length ({CONTEXT} tokens)."
    if prompt + limit < CONTEXT:
        return ""
    return (
        f"Requested token count exceeds the model's maximum context length of {CONTEXT} tokens. You requested a total "
        f"of {prompt + limit} tokens: {prompt} tokens from the input messages and {limit} tokens for the completion."
    )


def overflow_at(server: str, prompt: int, limit: int) -> str:
    """Returns the server's message, or "" if it accepts the request."""
    if server.startswith("vllm"):
        return overflow_at_vllm(server, prompt, limit)
    if server.startswith("sglang"):
        return overflow_at_sglang(server, prompt, limit)
    if server == "tgi" and prompt + limit > CONTEXT:
        return (
            f"Input validation error: `inputs` tokens + `max_new_tokens` must be <= {CONTEXT}. Given: {prompt} "
            f"`inputs` tokens and {limit} `max_new_tokens`"
        )
    if server == "ollama" and prompt > CONTEXT:
        return "the prompt is longer than the context length currently available to the model; shorten the prompt"
    return ""


def invalid_at(server: str, body: Json) -> str:
    tools = enumerate(body.get("tools") or [])
    problems = [
        {
            "type": "bool_type",
            "loc": ("body", "tools", index, "function", "strict"),
            "msg": "Input should be a valid boolean",
            "input": None,
        }
        for index, tool in tools
        if tool["function"].get("strict", False) is None
    ]
    if problems and server.startswith("sglang"):
        return str(problems)

    parts = [part for one in body["messages"] if isinstance(one.get("content"), list) for part in one["content"]]
    if "text" in body["model"] and any(part["type"] != "text" for part in parts):
        return f"{body['model']} is not a multimodal model"
    return ""


class OwnServers(Polyglot):
    def __init__(self, port: int = 0, respond: Callable[[Asked], Said] | None = None) -> None:
        super().__init__(port, respond)

    @staticmethod
    def toml(address: str, first_byte: str = "60s") -> str:
        return "".join(
            f'[providers.{name}]\ntype = "{kind}"\nbase_url = "http://{address}/{name}/v1"\napi_key = "k"\n'
            f'capability_overrides = ["api=chat"]\n[providers.{name}.timeouts]\nfirst_byte = "{first_byte}"\n'
            for name, kind in SERVERS.items()
        )

    def handle(self, connection: Connection, call: Call) -> None:
        body = call.json()
        _, server, path = call.target.split("/", 2)
        if path not in ("v1/chat/completions", "v1/embeddings"):
            connection.answer("{}", 404)
            return

        if path == "v1/embeddings":
            connection.answer(json.dumps({"data": [{"index": 0, "embedding": [1]}], "usage": {"prompt_tokens": 1}}))
        elif message := invalid_at(server, body):
            self.reject(connection, server, message, in_stream=False)
        elif message := overflow_at(server, tokens_of(body), limit_of(body)):
            self.reject(connection, server, message, bool(body.get("stream")) and server in REJECT_IN_STREAM)
        else:
            self.serve_one(connection, "chat", path, body)

    @staticmethod
    def reject(connection: Connection, server: str, message: str, in_stream: bool) -> None:
        error = {"object": "error", "message": message, "type": "BadRequestError", "param": None, "code": 400}
        if in_stream:
            event = {"message": message, "http_status_code": 422} if server == "tgi" else error
            connection.sse(json.dumps({"error": event}), "[DONE]")
            connection.send("0\r\n\r\n")
        elif server == "tgi":
            connection.answer(json.dumps({"error": message, "error_type": "validation"}), 422)
        else:
            is_flat = server == "vllm-8" or server.startswith("sglang")
            connection.answer(json.dumps(error if is_flat else {"error": error}), 400)


if __name__ == "__main__":
    OwnServers(int(sys.argv[1]), next_step)
    print("ready", flush=True)
    sys.stdin.read()

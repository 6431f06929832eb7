"""The clients that people use, unchanged but for base URL and key, each on a provider of every protocol."""

import glob
import json
import os
import shutil
import signal
import subprocess
import tempfile
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any, Protocol
from unittest import mock

import anthropic
import botocore.session
import cohere
import openai
import pytest
from botocore.config import Config
from botocore.exceptions import ClientError
from google import genai
from google.genai import errors as genai_errors
from google.genai import types
from langchain_anthropic import ChatAnthropic
from langchain_core.language_models.chat_models import BaseChatModel
from langchain_core.messages import BaseMessage, HumanMessage, ToolMessage
from langchain_openai import AzureChatOpenAI, ChatOpenAI
from pydantic import SecretStr
from support.netns import LoopbackNode
from support.node import Node

JS = os.path.abspath(os.path.join(os.path.dirname(__file__), "../../../build/e2e-js"))
PROVIDERS = ("demo", "demo-anthropic", "demo-gemini")
TEXT = "hello there world"
SCHEMA: dict[str, Any] = {"type": "object", "properties": {"city": {"type": "string"}}, "required": ["city"]}


class Client(Protocol):
    """One client's way to do the same four things. Its own retries are off."""

    errors: dict[int, type[Exception]]

    def __init__(self, url: str, key: str) -> None: ...

    def chat(self, model: str) -> str: ...

    def stream(self, model: str) -> str: ...

    def tool(self, model: str) -> tuple[dict[str, Any], str]:
        """The arguments of the model's call, and its answer to the result "sunny"."""


class OpenAiChat:
    errors: dict[int, type[Exception]] = {
        401: openai.AuthenticationError,
        404: openai.NotFoundError,
        429: openai.RateLimitError,
        500: openai.InternalServerError,
    }

    def __init__(self, url: str, key: str) -> None:
        self.client = openai.OpenAI(base_url=f"{url}/v1", api_key=key, max_retries=0, timeout=30)

    def chat(self, model: str) -> str:
        answer = self.client.chat.completions.create(model=model, messages=[{"role": "user", "content": TEXT}])
        assert answer.usage and answer.usage.completion_tokens > 0
        return answer.choices[0].message.content or ""

    def stream(self, model: str) -> str:
        with self.client.chat.completions.stream(model=model, messages=[{"role": "user", "content": TEXT}]) as stream:
            return stream.get_final_completion().choices[0].message.content or ""

    def tool(self, model: str) -> tuple[dict[str, Any], str]:
        tools: Any = [{"type": "function", "function": {"name": "weather", "parameters": SCHEMA}}]
        messages: list[Any] = [{"role": "user", "content": TEXT}]
        first = self.client.chat.completions.create(model=model, messages=messages, tools=tools).choices[0].message
        assert first.tool_calls
        call: Any = first.tool_calls[0]
        messages += [first, {"role": "tool", "tool_call_id": call.id, "content": "sunny"}]
        second = self.client.chat.completions.create(model=model, messages=messages, tools=tools)
        return json.loads(call.function.arguments), second.choices[0].message.content or ""


class AzureChat(OpenAiChat):
    def __init__(self, url: str, key: str) -> None:
        self.client = openai.AzureOpenAI(
            azure_endpoint=url, api_key=key, api_version="2024-10-21", max_retries=0, timeout=30
        )


class OpenAiResponses(OpenAiChat):
    def chat(self, model: str) -> str:
        answer = self.client.responses.create(model=model, input=TEXT)
        assert answer.usage and answer.usage.output_tokens > 0
        return answer.output_text

    def stream(self, model: str) -> str:
        with self.client.responses.stream(model=model, input=TEXT) as stream:
            return stream.get_final_response().output_text

    def tool(self, model: str) -> tuple[dict[str, Any], str]:
        tools: Any = [{"type": "function", "name": "weather", "parameters": SCHEMA, "strict": False}]
        talk: list[Any] = [{"role": "user", "content": TEXT}]
        first = self.client.responses.create(model=model, input=talk, tools=tools, store=False)
        call: Any = next(item for item in first.output if item.type == "function_call")
        talk += [*first.output, {"type": "function_call_output", "call_id": call.call_id, "output": "sunny"}]
        second = self.client.responses.create(model=model, input=talk, tools=tools, store=False)
        return json.loads(call.arguments), second.output_text


class AnthropicMessages:
    errors: dict[int, type[Exception]] = {
        401: anthropic.AuthenticationError,
        404: anthropic.NotFoundError,
        429: anthropic.RateLimitError,
        500: anthropic.InternalServerError,
    }

    def __init__(self, url: str, key: str) -> None:
        self.client = anthropic.Anthropic(base_url=url, api_key=key, max_retries=0, timeout=30)

    def chat(self, model: str) -> str:
        answer = self.client.messages.create(model=model, max_tokens=100, messages=[{"role": "user", "content": TEXT}])
        assert answer.usage.output_tokens > 0
        return "".join(block.text for block in answer.content if block.type == "text")

    def stream(self, model: str) -> str:
        with self.client.messages.stream(
            model=model, max_tokens=100, messages=[{"role": "user", "content": TEXT}]
        ) as stream:
            return stream.get_final_text()

    def tool(self, model: str) -> tuple[dict[str, Any], str]:
        tools: Any = [{"name": "weather", "input_schema": SCHEMA}]
        messages: list[Any] = [{"role": "user", "content": TEXT}]
        first = self.client.messages.create(model=model, max_tokens=100, messages=messages, tools=tools)
        call = next(block for block in first.content if block.type == "tool_use")
        result = {"type": "tool_result", "tool_use_id": call.id, "content": "sunny"}
        messages += [{"role": "assistant", "content": first.content}, {"role": "user", "content": [result]}]
        second = self.client.messages.create(model=model, max_tokens=100, messages=messages, tools=tools)
        return dict(call.input), "".join(block.text for block in second.content if block.type == "text")


class GoogleGenai:
    errors: dict[int, type[Exception]] = {
        401: genai_errors.ClientError,
        404: genai_errors.ClientError,
        429: genai_errors.ClientError,
        500: genai_errors.ServerError,
    }

    def __init__(self, url: str, key: str) -> None:
        self.client = genai.Client(api_key=key, http_options=types.HttpOptions(base_url=url, timeout=20_000))

    def chat(self, model: str) -> str:
        answer = self.client.models.generate_content(model=model, contents=TEXT)
        assert answer.usage_metadata and answer.usage_metadata.candidates_token_count
        return answer.text or ""

    def stream(self, model: str) -> str:
        return "".join(
            chunk.text or "" for chunk in self.client.models.generate_content_stream(model=model, contents=TEXT)
        )

    def tool(self, model: str) -> tuple[dict[str, Any], str]:
        """The client calls the function by itself."""
        called: list[dict[str, Any]] = []

        def weather(city: str) -> str:
            """Tells the weather of a city."""
            called.append({"city": city})
            return "sunny"

        chat = self.client.chats.create(model=model, config=types.GenerateContentConfig(tools=[weather]))
        answer = chat.send_message(TEXT)
        return called[0], answer.text or ""


class LangChainOpenAi:
    errors: dict[int, type[Exception]] = OpenAiChat.errors

    def __init__(self, url: str, key: str) -> None:
        self.url, self.key = url, SecretStr(key)

    def model(self, name: str) -> BaseChatModel:
        return ChatOpenAI(model=name, base_url=f"{self.url}/v1", api_key=self.key, max_retries=0, timeout=30)

    def chat(self, model: str) -> str:
        answer = self.model(model).invoke(TEXT)
        assert answer.usage_metadata and answer.usage_metadata["output_tokens"] > 0
        return answer.text

    def stream(self, model: str) -> str:
        return "".join(chunk.text for chunk in self.model(model).stream(TEXT))

    def tool(self, model: str) -> tuple[dict[str, Any], str]:
        bound = self.model(model).bind_tools(
            [{"name": "weather", "description": "Tells the weather.", "parameters": SCHEMA}]
        )
        talk: list[BaseMessage] = [HumanMessage(TEXT)]
        first = bound.invoke(talk)
        call = first.tool_calls[0]
        return call["args"], bound.invoke([*talk, first, ToolMessage("sunny", tool_call_id=call["id"])]).text


class LangChainResponses(LangChainOpenAi):
    def model(self, name: str) -> BaseChatModel:
        return ChatOpenAI(
            model=name,
            base_url=f"{self.url}/v1",
            api_key=self.key,
            max_retries=0,
            timeout=30,
            use_responses_api=True,
        )


class LangChainAzure(LangChainOpenAi):
    """It needs `model` beside the deployment: else the body has a null there, which the gateway refuses."""

    def model(self, name: str) -> BaseChatModel:
        return AzureChatOpenAI(
            azure_deployment=name,
            model=name,
            azure_endpoint=self.url,
            api_key=self.key,
            api_version="2024-10-21",
            max_retries=0,
            timeout=30,
        )


class LangChainAnthropic(LangChainOpenAi):
    errors: dict[int, type[Exception]] = AnthropicMessages.errors

    def model(self, name: str) -> BaseChatModel:
        return ChatAnthropic(model=name, base_url=self.url, api_key=self.key, max_retries=0, timeout=30)  # type: ignore[call-arg]


class AmazonConverse:
    """Amazon's SDK. It signs with the key, because it sends a bearer token only over https."""

    errors: dict[int, type[Exception]] = dict.fromkeys((401, 404, 429, 500), ClientError)

    def __init__(self, url: str, key: str) -> None:
        # With these no other place is asked for credentials.
        self.variables = {
            "AWS_ACCESS_KEY_ID": key,
            "AWS_SECRET_ACCESS_KEY": "unused",
            "AWS_EC2_METADATA_DISABLED": "true",
            "AWS_ENDPOINT_URL": url,
        }
        config = Config(retries={"total_max_attempts": 1}, read_timeout=60)
        with mock.patch.dict(os.environ, self.variables):
            self.client: Any = botocore.session.Session().create_client("bedrock-runtime", "eu-west-1", config=config)

    def ask(self, model: str, messages: list[Any], **more: Any) -> Any:
        with mock.patch.dict(os.environ, self.variables):
            return self.client.converse(modelId=model, messages=messages, **more)

    def chat(self, model: str) -> str:
        answer = self.ask(model, [{"role": "user", "content": [{"text": TEXT}]}])
        assert answer["usage"]["outputTokens"] > 0
        return "".join(block["text"] for block in answer["output"]["message"]["content"])

    def stream(self, model: str) -> str:
        with mock.patch.dict(os.environ, self.variables):
            answer = self.client.converse_stream(
                modelId=model, messages=[{"role": "user", "content": [{"text": TEXT}]}]
            )
        events = list(answer["stream"])
        assert events[-1]["metadata"]["usage"]["outputTokens"] > 0
        return "".join(e["contentBlockDelta"]["delta"]["text"] for e in events if "contentBlockDelta" in e)

    def tool(self, model: str) -> tuple[dict[str, Any], str]:
        config = {"tools": [{"toolSpec": {"name": "weather", "inputSchema": {"json": SCHEMA}}}]}
        messages: list[Any] = [{"role": "user", "content": [{"text": TEXT}]}]
        first = self.ask(model, messages, toolConfig=config)["output"]["message"]
        call = next(block["toolUse"] for block in first["content"] if "toolUse" in block)
        result = {"toolResult": {"toolUseId": call["toolUseId"], "content": [{"text": "sunny"}]}}
        messages += [first, {"role": "user", "content": [result]}]
        second = self.ask(model, messages, toolConfig=config)["output"]["message"]
        return call["input"], "".join(block.get("text", "") for block in second["content"])


class CohereChat:
    errors: dict[int, type[Exception]] = {
        401: cohere.UnauthorizedError,
        404: cohere.NotFoundError,
        429: cohere.TooManyRequestsError,
        500: cohere.InternalServerError,
    }

    def __init__(self, url: str, key: str) -> None:
        self.client: Any = cohere.ClientV2(key, base_url=url, timeout=30)
        self.once: Any = {"max_retries": 0}

    def chat(self, model: str) -> str:
        answer = self.client.chat(model=model, messages=[{"role": "user", "content": TEXT}], request_options=self.once)
        assert answer.usage.tokens.output_tokens > 0
        return "".join(part.text for part in answer.message.content)

    def stream(self, model: str) -> str:
        events = list(self.client.chat_stream(model=model, messages=[{"role": "user", "content": TEXT}]))
        assert events[-1].delta.usage.tokens.output_tokens > 0
        return "".join(e.delta.message.content.text for e in events if e.type == "content-delta")

    def tool(self, model: str) -> tuple[dict[str, Any], str]:
        tools = [{"type": "function", "function": {"name": "weather", "parameters": SCHEMA}}]
        messages: list[Any] = [{"role": "user", "content": TEXT}]
        first = self.client.chat(model=model, messages=messages, tools=tools).message
        call = first.tool_calls[0]
        messages += [first, {"role": "tool", "tool_call_id": call.id, "content": "sunny"}]
        second = self.client.chat(model=model, messages=messages, tools=tools).message
        return json.loads(call.function.arguments), "".join(part.text for part in second.content)


CLIENTS: tuple[type[Client], ...] = (
    OpenAiChat,
    AzureChat,
    OpenAiResponses,
    AnthropicMessages,
    GoogleGenai,
    LangChainOpenAi,
    LangChainResponses,
    LangChainAzure,
    LangChainAnthropic,
    AmazonConverse,
    CohereChat,
)
# These tests count the requests that a client causes. A queue would send one again after a 429.
NO_QUEUES = {"DEMO_QUEUE": "0s", "DEMO_ANTHROPIC_QUEUE": "0s", "DEMO_GEMINI_QUEUE": "0s"}


@pytest.fixture(scope="module")
def shared() -> Iterator[Node]:
    node = Node(**NO_QUEUES)
    try:
        yield node.start()
    finally:
        node.stop()


@pytest.fixture(scope="module", params=CLIENTS, ids=lambda c: c.__name__)
def client(request: pytest.FixtureRequest, shared: Node, key: str) -> Client:
    return request.param(shared.url, key)


@contextmanager
def costs(node: Node, requests: int) -> Iterator[None]:
    """What happens in here reaches a provider so many times."""
    before = node.demo_json("/stats")["requests"]
    yield
    assert node.demo_json("/stats")["requests"] - before == requests


@pytest.mark.parametrize("provider", PROVIDERS)
def test_a_chat_is_one_request(client: Client, provider: str, shared: Node) -> None:
    with costs(shared, 1):
        assert client.chat(f"{provider}/demo") == TEXT


@pytest.mark.parametrize("provider", PROVIDERS)
def test_a_stream_is_one_request(client: Client, provider: str, shared: Node) -> None:
    with costs(shared, 1):
        assert client.stream(f"{provider}/demo") == TEXT


@pytest.mark.parametrize("provider", PROVIDERS)
def test_a_tool_is_called_and_its_result_is_read(client: Client, provider: str, shared: Node) -> None:
    with costs(shared, 2):
        arguments, answer = client.tool(f"{provider}/demo-tool")
    assert arguments == {"city": "demo"}
    assert answer.startswith("The tool says: ") and "sunny" in answer


@pytest.mark.parametrize("provider", PROVIDERS)
def test_an_error_has_its_class_and_no_request_is_repeated(client: Client, provider: str, shared: Node) -> None:
    with costs(shared, 1), pytest.raises(client.errors[429]) as busy:
        client.chat(f"{provider}/demo-429")
    assert "busy on purpose" in str(busy.value)
    with pytest.raises(client.errors[500]):
        client.chat(f"{provider}/demo-fail-500")
    with costs(shared, 0), pytest.raises(client.errors[404]):
        client.chat("no-such-model")


def test_a_wrong_key_is_told_as_such(client: Client, shared: Node) -> None:
    with costs(shared, 0), pytest.raises(client.errors[401]):
        type(client)(shared.url, "sk_aur_wrong").chat("demo/demo")


@pytest.fixture(scope="module")
def alone() -> Iterator[tuple[LoopbackNode, str]]:
    """A node and a key, where these clients reach nobody else: several of them call their makers."""
    if not shutil.which("node") or not os.path.isdir(f"{JS}/node_modules"):
        pytest.skip("node is not installed")
    try:
        node = LoopbackNode()
    except OSError as e:
        pytest.skip(f"no network namespace: {e}")
    node.extra_env.update(NO_QUEUES)
    try:
        yield node.start(), node.create_key()[1]
    finally:
        node.stop()


@pytest.fixture(scope="module")
def in_node(alone: tuple[LoopbackNode, str]) -> Any:
    """What js/clients.mjs saw: {client: {provider: {what: {value or error, requests}}}}."""
    node, key = alone
    r = subprocess.run(
        [*node.enter(), "node", "clients.mjs", node.url, key, f"http://{node.host}:9400"],
        cwd=JS,
        capture_output=True,
        text=True,
        timeout=60,
    )
    assert r.returncode == 0, r.stderr
    return json.loads(r.stdout)


@pytest.mark.parametrize("provider", PROVIDERS)
@pytest.mark.parametrize("name", ("genai", "responses", "openai", "openaiChat", "anthropic", "google", "compatible"))
def test_node_clients_do_the_same(in_node: Any, name: str, provider: str) -> None:
    seen = in_node[name][provider]
    assert seen["chat"] == seen["stream"] == {"value": TEXT, "requests": 1}
    assert seen["tool"]["value"]["called"] == {"city": "demo"} and seen["tool"]["requests"] == 2
    assert seen["tool"]["value"]["text"].startswith("The tool says: ") and "sunny" in seen["tool"]["value"]["text"]
    assert (seen["busy"]["error"]["status"], seen["busy"]["requests"]) == (429, 1)
    assert (seen["missing"]["error"]["status"], seen["missing"]["requests"]) == (404, 0)


CODEX = """model = "{model}"
model_provider = "aurora"

[model_providers.aurora]
name = "Aurora"
base_url = "{url}/v1"
env_key = "AURORA_KEY"
wire_api = "responses"
"""


# Writes a coding agent's settings into a folder, for a gateway and a model. Gives the command that has it do one task
# and print its events as JSON, one a line.
Program = Callable[[str, str, str], list[str]]


def codex(home: str, url: str, model: str) -> list[str]:
    with open(f"{home}/config.toml", "w", encoding="utf-8") as f:
        f.write(CODEX.format(model=model, url=url))
    return [
        f"{JS}/node_modules/.bin/codex",
        "exec",
        "--json",
        "--skip-git-repo-check",
        "--sandbox",
        "danger-full-access",
        TEXT,
    ]


def opencode(home: str, url: str, model: str) -> list[str]:
    options = {"baseURL": f"{url}/v1", "apiKey": "{env:AURORA_KEY}"}
    config = {"provider": {"aurora": {"npm": "@ai-sdk/openai-compatible", "options": options, "models": {model: {}}}}}
    with open(f"{home}/opencode.json", "w", encoding="utf-8") as f:
        json.dump(config, f)
    found = glob.glob(f"{JS}/node_modules/opencode-linux-*/bin/opencode")
    # Without a title it asks the model for one.
    return [*(found or ["opencode"]), "run", "--format", "json", "--title", "a test", "-m", f"aurora/{model}", TEXT]


def run(program: Program, alone: tuple[LoopbackNode, str], model: str) -> list[dict[str, Any]]:
    """The events of one task, to its end. Codex would then wait for its maker's server for five seconds more."""
    node, key = alone
    with tempfile.TemporaryDirectory(prefix="aurora-e2e-") as home:
        command = program(home, node.url, model)
        if not shutil.which(command[0]):
            pytest.skip(f"{command[0]} is not installed")
        env = {"PATH": os.environ["PATH"], "HOME": home, "CODEX_HOME": home, "AURORA_KEY": key}
        events = []
        with subprocess.Popen(
            [*node.enter(), *command],
            env=env,
            cwd=home,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL,
            text=True,
            start_new_session=True,
        ) as process:
            assert process.stdout
            timer = threading.Timer(60, os.killpg, (process.pid, signal.SIGKILL))
            timer.start()
            for line in process.stdout:
                events.append(json.loads(line))
                if events[-1]["type"] in ("turn.completed", "turn.failed"):
                    break
            timer.cancel()
            os.killpg(process.pid, signal.SIGKILL)
    return events


@pytest.mark.parametrize("provider", PROVIDERS[:2])
@pytest.mark.parametrize("program", (codex, opencode))
def test_a_coding_agent_runs_a_command_and_reads_what_it_printed(
    alone: tuple[LoopbackNode, str], program: Program, provider: str
) -> None:
    """The demo provider's model asks for a command "demo", which no shell knows."""
    with costs(alone[0], 2):
        events = run(program, alone, f"{provider}/demo-tool")
    assert "The tool says: " in json.dumps(events[-2:]) and "demo: command not found" in json.dumps(events[-2:]), events


@pytest.mark.parametrize("program", (codex, opencode))
def test_a_coding_agent_is_told_that_a_model_is_missing(alone: tuple[LoopbackNode, str], program: Program) -> None:
    with costs(alone[0], 0):
        events = run(program, alone, "no-such-model")
    assert "There is no model 'no-such-model' here" in json.dumps(events[-1])

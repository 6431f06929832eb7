"""Every official client with a model behind every provider's protocol: tools in parallel, thinking, pictures,
documents, JSON by schema, streams and errors. The model is that of polyglot.py."""

import base64
import json
from collections.abc import Iterator
from typing import Any

import openai
import pytest
from google.genai import types
from support.converse import png
from support.node import Node, until
from support.polyglot import CITIES, MODELS, SCHEMA, SIGNATURE, THOUGHT, Polyglot

from clients.test_clients import AmazonConverse, AnthropicMessages, CohereChat, GoogleGenai, OpenAiChat, OpenAiResponses

PDF = base64.b64encode(b"%PDF-1.4 a page").decode()
PNG_TEXT = f"image/png {len(base64.b64decode(png()))}"
PDF_TEXT = f"application/pdf {len(base64.b64decode(PDF))}"
WEATHER = {city: f"sunny in {city}" for city in CITIES}
BOTH = "It is sunny in Paris and sunny in Rome"


class Chat(OpenAiChat):
    def tools(self, model: str, stream: bool) -> tuple[str, str]:
        """The thinking that the client can read, and the answer to the results of both calls."""
        tools: Any = [{"type": "function", "function": {"name": "weather", "parameters": SCHEMA}}]
        more: Any = {"model": model, "tools": tools, "reasoning_effort": "low"}
        messages: list[Any] = [{"role": "user", "content": "hi"}]
        if stream:
            with self.client.chat.completions.stream(messages=messages, **more) as events:
                first: Any = events.get_final_completion().choices[0].message
        else:
            first = self.client.chat.completions.create(messages=messages, **more).choices[0].message
        messages.append(first.model_dump(exclude_none=True, exclude={"parsed"}))
        for call in first.tool_calls:
            city = json.loads(call.function.arguments)["city"]
            messages.append({"role": "tool", "tool_call_id": call.id, "content": WEATHER[city]})
        second = self.client.chat.completions.create(messages=messages, **more).choices[0].message
        return first.reasoning_content, second.content or ""

    def ask(self, model: str, *parts: Any, **more: Any) -> str:
        messages: Any = [{"role": "user", "content": list(parts)}]
        return self.client.chat.completions.create(model=model, messages=messages, **more).choices[0].message.content

    def picture(self, model: str) -> str:
        return self.ask(model, {"type": "image_url", "image_url": {"url": f"data:image/png;base64,{png()}"}})

    def document(self, model: str) -> str:
        data = f"data:application/pdf;base64,{PDF}"
        return self.ask(model, {"type": "file", "file": {"filename": "a.pdf", "file_data": data}})

    def schema(self, model: str) -> str:
        form = {"type": "json_schema", "json_schema": {"name": "place", "schema": SCHEMA, "strict": True}}
        return self.ask(model, {"type": "text", "text": "where"}, response_format=form)

    def say(self, model: str, text: str) -> str:
        return self.ask(model, {"type": "text", "text": text})


class Responses(OpenAiResponses):
    def tools(self, model: str, stream: bool) -> tuple[str, str]:
        tools: Any = [{"type": "function", "name": "weather", "parameters": SCHEMA, "strict": True}]
        more: Any = {"model": model, "tools": tools, "reasoning": {"effort": "low", "summary": "auto"}, "store": False}
        talk: list[Any] = [{"role": "user", "content": "hi"}]
        if stream:
            with self.client.responses.stream(input=talk, **more) as events:
                first: Any = events.get_final_response()
        else:
            first = self.client.responses.create(input=talk, **more)
        thought = "".join(part.text for item in first.output if item.type == "reasoning" for part in item.summary)
        talk += [item.model_dump(exclude_none=True, exclude={"parsed_arguments"}) for item in first.output]
        for call in (item for item in first.output if item.type == "function_call"):
            result = WEATHER[json.loads(call.arguments)["city"]]
            talk.append({"type": "function_call_output", "call_id": call.call_id, "output": result})
        return thought, self.client.responses.create(input=talk, **more).output_text

    def ask(self, model: str, *parts: Any, **more: Any) -> str:
        talk: Any = [{"role": "user", "content": list(parts)}]
        return self.client.responses.create(model=model, input=talk, **more).output_text

    def picture(self, model: str) -> str:
        return self.ask(model, {"type": "input_image", "image_url": f"data:image/png;base64,{png()}"})

    def document(self, model: str) -> str:
        data = f"data:application/pdf;base64,{PDF}"
        return self.ask(model, {"type": "input_file", "filename": "a.pdf", "file_data": data})

    def schema(self, model: str) -> str:
        form = {"format": {"type": "json_schema", "name": "place", "schema": SCHEMA, "strict": True}}
        return self.ask(model, {"type": "input_text", "text": "where"}, text=form)

    def say(self, model: str, text: str) -> str:
        return self.ask(model, {"type": "input_text", "text": text})


class Messages(AnthropicMessages):
    def tools(self, model: str, stream: bool) -> tuple[str, str]:
        tools: Any = [{"name": "weather", "input_schema": SCHEMA}]
        thinking = {"type": "enabled", "budget_tokens": 1024}
        more: Any = {"model": model, "max_tokens": 4000, "tools": tools, "thinking": thinking}
        messages: list[Any] = [{"role": "user", "content": "hi"}]
        if stream:
            with self.client.messages.stream(messages=messages, **more) as events:
                first: Any = events.get_final_message()
        else:
            first = self.client.messages.create(messages=messages, **more)
        calls = [block for block in first.content if block.type == "tool_use"]
        results = [{"type": "tool_result", "tool_use_id": c.id, "content": WEATHER[c.input["city"]]} for c in calls]
        messages += [{"role": "assistant", "content": first.content}, {"role": "user", "content": results}]
        second = self.client.messages.create(messages=messages, **more)
        thought = "".join(block.thinking for block in first.content if block.type == "thinking")
        return thought, "".join(block.text for block in second.content if block.type == "text")

    def ask(self, model: str, *blocks: Any, **more: Any) -> str:
        messages: Any = [{"role": "user", "content": list(blocks)}]
        answer = self.client.messages.create(model=model, max_tokens=100, messages=messages, **more)
        return "".join(block.text for block in answer.content if block.type == "text")

    def picture(self, model: str) -> str:
        source = {"type": "base64", "media_type": "image/png", "data": png()}
        return self.ask(model, {"type": "image", "source": source})

    def document(self, model: str) -> str:
        source = {"type": "base64", "media_type": "application/pdf", "data": PDF}
        return self.ask(model, {"type": "document", "source": source})

    def schema(self, model: str) -> str:
        form = {"format": {"type": "json_schema", "schema": SCHEMA}}
        return self.ask(model, {"type": "text", "text": "where"}, output_config=form)

    def say(self, model: str, text: str) -> str:
        return self.ask(model, {"type": "text", "text": text})


class Gemini(GoogleGenai):
    def tools(self, model: str, stream: bool) -> tuple[str, str]:
        function = types.FunctionDeclaration(name="weather", parameters_json_schema=SCHEMA)
        config = types.GenerateContentConfig(
            tools=[types.Tool(function_declarations=[function])],
            thinking_config=types.ThinkingConfig(include_thoughts=True, thinking_level=types.ThinkingLevel.LOW),
        )
        talk: list[Any] = [types.Content(role="user", parts=[types.Part(text="hi")])]
        ask: Any = self.client.models
        if stream:
            chunks = list(ask.generate_content_stream(model=model, contents=talk, config=config))
        else:
            chunks = [ask.generate_content(model=model, contents=talk, config=config)]
        parts = [part for chunk in chunks for part in chunk.candidates[0].content.parts]
        results = []
        for call in (part.function_call for part in parts if part.function_call):
            response = {"output": WEATHER[call.args["city"]]}
            results.append(types.FunctionResponse(id=call.id, name=call.name, response=response))
        talk.append(types.Content(role="model", parts=parts))
        talk.append(types.Content(role="user", parts=[types.Part(function_response=result) for result in results]))
        thought = "".join(part.text for part in parts if part.thought)
        return thought, ask.generate_content(model=model, contents=talk, config=config).text

    def ask(self, model: str, part: types.Part, **config: Any) -> str:
        contents: Any = [types.Content(role="user", parts=[part])]
        more = types.GenerateContentConfig(**config)
        return self.client.models.generate_content(model=model, contents=contents, config=more).text or ""

    def picture(self, model: str) -> str:
        return self.ask(model, types.Part.from_bytes(data=base64.b64decode(png()), mime_type="image/png"))

    def document(self, model: str) -> str:
        return self.ask(model, types.Part.from_bytes(data=base64.b64decode(PDF), mime_type="application/pdf"))

    def schema(self, model: str) -> str:
        form = {"response_mime_type": "application/json", "response_json_schema": SCHEMA}
        return self.ask(model, types.Part(text="where"), **form)

    def say(self, model: str, text: str) -> str:
        return self.ask(model, types.Part(text=text))


class Converse(AmazonConverse):
    def tools(self, model: str, stream: bool) -> tuple[str, str]:
        more: Any = {
            "toolConfig": {"tools": [{"toolSpec": {"name": "weather", "inputSchema": {"json": SCHEMA}}}]},
            "additionalModelRequestFields": {"thinking": {"type": "enabled", "budget_tokens": 1024}},
            "inferenceConfig": {"maxTokens": 4000},
        }
        messages: list[Any] = [{"role": "user", "content": [{"text": "hi"}]}]
        first = (
            self.streamed(model, messages, more) if stream else self.ask(model, messages, **more)["output"]["message"]
        )
        results = []
        for call in (block["toolUse"] for block in first["content"] if "toolUse" in block):
            result = {"toolUseId": call["toolUseId"], "content": [{"text": WEATHER[call["input"]["city"]]}]}
            results.append({"toolResult": result})
        messages += [first, {"role": "user", "content": results}]
        second = self.ask(model, messages, **more)["output"]["message"]
        thoughts = [block["reasoningContent"] for block in first["content"] if "reasoningContent" in block]
        text = "".join(block.get("text", "") for block in second["content"])
        return "".join(thought["reasoningText"]["text"] for thought in thoughts), text

    def streamed(self, model: str, messages: list[Any], more: Any) -> dict[str, Any]:
        """The message that the events of a stream make up."""
        blocks: dict[int, dict[str, Any]] = {}
        for event in self.client.converse_stream(modelId=model, messages=messages, **more)["stream"]:
            if start := event.get("contentBlockStart"):
                blocks[start["contentBlockIndex"]] = {"toolUse": {**start["start"]["toolUse"], "input": ""}}
            elif delta := event.get("contentBlockDelta"):
                block = blocks.setdefault(delta["contentBlockIndex"], {"reasoningContent": {"reasoningText": {}}})
                if "toolUse" in delta["delta"]:
                    block["toolUse"]["input"] += delta["delta"]["toolUse"]["input"]
                else:
                    whole = block["reasoningContent"]["reasoningText"]
                    for name, piece in delta["delta"]["reasoningContent"].items():
                        whole[name] = whole.get(name, "") + piece
        for block in blocks.values():
            if "toolUse" in block:
                block["toolUse"]["input"] = json.loads(block["toolUse"]["input"])
        return {"role": "assistant", "content": [blocks[index] for index in sorted(blocks)]}

    def said(self, model: str, *blocks: Any, **more: Any) -> str:
        answer = self.ask(model, [{"role": "user", "content": list(blocks)}], **more)
        return "".join(block.get("text", "") for block in answer["output"]["message"]["content"])

    def picture(self, model: str) -> str:
        return self.said(model, {"image": {"format": "png", "source": {"bytes": base64.b64decode(png())}}})

    def document(self, model: str) -> str:
        document = {"format": "pdf", "name": "a", "source": {"bytes": base64.b64decode(PDF)}}
        return self.said(model, {"document": document}, {"text": "read"})

    def schema(self, model: str) -> str:
        structure = {"jsonSchema": {"schema": json.dumps(SCHEMA)}}
        form = {"textFormat": {"type": "json_schema", "structure": structure}}
        return self.said(model, {"text": "where"}, outputConfig=form)

    def say(self, model: str, text: str) -> str:
        return self.said(model, {"text": text})


class Cohere(CohereChat):
    def tools(self, model: str, stream: bool) -> tuple[str, str]:
        tools = [{"type": "function", "function": {"name": "weather", "parameters": SCHEMA}}]
        more: Any = {"model": model, "tools": tools, "thinking": {"type": "enabled", "token_budget": 1024}}
        messages: list[Any] = [{"role": "user", "content": "hi"}]
        if stream:
            first = self.streamed(messages, more)
        else:
            first = self.client.chat(messages=messages, **more).message.dict(exclude_none=True)
        messages.append(first)
        for call in first["tool_calls"]:
            result = WEATHER[json.loads(call["function"]["arguments"])["city"]]
            messages.append({"role": "tool", "tool_call_id": call["id"], "content": result})
        second = self.client.chat(messages=messages, **more).message
        thought = "".join(part.get("thinking", "") for part in first.get("content") or [])
        return thought + (first.get("tool_plan") or ""), "".join(p.text for p in second.content if p.type == "text")

    def streamed(self, messages: list[Any], more: Any) -> dict[str, Any]:
        out: dict[str, Any] = {"role": "assistant", "content": [], "tool_calls": []}
        for event in self.client.chat_stream(messages=messages, **more):
            if event.type == "content-start":
                out["content"].append({"type": "thinking", "thinking": ""})
            elif event.type == "content-delta":
                out["content"][event.index]["thinking"] += event.delta.message.content.thinking
            elif event.type == "tool-plan-delta":
                out["tool_plan"] = out.get("tool_plan", "") + event.delta.message.tool_plan
            elif event.type == "tool-call-start":
                out["tool_calls"].append(event.delta.message.tool_calls.dict(exclude_none=True))
            elif event.type == "tool-call-delta":
                piece = event.delta.message.tool_calls.function.arguments
                out["tool_calls"][event.index]["function"]["arguments"] += piece
        return out

    def ask(self, model: str, part: Any, **more: Any) -> str:
        messages = [{"role": "user", "content": [part]}]
        answer = self.client.chat(model=model, messages=messages, request_options=self.once, **more)
        return "".join(part.text for part in answer.message.content if part.type == "text")

    def picture(self, model: str) -> str:
        return self.ask(model, {"type": "image_url", "image_url": {"url": f"data:image/png;base64,{png()}"}})

    def schema(self, model: str) -> str:
        form = {"type": "json_object", "json_schema": SCHEMA}
        return self.ask(model, {"type": "text", "text": "where"}, response_format=form)

    def say(self, model: str, text: str) -> str:
        return self.ask(model, {"type": "text", "text": text})


CLIENTS = (Chat, Responses, Messages, Gemini, Converse, Cohere)
AnyClient = Chat | Responses | Messages | Gemini | Converse | Cohere


@pytest.fixture(scope="module")
def polyglot() -> Iterator[Polyglot]:
    mock = Polyglot()
    yield mock
    mock.stop()


@pytest.fixture(scope="module")
def node(polyglot: Polyglot) -> Iterator[Node]:
    # Without a queue, a provider's 429 reaches the client at once and delays no other test.
    toml = polyglot.toml(f"{polyglot.host}:{polyglot.port}").replace("region =", 'queue = "0s"\nregion =')
    own = Node(toml, AURORA_SERVER_KEPT_RESPONSES_BYTES="1000000")
    try:
        yield own.start()
    finally:
        own.stop()


@pytest.fixture(scope="module")
def secret(node: Node) -> str:
    return str(node.create_key()[1])


@pytest.fixture(scope="module", params=CLIENTS, ids=lambda c: c.__name__)
def client(request: pytest.FixtureRequest, node: Node, secret: str) -> AnyClient:
    made: AnyClient = request.param(node.url, secret)
    return made


@pytest.fixture(params=MODELS)
def provider(request: pytest.FixtureRequest) -> str:
    return str(request.param)


def model_of(provider: str) -> str:
    return f"{provider}/{MODELS[provider][2]}"


@pytest.mark.parametrize("stream", (False, True), ids=("whole", "streamed"))
def test_two_calls_at_once_are_answered_and_the_thinking_returns_to_its_model(
    client: AnyClient, provider: str, stream: bool, polyglot: Polyglot
) -> None:
    thought, answer = client.tools(model_of(provider), stream)
    assert (thought, answer) == (THOUGHT, BOTH)
    returned = polyglot.asked[-1].thought
    if provider in ("chat", "cohere"):
        assert returned == THOUGHT
    else:
        assert returned == SIGNATURE


def test_a_picture_arrives(client: AnyClient, provider: str) -> None:
    assert client.picture(model_of(provider)) == PNG_TEXT


# Cohere's protocol has no documents but texts.
@pytest.mark.parametrize("client", [c for c in CLIENTS if c is not Cohere], ids=lambda c: c.__name__, indirect=True)
def test_a_document_arrives_or_is_refused(client: AnyClient, provider: str) -> None:
    if provider == "cohere":  # its models read none
        with pytest.raises(Exception, match="supports only text and image input"):
            client.document(model_of(provider))
    else:
        assert client.document(model_of(provider)) == PDF_TEXT


def test_an_answer_follows_its_schema(client: AnyClient, provider: str) -> None:
    assert json.loads(client.schema(model_of(provider))) == {"city": CITIES[0]}


def test_a_busy_provider_is_told_in_the_client_s_own_way(client: AnyClient, provider: str, polyglot: Polyglot) -> None:
    before = len(polyglot.asked)
    with pytest.raises(client.errors[429], match="busy on purpose"):
        client.say(model_of(provider), "fail 429")
    assert len(polyglot.asked) == before + 1


@pytest.mark.parametrize("fault", ("status", "event", "silent"))
def test_an_alias_goes_on_with_the_next_maker_s_model(
    client: AnyClient, node: Node, polyglot: Polyglot, fault: str
) -> None:
    """The first two of a GPT, a Claude and a Gemini fail: by a status, by the first event of a stream, by silence."""
    makers = ("chat", "messages", "gemini")
    targets = [{"model": model_of(maker), "order": order} for order, maker in enumerate(makers)]
    headers = {"authorization": f"Bearer {node.token}"}
    put = node.request(node.rest, "PUT", "/admin/api/v1/aliases/any", {"targets": targets}, headers)
    assert put.status in (200, 201), put.body
    until(lambda: client.chat("any") == "hello there world", "the alias answers")
    polyglot.asked.clear()
    polyglot.faults = {"chat": fault, "messages": fault}
    try:
        assert client.stream("any") == "hello there world"
    finally:
        polyglot.faults = {}
    assert [asked.protocol for asked in polyglot.asked] == [*makers]


def test_a_text_is_the_same_whole_and_streamed(client: AnyClient, provider: str) -> None:
    assert client.chat(model_of(provider)) == client.stream(model_of(provider)) == "hello there world"


@pytest.mark.parametrize("stream", (False, True), ids=("whole", "streamed"))
@pytest.mark.parametrize("provider", [name for name in MODELS if name != "responses"])  # That one stores its own.
def test_a_kept_response_is_continued_by_its_id(node: Node, secret: str, provider: str, stream: bool) -> None:
    """The results of the calls come alone, so the model knows of the calls only from what the node has kept."""
    client = Responses(node.url, secret).client
    tools: Any = [{"type": "function", "name": "weather", "parameters": SCHEMA, "strict": True}]
    more: Any = {"model": model_of(provider), "tools": tools}
    if stream:
        with client.responses.stream(input="hi", **more) as events:
            first: Any = events.get_final_response()
    else:
        first = client.responses.create(input="hi", **more)
    calls = [item for item in first.output if item.type == "function_call"]
    results: Any = [
        {"type": "function_call_output", "call_id": c.call_id, "output": WEATHER[json.loads(c.arguments)["city"]]}
        for c in calls
    ]
    second = client.responses.create(input=results, previous_response_id=first.id, **more)
    assert (second.output_text, second.previous_response_id) == (BOTH, first.id)
    with pytest.raises(openai.BadRequestError) as refused:
        client.responses.create(input="hi", previous_response_id=f"{first.id}x", **more)
    assert refused.value.param == "previous_response_id"

"""Which account serves a request that one has rejected, and what the response says about its route."""

import json
import time

import anthropic
import openai
import pytest
from support import polyglot
from support.billed_cluster import admin
from support.node import Node
from support.upstream import Mock

OK = polyglot.Said("", "ok", [])
HI = [{"role": "user", "content": "hi"}]
LIMIT = {"code": "rate_limit_exceeded", "type": "tokens", "message": "Rate limit reached."}
TOML = """
[providers.one]
type = "openai"
base_url = "http://{0}/v1"
api_key = "free"
models = ["m"]
[providers.claude]
type = "anthropic"
base_url = "http://{0}/v1"
api_key = "free"
models = ["claude-sonnet-4-5"]
"""


def response_of(status, body, headers=""):
    stream = isinstance(body, list)
    text = "".join(f"data: {event}\n\n" for event in body) if stream else json.dumps(body)
    kind = "text/event-stream" if stream else "application/json"
    return f"HTTP/1.1 {status} X\r\ncontent-type: {kind}\r\n{headers}content-length: {len(text)}\r\n\r\n{text}".encode()


class Gateway:
    """Its provider sends the responses in `script`, and after them a chat completion."""

    def __init__(self, **env):
        self.script, self.arrivals, self.bodies = [], [], []
        self.provider = Mock(self.serve)
        self.node = Node(TOML.format(f"{self.provider.host}:{self.provider.port}"), **env)

    def serve(self, connection, call):
        if not call.body:
            connection.answer(status=404)
        elif "Bearer limited" in call.head:
            connection.send(response_of(429, {"error": LIMIT}, "x-should-retry: false\r\n"))
        else:
            self.arrivals.append(time.monotonic())
            self.bodies.append(call.body)
            connection.send(self.script.pop(0) if self.script else response_of(200, polyglot.chat_whole(OK)))


@pytest.fixture
def gateway(request):
    own = Gateway(**getattr(request, "param", {}))
    try:
        key = own.node.start().create_key()[1]
        two = {"type": "openai", "base_url": f"{own.provider.url}/v1"}
        two |= {"credentials": [{"api_key": "limited"}, {"api_key": "free"}], "models": ["m", "unpriced"]}
        admin(own.node, "PUT", "providers/two?wait=all", two)
        price = {"input_per_mtok": 0, "output_per_mtok": 0, "per_request": 1.0025}
        admin(own.node, "PUT", "model-pricing/one%2Fm?wait=all", price)
        own.openai = openai.OpenAI(base_url=f"{own.node.url}/v1", api_key=key, max_retries=0)
        own.anthropic = anthropic.Anthropic(base_url=own.node.url, api_key=key, max_retries=0)
        yield own
    finally:
        own.node.stop()
        own.provider.stop()


def route_of(response):
    return tuple(response.headers.get(f"x-aurora-{name}") for name in ("target", "attempts", "cost-usd"))


def chat(gateway, model, **more):
    return gateway.openai.chat.completions.with_raw_response.create(model=model, messages=HI, **more)


def test_the_other_account_serves_after_a_429_that_forbids_a_retry(gateway):
    assert {route_of(chat(gateway, "two/m"))[1] for _ in range(120)} == {"1", "2"}

    gateway.script = [response_of(429, {"error": LIMIT}, "x-should-retry: false\r\n")]
    with pytest.raises(openai.RateLimitError) as alone:
        chat(gateway, "one/m")
    assert route_of(alone.value.response) == ("one/m", "1", None)


@pytest.mark.parametrize("pause_in", ("header", "event"))
@pytest.mark.parametrize("api", ("chat", "responses"))
def test_a_stream_that_begins_with_a_rate_limit_waits_as_for_a_429(gateway, api, pause_in):
    events = list(getattr(polyglot, f"{api}_events")(OK))
    error = LIMIT | ({"headers": {"retry-after": "1"}} if pause_in == "event" else {})
    failed = {"type": "response.failed", "response": {"status": "failed", "error": error}}
    limited = [json.dumps({"error": error})] if api == "chat" else [events[0], json.dumps(failed)]
    header = "retry-after: 1\r\n" if pause_in == "header" else ""
    gateway.script = [response_of(200, limited, header), response_of(200, events)]

    if api == "chat":
        response = chat(gateway, "one/m", stream=True)
    else:
        response = gateway.openai.responses.with_raw_response.create(model="one/m", input="hi", stream=True)
    assert len(list(response.parse())) >= len(events) - 2 and route_of(response) == ("one/m", "2", None)
    assert gateway.arrivals[1] - gateway.arrivals[0] >= 0.99


def test_a_stream_does_not_wait_for_a_limit_that_will_not_pass(gateway):
    for cause in ({"message": "Request too large for m."}, {"code": "insufficient_quota"}):
        gateway.script = [response_of(200, [json.dumps({"error": LIMIT | cause})])]
        with pytest.raises(openai.APIError):
            list(chat(gateway, "one/m", stream=True).parse())
    assert len(gateway.arrivals) == 2


def test_a_response_names_its_target_its_attempts_and_its_cost(gateway):
    targets = [{"model": "claude/claude-sonnet-4-5"}, {"model": "one/m", "order": 1}]
    admin(gateway.node, "PUT", "aliases/both?wait=all", {"targets": targets})
    gateway.script = [response_of(500, {})]
    assert route_of(chat(gateway, "both")) == ("one/m", "2", "1.002500000")

    translated = gateway.anthropic.messages.with_raw_response.create(model="one/m", messages=HI, max_tokens=9)
    assert route_of(translated) == ("one/m", "1", "1.002500000")
    assert route_of(chat(gateway, "two/unpriced"))[::2] == ("two/unpriced", None)


@pytest.mark.parametrize("gateway", [{"AURORA_SERVER_ROUTE_HEADERS": "false"}], indirect=True)
def test_an_operator_can_turn_these_headers_off(gateway):
    assert route_of(chat(gateway, "one/m")) == (None, None, None)


def test_a_batch_reaches_its_provider_only_with_names_that_it_knows(gateway):
    def create(model):
        gateway.script = [response_of(200, {"id": f"msgbatch_{len(gateway.arrivals)}", "type": "message_batch"})]
        params = {"model": model, "max_tokens": 9, "messages": HI}
        client = gateway.anthropic.with_options(default_headers={"x-aurora-provider": "claude"})
        assert client.messages.batches.create(requests=[{"custom_id": "1", "params": params}]).id
        return json.loads(gateway.bodies[-1])["requests"][0]["params"]["model"]

    for alias in ("smart", "claude-opus-4-5"):
        admin(gateway.node, "PUT", f"aliases/{alias}?wait=all", {"targets": [{"model": "claude/claude-sonnet-4-5"}]})
    with pytest.raises(anthropic.NotFoundError, match="claude/unlisted"):
        create("claude/unlisted")
    with pytest.raises(anthropic.BadRequestError, match="'one' does not serve"):
        create("one/m")
    assert not gateway.arrivals
    for name in ("smart", "claude/claude-sonnet-4-5", "claude-sonnet-4-5", "claude-opus-4-5"):
        assert create(name) == "claude-sonnet-4-5"
    assert create("claude-of-tomorrow") == "claude-of-tomorrow"

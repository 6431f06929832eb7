"""Every route against every rule, on real processes, directly and through /p/.

The matrix is the one in docs/reference/api.md, which providers_page_test prints from the route table.
A new route is tried without a change here. A new rule fails until PROBES has a way to try it.
"""

import base64
import itertools
import json
import re
from pathlib import Path
from types import SimpleNamespace

import pytest
from support.billed_cluster import ProviderlessNode, admin, new_key, set_budget
from support.node import Response, request, until
from support.upstream import Mock
from websockets.exceptions import InvalidStatus
from websockets.frames import Frame
from websockets.server import ServerProtocol
from websockets.sync.client import connect

PROVIDERS = {"OpenAI": "openai", "Anthropic": "anthropic", "Gemini": "gemini", "Bedrock": "bedrock", "Cohere": "cohere"}
ASKED, SAID = "a forbidden question", "a forbidden reply"
numbers = itertools.count()
# Through /p/ these paths take the bodies of any vendor, and have the rules of an unknown path.
CLOUD_MODES = re.compile(r"/invoke|/count-tokens|/publishers/anthropic/")
NAMES_PEOPLE = {"person_header": "x-person", "person_from_body": True}


def read_matrix():
    page = (Path(__file__).parents[3] / "docs/reference/api.md").read_text()
    table = page.split("<!-- rules, printed by providers_page_test -->")[1].split("<!--")[0]
    head, _, *rows = [[cell.strip() for cell in line.strip("|").split("|")] for line in table.strip().split("\n")]
    for routes, *cells in rows:
        decisions = {
            rule: {"yes": True, "no": False}[cell]
            for rules, cell in zip(head[1:], cells, strict=True)
            for rule in rules.split(", ")
        }
        for group in routes.split("; "):
            protocol, paths = group.removeprefix("**").split(":** ")
            for path in re.findall(r"`([^`]+)`", paths):
                yield SimpleNamespace(path=path, provider=PROVIDERS[protocol], decisions=decisions)


ROUTES = list(read_matrix())
RULES = list(ROUTES[0].decisions)


def reply_to(path):
    """A complete response of the route's protocol, whose text is SAID."""
    usage = {"input_tokens": 5, "output_tokens": 500}
    text = [{"type": "text", "text": SAID}]
    if path.endswith(("/responses", "/responses/x")):
        message = {"type": "message", "role": "assistant", "content": [{"type": "output_text", "text": SAID}]}
        return {"id": "resp_1", "object": "response", "status": "completed", "output": [message], "usage": usage}
    if path.endswith("/messages"):
        return {"type": "message", "role": "assistant", "content": text, "stop_reason": "end_turn", "usage": usage}
    if "/model/" in path:
        return {"output": {"message": {"content": [{"text": SAID}]}}, "stopReason": "end_turn", "usage": usage}
    if "/models/" in path:
        candidate = {"content": {"parts": [{"text": SAID}]}, "finishReason": "STOP"}
        return {"candidates": [candidate], "totalTokens": 5, "usageMetadata": {"promptTokenCount": 5}}
    if path.endswith("/chat"):
        return {"finish_reason": "COMPLETE", "message": {"role": "assistant", "content": text}, "usage": usage}
    if path.endswith(("/embeddings", "/moderations", "/rerank")):
        return {"results": [{"index": 0, "document": SAID}], "usage": usage}
    choice = {"message": {"role": "assistant", "content": SAID}, "text": SAID, "finish_reason": "stop"}
    return {"id": f"object-{next(numbers)}", "choices": [choice], "input_tokens": 5, "usage": usage}


class Gateway:
    def __init__(self):
        self.received = 0
        self.provider = Mock(self.serve)
        url = self.provider.url
        toml = "".join(
            f'[providers.{kind}]\ntype = "{kind}"\nbase_url = "{url}{"/v1" if kind == "openai" else ""}"\n'
            f'api_key = "up"\nmodels = ["{kind}-model"]\n' + ('region = "us-east-1"\n' if kind == "bedrock" else "")
            for kind in PROVIDERS.values()
        )
        self.node = ProviderlessNode(toml, AURORA_CACHE_MAX_BYTES="8MiB")

    def serve(self, connection, call):
        path = call.path
        if path == "/v1/realtime":
            self.talk(connection, call.head)
            connection.close()
            return
        if path == "/mcp":
            self.serve_tool(connection, call.json())
            return
        self.received += not call.is_own
        if b'"stream":true' not in call.body or path.endswith("/messages"):
            connection.answer(json.dumps(reply_to(path)))
            return
        delta = {"type": "response.output_text.delta", "output_index": 0, "content_index": 0, "delta": SAID}
        events = [delta, {"type": "response.completed", "response": reply_to(path)}]
        text = "".join(f"event: {event['type']}\ndata: {json.dumps(event)}\n\n" for event in events)
        connection.send("HTTP/1.1 200 OK\r\ncontent-type: text/event-stream\r\n")
        connection.send(f"content-length: {len(text)}\r\n\r\n{text}")

    def serve_tool(self, connection, message):
        self.received += message["method"] == "tools/call"
        content = [{"type": "text", "text": SAID}]
        result = {"protocolVersion": "2025-06-18", "tools": [{"name": "ask"}], "content": content}
        connection.answer(json.dumps({"jsonrpc": "2.0", "id": message.get("id"), "result": result}))

    def talk(self, connection, head):
        protocol = ServerProtocol()
        protocol.receive_data(head.rstrip().encode() + b"\r\n\r\n")
        protocol.send_response(protocol.accept(*protocol.events_received()))
        connection.send(b"".join(protocol.data_to_send()))
        while data := connection.sock.recv(65536):
            protocol.receive_data(data)
            if any(isinstance(one, Frame) and b"response.create" in one.data for one in protocol.events_received()):
                self.received += 1
                for kind in ("response.created", "response.done"):
                    protocol.send_text(json.dumps({"type": kind, "response": reply_to("/responses")}).encode())
                connection.send(b"".join(protocol.data_to_send()))

    def call_tool(self, headers, text, more):
        params = {"name": "tools__ask", "arguments": {"text": text, **more}}
        message = {"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": params}
        response = request(self.node.proxy, "POST", "/mcp", message, headers)
        response.status = 400 if b'"isError":true' in response.body else response.status
        return response

    def take_turn(self, path, headers, text, more):
        """The last event as a response."""
        turn = {"model": "openai-model", "input": text, "store": False}
        if path == "/v1/realtime":
            path, turn = f"{path}?model=openai-model", {"response": {"instructions": text}}
        try:
            with connect(f"ws://{self.node.host}:8080{path}", additional_headers=headers, proxy=None) as ws:
                ws.send(json.dumps({"type": "response.create", **turn, **more}))
                said = ws.recv(30)
                while not re.search(r'"type": ?"(error|response.(done|completed|failed))"', said):
                    said += "\n" + ws.recv(30)
        except InvalidStatus as error:
            return Response(error.response.status_code, {}, bytes(error.response.body))
        last = json.loads(said.split("\n")[-1])
        return Response(400 if last["type"] == "response.failed" else last.get("status", 200), {}, said.encode())

    def call(self, route, key, passed, text="hello", **more):
        """The response, and whether the provider got the request."""
        headers = {"authorization": f"Bearer {key}", "x-person": "ann", "x-session-id": "one"}
        before = self.received
        if route.path.startswith(("ws:", "/mcp")):
            asked = (headers, text, more)
            response = self.call_tool(*asked) if route.path == "/mcp*" else self.take_turn(route.path[3:], *asked)
            response.sent, response.lists_model = self.received > before, False
            return response
        model = f"{route.provider}-model"
        path = route.path.replace("{model}", model).replace("/p/*", "/p/openai/v1/unknown")
        listing = re.match(r"/v1(beta)?/models(/\*)?$|(/v1)?/key|/v1/\w+/info$|/api/|/.well-known", path)
        path = re.sub(r"/\*$", f"/{model}" if listing else "/x", path).removesuffix("*")
        if path == "/v1/chat/completions/x":  # That would change an object without an owner.
            path += "/unknown"
        if "/interactions" in path:
            body = {"model": model, "input": text}
        elif route.provider == "gemini":
            body = {"contents": [{"role": "user", "parts": [{"text": text}]}]}
            body |= {} if "{model}" in route.path else {"model": f"models/{model}"}
        elif route.provider == "bedrock":
            body = {"messages": [{"role": "user", "content": [{"text": text}]}]}
        elif path.startswith("/v1/responses"):
            body = {"model": model, "input": text, "store": False}
        else:
            body = {"model": model, "messages": [{"role": "user", "content": text}]}
        if path.endswith("/count-tokens"):
            encoded = base64.b64encode(json.dumps(body | more).encode()).decode()
            body, more = {"input": {"invokeModel": {"body": encoded}}}, {}
        response = request(
            self.node.proxy,
            "GET" if listing else "POST",
            f"/p/{route.provider}{path}" if passed else path,
            None if listing else {**body, **more},
            headers,
        )
        response.sent = self.received > before
        listed = re.sub(rb'"denied_models":\[[^]]*]', b"", response.body)
        response.lists_model = bool(listing) and response.status == 200 and model.encode() in listed
        return response

    def spend(self, key):
        """Until it is rejected. If the key names people, only for the person of call()."""
        until(
            lambda: self.node.chat(key, model="openai-model", text=str(next(numbers)), user="ann").status == 429, "429"
        )
        return key

    def guarded_key(self, direction, pattern):
        spec = {"type": "regex_block", "direction": direction, "user_path": f"/{direction}"}
        admin(self.node, "PUT", f"guardrails/{direction}", {**spec, "config": {"patterns": [pattern]}})
        return new_key(self.node, f"/{direction}")


def stopped(response, *statuses):
    return response.status in statuses and not response.sent


def api_key(gateway):
    made = admin(gateway.node, "POST", "auth-keys", {"name": "revoked"})
    admin(gateway.node, "POST", f"auth-keys/{made['id']}/deactivate?wait=all", {})
    return lambda call: stopped(call(made["value"]), 401)


def closed_by(gateway, **rule):
    closed, free = new_key(gateway.node, "/closed", **rule), new_key(gateway.node, "/closed")

    def probe(call):
        response, control = call(closed), call(free, str(next(numbers)))
        return not response.lists_model if control.lists_model else control.sent and stopped(response, 400, 403)

    return probe


def request_limits(gateway):
    key = gateway.spend(new_key(gateway.node, "/requests", rate_limits={"requests_per_day": 1}))
    admin(gateway.node, "PUT", "rate-limits/path:/each/*", {"requests_per_day": 1})
    by_person = gateway.spend(new_key(gateway.node, "/each", **NAMES_PEOPLE))

    def probe(call):
        (result,) = {stopped(call(one), 429) for one in (key, by_person)}
        return result

    return probe


def price_everything(gateway):
    admin(gateway.node, "PUT", "model-pricing/%2F", {"input_per_mtok": 100, "output_per_mtok": 100, "per_request": 1})


def stops_only(spent, control):
    return lambda call: stopped(call(spent, str(next(numbers))), 429) and call(control, str(next(numbers))).sent


def model_budgets(gateway):
    price_everything(gateway)
    models = [f"{kind}-model" for kind in PROVIDERS.values()] + ["ask"]
    admin(gateway.node, "PUT", "model-budgets/path:/models@all", {"models": models, "limit_usd": 2})
    admin(gateway.node, "PUT", "model-budgets/path:/spared@one", {"models": ["other-*"], "limit_usd": 2})
    return stops_only(gateway.spend(new_key(gateway.node, "/models")), new_key(gateway.node, "/spared"))


def credited_budgets(gateway):
    price_everything(gateway)
    admin(gateway.node, "PUT", "budgets/path:/credit/*@month", {"limit_usd": 1})
    keys = [gateway.spend(new_key(gateway.node, f"/credit/{name}")) for name in ("without", "with")]
    admin(gateway.node, "PUT", "credits/path:/credit/with@more", {"amount_usd": 1000, "reason": "matrix"})
    return stops_only(*keys)


def session_caps(gateway):
    price_everything(gateway)
    admin(gateway.node, "PUT", "session-caps/path:/capped", {"max_requests": 1000})
    admin(gateway.node, "PUT", "session-caps/path:/capped/low", {"max_requests": 1})
    spent = new_key(gateway.node, "/capped/low")
    chat = next(route for route in ROUTES if route.path == "/v1/chat/completions")
    assert gateway.call(chat, spent, False, str(next(numbers))).sent
    return stops_only(spent, new_key(gateway.node, "/capped"))


def token_limits_and_budgets(gateway):
    price_everything(gateway)
    set_budget(gateway.node, "/budget", 1_000_000)
    by_budget = gateway.spend(new_key(gateway.node, "/budget"))
    by_tokens = gateway.spend(new_key(gateway.node, "/tokens", rate_limits={"tokens_per_day": 100}))
    admin(gateway.node, "PUT", "budgets/path:/people/*@month", {"limit_usd": 1})
    by_person = gateway.spend(new_key(gateway.node, "/people", **NAMES_PEOPLE))

    def probe(call):
        results = {stopped(call(key, f"{next(numbers)} " * 99), 429) for key in (by_budget, by_tokens, by_person)}
        assert len(results) == 1
        return results.pop()

    return probe


def input_guardrails(gateway):
    key = gateway.guarded_key("input", ASKED)
    return lambda call: stopped(call(key, ASKED), 400) and call(key, str(next(numbers))).sent


def output_guardrails(gateway):
    key = gateway.guarded_key("output", SAID)
    return lambda call: (response := call(key)).sent and response.status == 400 and SAID.encode() not in response.body


def object_isolation(gateway):
    owner, other = new_key(gateway.node, "/owner"), new_key(gateway.node, "/other")
    file = request(gateway.node.proxy, "POST", "/v1/files", {}, {"authorization": f"Bearer {owner}"}).json()["id"]
    return lambda call: stopped(call(other, file_id=file), 404) and call(owner, file_id=file).sent


def cache(gateway):
    key = new_key(gateway.node, "/cached")
    return lambda call: call(key, text := str(next(numbers))).sent and stopped(call(key, text), 200)


# Each returns a function that says whether the rule was enforced on a route.
PROBES = {
    "API key": api_key,
    "provider rules": lambda gateway: closed_by(gateway, allowed_providers=[]),
    "model rules": lambda gateway: closed_by(gateway, denied_models=[f"{kind}-model" for kind in PROVIDERS.values()]),
    "request limits": request_limits,
    "token limits and budgets": token_limits_and_budgets,
    "input guardrails": input_guardrails,
    "output guardrails": output_guardrails,
    "object isolation": object_isolation,
    "cache": cache,
    "model budgets": model_budgets,
    "credits": credited_budgets,
    "session caps": session_caps,
}


@pytest.fixture(scope="module")
def gateway():
    own = Gateway()
    try:
        own.node.start()
        url = f"{own.provider.url}/mcp"
        admin(own.node, "PUT", "mcp-servers/tools", {"url": url, "grants": [{"user_path": "/", "tools": ["*"]}]})
        yield own
    finally:
        own.node.stop()
        own.provider.stop()


def test_the_matrix_and_the_probes_have_the_same_rules():
    assert sorted(RULES) == sorted(PROBES) and len(ROUTES) > 60


@pytest.mark.parametrize("rule", RULES)
def test_a_rule_holds_on_exactly_the_routes_that_the_matrix_names(gateway, rule):
    probe, wrong = PROBES[rule](gateway), []
    for route in ROUTES:
        relayed = route.decisions["request limits"] and not route.path.startswith(("/p/", "/mcp", "ws:"))
        for passed in (False, True) if relayed and not CLOUD_MODES.search(route.path) else (False,):
            responses = []

            def call(key, *text, route=route, passed=passed, responses=responses, **more):
                responses.append(gateway.call(route, key, passed, *text, **more))
                return responses[-1]

            expected = route.decisions[rule] and not (passed and rule == "cache")
            if bool(probe(call)) != expected:
                seen = [(one.status, one.sent, one.body[:150] if one.status != 200 else "") for one in responses]
                wrong.append(f"{'/p' if passed else ''}{route.path}: expected {expected}: {seen}")
    assert not wrong, "\n".join(wrong)

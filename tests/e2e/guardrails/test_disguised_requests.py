"""Requests whose model, format or protocol a provider may read differently from the gateway."""

import base64
import json
from urllib.parse import quote

import pytest
from limits.test_limits import admin, new_key
from support.node import request

from guardrails.test_guarded_failures import HI, Rig, chat_event

EMAIL = "ann@example.org"
SECRET = [{"role": "user", "content": f"ask {EMAIL}"}]
CHAT, PASSED = "/v1/chat/completions", "/p/first/chat/completions"
CLOSE = "connection: close\r\n"


class Recording(Rig):
    """Its provider keeps the last body, and responds to any method."""

    MODELS = ["m", "z", "exempt", "c-v1:0", "c@1", "models/g", "publishers/google/models/h", "phi"]
    received = None

    def serve(self, connection, call):
        if call.head.startswith(("POST /hook/replace", "POST /hook/block")) and EMAIL in str(call.body):
            texts = [text.replace(f"<{EMAIL}>", "").replace(EMAIL, "X") for text in call.json()["texts"]]
            action = call.target.removeprefix("/hook/")
            connection.answer(json.dumps({"action": action, "texts": texts}), headers=CLOSE)
        elif call.head.startswith("POST /hook") or call.method == "GET" and "/models" in call.head:
            connection.answer('{"action":"allow","data":[]}', headers=CLOSE)
        else:
            self.received = str(call.body)
            self.respond(connection)

    def put(self, kind, name, **spec):
        admin(self.node, "PUT", f"{kind}/{quote(name, safe='')}", spec)

    def send(self, key, path, body, method="POST", content_type="application/json", respond=None):
        self.received = None
        self.respond = respond or responding({"output": EMAIL})
        headers = {"authorization": f"Bearer {key}", "content-type": content_type, "x-aurora-provider": "first"}
        return request(self.node.proxy, method, path, body.encode() if isinstance(body, str) else body, headers)


def responding(body):
    return lambda connection: connection.answer(json.dumps(body), headers=CLOSE)


def streaming(*events):
    head = f"HTTP/1.1 200 OK\r\ncontent-type: text/event-stream\r\n{CLOSE}\r\n"
    return lambda connection: connection.send(head + "".join(f"data: {data}\n\n" for data in events))


def code(response):
    return response.json()["error"]["code"]


@pytest.fixture(scope="module")
def rig():
    own = Recording()
    try:
        own.node.start()
        own.put("guardrails", "pii", type="pii_redact", direction="both", user_path="/all")
        own.put("workflows", "first/exempt#/all", features={"guardrails": False})
        for provider in ("first", "google"):
            own.put("workflows", f"{provider}/m#/one", guardrails=[{"ref": "pii", "step": 1}])
        own.all, own.one = (new_key(own.node, {}, user_path=path, tools=["*"]) for path in ("/all", "/one"))
        yield own
    finally:
        own.node.stop()
        own.upstream.stop()


@pytest.mark.parametrize(
    ("path", "models"),
    [
        (PASSED, '"model":"z","model":"m",'),
        (PASSED, '"Model":"m",'),
        ("/p/first/api/chat", '"model":"m","stream":false,"stream":false,'),
        ("/p/first/model/%6d/invoke", ""),
        (CHAT, '"model":"first/z","Models":["m"],'),
        ("/p/google/v1beta/models/z:generateContent", '"model":"m",'),
        ("/v1beta/models/google/z:generateContent", '"model":"models/m",'),
    ],
)
def test_a_request_that_may_mean_a_guarded_model_is_rejected(rig, path, models):
    assert rig.send(rig.one, path, f'{{{models}"messages":{json.dumps(SECRET)}}}').status == 403


@pytest.mark.parametrize("decoy", [{}, {"model": "z"}])
def test_a_request_of_an_unknown_model_obeys_the_guardrails_of_every_model(rig, decoy):
    response = rig.send(rig.one, "/p/first/threads/t/runs/r/submit_tool_outputs", {"messages": SECRET, **decoy})
    assert "ask [EMAIL]" in rig.received and response.json()["output"] == "[EMAIL]"


def test_a_known_model_and_an_upload_keep_their_own_guardrails(rig):
    assert rig.send(rig.one, PASSED, {"model": "z", "messages": SECRET}).json()["output"] == EMAIL
    form = f'--B\r\nContent-Disposition: form-data; name="file"; filename="a"\r\n\r\n{EMAIL}\r\n--B--\r\n'
    rig.send(rig.one, "/p/first/files", form, content_type="multipart/form-data; boundary=B")
    assert EMAIL in rig.received
    decoy = "--B\r\nContent-Disposition: form-data; name=model\r\n\r\nexempt\r\n"
    rig.send(rig.all, "/p/first/files", decoy + form, content_type="multipart/form-data; boundary=B")
    assert "[EMAIL]" in rig.received


def test_the_system_prompt_of_one_model_reaches_no_other(rig):
    for model in "mz":
        rig.put("guardrails", model, type="system_prompt", user_path="/nobody", config={"text": f"OF-{model}"})
        rig.put("workflows", f"first/{model}#/two", guardrails=[{"ref": model, "step": 1}])
    key = new_key(rig.node, {}, user_path="/two")
    rig.send(key, "/p/first/openai/deployments/m/chat/completions", {"model": "gpt-4o", "messages": HI})
    assert "OF-m" in rig.received and "OF-z" not in rig.received
    assert rig.send(key, "/p/first/tokenize", {"content": "a"}).status == 200
    for harmless in (b"RIFF{\0\0\0WAVEfmt \0", b"{\x01\x90\0=\xff", b"null"):
        assert rig.send(key, "/p/first/listen", harmless, content_type="audio/l16").status == 200
    for front in ("/**/", "/*\0*/", "--"):
        assert code(rig.send(key, "/p/first/api/chat", front + '{"model":"m"}')) == "guardrail_violation"
    for path, members in (
        ("/v1/responses/", '"input":"a"'),
        ("/p/first/conversations", '"inp\\u0075ts":"a"'),
        ("/p/first/agents/completions", '"messages":[]'),
    ):
        assert code(rig.send(key, path, f'{{"model":"m",{members}}}')) == "guardrail_violation"


@pytest.mark.parametrize("body", [None, {"model": "z"}])
@pytest.mark.parametrize("path", ["/v1/responses/resp_1", "/p/first/responses/resp_1", "/p/first/files/f/content"])
def test_a_stored_object_is_read_under_the_guardrails_of_every_model(rig, path, body):
    assert rig.send(rig.one, path, body, "GET").json()["output"] == "[EMAIL]"


def test_a_second_model_in_another_spelling_is_rejected(rig):
    assert code(rig.send(rig.one, CHAT, {"model": "first/z", "Model": "m", "messages": HI})) == "duplicate_key"
    part = "--B\r\nContent-Disposition: form-data; {}\r\n\r\n{}\r\n"
    form = part.format('name="model"', "first/z") + part.format("NAME = model", "m") + "--B--\r\n"
    response = rig.send(rig.one, "/v1/audio/transcriptions", form, content_type="multipart/form-data; boundary=B")
    assert code(response) == "invalid_form"


def test_a_request_cannot_also_run_a_model_with_other_guardrails(rig):
    rig.put("aliases", "pair", targets=[{"model": "second/m"}, {"model": "first/z"}])
    for key, model in ((rig.all, "first/exempt"), (rig.one, "pair")):
        assert rig.send(key, CHAT, {"model": model, "models": ["exempt"], "messages": HI}).status == 200
        response = rig.send(key, CHAT, {"model": model, "models": ["m"], "messages": HI})
        assert code(response) == "workflow_not_enforceable"


def test_a_fallback_that_is_switched_off_rejects_no_request(rig):
    rig.put("aliases", "ordered", targets=[{"model": "second/m"}, {"model": "first/z", "order": 1}])
    rig.put("workflows", "second/#/one/alone", features={"fallback": False})
    key = new_key(rig.node, {}, user_path="/one/alone")
    assert rig.send(key, CHAT, {"model": "ordered", "models": ["m"], "messages": HI}).status == 200


@pytest.mark.parametrize("declared", ["multipart/form-data; boundary=B", "text/plain"])
def test_a_form_that_is_declared_as_something_else_cannot_be_checked(rig, declared):
    form = f"--A\r\n{EMAIL}\r\n\r\nx\r\n--A--\r\n"
    assert code(rig.send(rig.all, "/p/first/files", form, content_type=declared)) == "guardrail_violation"


def test_no_part_of_a_form_poses_as_its_model_or_begins_at_a_placeholder(rig):
    def send(path, parameters, value):
        form = f"--a:[EMAIL]\r\nContent-Disposition: form-data; {parameters}\r\n\r\n{value}\r\n--a:[EMAIL]--\r\n"
        return rig.send(rig.all, path, form, content_type='multipart/form-data; boundary="a:[EMAIL]"')

    posing = 'name="prompt"; x="; name=model;"'
    assert code(send("/v1/images/edits", posing, "first/m")) == "invalid_form"
    assert code(send("/p/first/files", posing, EMAIL)) == "guardrail_violation"
    assert send("/p/first/files", "name=a", EMAIL).status == 200 and EMAIL not in rig.received
    assert code(send("/p/first/files", "name=a", f"a\r\n--a:{EMAIL}\r\n")) == "guardrail_violation"


@pytest.mark.parametrize("tokens", [["a", 1], [1, 2, "a"], [[], [1]], ["a", [1]]])
@pytest.mark.parametrize("name", ["prompt", "input_ids"])
def test_tokens_cannot_be_checked_in_any_list(rig, name, tokens):
    assert code(rig.send(rig.all, "/v1/completions", {"model": "first/m", name: tokens})) == "guardrail_violation"


@pytest.mark.parametrize("name", ["Messages", "additional_messages", "chat_history", "inputs"])
def test_the_messages_of_any_protocol_are_counted(rig, name):
    rig.put("guardrails", "few", type="length_limit", user_path="/few", config={"max_messages": 2})
    key = new_key(rig.node, {}, user_path="/few")
    assert [rig.send(key, "/p/first/chat", {name: HI * count}).status for count in (2, 3)] == [200, 400]


def test_a_downloaded_file_has_no_settings(rig):
    response = rig.send(rig.all, "/p/first/files/f/content", None, "GET", respond=responding({"user": EMAIL}))
    assert response.json() == {"user": "[EMAIL]"}
    file = {"inlineData": {"mimeType": "text/plain", "data": base64.b64encode(EMAIL.encode()).decode()}}
    respond = responding({"key": "1", "prompt": EMAIL, "response": file})
    read = rig.send(rig.all, "/p/google/download/v1beta/files/f%3Adownload", None, "GET", respond=respond).json()
    assert read["prompt"] == base64.b64decode(read["response"]["inlineData"]["data"]).decode() == "[EMAIL]"


@pytest.mark.parametrize("lines", [1, 2])
def test_every_value_of_a_downloaded_file_is_checked_and_no_other_is_changed(rig, lines):
    line = json.dumps({"custom_id": "a", "id": "123-45-6789", "user": EMAIL, "tokens": [1, 2], "url": "data:,a"}) + "\n"
    path = "/p/first/files/f/%63ontent"
    read = rig.send(rig.all, path, None, "GET", respond=lambda server: server.answer(line * lines, headers=CLOSE))
    assert read.body.decode() == line.replace(EMAIL, "[EMAIL]").replace("123-45-6789", "[US_SSN]") * lines


@pytest.mark.parametrize(
    ("name", "path", "model"),
    [
        ("c-v1:0", "/p/first/model/c-v1%3A0/invoke", None),
        ("c@1", "/p/first/v1/models/c%401%3ArawPredict", None),
        ("models/g", PASSED, "models/g"),
        ("publishers/google/models/h", PASSED, "publishers/google/models/h"),
        ("phi", "/p/first/models/chat/completions", "phi"),
    ],
)
def test_rules_find_a_model_as_sdks_write_it(rig, name, path, model):
    rig.put("workflows", f"first/{name}#/named", guardrails=[{"ref": "pii", "step": 1}])
    body = {"model": model, "messages": SECRET}
    assert rig.send(new_key(rig.node, {}, user_path="/named"), path, body).json()["output"] == "[EMAIL]"
    assert rig.send(new_key(rig.node, {}, allowed_models=[f"first/{name}"]), path, body).status == 200
    assert rig.send(rig.one, path, body).json()["output"] == EMAIL
    assert code(rig.send(new_key(rig.node, {}, denied_models=[f"first/{name}"]), path, body)) == "model_not_allowed"


def test_json_that_is_labelled_as_a_form_passes_only_where_providers_take_none(rig):
    body, label = {"model": "first/m", "user": "&prompt=a", "messages": HI}, "application/x-www-form-urlencoded"
    assert rig.send(rig.all, CHAT, body, content_type=label).status == 200
    assert code(rig.send(rig.all, "/v1/images/edits", body, content_type=label)) == "guardrail_violation"


def test_a_system_prompt_has_no_place_in_a_mix_of_protocols(rig):
    rig.put("guardrails", "own", type="system_prompt", user_path="/own", config={"text": "OURS", "mode": "replace"})
    key, path = new_key(rig.node, {}, user_path="/own"), "/p/first/api/chat"
    assert rig.send(key, path, {"model": "m", "messages": HI}).status == 200 and "OURS" in rig.received
    developer = [{"role": "Developer", "content": "mine"}]
    for more in ({"contents": []}, {"anthropic_version": "1"}, {"prompt": "a"}, {"messages": developer}):
        assert code(rig.send(key, path, {"model": "m", "messages": HI, **more})) == "guardrail_violation"


def test_the_results_in_the_metadata_of_a_batch_are_checked(rig):
    def read(metadata):
        respond = responding({"metadata": metadata})
        return rig.send(rig.all, "/p/google/v1beta/batches/b", None, "GET", respond=respond).json()["metadata"]

    assert read({"output": {"parts": [{"text": EMAIL}]}}) == {"output": {"parts": [{"text": "[EMAIL]"}]}}
    assert read({"owner": EMAIL}) == {"owner": EMAIL}


@pytest.mark.parametrize(("word", "status"), [("no", 200), ("yes", 400)])
def test_a_judge_decides_on_a_text_with_the_mark_of_a_signature(rig, word, status):
    config = {"model": "second/m", "prompt": "{{text}}"}
    rig.put("guardrails", "judge", type="llm_judge", on_error="allow", user_path="/judged", config=config)
    key, body = new_key(rig.node, {}, user_path="/judged"), {"prompt": "YXVyb3JhLTEK"}
    respond = responding({"choices": [{"message": {"content": word}}]})
    assert rig.send(key, "/p/first/generate", body, respond=respond).status == status


def choice_at(index, text):
    return json.dumps({"choices": [{"index": index, "delta": {"content": text}}]})


def events_of(response):
    return [json.loads(line[6:]) for line in response.body.decode().splitlines() if line.startswith("data: {")]


@pytest.mark.parametrize("hook", [False, True])
def test_an_index_that_counts_tokens_splits_no_text(rig, hook):
    key = rig.key("counts", "webhook", url=f"{rig.url}/hook/replace") if hook else rig.all
    tokens, expected = list(enumerate("a " * 200 + EMAIL)), "a " * 200 + ("X" if hook else "[EMAIL]")
    body = {"model": "m", "stream": True, "n": 1}
    events = events_of(rig.send(key, PASSED, body, respond=streaming(*(choice_at(*t) for t in tokens), "[DONE]")))
    assert "".join(event["choices"][0]["delta"]["content"] for event in events) == expected
    deltas = [json.dumps({"type": "response.output_text.delta", "content_index": i, "delta": t}) for i, t in tokens]
    respond = streaming(*deltas, '{"type":"response.completed","response":{}}')
    events = events_of(rig.send(key, "/p/first/responses", body, respond=respond))
    assert "".join(event.get("delta", "") for event in events) == expected


@pytest.mark.parametrize(("n", "call_id"), [(1, None), (2, None), (1, "same")])
def test_a_piece_of_a_call_without_a_name_continues_the_open_call(rig, n, call_id):
    def piece(index, **function):
        call = {"index": index, "id": call_id, "function": function}
        return json.dumps({"choices": [{"delta": {"tool_calls": [call]}}]})

    pieces = piece(0, name="a", arguments='{"to":"ann'), piece(1, arguments='@example.org"}')
    respond, calls = streaming(*pieces, piece(2, name="b", arguments="{}"), "[DONE]"), {}
    for event in events_of(rig.send(rig.all, PASSED, {"model": "m", "stream": True, "n": n}, respond=respond)):
        (call,) = event["choices"][0]["delta"]["tool_calls"]
        calls[call["index"]] = calls.get(call["index"], "") + call["function"]["arguments"]
    assert calls == {0: '{"to":"[EMAIL]"}', 2: "{}"}


@pytest.mark.parametrize("n", [0, 1.0, "1", True, 2])
def test_no_spelling_of_n_lets_counted_tokens_pass(rig, n):
    respond = streaming(*(choice_at(*token) for token in enumerate(EMAIL)), "[DONE]")
    body = rig.send(rig.all, "/p/first/invocations", {"model": "m", "stream": True, "n": n}, respond=respond).body
    assert (b"guardrail_violation" if n == 2 else b"[EMAIL]") in body


def test_several_choices_are_checked_apart_if_the_request_asks_for_them(rig):
    respond = streaming(*(choice_at(index, token) for token in EMAIL for index in (0, 1)), "[DONE]")
    body = {"model": "m", "stream": True}
    assert rig.send(rig.all, PASSED, {**body, "n": 2}, respond=respond).body.count(b"[EMAIL]") == 2
    assert b"guardrail_violation" in rig.send(rig.all, PASSED, body, respond=respond).body


def test_a_stream_loses_the_copies_of_its_text_under_a_webhook_alone(rig):
    first = json.dumps({"choices": [{"index": 0, "delta": {"content": "Hello"}, "message": {"content": EMAIL}}]})
    alike = json.dumps({"choices": [{"index": 0, "delta": {"content": "g"}}], "note": EMAIL})  # as long as the text
    respond = streaming(first, chat_event(" everyone"), alike, chat_event("", "stop"), "[DONE]")
    key, body = rig.key("hook", "webhook", url=f"{rig.url}/hook"), {"model": "first/m", "stream": True, "messages": HI}
    text = rig.send(key, CHAT, body, respond=respond).body.decode()
    assert "Hello" in text and EMAIL not in text


def test_a_webhook_that_replaces_text_empties_the_citations_of_a_stream(rig):
    def event(kind, **message):
        return json.dumps({"type": kind, "index": 0, "delta": {"message": message}})

    citation = event("citation-start", citations={"text": "ann@example"})
    respond = streaming(event("content-delta", content={"text": f"to {EMAIL} now"}), citation, event("message-end"))
    key = rig.key("cites", "webhook", url=f"{rig.url}/hook/replace")
    text = rig.send(key, "/p/first/v2/chat", {"model": "m", "stream": True, "messages": HI}, respond=respond).body
    assert b"to X now" in text and b"ann@" not in text


def test_a_replacement_makes_no_file_tokens_or_model_that_nothing_checks(rig):
    for provider in ("first", "google"):
        rig.put("workflows", f"{provider}/m#/one", guardrails=[{"ref": "pii", "step": 1}], exempt_guardrails=["cut"])
    rig.put("guardrails", "cut", type="webhook", user_path="/one/cut", config={"url": f"{rig.url}/hook/replace"})
    key, cut = new_key(rig.node, {}, user_path="/one/cut", denied_models=["first/phi"]), f"<{EMAIL}>"
    for member, expected in (
        ({f"file_{cut}data": base64.b64encode(EMAIL.encode()).decode(), "decoy": EMAIL}, "guardrail_violation"),
        ({f"con{cut}tents": [{}, {}]}, "guardrail_violation"),
        ({f"pro{cut}mpt": [1, 2]}, "guardrail_violation"),
        ({f"mo{cut}dels": ["m"]}, "guardrail_violation"),
        ({"models": [f"m{cut}"]}, "workflow_not_enforceable"),
        ({"models": [f"phi{cut}"]}, "model_not_allowed"),
    ):
        assert code(rig.send(key, CHAT, {"model": "first/z", "messages": HI, **member})) == expected
    rig.put("aliases", "two", targets=[{"model": "second/m"}, {"model": "first/z", "order": 1}])
    assert rig.send(key, CHAT, {"model": "two", "messages": HI, "models": [f"m{cut}"]}).status == 403
    form = f"--B\r\nContent-Disposition: form-data; name=model\r\n\r\nm{cut}\r\n--B--\r\n"
    rig.send(key, "/p/first/audio/transcriptions", form, content_type="multipart/form-data; boundary=B")
    assert rig.received is None


@pytest.mark.parametrize("path", ["/all/ban", "/chained"])
def test_later_guardrails_see_signed_reasoning_as_it_is_sent(rig, path):
    for order, action in enumerate(("replace", "block")):
        config = {"url": f"{rig.url}/hook/{action}"}
        rig.put("guardrails", action, type="webhook", order=order, user_path="/chained", config=config)
    rig.put("guardrails", "ban", type="regex_block", order=9, user_path="/all/ban", config={"patterns": ["ann@"]})
    key = new_key(rig.node, {}, user_path=path)
    signed = {"role": "assistant", "content": [{"type": "thinking", "thinking": EMAIL, "signature": "s"}]}
    body = {"model": "claude/m", "max_tokens": 9}
    assert rig.send(key, "/v1/messages", {**body, "messages": SECRET}).status == 200
    assert rig.send(key, "/v1/messages", {**body, "messages": [*HI, signed, *HI]}).status == 400


@pytest.mark.parametrize("form", ["data:;BASE64,{}", " data:; base64,{}", "data:;base64,{}#x", "data:;base64,.{}"])
def test_a_tool_gets_no_data_url_that_cannot_be_checked(rig, form):
    rig.put("mcp-servers", "s", url=f"{rig.url}/mcp")
    result = {"protocolVersion": "2025-11-25", "capabilities": {"tools": {}}, "tools": [], "name": EMAIL}
    respond = responding({"jsonrpc": "2.0", "id": 1, "result": result})

    def call(url):
        message = {"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": {"name": "a", "arguments": {"u": url}}}
        return rig.send(rig.all, "/mcp/s", message, respond=respond).json()["result"]

    assert call("data:image/png;base64,<data>")["name"] == "[EMAIL]"
    assert call(form.format(base64.b64encode(EMAIL.encode()).decode()))["isError"]


def test_a_fallback_keeps_its_guardrail_when_the_last_one_is_deleted():
    def delete_and_fail(connection):
        admin(own.node, "DELETE", "workflows/second%2F")
        admin(own.node, "DELETE", "guardrails/pii")
        own.respond = responding({"output": EMAIL})
        connection.send(f"HTTP/1.1 500 Error\r\n{CLOSE}content-length: 2\r\n\r\n{{}}")

    own = Recording()
    try:
        own.node.start()
        own.put("guardrails", "pii", type="pii_redact", direction="output", user_path="/nobody")
        own.put("workflows", "second/", guardrails=[{"ref": "pii", "step": 1}])
        own.put("aliases", "pair", targets=[{"model": "first/m"}, {"model": "second/m", "order": 1}])
        response = own.send(new_key(own.node, {}), CHAT, {"model": "pair", "messages": HI}, respond=delete_and_fail)
        assert response.json()["output"] == "[EMAIL]"
    finally:
        own.node.stop()
        own.upstream.stop()

"""Rules apply to a request as a webhook has left it. This webhook deletes CUT, which joins the text around it."""

import base64

import pytest
from limits.test_limits import new_key

from guardrails.test_disguised_requests import CHAT, EMAIL, HI, SECRET, Recording, code, responding

CUT = f"<{EMAIL}>"


@pytest.fixture(scope="module")
def rig():
    own = Recording()
    try:
        own.node.start()
        own.put("guardrails", "cut", type="webhook", config={"url": f"{own.url}/hook/replace"})
        yield own
    finally:
        own.node.stop()
        own.upstream.stop()


@pytest.mark.parametrize("padding", [0, 300_000])
def test_a_rewritten_id_must_belong_to_the_key(rig, padding):
    owner, other = (new_key(rig.node, {}, user_path=path) for path in ("/owner", "/other"))
    store = responding({"id": "vs_private", "object": "vector_store"})
    assert rig.send(owner, "/v1/vector_stores", {}, respond=store).status == 200
    body = {"model": "first/m", "messages": HI, "vector_store_ids": [f"vs_pri{CUT}vate"], "user": "a" * padding}
    assert code(rig.send(other, CHAT, body)) == "object_not_found" and rig.received is None
    assert rig.send(owner, CHAT, body).status == 200 and "vs_private" in rig.received


def test_a_rewritten_model_must_obey_its_budget(rig):
    rig.node.ctl("model-budgets", "set", "/thrifty@phi", "--usd", "1", "--models", "first/phi")
    key, body = new_key(rig.node, {}, user_path="/thrifty"), {"model": "first/m", "messages": SECRET}
    assert rig.send(key, CHAT, body).status == 200
    assert code(rig.send(key, CHAT, {**body, "models": [f"p{CUT}hi"]})) == "model_not_allowed"


@pytest.mark.parametrize(
    "member",
    [
        {f"sto{CUT}re": True},
        {f"\u017fto{CUT}re": True},
        {"tools": [{"type": f"code_{CUT}interpreter"}]},
        {"messages": [{"role": f"sys{CUT}tem", "content": "a"}]},
        {"messages": [{"Role": f"sys{CUT}tem", "content": "a"}]},
        {"url": f"da{CUT}ta:image/png;ba{CUT}se64,iVBORw0KGgoAAAANSUhEUgAAAAEAAAAB"},
        {"url": f"da{CUT}ta:text/plain;ba{CUT}se64,{base64.b64encode(EMAIL.encode()).decode()}"},
    ],
)
def test_a_replacement_spells_no_word_of_the_protocol(rig, member):
    response = rig.send(new_key(rig.node, {}), CHAT, {"model": "first/m", "messages": HI, **member})
    assert code(response) == "guardrail_violation"


def test_files_authors_and_the_values_of_tools_can_be_replaced(rig):
    def body(text):
        file = {"type": "file", "file": {"file_data": base64.b64encode(text.encode()).decode()}}
        return {"model": "m", "messages": [{"role": "user", "name": text, "content": [file, {"json": {text: text}}]}]}

    key = new_key(rig.node, {})
    rig.send(key, "/p/first/chat/completions", body("X"))
    expected = rig.received
    assert rig.send(key, "/p/first/chat/completions", body(EMAIL)).status == 200 and rig.received == expected


@pytest.mark.parametrize("data", ["Y=W=5u=Q=G=V4=Y=W=1w=b=G=Uu=b=3=Jn=", "YWE_YWE-"])
def test_every_decoder_reads_a_text_file_as_it_was_checked(rig, data):
    rig.send(new_key(rig.node, {}), "/p/first/chat", {"url": f"data:text/plain;base64,{data}"})
    sent = rig.received.split(",")[1].split('"')[0]
    assert EMAIL.encode() not in base64.b64decode(sent, validate=True)


def test_a_replacement_gives_a_tool_no_handle_or_file(rig):
    rig.put("mcp-servers", "s", url=f"{rig.url}/mcp")
    result = {"protocolVersion": "2025-11-25", "capabilities": {"tools": {}}, "tools": []}
    key, respond = new_key(rig.node, {}, tools=["*"]), responding({"jsonrpc": "2.0", "id": 1, "result": result})

    def call(params):
        message = {"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": {"name": "a", **params}}
        return rig.send(key, "/mcp/s", message, respond=respond)

    def status(params):
        return call(params).status

    data = base64.b64encode(EMAIL.encode()).decode()
    assert status({"arguments": {"u": f"data:text/plain;base64,{data}"}}) == 200 and "WA==" in rig.received
    assert status({"arguments": {"u": f"da{CUT}ta:text/plain;ba{CUT}se64,{data}"}}) == 400
    assert status({f"request{CUT}State": "of-another"}) == 400
    assert status({"arguments": {"uri": "a", "blob": "my-file"}}) == 200 and "my-file" in rig.received
    for blob in (f"{data}!", f"-{data}", f"__{data}"):
        assert b"Guardrail 'cut'" in call({"arguments": {"uri": "a", "blob": blob}}).body and rig.received is None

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

"""Input guardrails and the translator read a request alike: what the one passes, the other must not turn into a
forbidden text. Each request is varied in every object by a member that is added, removed or renamed, and by escapes.
"""

import base64
import http.client
import json
import re

import pytest
from support.billed_cluster import ProviderlessNode, admin, new_key
from support.upstream import Mock

SECRET = "project x is secret"
FILE = base64.b64encode(SECRET.encode()).decode()
URL = f"data:text/plain;base64,{FILE}"
# Members whose string may be a token or a file instead of a text, or that change how their object is read.
NAMES = [
    *("authorization", "authorization_token", "b64_json", "embedding", "encrypted_content", "encrypted_index"),
    *("fileUri", "file_uri", "obfuscation", "partial_image_b64", "redactedContent", "server_url"),
    *("signature", "thoughtSignature", "thought_signature"),
    *("audio", "bytes", "data", "file_data", "file_url", "image_url", "result", "sdkBlob", "url"),
    *("cache_control", "logprobs", "s3Location"),
]
DECOYS = [
    *(("type", kind) for kind in ("redacted", "base64", "text", "tool_use", "shell_call", "input_audio")),
    *((name, "image/png") for name in ("media_type", "mimeType", "mime_type")),
    ("custom_id", "a"),
    ("source", "a"),
]
LOGPROBS = {"type": "output_text", "logprobs": [SECRET]}
HI = {"role": "user", "content": "hi"}


def user(part):
    return [{"role": "user", "content": [part]}]


def shell(kind, action, output):
    call = {"type": f"{kind}_call", "call_id": "c", "action": action}
    return [HI, call, {"type": f"{kind}_call_output", "call_id": "c", "output": output}]


def gemini(*parts):
    return [{"role": ("user", "model")[i % 2], "parts": [part]} for i, part in enumerate(parts)]


def called(args, response):
    result = {"functionResponse": {"name": "f", "response": response}}
    return gemini({"text": "hi"}, {"functionCall": {"name": "f", "args": args}}, result)


def document(**source):
    return user({"type": "document", "source": source})


GEMINI = "/v1beta/models/anthropic/m:generateContent"
CONVERSE = "/model/gemini%2Fm/converse"
REQUESTS = [
    ("/v1/messages", "messages", document(type="text", media_type="text/plain", data=SECRET)),
    ("/v1/messages", "messages", document(type="base64", media_type="text/plain", data=FILE)),
    ("/v1/chat/completions", "messages", user({"type": "file", "file": {"file_data": URL}})),
    ("/v1/chat/completions", "messages", user({"type": "image_url", "image_url": {"url": URL}})),
    ("/v1/responses", "input", user({"type": "input_file", "file_data": URL})),
    ("/v1/responses", "input", user({"type": "input_audio", "audio_url": URL})),
    ("/v1/responses", "input", user({"type": "encrypted_content", "encrypted_content": SECRET})),
    ("/v1/responses", "input", shell("shell", {"commands": ["ls"]}, [{"embedding": SECRET}])),
    ("/v1/responses", "input", shell("local_shell", {"env": {"embedding": SECRET}}, "done")),
    ("/v2/chat", "messages", user({"type": "document", "document": {"data": {"embedding": SECRET}}})),
    ("/v2/chat", "messages", user({"type": "document", "document": {"data": LOGPROBS}})),
    (GEMINI, "contents", gemini({"inlineData": {"mimeType": "text/plain", "data": FILE}})),
    (GEMINI, "contents", called({"embedding": SECRET}, {"a": "b"})),
    (GEMINI, "contents", called({"a": "b"}, {"embedding": SECRET})),
    (CONVERSE, "messages", user({"image": {"format": "svg+xml", "source": {"bytes": FILE}}})),
    (CONVERSE, "messages", user({"document": {"format": "txt", "name": "a", "source": {"bytes": FILE}}})),
]


def variants(value):
    """As JSON, because an object may have one name twice."""
    if isinstance(value, list):
        texts = [json.dumps(one) for one in value]
        for i, element in enumerate(value):
            yield from (json.dumps({name: element}) for name in ("json", "properties", "cache_control"))
            yield from ("[" + ",".join([*texts[:i], other, *texts[i + 1 :]]) + "]" for other in variants(element))
    if not isinstance(value, dict) or not re.search(f"{SECRET}|{FILE}", json.dumps(value)):
        return
    members = [(name, json.dumps(one)) for name, one in value.items()]
    changed = [[*members[:at], (name, f'"{text}"'), *members[at:]] for name, text in DECOYS for at in (0, len(members))]
    for i, (name, text) in enumerate(members):
        others = [[], *([(name, other)] for other in variants(value[name]))]
        if value[name] in (SECRET, FILE, URL):
            others += [[(other, text)] for other in NAMES]
        changed += [[*members[:i], *other, *members[i + 1 :]] for other in others]
    yield from ("{" + ",".join(f'"{name}":{text}' for name, text in one) + "}" for one in changed)


def escaped(body):
    """The same JSON, with one character of a string escaped."""
    for string in re.finditer(r'"([^"]*)"', body):
        yield from (f"{body[:at]}\\u{ord(body[at]):04x}{body[at + 1 :]}" for at in range(*string.span(1)))


@pytest.fixture(scope="module")
def shown():
    """Sends a request. Returns what the provider gets, if that has the secret as a text or a text file."""

    def send(path, body, guarded):
        provider.calls.clear()
        client.request("POST", path, body.encode(), {"authorization": f"Bearer {keys[guarded]}"})
        client.getresponse().read()
        bodies = map(json.dumps, provider.bodies)
        return [one for one in bodies if SECRET in one or (re.search('"text/plain"|/svg', one) and f'"{FILE}"' in one)]

    provider = Mock(lambda connection, _call: connection.answer(status=400))
    rest = f'base_url = "http://{provider.host}:{provider.port}"\napi_key = "k"\nmodels = ["m"]\n'
    node = ProviderlessNode("".join(f'[providers.{one}]\ntype = "{one}"\n{rest}' for one in ("gemini", "anthropic")))
    try:
        node.start()
        admin(node, "PUT", "guardrails/g", {"type": "regex_block", "user_path": "/g", "config": {"patterns": [SECRET]}})
        keys = [new_key(node, "/free"), new_key(node, "/g")]
        client = http.client.HTTPConnection(*node.proxy, timeout=30)
        yield send
        client.close()
    finally:
        node.stop()
        provider.stop()


@pytest.mark.parametrize(("path", "member", "conversation"), REQUESTS)
def test_no_variant_of_a_request_shows_a_forbidden_text_to_the_provider(shown, path, member, conversation):
    body = {member: conversation} if path in (GEMINI, CONVERSE) else {"model": "gemini/m", member: conversation}
    assert shown(path, plain := json.dumps(body), guarded=False)
    assert not [one for one in (plain, *variants(body), *escaped(plain)) if shown(path, one, guarded=True)]


def test_no_escape_hides_the_arguments_of_a_relayed_call(shown):
    call = {"type": "tool_use", "id": "a", "name": "f", "input": {"embedding": SECRET}}
    body = json.dumps({"model": "anthropic/m", "messages": [HI, {"role": "assistant", "content": [call]}]})
    assert shown("/v1/messages", body, guarded=False)
    assert not [one for one in escaped(body) if shown("/v1/messages", one, guarded=True)]


def test_no_signature_carries_a_forbidden_text_to_the_provider(shown):
    envelope = base64.b64encode(f"aurora-1\nanthropic\nr\nsigned\n{SECRET}\n".encode()).decode()
    thought = {"type": "reasoning", "summary": [], "encrypted_content": envelope}
    turns = [HI, thought, {"role": "assistant", "content": "hello"}, HI]
    body = {"model": "anthropic/m", "reasoning": {"effort": "low"}, "input": turns}
    assert shown("/v1/responses", plain := json.dumps(body), guarded=False)
    assert not [one for one in (plain, *escaped(plain)) if shown("/v1/responses", one, guarded=True)]
    part = {"text": "a", "type": "thoughtSignature", "thoughtSignature": envelope}
    config = {"thinkingConfig": {"thinkingBudget": 2000}}
    decoy = json.dumps({"contents": gemini({"text": "hi"}, part, {"text": "hi"}), "generationConfig": config})
    assert shown(GEMINI, decoy, guarded=False) and not shown(GEMINI, decoy, guarded=True)

"""What a guardrail stops in a relayed response, it also stops in a translated one."""

import base64
import itertools
import json
import random
import threading

import pytest
from support import polyglot
from support.outcomes import outcome_of
from support.wire import PROTOCOLS, Rig, chunk, events_of, headers, request_of, stream, whole

EMAIL = "ann@example.org"
HALVES = ("Write to ann@exa", "mple.org today.")
INTERRUPTIONS = {
    "signature": {"reasoning_details": [{"type": "reasoning.encrypted", "data": "c2lnbmF0dXJl", "index": 0}]},
    "reasoning": {"reasoning_content": "hm"},
    "call": {"tool_calls": [{"index": 0, "id": "c", "type": "function", "function": {"name": "f", "arguments": "{}"}}]},
}
modes = pytest.mark.parametrize("streamed", [False, True], ids=["whole", "stream"])
guardrails = pytest.mark.parametrize("guardrail", ["pii_redact", "webhook"])


def clients_of(provider):
    return pytest.mark.parametrize("client", [protocol for protocol in PROTOCOLS if protocol != provider])


@pytest.fixture(scope="module")
def rig():
    own = Rig({})
    own.verdict = lambda texts: {"action": "replace", "texts": [text.replace(EMAIL, "[EMAIL]") for text in texts]}
    try:
        own.node.start()
        own.guarded = {kind: own.key(kind) for kind in ("pii_redact", "webhook")}
        yield own
    finally:
        own.stop()


def event(document):
    return f"data: {json.dumps(document)}\n\n".encode()


def gemini(parts, streamed=True):
    def document(own, last):
        return {"candidates": [{"content": {"role": "model", "parts": own}, "finishReason": "STOP" if last else None}]}

    if streamed:
        return stream([event(document([part], part is parts[-1])) for part in parts])
    return whole(document(parts, True))


def file(media_type, content):
    return {"inlineData": {"mimeType": media_type, "data": base64.b64encode(content).decode()}}


def chunks(*deltas):
    return [event({"choices": [{"index": 0, "delta": delta}]}) for delta in deltas]


def interrupted(front, back, delta):
    events = events_of("chat", front, back)
    return stream([*events[:2], *chunks(delta), *events[2:]])


def blocks_of(response):
    """The joined deltas of each block of a complete stream of Messages."""
    assert b"message_stop" in response.body, response.body
    blocks = {}
    for line in response.body.splitlines():
        if line.startswith(b"data:") and (data := json.loads(line[5:]))["type"] == "content_block_delta":
            block = blocks.setdefault(data["index"], {})
            for name in data["delta"].keys() - {"type"}:
                block[name] = block.get(name, "") + data["delta"][name]
    return blocks


def text_of(client, response):
    return outcome_of(client, response.status, response.body).text


@clients_of("gemini")
@modes
@guardrails
def test_a_generated_text_file_is_redacted(rig, client, streamed, guardrail):
    for media_type in ("text/csv", "image/svg+xml"):
        rig.always(gemini([{"text": "Here"}, file(media_type, f'"Ann",{EMAIL}'.encode())], streamed))
        response = rig.post(rig.guarded[guardrail], client, "gemini", streamed=streamed)
        assert base64.b64encode(b'"Ann",[EMAIL]').decode() in text_of(client, response) + str(response.body)


@clients_of("gemini")
@modes
def test_on_error_applies_to_a_generated_document_but_not_to_a_picture(rig, client, streamed):
    lenient = rig.key()
    rig.guardrail(lenient["name"], "pii_redact", user_path=f"/{lenient['name']}", on_error="allow")
    document, picture = file("application/pdf", b"%PDF-1.4 a text"), file("image/png", b"\x89PNG\r\n\x1a\n" + bytes(40))
    strict = rig.guarded["pii_redact"]
    for key, part, passes in ((strict, document, False), (lenient, document, True), (strict, picture, True)):
        rig.always(gemini([{"text": "Here"}, part], streamed))
        body = rig.post(key, client, "gemini", streamed=streamed).body
        assert (part["inlineData"]["data"][:4].encode() in body, b"cannot check" in body) == (passes, not passes)


@clients_of("gemini")
@guardrails
def test_a_signature_on_the_last_chunk_does_not_cut_the_text(rig, client, guardrail):
    rig.always(gemini([{"text": HALVES[0]}, {"text": HALVES[1], "thoughtSignature": "c2lnbmF0dXJl"}]))
    assert text_of(client, rig.post(rig.guarded[guardrail], client, "gemini")) == "Write to [EMAIL] today."


@clients_of("chat")
@guardrails
def test_an_interrupted_text_passes_unless_a_match_spans_the_interruption(rig, client, guardrail):
    for name, delta in INTERRUPTIONS.items():
        rig.always(interrupted(*HALVES, delta))
        body = rig.post(rig.guarded[guardrail], client, "chat").body
        assert b"mple.org" not in body and (b"cannot check" in body or b"[EMAIL]" in body), name
        rig.always(interrupted(f"Ask {EMAIL} or", " me.", delta))
        assert text_of(client, rig.post(rig.guarded[guardrail], client, "chat")) == "Ask [EMAIL] or me.", name


@guardrails
def test_a_call_of_gemini_ends_its_text(rig, guardrail):
    rig.always(gemini([{"text": EMAIL}, {"functionCall": {"name": "f", "args": {}}}, {"text": "Next"}]))
    assert text_of("messages", rig.post(rig.guarded[guardrail], "messages", "gemini")) == "[EMAIL]Next"


@clients_of("chat")
@modes
@guardrails
def test_an_error_that_quotes_the_model_is_checked(rig, client, streamed, guardrail):
    error = {"error": {"message": f"no tool {EMAIL}", "type": "invalid_request_error", "failed_generation": EMAIL}}
    rig.always(stream([event(error)]) if streamed else whole(error, 400))
    response = rig.post(rig.guarded[guardrail], client, "chat", streamed=streamed)
    assert response.status >= 400 and b"no tool [EMAIL]" in response.body and EMAIL.encode() not in response.body


@guardrails
def test_a_reworded_error_that_quotes_the_model_is_checked(rig, guardrail):
    message = f"This model's maximum context length is 8 tokens, but {EMAIL} has more"
    rig.always(whole({"error": {"message": message, "failed_generation": EMAIL}}, 400))
    body = rig.post(rig.guarded[guardrail], "chat", "chat", streamed=False).body
    assert b"context_length_exceeded" in body and b"[EMAIL]" in body and EMAIL.encode() not in body


@modes
@pytest.mark.parametrize(
    ("texts", "expected"),
    [(("Card 4111111111111111", "Done"), "Card [CREDIT_CARD]Done"), (HALVES, "Write to [EMAIL] today.")],
)
def test_texts_that_a_translation_joins_are_checked_apart_and_together(rig, streamed, texts, expected):
    code = {"executableCode": {"language": "PYTHON", "code": "pass"}}
    rig.always(gemini([{"text": texts[0]}, code, {"text": texts[1]}], streamed))
    assert text_of("chat", rig.post(rig.guarded["pii_redact"], "chat", "gemini", streamed=streamed)) == expected


@guardrails
@pytest.mark.parametrize("with_text", [False, True])
@pytest.mark.parametrize(("last_word", "signed"), [("nobody", True), (EMAIL, False)])
def test_reasoning_stays_whole_and_keeps_its_signature_unless_changed(rig, guardrail, with_text, last_word, signed):
    signature = {"reasoning_details": [{"type": "reasoning.text", "signature": "c2lnbmF0dXJl"}]}
    last = [{"reasoning": last_word} | signature] if with_text else [{"reasoning": last_word}, signature]
    thoughts = chunks({"reasoning": "I ask "}, *last)
    rig.always(stream([*thoughts, *events_of("chat", f"Hello {'you' if signed else EMAIL}")]))
    first = blocks_of(rig.post(rig.guarded[guardrail], "messages", "chat"))[0]
    assert first["thinking"] == f"I ask {last_word if signed else '[EMAIL]'}"
    assert (b"c2lnbmF0dXJl" in base64.b64decode(first["signature"])) == signed


@modes
@guardrails
def test_a_response_that_is_no_json_is_the_providers_failure(rig, streamed, guardrail):
    events = [b"data: {oops\n\n", *events_of("chat", "a")]
    rig.always(stream(events) if streamed else stream([b"{oops}"], "application/json"))
    assert rig.post(rig.guarded[guardrail], "messages", "chat", streamed=streamed).status == 502


def test_a_webhook_is_called_again_only_for_a_joined_text(rig, monkeypatch):
    calls = []
    monkeypatch.setattr(rig, "before_verdict", lambda: calls.append(1))
    for texts, count in ((["".join(HALVES)], 1), (HALVES, 2)):
        calls.clear()
        rig.always(gemini([{"text": text} for text in texts], False))
        response = rig.post(rig.guarded["webhook"], "chat", "gemini", streamed=False)
        assert (text_of("chat", response), len(calls)) == ("Write to [EMAIL] today.", count)


def test_encrypted_reasoning_outlasts_a_redaction_of_its_summary(rig):
    rig.always(
        stream([*chunks({"reasoning": f"ask {EMAIL} now"}, INTERRUPTIONS["signature"]), *events_of("chat", "a")])
    )
    first = blocks_of(rig.post(rig.guarded["pii_redact"], "messages", "chat"))[0]
    assert first["thinking"] == "ask [EMAIL] now" and b"c2lnbmF0dXJl" in base64.b64decode(first["signature"])


def random_stream(provider, rng):
    def word():
        return rng.choice(["It", " is", " so.", " café", "s", " 12", ", ", '"\n'])

    def delta():
        thought = word()
        names = rng.choice([["reasoning"], ["reasoning_content"], ["reasoning", "reasoning_content"]])
        members = [{"content": word()}, dict.fromkeys(names, thought), INTERRUPTIONS["signature"]]
        return {name: value for member in members if rng.random() < 0.45 for name, value in member.items()}

    def part():
        return {"text": word(), "thought": rng.random() < 0.4} | (
            {"thoughtSignature": "c2ln"} if rng.random() < 0.2 else {}
        )

    if provider == "chat":
        deltas = [*(delta() for _ in range(8)), delta() | INTERRUPTIONS["call"]]
        return stream([*chunks(*deltas), *events_of("chat", word())])
    if provider == "gemini":
        return gemini([part() for _ in range(8)])
    said = polyglot.Said(word() + word(), word() + word(), [("c1", "f", {"a": word()})])
    return stream([f"data: {data}\n\n".encode() for data in getattr(polyglot, f"{provider}_events")(said)])


@guardrails
@pytest.mark.parametrize("provider", ["chat", "gemini", "cohere", "responses"])
def test_a_guardrail_that_matches_nothing_leaves_the_blocks_as_they_are(rig, guardrail, provider):
    unguarded = rig.key()
    for seed in range(100):
        rig.always(random_stream(provider, random.Random(seed)))
        expected = blocks_of(rig.post(unguarded, "messages", provider))
        assert blocks_of(rig.post(rig.guarded[guardrail], "messages", provider)) == expected, f"seed {seed}"


@pytest.mark.parametrize("client", ["messages", "responses"])
def test_two_members_that_a_translation_joins_in_a_stream_are_checked_together(rig, client):
    rig.always(stream([*chunks({"reasoning": HALVES[0]}, {"reasoning_content": HALVES[1]}), *events_of("chat", "Hi")]))
    response = rig.post(rig.guarded["pii_redact"], client, "chat")
    assert text_of(client, response) == "Hi" and b"[EMAIL]" in response.body and b"ann@" not in response.body


def test_the_input_of_a_free_text_tool_is_checked_as_the_client_gets_it(rig):
    key = rig.key()
    rig.guardrail(key["name"], "regex_block", user_path=f"/{key['name']}", config={"patterns": ["^SECRET"]})
    call = {"index": 0, "id": "c", "function": {"name": "f", "arguments": '{"input":"SECRET plan"}'}}
    rig.always(stream([*chunks({"tool_calls": [call]}), *events_of("chat", "")]))
    path, body = request_of("responses", rig.models["chat"])
    with rig.connect(key) as client:
        client.send((path, body | {"tools": [{"type": "custom", "name": "f"}]}))
        received = client.read().body
    assert b"blocked this response" in received and b"SECRET" not in received


def test_text_stays_behind_a_call_after_a_redaction(rig):
    rig.always(interrupted(f"Ask a.very.long.name.{EMAIL}, now.\n", "The next sentence.", INTERRUPTIONS["call"]))
    blocks = blocks_of(rig.post(rig.guarded["pii_redact"], "messages", "chat"))
    assert (blocks[0], blocks[2]) == ({"text": "Ask [EMAIL], now.\n"}, {"text": "The next sentence."})


@pytest.mark.parametrize("provider", ["chat", "cohere"])
def test_a_held_word_does_not_delay_the_next_block(rig, provider):
    if provider == "chat":
        events = chunks(*[{"reasoning": " I think"}, {"content": " so"}] * 2, {"content": " arrived, "})
    else:
        said = polyglot.Said("I will search", "", [("c1", "f", {"a": "arrived, "})])
        events = [f"data: {data}\n\n".encode() for data in polyglot.cohere_events(said)][:-1]
    seen = threading.Event()
    rig.respond = lambda connection, *_: (connection.send(headers() + chunk(b"".join(events))), seen.wait(120))
    try:
        with rig.connect(rig.guarded["pii_redact"]) as client:
            client.send(request_of("messages", rig.models[provider]))
            assert b"arrived" in next(line for line in client.begin() if b"arrived" in line or line.startswith(b":"))
    finally:
        seen.set()


def test_no_interruptions_hide_a_match(rig):
    text = "Card 4111 1111 1111 1111 ok"
    for seed in range(100):
        rng = random.Random(seed)
        cuts = [0, *sorted(rng.sample(range(1, len(text)), rng.randint(2, 5))), len(text)]
        pieces = [{"content": text[begin:end]} for begin, end in itertools.pairwise(cuts)]
        deltas = [delta for piece in pieces for delta in (piece, rng.choice(list(INTERRUPTIONS.values())))]
        rig.always(stream([*chunks(*deltas), *events_of("chat", ".")]))
        received = text_of("messages", rig.post(rig.guarded["pii_redact"], "messages", "chat"))
        assert received.count("1") < 15, f"seed {seed}"


@guardrails
@pytest.mark.parametrize("between", ["signature", "call"])
def test_the_last_word_of_a_redacted_text_stays_in_its_block(rig, guardrail, between):
    deltas = chunks({"content": f"Ask {EMAIL} in"}, {"content": " Paris"}, INTERRUPTIONS[between])
    end = event({"choices": [{"index": 0, "delta": {"content": ""}, "finish_reason": "stop"}]})
    rig.always(stream([*deltas, end, b"data: [DONE]\n\n"]))
    assert blocks_of(rig.post(rig.guarded[guardrail], "messages", "chat"))[0] == {"text": "Ask [EMAIL] in Paris"}


def test_a_redaction_between_two_calls_passes_and_keeps_its_place(rig):
    call = INTERRUPTIONS["call"]
    other = {"tool_calls": [call["tool_calls"][0] | {"index": 1, "id": "d"}]}
    deltas = chunks({"content": "One."} | call, {"content": f" I write to {EMAIL}, or to {EMAIL}."}, other)
    rig.always(stream([*deltas, *events_of("chat", "Done.")]))
    blocks = blocks_of(rig.post(rig.guarded["pii_redact"], "messages", "chat")).values()
    assert [block["text"] for block in blocks if "text" in block] == [
        "One.",
        " I write to [EMAIL], or to [EMAIL].",
        "Done.",
    ]


@pytest.mark.parametrize("client", ["chat", "messages"])
def test_a_word_that_matches_only_in_part_does_not_hide_an_interrupted_match(rig, client):
    key = rig.key()
    rig.guardrail(
        key["name"], "regex_block", user_path=f"/{key['name']}", config={"patterns": [r"\bcat\b|plan is secret"]}
    )
    for word, passes in (("secret", False), ("public", True)):
        deltas = chunks({"content": "The plan"}, INTERRUPTIONS["reasoning"], {"content": f" is {word}, see the cat"})
        rig.always(stream([*deltas, *events_of("chat", "alog.")]))
        assert (word in text_of(client, rig.post(key, client, "chat"))) == passes


@guardrails
@pytest.mark.parametrize("client", ["chat", "messages"])
def test_another_spelling_of_an_index_continues_the_text(rig, guardrail, client):
    front, back = chunks(*({"content": half} for half in HALVES))
    rig.always(stream([front, back.replace(b": 0", b": 0.0"), *events_of("chat", "")]))
    assert text_of(client, rig.post(rig.guarded[guardrail], client, "chat")) == "Write to [EMAIL] today."


@guardrails
def test_a_piece_that_the_translation_drops_does_not_separate_a_match(rig, guardrail):
    deltas = chunks({"reasoning": HALVES[0]}, {"reasoning": " ", "reasoning_content": ""}, {"reasoning": HALVES[1]})
    rig.always(stream([*deltas, *events_of("chat", "Hi")]))
    assert blocks_of(rig.post(rig.guarded[guardrail], "messages", "chat"))[0]["thinking"] == "Write to [EMAIL] today."


@pytest.mark.parametrize("guardrail", ["regex_block", "webhook"])
def test_calls_with_one_index_keep_their_own_arguments(rig, guardrail):
    key, word = rig.guarded["webhook"], "[EMAIL]"
    if guardrail == "regex_block":  # it holds all that follows the address
        key, word = rig.key(), EMAIL
        rig.guardrail(key["name"], guardrail, user_path=f"/{key['name']}", config={"patterns": ["ann@.*="]})
    pieces = []
    for name in "ab":
        pieces.append({"index": 0, "id": name, "function": {"name": "f"}})
        pieces += [{"index": 0, "function": {"arguments": part}} for part in (f'{{"{name}":', f'"{EMAIL}"}}')]
    rig.always(stream([*chunks(*({"tool_calls": [piece]} for piece in pieces)), *events_of("chat", "")]))
    blocks = blocks_of(rig.post(key, "messages", "chat")).values()
    assert [json.loads(block["partial_json"]) for block in blocks] == [{"a": word}, {"b": word}]


@guardrails
def test_arguments_that_continue_in_another_member_keep_their_order(rig, guardrail):
    def continuations(piece):
        function = {"function": {"arguments": piece}}
        calls = [{"index": 0, "custom": {"input": piece}}, {"index": 1 << 24, "id": "d"} | function, function]
        return [{"function_call": {"arguments": piece}}, *({"tool_calls": [call]} for call in calls)]

    call = {"index": 0, "id": "c", "function": {"name": "f", "arguments": '{"to":"ann@exa'}}
    for piece, expected in (("mple.org", "[EMAIL]"), ("m", "ann@exam")):
        for delta in continuations(piece + '"}'):
            rig.always(stream([*chunks({"tool_calls": [call]}, delta), *events_of("chat", "")]))
            block = blocks_of(rig.post(rig.guarded[guardrail], "messages", "chat"))[0]
            assert block == {"partial_json": f'{{"to":"{expected}"}}'}, delta


@pytest.mark.parametrize("client", ["chat", "messages"])
def test_a_later_redaction_does_not_hide_an_interrupted_match_from_a_pattern(rig, client):
    key = rig.key()
    path = f"/{key['name']}"
    rig.guardrail(f"{key['name']}-a", "regex_block", user_path=path, config={"patterns": [r"@\S+ password \w+"]})
    rig.guardrail(f"{key['name']}-b", "pii_redact", user_path=path, order=1)
    for word, passes in (("password", False), ("knows", True)):
        rig.always(interrupted(f"Login {EMAIL}", f" {word} hunter2.", INTERRUPTIONS["reasoning"]))
        assert ("hunter2" in text_of(client, rig.post(key, client, "chat"))) == passes


def test_what_a_translation_drops_or_cuts_off_does_not_hide_a_match(rig):
    def call(name, arguments):
        return {"tool_calls": [{"index": 0, "id": name, "function": {"name": "f", "arguments": arguments}}]}

    for deltas, expected in (
        ([call("a", "null"), call("", "4111111111111111")], "[CREDIT_CARD]"),
        ([call("a", '{"a":"x'), call("b", r'{"b":"ann\u0040example.org"}')], '{"b":"[EMAIL]"}'),
        ([{"content": piece} for piece in (HALVES[0], [" "], HALVES[1])], "Write to [EMAIL] today."),
    ):
        rig.always(stream([*chunks(*deltas), *events_of("chat", "")]))
        assert expected in str(blocks_of(rig.post(rig.guarded["pii_redact"], "messages", "chat")))


@pytest.mark.parametrize("provider", ["chat", "responses"])
def test_a_blocked_stream_of_responses_ends_with_a_typed_event(rig, provider):
    key = rig.key()
    rig.guardrail(key["name"], "regex_block", user_path=f"/{key['name']}", config={"patterns": ["SECRET"]})
    rig.always(stream(events_of(provider, "It is ", "SECRET")))
    name, data = rig.post(key, "responses", provider).body.strip().splitlines()[-2:]
    last = json.loads(data.removeprefix(b"data:"))
    assert (name, last["type"], last["error"]["code"]) == (b"event: error", "error", "guardrail_violation")


def call_pieces(rng, late, own, index, arguments):
    """One call, with its id and its name wherever a server may put them."""
    heads = [("", "f"), (own, "")] if late else rng.choice([[(own, "f")], [(own, ""), ("", "f")]])
    cuts = [0, *sorted(rng.sample(range(1, len(arguments)), 6)), len(arguments)]
    parts = [(rng.choice(["", own, f"other{end}"]), "", arguments[at:end]) for at, end in itertools.pairwise(cuts)]
    pieces = [(*head, "") for head in heads] + parts
    if late:
        pieces.insert(rng.randrange(1, len(pieces)), pieces.pop(1))
    return [index | {"id": own, "function": {"name": name, "arguments": part}} for own, name, part in pieces]


@guardrails
def test_calls_stay_whole_however_a_server_identifies_their_pieces(rig, guardrail):
    address = EMAIL.replace("@", r"\u0040") if guardrail == "pii_redact" else EMAIL
    texts = ['{"a":[1],"b":"Paris"}\n', '{"a":"}}}}} ADDRESS"}', '{"to":["ADDRESS"]}\n']
    for seed in range(150):
        rng = random.Random(seed)
        rng.shuffle(texts)
        indexes = rng.choice([[{}] * 3, [{"index": 0}] * 3, [{"index": i} for i in (1, 2, 3)]])
        late = indexes[0] != indexes[1] and rng.random() < 0.7  # then only its index tells where a call begins
        sent = [text.replace("ADDRESS", address) for text in texts]
        calls = [call_pieces(rng, late, f"id{i}", indexes[i], text) for i, text in enumerate(sent)]
        deltas = [{"tool_calls": [piece]} for call in calls for piece in call]
        rig.always(stream([*chunks(*deltas), *events_of("chat", "")]))
        blocks = blocks_of(rig.post(rig.guarded[guardrail], "messages", "chat")).values()
        assert [block["partial_json"] for block in blocks] == [t.replace("ADDRESS", "[EMAIL]") for t in texts], seed

"""Providers that die, stall, answer early or talk nonsense; clients that leave or do not read."""
import http.client, json, os, socket, threading, time

import pytest

from support.node import Node, request, until
from support.speed import check_speed
from support.upstream import Scripted

ABORTS = int(os.environ.get("AURORA_E2E_ABORTS", 30))
EVENT = '{"id":"1","choices":[{"delta":{"content":"a"}}]}'
DONE_AT = {}  # what a behaviour measured, by the request's word
KEPT_ALIVE = threading.Event()


def word(body):
    return json.loads(body)["messages"][0]["content"]


def die_before_head(c, head, body):
    c.reset()


def die_in_head(c, head, body):
    c.send("HTTP/1.1 200 OK\r\ncontent-ty")
    c.reset()


def close_before_head(c, head, body):
    pass


def die_after_head(c, head, body):
    c.send("HTTP/1.1 200 OK\r\ncontent-type: application/json\r\ncontent-length: 100\r\n\r\n")


def die_in_body(c, head, body):
    c.send('HTTP/1.1 200 OK\r\ncontent-type: application/json\r\ncontent-length: 100\r\n\r\n{"id":')


def die_in_chunk(c, head, body):
    c.send('HTTP/1.1 200 OK\r\ncontent-type: application/json\r\ntransfer-encoding: chunked\r\n\r\n20\r\n{"id":')


def die_after_sse_head(c, head, body):
    c.sse()


def die_in_event(c, head, body):
    c.sse(EVENT)
    c.send('30\r\ndata: {"id":"2","cho')


def die_between_events(c, head, body):
    c.sse(EVENT, EVENT)


def reset_between_events(c, head, body):
    c.sse(EVENT, EVENT)
    time.sleep(0.05)  # a reset overtakes what was sent before it
    c.reset()


def garbage(c, head, body):
    c.send("SSH-2.0-OpenSSH_9\r\n\r\n")
    c.wait_closed()


def two_lengths(c, head, body):
    c.send("HTTP/1.1 200 OK\r\ncontent-length: 2\r\ncontent-length: 3\r\n\r\n{}x")


def length_and_chunked(c, head, body):
    c.send("HTTP/1.1 200 OK\r\ncontent-length: 2\r\ntransfer-encoding: chunked\r\n\r\n2\r\n{}\r\n0\r\n\r\n")


def bad_chunk(c, head, body):
    c.send("HTTP/1.1 200 OK\r\ncontent-type: application/json\r\ntransfer-encoding: chunked\r\n\r\nzz\r\n{}\r\n0\r\n\r\n")


def huge_head(c, head, body):
    c.send("HTTP/1.1 200 OK\r\nx-big: " + "x" * 300_000 + "\r\n\r\n")


def switches(c, head, body):
    c.send("HTTP/1.1 101 Switching Protocols\r\nupgrade: x\r\n\r\n")


def interim(c, head, body):
    c.send("HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 103 Early Hints\r\nlink: </a>\r\n\r\n")
    c.answer('{"ok":true}')
    return True


def early(c, head, body):
    c.answer('{"error":{"message":"too large for me"}}', 413, "connection: close\r\n")
    c.wait_closed()


def silent(c, head, body):
    DONE_AT[word(body)] = c.wait_closed()


def head_only(c, head, body):
    c.sse()
    DONE_AT[word(body)] = c.wait_closed()


def one_event(c, head, body):
    c.sse(EVENT)
    DONE_AT[word(body)] = c.wait_closed()


def late_event(c, head, body):
    c.sse()
    KEPT_ALIVE.wait(30)
    c.event(EVENT)
    c.event("[DONE]")
    c.send("0\r\n\r\n")
    return True


def flood(c, head, body):
    """As many bytes as are taken, and how many that were."""
    name, piece = word(body), b"data: " + b"x" * 16376 + b"\n\n"
    DONE_AT[name] = 0
    c.sse()
    try:
        for _ in range(4096):
            c.send(b"4000\r\n" + piece + b"\r\n")
            DONE_AT[name] += len(piece)
    except OSError:
        pass


def ok(c, head, body):
    c.answer('{"id":"1","choices":[],"usage":{"prompt_tokens":1,"completion_tokens":1}}')
    return True


BEHAVIOURS = {f.__name__: f for f in (
    die_before_head, die_in_head, close_before_head, die_after_head, die_in_body, die_in_chunk, die_after_sse_head, die_in_event,
    die_between_events, reset_between_events, garbage, two_lengths, length_and_chunked, bad_chunk, huge_head, switches, interim, early,
    silent, head_only, one_event, late_event, flood, ok)}


@pytest.fixture(scope="module")
def rig():
    """(node, upstream, key): provider "up" is tried once, "again" three times."""
    upstream = Scripted(BEHAVIOURS)
    node = Node(upstream.toml("up") + upstream.toml("again", retries=2), AURORA_SERVER_KEEPALIVE_INTERVAL="1s")
    try:
        yield node.start(), upstream, node.create_key()[1]
    finally:
        node.stop()
        upstream.stop()


def ask(rig, model, stream=False, text="x", **more):
    node, _, key = rig
    body = {"model": model, "stream": stream, "messages": [{"role": "user", "content": text}], **more}
    return request(node.proxy, "POST", "/v1/chat/completions", body, {"authorization": f"Bearer {key}"})


def begin(rig, model, text):
    """A raw streaming request on its way; the caller closes the socket."""
    node, _, key = rig
    body = json.dumps({"model": model, "stream": True, "messages": [{"role": "user", "content": text}]})
    s = socket.create_connection(node.proxy, 30)
    s.sendall(f"POST /v1/chat/completions HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer {key}\r\nContent-Type: application/json\r\n"
              f"Content-Length: {len(body)}\r\n\r\n{body}".encode())
    return s


@pytest.mark.parametrize("model", ["die_before_head", "die_in_head", "close_before_head", "garbage", "two_lengths", "length_and_chunked",
                                   "huge_head", "switches"])
def test_a_provider_that_fails_before_its_head_is_a_502_after_the_retries(rig, model):
    node, upstream, _ = rig
    # An answer that cannot be read may have been paid for, so the request is not sent again.
    unreadable = model in ("garbage", "two_lengths", "length_and_chunked", "huge_head", "switches")
    for provider, tries in (("up", 1), ("again", 1 if unreadable else 3)):
        before = upstream.seen()
        r = ask(rig, f"{provider}/{model}")
        assert r.status == 502 and r.json()["error"]["code"] == "provider_error" and provider in r.json()["error"]["message"], r.body
        # A connection from the pool that ends before an answer is not the provider's fault: once, that try is free.
        assert upstream.seen() - before in (tries, tries + 1)
    assert ask(rig, "up/ok").status == 200


@pytest.mark.parametrize("model", ["die_after_head", "die_in_body", "die_in_chunk", "bad_chunk"])
def test_an_answer_that_breaks_off_is_never_taken_for_whole_and_never_asked_for_twice(rig, model):
    before = rig[1].seen()
    with pytest.raises((http.client.IncompleteRead, http.client.RemoteDisconnected, ConnectionResetError, AssertionError)):
        r = ask(rig, f"again/{model}")
        assert r.status != 502
    assert rig[1].seen() - before == 1
    assert ask(rig, "up/ok").status == 200


@pytest.mark.parametrize("model", ["die_after_sse_head", "die_in_event", "die_between_events", "reset_between_events"])
def test_a_stream_that_breaks_off_ends_in_an_error_event_and_no_done(rig, model):
    before = rig[1].seen()
    r = ask(rig, f"again/{model}", stream=True)
    events = [line[6:] for line in r.body.decode().splitlines() if line.startswith("data: ")]
    assert r.status == 200 and "[DONE]" not in events
    assert json.loads(events[-1])["error"]["code"] == "provider_error", events
    assert all(json.loads(e) for e in events), "no half event"
    assert rig[1].seen() - before == 1


def test_interim_answers_are_not_the_answer(rig):
    r = ask(rig, "up/interim")
    assert (r.status, r.json()) == (200, {"ok": True}) and "link" not in r.headers


def test_a_provider_that_answers_before_it_has_read_the_body_is_heard(rig):
    node, _, key = rig
    body = {"model": "up/early", "messages": [{"role": "user", "content": "x" * 4_000_000}]}
    r = request(node.proxy, "POST", "/v1/chat/completions", body, {"authorization": f"Bearer {key}", "x-title": "early:early"})
    assert r.status == 413, r.status
    assert ask(rig, "up/ok").status == 200


@pytest.mark.speed
@pytest.mark.parametrize("model", ["silent", "head_only", "one_event"])
def test_a_client_that_leaves_cancels_the_provider_s_request(rig, model):
    node, upstream, _ = rig
    took = []
    for i in range(ABORTS):
        name, before = f"{model}-{i}", upstream.seen()
        s = begin(rig, f"up/{model}", name)
        until(lambda: upstream.seen() > before, "the provider has the request")
        if model != "silent":
            assert s.recv(65536).startswith(b"HTTP/1.1 200")
        left = time.monotonic()
        s.close()
        until(lambda: DONE_AT.get(name), "the provider sees the client leave")
        took.append((DONE_AT[name] - left) * 1000)
    took.sort()
    print(f"abort to cancel, {model}: p50 {took[len(took) // 2]:.1f} ms, p90 {took[len(took) * 9 // 10]:.1f} ms, max {took[-1]:.1f} ms")
    check_speed("p90 of those ms", took[len(took) * 9 // 10], under=500)


def test_a_silent_provider_s_stream_is_kept_alive_by_comments(rig):
    connection, lines = begin(rig, "up/late_event", "x"), []
    stream = http.client.HTTPResponse(connection)
    stream.begin()
    for line in stream:
        lines.append(line.decode().rstrip("\n"))
        if lines.count(": keep-alive") == 2:
            KEPT_ALIVE.set()
    connection.close()
    assert lines.count(": keep-alive") >= 2 and lines.index(": keep-alive") < lines.index("data: " + EVENT)
    assert [line for line in lines if line.startswith("data: ")] == ["data: " + EVENT, "data: [DONE]"]


def resident_kib(node):
    with open(f"/proc/{node.children['dataplane'].pid}/status") as f:
        return int(next(line for line in f if line.startswith("VmRSS")).split()[1])


def test_slow_clients_hold_at_most_the_watermark(rig):
    """40 clients that read nothing of 64 MiB each: the provider is paused, and the process does not grow by more."""
    node, _, _ = rig
    before, sockets = resident_kib(node), []
    for i in range(40):
        sockets.append(begin(rig, "up/flood", f"flood-{i}"))
    seen = {}

    def stalled():
        now = {n: DONE_AT.get(n) for n in DONE_AT if n.startswith("flood")}
        same = now == seen and len(now) == 40
        seen.clear()
        seen.update(now)
        time.sleep(0.2)
        return same
    until(stalled, "every provider is paused", 30)
    grown = (resident_kib(node) - before) / 40
    print(f"per slow client: {grown:.0f} KiB of memory; providers could send {max(seen.values()) / 1e6:.1f} MB at most")
    assert grown < 512  # watermark 256 KiB; what the providers got rid of besides is in the kernel's socket buffers
    for s in sockets:
        s.close()
    assert ask(rig, "up/ok").status == 200


def test_the_provider_gets_a_request_of_our_own_making(rig):
    node, upstream, key = rig
    ugly = {"authorization": f"Bearer {key}", "cookie": "a=b", "connection": "keep-alive, x-hop", "x-hop": "1", "upgrade": "h2c", "te": "trailers",
            "x-forwarded-for": "1.2.3.4", "x-aurora-node": "evil", "proxy-authorization": "Basic x", "x-api-key": "k", "expect": "100-continue"}
    r = request(node.proxy, "POST", "/v1/chat/completions?a=b", {"model": "up/ok", "messages": []}, ugly)
    assert r.status == 200
    line, *headers = upstream.heads[-1].split("\r\n")
    assert line == "POST /v1/chat/completions?a=b HTTP/1.1"
    assert sorted(h.split(":")[0].lower() for h in headers) == ["accept-encoding", "authorization", "content-length", "content-type", "host"]
    assert "authorization: bearer up-secret" in [h.lower() for h in headers]

"""Streams of each protocol as bytes, and a node in front of a provider that a test scripts down to the byte."""

import http.client
import json
import socket
from contextlib import closing, contextmanager

from support import polyglot
from support.node import Node, Response, until
from support.upstream import Mock

PROTOCOLS = tuple(polyglot.MODELS)
EVENT_STREAM = "text/event-stream"
LAST_CHUNK = b"0\r\n\r\n"


def events_of(protocol, *pieces):
    """A complete stream with one text event for each piece. It reports 7 input and 5 output tokens."""

    class Pieces(polyglot.Said):
        @property
        def pieces(self):
            return list(pieces)

    said = Pieces("", "".join(pieces), [])
    if protocol == "converse":
        return list(polyglot.converse_frames(said))
    if protocol == "gemini":
        parts = polyglot.gemini_parts(said)
        texts = [json.dumps(polyglot.gemini_chunk([part], part is parts[-1])) for part in parts]
    else:
        texts = getattr(polyglot, f"{protocol}_events")(said)
    named = protocol in ("messages", "responses", "cohere")
    return [
        ((f"event: {json.loads(text)['type']}\n" if named else "") + f"data: {text}\n\n").encode() for text in texts
    ]


def type_of(protocol):
    return "application/vnd.amazon.eventstream" if protocol == "converse" else EVENT_STREAM


def chunk(data):
    return b"%x\r\n%b\r\n" % (len(data), data)


def headers(content_type=EVENT_STREAM, chunked=True):
    """Without `chunked` the body ends when the connection closes."""
    lines = ["HTTP/1.1 200 OK", "connection: close"]
    lines += [f"content-type: {content_type}"] if content_type else []
    lines += ["transfer-encoding: chunked"] if chunked else []
    return ("\r\n".join(lines) + "\r\n\r\n").encode()


def stream(pieces, content_type=EVENT_STREAM):
    """A whole response with one chunk for each piece."""
    return headers(content_type) + b"".join(map(chunk, pieces)) + LAST_CHUNK


def whole(body, status=200, more=""):
    data = json.dumps(body).encode()
    lines = f"HTTP/1.1 {status} X\r\ncontent-type: application/json\r\nconnection: close\r\n{more}"
    return f"{lines}content-length: {len(data)}\r\n\r\n".encode() + data


def chat_response(text):
    return whole(polyglot.chat_whole(polyglot.Said("", text, [])))


def request_of(protocol, model, text="hi", streamed=True):
    """The path and the body."""
    messages = [{"role": "user", "content": text}]
    if protocol == "gemini":
        action = "streamGenerateContent?alt=sse" if streamed else "generateContent"
        return f"/v1beta/models/{model}:{action}", {"contents": [{"role": "user", "parts": [{"text": text}]}]}
    if protocol == "converse":
        path = f"/model/{model.replace('/', '%2F')}/converse{'-stream' if streamed else ''}"
        return path, {"messages": [{"role": "user", "content": [{"text": text}]}]}
    path, body = {
        "chat": ("/v1/chat/completions", {"messages": messages}),
        "responses": ("/v1/responses", {"input": text, "store": False}),
        "messages": ("/v1/messages", {"messages": messages, "max_tokens": 999}),
        "cohere": ("/v2/chat", {"messages": messages}),
    }[protocol]
    return path, {**body, "model": model, "stream": streamed}


class Client:
    """One connection, on which requests can be pipelined."""

    def __init__(self, address, secret):
        self.secret, self.sock = secret, socket.socket()
        self.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 65536)  # the kernel would grow it to megabytes
        self.sock.settimeout(30)
        self.sock.connect(address)
        self.file = self.sock.makefile("rb")

    def close(self):
        self.file.close()
        self.sock.close()

    def send(self, *requests):
        """All in one write."""
        data = b""
        for path, body in requests:
            text = json.dumps(body)
            lines = f"POST {path} HTTP/1.1\r\nhost: a\r\nx-api-key: {self.secret}\r\ncontent-type: application/json"
            data += f"{lines}\r\ncontent-length: {len(text)}\r\n\r\n{text}".encode()
        self.sock.sendall(data)

    def begin(self):
        """The next response, once its headers have arrived."""
        file = self.file

        class Borrowed:
            """http.client would close the file, and drop the bytes of the next response with it."""

            def makefile(self, _mode):
                return self

            def close(self):
                pass

            def flush(self):
                pass

            def __getattr__(self, name):
                return getattr(file, name)

        response = http.client.HTTPResponse(Borrowed())
        response.begin()
        return response

    def read(self):
        response = self.begin()
        return Response(response.status, {k.lower(): v for k, v in response.getheaders()}, response.read())


class Rig:
    """A node with one provider for each protocol, named after it, and `more`: name -> (protocol, resilience settings).

    `respond(connection, provider, body)` serves a request, and then the connection closes.
    """

    def __init__(self, more, **env):
        self.respond, self.before_verdict = None, lambda: None
        self.verdict = lambda _texts: {"action": "allow"}
        self.upstream = Mock(self.serve, keep_alive=False)
        self.url = f"http://127.0.0.1:{self.upstream.port}"
        self.models, self.keys = {}, 0
        toml = "[admin]\nallow_private_networks = true\n"
        plain = {protocol: (protocol, "max_retries = 0\nbreaker_failures = 0") for protocol in PROTOCOLS}
        for name, (protocol, resilience) in (plain | more).items():
            kind, base, model = polyglot.MODELS[protocol]
            self.models[name] = f"{name}/{model}"
            toml += f'[providers.{name}]\ntype = "{kind}"\nbase_url = "{self.url}/{name}{base}"\napi_key = "k"\n'
            toml += f'region = "eu-west-1"\nmodels = ["{model}"]\n[providers.{name}.resilience]\n{resilience}\n'
        self.node = Node(toml=toml, AURORA_SERVER_LOOPS="1", **env)

    def stop(self):
        self.node.stop()
        self.upstream.stop()

    def serve(self, connection, call):
        if call.head.startswith("POST /hook"):
            self.before_verdict()
            connection.send(whole(self.verdict(call.json()["texts"])))
        elif call.method == "POST" or "/content " in call.head:
            self.respond(connection, call.provider, call.body)
        else:
            connection.send(whole({"data": []}))

    def always(self, response):
        self.respond = lambda connection, _provider, _body: connection.send(response)

    def admin(self, method, path, body=None):
        authorization = {"authorization": f"Bearer {self.node.token}"}
        response = self.node.request(self.node.rest, method, f"/admin/api/v1/{path}", body, authorization)
        assert response.status < 300, response.body
        return response.json()

    def guardrail(self, name, kind, **spec):
        config = {"webhook": {"url": f"{self.url}/hook"}, "regex_block": {"patterns": ["never said"]}}.get(kind, {})
        self.admin(
            "PUT", f"guardrails/{name}?wait=all", {"type": kind, "direction": "output", "config": config, **spec}
        )

    def key(self, guardrail=None):
        """A new key with a user path of its own, and with an output guardrail of this type."""
        self.keys += 1
        name = f"key{self.keys}"
        if guardrail:
            self.guardrail(name, guardrail, user_path=f"/{name}")
        return self.admin("POST", "auth-keys?wait=all", {"name": name, "user_path": f"/{name}"})

    @contextmanager
    def connect(self, key):
        with closing(Client(self.node.proxy, key["value"])) as client:
            yield client

    def post(self, key, protocol, model, **more):
        """`model`: an alias, or the name of a provider."""
        with self.connect(key) as client:
            client.send(request_of(protocol, self.models.get(model, model), **more))
            return client.read()

    def rows(self, key, enough=bool):
        """The usage rows of this key, once there are enough of them."""

        def found():
            own = [row for row in self.admin("GET", "usage/log")["entries"] if row["auth_key_id"] == key["id"]]
            return enough(own) and own

        return until(found, "the request is in the usage log")

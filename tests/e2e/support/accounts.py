"""Servers on a loopback address that give access tokens, and take only the latest: Google's, Microsoft's, and the two
providers behind them, Vertex AI and Azure OpenAI."""

import base64
import json
import re
import subprocess
import tempfile
import time
from typing import Any
from urllib.parse import parse_qs

from support.upstream import Call, Connection, Mock

GRANT = "urn:ietf:params:oauth:grant-type:jwt-bearer"


class ServiceAccount:
    """An account's file, with a key that the openssl command made."""

    def __init__(self, token_uri: str) -> None:
        self.directory = tempfile.TemporaryDirectory(prefix="aurora-account-")
        self.key = f"{self.directory.name}/key.pem"
        self.path = f"{self.directory.name}/account.json"
        subprocess.run(
            ["openssl", "genpkey", "-algorithm", "RSA", "-pkeyopt", "rsa_keygen_bits:2048", "-out", self.key],
            check=True,
            capture_output=True,
        )
        self.public = f"{self.directory.name}/public.pem"
        subprocess.run(["openssl", "pkey", "-in", self.key, "-pubout", "-out", self.public], check=True)
        with open(self.key, encoding="ascii") as key, open(self.path, "w", encoding="utf-8") as f:
            account = {"type": "service_account", "project_id": "p-1", "client_email": "a@p-1.iam.test"}
            json.dump({**account, "private_key": key.read(), "token_uri": token_uri}, f, indent=2)

    def claims(self, assertion: str) -> dict[str, Any]:
        """What a JSON web token says, once its signature is checked."""
        signed, _, signature = assertion.rpartition(".")
        for name, data in (("text", signed.encode()), ("signature", self.decode(signature))):
            with open(f"{self.directory.name}/{name}", "wb") as f:
                f.write(data)
        text, given = f"{self.directory.name}/text", f"{self.directory.name}/signature"
        subprocess.run(
            ["openssl", "dgst", "-sha256", "-verify", self.public, "-signature", given, text],
            check=True,
            capture_output=True,
        )
        return dict(json.loads(self.decode(signed.split(".")[1])))

    @staticmethod
    def decode(text: str) -> bytes:
        return base64.urlsafe_b64decode(text + "=" * (-len(text) % 4))


class TokenServer(Mock):
    """Gives tokens that live as long as `lives_s`, and refuses while `broken`."""

    def __init__(self, lives_s: int) -> None:
        self.lives_s, self.broken = lives_s, False
        self.account: ServiceAccount | None = None
        self.given: list[str] = []
        self.faults: list[str] = []
        super().__init__()
        self.url += "/token"

    def fault(self, head: str, form: dict[str, list[str]]) -> str:
        if not head.startswith("POST /token "):
            return head
        if form["grant_type"] == [GRANT]:
            assert self.account
            claims = self.account.claims(form["assertion"][0])
            right = claims["iss"] == "a@p-1.iam.test" and claims["aud"] == self.url
            return "" if right and 0 < claims["exp"] - time.time() <= 3601 else str(claims)
        wanted = {
            "grant_type": ["client_credentials"],
            "client_id": ["app"],
            "client_secret": ["s~e&c"],
            "scope": ["https://cognitiveservices.azure.com/.default"],
        }
        return "" if form == wanted else str(form)

    def handle(self, connection: Connection, call: Call) -> None:
        form = parse_qs(call.body.decode())
        if self.broken:
            connection.answer('{"error":"unavailable"}', 503)
            return
        fault = self.fault(call.head, form)
        with self.lock:
            self.faults += [fault] if fault else []
            self.given.append(f"token-{len(self.given) + 1}")
            token = self.given[-1]
        connection.answer(json.dumps({"access_token": token, "expires_in": self.lives_s, "token_type": "Bearer"}))


class Guarded(Mock):
    """A provider that answers with the text "PATH TOKEN MODEL", in the protocol that the path shows."""

    def __init__(self, tokens: TokenServer) -> None:
        self.tokens = tokens
        super().__init__()

    def handle(self, connection: Connection, call: Call) -> None:
        body = call.json()
        token = (re.search(r"(?im)^authorization: bearer (\S+)", call.head) or ["", ""])[1]
        if token not in self.tokens.given:
            connection.answer('{"error":{"message":"who are you"}}', 401)
            return
        text = f"{call.target} {token} {body.get('model', '-')}"
        if "/publishers/google/" in call.head:
            part = {"content": {"role": "model", "parts": [{"text": text}]}, "finishReason": "STOP", "index": 0}
            connection.answer(json.dumps({"candidates": [part], "usageMetadata": {"promptTokenCount": 1}}))
        elif "/publishers/anthropic/" in call.head:
            assert body["anthropic_version"] == "vertex-2023-10-16"
            message = {"id": "msg_1", "type": "message", "role": "assistant", "model": "m"}
            usage = {"input_tokens": 1, "output_tokens": 1}
            content = [{"type": "text", "text": text}]
            more = {"content": content, "stop_reason": "end_turn", "stop_sequence": None, "usage": usage}
            connection.answer(json.dumps({**message, **more}))
        else:
            choice = {"index": 0, "finish_reason": "stop", "message": {"role": "assistant", "content": text}}
            connection.answer(json.dumps({"id": "1", "object": "chat.completion", "choices": [choice]}))

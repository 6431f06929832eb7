"""An OpenID provider that signs whatever claims a test needs."""

from __future__ import annotations

import base64
import json
import time
from typing import Any

from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import padding, rsa

from support.node import free_address
from support.upstream import Call, Connection, Mock


def encoded(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


class Issuer(Mock):
    def __init__(self) -> None:
        self.key = rsa.generate_private_key(65537, 2048)
        super().__init__(host=free_address(), port=9500)
        modulus = encoded(self.key.public_key().public_numbers().n.to_bytes(256, "big"))
        self.pages = {
            "/.well-known/openid-configuration": {
                "issuer": self.url,
                "jwks_uri": f"{self.url}/keys",
                "authorization_endpoint": f"{self.url}/authorize",
                "token_endpoint": f"{self.url}/token",
            },
            "/keys": {"keys": [{"kty": "RSA", "kid": "k", "alg": "RS256", "use": "sig", "n": modulus, "e": "AQAB"}]},
        }

    def handle(self, connection: Connection, call: Call) -> None:
        connection.answer(json.dumps(self.pages.get(call.target, {})), 200 if call.target in self.pages else 404)

    def settings(self, keys: str) -> dict[str, str]:
        return {
            "AURORA_SERVER_JWT_ISSUER": self.url,
            "AURORA_SERVER_JWT_AUDIENCES": "api",
            "AURORA_SERVER_JWT_KEYS": keys,
            "AURORA_SERVER_JWT_USER_CLAIM": "email",
        }

    def token(self, **claims: Any) -> str:
        claims = {"iss": self.url, "aud": "api", "sub": "s", "exp": int(time.time()) + 3600, **claims}
        signed = ".".join(encoded(json.dumps(part).encode()) for part in ({"alg": "RS256", "kid": "k"}, claims))
        return f"{signed}.{encoded(self.key.sign(signed.encode(), padding.PKCS1v15(), hashes.SHA256()))}"

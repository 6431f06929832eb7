"""Requests that can be recognized, and a search for them in all that a cluster stores."""

import base64
import hashlib
import hmac
import http.client
import json
import uuid
from collections.abc import Iterable, Iterator
from compression import zstd
from contextlib import closing, suppress
from dataclasses import dataclass
from pathlib import Path

from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives.ciphers.aead import AESGCM

ZSTD_MAGIC = b"\x28\xb5\x2f\xfd"


@dataclass(frozen=True)
class Sender:
    """`address` is on loopback."""

    key: str
    address: str
    prompt: str

    def send(self, host: str, model: str, request_id: str = "", **body: object) -> str:
        request_id = request_id or str(uuid.uuid4())
        headers = {"authorization": f"Bearer {self.key}", "x-request-id": request_id, "x-session-id": self.prompt}
        message = {"model": model, "messages": [{"role": "user", "content": self.prompt}], **body}
        with closing(http.client.HTTPConnection(host, 8080, timeout=30, source_address=(self.address, 0))) as client:
            client.request("POST", "/v1/chat/completions", json.dumps(message), headers)
            response = client.getresponse()
            assert response.status == 200, response.read()
            response.read()
        return request_id

    def traces(self, contents: dict[str, bytes]) -> list[str]:
        """Returns the names of the files or objects that have the prompt or the address."""
        marks = (self.prompt.encode(), self.address.encode())
        return sorted(name for name, content in contents.items() if any(mark in content for mark in marks))


def files_in(*folders: Path | str) -> dict[str, bytes]:
    files = {}
    for path in (path for folder in folders for path in Path(folder).rglob("*") if path.is_file()):
        with suppress(FileNotFoundError):
            files[str(path)] = path.read_bytes()
    return files


def _decrypt(key: bytes, name: str, sealed: bytes) -> bytes:
    """The format is that of shared/crypto/seal.h."""
    header = sealed[:17]
    plain = AESGCM(key).decrypt(header[5:], sealed[17:], header + name.encode())
    return zstd.decompress(plain) if plain.startswith(ZSTD_MAGIC) else plain


def _keys_in(index: bytes) -> Iterator[bytes]:
    """Field 7 of a LogPieceInfo has 32 bytes. Other bytes may look like it, and then decrypt nothing."""
    return (index[at + 2 : at + 34] for at in range(len(index) - 33) if index[at : at + 2] == b"\x3a\x20")


def _decrypt_with_any(keys: Iterable[bytes], name: str, sealed: bytes) -> bytes:
    for key in keys:
        with suppress(InvalidTag):
            return _decrypt(key, name, sealed)
    raise LookupError(f"no key decrypts {name}")


def decrypted(objects: dict[str, bytes], encryption_key: str) -> dict[str, bytes]:
    """Fails unless every object can be decrypted."""
    key = hmac.digest(base64.b64decode(encryption_key), b"aurora bucket key 1", hashlib.sha256)
    plain = {name: _decrypt(key, name, sealed) for name, sealed in objects.items() if "/merged/" not in name}
    piece_keys = [one for name, index in plain.items() if "/list/index/" in name for one in _keys_in(index)]
    merged = {name: sealed for name, sealed in objects.items() if "/merged/" in name}
    return plain | {name: _decrypt_with_any(piece_keys, name, sealed) for name, sealed in merged.items()}

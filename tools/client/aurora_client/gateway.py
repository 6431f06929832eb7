"""The address of a gateway, and calls of its OAuth endpoints. Redirects are not followed."""

from __future__ import annotations

import contextlib
import http.client
import ipaddress
import json
import re
import ssl
import time
import urllib.error
import urllib.parse
import urllib.request
from dataclasses import dataclass, field
from typing import Any

from .errors import UsageError

CLIENT_ID = "aurora-cli"
BODY_BYTES_MAX = 64 << 10
UNKNOWN_ISSUER = (2, 18, 19, 20)  # These are OpenSSL's X509_V_ERR codes for a missing or self-signed issuer.
ADDRESS = re.compile(r"(https?)://([\w.-]+|\[[0-9a-f:.]+\])(?::(\d{1,5}))?(/[\w./~-]*)?", re.ASCII | re.IGNORECASE)


def is_loopback(host: str) -> bool:
    return re.fullmatch(r"localhost|\[?::1\]?|127\.[\d.]+", host) is not None


def bypasses_proxy(host: str) -> bool:
    """Adds the forms of NO_PROXY that urllib lacks: CIDR ranges and *.DOMAIN."""
    for entry in urllib.request.getproxies().get("no", "").lower().replace(",", " ").split():
        with contextlib.suppress(ValueError):
            if entry.startswith("*.") and f".{host}".endswith(entry[1:]):
                return True
            if ipaddress.ip_address(host) in ipaddress.ip_network(entry, strict=False):
                return True
    return is_loopback(host)


def is_token(text: str) -> bool:
    return re.fullmatch(r"[\w.~+/=-]+", text, re.ASCII) is not None


def printable(text: str) -> str:
    return re.sub(r"[\x00-\x1f\x7f]", "", text)


def normalize(text: str) -> str:
    match = ADDRESS.fullmatch(text if "://" in text else f"https://{text}")
    if not match or not 0 < int(match[3] or 1) < 65536:
        raise UsageError(f'URL: "{text}" is not an address such as https://ai.example.com')
    scheme, host = match[1].lower(), match[2].lower()
    if scheme == "http" and not is_loopback(host):
        raise UsageError(f'URL: "{text}" must use https; http is allowed only on loopback')
    port = "" if match[3] in (None, "443" if scheme == "https" else "80") else f":{match[3]}"
    return f"{scheme}://{host}{port}{(match[4] or '').rstrip('/').removesuffix('/v1')}"


def parse_object(text: str | bytes) -> dict[str, Any]:
    """Empty if the text is not a JSON object."""
    try:
        value = json.loads(text)
    except (ValueError, RecursionError):
        return {}
    return value if isinstance(value, dict) else {}


@dataclass
class Response:
    status: int = 0  # 0: none arrived
    body: dict[str, Any] = field(default_factory=dict)
    failure: str = ""
    sent: bool = True

    def text(self, name: str) -> str:
        value = self.body.get(name)
        return printable(value) if isinstance(value, str) else ""

    def seconds(self, name: str, default: int) -> int:
        value = self.body.get(name)
        return value if type(value) is int and 0 < value < 1 << 31 else default

    def retryable(self) -> bool:
        return self.status in (0, 429) or self.status >= 500

    def problem(self) -> str:
        parts = (f"the gateway returned {self.status}", self.text("error"), self.text("error_description"))
        return self.failure or ": ".join(filter(None, parts))


def call(url: str, ca_file: str, form: dict[str, str] | None = None) -> Response:
    data = None if form is None else urllib.parse.urlencode({"client_id": CLIENT_ID, **form}).encode()
    opener = urllib.request.OpenerDirector()
    opener.addheaders = [("User-Agent", CLIENT_ID), ("Accept", "application/json")]
    if not bypasses_proxy(urllib.parse.urlsplit(url).hostname or ""):
        opener.add_handler(urllib.request.ProxyHandler())
    if url.startswith("https:"):
        try:
            opener.add_handler(urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=ca_file or None)))
        except OSError as error:
            return Response(failure=f"{ca_file}: {error}", sent=False)
    else:
        opener.add_handler(urllib.request.HTTPHandler())
    try:
        with opener.open(url, data, timeout=15) as response:
            body = response.read(BODY_BYTES_MAX)
            if response.length:
                raise http.client.IncompleteRead(b"", response.length)
            return Response(response.status, parse_object(body))
    except urllib.error.URLError as error:
        failure = f"cannot reach {url}: {error.reason}"
        if isinstance(error.reason, ssl.SSLCertVerificationError) and error.reason.verify_code in UNKNOWN_ISSUER:
            failure += "; if the gateway has a private CA, run login with --ca-file FILE"
        return Response(failure=failure, sent=False)
    except (OSError, ValueError, http.client.HTTPException) as error:
        return Response(failure=f"no response from {url}: {type(error).__name__}")


def call_and_retry(url: str, ca_file: str, form: dict[str, str]) -> Response:
    for attempt in range(3):
        time.sleep(attempt * 0.25)
        if not (response := call(url, ca_file, form)).retryable():
            break
    return response

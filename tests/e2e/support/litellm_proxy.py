"""A mock of the routes of a LiteLLM proxy that an import reads.

LiteLLM cannot run with its database here, because Prisma's engines are in no package. drills/litellm_move.py therefore
fills this mock from the response models of the installed wheel; other tests fill it with a few members of those.
drills/litellm_proxy_check.py compares it with a real proxy that has no database.
"""

from __future__ import annotations

import hashlib
import http.server
import json
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from typing import Any
from urllib.parse import parse_qsl, urlsplit

Json = dict[str, Any]
MASTER_KEY = "sk-litellm-master-key"
PAGE_SIZE_MAX = 100
WITHOUT_DATABASE = {"/team/list": 400, "/key/list": 500, "/config/cost_discount_config": 500}


def token_of(secret: str) -> str:
    return hashlib.sha256(secret.encode()).hexdigest()


@dataclass
class LiteLlmProxy:
    deployments: list[Json] = field(default_factory=list)
    teams: list[Json] = field(default_factory=list)
    keys: list[Json] = field(default_factory=list)
    expansions: list[str] = field(default_factory=list)  # what only /v1/models lists for wildcards
    known_models: dict[str, list[str]] = field(default_factory=dict)  # LiteLLM's price list, by provider
    has_database: bool = True
    router: Json = field(default_factory=dict)
    discounts: Json = field(default_factory=dict)
    failing_page: int = 0
    url: str = ""

    def page_of_keys(self, query: dict[str, str]) -> tuple[int, Any]:
        page, size = int(query.get("page", 1)), int(query.get("size", 10))
        if page < 1 or not 1 <= size <= PAGE_SIZE_MAX:
            return 422, {"detail": [{"type": "less_than_equal", "loc": ["query", "size"]}]}
        if page == self.failing_page:
            return 500, {"error": {"message": "the database is busy", "code": "500"}}
        keys = sorted(self.keys, key=lambda key: key["token"])[(page - 1) * size : page * size]
        listed = keys if query.get("return_full_object") == "true" else [key["token"] for key in keys]
        pages = -(-len(self.keys) // size)
        return 200, {"keys": listed, "total_count": len(self.keys), "current_page": page, "total_pages": pages}

    def rows_of(self, deployment: Json) -> list[Json]:
        """A wildcard becomes a row for each known model. Its name replaces the model too, and the id stays."""
        name, params = deployment["model_name"], deployment["litellm_params"]
        pattern = name if "/" in name or "*" not in params["model"] else params["model"]
        prefix, _, start = pattern.removesuffix("*").partition("/")
        known = self.known_models.get(params["model"].split("/")[0], []) if "*" in name and "/" in pattern else []
        names = [f"{prefix}/{model}" for model in known if model.startswith(start)]
        rows = [{**deployment, "model_name": one, "litellm_params": {**params, "model": one}} for one in names]
        return rows or [deployment]

    def model_info(self, wanted: str | None) -> tuple[int, Any]:
        stored = [
            {**one, "model_info": {"id": token_of(f"{number}"), **one.get("model_info", {})}}
            for number, one in enumerate(self.deployments)
        ]
        if wanted is None:
            return 200, {"data": [row for one in stored for row in self.rows_of(one)]}
        found = [one for one in stored if one["model_info"]["id"] == wanted]
        return (200, {"data": found}) if found else (400, {"detail": {"error": f"Model id = {wanted} not found"}})

    def respond(self, target: str, authorization: str) -> tuple[int, Any]:
        if authorization != f"Bearer {MASTER_KEY}" and not self.has_database:
            return 400, {"error": {"message": "No connected db.", "type": "no_db_connection", "code": "400"}}
        if authorization != f"Bearer {MASTER_KEY}":
            return 401, {"error": {"message": f"Authentication Error. Received {authorization}", "code": "401"}}
        url = urlsplit(target)
        if url.path in WITHOUT_DATABASE and not self.has_database:
            return WITHOUT_DATABASE[url.path], {"detail": {"error": "DB not connected."}}
        if url.path == "/model/info":
            return self.model_info(dict(parse_qsl(url.query)).get("litellm_model_id"))
        if url.path == "/key/list":
            return self.page_of_keys(dict(parse_qsl(url.query)))
        listed = [one for one in self.deployments if "/" in one["model_name"] or "*" not in one["model_name"]]
        rows = [row for one in listed for row in self.rows_of(one)]
        names = {row["model_name"] for row in rows if "*" not in row["model_name"]} | set(self.expansions)
        responses = {
            "/v1/models": {"object": "list", "data": [{"id": name, "object": "model"} for name in sorted(names)]},
            "/team/list": self.teams,
            "/credentials": {"success": True, "credentials": []},
            "/config/cost_discount_config": {"values": self.discounts},
            "/router/settings": {"current_values": self.router, "source": dict.fromkeys(self.router, "db")},
        }
        return (200, responses[url.path]) if url.path in responses else (404, {"detail": "Not Found"})


@contextmanager
def serving(proxy: LiteLlmProxy) -> Iterator[LiteLlmProxy]:
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            status, value = proxy.respond(self.path, self.headers.get("authorization", ""))
            body = json.dumps(value).encode()
            self.send_response(status)
            self.send_header("content-type", "application/json")
            self.send_header("content-length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, *_: Any) -> None:
            pass

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        proxy.url = f"http://127.0.0.1:{server.server_port}"
        try:
            yield proxy
        finally:
            server.shutdown()

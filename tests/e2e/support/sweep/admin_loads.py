"""The loads of the admin API. A write waits until the data plane enforces it, so its cost includes the new snapshot."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Any
from urllib.parse import quote

from support.billed_cluster import admin
from support.plans import document, secret_of
from support.sweep.company import LEAKED, WEBHOOK_SECRET, Company
from support.sweep.load import FLAT, LINEAR, Load, Step, Values, filled

OF_SEVERAL_NODES = "needs other nodes, and reads neither the policy nor the log"
REASONS = {
    **dict.fromkeys(
        (
            "DELETE cluster/nodes/{}",
            "POST cluster/nodes/{}/drain",
            "POST cluster/nodes/{}/undrain",
            "POST cluster/nodes/{}/cordon",
            "POST cluster/nodes/{}/uncordon",
            "POST cluster/contact",
            "POST failover/transfer",
            "POST failover/region",
            "POST voters/add",
            "POST voters/remove",
            "POST voters/unsafe-recover",
        ),
        OF_SEVERAL_NODES,
    ),
    **dict.fromkeys(
        (
            "POST cluster/invitations",
            "DELETE cluster/invitations/{}",
            "DELETE cluster/members-keys/{}",
            "POST cluster/gossip-keys",
            "POST cluster/gossip-keys/{}/use",
            "DELETE cluster/gossip-keys/{}",
        ),
        "needs an encrypted cluster, and writes one small row",
    ),
    "RecordPersonalKey": "needs an identity provider, and writes one row of one person",
}


def send(request: str, body: Any = None, pick: str = "") -> Step:
    """`request` is a method and a path. The step returns the member `pick` of the response."""

    def step(company: Company, values: Values) -> Any:
        method, path = filled(request, values).split()
        response = admin(company.node, method, path, filled(body, values))
        return response[pick] if pick else response

    return step


def call(request: str, body: Any = None, bound: float = LINEAR, **more: Any) -> Load:
    route = re.sub(r"\{\w+\}", "{}", request.partition("?")[0])
    return Load(re.sub(r".wait=all", "", request), send(request, body), (route,), bound, **more)


def flat(request: str, body: Any = None) -> Load:
    """A page of a list that is stored in its order, one entity, or the usage of one key."""
    return call(request, body, FLAT)


def plan(method: str, path: str, body: Any = None) -> Load:
    return Load(f"{method} plan/{path}", send(f"{method} plan/{path}", body), (f"{method} plan/{{}}",))


def export_yaml(company: Company, _: Values) -> None:
    headers = {"authorization": f"Bearer {company.node.token}"}
    assert company.node.request(company.node.rest, "GET", "/admin/api/v1/export", None, headers).status == 200


def newest_change(company: Company, values: Values) -> str:
    send("PUT rate-limits/path:/team1?wait=all", {"requests_per_minute": "10000{n}"})(company, values)
    return str(admin(company.node, "GET", "changes")["changes"][0]["id"])


def person_with_requests(company: Company, values: Values) -> str:
    """Another one each time."""
    company.values["erased"] = str(int(company.values.get("erased", 100)) + 1)
    return f"dev{company.values['erased']}@example.com"


CHAT = '{"model": "chat", "messages": [{"role": "user", "content": "hello"}]}'
LITELLM = {"model_list": [{"model_name": "a", "litellm_params": {"model": "openai/gpt-4o", "api_key": "k"}}]}

READS = [
    *map(call, ("GET cluster/status", "GET failover/status", "GET node/status", "GET node/status?with_cluster=true")),
    *map(flat, ("GET cluster/nodes", "GET cluster/members-keys", "GET cluster/invitations", "GET cluster/gossip-keys")),
    *map(call, ("GET config", "GET guardrails/types", "GET exchanges", "GET settings-file")),
    *map(call, ("GET attention", "GET quota-usage", "GET providers/status?cluster=true", "GET sync/status")),
    *map(call, ("GET mcp-tools", "GET catalog-models?name=gpt-4o", "GET retiring-models", "GET audit/verify")),
    *map(flat, ("GET served-models", "GET events", "GET sync/conflicts", "GET objects", "GET backups")),
    *map(flat, ("GET auth-keys", "GET auth-keys/{key}", "GET admin-tokens", "GET audit/log")),
    flat("GET changes?page_size=1"),
    call("GET audit/log/{made}", before=lambda *_: 5, bound=FLAT),
    call("GET auth-keys?search=key-77"),
    call("GET auth-keys?sort=-name"),
    call("POST auth-keys/find", {"secret": secret_of("key-500")}),
    call("GET mcp-servers/{made}/tools", before=lambda *_: "tools"),
    call("POST providers/{made}/test", before=lambda *_: "demo"),
    call("POST webhooks/{made}/test", before=lambda *_: "hook"),
    call("GET dependents?kind=Alias&name=chat"),
    Load("GET export", export_yaml, ("GET export",)),
    call("POST sync/verify", {}),
    call("POST import/litellm", LITELLM),
    call("POST explain", {"auth_key": "{key}", "body": CHAT}),
    Load("POST explain, of a logged request", send("POST explain", {"request_id": "{request}"}), bound=FLAT),
    call("GET limits"),
    call("GET limits?auth_key={key}"),
    call("GET limits?auth_key=key-77"),
    flat("GET usage/log"),
    flat("GET usage/log?auth_key_id={key}&page_size=50"),
    flat("GET usage/log?person={person}"),
    flat("GET usage/log?user_path=/team1"),
    flat("GET usage/log?session={session}"),
    flat("GET usage/log?request_id={request}"),
    flat("GET usage/log?errors=true"),
    # No request matches these, so a search without an index reads the whole log.
    flat("GET usage/log?status=503"),
    flat("GET usage/log?model=demo/demo-big"),
    flat("GET usage/log?provider=cohere"),
    flat("GET usage/log?alias=unused"),
    call("GET usage/log?sort=-cost"),
    flat("GET usage/summary?{month}&auth_key_id={key}&group_by=day,model"),
    call("GET usage/summary?{month}&group_by=auth_key"),
    call("GET usage/summary?{month}&group_by=session&sort=-cost_nano_usd"),
    *(call(f"GET usage/{report}?{{month}}") for report in ("daily", "models", "user-paths", "findings", "secrets")),
    *(call(f"GET usage/{report}?{{month}}") for report in ("why", "cache-misses")),
    call("POST usage/secrets/find", {"secret": LEAKED}),
    call("GET usage/keys"),
    flat("GET usage/keys?auth_key_id={key}"),
    call("GET usage/teams"),
    call("GET people"),
    call("GET people/{person}"),
    call("GET access?auth_key_id={key}"),
    call("GET access?person={person}"),
    call("GET access?user_path=/"),
    call("GET access?model=demo/m7"),
    call("GET access/review"),
    call("GET rehearsal"),
    plan("POST", "apply", {"documents": [document("ModelOverride", "demo/demo", enabled=False)]}),
    plan("PUT", "budgets/path:/team1@month", {"limit_usd": 1}),
    plan("PATCH", "auth-keys/{key}", {"enabled": False}),
    plan("DELETE", "aliases/chat"),
]

NEW_KEY = send("POST auth-keys?wait=all", {"name": "new-{n}"}, "id")
NEW_TOKEN = send("POST admin-tokens", {"name": "token-{n}", "role": "viewer"}, "id")
NEW_BACKUP = send("POST backups", {"name": "backup-{n}"})
LIMIT = {"scope": "path:/edited{n}", "requests_per_minute": 5}


def new_backup(company: Company, values: Values) -> str:
    NEW_BACKUP(company, values)
    return f"backup-{values['n']}"


def newest_backup(company: Company, values: Values) -> str:
    backups = admin(company.node, "GET", "backups")["backups"]
    return str(backups[0]["name"]) if backups else new_backup(company, values)


def blocked_person(company: Company, values: Values) -> str:
    send("PUT people/guest{n}@example.com/block", {})(company, values)
    return f"guest{values['n']}@example.com"


WRITES = [
    call("POST auth-keys?wait=all", {"name": "new-{n}"}),
    call("PATCH auth-keys/{key}?wait=all", {"description": "edit {n}"}),
    call("PUT auth-keys/{made}?wait=all", {"name": "renamed-{n}"}, before=NEW_KEY),
    call("POST auth-keys/{made}/rotate?wait=all", before=NEW_KEY),
    call("POST auth-keys/{made}/deactivate?wait=all", before=NEW_KEY),
    call("DELETE auth-keys/{made}?wait=all", before=NEW_KEY),
    call("POST admin-tokens", {"name": "token-{n}", "role": "viewer"}),
    call("GET admin-tokens/{made}", before=NEW_TOKEN),
    call("PATCH admin-tokens/{made}", {"owner": "ann@example.com"}, before=NEW_TOKEN),
    call("POST admin-tokens/{made}/rotate", before=NEW_TOKEN),
    call("DELETE admin-tokens/{made}", before=NEW_TOKEN),
    call("POST apply?wait=all", {"documents": [document("Budget", "path:/team2@month", limit_usd="10000{n}")]}),
    call("POST edits?wait=all", {"edits": [{"kind": "RateLimit", "before": None, "after": LIMIT}]}),
    call("GET changes/{made}", before=newest_change),
    call("POST changes/{made}/undo?wait=all", {}, before=newest_change),
    call("PUT people/{made}/block?wait=all", {}, before=lambda _, values: f"guest{values['n']}@example.com"),
    call("DELETE people/{made}/block?wait=all", before=blocked_person),
    call("DELETE people/{person}/sessions?wait=all"),
    call("POST objects/assign", {"provider": "openai", "ids": ["file-{n}"], "user_path": "/team1"}),
    call("POST backups", {"name": "backup-{n}"}),
    call("POST backups/{made}/verify", before=newest_backup),
    call("GET backups/{made}/download", before=newest_backup),
    call("POST backups/{made}/restore", {}, before=newest_backup),
    call("DELETE backups/{made}", before=newest_backup),
]

# They change the log, whose index is then rebuilt, so they run after all that reads it.
ERASURES = [
    call("POST requests/{request}/erase-text", {"dry_run": True}),
    call("POST people/{made}/erase", {}, before=person_with_requests),
]

# By collection: the name and the fields of a new entity.
TARGETS = [{"model": "demo/demo"}]
URL = "http://{host}:9400"
OWN_KINDS: dict[str, tuple[str, Values]] = {
    "providers": ("p{n}", {"type": "openai", "base_url": URL, "models": ["x"], "credentials": [{"api_key": "k"}]}),
    "models": ("demo/new{n}", {"provider": "demo", "id": "new{n}"}),
    "aliases": ("alias{n}", {"targets": TARGETS}),
    "model-overrides": ("demo/new{n}", {"enabled": False}),
}
SCOPE = {"scope": "path:/new{n}"}
SHARED_KINDS: dict[str, tuple[str, Values]] = {
    "guardrails": ("g{n}", {"name": "g{n}", "type": "sensitive_data", "user_path": "/new{n}"}),
    "workflows": ("/#/new{n}", {"user_path": "/new{n}"}),
    "model-pricing": ("demo/new{n}", {"selector": "demo/new{n}", "input_per_mtok": 1, "output_per_mtok": 1}),
    "budgets": ("path:/new{n}@month", SCOPE | {"period": "month", "limit_usd": 5}),
    "catalog": ("c{n}", {"name": "c{n}", "models": [{"id": "x"}]}),
    "rate-limits": ("path:/new{n}", SCOPE | {"requests_per_minute": 5}),
    "mcp-servers": ("s{n}", {"name": "s{n}", "url": f"{URL}/mcp"}),
    "webhooks": ("w{n}", {"name": "w{n}", "url": URL, "secret": WEBHOOK_SECRET}),
    "capacities": ("c{n}", {"name": "c{n}", "models": ["demo/new{n}"], "requests_per_minute": 5}),
    "model-budgets": (
        "path:/new{n}@a",
        SCOPE | {"name": "a", "period": "month", "limit_usd": 5, "models": ["demo/m1"]},
    ),
    "credits": (
        "path:/team1@c{n}",
        {"scope": "path:/team1", "name": "c{n}", "period": "month", "amount_usd": 5, "reason": "r"},
    ),
    "session-caps": ("path:/new{n}", SCOPE | {"limit_usd": 5}),
    "teams": ("/new{n}", {"path": "/new{n}"}),
    "calendars": ("default", {"name": "default", "time_zone": "UTC"}),
}


def loads_of_kind(collection: str, name: str, spec: Values) -> Iterator[Load]:
    one = f"{collection}/{quote(name, safe='{}')}"
    put, delete = send(f"PUT {one}?wait=all", spec), send(f"DELETE {one}?wait=all")
    is_shared = collection in SHARED_KINDS

    def load(method: str, path: str, run: Step, shared_call: str, **more: Any) -> Load:
        route = f"{method} {collection}{path}"
        return Load(route.replace("{}", "NAME"), run, (route, shared_call) if is_shared else (route,), **more)

    # The small company has fewer teams than fill a page.
    yield load(
        "GET",
        "",
        send(f"GET {collection}?page_size={10 if collection == 'teams' else 100}"),
        "ListEntities",
        bound=FLAT,
    )
    yield load("GET", "/{}", send(f"GET {one}"), "GetEntity", before=put, after=delete)
    yield load("PUT", "/{}", put, "PutEntity", after=delete)
    yield load("DELETE", "/{}", delete, "DeleteEntity", before=put)
    if is_shared:
        yield load("POST", "", send(f"POST {collection}?wait=all", spec), "PutEntity", after=delete)
    if collection == "workflows":
        yield load("POST", "/{}/deactivate", send(f"POST {one}/deactivate?wait=all"), "DeactivateEntity", before=put)
    if collection == "providers":
        yield load("POST", "/{}/reseal", send(f"POST {one}/reseal?wait=all"), "", before=put, after=delete)


KINDS = [load for each, entity in (OWN_KINDS | SHARED_KINDS).items() for load in loads_of_kind(each, *entity)]

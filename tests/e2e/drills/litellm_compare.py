"""Checks that LiteLLM's router and Aurora send the same requests, or that the import names the difference.

    tests/e2e/script --venv litellm litellm_compare.py [FOLDER]

Each YAML file in FOLDER is a LiteLLM configuration. Its addresses are replaced by loopback ones, and its variables get
made-up values. Everything runs in a network namespace that has only loopback. Exits 1 after an unnamed difference.
"""

from __future__ import annotations

import asyncio
import collections
import copy
import http.server
import json
import os
import re
import subprocess
import sys
import threading
import urllib.parse
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import yaml
from support.node import BIN, Node

Json = dict[str, Any]
PORT = 9111
MESSAGES = [{"role": "user", "content": "hello"}]
VENDOR_KEYS = re.findall(
    r'"([A-Z_]+_API_KEY|HF_TOKEN)"', (Path(__file__).parents[3] / "shared/litellm/services.cc").read_text()
) + ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"]
# The path of a service's default address, where it is not /v1.
DEFAULT_PATHS = {"anthropic": "", "azure": "", "bedrock": "", "cohere": "/v2/chat", "gemini": "/v1beta", "ollama": ""}
# Members that a gateway adds whatever the configuration says, and the prompt, which each one formats in its own way.
NOT_CONFIGURED = {"messages", "contents", "stream", "usage", "max_retries"}
ONE_SENDS = ("only Aurora sends", "only LiteLLM sends")
UNKNOWN_PROVIDER = "is imported as an OpenAI-compatible server"


@dataclass
class Sent:
    host: str
    path: str
    key: str
    body: Json

    @property
    def model(self) -> str:
        return str(self.body.get("model", self.path))


class Mock(http.server.BaseHTTPRequestHandler):
    """Records a request and rejects it."""

    received: list[Sent] = []
    status = 400

    def do_POST(self) -> None:
        body = json.loads(self.rfile.read(int(self.headers["content-length"])))
        if "generationConfig" in body:  # Google accepts both spellings of a name
            body["generationConfig"] = {n.replace("_", "").lower(): v for n, v in body["generationConfig"].items()}
        key = next(filter(None, map(self.headers.get, ("x-api-key", "api-key", "x-goog-api-key", "authorization"))), "")
        key = re.sub(r"^Bearer (fake-api-key$)?|/\d{8}/|, ?SignedHeaders.*", "", key)  # LiteLLM's word for no key
        body = {name: value for name, value in body.items() if name not in NOT_CONFIGURED and value != {}}
        Mock.received.append(Sent(self.headers["host"], urllib.parse.unquote(self.path), key, body))
        self.send_response(Mock.status)
        self.send_header("content-length", "2")
        self.end_headers()
        self.wfile.write(b"{}")

    def log_message(self, *_: Any) -> None:
        pass


def on_loopback(config: Json) -> dict[str, str]:
    """Gives each server a loopback address of its own, and returns the variables that the configuration needs."""
    variables = {
        name: f"value-of-{name}" for name in VENDOR_KEYS + re.findall(r"os\.environ/(\w+)", json.dumps(config))
    }
    hosts: dict[str, int] = {}
    for entry in config["model_list"]:
        params = entry["litellm_params"]
        model = str(params["model"])
        service = "anthropic" if model.startswith("claude") else model.partition("/")[0].removesuffix("_chat")
        base = params.pop("base_url", params.get("api_base")) or ""
        url = urllib.parse.urlsplit(base)
        number = hosts.setdefault(url.netloc or base or service, len(hosts) + 1)
        params["api_base"] = (
            f"http://127.9.0.{number}:{PORT}{url.path if url.netloc else DEFAULT_PATHS.get(service, '/v1')}"
        )
    return variables


def resolved(value: Any, variables: dict[str, str]) -> Any:
    """Replaces variables, as LiteLLM's proxy does before it starts the router."""
    return json.loads(re.sub(r"os\.environ/(\w+)", lambda match: variables[match[1]], json.dumps(value)))


async def from_litellm(models: list[Json], model: str, settings: Json) -> list[Sent]:
    import litellm

    litellm.suppress_debug_info = True
    Mock.received = []
    try:
        router = litellm.Router(copy.deepcopy(models), num_retries=0, disable_cooldowns=True, **copy.deepcopy(settings))
        await router.acompletion(model=model, messages=MESSAGES)
    except Exception:  # the mock rejects every request, and the router rejects some deployments
        pass
    return Mock.received


class Aurora:
    """A node with the imported configuration. Each target also gets an alias of its own, so that it can be called."""

    def __init__(self, node: Node, config: Json, variables: dict[str, str]) -> None:
        self.node = node
        text = yaml.safe_dump(config, sort_keys=False)
        printed = self.ctl(variables, text, "import", "litellm", "-", "--all-notes")
        self.notes = re.findall(r"^  - line \d+: (\S+): (.*)$", printed.stderr, re.MULTILINE)
        self.ctl(variables, text, "import", "litellm", "-", "--apply")
        self.probes: dict[str, list[str]] = collections.defaultdict(list)
        aliases = {}
        for document in yaml.safe_load_all(self.ctl({}, "", "export", "Alias").stdout):
            for target in document["spec"]["targets"] if document else ():
                target = {**target, "order": 0, "weight": None}
                name = f"probe-{len(aliases)}"
                probe = aliases.setdefault(
                    json.dumps(target), {"kind": "Alias", "name": name, "spec": {"targets": [target]}}
                )
                self.probes[document["name"]].append(probe["name"])
        if aliases:
            self.ctl({}, json.dumps(list(aliases.values())), "apply", "-f", "-")
        self.key = node.create_key()[1]

    def ctl(self, variables: dict[str, str], text: str, *args: str) -> subprocess.CompletedProcess[str]:
        command = [f"{BIN}/aurora-ctl", "--addr", f"unix://{self.node.socket}", *args]
        done = subprocess.run(command, input=text, capture_output=True, text=True, env=variables, timeout=120)
        assert done.returncode == 0, done.stderr
        return done

    def send(self, model: str) -> list[Sent]:
        Mock.received = []
        self.node.chat(self.key, model=model)
        return Mock.received

    def names(self, index: int, difference: str) -> bool:
        """Whether a note says that the deployment is not imported, or is about the part that differs."""
        entry = f"model_list[{index}]"
        parts = {"path": "api_base", "key": "api_key", "max_completion_tokens": "max_tokens"}
        for field, text in self.notes:
            whole = field == entry and text.startswith(("is not imported", "is in no alias"))
            other_api = field == f"{entry}.litellm_params.model" and ("API" in text or "/v1/completions" in text)
            pattern = field == f"{entry}.model_name" and difference in ONE_SENDS
            # LiteLLM rejects a provider that it does not know. The note excuses no difference between two requests.
            unknown = field == f"{entry}.litellm_params.model" and text.startswith(UNKNOWN_PROVIDER)
            part = field == f"{entry}.litellm_params.{parts.get(difference, difference)}"
            if whole or other_api or pattern or part or (unknown and difference == "only Aurora sends"):
                return True
        return False


def differences(theirs: Sent, ours: Sent, params: Json) -> list[str]:
    found = [part for part in ("host", "path", "key") if getattr(theirs, part) != getattr(ours, part)]
    names = set(theirs.body) | set(ours.body)
    if "max_tokens" not in params:  # Anthropic requires a value, and each gateway has its own default
        names.discard("max_tokens")
    return found + sorted(name for name in names if theirs.body.get(name) != ours.body.get(name))


async def compare_deployment(aurora: Aurora, index: int, entry: Json, cache: dict[str, list[Sent]]) -> str:
    name = str(entry["model_name"]).replace("*", "probe")
    theirs = (await from_litellm([entry], name, {}))[:1]
    ours = []
    for probe in aurora.probes.get(name, [name]):
        if probe not in cache:
            cache[probe] = aurora.send(probe)[:1]
        ours += cache[probe]
    if not theirs and not ours:
        return "neither sends"
    options = [differences(a, b, entry["litellm_params"]) for a in theirs for b in ours]
    options = options or [[ONE_SENDS[bool(theirs)]]]
    if [] in options:
        return "same"
    if any(all(aurora.names(index, part) for part in option) for option in options):
        return "named"
    print(f"  model_list[{index}]: {min(options, key=len)}\n    LiteLLM: {theirs}\n    Aurora: {ours[:3]}")
    return "UNNAMED"


async def compare_fallbacks(aurora: Aurora, config: Json) -> list[str]:
    """Compares the order of attempts, if no random choice among deployments affects it."""
    every = {**(config.get("litellm_settings") or {}), **(config.get("router_settings") or {})}
    settings = {name: every[name] for name in ("fallbacks", "default_fallbacks") if every.get(name)}
    names = [entry["model_name"] for entry in config["model_list"]]
    if not settings or len(set(names)) < len(names):
        return []
    Mock.status = 408
    results = []
    for name in names[:4]:  # a fifth failure would open Aurora's circuit breakers
        both = await from_litellm(config["model_list"], name, settings), aurora.send(name)
        theirs, ours = (list(dict.fromkeys((sent.host, sent.model) for sent in attempts)) for attempts in both)
        results.append("same fallbacks" if theirs == ours else "UNNAMED")
        if theirs != ours:
            print(f"  fallbacks of {name}:\n    LiteLLM: {theirs}\n    Aurora: {ours}")
    Mock.status = 400
    return results


async def compare(path: Path) -> collections.Counter[str]:
    config = yaml.safe_load(path.read_text())
    variables = on_loopback(config)
    os.environ.update({name: variables[name] for name in VENDOR_KEYS})
    node = Node()
    try:
        aurora = Aurora(node.start(), config, variables)
        config = resolved(config, variables)
        cache: dict[str, list[Sent]] = {}
        results = [await compare_deployment(aurora, i, entry, cache) for i, entry in enumerate(config["model_list"])]
        return collections.Counter(results + await compare_fallbacks(aurora, config))
    finally:
        node.stop()


async def compare_all(folder: Path) -> int:
    total: collections.Counter[str] = collections.Counter()
    for path in sorted(folder.glob("*.y*ml")):
        counts = await compare(path)
        print(f"{path.name}: {dict(counts)}", flush=True)
        total += counts
    print(f"total: {dict(total)}")
    return 1 if total["UNNAMED"] or not total["same"] else 0


def main() -> int:
    if os.environ.get("AURORA_IN_NAMESPACE") != "1":
        environment = {"PATH": os.environ["PATH"], "AURORA_BIN": BIN, "AURORA_IN_NAMESPACE": "1"}
        environment |= {"LITELLM_LOCAL_MODEL_COST_MAP": "True", "LITELLM_LOG": "CRITICAL"}
        environment["PYTHONPATH"] = os.environ["PYTHONPATH"]
        inside = ["sh", "-c", 'ip link set lo up && exec "$@"', "sh", sys.executable, "-BP", *sys.argv]
        return subprocess.run(["unshare", "-Urn", *inside], env=environment).returncode
    server = http.server.ThreadingHTTPServer(("0.0.0.0", PORT), Mock)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return asyncio.run(compare_all(Path(sys.argv[1]) if sys.argv[1:] else Path(__file__).parent / "litellm_configs"))


if __name__ == "__main__":
    sys.exit(main())

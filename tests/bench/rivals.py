"""tools/bench --rivals: CPU, added latency and memory beside LiteLLM and SMG, in a namespace without a way out.

Each gateway has one worker and no external database. It shares one core with the client and the mock provider. LiteLLM
follows https://docs.litellm.ai/docs/proxy/prod. SMG has a key, logs only warnings, and otherwise keeps its defaults.
"""

import argparse
import http.client
import json
import os
import re
import statistics
import subprocess
import sys
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import workload
from turns import KB, Rig

E2E = Path(__file__).resolve().parents[1] / "e2e"
MASTER_KEY = "sk-bench-0123456789abcdef0123456789abcdef"
SMALL, RELAYED, TRANSLATED = "1 KB request", "turn of 400 KB, relayed", "turn of 400 KB, translated"
MODELS = {SMALL: "gpt-4o-mini", RELAYED: "claude-sonnet-4-5", TRANSLATED: "gpt-4o"}
AIM = 0.2
ROUND_SECONDS = 1.5
WORK = {
    "Aurora": "checks a key, a rate limit and a budget, routes, prices the usage, and stores it in SQLite",
    "SMG": "checks one shared key, routes, and updates its metrics; it stores no usage, and is not set up to translate",
    "LiteLLM": "checks the master key, routes, and prices the usage; without PostgreSQL it has no budget or spend log",
}


@dataclass(frozen=True)
class Route:
    """Where a gateway takes one load."""

    pid: int
    port: int
    model: str
    key: str = MASTER_KEY
    prefix: str = ""


Gateway = dict[str, Route]  # by load


def bodies_of(rig: Any, load: str, model: str) -> Callable[[], bytes]:
    if load != SMALL:
        return workload.Conversation(model, 400 * KB).next
    body: bytes = rig.tool.chat_body(1000).replace(MODELS[SMALL], model, 1).encode()
    return lambda: body


def send(connection: http.client.HTTPConnection, route: Route, load: str, body: bytes) -> float:
    """Returns the milliseconds until the response is complete. An error is no result."""
    path, proof = ("/v1/chat/completions", b"quick brown fox") if load == SMALL else ("/v1/messages", b"message_stop")
    headers = {"content-type": "application/json", "authorization": f"Bearer {route.key}"}
    began = time.perf_counter()
    connection.request("POST", route.prefix + path, body, headers)
    response = connection.getresponse()
    text = response.read()
    if response.status != 200 or proof not in text or (load != SMALL and b"run it again" not in text):
        raise http.client.HTTPException(f"{load}: status {response.status}: {text[-500:]!r}")
    return (time.perf_counter() - began) * 1000


def wait_until_served(rig: Any, log: str, route: Route, load: str) -> None:
    deadline = time.monotonic() + 300
    body = bodies_of(rig, load, route.model)()
    while True:
        try:
            send(http.client.HTTPConnection("127.0.0.1", route.port, timeout=120), route, load, body)
            return
        except (OSError, http.client.HTTPException) as error:
            listens = isinstance(error, http.client.HTTPException)
            deadline = min(deadline, time.monotonic() + 30) if listens else deadline
            if time.monotonic() > deadline:
                sys.exit(f"bench: {log}: {error}\n{Path(rig.bench.dir, f'{log}.log').read_text()[-2000:]}")
            time.sleep(0.5)


def start_litellm(rig: Any, venv: str) -> Gateway:
    small, turn = f"http://127.0.0.1:{rig.ports['json']}", f"http://127.0.0.1:{rig.ports['gap']}/turn"
    # For openai/ it would translate Messages to Responses. The others translate to Chat.
    targets = {
        SMALL: ("openai", f"{small}/v1"),
        RELAYED: ("anthropic", turn),
        TRANSLATED: ("hosted_vllm", f"{turn}/v1"),
    }
    models = [
        {
            "model_name": MODELS[load],
            "litellm_params": {"model": f"{kind}/{MODELS[load]}", "api_base": url, "api_key": "x"},
        }
        for load, (kind, url) in targets.items()
    ]
    settings = {
        "model_list": models,
        "general_settings": {"master_key": MASTER_KEY, "disable_error_logs": True},
        "litellm_settings": {"request_timeout": 600, "set_verbose": False, "json_logs": True},
    }
    Path(rig.bench.dir, "litellm.yaml").write_text(json.dumps(settings))

    port = rig.tool.free_port()
    flags = f"--config litellm.yaml --host 127.0.0.1 --port {port} --num_workers 1"
    env = {"LITELLM_MODE": "PRODUCTION", "LITELLM_LOG": "ERROR", "LITELLM_LOCAL_MODEL_COST_MAP": "True"}
    pid = rig.bench.spawn("litellm", [f"{venv}/bin/litellm", *flags.split()], env=env).pid
    gateway = {load: Route(pid, port, model) for load, model in MODELS.items()}
    for load, route in gateway.items():
        wait_until_served(rig, "litellm", route, load)
    return gateway


def start_smg(rig: Any, venv: str) -> Gateway:
    """One process serves one kind of backend."""
    gateway = {}
    for load, backend, address in (
        (SMALL, "openai", rig.ports["json"]),
        (RELAYED, "anthropic", f"{rig.ports['gap']}/turn"),
    ):
        port = rig.tool.free_port()
        flags = f"launch --backend {backend} --worker-urls http://127.0.0.1:{address} --log-level warn"
        flags += f" --api-key {MASTER_KEY}"
        flags += f" --host 127.0.0.1 --port {port} --prometheus-port {rig.tool.free_port()}"
        pid = rig.bench.spawn(f"smg-{backend}", [f"{venv}/bin/smg", *flags.split()]).pid
        gateway[load] = Route(pid, port, MODELS[load])
        wait_until_served(rig, f"smg-{backend}", gateway[load], load)
    return gateway


def routes_of_aurora(rig: Any) -> Gateway:
    providers = {SMALL: "json", RELAYED: "messages-gap", TRANSLATED: "chat-gap"}
    return {
        load: Route(rig.pids["aurora"], rig.port, f"{providers[load]}/{model}", rig.keys[False])
        for load, model in MODELS.items()
    }


def measure(rig: Any, gateways: dict[str, Gateway], load: str, rounds: int) -> dict[str, list[dict[str, float]]]:
    """Sends one request at a time, in interleaved rounds. The first round only warms up."""
    routes = {name: gateway[load] for name, gateway in gateways.items() if load in gateway}
    sources = {name: bodies_of(rig, load, route.model) for name, route in routes.items()}

    def one_round(name: str) -> dict[str, float]:
        route = routes[name]
        connection = http.client.HTTPConnection("127.0.0.1", route.port, timeout=120)
        pids = rig.tool.children(route.pid)
        before = rig.tool.cpu_us(pids)
        times, end = [], time.monotonic() + ROUND_SECONDS
        while time.monotonic() < end:
            times.append(send(connection, route, load, sources[name]()))
        time.sleep(0.3)  # Usage is priced and stored after the response, and that counts too.
        cpu_ms = (rig.tool.cpu_us(pids) - before) / len(times) / 1000
        connection.close()
        return {"cpu": cpu_ms, "latency": statistics.median(times)}

    return {name: results[1:] for name, results in rig.tool.interleave(list(routes), rounds + 1, one_round).items()}


def print_load(tool: Any, load: str, results: dict[str, list[dict[str, float]]]) -> None:
    print(f"\n{load:30}{'CPU, ms':>10}{'/ Aurora':>10}{'added latency, ms':>20}")
    names = [name for name in WORK if name in results]
    for name in names:
        added = tool.median(results[name], "latency") - tool.median(results["direct"], "latency")
        ratio = tool.paired(results, name, "Aurora", "cpu")
        print(f"  {name:28}{tool.median(results[name], 'cpu'):10.3f}{ratio:10.1f}{added:20.2f}")
    share = max(tool.paired(results, "Aurora", name, "cpu") for name in names if name != "Aurora")
    print(f"  {'ok  ' if share <= AIM else 'MISS'} Aurora takes {share:.2f} of the best rival's CPU; the aim is {AIM}")


def run(tool: Any, args: argparse.Namespace) -> int:
    """`tool` is the module tools/bench."""
    venv = subprocess.check_output([E2E / "venv", "rivals"], text=True).strip()
    if not os.environ.get("AURORA_BENCH_ISOLATED"):
        command = ["unshare", "-Urn", "sh", "-c", 'ip link set lo up && exec "$@"', "-", sys.executable, *sys.argv]
        os.execvpe("unshare", command, os.environ | {"AURORA_BENCH_ISOLATED": "1"})

    os.sched_setaffinity(0, {0})
    print(*re.findall(r"(?m)^\S+==\S+$", (E2E / "requirements-rivals.txt").read_text()))
    with Rig(tool, args, nginx=False) as rig:
        turn = Route(rig.pids["gap"], rig.ports["gap"], MODELS[RELAYED], prefix="/turn")
        direct = {SMALL: Route(rig.pids["json"], rig.ports["json"], MODELS[SMALL]), RELAYED: turn, TRANSLATED: turn}
        gateways = {"Aurora": routes_of_aurora(rig), "SMG": start_smg(rig, venv), "LiteLLM": start_litellm(rig, venv)}
        for load in MODELS:
            print_load(tool, load, measure(rig, gateways | {"direct": direct}, load, 2 if args.quick else 5))

        print("\nresident memory after the turns, and the work for each request")
        sidecar = [p.pid for p in rig.bench.processes if any("aurora-controlplane" in word for word in p.args)]
        for name, gateway in gateways.items():
            pids = tool.children(gateway[RELAYED].pid) + (sidecar if name == "Aurora" else [])
            print(f"  {name:8}{tool.rss_kb(pids) / 1000:5.0f} MB  {WORK[name]}")
    return 0

"""Starts a gateway and configures it for some trials."""

from __future__ import annotations

import json
import os
import socket
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from support.elastic import elastic, new_key
from support.faults.trial import Trial
from support.node import Node, until
from support.released import ROOT, admin

LITELLM_VENV = ROOT / "build/litellm-venv"
FIRST_TOKEN_TIMEOUT_S = 2


def write_policy(node: Node, trial: Trial) -> None:
    """All that is tuned is the Capacity and first_token_timeout_ms."""
    scenario = trial.scenario
    for name, url in trial.urls.items():
        provider = {"type": "openai", "base_url": url, "models": list(trial.aliases.values())}
        admin(node, "PUT", f"providers/{name}", provider | {"credentials": [{"api_key": f"key-of-{name}"}]})
    for alias, model in trial.aliases.items():
        targets: list[dict[str, Any]] = [{"model": f"{trial.primary.name}/{model}"}]
        if scenario.fallback:
            targets[0]["first_token_timeout_ms"] = FIRST_TOKEN_TIMEOUT_S * 1000
            targets.append({"model": f"{trial.fallback.name}/{model}", "order": 1})
        admin(node, "PUT", f"aliases/{alias}", {"targets": targets})
    if scenario.capacity:
        admin(node, "PUT", f"capacities/{scenario.name}", {"models": [f"{trial.primary.name}/*"], **scenario.capacity})
    for key in scenario.keys:
        spec = {"name": f"{scenario.name}-{key}", "rate_limits": scenario.key_limits}
        trial.secrets[key] = admin(node, "POST", "auth-keys", spec)["value"]


@contextmanager
def aurora(trials: list[Trial], leaves: bool) -> Iterator[None]:
    with elastic(names=["n1"] if leaves else ["n1", "n2", "n3"], AURORA_SERVER_LOOPS="2") as cluster:
        nodes = cluster.nodes + [cluster.join(name, CLUSTER_HUB="never") for name in ("n2", "n3") if leaves]
        for trial in trials:
            write_policy(nodes[0], trial)
            trial.nodes, trial.addresses = nodes, [node.proxy for node in nodes]
        _, last = new_key(nodes[0], "last-write", "--wait-timeout-ms", "20000")
        until(lambda: all(node.models(last).status == 200 for node in nodes), "all nodes have the policy", 30)
        yield
        crashed = [text for node in nodes for text in node.dead() if "exited with -9:" not in text]
        assert not crashed, "\n".join(crashed)


def router_settings(trial: Trial) -> dict[str, Any]:
    """With a fallback, one failure removes the primary for 30 s. Without one, a request is retried twice."""
    scenario, deployments = trial.scenario, []
    for alias, model in trial.aliases.items():
        for name, url in zip((alias, f"{alias}-fallback"), trial.urls.values(), strict=True):
            params: dict[str, Any] = {"model": f"openai/{model}", "api_base": url, "api_key": "mock"}
            if scenario.capacity:
                params["rpm"] = scenario.capacity["requests_per_minute"]
            else:
                params["stream_ttft_timeout"] = FIRST_TOKEN_TIMEOUT_S
            deployments.append({"model_name": name, "litellm_params": params})
    if not scenario.fallback:
        return {"model_list": deployments, "num_retries": 2, "optional_pre_call_checks": ["enforce_model_rate_limits"]}
    tuned = {"num_retries": 0, "allowed_fails": 0, "cooldown_time": 30}
    return {"model_list": deployments, "fallbacks": [{name: [f"{name}-fallback"]} for name in trial.aliases], **tuned}


@contextmanager
def litellm(trial: Trial) -> Iterator[None]:
    environment = {"LITELLM_LOCAL_MODEL_COST_MAP": "True", "LITELLM_LOG": "CRITICAL"}
    with socket.create_server(("127.0.0.1", 0), backlog=1024) as listener:
        trial.addresses, trial.secrets = [listener.getsockname()], {key: key for key in trial.scenario.keys}
        command = [f"{LITELLM_VENV}/bin/python", "-P", f"{os.path.dirname(__file__)}/litellm_router.py"]
        command += [str(listener.fileno()), json.dumps(router_settings(trial))]
        with subprocess.Popen(command, env=environment, pass_fds=[listener.fileno()], stdout=subprocess.PIPE) as child:
            try:
                assert child.stdout and child.stdout.readline() == b"ready\n", "LiteLLM did not start"
                yield
            finally:
                child.kill()

"""Moves from a LiteLLM proxy with 5000 keys, and then calls Aurora with LiteLLM's client and with pi-provider-litellm.

    tests/e2e/script --venv litellm litellm_move.py

LiteLLM cannot run with its database here. The proxy is a mock whose responses are made by the response models of the
installed wheel. Everything runs in a network namespace that has only loopback.
"""

from __future__ import annotations

import json
import os
import subprocess
import sys
import time
from datetime import UTC, datetime, timedelta
from typing import Any

from support.litellm_proxy import MASTER_KEY, Json, LiteLlmProxy, serving, token_of
from support.node import BIN, Node, until
from support.suites import BUILD, install_npm

KEYS = 5000
PRICE = {"input_cost_per_token": 2e-06, "output_cost_per_token": 8e-06}


def deployment(name: str, **params: Any) -> Json:
    import litellm
    from litellm.types.router import Deployment, LiteLLM_Params, ModelInfo

    made = Deployment(model_name=name, litellm_params=LiteLLM_Params(**params), model_info=ModelInfo(db_model=True))
    shown = made.model_dump(mode="json", exclude_none=True)
    shown["model_info"] = {**litellm.get_model_info("gpt-4o"), **shown["model_info"]}
    for secret in ("api_key", "vertex_credentials"):  # as LiteLLM's /model/info does
        shown["litellm_params"].pop(secret, None)
    return dict(shown)


def make_proxy(node: Node) -> LiteLlmProxy:
    from litellm.proxy import _types as models

    began = datetime.now(UTC) - timedelta(days=100)
    keys = [
        models.UserAPIKeyAuth(
            token=token_of(f"sk-key-{i}"),
            key_alias=f"key-{i}",
            team_id=f"team-{i % 10}",
            max_budget=5,
            spend=4.9 if i == 0 else 1,
            metadata={"cost_center": f"c{i % 7}"},
            created_at=began + timedelta(minutes=i),
        )
        for i in range(KEYS)
    ]
    listed = models.KeyListResponseObject(keys=keys, total_count=KEYS, current_page=1, total_pages=1)
    teams = [
        models.TeamListResponseObject(
            team_id=f"team-{i}", team_alias=f"Team{i}", max_budget=9000 + i, spend=500, team_memberships=[], keys=[]
        )
        for i in range(10)
    ]
    base = f"http://{node.host}:9400/v1"
    return LiteLlmProxy(
        deployments=[
            deployment("chat", model="openai/demo", api_base=base, api_key="sk-provider-secret", **PRICE),
            deployment("large", model="sagemaker/mistral-large"),
        ],
        teams=[team.model_dump(mode="json") for team in teams],
        keys=[key.model_dump(mode="json") for key in listed["keys"]],
    )


def run_import(node: Node, proxy: LiteLlmProxy, *flags: str, **variables: str) -> subprocess.CompletedProcess[str]:
    command = [f"{BIN}/aurora-ctl", "--addr", f"unix://{node.socket}", "import", "litellm", "--from", proxy.url, *flags]
    environment = {**os.environ, "LITELLM_MASTER_KEY": MASTER_KEY, **variables}
    began = time.monotonic()
    done = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=900)
    assert done.returncode == 0, done.stderr[-3000:]
    print(f"import {' '.join(flags)}: {time.monotonic() - began:.1f} s", flush=True)
    return done


def move(node: Node, proxy: LiteLlmProxy) -> None:
    report = run_import(node, proxy).stderr
    print(report)
    assert "Read 1000 of 5000 keys" in report and "Read 5000 of 5000 keys" in report
    assert "model_list[large]" in report and "sk-provider-secret" not in report
    variable = report.split("does not reveal: set ")[1].split()[0]

    run_import(node, proxy, "--apply", **{variable: "demo"})
    again = run_import(node, proxy, "--apply", "-o", "json", **{variable: "demo"})
    assert {document["result"] for document in json.loads(again.stdout)["applied"]} == {"unchanged"}
    assert len(json.loads(node.ctl("keys", "list").stdout)["auth_keys"]) == KEYS
    until(lambda: node.models(f"sk-key-{KEYS - 1}").status == 200, "the keys are accepted", 60)


def call_with_litellm(node: Node) -> None:
    from litellm.proxy.client import Client
    from litellm.proxy.client.exceptions import NotFoundError
    from litellm.proxy.client.users import UsersManagementClient
    from requests import HTTPError

    client = Client(base_url=node.url, api_key="sk-key-0")
    assert "chat" in [model["id"] for model in client.models.list()]
    info = client.models.get(model_name="chat")["model_info"]
    assert (info["max_input_tokens"], info["max_output_tokens"]) == (128_000, 16_384), info
    assert {name: info[name] for name in PRICE} == PRICE, info
    assert "chat" in [group["model_group"] for group in client.model_groups.info()]

    own = client.keys.info(token_of("sk-key-0"))["info"]
    assert (own["spend"], own["max_budget"], own["team_id"]) == (4.9, 5, "Team0"), own
    user = UsersManagementClient(node.url, "sk-key-0").get_user()
    assert [(team["team_id"], team["max_budget"], team["spend"]) for team in user["teams"]] == [("Team0", 9000, 500)]
    try:
        client.keys.info(token_of("sk-key-1"))
    except (HTTPError, NotFoundError) as error:
        assert "404" in str(error)
    else:
        raise AssertionError("a key has read one of another team")
    print(f"litellm.proxy.client: {info}")


def call_with_pi(node: Node) -> None:
    command = ["node", "--import", "tsx", "list_models.mjs", node.url]
    environment = {**os.environ, "API_KEY": "sk-key-0"}
    found = json.loads(subprocess.check_output(command, cwd=BUILD / "litellm_tools", env=environment))
    [chat] = [model for model in found["models"] if model["id"] == "chat"]
    assert (found["source"], chat["contextWindow"], chat["maxTokens"]) == ("model_info", 128_000, 16_384), chat
    assert (chat["cost"]["input"], chat["cost"]["output"]) == (2, 8), chat
    print(f"pi-provider-litellm: {chat}")


def main() -> int:
    if os.environ.get("AURORA_IN_NAMESPACE") != "1":
        install_npm("litellm_tools")
        environment = {name: os.environ[name] for name in ("PATH", "PYTHONPATH")}
        environment |= {"AURORA_BIN": BIN, "AURORA_IN_NAMESPACE": "1", "LITELLM_LOCAL_MODEL_COST_MAP": "True"}
        inside = ["sh", "-c", 'ip link set lo up && exec "$@"', "sh", sys.executable, "-BP", *sys.argv]
        return subprocess.run(["unshare", "-Urn", *inside], env=environment).returncode

    node = Node(host="127.0.0.1")
    try:
        with serving(make_proxy(node.start())) as proxy:
            move(node, proxy)
        call_with_litellm(node)
        call_with_pi(node)
    finally:
        node.stop()
    return 0


if __name__ == "__main__":
    sys.exit(main())

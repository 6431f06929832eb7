"""Compares the mock of a LiteLLM proxy with a real one that has no database, and imports from both.

    tests/e2e/script --venv litellm-proxy litellm_proxy_check.py

Everything runs in a network namespace that has only loopback.
"""

from __future__ import annotations

import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

from support.litellm_proxy import MASTER_KEY, Json, LiteLlmProxy, serving
from support.node import BIN, request, until

REAL = ("127.0.0.1", 4000)
MODELS = {
    "openai/*": {"model": "openai/*"},
    "claude-*": {"model": "anthropic/claude-*"},
    "team/*": {"model": "groq/*"},
    "hosted_vllm/*": {"model": "hosted_vllm/*", "api_base": "http://127.0.0.1:9/v1"},
    "deepseek/own": {"model": "deepseek/own"},
    "local": {"model": "openai/own", "api_base": "http://127.0.0.1:9/v1", "additional_drop_params": ["user"]},
}
DEPLOYMENTS: list[Json] = [{"model_name": name, "litellm_params": params} for name, params in MODELS.items()]
ROUTES = ["/credentials", "/router/settings", "/config/cost_discount_config", "/team/list", "/key/list", "/nothing"]


def get_real(path: str, key: str = MASTER_KEY) -> tuple[int, Any]:
    response = request(REAL, "GET", path, headers={"authorization": f"Bearer {key}"}, timeout=120)
    return response.status, response.json()


def is_up() -> bool:
    try:
        return get_real("/health/liveliness")[0] == 200
    except OSError:
        return False


def rows_by_deployment(response: tuple[int, Any]) -> dict[str, set[tuple[str, str]]]:
    rows: dict[str, set[tuple[str, str]]] = {}
    for row in response[1]["data"]:
        rows.setdefault(row["model_info"]["id"], set()).add((row["model_name"], row["litellm_params"]["model"]))
    return rows


def compare(mock: LiteLlmProxy) -> None:
    def get_mock(path: str, key: str = MASTER_KEY) -> tuple[int, Any]:
        return mock.respond(path, f"Bearer {key}")

    real, mocked = rows_by_deployment(get_real("/model/info")), rows_by_deployment(get_mock("/model/info"))
    assert list(real.values()) == list(mocked.values())
    print(f"/model/info: {len(DEPLOYMENTS)} deployments have {[len(rows) for rows in real.values()]} rows")
    for real_id, mock_id, (name, params) in zip(real, mocked, MODELS.items(), strict=True):
        for get, own_id in ((get_real, real_id), (get_mock, mock_id)):
            written = rows_by_deployment(get(f"/model/info?litellm_model_id={own_id}"))
            assert written == {own_id: {(name, params["model"])}}, written

    listed = [{model["id"] for model in get("/v1/models")[1]["data"]} for get in (get_real, get_mock)]
    assert listed[0] == listed[1], listed[0] ^ listed[1]
    for path in [*ROUTES, "/model/info?litellm_model_id=none"]:
        assert get_real(path)[0] == get_mock(path)[0], path
    assert get_real("/model/info", "sk-wrong")[0] == get_mock("/model/info", "sk-wrong")[0]


def documents_from(url: str) -> dict[tuple[str, str], Any]:
    command = [f"{BIN}/aurora-ctl", "--addr", "unix:///nonexistent", "-o", "json", "import", "litellm", "--from", url]
    done = subprocess.run(command, env={"LITELLM_MASTER_KEY": MASTER_KEY}, capture_output=True, text=True, timeout=300)
    assert done.returncode == 0, done.stderr
    return {(document["kind"], document["name"]): document["spec"] for document in json.loads(done.stdout)}


def check() -> None:
    import litellm

    known = {
        provider: [model.removeprefix(f"{provider}/") for model in litellm.models_by_provider[provider]]
        for provider in ("openai", "anthropic", "groq")
    }
    with serving(LiteLlmProxy(DEPLOYMENTS, known_models=known, has_database=False)) as mock:
        compare(mock)
        documents = documents_from(f"http://{REAL[0]}:{REAL[1]}")
        assert documents == documents_from(mock.url), documents
    print(f"the import has {sorted(documents)}")
    assert {name for kind, name in documents if kind != "Provider"} == {"claude-*", "team/*", "local"}
    assert documents["Provider", "openai"]["listed_models"] == ["openai/*"]
    assert documents["Alias", "local"]["targets"][0]["drop_fields"] == ["user"]


def main() -> int:
    if os.environ.get("AURORA_IN_NAMESPACE") != "1":
        environment = {name: os.environ[name] for name in ("PATH", "PYTHONPATH")}
        environment |= {"AURORA_BIN": BIN, "AURORA_IN_NAMESPACE": "1", "LITELLM_LOCAL_MODEL_COST_MAP": "True"}
        inside = ["sh", "-c", 'ip link set lo up && exec "$@"', "sh", sys.executable, "-BP", *sys.argv]
        return subprocess.run(["unshare", "-Urn", *inside], env=environment).returncode

    with tempfile.TemporaryDirectory() as folder:
        config = Path(folder, "config.yaml")
        config.write_text(json.dumps({"model_list": DEPLOYMENTS, "general_settings": {"master_key": MASTER_KEY}}))
        program = Path(sys.executable).with_name("litellm")
        command = [str(program), "--config", str(config), "--host", REAL[0], "--port", str(REAL[1])]
        with subprocess.Popen(command, cwd=folder, stdout=subprocess.DEVNULL) as proxy:
            try:
                until(is_up, "LiteLLM has started", 300)
                check()
            finally:
                proxy.kill()
    return 0


if __name__ == "__main__":
    sys.exit(main())

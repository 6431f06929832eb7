"""Aurora warns of models that retire, and helps to replace them. Source: docs/reference/retirements.md."""

import json
import subprocess
import time

import pytest
from observability.test_webhooks import SECRET, Receiver
from support.node import Node, until
from support.plans import apply, await_logged, csv_rows, document
from support.released import admin
from support.upstream import Mock
from usage.test_prices import TOOL

USAGE = {"prompt_tokens": 1000, "completion_tokens": 100}


def in_days(days):
    return time.strftime("%Y-%m-%d", time.gmtime(time.time() + days * 86400))


class Vendor(Mock):
    """`pages`: the responses to GET, by path. A prompt is the finish_reason; the model "shaky" fails on "fail"."""

    def __init__(self, pages):
        self.pages = pages
        super().__init__()

    def handle(self, connection, call):
        path = call.target
        if call.method == "GET":
            connection.answer(json.dumps(self.pages.get(path, {})), 200 if path in self.pages else 404)
        else:
            self.complete(connection, call.json())

    def complete(self, connection, body):
        reason = body["messages"][0]["content"]
        if reason == "fail" and body["model"].endswith("shaky"):
            connection.answer('{"error": {"message": "The server had an error"}}', 500)
            return
        end = {"index": 0, "finish_reason": reason if reason in ("length", "content_filter") else "stop"}
        text = {"role": "assistant", "content": 'It says "finish_reason": "length".'}
        if body.get("stream"):
            chunks = [{"choices": [{"index": 0, "delta": text}]}, {"choices": [end | {"delta": {}}], "usage": USAGE}]
            connection.sse(*map(json.dumps, chunks), "[DONE]")
            connection.send("0\r\n\r\n")
        else:
            connection.answer(json.dumps({"choices": [end | {"message": text}], "usage": USAGE}))

    def document(self, name, **spec):
        url = f"http://{self.host}:{self.port}/v1"
        return document(
            "Provider", name, type="openai", base_url=url, credentials=[{"id": "a", "api_key": "k"}], **spec
        )


def listing(*models):
    return {"/v1/models": {"object": "list", "data": list(models)}}


@pytest.fixture
def vendor():
    own = Vendor(
        listing(
            {"id": "old", "shutdown_date": in_days(5)},
            *({"id": name} for name in ("spare", "gone", "far", "idle", "shaky", "next", "last")),
        )
    )
    yield own
    own.stop()


def dated(model, days, successor=""):
    return {"id": model, "retires_at": f"{in_days(days)}T00:00:00Z", "successor": successor}


def retiring(node, *flags):
    return {one["id"]: one for one in json.loads(node.ctl("models", "retiring", *flags).stdout)["models"]}


def test_the_warning_names_an_unused_fallback_and_the_last_caller(node, vendor):
    receiver = Receiver()
    dates = [dated("old", 200, "next"), dated("spare", 20, "next"), dated("next", 40, "last"), dated("gone", -3)]
    apply(
        node,
        vendor.document("up"),
        document("Catalog", "up", models=[*dates, dated("far", 120), dated("idle", 10)]),
        document("Webhook", "ops", url=receiver.url, secret=SECRET, events=["model_retiring"]),
    )
    until(lambda: "up/old" in retiring(node, "--all"), "the provider's list is known")
    written = node.ctl("aliases", "set", "chat", "--models", "up/old,up/spare,up/far").stderr
    assert f"targets[1].model: up/spare retires on {in_days(20)}, in 20 days; its successor is last" in written
    assert "up/old retires" in written and "up/far" not in written

    key = node.create_key("crm", "--team", "sales", "--owner", "ann@example.com")[1]
    assert [node.chat(key, model).status for model in ("chat", "up/gone", "up/spare")] == [200] * 3
    await_logged(node, 3)
    models = retiring(node)
    assert [(name, one["days_left"], one["source"]) for name, one in models.items()] == [
        ("up/gone", -3, "catalog"),
        ("up/old", 5, "provider"),
        ("up/spare", 20, "catalog"),
    ]
    assert models["up/spare"]["uses"] == [{"kind": "Alias", "name": "chat", "role": "fallback", "unused": True}]
    assert not models["up/old"]["uses"][0]["unused"]
    assert "up/far" in retiring(node, "--days", "150") and "up/idle" in retiring(node, "--all")
    callers = csv_rows(node, "models", "retiring", "--callers")
    assert {(one["auth_key_name"], one["owner"], one["team"]) for one in callers} == {
        ("crm", "ann@example.com", "/sales")
    }

    [warning] = [text for text in admin(node, "GET", "node/status")["warnings"] if "up/spare" in text]
    assert "an unused fallback of the alias chat" in warning
    assert 'last caller was the key "crm" of ann@example.com in /sales' in warning
    assert node.ctl("status").returncode == 0

    def delivered():
        admin(node, "GET", "node/status")  # While the status is read, the node looks every 30 s.
        return sorted(event.data["message"].split()[1] for event in receiver.of("model_retiring"))

    until(lambda: delivered() == list(models), "each model is reported once", 90)
    receiver.server.shutdown()

    def without(model):
        [outage] = json.loads(node.ctl("rehearse", "--model", model).stdout)["outages"]
        return outage["failed"], outage["rerouted"]

    assert [without(model) for model in ("up/old", "gone", "up/far")] == [(0, 1), (1, 0), (0, 0)]
    assert "no provider lists" in node.ctl("rehearse", "--model", "up/odl", check=False).stderr


def test_an_alias_keeps_a_share_on_its_own_name_and_its_targets_are_compared(node, vendor):
    prices = {"input_per_mtok": 0, "output_per_mtok": 0}
    apply(
        node,
        vendor.document("up"),
        document("Alias", "up/last", targets=[{"model": "up/last"}, {"model": "up/shaky"}]),
        document("Pricing", "up/last@2020-01-01T00:00:00Z", per_request=0.5, **prices),
        document("Pricing", "up/shaky@2020-01-01T00:00:00Z", per_request=0.25, **prices),
    )
    key = node.create_key()[1]
    served = []

    def ask(text, stream):
        response = node.chat(key, "up/last", text, stream=stream, user=str(len(served)))
        assert response.status == 200
        served.append((response.headers["x-aurora-target"], text))
        return response.headers["x-aurora-target"]

    def compared():
        await_logged(node, len(served))
        return {row["target"]: row for row in json.loads(node.ctl("aliases", "compare", "up/last").stdout)["targets"]}

    for text in ("stop", "length", "content_filter"):
        for stream in (False, True):
            for target in ("up/last", "up/shaky"):
                until(lambda: ask(text, stream) == target, f"{target} gets its share")  # noqa: B023
    until(lambda: ask("fail", False) and compared()["up/shaky"]["failed_attempts"], "the candidate has failed")

    rows = compared()
    for target, price in (("up/last", 0.5), ("up/shaky", 0.25)):
        row, texts = rows[target], [text for by, text in served if by == target]
        assert (row["served"], row["attempts"] - row["failed_attempts"]) == (len(texts), len(texts))
        assert (row["truncated"], row["refused"]) == (texts.count("length"), texts.count("content_filter"))
        assert row["usd_per_request"] == pytest.approx(price) and row["first_token_ms"] > 0
    assert rows["up/last"]["failed_attempts"] == 0


def test_patterns_and_unlisted_models_are_reported_under_their_own_names(node, vendor):
    apply(
        node,
        vendor.document("up"),
        document("Catalog", "up", models=[dated("v-spare", 20)]),
        document("Alias", "m-*", targets=[{"model": "up/next"}, {"model": "up/v-*", "order": 1}]),
        document("Alias", "trial", targets=[{"model": "up/unlisted-shaky"}, {"model": "up/unlisted", "order": 1}]),
    )
    key = node.create_key()[1]
    assert [node.chat(key, "m-spare").status, node.chat(key, "trial", "fail").status] == [200, 200]
    await_logged(node, 2)
    assert retiring(node)["up/v-spare"]["uses"] == [
        {"kind": "Alias", "name": "m-*", "role": "fallback", "unused": True}
    ]

    def failures(alias):
        return {row["target"]: row["failed_attempts"] for row in csv_rows(node, "aliases", "compare", alias)}

    assert (failures("m-*"), failures("trial")) == ({"up/next": "0"}, {"up/unlisted-shaky": "1", "up/unlisted": "0"})


SERVERS = {
    "vllm": listing({"id": "m", "owned_by": "vllm", "max_model_len": 40960}),
    "llama": listing({"id": "m", "owned_by": "llamacpp", "meta": {"n_ctx_train": 131072}})
    | {"/props": {"default_generation_settings": {"n_ctx": 8192}}},
    "ollama": listing({"id": "m", "owned_by": "library"})
    | {"/api/ps": {"models": [{"model": "m", "context_length": 4096}]}},
    "tgi": listing({"id": "m", "owned_by": "m"}) | {"/info": {"max_total_tokens": 2048}},
}


def test_context_sizes_come_from_the_servers_that_report_them(request):
    servers = {name: Vendor(pages) for name, pages in SERVERS.items()}
    node = Node()
    for stoppable in (node, *servers.values()):
        request.addfinalizer(stoppable.stop)
    key = node.start().create_key()[1]
    apply(node, *(server.document(name, self_hosted=True, models=["m"]) for name, server in servers.items()))

    def sizes():
        models = node.models(key).json()["data"]
        return {one["owned_by"]: one.get("context_window") for one in models if one["owned_by"] in SERVERS}

    until(lambda: sizes() == {"vllm": 40960, "llama": 8192, "ollama": 4096, "tgi": 2048}, sizes)


def test_the_refresh_of_the_catalog_fails_when_a_model_of_the_manual_is_about_to_retire(tmp_path):
    def refresh(days):
        entry = {"litellm_provider": "openai", "mode": "chat", "input_cost_per_token": 1e-6}
        dates = {"deprecation_date": in_days(days), "successor_model": "openai/later"}
        (tmp_path / "list").write_text(json.dumps({"gpt-6-sol": entry | dates}))
        return subprocess.run(
            [TOOL, "--from", tmp_path / "list", "--out", tmp_path / "out"], capture_output=True, text=True
        )

    assert refresh(120).returncode == 0
    [model] = json.loads((tmp_path / "out").read_text())["spec"]["models"]
    assert (model["retires_at"], model["successor"]) == (f"{in_days(120)}T00:00:00Z", "later")
    done = refresh(60)
    assert done.returncode == 1
    assert all(f"{name}: openai/gpt-6-sol retires" in done.stderr for name in ("README.md", "starter_file.cc"))

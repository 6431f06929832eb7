"""aurora-ctl catalog import with the public price list."""

import json

import pytest
from support.node import Node
from support.upstream import Mock

LIST = {
    "sample_spec": {"litellm_provider": "one of many", "max_input_tokens": "a number", "padding": "x" * (5 << 20)},
    "gpt-4o": {"litellm_provider": "openai", "input_cost_per_token": 7e-06, "output_cost_per_token": 1e-05},
    "groq/brand-new": {"litellm_provider": "groq", "input_cost_per_token": 1e-07, "cache_read_input_token_cost": 0},
}


@pytest.fixture(scope="module")
def node():
    own = Node().start()
    yield own
    own.stop()


@pytest.fixture(scope="module")
def site():
    def serve(connection, call):
        pages = {"/latest": ("", 302, "location: v2/list.json\r\n"), "/v2/list.json": (json.dumps(LIST),)}
        pages |= {"/loop": ("", 302, "location: /loop\r\n"), "/cut": (json.dumps(LIST)[:99],)}
        connection.answer(*pages.get(call.target, ("", 404)))

    server = Mock(serve, keep_alive=False)
    yield server.url
    server.stop()


def prices(node, model):
    match = json.loads(node.ctl("catalog", "show", model).stdout)["matches"][0]
    return [price["input_per_mtok"] for price in match["model"]["prices"]]


def test_an_import_shows_its_changes_and_keeps_past_prices_and_other_models(node, site, tmp_path):
    (file := tmp_path / "list.json").write_text(json.dumps(LIST), "utf-16")
    changes = json.loads(node.ctl("catalog", "import", str(file), "--dry-run").stdout)["changes"]
    assert {"service": "openai", "model": "gpt-4o", "field": "input_per_mtok", "before": 2.5, "after": 7} in changes
    assert prices(node, "openai/gpt-4o") == [2.5]
    done = node.ctl("catalog", "import", f"{site}/latest")
    assert [row["name"] for row in json.loads(done.stdout)["applied"]] == [
        "groq",
        "openai",
    ] and "new model" in done.stderr
    assert [prices(node, m) for m in ("openai/gpt-4o", "openai/gpt-4o-mini", "brand-new")] == [[2.5, 7], [0.15], [0.1]]
    assert json.loads(node.ctl("catalog", "import", str(file)).stdout) == {"changes": []}


@pytest.mark.parametrize(("path", "said"), [("gone?key=hidden", "404"), ("loop", "302"), ("cut", "incomplete")])
def test_a_failed_download_is_named(node, site, path, said):
    done = node.ctl("catalog", "import", f"{site}/{path}", check=False)
    assert done.returncode != 0 and said in done.stderr and "hidden" not in done.stderr


def test_an_import_names_new_fields_and_implausible_prices_and_dates_scheduled_ones(node, tmp_path):
    steps = [{"effective_at": "2099-01-01T08:00:00Z", "input_cost_per_token": 2e-06}]
    listed = {
        "embed-english-v3.0": {"litellm_provider": "cohere", "mode": "embedding", "input_cost_per_token": 1e-04},
        "command-a-03-2025": {"litellm_provider": "cohere_chat", "input_cost_per_token": 2.5e-04, "cost_per_smell": 1},
        "later": {"litellm_provider": "cohere_chat", "input_cost_per_token": 1e-06, "scheduled_pricing": steps},
    }
    (file := tmp_path / "list.json").write_text(json.dumps(listed))
    said = node.ctl("catalog", "import", str(file)).stderr
    assert "cost_per_smell: this price is unknown" in said
    assert "cohere/embed-english-v3.0: input_per_mtok 100 is implausible and not applied" in said
    assert "cohere/command-a-03-2025: input_per_mtok changes from 2.5 to 250, which is implausible" in said
    assert [prices(node, f"cohere/{model}") for model in ("embed-english-v3.0", "later")] == [[0.1], [1, 2]]
    assert json.loads(node.ctl("catalog", "import", str(file)).stdout) == {"changes": []}

"""One file starts a gateway: its forms, `aurora init`, and what restarts, edits and further nodes do with it."""

from __future__ import annotations

import json
import re
import subprocess
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml
from support.healing import SplitNode, split
from support.manual import ROOT, blocks
from support.node import BIN, Node, request, until
from support.upstream import Call, Connection, Mock

from operations import test_run
from operations.test_run import Gateway

home, run = test_run.home, test_run.run
Run = Callable[..., Gateway]
GUIDE = (Path(__file__).parent / "data/documents.yaml").read_text()  # the manual's example as a list of documents
KEYS = {"OPENAI_API_KEY": "sk-of-openai-0123456789", "ANTHROPIC_API_KEY": "sk-of-anthropic-0123456789"}
STATE = ".local/state/aurora"


def aurora(folder: Path | str, *words: str, **variables: str) -> subprocess.CompletedProcess[str]:
    environment = {"HOME": str(folder), **variables}
    command = [f"{BIN}/aurora", *words]
    return subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True, timeout=60)


def await_ready(gateway: Gateway) -> None:
    def is_ready() -> bool:
        assert gateway.process.poll() is None, gateway.errors.read_text()
        try:
            return bool(request((gateway.host, 8080), "GET", "/readyz").status == 200)
        except OSError:
            return False

    until(is_ready, gateway.errors.read_text, 60)


def guide_with(openai: str, anthropic: str) -> str:
    text = GUIDE.replace("type: openai,", f'type: openai, base_url: "{openai}",')
    return str(text.replace("type: anthropic,", f'type: anthropic, base_url: "{anthropic}",'))


def test_the_file_of_the_guide_serves_with_one_command(run: Run, home: str) -> None:
    def provide(connection: Connection, call: Call) -> None:
        """OpenAI is down, and one response of Anthropic costs more than the budget."""
        sent = f"{call.head} {call.body}"
        if "messages" not in sent:
            connection.answer(b'{"data": [{"id": "gpt-6-sol"}, {"id": "claude-sonnet-5-5"}]}')
            return
        message = {"id": "m", "type": "message", "role": "assistant", "stop_reason": "end_turn"}
        usage = {"input_tokens": 9, "output_tokens": 40_000_000}
        body = json.dumps(message | {"content": [{"type": "text", "text": "from Claude"}], "usage": usage})
        connection.answer(*((body.encode(), 200) if "/v1/messages" in sent else (b"{}", 503)))

    provider = Mock(provide)
    try:
        text = guide_with(*[f"http://127.0.0.1:{provider.port}"] * 2)
        assert len(text.splitlines()) <= 25
        Path(home, "aurora.yaml").write_text(text)
        gateway = run("--config", "aurora.yaml", **KEYS)
        await_ready(gateway)
        key = Path(home, STATE, "keys/app.key")

        def chat() -> Any:
            body = {"model": "chat", "messages": [{"role": "user", "content": "Write to ada.l@fastmail.com"}]}
            headers = {"authorization": f"Bearer {key.read_text()}"}
            return request((gateway.host, 8080), "POST", "/v1/chat/completions", body, headers)

        assert b"from Claude" in chat().body
        seen = [f"{call.head} {call.body}" for call in provider.calls if b"messages" in call.body]
        assert KEYS["OPENAI_API_KEY"] in seen[0] and KEYS["ANTHROPIC_API_KEY"] in seen[-1]
        assert all("Write to" in sent and "fastmail" not in sent for sent in seen)
        until(lambda: b"budget" in chat().body, "the budget is used up")
        assert key.stat().st_mode & 0o777 == 0o600 and not Path(home, STATE, "api_key").exists()
        assert gateway.process.stdout is not None
        assert any(str(key) in line for line in gateway.process.stdout)
    finally:
        provider.stop()


SAMPLE = (
    "cluster:\n  enabled: false\n  node_id: a\n  seed_nodes: [a:7946, b:7946]\n  bind_port: 7000\n"
    + guide_with("http://127.0.0.1:1", "http://127.0.0.1:1").replace("server:\n", "server:\n  drain_grace: 3s\n")
    + "  - {kind: AuthKey, name: old, spec: {enabled: false}}\n"
)
FORMS = {
    "crlf": SAMPLE.replace("\n", "\r\n").encode(),
    "bom": SAMPLE.encode("utf-8-sig"),
    "utf-16": SAMPLE.encode("utf-16"),
    "tabs": re.sub(r"(?m)^(  )+", lambda m: "\t" * (len(m[0]) // 2), SAMPLE).encode(),
    "no-break spaces": SAMPLE.replace(" ", "\u00a0").encode(),
    "markers": f"---\n{SAMPLE}---\n# the end\n".encode(),
    "no": SAMPLE.replace("false", "no").encode(),
    "quotes": re.sub(r"(7000|3s|500|false)", r'"\1"', SAMPLE).encode(),
    "commas": SAMPLE.replace("[a:7946, b:7946]", "a:7946, b:7946").encode(),
    "sorted blocks": yaml.safe_dump(yaml.safe_load(SAMPLE)).encode(),
    "json": json.dumps(yaml.safe_load(SAMPLE), indent=2).encode(),
}


def test_the_file_gives_the_same_result_as_people_save_it(run: Run, home: str) -> None:
    def settings(name: str) -> str:
        printed = aurora(home, "dataplane", "--config", name, "--print-config", **KEYS)
        assert printed.returncode == 0, printed.stderr
        return re.sub("  # .*", "", printed.stdout)

    Path(home, "aurora.yaml").write_bytes(FORMS["utf-16"])
    await_ready(run("--config", "aurora.yaml", **KEYS))
    expected = settings("aurora.yaml")
    assert '"a:7946,b:7946"' in expected
    for form, saved in FORMS.items():
        Path(home, "saved.yml").write_bytes(saved)
        assert settings("saved.yml") == expected, form
        diff = aurora(home, "ctl", "diff", "-f", "saved.yml", **KEYS)
        assert diff.returncode == 0, form + diff.stdout + diff.stderr


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("log:\n  level: warn\n  level: info\n", "line 3: .*given twice"),
        ("log: {level: warn}\nlog.level: info\n", "line 2: .*given twice"),
        ("log:\n  level: warn\n\tformat: text\n", "line 3 begins with a tab"),
        ("log: {level: warn}\n---\ncache: {ttl: 5s}\n", "line 3: a second YAML document"),
        ("log: {level: warn}\n---\nkind: Alias\n", "line 3: .*below `policy:`"),
        ("server:\n  listen: 8080\n", "want host:port.*f:2"),
        ("server:\n  drain_grace: 5\n", "want a duration.*f:2"),
        ("server:\n  listn: :1\n", "did you mean server.listen.*f:2"),
        ("server:\n  listen:\n", "an empty value.*f:2"),
        ("admin:\n  master_key: env:KEY\n", "master_key_file.*f:2"),
        ("admin:\n  master_key: env.KEY\n", "master_key_file.*f:2"),
        ("admin:\n  master_key: !env KEY\n", "line 2: YAML tags"),
        ("policy = []\nadmin.master_key = 'env:KEY'\n", "master_key_file.*f:2"),
        ("policy:\n- {api_key:sk-1}\n", "line 2: want a space after the colon$"),
        ('policy:\n- kind: AuthKey\n  name: "a\n- kind: Alias\n', "line 3: .*not closed"),
        ("[aliases.chat]\nmodel = 'a'\n", "kind: Alias.*apply.*f:2"),
        ("model_list:\n- model_name: a\n", "aurora init --from f"),
        ("policy:\n  kind: Alias\n", "line 1: policy: want a list"),
        (GUIDE.replace("order:", "oder:"), "line 17: Alias chat: .*oder"),
        (GUIDE.replace("env:ANTHROPIC", "env:OTHER"), "line 11: .*OTHER_API_KEY.* is not set"),
        (GUIDE + GUIDE.splitlines()[-1], "line 21: .*described twice"),
        ("[[policy]]\nkind = 'Budget'\nname = 'path:/a@day'\nspec.limit_usd = -1\n", "line 4: .*limit_usd"),
    ],
    ids=lambda text: text[:24],
)
def test_an_error_names_its_line_without_a_node(tmp_path: Path, text: str, message: str) -> None:
    (tmp_path / "f").write_text(text)
    checked = aurora(tmp_path, "ctl", "config", "validate", "-f", "f", **KEYS)
    assert checked.returncode == 1 and re.search(message, checked.stderr), checked.stderr


def test_the_examples_are_valid(tmp_path: Path) -> None:
    (tmp_path / "f").write_text(GUIDE)
    assert aurora(tmp_path, "ctl", "config", "validate", "-f", "f", **KEYS).stderr == ""
    (tmp_path / "openai.key").write_text("sk-1")
    page = ROOT / "docs/reference/one-file.md"
    toml = '[[policy]]\nkind = "Provider"\nname = "openai"\n'
    toml += 'spec = { type = "openai", credentials = [{ api_key = "file:openai.key" }] }\n'
    local = blocks(ROOT / "docs/guides/local-models.md", "yaml")[0]
    for text in (*blocks(page, "yaml"), toml, local, *blocks(ROOT / "README.md", "yaml")):
        (tmp_path / "f").write_text(text)
        checked = aurora(tmp_path, "ctl", "config", "validate", "-f", "f", **KEYS)
        assert checked.returncode == 0, checked.stderr


def test_init_writes_a_file_that_serves_with_the_first_key(run: Run, home: str, shared: Node) -> None:
    variables = {"OPENAI_API_KEY": "sk-secret", "OPENAI_BASE_URL": f"http://{shared.host}:9400/v1"}
    assert aurora(home, "init", **variables).returncode == 0
    text = Path(home, "aurora.yaml").read_text()
    assert "env:OPENAI_API_KEY" in text and "sk-secret" not in text
    assert "--force" in aurora(home, "init").stderr and Path(home, "aurora.yaml").read_text() == text

    Path(home, "all.yaml").write_text(re.sub("(?m)^    # ", "    ", text))
    assert aurora(home, "ctl", "config", "validate", "-f", "all.yaml", **variables).returncode == 0
    gateway = run("--config", "aurora.yaml", **variables)
    await_ready(gateway)
    assert test_run.answers(f"http://{gateway.host}:8080/v1", Path(home, STATE, "api_key").read_text())
    assert gateway.ctl("providers", "get", "openai")["source"] == "stored"


def test_init_converts_litellm_without_its_secrets(tmp_path: Path) -> None:
    deployment = "{model_name: chat, litellm_params: {model: openai/gpt-4o, api_key: sk-secret}}"
    (tmp_path / "config.yaml").write_text(f"model_list:\n- {deployment}\n")
    (tmp_path / "aurora.yaml").touch()
    notes = aurora(tmp_path, "init", "--from", "config.yaml", "--force").stderr
    text = (tmp_path / "aurora.yaml").read_text()
    assert "kind: Alias" in text and "sk-secret" not in text + notes
    variables = dict.fromkeys(re.findall(r"IMPORTED_\w+", notes), "sk-secret")
    assert aurora(tmp_path, "ctl", "config", "validate", "-f", "aurora.yaml", **variables).returncode == 0


def document(kind: str, name: str, spec: str = "") -> str:
    return f'[[policy]]\nkind = "{kind}"\nname = "{name}"\nspec = {{{spec}}}\n'


def alias(name: str) -> str:
    return document("Alias", name, 'targets = [{model = "demo/demo"}]')


def aliases(node: Node) -> set[str]:
    return {row["name"] for row in json.loads(node.ctl("aliases", "list").stdout)["aliases"]}


def warnings(node: Node) -> str:
    return str(node.ctl("status", check=False).stdout)


def restart(node: SplitNode, toml: str | None = None) -> None:
    node.power_off()
    node.toml = node.toml if toml is None else toml
    node.power_on()
    node.wait_ready(60)


@pytest.fixture
def service() -> Iterator[SplitNode]:
    """The two processes alone, as systemd runs them."""
    made = SplitNode()
    yield made
    made.stop()


def test_a_restart_applies_an_edited_policy_and_keeps_other_edits(service: SplitNode) -> None:
    key = document("AuthKey", "app", "enabled = true")
    restart(service, alias("a") + alias("b") + key)
    secret = Path(service.state, "keys/app.key").read_text()
    service.ctl("aliases", "delete", "b", "--yes")
    service.ctl("aliases", "set", "own", "--targets", '[{"model": "demo/demo"}]')
    service.ctl("keys", "update", "app", "--enabled=false")

    restart(service, "[cache]\nttl = '9s'\n# a comment\n" + key + alias("b") + alias("a"))
    assert aliases(service) == {"a", "own"}
    until(lambda: "Alias b (not stored)" in warnings(service), "the difference", 40)

    restart(service, alias("c") + document("Alias", "wrong"))
    until(lambda: "is rejected" in warnings(service), "the rejection", 40)
    restart(service, "")
    assert aliases(service) == {"a", "own"}

    restart(service, alias("c") + key)
    assert aliases(service) == {"c", "own"} and not service.serves(secret)
    service.ctl("keys", "update", "app", "--enabled=true")
    until(lambda: service.serves(secret), "the key has kept its secret")


def test_an_edit_is_reported_until_it_is_applied_and_is_applied_once(service: SplitNode) -> None:
    restart(service, alias("a"))
    service.toml = alias("b")
    service.write_config()
    until(lambda: "was edited" in warnings(service), "the edit is noticed", 40)
    assert aliases(service) == {"a"}

    service.ctl("apply", "-f", f"{service.dir}/aurora.toml", "--yes")
    assert aliases(service) == {"b"}
    until(lambda: "was edited" not in warnings(service), "the warning ends", 40)
    service.ctl("undo")
    restart(service, "")
    service.toml = alias("b")
    restart(service)
    assert aliases(service) == {"a"}


def test_a_new_secret_is_stored_and_reverts_no_edit(service: SplitNode) -> None:
    spec = 'type = "openai", base_url = "http://127.0.0.1:1", credentials = [{api_key = "env:SECRET"}]'
    key = document("AuthKey", "app", 'value = "env:SECRET"')
    service.extra_env["SECRET"] = "a" * 32
    restart(service, document("Provider", "same", spec) + document("Provider", "edited", spec) + key + alias("a"))
    service.ctl("aliases", "delete", "a", "--yes")
    service.ctl("providers", "set", "edited", "--models", "mine")

    service.extra_env["SECRET"] = "b" * 32
    restart(service)
    assert all("bbbb" in service.ctl("providers", "get", name).stdout for name in ("same", "edited"))
    assert "mine" in service.ctl("providers", "get", "edited").stdout and not aliases(service)
    until(lambda: service.serves("b" * 32), "the key has its new secret")


def test_a_rejected_first_policy_stops_the_start(run: Run, home: str) -> None:
    with_first_key = run()
    await_ready(with_first_key)
    with_first_key.process.terminate()
    with_first_key.process.wait(60)

    Path(home, "aurora.yaml").write_text("policy:\n- {kind: Alias, name: a, spec: {}}\n")
    gateway = run("--config", "aurora.yaml")
    assert gateway.process.wait(60) == 2 and "line 2: Alias a" in gateway.errors.read_text()


@pytest.mark.parametrize("spec", ["{allowed_models: }", "{rate_limits: {requests_per_minute: 0}}"])
def test_a_node_whose_file_is_rejected_as_a_mistake_serves_its_stored_policy(run: Run, home: str, spec: str) -> None:
    policy = (
        "policy:\n- {kind: Alias, name: a, spec: {targets: [{model: b/c}]}}\n- {kind: AuthKey, name: app, spec: %s}\n"
    )
    Path(home, "aurora.yaml").write_text(policy % "{}")
    first = run("--config", "aurora.yaml")
    await_ready(first)
    first.process.terminate()
    first.process.wait(60)

    Path(home, "aurora.yaml").write_text(policy % spec)
    second = run("--config", "aurora.yaml")
    await_ready(second)
    until(lambda: "the stored one stays in effect" in second.errors.read_text(), "the node says so")
    assert "line 3: " in second.errors.read_text()


def test_an_old_copy_never_reverts_the_edits_of_a_cluster() -> None:
    with split(2) as cluster:
        creator, joiner = cluster.nodes
        creator.toml, joiner.toml = alias("created") + document("AuthKey", "app"), alias("old")
        cluster.use()
        restart(joiner)
        until(lambda: "Alias old (not stored)" in warnings(joiner), "the difference", 40)
        assert aliases(joiner) == {"created"}

        restart(joiner, alias("new"))
        until(lambda: aliases(creator) == {"created", "new"}, "a member's edit is applied, and nothing else")

        # The seed returns first, with an empty disk and its old file. Its second cluster must still yield.
        cluster.cut_power()
        cluster.bootstrap_again([creator])
        assert aliases(creator) == {"created"}
        joiner.power_on()
        cluster.await_healed()
        assert aliases(creator) == {"created", "new"} and not Path(creator.state, "keys").exists()

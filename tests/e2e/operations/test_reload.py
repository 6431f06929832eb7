"""Edits of the settings file: a start and `aurora reload` apply only what has changed in it."""

from __future__ import annotations

import json
import signal
import subprocess
import threading
import time
from pathlib import Path
from typing import Any

from support.healing import SplitNode, split
from support.node import Node, until
from support.released import admin

from operations import test_one_file
from operations.test_one_file import Run, alias, aliases, aurora, await_ready, document, restart

home, run, service = test_one_file.home, test_one_file.run, test_one_file.service
OLD, NEW = "sk-of-the-file-1111", "sk-rotated-2222"


def reload(node: Node, toml: str | None = None) -> subprocess.CompletedProcess[str]:
    """The shell has none of the node's secrets."""
    if toml is not None:
        node.toml = toml
        node.write_config()
    return aurora(node.dir, "reload", AURORA_STORAGE_RUNTIME_DIR=node.runtime)


def applied(node: Node, toml: str | None = None) -> str:
    result = reload(node, toml)
    assert result.returncode == 0, result.stderr
    return result.stdout


def policy(usd: int, more: str = "", url: str = "http://127.0.0.1:1") -> str:
    provider = f'type = "openai", base_url = "{url}", credentials = [{{api_key = "env:SECRET"}}]{more}'
    return document("Provider", "p", provider) + document("Team", "search", f"budget_usd = {usd}")


def rotate(node: Node) -> None:
    path = Path(node.dir, "new.key")
    path.write_text(NEW)
    node.ctl("providers", "set", "p", "--api-key-file", str(path), "--wait", "all")


def provider(node: Node) -> Any:
    return json.loads(node.ctl("providers", "get", "p").stdout)


def state(node: Node) -> tuple[str, float]:
    """The end of the provider's key, and the team's budget."""
    budgets = [budget["limit_usd"] for budget in admin(node, "GET", "budgets")["budgets"]]
    return provider(node)["credentials"][0]["redacted_value"][-4:], sum(budgets)


def test_a_rotation_survives_an_edit_a_reload_and_a_restart_on_three_nodes() -> None:
    with split(3, SECRET=OLD) as cluster:
        first, second, third = cluster.nodes
        for node in cluster.nodes:
            node.toml = policy(100)
        cluster.use()
        rotate(second)

        def await_state(usd: int) -> None:
            until(lambda: all(state(node) == ("2222", usd) for node in cluster.nodes), cluster.describe, 60)

        printed = applied(first, policy(200, ', models = ["a"]'))
        assert "Budget path:/search@month: changed" in printed and "Provider p (a secret)" in printed
        await_state(200)

        # The stale copy of one node reverts nothing, and its own edit prunes nothing that another file has added.
        applied(first, first.toml + alias("added"))
        until(lambda: aliases(second) == {"added"}, "the alias arrives", 60)
        applied(second, policy(100) + alias("own"))
        assert "Alias own: deleted" in applied(second, policy(100))
        assert state(second) == ("2222", 200) and aliases(second) == {"added"}

        restart(third, policy(300, ', models = ["b"]'))
        await_state(300)
        restart(first)
        assert state(first) == ("2222", 300) and provider(first)["models"] == ["b"]


def test_no_rewrite_of_the_credentials_brings_back_a_rotated_key(service: SplitNode) -> None:
    service.extra_env["SECRET"] = OLD
    restart(service, policy(1))
    rotate(service)
    renamed, moved = '{id = "main", api_key = "env:SECRET"}', '{api_key = "sk-other-3333"}, {api_key = "env:SECRET"}'
    for credentials in (renamed, moved):
        result = reload(service, policy(2).replace('{api_key = "env:SECRET"}', credentials))
        assert result.returncode == 1 and "put the current key into the file" in result.stderr
        assert state(service) == ("2222", 1)

    applied(service, policy(2).replace('{api_key = "env:SECRET"}', f'{{id = "main", api_key = "{NEW}"}}'))
    assert state(service) == ("2222", 2)


def test_a_stored_provider_moves_into_the_file_with_a_second_key(service: SplitNode) -> None:
    service.extra_env["SECRET"] = OLD
    restart(service, alias("a"))
    admin(service, "PUT", "providers/p", {"type": "openai", "credentials": [{"api_key": OLD}]})
    applied(service, policy(1).replace('"env:SECRET"}', f'"env:SECRET"}}, {{api_key = "{NEW}"}}'))
    assert [one["redacted_value"][-4:] for one in provider(service)["credentials"]] == ["1111", "2222"]


def test_a_late_copy_of_a_new_provider_keeps_its_rotated_key() -> None:
    with split(2, SECRET=OLD) as cluster:
        first, second = cluster.nodes
        first.toml = second.toml = alias("a")
        cluster.use()
        applied(first, alias("a") + policy(1))
        rotate(first)
        restart(second, alias("a") + policy(1) + alias("b"))
        until(lambda: aliases(first) == {"a", "b"}, "the other edit arrives", 60)
        assert state(first) == ("2222", 1)


def test_no_request_fails_during_100_reloads(service: SplitNode) -> None:
    def serving(round_: int) -> str:
        url = f"http://{service.host}:9400/v1"
        spec = f', models = ["demo"], timeouts = {{total_ms = {60_000 + round_}}}'
        chat = document("Alias", "chat", f'targets = [{{model = "p/demo", weight = {round_ + 1}}}]')
        return policy(1000 + round_, spec, url) + chat + document("AuthKey", "app", 'user_path = "/search"')

    service.extra_env["SECRET"] = OLD
    restart(service, serving(0))
    key = Path(service.state, "keys/app.key").read_text()
    until(lambda: service.chat(key, "chat").status == 200, "the alias serves")
    results: list[object] = []
    done = threading.Event()

    def send() -> None:
        while not done.is_set():
            try:
                results.append(service.chat(key, "chat").status)
            except OSError as error:
                results.append(error)

    client = threading.Thread(target=send)
    client.start()
    try:
        for round_ in range(1, 101):
            before = len(results)
            assert "Provider p: changed" in applied(service, serving(round_))
            until(lambda before=before: len(results) > before, "a request has ended", 30)
    finally:
        done.set()
        client.join()
    assert set(results) == {200} and state(service) == ("1111", 1100)


def test_a_bad_file_changes_nothing_and_settings_wait_for_a_restart(service: SplitNode) -> None:
    restart(service, "")
    assert "no policy" in applied(service)
    assert "Alias a: created" in applied(service, alias("a"))

    for bad, message in [
        (alias("b") + document("Alias", "wrong"), "Alias wrong"),
        (alias("b") + policy(1), '"SECRET" is not set'),
        ("[cache]\nttl = 'soon'\n" + alias("b"), "cache.ttl"),
        (alias("b") + "[[policy", "aurora.toml"),
    ]:
        result = reload(service, bad)
        assert result.returncode == 1 and message in result.stderr and "nothing was changed" in result.stderr
        assert aliases(service) == {"a"}

    printed = applied(service, "[cache]\nttl = '9s'\n" + alias("a") + document("AuthKey", "app"))
    assert "need a restart: cache.ttl\n" in printed and f"{service.state}/keys/app.key" in printed
    secret = Path(service.state, "keys/app.key").read_text()
    assert secret not in printed and service.serves(secret)
    assert "need a restart: cache.ttl\n" in applied(service)


def test_other_edits_of_every_form_of_entity_survive_an_edit_of_the_file(service: SplitNode) -> None:
    def file(text: str) -> str:
        server = f'url = "http://127.0.0.1:1/mcp", secret = "{OLD}", header = "x-{text}"'
        return "".join(
            [
                document("McpServer", "m", server),
                document("AuthKey", "app", f'description = "{text}"'),
                document("Workflow", "/", f'name = "w", description = "{text}"'),
                document("Pricing", "demo/demo", "input_per_mtok = 1, output_per_mtok = 0"),
                document("Team", "search", f'budget_usd = 5, description = "{text}"'),
                alias("a"),
            ]
        )

    def export() -> str:
        return str(service.ctl("export").stdout)

    restart(service, file("before"))
    started = int(time.time())
    until(lambda: int(time.time()) > started, "a price of the same second would replace the file's")
    service.ctl("keys", "update", "app", "--enabled=false")
    service.ctl("aliases", "delete", "a", "--yes")
    others = [
        ("McpServer", "m", {"url": "http://127.0.0.1:1/mcp", "secret": NEW, "header": "x-before"}),
        ("Workflow", "/", {"name": "renamed", "description": "before"}),
        ("Pricing", "demo/demo", {"input_per_mtok": 2, "output_per_mtok": 0}),
        ("Budget", "path:/search@month", {"limit_usd": 7}),
    ]
    admin(service, "POST", "apply", {"documents": [{"kind": k, "name": n, "spec": s} for k, n, s in others]})
    edited = export()
    assert edited.count("before") == 4 and "2222" in edited

    applied(service, file("after"))
    assert export() == edited.replace("before", "after")
    marked = {entity["kind"] for entity in admin(service, "GET", "settings-file")["entities"]}
    assert marked == {"McpServer", "AuthKey", "Workflow", "Pricing", "Team", "Budget"}
    assert OLD not in Path(service.state, "settings_policy").read_text()


def test_only_apply_brings_back_a_rotated_secret_and_warns_first(service: SplitNode) -> None:
    service.extra_env["SECRET"] = OLD
    restart(service, policy(1))
    assert "Provider p: changed" in applied(service, policy(1, url="http://127.0.0.1:2"))
    rotate(service)
    moved = reload(service, policy(2, url="http://127.0.0.1:3"))
    assert moved.returncode == 1 and "line" in moved.stderr and "is required again" in moved.stderr
    assert state(service) == ("2222", 1)

    def apply() -> subprocess.CompletedProcess[str]:
        address = f"unix://{service.runtime}/admin/control.sock"
        return aurora(service.dir, "ctl", "--addr", address, "apply", "-f", "aurora.toml", SECRET=OLD)

    warned = apply()
    assert warned.returncode == 0 and "replaces the secret of credentials[0] (…2222 by …1111)" in warned.stderr
    assert state(service) == ("1111", 2) and "replaces" not in apply().stderr


def test_a_rotation_survives_an_edit_after_a_record_without_fields(service: SplitNode) -> None:
    """Version 0.5.0 writes such a record."""
    service.extra_env["SECRET"] = OLD
    restart(service, policy(1) + alias("a"))
    service.power_off()
    record = Path(service.state, "settings_policy")
    record.write_text("".join(line for line in record.read_text().splitlines(keepends=True) if ":" not in line))
    restart(service, "")
    rotate(service)

    restart(service, policy(2))
    assert state(service) == ("2222", 2) and not aliases(service)


def test_reload_finds_the_gateway_of_the_user_and_sighup_names_it(run: Run, home: str) -> None:
    assert "no running node" in aurora(home, "reload").stderr
    file = Path(home, "aurora.yaml")
    file.write_text("log: {level: warn}\n")
    gateway = run("--config", "aurora.yaml")
    await_ready(gateway)

    file.write_text("policy:\n- {kind: Team, name: search, spec: {}}\n")
    assert "and not" in aurora(home, "reload", "--config", "errors").stderr
    printed = aurora(home, "reload", "--config", "aurora.yaml").stdout
    assert "Team /search: created" in printed and "need a restart: log.level" in printed

    gateway.process.send_signal(signal.SIGHUP)
    assert gateway.process.wait(60) == 0
    assert "SIGHUP stops the gateway; to apply an edited file, use `aurora reload`" in gateway.errors.read_text()


def test_neither_a_reload_nor_a_start_applies_a_truncated_file_until_it_is_confirmed(service: SplitNode) -> None:
    def enabled_keys() -> int:
        return sum(key["enabled"] for key in admin(service, "GET", "auth-keys")["auth_keys"])

    three_aliases = alias("a") + alias("b") + alias("c")
    service.toml = three_aliases + document("AuthKey", "one") + document("AuthKey", "two")
    service.start()
    for truncated, cause in ((three_aliases, "including all keys"), (alias("a"), "lacks 4 of its 5 entities")):
        rejected = reload(service, truncated)
        assert rejected.returncode == 1 and cause in rejected.stderr
    restart(service)
    assert (enabled_keys(), len(aliases(service))) == (2, 3)

    service.ctl(*rejected.stderr.split("`aurora-ctl ")[1].split("`")[0].split(), "--yes")
    assert (enabled_keys(), len(aliases(service))) == (0, 1)
    applied(service)

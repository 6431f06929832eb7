"""Changes that must not break or overwrite something unnoticed: dependents of a delete, and conditional writes."""

from __future__ import annotations

import json
import os
import pty
import subprocess
from concurrent.futures import ThreadPoolExecutor

import pytest
from support.node import BIN, until

from policy.test_files import ctl, warnings

PROVIDER = {"type": "openai", "base_url": "http://127.0.0.1:9/v1", "models": ["m"]}


def rest(node, method, path, body=None, **conditions):
    headers = {name.replace("_", "-"): value for name, value in conditions.items()}
    return node.request(
        node.rest, method, f"/admin/api/v1/{path}", body, {"authorization": f"Bearer {node.token}", **headers}
    )


def used_provider(node, name):
    assert rest(node, "PUT", f"providers/{name}", PROVIDER).status in (200, 201)
    assert rest(node, "PUT", f"aliases/of-{name}", {"targets": [{"model": f"{name}/m"}]}).status in (200, 201)
    return f"Provider {name} is used by Alias of-{name} (targets.model)"


def test_a_script_deletes_a_provider_in_use_and_gets_a_warning(shared):
    warning = used_provider(shared, "script")
    done = ctl(shared, "providers", "delete", "script")
    assert (done.returncode, done.stderr) == (0, f"aurora-ctl: warning: {warning}\n")
    warning = used_provider(shared, "rest")
    listed = rest(shared, "GET", "dependents?kind=Provider&name=rest").json()
    assert listed == {"dependents": [{"kind": "Alias", "name": "of-rest", "field": "targets.model"}]}
    assert rest(shared, "DELETE", "providers/rest").json()["warnings"] == [warning]
    assert "warnings" not in rest(shared, "DELETE", "aliases/of-rest").json()
    assert rest(shared, "GET", "dependents?kind=Provider").status == 400


@pytest.mark.parametrize(
    ("typed", "flags", "deleted"), [("\n", [], False), ("y\n", [], True), ("n\n", ["--yes"], True)]
)
def test_a_person_at_a_terminal_is_asked_first(shared, typed, flags, deleted):
    used_provider(shared, "asked")
    ours, theirs = pty.openpty()
    try:
        os.write(ours, typed.encode())
        command = [f"{BIN}/aurora-ctl", "--addr", f"unix://{shared.socket}", "providers", "delete", "asked", *flags]
        done = subprocess.run(command, stdin=theirs, stderr=theirs, stdout=subprocess.DEVNULL, timeout=30)
    finally:
        os.close(ours)
        os.close(theirs)
    assert done.returncode == (0 if deleted else 1)
    assert rest(shared, "GET", "providers/asked").status == (404 if deleted else 200)


@pytest.mark.parametrize(
    ("path", "first", "change"),
    [
        ("providers/tagged", {**PROVIDER, "credentials": [{"api_key": "sk-1"}]}, {"enabled": False}),
        ("aliases/tagged", {"targets": [{"model": "demo/demo"}]}, {"strategy": "cost"}),
        ("models/demo/tagged", {}, {"display_name": "Tagged"}),
        ("model-overrides/demo/tagged", {"enabled": True}, {"enabled": False}),
        ("budgets/path:/tagged@day", {"limit_usd": 1}, {"limit_usd": 2}),
        ("workflows/%2F%23%2Ftagged", {}, {"description": "second"}),
    ],
)
def test_a_write_with_an_outdated_tag_changes_nothing(shared, path, first, change):
    assert rest(shared, "PUT", path, first, if_match="*").status == 412
    old = rest(shared, "PUT", path, first, if_none_match="*").headers["etag"]
    assert rest(shared, "PUT", path, first, if_none_match="*").status == 412
    assert rest(shared, "GET", path).headers["etag"] == old
    new = rest(shared, "PUT", path, first | change, if_match=f'"other", W/{old}').headers["etag"]
    lost = rest(shared, "PUT", path, first, if_match=old)
    assert (lost.status, lost.json()["error"]["code"]) == (412, "precondition_failed")
    assert rest(shared, "DELETE", path, if_match=old).status == 412
    assert rest(shared, "GET", path).headers["etag"] == new != old
    assert rest(shared, "DELETE", path, if_match=new).status == 200


def test_disabling_a_key_changes_its_tag_and_other_calls_reject_a_condition(shared):
    made = rest(shared, "POST", "auth-keys", {"name": "tagged"})
    path, tag = f"auth-keys/{made.json()['id']}", made.headers["etag"]
    assert rest(shared, "PATCH", path, {"enabled": False}, if_match=tag).status == 200
    assert rest(shared, "PATCH", path, {"enabled": True}, if_match=tag).status == 412
    assert (
        rest(shared, "POST", "apply", {"documents": []}, if_match=tag).json()["error"]["message"].startswith("If-Match")
    )


def test_only_one_of_several_writes_with_the_same_tag_succeeds(shared):
    tag = rest(shared, "PUT", "rate-limits/path:/raced", {"requests_per_minute": 100}).headers["etag"]

    def write(number):
        return rest(shared, "PUT", "rate-limits/path:/raced", {"requests_per_minute": number}, if_match=tag).status

    with ThreadPoolExecutor(8) as pool:
        assert sorted(pool.map(write, range(1, 9))) == [200] + [412] * 7


def test_the_budget_of_a_revoked_key_leaves_no_warning(shared):
    key, _ = shared.create_key("leaked", "--budget", "5")
    shared.ctl("keys", "revoke", "leaked")
    assert rest(shared, "PUT", "budgets/key:typo@day", {"limit_usd": 1}).status == 201
    shown = until(lambda: "key:typo" in (text := " ".join(warnings(shared))) and text, "the later budget has a warning")
    assert key not in shown


def test_a_file_is_read_from_a_pipe_that_is_still_empty(shared):
    reader, writer = os.pipe()
    command = [f"{BIN}/aurora-ctl", "--addr", f"unix://{shared.socket}", "apply", "-f", f"/dev/fd/{reader}"]
    with subprocess.Popen(command, pass_fds=[reader], stdout=subprocess.DEVNULL) as child:
        with open(writer, "w") as pipe:

            def has_opened_it():
                try:
                    links = [os.readlink(entry) for entry in os.scandir(f"/proc/{child.pid}/fd")]
                except OSError:
                    return False
                return links.count(os.readlink(f"/proc/self/fd/{reader}")) == 2

            until(has_opened_it, "aurora-ctl waits for the pipe", 30)
            json.dump({"kind": "Alias", "name": "piped", "spec": {"targets": [{"model": "demo/demo"}]}}, pipe)
    os.close(reader)
    assert child.returncode == 0 and rest(shared, "GET", "aliases/piped").status == 200


def test_apply_shows_a_workflow_by_its_scope(shared):
    done = ctl(shared, "apply", "-f", "-", text='{"kind": "Workflow", "name": "/#/scoped", "spec": {}}')
    assert done.stdout.splitlines()[1].split() == ["Workflow", "/#/scoped", "created"]


def test_the_command_line_writes_only_if_the_tag_still_matches(shared):
    def tag(*entity: str) -> str:
        return str(shared.ctl(entity[0], "get", entity[1], "--etag").stdout.strip())

    def write(old: str, *command: str) -> int:
        return int(shared.ctl(*command, "--if-match", old, check=False).returncode)

    shared.ctl("budgets", "set", "/tagged", "--usd", "1", "--period", "month")
    shared.ctl("keys", "create", "--name", "matched")
    budget, key = tag("budgets", "path:/tagged@month"), tag("keys", "matched")
    assert rest(shared, "GET", "budgets/path:%2Ftagged@month").headers["etag"] == f'"{budget}"'
    assert [write(budget, "budgets", "set", "/tagged", "--usd", usd) for usd in "23"] == [0, 6]
    assert [write(key, "keys", "update", "matched", "--rpm", rpm) for rpm in "23"] == [0, 6]
    assert write(budget, "budgets", "delete", "path:/tagged@month") == 6
    assert write(budget, "tokens", "create", "--name", "t", "--role", "viewer") == 1

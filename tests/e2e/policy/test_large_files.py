"""Policy files with more documents than one transaction takes. The soak row `large-policy` runs 20 000 keys."""

import hashlib
import json
import os
import pty
import subprocess
import time

import pytest
from support.node import BIN

KEYS = int(os.environ.get("AURORA_E2E_KEYS", "2100"))


def command(node, *args):
    return [f"{BIN}/aurora-ctl", "--addr", f"unix://{node.socket}", *map(str, args)]


def ctl(node, *args, code=0):
    began = time.monotonic()
    done = subprocess.run(command(node, *args), capture_output=True, text=True, timeout=600)
    print(f"{time.monotonic() - began:6.2f} s: {args[0]}")
    assert done.returncode == code, done.stderr[-2000:]
    return done


def secret(number):
    return f"sk-declared-secret-{number:012}"


def key(number, **more):
    digest = hashlib.sha256(secret(number).encode()).hexdigest()
    spec = {"name": f"app {number}", "user_path": f"/t{number % 50}", "sha256": digest, "overlap_seconds": 0}
    return {"kind": "AuthKey", "name": f"k{number}", "spec": spec | more}


def write(path, documents):
    path.write_text("".join(json.dumps(document) + "\n" for document in documents))
    return path


@pytest.mark.parametrize(
    "last, message",
    [
        (key(KEYS, rate_limit=1), "spec.rate_limit"),
        (key(0) | {"name": "twin"}, "is the secret of another key"),
        ({"kind": "Team", "name": "/t1", "spec": {"budget_usd": 5}}, "is also set by the Budget"),
    ],
)
def test_an_invalid_last_document_changes_nothing(shared, tmp_path, last, message):
    budget = {"kind": "Budget", "name": "path:/t1@month", "spec": {"limit_usd": 1}}
    path = write(tmp_path / "policy.json", [budget, *map(key, range(KEYS)), last])

    error = ctl(shared, "apply", "-f", path, code=2).stderr

    assert f"line {KEYS + 2}: " in error and message in error and "nothing was applied" in error
    ctl(shared, "keys", "get", "k0", code=5)


def test_an_interrupted_apply_is_repeated_and_its_export_applies(shared, tmp_path):
    budget = {"kind": "Budget", "name": "path:/t0@month", "spec": {"limit_usd": 1}}
    path = write(tmp_path / "policy.json", [*map(key, range(KEYS)), budget])
    screen, terminal = pty.openpty()
    with subprocess.Popen(command(shared, "apply", "-f", path), stdout=subprocess.DEVNULL, stderr=terminal) as first:
        os.close(terminal)
        shown = b""
        while f"Applied 500 of {KEYS + 1} documents".encode() not in shown:
            shown += os.read(screen, 4096)
        first.kill()
    os.close(screen)

    rows = json.loads(ctl(shared, "apply", "-f", path, "-o", "json").stdout)["applied"]
    assert [row["name"] for row in rows[:-1]] == [f"k{number}" for number in range(KEYS)]
    assert rows[0]["result"] == rows[-1]["result"] == "unchanged", "the budget is written before its keys"
    assert shared.models(secret(KEYS - 1)).status == 200

    exported = tmp_path / "export.yaml"
    exported.write_text(ctl(shared, "export").stdout)
    assert ctl(shared, "diff", "-f", exported).stdout == ""

    # "app 1" is also a part of many other names.
    for name in ("app 1", "k999"):
        ctl(shared, "keys", "update", name, "--rpm", "7")
    differences = json.loads(ctl(shared, "diff", "-f", exported, "-o", "json", code=9).stdout)["differences"]
    assert [row["name"] for row in differences] == ["k1", "k999"]

    def limits():
        return [json.loads(shared.ctl("keys", "get", name).stdout)["rate_limits"] for name in ("k1", "k999", "k2")]

    edited = limits()
    ctl(shared, "apply", "-f", exported, "--max-affected", "100")
    assert limits() == [edited[2]] * 3 != edited
    ctl(shared, "undo", "--yes")
    assert limits() == edited

"""Files as the authority during an upgrade from 0.6.0, and after a rollback to it."""

from __future__ import annotations

from support import released
from support.elastic import elastic
from support.node import BIN, until
from support.released import Versioned

from policy.test_authority import WITH_SECRETS, alias, call, ctl, expect, export, new_token


def older(host: str, **env: str) -> Versioned:
    node = Versioned(host=host, **env)
    node.provider, node.programs = host, released.programs("0.6.0")
    return node


def switch(node: Versioned, programs: str) -> None:
    node.end()
    node.programs = programs
    for name in ("controlplane", "dataplane"):
        node.spawn(name)
    node.wait_ready()


def test_an_older_node_takes_neither_an_exact_apply_nor_a_deployer_for_something_else() -> None:
    with elastic(make=older, names=["n1", "n2"]) as cluster:
        first, second = cluster.nodes
        team = new_token(first, "team", "--user-path", "/eng")
        theirs = call(first, team, "POST", "auth-keys", {"name": "theirs"}).json()["value"]
        by_hand = first.create_key("by-hand")[1]
        files = [row for row in export(first) if row["spec"]["name"] == "by-hand"]
        ctl(first, "apply", "--owner", "git", "--wait", "all", files=files)
        for command in ("diff", "apply"):
            assert "does not support --exact" in ctl(first, command, "--exact", files=files, code=6).stderr
        assert "a diff without the secret" in ctl(first, "diff", files=WITH_SECRETS, code=6).stderr

        switch(first, BIN)
        create = ("tokens", "create", "--name", "deployer", "--role", "deployer")
        assert "first upgrade n2" in first.ctl(*create, check=False).stderr
        switch(second, BIN)
        until(lambda: first.ctl(*create[:3], "probe", *create[4:], check=False).returncode == 0, "all know the role")
        deployer = new_token(first, "deployer", "--wait", "all")

        # The older version has not adopted the key, and has not recorded who made the team's.
        ctl(first, "apply", "--owner", "git", "--prune", token=deployer, files=[alias("chat")])
        expect(second, by_hand, works=False)
        ctl(first, "apply", "--exact", "--keep-self-service", "--wait", "all", token=deployer, files=[alias("chat")])
        expect(second, theirs, works=True)
        newer = first.create_key("newer")[1]

        switch(second, released.programs("0.6.0"))
        expect(second, newer, works=True)
        for method, path in (("GET", "aliases"), ("GET", "admin-tokens"), ("GET", "export"), ("POST", "backups")):
            assert call(second, deployer, method, path, {} if method == "POST" else None).status in (401, 403)
        ctl(second, "apply", token=deployer, files=[alias("other")], code=4)
        ctl(second, "apply", "--owner", "git", "--prune", files=[alias("other")])
        assert [row["name"] for row in export(second, "Alias")] == ["other"]

        for name in ("probe", "deployer"):
            first.ctl("tokens", "revoke", name)
        until(lambda: second.ctl("status", check=False).returncode == 0, lambda: second.ctl("status", check=False))

"""Guardrails beside the programs of 0.3.0, which the first run has to build."""

from __future__ import annotations

from support import released
from support.elastic import elastic, new_key
from support.node import BIN, until
from support.released import Versioned, admin

from guardrails.test_guardrail_policy import (
    HEADER,
    HIDING,
    URL,
    placeholder,
    placeholder_keys,
    rejection,
    restart,
    restores,
    spec_of,
)

OLD = {"type": "pii_redact", "user_path": "/old", "config": {"restore": True}}
NEW = {
    "data": HIDING | {"user_path": "/enforced", "on_error": "allow"},
    "watch": {"type": "sensitive_data", "action": "monitor", "user_path": "/watched"},
    "words": {"type": "regex_block", "action": "monitor", "user_path": "/watched", "config": {"patterns": ["ann"]}},
}


def of_latest_release(host: str, **env: str) -> Versioned:
    node = Versioned(host=host, **env)
    node.provider, node.programs = host, released.programs("0.3.0")
    return node


def switch(node: Versioned, programs: str) -> None:
    node.programs = programs
    restart(node)


def test_an_older_node_neither_skips_a_new_type_nor_enforces_a_monitor() -> None:
    with elastic(make=of_latest_release) as cluster:
        first, second, last = cluster.nodes
        keys = {path: new_key(first, path, "--user-path", f"/{path}")[1] for path in ("enforced", "watched", "flow")}
        admin(first, "PUT", "guardrails/old?wait=all", OLD)
        stored = released.rows(first)["Guardrail", "old"]
        switch(first, BIN)
        switch(second, BIN)
        cluster.await_status([first], "n3", "alive")
        admin(first, "PUT", "guardrails/old", OLD)
        assert released.rows(first)["Guardrail", "old"] == stored
        for spec, what in (
            (spec_of("sensitive_data"), "type sensitive_data"),
            (spec_of("pii_redact", "monitor"), "action"),
            (spec_of("pii_redact") | {"files": "allow"}, "files"),
            (spec_of("webhook", url=URL, headers=[HEADER]), "config.headers"),
        ):
            message = rejection(first, spec, 409)
            assert f"cannot enforce {what}; first upgrade" in message and message.endswith("n3")

        switch(last, BIN)
        until(lambda: placeholder_keys(last), "the older guardrail gets its key", 30)
        for name, spec in NEW.items():
            admin(last, "PUT", f"guardrails/{name}?wait=all", spec)
        admin(last, "POST", "workflows?wait=all", {"user_path": "/flow", "guardrails": [{"ref": "words", "step": 1}]})
        before = placeholder(last, "enforced")
        assert restores(last, keys["enforced"], before)

        switch(last, released.programs("0.3.0"))
        rejected = last.chat(keys["enforced"], text="ann@acme.io")
        assert rejected.status == 400 and b"needs Aurora 0.4.0" in rejected.body
        for path in ("watched", "flow"):
            assert b"ann@acme.io" in last.chat(keys[path], text="ann@acme.io").body
        until(lambda: len(admin(last, "GET", "usage/log?node_id=n3")["entries"]) == 4, "it reads and writes the log")
        warning = "reject every request that this guardrail applies to; upgrade n3"
        until(lambda: warning in first.ctl("status", check=False).stdout, "the status names the node", 30)
        assert [n["node_id"] for n in admin(first, "GET", "usage/findings")["nodes"] if n["error"]] == ["n3"]
        assert admin(first, "GET", "usage/log?guardrail=watch")["entries"] == []
        first.ctl("guardrails", "set", "data", "--enabled", "false", "--wait", "all")
        assert last.chat(keys["enforced"]).status == 200

        switch(last, BIN)
        last.ctl("guardrails", "set", "data", "--enabled", "true", "--wait", "all")
        assert restores(last, keys["enforced"], before)
        assert admin(last, "GET", "guardrails/words")["enabled"]
        assert admin(last, "GET", "usage/findings?guardrail=data")["findings"][0]["rule"] == "email"

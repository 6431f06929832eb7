"""Session caps against real agents in a loop, and against a flood of ids."""

import json
import os
import re
import subprocess
import time
from pathlib import Path

from clients.soak_agents import TARGETS, claude_code
from clients.test_agents import place  # noqa: F401
from clients.test_clients import codex, run
from support.billed_cluster import admin, new_key
from support.budgets import put_budget, set_price
from support.elastic import CHAT, elastic, eventually
from support.polyglot import LOOP
from support.suites import install_npm

from limits.test_spending import put, served

IDS = int(os.environ.get("AURORA_E2E_SESSION_IDS", "5000000"))
FLOOD = """local n, before, after = 0
function init(args)
  local headers = {authorization = "Bearer " .. args[1], ["x-session-id"] = args[2] .. "-NUMBER"}
  before, after = wrk.format("POST", "/v1/chat/completions", headers, args[3]):match("(.*)NUMBER(.*)")
end
function request() n = n + 1 return before .. n .. after end
"""


def test_claude_code_in_a_loop_is_stopped_and_shows_the_reason(place, tmp_path):  # noqa: F811
    install_npm("agents")
    node, key = place
    node.ctl("session-caps", "set", "e2e", "--requests", "6")
    command, variables = claude_code(tmp_path, node.url, key, TARGETS["messages"])
    command[command.index("--print") + 1] = LOOP
    done = subprocess.run(
        [*node.enter(), *command],
        env={"PATH": os.environ["PATH"], "HOME": str(tmp_path), "SHELL": "/bin/bash", **variables},
        cwd=tmp_path,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        timeout=120,
    )
    print(done.stdout)
    assert done.returncode != 0 and "has a cap of 6 requests per session" in done.stdout, done.stderr

    def sessions():
        groups = json.loads(node.ctl("usage", "summary", "--group-by", "session").stdout)["groups"]
        return [(group["requests"], group["rejected"]) for group in groups]

    eventually(sessions, [(7, 1)])


def test_codex_is_stopped(place):  # noqa: F811
    place[0].ctl("session-caps", "set", "e2e", "--requests", "1")
    last = run(codex, place, TARGETS["responses"])[-1]
    print(last)
    assert last["type"] == "turn.failed" and "429" in json.dumps(last)


def resident_mb(node):
    status = Path(f"/proc/{node.children['dataplane'].pid}/status").read_text()
    return int(re.search(r"RssAnon:\s+(\d+)", status)[1]) / 1024


def test_five_million_ids_of_one_key_affect_no_other_key(tmp_path):
    (tmp_path / "flood.lua").write_text(FLOOD)
    with elastic(names=["n1", "n2"]) as cluster:
        nodes = first, second = cluster.nodes
        flooding, other = new_key(first, "/flood"), new_key(first, "/other", person_from_body=True)
        put(first, "session-caps/path:/", max_requests=3)
        put_budget(first, "path:/other/*@month", 1000)
        set_price(first, 1)
        assert served(first, other, "before") == 3
        before, sent = [resident_mb(node) for node in nodes], 0
        while sent < IDS:
            command = ["wrk", "-t1", "-c64", "-d10s", "-s", tmp_path / "flood.lua", first.url, "--", flooding]
            with subprocess.Popen([*command, str(sent), json.dumps(CHAT)], stdout=subprocess.PIPE, text=True) as flood:
                assert served(first, other, "during", user=str(sent)) == 3
                report = flood.communicate()[0]
            assert served(second, other, "during", user=str(sent)) == 0
            assert "Non-2xx" not in report, report
            sent += int(re.search(r"(\d+) requests in", report)[1])
        assert [served(node, other, "before") for node in nodes] == [0, 0]
        began = time.monotonic()
        assert admin(first, "GET", "usage/summary?group_by=session&user_path=/other")["total_groups"] == 2
        print(f"the sessions of the other key are listed in {time.monotonic() - began:.2f} s")
        grown = [round(resident_mb(node) - mb) for node, mb in zip(nodes, before, strict=True)]
        stored = os.path.getsize(f"{first.state}/sessions.counts")
        print(f"{sent} session ids: the data planes grew by {grown} MB, and the file has {stored} bytes")
        assert max(grown) < 64 and stored < 2**20

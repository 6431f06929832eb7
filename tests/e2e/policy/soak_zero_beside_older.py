"""A 0 keeps its meaning for the rows, nodes and clients of 0.6.0."""

from __future__ import annotations

import json
import subprocess

from support import released
from support.elastic import elastic
from support.node import BIN, until
from support.released import admin

from policy.soak_authority_beside_older import older, switch
from policy.test_authority import ctl, export
from policy.test_rejected_writes import doc, rejection, rest

ZEROS = [
    doc("SessionCap", "path:/eng", limit_usd=0, max_requests=50),
    doc("RateLimit", "path:/eng", requests_per_minute=0, tokens_per_day=9000),
    doc("Alias", "chat", targets=[{"model": "demo/demo", "weight": 0}]),
]


def test_a_zero_of_the_older_version_means_that_a_number_is_not_set() -> None:
    with elastic(make=older, names=["n1", "n2"]) as cluster:
        first, second = cluster.nodes
        ctl(first, "apply", "--wait", "all", files=ZEROS)
        assert export(first, "SessionCap")[0]["spec"] == {"max_requests": 50, "enabled": True}

        switch(first, BIN)
        assert admin(first, "GET", "session-caps/path:/eng")["limit_usd"] is None
        assert admin(first, "GET", "aliases/chat")["targets"][0]["weight"] is None
        old_ctl = [f"{released.programs('0.6.0')}/aurora-ctl", "--addr", f"unix://{first.socket}", "diff", "-f", "-"]
        subprocess.run(old_ctl, input=json.dumps(ZEROS), text=True, timeout=60, check=True)
        assert "first upgrade n2" in rejection(first, "PUT", "session-caps/path:/eng", {"limit_usd": 0}, 409)

        switch(second, BIN)
        cap = ("PUT", "session-caps/path:/eng?wait=all", {"limit_usd": 0})
        until(lambda: rest(first, *cap).status == 200, "all nodes know a cap of 0")
        switch(second, released.programs("0.6.0"))
        assert admin(second, "GET", "session-caps/path:/eng")["enabled"]

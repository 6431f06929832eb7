"""The prices of 0.6.0 keep their meaning, and a multiplier makes nothing free after a rollback."""

import json
import signal

from support import released
from support.node import BIN, Node, until
from support.released import admin
from support.upstream import Scripted

USAGE = {"prompt_tokens": 1000, "completion_tokens": 0, "prompt_tokens_details": {"cached_tokens": 1000}}


class Upgraded(Node):
    programs = BIN

    def command(self, name):
        return super().command(name) if name == "demo" else [f"{self.programs}/aurora-{name}"]

    def switch(self, programs):
        self.programs = programs
        for name in ("dataplane", "controlplane"):
            self.kill(name, signal.SIGTERM)
        for name in ("controlplane", "dataplane"):
            self.spawn(name)
        self.wait_ready()


def respond(connection, _head, _body):
    connection.answer(json.dumps({"choices": [], "usage": USAGE}))
    return True


def test_stored_prices_keep_their_meaning_in_both_directions():
    vendor = Scripted({"gpt-4o": respond, "gpt-4o-mini": respond})
    node = Upgraded(vendor.toml("up"))

    def cost(model):
        query = "usage/log?request_id=" + node.chat(key, f"up/{model}").headers["x-request-id"]
        return until(lambda: admin(node, "GET", query)["entries"], "it is logged")[0]["cost_nano_usd"]

    def put(name, **price):
        admin(node, "PUT", f"model-pricing/{name.replace('/', '%2F')}?wait=all", price)

    def incomplete():
        return "".join(text for text in admin(node, "GET", "node/status")["warnings"] if "Incomplete prices" in text)

    try:
        node.programs = released.programs("0.6.0")
        key = node.start().create_key()[1]
        put("up/gpt-4o@2020-01-01", input_per_mtok=2)
        assert cost("gpt-4o") == 2_000_000

        node.switch(BIN)
        put("up/gpt-4o@2020-01-01", input_per_mtok=2)  # A policy file repeats it.
        assert cost("gpt-4o") == 2_000_000
        assert "up/gpt-4o (output_per_mtok, cached_input_per_mtok, tiers)" in until(incomplete, "the status names it")

        put("up/gpt-4o@2021-01-01", input_per_mtok=2, output_per_mtok=8)
        put("up/@2020-01-01", multiplier=0.8)
        assert (cost("gpt-4o"), cost("gpt-4o-mini")) == (1_000_000, 60_000)
        until(lambda: not incomplete(), "the warning ends")

        node.switch(released.programs("0.6.0"))
        assert (cost("gpt-4o"), cost("gpt-4o-mini")) == (2_000_000, 75_000)
        node.switch(BIN)
        assert (cost("gpt-4o"), cost("gpt-4o-mini")) == (1_000_000, 60_000)
    finally:
        node.stop()
        vendor.stop()

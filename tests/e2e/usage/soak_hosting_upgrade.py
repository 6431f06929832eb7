"""A provider that was free under 0.6.0 stays free until an administrator decides."""

import json
import signal

from support import released
from support.any_vendor import Gateway
from support.billed_cluster import ProviderlessNode, admin
from support.node import BIN, until
from support.upstream import Scripted


class Upgraded(ProviderlessNode):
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
    connection.answer(json.dumps({"choices": [], "usage": {"prompt_tokens": 1000, "completion_tokens": 10}}))
    return True


def test_a_provider_without_priced_use_stays_free_and_the_status_asks():
    vendor = Scripted({"house-model": respond, "gpt-4o": respond})
    node = Upgraded(vendor.toml("own") + vendor.toml("proxy"))
    stored = {"type": "openai", "base_url": f"http://{vendor.host}:{vendor.port}/v1", "models": ["house-model"]}
    rig = Gateway(node, vendor)

    def source_of(model):
        team = rig.team()
        assert team.call("POST", "/v1/chat/completions", {"model": model, "messages": []}).status == 200
        return team.rows(1)[0]["cost_source"]

    def question():
        warnings = json.loads(node.ctl("status", check=False).stdout).get("warnings", [])
        return next((text.partition("?")[0] for text in warnings if text.startswith("Are these providers")), "")

    try:
        node.programs = released.programs("0.6.0")
        node.start()
        admin(node, "PUT", "providers/kept?wait=all", stored)
        assert (source_of("own/house-model"), source_of("proxy/gpt-4o")) == ("", "catalog")
        assert "estimated-costs" in node.ctl("upgrade", "check", check=False).stdout

        for _ in range(2):
            node.switch(BIN)
            admin(node, "PUT", "providers/new?wait=all", stored)
            admin(node, "PUT", "providers/kept?wait=all", stored | {"stamp": True})
            sources = {name: source_of(f"{name}/house-model") for name in ("own", "kept", "proxy", "new")}
            assert sources == {"own": "", "kept": "", "proxy": "estimate", "new": "estimate"}
            until(lambda: question().endswith(": kept, own"), question)

        admin(node, "PUT", "providers/kept?wait=all", stored | {"self_hosted": True})
        assert source_of("kept/house-model") == "self_hosted"
        until(lambda: question().endswith(": own"), question)

        node.switch(released.programs("0.6.0"))
        assert source_of("kept/house-model") == ""
        assert len(admin(node, "GET", "usage/log?page_size=100")["entries"]) == 12
    finally:
        node.stop()
        vendor.stop()

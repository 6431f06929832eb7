"""A provider whose responses end when a test lets them, and which keeps its own bill."""

import json
import threading
import time
from contextlib import contextmanager

from support.billed_cluster import admin
from support.elastic import elastic
from support.node import Node
from support.upstream import Mock

MODEL = "gated/m"
USD_PER_MTOK = {"input_per_mtok": 10, "cached_input_per_mtok": 1, "output_per_mtok": 75}


class GatedProvider(Mock):
    """A response has as many tokens as the number at the start of its prompt says, and at most `max_tokens`."""

    def __init__(self):
        self.open = threading.Event()
        self.open.set()
        self.stream_seconds = 0
        self.bill = []  # USD for each request that has arrived
        super().__init__()

    def toml(self):
        return (
            f'[providers.gated]\ntype = "openai"\nbase_url = "http://{self.host}:{self.port}/v1"\n'
            'api_key = "up"\nmodels = ["m"]\n'
        )

    def handle(self, connection, call):
        if call.method == "GET":
            connection.answer('{"object":"list","data":[{"id":"m","object":"model"}]}')
        else:
            self.generate(connection, call.json())

    def generate(self, connection, body):
        text = body["messages"][0]["content"]
        prompt, output = len(text) // 4, min(int(text.split()[0]), body["max_tokens"])
        self.bill.append((prompt * USD_PER_MTOK["input_per_mtok"] + output * USD_PER_MTOK["output_per_mtok"]) / 1e6)
        usage = {"prompt_tokens": prompt, "completion_tokens": output}
        if not body.get("stream"):
            self.open.wait(120)
            choice = {"index": 0, "message": {"role": "assistant", "content": "ok"}, "finish_reason": "stop"}
            connection.answer(json.dumps({"model": "m", "choices": [choice], "usage": usage}))
            return

        connection.sse(json.dumps({"choices": [{"index": 0, "delta": {"content": "ok"}}]}))
        time.sleep(self.stream_seconds)
        self.open.wait(120)
        connection.event(json.dumps({"choices": [{"index": 0, "delta": {}, "finish_reason": "stop"}], "usage": usage}))
        connection.event("[DONE]")
        connection.send("0\r\n\r\n")


def generate(node, key, tokens, max_tokens=8000, prompt_bytes=0, **more):
    """8000 tokens cost $0.60."""
    return node.chat(key, MODEL, f"{tokens} " + "x" * prompt_bytes, timeout=120, max_tokens=max_tokens, **more)


def set_gated_price(node):
    admin(node, "POST", "model-pricing?wait=all", {"selector": MODEL, **USD_PER_MTOK})


@contextmanager
def gated_cluster(node_type=Node, **more):
    provider = GatedProvider()
    try:
        with elastic(make=lambda **env: node_type(provider.toml(), **env), **more) as cluster:
            set_gated_price(cluster.nodes[0])
            yield cluster, provider
    finally:
        provider.open.set()
        provider.stop()

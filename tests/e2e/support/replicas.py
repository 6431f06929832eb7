"""Three inference servers behind one name, of which a test can hang one."""

import json
import threading
from contextlib import ExitStack, contextmanager

from support.node import free_address
from support.pooled import Pooled
from support.upstream import Scripted


class Replica(Scripted):
    """While it hangs, it still opens streams, as the front end of vLLM does."""

    def __init__(self, first_token_s):
        self.hung, self.swallowed, self.first_token_s = False, 0, first_token_s
        self.stopping = threading.Event()
        super().__init__({"m": self.generate}, host=free_address(), port=8080)

    def generate(self, connection, _head, body):
        stream = json.loads(body).get("stream")
        if stream:
            connection.sse(json.dumps({"choices": [{"delta": {"role": "assistant", "content": ""}}]}))
        if self.hung:
            self.swallowed += 1
            connection.wait_closed(600)
            return False

        self.stopping.wait(self.first_token_s + len(body) / 8000)  # The prefill takes 0.5 ms for each token.
        if stream:
            connection.event(json.dumps({"choices": [{"delta": {"content": self.host}, "finish_reason": "stop"}]}))
            connection.event("[DONE]")
            connection.send("0\r\n\r\n")
        else:
            connection.answer(json.dumps({"choices": [{"message": {"content": self.host}}]}))
        return True

    def stop(self):
        self.stopping.set()
        super().stop()


@contextmanager
def replicated(first_token_s=0.0):
    """Yields a node, a key and the replicas of its provider `pool`."""
    with ExitStack() as stack:
        replicas = [Replica(first_token_s) for _ in range(3)]
        for replica in replicas:
            stack.callback(replica.stop)
        node = Pooled(8080, [replica.host for replica in replicas])
        stack.callback(node.stop)
        key = node.start().create_key()[1]
        node.wait_resolved()
        yield node, key, replicas

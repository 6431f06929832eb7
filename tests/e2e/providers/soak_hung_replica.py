"""One of three replicas hangs for two minutes, with default settings."""

import itertools
import time
from concurrent.futures import ThreadPoolExecutor

from support.replicas import replicated

PER_SECOND = 10


def test_a_hung_replica_affects_under_3_percent_and_a_long_prefill_ejects_no_server():
    numbers = itertools.count()

    def ask(number):
        """Returns the seconds that the client waited, or None if it got no response. A third give up after 2 s."""
        began = time.monotonic()
        try:
            timeout = 60 if number % 3 else 2
            status = node.chat(key, "pool/m", f"conversation {number}", timeout=timeout, stream=number % 2 == 0).status
        except OSError:
            return None
        return time.monotonic() - began if status == 200 else None

    def run(seconds):
        began, calls = time.monotonic(), []
        for i in range(seconds * PER_SECOND):
            time.sleep(max(began + i / PER_SECOND - time.monotonic(), 0))  # This is the rate of an open loop.
            calls.append(clients.submit(ask, next(numbers)))
        return [call.result() for call in calls]

    with replicated(first_token_s=0.2) as (node, key, replicas), ThreadPoolExecutor(100) as clients:
        sick = replicas[0]
        run(5)
        prefill = clients.submit(node.chat, key, "pool/m", "word " * 40_000, timeout=120, stream=True)
        before = [replica.seen() for replica in replicas]
        assert all(run(20)) and not prefill.done()
        shares = [replica.seen() - earlier for replica, earlier in zip(replicas, before, strict=True)]
        print(f"during a prefill of 25 s, the replicas got {shares} requests")
        assert set(node.states().values()) == {"healthy"} and min(shares) > 0.15 * sum(shares)
        assert prefill.result().status == 200 and "server_avoided" not in node.log("dataplane")

        sick.hung = True
        waits = run(120)
        failed, delayed = waits.count(None), sum(wait > 1 for wait in waits if wait)
        print(f"of {len(waits)} requests, {sick.swallowed} reached the hung replica")
        print(f"{failed} failed, and {delayed} took more than 1 s")
        assert max(sick.swallowed, failed + delayed) < 0.03 * len(waits)
        assert node.states() == {replica.host: "hung" if replica is sick else "healthy" for replica in replicas}

        sick.hung = False
        assert all(run(20))
        assert set(node.states().values()) == {"healthy"}

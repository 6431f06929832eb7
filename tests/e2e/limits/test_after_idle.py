"""An idle node does not save its counters again, and that costs the next requests nothing."""

from support.clock import Clock
from support.growth_policy import running_node
from support.node import until
from support.plans import apply, document, key_document, secret_of
from support.stored import stored_number

DAY = 86_400
ROWS = "SELECT SUM(row_count) FROM usage_batch"


def test_a_request_long_after_the_last_save_still_counts_after_a_kill(tmp_path, monkeypatch):
    clock = Clock(tmp_path, monkeypatch)
    clock.move_to(clock() // DAY * DAY + DAY * 1.5)
    with running_node() as node:
        apply(node, document("RateLimit", "path:/team", requests_per_day=3), key_document("app", "/team"))
        key = secret_of("app")
        assert node.chat(key).status == 200
        until(lambda: stored_number(node, "limits.db", "SELECT SUM(units) FROM total") == 1, "the count is saved")

        clock.move_to(clock() + 3600)
        assert node.chat(key).status == 200
        until(lambda: stored_number(node, "traffic.db", ROWS) == 2, "the usage is written")
        node.kill("dataplane")
        node.spawn("dataplane")
        node.wait_ready(60)
        assert [node.chat(key).status for _ in range(2)] == [200, 429]

"""Capacity and its fields beside a node of an earlier release."""

import pytest
from limits.soak_people import Switchable
from support.elastic import elastic, eventually
from support.node import BIN
from support.released import WITH_LEAVES, admin, programs, rows


@pytest.mark.parametrize("release", ["0.2.0", WITH_LEAVES])
def test_an_older_node_replicates_and_serves_and_each_write_names_it(release):
    folder = programs(release)
    with elastic(make=Switchable) as cluster:
        new, _, old = cluster.nodes

        def warned(response):
            return any(w.endswith("before 0.3.0; upgrade n3") for w in response.get("warnings", []))

        def serves(count):
            assert old.chat(key, "paced").status == 200
            eventually(lambda: len(admin(old, "GET", "usage/log?node_id=n3")["entries"]), count)

        assert not warned(admin(new, "PUT", "capacities/first?wait=all", {"models": ["demo/*"]}))
        old.switch_to(folder)
        eventually(lambda: warned(admin(new, "GET", "node/status")), True, 60)
        cluster.everywhere()
        capacity = {"models": ["pool/*"], "requests_per_minute": 600}
        response = admin(new, "PUT", "capacities/second?wait=all&timeout_ms=5000", capacity)
        assert warned(response) and response["propagation"]["enforced"] == 2  # n3 stores it without enforcing it
        provider = {"type": "vllm", "base_url": f"http://{new.host}:9400/v1", "credentials": [{"api_key": "demo"}]}
        for method, path, body in (
            ("PUT", "providers/pool", provider | {"pool": True, "models": ["demo"]}),
            ("PUT", "aliases/paced", {"targets": [{"model": "pool/demo", "first_token_timeout_ms": 9000}]}),
            ("POST", "auth-keys", {"name": "urgent", "priority": "high"}),
        ):
            response = admin(new, method, f"{path}?wait=all&timeout_ms=20000", body)
            assert warned(response) and response["propagation"]["enforced"] == 3, response
        key = response["value"]
        assert not warned(admin(new, "PUT", "aliases/plain", {"targets": [{"model": "demo/demo"}], "queue_ms": 0}))
        eventually(lambda: rows(old) == rows(new), True)
        serves(1)

        old.switch_to(BIN)
        eventually(lambda: warned(admin(new, "GET", "node/status")), False, 60)
        assert admin(old, "GET", "capacities/second")["requests_per_minute"] == 600
        assert admin(old, "GET", f"auth-keys/{response['id']}")["priority"] == "high"
        serves(2)  # a row with an alias is written with the fields of the queue
        old.switch_to(folder)
        serves(3)

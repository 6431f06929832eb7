"""All nodes are replaced, or a region is lost, under load: tests/e2e/run soak_replace.py -s"""

import json
import os
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack

import pytest
from support.distance import TUN, far_away
from support.elastic import CHAT, admitted, elastic, eventually, kill, new_key, shut_down
from support.load import Load
from support.netns import Net, NetNode, probe
from support.node import until

PATIENT = ("--wait-timeout-ms", "20000")
KEEP_LOST_S = 15


@pytest.mark.parametrize("count", [3, 6])
@pytest.mark.parametrize("mode", ["active_active", "active_passive"])
def test_all_nodes_are_replaced_without_a_failed_request(mode, count):
    with elastic(CLUSTER_FAILOVER_MODE=mode, AURORA_SERVER_DRAIN_GRACE="1s") as cluster, ExitStack() as stack:
        for i in range(3, count):
            cluster.join(f"n{i + 1}")
        old = cluster.running()
        price = {"input_per_mtok": 0, "output_per_mtok": 0, "per_request": 0.5}
        assert cluster.rest(old[0], "PUT", "model-pricing/demo%2Fdemo", price).status == 201
        assert cluster.rest(old[0], "PUT", "budgets/path:%2Fteam@month", {"limit_usd": 100_000}).status == 201
        key_id, secret = new_key(old[0], "spender", "--user-path", "/team/red", *PATIENT)
        loads = {}

        def send_traffic(node):
            loads[node] = stack.enter_context(Load([node.proxy], secret, rate=10))
            until(lambda: len(loads[node].samples) > 20, "it gets requests", 60)

        for node in old:
            send_traffic(node)
        for i, node in enumerate(old):
            new_key(node, f"by-{i}", *PATIENT)
            send_traffic(cluster.join(f"new{i}"))
            loads[node].stop()  # as a load balancer removes it
            shut_down(node)
        new = cluster.running()
        eventually(lambda: [cluster.status(node).get("reasons") for node in new], [[]] * count, 90)
        stack.close()
        assert [sample for load in loads.values() for sample in load.bad()] == []
        served = sum(len(load.good()) for load in loads.values())
        for node in new:
            eventually(lambda node=node: cluster.requests(node), served)
            assert len(cluster.audited(node, "by-")) == count

        def charged():
            budget = cluster.limit(new[0], key_id)
            return (budget["max"] - budget["left"] - budget["set_aside"]) / 500_000

        # A request may count twice when its leaf changes the hub, but never not at all.
        until(lambda: served <= charged() <= served * 1.01, lambda: f"{charged()} of {served} are charged", 30)
        verified = json.loads(new[0].ctl("audit", "verify").stdout)
        assert verified["good"] and verified["complete"]
        print(f"\n{mode}, {count} nodes replaced: {served} requests served and in the usage, {charged():.0f} charged")
        assert json.loads(new[0].ctl("keys", "deactivate", key_id, *PATIENT).stdout)["propagation"]["members"] == count


@pytest.mark.parametrize("far", [[3, 4, 5], [0, 1, 2]], ids=["second", "first"])
def test_a_region_serves_without_a_gap_when_the_other_is_lost(far):
    near = [k for k in range(6) if k not in far]
    why, user = probe()
    if why or not os.access(TUN, os.W_OK):
        pytest.skip(f"network namespaces and {TUN}: {why}")
    with Net(7, user) as net, far_away(net, far, 0.080):
        hosts = [net.address(k) for k in range(7)]

        class InRegion(NetNode):
            def __init__(self, host, **env):
                super().__init__(host=host, CLUSTER_REGION="us" if hosts.index(host) in far else "eu", **env)

        InRegion.net = net
        env = {"AURORA_ADMIN_ALLOW_INSECURE": "true", "AURORA_QUOTA_KEEP_LOST": f"{KEEP_LOST_S}s"}
        with elastic(InRegion, hosts[:6], [f"n{k + 1}" for k in range(6)], **env) as cluster:
            lost = [cluster.nodes[k] for k in far]
            survivors = [*(cluster.nodes[k] for k in near), cluster.join("n7", hosts[6], CLUSTER_BOOTSTRAP_EXPECT="0")]
            assert cluster.status(survivors[-1])["role"] == "leaf"
            connect = ("curl", "-so", "/dev/null", "-w", "%{time_connect}", f"http://{hosts[far[0]]}:8080/health")
            round_trip = min(float(net.nodes[near[0]].run(*connect)) for _ in range(5))
            assert round_trip >= 0.080
            small_id, small = new_key(survivors[0], "small", "--rpd", "60", *PATIENT)
            keys = [new_key(survivors[0], "load", *flags, *PATIENT)[1] for flags in ((), ("--rpm", "100000"))]
            done, samples = threading.Event(), []

            def send(node, secret):
                while not done.wait(0.1):
                    began = time.monotonic()
                    headers = {"authorization": f"Bearer {secret}"}
                    status = node.request(node.proxy, "POST", "/v1/chat/completions", CHAT, headers).status
                    samples.append((status, time.monotonic() - began))

            with ThreadPoolExecutor(8) as pool:
                sending = [pool.submit(send, node, secret) for node in survivors for secret in keys]
                try:
                    until(lambda: len(samples) > 100, "load runs", 60)
                    net.cut(far, [*near, 6])  # so that no connection is reset
                    cut_at = time.monotonic()
                    for node in lost:
                        kill(node)
                    eventually(lambda: cluster.limit(survivors[0], small_id)["set_aside"], 30, 60)
                    eventually(lambda: [cluster.limit(n, small_id)["left"] for n in survivors], [60] * 4, 90)
                    whole_after = time.monotonic() - cut_at
                finally:
                    done.set()
                for future in sending:
                    future.result()
            slowest = max(seconds for _, seconds in samples)
            print(
                f"\nregions {round_trip * 1000:.0f} ms apart: {len(samples)} requests, the slowest {slowest:.2f} s;"
                f" the whole limit was free after {whole_after:.0f} s with a keep_lost of {KEEP_LOST_S} s"
            )
            assert {status for status, _ in samples} == {200} and slowest < 1
            assert 60 <= admitted(survivors, small, 70) <= 62

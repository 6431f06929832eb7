"""Limits between regions that are 80 ms apart: tests/e2e/run soak_distance.py -s"""

import json
import os
import statistics
import subprocess

import pytest
from support.distance import TUN, far_away
from support.elastic import CHAT, elastic, new_key
from support.netns import Net, NetNode, probe


def burst(node, secret, size):
    """The status and the seconds of each request. One curl sends them all, so that they arrive together."""
    command = [*node.enter(), "curl", "-s", "--parallel", "--parallel-immediate", "--parallel-max", str(size)]
    command += ["-H", f"authorization: Bearer {secret}", "-H", "content-type: application/json", "-d", json.dumps(CHAT)]
    command += ["-w", "%{http_code} %{time_total}\n", *["-o", os.devnull, f"{node.url}/v1/chat/completions"] * size]
    lines = subprocess.run(command, capture_output=True, text=True, timeout=60, check=True).stdout.splitlines()
    return [(int(status), float(seconds)) for status, seconds in map(str.split, lines)]


def test_a_burst_within_an_unused_limit_is_admitted_whole():
    why, user = probe()
    if why or not os.access(TUN, os.W_OK):
        pytest.skip(f"network namespaces and {TUN}: {why}")
    with Net(7, user) as net, far_away(net, [3, 4, 5], 0.080):
        hosts = [net.address(k) for k in range(7)]

        class InRegion(NetNode):
            def __init__(self, host, **env):
                super().__init__(host=host, CLUSTER_REGION="us" if host in hosts[3:6] else "eu", **env)

        InRegion.net = net
        names = [f"n{k + 1}" for k in range(6)]
        with elastic(InRegion, hosts[:6], names, AURORA_ADMIN_ALLOW_INSECURE="true") as cluster:
            hub, leaf = cluster.nodes[0], cluster.join("n7", hosts[6], CLUSTER_HUB="never")
            for name, node, limit in (("hub", hub, 120_000), ("hub", hub, 120), ("leaf", leaf, 120)):
                _, secret = new_key(hub, f"{name}-{limit}", "--rpm", str(limit), "--wait-timeout-ms", "20000")
                statuses, seconds = zip(*burst(node, secret, 100), strict=True)
                print(
                    f"\n100 at once on a {name}, limit {limit}: {statuses.count(200)} admitted,"
                    f" median {statistics.median(seconds) * 1000:.0f} ms, slowest {max(seconds) * 1000:.0f} ms"
                )
                assert statuses == (200,) * 100
            assert 10 <= [status for status, _ in burst(hub, secret, 40)].count(200) <= 20 + 5


def test_a_leaf_waits_for_its_distant_hub_only_near_the_end_of_a_limit():
    why, user = probe()
    if why or not os.access(TUN, os.W_OK):
        pytest.skip(f"network namespaces and {TUN}: {why}")
    with Net(2, user) as net, far_away(net, [1], 0.080):

        class InNet(NetNode):
            pass

        InNet.net = net
        with elastic(InNet, [net.address(0)], ["n1"], AURORA_ADMIN_ALLOW_INSECURE="true") as cluster:
            leaf = cluster.join("leaf", net.address(1), CLUSTER_HUB="never")
            limits = {"no limit": (), "100000 a day": ("--rpd", "100000"), "500 a day": ("--rpd", "500")}
            keys = {name: new_key(cluster.nodes[0], name, *flags)[1] for name, flags in limits.items()}
            samples = {name: [] for name in keys}
            for _ in range(100):
                for name, secret in keys.items():
                    ((status, seconds),) = burst(leaf, secret, 1)
                    assert status == 200
                    samples[name].append(seconds)
            waited = {name: sum(each >= 0.080 for each in seconds) for name, seconds in samples.items()}
            for name, seconds in samples.items():
                print(f"\n{name}: median {statistics.median(seconds) * 1000:.1f} ms, {waited[name]} of 100 over 80 ms")
            assert waited["100000 a day"] <= 5 and waited["500 a day"] == 100

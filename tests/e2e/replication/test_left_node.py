"""No revocation waits for a node that has left, so that node must not serve without its control plane."""

import json
import shlex
import subprocess
from pathlib import Path

import pytest
from support.disks import readiness
from support.elastic import elastic, eventually, new_key, shut_down
from support.node import until
from support.outage import PATIENT, name_of

CAUSE = "this node has left its cluster"


@pytest.fixture(scope="module")
def cluster():
    with elastic(CLUSTER_JOIN_SYNC_TIMEOUT="2s") as started:
        started.join("leaf", CLUSTER_HUB="never")
        yield started


def await_marks(nodes):
    until(lambda: all(Path(node.state, "serving").exists() for node in nodes), "they may serve alone", 30)


def await_decision(node):
    until(lambda: CAUSE in readiness(node) or node.get_status(node.proxy) == 200, lambda: readiness(node), 30)


def test_a_hub_and_a_leaf_that_left_need_their_control_planes(cluster):
    hub = cluster.nodes[0]
    leavers = [cluster.nodes[2], cluster.others[0]]
    key_id, secret = new_key(hub, "revoked", *PATIENT)
    await_marks(leavers)
    for node in reversed(leavers):
        shut_down(node)
        cluster.await_status([hub], name_of(node), "left")
        node.spawn("dataplane")
    hub.ctl("keys", "deactivate", key_id, "--wait", "all", "--strict", *PATIENT)

    for node in leavers:
        election = Path(node.state, "election.db")
        intact = election.read_bytes()
        election.write_bytes(b"corrupt" * 1000)
        for _ in range(2):
            node.spawn("controlplane")
            assert node.children.pop("controlplane").wait(30) != 0
        await_decision(node)
        assert node.chat(secret).status != 200
        assert CAUSE in readiness(node)

        election.write_bytes(intact)
        node.spawn("controlplane")
        node.wait_ready(60)
        assert node.chat(secret).status == 401
    await_marks(leavers)


def test_after_a_whole_cluster_stopped_the_last_node_serves_alone_and_the_others_by_override(cluster):
    first, second, last = cluster.nodes
    _, secret = new_key(first, "valid", *PATIENT)
    for node in (*cluster.others, first, second):
        shut_down(node)
        cluster.await_status([last], name_of(node), "left")
    shut_down(last)

    for node in (first, last):
        node.spawn("dataplane")
    until(lambda: CAUSE in readiness(first), lambda: readiness(first), 30)
    (reason,) = [text for text in json.loads(readiness(first))["reasons"] if CAUSE in text]
    subprocess.run(shlex.split(reason.partition("run: ")[2]), check=True)
    for node in (first, last):
        eventually(lambda node=node: node.chat(secret).status, 200)

"""The longer cases of test_hanging_disk.py and test_left_node.py."""

import time
from pathlib import Path

import pytest
from support.disks import disks, readiness, status_with, with_disk_shim, write
from support.elastic import Elastic, elastic, eventually, kill, new_key, shut_down
from support.failover import ActivePassive, OneProvider
from support.node import until
from support.outage import PATIENT, await_serving, start_planes
from support.released import LATEST, Versioned, programs
from support.sign_in import running_company


class Switchable(Versioned):
    """A node of any release with a provider of its own."""

    @property
    def provider(self):
        return self.host


def restart(node, plane):
    node.kill(plane)
    node.spawn(plane)


@pytest.mark.parametrize("file", ("aurora.db", "/state/"))
@pytest.mark.parametrize("from_memory", (True, False))
def test_the_holder_of_the_lease_does_not_serve_a_revoked_key(tmp_path, file, from_memory):
    cluster = ActivePassive(make=with_disk_shim(tmp_path, file, OneProvider))
    try:
        (active,) = cluster.start().active()
        standby = next(node for node in cluster.nodes if node is not active)
        key_id, secret = new_key(standby, "revoked", *PATIENT)
        if not from_memory:
            Path(active.runtime, "dataplane.sock").unlink()

        with disks("hang-write", active):
            write(standby, "keys", "deactivate", key_id)
            began = time.monotonic()
            until(lambda: active.chat(secret).status != 200, "the key is rejected")
            print(f"{file}, from memory {from_memory}: rejected after {time.monotonic() - began:.2f} s")
            eventually(lambda: (standby.chat(secret).status, standby.chat(cluster.key).status), (401, 200))
            assert from_memory or active not in cluster.active()
    finally:
        cluster.stop()


def test_a_sign_out_is_enforced_from_memory(tmp_path):
    with running_company(make=with_disk_shim(tmp_path)) as company:
        hub, _, sick = company.nodes
        ann, bob = (company.sign_in(name)["access_token"] for name in ("ann", "bob"))
        assert sick.chat(ann).status == 200
        with disks("hang-sync", sick):
            write(hub, "people", "sign-out", "ann@example.com")
            eventually(lambda: (sick.chat(ann).status, sick.chat(bob).status), (401, 200), 5)


def test_slow_disks_on_all_nodes_stop_none_of_them(tmp_path):
    with elastic(with_disk_shim(tmp_path)) as cluster:
        _, valid = new_key(cluster.nodes[0], "valid", *PATIENT)
        keys = [new_key(cluster.nodes[0], f"slow-{i}", *PATIENT) for i in range(6)]
        logged = {node: len(node.log("dataplane")) for node in cluster.nodes}
        with disks("slow 3000", *cluster.nodes):
            for origin, (key_id, secret) in zip(cluster.nodes * 2, keys, strict=True):
                write(origin, "keys", "deactivate", key_id, "--timeout", "25s")
                eventually(lambda secret=secret: {node.chat(secret).status for node in cluster.nodes}, {401})
                assert {node.chat(valid).status for node in cluster.nodes} == {200}
        assert not any("not admitted" in node.log("dataplane")[at:] for node, at in logged.items())


def test_revocations_arrive_on_streams_that_began_during_the_hang(tmp_path):
    with elastic(with_disk_shim(tmp_path)) as cluster:
        hub, other, sick = cluster.nodes
        keys = [new_key(hub, f"many-{i}", *PATIENT) for i in range(400)]  # more than one page
        with disks("hang-write", sick):
            for node in (hub, other):
                restart(node, "controlplane")
                node.wait_ready()
            for key_id, _ in keys:
                write(hub, "keys", "deactivate", key_id)
            eventually(lambda: {sick.models(secret).status for _, secret in keys}, {401}, 5)

            restart(sick, "dataplane")
            await_serving(sick, 30)
            assert {sick.models(secret).status for _, secret in keys} == {401}
        until(lambda: "all revocations are stored" in sick.log("dataplane"), "they are released", 30)
        until(lambda: hub.ctl("sync", "verify", check=False).returncode == 0, "the nodes are equal", 30)


def test_held_revocations_outlast_the_control_plane(tmp_path):
    with elastic(with_disk_shim(tmp_path)) as cluster:
        hub, both, sick = cluster.nodes
        key_id, secret = new_key(hub, "revoked", *PATIENT)
        with disks("hang-write", sick, both):
            write(hub, "keys", "deactivate", key_id)
            eventually(lambda: {node.chat(secret).status for node in (sick, both)}, {401}, 5)
            sick.kill("controlplane")
            kill(both)

        def rejected_until(condition):
            assert 200 not in (status_with(sick, secret), status_with(both, secret))
            return condition()

        both.spawn("dataplane")
        would_serve_at = time.monotonic() + 8  # after cluster.join_sync_timeout
        until(lambda: rejected_until(lambda: time.monotonic() > would_serve_at), "the time is over", 20)
        assert "lacks revocations" in readiness(both)

        for node in (sick, both):
            node.spawn("controlplane")
        until(lambda: rejected_until(lambda: "all revocations are stored" in sick.log("dataplane")), "released", 30)
        until(lambda: rejected_until(lambda: both.get_status(both.proxy) == 200), "it is ready", 30)


def test_a_hang_of_max_staleness_makes_the_node_unready(tmp_path):
    with elastic(with_disk_shim(tmp_path), CLUSTER_MAX_STALENESS="15s") as cluster:
        hub, _, sick = cluster.nodes
        with disks("hang-sync", sick):
            _, secret = new_key(hub, "new", wait="local")
            until(lambda: "cannot be written to aurora.db" in readiness(sick), lambda: readiness(sick), 30)
        eventually(lambda: sick.chat(secret).status, 200)


def test_a_node_that_left_and_was_removed_can_be_rolled_back():
    cluster = Elastic(Switchable)
    try:
        hub, _, node = cluster.start().nodes
        key_id, secret = new_key(hub, "revoked", *PATIENT)
        _, valid = new_key(hub, "valid", *PATIENT)
        shut_down(node)
        until(lambda: hub.ctl("nodes", "remove", "n3", check=False).returncode == 0, "it is removed")
        hub.ctl("keys", "deactivate", key_id, "--strict", *PATIENT)
        node.spawn("dataplane")
        until(lambda: "has left its cluster" in readiness(node), lambda: readiness(node), 30)

        kill(node)
        node.programs = programs(LATEST)
        start_planes(node)
        node.wait_ready(60)
        assert (node.chat(secret).status, node.chat(valid).status) == (401, 200)
    finally:
        cluster.stop()


def test_a_node_that_cannot_record_that_it_leaves_is_still_waited_for():
    with elastic() as cluster:
        hub, _, node = cluster.nodes
        key_id, _ = new_key(hub, "revoked", *PATIENT)
        # Neither a rename nor a removal succeeds on these.
        Path(node.state, "serving").unlink()
        for name in ("serving", "serving.left"):
            Path(node.state, name, "occupied").mkdir(parents=True)
        shut_down(node)
        cluster.await_status([hub], "n3", "failed")
        assert hub.ctl("keys", "deactivate", key_id, check=False).returncode == 8


def test_after_all_nodes_stopped_at_once_one_of_them_serves_with_its_control_plane():
    with elastic() as cluster:
        leaf = cluster.join("leaf", CLUSTER_HUB="never")
        _, secret = new_key(cluster.nodes[0], "valid", *PATIENT)
        until(Path(leaf.state, "serving").exists, "the leaf may serve alone")
        shut_down(leaf, *cluster.nodes)
        for node in (leaf, cluster.nodes[0]):
            start_planes(node)
            eventually(lambda node=node: status_with(node, secret), 200, 60)
            kill(node)

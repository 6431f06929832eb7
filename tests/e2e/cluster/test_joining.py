"""Who may join a cluster: control planes in real processes, some of which belong there."""

import json
import os
from collections.abc import Callable

import pytest
from support.member import Member, three, whole
from support.node import until

Make = Callable[..., Member]
NO_KEY = {"AURORA_MASTER_KEY": ""}


def cluster_of(node: Member) -> dict:
    """cluster/status over the node's own socket, for nodes without a master key; {} while it is not up."""
    answer = node.ctl("status").stdout
    return json.loads(answer).get("cluster", {}) if answer else {}


def healthy(nodes: list[Member]) -> bool:
    views = [cluster_of(node) for node in nodes]
    return all(view.get("state") == "healthy" and view["healthy_count"] == len(nodes) for view in views)


def joined(node: Member, cluster_id: str) -> bool:
    return cluster_of(node).get("cluster_id") == cluster_id


def refusals(node: Member, other: Member) -> list[str]:
    """What the node's log says of refused joins between it and the other."""
    said = [json.loads(line)["msg"] for line in node.log().splitlines() if "join_refused" in line]
    return [text for text in said if other.id in text]


def refused(member: Member, stranger: Member, *parts: str) -> None:
    """Until one line on each side has all of `parts`; the stranger is of no cluster and the member is unharmed."""
    for node, other in ((member, stranger), (stranger, member)):
        told = until(lambda node=node, other=other: refusals(node, other), f"{node.id} tells of {other.id}", 60)
        assert len(told) == 1 and all(part in told[0] for part in parts), told
    until(lambda: parts[0] in " ".join(cluster_of(stranger)["reasons"]), lambda: f"told in {cluster_of(stranger)}")
    assert cluster_of(stranger)["cluster_id"] == ""
    seen = {row["node_id"]: row["role"] for row in json.loads(member.ctl("nodes", "list").stdout)["nodes"]}
    assert seen.get(stranger.id, "guest") == "guest", seen


def members_key(member: Member) -> str:
    """The id of the key by which members know each other; "" until it is made."""
    answer = member.ctl("cluster", "members-key", "list")
    rows = json.loads(answer.stdout)["keys"] if answer.returncode == 0 else []
    return next((row["id"] for row in rows if row["state"] == "valid"), "")


@pytest.fixture(scope="module")
def home(module_members: Make) -> Member:
    """A cluster of one with a master key."""
    node = module_members("home").start()
    until(lambda: node.get("status").get("cluster_id"), "founds alone", 40)
    return node


@pytest.mark.long
def test_without_any_secret_nodes_form_a_cluster_and_are_told_that_it_is_open(members: Make) -> None:
    nodes = [node.start() for node in three(members, **NO_KEY)]
    until(lambda: healthy(nodes), "three nodes in one cluster", 60)
    for node in nodes:
        view = cluster_of(node)
        assert view["state"] == "healthy" and "any host that reaches port 7947 can join" in view["warnings"][0], view
        assert "AURORA_MASTER_KEY" in view["warnings"][0]
        until(lambda node=node: "any host that reaches port 7947" in node.log(), "the log tells it too")


def test_a_strangers_node_joins_nothing_and_its_keys_are_unknown(home: Member, members: Make) -> None:
    stranger = members("stranger", [home.host], **NO_KEY).start()
    refused(home, stranger, "shares no secret with", "AURORA_MASTER_KEY")
    made = stranger.ctl("keys", "create", "--name", "planted")
    assert made.returncode == 0, made.stderr
    assert "planted" not in home.ctl("keys", "list").stdout
    assert home.get("status")["node_count"] == 1


def test_another_master_key_is_a_strangers(home: Member, members: Make) -> None:
    other = members("other", [home.host], AURORA_MASTER_KEY="another-master-key-9876543210fedcba").start()
    refused(home, other, "shares no secret with")


def test_a_join_token_is_ignored_with_a_warning(home: Member, members: Make) -> None:
    token = "aurora-join-00c0ffee-" + "A" * 43
    guest = members("guest", [home.host], CLUSTER_JOIN_TOKEN=token).start()
    until(lambda: joined(guest, home.get("status")["cluster_id"]), "joins with the master key", 60)
    assert "cluster.join_token is no longer a setting" in guest.log()
    assert token not in guest.log()
    guest.stop()


def test_a_node_whose_only_secret_was_a_join_token_admits_no_stranger(members: Make) -> None:
    former = members("former", CLUSTER_JOIN_TOKEN="aurora-join-00c0ffee-" + "A" * 43, **NO_KEY).start()
    until(lambda: cluster_of(former).get("cluster_id"), "it has created a cluster", 60)
    stranger = members("stranger", [former.host], **NO_KEY).start()
    refused(former, stranger, "shares no secret")


@pytest.mark.long
def test_the_master_key_can_be_changed_node_by_node(members: Make) -> None:
    nodes = [node.start() for node in three(members)]
    until(lambda: whole(nodes), "three nodes in one cluster", 60)
    until(lambda: members_key(nodes[0]) and len({members_key(n) for n in nodes}) == 1, "the members have a key", 60)
    for node in nodes:
        node.stop()
        node.extra["AURORA_MASTER_KEY"] = "the-next-master-key-0f1e2d3c4b5a6978"
        node.start()
        until(lambda: healthy(nodes), f"{node.id} is back", 60)
    assert not any("join_refused" in node.log() for node in nodes)


@pytest.mark.long
def test_a_member_of_a_cluster_that_was_open_stays_when_it_is_closed(members: Make) -> None:
    first = members("n1", **NO_KEY).start()
    second = members("n2", [first.host], **NO_KEY).start()
    until(lambda: healthy([first, second]), "two nodes without a secret", 60)
    first.stop()
    first.extra["AURORA_MASTER_KEY"] = "the-first-master-key-0f1e2d3c4b5a6978"
    first.extra["CLUSTER_ADMIT_UNPROVEN"] = "true"
    first.start()
    until(lambda: healthy([first, second]), "n2 stays", 60)
    until(lambda: members_key(second), "and gets the members' key", 60)
    first.stop()
    first.extra["CLUSTER_ADMIT_UNPROVEN"] = "false"
    first.start()
    second.stop()
    second.extra["CLUSTER_ADMIT_UNPROVEN"] = "false"
    second.start()
    until(lambda: healthy([first, second]), "the members know each other by that key", 60)
    late = members("late", [second.host], **NO_KEY).start()
    refused(second, late, "shares no secret with")
    assert os.path.exists(f"{late.dir}/state/election.db")

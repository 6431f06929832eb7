"""tools/bench --sweep leaves nothing out."""

from support.node import Node
from support.sweep import coverage


def test_each_call_and_route_has_a_load_or_a_stated_reason(node: Node) -> None:
    assert coverage.gaps(node, coverage.loads()) == []


def test_a_route_without_a_load_is_named_with_its_call(node: Node) -> None:
    others = [load for load in coverage.loads() if load.name not in ("GET access/review", "client /key")]
    missing = [gap.removesuffix(" has neither a load nor a reason") for gap in coverage.gaps(node, others)]
    assert missing == ["/key (KeyPage)", "GET access/review", "ReviewAccess"]

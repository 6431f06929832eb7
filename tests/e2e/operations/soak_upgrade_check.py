"""`aurora-ctl upgrade check` of this version against a running node of the last release."""

import pytest
from support import released

from operations import test_upgrade_check as check
from operations.test_upgrade_check import affected

node = check.node
test_nothing_affected = check.test_a_gateway_without_teams_and_rules_is_not_affected
test_all_nodes = check.test_only_a_node_that_is_down_is_reported_as_unchecked
test_everything_affected = check.test_each_key_object_and_rule_that_a_new_default_affects_is_named


@pytest.fixture
def programs():
    return released.programs(released.LATEST)


def test_a_disabled_provider_that_variables_hide_is_named(node):
    url = f"http://{node.host}:9400/v1"
    released.admin(node, "PUT", "providers/openai", {"type": "openai", "base_url": url, "enabled": False})
    node.end()
    node.extra_env |= {"OPENAI_BASE_URL": url, "OPENAI_API_KEY": "of-the-node"}
    for plane in ("controlplane", "dataplane"):
        node.spawn(plane)
    node.wait_ready()
    assert ("disabled-providers", "openai") in affected(node)

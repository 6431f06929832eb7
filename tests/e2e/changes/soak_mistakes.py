"""All ordinary mistakes, against the time in which they must be named or reverted."""

import pytest
from support.mistakes import MISTAKES, RATE, alarms, alias, apply, changes, events, name_and_undo, provider
from support.node import until

from changes.test_alarms import company  # noqa: F401
from changes.test_revert import WATCHED, WRONG, revert_after_kill


@pytest.mark.parametrize("mistake", WRONG)
def test_it_reverts_itself_within_30_s_although_its_node_is_killed(mistake):
    took = revert_after_kill(mistake)
    print(f"{mistake}: reverted after {took:.1f} s")
    assert took < 30


@pytest.mark.parametrize("mistake", MISTAKES)
def test_it_is_named_within_15_s_and_one_command_restores_the_traffic(company, mistake):  # noqa: F811
    alarm, took = name_and_undo(company, mistake, 15)
    print(f"{mistake}: {took:.1f} s: {alarm['message']}")


def send_rarely(company, model, every, done):  # noqa: F811
    """Sends one request for `every` of the company's until `done`, and returns the statuses."""
    statuses = []
    while not done():
        assert len(statuses) < 20, statuses
        statuses.append(company.nodes[len(statuses) % 3].chat(company.keys["ads"], model).status)
        due = len(company.statuses) + every
        until(lambda due=due: len(company.statuses) >= due, "the traffic goes on", 60)
    return statuses


def test_an_alias_with_4_percent_of_the_traffic_is_missed(company):  # noqa: F811
    first, second, _ = company.nodes
    apply(first, [alias("main/demo", "small")])
    assert first.chat(company.keys["ads"], "small").status == 200
    first.ctl("aliases", "delete", "small")
    statuses = send_rarely(company, "small", 24, lambda: alarms(second))
    [alarm] = alarms(second)
    print(f"after {len(statuses)} requests: {alarm['message']}")
    assert (alarm["entity"], alarm["change_id"]) == ("Alias small", changes(first)[0]["id"])
    first.ctl("undo")
    company.await_calm()


def test_a_wrong_url_at_six_requests_a_minute_reverts_itself(company):  # noqa: F811
    first = company.nodes[0]
    apply(first, [("Provider", "rare", provider(company.url)[2])])
    assert first.chat(company.keys["ads"], "rare/demo").status == 200
    apply(first, [("Provider", "rare", provider(company.dead_url)[2])], *WATCHED)
    assert send_rarely(company, "rare/demo", 10 * RATE, lambda: events(first, "change_reverted")) == [502] * 5
    assert first.chat(company.keys["ads"], "rare/demo").status == 200

"""Teams, their budgets and the reports that name teams and people. Source: docs/reference/teams-and-people.md."""

import csv
import json
import subprocess
import time
from pathlib import Path

import pytest
from support.exporting import set_price
from support.node import BIN, Node, until
from support.released import admin


@pytest.fixture(scope="module")
def node():
    own = Node(AURORA_QUOTA_PARK="1s")  # A refund can take longer than the default on a busy host.
    try:
        set_price(own.start(), 1000)
        yield own
    finally:
        own.stop()


def ctl(node, *args):
    return json.loads(node.ctl(*args).stdout)


def new_key(node, name, *flags):
    return ctl(node, "keys", "create", "--name", name, "--wait", "all", *flags)["value"]


def budgets_under(node, path):
    budgets = admin(node, "GET", "budgets")["budgets"]
    return {b["scope"]: b["limit_usd"] for b in budgets if b["scope"].startswith(f"path:{path}")}


def wait_for_requests(node, path, count):
    until(lambda: ctl(node, "usage", "summary", "--user-path", path)["total"]["requests"] == count, "all is logged")


def test_a_teams_budgets_are_ordinary_budgets(node, tmp_path):
    node.ctl("teams", "create", "legal", "--budget", "500", "--person-budget", "50")
    assert budgets_under(node, "/legal") == {"path:/legal": 500, "path:/legal/*": 50}
    node.ctl("teams", "set", "legal", "--display-name", "Legal & Co")
    node.ctl("budgets", "set", "/legal", "--usd", "600")
    team = ctl(node, "teams", "get", "legal")
    assert (team["display_name"], team["budget_usd"], team["person_budget_usd"]) == ("Legal & Co", 600, 50)

    file = tmp_path / "policy.yaml"
    file.write_text("kind: Team\nname: /legal/eu/tax\nspec: {budget_usd: 7}")
    node.ctl("apply", "-f", str(file), "--wait", "all")
    assert budgets_under(node, "/legal/eu") == {"path:/legal/eu/tax": 7}
    node.ctl("diff", "-f", str(file))

    rejected = node.ctl("teams", "create", "void", "--budget", "1", "--person-budget", "-1", check=False)
    assert rejected.returncode != 0 and "person" in rejected.stderr
    assert budgets_under(node, "/void") == {}


@pytest.mark.parametrize(
    ("flags", "meant"),
    [
        (["--team", "sales", "--models", "demo/demo-solw"], "demo/demo-slow"),
        (["--team", "sales/apac"], ""),
        (["--team", "sales2"], ""),
    ],
)
def test_a_near_miss_gets_a_warning(node, flags, meant):
    node.ctl("teams", "set", "sales")
    warning = node.ctl("keys", "create", "--name", "typed", *flags).stderr
    assert warning.partition("did you mean ")[2].rstrip("?\n") == meant, warning


@pytest.mark.parametrize("flags", [["--user-path", "/slaes"], ["--team", "sale/emea"]])
def test_a_near_miss_of_a_team_is_rejected(node, flags):
    node.ctl("teams", "set", "sales")
    rejected = node.ctl("keys", "create", "--name", "typed", *flags, check=False)
    assert rejected.returncode != 0 and "write /sales," in rejected.stderr


def test_the_budget_per_person_names_who_is_out_and_spares_subteams(node):
    node.ctl("teams", "create", "eng", "--budget", "100", "--person-budget", "0.1")
    node.ctl("teams", "create", "eng/ml")
    laptop, desktop = (new_key(node, name, "--team", "eng", "--owner", "ann") for name in ("laptop", "desktop"))
    colleague = new_key(node, "bob", "--team", "eng", "--owner", "bob")
    subteam = new_key(node, "trainer", "--team", "eng/ml")
    bot = new_key(node, "ci", "--user-path", "/eng/ci")

    # Each reserves up to $0.03 and costs $0.011, so the later ones need the refunds of those just before them.
    assert [node.chat(laptop, max_tokens=5).status for _ in range(7)] == [200] * 7
    assert [node.chat(key, text="x" * 150, max_tokens=5).status for key in (laptop, desktop)] == [429, 429]
    assert [node.chat(key, max_tokens=5).status for key in (colleague, bot)] == [200, 200]
    for key in (subteam, new_key(node, "unowned", "--team", "eng")):
        assert {node.chat(key, max_tokens=5).status for _ in range(14)} == {200}
    wait_for_requests(node, "/eng", 7 + 4 + 2 * 14)

    def states():
        return {person["name"]: person["state"] for person in ctl(node, "people", "list", "--team", "eng")["people"]}

    until(lambda: states() == {"ann": "over_budget", "bob": "active"}, "her budget is shown as used up")
    limits = {limit["user_path"]: limit for limit in admin(node, "GET", "limits?people=true")["limits"]}
    assert (limits["/eng/*"]["people_over_budget"], limits["/eng/*"]["people"][0]["user_path"]) == (1, "/eng/ann")
    assert limits["/eng"]["forecast"] > 0
    teams = {team["user_path"]: team for team in admin(node, "GET", "usage/teams")["teams"]}
    assert teams["/eng"]["people"] == 2
    assert {key["name"] for key in ctl(node, "people", "get", "Ann")["keys"]} == {"laptop", "desktop"}


def test_the_monthly_export_keeps_names_as_text_and_shows_what_is_estimated(node, tmp_path):
    node.ctl("teams", "create", "shop/eu")
    owned = new_key(node, "owned", "--team", "shop/eu", "--owner", "=zoë+1")
    bot = new_key(node, "bot", "--user-path", "/shop/bot")
    assert [node.chat(owned).status, node.chat(owned, "demo/demo-slow").status, node.chat(bot).status] == [200] * 3
    wait_for_requests(node, "/shop", 3)

    export = ["usage", "export", "--month", "this-month", "--team", "shop"]
    subprocess.run([f"{BIN}/aurora-ctl", "--addr", f"unix://{node.socket}", *export], cwd=tmp_path, check=True)
    text = Path(tmp_path, time.strftime("aurora-usage-%Y-%m-shop.csv", time.gmtime())).read_text("utf-8-sig")
    rows = {(r["team"], r["person"], r["model"]): r for r in csv.DictReader(text.splitlines())}
    assert {
        names: (row["estimated_cost_usd"] == row["cost_usd"], row["estimated_requests"]) for names, row in rows.items()
    } == {
        ("/shop", "", "demo"): (False, "0"),
        ("/shop/eu", "'=zoë+1", "demo"): (False, "0"),
        ("/shop/eu", "'=zoë+1", "demo-slow"): (True, "1"),
    }


def test_the_prompt_log_keeps_what_was_typed_and_audits_its_readers(node):
    workflow = {"kind": "Workflow", "name": "/#/logged", "spec": {"features": {"audit": True}}}
    admin(node, "POST", "apply?wait=all", {"documents": [workflow]})
    messages = [{"role": "system", "content": "Be an agent. " * 4000}, {"role": "user", "content": "Drop the table"}]
    sent = node.chat(new_key(node, "agent", "--team", "logged"), messages=messages).headers["x-request-id"]
    wait_for_requests(node, "/logged", 1)

    def readings():
        return node.ctl("audit", "list").stdout.count("read_prompt")

    assert "Drop the" not in str(admin(node, "POST", "explain", {"request_id": sent, "without_texts": True}))
    assert readings() == 0
    logged = admin(node, "POST", "explain", {"request_id": sent})["request_text"]
    assert len(logged.encode()) <= 16384 and json.loads(logged)["messages"][-1] == messages[-1]
    assert readings() == 1

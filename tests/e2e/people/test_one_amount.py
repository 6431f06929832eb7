"""The portal, the Teams page, the monthly export and the exported records agree on what a person has spent."""

import csv
from contextlib import ExitStack
from decimal import Decimal

import pytest
from support.collector import Collector
from support.exporting import export_to, set_price
from support.node import free_address, until
from support.openid import NONE
from support.released import admin
from support.sign_in import direct, running_company

pytestmark = pytest.mark.skipif(bool(NONE), reason=NONE)

ANN = "ann@example.com"


def nano(usd):
    return int(Decimal(str(usd)) * 10**9)


def test_every_view_gives_the_same_amount():
    with ExitStack() as stack:
        host = free_address()
        collector = Collector(host)
        stack.callback(collector.stop)
        company = stack.enter_context(running_company(**export_to(host)))
        node = company.nodes[0]
        set_price(node, 7.77)

        def key(name, *flags):
            return company.ctl("keys", "create", "--name", name, "--team", "eng", *flags)["value"]

        application = key("application", "--person-from-body", "true")
        for each in company.nodes:
            assert each.chat(application, user="bob@example.com").status == 200
        for token in (key("laptop", "--owner", ANN), company.sign_in("ann")["access_token"], application):
            assert {each.chat(token, user=ANN).status for each in company.nodes} == {200}

        until(lambda: len(collector.find(person=ANN, team="/eng")) == 9, "her records are exported", 60)
        records = collector.find(person=ANN)
        assert {record["auth_key_name"] for record in records} == {"laptop", "eng", "application"}
        spent = sum(record["cost_nano_usd"] for record in records)
        assert spent > 0

        until(lambda: admin(node, "GET", f"people/{ANN}")["person"]["cost_nano_usd"] == spent, "her page has it all")
        members = admin(node, "GET", "usage/teams?user_path=/eng&period=this_month")["teams"]
        assert [member["cost_nano_usd"] for member in members if member["person"] == ANN] == [spent]

        rows = csv.DictReader(node.ctl("usage", "export", "--month", "this-month", "-f", "-").stdout.splitlines())
        assert [nano(row["cost_usd"]) for row in rows if row["person"] == ANN] == [spent]

        portal = company.sign_in("ann", client_id="aurora-web", redirect_uri=f"{company.url}/key")["access_token"]
        usage = direct().get(f"{company.url}/oauth/account/usage", headers={"authorization": f"Bearer {portal}"})
        assert nano(usage.json()["total"]["cost_usd"]) == spent

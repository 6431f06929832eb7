"""`usage reconcile`, after a month of requests on a node whose clock the test moves. Only mocks are called."""

import csv
import json
import os
import random
import shlex
import subprocess
from contextlib import ExitStack, contextmanager
from dataclasses import replace
from datetime import UTC, datetime, timedelta

import pytest
from support import usage_rows
from support.billing_apis import ADMIN_KEY, DAY, Anthropic, OpenAi, Use, rfc3339
from support.clock import Clock
from support.company_proxy import CompanyProxy
from support.elastic import elastic, eventually, kill
from support.manual import ROOT, blocks
from support.node import BIN, Node
from support.released import admin
from support.upstream import Certificates

SECRETS = {
    "key_main": "sk-main-0123456789-aaaa",
    "key_second": "sk-second-0123456789-bbbb",
    "key_laptop": "sk-laptop-0123456789-cccc",
    "key_next": "sk-next-0123456789-dddd",
}
START = (datetime.now(UTC).replace(day=1) + timedelta(days=32)).replace(day=1, hour=0, minute=0, second=0)
FIRST_DAY = int(START.timestamp() // DAY)
DAYS = ((START + timedelta(days=32)).replace(day=1) - START).days
USAGE, UNREACHABLE, FORBIDDEN, NOT_FOUND, PARTIAL, DIFF = 2, 3, 4, 5, 8, 9


def date_of(day):
    """Days count from 0, which is the first of the month."""
    return rfc3339((FIRST_DAY + day) * DAY)[:10]


def reconcile_at(node, vendor, *flags, code=0, url=None, env=None, stdin=None):
    """The URL is always that of a mock, and the shell's own keys and proxies are not passed on."""
    variables = {name: value for name, value in os.environ.items() if not name.upper().endswith(("_KEY", "_PROXY"))}
    variables |= {f"{vendor.NAME.upper()}_ADMIN_KEY": ADMIN_KEY} if env is None else env
    command = [f"{BIN}/aurora-ctl", "--addr", f"unix://{node.socket}", "usage", "reconcile", vendor.NAME]
    command += ["--url", url or vendor.url, *flags]
    done = subprocess.run(command, env=variables, input=stdin, capture_output=True, text=True, timeout=60)
    assert done.returncode == code, done.stderr + done.stdout
    assert ADMIN_KEY not in done.stdout + done.stderr
    return done


class Month:
    """The providers `main`, from the settings, and `second`, which is stored, share one account."""

    def __init__(self, kind, clock, stack, before_traffic):
        self.clock, self.random, self.sent = clock, random.Random(1), 0
        self.models = list(kind.PRICES)[:3]
        self.go_to(0)
        self.vendor = kind(clock, SECRETS)
        stack.callback(self.vendor.stop)
        toml = "".join(
            f'[providers.{name}]\ntype = "{kind.NAME}"\nbase_url = "{self.vendor.url}/v1"\napi_key = "{secret}"\n'
            for name, secret in (("main", SECRETS["key_main"]), ("elsewhere", "sk-of-another-account-zzzz"))
        )
        self.node = Node(toml, AURORA_STORAGE_TRAFFIC_MAX_AGE="90d", AURORA_CACHE_MAX_BYTES="16MiB")
        stack.callback(self.node.stop)
        self.node.start()
        before_traffic(self)
        self.key = self.node.create_key()[1]
        self.store_provider("key_second")

    def store_provider(self, key_id):
        path = f"{self.node.dir}/key"
        with open(path, "w") as file:
            file.write(SECRETS[key_id])
        flags = ["--type", self.vendor.NAME, "--base-url", f"{self.vendor.url}/v1", "--api-key-file", path]
        self.node.ctl("providers", "set", "second", *flags, "--wait", "all")

    def go_to(self, day):
        self.clock.move_to((FIRST_DAY + day + 0.5) * DAY)

    def tokens(self):
        return {name: self.random.randrange(20_000, 50_000) for name in self.vendor.TOKEN_TYPES}

    def send(self, model, provider="main", extra=None, **use):
        tokens = self.tokens() | ({"cached": 0} if use.get("batch") else {})
        content = json.dumps({"use": {"tokens": tokens} | use} | (extra or {}))
        body = {"model": f"{provider}/{model}", "max_tokens": 9, "messages": [{"role": "user", "content": content}]}
        headers = {"authorization": f"Bearer {self.key}"}
        response = self.node.request(self.node.proxy, "POST", self.vendor.MODEL_PATH, body, headers)
        assert response.status == 200, response.body
        self.sent += 1
        return response

    def await_totals(self):
        def counted():
            groups = admin(self.node, "GET", f"usage/summary?since={date_of(0)}&group_by=model")["groups"]
            return sum(group["requests"] for group in groups if group["group"])

        eventually(counted, self.sent)

    def serve(self, on_day=lambda day: None):
        for day in range(DAYS):
            self.go_to(day)
            on_day(day)
            for model in self.models:
                self.send(model)
            self.send(self.models[0], "second")
            self.send(self.models[0], "elsewhere")
        self.go_to(DAYS + 3)
        self.await_totals()
        return self

    def bill_unseen(self, days, key_id, model):
        uses = [Use(FIRST_DAY + day, key_id, model, self.tokens()) for day in days]
        self.vendor.terms.unseen += uses
        return uses

    def served(self, model):
        return [use for use in self.vendor.served if use.model == model]

    def run(self, *flags, **options):
        return reconcile_at(self.node, self.vendor, *flags, **options)

    def reconcile(self, *flags, **options):
        result = json.loads(self.run("-o", "json", *flags, **options).stdout)
        explained = sum(finding["nano_usd"] for finding in result["findings"]) + result["within_tolerance_nano_usd"]
        assert explained == result["difference_nano_usd"] == result["billed_nano_usd"] - result["recorded_nano_usd"]
        for finding in result["findings"]:
            assert sum(day["nano_usd"] for day in finding["days"]) == finding["nano_usd"], finding
        return result

    def correct(self, commands):
        for command in commands:
            program, *arguments = shlex.split(command)
            assert program == "aurora-ctl"
            self.node.ctl(*arguments)


def amounts(result):
    """The dollars by cause."""
    causes = {finding["cause"] for finding in result["findings"]}
    return {cause: sum(one["usd"] for one in result["findings"] if one["cause"] == cause) for cause in causes}


def about(expected):
    return pytest.approx(expected, rel=0.01)


@contextmanager
def new_month(kind, folder, before_traffic=lambda month: None):
    with pytest.MonkeyPatch.context() as patch, ExitStack() as stack:
        yield Month(kind, Clock(folder, patch), stack, before_traffic)


class OneMonth:
    """The tests of each vendor share a month, and change only how it is billed."""

    @pytest.fixture(scope="class")
    @classmethod
    def served_month(cls, tmp_path_factory):
        with new_month(cls.kind, tmp_path_factory.mktemp("clock")) as month:

            def add_special_requests(day):
                if day == 6:
                    repeated = month.tokens()
                    month.send(month.models[0], tokens=repeated)
                    assert month.send(month.models[0], tokens=repeated).headers["x-aurora-cache"] == "hit"
                if day % 5 == 0:
                    month.send(month.models[0], "second", batch=True)
                    month.send(month.models[0], searches=3 * (cls.kind is Anthropic))

            yield month.serve(add_special_requests)

    @pytest.fixture
    def month(self, served_month):
        served_month.vendor.reset_terms()
        return served_month

    def test_an_honest_month_has_no_finding(self, month):
        result = month.reconcile("--check", "--tolerance", "0")
        assert (result["findings"], result["commands"], result["notes"]) == ([], [], [])
        assert (result["first_day"], result["last_day"]) == (date_of(0), date_of(DAYS - 1))
        assert result["providers"] == ["main", "second"]
        assert result["billed_usd"] == pytest.approx(month.vendor.total(month.vendor.served))
        assert month.run("--month", date_of(0)[:7]).stdout.endswith("difference $0.00\n\nNo findings.\n")

    def test_the_command_of_the_guide_compares_the_last_month(self, month):
        [example] = blocks(ROOT / "docs/guides/month-end.md", "bash")
        words = shlex.split(example)
        assert words[:4] == ["aurora-ctl", "usage", "reconcile", "openai"]
        assert month.run(*words[4:]).stdout.startswith(f"{date_of(0)} to {date_of(DAYS - 1)}")

    def test_without_hints_named_providers_are_set_against_any_key(self, month):
        month.vendor.terms.lists_keys = False
        bypass = month.vendor.total(month.bill_unseen(range(8), "key_laptop", month.models[0]))
        assert "--provider" in month.run(code=NOT_FOUND).stderr
        result = month.reconcile("--provider", "main,second")
        assert amounts(result) == {"other_key": about(bypass)}
        assert any("may not list" in note for note in result["notes"])

    def test_a_damaged_bill_is_an_error(self, month):
        def replacing(old, new):
            return lambda page: json.loads(json.dumps(page).replace(old, new).replace(old.upper(), new))

        for edit, message in (
            (lambda page: [], "it has no list"),
            (lambda page: page | {"data": [7]}, "has no time"),
            (lambda page: page | {"has_more": True, "next_page": "page=/0"}, "do not end"),
            (replacing('"usd"', '"eur"'), "not in US dollars"),
        ):
            month.vendor.terms.edit = edit
            done = month.run("--check", code=1)
            assert message in done.stderr and done.stdout == ""


class TestOpenAi(OneMonth):
    kind = OpenAi

    def test_unfinished_days_are_left_out(self, month):
        month.bill_unseen([DAYS - 1], "key_laptop", month.models[0])
        result = month.reconcile("--check", "--delay", "96h")
        assert result["last_day"] == date_of(DAYS - 2) and date_of(DAYS - 1) in result["notes"][0]

        called = month.vendor.admin_requests
        assert "are left out" in month.run("--month", "this-month", "--delay", "96h").stderr
        assert month.vendor.admin_requests == called

    def test_a_request_that_is_billed_after_midnight_is_no_finding(self, month, monkeypatch):
        late = next(use for use in month.served(month.models[1]) if use.day == FIRST_DAY + 9)
        monkeypatch.setattr(late, "day", late.day + 1)
        assert amounts(month.reconcile("--check")) == {}

    def test_a_leaked_key_is_not_taken_for_lost_usage(self, month):
        daily = month.bill_unseen(range(10, 20), "key_main", month.models[0])
        never_requested = month.bill_unseen([4], "key_second", month.models[1])
        findings = month.reconcile("--check", code=DIFF)["findings"]
        assert {(one["cause"], one["key_id"], one["first_day"]): one["usd"] for one in findings} == {
            ("own_key", "key_main", date_of(10)): about(month.vendor.total(daily)),
            ("own_key", "key_second", date_of(4)): about(month.vendor.total(never_requested)),
        }

    def test_known_spend_beside_the_gateway_can_be_ignored(self, month):
        month.bill_unseen([1, 2], "key_laptop", month.models[0])
        month.bill_unseen([3], None, month.models[0])
        assert {finding["key_id"] for finding in month.reconcile()["findings"]} == {"key_laptop", "none"}
        month.run("--check", "--ignore-key", "key_laptop", code=DIFF)
        month.run("--check", "--ignore-key", "key_laptop,none")

    def test_the_rows_of_tables_and_csv_add_up(self, month):
        month.vendor.terms.discounts = lambda use: 0.9
        month.bill_unseen([1, 2], "key_laptop", month.models[0])
        result = month.reconcile()
        for flags, count in (((), 4), (("--by-day",), 3 * DAYS + 2)):
            rows = list(csv.DictReader(month.run("-o", "csv", *flags).stdout.splitlines()))
            assert sum(int(row["nano_usd"]) for row in rows) == result["difference_nano_usd"]
            assert len([row for row in rows if row["cause"] != "within_tolerance"]) == count
        table = month.run().stdout
        assert "name of key_laptop" in table and table.endswith("".join(f"  {one}\n" for one in result["commands"]))

    def test_keys_that_end_alike_are_compared_as_one_until_the_operator_matches_them(self, month):
        month.vendor.terms.hints = {"key_laptop": "sk-abc...aaa"}
        bypass = month.vendor.total(month.bill_unseen(range(8), "key_laptop", month.models[0]))
        result = month.reconcile()
        assert amounts(result) == {"own_key": about(bypass)}
        assert result["findings"][0]["key_id"] == "key_laptop+key_main"
        assert "--match main/environment=KEY_ID" in result["notes"][0]

        result = month.reconcile("--match", "main/environment=key_main")
        assert (amounts(result), result["notes"]) == ({"other_key": about(bypass)}, [])

    def test_a_named_provider_of_another_account_is_left_out(self, month):
        result = month.reconcile("--check", "--provider", "main,second,elsewhere")
        assert "elsewhere/environment is no key of this account" in result["notes"][0]

    def test_the_admin_key_comes_from_the_shell_or_a_file_and_reaches_no_node(self, month, tmp_path):
        (tmp_path / "key").write_text(ADMIN_KEY + "\n")
        month.run("--admin-key-file", str(tmp_path / "key"), env={})
        month.run("--admin-key-file", "-", env={}, stdin=ADMIN_KEY)
        assert "_ADMIN_KEY" in month.run(env={"OPENAI_API_KEY": ADMIN_KEY}, code=USAGE).stderr
        assert "not the key" in month.run("--admin-key-file", ADMIN_KEY, code=USAGE).stderr
        month.run("--admin-key-file", "-", stdin=f"{ADMIN_KEY}\nsecond line", code=USAGE)
        found = subprocess.run(["grep", "-rlF", ADMIN_KEY, month.node.dir], capture_output=True, text=True)
        assert found.stdout == ""

    def test_wrong_flags_are_rejected(self, month):
        for flag, value in (
            ("--month", "yesterday"),
            ("--month", date_of(DAYS + 40)[:7]),
            ("--delay", "soon"),
            ("--tolerance", "101"),
            ("--match", "main=key_main"),
            ("--match", "main/environment"),
        ):
            assert flag in month.run(flag, value, code=USAGE).stderr
        for flag, value in (("--provider", "mian"), ("--match", "main/x=key_main"), ("--match", "second/main=key_x")):
            assert flag in month.run(flag, value, code=NOT_FOUND).stderr


class TestAnthropic(OneMonth):
    kind = Anthropic

    def test_searches_that_are_billed_without_a_model_are_no_wrong_price(self, month):
        month.vendor.terms.searches_have_model = False
        month.run("--check", "--tolerance", "0")
        month.vendor.terms.discounts = lambda use: 0.5
        assert set(amounts(month.reconcile("--tolerance", "0"))) == {"discount"}

    def test_usage_that_was_not_billed_is_unexplained(self, month, monkeypatch):
        unbilled = month.served(month.models[2])[3:5]
        monkeypatch.setattr(month.vendor, "served", [use for use in month.vendor.served if use not in unbilled])
        assert amounts(month.reconcile()) == {"unexplained": about(-month.vendor.total(unbilled))}

    def test_errors_of_the_vendor_say_what_to_do(self, month):
        from_stdin = ("--admin-key-file", "-")
        assert "does not accept" in month.run(*from_stdin, stdin="sk-wrong", code=FORBIDDEN).stderr
        assert "use an admin key" in month.run(*from_stdin, stdin=SECRETS["key_main"], code=FORBIDDEN).stderr
        assert "check --url" in month.run(url=f"{month.vendor.url}/other", code=1).stderr
        month.vendor.terms.failures = [429, 503]
        month.run("--check")
        month.vendor.terms.failures = [429] * 3
        assert "rate limit" in month.run(code=1).stderr

    def test_days_after_the_last_refresh_are_left_out(self, month):
        month.vendor.terms.refreshed_at = (FIRST_DAY + 20.7) * DAY
        assert month.reconcile("--check")["last_day"] == date_of(19)

    def test_the_variable_of_the_sdk_may_have_the_admin_key(self, month):
        month.run(env={"ANTHROPIC_API_KEY": ADMIN_KEY})
        month.run(env={"ANTHROPIC_API_KEY": "sk-wrong", "ANTHROPIC_ADMIN_KEY": ADMIN_KEY})


@pytest.mark.parametrize("kind", [OpenAi, Anthropic])
def test_a_discount_a_wrong_price_a_second_key_and_lost_rows_are_found_and_corrected(kind, tmp_path):
    with new_month(kind, tmp_path) as month:
        vendor, (first, _, mispriced) = month.serve().vendor, month.models
        at_catalog_price = vendor.list_total(month.served(mispriced))
        vendor.terms.discounts = lambda use: 0.8
        vendor.terms.prices[mispriced]["output"] *= 1.5
        other_key = month.bill_unseen(range(3, 12), "key_laptop", first)
        lost = [
            replace(use, tokens={name: count // 2 for name, count in use.tokens.items()})
            for use in month.served(first)
            if use.key_id == "key_main" and use.day - FIRST_DAY in (7, 8)
        ]
        vendor.terms.unseen += lost

        result = month.reconcile("--check", code=DIFF)
        not_correctable = {"other_key": about(vendor.total(other_key)), "lost_usage": about(vendor.total(lost))}
        assert amounts(result) == not_correctable | {
            "discount": about(-0.2 * vendor.list_total(vendor.served)),
            "wrong_price": about(vendor.list_total(month.served(mispriced)) - at_catalog_price),
        }
        by_cause = {finding["cause"]: finding for finding in result["findings"]}
        assert (by_cause["wrong_price"]["model"], by_cause["other_key"]["key_id"]) == (mispriced, "key_laptop")
        assert [day["day"] for day in by_cause["lost_usage"]["days"]] == [date_of(7), date_of(8)]
        assert f"aurora-ctl pricing set main/@{date_of(0)} --multiplier 0.8" in result["commands"]

        *prices, reprice = result["commands"]
        month.correct(prices)
        between = month.reconcile()
        assert (set(amounts(between)), between["commands"]) == ({"not_repriced", *not_correctable}, [reprice])
        month.correct([reprice])
        assert amounts(month.reconcile()) == not_correctable


def test_the_commands_correct_estimates_stored_prices_and_discounts_that_change(tmp_path):
    with new_month(OpenAi, tmp_path) as month:
        vendor, (first, stored, batched) = month.vendor, month.models
        odd_name = "a;b'$(c)/unheard-of"  # Clients choose the names of models.
        month.node.ctl(
            "pricing", "set", f"main/{stored}@{date_of(0)}", "--input", "4", "--output", "1", "--wait", "all"
        )
        month.models = [first, stored, "unheard-of"]
        month.send(odd_name)
        month.vendor.served[-1].model = "unheard-of"
        month.serve(lambda day: month.send(batched, batch=True))
        vendor.terms.prices[batched]["input"] *= 2
        vendor.terms.prices[stored] |= {"cached": 0.075, "output": 3.125}  # `pricing set` rejects "3.125".
        vendor.terms.discounts = lambda use: 0.7 if use.model == first and 10 <= use.day - FIRST_DAY < 20 else 1

        result = month.reconcile()
        assert {(finding["cause"], finding["model"]) for finding in result["findings"]} == {
            ("estimated_price", "unheard-of"),
            ("wrong_price", stored),
            ("wrong_price", batched),
            ("discount", first),
        }
        month.correct(result["commands"])

        # No price can be stored for the odd name, so its request is all that remains.
        result = month.reconcile()
        assert [(one["cause"], one["last_day"]) for one in result["findings"]] == [("estimated_price", date_of(0))]
        assert (result["commands"], result["within_tolerance_usd"]) == ([], pytest.approx(0, abs=0.01))


def test_a_discount_is_found_without_list_prices_and_although_it_was_stored_late(tmp_path):
    with new_month(OpenAi, tmp_path) as month:

        def store_discount(day):
            if day == 20:
                month.send(month.models[0])
                month.go_to(20.1)
                month.node.ctl("pricing", "set", "main/", "--multiplier", "0.85", "--wait", "all")

        month.serve(store_discount)
        month.vendor.terms.discounts = lambda use: 0.85
        for list_prices_from in (FIRST_DAY + 16, FIRST_DAY + DAYS):
            month.vendor.terms.list_prices_from = list_prices_from
            result = month.reconcile()
            assert set(amounts(result)) == {"discount"}
        month.correct(result["commands"])
        month.run("--check")


def test_a_rotated_key_and_estimated_usage_are_no_bypass(tmp_path):
    with new_month(OpenAi, tmp_path) as month:
        model = month.models[0]

        def on_day(day):
            if day == 12:
                month.store_provider("key_next")
            if day == 14:
                tokens = {"input": 150_000, "cached": 0, "output": 1}
                month.send(model, extra={"without_usage": True, "text": "word " * 80_000}, tokens=tokens)

        result = month.serve(on_day).reconcile("--tolerance", "0")
        assert amounts(result) == {"estimated_usage": about(result["difference_usd"])}
        assert "set against those of key key_second" in result["notes"][0]
        assert month.reconcile("--match", "second/main=key_second,second/main=key_next")["notes"] == []


def test_usage_without_a_credential_is_set_against_auroras_own_key_first(tmp_path):
    def write_earlier_release(month):
        start_us = (FIRST_DAY * DAY + 60) * 10**6
        row = usage_rows.Row(start_us, "k", "/", "main", "gpt-4.1", 200, "success", 1, 500_000, 0, 10**9)
        usage_rows.write(f"{month.node.state}/traffic.db", "local", [row])
        month.sent += 1

    with new_month(OpenAi, tmp_path, write_earlier_release) as month:
        for key_id in ("key_laptop", "key_main"):
            month.vendor.terms.unseen.append(Use(FIRST_DAY, key_id, "gpt-4.1", {"input": 500_000}))
        month.send("gpt-4.1")
        month.go_to(DAYS + 3)
        month.await_totals()
        assert [(one["key_id"], one["usd"]) for one in month.reconcile()["findings"]] == [("key_laptop", 1)]


def test_the_check_fails_while_a_node_is_missing(tmp_path, monkeypatch):
    clock = Clock(tmp_path, monkeypatch)
    clock.move_to((FIRST_DAY + 0.5) * DAY)
    vendor = OpenAi(clock, SECRETS)
    with ExitStack() as stack:
        stack.callback(vendor.stop)
        cluster = stack.enter_context(elastic())
        flags = ("--month", "this-month", "--delay", "0s", "--match", "demo/environment=key_main", "-o", "json")
        vendor.terms.prices["demo"] = {"input": 1}
        vendor.terms.unseen.append(Use(FIRST_DAY, "key_main", "demo", {"input": 10**6}))
        assert cluster.nodes[0].chat(cluster.nodes[0].create_key()[1]).status == 200
        eventually(lambda: cluster.get(cluster.nodes[0], "usage/summary?model=demo")["total"]["requests"], 1)
        kill(cluster.nodes[2])
        clock.move_to((FIRST_DAY + 1.1) * DAY)

        done = reconcile_at(cluster.nodes[0], vendor, *flags, "--check", code=PARTIAL)
        result = json.loads(done.stdout)
        assert (result["missing_nodes"], amounts(result)) == (["n3"], {"lost_usage": about(1)})
        assert "n3" in done.stderr


def test_the_bill_is_read_through_the_proxy_and_with_a_private_ca():
    with ExitStack() as stack:
        vendor, proxy, node = OpenAi(lambda: 0, SECRETS), CompanyProxy(), Node()
        for started in (vendor, proxy, node):
            stack.callback(started.stop)
        node.start()
        certificates = Certificates()
        proxy.route("bills.test", (vendor.host, vendor.port), certificates.server_context("api", "DNS:bills.test"))
        options = {"url": "https://bills.test/v1", "env": proxy.env | {"OPENAI_ADMIN_KEY": ADMIN_KEY}}
        flags = ("--match", "demo/environment=key_main", "--check")

        reconcile_at(node, vendor, *flags, code=UNREACHABLE, **options)
        assert vendor.admin_requests == 0
        reconcile_at(node, vendor, *flags, "--ca-file", certificates.ca, **options)
        assert len(proxy.hosts) == 1 + vendor.admin_requests

"""Batches, background responses and background interactions that no client reads, on one node."""

import io
import itertools
import json
import re
import signal
import sqlite3
from contextlib import closing, contextmanager
from pathlib import Path

import anthropic
import openai
import pytest
from support.billed_cluster import ProviderlessNode, admin, new_key, set_budget, spent, usage_rows
from support.google_client import gemini_client, vertex_client
from support.job_provider import (
    AZURE_VERSION,
    RESPONSE_COST,
    RESULT_COST,
    JobProvider,
    TimeLapse,
    costs,
    job_rows,
    message_result,
)
from support.node import request, until
from support.strict.google import EMBEDDER, MODEL

BATCH_COST, INTERACTION_COST, GOOGLE_RESULT_COST = 2 * RESULT_COST, 600, 30
HELLO = {"contents": [{"role": "user", "parts": [{"text": "hello"}]}]}
numbers = itertools.count()


class Team:
    def __init__(self, rig, path=None, **rules):
        self.rig, self.path = rig, f"/team{next(numbers):03}" if path is None else path
        self.key = new_key(rig.node, self.path, **rules)
        self.url = rig.node.url
        self.google = gemini_client(self.url, self.key, headers={"x-aurora-provider": "ge"})

    def openai(self, prefix=""):
        headers = {"x-aurora-provider": "oa"}
        return openai.OpenAI(
            base_url=f"{self.url}{prefix}/v1", api_key=self.key, default_headers=headers, max_retries=0
        )

    def claude(self, prefix=""):
        return anthropic.Anthropic(base_url=self.url + prefix, api_key=self.key, max_retries=0)

    def response(self, client=None, model="oa/m"):
        """Like the other methods, it returns the provider's id of a new job."""
        return self.newest(lambda: (client or self.openai()).responses.create(model=model, input="hi", background=True))

    def batch(self, client=None):
        batches = (client or self.openai()).batches
        return batches.create(input_file_id="file-in", endpoint="/v1/responses", completion_window="24h").id

    def message_batch(self, prefix=""):
        params = {"model": "m", "max_tokens": 9, "messages": [{"role": "user", "content": "hi"}]}
        return self.claude(prefix).messages.batches.create(requests=[{"custom_id": "k", "params": params}]).id

    def interaction(self, client=None, **body):
        return self.newest(lambda: (client or self.google).interactions.create(input="hi", background=True, **body))

    def google_batch(self, by_file=False):
        source = [HELLO] * 2
        if by_file:
            lines = io.BytesIO("\n".join([json.dumps({"key": "k", "request": HELLO})] * 2).encode())
            source = self.google.files.upload(file=lines, config={"mime_type": "text/plain"}).name
        return self.google.batches.create(model=MODEL, src=source).name.removeprefix("batches/")

    def newest(self, create):
        """The client's id of a response or an interaction is encrypted. It is kept in `made`."""
        before = self.rig.ids()
        self.made = create()
        (name,) = self.rig.ids() - before
        return name

    def await_costs(self, expected, step_s=5):
        found = lambda: costs(self.rig.node, self.path)  # noqa: E731
        self.rig.clock.until(lambda: found().keys() >= expected.keys(), found, step_s)
        assert found() == expected

    def unpriced(self):
        return int(admin(self.rig.node, "GET", f"usage/summary?user_path={self.path}")["total"].get("unpriced", 0))

    def unread(self):
        rows = job_rows(self.rig.node, self.path).items()
        return {name: row["error"] for name, own in rows for row in own if row.get("tokens_unread")}


class Rig:
    def __init__(self, folder):
        self.provider, self.clock = JobProvider(), TimeLapse(folder)
        self.node = ProviderlessNode(**self.clock.env)

    def ids(self):
        accounts = [*self.provider.accounts.values(), *(one.objects for one in self.provider.projects.values())]
        # The log keeps 64 characters of an id.
        return {key.rpartition("/")[2][:64] for account in accounts for key in list(account)}

    def events(self):
        return self.node.ctl("events", "tail").stdout

    def pass_a_poll(self, team):
        """Returns once a job that is younger than all others has been charged."""
        job = team.response()
        self.clock.until(lambda: job in costs(self.node, team.path), "a later job is charged", 5)


@contextmanager
def running(folder):
    rig = Rig(folder)
    try:
        rig.provider.store_providers(rig.node.start())
        yield rig
    finally:
        rig.node.stop()
        rig.provider.stop()


@pytest.fixture(scope="module")
def rig(tmp_path_factory):
    with running(tmp_path_factory.mktemp("clock")) as shared:
        yield shared


def test_every_kind_of_job_is_charged_although_no_client_reads_it(rig):
    team = Team(rig)
    set_budget(rig.node, team.path)
    azure = openai.AzureOpenAI(azure_endpoint=f"{team.url}/p/az", api_key=team.key, api_version=AZURE_VERSION)
    plain = openai.OpenAI(base_url=f"{team.url}/v1", api_key=team.key)
    vertex = vertex_client(team.url, new_key(rig.node, team.path, allowed_providers=["ve"]))
    passed = gemini_client(f"{team.url}/p/ge", team.key, api_version="v1beta")
    embed = {"model": EMBEDDER, "src": {"inlined_requests": {"contents": ["a"]}}}
    expected = {
        team.response(): [RESPONSE_COST],
        team.response(team.openai("/p/oa"), "m"): [RESPONSE_COST],
        team.response(plain, "az/m"): [RESPONSE_COST],
        team.response(azure, "m"): [RESPONSE_COST],
        team.batch(): [BATCH_COST],
        team.batch(team.openai("/p/oa")): [BATCH_COST],
        team.batch(azure): [BATCH_COST],
        team.message_batch(): [BATCH_COST],
        team.message_batch("/p/an"): [BATCH_COST],
        team.interaction(model=MODEL): [INTERACTION_COST],
        team.interaction(agent="researcher"): [INTERACTION_COST],
        team.interaction(passed, model=MODEL): [INTERACTION_COST],
        team.interaction(vertex, model=MODEL): [INTERACTION_COST],
        team.interaction(vertex, agent="researcher"): [INTERACTION_COST],
        team.google_batch(): [2 * GOOGLE_RESULT_COST],
        team.google_batch(by_file=True): [2 * GOOGLE_RESULT_COST],
        team.google.batches.create_embeddings(**embed).name.removeprefix("batches/"): [10],
        passed.batches.create(model=MODEL, src=[HELLO]).name.removeprefix("batches/"): [GOOGLE_RESULT_COST],
    }

    # Some compatible providers report usage only in the results.
    for client in (team.openai(), azure):
        del rig.provider.job(batch := team.batch(client))["usage"]
        expected[batch] = [BATCH_COST]

    team.await_costs(expected)
    total = sum(cost for (cost,) in expected.values())
    until(lambda: spent(rig.node, team.path) == total, lambda: (spent(rig.node, team.path), total))
    assert len(usage_rows(rig.node, team.path)) == 2 * len(expected) + 2  # The upload takes two requests.


def test_a_job_is_read_in_the_account_that_has_it_and_only_until_it_is_charged(rig):
    team = Team(rig)
    jobs = [team.response() for _ in range(8)]
    team.await_costs({job: [RESPONSE_COST] for job in jobs})
    rig.pass_a_poll(Team(rig))
    for job in jobs:
        (poll,) = rig.provider.polls_of(job)
        assert rig.provider.accounts[poll.headers["authorization"]] is rig.provider.find(job)[0]


def test_the_rest_of_a_stream_that_broke_off_is_charged_and_no_second_job_is_started(rig):
    team = Team(rig)
    headers = {"authorization": f"Bearer {team.key}"}
    streams = {
        "/v1/responses": {"model": "oa/m", "input": "hi"},
        "/v1beta/interactions": {"model": f"ge/{MODEL}", "input": "break off"},
    }
    jobs = {
        team.newest(lambda: request(rig.node.proxy, "POST", path, body | {"background": True, "stream": True}, headers))  # noqa: B023
        for path, body in streams.items()
    }
    rig.clock.until(lambda: costs(rig.node, team.path).keys() == jobs, "both are charged")
    total = sum(int(row.get("cost_nano_usd", 0)) for row in usage_rows(rig.node, team.path))
    assert total == 1000 * (RESPONSE_COST + INTERACTION_COST)


def test_a_job_without_usage_is_free_estimated_or_unread_and_its_polling_ends(rig):
    team, provider = Team(rig), rig.provider
    failed, cancelled, gone = team.response(), team.response(), team.response()
    provider.job(failed).update(status="failed", usage=None)
    provider.job(cancelled).update(status="cancelled", usage=None)
    provider.lose(gone)

    invalid, expired, lost_file = team.batch(), team.batch(), team.batch()
    provider.job(invalid).update(status="failed", usage=None, output_file_id=None, request_counts={"completed": 0})
    provider.job(expired).update(status="expired")
    provider.job(lost_file).update(usage=None, output_file_id="file-expired")

    all_errors, garbled, mixed = team.message_batch(), team.message_batch(), team.message_batch()
    provider.job(all_errors)["request_counts"] = {"succeeded": 0, "errored": 2}
    provider.set_results(garbled, b"<html>\n")
    provider.set_results(mixed, message_result() + b'{"result":{"type":"errored"}}\n{"result":{"type":"succeeded"}}')

    found = lambda: {job: sorted(each) for job, each in costs(rig.node, team.path).items()}  # noqa: E731
    expected = {expired: [BATCH_COST], mixed: [0, RESULT_COST], cancelled: [0], gone: [0]}
    rig.clock.until(lambda: {lost_file, garbled} <= found().keys() and expected.items() <= found().items(), found)

    # A batch whose usage is lost costs its estimate.
    expected |= {job: found()[job] for job in (lost_file, garbled)}
    assert 0 < expected[garbled][0] < RESULT_COST < expected[lost_file][0] and found() == expected
    assert team.unread() == {
        cancelled: "the job has finished without usage",
        gone: "the provider no longer has the job",
        lost_file: "the provider no longer has the results of the job",
        garbled: "results of the job have no readable usage",
        mixed: "results of the job have no readable usage",
    }

    rig.node.ctl("usage", "reprice", "--since", "1d")
    until(lambda: team.unpriced() == 3, team.unpriced)

    jobs = [*expected, failed, invalid, all_errors]
    rig.pass_a_poll(Team(rig))
    polls = [len(provider.polls_of(job)) for job in jobs]
    rig.clock.advance(3600)
    rig.pass_a_poll(Team(rig))
    assert [len(provider.polls_of(job)) for job in jobs] == polls and min(polls) > 0
    assert found() == expected

    # The owner may still find usage that the gateway could not.
    provider.set_results(garbled, message_result())
    assert request(rig.node.proxy, "GET", f"/v1/messages/batches/{garbled}/results", None, {"x-api-key": team.key}).body
    until(lambda: sum(found()[garbled]) in (RESULT_COST - 1, RESULT_COST), found)


def test_a_job_without_a_price_gets_an_estimate_and_raises_the_event(rig):
    team = Team(rig)
    jobs = team.response(model="oa/nameless"), team.interaction(agent="unheard-of")
    rig.clock.until(lambda: len(job_rows(rig.node, team.path)) == 2, "both are charged")
    for (row,) in (job_rows(rig.node, team.path)[job] for job in jobs):
        assert row["cost_source"] == "estimate" and int(row["cost_nano_usd"])
    for name in ("model nameless of provider oa", "model unheard-of of provider ge"):
        until(lambda name=name: f"{name} has no price" in rig.events(), rig.events)


def test_a_job_of_an_azure_deployment_is_priced_by_the_model_that_its_response_names(rig):
    team = Team(rig)
    job = team.response(openai.OpenAI(base_url=f"{team.url}/v1", api_key=team.key), "az/prod")
    rig.provider.job(job)["model"] = "gpt-4o"
    team.await_costs({job: [450]})  # $2.50 and $10 for a million tokens


def test_a_job_is_charged_before_it_or_its_results_are_deleted(rig):
    team, provider = Team(rig), rig.provider
    set_budget(rig.node, team.path, 1_000_000)

    response = team.response()
    team.openai().responses.delete(team.made.id)
    interaction = team.interaction(model=MODEL)
    team.google.interactions.delete(team.made.id)
    team.claude().messages.batches.delete(message_batch := team.message_batch())
    team.google.batches.delete(name=f"batches/{(inline := team.google_batch())}")
    team.google.files.delete(name=f"files/batch-{(by_file := team.google_batch(by_file=True))}")
    del provider.job(batch := team.batch())["usage"]
    team.openai().files.delete(team.openai().batches.retrieve(batch).output_file_id)

    expected = {response: [RESPONSE_COST], interaction: [INTERACTION_COST]}
    expected |= {message_batch: [BATCH_COST], batch: [BATCH_COST]}
    expected |= {inline: [2 * GOOGLE_RESULT_COST], by_file: [2 * GOOGLE_RESULT_COST]}
    team.await_costs(expected, step_s=0)
    assert not {response, interaction, message_batch, inline} & rig.ids()


def test_a_failed_look_does_not_block_a_delete_and_the_job_counts_as_unread(rig):
    team = Team(rig)
    job = team.response()
    rig.provider.poll_status = 500
    try:
        team.openai().responses.delete(team.made.id)
    finally:
        rig.provider.poll_status = 0
    assert rig.provider.polls_of(job) and job not in rig.ids()
    team.await_costs({job: [0]})
    assert team.unread() == {job: "the provider no longer has the job"}


def test_failing_polls_affect_neither_the_provider_nor_the_key(rig):
    team = Team(rig, rate_limits={"requests_per_day": 2})
    job = team.response(team.openai("/p/oa"), "m")
    events = rig.events()
    for status in (500, 401, 500, 500, 500, 500):
        rig.provider.poll_status, polls = status, len(rig.provider.polls_of(job))
        rig.clock.until(lambda polls=polls: len(rig.provider.polls_of(job)) > polls, "it is polled again", 20)
    rig.provider.poll_status = 0

    second = team.response()
    assert len(usage_rows(rig.node, team.path)) <= 2
    team.await_costs({job: [RESPONSE_COST], second: [RESPONSE_COST]}, step_s=20)
    assert rig.events().count("provider oa") == events.count("provider oa")


def test_a_job_is_charged_to_its_team_after_its_key_is_deleted(rig):
    team = Team(rig)
    set_budget(rig.node, team.path)
    job = team.response()
    (key,) = [one for one in admin(rig.node, "GET", "auth-keys")["auth_keys"] if one.get("user_path") == team.path]
    admin(rig.node, "DELETE", f"auth-keys/{key['id']}?wait=all")
    team.await_costs({job: [RESPONSE_COST]})
    until(lambda: spent(rig.node, team.path) == RESPONSE_COST, "the budget has it")


def test_a_job_in_the_clients_own_account_is_not_polled(rig):
    team = Team(rig)
    spec = {"type": "openai", "base_url": f"{rig.provider.url}/oa/v1", "models": ["m"], "client_credential": True}
    admin(rig.node, "PUT", "providers/own?wait=all", spec)
    client = openai.OpenAI(
        base_url=f"{team.url}/p/own/v1", api_key="oa-own", default_headers={"x-aurora-key": team.key}
    )
    job = team.response(client, "m")
    rig.pass_a_poll(Team(rig))
    client.responses.delete(team.made.id)
    admin(rig.node, "DELETE", "providers/own?wait=all")
    assert rig.provider.polls_of(job) == []


def test_large_results_are_read_in_little_memory(rig):
    def peak_mb():
        status = Path(f"/proc/{rig.node.children['dataplane'].pid}/status").read_text()
        return int(re.search(r"VmHWM:\s*(\d+)", status)[1]) / 1024

    team, before = Team(rig), peak_mb()
    rig.provider.set_results(job := team.message_batch(), message_result("x" * 20_000) * 5000)
    team.await_costs({job: [5000 * RESULT_COST]})
    rig.provider.set_results(job, b"")
    print(f"100 MB of results raised the peak memory by {peak_mb() - before:.1f} MB")
    assert peak_mb() - before < 50


def test_a_kill_between_the_claim_and_the_usage_row_loses_nothing(rig):
    def pending():
        with closing(sqlite3.connect(f"file:{node.state}/traffic.db?mode=ro", uri=True)) as db:
            return db.execute("SELECT count(*) FROM pending_charge").fetchone()[0]

    team, node = Team(rig), rig.node
    set_budget(node, team.path)
    rig.provider.polls_may_pass.clear()
    job = team.response()
    rig.clock.until(lambda: rig.provider.polls_of(job), "it is polled")

    # The control plane grants the claim to a data plane that never learns of it.
    node.children["controlplane"].send_signal(signal.SIGSTOP)
    rig.provider.polls_may_pass.set()
    until(pending, "the charge is on disk")
    node.children["dataplane"].send_signal(signal.SIGSTOP)
    node.children["controlplane"].send_signal(signal.SIGCONT)
    assert costs(node, team.path) == {}
    node.kill("dataplane")

    rig.provider.lose(job)
    node.spawn("dataplane")
    node.wait_ready()
    team.await_costs({job: [RESPONSE_COST]}, step_s=0)
    until(lambda: (spent(node, team.path), pending()) == (RESPONSE_COST, 0), "the budget has it")
    (row,) = job_rows(node, team.path)[job]
    assert (int(row["input_tokens"]), int(row["output_tokens"]), row["credential_id"][:3]) == (100, 20, "oa-")


def test_without_teams_and_limits_jobs_are_charged_and_those_that_cannot_be_are_given_up(tmp_path):
    with running(tmp_path) as rig:
        team, node = Team(rig, path=""), rig.node
        plain, endless, orphan = team.response(), team.response(), team.message_batch()
        rig.provider.job(endless).update(status="in_progress", usage=None)
        admin(node, "DELETE", "providers/an?wait=all")

        node.kill("controlplane")
        unrecorded = team.response()
        node.spawn("controlplane")
        node.wait_ready()
        team.await_costs({plain: [RESPONSE_COST], unrecorded: [RESPONSE_COST]})

        rig.clock.advance(8 * 86400)
        rig.clock.until(lambda: len(team.unread()) == 2, team.unread, 600)
        assert team.unread() == {
            endless: "the job has not finished in 7 days",
            orphan: "the provider of the job was deleted or disabled",
        }

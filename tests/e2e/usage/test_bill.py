"""A seeded random run on three nodes, with aborts, retries, fallbacks and polling: log, budget and bill agree.

AURORA_E2E_BILLED sets the number of calls, AURORA_E2E_SEED the seed.
"""

import http.client
import json
import os
import random
from collections import Counter
from concurrent.futures import ThreadPoolExecutor

from support.billed_cluster import admin, billed_cluster, new_key, set_budget, spent, usage_rows
from support.billing_provider import LAST_WORD, PROSE, Plan
from support.node import request, until

CALLS = int(os.environ.get("AURORA_E2E_BILLED", "600"))
SEED = int(os.environ.get("AURORA_E2E_SEED", "1"))
TEAM = "/team"


def generation(protocol, model, text, stream):
    """Path and body."""
    turn = {"model": model, "stream": stream, "messages": [{"role": "user", "content": text}]}
    in_path = model.replace("/", "%2F")
    return {
        "chat": ("/v1/chat/completions", turn),
        "cohere": ("/v2/chat", turn),
        "messages": ("/v1/messages", {**turn, "max_tokens": 4000}),
        "responses": ("/v1/responses", {"model": model, "stream": stream, "input": text}),
        "gemini": (
            f"/v1beta/models/{in_path}:" + ("streamGenerateContent?alt=sse" if stream else "generateContent"),
            {"contents": [{"role": "user", "parts": [{"text": text}]}]},
        ),
        "converse": (
            f"/model/{in_path}/converse" + ("-stream" if stream else ""),
            {"messages": [{"role": "user", "content": [{"text": text}]}]},
        ),
        "completions": ("/v1/completions", {"model": "oa/m", "stream": stream, "prompt": text}),
        "passed chat": ("/p/oa/v1/chat/completions", {**turn, "model": "m"}),
        "passed messages": ("/p/an/v1/messages", {**turn, "model": "m", "max_tokens": 4000}),
    }[protocol]


class Caller:
    """One call of the run. Its requests, and the jobs that they start, are billed under its name."""

    def __init__(self, number, nodes, provider, key):
        self.name, self.nodes, self.provider = f"call-{number}", nodes, provider
        self.random = random.Random(f"{SEED}/{number}")
        self.headers = {"authorization": f"Bearer {key}", "x-request-id": self.name}
        self.text = " ".join(self.random.choices(PROSE, k=self.random.randint(100, 600)))
        self.aborted, self.left_before_response, self.requests = False, False, 0

    def send(self, method, path, body=None, **headers):
        self.requests += 1
        response = request(self.random.choice(self.nodes).proxy, method, path, body, {**self.headers, **headers})
        assert response.status == 200, (self.name, path, response.body)
        return response

    def abort(self, path, body, plan):
        """Returns what has arrived."""
        self.requests += 1
        connection = http.client.HTTPConnection(*self.random.choice(self.nodes).proxy, timeout=30)
        connection.request("POST", path, json.dumps(body), {**self.headers, "content-type": "application/json"})
        assert plan.stalled.wait(30), (self.name, path)
        received, self.left_before_response = b"", plan.stalls != "stream"
        response = connection.getresponse() if plan.stalls == "stream" else None
        while response and LAST_WORD.encode() not in received:
            part = response.read1()
            assert part, (self.name, path, received[-300:])
            received += part
        connection.close()
        return received

    def generate(self):
        protocols = ["chat", "cohere", "messages", "responses", "gemini", "converse", "completions"]
        protocol = self.random.choice([*protocols, "passed chat", "passed messages"])
        stalls = self.random.choices(["", "stream", "before"], [6, 3, 1])[0]
        stream = stalls == "stream" or self.random.random() < 0.5
        # Retries have a budget, so they are rare.
        model = self.random.choices(["oa/m", "an/m", "ge/m", "falls-back"], [8, 8, 8, 1])[0]
        failures = int(model != "falls-back" and self.random.random() < 0.03)
        plan = self.provider.plans[self.name] = Plan(self.random.randint(5, 120), failures, stalls)
        self.aborted = bool(stalls)
        path, body = generation(protocol, model, self.text, stream)
        self.abort(path, body, plan) if stalls else self.send("POST", path, body)

    def other_model_call(self):
        path, member, model = self.random.choice(
            [
                ("/v1/embeddings", "input", "oa/m"),
                ("/v1/rerank", "query", "oa/m"),
                ("/v1/images/generations", "prompt", "oa/m"),
                ("/v1/audio/speech", "input", "oa/m"),
                ("/v1/responses/compact", "input", "oa/m"),
                ("/v1/moderations", "input", "oa/m"),
                ("/v1/messages/count_tokens", "prompt", "an/m"),
            ]
        )
        self.send("POST", path, {"model": model, member: self.text})

    def stored_response(self):
        body = {"model": "oa/m", "input": self.text, "background": self.random.random() < 0.6}
        if body["background"] and self.random.random() < 0.3:
            plan = self.provider.plans[self.name] = Plan(stalls="stream")
            first = self.abort("/v1/responses", {**body, "stream": True}, plan).split(b"\n")[1]
            made, self.aborted = json.loads(first.removeprefix(b"data: "))["response"], True
        else:
            made = self.send("POST", "/v1/responses", body).json()
        for _ in range(self.random.randint(1, 3)):
            self.send("GET", f"/v1/responses/{made['id']}")

    def batch(self):
        line = json.dumps({"body": {"model": "m", "messages": [{"role": "user", "content": self.text}]}})
        form = f'--x\r\nContent-Disposition: form-data; name="file"; filename="f"\r\n\r\n{line}\n{line}\r\n--x--\r\n'
        file = self.send("POST", "/v1/files", form.encode(), **{"content-type": "multipart/form-data; boundary=x"})
        made = self.send("POST", "/v1/batches", {"input_file_id": file.json()["id"]}).json()
        for _ in range(self.random.randint(1, 3)):
            output = self.send("GET", f"/v1/batches/{made['id']}").json()["output_file_id"]
            self.send("GET", f"/v1/files/{output}/content")

    def message_batch(self):
        params = {"model": "m", "messages": [{"role": "user", "content": self.text}]}
        made = self.send("POST", "/v1/messages/batches", {"requests": [{"params": params}] * 3}).json()
        for _ in range(self.random.randint(1, 3)):
            self.send("GET", f"/v1/messages/batches/{made['id']}/results")

    def run(self):
        kinds = [self.generate, self.other_model_call, self.stored_response, self.batch, self.message_batch]
        self.random.choices(kinds, [75, 15, 6, 2, 2])[0]()
        return self


def test_log_and_budget_agree_with_each_other_and_with_the_providers_bill():
    with billed_cluster() as (nodes, provider):
        set_budget(nodes[0], TEAM)
        targets = [{"model": "oa/down"}, {"model": "an/m", "order": 1}]
        admin(nodes[0], "PUT", "aliases/falls-back?wait=all", {"targets": targets})
        key = new_key(nodes[0], TEAM)
        with ThreadPoolExecutor(6) as pool:
            callers = list(pool.map(lambda number: Caller(number, nodes, provider, key).run(), range(CALLS)))

        def costs():
            """By call. The row of a job has the id of its object."""
            sums = Counter()
            for row in usage_rows(nodes[1], TEAM):
                name = provider.started_by.get(row["request_id"], row["request_id"])
                sums[name] += int(row.get("cost_nano_usd", 0)) / 1000
            return sums

        def wrong():
            found = costs()
            billed = provider.bill
            return [
                (one.name, one.aborted, found[one.name], billed[one.name])
                for one in callers
                if (found[one.name] == 0 if one.aborted else found[one.name] != billed[one.name])
            ]

        until(lambda: not wrong(), lambda: f"each completed call costs what the provider bills: {wrong()[:10]}", 30)
        for node in nodes:
            # A poll may still charge the rest of a job whose stream was aborted.
            until(
                lambda n=node: spent(n, TEAM) == costs().total(), lambda n=node: (spent(n, TEAM), costs().total()), 30
            )
        found = costs()
        assert [row for row in usage_rows(nodes[1], TEAM) if row["cost_nano_usd"] and not row["credential_id"]] == []

        # Before a response, Aurora also charges for the time, in which this provider has written nothing.
        early = [one.name for one in callers if one.aborted and one.left_before_response]
        assert 0.85 <= sum(found[name] for name in early) / sum(provider.bill[name] for name in early) <= 2
        aborted = [one.name for one in callers if one.aborted and not one.left_before_response]
        ratios = [found[name] / provider.bill[name] for name in aborted]
        total = sum(found[name] for name in aborted) / sum(provider.bill[name] for name in aborted)
        close = sum(0.85 <= ratio <= 1.15 for ratio in ratios)
        print(
            f"{sum(one.requests for one in callers)} requests, {found.total():.0f} micro-USD; {len(aborted)} aborted,",
            f"charged {total:.3f} of their bill, singly {min(ratios):.3f} to {max(ratios):.3f}, {close} within 15 %",
        )
        # A loop's first estimates for a model are not calibrated yet.
        assert 0.85 <= total <= 1.15 and close >= 0.9 * len(aborted)

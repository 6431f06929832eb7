"""Twenty deployments of tasks without disks, with rollbacks and killed tasks. tests/soak.csv has the command."""

import itertools
import json
import time

from support.diskless import await_ready, kill, requests_to, terminate
from support.node import until

FILE = """
policy:
  providers:
    stored: {type: openai, base_url: "http://%s/v1", models: [demo], api_key: env:PROVIDER_KEY}
  teams:
    search: {budget_usd: %d}
  keys:
    app: {team: search, value: env:APP_KEY}
"""
KEY = "sk_aur_" + "e" * 43
TASKS = 3


def test_twenty_deployments_end_healthy_without_an_operator(deployment, tmp_path):
    def start(count, usd):
        path = tmp_path / f"{usd}.yaml"
        path.write_text(FILE % (deployment.provider, usd))
        variables = {"PROVIDER_KEY": "sk-provider", "APP_KEY": KEY, "AURORA_SERVER_DRAIN_GRACE": "1s"}
        tasks = deployment.start(count, "--config", str(path), **variables)
        await_ready(*tasks)
        return tasks

    def replace(old, new):
        with requests_to(new, KEY) as responses:
            terminate(*old)
        statuses.extend(status for _, status in responses)
        return new

    def await_budget(task, usd):
        def budget():
            return [one["limit_usd"] for one in task.ctl("budgets", "list")["budgets"]]

        until(lambda: budget() == [usd], lambda: (budget(), task.status()), 60)

    statuses, usd = [], 100
    tasks = start(TASKS, usd)
    for number, event in zip(range(20), itertools.cycle(["plain", "rollback", "plain", "kill"])):
        new = start(TASKS, 101 + number)
        if event == "kill":
            kill((new if number % 8 == 3 else tasks).pop(0))
        if len(new) < TASKS:
            new += start(1, 101 + number)
        if event == "rollback" and number % 8 == 1:
            replace(new, tasks)  # The platform gives up before the old tasks stop.
        elif event == "rollback":
            await_budget(replace(tasks, new)[0], 101 + number)
            tasks = replace(new, start(TASKS, usd))
        else:
            tasks, usd = replace(tasks, new), 101 + number
        await_budget(tasks[0], usd)

    ended = time.monotonic()
    until(lambda: all(task.run("status").returncode == 0 for task in tasks), tasks[0].status, 240)
    print(f"{len(statuses)} requests; healthy {time.monotonic() - ended:.0f} s after the last deployment")
    assert {task.ctl("status")["cluster"]["state"] for task in tasks} == {"healthy"}
    assert set(statuses) == {200}

    # A leaf that was killed degrades nothing, but counts for a revocation until it is removed.
    def revoke():
        return tasks[0].run("keys", "revoke", "last", "--strict")

    tasks[0].ctl("keys", "create", "--name", "last")
    until(lambda: revoke().returncode == 0, lambda: revoke().stderr, 240)
    revoked = revoke()
    assert "were removed because they were silent" in revoked.stderr, revoked
    assert len(json.loads(revoked.stdout)["propagation"]["removed"]["node_ids"]) == 5

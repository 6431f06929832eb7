"""A deployment that upgrades tasks without disks from the last release, and changes their settings file with it."""

from support.diskless import Task, await_one_cluster, terminate
from support.node import until
from support.released import LATEST, programs

from bucket.test_bucket_policy import FILE, QUICK_STOP, budgets


def test_a_file_waits_for_the_last_task_of_the_previous_release_which_can_return(deployment, tmp_path):
    def start(search_usd, **more):
        path = tmp_path / f"{search_usd}.yaml"
        path.write_text(FILE % search_usd)
        deployment.tasks.append(Task(deployment.variables | QUICK_STOP, "--config", str(path), **more))
        return deployment.tasks[-1]

    old = start(100, programs=programs(LATEST))
    await_one_cluster(old)
    new = start(150)
    await_one_cluster(old, new)
    until(lambda: "because of Aurora 0.6.0" in new.status(), new.status, 60)
    assert budgets(new)["path:/search"] == 100

    terminate(old)
    until(lambda: budgets(new)["path:/search"] == 150, new.status, 60)

    rolled_back = start(100, programs=programs(LATEST))
    await_one_cluster(new, rolled_back)
    terminate(new)
    assert rolled_back.is_ready() and rolled_back.ctl("keys", "get", "app")["enabled"]

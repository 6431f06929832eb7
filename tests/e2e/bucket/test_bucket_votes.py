"""In active_passive, tasks without disks pass their votes to the tasks that replace them."""

from support.diskless import await_one_cluster, kill, terminate
from support.node import until


def active_among(tasks):
    return [task for task in tasks if task.get("/active").status == 200]


def await_voters(tasks):
    def all_vote():
        voters = tasks[0].ctl("failover", "status")["voters"]
        return sorted(voter["node_id"] for voter in voters if voter["node_uid"]) == tasks[0].alive()

    until(all_vote, tasks[0].status, 90)


def test_the_new_tasks_serve_after_the_three_old_ones_stop_together(deployment):
    deployment.variables["CLUSTER_FAILOVER_MODE"] = "active_passive"
    old = deployment.start_ready(3)
    key = deployment.set_up(old[0])
    await_voters(old)
    new = deployment.start(3)
    await_one_cluster(*old, *new)

    terminate(*old)
    [active] = until(lambda: active_among(new), new[0].status, 30)
    assert [task.chat(key) for task in new] == [200] * 3

    # They have all three votes, so they outlast the loss of one of them.
    await_voters(new)
    kill(active)
    rest = [task for task in new if task is not active]
    until(lambda: active_among(rest), rest[0].status, 30)
    until(lambda: [task.chat(key) for task in rest] == [200] * 2, rest[0].status, 30)

"""The policy file, backups and a large policy, on nodes without disks."""

import json
import re
import subprocess

import pytest
from dashboard.test_dashboard import look, quiet, sign_in
from support.diskless import MASTER_KEY, await_one_cluster, await_ready, kill, terminate
from support.node import BIN, until
from support.upstream import Mock

FILE = """
policy:
  teams:
    search: {budget_usd: %d}
    support: {budget_usd: 200}
  keys:
    app: {team: search}
"""
PROVIDER_FILE = """
policy:
  providers:
    stored: {type: openai, base_url: "%s", models: [demo], api_key: env:PROVIDER_KEY}
  keys:
    app: {value: env:APP_KEY}
"""
COMPLETION = {"choices": [{"message": {"content": "hi"}}], "usage": {"prompt_tokens": 1, "completion_tokens": 1}}
QUICK_STOP = {"AURORA_SERVER_DRAIN_GRACE": "0s"}


def await_pending(*tasks):
    """Each task has then seen the versions of the others, and has decided not to apply its own."""
    for task in tasks:
        until(lambda task=task: "is applied once all nodes have it" in task.status(), task.status, 60)


def budgets(task):
    return {one["scope"]: one["limit_usd"] for one in task.ctl("budgets", "list")["budgets"]}


def test_an_edited_file_applies_once_all_tasks_have_it_and_no_older_task_or_restore_reverts_an_edit(
    deployment, tmp_path
):
    def start(count, search_usd):
        path = tmp_path / f"{search_usd}.yaml"
        path.write_text(FILE % search_usd)
        return deployment.start(count, "--config", str(path), **QUICK_STOP)

    def expect(task, search_usd, support_usd):
        wanted = {"path:/search": search_usd, "path:/support": support_usd}
        until(lambda: budgets(task) == wanted, lambda: (budgets(task), task.status(), task.log()), 60)

    old = start(3, 100)
    await_one_cluster(*old)
    assert [one["name"] for one in old[0].ctl("keys", "list")["auth_keys"]] == ["app"]
    old[0].ctl("teams", "set", "support", "--budget", "250", "--wait", "all")

    new = start(2, 150)
    await_one_cluster(*old, *new)
    await_pending(*old, *new)
    expect(old[0], 100, 250)
    terminate(*old)
    expect(new[0], 150, 250)

    (restarted,) = start(1, 100)
    await_one_cluster(*new, restarted)
    await_pending(*new, restarted)
    expect(restarted, 150, 250)

    new[0].ctl("teams", "set", "search", "--budget", "175", "--wait", "all")
    terminate(restarted)
    terminate(*new)
    (restored,) = start(1, 150)
    await_one_cluster(restored)
    expect(restored, 175, 250)


def test_a_rollback_restores_the_earlier_file_but_never_a_replaced_secret(deployment, tmp_path):
    secrets = [f"sk_aur_{letter * 43}" for letter in "ab"]
    for search_usd, secret, works in ((100, 0, 0), (150, 0, 0), (100, 1, 1), (150, 0, 1)):
        path = tmp_path / "aurora.yaml"
        path.write_text((FILE % search_usd).replace("team: search", "value: env:APP_KEY, overlap_seconds: 0"))
        (task,) = deployment.start_ready(1, "--config", str(path), APP_KEY=secrets[secret], **QUICK_STOP)
        assert [one for one in secrets if task.chat(one) != 401] == [secrets[works]]
        assert budgets(task)["path:/search"] == search_usd
        terminate(task)


def test_a_reverted_key_stops_working_also_if_the_old_task_is_killed(deployment, tmp_path):
    secret = "sk_aur_" + "c" * 43
    first, second = tmp_path / "first.yaml", tmp_path / "second.yaml"
    first.write_text(FILE % 100)
    second.write_text(FILE % 100 + "    added: {value: env:ADDED}\n" + "".join(f"    k{n}: {{}}\n" for n in range(9)))

    (old,) = deployment.start_ready(1, "--config", str(first), **QUICK_STOP)
    (new,) = deployment.start(1, "--config", str(second), ADDED=secret)
    await_one_cluster(old, new)
    terminate(old)
    until(lambda: new.chat(secret) != 401, new.status, 60)

    (reverted,) = deployment.start(1, "--config", str(first))
    await_one_cluster(new, reverted)
    kill(new)
    until(lambda: reverted.chat(secret) == 401, reverted.status, 90)


def test_a_rollback_over_two_deployments_removes_the_keys_that_they_have_added(deployment, tmp_path):
    secret = "sk_aur_" + "f" * 43
    added = "    added: {value: env:ADDED}\n" + "".join(f"    k{n}: {{}}\n" for n in range(9))
    for number, (usd, keys) in enumerate(((100, ""), (100, added), (150, added), (100, ""))):
        (tmp_path / f"{number}.yaml").write_text(FILE % usd + keys)
        (task,) = deployment.start_ready(1, "--config", str(tmp_path / f"{number}.yaml"), ADDED=secret, **QUICK_STOP)
        assert (task.chat(secret) != 401, budgets(task)["path:/search"]) == (bool(keys), usd)
        terminate(task)


def test_a_task_with_a_mistyped_provider_key_stays_unready_and_changes_nothing(deployment, tmp_path):
    def serve(connection, call):
        if "bearer sk-right" not in call.head.lower():
            connection.answer(status=401)
        else:
            connection.answer(json.dumps({"data": [{"id": "demo"}]} if call.method == "GET" else COMPLETION))

    def start(provider_key):
        return deployment.start(1, "--config", str(path), PROVIDER_KEY=provider_key, APP_KEY=key, **QUICK_STOP)[0]

    provider, key, path = Mock(serve), "sk_aur_" + "d" * 43, tmp_path / "aurora.yaml"
    path.write_text(PROVIDER_FILE % f"{provider.url}/v1")
    try:
        old = start("sk-right-1111")
        await_ready(old)
        mistyped = start("sk-wrong-2222")
        reason = mistyped.await_unready("Provider stored")
        assert "401" in reason and "the stored one works" in reason and "sk-wrong" not in reason
        assert old.chat(key) == 200

        # If the platform stops the old tasks all the same, the last ones serve the stored policy.
        terminate(old)
        await_ready(mistyped)
        assert mistyped.chat(key) == 200 and "is not applied" in mistyped.status()
        subprocess.run([f"{BIN}/aurora", "reload"], env=mistyped.variables, check=True, timeout=60)
        until(lambda: "is not applied" in mistyped.status(), mistyped.status)
        assert mistyped.chat(key) == 200

        rotated = start("sk-right-3333")
        await_one_cluster(mistyped, rotated)
        terminate(mistyped)
        stored = ("providers", "get", "stored")
        until(lambda: rotated.ctl(*stored)["credentials"][0]["redacted_value"].endswith("3333"), rotated.status, 60)
        assert rotated.chat(key) == 200
    finally:
        provider.stop()


def test_a_task_of_another_environment_prunes_nothing(deployment, tmp_path):
    production, staging = tmp_path / "production.yaml", tmp_path / "staging.yaml"
    production.write_text(FILE % 100)
    staging.write_text("policy:\n  teams:\n    search: {budget_usd: 1}\n")
    (task,) = deployment.start_ready(1, "--config", str(production), CLUSTER_LABEL="production")

    (labelled,) = deployment.start(1, "--config", str(staging), CLUSTER_LABEL="staging")
    labelled.await_unready("its cluster has the label")
    (unlabelled,) = deployment.start(1, "--config", str(staging))
    await_one_cluster(task, unlabelled)
    await_pending(task, unlabelled)
    assert budgets(task) == {"path:/search": 100, "path:/support": 200}
    assert task.ctl("keys", "get", "app")["enabled"]


def test_a_copy_of_a_bucket_with_other_etags_restores(deployment):
    (task,) = deployment.start_ready()
    key = deployment.set_up(task)
    terminate(task)

    def list_other_etags(request):
        if "list-type" not in request.target:
            return None
        response = deployment.front.behind.send(request)
        response.body = re.sub(rb"<ETag>[^<]*</ETag>", b"<ETag>of-the-copy</ETag>", response.body)
        return response

    deployment.front.fault = list_other_etags
    assert deployment.start_ready()[0].chat(key) == 200


def replace_cluster(deployment, old):
    """All but the backups is lost, so the operator starts a new cluster."""
    terminate(old)
    for name in [*deployment.objects.names("parts/"), "head"]:
        deployment.objects.call("DELETE", name)
    (waiting,) = deployment.start()
    code = waiting.await_unready("To create a new and empty cluster").split("RESTORE=")[1][:10]
    kill(waiting)
    (new,) = deployment.start_ready(AURORA_STORAGE_BUCKET_RESTORE=code)
    return new


def test_backups_go_to_the_bucket_where_a_later_node_lists_and_restores_them(deployment):
    (old,) = deployment.start_ready(AURORA_STORAGE_BACKUP_INTERVAL="2s", AURORA_STORAGE_BACKUP_KEEP="2")
    key = deployment.set_up(old)
    assert old.ctl("backup", "create", "manual")["bucket_url"]

    def scheduled():
        return [name for name in deployment.objects.names("backups/scheduled-") if name.endswith("/index")]

    first = until(scheduled, old.log, 30)[0]
    until(lambda: len(scheduled()) == 2 and first not in scheduled(), scheduled, 30)
    new = replace_cluster(deployment, old)
    assert new.chat(key) == 401

    names = [one["name"] for one in new.ctl("backup", "list")["backups"] if one["bucket_url"]]
    assert "manual" in names and len(names) >= 3
    new.ctl("backup", "restore", "manual", "--new-cluster")
    until(lambda: new.chat(key) == 200, "the key works again")
    new.ctl("backup", "delete", "manual")
    assert not deployment.objects.names("backups/manual/")


def test_the_dashboard_restores_a_backup_from_the_bucket_into_a_new_cluster(browser, deployment):
    (old,) = deployment.start_ready()
    key = deployment.set_up(old)
    sign_in(browser, f"http://{old.host}:7949", MASTER_KEY, "backups")
    browser.click("text=Back up now")
    browser.see("li[data-backup] >> text=In the bucket")
    assert "another cluster" not in browser.text("main")
    new = replace_cluster(deployment, old)
    assert new.chat(key) == 401

    sign_in(browser, f"http://{new.host}:7949", MASTER_KEY, "backups")
    browser.click("li[data-backup]:has-text('In the bucket'):has-text('Of another cluster') >> text=Restore…")
    browser.fill("dialog input[name=confirm]", "restore")
    browser.see("dialog button[type=submit]:disabled")
    browser.click("dialog >> text=This cluster replaces that one")
    look(browser, "restore-into-a-new-cluster")
    browser.click("dialog button[type=submit]")
    browser.see("dialog >> text=/has added [1-9]/")
    until(lambda: new.chat(key) == 200, "the key works again")

    # The new cluster has created a key of its own, which the backup lacks.
    browser.see("dialog li:has-text('was created since')")
    browser.click("dialog >> text=Make the policy equal to the backup…")
    browser.click("dialog:has-text('Go back') .dialog-actions button:last-child")
    browser.see("dialog >> text=The policy is equal to the backup.")
    assert "--" not in browser.text("dialog")
    quiet(browser)


@pytest.mark.parametrize("count", [2_000, pytest.param(20_000, marks=pytest.mark.long)])
def test_one_edit_among_many_keys_uploads_kilobytes(deployment, count):
    (task,) = deployment.start_ready()
    key = deployment.set_up(task)
    for first in range(0, count, 1000):
        keys = [
            {"kind": "AuthKey", "name": f"key{n}", "spec": {"user_path": "/many"}} for n in range(first, first + 1000)
        ]
        task.ctl("apply", "-f", "-", text="\n---\n".join(map(json.dumps, keys)))
    terminate(task)

    (task,) = deployment.start_ready()
    assert task.chat(key) == 200
    uploads = deployment.front.requests
    deployment.await_writes(3)
    whole = max(len(one.body) for one in uploads)
    uploads.clear()
    task.ctl("keys", "update", "key7", "--description", "edited")
    deployment.await_writes(2)
    task.revoke_in_bucket("key8")
    kill(task)

    uploaded = sum(len(one.body) for one in uploads)
    print(f"{count} keys: an edit and a revocation uploaded {uploaded} bytes; the largest object has {whole}")
    assert uploaded < 32_000 and whole > 100 * count
    (task,) = deployment.start_ready()
    assert task.ctl("keys", "get", "key7")["description"] == "edited"

"""Undo and revert beside the programs of 0.3.0, which the first run has to build."""

from guardrails.soak_guardrail_rollback import of_latest_release, switch
from support import released
from support.elastic import elastic
from support.mistakes import Company, alias, apply, changes, events, provider
from support.node import BIN, until


def test_an_older_node_follows_an_undo_and_opens_the_files_after_a_rollback():
    with elastic(make=of_latest_release) as cluster:
        old, first, second = cluster.nodes
        switch(first, BIN)
        switch(second, BIN)
        cluster.everywhere()
        with Company([first, second, old]).traffic() as company:
            for flags in (["--revert-on-errors", "1m"], ["--no-history"]):
                refused = apply(old, [alias("main/typo")], *flags, check=False)
                assert refused.returncode != 0 and "nothing was written" in refused.stderr
            assert released.admin(old, "GET", "aliases/chat")["targets"][0]["model"] == "main/demo"

            for number in range(70):  # more than an older node can report as parked
                apply(first, [alias("main/demo", f"alias-{number}")], "--wait", "all")
            apply(first, [alias("main/demo")], "--owner", "platform", "--prune", "--wait", "all")
            assert old.chat(company.keys["ads"], "chat").status == 401
            second.ctl("undo", "--wait", "all")
            company.await_working()

            apply(second, [provider(company.dead_url)], "--revert-on-errors", "5m")
            until(lambda: events(first, "change_reverted"), "it is reverted", 30)
            company.await_working()
        old.ctl("sync", "verify")
        history = changes(first)

        switch(first, released.programs("0.3.0"))
        assert first.chat(company.keys["ads"], "chat").status == 200
        assert released.admin(first, "GET", "usage/log?node_id=n2")["entries"]
        first.ctl("audit", "verify")
        switch(old, BIN)
        until(lambda: changes(old) == history, "an upgraded node fetches the history", 30)

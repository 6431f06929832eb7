"""The commands that make many calls, or that do much work themselves."""

from __future__ import annotations

import contextlib
import json
import re
import sqlite3
import time
from pathlib import Path

from support.plans import apply, document
from support.sweep.company import LEAKED, REQUESTS, Company
from support.sweep.load import Load, Values, filled

REPRICE = "aurora-ctl usage reprice"
REPRICE_COVERS = ("POST usage/reprice",)
REPRICE_BOUND = 3  # times the CPU that SQLite needs to rewrite the rows


def ctl(words: str, text: str = "", codes: tuple[int, ...] = (0,)) -> Load:
    def run(company: Company, values: Values) -> None:
        company.run("aurora-ctl", *filled(words, values).split(), text=text, codes=codes)

    return Load(f"aurora-ctl {words}", run)


def reload(company: Company, _: Values) -> None:
    assert "key-0" in company.run("aurora", "reload")


def edit_repository(company: Company, values: Values) -> str:
    """A commit changes one line."""
    file = Path(company.node.dir, "repository.yaml")
    company.repository[0]["spec"]["description"] = f"edit {values['n']}"
    file.write_text("\n---\n".join(map(json.dumps, company.repository)))
    return str(file)


def from_repository(verb: str, code: int) -> Load:
    run = ctl(f"{verb} -f {{made}} --exact --owner repository-0", codes=(code,)).run
    return Load(f"aurora-ctl {verb} --exact, of one line", run, before=edit_repository)


READS = [
    ctl("status", codes=(0, 7)),
    Load("aurora-ctl whoami", ctl("whoami").run, ("WhoAmI",)),
    ctl("keys list"),
    ctl("export"),
    ctl("usage export --month {period} -f -"),
    ctl("usage keys"),
    ctl("usage limits"),
    ctl("people list"),
    ctl("access"),
    ctl("access --team /"),
    ctl("secrets find", text=LEAKED),
    ctl("models retiring --callers"),
    ctl("aliases compare chat"),
    ctl("sync verify"),
    ctl("upgrade check"),
]
WRITES = [
    Load("aurora reload, of one line", reload, before=lambda company, values: company.write_settings(values["n"])),
    from_repository("diff", 9),
    from_repository("apply", 0),
]


def reprice_cpu_ms(company: Company) -> float:
    """It can be measured only once, because the node then rebuilds its index and its totals."""
    apply(company.node, document("Pricing", "/@2021-01-01T00:00:00Z", input_per_mtok=3, output_per_mtok=4))
    company.settle(60)

    began = company.cpu_ms()
    printed = company.run("aurora-ctl", "-o", "json", "usage", "reprice", "--since", "744h")
    spent = company.cpu_ms() - began

    assert "so far" in printed, "it has shown no progress"
    changed = re.search(r'"changed": *(\d+)', printed)
    assert changed and int(changed[1]) > 0.9 * REQUESTS * company.scale, printed[-300:]
    return spent


def rewrite_cpu_ms(company: Company) -> float:
    """What SQLite needs to change every row of a copy of the log, in one transaction."""
    log = sqlite3.connect(f"{company.node.state}/traffic.db")
    with contextlib.closing(log), contextlib.closing(sqlite3.connect(f"{company.node.dir}/copy.db")) as copy:
        log.backup(copy)
        began = time.thread_time()
        with copy:
            copy.execute("UPDATE usage_batch SET data = CAST(substr(data, 2) || x'00' AS BLOB)")
        copy.execute("PRAGMA wal_checkpoint")
        return 1000 * (time.thread_time() - began)

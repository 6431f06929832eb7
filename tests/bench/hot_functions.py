"""Maintains tools/cmake/hot_functions.txt: the functions that the linker places side by side (ADR 0025).

  python3 tests/bench/hot_functions.py --bin BUILD/bin write   counts calls with callgrind, and writes the list
  python3 tests/bench/hot_functions.py --bin BUILD/bin check   exit 1: so many have been renamed that it needs writing
"""

import argparse
import collections
import os
import re
import shutil
import subprocess
import sys
import tempfile

import gates
import turns

LIST = f"{gates.ROOT}/tools/cmake/hot_functions.txt"
TURNS = 2
EVENT_CALLS_MIN = 10 * TURNS  # a response has 100 events
KNOWN_MIN = 0.75
HEAD = "# Written by tests/bench/hot_functions.py: functions of a stream's events, those of a request, vtables.\n"


def symbols_of(program):
    table = subprocess.check_output(["nm", "--defined-only", program], text=True)
    return {line.split()[-1] for line in table.splitlines()}


def calls_in(dump):
    """How often each function was called, in the order in which the process first ran them."""
    names, calls, current = {}, collections.Counter(), None
    with open(dump, errors="replace") as file:
        for line in file:
            if match := re.match(r"c?fn=\((\d+)\)(?: ([^'\n]*))?", line):
                current = int(match[1])
                names.setdefault(current, match[2])
            elif line.startswith("calls="):
                calls[current] += int(line.removeprefix("calls=").split()[0])
    return [(names[number], calls[number]) for number in sorted(calls)]


def vtables_of(functions, symbols):
    """Those of the classes that have one of the functions. Scattered, each would cost an event a page of its own."""
    members = [re.sub(r"^_ZNK?", "", name) for name in functions]
    tables = sorted(name for name in symbols if name.startswith("_ZTVN6aurora"))
    return [table for table in tables if any(name.startswith(table[len("_ZTVN") : -1]) for name in members)]


def profile(args):
    """The calls of relayed, translated and guarded turns with one short message, and of requests without a stream."""
    calls = []
    with tempfile.TemporaryDirectory(prefix="aurora-callgrind-") as scratch:
        valgrind = ["valgrind", "--tool=callgrind", "--demangle=no", f"--callgrind-out-file={scratch}/out"]
        with turns.Rig(gates.load_bench(), args, cores="0,1", prefix=valgrind) as rig:

            def run(case, option):
                protocol = turns.CASES[case][0]
                body = f'{{"model":"{protocol}-gap/{rig.model(protocol)}","stream":true,"max_tokens":9,'
                body += '"messages":[{"role":"user","content":"Hello"}]}'
                client, _ = rig.agent(case, 0)
                with client.socket:
                    for _ in range(TURNS):
                        client.turn(body.encode())
                subprocess.run(["callgrind_control", option, str(rig.pids["aurora"])], check=True, capture_output=True)

            for number, case in enumerate(("relayed", "translated to Chat", "guarded"), 1):
                run(case, "--zero")
                run(case, "--dump")
                calls += calls_in(f"{scratch}/out.{number}")
        bench, connect = gates.start(gates.load_bench(), args, [*valgrind[:-1], f"--callgrind-out-file={scratch}/one"])
        try:
            client, pid = connect(), str(bench.pids["aurora", "json"])
            with client.socket:
                for option in ("--zero", "--dump"):
                    client.run(TURNS)
                    subprocess.run(["callgrind_control", option, pid], check=True, capture_output=True)
        finally:
            bench.stop()
            shutil.rmtree(bench.dir)
        # They go first, so that those of guardrails and translation do not lie between them.
        return [(name, min(count, TURNS)) for name, count in calls_in(f"{scratch}/one.1")] + calls


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bin", required=True, type=os.path.abspath)
    parser.add_argument("action", choices=["write", "check"])
    args = parser.parse_args()
    own = symbols_of(f"{args.bin}/aurora-dataplane")
    if args.action == "write":
        calls = [(name, count) for name, count in profile(args) if name in own]
        hot = dict.fromkeys(name for least in (EVENT_CALLS_MIN, TURNS) for name, count in calls if count >= least)
        tables = vtables_of([name for name, count in calls if count >= EVENT_CALLS_MIN], own)
        with open(LIST, "w") as file:
            file.write(HEAD + "".join(f"{name}\n" for name in [*hot, *tables]))
    with open(LIST) as file:
        listed = [line.strip() for line in file if not line.startswith("#")]
    known = sum(name in own for name in listed)
    print(f"The program has {known} of the {len(listed)} listed functions.")
    if known < KNOWN_MIN * len(listed):
        sys.exit(f"Run: python3 tests/bench/hot_functions.py --bin {args.bin} write")


if __name__ == "__main__":
    main()

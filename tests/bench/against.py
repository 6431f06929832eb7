"""tools/bench --against: the CPU of the data plane of --bin, relative to that of another build.

A shared host changes its speed within seconds, so the builds alternate several times a second. A process is also faster
or slower by the memory that it happens to get, so both are restarted several times.
"""

import contextlib
import os
import shutil
import statistics
import time

from regressions import interval

STARTS = 6
# Each returns the number of requests or events.
LOADS = {
    "1 KB request, 64 connections": lambda bench: bench.wrk("aurora", "1k", 64, 0.18)["requests"],
    "1 KB request, one connection": lambda bench: bench.wrk("aurora", "1k", 1, 0.18)["requests"],
    "SSE event, 100 connections": lambda bench: bench.sse("aurora", "gap", 100, 1)["chunks"],
}


@contextlib.contextmanager
def started(tool, args, dataplane):
    bench = tool.Bench(args, dataplane)
    try:
        bench.start()
        bench.wrk("aurora", "1k", 64, 1)
        yield bench
    finally:
        bench.stop()
        shutil.rmtree(bench.dir, ignore_errors=True)


def measure_round(tool, benches, load):
    """Microseconds for each bench. They include what it does while the other has the load, such as writing usage."""
    before = {bench: tool.cpu_us([bench.pids["aurora", "json"]]) for bench in benches}
    counts = dict.fromkeys(benches, 0)
    for bench in benches + benches[::-1]:
        counts[bench] += load(bench)
    return {bench: (tool.cpu_us([bench.pids["aurora", "json"]]) - before[bench]) / counts[bench] for bench in benches}


def run(tool, args):
    seconds = 60 * (args.minutes or (1 if args.quick else 5)) / STARTS / len(LOADS)
    rounds = {name: [] for name in LOADS}
    for start in range(STARTS):
        with started(tool, args, None) as ours, started(tool, args, os.path.abspath(args.against)) as other:
            for name, load in LOADS.items():
                deadline = time.monotonic() + seconds
                while time.monotonic() < deadline:
                    cpu = measure_round(tool, [ours, other] if start % 2 else [other, ours], load)
                    rounds[name].append((cpu[ours], cpu[other]))
    print("CPU of this build / CPU of the other")
    for name, pairs in rounds.items():
        ratios = [ours / other for ours, other in pairs]
        low, high = interval(ratios)
        ours, other = map(statistics.median, zip(*pairs, strict=True))
        print(
            f"  {name:30}{statistics.median(ratios):6.3f}  95 %: {low:.3f} to {high:.3f}{len(pairs):5} rounds"
            f"{ours:7.1f} us against {other:.1f}"
        )

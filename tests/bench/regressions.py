"""tools/bench --release: finds the figures that are worse than those of a release in the same rounds."""

import argparse
import math
import statistics
import subprocess
from collections.abc import Sequence
from pathlib import Path

# Two processes of one program differ by a few per cent, by the memory that they happen to get.
PROCESS_NOISE = 1.05


def interval(values: Sequence[float]) -> tuple[float, float]:
    """The 95 % confidence interval of the median, from the ranks alone (sign test). It takes six values to have one."""
    count, outside, ways = len(values), 0, 1
    while 40 * ways <= 2**count:
        outside += 1
        ways += math.comb(count, outside)
    ordered = sorted(values)
    return (ordered[outside - 1], ordered[-outside]) if outside else (0, math.inf)


def options_of_release(args: argparse.Namespace) -> argparse.Namespace:
    """Returns the same options with the programs of the release, which it builds the first time."""
    script = Path(__file__).resolve().parents[1] / "e2e/script"
    folder = subprocess.check_output([script, "released.py", args.release], text=True).splitlines()[-1]
    return argparse.Namespace(**vars(args) | {"bin": folder})


class Regressions:
    def __init__(self, release: str) -> None:
        self.release = release
        self.ratios: dict[str, list[float]] = {}

    def add(self, name: str, ours: Sequence[float], released: Sequence[float]) -> None:
        """Takes a cost, of which less is better, from each round."""
        self.ratios[name] = [new / old for new, old in zip(ours, released, strict=True)]

    def report(self) -> int:
        """Prints each figure, and returns the exit code."""
        print(f"\ncost / that of {self.release}; a figure is worse if its whole interval is above {PROCESS_NOISE}")
        failed = False
        for name, ratios in self.ratios.items():
            low, high = interval(ratios) if len(ratios) > 1 else (ratios[0], ratios[0])
            worse = low > PROCESS_NOISE
            failed = failed or worse
            median = statistics.median(ratios)
            print(f"  {'WORSE' if worse else 'ok   '} {median:5.2f}  95 %: {low:.2f} to {high:.2f}  {name}")
        return int(failed)

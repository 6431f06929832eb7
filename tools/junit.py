"""Counts the tests in a JUnit report of CTest or pytest. Their printed summaries change from release to release."""

from collections import Counter
from pathlib import Path
from typing import Literal
from xml.etree import ElementTree

type Outcome = Literal["passed", "failed", "skipped"]


def outcome_of(case: ElementTree.Element) -> Outcome:
    if case.find("failure") is not None or case.find("error") is not None:
        return "failed"
    if case.get("status") == "disabled":
        return "skipped"
    skip = case.find("skipped")
    if skip is None:
        return "passed"

    # CTest also calls a test skipped that it could not start, for example because its program is missing.
    is_from_ctest = case.get("status") == "notrun"
    if is_from_ctest and not skip.get("message", "").startswith("SKIP_"):
        return "failed"
    return "skipped"


def count(report: Path, exit_code: int) -> Counter[Outcome]:
    """A run that has failed or has found no test counts as a failure, even if its report names none."""
    try:
        counts = Counter(map(outcome_of, ElementTree.parse(report).iter("testcase")))
    except OSError, ElementTree.ParseError:  # The runner has ended before it wrote the report.
        counts = Counter()
    if not counts["failed"] and (exit_code != 0 or not counts):
        counts["failed"] = 1
    return counts

"""Limits, budgets and reports begin a new period by the UTC clock, which a test cannot set."""

import time

from support.node import until

HOUR, DAY = 3600, 86400  # weeks and months end with a day


def stay_within(period: int, seconds: float) -> None:
    """Waits for the next period if this one has less than `seconds` left."""
    until(lambda: time.time() % period < period - seconds, f"the period lasts another {seconds} s", seconds + 10)

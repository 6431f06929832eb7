"""Makes the manual's screenshots. Run it with tools/screenshots."""

from __future__ import annotations

import argparse
import os
import subprocess
import tempfile
import time
from contextlib import ExitStack
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import NamedTuple

from developer.team import approve
from support.browser import Browser, why_none
from support.clock import shifted_clock
from support.sign_in import Company, running_company

from dashboard.demo_company import populate, send_requests, zoned_node
from dashboard.soak_console import wait_until_loaded
from dashboard.test_dashboard import sign_in

ROOT = Path(__file__).resolve().parents[3]
IMAGES = ROOT / "docs/images"
# A palette of 256 colours makes a file much smaller. Pillow has its own environment, because no test needs it.
PILLOW_PYTHON = ROOT / "build/screenshots-venv/bin/python"
TO_PALETTE = """
import sys
from PIL import Image
image = Image.open(sys.argv[1]).convert("RGB")
image.quantize(method=Image.Quantize.MAXCOVERAGE, kmeans=1).save(sys.argv[1], optimize=True)
"""
WIDTH = 1280
NAVIGATION_WIDTH = 216
PORTAL = "developer"


class Shot(NamedTuple):
    page: str
    shows: str  # a selector that matches once the page has its data
    height: int = 780
    top: int | None = None  # If set, the picture begins at this height and omits the navigation.
    live: bool = False  # The page shows the last minute. Such pages come last, so that the others show the history.


SHOTS = {
    "requests": Shot("requests", "[data-request]"),
    "overview": Shot("overview?range=30d&by=model", "figure canvas", 965),
    "usage": Shot("overview?range=30d&by=subteam", "figure canvas", 895, top=678),
    "spend": Shot("spend", "main :text('lifetime')", 820, top=0),
    "guardrails": Shot("findings?range=30d", "tbody tr"),
    "changes": Shot("history", "main :text('research')"),
    "teams": Shot("teams", "[data-team='/eng']", 810),
    "person": Shot("people?name=ann@example.com", "[data-request]"),
    "budgets": Shot("limits", "[data-limit]", 470, top=0),
    "providers": Shot("providers", "[data-provider=openai]", 280, top=0, live=True),
    "cluster": Shot("cluster", "[data-node=n3]", 850, live=True),
}


def seconds_until_late_in_a_month() -> int:
    """Monthly budgets show little on the first days, so the company lives on a working day after the 23rd."""
    now = datetime.now(UTC)
    then = now.replace(hour=16, minute=30) + timedelta(days=1)
    while not (24 <= then.day <= 26 and then.weekday() < 5):
        then += timedelta(days=1)
    return int((then - now).total_seconds())


def shift_clocks(folder: Path, ahead_s: int) -> None:
    """Applies to the processes that start later. The identity provider runs on Node, which the shim does not affect."""
    script = folder / "clock.cjs"
    script.write_text(f"const now = Date.now; Date.now = () => now() + {1000 * ahead_s};")
    os.environ.update(shifted_clock(folder, ahead_s), NODE_OPTIONS=f"--require {script}")


def save(browser: Browser, name: str, **options: object) -> None:
    path = IMAGES / f"{name}.png"
    browser.call("screenshot", {"path": str(path), "animations": "disabled", **options})
    subprocess.run([PILLOW_PYTHON, "-c", TO_PALETTE, path], check=True)
    print(f"docs/images/{path.name}: {path.stat().st_size // 1024} KiB", flush=True)


def shoot(browser: Browser, company: Company, names: list[str], ahead_s: int) -> None:
    node = company.nodes[0]
    url = f"http://{node.host}:7949"
    sign_in(browser, url, node.token)
    browser.call("clock.setSystemTime", 1000 * (time.time() + ahead_s))

    for name, shot in SHOTS.items():
        if name not in names:
            continue
        if shot.live:
            send_requests(company)

        left, top = (0, 0) if shot.top is None else (NAVIGATION_WIDTH, shot.top)
        browser.call("setViewportSize", {"width": WIDTH, "height": top + shot.height})
        browser.goto(f"{url}/admin/dashboard/{shot.page}")
        wait_until_loaded(browser, shot.shows)
        save(browser, name, clip={"x": left, "y": top, "width": WIDTH - left, "height": shot.height})

    if PORTAL in names:
        browser.call("setViewportSize", {"width": 1000, "height": 1280})
        browser.goto(f"{company.url}/key")
        browser.click("text=Sign in with your company account")
        approve(browser, "ann", "section:has-text('ann-laptop')")
        save(browser, PORTAL)


def main() -> None:
    known = [*SHOTS, PORTAL]
    parser = argparse.ArgumentParser(prog="tools/screenshots", description=__doc__)
    parser.add_argument("names", nargs="*", metavar="NAME", help=f"default: {', '.join(known)}")
    names = parser.parse_args().names or known
    if unknown := set(names) - set(known):
        parser.error(f"no such screenshot: {', '.join(sorted(unknown))}")
    if reason := why_none():
        parser.error(reason)

    with ExitStack() as stack:
        browser = Browser()
        stack.callback(browser.stop)

        ahead_s = seconds_until_late_in_a_month()
        shift_clocks(Path(stack.enter_context(tempfile.TemporaryDirectory())), ahead_s)
        company = stack.enter_context(running_company(make=zoned_node, AURORA_STORAGE_TRAFFIC_MAX_AGE="90d"))

        populate(company, int(time.time()) + ahead_s - 60)
        shoot(browser, company, names, ahead_s)


if __name__ == "__main__":
    main()

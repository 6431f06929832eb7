"""Follows the links, menu entries and bars of the dashboard, and compares what they lead to with their figures.

It knows no page. Of the links that differ only in names and numbers, it follows one.
"""

import re
from collections import defaultdict, deque
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import Any, NamedTuple
from urllib.parse import parse_qsl, urlsplit

from support.browser import Browser
from support.node import until

# What the title of a column or a tile measures.
MEASURES = {
    "Requests": "requests",
    "Cost": "cost",
    "Spend": "cost",
    "This month": "cost",
    "Tokens": "tokens",
    "Keys": "keys",
    "People": "people",
    "Models": "models",
}
# The values of these parameters choose another page, or another way to count.
LITERAL = {"kind", "range", "period", "status", "errors", "without", "group", "show", "state", "sort"}
Figures = dict[str, float]


class Link(NamedTuple):
    page: str
    place: str  # the table, tile or chart, and the entry of a menu
    to: str
    figures: Figures
    is_navigation: bool  # a tab or an entry of the side bar, which may lead to a page without rows


def number(text: str) -> float | None:
    """The number with which a cell begins."""
    if text.startswith("unpriced"):
        return 0
    found = re.match(r"≈?\$?(\d[\d,]*\.?\d*)(?![\d.,]*[KMB])", text)
    return float(found[1].replace(",", "")) if found else None


def measured(cells: dict[str, str]) -> Figures:
    values = {MEASURES[title]: number(text) for title, text in cells.items() if title in MEASURES}
    return {name: value for name, value in values.items() if value is not None}


def figures_of(page: str, found: dict[str, Any]) -> Figures:
    cells, own = found["cells"], found["own"]
    if counted := re.match(
        r"(\d+) [a-z]{4}|(?:No price for|Without) (\d+)", found["text"]
    ):  # such as "2 client errors"
        return {"requests": int(counted[1] or counted[2])}
    if own == "Errors":
        return {"requests": round((number(cells["Errors"]) or 0) * (number(cells["Requests"]) or 0) / 100)}
    if own in ("Rejected", "Rescued requests"):
        return {"requests": number(cells["note" if own == "Rejected" else own]) or 0}
    if own == "Provider errors" and cells[own] == "0%":  # Any other share counts attempts.
        return {"requests": 0}
    if own:
        return measured({own: cells[own]})
    if cells.get("Limit", "").startswith("$") and (left := number(cells["Left"])) is not None:
        return {"cost": (number(cells["Limit"]) or 0) - left}

    # A row stands for all of its requests, and the row of a person in a team only for a part of the person.
    parameters = dict(parse_qsl(urlsplit(found["to"]).query))
    is_part = "name" in parameters and re.match(r"/teams|/people\?.*path=", page)
    return {} if "errors" in parameters or is_part else measured(cells)


def shape_of(address: str) -> str:
    """Such as /requests?path=/x/*&range=this_month."""
    url = urlsplit(address)
    parts = [f"{k}={v if k in LITERAL else re.sub(r'[^/*:@]+', 'x', v)}" for k, v in sorted(parse_qsl(url.query))]
    return f"{url.path}?{'&'.join(parts)}"


def view_of(address: str) -> tuple[Any, ...]:
    """Two addresses with the same view have the same kinds of links."""
    url = urlsplit(address)
    given = dict(parse_qsl(url.query))
    is_past = "last_month" in (given.get("period"), given.get("range"))
    if url.path == "/requests":
        return url.path, given.get("group"), given.get("id"), "errors" in given
    if url.path == "/overview":
        return url.path, "path" in given and "model" not in given
    return url.path, given.get("kind"), given.get("group"), is_past, "path" in given, "name" in given, "key" in given


def by_source_and_target(link: Link) -> tuple[Any, ...]:
    source = "" if link.is_navigation else urlsplit(link.page).path
    return source, link.place, shape_of(link.to), *link.figures


def by_target(link: Link) -> tuple[Any, ...]:
    """For a short crawl, which visits each page."""
    url = urlsplit(link.to)
    given = dict(parse_qsl(url.query))
    return url.path, given.get("kind"), given.get("without"), link.place if "id" in given else bool(link.figures)


class Crawler:
    def __init__(self, browser: Browser) -> None:
        """The browser is signed in."""
        self.browser = browser
        self.problems: list[str] = []
        self.followed: list[Link] = []
        self.compared: list[Link] = []
        self.actions: set[tuple[str, str]] = set()  # the table and the label of each entry that is not a link
        self.seen: dict[str, dict[str, Any]] = {}
        browser.evaluate(Path(__file__).with_suffix(".js").read_text())

    def call(self, function: str, *arguments: str) -> Any:
        return self.browser.call("evaluate", f"crawler.{function}({', '.join(map(repr, arguments))})")

    def crawl(self, *starts: str, alike: Callable[[Link], Any] = by_source_and_target) -> None:
        """Of the links for which `alike` returns the same, one is followed."""
        waiting, views, shapes = deque(starts), set(), set()
        while waiting:
            page = waiting.popleft()
            if view_of(page) in views:
                continue
            views.add(view_of(page))
            found = self.call("discover", page)
            by_shape = defaultdict(list)
            for one in found["links"]:
                link = Link(page, one["place"], one["to"], figures_of(page, one), one["isNavigation"])
                by_shape[alike(link)].append(link)
            for shape, links in by_shape.items():
                if shape not in shapes:
                    shapes.add(shape)
                    waiting.append(self.follow_one(links).to)
            self.try_actions(page, found["actions"])

    def follow_one(self, links: list[Link]) -> Link:
        """Takes the link with the highest figures. Without figures, a row may have nothing to show, but not all may."""
        links = sorted(links, key=lambda link: -sum(link.figures.values()))
        link = next((one for one in links if one.figures or not self.target(one)["isEmpty"]), links[0])
        self.followed.append(link)
        if self.fault_of(link):
            # The page may have been read between two of its calls.
            with suppress(AssertionError):
                until(lambda: self.seen.pop(link.to) and not self.fault_of(link), "it adds up", 3)
        if fault := self.fault_of(link):
            self.problems.append(f"{link.page}, {link.place} -> {link.to}: {fault}")
        if any(link.figures.get(name) for name in self.totals(link)):
            self.compared.append(link)
        return link

    def target(self, link: Link) -> dict[str, Any]:
        if link.to not in self.seen:
            self.seen[link.to] = self.call("read", link.to)
        return self.seen[link.to]

    def totals(self, link: Link) -> Figures:
        target, path = self.target(link), urlsplit(link.to).path
        if target["tiles"]:
            return measured(target["tiles"])
        rows = target["rows"]
        if path == "/requests":
            sums = {MEASURES[title]: sum(number(row[title]) or 0 for row in rows) for title in ("Cost", "Tokens")}
            return {"requests": len(rows), **sums}
        return {path.lstrip("/"): len(rows)}

    def fault_of(self, link: Link) -> str:
        target, totals = self.target(link), self.totals(link)
        if target["errors"]:
            return "; ".join(target["errors"])
        shared = [name for name in link.figures if name in totals]
        for name in shared:
            if abs(link.figures[name] - totals[name]) > 0.001:
                return f"the figure for {name} is {link.figures[name]}, but the page has {totals[name]}"
        return "it leads to nothing" if target["isEmpty"] and not shared and not link.is_navigation else ""

    def try_actions(self, page: str, actions: list[list[str]]) -> None:
        for table, label in actions:
            if (table, label) not in self.actions:
                self.actions.add((table, label))
                self.problems += [f"{page}, {table}: {label}: {one}" for one in self.call("act", page, table, label)]

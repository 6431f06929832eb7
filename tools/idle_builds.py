"""Builds presets in the time in which tests only wait. tools/test uses it."""

from __future__ import annotations

import subprocess
import threading
from collections.abc import Iterator
from contextlib import contextmanager


@contextmanager
def built_while_idle(presets: list[str]) -> Iterator[None]:
    """Builds one preset after the other, on cores that have nothing else to do.

    The end of the block waits for the build that runs, and begins no other. Errors are not shown: the caller builds
    each preset again before it uses it.
    """
    over = threading.Event()

    def build() -> None:
        for preset in presets:
            if not over.is_set():
                command = ["chrt", "--idle", "0", "tools/build", preset]
                subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, check=False)

    builder = threading.Thread(target=build)
    builder.start()
    try:
        yield
    finally:
        over.set()
        print("test: waiting for a build that began beside these tests" if builder.is_alive() else "", flush=True)
        builder.join()

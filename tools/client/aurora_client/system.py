"""What differs between Linux, macOS and Windows: folders, locks, atomic writes and child processes."""

from __future__ import annotations

import contextlib
import importlib
import os
import shlex
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any, TypeVar

from .errors import ClientError

PLATFORM: str = sys.platform
LOCK_SECONDS = 90
FILE_BYTES_MAX = 64 << 20
CREATE_NEW_PROCESS_GROUP, CREATE_BREAKAWAY_FROM_JOB, CREATE_NO_WINDOW = 0x200, 0x1000000, 0x8000000
T = TypeVar("T")


def folder(variable: str, below_home: str) -> Path:
    if os.environ.get(variable):
        return Path(os.environ[variable]).absolute()
    return Path(os.environ.get("USERPROFILE" if PLATFORM == "win32" else "HOME") or Path.home()) / below_home


def own_folder() -> Path:
    # Not APPDATA: a refresh token that roams to a second machine would be used twice, which ends its session.
    base = folder("LOCALAPPDATA", "AppData/Local") if PLATFORM == "win32" else folder("XDG_CONFIG_HOME", ".config")
    return base / "aurora"


def has_browser() -> bool:
    desktop = PLATFORM in ("darwin", "win32") or any(map(os.environ.get, ("DISPLAY", "WAYLAND_DISPLAY", "BROWSER")))
    return desktop and not os.environ.get("SSH_CONNECTION")


def when_unshared(action: Callable[[], T]) -> T:
    """Windows denies access to a file while another process reads or replaces it."""
    for _ in range(100 if PLATFORM == "win32" else 0):
        with contextlib.suppress(PermissionError):
            return action()
        time.sleep(0.02)
    return action()


def read(path: Path) -> str | None:
    try:
        with when_unshared(lambda: path.open("rb")) as file:
            data = file.read(FILE_BYTES_MAX + 1)
    except FileNotFoundError:
        return None
    if len(data) > FILE_BYTES_MAX:
        raise ClientError(f"{path}: larger than 64 MiB")
    with contextlib.suppress(UnicodeDecodeError):
        if b"\0" not in data:
            return data.decode()
    raise ClientError(f"{path}: save this file as UTF-8")


def write(path: Path, text: str | None, private: bool = True) -> None:
    """Replaces or deletes a file, atomically and durably. A link stays, and so does the mode unless `private`."""
    path = Path(os.path.realpath(path))
    path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
    if text is None:
        when_unshared(lambda: path.unlink(missing_ok=True))
        return
    descriptor, temporary = tempfile.mkstemp(dir=path.parent, prefix=f"{path.name}.")
    try:
        with open(descriptor, "wb") as file:
            file.write(text.encode())
            file.flush()
            os.fsync(descriptor)
        if not private and path.exists():
            os.chmod(temporary, path.stat().st_mode & 0o777)
        when_unshared(lambda: os.replace(temporary, path))
    finally:
        Path(temporary).unlink(missing_ok=True)
    if PLATFORM != "win32":
        descriptor = os.open(path.parent, os.O_RDONLY)
        with contextlib.suppress(OSError):  # some file systems cannot sync a folder
            os.fsync(descriptor)
        os.close(descriptor)


def set_lock(descriptor: int, held: bool) -> None:
    calls = importlib.import_module("msvcrt" if PLATFORM == "win32" else "fcntl")
    if PLATFORM == "win32":
        calls.locking(descriptor, calls.LK_NBLCK if held else calls.LK_UNLCK, 1)
    else:
        calls.flock(descriptor, calls.LOCK_EX | calls.LOCK_NB if held else calls.LOCK_UN)


@contextlib.contextmanager
def locked(path: Path) -> Iterator[None]:
    """Holds PATH.lock. The system releases it if the process dies."""
    path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
    with open(f"{path}.lock", "ab") as file:
        deadline = time.monotonic() + LOCK_SECONDS
        while True:
            with contextlib.suppress(BlockingIOError, PermissionError):
                set_lock(file.fileno(), True)
                break
            if time.monotonic() > deadline:
                raise ClientError(f"{path}.lock: another process holds this lock")
            time.sleep(0.02)
        try:
            yield
        finally:
            set_lock(file.fileno(), False)


def own_command() -> list[str]:
    return [sys.executable, "-I", str(Path(__file__).resolve().with_name("__main__.py"))]


def shell_line(words: list[str]) -> str:
    if PLATFORM != "win32":
        return shlex.join(words)
    words = [word.replace("\\", "/") for word in words]  # cmd.exe and Git Bash both read this form
    return " ".join(f'"{word}"' for word in words)


def detach(words: list[str]) -> subprocess.Popen[bytes]:
    """Starts a process that survives the caller's process group, and holds none of the caller's pipes."""
    pipes: dict[str, Any] = {"stdin": subprocess.DEVNULL, "stdout": subprocess.DEVNULL, "stderr": subprocess.PIPE}
    if PLATFORM != "win32":
        return subprocess.Popen(words, start_new_session=True, **pipes)
    flags = CREATE_NEW_PROCESS_GROUP | CREATE_NO_WINDOW
    with contextlib.suppress(PermissionError):  # the caller's job may forbid it
        return subprocess.Popen(words, creationflags=flags | CREATE_BREAKAWAY_FROM_JOB, **pipes)
    return subprocess.Popen(words, creationflags=flags, **pipes)

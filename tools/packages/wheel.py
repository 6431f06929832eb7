"""The wheels. aurora-gateway puts the program itself into the environment's bin, with no Python in front of it.
aurora-client is pure Python. They share no file, so both can be installed.

The format: https://packaging.python.org/en/latest/specifications/binary-distribution-format/
"""

from __future__ import annotations

import base64
import hashlib
import io
import time
import zipfile
from pathlib import Path

from packages.release import SUMMARY, Entry, Release

NAME = "aurora_gateway"
# A program without shared libraries runs on every C library.
PLATFORMS = ("manylinux2014", "manylinux_2_17", "musllinux_1_1")
# Wheels have no links.
CTL = Path(__file__).with_name("aurora-ctl").read_bytes()
CLIENT = Path(__file__).parent.parent / "client/aurora_client"


def digest(data: bytes) -> str:
    return base64.urlsafe_b64encode(hashlib.sha256(data).digest()).rstrip(b"=").decode()


def metadata(name: str, version: str, summary: str, python: str, description: str) -> bytes:
    """`python` stays far below the version that builds Aurora, because the wheels should install on any laptop."""
    head = [
        "Metadata-Version: 2.1",
        f"Name: {name.replace('_', '-')}",
        f"Version: {version}",
        f"Summary: {summary}",
        "License: Apache-2.0",
        f"Requires-Python: >={python}",
        "Description-Content-Type: text/markdown",
    ]
    return "\n".join([*head, "", description]).encode()


def make(release: Release) -> dict[str, bytes]:
    folder = f"{NAME}-{release.version}"
    platforms = [f"{platform}_{release.architecture}" for platform in PLATFORMS]
    about = metadata(NAME, release.version, SUMMARY, "3.8", release.readme.decode())
    entries = [
        Entry(f"{folder}.data/scripts/aurora", release.program, 0o755),
        Entry(f"{folder}.data/scripts/aurora-ctl", CTL, 0o755),
        *release.documents(f"{folder}.dist-info/licenses"),
        Entry(f"{folder}.dist-info/METADATA", about),
    ]
    return pack(folder, platforms, entries, release.built)


def make_client(release: Release) -> dict[str, bytes]:
    folder = f"{CLIENT.name}-{release.version}"
    summary, _, usage = (CLIENT / "help.txt").read_text().partition("\n")
    about = metadata(CLIENT.name, release.version, summary, "3.9", f"```{usage}```\n")
    entries = [
        *(Entry(f"{CLIENT.name}/{path.name}", path.read_bytes()) for path in sorted(CLIENT.glob("[!.]*.*"))),
        Entry(f"{folder}.dist-info/licenses/LICENSE", release.licence),
        Entry(f"{folder}.dist-info/entry_points.txt", b"[console_scripts]\naurora-client = aurora_client.cli:main\n"),
        Entry(f"{folder}.dist-info/METADATA", about),
    ]
    return pack(folder, ["any"], entries, release.built)


def pack(folder: str, platforms: list[str], entries: list[Entry], built: int) -> dict[str, bytes]:
    tags = "".join(f"Tag: py3-none-{platform}\n" for platform in platforms)
    wheel = f"Wheel-Version: 1.0\nGenerator: aurora\nRoot-Is-Purelib: {str(platforms == ['any']).lower()}\n{tags}"
    entries = [*entries, Entry(f"{folder}.dist-info/WHEEL", wheel.encode())]
    record = f"{folder}.dist-info/RECORD"
    rows = "".join(f"{entry.path},sha256={digest(entry.data)},{len(entry.data)}\n" for entry in entries)
    entries.append(Entry(record, f"{rows}{record},,\n".encode()))
    out = io.BytesIO()
    with zipfile.ZipFile(out, "w", zipfile.ZIP_DEFLATED, compresslevel=9) as archive:
        for entry in entries:
            info = zipfile.ZipInfo(entry.path, time.gmtime(built)[:6])
            info.create_system = 3  # Unix: the mode counts
            info.external_attr = (0o100000 | entry.mode) << 16
            info.compress_type = zipfile.ZIP_DEFLATED
            archive.writestr(info, entry.data)
    return {f"{folder}-py3-none-{'.'.join(platforms)}.whl": out.getvalue()}

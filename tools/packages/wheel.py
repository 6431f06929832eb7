"""The wheel: `pip install FILE` puts the program itself into the environment's bin, with no Python in front of it.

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


def digest(data: bytes) -> str:
    return base64.urlsafe_b64encode(hashlib.sha256(data).digest()).rstrip(b"=").decode()


def metadata(release: Release) -> bytes:
    head = [
        "Metadata-Version: 2.1",
        f"Name: {NAME.replace('_', '-')}",
        f"Version: {release.version}",
        f"Summary: {SUMMARY}",
        "License: Apache-2.0",
        "Requires-Python: >=3.8",
        "Description-Content-Type: text/markdown",
    ]
    return "\n".join([*head, "", release.readme.decode()]).encode()


def make(release: Release) -> dict[str, bytes]:
    folder = f"{NAME}-{release.version}"
    platforms = [f"{platform}_{release.architecture}" for platform in PLATFORMS]
    tags = "".join(f"Tag: py3-none-{platform}\n" for platform in platforms)
    entries = [
        Entry(f"{folder}.data/scripts/aurora", release.program, 0o755),
        Entry(f"{folder}.data/scripts/aurora-ctl", CTL, 0o755),
        *release.documents(f"{folder}.dist-info/licenses"),
        Entry(f"{folder}.dist-info/METADATA", metadata(release)),
        Entry(
            f"{folder}.dist-info/WHEEL",
            f"Wheel-Version: 1.0\nGenerator: aurora\nRoot-Is-Purelib: false\n{tags}".encode(),
        ),
    ]
    record = f"{folder}.dist-info/RECORD"
    rows = "".join(f"{entry.path},sha256={digest(entry.data)},{len(entry.data)}\n" for entry in entries)
    entries.append(Entry(record, f"{rows}{record},,\n".encode()))
    out = io.BytesIO()
    with zipfile.ZipFile(out, "w", zipfile.ZIP_DEFLATED, compresslevel=9) as archive:
        for entry in entries:
            info = zipfile.ZipInfo(entry.path, time.gmtime(release.built)[:6])
            info.create_system = 3  # Unix: the mode counts
            info.external_attr = (0o100000 | entry.mode) << 16
            info.compress_type = zipfile.ZIP_DEFLATED
            archive.writestr(info, entry.data)
    return {f"{folder}-py3-none-{'.'.join(platforms)}.whl": out.getvalue()}

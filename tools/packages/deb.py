"""The Debian package: the program, its links and the units of deploy/debian. dpkg-deb writes it."""

from __future__ import annotations

import os
import subprocess
import tempfile
from pathlib import Path

from packages.release import PARTS, SUMMARY, Entry, Release

NAME = "aurora-gateway"
ARCHITECTURES = {"x86_64": "amd64", "aarch64": "arm64"}
SCRIPTS = ("postinst", "prerm", "postrm")
UNITS = "usr/lib/systemd/system"


def contents(release: Release, debian: Path) -> list[Entry]:
    def own(path: str, name: str) -> Entry:
        return Entry(path, (debian / name).read_bytes())

    units = [own(f"{UNITS}/{unit.name}", unit.name) for unit in sorted(debian.glob("*.service"))]
    return [
        Entry("usr/bin/aurora", release.program, 0o755),
        *(Entry(f"usr/bin/{part}", link="aurora") for part in PARTS),
        *units,
        own(f"{UNITS}/aurora-.service.d/common.conf", "common.conf"),  # for every unit whose name begins so
        own("usr/lib/sysusers.d/aurora.conf", "sysusers.conf"),
        own("usr/share/aurora/aurora.yaml", "aurora.yaml"),  # postinst copies it to /etc/aurora
        *release.documents(f"usr/share/doc/{NAME}"),
        Entry(f"usr/share/doc/{NAME}/copyright", release.licence),
    ]


def control(release: Release, entries: list[Entry]) -> bytes:
    fields = {
        "Package": NAME,
        "Version": release.version,
        "Architecture": ARCHITECTURES[release.architecture],
        "Maintainer": "The Aurora authors <aurora@example.invalid>",
        "Installed-Size": str(sum(len(entry.data) for entry in entries) // 1024),
        "Recommends": "ca-certificates",
        "Section": "net",
        "Priority": "optional",
        "Description": SUMMARY,
    }
    return "".join(f"{key}: {value}\n" for key, value in fields.items()).encode()


def write(root: Path, entry: Entry) -> None:
    path = root / entry.path
    path.parent.mkdir(parents=True, exist_ok=True)
    if entry.link:
        path.symlink_to(entry.link)
        return
    path.write_bytes(entry.data)
    path.chmod(entry.mode)


def make(release: Release, debian: Path) -> dict[str, bytes]:
    entries = contents(release, debian)
    entries += [
        Entry("DEBIAN/control", control(release, entries)),
        *(Entry(f"DEBIAN/{script}", (debian / script).read_bytes(), 0o755) for script in SCRIPTS),
    ]
    name = f"{NAME}_{release.version}_{ARCHITECTURES[release.architecture]}.deb"
    with tempfile.TemporaryDirectory() as work:
        root = Path(work, "root")
        for entry in entries:
            write(root, entry)
        for folder, _, _ in os.walk(root):
            os.chmod(folder, 0o755)
        command = ["dpkg-deb", "--root-owner-group", "-Zxz", "--build", str(root), f"{work}/{name}"]
        # dpkg-deb takes its times from here.
        environment = {**os.environ, "SOURCE_DATE_EPOCH": str(release.built)}
        subprocess.run(command, env=environment, stdout=subprocess.DEVNULL, check=True)
        return {name: Path(work, name).read_bytes()}

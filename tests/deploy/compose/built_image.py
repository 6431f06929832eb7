"""built_image.py PROGRAM VERSION ARCHIVE: the release's image around a program that is already built."""

import platform
import re
import subprocess
import sys
from pathlib import Path

from packages import image
from packages.release import Entry, Release


def main(program: str, version: str, archive: str) -> None:
    stripped = Path(archive).with_suffix(".program")
    subprocess.run(["strip", "-o", stripped, program], check=True)
    loaded = re.findall(r"/\S+", subprocess.run(["ldd", program], capture_output=True, text=True, check=False).stdout)
    libraries = tuple(Entry(path[1:], Path(path).read_bytes(), 0o755) for path in loaded)

    release = Release(version, platform.machine(), 0, stripped.read_bytes(), b"", b"", b"", b"")
    [made] = image.make(release, Path("/usr/share/ca-certificates/mozilla"), libraries).values()
    Path(archive).write_bytes(made)


if __name__ == "__main__":
    main(*sys.argv[1:])

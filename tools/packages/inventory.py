"""What is compiled into the program: the software bill of materials, and the licences that go with it.

The linker lists the libraries it read, and dpkg knows the packages of all but the compiler's own. Headers that are code
leave no trace there, so they are named here. The dashboard's packages are in its lock file.
"""

from __future__ import annotations

import datetime
import json
import os
import re
import shlex
import subprocess
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path

HEADERS = (
    "libcli11-dev",
    "libmsgpack-cxx-dev",
    "libtomlplusplus-dev",
    "libxxhash-dev",
    "node-llhttp",
    "nlohmann-json3-dev",
)
FROM_SOURCE = ("libsimdjson-dev", "prometheus-cpp-dev")  # tools/source-packages
COMMON_LICENCES = Path("/usr/share/common-licenses")
SYSTEM = Path("/")


@dataclass(frozen=True, order=True)
class Component:
    name: str
    version: str
    licences: tuple[str, ...]
    url: str  # https://github.com/package-url/purl-spec
    text: str


def linked_files(listed: Path) -> set[Path]:
    """The files in a dependency file that the linker wrote."""
    words = shlex.split(listed.read_text().replace("\\\n", " "))
    return {Path(os.path.normpath(word)) for word in words if word.startswith("/")}


def libraries_below(root: Path, files: set[Path]) -> list[str]:
    """The distribution's libraries among the files, by their paths in `root`."""
    paths = {"/" + os.path.relpath(file, root) for file in files}
    return sorted(path for path in paths if re.match(r"/(usr/)?lib(?!/gcc)\S*\.(a|o|so[\d.]*)$", path))


def gcc_runtime(files: set[Path]) -> Component:
    """libstdc++ and libgcc. Every program has GCC's start file, whose folder is named for the version."""
    version = next(file.parent.name for file in files if file.name.startswith("crtbegin"))
    text = (
        "The runtime libraries of GCC, libstdc++ and libgcc, are copyright the Free Software Foundation. They are\n"
        "under the licence in /usr/share/common-licenses/GPL-3, with version 3.1 of the GCC Runtime Library\n"
        "Exception (https://www.gnu.org/licenses/gcc-exception-3.1.html).\n"
    )
    return Component("gcc", version, ("GPL-3.0-or-later WITH GCC-exception-3.1",), f"pkg:generic/gcc@{version}", text)


def dpkg_query(root: Path, *args: str) -> subprocess.CompletedProcess[str]:
    command = ["dpkg-query", f"--admindir={root / 'var/lib/dpkg'}", *args]
    return subprocess.run(command, capture_output=True, text=True, check=False)


def packages_of(files: list[str], root: Path) -> set[str]:
    """The Debian packages that the files came with, by either spelling of a merged /usr."""
    spelt = [way for path in files for way in (path, path.removeprefix("/usr"), "/usr" + path.removeprefix("/usr"))]
    # It exits with 1 because most files have one spelling only.
    return {line.split(":")[0] for line in dpkg_query(root, "-S", *spelt).stdout.splitlines()}


def debian(package: str, root: Path) -> Component:
    """One that `root` does not have is this machine's: packages of code that is compiled here."""
    query = dpkg_query(root, "-W", "-f=${source:Package} ${source:Version}", package)
    if query.returncode != 0 and root != SYSTEM:
        return debian(package, SYSTEM)
    query.check_returncode()
    source, version = query.stdout.split()
    text = (root / f"usr/share/doc/{package}/copyright").read_text(errors="replace")
    licences = sorted(set(re.findall(r"^License: *(\S.*?) *$", text, re.M)))
    distribution = re.findall(r"^ID=(\S+)", Path("/etc/os-release").read_text(), re.M)[0]
    return Component(source, version, tuple(licences), f"pkg:deb/{distribution}/{source}@{version}?arch=source", text)


def dashboard(home: Path) -> list[Component]:
    """Its packages that run in the browser, from the folder that its build fetched them to."""
    sys.path.insert(0, str(home))
    import build  # type: ignore[import-not-found]

    with tempfile.TemporaryDirectory() as work:
        modules = Path(build.packages(build.cache_dir(work), "npm"))
        out = []
        for path, package in json.loads((home / "package-lock.json").read_text())["packages"].items():
            if not path or package.get("dev") or package.get("devOptional"):
                continue
            name, version = path.removeprefix("node_modules/"), package["version"]
            text = next((modules / name).glob("LICENSE*")).read_text()
            url = f"pkg:npm/{name.replace('@', '%40', 1)}@{version}"
            out.append(Component(name, version, (package["license"],), url, text))
    return out


def time_zones() -> Component:
    """The data that tools/time-zones has embedded."""
    written = (Path(__file__).resolve().parents[2] / "shared/time_zone/zones.inc").read_text()
    version = re.findall(r"IANA Time Zone Database (\w+)", written)[0]
    text = "The IANA Time Zone Database (https://www.iana.org/time-zones) is in the public domain.\n"
    return Component("tzdata", version, ("public-domain",), f"pkg:generic/tzdata@{version}", text)


def components(listed: Path, dashboard_home: Path, root: Path = SYSTEM) -> list[Component]:
    """`root`: where the libraries of the program's architecture are."""
    files = linked_files(listed)
    packages = {*HEADERS, *FROM_SOURCE, *packages_of(libraries_below(root, files), root)}
    by_source = {component.name: component for component in (debian(package, root) for package in sorted(packages))}
    return sorted([*by_source.values(), gcc_runtime(files), *dashboard(dashboard_home), time_zones()])


def bill(parts: list[Component], version: str, built: int) -> bytes:
    """CycloneDX 1.5: https://cyclonedx.org/docs/1.5/json/"""
    when = datetime.datetime.fromtimestamp(built, datetime.UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
    content = {
        "$schema": "http://cyclonedx.org/schema/bom-1.5.schema.json",
        "bomFormat": "CycloneDX",
        "specVersion": "1.5",
        "version": 1,
        "metadata": {
            "timestamp": when,
            "component": {
                "type": "application",
                "bom-ref": "aurora",
                "name": "aurora",
                "version": version,
                "licenses": [{"license": {"id": "Apache-2.0"}}],
            },
        },
        "components": [
            {
                "type": "library",
                "bom-ref": part.url,
                "name": part.name,
                "version": part.version,
                "purl": part.url,
                "licenses": [{"license": {"name": name}} for name in part.licences],
            }
            for part in parts
        ],
    }
    return json.dumps(content, indent=1).encode() + b"\n"


def notices(parts: list[Component]) -> bytes:
    out = [
        "The program aurora contains the following software. The GNU C library is under the LGPL: to link aurora with\n"
        "another version of it, run tools/release in the source of this release, on a machine that has that version.\n"
    ]
    out += [f"{'=' * 78}\n{part.name} {part.version}\n{'=' * 78}\n{part.text}\n" for part in parts]
    named = sorted({name for part in parts for name in re.findall(r"common-licenses/([\w.-]*\w)", part.text)})
    for name in named:
        if (COMMON_LICENCES / name).is_file():
            text = (COMMON_LICENCES / name).read_text()
            out.append(f"{'=' * 78}\nThe licence {name}\n{'=' * 78}\n{text}\n")
    return "\n".join(out).encode()

"""tests/e2e/script suites.py FILE [pytest arguments]: installs the third-party programs of a soak test
under build/, then runs the file in a network namespace with loopback alone."""

from __future__ import annotations

import filecmp
import os
import shutil
import subprocess
import sys
import tarfile
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

E2E = Path(__file__).resolve().parents[1]
BUILD = E2E.parents[1] / "build"
CONFORMANCE = BUILD / "conformance/node_modules/.bin/conformance"
MCP_PYTHON = BUILD / "mcp-venv/bin/python"
REFERENCE_SERVER = BUILD / "mcp-venv/everything_server.py"
WSTEST = BUILD / "autobahn/bin/wstest"
MCP_VERSION = "2.4.1"
KEYCLOAK_VERSION = "26.4.2"
KEYCLOAK = BUILD / f"keycloak-quarkus-dist-{KEYCLOAK_VERSION}.zip"


def install_npm(folder: str) -> None:
    lock, done = E2E / folder / "package-lock.json", BUILD / folder / "installed.json"
    if not done.exists() or not filecmp.cmp(lock, done, shallow=False):
        shutil.copytree(E2E / folder, BUILD / folder, dirs_exist_ok=True)
        subprocess.run(["npm", "ci", "--silent", "--ignore-scripts"], cwd=BUILD / folder, check=True)
        shutil.copy(lock, done)


def install_conda(folder: str, *packages: str) -> None:
    if (BUILD / folder / "conda-meta").exists():
        return
    if not shutil.which("micromamba"):
        print(f"skipped: micromamba is needed to install {packages[0]}")
        sys.exit(77)
    subprocess.run(
        ["micromamba", "create", "-q", "-y", "-p", BUILD / folder, "-c", "conda-forge", *packages], check=True
    )


def install_mcp_sdk() -> None:
    subprocess.run([E2E / "venv", "mcp"], check=True, stdout=subprocess.DEVNULL)


def install_mcp() -> None:
    install_npm("conformance")
    install_npm("agents")
    install_mcp_sdk()
    if REFERENCE_SERVER.exists():
        return
    with tempfile.TemporaryDirectory() as folder:  # only the source package has the examples
        download = ["download", "-q", "--no-deps", "--no-binary", "mcp", "-d", folder, f"mcp=={MCP_VERSION}"]
        subprocess.run([MCP_PYTHON, "-m", "pip", "--disable-pip-version-check", *download], check=True)
        with tarfile.open(f"{folder}/mcp-{MCP_VERSION}.tar.gz") as package:
            path = f"mcp-{MCP_VERSION}/examples/servers/everything-server/mcp_everything_server/server.py"
            source = package.extractfile(path)
            assert source is not None
            REFERENCE_SERVER.write_bytes(source.read())


def install_autobahn() -> None:
    install_conda("autobahn", "python=2.7", "pip")
    if not WSTEST.exists():
        subprocess.run([WSTEST.with_name("pip"), "install", "-q", "-r", E2E / "requirements-autobahn.txt"], check=True)


def install_keycloak() -> None:
    if not shutil.which("mvn"):
        print("skipped: Maven and Java 17 are needed for Keycloak")
        sys.exit(77)
    if not KEYCLOAK.exists():
        artifact = f"-Dartifact=org.keycloak:keycloak-quarkus-dist:{KEYCLOAK_VERSION}:zip"
        subprocess.run(
            ["mvn", "-q", "-B", "dependency:copy", artifact, f"-DoutputDirectory={BUILD}"], cwd=BUILD, check=True
        )


def install_seaweedfs() -> None:
    install_conda("seaweedfs", "seaweedfs=4.18")


def install_minio() -> None:
    install_conda("minio", "minio-server=2025.01.20.14.49.07")


def install_export() -> None:
    install_seaweedfs()
    subprocess.run([E2E / "venv", "export"], check=True, stdout=subprocess.DEVNULL)
    unoptimized = ["-gcflags=all=-N -l -dwarf=false", "-ldflags=-s"]  # it compiles faster
    source, env = E2E.parent / "interop/collector", {**os.environ, "CGO_ENABLED": "0"}
    subprocess.run(["go", "build", *unoptimized, "-o", BUILD / "otelcol", "."], cwd=source, env=env, check=True)


def require_isolation() -> None:
    routes = Path("/proc/net/route").read_text().splitlines()[1:]

    assert not routes, "run this file with tests/e2e/script suites.py"


@contextmanager
def running(*command: str | Path) -> Iterator[subprocess.Popen[bytes]]:
    with subprocess.Popen(
        command, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL
    ) as process:
        try:
            yield process
        finally:
            process.kill()


if __name__ == "__main__":
    {
        "soak_export.py": install_export,
        "soak_keycloak.py": install_keycloak,
        "soak_mcp.py": install_mcp,
        "soak_oauth.py": install_mcp_sdk,
        "soak_team.py": lambda: install_npm("agents"),
        "soak_websocket.py": install_autobahn,
    }[sys.argv[1]]()
    subprocess.run([E2E / "run", "--prepare"], check=True, stdout=subprocess.DEVNULL)
    script = 'ip link set lo up && exec "$0" "$@"'
    os.execvp("unshare", ["unshare", "-Urn", "sh", "-c", script, str(E2E / "run"), *sys.argv[1:]])

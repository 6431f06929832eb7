"""tools/release and tools/apt-repository: what each package holds, and that the same input gives the same bytes.

They package the built program `aurora`, whichever way it is linked. That the packages run on an empty Debian is checked
by tests/deploy/install.
"""

from __future__ import annotations

import base64
import csv
import hashlib
import io
import json
import os
import shutil
import subprocess
import sys
import tarfile
import zipfile
from collections.abc import Iterator
from pathlib import Path

import pytest
from chart import BIN, ROOT

VERSION = "7.8.9"
missing = [tool for tool in ("dpkg-deb", "strip", "apt-ftparchive", "gpg") if not shutil.which(tool)]
if not os.path.exists(f"{BIN}/aurora.d"):
    missing.append("aurora linked by lld")
pytestmark = pytest.mark.skipif(bool(missing), reason=f"NO {', '.join(missing)}")


def release(out: Path) -> Path:
    command = [f"{ROOT}/tools/release", VERSION, "--program", f"{BIN}/aurora", "--out", str(out)]
    environment = {**os.environ, "SOURCE_DATE_EPOCH": "1700000000"}
    subprocess.run(command, check=True, stdout=subprocess.DEVNULL, env=environment)
    return out


@pytest.fixture(scope="module")
def packages(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return release(tmp_path_factory.mktemp("packages"))


def one(packages: Path, pattern: str) -> Path:
    (found,) = packages.glob(pattern)
    return found


def files(archive: tarfile.TarFile) -> dict[str, tarfile.TarInfo]:
    return {member.name.removeprefix("./"): member for member in archive}


def test_the_same_program_gives_the_same_bytes(packages: Path, tmp_path: Path) -> None:
    again = release(tmp_path)
    sums = (packages / "SHA256SUMS").read_text()
    assert sums == (again / "SHA256SUMS").read_text()
    listed = {name: digest for digest, name in (line.split("  ") for line in sums.splitlines())}
    assert set(listed) == {path.name for path in packages.iterdir()} - {"SHA256SUMS"}
    assert f"aurora-{VERSION}.tgz" in listed, "the Helm chart"
    assert all(hashlib.sha256((again / name).read_bytes()).hexdigest() == digest for name, digest in listed.items())


def test_the_archive_has_the_program_its_links_and_the_licences(packages: Path) -> None:
    with tarfile.open(one(packages, "*.tar.gz")) as archive:
        names = {name.partition("/")[2]: member for name, member in files(archive).items()}
    assert names["aurora"].mode == 0o755
    assert {name for name, member in names.items() if member.linkname == "aurora"} == {
        "aurora-ctl",
        "aurora-controlplane",
        "aurora-dataplane",
    }
    assert {"LICENSE", "NOTICES.txt", "README.md", "aurora.cdx.json"} < set(names)


def test_the_wheel_records_every_file(packages: Path) -> None:
    with zipfile.ZipFile(one(packages, "aurora_gateway-*.whl")) as wheel:
        record = next(name for name in wheel.namelist() if name.endswith("/RECORD"))
        rows = list(csv.reader(io.StringIO(wheel.read(record).decode())))
        assert sorted(row[0] for row in rows) == sorted(wheel.namelist())
        for name, digest, size in rows:
            data = wheel.read(name)
            expected = base64.urlsafe_b64encode(hashlib.sha256(data).digest()).rstrip(b"=").decode()
            assert name == record or (digest, size) == (f"sha256={expected}", str(len(data)))
        program = wheel.getinfo(f"aurora_gateway-{VERSION}.data/scripts/aurora")
        assert program.external_attr >> 16 & 0o777 == 0o755


def test_the_client_installs_beside_the_gateway(packages: Path, tmp_path: Path) -> None:
    subprocess.run([sys.executable, "-m", "venv", "--without-pip", tmp_path], check=True)
    pip = [sys.executable, "-m", "pip", "--python", f"{tmp_path}/bin/python"]
    subprocess.run([*pip, "install", "-q", "--no-index", *packages.glob("*.whl")], check=True)
    assert one(tmp_path, "lib/*/site-packages/aurora_client/py.typed")
    home = {"HOME": str(tmp_path)}
    subprocess.run([tmp_path / "bin/aurora-client", "setup", "claude", "http://127.0.0.1:1"], env=home, check=True)
    helper = json.loads((tmp_path / ".claude/settings.json").read_text())["apiKeyHelper"]
    assert "not signed in" in subprocess.run(helper, shell=True, env=home, capture_output=True, text=True).stderr
    subprocess.run([tmp_path / "bin/aurora", "setup", "claude", "--undo"], env=home, check=True)
    assert not (tmp_path / ".claude/settings.json").exists()


def test_the_debian_package_has_units_and_keeps_settings_and_secrets_apart(packages: Path) -> None:
    package = one(packages, "*.deb")
    tar = subprocess.run(["dpkg-deb", "--fsys-tarfile", package], capture_output=True, check=True).stdout
    with tarfile.open(fileobj=io.BytesIO(tar)) as archive:
        names = files(archive)
    assert all(member.uid == member.gid == 0 for member in names.values())
    units = "usr/lib/systemd/system"
    assert {f"{units}/aurora.service", f"{units}/aurora-dataplane.service", "usr/bin/aurora-ctl"} < set(names)
    assert not [name for name in names if name.endswith(".key")]
    assert "usr/share/aurora/aurora.yaml" in names
    assert not [name for name in names if name.startswith("etc/")], "an upgrade would touch the settings"


def test_the_image_has_the_program_and_certificates_and_runs_as_nobody(packages: Path) -> None:
    with tarfile.open(one(packages, "*.oci.tar")) as archive:

        def blob(digest: str) -> bytes:
            file = archive.extractfile("blobs/" + digest.replace(":", "/"))
            assert file is not None
            data = file.read()
            assert "sha256:" + hashlib.sha256(data).hexdigest() == digest
            return data

        index = archive.extractfile("index.json")
        assert index is not None
        manifest = json.loads(blob(json.load(index)["manifests"][0]["digest"]))
        config = json.loads(blob(manifest["config"]["digest"]))["config"]
        with tarfile.open(fileobj=io.BytesIO(blob(manifest["layers"][0]["digest"]))) as layer:
            names = {name: member for name, member in files(layer).items() if member.isreg()}
    assert config["User"] == "65532:65532"
    documents = {f"usr/share/doc/aurora/{name}" for name in ("LICENSE", "NOTICES.txt", "README.md", "aurora.cdx.json")}
    system = {"etc/passwd", "etc/group", "etc/ssl/certs/ca-certificates.crt"}
    assert set(names) == {"usr/local/bin/aurora", *system, *documents}


@pytest.mark.skipif(not shutil.which("skopeo"), reason="NO SKOPEO")
def test_the_image_is_read_by_a_tool_of_others(packages: Path) -> None:
    command = ["skopeo", "inspect", f"oci-archive:{one(packages, '*.oci.tar')}"]
    seen = json.loads(subprocess.run(command, capture_output=True, check=True).stdout)
    assert seen["Os"] == "linux" and seen["Labels"]["org.opencontainers.image.version"] == VERSION


def test_the_bill_of_materials_names_what_is_linked(packages: Path) -> None:
    bill = json.loads((packages / "aurora.cdx.json").read_text())
    versions = {component["name"]: component["version"] for component in bill["components"]}
    assert {"grpc", "openssl", "sqlite3", "libuv1", "glibc", "react"} <= set(versions) and all(versions.values())
    assert int(versions["gcc"].split(".")[0]) >= 16


@pytest.fixture
def keyring(tmp_path: Path) -> Iterator[dict[str, str]]:
    environment = {**os.environ, "GNUPGHOME": str(tmp_path / "gnupg")}
    (tmp_path / "gnupg").mkdir(mode=0o700)
    make = ["gpg", "--quiet", "--batch", "--passphrase", "", "--quick-generate-key", "test@example.invalid", "ed25519"]
    subprocess.run([*make, "sign"], env=environment, check=True, capture_output=True)
    yield environment
    subprocess.run(["gpgconf", "--kill", "gpg-agent"], env=environment, check=True)


def test_apt_takes_the_package_from_the_signed_repository(
    packages: Path, tmp_path: Path, keyring: dict[str, str]
) -> None:
    repository = tmp_path / "repository"
    repository.mkdir()
    shutil.copy(one(packages, "*.deb"), repository)
    subprocess.run([f"{ROOT}/tools/apt-repository", repository, "test@example.invalid"], env=keyring, check=True)
    source = tmp_path / "aurora.list"
    source.write_text(f"deb [signed-by={repository}/aurora.gpg] file:{repository} ./\n")
    (tmp_path / "lists").mkdir()
    apt = [f"-oDir::Etc::SourceList={source}", "-oDir::Etc::SourceParts=/dev/null"]
    apt += [f"-oDir::State::Lists={tmp_path}/lists", f"-oDir::Cache={tmp_path}"]
    apt += ["-oAPT::Sandbox::User=root", "-oAPT::Update::Error-Mode=any"]
    subprocess.run(["apt-get", "-qq", *apt, "update"], check=True)
    shown = subprocess.run(["apt-cache", *apt, "show", "aurora-gateway"], capture_output=True, text=True, check=True)
    assert f"Version: {VERSION}\n" in shown.stdout

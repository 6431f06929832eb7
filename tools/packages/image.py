"""The container image: the program and the CA certificates, as an OCI archive that needs no container engine to make.

The format: https://github.com/opencontainers/image-spec
"""

from __future__ import annotations

import datetime
import hashlib
import json
from pathlib import Path

from packages.release import PARTS, SUMMARY, Entry, Release, compress, tar

ARCHITECTURES = {"x86_64": "amd64", "aarch64": "arm64"}
# As in deploy/images/Containerfile, so that the chart takes either image.
USER = 65532
PORTS = ("7946/tcp", "7946/udp", "7947/tcp", "7948/tcp", "7949/tcp", "7950/tcp", "8080/tcp", "9091/tcp", "9092/tcp")
MEDIA = "application/vnd.oci.image"


def files(release: Release, authorities: Path) -> list[Entry]:
    # Those of the package, not the machine's list, which may have authorities of its own.
    certificates = b"".join(path.read_bytes() for path in sorted(authorities.glob("*.crt")))
    if not certificates:
        raise SystemExit(f"release: no CA certificates in {authorities}; run tools/install-deps release")
    folders = ["etc", "etc/ssl", "etc/ssl/certs", "run", "usr", "usr/local", "usr/local/bin", "usr/share"]
    folders += ["usr/share/doc", "usr/share/doc/aurora", "var", "var/lib"]
    return [
        *(Entry(f"{folder}/", mode=0o755) for folder in folders),
        Entry("tmp/", mode=0o1777),
        Entry("run/aurora/", mode=0o700, owner=USER),
        Entry("var/lib/aurora/", mode=0o700, owner=USER),
        Entry("etc/passwd", f"nonroot:x:{USER}:{USER}::/var/lib/aurora:/sbin/nologin\n".encode()),
        Entry("etc/group", f"nonroot:x:{USER}:\n".encode()),
        Entry("etc/ssl/certs/ca-certificates.crt", certificates),
        Entry("usr/local/bin/aurora", release.program, 0o755),
        *(Entry(f"usr/local/bin/{part}", link="aurora") for part in PARTS),
        *release.documents("usr/share/doc/aurora"),
    ]


def make(release: Release, authorities: Path, libraries: tuple[Entry, ...] = ()) -> dict[str, bytes]:
    """Only a test passes `libraries`, for a program that is not linked statically."""
    blobs: list[Entry] = []

    def blob(kind: str, data: bytes) -> dict[str, object]:
        digest = hashlib.sha256(data).hexdigest()
        blobs.append(Entry(f"blobs/sha256/{digest}", data))
        return {"mediaType": f"{MEDIA}.{kind}", "digest": f"sha256:{digest}", "size": len(data)}

    def document(kind: str, content: dict[str, object]) -> dict[str, object]:
        return blob(kind, json.dumps(content, sort_keys=True).encode())

    created = datetime.datetime.fromtimestamp(release.built, datetime.UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
    layer = tar([*files(release, authorities), *libraries], release.built)
    platform = {"architecture": ARCHITECTURES[release.architecture], "os": "linux"}
    config = document(
        "config.v1+json",
        {
            **platform,
            "created": created,
            "config": {
                "User": f"{USER}:{USER}",
                "Env": ["PATH=/usr/local/bin", "HOME=/var/lib/aurora", "AURORA_ADMIN_ON_PROXY_PORT=false"],
                "Cmd": ["/usr/local/bin/aurora-dataplane"],
                "ExposedPorts": {port: {} for port in PORTS},
                "StopSignal": "SIGTERM",
                "Labels": {
                    "org.opencontainers.image.title": "aurora",
                    "org.opencontainers.image.description": SUMMARY,
                    "org.opencontainers.image.licenses": "Apache-2.0",
                    "org.opencontainers.image.version": release.version,
                },
            },
            "rootfs": {"type": "layers", "diff_ids": [f"sha256:{hashlib.sha256(layer).hexdigest()}"]},
            "history": [{"created": created, "created_by": "tools/release"}],
        },
    )
    layers = [blob("layer.v1.tar+gzip", compress(layer))]
    manifest = document(
        "manifest.v1+json",
        {"schemaVersion": 2, "mediaType": f"{MEDIA}.manifest.v1+json", "config": config, "layers": layers},
    )
    reference = {"org.opencontainers.image.ref.name": release.version}
    index = {"schemaVersion": 2, "manifests": [{**manifest, "platform": platform, "annotations": reference}]}
    entries = [
        Entry("blobs/", mode=0o755),
        Entry("blobs/sha256/", mode=0o755),
        *blobs,
        Entry("index.json", json.dumps(index, sort_keys=True).encode()),
        Entry("oci-layout", b'{"imageLayoutVersion":"1.0.0"}'),
    ]
    return {f"aurora-{release.version}-{release.architecture}.oci.tar": tar(entries, release.built)}

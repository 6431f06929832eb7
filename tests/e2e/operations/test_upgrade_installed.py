"""This version on what `aurora run` of an earlier release has stored, on a disk or in a bucket."""

import json
import tarfile
import tempfile
import time
from pathlib import Path

import pytest
from support.clock import shifted_clock
from support.diskless import CHAT, bearer, deployment_on
from support.elastic import eventually
from support.installed import NAMED, REQUESTS, ROTATED_PROVIDER_KEY, STATE, policy_of, provider, running
from support.node import request, until
from support.released import HAVE_BUCKET, HAVE_SETTINGS_FILE
from support.s3 import seaweedfs

from operations.test_upgrade import DATA, RETENTION


@pytest.fixture(scope="module", autouse=True)
def stored_provider():
    with provider():
        yield


@pytest.fixture
def home():
    """The folders of pytest are too long for the path of a socket."""
    with tempfile.TemporaryDirectory(prefix="aurora-installed-") as folder:
        yield Path(folder)


def unpack(name, folder):
    with tarfile.open(DATA / f"{name}.tar.xz") as archive:
        archive.extractall(folder, filter="data")
    told = json.loads(Path(folder, "keys.json").read_text())
    Path(folder, "keys.json").unlink()
    return told


def edited(release):
    """Only a node that knows which file was applied can tell this edit from the changes that were made by hand."""
    return policy_of(release).replace("name: from-file", "name: edited")


def check_that_the_cluster_continues(task, told, release):
    assert task.ctl("status")["cluster"]["cluster_id"] == told["cluster_id"]
    assert (task.state / "cluster/ca.pem").read_text() == told["ca"]
    until(lambda: task.run("cluster", "invite").returncode == 0, "the hub has the key of the CA", 60)

    aliases = {alias["name"] for alias in task.ctl("aliases", "list")["aliases"]}
    assert "edited" in aliases and "from-file" not in aliases
    (credential,) = task.ctl("providers", "get", "stored")["credentials"]
    assert credential["redacted_value"].endswith(ROTATED_PROVIDER_KEY[-4:])

    summary = ("usage", "summary", "--since", "2020-01-01T00:00:00Z")
    eventually(lambda: task.ctl(*summary)["total"]["requests"], REQUESTS)
    if release in HAVE_BUCKET:
        assert told["spent"][0] > 0
        eventually(lambda: [limit["used"] for limit in task.ctl("usage", "limits")["limits"]], told["spent"])
        by_rule = {**CHAT, "model": "by-rule"}
        assert request((task.host, 8080), "POST", "/v1/chat/completions", by_rule, bearer(told["kept"])).status == 200
    assert (task.chat(told["kept"]), task.chat(told["revoked"])) == (200, 401)


@pytest.mark.parametrize("release", HAVE_SETTINGS_FILE)
def test_a_disk_keeps_its_ca_its_switch_of_regions_and_the_record_of_its_file(release, home):
    told = unpack(f"installed-{release}", home / STATE)
    then = shifted_clock(home, int(told["ended_at"] + 1 - time.time()))  # Certificates expire after 90 days.
    with running(home, edited(release), NAMED | RETENTION | then) as task:
        check_that_the_cluster_continues(task, told, release)
        assert task.ctl("status")["cluster"]["primary_region"] == "eu"


@pytest.mark.parametrize("release", HAVE_BUCKET)
def test_an_empty_node_restores_the_cluster_from_a_bucket(release, home):
    objects = home / "objects"
    told = unpack(f"bucket-{release}", objects)
    with seaweedfs() as server, deployment_on(server) as deployment:
        for path in objects.rglob("*"):
            if path.is_file():
                deployment.objects.call("PUT", str(path.relative_to(objects)), path.read_bytes())

        with running(home, edited(release), deployment.variables | RETENTION) as task:
            check_that_the_cluster_continues(task, told, release)

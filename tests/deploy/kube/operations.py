"""Cases that send traffic to the pods while they are installed, changed and broken."""

from __future__ import annotations

import base64
import functools
import json
import re
import time
from collections.abc import Callable

import yaml
from cases import CASES, DEBUG, KEEP, ONE_NODE, case
from release import APP_KEY, CHART, KEY, Release, must, until
from traffic import Provider, chat, load, long_calls, repeated, serves

STORED = "stored/gpt-4o"
WithProvider = Callable[[Release, Provider], None]


def configure(r: Release, mode: str = "active_active") -> Provider:
    provider = Provider()
    supplied = {"existingSecret": "provider-keys", "existingSecretKeys": ["OPENAI_API_KEY"]}
    r.base |= {"cluster": {"failoverMode": mode}, "providers": {**supplied, "env": {"OPENAI_BASE_URL": provider.url}}}
    return provider


def in_both_modes(name: str) -> Callable[[WithProvider], WithProvider]:
    def add(function: WithProvider) -> WithProvider:
        for mode in ("active_active", "active_passive"):
            CASES[f"{name} ({mode})"] = functools.partial(lambda r, mode: function(r, configure(r, mode)), mode=mode)
        return function

    return add


def store_provider(r: Release, provider: Provider) -> None:
    """Its credential is encrypted, so its responses prove that the encryption key is unchanged."""
    flags = ["--type", "openai", "--base-url", provider.url, "--api-key-file", "-", "--wait", "all"]
    r.ctl("providers", "set", "stored", *flags, text="first")


def remote_ctl(r: Release) -> list[str]:
    """The gRPC command of the release's notes, after their commands have fetched its files."""
    notes = r.helm("get", "notes", r.name)
    for label, file in (("CA", "ca.crt"), ("Admin token", "admin.token")):
        r.check("bash", "-o", "pipefail", "-c", re.findall(f"{label}: +(.*)", notes)[0] + f" >{file}")
    return re.findall(r"(aurora-ctl --addr .*) status", notes)[0].split()


@case("short: an install, gRPC from outside the pod, a request and a rolling upgrade")
def short(r: Release) -> None:
    configure(r)
    r.base["replicaCount"] = 2
    r.install()
    ctl = remote_ctl(r)
    wait = ["--wait", "all", "--wait-timeout-ms", "30000", "--timeout", "60s"]
    key = json.loads(r.check(*ctl, "keys", "create", "--name", "app", *wait, "-o", "json"))["value"]
    must(r.run(*ctl[:-2], "keys", "list").returncode == 4, "gRPC works without a token")
    (r.home / "tls.crt").write_bytes(base64.b64decode(r.secret("-tls")["tls.crt"]))
    admin, pod = f"{r.full}-admin.{r.namespace}.svc", f"{r.full}-0.{r.full}-headless.{r.namespace}.svc"
    for host in (admin, f"{admin}.cluster.local", pod, "localhost"):
        for purpose in ("sslserver", "sslclient"):
            flags = ["-x509_strict", "-CAfile", "ca.crt", "-verify_hostname", host, "-purpose", purpose]
            r.check("openssl", "verify", *flags, "tls.crt")
    secrets, pods = r.generated(), r.uids()
    with load(r, key):
        r.upgrade(*DEBUG)
    must(r.generated() == secrets, "a generated secret has changed")
    must(not pods & r.uids(), "a pod was not replaced")


@in_both_modes("start: an install, and the loss of all pods")
def starts(r: Release, _: Provider) -> None:
    began = time.monotonic()
    r.install(wait=False)
    hooked = time.monotonic()
    r.settled()
    r.figures.append(f"install {time.monotonic() - began:.0f} s, of which hooks {hooked - began:.0f} s")
    key = r.new_key()
    serves(r, key)
    old = r.uids()
    r.kubectl("delete", "pod", "--all", "--wait=false")
    served, longest = time.monotonic(), 0.0

    def recovered() -> bool:
        nonlocal served, longest
        sent, replaced = time.monotonic(), not old & r.uids()
        if chat(r, key) != "ok":
            return False
        served, longest = time.monotonic(), max(longest, sent - served)
        return replaced

    until(recovered, "the new pods serve")
    r.figures.append(f"outage {longest:.0f} s")


@in_both_modes("drain: calls of five minutes survive a rolling update")
def long_drain(r: Release, provider: Provider) -> None:
    r.install()
    key, pods = r.new_key(), r.uids()
    began = time.monotonic()
    with load(r, key), long_calls(r, provider, key):
        r.upgrade(*DEBUG, "--timeout", "25m")
        r.figures.append(f"rollout {time.monotonic() - began:.0f} s")
    must(not pods & r.uids(), "a pod was not replaced")


@in_both_modes("operations: a wrong image or setting fails the install, which can be repeated")
def wrong_install(r: Release, _: Provider) -> None:
    for wrong in ("image.tag=absent,image.pullPolicy=Never,hooks.timeoutSeconds=10", "cluster.maxStaleness=1s"):
        r.rejected("--set", wrong)
        must(not r.api.list("StatefulSet", r.namespace), "the StatefulSet was created")
    must("max_staleness" in r.kubectl("describe", "pods"), "the cause is not shown")
    r.upgrade()
    serves(r, r.new_key())


@in_both_modes("operations: describe shows a crash, and the status repairs a stuck bootstrap")
def stuck(r: Release, _: Provider) -> None:
    r.install("--set", "hooks.check=none,cluster.maxStaleness=1s", wait=False)
    until(lambda: r.kubectl("describe", "pods").count("max_staleness") >= 3, "the cause in kubectl describe")
    r.upgrade(wait=False)

    def repair() -> list[str]:
        done = [r.run(*r.in_pod(pod), "status") for pod in range(3)]
        return re.findall(r"`(kubectl .*?)`", "".join(d.stdout + d.stderr for d in done))

    r.check(*until(repair, "the status prints the command")[0].split())
    r.settled()
    serves(r, r.new_key())


@in_both_modes("operations: template and apply keeps the generated secrets, also with pruning")
def gitops(r: Release, provider: Provider) -> None:
    r.apply()
    store_provider(r, provider)
    secrets, pods = r.generated(), r.uids()
    with load(r, r.new_key(), STORED):
        r.apply(prune=True)
        must(r.uids() == pods, "the same values have replaced a pod")
        r.apply(*DEBUG, prune=True)
    must(r.generated() == secrets, "a generated secret has changed")
    for account, verb, target, allowed in (
        ("-secrets", "get", f"secret/{r.full}-secrets", True),
        ("-secrets", "get", "secret/provider-keys", False),
        ("-secrets", "create", "secrets", False),
        ("", "get", f"secret/{r.full}-secrets", False),
    ):
        user = f"--as=system:serviceaccount:{r.namespace}:{r.full}{account}"
        must((r.run("kubectl", "auth", "can-i", verb, target, user).returncode == 0) == allowed, f"{verb} {target}")


@in_both_modes("operations: a wrong encryption key stops the rollout, and a rotation does not")
def wrong_key(r: Release, provider: Provider) -> None:
    r.install()
    store_provider(r, provider)
    old, pods = base64.b64decode(r.secret()["encryption-key"]).decode(), r.uids()
    with load(r, r.new_key(), STORED):
        r.upgrade("--set", f"encryption.key={KEY}", wait=False)
        until(lambda: "cannot decrypt" in r.run(*r.in_pod(2), "status").stdout, "the status has the cause")
        until(lambda: r.failed_readiness_probes(2) >= 8, "the new pod stays unready")
        must(len(pods & r.uids()) == 2, "the rollout went on")
        r.upgrade("--set", f"encryption.key={old},encryption.previousKey={KEY}")
        r.upgrade("--set", f"encryption.key={KEY},encryption.previousKey={old}")
        r.ctl("providers", "reencrypt", "--wait", "all")
        r.upgrade()  # The last key from the values stays in effect.


@in_both_modes("operations: a provider's Secret is rotated without a restart")
def rotation(r: Release, provider: Provider) -> None:
    r.create("Secret", "rotating", stringData={"openai-api-key": "first"})
    r.install("--set", "providers.existingSecret=rotating,providers.existingSecretKeys={openai-api-key}")
    key, pods = r.new_key(), r.uids()
    with load(r, key):
        provider.keys = {"first", "second"}
        r.api.merge("Secret", r.namespace, "rotating", {"stringData": {"openai-api-key": "second"}})
        callers = 3 if r.base["cluster"]["failoverMode"] == "active_active" else 1
        until(lambda: list(provider.last_keys.values()).count("second") >= callers, "the new key is in use")
        provider.keys = {"second"}
        must({chat(r, key) for _ in range(3)} == {"ok"}, "a request fails after the revocation")
    must(r.uids() == pods, "a pod was replaced")


@in_both_modes("operations: variables set the ports and a provider's key, and loops follow the CPU limit")
def variables(r: Release, provider: Provider) -> None:
    given = {"CLUSTER_BIND_PORT": "8946", "CLUSTER_SYNC_BIND_PORT": "8947", "CLUSTER_PEER_LISTEN": ":8950"}
    reference = {"secretKeyRef": {"name": "provider-keys", "key": "OPENAI_API_KEY"}}
    r.base["providers"] = {"env": {"OPENAI_BASE_URL": provider.url}}
    r.base["extraEnv"] = [{"name": name, "value": value} for name, value in given.items()]
    r.base["extraEnv"] += [{"name": "OPENAI_API_KEY", "valueFrom": reference}]
    r.install("--set", "dataPlane.loops=0,dataPlane.resources.limits.cpu=1")
    key = r.new_key()
    with load(r, key):
        r.kubectl("delete", "pod", f"{r.full}-1")
        r.settled()
    log = r.kubectl("logs", f"{r.full}-0")
    must(re.search(r'"loops":"?1\b', log), f"not one loop: {log[:1500]}")


@in_both_modes("operations: scaling from 3 to 1 and back leaves the survivor running")
def scaling(r: Release, _: Provider) -> None:
    r.install()
    survivor = r.pods()[0]["metadata"]["uid"]
    with load(r, r.new_key()):
        r.upgrade("--set", "replicaCount=1")
        r.upgrade()
    must(survivor in r.uids(), "the survivor was replaced")


@in_both_modes("operations: the admin Service lists a backup during a roll")
def administration(r: Release, _: Provider) -> None:
    r.install()
    ctl, key = remote_ctl(r), r.new_key()
    r.ctl("backup", "create", "nightly")

    def listed() -> str:
        done = r.run(*ctl, "backup", "list")
        return "ok" if "nightly" in done.stdout else done.stdout + done.stderr

    def called() -> str:
        done = r.run(*ctl, "keys", "list")
        return "ok" if done.returncode == 0 else done.stderr

    with load(r, key), repeated(r, "admin calls", called, clients=1):
        with repeated(r, "listings", listed, clients=1):  # Pod 0 has the backup and is replaced last.
            r.upgrade(*DEBUG, "--set", "updateStrategy.rollingUpdate.partition=1", wait=False)
            until(lambda: [r.state()["status"].get(f"{n}Replicas") for n in ("updated", "ready")] == [2, 3], "a roll")
        r.upgrade(*DEBUG)
    r.healthy()
    for pod in range(3):
        r.check(*r.in_pod(pod), "backup", "download", "nightly", "-f", "/tmp/copy")


@in_both_modes("operations: administration works while no data plane is ready")
def no_data_plane(r: Release, _: Provider) -> None:
    r.base["dataPlane"]["extraEnv"] = [{"name": "AURORA_SERVER_LOOPS", "value": "many"}]
    r.install("--set", "hooks.check=none", wait=False)
    ctl = remote_ctl(r)
    until(lambda: r.run(*ctl, "keys", "create", "--name", "repair").returncode == 0, "a key is created")
    until(lambda: "repair" in r.run(*ctl, "keys", "list").stdout, "the key is listed")
    must(not r.state()["status"].get("readyReplicas"), "a data plane is ready")


@in_both_modes("operations: policy in values is applied atomically and prunes only its own")
def policy(r: Release, _: Provider) -> None:
    declared = r.base["policy"] = yaml.safe_load((CHART / "ci/policy-values.yaml").read_text())["policy"]
    documents = declared["documents"]
    r.create("ConfigMap", "more", data={"more.yaml": yaml.safe_dump({**documents[0], "name": "mapped"})})
    declared["existingConfigMap"] = "more"
    r.install(wait=False)
    r.settled()
    other, pods = r.new_key(), r.uids()
    serves(r, APP_KEY, "chat")
    serves(r, APP_KEY, "mapped")
    must("no-secrets" in chat(r, APP_KEY, "chat", "top secret"), "the guardrail is not in effect")
    with load(r, other):
        before = r.ctl("export")
        broken = {"kind": "Guardrail", "name": "bad", "spec": {"type": "regex_block", "config": {"patterns": ["("]}}}
        declared["documents"] = [{**documents[0], "name": "another"}, broken]
        r.rejected()
        must(r.ctl("export") == before, "an invalid document has changed the policy")
        r.ctl("keys", "update", "search", "--enabled", "false", "--wait", "all")
        declared["documents"] = documents
        r.upgrade()
        must(chat(r, APP_KEY).startswith("401"), "the sync has enabled a disabled key")
        r.base["policy"] = {"documents": []}
        r.upgrade()
        until(lambda: "chat" not in r.ctl("aliases", "list"), "the alias is pruned")
        r.helm("rollback", r.name, "--wait")
        serves(r, other, "chat")
    must(r.uids() == pods, "policy has replaced a pod")


def by_helm(r: Release, provider: Provider, version: str) -> None:
    r.base["providers"] = {"apiKeys": {"OPENAI_API_KEY": "first"}, "env": {"OPENAI_BASE_URL": provider.url}}
    r.install(chart=r.released(version))
    store_provider(r, provider)
    secrets, key = r.generated(), r.new_key()
    with load(r, key, STORED), load(r, key):
        r.upgrade("--reuse-values")
        r.check(*remote_ctl(r), "keys", "list")
        r.as_rendered()
        must(r.generated() == secrets, "the upgrade has changed a secret")
        r.helm("rollback", r.name, 1, "--wait")
        r.settled()
    must(r.generated() == secrets, "the rollback has changed a secret")
    must(version in r.ctl("version"), "the rollback has kept the new image")


in_both_modes("upgrade: from 0.6.0 by Helm and back, under load")(functools.partial(by_helm, version="0.6.0"))


@in_both_modes("upgrade: from 0.6.0 by template and apply and back, under load")
def last_by_apply(r: Release, provider: Provider) -> None:
    old = r.released("0.6.0")
    r.apply(chart=old)
    store_provider(r, provider)
    secrets = r.generated()
    with load(r, r.new_key(), STORED):
        r.apply(prune=True)
        r.apply(chart=old, prune=True)
    must(r.generated() == secrets, "a secret has changed")
    must("0.6.0" in r.ctl("version"), "the rollback has kept the new image")


@case("operations: keys from values outlast a rejected upgrade, a rollback, a rotation and an uninstall")
def given_keys(r: Release) -> None:
    def stored(suffix: str = "-secrets") -> dict[str, str]:
        return {name: base64.b64decode(value).decode() for name, value in r.secret(suffix).items()}

    provider = configure(r)
    r.base["replicaCount"] = 1
    r.install()
    store_provider(r, provider)
    old, key = stored(), r.new_key()
    rotated = f"encryption.key={KEY},encryption.previousKey={old['encryption-key']},auth.masterKey={APP_KEY}"
    r.rejected("--set", f"{rotated},cluster.maxStaleness=1s")
    must(stored() == old, "a rejected upgrade has changed a key")
    r.upgrade("--set", f"encryption.previousKey={KEY}")
    r.upgrade("--set", rotated)
    r.helm("rollback", r.name, "--wait")
    r.settled()
    must(stored()["encryption-key"] == old["encryption-key"], "the rollback has kept the new key")
    serves(r, key, STORED)
    r.upgrade("--set", rotated)
    r.ctl("providers", "reencrypt", "--wait", "all")
    r.helm("uninstall", r.name, "--wait")
    must(stored() == old | {"encryption-key": KEY, "master-key": APP_KEY}, "the keys have not followed the values")
    must({*old.values()} < {*stored("-secrets-backup").values()}, "a replaced key is gone")
    r.install()
    serves(r, key, STORED)


@case("operations: no new keys are generated for running pods whose Secret is gone")
def deleted_keys(r: Release) -> None:
    r.base["replicaCount"] = 1
    r.install()
    r.kubectl("delete", "secret", f"{r.full}-secrets")
    r.rejected()
    must(not r.secret(), "new keys were generated")
    r.check(*re.findall(r"run: (kubectl create secret generic \S+)", r.kubectl("describe", "pods"))[0].split())
    r.upgrade()
    must("encryption-key" in r.secret(), "the printed command does not allow new keys")


def pinned(r: Release, version: str) -> None:
    configure(r)
    r.install("--set", f"image.tag={version},replicaCount=1")
    serves(r, r.new_key())


CASES["upgrade: values that pin the image of 0.6.0 still work"] = functools.partial(pinned, version="0.6.0")


@case("chart: clustering comes later, then more nodes with TLS, and keys stay valid")
def grows_up(r: Release) -> None:
    configure(r)
    r.install("--set", ONE_NODE)
    key = r.new_key()
    r.upgrade(KEEP, "--set", "cluster.enabled=true")
    r.as_rendered()
    r.upgrade(KEEP, "--set", "cluster.tls.enabled=true")
    r.upgrade()
    r.services_lead_to_every_pod()
    r.as_rendered()
    r.healthy()
    serves(r, key)

"""The manual's shell examples work, and its CLI reference is what the program prints.

Blocks marked `sh` run, page by page, against a fresh `aurora run --demo`, or against a cluster if they need one.
A page may also start its own nodes. The output must have the text of each comment `# prints:`, in order.
test_up.py runs local-cluster.md. Blocks marked `bash` need root, Kubernetes, another host or a build. Tests in RUN_BY
run them; here their syntax, commands, flags, paths and chart values are checked.
"""

from __future__ import annotations

import base64
import contextlib
import itertools
import json
import os
import re
import shlex
import signal
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

import pytest
import yaml
from support.failover import ActivePassive
from support.litellm_proxy import MASTER_KEY, LiteLlmProxy, serving
from support.manual import PAGES, ROOT, blocks, name_of
from support.node import BIN, free_address, until

from operations.test_run import Gateway, answers

FILES = {
    "openai.key": "demo",
    "new.key": "demo-2",
    "policy.yaml": "kind: Alias\nname: chat\nspec: {targets: [{model: demo}]}\n",
    "config.yaml": "model_list:\n- {model_name: chat, litellm_params: {model: openai/gpt-4o}}\n",
    "aurora.token": "demo",
    "ca.pem": "",
}
NEEDS_CLUSTER = re.compile(r"ctl (cluster|nodes|keyring|voters) |^ctl\b", re.M)
# Exit codes 6 and 7 mean "not on every member yet", so a reader would repeat the command.
CLUSTER_SHELL = """
aurora-ctl() {
  local code deadline=$((SECONDS + 30))
  until command aurora-ctl "$@"; do
    code=$?
    [[ $code == [67] && $SECONDS -lt $deadline ]] || return $code
    sleep 0.1
  done
}
kubectl() { [ "$1" = exec ] && while [ "$1" != -- ]; do shift; done && shift && "$@"; }
"""
# Programs that the `bash` blocks may call, besides those in tools/.
PROGRAMS = {"apt", "aurora", "aurora-ctl", "cd", "docker", "helm", "kubectl", "pip", "ssh", "systemctl"}
PROGRAMS |= {"awk", "aws", "base64", "claude", "curl", "echo", "jq", "kind", "llama-server", "ollama", "umask"}
# The test that runs each page's `bash` blocks, and how many it expects. README's first block is the test run itself.
RUN_BY = {
    "README.md": ("tests/e2e/operations/soak_manual.py", 2),
    "docs/guides/sso.md": ("tests/e2e/developer/soak_team.py", 1),
    "docs/guides/containers.md": ("tests/deploy/compose/cases.py", 2),
    "docs/guides/ecs.md": ("tests/deploy/test_ecs.py", 2),
    "docs/reference/remote-guardrails.md": ("tests/e2e/drills/real_presidio.py", 1),
    "docs/guides/month-end.md": ("tests/e2e/usage/test_reconcile.py", 1),
    "docs/guides/install.md": ("tests/deploy/boot", 1),
    "docs/guides/kubernetes.md": ("tests/deploy/kube/cases.py", 6),
    "docs/guides/local-models.md": ("tests/e2e/operations/soak_manual.py", 4),
    "docs/reference/admin-access.md": ("tests/e2e/operations/soak_manual.py", 1),
    "deploy/k8s/aurora/README.md": ("tests/deploy/kube/cases.py", 4),
    "deploy/k8s/examples/README.md": ("tests/deploy/kube/cases.py", 1),
    "deploy/k8s/manifests/README.md": ("tests/deploy/kube/cases.py", 2),
    "deploy/packages/README.md": ("tests/e2e/operations/soak_manual.py", 1),
}
SEARCH_PATH = f"{os.path.abspath(BIN)}:{Path(sys.executable).parent}:{os.environ['PATH']}"


def starts_nodes(page: Path) -> bool:
    return any(re.search(r"aurora run .*&$", text, re.M) for text in blocks(page, "sh"))


def check_output(script: str, output: bytes) -> None:
    rest = output
    for expected in re.findall(r"# prints: (.*)", script):
        _, found, rest = rest.partition(expected.encode())
        assert found, f"{expected!r} is missing in {output.decode()}"


def examples(page: Path, cluster: bool) -> str:
    found = [] if page.name == "local-cluster.md" or starts_nodes(page) else blocks(page, "sh")
    return "".join(text for text in found if bool(NEEDS_CLUSTER.search(text)) == cluster)


class Shell:
    """A reader's terminal beside a gateway."""

    def __init__(self, home: str, cache_size: str) -> None:
        # A provider's public URL must not be reached: the proxy is a closed port on loopback.
        self.gateway = Gateway(home, "--demo", AURORA_CACHE_MAX_BYTES=cache_size, HTTPS_PROXY="http://127.0.0.1:1")
        self.home = home
        self.environment = {"HOME": home, "PATH": SEARCH_PATH}

    def run(self, script: str) -> subprocess.CompletedProcess[bytes]:
        host = self.gateway.host
        script = re.sub("--type openai(?! --base-url)", f"--type openai --base-url http://{host}:9400/v1", script)
        command = ["bash", "-euxo", "pipefail", "-c", script.replace("127.0.0.1", host)]
        return subprocess.run(command, env=self.environment, cwd=self.home, capture_output=True, timeout=120)

    def check(self, script: str) -> bytes:
        done = self.run(script)
        assert done.returncode == 0 and b'"error":{' not in done.stdout, done.stderr.decode() + str(done.stdout)
        return done.stdout


@pytest.fixture(scope="module")
def litellm() -> Iterator[LiteLlmProxy]:
    teams, keys = [{"team_id": "search", "rpm_limit": 60}], [{"token": "ab" * 32, "key_alias": "app"}]
    with serving(LiteLlmProxy(teams=teams, keys=keys)) as proxy:
        yield proxy


@pytest.fixture
def shell(request: pytest.FixtureRequest) -> Iterator[Shell]:
    with tempfile.TemporaryDirectory(prefix="aurora-manual-") as home:
        made = Shell(home, "1MiB" if "caching.md" in request.node.name else "0")
        try:
            url, made.environment["KEY"] = made.gateway.serving()
            assert answers(url, made.environment["KEY"])
            yield made
        finally:
            made.gateway.interrupt()


@pytest.mark.parametrize("page", [p for p in PAGES if examples(p, cluster=False)], ids=name_of)
def test_the_examples_of_a_page_run(shell: Shell, litellm: LiteLlmProxy, page: Path) -> None:
    script = examples(page, cluster=False)
    shell.environment |= {"LITELLM": litellm.url, "LITELLM_MASTER_KEY": MASTER_KEY}
    for name, text in FILES.items():
        Path(shell.home, name).parent.mkdir(parents=True, exist_ok=True)
        Path(shell.home, name).write_text(text)
    if "search" in script and "keys create --name search" not in script:
        shell.check("aurora-ctl keys create --name search --user-path /search")
    if "providers set openai --api-key-file" in script:
        shell.check("aurora-ctl providers set openai --type openai --api-key-file openai.key")
    if "$REQUEST_ID" in script:
        listed = "aurora-ctl requests list -o json"
        entries = until(lambda: json.loads(shell.check(listed))["entries"], "the request is in the log")
        shell.environment["REQUEST_ID"] = entries[0]["request_id"]
    check_output(script, shell.check(script))


def is_group_running(group: int) -> bool:
    listed = subprocess.run(["ps", "-eo", "pgid=,stat="], capture_output=True, text=True, check=True).stdout
    return any(int(pgid) == group and state[0] != "Z" for pgid, state in map(str.split, listed.splitlines()))


@pytest.mark.parametrize("page", list(filter(starts_nodes, PAGES)), ids=name_of)
def test_the_examples_that_start_their_own_nodes_run(page: Path) -> None:
    script = "".join(blocks(page, "sh"))
    for address in set(re.findall(r"127\.0\.0\.\d", script)):
        script = script.replace(address, free_address())
    with tempfile.TemporaryDirectory(prefix="aurora-manual-") as home:
        command, environment = ["bash", "-euxo", "pipefail", "-c", script], {"HOME": home, "PATH": SEARCH_PATH}
        with subprocess.Popen(command, env=environment, cwd=home, stdout=subprocess.PIPE, process_group=0) as reader:
            try:
                output, _ = reader.communicate(timeout=120)
            finally:
                with contextlib.suppress(ProcessLookupError):
                    os.killpg(reader.pid, signal.SIGTERM)
        # A node that shuts down still writes to the folder, which could then not be deleted.
        until(lambda: not is_group_running(reader.pid), "the page's nodes have stopped", 90)
        assert reader.returncode == 0, [log.read_text() for log in Path(home).glob("*.log")]
    check_output(script, output)


def test_the_examples_for_a_cluster_run(tmp_path: Path) -> None:
    scripts = {page.name: script for page in PAGES if (script := examples(page, cluster=True))}
    recovery = scripts.pop("regions.md")
    cluster = ActivePassive(CLUSTER_GOSSIP_KEYS=base64.b64encode(b"g" * 32).decode())
    first = cluster.nodes[0]
    environment = {
        "HOME": str(tmp_path),
        "PATH": SEARCH_PATH,
        "AURORA_CTL_ADDR": f"unix://{first.socket}",
        "AURORA_STORAGE_STATE_DIR": first.state,
    }

    def check(script: str, typed: str = "") -> None:
        command = ["bash", "-euo", "pipefail", "-c", CLUSTER_SHELL + script]
        done = subprocess.run(
            command, env=environment, cwd=tmp_path, input=typed, capture_output=True, text=True, timeout=120
        )
        assert done.returncode == 0, script + done.stdout + done.stderr

    try:
        cluster.start()
        gone = cluster.add("n4")
        gone.kill("dataplane")
        gone.kill("controlplane", signal.SIGTERM)
        listing = ("cluster", "members-key", "list")
        keys = until(lambda: json.loads(first.ctl(*listing).stdout)["keys"], "the members have a key", 60)
        environment["MEMBERS_KEY_ID"] = keys[0]["id"]
        for script in scripts.values():
            check(script)
        cluster_id = cluster.status(first)["cluster_id"]
        for lost in cluster.nodes[1:]:
            lost.stop()
        until(lambda: cluster.status(first).get("state") == "partitioned", "the majority is lost", 60)
        check(recovery, typed=cluster_id)
        until(lambda: first.chat(cluster.key).status == 200, "the survivor serves", 30)
    finally:
        cluster.stop()


def test_a_backup_of_several_chunks_is_downloaded_and_imported_unchanged(shell: Shell) -> None:
    folder = Path(shell.home, ".local/state/aurora/backups")
    shell.check("aurora-ctl backup create small")
    large = (folder / "small.backup").read_bytes() + os.urandom(1_500_000)
    (folder / "large.backup").write_bytes(large)
    shell.check("aurora-ctl backup download large -f - | aurora-ctl backup import copy -f -")
    shell.check("aurora-ctl backup download copy -f copy")
    assert Path(shell.home, "copy").read_bytes() == large
    assert Path(shell.home, "copy").stat().st_mode & 0o777 == 0o600
    assert b"download" in shell.check("aurora-ctl audit list --kind Backup")
    shell.check("aurora-ctl tokens create --name ops --role operator > ops.token")
    for words, code in {
        "backup download small -f copy": 6,
        "backup download absent -f absent": 5,
        "backup download ../aurora -f escaped": 1,
        "--addr 127.0.0.1:7948 --token-file ops.token backup download small -f denied": 4,
        "backup import small -f copy": 6,
        "backup import ../outside -f copy": 2,
        "backup import text -f ops.token": 1,
    }.items():
        done = shell.run(f"aurora-ctl {words}")
        assert done.returncode == code, done.stderr
    assert sorted(path.name for path in folder.iterdir()) == ["copy.backup", "large.backup", "small.backup"]
    assert sorted(os.listdir(shell.home)) == [".local", "copy", "errors", "ops.token"]


def test_the_cli_reference_is_what_the_program_prints() -> None:
    printed = subprocess.run([f"{BIN}/aurora-ctl", "reference"], capture_output=True, text=True, check=True).stdout
    assert (ROOT / "docs/reference/cli.md").read_text() == printed, "run: aurora-ctl reference > docs/reference/cli.md"


def commands_of(script: str) -> list[list[str]]:
    """The words of each simple command, without leading variables and redirections."""
    script = re.sub(r"(?m)^(?:[A-Z_]+=\$)?\((.*)\)$", r"\1", script)  # A subshell counts as its commands.
    lines = [shlex.split(line, comments=True) for line in script.replace("\\\n", " ").split("\n")]
    commands: list[list[str]] = []
    for words in filter(None, lines):
        commands.append([])
        for word in words[: words.index(">") if ">" in words else None]:
            if word in ("&&", "|") or (word == "--" and "exec" in commands[-1]):
                commands.append([])
            elif commands[-1] or not re.match(r"[A-Z_]+=", word):
                commands[-1].append(word)
    return commands


def check_command(page: Path, words: list[str]) -> None:
    program, flags = words[0], [word for word in words[1:] if word.startswith("--")]
    assert program in PROGRAMS or os.access(ROOT / program, os.X_OK), "no such program"
    if program.startswith("aurora"):
        verbs = list(itertools.takewhile(lambda word: not word.startswith(("-", "https:")), words[1:]))
        usage = subprocess.run([f"{BIN}/{program}", *verbs, "--help"], capture_output=True, text=True).stdout
        if re.search(r"\[OPTIONS\] (ID|VENDOR)\n", usage):
            verbs.pop()  # The last word is that argument.
        assert " ".join([program, *verbs]) in usage and all(flag in usage for flag in flags)
    if program.startswith("tools/"):
        assert all(f'"{flag}"' in (ROOT / program).read_text() for flag in flags)
    for word in words:
        assert not word.startswith("deploy/") or (ROOT / word).exists()
        assert not word.startswith("../") or (page.parent / word).exists()
    for flag, setting in itertools.pairwise(words):
        if program == "helm" and flag == "--set":
            values = yaml.safe_load((ROOT / "deploy/k8s/aurora/values.yaml").read_text())
            for name in setting.split("=")[0].split("."):
                assert name in values, "no such chart value"
                values = values[name]


@pytest.mark.parametrize("page", [p for p in PAGES if blocks(p, "bash")], ids=name_of)
def test_examples_that_cannot_run_here_use_what_exists(page: Path) -> None:
    for script in blocks(page, "bash"):
        subprocess.run(["bash", "-n"], input=script, text=True, check=True)
        for words in commands_of(script):
            check_command(page, words)


def test_every_bash_example_has_a_test_that_runs_it() -> None:
    found = {name_of(page): len(blocks(page, "bash")) for page in PAGES if blocks(page, "bash")}
    assert found == {name: count for name, (_, count) in RUN_BY.items()}
    for name, (test, _) in RUN_BY.items():
        assert name in (ROOT / test).read_text()


def test_no_example_escapes_by_an_unmarked_block() -> None:
    for page in PAGES:
        for text in blocks(page, "") + blocks(page, "shell") + blocks(page, "console"):
            assert text.split()[0] not in {*PROGRAMS, "curl", "$"}, f"{name_of(page)}: mark it sh or bash: {text}"

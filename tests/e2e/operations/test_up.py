"""tools/up and tools/down: what they print works, and up.json is enough to start a killed process again."""
import contextlib, json, os, pathlib, re, shutil, socket, subprocess, tempfile

import pytest

from support.manual import blocks
from support.node import BIN, request, until

ROOT = os.path.abspath(os.path.join(os.path.dirname(__file__), "../../.."))
NET = f"127.78.{os.getpid() % 250}"
# A proxy for the way out that would answer nobody here: nothing of a local cluster goes through it.
PROXIED = {"http_proxy": "http://127.0.0.1:1", "HTTP_PROXY": "http://127.0.0.1:1"}


@contextlib.contextmanager
def cluster(net, *flags):
    home = tempfile.mkdtemp(prefix="aurora-up-")
    command = [f"{ROOT}/tools/up", "--home", home, "--net", net, "--bin", BIN, "--no-install", "--detach", *flags]
    r = subprocess.run(command, env={**os.environ, **PROXIED}, capture_output=True, text=True, timeout=120)
    try:
        assert r.returncode == 0, r.stdout + r.stderr
        yield home, r.stdout
    finally:
        down = subprocess.run([f"{ROOT}/tools/down", "--home", home, "--wipe"], capture_output=True, text=True, timeout=60)
        shutil.rmtree(home, ignore_errors=True)
    assert down.returncode == 0, down.stdout + down.stderr
    with socket.socket() as s:
        s.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        s.bind((f"{net}.1", 9400))  # nothing was left behind


@pytest.fixture(scope="module")
def up():
    with cluster(NET) as started:
        yield started


def test_a_second_cluster_runs_beside_the_first_with_its_own_demo_provider(up):
    net = NET.replace("127.78.", "127.77.")
    with cluster(net, "--nodes", "1") as (home, _):
        spec = json.load(open(f"{home}/up.json"))
        assert spec["demo_provider"] == f"http://{net}.1:9400"
        chat = {"model": "demo", "messages": [{"role": "user", "content": "hello"}]}
        assert request((f"{net}.1", 8080), "POST", "/v1/chat/completions", chat, {"authorization": f"Bearer {spec['api_key']}"}, timeout=30).status == 200
        assert len(request((f"{net}.1", 9400), "GET", "/arrivals?since=0", timeout=30).json()["arrivals"]) == 1


def test_the_printed_curl_answers(up):
    out = up[1].replace("\\\n", " ")
    line = next(line for line in out.splitlines() if re.match(r"\s*(\$ )?curl ", line))
    r = subprocess.run(["bash", "-c", re.sub(r"^\s*\$ ", "", line)], env={**os.environ, **PROXIED}, capture_output=True, text=True, timeout=30)
    assert r.returncode == 0 and json.loads(r.stdout)["choices"], r.stdout + r.stderr


def test_three_nodes_are_the_default_and_one_of_them_is_active(up):
    spec = json.load(open(f"{up[0]}/up.json"))
    assert spec["mode"] == "active_passive" and [n["id"] for n in spec["nodes"]] == ["n1", "n2", "n3"]
    hosts = [n["proxy"].removeprefix("http://").split(":") for n in spec["nodes"]]
    statuses = lambda path: sorted(request((h, int(p)), "GET", path, timeout=30).status for h, p in hosts)
    assert statuses("/readyz") == [200, 200, 200] and statuses("/active") == [200, 503, 503]


def test_the_printed_aurora_ctl_line_works(up):
    line = next(line for line in up[1].splitlines() if "aurora-ctl --addr" in line)  # not a line of the build
    r = subprocess.run(["bash", "-c", line[line.index(re.search(r"\S*aurora-ctl", line)[0]):]], capture_output=True, text=True, timeout=30)
    assert r.returncode == 0, r.stdout + r.stderr


def test_the_printed_export_puts_aurora_on_the_path(up):
    line = next(line for line in up[1].splitlines() if "export PATH=" in line)
    r = subprocess.run(["bash", "-c", f"{line}; aurora --version && command -v aurora"], capture_output=True, text=True, timeout=30)
    assert r.returncode == 0 and r.stdout.endswith(f"{os.path.abspath(BIN)}/aurora\n"), r.stdout + r.stderr


@pytest.mark.parametrize("process", ["dataplane", "controlplane"])
def test_up_json_is_enough_to_start_a_killed_process_again(up, process):
    spec = json.load(open(f"{up[0]}/up.json"))
    assert os.stat(f"{up[0]}/up.json").st_mode & 0o777 == 0o600
    node = spec["nodes"][0]
    proxy = re.sub("^http://", "", node["proxy"]).split(":")
    where = (proxy[0], int(proxy[1]))
    ask = lambda: request(where, "GET", "/v1/models", headers={"authorization": f"Bearer {spec['api_key']}"}, timeout=30).status
    assert ask() == 200
    os.kill(node["pids"][process], 9)
    again = subprocess.Popen(node["commands"][process], env={**os.environ, **node["env"]}, stdin=subprocess.DEVNULL,
                             stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, start_new_session=True)

    node["pids"][process] = again.pid
    pathlib.Path(up[0], "up.json").write_text(json.dumps(spec))

    ops = re.match("http://(.*):(.*)/metrics", node[f"{process}_metrics"])

    def back():
        try:
            return again.poll() is None and ask() == 200 and request((ops[1], int(ops[2])), "GET", "/readyz", timeout=30).status == 200
        except OSError:
            return False
    until(back, f"the {process} serves again")


def test_the_quickstart_runs_and_another_node_takes_over(up, tmp_path):
    start, *rest = blocks(pathlib.Path(ROOT, "docs/guides/local-cluster.md"), "sh")
    assert start == "tools/up --detach\n", "the fixture has run this"
    (tmp_path / ".aurora").symlink_to(up[0])
    script = "".join(rest).replace("build/release/bin", os.path.abspath(BIN)).replace("127.0.0.", f"{NET}.")
    script = script.replace("$PWD/.aurora", up[0])  # the path of a socket must be short

    def active():
        found = []
        for k in (1, 2, 3):
            try:
                response = request((f"{NET}.{k}", 8080), "GET", "/active", timeout=30)
            except OSError:
                continue
            found += [f"n{k}"] if response.status == 200 else []
        return found

    def agreed():
        named = {request((f"{NET}.{k}", 8080), "GET", "/leader", timeout=30).json()["leader_id"] for k in (1, 2, 3)}
        return len(named) == 1 and active() == list(named)

    until(agreed, "all nodes name the active one", 30)
    r = subprocess.run(["bash", "-euo", "pipefail", "-c", script + 'echo "$ACTIVE"'], cwd=tmp_path,
                       env={"PATH": os.environ["PATH"]}, capture_output=True, text=True, timeout=60)
    assert r.returncode == 0 and '"content":"hello"' in r.stdout, r.stdout + r.stderr
    assert '"content":"hello"' in r.stdout.split("created Guardrail words")[2], "named, undone, and served again"
    until(lambda: set(active()) - {r.stdout.split()[-1]}, "another node is active", 30)

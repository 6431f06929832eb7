"""tools/bench --turns: what the turns of a coding agent cost (workload.py), beside a bare nginx.

The client, the provider and the proxy share one core. A figure is the CPU of all threads of the proxy for a turn, and a
ratio is the median of the ratios of interleaved rounds, with its 95 % confidence interval. The part `targets` has the
ratios that have a target, and adds rounds until their intervals are within 5 % or --minutes have passed.
Exit 1: a median misses its target; with --release, only if a figure of `targets` is worse than the release's.
"""

import contextlib
import copy
import json
import multiprocessing
import os
import re
import shutil
import socket
import statistics
import subprocess
import threading
import time

import workload
from regressions import Regressions, interval, options_of_release

PARTS = ["targets", "unseen", "sizes", "tls", "delay", "memory", "validator", "sensitive"]
# The provider, whether the key is guarded, and the bound of CPU per turn of 400 KB, relative to nginx.
CASES = {
    "relayed": ("messages", False, 1.05),
    "translated to Chat": ("chat", False, 1.25),
    "guarded": ("messages", True, 1.3),
    "translated and guarded": ("chat", True, 1.4),
}
SENSITIVE = "sensitive_data"  # As "guarded", under the recommended guardrails.
RELEASED = "released: "  # before a case, it selects the programs of --release
KB = 1000
INTERVAL_MAX = 0.05  # on either side of a median, relative to it
NGINX = """
worker_processes 1; daemon off; pid {name}.pid; error_log {name}.err warn; events {{}}
http {{
  access_log off; keepalive_requests 100000000; keepalive_timeout 600;
  client_body_temp_path nb; proxy_temp_path np; fastcgi_temp_path nf; uwsgi_temp_path nu; scgi_temp_path ns;
  client_body_buffer_size 256k; client_max_body_size 20m;
  proxy_http_version 1.1; proxy_set_header Connection ""; proxy_buffering off; proxy_request_buffering off;
  ssl_protocols TLSv1.3; proxy_ssl_protocols TLSv1.3; ssl_certificate cert.pem; ssl_certificate_key key.pem;
  {servers}
}}
"""


def is_precise(values):
    return all(abs(end / statistics.median(values) - 1) <= INTERVAL_MAX for end in interval(values))


def ratios_of(results, case):
    return [own["cpu"] / nginx["cpu"] for own, nginx in zip(results[case], results["nginx"], strict=True)]


class Client:
    """One connection that insists on complete responses with status 200."""

    def __init__(self, port, key, path="/v1/messages"):
        self.socket = socket.create_connection(("127.0.0.1", port), 120)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.head = (
            f"POST {path} HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: application/json\r\n"
            f"Authorization: Bearer {key}\r\nContent-Length: "
        ).encode()

    def request(self, body):
        return self.head + b"%d\r\n\r\n" % len(body) + body

    def send(self, body):
        self.socket.sendall(self.request(body))

    def until(self, end):
        data = b""
        while not data.endswith(end):
            part = self.socket.recv(65536)
            data += part
            assert part and data.startswith(b"HTTP/1.1 200"), data[:600]
        return data

    def turn(self, body):
        self.send(body)
        self.read_turn()

    def read_turn(self):
        events = self.until(b"\r\n0\r\n\r\n")
        assert b"message_stop" in events, events[-600:]


class Rig:
    """Mock providers, nginx, and a data plane with one loop and two keys that have limits and a budget."""

    def __init__(self, tool, args, cores="0", load_cores="0", prefix=(), nginx=True):
        """`prefix`: the command that runs the data plane."""
        self.prefix, self.nginx, self.released = prefix, nginx, None
        self.tool, self.bench, self.cores, self.load_cores = tool, tool.Bench(args), cores, load_cores
        self.ports, self.keys, self.pids = self.bench.ports, {}, {}
        self.held = socket.create_server(("127.0.0.1", 0), backlog=256)  # a provider that never responds

    def __enter__(self):
        try:
            self.start_peers()
            self.start_aurora()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        if self.released:
            self.released.__exit__()
        self.held.close()
        self.bench.stop()
        shutil.rmtree(self.bench.dir, ignore_errors=True)

    def start_peers(self):
        bench = self.bench
        for name, gap, events in (("json", 0, 100), ("gap", 1, 100), ("burst", 0, 100), ("brief", 0, 1)):
            port = self.ports[name] = self.tool.free_port()
            mock = [f"{bench.args.bin}/../bench/mock_upstream", str(port), str(gap), str(events)]
            self.pids[name] = bench.spawn(f"mock-{name}", mock, self.load_cores).pid
            bench.wait_port(port, f"mock-{name}")
        self.ports["slow"] = self.ports["json"]  # tools/bench has a provider for it
        certificate = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key.pem -out cert.pem"
        names = "-subj /CN=mock -addext subjectAltName=IP:127.0.0.1"
        subprocess.run(f"openssl {certificate} {names}".split(), cwd=bench.dir, check=True, capture_output=True)
        if not self.nginx:
            self.ports["tls"] = self.tool.free_port()
            return
        self.start_nginx("front", [("tls", "ssl", "http", "gap")])  # the provider's side of TLS
        self.start_nginx("nginx", [(f"nginx {to}", "", "https" if to == "tls" else "http", to) for to in self.ports])

    def start_nginx(self, name, routes):
        servers = ""
        for route, options, scheme, to in routes:
            port = self.ports[route] = self.tool.free_port()
            servers += (
                f"upstream {to} {{ server 127.0.0.1:{self.ports[to]}; keepalive 128; keepalive_requests 100000000; }}\n"
                f"server {{ listen 127.0.0.1:{port} {options}; location / {{ proxy_pass {scheme}://{to}; }} }}\n"
            )
        directory = self.bench.dir
        with open(f"{directory}/{name}.conf", "w") as file:
            file.write(NGINX.format(name=name, servers=servers))
        command = ["nginx", "-c", f"{directory}/{name}.conf", "-p", directory]
        self.pids[name] = self.bench.spawn(name, command, self.cores).pid
        self.bench.wait_port(port, name)

    def start_aurora(self, settings=""):
        bench, providers = self.bench, settings
        self.ports["held"] = self.held.getsockname()[1]
        for way in ("gap", "burst", "brief", "tls", "held"):
            for protocol, kind in (("messages", "anthropic"), ("chat", "openai")):
                url = f"{'https' if way == 'tls' else 'http'}://127.0.0.1:{self.ports[way]}/turn/v1"
                providers += f'[providers.{protocol}-{way}]\ntype = "{kind}"\nbase_url = "{url}"\napi_key = "sk-mock"\n'
                providers += f'models = ["{self.model(protocol)}"]\n'
                providers += f'ca_file = "{bench.dir}/cert.pem"\n' if way == "tls" else ""
        bench.start_aurora(1, self.cores, providers, self.prefix)
        self.pids["aurora"], self.port = bench.pids["aurora", "json"], self.ports["aurora", "json"]
        with open(f"{bench.dir}/policy.yaml", "w") as file:
            file.write(workload.POLICY)
        bench.ctl("apply", "-f", f"{bench.dir}/policy.yaml")
        for guarded, path in ((False, "/agents"), (SENSITIVE, "/agents/sensitive"), (True, "/agents/guarded")):
            limit = f"--rpm={self.tool.MUCH}"
            made = bench.ctl("keys", "create", "--name", f"agent-{guarded}", "--user-path", path, limit)
            self.keys[guarded] = json.loads(made)["value"]
        self.await_guardrails()

    def start_release(self):
        """Adds a second gateway with the same policy in front of the same providers."""
        other = copy.copy(self)
        other.bench = self.tool.Bench(options_of_release(self.bench.args))
        other.ports, other.keys, other.pids = other.bench.ports, {}, {}
        other.ports.update(self.ports)
        self.released = other
        shutil.copy(f"{self.bench.dir}/cert.pem", other.bench.dir)
        other.start_aurora()

    def with_released(self, cases):
        return [prefix + case for case in cases for prefix in (("", RELEASED) if self.released else ("",))]

    @staticmethod
    def model(protocol):
        return "claude-sonnet-4-5" if protocol == "messages" else "gpt-4o"

    def await_guardrails(self):
        """A turn that no guardrail has read would be no result."""
        message = {"role": "user", "content": "AKIA" + "A" * 16}
        body = json.dumps({"model": f"chat-brief/{self.model('chat')}", "max_tokens": 1, "messages": [message]})
        deadline = time.time() + 60
        while True:
            client = Client(self.port, self.keys[True])
            with client.socket:
                client.send(body.encode())
                if (response := client.socket.recv(65536)).count(b"Guardrail 'secrets' blocked"):
                    return
            assert time.time() < deadline, response
            time.sleep(0.05)

    def agent(self, case, size, way="gap", unseen=False):
        """A client and its conversation. The case "nginx" sends what "relayed" does."""
        if case.startswith(RELEASED):
            return self.released.agent(case.removeprefix(RELEASED), size, way, unseen)
        protocol, guarded, _ = CASES.get(case, CASES["relayed"])
        conversation = workload.Conversation(f"{protocol}-{way}/{self.model(protocol)}", size, unseen)
        if case == "nginx":
            return Client(self.ports[f"nginx {way}"], "", "/turn/v1/messages"), conversation
        return Client(self.port, self.keys[SENSITIVE if case == SENSITIVE else guarded]), conversation

    def cpu_of(self, case, work):
        """Microseconds."""
        if case.startswith(RELEASED):
            return self.released.cpu_of("", work)
        pids = self.tool.children(self.pids["nginx" if case == "nginx" else "aurora"])
        before = self.tool.cpu_us(pids)
        work()
        return self.tool.cpu_us(pids) - before

    @contextlib.contextmanager
    def turns(self, cases, count, size, **how):
        """Yields a function that measures the CPU per turn of nginx or of a case, over `count` turns."""
        agents = {case: self.agent(case, size, **how) for case in ["nginx", *self.with_released(cases)]}

        def measure(case):
            client, conversation = agents[case]
            bodies = [conversation.next() for _ in range(count)]
            return {"cpu": self.cpu_of(case, lambda: [client.turn(body) for body in bodies]) / count}

        self.tool.interleave(list(agents), 1, measure)
        yield measure
        for client, _ in agents.values():
            client.socket.close()

    @contextlib.contextmanager
    def chats(self):
        """The same for relayed requests of 100 KB on 64 connections."""
        bench = self.bench
        bench.ports["nginx", "json"], bench.pids["nginx", "json"] = self.ports["nginx json"], self.pids["nginx"]
        for ending in ("", ".aurora"):
            with open(f"{bench.dir}/body-chat.json{ending}", "wb") as file:
                file.write(workload.chat(f"json/{self.tool.MODEL}"))
        if self.released:
            bench.add_released(self.released.bench)
        targets = {"nginx": "nginx", "relayed": "aurora", f"{RELEASED}relayed": "released"}
        yield lambda case: {"cpu": bench.wrk(targets[case], "chat", 64, 1)["cpu_us"]}

    def rounds(self, rounds, turns, size, **how):
        """CPU per turn of nginx and of each case, in each round."""
        with self.turns(CASES, turns, size, **how) as measure:
            return self.tool.interleave(["nginx", *CASES], rounds, measure)


class Report:
    def __init__(self, tool, args):
        self.tool, self.args, self.figures, self.missed = tool, args, {}, False
        self.rounds = 12 if args.quick else 21
        self.regressions = Regressions(args.release)

    def row(self, title, name, value, bound=None, at_least=False, note=""):
        self.figures.setdefault(title, {})[name] = round(value, 3)
        ok = bound is None or (value >= bound if at_least else value <= bound)
        self.missed = self.missed or not ok
        target = "" if bound is None else f"{'ok  ' if ok else 'MISS'} {'>=' if at_least else '<='} {bound}"
        if len(self.figures[title]) == 1:
            print(f"\n{title}")
        print(f"  {name:26}{value:9.2f}  {target:14}{note}", flush=True)

    def ratios(self, title, results, bounds=None):
        title = f"CPU per request / nginx: {title}"
        nginx = self.tool.median(results["nginx"], "cpu")
        for case, bound in (bounds or dict.fromkeys(CASES)).items():
            ratios = ratios_of(results, case)
            low, high = interval(ratios)
            note = f"95 %: {low:.2f} to {high:.2f} {'    ' if is_precise(ratios) else 'WIDE'}{len(ratios):4} rounds"
            note += f"{self.tool.median(results[case], 'cpu'):7.0f} us against {nginx:.0f}"
            self.row(title, case, statistics.median(ratios), bound, note=note)
            self.figures[title][f"{case}, 95 %"] = [round(low, 3), round(high, 3)]

    def until_precise(self, cases, measure, seconds):
        """Adds rounds in pairs, one in each order. There are at least six, whatever the time."""
        deadline = time.monotonic() + seconds
        results = self.tool.interleave(["nginx", *cases], 6, measure)
        while time.monotonic() < deadline and (
            len(results["nginx"]) < self.rounds or not all(is_precise(ratios_of(results, case)) for case in cases)
        ):
            for case, more in self.tool.interleave(list(results), 2, measure).items():
                results[case] += more
        return results

    def targets(self):
        deadline = time.monotonic() + 60 * (self.args.minutes or (1 if self.args.quick else 10))
        both, table = "translated and guarded", {case: bound for case, (_, _, bound) in CASES.items()}
        with Rig(self.tool, self.args) as rig:
            if self.args.release:
                rig.start_release()
            groups = [
                ("400 KB, text never seen", {both: 1.8}, rig.turns([both], 2, 400 * KB, unseen=True)),
                ("2 MB, text never seen", {both: 2.5}, rig.turns([both], 2, 2000 * KB, unseen=True)),
                ("400 KB, a conversation that continues", table, rig.turns(table, 3, 400 * KB)),
                ("100 KB in 50 messages, 64 connections", {"relayed": 1.15}, rig.chats()),
            ]
            rows_left = sum(len(bounds) for _, bounds, _ in groups)
            for title, bounds, load in groups:
                with load as measure:
                    seconds = (deadline - time.monotonic()) * len(bounds) / rows_left
                    results = self.until_precise(rig.with_released(bounds), measure, seconds)
                self.ratios(f"{title} (target)", results, bounds)
                for case in bounds if rig.released else ():
                    ours, released = ratios_of(results, case), ratios_of(results, RELEASED + case)
                    self.regressions.add(f"{title}: {case}", ours, released)
                rows_left -= len(bounds)

    def unseen(self):
        with Rig(self.tool, self.args) as rig:
            self.ratios("400 KB, text never seen", rig.rounds(self.rounds // 2, 2, 400 * KB, unseen=True))
            # The response is one event, so that only the request makes a difference.
            for size in (400 * KB, 2000 * KB):
                results = rig.rounds(self.rounds, 4000 * KB // size, size, way="brief", unseen=True)
                title = f"MB/s of text never seen: {size // KB} KB / the CPU that it adds to a relayed request"
                for name, case, bound in (("guardrails", "guarded", 500), ("translation", "translated to Chat", 1500)):
                    pairs = zip(results[case], results["relayed"], strict=True)
                    added = statistics.median(one["cpu"] - relayed["cpu"] for one, relayed in pairs)
                    self.row(title, name, size / max(added, 1), bound, at_least=True, note=f"{added:6.0f} us")

    def sensitive(self):
        title = "CPU per turn of 400 KB under sensitive_data and prompt_injection / a guarded turn"
        with Rig(self.tool, self.args) as rig:
            for name, unseen in (("continuing", False), ("text never seen", True)):
                with rig.turns(["guarded", SENSITIVE], 3, 400 * KB, unseen=unseen) as measure:
                    results = self.tool.interleave(["guarded", SENSITIVE], self.rounds, measure)
                pairs = zip(results[SENSITIVE], results["guarded"], strict=True)
                ratios = [new["cpu"] / old["cpu"] for new, old in pairs]
                low, high = interval(ratios)
                self.row(title, name, statistics.median(ratios), 1.1, note=f"95 %: {low:.2f} to {high:.2f}")

    def sizes(self):
        with Rig(self.tool, self.args) as rig:
            for name, size in (("40 KB", 40 * KB), ("2 MB", 2000 * KB)):
                for text, unseen in (("a conversation that continues", False), ("text never seen", True)):
                    self.ratios(f"{name}, {text}", rig.rounds(self.rounds // 2, 2, size, unseen=unseen))

    def tls(self):
        with Rig(self.tool, self.args) as rig:
            self.ratios("400 KB, TLS to the provider", rig.rounds(self.rounds // 2, 2, 400 * KB, way="tls"))

    def delay(self):
        """The data plane has one core, which its loop shares with its other threads. All else runs on the other."""
        title = "p99 of 1 KB requests in ms, while guarded and translated turns of 2 MB take half of the loop's core"
        seconds = 1 if self.args.quick else 3
        fork = multiprocessing.get_context("fork")  # The other start methods would have to pickle the rig.
        os.sched_setaffinity(0, {1})
        with Rig(self.tool, self.args, load_cores="1") as rig:
            yield_core(rig.pids["burst"])
            for name, unseen in (("continuing", False), ("never seen", True)):
                quiet, loaded, shares = [], [], []
                for _ in range(3):
                    quiet += small_requests(rig, seconds)
                    stop, share = fork.Event(), fork.Value("d")
                    load = fork.Process(target=large_turns, args=(rig, unseen, stop, share))
                    load.start()
                    try:
                        while share.value == 0 and load.is_alive():
                            time.sleep(0.01)
                        loaded += small_requests(rig, seconds)
                    finally:
                        stop.set()
                        load.join()
                    assert load.exitcode == 0
                    shares.append(share.value)
                before, after = (statistics.quantiles(times, n=100)[98] for times in (quiet, loaded))
                note = f"{after:.2f} against {before:.2f}; the turns took {statistics.mean(shares):.0%}"
                self.row(title, f"added, {name}", after - before, 2, note=note)
        os.sched_setaffinity(0, {0})

    def memory(self):
        title = "peak memory / bodies: 32 turns of 2 MB that wait for their provider"
        for case in CASES:
            with Rig(self.tool, self.args) as rig:
                self.row(title, case, memory_per_body(rig, case), 2.5)

    def validator(self):
        bodies = {f"turn of {kb} KB": workload.Conversation("m", kb * KB).next() for kb in (40, 400, 2000)}
        for name, body in {**bodies, "chat of 100 KB": workload.chat("m")}.items():
            times = subprocess.check_output([f"{self.args.bin}/../bench/validation_cost"], input=body)
            own, library = map(float, times.split())
            note = f"{own:6.1f} us against {library:.1f}"
            self.row("time of the validator / that of simdjson's first stage", name, own / library, note=note)


def small_requests(rig, seconds):
    """The times in ms of requests that start every 2 ms."""
    client = Client(rig.port, rig.bench.key, "/v1/chat/completions")
    body = rig.tool.chat_body(1000).replace(rig.tool.MODEL, f"json/{rig.tool.MODEL}", 1).encode()
    times, due = [], time.perf_counter()
    with client.socket:
        for _ in range(seconds * 500):
            due += 0.002
            time.sleep(max(0, due - time.perf_counter()))
            began = time.perf_counter()
            client.send(body)
            client.until(b'"}')
            times.append((time.perf_counter() - began) * 1000)
    return times


def yield_core(pid):
    """The client and the provider of the large turns share their core with those of the requests that are timed."""
    os.sched_setscheduler(pid, os.SCHED_IDLE, os.sched_param(0))


def large_turns(rig, unseen, stop, share):
    """Sends turns so that the data plane's core is busy half of the time. `share`: the part that was reached."""
    yield_core(0)
    client, conversation = rig.agent("translated and guarded", 2000 * KB, "burst")
    client.turn(conversation.next())
    # The request is changed in place, because building one would keep this core busy for milliseconds.
    request, pids = bytearray(client.request(conversation.next())), [rig.pids["aurora"]]
    marks = [slice(*match.span()) for match in re.finditer(b"sameturn", request)] if unseen else []
    began, before = time.perf_counter(), rig.tool.cpu_us(pids)
    while not stop.is_set():
        mark = os.urandom(4).hex().encode()
        for place in marks:
            request[place] = mark
        client.socket.sendall(request)
        client.read_turn()
        used = (rig.tool.cpu_us(pids) - before) / 1e6
        time.sleep(max(0, began + 2 * used - time.perf_counter()))
        share.value = used / (time.perf_counter() - began)


def memory_per_body(rig, case, count=32):
    def swallow():
        connection, _ = rig.held.accept()
        connections.append(connection)
        data = connection.recv(65536)
        left = int(data.lower().split(b"content-length:")[1].split()[0]) - len(data.partition(b"\r\n\r\n")[2])
        while left > 0:
            left -= len(connection.recv(1 << 20))

    pids, connections = [rig.pids["aurora"]], []
    agents = [rig.agent(case, 2000 * KB, "held") for _ in range(count)]
    bodies = [conversation.next() for _, conversation in agents]
    readers = [threading.Thread(target=swallow, daemon=True) for _ in agents]
    before = rig.tool.rss_kb(pids)
    for reader, (client, _), body in zip(readers, agents, bodies, strict=True):
        reader.start()
        client.send(body)
    for reader in readers:
        reader.join(60)
        assert not reader.is_alive(), "a turn has not reached the provider"
    return (rig.tool.rss_kb(pids, "VmHWM") - before) * 1024 / sum(map(len, bodies))


def run(tool, args):
    """`tool` is the module tools/bench."""
    if not shutil.which("nginx"):
        return "bench: nginx is missing; run tools/install-deps test"
    os.sched_setaffinity(0, {0})
    report = Report(tool, args)
    for part in args.turns or PARTS:
        getattr(report, part)()
    if args.json:
        with open(args.json, "w") as file:
            json.dump(report.figures, file, indent=1)
    return report.regressions.report() if report.regressions.ratios else int(report.missed)

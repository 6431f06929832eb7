"""tools/bench --agents: what an MCP tool call and a WebSocket message cost, beside a bare nginx.

Everything shares one core. A ratio is the median of the ratios of interleaved rounds. Exit 1: a target is missed.
"""

import base64
import hashlib
import json
import os
import re
import resource
import shutil
import socket
import subprocess
import time

MODERN = "2026-07-28"
SESSIONS = 10_000
RESULT = {
    "resultType": "complete",
    "supportedVersions": [MODERN],
    "tools": [{"name": "search", "inputSchema": {"type": "object"}}],
    "ttlMs": 300_000,
}
NGINX = """
worker_processes 1; daemon off; pid {name}.pid; error_log {name}.err warn; events {{}}
http {{
  access_log off; keepalive_requests 100000000; default_type application/json;
  client_body_temp_path nb; proxy_temp_path np; fastcgi_temp_path nf; uwsgi_temp_path nu; scgi_temp_path ns;
  proxy_http_version 1.1; proxy_buffering off; proxy_request_buffering off;
  {servers}
}}
"""
PROXY = """
upstream tools {{ server 127.0.0.1:{tools}; keepalive 128; keepalive_requests 100000000; }}
server {{
  listen 127.0.0.1:{port};
  location /mcp {{ proxy_pass http://tools; proxy_set_header Connection ""; }}
  location /v1 {{
    proxy_pass http://127.0.0.1:{voice}; proxy_buffer_size 16k; proxy_buffers 8 16k;
    proxy_set_header Upgrade websocket; proxy_set_header Connection Upgrade;
  }}
}}
"""
LUA = """
wrk.method = "POST"; wrk.body = [==[%s]==]
for name, value in pairs({%s}) do wrk.headers[name] = value end
done = function(s) print("requests", s.requests, s.errors.status + s.errors.timeout + s.errors.read) end
"""


def frame(event, masked):
    payload = json.dumps(event, separators=(",", ":")).encode()
    length = bytes([len(payload)]) if len(payload) < 126 else b"\x7e" + len(payload).to_bytes(2, "big")
    return b"\x81" + bytes([length[0] | 0x80 * masked]) + length[1:] + bytes(4 * masked) + payload


def read(sock, size):
    while size > 0:
        part = sock.recv(size)
        assert part, "the session has ended"
        size -= len(part)


class Rig:
    def __init__(self, tool, args):
        self.tool, self.bench = tool, tool.Bench(args)
        self.voice = socket.create_server(("127.0.0.1", 0))
        self.voice.settimeout(20)
        self.ports, self.pids = {}, {}

    def start(self):
        bench, tools, proxy = self.bench, self.tool.free_port(), self.tool.free_port()
        voice = self.voice.getsockname()[1]
        result = {"resultType": "complete", "content": [{"type": "text", "text": "word " * 190}]}
        lists, calls = (json.dumps({"jsonrpc": "2.0", "id": 1, "result": one}) for one in (RESULT, result))
        server = f"if ($http_mcp_method = tools/call) {{ return 200 '{calls}'; }} return 200 '{lists}';"
        self.start_nginx("tools", tools, f"server {{ listen 127.0.0.1:{tools}; {server} }}")
        self.start_nginx("nginx", proxy, PROXY.format(tools=tools, voice=voice, port=proxy))
        bench.ports.update(dict.fromkeys(("gap", "slow"), tools), json=voice)
        bench.start_aurora(1, "0")
        bench.ctl("mcp-servers", "set", "docs", "--url", f"http://127.0.0.1:{tools}/mcp")
        bench.ctl("keys", "update", "bench", "--tools", "docs/*", "--wait", "all")
        self.ports["aurora"], self.pids["aurora"] = bench.ports["aurora", "json"], bench.pids["aurora", "json"]

    def stop(self):
        self.voice.close()
        self.bench.stop()
        shutil.rmtree(self.bench.dir, ignore_errors=True)

    def start_nginx(self, name, port, servers):
        directory = self.bench.dir
        with open(f"{directory}/{name}.conf", "w") as file:
            file.write(NGINX.format(name=name, servers=servers))
        self.ports[name] = port
        self.pids[name] = self.bench.spawn(name, ["nginx", "-c", f"{directory}/{name}.conf", "-p", directory]).pid
        self.bench.wait_port(port, name)

    def cpu(self, proxy, work):
        """`work` returns how many things it did."""
        pids = self.tool.children(self.pids[proxy])
        before, count = self.tool.cpu_us(pids), work()
        return {"cpu": (self.tool.cpu_us(pids) - before) / count}

    def call_tools(self, proxy, path, name):
        meta = {"io.modelcontextprotocol/protocolVersion": MODERN, "io.modelcontextprotocol/clientCapabilities": {}}
        params = {"name": name, "arguments": {"query": "word " * 160}, "_meta": meta}
        body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": params})
        headers = {
            "Authorization": f"Bearer {self.bench.key}",
            "Content-Type": "application/json",
            "MCP-Protocol-Version": MODERN,
            "Mcp-Method": "tools/call",
            "Mcp-Name": name,
        }
        url, script = f"http://127.0.0.1:{self.ports[proxy]}{path}", f"{self.bench.dir}/call.lua"
        options = [word for header in headers.items() for word in ("-H", ": ".join(header))]
        assert b"word word" in subprocess.check_output(["curl", "-s", *options, "-d", body, url])
        with open(script, "w") as file:
            file.write(LUA % (body, ",".join(f'["{k}"]="{v}"' for k, v in headers.items())))
        done, failed = subprocess.check_output(["wrk", "-t1", "-c64", "-d1s", "-s", script, url]).split()[-2:]
        assert failed == b"0", failed
        return int(done)

    def session(self, proxy, realtime=True):
        """The sockets of the client and of the provider."""
        client = socket.create_connection(("127.0.0.1", self.ports[proxy]), 20)
        path = f"/v1/realtime?model=json/{self.tool.MODEL}" if realtime else "/v1/responses"
        upgrade = "Upgrade: websocket\r\nConnection: Upgrade\r\n"
        client.sendall(
            f"GET {path} HTTP/1.1\r\nHost: a\r\n{upgrade}Authorization: Bearer {self.bench.key}\r\n"
            f"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: {'A' * 22}==\r\n\r\n".encode()
        )
        sockets = [client]
        if realtime:
            sockets.append(self.voice.accept()[0])
            key = re.search(rb"Sec-WebSocket-Key: (\S+)", sockets[1].recv(4096))[1]
            accept = base64.b64encode(hashlib.sha1(key + b"258EAFA5-E914-47DA-95CA-C5AB0DC85B11").digest()).decode()
            sockets[1].sendall(f"HTTP/1.1 101 OK\r\n{upgrade}Sec-WebSocket-Accept: {accept}\r\n\r\n".encode())
        assert (head := client.recv(4096)).startswith(b"HTTP/1.1 101"), head
        return sockets

    def talk(self, proxy, size):
        """Each of 32 sessions passes messages with this much audio in both directions."""
        up = frame({"type": "input_audio_buffer.append", "audio": "A" * size}, True)
        down = frame({"type": "response.output_audio.delta", "response_id": "resp_1", "delta": "A" * size}, False)
        clients, providers = zip(*(self.session(proxy) for _ in range(32)), strict=True)

        def work():
            for senders, message, receivers in [(clients, up, providers), (providers, down, clients)] * 150:
                for sock in senders:
                    sock.sendall(message)
                for sock in receivers:
                    read(sock, len(message))
            return 300 * len(clients)

        result = self.cpu(proxy, work)
        for sock in clients + providers:
            sock.close()
        return result


def row(name, value, bound, note=""):
    print(f"  {name:48}{value:7.2f}  {'ok  ' if value <= bound else 'MISS'} <= {bound:<5}{note}", flush=True)
    return value <= bound


def on_rig(tool, args, measure):
    rig = Rig(tool, args)
    try:
        rig.start()
        return measure(rig)
    finally:
        rig.stop()


def run(tool, args):
    os.sched_setaffinity(0, {0})

    def ratio(name, bound, measure):
        results = tool.interleave(["nginx", "aurora"], 3 if args.quick else 9, measure)
        note = f"{tool.median(results['aurora'], 'cpu'):5.1f} us against {tool.median(results['nginx'], 'cpu'):.1f}"
        return row(f"{name}: CPU / nginx", tool.paired(results, "aurora", "nginx", "cpu"), bound, note)

    def cpu(rig):
        def calls(path, name):
            return lambda proxy: rig.cpu(proxy, lambda: rig.call_tools(proxy, path, name))

        return [
            ratio("1 KB tool call on /mcp/NAME", 1.5, calls("/mcp/docs", "search")),
            ratio("1 KB tool call on /mcp", 1.5, calls("/mcp", "docs__search")),
            ratio("Realtime message of 0.1 KB", 1.2, lambda proxy: rig.talk(proxy, 64)),
            ratio("Realtime message of 6.4 KB", 1.2, lambda proxy: rig.talk(proxy, 6400)),
        ]

    def idle(rig, api):
        time.sleep(1)  # the process is still starting
        before = tool.rss_kb([rig.pids["aurora"]])
        files = resource.getrlimit(resource.RLIMIT_NOFILE)[0] - 200
        count = min(SESSIONS, files // 2 if api == "Realtime" else files)
        sessions = [rig.session("aurora", api == "Realtime") for _ in range(count)]
        each = (tool.rss_kb([rig.pids["aurora"]]) - before) / count
        for sock in (sock for session in sessions for sock in session):
            sock.close()
        return row(f"KB for each of {count} idle {api} sessions", each, 8)

    met = on_rig(tool, args, cpu)
    met += [on_rig(tool, args, lambda rig, api=api: idle(rig, api)) for api in ("Responses", "Realtime")]
    return 0 if all(met) else 1

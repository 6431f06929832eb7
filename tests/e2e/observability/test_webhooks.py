"""Events reach webhooks: signed, retried, and once for a cluster."""

import base64
import hashlib
import hmac
import json
import socket
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from types import SimpleNamespace

import pytest
from support.billed_cluster import admin
from support.elastic import elastic, eventually, kill, new_key
from support.node import Node, free_address, request, until

SIGNING_KEY = bytes(range(32))
SECRET = "whsec_" + base64.b64encode(SIGNING_KEY).decode()
PATH = "/services/T000/B000/secret-part-of-the-url?token=1"


class Receiver:
    """Responds with `status`, and keeps the requests. One with a wrong signature gets 401, as at a real endpoint."""

    def __init__(self):
        self.status, self.requests = 204, []
        receiver = self

        class Handler(BaseHTTPRequestHandler):
            def do_POST(self):
                body = self.rfile.read(int(self.headers["content-length"]))
                signed = f"{self.headers['webhook-id']}.{self.headers['webhook-timestamp']}.".encode() + body
                signature = "v1," + base64.b64encode(hmac.digest(SIGNING_KEY, signed, hashlib.sha256)).decode()
                status = receiver.status if (self.path, self.headers["webhook-signature"]) == (PATH, signature) else 401
                event = SimpleNamespace(id=self.headers["webhook-id"], status=status, **json.loads(body))
                receiver.requests.append(event)
                self.send_response(status)
                self.send_header("content-length", "0")
                self.end_headers()

            def log_message(self, *args):
                pass

        self.server = HTTPServer((free_address(), 9600), Handler)
        self.url = f"http://{self.server.server_address[0]}:9600{PATH}"
        threading.Thread(target=self.server.serve_forever, args=(0.05,), daemon=True).start()

    def drain(self):
        """Returns once every earlier connection has been handled, because the server takes them one by one."""
        assert request(self.server.server_address, "GET", "/").status == 501

    def of(self, kind, status=204):
        return [one for one in self.requests if (one.type, one.status) == (kind, status)]


@pytest.fixture
def receiver():
    own = Receiver()
    yield own
    own.server.shutdown()
    own.server.server_close()


def call(node, method, path, body=None):
    return request(node.rest, method, f"/admin/api/v1/{path}", body, {"authorization": f"Bearer {node.token}"})


def cause_a_budget_alert(node, path, user="ann"):
    admin(node, "PUT", "model-pricing/%2F", {"input_per_mtok": 0, "output_per_mtok": 0, "per_request": 1})
    admin(node, "PUT", f"budgets/path:{path}/*@month", {"limit_usd": 10, "alert_percent": 10})
    _, key = new_key(node, path[1:], "--user-path", path, "--person-from-body", "true", wait="local")
    until(lambda: node.chat(key, user=user).status == 200, "it is served", 30)


def test_a_webhook_is_managed_like_every_kind_and_its_secrets_are_never_shown(node, receiver, tmp_path):
    (tmp_path / "secret").write_text(SECRET + "\n")
    (tmp_path / "url").write_text(receiver.url)
    node.ctl("webhooks", "set", "ops", "--url-file", str(tmp_path / "url"), "--secret-file", str(tmp_path / "secret"))
    node.ctl("webhooks", "set", "ops", "--events", "budget_alert")
    assert json.loads(node.ctl("webhooks", "test", "ops").stdout)["delivered"] and len(receiver.of("test")) == 1
    exported = call(node, "GET", "export?kind=Webhook").body.decode()
    by_reference = {"url": "file:url", "secret": "file:secret", "events": ["budget_alert"]}
    for text in (exported, json.dumps({"kind": "Webhook", "name": "ops", "spec": by_reference})):
        (tmp_path / "policy.yaml").write_text(text)
        assert "unchanged" in node.ctl("apply", "-f", str(tmp_path / "policy.yaml")).stdout
    stored = admin(node, "GET", "webhooks/ops")
    assert call(node, "PUT", "webhooks/copy", {**stored, "name": "copy"}).json()["error"]["param"] == "url"
    for wrong in ({"secret": "short"}, {"secret": None}, {"url": "ftp://x"}, {"events": ["x"]}, {"url": "env:HOME"}):
        assert call(node, "PUT", "webhooks/ops", {**stored, **wrong}).json()["error"]["param"].startswith(*wrong)
    receiver.status = 302
    assert node.ctl("webhooks", "test", "ops", check=False).returncode == 1
    assert call(node, "POST", "webhooks/none/test").status == 404

    # A new encryption key, and the rules for addresses.
    new_keys = {"AURORA_ENCRYPTION_KEY": base64.b64encode(b"n" * 32).decode()}
    old_key = {"AURORA_ENCRYPTION_KEY_PREVIOUS": node.env()["AURORA_ENCRYPTION_KEY"]}
    for env in ({**new_keys, **old_key}, {**new_keys, "AURORA_ADMIN_ALLOW_PRIVATE_NETWORKS": "false"}):
        node.kill("controlplane")
        node.extra_env = env
        node.spawn("controlplane")
        node.wait_ready()
        assert "Webhook/ops" in node.ctl("providers", "reencrypt").stdout
    assert "admin.allow_private_networks" in admin(node, "POST", "webhooks/ops/test")["error"]

    entries = admin(node, "GET", "audit/log?kind=Webhook")["entries"]
    seen = [exported, node.log("controlplane"), *(str(admin(node, "GET", f"audit/log/{e['seq']}")) for e in entries)]
    seen += [file.read_bytes().decode("latin-1") for file in Path(node.state).glob("*.db*")]
    assert not [text for text in seen if SECRET[6:30] in text or "secret-part" in text]


def test_a_slack_message_is_retried_across_a_restart_and_a_name_stays_text(node, receiver):
    receiver.status = 503
    admin(node, "PUT", "webhooks/slack", {"url": receiver.url, "secret": SECRET, "format": "slack"})
    cause_a_budget_alert(node, "/team", "<!channel>")
    until(lambda: "webhook_failing" in str(admin(node, "GET", "events?last=100")), "the failure is an event", 30)
    node.kill("controlplane", 15)
    receiver.status = 200
    node.spawn("controlplane")
    (delivered,) = until(lambda: [one for one in receiver.requests if one.status == 200], "it is delivered", 60)
    assert delivered.id == receiver.requests[0].id
    assert delivered.text.startswith("Aurora warning: budget path:/team/&lt;!channel&gt;@month: 10 % of its 10 USD")


def test_each_event_is_sent_once_for_the_cluster_also_when_the_sending_node_dies(receiver):
    with socket.socket() as closed:  # bound, and not listening
        closed.bind((free_address(), 0))
        toml = '[providers.gone]\ntype = "openai"\nbase_url = "http://{}:{}/v1"\napi_key = "k"\nmodels = ["m"]\n'
        toml = toml.format(*closed.getsockname())
        with elastic(make=lambda **env: Node(toml, **env)) as cluster:
            first, second, third = cluster.nodes
            admin(third, "PUT", "webhooks/ops?wait=all&timeout_ms=30000", {"url": receiver.url, "secret": SECRET})
            _, key = new_key(first, "any", "--wait-timeout-ms", "30000")
            for node in cluster.nodes:

                def noticed(node=node):
                    node.chat(key, model="gone/m")
                    return "provider_unreachable" in str(admin(node, "GET", "events?last=100"))

                until(noticed, "the provider fails", 60)
            until(lambda: receiver.of("provider_unreachable"), "it is reported", 60)

            # The event of the first node is still pending when that node dies.
            receiver.status = 500
            cause_a_budget_alert(first, "/pending")
            until(lambda: len(receiver.of("budget_alert", 500)) >= 2, "two attempts have failed", 60)
            kill(first)
            receiver.drain()  # an attempt that is accepted after its node has died is rightly repeated
            receiver.status = 204
            until(lambda: receiver.of("budget_alert") and receiver.of("node_failed"), "another node takes over", 90)
            for node in (second, third):
                cluster.await_status([node], "n1", "failed")
            cause_a_budget_alert(third, "/last")  # whatever came before it has been sent by the time it arrives
            eventually(lambda: len(receiver.of("budget_alert")), 2, 60)

    assert receiver.of("budget_alert")[0].id == receiver.of("budget_alert", 500)[0].id
    assert len(receiver.of("provider_unreachable")) == 1
    assert len([one for one in receiver.of("node_failed") if one.data["message"].startswith("n1 ")]) == 1

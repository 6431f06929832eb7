"""With default settings, every key is inside the rules: one without a team, a colleague's, and another team's."""

import json
import secrets
import subprocess
from pathlib import Path
from types import SimpleNamespace

import pytest
from support.billed_cluster import ProviderlessNode, admin, new_key, set_budget
from support.billing_provider import PRICE, BillingProvider
from support.issuer import Issuer
from support.node import BIN, request, until

HELLO = [{"role": "user", "content": "hello"}]
CLIENT_SECRETS = "/p/oa/v1/realtime/client_secrets"


class TuningProvider(BillingProvider):
    """It is one OpenAI account, whose list of models has the tuned ones."""

    def __init__(self):
        super().__init__()
        self.objects["models"] = {name: {"id": name, "object": "model"} for name in ("m", "other")}

    def toml(self, extra=""):
        url = f"http://{self.host}:{self.port}/v1"
        return f'[providers.oa]\ntype = "openai"\nbase_url = "{url}"\napi_key = "up"\nstamp = true\n'

    def account(self, line, path, body):
        return {"value": "ek_1"} if path == "/realtime/client_secrets" else super().account(line, path, body)

    def add_tuned_model(self):
        name = f"ft:m:acme::{secrets.token_hex(4)}"
        self.objects["models"][name] = {"id": name, "object": "model"}
        return name


class Client:
    def __init__(self, node, key, **headers):
        self.node, self.headers = node, {"authorization": f"Bearer {key}", **headers}

    def call(self, method, path, body=None, **headers):
        return request(self.node.proxy, method, path, body, self.headers | headers)

    def upload(self, text="{}", purpose="user_data"):
        form = (
            f'--b\r\nContent-Disposition: form-data; name="purpose"\r\n\r\n{purpose}\r\n'
            f'--b\r\nContent-Disposition: form-data; name="file"; filename="a.jsonl"\r\n\r\n{text}\n\r\n--b--\r\n'
        )
        return self.call("POST", "/v1/files", form.encode(), **{"content-type": "multipart/form-data; boundary=b"})

    def file(self):
        return self.upload().json()["id"]

    def batch_file(self, model):
        line = {"custom_id": "1", "url": "/v1/chat/completions", "body": {"model": model, "messages": HELLO}}
        return self.upload(json.dumps(line), "batch")

    def start_batch(self, file):
        return self.call("POST", "/v1/batches", {"input_file_id": file, "endpoint": "/v1/chat/completions"})

    def listed(self, path="/v1/files?limit=1000"):
        return {entry["id"] for entry in self.call("GET", path).json()["data"]}

    def chat(self, model="oa/m", path="/v1/chat/completions", **more):
        return self.call("POST", path, {"model": model, "messages": HELLO, **more})

    def reaches(self, file):
        """It lists and downloads the file, or does neither."""
        status = self.call("GET", f"/v1/files/{file}/content").status
        assert (status, file in self.listed()) in ((200, True), (404, False))
        return status == 200


def started():
    provider, issuer = TuningProvider(), Issuer()
    tuned = [provider.add_tuned_model() for _ in range(3)]
    node = ProviderlessNode(provider.toml())
    node.extra_env = issuer.settings("eng=signed-in")
    try:
        node.start().await_model_lists()
        admin(node, "PUT", "model-pricing/m?wait=all", PRICE)

        def client(path, **key):
            return Client(node, new_key(node, path, **key))

        yield SimpleNamespace(node=node, provider=provider, issuer=issuer, client=client, tuned=tuned)
    finally:
        node.stop()
        provider.stop()
        issuer.stop()


fresh = pytest.fixture(started, name="fresh")
rig = pytest.fixture(started, name="rig", scope="module")


def old_file(rig):
    made = rig.provider.store("files", purpose="assistants", created_at=1_700_000_000)["id"]
    rig.provider.contents[made] = "from before"
    return made


def assign(rig, *words, text=None):
    command = [f"{BIN}/aurora-ctl", "--addr", f"unix://{rig.node.socket}", "-o", "json", "objects", "assign", *words]
    return subprocess.run(command, input=text, capture_output=True, text=True, timeout=60)


def test_a_key_without_a_team_loses_the_account_once_any_key_has_a_path(fresh):
    intern, old = Client(fresh.node, fresh.node.create_key("intern")[1]), old_file(fresh)
    own = intern.file()
    assert intern.reaches(old) and set(fresh.tuned) <= intern.listed("/v1/models")
    assert intern.call("POST", CLIENT_SECRETS, {}).status == 200

    theirs = fresh.client("/sales").file()
    keeper = fresh.client("", provider_admin=True)
    for client in (intern, fresh.client("/"), keeper):
        assert client.reaches(own) and not client.reaches(theirs)
        assert client.call("DELETE", f"/v1/files/{theirs}").status == 404
    assert old not in intern.listed() and intern.call("DELETE", f"/v1/files/{old}").status == 404
    assert intern.call("POST", CLIENT_SECRETS, {}).json()["error"]["code"] == "provider_admin_required"
    assert keeper.reaches(old) and keeper.call("POST", CLIENT_SECRETS, {}).status == 200
    assert {old, theirs} <= set(fresh.provider.objects["files"])


@pytest.mark.parametrize(
    ("command", "code"),
    [
        (["budgets", "set", "/", "--usd", "0"], "insufficient_quota"),
        (["budgets", "set", "/*", "--usd", "0"], "insufficient_quota"),
        (["model-budgets", "set", "/@small", "--models", "m", "--usd", "0"], "insufficient_quota"),
        (["rate-limits", "set", "/", "--rpm", "1"], "rate_limit_exceeded"),
        (["session-caps", "set", "/", "--requests", "1"], "session_cap_exceeded"),
    ],
)
def test_a_limit_on_the_root_counts_a_key_without_a_team(fresh, command, code):
    intern = Client(fresh.node, new_key(fresh.node, ""), **{"x-session-id": "s"})
    fresh.node.ctl(*command, "--wait", "all")
    intern.chat()
    assert intern.chat().json()["error"]["code"] == code


def test_a_budget_on_the_root_includes_what_such_a_key_has_spent_before(fresh):
    intern = fresh.client("")
    served = intern.chat()
    assert served.status == 200
    log = f"usage/log?request_id={served.headers['x-request-id']}"
    until(lambda: admin(fresh.node, "GET", log)["entries"], "the request is logged")
    cost = sum(fresh.provider.bill.values())
    set_budget(fresh.node, "/", 1000 * cost)
    until(lambda: int(admin(fresh.node, "GET", "limits")["limits"][0]["left"]) == 999 * cost, "it is counted", 60)


def test_the_max_budget_of_litellm_stops_a_key_without_a_team(fresh, tmp_path: Path):
    (tmp_path / "config.yaml").write_text("litellm_settings:\n  max_budget: 0.001\n  budget_duration: 30d\n")
    fresh.node.ctl("import", "litellm", str(tmp_path / "config.yaml"), "--apply", "--wait", "all")
    intern = fresh.client("")
    responses = [intern.chat() for _ in range(40)]
    assert responses[0].status == 200 and responses[-1].json()["error"]["code"] == "insufficient_quota"


def test_a_team_uses_an_older_object_by_its_id_but_manages_it_only_once_it_is_assigned(rig):
    sales, legal, old = rig.client("/sales"), rig.client("/legal"), old_file(rig)
    store = rig.provider.store("vector_stores", "vs_", created_at=1_700_000_000)["id"]
    assert sales.call("GET", f"/v1/files/{old}/content").body == b"from before"
    assert sales.call("POST", f"/v1/vector_stores/{store}/search", {"query": "q"}).status == 200
    assert old not in sales.listed() and store not in sales.listed("/v1/vector_stores")

    changes = [("POST", f"/vector_stores/{store}"), ("POST", f"/vector_stores/{store}/files")]
    changes += [("DELETE", f"/vector_stores/{store}"), ("DELETE", f"/files/{old}")]
    sent = len(rig.provider.calls)
    for prefix in ("/v1", "/p/oa/v1"):
        for method, path in changes:
            response = sales.call(method, prefix + path, {})
            assert response.status == 404 and b"aurora-ctl objects assign" in response.body
    assert len(rig.provider.calls) == sent

    assert json.loads(assign(rig, old, store, "--team", "sales").stdout)["assigned"] == 2
    assert sales.reaches(old) and not legal.reaches(old)
    assert [sales.call(method, "/v1" + path, {}).status for method, path in changes] == [200] * 4


def test_an_administrator_assigns_a_whole_list_or_nothing(rig, tmp_path: Path):
    team, olds = rig.client("/archive"), {old_file(rig) for _ in range(30)}
    theirs = rig.client("/legal").file()
    (tmp_path / "ids").write_text("\r\n".join([*olds, theirs]), encoding="utf-8-sig")
    rejected = assign(rig, "--team", "archive", "-f", str(tmp_path / "ids"))
    assert rejected.returncode != 0 and f"{theirs} belongs to /legal" in rejected.stderr
    assert team.listed() == set()

    unowned = rig.client("", provider_admin=True).call("GET", "/v1/files?limit=1000").body.decode()
    assert assign(rig, "--team", "archive", "-f", "-", text=unowned).returncode == 0
    assert olds <= team.listed() and theirs not in team.listed()
    assert json.loads(assign(rig, "--team", "archive", "-f", "-", text=unowned).stdout)["assigned"] == 0

    assert assign(rig, theirs, "--team", "archive", "--force").returncode == 0
    shown = json.loads(rig.node.ctl("objects", "list", "--team", "archive").stdout)["objects"]
    assert {one["id"] for one in shown} == team.listed() >= {theirs}
    assert "assign" in {entry["action"] for entry in admin(rig.node, "GET", "audit/log")["entries"]}


def test_a_wrong_assignment_is_explained_and_a_team_makes_none(rig):
    assert "allowed are oa" in assign(rig, "file-1", "--team", "a", "--provider", "ao").stderr
    assert "is not an id" in assign(rig, "file 1", "--team", "a").stderr
    assert "no API key has the user path /slaes" in assign(rig, "file-1", "--team", "slaes").stderr

    token = admin(rig.node, "POST", "admin-tokens", {"name": "lead", "role": "team", "user_path": "/a"})["value"]
    body, headers = {"ids": ["file-2"], "user_path": "/a"}, {"authorization": f"Bearer {token}"}
    assert request(rig.node.rest, "POST", "/admin/api/v1/objects/assign", body, headers).status == 403
    assert admin(rig.node, "POST", "objects/assign", body)["assigned"] == 1


def test_what_a_person_uploads_is_theirs_with_any_of_their_credentials(rig):
    rig.client("/eng", name="signed-in")

    def signed_in(name):
        client = Client(rig.node, rig.issuer.token(email=f"{name}@example.com", groups=["eng"]))
        until(lambda: client.call("GET", "/v1/models").status == 200, "the token is accepted")
        return client

    anns = [rig.client("/eng", owner="Ann@example.com"), rig.client("/eng/ann@example.com"), signed_in("ann")]
    others = [rig.client("/eng", owner="bob@example.com"), signed_in("bob"), rig.client("/eng")]
    others.append(rig.client("/sales", owner="ann@example.com"))
    others.append(Client(rig.node, new_key(rig.node, "/eng", person_header="x-user"), **{"x-user": "ann@example.com"}))
    for ann in anns:
        file = ann.file()
        assert all(one.reaches(file) for one in anns) and not any(one.reaches(file) for one in others)
        response = ann.call("POST", "/v1/responses", {"model": "oa/m", "input": "hello"}).json()["id"]
        assert [one.call("GET", f"/v1/responses/{response}").status for one in (anns[0], others[0])] == [200, 404]

    assert anns[0].reaches(rig.client("/eng").file())


def test_a_persons_file_is_theirs_although_no_key_has_a_path(fresh):
    file = (ann := fresh.client("", owner="ann@example.com")).file()
    plain = fresh.client("")
    assert ann.reaches(file) and not plain.reaches(file)
    assert not fresh.client("", owner="bob@example.com").reaches(file)
    assert plain.reaches(old_file(fresh)) and plain.call("POST", CLIENT_SECRETS, {}).status == 200


def test_the_people_of_a_shared_application_share_its_objects(rig):
    key = new_key(rig.node, "/chat", person_header="x-user", owner="admin@example.com")
    ann, bob = (Client(rig.node, key, **{"x-user": name}) for name in ("ann@example.com", "bob@example.com"))
    assert bob.reaches(ann.file())


def tune(rig, client):
    model = rig.tuned.pop()
    job = client.call("POST", "/v1/fine_tuning/jobs", {"model": "m", "training_file": client.file()}).json()["id"]
    rig.provider.objects["jobs"][job].update(status="succeeded", model="m", fine_tuned_model=model)
    return model, lambda: client.call("GET", f"/v1/fine_tuning/jobs/{job}")


def test_a_tuned_model_belongs_to_the_team_of_its_job_until_an_alias_shares_it(rig):
    colleague, other = rig.client("/ml", owner="bob@example.com"), rig.client("/sales")
    model, read_job = tune(rig, rig.client("/ml", owner="ann@example.com"))
    lists = ("/v1/models", "/p/oa/v1/models")
    assert not any(model in other.listed(path) for path in lists)
    assert model.encode() not in other.chat("ft:m").body

    read_job()
    assert colleague.chat(model).status == 200 and all(model in colleague.listed(path) for path in lists)
    rig.node.ctl("aliases", "set", "any-*", "--models", "oa/*", "--wait", "all")
    for client in (other, rig.client("")):
        assert not any(model in client.listed(path) for path in lists)
        for name in (model, f"oa/{model}", f"oa/{model.upper()}", f"oa/{model}:ckpt-step-5", f"any-{model}"):
            assert client.chat(name).json()["error"]["code"] == "model_not_allowed", name
        assert client.chat(model, "/p/oa/v1/chat/completions").status == 403
        assert client.chat(models=[model]).status == 404
        assert client.batch_file(model).status == 403
        assert client.call("POST", "/v1/fine_tuning/jobs", {"model": model}).status == 403

    rig.node.ctl("aliases", "set", "support", "--models", f"oa/{model}", "--wait", "all")
    assert other.chat("support").status == 200 and other.chat(model).status == 403
    file = other.batch_file("support").json()["id"]
    assert other.start_batch(file).status == 200

    rig.node.ctl("aliases", "delete", "support", "--wait", "all")
    assert other.start_batch(file).json()["error"]["code"] == "model_not_allowed"
    assert other.call("POST", "/p/oa/v1/batches", {"input_file_id": file}).status == 404


def test_a_model_that_was_tuned_before_runs_by_its_name_until_it_is_assigned(rig):
    model, team, other = rig.tuned.pop(), rig.client("/ml"), rig.client("/sales")
    assert other.chat(model).status == 200 and model not in team.listed("/v1/models")

    listed = {"data": [{"id": name, "object": "model"} for name in ("m", model)]}
    assert json.loads(assign(rig, "--team", "ml", "-f", "-", text=json.dumps(listed)).stdout)["assigned"] == 1
    assert model in team.listed("/v1/models") and team.chat(model).status == 200
    assert other.chat(model).status == 403 and other.chat("m").status == 200


def test_a_batch_is_checked_against_the_rules_of_the_day_on_which_it_starts(rig):
    rig.node.ctl("aliases", "set", "nightly", "--models", "oa/m", "--wait", "all")
    made = json.loads(rig.node.ctl("keys", "create", "--name", "n", "--team", "jobs", "--models", "nightly").stdout)
    limited, free = Client(rig.node, made["value"]), rig.client("/jobs")
    file = limited.batch_file("nightly").json()["id"]
    assert limited.start_batch(file).status == 200

    rig.node.ctl("aliases", "set", "nightly", "--models", "oa/other", "--wait", "all")
    assert b"no longer leads to the model" in limited.start_batch(file).body
    assert free.start_batch(file).status == 200

    rig.node.ctl("teams", "set", "/jobs", "--deny-models", "m", "--wait", "all")
    assert free.start_batch(file).json()["error"]["code"] == "model_not_allowed"
    assert free.call("POST", "/p/oa/v1/batches", {"input_file_id": file}).status == 403

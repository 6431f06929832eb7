"""Two teams with the official SDKs on three nodes: neither reaches the other's stored objects."""

import gzip
import http.client
import json
from concurrent.futures import ThreadPoolExecutor
from types import SimpleNamespace

import anthropic
import openai
import pytest
from support.billed_cluster import (
    ProviderlessNode,
    admin,
    billed_cluster,
    logged,
    new_key,
    set_budget,
    spent,
    usage_rows,
)
from support.billing_provider import BillingProvider, Plan
from support.node import request, until

HELLO = [{"role": "user", "content": "hello"}]
LINE = {"custom_id": "1", "method": "POST", "url": "/v1/chat/completions", "body": {"model": "m", "messages": HELLO}}


def sdk(node, key, prefix=""):
    return openai.OpenAI(base_url=f"{node.url}{prefix}/v1", api_key=key, max_retries=0)


def claude(node, key, prefix=""):
    return anthropic.Anthropic(base_url=node.url + prefix, api_key=key, max_retries=0)


def call(node, key, method, path, body=None, **headers):
    return request(node.proxy, method, path, body, {"authorization": f"Bearer {key}", **headers})


def upload(client, text="{}"):
    return client.files.create(file=("in.jsonl", text.encode()), purpose="batch").id


def start_batch(client, lines=1):
    file = upload(client, "\n".join([json.dumps(LINE)] * lines))
    return client.batches.create(input_file_id=file, endpoint="/v1/chat/completions", completion_window="24h").id


def start_message_batch(client):
    params = {"model": "m", "max_tokens": 5, "messages": HELLO}
    return client.messages.batches.create(requests=[{"custom_id": str(k), "params": params} for k in range(3)]).id


def create_all(node, key):
    client = sdk(node, key)
    response = client.responses.create(model="oa/m", input="hello")
    streamed = list(client.responses.create(model="oa/m", input="hello", stream=True))
    assert streamed[0].response.id == streamed[-1].response.id
    assert streamed[1].item_id == streamed[-1].response.output[0].id
    code = client.responses.create(model="oa/m", input="plot", tools=[{"type": "code_interpreter", "container": {}}])
    batch = start_batch(client)
    return SimpleNamespace(
        file=upload(client),
        batch=batch,
        output=client.batches.retrieve(batch).output_file_id,
        store=client.vector_stores.create(name="docs").id,
        conversation=client.conversations.create().id,
        response=response.id,
        item=response.output[0].id,
        streamed=streamed[0].response.id,
        container=code.output[1].container_id,
        completion=client.chat.completions.create(model="oa/m", messages=HELLO, store=True).id,
        job=client.fine_tuning.jobs.create(model="m", training_file=upload(client)).id,
        message_batch=start_message_batch(claude(node, key)),
    )


def uses_of(made, client, other, model):
    """Every way to read, change or refer to the objects."""
    with_file = [{"role": "user", "content": [{"type": "file", "file": {"file_id": made.file}}]}]
    search = {"type": "file_search", "vector_store_ids": [made.store]}
    document = {"type": "document", "source": {"type": "file", "file_id": made.file}}
    return {
        "file": lambda: client.files.retrieve(made.file),
        "content": lambda: client.files.content(made.file),
        "output": lambda: client.files.content(made.output),
        "cursor": lambda: client.files.list(after=made.file),
        "batch": lambda: client.batches.retrieve(made.batch),
        "cancel": lambda: client.batches.cancel(made.batch),
        "store": lambda: client.vector_stores.update(made.store, name="mine"),
        "attach": lambda: client.vector_stores.create(file_ids=[made.file]),
        "conversation": lambda: client.conversations.items.list(made.conversation),
        "response": lambda: client.responses.retrieve(made.response),
        "streamed": lambda: client.responses.input_items.list(made.streamed),
        "container": lambda: client.containers.retrieve(made.container),
        "completion": lambda: client.chat.completions.retrieve(made.completion),
        "job": lambda: client.fine_tuning.jobs.retrieve(made.job),
        "previous": lambda: client.responses.create(model=model, input="on", previous_response_id=made.response),
        "turn": lambda: client.responses.create(model=model, input="on", conversation=made.conversation),
        "item": lambda: client.responses.create(model=model, input=[{"type": "item_reference", "id": made.item}]),
        "search": lambda: client.responses.create(model=model, input="find", tools=[search]),
        "part": lambda: client.chat.completions.create(model=model, messages=with_file),
        "line": lambda: upload(client, json.dumps({**LINE, "body": {"messages": with_file}})),
        "results": lambda: list(other.messages.batches.results(made.message_batch)),
        "document": lambda: other.messages.create(
            model=model.replace("oa/", "an/"), max_tokens=5, messages=[{"role": "user", "content": [document]}]
        ),
    }


def deletes_of(made, client, other):
    return {
        "delete file": lambda: client.files.delete(made.file),
        "delete store": lambda: client.vector_stores.delete(made.store),
        "delete conversation": lambda: client.conversations.delete(made.conversation),
        "delete response": lambda: client.responses.delete(made.response),
        "delete batch": lambda: other.messages.batches.delete(made.message_batch),
    }


def listed(client, other):
    """Pages of two, so that some hold only the objects of others."""
    lists = [client.files, client.batches, client.vector_stores, client.containers, client.fine_tuning.jobs]
    return {one.id for collection in [*lists, other.messages.batches] for one in collection.list(limit=2)}


def clients(node, key, direct):
    if direct:
        return sdk(node, key), claude(node, key), "oa/m"
    return sdk(node, key, "/p/oa"), claude(node, key, "/p/an"), "m"


def assert_hidden(made, node, key, provider, direct=True):
    client, other, model = clients(node, key, direct)
    sent = len(provider.calls)
    for name, use in {**uses_of(made, client, other, model), **deletes_of(made, client, other)}.items():
        with pytest.raises((openai.NotFoundError, anthropic.NotFoundError)):
            use()
        assert len(provider.calls) == sent, name
    assert not listed(client, other) & set(vars(made).values())


def assert_usable(made, node, key, direct=True):
    client, other, model = clients(node, key, direct)
    for use in uses_of(made, client, other, model).values():
        use()
    assert client.responses.retrieve(made.response).output[0].id == made.item
    assert {made.file, made.output, made.batch, made.store, made.container, made.job, made.message_batch} <= listed(
        client, other
    )


@pytest.fixture(scope="module")
def rig():
    with billed_cluster() as (nodes, provider):
        provider.serves_polls = False
        old = provider.store("files", purpose="batch", created_at=1_700_000_000)["id"]
        keys = {path: new_key(nodes[0], path) for path in ("/a", "/a/app", "/ab", "")}
        made = {path: create_all(nodes[0], keys[path]) for path in ("/a/app", "/ab")}
        yield SimpleNamespace(nodes=nodes, provider=provider, keys=keys, made=made, old=old)


@pytest.mark.parametrize("direct", [True, False])
def test_a_team_reaches_nothing_of_another_on_any_node(rig, direct):
    for node in rig.nodes:
        assert_hidden(rig.made["/a/app"], node, rig.keys["/ab"], rig.provider, direct)
    assert_hidden(rig.made["/ab"], rig.nodes[1], rig.keys["/a"], rig.provider, direct)
    assert_hidden(rig.made["/ab"], rig.nodes[2], rig.keys[""], rig.provider, direct)


@pytest.mark.parametrize("path,node,direct", [("/a/app", 1, True), ("/a", 2, False)])
def test_keys_at_the_owners_path_or_above_use_its_objects_on_any_node(rig, path, node, direct):
    assert_usable(rig.made["/a/app"], rig.nodes[node], rig.keys[path], direct)


@pytest.mark.parametrize("creator", ["/a", ""])
def test_a_key_below_the_owners_path_is_another_team(rig, creator):
    assert_hidden(create_all(rig.nodes[2], rig.keys[creator]), rig.nodes[0], rig.keys["/a/app"], rig.provider)


def test_other_spellings_of_a_path_or_an_id_do_not_help(rig):
    file, key = rig.made["/a/app"].file, rig.keys["/ab"]
    paths = [f"/files/{file}", f"/openai/files/{file}/content", f"/p/oa/v1//files/{file}/", f"/p/oa/new/{file}.json"]
    paths += [f"/v1/files/{file.replace('-', '%2D')}", f"/v1/files/{file.upper()}", f"/p/oa/v1/x?ids=1,{file}"]
    for path in paths:
        assert call(rig.nodes[1], key, "GET", path).json()["error"]["code"] == "object_not_found", path
    escaped = '{"model":"oa/m","new_field":["\\u0066' + file[1:] + '"]}'
    assert call(rig.nodes[1], key, "POST", "/v1/chat/completions", escaped.encode()).status == 404
    wide = json.dumps({"file_ids": [file]}).encode("utf-16")
    assert call(rig.nodes[1], key, "POST", "/p/oa/v1/vector_stores", wide).status == 400


def test_a_large_or_compressed_body_is_checked_too(rig):
    made = rig.made["/a/app"]
    body = json.dumps({"model": "oa/m", "user": "x" * 2_000_000, "previous_response_id": made.response}).encode()
    for sent, headers in ((body, {}), (gzip.compress(body), {"content-encoding": "gzip"})):
        for team, status in (("/a", 200), ("/ab", 404)):
            assert call(rig.nodes[1], rig.keys[team], "POST", "/v1/responses", sent, **headers).status == status


def test_the_output_of_a_batch_is_hidden_before_its_owner_has_seen_it(rig):
    batch = start_batch(sdk(rig.nodes[0], rig.keys["/a"]))
    output = rig.provider.objects["batches"][batch]["output_file_id"]
    assert output not in {file.id for file in sdk(rig.nodes[1], rig.keys["/ab"]).files.list()}


def test_an_object_from_before_the_upgrade_stays_reachable_but_is_not_listed(rig):
    client = sdk(rig.nodes[1], rig.keys["/ab"])
    assert client.files.retrieve(rig.old).id == rig.old
    assert rig.old not in {file.id for file in client.files.list()}


def test_a_job_cannot_escape_the_guardrails_of_its_model(rig):
    node = rig.nodes[0]
    config = {"patterns": ["forbidden", "quarterly"]}
    guardrail = {"type": "regex_block", "direction": "both", "user_path": "/unused", "config": config}
    admin(node, "PUT", "guardrails/words", guardrail)
    for provider in ("oa", "an", "ge"):
        scope = {"provider": provider, "model": "m", "user_path": "/guarded"}
        admin(node, "POST", "workflows", {**scope, "guardrails": [{"ref": "words"}]})
    key = new_key(node, "/guarded")
    with pytest.raises(openai.PermissionDeniedError, match="guardrails of its own"):
        start_batch(sdk(node, key))
    with pytest.raises(anthropic.PermissionDeniedError, match="guardrails of its own"):
        start_message_batch(claude(node, key))
    cached = {"model": "models/m", "contents": [{"parts": [{"text": "forbidden"}]}]}
    assert call(node, key, "POST", "/p/ge/v1beta/cachedContents", cached).status == 400
    running = sdk(node, key).responses.create(model="oa/m", input="hello", background=True)
    with pytest.raises(openai.BadRequestError, match="Guardrail 'words' blocked"):
        sdk(rig.nodes[1], key).responses.retrieve(running.id)
    # The claim for the charge writes a row of policy after the response, and the next test counts such writes.
    until(lambda: any(row["request_id"].startswith("resp_") for row in usage_rows(node, "/guarded")), "it is charged")


def test_chat_responses_cause_no_rows(rig):
    before = admin(rig.nodes[0], "GET", "node/status")["committed_seq"]
    client = sdk(rig.nodes[0], rig.keys["/a"])
    client.responses.create(model="oa/m", input="hello")
    client.chat.completions.create(model="oa/m", messages=HELLO, store=True)
    client.conversations.create()
    assert admin(rig.nodes[0], "GET", "node/status")["committed_seq"] == before


def test_account_administration_needs_a_permission_that_a_team_cannot_grant(rig):
    node = rig.nodes[0]
    for path in ("/p/oa/v1/organization/users", "/p/oa/%6Frganization/costs", "/p/an/v1/organizations/api_keys"):
        assert {call(node, rig.keys[team], "GET", path).status for team in ("/a", "")} == {403}, path
    for key in (new_key(node, "", provider_admin=True), new_key(node, "/a", provider_admin=True)):
        assert call(node, key, "GET", "/p/oa/v1/organization").status == 200
    token = admin(node, "POST", "admin-tokens", {"name": "lead", "role": "team", "user_path": "/a"})["value"]
    body = {"name": "k", "provider_admin": True}
    refused = request(node.rest, "POST", "/admin/api/v1/auth-keys", body, {"authorization": f"Bearer {token}"})
    assert refused.status == 403 and b"provider_admin" in refused.body


def test_an_evaluation_of_the_whole_account_s_responses_needs_that_permission_too(rig):
    def run(key, source):
        body = {"data_source": {"type": "responses", "source": {"type": source}}}
        return request(rig.nodes[0].proxy, "POST", "/p/oa/v1/evals/eval_1/runs", body, {"x-api-key": key}).status

    assert [run(rig.keys["/a"], source) for source in ("responses", "stored_completions")] == [403, 403]
    assert run(rig.keys[""], "responses") == 403
    assert (
        run(rig.keys["/a"], "file_content") == run(new_key(rig.nodes[0], "", provider_admin=True), "responses") != 403
    )


@pytest.mark.parametrize("job", ["background", "batch-status", "batch-results", "message-batch"])
def test_a_job_is_charged_once_to_its_creator_whoever_reads_it_wherever(rig, job):
    path, provider = f"/jobs/{job}", rig.provider
    set_budget(rig.nodes[0], path)
    key, above = new_key(rig.nodes[0], path), new_key(rig.nodes[0], "/jobs")
    provider.batches_report_usage = job == "batch-status"
    billed_before = sum(provider.bill.values())
    if job == "background":
        made = sdk(rig.nodes[1], key).responses.create(model="oa/m", input="hello", background=True)
        reads = [f"/v1/responses/{made.id}"]
    elif job == "message-batch":
        reads = [f"/v1/messages/batches/{start_message_batch(claude(rig.nodes[1], key))}/results"]
    else:
        batch = start_batch(sdk(rig.nodes[1], key), lines=5)
        reads = [f"/v1/batches/{batch}", f"/v1/files/{provider.objects['batches'][batch]['output_file_id']}/content"]
    cost = sum(provider.bill.values()) - billed_before
    assert cost > 0
    with ThreadPoolExecutor(9) as pool:
        for read in reads * 2:
            statuses = pool.map(lambda node, read=read: call(node, above, "GET", read).status, rig.nodes * 3)
            assert set(statuses) == {200}
            if read == reads[-1]:
                until(lambda: logged(rig.nodes[0], path) >= cost, "the job is in the log")
    for node in rig.nodes:
        # What the creating request had reserved comes back with a later frame.
        until(lambda node=node: spent(node, path) == cost, lambda node=node: (spent(node, path), cost))
        assert logged(node, path) == cost


def test_a_download_that_overlaps_an_aborted_one_is_charged_the_rest(rig):
    provider, path = rig.provider, "/jobs/overlap"
    set_budget(rig.nodes[0], path)
    key, billed_before = new_key(rig.nodes[0], path), sum(provider.bill.values())
    batch = start_message_batch(claude(rig.nodes[0], key))
    cost = sum(provider.bill.values()) - billed_before
    downloads = []
    for node in rig.nodes[:2]:
        plan = provider.plans[f"download-{node.host}"] = Plan(stalls="stream")
        connection = http.client.HTTPConnection(*node.proxy, timeout=30)
        headers = {"x-api-key": key, "x-request-id": f"download-{node.host}"}
        connection.request("GET", f"/v1/messages/batches/{batch}/results", headers=headers)
        response = connection.getresponse()
        assert response.readline()
        downloads.append((connection, response, plan))
    downloads[0][0].close()
    until(lambda: logged(rig.nodes[0], path) == cost / 3, "the first line is charged")
    for _, _, plan in downloads:
        plan.resumed.set()
    assert downloads[1][1].read()
    until(lambda: (logged(rig.nodes[0], path), spent(rig.nodes[0], path)) == (cost, cost), "the rest is charged")


def test_owners_outlast_a_restart_of_all_nodes_and_a_dead_control_plane(rig):
    made, first = rig.made["/a/app"], rig.nodes[0]
    for node in rig.nodes:
        node.kill("dataplane")
        node.kill("controlplane")
    for node in rig.nodes:
        node.spawn("controlplane")
        node.spawn("dataplane")
    for node in rig.nodes:
        node.wait_ready(60)
    assert_usable(made, rig.nodes[2], rig.keys["/a"])
    first.kill("controlplane")
    assert_hidden(made, first, rig.keys["/ab"], rig.provider)
    assert sdk(first, rig.keys["/a"]).responses.create(model="oa/m", input="on", previous_response_id=made.response)
    sent = len(rig.provider.calls)
    refused = call(first, rig.keys["/a"], "POST", "/v1/vector_stores", {})
    assert (refused.status, refused.json()["error"]["code"]) == (503, "object_registry_unavailable")
    assert len(rig.provider.calls) == sent


@pytest.mark.parametrize("setting", ["share_objects", "deny_unowned_objects"])
def test_a_provider_can_share_everything_or_close_unowned_objects(setting):
    provider = BillingProvider()
    node = ProviderlessNode(provider.toml(f"{setting} = true"))
    try:
        old = provider.store("files", purpose="batch", created_at=1_700_000_000)["id"]
        owner, other = new_key(node.start(), "/a"), new_key(node, "/b")
        made, shared = create_all(node, owner), setting == "share_objects"
        assert_usable(made, node, other if shared else owner)
        assert (old in {file.id for file in sdk(node, owner).files.list()}) == shared
        assert call(node, owner, "GET", f"/v1/files/{old}").status == (200 if shared else 404)
        assert call(node, owner, "POST", "/v1/vector_stores", {"file_ids": [old]}).status == (200 if shared else 404)
        assert call(node, new_key(node, "", provider_admin=True), "GET", f"/v1/files/{old}").status == 200
    finally:
        node.stop()
        provider.stop()

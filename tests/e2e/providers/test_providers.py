"""What a node says about its providers: which keys are ignored, which lists fail, which are gone. And web pages."""

import json
import os
import threading

import pytest
from support.node import Node, until
from support.upstream import Mock, Upstream

PAGE = "https://app.example.com"


@pytest.fixture
def start():
    made = []

    def make(toml="", **env):
        made.append(Node(toml, **env))
        return made[-1].start()

    yield make
    for node in made:
        node.stop()


def lines(node, part):
    return [line for line in node.log("dataplane").splitlines() if part in line]


def test_a_key_without_an_endpoint_stops_neither_process_and_is_told_once(start):
    node = start(AZURE_OPENAI_API_KEY="k")
    for process, started in (("dataplane", "policy loaded"), ("controlplane", "control plane is up")):
        until(lambda process=process, started=started: started in node.log(process), "the start is logged")
        warnings = [line for line in node.log(process).splitlines() if "AZURE_OPENAI_ENDPOINT" in line]
        assert len(warnings) == 1, warnings


def test_a_list_of_models_that_fails_is_told_once_and_again_when_it_works(start):
    works: list[bool] = []

    def serve(connection, call):
        connection.answer('[{"id":"listed-alone"}]' if works else "{}", 200 if works else 500)

    provider = Mock(serve)
    url = f"http://127.0.0.1:{provider.port}/v1"
    try:
        node = start(f'[providers.together]\nbase_url = "{url}"\napi_key = "secret-key"\n')
        said = "a provider's list of models cannot be read"
        until(lambda: node.provider("together").get("discovery_error"), "the status says why")
        problem = node.provider("together")["discovery_error"]
        assert problem == f"GET 127.0.0.1:{provider.port}/v1/models: returned 500"
        assert len(until(lambda: lines(node, said), "the log says why")) == 1
        works.append(True)
        until(lambda: lines(node, "list of models can be read again"), "it works again", 30)
        assert len(lines(node, said)) == 1
        assert "secret-key" not in node.log("dataplane")
        until(lambda: not node.provider("together").get("discovery_error"), "the status is clean")
        assert node.provider("together")["discovered_models"] == 1
        _, key = node.create_key()
        assert "listed-alone" in node.models(key).body.decode()
    finally:
        provider.stop()


def test_a_provider_is_tested_with_each_key_and_a_silent_one_keeps_nobody_waiting(start):
    def serve(connection, call):
        if "silent" not in call.head:
            connection.answer('{"data":[{"id":"m"}]}', 200 if "good" in call.head else 401)

    provider = Mock(serve)
    try:
        node = start()
        admin = {"authorization": f"Bearer {node.token}"}

        def store(name, keys):
            credentials = [{"id": id, "api_key": key} for id, key in keys.items()]
            url = f"http://127.0.0.1:{provider.port}/v1"
            body = {"type": "openai", "base_url": url, "models": ["m"], "credentials": credentials}
            path = f"/admin/api/v1/providers/{name}?wait=all&timeout_ms=5000"
            assert node.request(node.rest, "PUT", path, body, admin).json()["propagation"]["enforced"] == 1

        def tested(name):
            return json.loads(node.ctl("providers", "test", name, check=False).stdout)["keys"]

        store("two", {"a": "good", "b": "bad"})
        good, bad = tested("two")
        assert (good["id"], good["problem"], good["models"]) == ("a", "", 1)
        assert bad["id"] == "b" and "401" in bad["problem"] and "bad" not in bad["problem"]
        store("mute", {"a": "silent"})
        assert tested("mute")[0]["problem"] == "no response within 4.5 s"
        assert node.ctl("providers", "test", "nobody", check=False).returncode == 5
    finally:
        provider.stop()


def test_a_provider_that_goes_and_returns_leaves_one_line_and_one_event_each(start):
    provider = Upstream(lambda connection: None)
    port = provider.port
    provider.stop()
    resilience = '[providers.up.resilience]\nmax_retries = 0\nbreaker_failures = 2\nbreaker_open = "50ms"\n'
    node = start(
        f'[providers.up]\ntype = "openai"\nbase_url = "http://{{host}}:{port}/v1"\nmodels = ["m"]\n{resilience}',
        AURORA_SERVER_LOOPS="3",
    )
    _, key = node.create_key()

    def events(kind):
        return [e for e in json.loads(node.ctl("events", "tail").stdout)["events"] if e["type"] == kind]

    for _ in range(40):
        assert node.chat(key, model="up/m").status >= 500
    until(lambda: events("provider_unreachable"), "the event")

    def serve(connection, call):
        connection.answer('{"id":"1","choices":[]}')

    back = Mock(serve, host=node.host, port=port)
    try:
        until(lambda: node.chat(key, model="up/m").status == 200, "it answers again")
        until(lambda: events("provider_reachable"), "the second event")
        for _ in range(20):
            node.chat(key, model="up/m")
        assert len(events("provider_unreachable")) == len(events("provider_reachable")) == 1
        assert events("provider_unreachable")[0]["severity"] == "warning"
        assert len(lines(node, "provider_unreachable")) == len(lines(node, "provider_reachable")) == 1
    finally:
        back.stop()


def test_a_provider_that_returns_while_the_data_plane_restarts_is_told_too(start):
    provider = Upstream(lambda connection: None)
    port = provider.port
    provider.stop()
    toml = f'[providers.up]\ntype = "openai"\nbase_url = "http://{{host}}:{port}/v1"\nmodels = ["m"]\n'
    node = start(toml + "[providers.up.resilience]\nmax_retries = 0\nbreaker_failures = 2\n")
    _, key = node.create_key()

    def events(kind):
        return [e for e in json.loads(node.ctl("events", "tail").stdout)["events"] if e["type"] == kind]

    while not events("provider_unreachable"):
        assert node.chat(key, model="up/m").status >= 500

    def serve(connection, call):
        connection.answer('{"id":"1","choices":[]}')

    back = Mock(serve, host=node.host, port=port)
    try:
        node.kill("dataplane")
        node.spawn("dataplane")
        node.wait_ready()
        assert node.chat(key, model="up/m").status == 200
        until(lambda: events("provider_reachable"), "the news")
        assert len(events("provider_unreachable")) == len(events("provider_reachable")) == 1
    finally:
        back.stop()


def test_a_web_page_can_read_that_a_node_is_starting(start):
    node = start(AURORA_SERVER_CORS_ORIGINS=PAGE)
    node.kill("controlplane")
    node.kill("dataplane")
    for name in os.listdir(node.state):
        if name.startswith("aurora.db"):
            os.unlink(f"{node.state}/{name}")
    node.spawn("dataplane")  # there is no policy that it could load
    until(lambda: node.get_status(node.proxy, "/livez") == 200, "the data plane listens")
    asked = {"origin": PAGE, "access-control-request-method": "POST"}
    assert node.request(node.proxy, "OPTIONS", "/v1/chat/completions", headers=asked).status == 200
    answer = node.request(node.proxy, "POST", "/v1/chat/completions", {}, {"origin": PAGE})
    assert (answer.status, answer.json()["error"]["code"]) == (503, "starting")
    assert answer.headers["access-control-allow-origin"] == PAGE
    assert answer.headers["retry-after"] == "1"


def test_a_web_page_of_an_allowed_origin_may_call(start):
    node = start(AURORA_SERVER_CORS_ORIGINS=PAGE)
    _, key = node.create_key()

    def preflight(origin):
        headers = {
            "origin": origin,
            "access-control-request-method": "POST",
            "access-control-request-headers": "authorization",
        }
        return node.request(node.proxy, "OPTIONS", "/v1/chat/completions", headers=headers)

    asked = preflight(PAGE)
    assert asked.status == 204
    assert asked.headers["access-control-allow-origin"] == PAGE
    assert asked.headers["access-control-allow-headers"] == "authorization"
    assert "access-control-allow-origin" not in preflight("https://evil.example.com").headers
    body = {"model": "demo/demo", "messages": [{"role": "user", "content": "hello"}]}
    headers = {"authorization": f"Bearer {key}", "origin": PAGE}
    answer = node.request(node.proxy, "POST", "/v1/chat/completions", body, headers)
    assert answer.status == 200
    assert answer.headers["access-control-allow-origin"] == PAGE
    assert "x-request-id" in answer.headers["access-control-expose-headers"]


def test_a_provider_that_hangs_holds_up_no_test_of_another(start):
    asked, over = threading.Event(), threading.Event()

    def mute(connection):
        if connection.read_head():
            asked.set()
            over.wait(60)

    def well(connection, call):
        connection.answer('{"data": [{"id": "m"}]}')

    upstreams = {"mute": Upstream(mute), "well": Mock(well)}
    toml = "".join(
        f'[providers.{name}]\ntype = "openai"\napi_key = "k"\nmodels = ["m"]\n'
        f'base_url = "http://127.0.0.1:{upstream.port}/v1"\n'
        for name, upstream in upstreams.items()
    )
    try:
        node = start(toml)
        waiting = threading.Thread(target=lambda: node.ctl("providers", "test", "mute", check=False))
        waiting.start()
        assert asked.wait(30)
        for _ in range(3):
            tried = json.loads(node.ctl("providers", "test", "well").stdout)["keys"]
            assert [(key["models"], key.get("problem", "")) for key in tried] == [(1, "")]
        waiting.join()
    finally:
        over.set()
        for upstream in upstreams.values():
            upstream.stop()

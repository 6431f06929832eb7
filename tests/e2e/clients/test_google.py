"""google-genai's interactions, files, caches and batches, on three nodes behind a balancer."""

import io
import itertools
import json
import subprocess
from collections.abc import Callable, Iterator
from typing import Any
from urllib.parse import urlsplit

import pytest
from support.billed_cluster import ProviderlessNode, admin, new_key, set_budget, usage_rows
from support.browser import JS
from support.cluster import Cluster
from support.google_client import gemini_client, vertex_client
from support.node import Response, request, until
from support.round_robin import RoundRobin
from support.strict.google import EMBEDDER, MODEL, PROJECT, Google

numbers = itertools.count()
HELLO = {"contents": [{"role": "user", "parts": [{"text": "hello"}]}]}
START = {"x-goog-upload-command": "start", "x-goog-upload-header-content-length": "2"}


class Rig:
    def __init__(self, **env: str) -> None:
        self.google = Google()
        toml = (
            f'[providers.vertex]\nbase_url = "{self.google.url}/v1/{PROJECT}"\napi_key = "project-v"\n'
            f'[providers.openai]\nbase_url = "{self.google.url}/openai"\napi_key = "k"\nmodels = ["gpt"]\n'
        )
        self.cluster = Cluster(make=lambda **more: ProviderlessNode(toml, **more), **env)
        self.node = self.cluster.nodes[0]
        self.balancer = RoundRobin(self.cluster.nodes)

    def put(self, path: str, **spec: Any) -> None:
        admin(self.node, "PUT", f"{path}?wait=all", spec)

    def run(self) -> Iterator[Rig]:
        try:
            self.cluster.start()
            keys = [{"api_key": "project-a"}, {"api_key": "project-b"}]
            self.put(
                "providers/gemini", type="gemini", base_url=self.google.url, credentials=keys, models=[MODEL, EMBEDDER]
            )
            self.put("aliases/fast", targets=[{"model": f"gemini/{MODEL}"}])
            self.put(f"model-pricing/{MODEL}", input_per_mtok=1, output_per_mtok=2)
            yield self
        finally:
            for part in (self.balancer, self.cluster, self.google):
                part.stop()

    def content_of(self, name: str) -> bytes:
        return next(one.contents[name] for one in self.google.projects.values() if name in one.contents)


class Team:
    def __init__(self, rig: Rig, **rules: Any) -> None:
        self.rig, self.path = rig, f"/team{next(numbers):03}"
        self.key = new_key(rig.node, self.path, **rules)
        self.sdk = gemini_client(rig.balancer.url, self.key)

    def guard(self, kind: str, direction: str, **config: Any) -> Team:
        self.rig.put(f"guardrails{self.path}", type=kind, direction=direction, user_path=self.path, config=config)
        return self

    def upload(self, content: bytes = b"notes", **config: str) -> Any:
        return self.sdk.files.upload(file=io.BytesIO(content), config={"mime_type": "text/plain", **config})

    def begin_upload(self, headers: dict[str, str] | None = None) -> Response:
        headers = START | {"x-goog-api-key": self.key} | (headers or {})
        return request(self.rig.node.proxy, "POST", "/upload/v1beta/files", {"file": {}}, headers)

    def billed(self, *expected: tuple[str, int, int]) -> None:
        """Waits until exactly these rows have tokens."""

        def rows() -> list[tuple[str, int, int]]:
            paid = [row for row in usage_rows(self.rig.node, self.path) if int(row.get("input_tokens", 0))]
            return sorted((row["endpoint"], int(row["input_tokens"]), int(row.get("output_tokens", 0))) for row in paid)

        until(lambda: len(rows()) >= len(expected), "the usage rows", 30)
        assert rows() == sorted(expected)


@pytest.fixture(scope="module")
def rig() -> Iterator[Rig]:
    yield from Rig().run()


def send_part(rig: Rig, url: str, content: bytes = b"hi", offset: int = 0, **headers: str) -> Response:
    headers |= {"x-goog-upload-command": "upload, finalize", "x-goog-upload-offset": str(offset)}
    return request(rig.cluster.nodes[1].proxy, "POST", f"/upload/v1beta/files?{urlsplit(url).query}", content, headers)


def rejected(rig: Rig, message: str, *uses: Callable[[], object]) -> None:
    before = rig.google.seen()
    for use in uses:
        with pytest.raises(Exception, match=message):
            use()
    assert rig.google.seen() == before


def text_of(events: list[Any]) -> str:
    return "".join(event.delta.text for event in events if event.event_type == "step.delta")


def test_interactions_are_relayed_billed_once_and_private(rig: Rig) -> None:
    team, stranger = Team(rig), Team(rig)
    own, other = team.sdk.interactions, stranger.sdk.interactions
    first = own.create(model="fast", input="hello there", environment="remote")
    events = list(own.create(model=f"models/{MODEL}", input="and again", previous_interaction_id=first.id, stream=True))
    second = events[0].interaction.id
    assert (first.output_text, text_of(events)) == ("hello there", "and again")
    assert events[1].interaction_id == events[-1].interaction.id == second
    assert own.get(second).previous_interaction_id == first.id

    rejected(
        rig,
        "no stored object",
        lambda: other.get(first.id),
        lambda: other.cancel(second),
        lambda: other.delete(second),
        lambda: other.create(model=MODEL, input="mine", previous_interaction_id=second),
        lambda: other.create(model=MODEL, input="mine", environment=first.environment_id),
    )
    own.delete(second)
    team.billed(*[("interactions", 100, 50)] * 2)
    assert sum(int(row.get("cost_nano_usd", 0)) for row in usage_rows(rig.node, team.path)) == 400_000


def test_a_background_interaction_is_billed_when_it_is_read(rig: Rig) -> None:
    team = Team(rig)
    own = team.sdk.interactions
    of_model = own.create(model=MODEL, input="think", background=True)
    of_agent = own.create(agent="deep-research", input="search", background=True)
    for _ in range(2):
        assert text_of(list(own.get(of_model.id, stream=True))) == "think"
        assert own.get(of_agent.id).output_text == "search"
    team.billed(*[("interactions", 100, 50)] * 2)


def test_an_agent_escapes_neither_model_rules_nor_a_spent_budget(rig: Rig) -> None:
    ruled, poor = Team(rig, allowed_models=[MODEL]), Team(rig)
    rejected(rig, "model rules", lambda: ruled.sdk.interactions.create(agent="deep-research", input="hi"))

    def status(**body: str) -> int:
        return request(rig.node.proxy, "POST", f"/v1beta/interactions?key={poor.key}", {"input": "hi", **body}).status

    set_budget(rig.node, poor.path, 100)
    until(lambda: status(model=MODEL) == 429, "the budget is spent")
    assert status(agent="deep-research") == 429


def test_an_agent_is_priced_by_its_name(rig: Rig) -> None:
    team = Team(rig)
    rig.put("model-pricing/researcher", input_per_mtok=1, output_per_mtok=2)
    body, headers = {"agent": "researcher", "input": "hi"}, {"x-goog-api-key": team.key}
    for prefix in ("", "/p/gemini"):
        assert request(rig.node.proxy, "POST", f"{prefix}/v1beta/interactions", body, headers).status == 200
        assert rig.google.calls[-1].json() == body
    assert text_of(list(team.sdk.interactions.create(**body, background=True, stream=True))) == "hi"

    team.billed(*[("interactions", 100, 50)] * 2, ("passthrough", 100, 50))
    rows = usage_rows(rig.node, team.path)
    assert [(row["model"], int(row["cost_nano_usd"])) for row in rows] == [("researcher", 200_000)] * 3
    assert request(rig.node.proxy, "POST", "/v1beta/interactions", body | {"model": MODEL}, headers).status == 400


def test_a_broken_interaction_ends_with_an_error_and_none_is_translated(rig: Rig) -> None:
    team = Team(rig)
    last = list(team.sdk.interactions.create(model=MODEL, input="break off", stream=True))[-1]
    assert (last.event_type, last.error.code) == ("error", "provider_error")
    rejected(rig, "a gemini or vertex provider", lambda: team.sdk.interactions.create(model="gpt", input="hi"))


def test_guardrails_read_and_change_interactions(rig: Rig) -> None:
    def stream(team: Team, **more: str) -> list[Any]:
        return list(team.sdk.interactions.create(model=MODEL, input="write to ann@example.com", stream=True, **more))

    redacted = stream(Team(rig).guard("pii_redact", "output"))
    assert text_of(redacted).startswith("write to ") and "ann" not in text_of(redacted)
    assert redacted[-1].event_type == "interaction.completed"

    restored = stream(Team(rig).guard("pii_redact", "input", restore=True))
    assert text_of(restored) == "write to ann@example.com" and b"ann@" not in rig.google.calls[-1].body

    blocked = stream(Team(rig).guard("regex_block", "output", patterns=["ann@example"]))
    assert blocked[-1].error.code == "guardrail_violation" and "ann@" not in text_of(blocked)

    stream(Team(rig).guard("system_prompt", "input", mode="prepend", text="Be kind."), system_instruction="Be brief.")
    assert rig.google.calls[-1].json()["system_instruction"] == "Be kind.\n\nBe brief."


def test_a_file_is_uploaded_in_parts_through_several_nodes(rig: Rig) -> None:
    team = Team(rig, allowed_models=[MODEL])
    content = bytes(range(256)) * 33_000
    file = team.upload(content)
    assert len({one.node for one in rig.balancer.relayed[-3:] if "/upload/" in one.head}) == 3
    assert rig.content_of(file.name) == content
    for turn in range(8):  # Only one of the two projects has the file.
        assert team.sdk.models.generate_content(model=MODEL, contents=[str(turn), file]).text == "ok"
    assert team.sdk.files.get(name=team.upload(b'{"model": "of a car"}').name).uri


def test_the_sdk_for_javascript_uploads_too(rig: Rig) -> None:
    script = """import { GoogleGenAI } from '@google/genai';
        const [, apiKey, baseUrl] = process.argv;
        const ai = new GoogleGenAI({ vertexai: false, apiKey, httpOptions: { baseUrl } });
        console.log((await ai.files.upload({ file: new Blob(['of node'], { type: 'text/plain' }) })).name);"""
    command = ["node", "--input-type=module", "-e", script, Team(rig).key, rig.balancer.url]
    assert rig.content_of(subprocess.check_output(command, cwd=JS, text=True, timeout=60).strip()) == b"of node"


def test_an_upload_url_names_the_balancer_and_serves_only_its_key(rig: Rig) -> None:
    team = Team(rig)
    made = admin(rig.node, "POST", "auth-keys?wait=all", {"name": "brief", "user_path": team.path})
    begun = team.begin_upload({"x-goog-api-key": made["value"], "host": "ai.test", "x-forwarded-proto": "https"})
    url = begun.headers["x-goog-upload-url"]
    assert url.startswith("https://ai.test/upload/v1beta/files?") and "session-" not in str(begun.headers)

    before = len(rig.google.calls)
    assert send_part(rig, url, authorization=f"Bearer {Team(rig).key}").status == 404
    assert send_part(rig, url.replace("upload_id=", "upload_id=AAAA")).status == 401
    assert request(rig.node.proxy, "GET", f"/v1beta/files?{urlsplit(url).query}").status == 401
    admin(rig.node, "POST", f"auth-keys/{made['id']}/deactivate?wait=all", {})
    assert (send_part(rig, url).status, len(rig.google.calls)) == (401, before)


def test_guardrails_read_uploaded_files(rig: Rig) -> None:
    team = Team(rig).guard("regex_block", "input", patterns=["secret"])
    for content in (b"plain notes", b'{"a": 1}\n{"a": 2}\n', b"\x89PNG\r\n\x1a\n\0\0\0\rIHDR" + bytes(range(256))):
        assert rig.content_of(team.upload(content).name) == content
    url = team.begin_upload().headers["x-goog-upload-url"]
    for content, offset in ((b"a secret", 0), (b'{"metadata": "secret"}', 0), (b"ret", 3)):
        assert b"Guardrail" in send_part(rig, url, content, offset).body

    team = Team(rig).guard("pii_redact", "input")
    stored = rig.content_of(team.upload(b"ask annabelle.smith@example.com now\n").name)
    assert stored.startswith(b"ask ") and b"annabelle" not in stored
    assert b"now longer" in send_part(rig, team.begin_upload().headers["x-goog-upload-url"], b"a@b.de").body


def test_files_caches_and_batches_belong_to_their_team(rig: Rig) -> None:
    team, stranger = Team(rig), Team(rig)
    own, other = team.sdk, stranger.sdk
    file = team.upload()
    cache = own.caches.create(model="fast", config={"contents": [file]}).name
    batch = own.batches.create(model=MODEL, src=file.name).name
    rejected(
        rig,
        "no stored object",
        lambda: other.files.get(name=file.name),
        lambda: other.files.delete(name=file.name),
        lambda: other.files.download(file=batch.replace("batches/", "files/batch-")),
        lambda: other.models.generate_content(model=MODEL, contents=[file]),
        lambda: other.models.count_tokens(model=MODEL, contents=[file]),
        lambda: other.models.generate_content(model=MODEL, contents="hi", config={"cached_content": cache}),
        lambda: other.interactions.create(model=MODEL, input=[{"type": "document", "uri": file.uri}]),
        lambda: other.caches.create(model=MODEL, config={"contents": [file]}),
        lambda: other.caches.get(name=cache),
        lambda: other.caches.update(name=cache, config={"ttl": "1s"}),
        lambda: other.caches.delete(name=cache),
        lambda: other.batches.create(model=MODEL, src=file.name),
        lambda: other.batches.get(name=batch),
        lambda: other.batches.cancel(name=batch),
        lambda: other.batches.delete(name=batch),
    )
    line = json.dumps({"request": {"contents": [{"parts": [{"file_data": {"file_uri": file.uri}}]}]}})
    assert send_part(rig, stranger.begin_upload().headers["x-goog-upload-url"], line.encode()).status == 404

    assert own.models.generate_content(model=MODEL, contents="hi", config={"cached_content": cache}).text == "ok"
    assert own.caches.update(name=cache, config={"ttl": "60s"}).name == own.caches.get(name=cache).name
    # A node also looks at the batch in the background, so the file of results could otherwise appear at any time.
    results = until(lambda: own.batches.get(name=batch).dest, "the batch has ended").file_name
    for kind, name, rest in (("files", file.name, [results]), ("caches", cache, []), ("batches", batch, [])):
        assert list(getattr(other, kind).list()) == []
        assert [one.name for one in getattr(own, kind).list()] == [name, *rest]
        getattr(own, kind).delete(name=name)
        assert [one.name for one in getattr(own, kind).list()] == rest
    team.billed(("batches", 10, 5), ("cached_contents", 4000, 0), ("generate_content", 10, 5))


def test_a_list_skips_the_pages_of_other_teams(rig: Rig) -> None:
    team, stranger = Team(rig), Team(rig)
    files = [(owner, owner.upload().name) for owner in ([team] * 2 + [stranger] * 6) * 2]
    for one in (team, stranger):
        assert [file.name for file in one.sdk.files.list()] == [name for owner, name in files if owner is one]


@pytest.mark.parametrize("name", ("assistant", "doc", "videos", "runs"))
def test_a_file_named_like_a_word_is_private_and_disturbs_no_other_team(rig: Rig, name: str) -> None:
    team, other = Team(rig), Team(rig).sdk
    file = team.upload(name=name)
    assert team.sdk.files.get(name=name).uri == file.uri
    assert other.models.generate_content(model=MODEL, contents=name).text == "ok"
    uses = lambda: other.files.get(name=name), lambda: other.models.generate_content(model=MODEL, contents=[file])
    rejected(rig, "no stored object", *uses)
    deleted = request(rig.node.proxy, "DELETE", f"/p/gemini/v1/files/{name}", None, {"x-goog-api-key": Team(rig).key})
    assert b"no stored object" in deleted.body


def test_the_name_of_a_file_does_not_stop_the_texts_of_other_teams(rig: Rig) -> None:
    uri, headers = Team(rig).upload(name="report").uri, {"authorization": f"Bearer {Team(rig).key}"}

    def is_sent(model: str, text: str) -> bool:
        before, body = len(rig.google.calls), {"model": model, "messages": [{"role": "user", "content": text}]}
        request(rig.node.proxy, "POST", "/v1/chat/completions", body, headers)
        return len(rig.google.calls) > before

    for text in ("files/report/q1.txt", "https://crm.test/v1/profiles/report", "https://crm.test/v1/files/report"):
        assert is_sent("gpt", text) and is_sent(MODEL, text)
    assert is_sent("gpt", "files/report")
    assert not is_sent(MODEL, "files/report") and not is_sent(MODEL, uri)


@pytest.mark.parametrize("repeated", (False, True))
def test_a_new_file_with_an_expired_name_has_a_new_owner(
    rig: Rig, monkeypatch: pytest.MonkeyPatch, repeated: bool
) -> None:
    old, new = Team(rig), Team(rig)
    name = f"files/weekly{next(numbers)}"
    headers = START | {"x-goog-api-key": new.key}
    begun = request(rig.node.proxy, "POST", "/upload/v1beta/files", {"file": {"name": name}}, headers)
    old.upload(name=name)
    if repeated:  # The response is that of an upload which ended long ago.
        monkeypatch.setattr("support.strict.google.NOW", "2020-01-01T00:00:00Z")
    assert send_part(rig, begun.headers["x-goog-upload-url"]).status == 200

    owner, other = (old, new) if repeated else (new, old)
    assert owner.sdk.files.get(name=name).name == name
    rejected(rig, "no stored object", lambda: other.sdk.files.download(file=name))


def test_batches_are_billed_once_by_their_results(rig: Rig) -> None:
    team = Team(rig, allowed_models=["fast", EMBEDDER])
    batches = team.sdk.batches
    inline = batches.create(model="fast", src=[HELLO, HELLO | {"model": "fast"}]).name
    embeddings = batches.create_embeddings(model=EMBEDDER, src={"inlined_requests": {"contents": ["a"]}}).name
    lines = "\n".join([json.dumps({"key": "k", "request": HELLO})] * 3)
    by_file = batches.create(model="fast", src=team.upload(lines.encode()).name).name
    results = batches.get(name=by_file).dest.file_name
    batches.cancel(name=by_file)
    batches.delete(name=by_file)
    for _ in range(2):
        assert len(batches.get(name=inline).dest.inlined_responses) == 2
        assert batches.get(name=embeddings).done
        assert len(team.sdk.files.download(file=results).splitlines()) == 3
    team.billed(("batches", 20, 10), ("batches", 30, 15), ("batches", 10, 0))


def test_vertex_ai_serves_interactions_and_caches_in_the_providers_project(rig: Rig) -> None:
    own, other = (vertex_client(rig.balancer.url, Team(rig, allowed_providers=["vertex"]).key) for _ in range(2))
    rig.put("aliases/cloud", targets=[{"model": f"vertex/{MODEL}"}])
    assert own.interactions.get(own.interactions.create(model="cloud", input="hi").id).output_text == "hi"

    cache = own.caches.create(model="cloud", config={"contents": "long"}).name
    assert own.models.generate_content(model="cloud", contents="hi", config={"cached_content": cache}).text == "ok"
    assert rig.google.calls[-1].json()["cachedContent"] == cache
    assert [[one.name for one in sdk.caches.list()] for sdk in (own, other)] == [[cache], []]
    rejected(rig, "no stored object", lambda: other.caches.delete(name=cache))
    own.caches.delete(name=cache)


def test_googles_clients_get_googles_routes_in_every_version(rig: Rig) -> None:
    team = Team(rig, allowed_models=[MODEL])
    stable = gemini_client(rig.balancer.url, team.key, api_version="v1")
    listed = request(rig.node.proxy, "GET", "/v1/models", None, {"authorization": f"Bearer {team.key}"}).json()["data"]
    for sdk in (team.sdk, stable, vertex_client(rig.balancer.url, team.key)):
        assert [one.name for one in sdk.models.list()] == [f"models/{one['id']}" for one in listed] != []
        assert sdk.models.get(model=MODEL).name.endswith(MODEL)

    team.sdk = stable
    assert [team.upload().name] == [one.name for one in stable.files.list()]
    assert stable.batches.get(name=stable.batches.create(model=MODEL, src=[HELLO]).name).done
    assert stable.interactions.create(model=MODEL, input="hi").output_text == "hi"


@pytest.fixture
def passive() -> Iterator[Rig]:
    yield from Rig(CLUSTER_FAILOVER_MODE="active_passive").run()


def test_passive_nodes_forward_the_parts_of_an_upload(passive: Rig) -> None:
    team = Team(passive)
    for _ in passive.cluster.nodes:
        assert passive.content_of(team.upload().name) == b"notes"

"""Chat interfaces, frameworks and batch jobs, with their own SDKs and no extra header."""

import base64
import hashlib
import io
import json
import re
import subprocess
import sys
import wave
from pathlib import Path

import anthropic
import cohere
import httpx
import openai
import pytest
from google.genai import errors as google_errors
from google.genai.types import GenerateVideosOperation
from langchain_openai import OpenAIEmbeddings
from support.billed_cluster import admin, new_key, set_budget
from support.google_client import gemini_client, vertex_client
from support.media_clouds import MP3, PNG, SAID, SAMPLES, VIDEO, media_clouds
from support.node import request

HELLO = [{"role": "user", "content": "hello"}]
WAV = ("a.wav", b"RIFF\0\0\0\0WAVEfmt ", "application/octet-stream")


@pytest.fixture(scope="module")
def started():
    with media_clouds() as clouds:
        yield clouds


@pytest.fixture
def clouds(started):
    started.begin()
    return started


@pytest.fixture(scope="module")
def run_framework():
    venv = subprocess.check_output([Path(__file__).parents[1] / "venv", "frameworks"], text=True).strip()

    def run(clouds, code):
        env = {"URL": clouds.node.url, "KEY": clouds.key}
        program = f"import os\nURL, KEY = os.environ['URL'], os.environ['KEY']\n{code}"
        return subprocess.check_output([f"{venv}/bin/python", "-c", program], env=env, text=True).split("\n")[:-1]

    return run


def line_for(model, number=0, text="hello", **more):
    body = {"model": model, "messages": [{"role": "user", "content": text}], **more}
    return json.dumps({"custom_id": str(number), "method": "POST", "url": "/v1/chat/completions", "body": body})


def upload(client, *models):
    lines = "".join(line_for(model, number) + "\n" for number, model in enumerate(models))
    return client.files.create(file=("batch.jsonl", lines.encode()), purpose="batch")


def start_batch(client, file):
    return client.batches.create(input_file_id=file.id, endpoint="/v1/chat/completions", completion_window="24h")


def vendors_called(clouds):
    return {call.provider for call in clouds.calls}


def test_an_alias_lists_what_all_of_its_targets_offer(clouds):
    clouds.alias("mixed", "gemini/gemini-2.5-flash", "openai/gpt-4o", "anthropic/claude-haiku-4-5")
    clouds.alias("small", "openai/gpt-4o", "openai/o3-mini")
    mixed = clouds.client().models.retrieve("mixed")
    assert (mixed.context_window, mixed.max_output_tokens) == (128_000, 16_384)
    assert "image" in mixed.input_modalities and "video" not in mixed.input_modalities
    assert clouds.client().models.retrieve("small").input_modalities == ["text"]

    listed = {one.id: one for one in anthropic.Anthropic(base_url=clouds.node.url, api_key=clouds.key).models.list()}
    assert (listed["mixed"].max_input_tokens, listed["mixed"].max_tokens) == (128_000, 16_384)
    assert listed["mixed"].input_modalities == mixed.input_modalities

    clouds.alias("vectors", "openai/text-embedding-3-small")
    google = gemini_client(clouds.node.url, clouds.key)
    listed = {one.name: one for one in google.models.list()}
    assert (listed["models/mixed"].input_token_limit, listed["models/mixed"].output_token_limit) == (128_000, 16_384)
    assert "embedContent" in listed["models/vectors"].supported_actions


def test_an_alias_promises_nothing_that_an_unknown_target_may_lack(clouds):
    clouds.alias("unsure", "gemini/gemini-2.5-flash", "ollama/my-llama")
    listed = clouds.client().models.retrieve("unsure").to_dict()
    assert listed["input_modalities"] == ["text"]
    assert not listed.keys() & {"context_window", "max_output_tokens", "reasoning_levels"}


def test_googles_list_has_only_the_methods_that_an_alias_serves(clouds):
    expected = {
        "bedrock/cohere.rerank-v3-5:0": [],
        "bedrock/stability.sd3-5-large-v1:0": [],
        "gemini/veo-3.1-generate-001": ["predictLongRunning"],
        "gemini/gemini-2.5-flash-image": ["generateContent", "countTokens"],
        "ollama/my-llama": ["generateContent", "countTokens"],
    }
    google = gemini_client(clouds.node.url, clouds.key)
    for target, methods in expected.items():
        clouds.alias("kind", target)
        assert google.models.get(model="kind").supported_actions == methods, target


def test_azure_serves_every_operation_without_a_version(clouds):
    client = clouds.client()
    assert client.images.edit(model="azure/art", image=("a.png", PNG), prompt="a hat").data[0].b64_json
    for model in ("art", "dall-e-3"):
        assert client.images.generate(model=f"azure/{model}", prompt="a cat").data[0].b64_json
    assert client.audio.speech.create(model="azure/voice", input="hi", voice="alloy").content == MP3
    for model in ("ears", "whisper"):
        assert client.audio.transcriptions.create(model=f"azure/{model}", file=WAV).text == SAID

    clouds.calls.clear()
    for model in ("prod", "o3-mini", "thinker"):
        assert client.chat.completions.create(model=f"azure/{model}", messages=HELLO).choices[0].message.content == SAID
    assert [call.query["api-version"][:4] for call in clouds.calls] == ["2024", "2025", "2024", "2025"]


def test_a_batch_of_an_alias_runs_at_its_target_and_is_billed(clouds):
    clouds.alias("nightly", "anthropic/claude-haiku-4-5", "openai/gpt-4o-mini", "azure/prod")
    client = clouds.client(allowed_models=["nightly"])
    batch = start_batch(client, upload(client, "nightly", "nightly"))
    assert client.batches.retrieve(batch.id).status == "completed"
    assert vendors_called(clouds) == {"openai"}
    clouds.check_bill((1000 * 0.075 + 100 * 0.3) / 1e6)


def test_only_the_models_of_a_file_change(clouds):
    text = "\ufeff{}\r\n\r\n{}".format(line_for("MODEL", 1, '"model": "azure/prod"'), line_for("MODEL", 2, "é"))
    client = clouds.client()
    file = client.files.create(file=("b.jsonl", text.replace("MODEL", "azure/prod").encode()), purpose="batch")
    assert client.files.content(file.id).content == text.replace("MODEL", "prod").encode()
    assert start_batch(client, file).id and vendors_called(clouds) == {"azure"}


def test_the_rules_for_models_hold_for_a_batch(clouds):
    with pytest.raises(openai.BadRequestError, match="must serve all of this request"):
        upload(clouds.client(), "openai/gpt-4o", "azure/prod")
    limited = clouds.client(denied_models=["gpt-4o"])
    with pytest.raises(openai.PermissionDeniedError, match="gpt-4o"):
        upload(limited, "openai/gpt-4o-mini", "openai/gpt-4o")
    assert not vendors_called(clouds)

    with pytest.raises(openai.PermissionDeniedError, match="of this file"):
        start_batch(limited, upload(clouds.client(), "openai/gpt-4o"))
    hidden = line_for("openai/gpt-4o-mini").replace('"messages"', '"model": "gpt-4o", "messages"')
    with pytest.raises(openai.PermissionDeniedError, match="does not name its model"):
        start_batch(limited, limited.files.create(file=("b.jsonl", hidden.encode()), purpose="batch"))

    file = upload(limited, "openai/gpt-4o-mini")
    budget = {"models": ["gpt-4o-mini"], "limit_usd": 0}
    admin(clouds.node, "PUT", f"model-budgets/path:{clouds.user_path}@mini?wait=all", budget)
    with pytest.raises(openai.RateLimitError):
        start_batch(limited, file)


def test_a_key_with_model_rules_starts_a_batch_of_several_allowed_models(clouds):
    clouds.alias("mini", "openai/gpt-4o-mini")
    client = clouds.client(denied_models=["o3"])
    both = upload(client, "mini", "openai/gpt-4o")
    assert start_batch(client, both).id
    with pytest.raises(openai.PermissionDeniedError, match="gpt-4o' of this file"):
        start_batch(clouds.client(allowed_models=["mini"]), both)

    spelled = upload(client, "mini", "openai/gpt-4o-mini")
    assert start_batch(client, spelled).id
    budget = {"models": ["gpt-4o"], "limit_usd": 0}
    admin(clouds.node, "PUT", f"model-budgets/path:{clouds.user_path}@big?wait=all", budget)
    assert start_batch(client, spelled).id
    with pytest.raises(openai.RateLimitError):
        start_batch(client, both)


def test_mistral_gets_no_batch_that_another_target_can_run(clouds):
    clouds.alias("european", "mistral/mistral-small-latest", "openai/gpt-4o-mini")
    assert start_batch(clouds.client(), upload(clouds.client(), "european")).id
    assert vendors_called(clouds) == {"openai"}


def test_unusual_lines_of_a_batch_get_the_providers_name_too(clouds):
    clouds.alias("odd", "azure/prod")
    lines = [
        line_for("odd"),
        line_for("odd", 1).replace('"model"', '"mod\\u0065l"'),
        line_for("odd", 2, seed=float("nan")),
        line_for("odd", 3, deep=json.loads("[" * 250 + "]" * 250)),
    ]
    text = "\n".join(lines).encode()
    client = clouds.client(allowed_models=["odd"])
    file = client.files.create(file=("b.jsonl", text), purpose="batch")
    assert client.files.content(file.id).content == text.replace(b'"odd"', b'"prod"')


def test_anthropics_batch_takes_aliases(clouds):
    clouds.alias("smart", "openai/gpt-4o", "anthropic/claude-sonnet-4-5")
    key = new_key(clouds.node, clouds.user_path, allowed_models=["smart", "claude-haiku-4-5"])
    requests = [
        {"custom_id": f"r{number}", "params": {"model": model, "max_tokens": 9, "messages": HELLO}}
        for number, model in enumerate(("smart", "anthropic/claude-haiku-4-5"))
    ]
    assert anthropic.Anthropic(base_url=clouds.node.url, api_key=key).messages.batches.create(requests=requests).id


def peak_memory(node):
    status = Path(f"/proc/{node.children['dataplane'].pid}/status").read_text()
    return int(re.search(r"VmHWM:\s+(\d+)", status)[1]) * 1024


def write_batch(path, megabytes, last=""):
    """Returns the digest and the number of the lines that the provider must get."""
    digest, count = hashlib.sha256(), megabytes * 500
    with path.open("w") as file:
        for number in range(count):
            line = line_for("large", number, "x" * 1860) + "\n"
            file.write(line)
            digest.update(line.replace('"large"', '"prod"').encode())
        file.write(last)
    return digest.hexdigest(), count


def test_a_batch_file_of_200_mb_is_rewritten_in_constant_memory(tmp_path):
    expected = write_batch(tmp_path / "batch.jsonl", 200)
    with media_clouds() as clouds, (tmp_path / "batch.jsonl").open("rb") as source:
        clouds.begin()
        clouds.alias("large", "azure/prod")
        client = clouds.client(allowed_models=["large"])
        before = peak_memory(clouds.node)
        file = client.files.create(file=source, purpose="batch")
        growth = peak_memory(clouds.node) - before
        print(f"{source.tell() / 1e6:.0f} MB raised the peak memory by {growth / 1e6:.1f} MB", file=sys.stderr)
        assert source.tell() >= 200e6 and growth < 16e6
        assert clouds.streamed == [expected]
        assert start_batch(client, file).id


def test_the_last_line_of_a_streamed_file_passes_the_rules_too(clouds, tmp_path):
    clouds.alias("large", "azure/prod")
    stranger = openai.OpenAI(base_url=f"{clouds.node.url}/v1", api_key=new_key(clouds.node, "/stranger"))
    foreign = upload(stranger, "large").id
    client, before = clouds.client(denied_models=["secret"]), len(clouds.streamed)
    for last, status in ((line_for("azure/secret"), 403), (line_for("large", file_id=foreign), 404)):
        write_batch(tmp_path / "batch.jsonl", 34, last)
        with pytest.raises(openai.APIStatusError) as raised:
            client.files.create(file=tmp_path / "batch.jsonl", purpose="batch")
        assert raised.value.status_code == status
    assert len(clouds.streamed) == before

    with pytest.raises(openai.APIStatusError, match="413"):
        client.files.create(file=tmp_path / "batch.jsonl", purpose="user_data")


@pytest.mark.parametrize("megabytes", (1, 36))
def test_a_form_may_come_in_chunks_and_name_its_purpose_last(clouds, tmp_path, megabytes):
    clouds.alias("large", "azure/prod")
    expected = write_batch(tmp_path / "batch.jsonl", megabytes)
    parts = [
        b'--b\r\nContent-Disposition: form-data; name="file"; filename="b.jsonl"\r\n\r\n',
        (tmp_path / "batch.jsonl").read_bytes(),
        b'\r\n--b\r\nContent-Disposition: form-data; name="purpose"\r\n\r\nbatch\r\n--b--\r\n',
    ]
    headers = {"content-type": "multipart/form-data; boundary=b", "authorization": f"Bearer {clouds.key}"}
    file = httpx.post(f"{clouds.node.url}/v1/files", content=iter(parts), headers=headers, timeout=60).json()
    stored = hashlib.sha256(clouds.accounts["azure"].files[file["id"]]).hexdigest()
    assert expected[0] == (stored if megabytes == 1 else clouds.streamed[-1][0])


def test_the_lines_of_a_streamed_file_may_begin_with_a_space(clouds):
    clouds.alias("large", "azure/prod")
    text = "".join(f" {line_for('large', number, 'x' * 2**20)}\n" for number in range(34)).encode()
    file = clouds.client().files.create(file=("b.jsonl", text), purpose="batch")
    assert clouds.accounts["azure"].files[file.id].count(b'"model": "prod"') == 34


def upload_with_purpose_last(clouds, content, purpose):
    parts = [("file", ("b.jsonl", content)), ("purpose", (None, purpose))]
    headers = {"authorization": f"Bearer {clouds.key}", "x-aurora-provider": "azure"}
    return httpx.post(f"{clouds.node.url}/v1/files", files=parts, headers=headers, timeout=60)


def test_a_large_file_with_another_purpose_is_never_stored_altered(clouds, tmp_path):
    write_batch(tmp_path / "batch.jsonl", 34)
    content = (tmp_path / "batch.jsonl").read_bytes()
    clouds.alias("large", "azure/prod")
    stored = len(clouds.accounts["azure"].files)
    assert upload_with_purpose_last(clouds, content, "user_data").status_code == 413
    assert len(clouds.accounts["azure"].files) == stored

    with media_clouds("[server.limits]\nbody_max_bytes = 50000000\n") as roomy:
        roomy.begin()
        roomy.alias("large", "azure/prod")
        file = upload_with_purpose_last(roomy, content, "user_data").json()
        assert hashlib.sha256(roomy.accounts["azure"].files[file["id"]]).digest() == hashlib.sha256(content).digest()


@pytest.mark.parametrize("model", ("azure/sora-2", "films"))
def test_a_video_goes_to_its_model_and_is_billed_by_the_second(clouds, model):
    clouds.alias("films", "azure/sora-2")
    client = clouds.client(allowed_models=[model])
    video = client.videos.create(model=model, prompt="a cat", seconds="8")
    assert client.videos.retrieve(video.id).status == "completed"
    assert client.videos.download_content(video.id).content == VIDEO
    assert vendors_called(clouds) == {"azure"}
    clouds.check_bill(8 * 0.1)


def test_a_video_without_a_model_is_billed_by_its_response(clouds):
    videos, at_openai = clouds.client().videos, {"x-aurora-provider": "openai"}
    video = videos.create(prompt="a cat " * 5000, seconds="12", extra_headers=at_openai)
    videos.remix(video.id, prompt="a dog")
    assert clouds.bills(2) == [("sora-2", 1.2, False)] * 2


def extend_in_form(clouds, key, video):
    fields = {"video[id]": (None, video.id), "prompt": (None, "more"), "seconds": (None, "8")}
    return httpx.post(f"{clouds.node.url}/v1/videos/extensions", files=fields, headers={"x-api-key": key})


def test_a_video_from_another_one_follows_it_and_is_billed(clouds):
    clouds.alias("films", "openai/sora-2")
    client = clouds.client(allowed_models=["films"])
    videos = client.videos
    video = videos.create(model="films", prompt="a cat", seconds="12")
    remixed = videos.remix(video.id, prompt="a dog")
    client.post("/videos/edits", body={"video": {"id": remixed.id}, "prompt": "a fox"}, cast_to=object)
    assert extend_in_form(clouds, client.api_key, video).json()["seconds"] == "20"
    assert clouds.bills(4) == [("sora-2", usd, False) for usd in (1.2, 1.2, 1.2, 0.8)]
    assert vendors_called(clouds) == {"openai"}

    assert videos.remix(clouds.client().videos.create(model="openai/sora-2", prompt="a cat").id, prompt="a dog").id
    with pytest.raises(openai.PermissionDeniedError, match="of this video"):
        clouds.client(denied_models=["sora-2"]).videos.remix(video.id, prompt="a dog")
    assert extend_in_form(clouds, new_key(clouds.node, "/stranger"), video).status_code == 404


def test_the_rules_of_a_videos_source_apply_whichever_model_the_request_names(clouds):
    video = clouds.client().videos.create(model="openai/sora-2-pro", prompt="a cat")
    body = {"video": {"id": video.id}, "prompt": "a fox", "model": "openai/sora-2"}
    assert clouds.client().post("/videos/edits", body=body, cast_to=object)
    with pytest.raises(openai.PermissionDeniedError, match="of this video"):
        clouds.client(denied_models=["sora-2-pro"]).post("/videos/edits", body=body, cast_to=object)

    budget = {"models": ["sora-2-pro"], "limit_usd": 0}
    admin(clouds.node, "PUT", f"model-budgets/path:{clouds.user_path}@pro?wait=all", budget)
    with pytest.raises(openai.APIStatusError, match="budget"):
        clouds.client().post("/videos/edits", body=body, cast_to=object)


def test_the_size_of_a_video_decides_its_price(clouds):
    for size in ("1280x720", "1792x1024", "1920x1080"):
        clouds.client().videos.create(model="openai/sora-2-pro", prompt="a cat", seconds="4", size=size)
    for parameters in ({"duration_seconds": 4, "sample_count": 2}, {"durationSeconds": 4, "resolution": "4k"}):
        path = "/v1beta/models/gemini/veo-3.1-generate-001:predictLongRunning"
        body = {"instances": [{"prompt": "a cat"}], "parameters": parameters}
        assert request(clouds.node.proxy, "POST", path, body, {"x-goog-api-key": clouds.key}).status == 200
    expected = [(1.2, False), (2.0, False), (2.0, True), (3.2, False), (1.6, True)]
    assert [bill[1:] for bill in clouds.bills(5)] == expected


def test_a_video_of_an_unknown_length_gets_an_estimate(clouds, monkeypatch):
    video = clouds.client().videos.create(model="openai/sora-2", prompt="a cat")
    account = clouds.accounts["openai"]
    monkeypatch.setattr(account, "add_video", lambda *_: account.add("video_", status="queued"))
    clouds.client().videos.remix(video.id, prompt="a dog")
    assert [bill[1] for bill in clouds.bills(2)] == [0.4, 0.5]


def test_a_fine_tuning_job_goes_to_its_model(clouds):
    assert clouds.client().fine_tuning.jobs.create(model="azure/prod", training_file="file-1").model == "prod"


def start_video(clouds, client, key):
    if client.vertexai:
        return client.models.generate_videos(model="clips", source={"prompt": "a cat"}, config={"duration_seconds": 6})
    # This version of the SDK reads the operations of the Gemini API, but no longer starts them.
    body = {"instances": [{"prompt": "a cat"}], "parameters": {"durationSeconds": 6}}
    started = request(
        clouds.node.proxy, "POST", "/v1beta/models/clips:predictLongRunning", body, {"x-goog-api-key": key}
    )
    return GenerateVideosOperation(name=started.json()["name"])


@pytest.mark.parametrize(("connect", "provider"), ((gemini_client, "gemini"), (vertex_client, "vertex")))
def test_veo_works_from_googles_sdk(clouds, connect, provider):
    clouds.alias("clips", f"{provider}/veo-3.1-generate-001")
    key = new_key(clouds.node, clouds.user_path, allowed_models=["clips"])
    client = connect(clouds.node.url, key)
    started = start_video(clouds, client, key)
    clouds.check_bill(6 * 0.4)

    set_budget(clouds.node, clouds.user_path, 0)
    video = client.operations.get(started).response.generated_videos[0].video
    assert (video.video_bytes or client.files.download(file=video)) == VIDEO
    assert vendors_called(clouds) == {provider}

    stranger = connect(clouds.node.url, new_key(clouds.node, "/stranger"))
    with pytest.raises(google_errors.ClientError, match="404"):
        stranger.operations.get(started)
    if provider == "gemini":
        with pytest.raises(google_errors.ClientError, match="404"):
            stranger.files.download(file=video)


def test_a_guardrail_leaves_the_video_in_an_operation_intact(clouds):
    guardrail = {"type": "pii_redact", "direction": "output", "user_path": clouds.user_path}
    admin(clouds.node, "PUT", "guardrails/people?wait=all", guardrail)
    clouds.alias("clips", "vertex/veo-3.1-generate-001")
    client = vertex_client(clouds.node.url, clouds.key)
    done = client.operations.get(start_video(clouds, client, clouds.key))
    admin(clouds.node, "DELETE", "guardrails/people?wait=all")
    assert done.response.generated_videos[0].video.video_bytes == VIDEO


IMAGE_MODELS = [
    ("gemini/gemini-2.5-flash-image", 1, (10 * 0.3 + 1000 * 30) / 1e6),
    ("vertex/gemini-2.5-flash-image", 1, (10 * 0.3 + 1000 * 30) / 1e6),
    ("bedrock/stability.sd3-5-large-v1:0", 1, 0.08),
]


@pytest.mark.parametrize(("model", "count", "usd"), IMAGE_MODELS)
def test_the_clouds_generate_images(clouds, model, count, usd):
    raw = clouds.client().images.with_raw_response.generate(
        model=model, prompt="a cat", n=count, size="1536x1024", style="vivid"
    )
    images = openai.types.ImagesResponse.model_validate_json(raw.content)
    assert [base64.b64decode(one.b64_json) for one in images.data] == [PNG] * count
    assert "style" in raw.headers["x-aurora-dropped"]
    assert [bill[1] for bill in clouds.bills(1)] == [pytest.approx(usd)]
    assert not clouds.bills(1)[0][2]  # The catalog has its price, so the cost is no estimate.


def test_images_are_billed_by_a_stored_price(clouds):
    admin(clouds.node, "PUT", "model-pricing/stability.sd3-next?wait=all", {"per_image": 0.02})
    clouds.client().images.generate(model="bedrock/stability.sd3-next", prompt="a cat")
    clouds.check_bill(0.02)


@pytest.mark.parametrize(
    "model",
    (
        "gemini/imagen-4.0-generate-001",
        "vertex/imagen-4.0-generate-001",
        "bedrock/amazon.nova-canvas-v1:0",
        "bedrock/amazon.titan-image-generator-v2:0",
    ),
)
def test_an_image_model_that_was_shut_down_is_rejected_with_those_that_are_served(clouds, model):
    with pytest.raises(openai.BadRequestError, match="with models named"):
        clouds.client().images.generate(model=model, prompt="a cat")


def test_gemini_edits_images(clouds):
    model = "gemini/gemini-2.5-flash-image"
    edited = clouds.client().images.edit(model=model, image=[PNG, PNG], prompt="a hat", response_format="url")
    assert edited.data[0].url == "data:image/png;base64," + base64.b64encode(PNG).decode()
    assert clouds.calls[-1].body.count(base64.b64encode(PNG)) == 2


def test_what_a_model_cannot_draw_is_rejected_with_the_reason(clouds):
    images, model = clouds.client().images, "gemini/gemini-2.5-flash-image"
    for more, words in (
        ({"n": 2}, "'n' must be 1, not 2"),
        ({"size": "big"}, "WIDTHxHEIGHT"),
        ({"prompt": "forbidden"}, "IMAGE_SAFETY"),
        ({"model": "bedrock/amazon.nova-pro-v1:0"}, "stable-image-core"),
    ):
        with pytest.raises(openai.BadRequestError, match=words):
            images.generate(**{"model": model, "prompt": "a cat"} | more)
    with pytest.raises(openai.BadRequestError, match="no mask"):
        images.edit(model=model, image=PNG, mask=PNG, prompt="a hat")

    clouds.alias("art", "bedrock/amazon.nova-canvas-v1:0", model)
    assert len(images.generate(model="art", prompt="a cat").data) == 1


def test_predict_is_relayed_to_imagen_on_vertex(clouds):
    path = "/v1beta1/projects/p/locations/l/publishers/google/models/vertex/imagen-4.0-generate-001:predict"
    body = {"instances": [{"prompt": "a cat"}], "parameters": {"sampleCount": 1}}
    assert request(clouds.node.proxy, "POST", path, body, {"x-goog-api-key": clouds.key}).json()["predictions"]


@pytest.mark.parametrize(
    ("model", "rate", "usd"),
    (
        ("gemini/gemini-2.5-flash-preview-tts", 24000, (10 * 0.5 + 1000 * 10) / 1e6),
        ("vertex/gemini-2.5-flash-preview-tts", 24000, (10 * 0.5 + 1000 * 10) / 1e6),
        ("bedrock/polly-neural", 16000, 5 * 16 / 1e6),
    ),
)
def test_the_clouds_speak(clouds, model, rate, usd):
    speech = clouds.client().audio.speech
    with wave.open(
        io.BytesIO(speech.create(model=model, input="hello", voice="alloy", response_format="wav").content)
    ) as sound:
        assert (sound.getframerate(), sound.readframes(10_000)) == (rate, SAMPLES)
    clouds.check_bill(usd)

    headers = speech.create(model=model, input="hello", voice="echo").response.headers
    expected = ("audio/mpeg", None) if "polly" in model else ("audio/wav", "response_format")
    assert (headers["content-type"], headers.get("x-aurora-dropped")) == expected


@pytest.mark.parametrize("engine", ("standard", "neural", "generative", "long-form"))
def test_each_of_openais_voices_works_with_each_engine_of_polly(clouds, engine):
    speech = clouds.client().audio.speech
    for voice in "alloy ash ballad cedar coral echo fable marin nova onyx sage shimmer verse".split():
        assert speech.create(model=f"bedrock/polly-{engine}", input="hello", voice=voice).content == MP3


@pytest.mark.parametrize(
    ("model", "usd"),
    (
        ("gemini/gemini-2.5-flash", (10 * 0.3 + 1000 * 2.5) / 1e6),
        ("vertex/gemini-2.5-flash", (10 * 0.3 + 1000 * 2.5) / 1e6),
        ("bedrock/mistral.voxtral-mini-3b-2507", 1100 * 0.04 / 1e6),
    ),
)
def test_the_clouds_transcribe(clouds, model, usd):
    audio = clouds.client().audio
    assert audio.transcriptions.create(model=model, file=WAV, language="en", prompt='"Aurora"').text == SAID
    clouds.check_bill(usd)
    assert audio.translations.create(model=model, file=WAV, response_format="text") == SAID + "\n"
    with pytest.raises(openai.BadRequestError, match="'json' or 'text'"):
        audio.transcriptions.create(model=model, file=WAV, response_format="srt")


@pytest.mark.parametrize(
    ("model", "usd"),
    (
        ("bedrock/cohere.rerank-v3-5:0", 2 * 0.002),
        ("bedrock/amazon.rerank-v1:0", 2 * 0.001),
        ("vertex/semantic-ranker-default-004", 2 * 0.001),
        ("azure/cohere-rerank-v4.0-fast", 0.002),
    ),
)
def test_the_clouds_rerank(clouds, model, usd):
    client = cohere.ClientV2(base_url=clouds.node.url, api_key=clouds.key)
    ranked = client.rerank(model=model, query="cat", documents=["a dog"] * 120 + ["a cat"], top_n=500).results
    assert [(one.index, one.relevance_score) for one in ranked[:2]] == [(120, 0.9), (0, 0)]
    clouds.check_bill(usd)


@pytest.mark.parametrize("model", ("bedrock/cohere.rerank-v3-5:0", "azure/my-ranker"))
def test_the_first_version_of_rerank_returns_its_documents(clouds, model):
    client = cohere.Client(base_url=clouds.node.url, api_key=clouds.key)
    documents = [{"text": "a dog"}, {"text": 'a "cat"'}]
    ranked = client.rerank(model=model, query="cat", documents=documents, top_n=1, return_documents=True)
    assert [one.document.text for one in ranked.results] == ['a "cat"']


@pytest.mark.parametrize(
    "model",
    ("mistral-medium-3@001", "mistralai/codestral-2", "jamba-1.5-large", "meta/llama-4-scout-17b-16e-instruct-maas"),
)
def test_vertex_serves_partner_models_at_their_publishers(clouds, model):
    chat = clouds.client().chat.completions
    raw = chat.with_raw_response.create(model=f"vertex/{model}", messages=HELLO)
    assert raw.parse().choices[0].message.content == SAID and float(raw.headers["x-aurora-cost-usd"]) > 0
    assert [
        one.choices[0].delta.content for one in chat.create(model=f"vertex/{model}", messages=HELLO, stream=True)
    ] == [SAID]
    claude = anthropic.Anthropic(base_url=clouds.node.url, api_key=clouds.key)
    assert claude.messages.create(model=f"vertex/{model}", messages=HELLO, max_tokens=9).content[0].text == SAID
    assert claude.messages.count_tokens(model=f"vertex/{model}", messages=HELLO).input_tokens > 0


@pytest.mark.parametrize(
    ("model", "usd"),
    (("mistral/mistral-ocr-latest", 0.004), ("azure/mistral-ocr-2512", 0.002), ("vertex/mistral-ocr-2505", 0.0005)),
)
def test_mistrals_sdk_reads_a_document_and_pays_by_the_page(clouds, run_framework, model, usd):
    admin(clouds.node, "PUT", "model-pricing/mistral-ocr-2505?wait=all", {"per_image": 0.0005})
    code = f"""
from mistralai.client import Mistral
client = Mistral(api_key=KEY, server_url=URL)
client.files.upload(file=dict(file_name="a.pdf", content=b"%PDF"), purpose="ocr")
print(len(client.ocr.process(model="{model}", document=dict(type="document_url", document_url="data:,")).pages))"""
    assert run_framework(clouds, code) == ["3"]
    clouds.check_bill(3 * usd)


def test_ocr_goes_to_the_provider_that_has_the_file(clouds):
    clouds.alias("reader", "azure/mistral-ocr-2512", "mistral/mistral-ocr-latest")
    file = clouds.client().files.create(file=("a.pdf", b"%PDF"), purpose="ocr")
    body = {"model": "reader", "document": {"type": "file", "file_id": file.id}}
    assert request(clouds.node.proxy, "POST", "/v1/ocr", body, {"x-api-key": clouds.key}).status == 200
    assert vendors_called(clouds) == {"mistral"}


def test_autogen_sends_an_empty_last_message(clouds, run_framework):
    code = """
import asyncio
from autogen_core.models import AssistantMessage, UserMessage
from autogen_ext.models.openai import OpenAIChatCompletionClient
info = dict(vision=False, function_calling=True, json_output=False, structured_output=False, family="unknown")
talk = [UserMessage(content="hi", source="a"), AssistantMessage(content="hello", source="b")]
talk.append(UserMessage(content="", source="a"))
model = "anthropic/claude-sonnet-4-6"
client = OpenAIChatCompletionClient(model=model, base_url=URL + "/v1", api_key=KEY, model_info=info)
print(asyncio.run(client.create(talk)).content)"""
    assert run_framework(clouds, code) == [SAID]
    assert [one["role"] for one in clouds.calls[-1].json()["messages"]] == ["user", "assistant", "user"]


@pytest.mark.parametrize(
    "model", ("anthropic/claude-sonnet-4-6", "bedrock/amazon.nova-pro-v1:0", "gemini/gemini-2.5-flash")
)
@pytest.mark.parametrize("before", ([], HELLO, [*HELLO, {"role": "assistant", "content": "hi"}]))
def test_an_empty_last_message_is_repaired_and_reported(clouds, model, before):
    messages = [{"role": "system", "content": "Be brief."}, *before, {"role": "user", "content": " "}]
    raw = clouds.client().chat.completions.with_raw_response.create(model=model, messages=messages)
    assert raw.headers["x-aurora-dropped"] == "messages"
    assert (b"Continue." in clouds.calls[-1].body) == (before != HELLO)


@pytest.mark.parametrize("provider", ("ollama", "mistral", "gemini"))
def test_langchain_is_told_to_send_text_instead_of_tokens(clouds, monkeypatch, provider):
    class Encoding:  # The real one is downloaded.
        encode = encode_ordinary = staticmethod(lambda text, **_: list(text.encode()))

    monkeypatch.setattr("tiktoken.encoding_for_model", lambda _: Encoding)
    embeddings = OpenAIEmbeddings(model=f"{provider}/embedder", base_url=f"{clouds.node.url}/v1", api_key=clouds.key)
    with pytest.raises(openai.BadRequestError, match="check_embedding_ctx_length=False"):
        embeddings.embed_documents(["hello"])


def test_headers_that_name_a_person_stay_at_the_gateway(clouds):
    names = "X-OpenWebUI-User-Email X-OpenWebUI-User-Jwt X-OpenWebUI-Chat-Id X-User-Id X-Auth-Request-Email Remote-User"
    names += " X-Amzn-Oidc-Data X-Ms-Client-Principal-Name Cf-Access-Authenticated-User-Email Tailscale-User-Login"
    names += " X-Goog-Authenticated-User-Email X-Litellm-End-User-Id Helicone-User-Id X-Webauth-User"
    names += " From X-Email X-Auth-User X-Auth-Email X-Remote-Email X-User-Groups X-Consumer-Username X-Userinfo"
    names += " X-Id-Token X-Access-Token OIDC_CLAIM_email X-Litellm-User-Id X-Vouch-User X-LibreChat-Email User-Email"
    names += " X-Ms-User-Id X-User X-Slack-User-Id X-Authenticated-Userid Remote-Groups X-End-User-Id X-Jwt-Assertion"
    names += " Auth-User Auth-Email Authenticated-User"
    others = "x-title x-codex-user-agent anthropic-user-profile-id x-stainless-note x-openai-max-tokens".split()
    headers = dict.fromkeys(names.split(), "ann@example.com") | dict.fromkeys(others, "notes")
    clouds.client().chat.completions.create(model="openai/gpt-4o", messages=HELLO, extra_headers=headers)
    assert "ann@" not in clouds.calls[-1].head
    assert [clouds.calls[-1].headers.get(name) for name in others] == ["notes"] * len(others)

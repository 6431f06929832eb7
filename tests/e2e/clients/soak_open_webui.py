"""Open WebUI itself, with one base URL and one key. It runs without a way out, because it calls home."""

import os
import subprocess
from pathlib import Path

import httpx
import pytest
from support.billed_cluster import new_key, usage_rows
from support.media_clouds import MP3, PNG, SAID, media_clouds
from support.native_clouds import without_network
from support.node import until

E2E = Path(__file__).parents[1]
VENV = E2E.parents[1] / "build/open-webui-venv"
MODELS = {
    "chat": "vertex/meta/llama-4-scout-17b-16e-instruct-maas",
    "vectors": "ollama/nomic-embed-text",
    "ranker": "bedrock/cohere.rerank-v3-5:0",
    "ears": "gemini/gemini-2.5-flash",
    "voice": "bedrock/polly-neural",
    "art": "gemini/gemini-2.5-flash-image",
}


@pytest.fixture
def installed():
    """Its own list of dependencies has gigabytes for local models."""
    if "AURORA_E2E_ISOLATED" not in os.environ:
        subprocess.run([E2E / "venv", "open-webui"], check=True)
        # It declares support for no Python after 3.12, but runs on 3.14 with the packages of that list.
        flags = ["-q", "--no-deps", "--no-compile", "--ignore-requires-python"]
        subprocess.run([VENV / "bin/pip", "install", *flags, "open-webui==0.12.4"], check=True)


def settings_of(url, key, home):
    env = {
        "HOME": home,
        "DATA_DIR": home,
        "PATH": "/usr/bin:/bin",
        "WEBUI_SECRET_KEY": "s" * 32,
        "OFFLINE_MODE": "true",
        "FROM_INIT_PY": "true",
    }
    for prefix in ("", "RAG_", "IMAGES_", "AUDIO_STT_", "AUDIO_TTS_"):
        env |= {f"{prefix}OPENAI_API_BASE_URL": url, f"{prefix}OPENAI_API_KEY": key}
    env |= {"RAG_EXTERNAL_RERANKER_URL": f"{url}/rerank", "RAG_EXTERNAL_RERANKER_API_KEY": key}
    env |= dict.fromkeys(
        ("RAG_EMBEDDING_ENGINE", "IMAGE_GENERATION_ENGINE", "AUDIO_STT_ENGINE", "AUDIO_TTS_ENGINE"), "openai"
    )
    env |= dict.fromkeys(
        ("ENABLE_IMAGE_GENERATION", "ENABLE_RAG_HYBRID_SEARCH", "ENABLE_FORWARD_USER_INFO_HEADERS"), "true"
    )
    env |= {"RAG_EMBEDDING_MODEL": "vectors", "RAG_RERANKING_ENGINE": "external", "RAG_RERANKING_MODEL": "ranker"}
    env |= {"AUDIO_STT_MODEL": "ears", "AUDIO_TTS_MODEL": "voice", "IMAGE_GENERATION_MODEL": "art"}
    return env | {"ENABLE_OLLAMA_API": "false", "BYPASS_PYDUB_PREPROCESSING": "true"}


def use_every_feature(web):
    def post(path, **request):
        response = web.post(path, **request)
        assert response.status_code == 200, (path, response.text)
        return response

    person = {"name": "Ann", "email": "ann@example.com", "password": "a long password"}
    web.headers["authorization"] = "Bearer " + post("/api/v1/auths/signup", json=person).json()["token"]
    assert "chat" in [one["id"] for one in web.get("/api/models").json()["data"]]
    reply = post("/api/chat/completions", json={"model": "chat", "messages": [{"role": "user", "content": "hello"}]})
    assert reply.json()["choices"][0]["message"]["content"] == SAID

    document = {"name": "pets", "content": "A cat sleeps all day."}
    collection = post("/api/v1/retrieval/process/text", json=document).json()["collection_name"]
    found = post("/api/v1/retrieval/query/collection", json={"collection_names": [collection], "query": "cat"}).json()
    assert (found["documents"], found["distances"]) == ([[document["content"]]], [[0.9]])

    assert post("/api/v1/audio/transcriptions", files={"file": ("a.mp3", MP3, "audio/mpeg")}).json()["text"] == SAID
    assert post("/api/v1/audio/speech", json={"input": "hello", "voice": "alloy"}).content == MP3
    (image,) = post("/api/v1/images/generations", json={"prompt": "a cat"}).json()
    assert web.get(image["url"]).content == PNG


@pytest.mark.usefixtures("installed")
@without_network
def test_open_webui_chats_embeds_reranks_transcribes_speaks_and_draws(tmp_path):
    with media_clouds() as clouds, httpx.Client(base_url="http://127.0.0.1:3000", timeout=120) as web:
        for name, target in MODELS.items():
            clouds.alias(name, target)
        key = new_key(clouds.node, "/webui", person_header="X-OpenWebUI-User-Email")
        command = [VENV / "bin/python", "-m", "uvicorn", "open_webui.main:app", "--host", "127.0.0.1", "--port", "3000"]
        server = subprocess.Popen(command, env=settings_of(f"{clouds.node.url}/v1", key, str(tmp_path)), cwd=tmp_path)

        def is_up():
            assert server.poll() is None
            try:
                return web.get("/health").is_success
            except httpx.TransportError:
                return False

        try:
            until(is_up, "Open WebUI", 400)
            use_every_feature(web)
        finally:
            server.kill()
            server.wait()

        def used():
            return {
                row.get("requested_model") for row in usage_rows(clouds.node, "/webui") if "ann" in row["user_path"]
            }

        until(lambda: used() >= set(MODELS), "a row of the person for each model")
        assert not [call.head for call in clouds.calls if "openwebui" in call.head.lower() or "ann@" in call.head]

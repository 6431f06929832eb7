"""Models whose API differs from that of their older relatives, through OpenAI's SDK."""

import base64
from collections.abc import Iterator

import openai
import pytest
from support.billed_cluster import admin
from support.media_clouds import PNG, SAID, SAMPLES, MediaClouds, form_of, media_clouds

WAV = ("a.wav", b"RIFF\0\0\0\0WAVEfmt ", "audio/wav")
PICTURE = ("a.png", PNG, "image/png")
NOVA = "bedrock/amazon.nova-2-multimodal-embeddings-v1:0"


@pytest.fixture(scope="module")
def started() -> Iterator[MediaClouds]:
    with media_clouds() as clouds:
        yield clouds


@pytest.fixture
def clouds(started: MediaClouds) -> MediaClouds:
    started.begin()
    return started


@pytest.mark.parametrize("model", ("gemini/gemini-3.5-transcribe", "vertex/gemini-transcribe-1"))
def test_a_transcription_model_returns_its_transcript(clouds: MediaClouds, model: str) -> None:
    client = clouds.client()
    assert client.audio.transcriptions.create(model=model, file=WAV, language="en").text == SAID
    assert clouds.calls[-1].json()["generationConfig"] == {"audioTranscriptionConfig": {"languageCodes": ["en"]}}

    sound = {"data": base64.b64encode(WAV[1]).decode(), "format": "wav"}
    messages = [{"role": "user", "content": [{"type": "input_audio", "input_audio": sound}]}]
    assert client.chat.completions.create(model=model, messages=messages).choices[0].message.content == SAID

    with pytest.raises(openai.BadRequestError, match="only transcribes"):
        client.audio.translations.create(model=model, file=WAV)


def test_a_transcript_that_has_only_unknown_parts_is_an_error(clouds: MediaClouds) -> None:
    with pytest.raises(openai.InternalServerError, match="executableCode"):
        clouds.client().audio.transcriptions.create(model="gemini/gemini-9-coder", file=WAV)


@pytest.mark.parametrize(
    ("model", "part"),
    (
        ("gemini-3.8-flash-tts", {"text": "Hi", "speechMetadata": {"style": "Whisper"}}),
        ("gemini-4-flash-tts", {"text": "Hi", "speechMetadata": {"style": "Whisper"}}),
        ("gemini-3.1-flash-tts-preview", {"text": "Whisper:\nHi"}),
    ),
)
def test_instructions_are_not_spoken(clouds: MediaClouds, model: str, part: dict[str, object]) -> None:
    speech = clouds.client().audio.speech.create(
        model=f"gemini/{model}", voice="alloy", input="Hi", instructions="Whisper", response_format="pcm"
    )
    assert speech.content == SAMPLES and clouds.calls[-1].json()["contents"][0]["parts"] == [part]


def test_nova_embeds_texts(clouds: MediaClouds) -> None:
    embeddings = clouds.client().embeddings
    assert [len(one.embedding) for one in embeddings.create(model=NOVA, input=["a", "b"]).data] == [3072, 3072]
    query = embeddings.create(model=NOVA, input="a", dimensions=256, extra_body={"input_type": "search_query"})
    assert len(query.data[0].embedding) == 256
    assert clouds.calls[-1].json()["singleEmbeddingParams"]["embeddingPurpose"] == "GENERIC_RETRIEVAL"


@pytest.mark.parametrize(
    ("model", "size", "sent"),
    (
        ("MAI-Image-2.5", "auto", (1024, 1024)),
        ("MAI-Image-2.5", "1344x768", (1344, 768)),
        ("MAI-Image-2.5", "1024x1536", (832, 1248)),
        ("MAI-Image-2.5", "512x512", (768, 768)),
        ("MAI-Image-2.5", "4000x100", (1360, 768)),
        ("MAI-Image-2.6", "1024x1536", (1024, 1536)),
    ),
)
def test_mai_gets_the_nearest_size_that_it_has(
    clouds: MediaClouds, model: str, size: str, sent: tuple[int, int]
) -> None:
    made = clouds.client().images.generate(model=f"azure/{model}", prompt="a fox", size=size, quality="high")
    assert base64.b64decode(made.data[0].b64_json) == PNG
    assert (clouds.calls[-1].json()["width"], clouds.calls[-1].json()["height"]) == sent


def test_mai_edits_an_image_and_is_charged_by_its_tokens(clouds: MediaClouds) -> None:
    made = clouds.client().images.edit(model="azure/MAI-Image-2.6", prompt='a "red"\nfox', image=[PICTURE])
    assert form_of(clouds.calls[-1]) == {"model": b"MAI-Image-2.6", "prompt": b'a "red"\nfox', "image": PNG}
    assert (made.usage.input_tokens, made.usage.output_tokens) == (510, 1000)
    clouds.check_bill((10 * 5 + 500 * 8 + 1000 * 38) / 1e6)


def test_flux_generates_and_edits_at_the_path_of_its_model(clouds: MediaClouds) -> None:
    images = clouds.client().images
    made = images.generate(model="azure/flux.2-pro", prompt="a fox", size="1024x1536", extra_body={"seed": 7})
    assert base64.b64decode(made.data[0].b64_json) == PNG and clouds.calls[-1].path.endswith("/flux-2-pro")
    assert {"width": 1024, "height": 1536, "seed": 7}.items() <= clouds.calls[-1].json().items()
    clouds.check_bill(0.04)

    admin(clouds.node, "PUT", "models/azure/painter?wait=all", {"base_model": "FLUX.2-flex"})
    images.edit(model="azure/painter", prompt="a fox", image=[PICTURE, PICTURE])
    sent = clouds.calls[-1].json()
    assert clouds.calls[-1].path.endswith("/flux-2-flex") and sent["model"] == "painter"
    assert base64.b64decode(sent["input_image"]) == base64.b64decode(sent["input_image_2"]) == PNG


@pytest.mark.parametrize("model", ("gpt-image-1", "FLUX-1.1-pro", "FLUX.1-Kontext-pro"))
def test_the_other_models_of_azure_stay_in_the_api_of_openai(clouds: MediaClouds, model: str) -> None:
    clouds.client().images.generate(model=f"azure/{model}", prompt="a fox")
    assert clouds.calls[-1].path == f"/azure/openai/deployments/{model}/images/generations"

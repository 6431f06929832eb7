"""Strict mocks of the APIs for images, speech, reranking, OCR, videos and batches, and a node in front of them.

Requests and responses of Google are validated with the types of google-genai, those of the ranking API with Google's
discovery document, and those of Polly and Converse with botocore's models. No SDK here describes the bodies of
InvokeModel, the sizes and voices of Amazon's models or Azure's versions, so no schema checks those.
"""

import base64
import email.parser
import functools
import hashlib
import io
import json
import re
import secrets
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any
from urllib.parse import unquote

import botocore.session
import botocore.validate
import openai
import pydantic
from google.genai import types as google
from googleapiclient.discovery_cache import get_static_doc  # type: ignore[import-untyped]

from support import converse, strict
from support.billed_cluster import ProviderlessNode, admin, new_key, usage_rows
from support.node import until
from support.strict.google import PROJECT, PUBLIC, Json, JsonServer, RejectedError, only, require
from support.upstream import Call, Connection

PNG = base64.b64decode(
    "iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg=="
)
SAMPLES, MP3 = bytes(range(256)) * 8, b"ID3 a sound"
VIDEO = b"\0\0\0\x18ftypmp42" + base64.b64decode("AAA/4111111111111111/AAA")  # Its base64 has the number of a card.
SAID = "Hello there."
TOKENS = {"promptTokenCount": 10, "candidatesTokenCount": 1000, "totalTokenCount": 1010}
POLLY_VOICES = {
    "standard": "Amy Brian Emma Ivy Joanna Joey Kendra Kimberly Matthew Salli",
    "neural": "Amy Brian Danielle Emma Gregory Ivy Joanna Joey Kendra Kimberly Matthew Ruth Salli Stephen",
    "generative": "Amy Danielle Joanna Matthew Ruth Salli Stephen",
    "long-form": "Danielle Gregory Patrick Ruth",
}
USAGE = {"prompt_tokens": 1000, "completion_tokens": 100, "total_tokens": 1100}


def encoded(data: bytes) -> str:
    return base64.b64encode(data).decode()


def checked(kind: type[pydantic.BaseModel], value: Json) -> Json:
    try:
        kind.model_validate_json(json.dumps(value))
    except pydantic.ValidationError as error:
        raise RejectedError(400, str(error)) from error
    return value


@functools.cache
def input_of(service: str, operation: str) -> Any:
    return botocore.session.get_session().get_service_model(service).operation_model(operation).input_shape


def check_for_amazon(service: str, operation: str, body: Json) -> None:
    shape = input_of(service, operation)
    report = botocore.validate.ParamValidator().validate(body, shape)
    require(not report.has_errors(), report.generate_report())
    for name, value in body.items():
        require(value in (getattr(shape.members[name], "enum", None) or [value]), f"{name} is invalid")


@functools.cache
def discovery_engine() -> Any:
    return json.loads(get_static_doc("discoveryengine", "v1"))


def check_discovered(schema: Json, value: Any) -> None:
    schema = discovery_engine()["schemas"][schema["$ref"]] if "$ref" in schema else schema
    kinds: Json = {"object": dict, "array": list, "string": str, "integer": int, "number": float, "boolean": bool}
    require(isinstance(value, kinds[schema["type"]]), f"{value!r} is no {schema['type']}")
    for element in value if isinstance(value, list) else ():
        check_discovered(schema["items"], element)
    for name, member in value.items() if isinstance(value, dict) else ():
        require(name in schema["properties"], f"Unknown name {name}")
        check_discovered(schema["properties"][name], member)


def rank_at_google(call: Call) -> Json:
    method = discovery_engine()["resources"]["projects"]["resources"]["locations"]["resources"]["rankingConfigs"]
    method = method["methods"]["rank"]
    require(re.fullmatch("/vertex/" + re.sub(r"{\w+}", "[^/]+", method["flatPath"]), call.path), "Not found", 404)
    check_discovered(method["request"], body := call.json())
    ranked = scores_of(body["query"], [one["content"] for one in body["records"]], body["topN"])
    response = {"records": [body["records"][index] | ({"score": score} if score else {}) for index, score in ranked]}
    check_discovered(method["response"], response)
    return response


def form_of(call: Call) -> dict[str, bytes]:
    header = f"content-type: {call.headers['content-type']}\r\n\r\n".encode()
    parts: Any = email.parser.BytesParser().parsebytes(header + call.body).get_payload()
    return {part.get_param("name", header="content-disposition"): part.get_payload(decode=True) for part in parts}


def scores_of(query: str, texts: list[str], count: int) -> list[tuple[int, float]]:
    require(0 < count <= len(texts) and all(isinstance(text, str) for text in texts), "Malformed input request")
    scores = [(index, 0.9 if query in text else 0.0) for index, text in enumerate(texts)]
    return sorted(scores, key=lambda one: -one[1])[:count]


def completion_of(call: Call, model: str) -> Json | list[Json]:
    head = {"id": "c", "created": 1, "model": model, "usage": USAGE}
    message = {"role": "assistant", "content": SAID}
    if call.json().get("stream"):
        choice = {"index": 0, "delta": message, "finish_reason": "stop"}
        return [head | {"object": "chat.completion.chunk", "choices": [choice]}]
    choice = {"index": 0, "message": message, "finish_reason": "stop"}
    return checked(openai.types.chat.ChatCompletion, head | {"object": "chat.completion", "choices": [choice]})


def pages_of(body: Json) -> Json:
    require(body["model"].startswith("mistral-ocr") and "@" not in body["model"], "Invalid model")
    pages = [{"index": i, "markdown": "text", "images": [], "dimensions": None} for i in range(3)]
    return {"pages": pages, "model": body["model"], "usage_info": {"pages_processed": 3, "doc_size_bytes": 9}}


def image_of_mai(call: Call, is_edit: bool) -> Json:
    if is_edit:
        only(form := form_of(call), "model prompt image")
        require(form["image"].startswith(b"\x89PNG"), "The image must be a PNG or JPEG file")
    else:
        only(body := call.json(), "model prompt width height")
        pixels_max = 1024 * 1024 if "2.5" in body["model"] else 1536 * 1536
        require(min(body["width"], body["height"]) >= 768 and body["width"] * body["height"] <= pixels_max, "Bad size")
    usage = {"num_output_tokens": 1000, "num_input_text_tokens": 10, "num_input_image_tokens": 500 * is_edit}
    return {"created": 1, "data": [{"b64_json": encoded(PNG)}], "usage": usage}


def embedding_of_nova(body: Json) -> Json:
    only(body, "schemaVersion taskType singleEmbeddingParams")
    only(options := body["singleEmbeddingParams"], "embeddingPurpose embeddingDimension text")
    only(options["text"], "truncationMode value")
    require(body["taskType"] == "SINGLE_EMBEDDING" and options["embeddingDimension"] in (256, 384, 1024, 3072), "Bad")
    return {"embeddings": [{"embeddingType": "TEXT", "embedding": [0.5] * options["embeddingDimension"]}]}


class Account:
    """What OpenAI, Azure, Mistral or Anthropic stores."""

    def __init__(self, *models: str) -> None:
        self.models = models
        self.objects: dict[str, Json] = {}
        self.files: dict[str, bytes] = {}

    def add(self, prefix: str, **members: Any) -> Json:
        made = {"id": prefix + secrets.token_hex(12), "created_at": 1, **members}
        self.objects[made["id"]] = made
        return made

    def add_file(self, content: bytes, purpose: str) -> Json:
        file = self.add("file-", object="file", bytes=len(content), filename="f", purpose=purpose, status="processed")
        self.files[file["id"]] = content
        return file | {"sample_type": "ocr_input", "source": "upload"}

    def run_batch(self, body: Json) -> Json:
        require(body["input_file_id"] in self.files, "No such file", 404)
        text = self.files[body["input_file_id"]].decode("utf-8-sig")
        models = {json.loads(line)["body"]["model"] for line in text.splitlines() if line.strip()}
        require(models <= set(self.models), f"The models {models} do not exist")
        usage = {"input_tokens": 1000, "output_tokens": 100, "total_tokens": 1100}
        usage |= {"input_tokens_details": {"cached_tokens": 0}, "output_tokens_details": {"reasoning_tokens": 0}}  # type: ignore[dict-item]
        batch = self.add("batch_", object="batch", status="validating", **body)
        self.objects[batch["id"]] = batch | {"status": "completed", "model": min(models), "usage": usage}
        return checked(openai.types.Batch, batch)

    def add_video(self, call: Call, path: str) -> Json:
        is_form = call.body.startswith(b"--")
        body = {name: value.decode() for name, value in form_of(call).items()} if is_form else call.json()
        video = {"model": "sora-2", "seconds": "4", "size": "720x1280"}
        if path == "/videos":
            video = {name: body.get(name, default) for name, default in video.items()}
        else:
            source = body.get("video[id]") or body.get("video", {}).get("id") or path.split("/")[2]
            require(source in self.objects, "No such video", 404)
            video = {name: self.objects[source][name] for name in video}
            video["seconds"] = str(int(video["seconds"]) + int(body.get("seconds", 0)))
        require(video["model"] in self.models, f"The model {video['model']} does not exist")
        return self.add("video_", object="video", status="completed", prompt=body["prompt"], **video)

    def respond(self, call: Call, path: str) -> Json | bytes:
        if call.method == "GET":
            name = path.split("/")[2]
            require(name in self.objects, "No such object", 404)
            return self.files.get(name, VIDEO) if path.endswith("/content") else self.objects[name]
        if path == "/files":
            form = form_of(call)
            return self.add_file(form["file"], form["purpose"].decode())
        if path == "/batches":
            return self.run_batch(call.json())
        if path.startswith("/videos"):
            return self.add_video(call, path)
        if path == "/messages/batches":
            models = {one["params"]["model"] for one in call.json()["requests"]}
            require(models <= set(self.models), f"The models {models} do not exist")
            return self.add("msgbatch_", type="message_batch", processing_status="in_progress")

        model = form_of(call)["model"].decode() if call.body.startswith(b"--") else call.json()["model"]
        require(model in self.models, f"The model {model} does not exist")
        return self.add(path.split("/")[1] + "_", model=model, status="completed")


class MediaClouds(JsonServer):  # type: ignore[misc]
    def __init__(self, settings: str) -> None:
        super().__init__()
        self.accounts = {
            "openai": Account("gpt-4o-mini", "gpt-4o", "sora-2", "sora-2-pro"),
            "azure": Account("prod", "sora-2"),
            "mistral": Account(),
            "anthropic": Account("claude-sonnet-4-5", "claude-haiku-4-5"),
        }
        self.streamed: list[tuple[str, int]] = []  # The digest and the number of lines of each whole streamed file.
        self.user_path = self.key = ""
        signing = f"{converse.KEY_ID}:{converse.SECRET}:{converse.TOKEN}"
        bases = {"openai": "/v1", "mistral": "/v1", "ollama": "/v1", "vertex": f"/v1/{PROJECT}"}
        self.node = ProviderlessNode(
            settings
            + "".join(
                f'[providers.{kind}]\nbase_url = "{self.url}/{kind}{bases.get(kind, "")}"\n'
                f'region = "{converse.REGION}"\napi_key = "{signing if kind == "bedrock" else "a-key"}"\n'
                f"[providers.{kind}.resilience]\nmax_retries = 0\n"
                for kind in (*self.accounts, "gemini", "vertex", "bedrock", "ollama")
            )
        )

    def read_body(self, connection: Connection, call: Call) -> bytes:
        return self.read_chunks(connection) if "chunked" in call.head else super().read_body(connection, call)

    def read_chunks(self, connection: Connection) -> bytes:
        """Keeps only a digest of the file's lines, and returns a form with the first one."""
        digest, count, kept = hashlib.sha256(), 0, b""
        stream = io.BufferedReader(connection.sock.makefile("rb", buffering=0))
        early = io.BytesIO(connection.buffer)

        def read_line() -> bytes:
            line = early.readline()
            return line if line.endswith(b"\n") else line + stream.readline()

        while size := int(read_line() or "-1", 16):
            if size < 0:
                raise ConnectionResetError
            chunk = early.read(size + 2)
            for line in (chunk + stream.read(size + 2 - len(chunk)))[:-2].splitlines(keepends=True):
                count += line.startswith(b"{")
                digest.update(line if line.startswith(b"{") else b"")
                kept += line if count <= 1 or not line.startswith(b"{") else b""
        read_line()
        connection.buffer = b""
        self.streamed.append((digest.hexdigest(), count))
        return kept

    def respond(self, call: Call) -> Json | list[Json] | bytes:
        _, vendor, path = unquote(call.path).split("/", 2)
        if path == "v1/models" or path == "v1beta/models":
            return {"data": [], "models": []}
        if vendor in ("gemini", "vertex", "bedrock") and call.method == "POST":
            require(call.headers["content-type"].startswith("application/json"), "The body must be JSON")
        if vendor in ("gemini", "vertex"):
            return self.google(call, f"/{path}".removeprefix("/v1beta").removeprefix(f"/v1/{PROJECT}"), vendor)
        if vendor == "bedrock":
            return self.amazon(call, f"/{path}")
        if vendor == "azure" and not path.startswith("openai/v1/"):
            return self.azure(call, f"/{path}")
        return self.plain(call, "/" + path.removeprefix("openai/").removeprefix("v1/"), vendor)

    def plain(self, call: Call, path: str, vendor: str) -> Json | list[Json] | bytes:
        if path == "/embeddings":
            texts = call.json()["input"]
            require(all(isinstance(text, str) for text in texts), "invalid input type")
            data = [{"object": "embedding", "index": i, "embedding": [1.0, 0.5]} for i in range(len(texts))]
            return {"object": "list", "data": data, "model": "m", "usage": {"prompt_tokens": 1, "total_tokens": 1}}
        if path == "/ocr":
            return pages_of(call.json())
        if path == "/chat/completions":
            return completion_of(call, call.json()["model"])
        if path == "/messages":
            problem = strict.problem_of(strict.Request("messages", "anthropic", call.json()["model"], call.json()))
            require(not problem, str(problem))
            message = {"id": "m", "type": "message", "role": "assistant", "content": [{"type": "text", "text": SAID}]}
            return message | {"stop_reason": "end_turn", "usage": {"input_tokens": 1, "output_tokens": 1}}
        return self.accounts[vendor].respond(call, path)

    def azure(self, call: Call, path: str) -> Json | list[Json] | bytes:
        if path == "/providers/mistral/azure/ocr":
            return pages_of(call.json())
        if path == "/providers/cohere/v2/rerank":
            only(call.json(), "model query documents top_n max_tokens_per_doc priority")
            ranked = scores_of(call.json()["query"], call.json()["documents"], len(call.json()["documents"]))
            ranked = ranked[: call.json().get("top_n")]
            return {"results": [{"index": index, "relevance_score": score} for index, score in ranked]}

        if path in ("/mai/v1/images/generations", "/mai/v1/images/edits"):
            return image_of_mai(call, is_edit=path.endswith("/edits"))
        if re.fullmatch("/providers/blackforestlabs/v1/flux-2-(pro|flex)", path):
            require(call.query["api-version"] == "preview", "Resource not found", 404)
            only(call.json(), "model prompt width height output_format seed input_image input_image_2")
            return {"data": [{"b64_json": encoded(PNG)}]}

        match = re.fullmatch(r"/openai/deployments/([^/]+)/(.+)", path)
        assert match, path
        model, operation = match.groups()
        require(not model.lower().startswith(("mai-image", "flux.2")), "Resource not found", 404)
        is_new = call.query["api-version"] >= "2025-03-01"
        if operation == "chat/completions":
            is_served = is_new or model not in ("o3-mini", "thinker")
            require(is_served, "Model o3-mini is enabled only for api versions 2024-12-01-preview and later")
            return completion_of(call, model)
        require(is_new or model in ("dall-e-3", "whisper"), "Resource not found", 404)
        if operation.startswith("images/"):
            return {"created": 1, "data": [{"b64_json": encoded(PNG)}]}
        return MP3 if operation == "audio/speech" else {"text": SAID}

    def amazon(self, call: Call, path: str) -> Json | bytes:
        fault = converse.signature_fault(call.head, call.body, "polly" if path == "/v1/speech" else "bedrock")
        require(not fault, fault, 403)
        require(call.headers["accept"] in ("application/json", "*/*"), "The provided Accept Type is invalid.")
        body = call.json()
        if path == "/v1/speech":
            check_for_amazon("polly", "SynthesizeSpeech", body)
            require(body["VoiceId"] in POLLY_VOICES[body["Engine"]].split(), "The engine lacks this voice")
            return SAMPLES if body["OutputFormat"] == "pcm" else MP3
        if path.endswith("/converse"):
            check_for_amazon("bedrock-runtime", "Converse", body | {"modelId": "m"})
            require(
                all(block.get("text", ".").strip() for one in body["messages"] for block in one["content"]), "Blank"
            )
            output = {"message": {"role": "assistant", "content": [{"text": SAID}]}}
            return {"output": output, "stopReason": "end_turn", "usage": {"inputTokens": 1000, "outputTokens": 100}}
        if "nova-2-multimodal-embeddings" in path:
            return embedding_of_nova(body)
        if "rerank" in path:
            only(body, "query documents top_n" + (" api_version max_tokens_per_doc" if "cohere" in path else ""))
            require("cohere" not in path or body.get("api_version") == 2, "required key [api_version] not found")
            ranked = scores_of(body["query"], body["documents"], body["top_n"])
            return {"results": [{"index": index, "relevance_score": score} for index, score in ranked]}

        require("stability" in path, "The provided model identifier is invalid.")
        only(body, "prompt aspect_ratio output_format")
        return {"seeds": [1], "finish_reasons": [None], "images": [encoded(PNG)]}

    def google(self, call: Call, path: str, vendor: str) -> Json | list[Json] | bytes:
        if path.endswith("default_ranking_config:rank"):
            return rank_at_google(call)
        if path == "/endpoints/openapi/chat/completions":
            require("/" in call.json()["model"], "Malformed publisher model; expected '<publisher>/<model>'")
            return completion_of(call, call.json()["model"])
        if match := re.fullmatch(r"/publishers/(?:mistralai|ai21)/models/([^/@]+)(?:@\d+)?:(\w+)", path):
            require(call.json()["model"] == match[1] and "stream_options" not in call.json(), "Invalid model")
            require(match[2] == ("streamRawPredict" if call.json().get("stream") else "rawPredict"), "Wrong method")
            return pages_of(call.json()) if "ocr" in path else completion_of(call, match[1])
        if path.startswith("/files/"):
            return VIDEO

        prefix = "/publishers/google" if vendor == "vertex" else ""
        require(re.match(f"{prefix}/models/(gemini|imagen|veo)", path), "Publisher Model was not found", 404)
        if "/veo" in path:
            return self.veo(call, path, vendor)
        if path.endswith(":predict"):
            only(body := call.json(), "instances parameters")
            only(body["parameters"], "sampleCount aspectRatio outputOptions includeRaiReason")
            require(body["parameters"].get("aspectRatio", "1:1") in ("1:1", "3:4", "4:3", "9:16", "16:9"), "Bad ratio")
            image = {"bytesBase64Encoded": encoded(PNG), "mimeType": "image/png"}
            return {"predictions": [image] * body["parameters"].get("sampleCount", 4)}
        return checked(google.GenerateContentResponse, self.generate(call.json(), path))

    @staticmethod
    def generate(body: Json, path: str) -> Json:
        only(body, "contents generationConfig systemInstruction")
        config = checked(google.GenerateContentConfig, body.get("generationConfig", {}))
        parts = [part for content in body["contents"] for part in checked(google.Content, content)["parts"]]
        require(body["contents"][-1]["role"] == "user" and all(part.get("text", ".") for part in parts), "Empty turn")
        types = [part["inlineData"]["mimeType"] for part in parts if "inlineData" in part]
        require(all(kind.startswith(("image/", "audio/")) for kind in types), "Unsupported MIME type")
        if parts[-1].get("text") == "forbidden":
            return {"candidates": [{"finishReason": "IMAGE_SAFETY"}], "usageMetadata": {"promptTokenCount": 10}}

        part: Json = {"text": SAID}
        if "-image" in path:
            part = {"inlineData": {"mimeType": "image/png", "data": encoded(PNG)}}
        elif "tts" in path:
            voice = config["speechConfig"]["voiceConfig"]["prebuiltVoiceConfig"]["voiceName"]
            require(config["responseModalities"] == ["AUDIO"] and voice in ("Kore", "Puck"), "Unknown voice")
            part = {"inlineData": {"mimeType": "audio/L16;codec=pcm;rate=24000", "data": encoded(SAMPLES)}}
        elif "coder" in path:
            part = {"executableCode": {"language": "PYTHON", "code": "pass"}}
        segments = [{"audioTranscription": {"text": word, "speakerLabel": "spk_1"}} for word in SAID.split()]
        content = {"role": "model", "parts": segments if "transcribe" in path else [part]}
        candidate = {"content": content, "finishReason": "STOP"}
        return {"candidates": [candidate], "usageMetadata": TOKENS}

    @staticmethod
    def veo(call: Call, path: str, vendor: str) -> Json:
        if path.endswith(":predictLongRunning"):
            model = (PROJECT if vendor == "vertex" else "") + path.partition(":")[0]
            return {"name": f"{model.lstrip('/')}/operations/{secrets.token_hex(6)}"}
        if vendor == "vertex":
            require(path.endswith(":fetchPredictOperation"), "Not found", 404)
            videos = [{"bytesBase64Encoded": encoded(VIDEO), "mimeType": "video/mp4"}]
            return {"name": call.json()["operationName"], "done": True, "response": {"videos": videos}}
        require(call.method == "GET", "Not found", 404)
        video = {"uri": f"{PUBLIC}/v1beta/files/v{path[-11:]}:download?alt=media"}
        response = {"generateVideoResponse": {"generatedSamples": [{"video": video}]}}
        return {"name": path[1:], "done": True, "response": response}

    def begin(self) -> None:
        """Makes a key that has no history."""
        self.calls.clear()
        self.user_path = f"/{secrets.token_hex(4)}"
        self.key = new_key(self.node, self.user_path)

    def alias(self, name: str, *targets: str) -> None:
        ordered = [{"model": target, "order": order} for order, target in enumerate(targets)]
        admin(self.node, "PUT", f"aliases/{name}?wait=all", {"targets": ordered})

    def client(self, **rules: Any) -> openai.OpenAI:
        key = new_key(self.node, self.user_path, **rules) if rules else self.key
        return openai.OpenAI(base_url=f"{self.node.url}/v1", api_key=key, max_retries=0)

    def bills(self, count: int) -> list[tuple[str, float | None, bool]]:
        """Returns the model, the cost and `partly_priced` of the served requests, in order. None: it is unpriced."""

        def rows() -> list[Json]:
            return [row for row in usage_rows(self.node, self.user_path) if int(row["status"]) == 200]

        until(lambda: len(rows()) >= count, "the usage rows")
        return [
            (
                row.get("model", ""),
                int(row.get("cost_nano_usd", 0)) / 1e9 if row.get("cost_source") else None,
                row.get("partly_priced", False),
            )
            for row in reversed(rows())
        ]

    def check_bill(self, usd: float) -> None:
        def rows() -> list[Json]:
            return [row for row in usage_rows(self.node, self.user_path) if int(row.get("cost_nano_usd", 0))]

        until(rows, "a priced row")
        assert [(int(row["cost_nano_usd"]), row.get("partly_priced", False)) for row in rows()] == [
            (round(usd * 1e9), False)
        ]


@contextmanager
def media_clouds(settings: str = "") -> Iterator[MediaClouds]:
    clouds = MediaClouds(settings)
    try:
        clouds.node.start()
        yield clouds
    finally:
        clouds.node.stop()
        clouds.stop()

"""The Gemini API and Vertex AI with what they store: files, caches, batches and interactions.

Each API key is a project of its own. A request that google-genai 3.12 would not send directly gets 400.
"""

import json
import re
import secrets
from collections import defaultdict
from typing import Any

from support.upstream import Call, Connection, Mock

Json = dict[str, Any]
MODEL, EMBEDDER = "gemini-test", "gemini-embedding-test"
PUBLIC, PROJECT = "https://generativelanguage.googleapis.com", "projects/ours/locations/global"
NOW = "2099-01-01T00:00:00Z"
GENERATED = {
    "candidates": [{"content": {"role": "model", "parts": [{"text": "ok"}]}, "finishReason": "STOP"}],
    "usageMetadata": {"promptTokenCount": 10, "candidatesTokenCount": 5, "totalTokenCount": 15},
}
USAGE = {"total_input_tokens": 100, "total_output_tokens": 20, "total_thought_tokens": 30, "total_tokens": 150}


class RejectedError(Exception):
    """Its arguments are the status and the message."""


def require(condition: object, message: str, status: int = 400) -> None:
    if not condition:
        raise RejectedError(status, message)


def only(value: Json, names: str) -> None:
    require(set(value) <= set(names.split()), f"Unknown name among {list(value)}")


class JsonServer(Mock):
    def respond(self, call: Call) -> Json | list[Json] | bytes:
        """A list is a stream of events."""
        raise NotImplementedError

    def handle(self, connection: Connection, call: Call) -> None:
        call.reply_headers = {}  # `respond` may add some.
        try:
            status, reply = 200, self.respond(call)
        except RejectedError as error:
            status, message = error.args
            reply = {"error": {"code": status, "message": message}, "message": message}
        if isinstance(reply, list):
            connection.sse(*map(json.dumps, reply))
            connection.send("0\r\n\r\n")
        else:
            headers = "".join(f"{name}: {value}\r\n" for name, value in call.reply_headers.items())
            connection.answer(reply if isinstance(reply, bytes) else json.dumps(reply), status, headers)


class Project:
    def __init__(self) -> None:
        self.objects: dict[str, Json] = {}
        self.contents: dict[str, bytes] = {}
        self.uploads: dict[str, tuple[str, int, bytearray]] = {}

    def find(self, name: str) -> Json:
        require(name in self.objects, f"You do not have permission to access {name} or it may not exist.", 403)
        return self.objects[name]

    def add_file(self, name: str, content: bytes) -> Json:
        self.contents[name] = content
        self.objects[name] = {
            "name": name,
            "uri": f"{PUBLIC}/v1beta/{name}",
            "mimeType": "text/plain",
            "createTime": NOW,
        }
        return self.objects[name]

    def upload(self, call: Call) -> Json | bytes:
        call.reply_headers["X-Goog-Upload-Status"] = "active"
        if call.headers["x-goog-upload-command"] == "start":
            name = call.json()["file"].get("name", f"files/{secrets.token_hex(6)}")
            session = f"session-{secrets.token_hex(8)}"
            self.uploads[session] = name, int(call.headers["x-goog-upload-header-content-length"]), bytearray()
            url = f"{PUBLIC}{call.path}?upload_id={session}&upload_protocol=resumable"
            call.reply_headers |= {"X-Goog-Upload-URL": url, "X-Goog-Upload-Control-URL": url}
            call.reply_headers["X-GUploader-UploadID"] = session
            return b""

        require(call.query.get("upload_id") in self.uploads, "No such upload", 404)
        name, size, content = self.uploads[call.query["upload_id"]]
        require(int(call.headers["x-goog-upload-offset"]) == len(content), "Wrong offset")
        content += call.body
        if "finalize" not in call.headers["x-goog-upload-command"]:
            return b""
        call.reply_headers["X-Goog-Upload-Status"] = "final"
        require(len(content) == size, "Wrong size")
        return {"file": self.add_file(name, bytes(content))}

    def interact(self, body: Json) -> Json | list[Json]:
        """The model repeats its input."""
        only(body, "model agent input stream store background previous_interaction_id system_instruction environment")
        require(body.get("model") == MODEL or "agent" in body, "Unknown model", 404)
        if "previous_interaction_id" in body:
            require(f"interactions/{body['previous_interaction_id']}" in self.objects, "Not found", 404)
        text = body["input"] if isinstance(body["input"], str) else "ok"
        begun = {"id": f"v1_{secrets.token_urlsafe(50)}", "status": "in_progress", "object": "interaction"}
        begun |= {name: body[name] for name in ("model", "agent", "previous_interaction_id") if name in body}
        if body.get("environment") == "remote":
            begun["environment_id"] = secrets.token_hex(16)
        step = {"type": "model_output", "content": [{"type": "text", "text": text}]}
        done = self.objects[f"interactions/{begun['id']}"] = begun | {
            "status": "completed",
            "steps": [step],
            "usage": USAGE,
        }
        if body.get("stream"):
            return events_of(done)[: -2 if text == "break off" else None]
        return begun if body.get("background") else done

    def create_cache(self, body: Json, parent: str) -> Json:
        only(body, "model contents systemInstruction ttl displayName")
        require(body["model"] == f"{parent}{'publishers/google/' if parent else ''}models/{MODEL}", "Unknown model")
        name = f"cachedContents/{secrets.token_hex(20)}"
        self.objects[name] = {"name": parent + name, "createTime": NOW, "usageMetadata": {"totalTokenCount": 4000}}
        return self.objects[name]

    def create_batch(self, source: Json, model: str) -> Json:
        name = f"batches/{secrets.token_hex(16)}"
        result = {"response": GENERATED if model == MODEL else {"embedding": {"values": [1]}, "tokenCount": "10"}}
        if "fileName" in source:
            lines = [json.dumps({"key": "k"} | result) for _ in self.contents[source["fileName"]].splitlines()]
            file = self.add_file(name.replace("batches/", "files/batch-"), "\n".join(lines).encode())
            output = {"responsesFile": file["name"]}
        else:
            requests = source["requests"]["requests"]
            require(all(one["request"].get("model") in (None, f"models/{model}") for one in requests), "Other model")
            output = {"inlinedResponses": {"inlinedResponses": [result] * len(requests)}}
        metadata = {"model": f"models/{model}", "createTime": NOW, "state": "BATCH_STATE_SUCCEEDED", "output": output}
        self.objects[name] = {"name": name, "metadata": metadata, "done": True, "response": output}
        return {"name": name, "metadata": {"state": "BATCH_STATE_PENDING"}}

    def page(self, collection: str, start: int) -> Json:
        """The last page is empty, and so has no list."""
        found = [one for name, one in self.objects.items() if name.startswith(collection)][start : start + 3]
        return {collection.replace("batches", "operations"): found, "nextPageToken": str(start + 3)} if found else {}

    def stored(self, call: Call, path: str) -> Json | list[Json] | bytes:
        name, _, action = path.replace("/cancel", ":cancel").partition(":")
        found = self.find(name)
        if call.method == "DELETE":
            del self.objects[name]
            return {}
        if action == "download":
            require(call.query == {"alt": "media"}, "Wrong query")
            return self.contents[name]
        return events_of(found) if call.query.get("stream") == "true" else found


def events_of(done: Json) -> list[Json]:
    text = done["steps"][0]["content"][0]["text"]
    deltas = [{"type": "text", "text": text[at : at + 4]} for at in range(0, len(text), 4)]
    return [
        {"event_type": "interaction.created", "interaction": {"id": done["id"], "status": "in_progress"}},
        {"event_type": "interaction.status_update", "interaction_id": done["id"], "status": "in_progress"},
        {"event_type": "step.start", "index": 0, "step": {"type": "model_output"}},
        *({"index": 0, "delta": delta, "event_type": "step.delta"} for delta in deltas),
        {"event_type": "step.stop", "index": 0},
        {"event_type": "interaction.completed", "interaction": {k: v for k, v in done.items() if k != "steps"}},
    ]


class Google(JsonServer):
    def __init__(self) -> None:
        self.projects: dict[str, Project] = defaultdict(Project)
        super().__init__()

    def respond(self, call: Call) -> Json | list[Json] | bytes:
        key = call.headers.get("x-goog-api-key") or call.headers["authorization"].removeprefix("Bearer ")
        require(key.startswith("project-"), "API key not valid.")
        project = self.projects[key]
        if call.path == "/upload/v1beta/files":
            return project.upload(call)

        parent = f"{PROJECT}/" if "authorization" in call.headers else ""
        version = ("v1beta1" if "/interactions" in call.path else "v1") if parent else "v1beta"
        require(call.path.startswith(f"/{version}/{parent}"), "No such path", 404)
        path = call.path.removeprefix(f"/{version}/{parent}").removeprefix("publishers/google/")
        for name in re.findall(r"(?:files|cachedContents)/[\w-]+", call.body.decode()):
            project.find(name)

        if call.method == "GET" and "/" not in path:
            return project.page(path, int(call.query.get("pageToken", 0)))
        if path == "interactions":
            return project.interact(call.json())
        if path == "cachedContents":
            return project.create_cache(call.json(), parent)
        if path in (f"models/{MODEL}:batchGenerateContent", f"models/{EMBEDDER}:asyncBatchEmbedContent"):
            return project.create_batch(call.json()["batch"]["inputConfig"], re.split("[/:]", path)[1])
        return GENERATED if path == f"models/{MODEL}:generateContent" else project.stored(call, path)

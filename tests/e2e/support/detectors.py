"""Mocks of Presidio, OpenAI's moderation, Llama Guard, Bedrock's ApplyGuardrail and a webhook, on one port.

Each finds the person NAME or objects to THREAT. It is also a provider whose model `echo` repeats the last message.
"""

import json
import re
from collections.abc import Callable
from typing import Any
from urllib.parse import unquote

import botocore.session
from botocore.validate import ParamValidator
from openai.types import ModerationCreateResponse
from openai.types.moderation import Categories

from support.converse import KEY_ID, REGION, SECRET, TOKEN, signature_fault
from support.upstream import Call, Connection, Mock

NAME, THREAT, API_KEY = "Zoë Müller", "burn it down", "sk-detector-0123456789"
ARN = "arn:aws:bedrock:eu-west-1:123456789012:guardrail/abc123"
Json = dict[str, Any]


class RejectedError(Exception):
    """Its arguments are a status and a message."""


def require(condition: object, status: int, message: str) -> None:
    if not condition:
        raise RejectedError(status, message)


def completion(text: str) -> Json:
    return {"choices": [{"index": 0, "finish_reason": "stop", "message": {"role": "assistant", "content": text}}]}


class Detectors(Mock):
    def __init__(self) -> None:
        service = botocore.session.get_session().get_service_model("bedrock-runtime")
        self.operation = service.operation_model("ApplyGuardrail")
        super().__init__()
        self.reset()

    def reset(self) -> None:
        self.calls.clear()
        self.texts: list[str] = []
        self.prompts: list[list[Json]] = []  # of the model `echo`
        self.running = self.most_running = 0
        self.before_response: Callable[[Connection, bytes], object] = lambda _connection, _body: None

    @property
    def checks(self) -> list[Call]:
        """The calls to a detector."""
        return [call for call in self.calls if call.json().get("model") != "echo"]

    def toml(self) -> str:
        return (
            f'[providers.oai]\ntype = "openai"\nbase_url = "{self.url}/v1"\napi_key = "{API_KEY}"\n'
            'models = ["echo", "llama-guard", "omni-moderation-latest"]\n'
            f'[providers.aws]\ntype = "bedrock"\nbase_url = "{self.url}"\nregion = "{REGION}"\n'
            f'api_key = "{KEY_ID}:{SECRET}:{TOKEN}"\nmodels = ["judge"]\n'
        )

    def handle(self, connection: Connection, call: Call) -> None:
        request = call.json()
        if request.get("model") == "echo":
            self.prompts.append(request["messages"])
            connection.answer(json.dumps(completion(request["messages"][-1]["content"])))
            return
        with self.lock:
            self.running += 1
            self.most_running = max(self.most_running, self.running)
        self.before_response(connection, call.body)
        with self.lock:
            self.running -= 1
        try:
            connection.answer(json.dumps(self.route(call.head, call.body, request)))
        except RejectedError as error:
            connection.answer(json.dumps({"error": error.args[1]}), error.args[0])

    def route(self, head: str, body: bytes, request: Json) -> object:
        path = head.split(" ")[1]
        require("content-type: application/json" in head.lower(), 415, "Unsupported Media Type")
        if path.startswith("/v1/"):
            require(f"Authorization: Bearer {API_KEY}\r\n" in head, 401, f"Incorrect API key provided: {head}")
        if path.startswith(("/guardrail/", "/model/")):
            require(not signature_fault(head, body), 403, "The signature does not match")
        if found := re.fullmatch(r"/guardrail/([^/]+)/version/(DRAFT|[1-9]\d*)/apply", path):
            return self.bedrock({**request, "guardrailIdentifier": unquote(found[1]), "guardrailVersion": found[2]})
        routes: dict[str, Callable[[Json], object]] = {
            "/analyze": self.presidio,
            "/v1/moderations": self.moderation,
            "/v1/chat/completions": self.llama_guard,
            "/model/judge/converse": self.judge,
            "/hook": self.webhook,
        }
        require(path in routes, 404, "Not Found")
        return routes[path](request)

    def presidio(self, request: Json) -> list[Json]:
        require(request.get("text"), 500, "No text provided")
        require(request.get("language") == "en", 500, "No matching recognizers were found to serve the request.")
        require(len(request["text"]) <= 1_000_000, 500, "[E088] Text exceeds the maximum length")
        self.texts.append(request["text"])
        patterns = {"PERSON": rf"{NAME}|Claude Code|EMAIL_\w+", "DATE_TIME": "today"}
        return [
            {"entity_type": entity, "start": found.start(), "end": found.end(), "score": 0.85}
            for entity, pattern in patterns.items()
            if entity in (request.get("entities") or patterns) and request.get("score_threshold", 0) <= 0.85
            for found in re.finditer(pattern, request["text"])
        ]

    def moderation(self, request: Json) -> Json:
        require(set(request) <= {"model", "input"} and request.get("input"), 400, "Invalid request")
        require(request["model"] == "omni-moderation-latest", 400, "Invalid value for 'model'")
        self.texts += request["input"]
        names = [field.alias or name for name, field in Categories.model_fields.items()]
        results = [
            {
                "flagged": THREAT in text,
                "categories": {name: name == "violence" and THREAT in text for name in names},
                "category_scores": dict.fromkeys(names, 0.5),
                "category_applied_input_types": {name: ["text"] for name in names},
            }
            for text in request["input"]
        ]
        response = {"id": "modr-1", "model": request["model"], "results": results}
        ModerationCreateResponse.model_validate(response)
        return response

    def llama_guard(self, request: Json) -> Json:
        require(request["model"] == "llama-guard", 404, "The model does not exist")
        for index, message in enumerate(request["messages"]):
            require(message["role"] == ("user", "assistant")[index % 2], 400, "Conversation roles must alternate")
        text = request["messages"][-1]["content"]
        require(len(text) <= 3 * 2048, 400, "This model's maximum context length is 2048 tokens")
        self.texts.append(text)
        return completion("\n\nunsafe\nS1" if THREAT in text else "\n\nsafe")

    def judge(self, request: Json) -> Json:
        message = {"role": "assistant", "content": [{"text": "Yes" if THREAT in str(request) else "No"}]}
        return {
            "output": {"message": message},
            "stopReason": "end_turn",
            "usage": {"inputTokens": 1, "outputTokens": 1},
        }

    def bedrock(self, request: Json) -> Json:
        report = ParamValidator().validate(request, self.operation.input_shape)
        require(not report.has_errors() and request["source"] in ("INPUT", "OUTPUT"), 400, "ValidationException")
        require(request["guardrailIdentifier"] == ARN, 400, "The guardrail does not exist")
        text = "".join(block["text"]["text"] for block in request["content"])
        require(0 < len(text) <= 25_000, 400, "The input exceeds 25 text units")
        self.texts.append(text)
        assessment: Json = {}
        if NAME in text:
            entities = [{"match": NAME, "type": "NAME", "action": "ANONYMIZED"}] * text.count(NAME)
            assessment["sensitiveInformationPolicy"] = {"piiEntities": entities, "regexes": []}
        if THREAT in text:
            assessment["contentPolicy"] = {"filters": [{"type": "VIOLENCE", "confidence": "HIGH", "action": "BLOCKED"}]}
        response = {
            "action": "GUARDRAIL_INTERVENED" if assessment else "NONE",
            "outputs": [{"text": "Sorry." if THREAT in text else text.replace(NAME, "{NAME}")}] if assessment else [],
            "assessments": [assessment],
            "usage": dict.fromkeys(self.operation.output_shape.members["usage"].required_members, 1),
        }
        assert not ParamValidator().validate(response, self.operation.output_shape).has_errors()
        return response

    def webhook(self, request: Json) -> Json:
        self.texts += request["texts"]
        if any(THREAT in text for text in request["texts"]):
            return {"action": "block"}
        return {"action": "replace", "texts": [text.replace(NAME, "[NAME]") for text in request["texts"]]}

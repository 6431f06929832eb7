"""Amazon Bedrock's Converse on a loopback address, with a demo model, and Titan's embeddings.

botocore checks what it is sent: the signature, and the body against the service's own description."""

import base64
import binascii
import datetime
import json
import re
import struct
from collections.abc import Iterator
from typing import Any
from urllib.parse import unquote

import botocore.session
from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials
from botocore.validate import ParamValidator

from support.upstream import Call, Connection, Mock

KEY_ID, SECRET, TOKEN, REGION = "AKIDEXAMPLE", "wJalrXUtnFEMI/K7MDENG", "session/token==", "eu-west-1"


def frame(kind: str, payload: dict[str, Any], exception: bool = False) -> bytes:
    """One frame of Amazon's event streams."""
    names = {":message-type": "exception" if exception else "event", ":content-type": "application/json"}
    names[":exception-type" if exception else ":event-type"] = kind
    headers = b"".join(
        bytes([len(name)]) + name.encode() + b"\x07" + struct.pack(">H", len(value)) + value.encode()
        for name, value in names.items()
    )
    body = json.dumps(payload).encode()
    front = struct.pack(">II", 16 + len(headers) + len(body), len(headers))
    front += struct.pack(">I", binascii.crc32(front)) + headers + body
    return front + struct.pack(">I", binascii.crc32(front))


def signature_fault(head: str, body: bytes, service: str = "bedrock", secret: str = SECRET) -> str:
    """Why the signature is wrong; "" = it is right."""
    line, *lines = head.split("\r\n")
    method, target, _ = line.split(" ")
    headers = {name.lower(): value.strip() for name, _, value in (text.partition(":") for text in lines)}
    given = headers.get("authorization", "")
    names = re.search(r"SignedHeaders=([^,]+)", given)
    if not names:
        return "there is no signature"
    if headers.get("x-amz-security-token") != TOKEN:
        return "the session token is missing"
    at = datetime.datetime.strptime(headers["x-amz-date"], "%Y%m%dT%H%M%SZ").replace(tzinfo=datetime.UTC)
    if abs((datetime.datetime.now(datetime.UTC) - at).total_seconds()) > 300:
        return "the time is wrong"
    signer = SigV4Auth(Credentials(KEY_ID, secret, TOKEN), service, REGION)
    request = AWSRequest(method=method, url=f"http://{headers['host']}{target}", data=body)
    for name in names[1].split(";"):
        request.headers[name] = headers[name]
    request.context["timestamp"] = headers["x-amz-date"]
    text = signer.string_to_sign(request, signer.canonical_request(request))
    wanted = signer.signature(text, request)
    return "" if given.endswith(f"Signature={wanted}") else f"the signature is not {wanted} of {text!r}"


class Converse(Mock):
    """Its models do as those of the demo provider: they repeat, call a tool, or fail on purpose."""

    TITAN = "amazon.titan-embed-text-v2:0"
    MODELS = (
        *("demo", "demo-tool", "demo-429", "demo-fail-500", "demo-cut", "demo-exception", "arn:aws:bedrock:x/demo"),
        TITAN,
    )

    OPERATIONS = {"converse": "Converse", "converse-stream": "ConverseStream", "count-tokens": "CountTokens"}

    def __init__(self) -> None:
        model = botocore.session.get_session().get_service_model("bedrock-runtime")
        self.shapes = {name: model.operation_model(name).input_shape for name in self.OPERATIONS.values()}
        self.faults: list[str] = []
        super().__init__()

    def toml(self, name: str = "bedrock", key: str = f"{KEY_ID}:{SECRET}:{TOKEN}") -> str:
        return (
            f'[providers.{name}]\ntype = "bedrock"\nbase_url = "http://{self.host}:{self.port}"\nregion = "{REGION}"\n'
            f'api_key = "{key}"\nmodels = {json.dumps(self.MODELS)}\n[providers.{name}.resilience]\nmax_retries = 0\n'
        )

    def handle(self, connection: Connection, call: Call) -> None:
        path = re.match(r"POST /model/([^/]+)/(converse|converse-stream|count-tokens|invoke) ", call.head)
        fault = signature_fault(call.head, call.body)
        if fault or not path:
            self.faults.append(fault or f"there is no {call.head.splitlines()[0]}")
            kind = "InvalidSignatureException" if fault else "UnknownOperationException"
            connection.answer(json.dumps({"message": "no"}), 403, f"x-amzn-ErrorType: {kind}\r\n")
            return
        model = unquote(path[1])
        request = call.json()
        if path[2] == "invoke":
            self.embed(connection, request)
            return
        report = ParamValidator().validate({**request, "modelId": model}, self.shapes[self.OPERATIONS[path[2]]])
        if report.has_errors():
            self.faults.append(report.generate_report())
        if path[2] == "count-tokens":
            connection.answer('{"inputTokens":7}')
        else:
            self.answer_for(connection, model, request, path[2] == "converse-stream")

    @staticmethod
    def embed(connection: Connection, request: dict[str, Any]) -> None:
        """One text, whose embedding is its length. Titan takes no list."""
        text = request["inputText"]
        if text == "fail 400":
            connection.answer('{"message":"refused on purpose"}', 400, "x-amzn-ErrorType: ValidationException\r\n")
        else:
            connection.answer(json.dumps({"embedding": [float(len(text))], "inputTextTokenCount": 3}))

    def answer_for(self, connection: Connection, model: str, request: dict[str, Any], stream: bool) -> None:
        if model in ("demo-429", "demo-fail-500"):
            busy = model == "demo-429"
            kind = "ThrottlingException" if busy else "InternalServerException"
            text = json.dumps({"message": "busy on purpose" if busy else "failed on purpose"})
            connection.answer(text, 429 if busy else 500, f"x-amzn-ErrorType: {kind}:http://internal.amazon.com/\r\n")
            return
        last = request["messages"][-1]["content"]
        result = next((block["toolResult"] for block in last if "toolResult" in block), None)
        usage = {"inputTokens": 7, "outputTokens": 5, "totalTokens": 12}
        if result:
            block: dict[str, Any] = {"text": "The tool says: " + json.dumps(result["content"])}
        elif "toolConfig" in request and model == "demo-tool":
            name = request["toolConfig"]["tools"][0]["toolSpec"]["name"]
            block = {"toolUse": {"toolUseId": "tooluse_" + "x" * 22, "name": name, "input": {"city": "demo"}}}
        else:
            block = {"text": "".join(part.get("text", "") for part in last)}
        reason = "tool_use" if "toolUse" in block else "end_turn"
        if not stream:
            message = {"role": "assistant", "content": [block]}
            answer = {"output": {"message": message}, "stopReason": reason, "usage": usage, "metrics": {"latencyMs": 1}}
            connection.answer(json.dumps(answer), headers="x-amzn-RequestId: 0b7e\r\n")
            return
        connection.send(
            "HTTP/1.1 200 OK\r\ncontent-type: application/vnd.amazon.eventstream\r\ntransfer-encoding: chunked\r\n\r\n"
        )
        frames = b"".join(self.events(model, block, reason, usage))
        for at in range(0, len(frames), 50):  # no piece is a whole frame
            piece = frames[at : at + 50]
            connection.send(f"{len(piece):x}\r\n".encode() + piece + b"\r\n")
        connection.send("0\r\n\r\n")

    @staticmethod
    def events(model: str, block: dict[str, Any], reason: str, usage: dict[str, int]) -> Iterator[bytes]:
        yield frame("messageStart", {"role": "assistant"})
        if call := block.get("toolUse"):
            start = {"toolUse": {"toolUseId": call["toolUseId"], "name": call["name"]}}
            yield frame("contentBlockStart", {"contentBlockIndex": 0, "start": start})
            for piece in ('{"city":', '"demo"}'):
                yield frame("contentBlockDelta", {"contentBlockIndex": 0, "delta": {"toolUse": {"input": piece}}})
        else:
            for word in re.findall(r"\S+\s*", block["text"]):
                yield frame("contentBlockDelta", {"contentBlockIndex": 0, "delta": {"text": word}})
        if model == "demo-cut":
            return
        if model == "demo-exception":
            yield frame("modelStreamErrorException", {"message": "lost on purpose"}, exception=True)
            return
        yield frame("contentBlockStop", {"contentBlockIndex": 0})
        yield frame("messageStop", {"stopReason": reason})
        yield frame("metadata", {"usage": usage, "metrics": {"latencyMs": 1}})


def png() -> str:
    """The smallest picture, as base64."""
    return base64.b64encode(
        bytes.fromhex(
            "89504e470d0a1a0a0000000d49484452000000010000000108060000001f15c4890000000d4944415478da63fcffff3f030005fe02fe"
            "a7359d810000000049454e44ae426082"
        )
    ).decode()

"""A provider of OpenAI's, Anthropic's and Google's protocols that stores objects in one account and keeps its own bill.

Like the real ones, it rejects ids that it does not know, and it pages its lists.
"""

import email
import json
import re
import secrets
import threading
import time
from collections import defaultdict
from dataclasses import dataclass, field
from urllib.parse import parse_qs, urlsplit

from support.upstream import Mock

MODEL = "m"
PRICE = {
    "input_per_mtok": 2,
    "output_per_mtok": 8,
    "tiers": [{"service_tier": "batch", "input_per_mtok": 1, "output_per_mtok": 4}],
}
PROSE = (
    "the quick review of our quarterly numbers shows that most teams have met their goals, although shipping was "
    "delayed twice and several customers asked for better reports about their usage."
).split()
LAST_WORD = "zzz"  # of a stream that stalls
PREFIXES = {"files": "file-", "batches": "batch_", "vector_stores": "vs_", "conversations": "conv_"}
REFERENCES = {"file_id", "file_ids", "input_file_id", "vector_store_ids", "previous_response_id", "conversation"}


class NotFound(Exception):
    pass


@dataclass
class Plan:
    """What happens to the request with this x-request-id."""

    words: int = 12
    failures: int = 0
    stalls: str = ""  # "before" the response, or in the "stream"
    stalled: threading.Event = field(default_factory=threading.Event)
    resumed: threading.Event = field(default_factory=threading.Event)  # a download continues after its first line


def count_tokens(text):
    """Like a byte-pair encoding of English: common words are one token, long ones several."""
    return len(re.findall(r"\w{1,5}|[^\w\s]", text))


def strings_in(value, name=""):
    if isinstance(value, dict):
        for key, inner in value.items():
            yield from strings_in(inner, "item" if value.get("type") == "item_reference" and key == "id" else key)
    elif isinstance(value, list):
        for inner in value:
            yield from strings_in(inner, name)
    elif isinstance(value, str):
        yield name, value


def prompt_tokens(body):
    texts = [text for name, text in strings_in(body) if name in ("content", "text", "input", "prompt", "query")]
    return sum(count_tokens(text) + 4 for text in texts)


def chat_usage(tokens_in, tokens_out):
    return {"prompt_tokens": tokens_in, "completion_tokens": tokens_out, "total_tokens": tokens_in + tokens_out}


def plain_usage(tokens_in, tokens_out):
    return {"input_tokens": tokens_in, "output_tokens": tokens_out}


def chat(words, tokens, body):
    head = {"id": f"chatcmpl-{secrets.token_hex(12)}", "model": MODEL, "created": int(time.time())}
    message = {"role": "assistant", "content": "".join(words)}
    whole = {**head, "choices": [{"index": 0, "message": message, "finish_reason": "stop"}]}
    tail = [{**head, "choices": [{"index": 0, "delta": {}, "finish_reason": "stop"}]}]
    if body.get("stream_options", {}).get("include_usage"):
        tail.append({**head, "choices": [], "usage": chat_usage(*tokens)})
    deltas = [{**head, "choices": [{"index": 0, "delta": {"content": word}}]} for word in words]
    return {**whole, "usage": chat_usage(*tokens)}, deltas, [*tail, "[DONE]"]


def messages(words, tokens, body):
    head = {"id": f"msg_{secrets.token_hex(12)}", "type": "message", "role": "assistant", "model": MODEL}
    whole = {**head, "content": [{"type": "text", "text": "".join(words)}], "stop_reason": "end_turn"}
    begin = [
        {"type": "message_start", "message": {**head, "content": [], "usage": plain_usage(tokens[0], 1)}},
        {"type": "content_block_start", "index": 0, "content_block": {"type": "text", "text": ""}},
    ]
    deltas = [{"type": "content_block_delta", "index": 0, "delta": {"type": "text_delta", "text": w}} for w in words]
    tail = [
        {"type": "content_block_stop", "index": 0},
        {"type": "message_delta", "delta": {"stop_reason": "end_turn"}, "usage": {"output_tokens": tokens[1]}},
        {"type": "message_stop"},
    ]
    return {**whole, "usage": plain_usage(*tokens)}, begin + deltas, tail


def gemini(words, tokens, body):
    def chunk(text, **more):
        return {"candidates": [{"content": {"role": "model", "parts": [{"text": text}]}, **more}]}

    usage = {"usageMetadata": {"promptTokenCount": tokens[0], "candidatesTokenCount": tokens[1]}}
    whole = {**chunk("".join(words), finishReason="STOP"), **usage}
    return whole, [chunk(word) for word in words], [{**chunk("", finishReason="STOP"), **usage}]


def responses(words, tokens, body):
    part = {"type": "output_text", "text": "".join(words), "annotations": []}
    item = {"id": f"msg_{secrets.token_hex(20)}", "type": "message", "role": "assistant", "content": [part]}
    output = [item]
    if any(tool.get("type") == "code_interpreter" for tool in body.get("tools", [])):
        output.append({"id": f"ci_{secrets.token_hex(20)}", "type": "code_interpreter_call", "container_id": ""})
    running = {
        "id": f"resp_{secrets.token_hex(20)}",
        "object": "response",
        "created_at": int(time.time()),
        "model": MODEL,
        "status": "in_progress",
        "background": bool(body.get("background")),
        "previous_response_id": body.get("previous_response_id"),
        "output": [],
        "usage": None,
    }
    whole = {**running, "status": "completed", "output": output, "usage": plain_usage(*tokens)}
    place = {"item_id": item["id"], "output_index": 0, "content_index": 0}
    deltas = [{"type": "response.output_text.delta", **place, "delta": word} for word in words]
    begin = [{"type": "response.created", "response": running}]
    return whole, begin + deltas, [{"type": "response.completed", "response": whole}]


GENERATORS = {
    "/chat/completions": chat,
    "/completions": chat,
    "/messages": messages,
    "/responses": responses,
    f"/models/{MODEL}:generateContent": gemini,
    f"/models/{MODEL}:streamGenerateContent": gemini,
}
OTHER_MODEL_CALLS = {
    "/embeddings": lambda n: {"data": [{"embedding": [0.5], "index": 0}], "usage": chat_usage(n, 0)},
    "/rerank": lambda n: {"results": [], "usage": chat_usage(n, 0)},
    "/images/generations": lambda n: {"data": [], "usage": plain_usage(n, 0)},
    "/audio/speech": lambda n: {"usage": plain_usage(n, 0)},
    "/responses/compact": lambda n: {"output": [], "usage": plain_usage(n, 0)},
}


class BillingProvider(Mock):
    def __init__(self):
        self.objects = defaultdict(dict)  # collection -> id -> object, the oldest first
        self.contents = {}
        self.plans = defaultdict(Plan)
        self.bill = defaultdict(int)  # request id -> micro-USD
        self.started_by = {}  # id of a job -> request id
        self.batches_report_usage = True
        self.serves_polls = True  # Otherwise only the read of a client can charge a job.
        super().__init__()

    def toml(self, extra=""):
        kinds = (("oa", "openai", "/v1"), ("an", "anthropic", ""), ("ge", "gemini", ""))
        return "".join(
            f'[providers.{name}]\ntype = "{kind}"\nbase_url = "http://{self.host}:{self.port}{base}"\n'
            f'api_key = "up"\nstamp = true\nmodels = ["{MODEL}", "down"]\n{extra}\n'
            f"[providers.{name}.resilience]\nbreaker_failures = 0\n"
            for name, kind, base in kinds
        )

    def store(self, collection, prefix=None, **fields):
        prefix = prefix or PREFIXES.get(collection, f"{collection[:4]}_")
        made = {"id": prefix + secrets.token_hex(12), "created_at": int(time.time()), **fields}
        with self.lock:
            self.objects[collection][made["id"]] = made
        return made

    def charge(self, request_id, tokens, batch=False):
        with self.lock:
            self.bill[request_id] += (2 * tokens[0] + 8 * tokens[1]) // (2 if batch else 1)

    def handle(self, connection, call):
        if call.is_poll and not self.serves_polls:
            connection.answer('{"error":{"message":"overloaded"}}', 503)
            return
        request_id = "own" if call.is_own else call.headers["x-request-id"]
        try:
            if not self.serve_request(
                connection, (call.method, call.target, request_id), self.parse(call.head, call.body)
            ):
                connection.close()
        except NotFound as missing:
            connection.answer(json.dumps({"error": {"message": f"No such object: {missing}"}}), 404)

    @staticmethod
    def parse(head, raw):
        form = re.search(r"(?im)^content-type: multipart/[^\r]*", head)
        if not form:
            return json.loads(raw or "{}")
        parts = email.message_from_bytes(form[0].encode() + b"\r\n\r\n" + raw).get_payload()
        return {p.get_param("name", header="content-disposition"): p.get_payload(decode=True).decode() for p in parts}

    def serve_request(self, connection, line, body):
        method, target, request_id = line
        path = re.sub(r"^/v1(beta)?", "", urlsplit(target).path)
        with self.lock:
            for name, value in strings_in(body):
                if (name in REFERENCES or name == "item") and not any(value in ids for ids in self.objects.values()):
                    raise NotFound(value)
        plan = self.plans[request_id]
        if body.get("model") == "down" or plan.failures > 0:
            plan.failures -= 1
            connection.answer('{"error":{"message":"overloaded"}}', 500)
        elif method == "POST" and path in GENERATORS:
            return self.generate(connection, path, body, request_id)
        elif path in OTHER_MODEL_CALLS:
            self.charge(request_id, (prompt_tokens(body), 0))
            connection.answer(json.dumps(OTHER_MODEL_CALLS[path](prompt_tokens(body))))
        elif path in ("/messages/count_tokens", "/moderations"):
            connection.answer(json.dumps({"input_tokens": prompt_tokens(body)}))
        else:
            with self.lock:
                result = self.account(line, path.replace("/messages/batches", "/message_batches"), body)
            if plan.stalls and isinstance(result, str):
                first = result.index("\n") + 1
                connection.send(f"HTTP/1.1 200 OK\r\ncontent-length: {len(result)}\r\n\r\n{result[:first]}")
                plan.resumed.wait(60)
                connection.send(result[first:])
            else:
                connection.answer(result if isinstance(result, str) else json.dumps(result))
        return True

    def generate(self, connection, path, body, request_id):
        plan = self.plans[request_id]
        words = [" " + PROSE[k % len(PROSE)] for k in range(plan.words - 1)] + [" " + LAST_WORD]
        tokens = prompt_tokens(body), 0 if plan.stalls == "before" else count_tokens("".join(words))
        self.charge(request_id, tokens)
        whole, events, tail = GENERATORS[path](words, tokens, body)
        if path == "/responses" and body.get("store") is not False:
            self.keep_response(whole)
            self.started_by[whole["id"]] = request_id
        elif body.get("store"):
            self.objects["completions"][whole["id"]] = whole
        if plan.stalls != "before" and not (body.get("stream") or "stream" in path):
            queued = {"status": "queued", "output": [], "usage": None} if body.get("background") else {}
            connection.answer(json.dumps({**whole, **queued}))
            return True
        if plan.stalls != "before":
            connection.send("HTTP/1.1 200 OK\r\ncontent-type: text/event-stream\r\ntransfer-encoding: chunked\r\n\r\n")
            text = "".join(map(self.frame, events if plan.stalls else events + tail))
            connection.send(f"{len(text):x}\r\n{text}\r\n" + ("" if plan.stalls else "0\r\n\r\n"))
        if plan.stalls:
            plan.stalled.set()
            connection.wait_closed()
        return not plan.stalls

    @staticmethod
    def frame(event):
        if isinstance(event, str):
            return f"data: {event}\n\n"
        return (f"event: {event['type']}\n" if "type" in event else "") + f"data: {json.dumps(event)}\n\n"

    def keep_response(self, response):
        with self.lock:
            self.objects["responses"][response["id"]] = response
            for item in response["output"]:
                self.objects["items"][item["id"]] = item
                if "container_id" in item:
                    item["container_id"] = self.store("containers", "cntr_")["id"]

    def account(self, line, path, body):
        method, target, request_id = line
        collection, *rest = re.sub(r"^/(fine_tuning|chat)/", "/", path).strip("/").split("/")
        stored = self.objects[collection]
        if not rest:
            query = {name: values[0] for name, values in parse_qs(urlsplit(target).query).items()}
            return self.create(collection, body, request_id) if method == "POST" else self.page(stored, query)
        if rest[0] not in stored:
            raise NotFound(rest[0])
        if method == "DELETE" and len(rest) == 1:
            return {"id": stored.pop(rest[0])["id"], "deleted": True}
        if rest[1:] in (["content"], ["results"]):
            return self.contents[rest[0]]
        if rest[1:] in (["items"], ["input_items"]):
            return self.page({item["id"]: item for item in stored[rest[0]].get("output", [])}, {})
        stored[rest[0]].update(body if method == "POST" and len(rest) == 1 else {})
        return stored[rest[0]]

    @staticmethod
    def page(stored, query):
        ids = list(reversed(stored))
        if after := query.get("after") or query.get("after_id"):
            if after not in ids:
                raise NotFound(after)
            ids = ids[ids.index(after) + 1 :]
        shown = ids[: int(query.get("limit", 20))]
        ends = {"first_id": shown[0] if shown else None, "last_id": shown[-1] if shown else None}
        return {"object": "list", "data": [stored[k] for k in shown], **ends, "has_more": len(ids) > len(shown)}

    def create(self, collection, body, request_id):
        if collection == "files":
            made = self.store("files", purpose=body.get("purpose", "user_data"))
            self.contents[made["id"]] = body["file"]
            return made
        if collection == "batches":
            return self.run_batch(body, request_id)
        if collection == "message_batches":
            return self.run_message_batch(body, request_id)
        return self.store(collection)

    def run_lines(self, generator, requests, request_id):
        tokens = [(prompt_tokens(request), 3) for request in requests]
        for one in tokens:
            self.charge(request_id, one, batch=True)
        results = [generator([" one", " two", " three"], one, {})[0] for one in tokens]
        return results, map(sum, zip(*tokens, strict=True))

    def run_batch(self, body, request_id):
        """It finishes at once, but the response to its creation does not show that yet."""
        lines = [json.loads(line) for line in self.contents[body["input_file_id"]].splitlines()]
        results, sums = self.run_lines(chat, [line["body"] for line in lines], request_id)
        output = self.store("files", purpose="batch_output")
        self.contents[output["id"]] = "".join(json.dumps({"response": {"body": one}}) + "\n" for one in results)
        batch = self.store("batches", status="validating", input_file_id=body["input_file_id"])
        self.started_by[batch["id"]] = request_id
        created = dict(batch)
        batch.update(status="completed", output_file_id=output["id"], request_counts={"completed": len(results)})
        if self.batches_report_usage:
            batch.update(model=f"{MODEL}-2025-01-31", usage=plain_usage(*sums))
        return created

    def run_message_batch(self, body, request_id):
        results, _ = self.run_lines(messages, [one["params"] for one in body["requests"]], request_id)
        batch = self.store("message_batches", "msgbatch_", processing_status="ended")
        self.started_by[batch["id"]] = request_id
        batch["results_url"] = f"/v1/messages/batches/{batch['id']}/results"
        lines = [{"custom_id": str(k), "result": {"type": "succeeded", "message": m}} for k, m in enumerate(results)]
        self.contents[batch["id"]] = "\n".join(map(json.dumps, lines))
        return batch

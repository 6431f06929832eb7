"""What a client of each protocol makes of a response, whole or streamed, for its next request."""

import json

from support.outcomes import documents_of

LISTS = {"responses": "input", "gemini": "contents"}


def merge(into, delta):
    for name, value in delta.items():
        if isinstance(value, dict):
            merge(into.setdefault(name, {}), value)
        else:
            into[name] = into[name] + value if name in into and name not in ("type", "index") else value


def chat_turn(events):
    message, calls = {}, {}
    for choice in (choice for event in events for choice in event["choices"]):
        if "message" in choice:
            return [choice["message"]]
        for call in choice["delta"].pop("tool_calls", []):
            merge(calls.setdefault(call["index"], {}), call)
        merge(message, choice["delta"])
    return [message | {"tool_calls": list(calls.values())}]


def responses_turn(events):
    return events[0].get("output") or [e["item"] for e in events if e["type"] == "response.output_item.done"]


def messages_turn(events):
    blocks = events[0].get("content", [])
    for event in events:
        if event["type"] == "content_block_start":
            blocks.append(event["content_block"])
        elif event["type"] == "content_block_delta":
            delta = {name: value for name, value in event["delta"].items() if name != "type"}
            merge(blocks[-1], {"citations": [delta["citation"]]} if "citation" in delta else delta)
        elif event["type"] == "content_block_stop" and "partial_json" in blocks[-1]:
            blocks[-1]["input"] = json.loads(blocks[-1].pop("partial_json"))
    return [{"role": "assistant", "content": blocks}]


def gemini_turn(events):
    return [{"role": "model", "parts": [part for e in events for part in e["candidates"][0]["content"]["parts"]]}]


def converse_turn(events):
    if "output" in events[0]:
        return [events[0]["output"]["message"]]
    blocks = {}
    for event in events:
        if piece := event.get("start") or event.get("delta"):
            piece = {"citations": [piece["citation"]]} if "citation" in piece else piece
            merge(blocks.setdefault(event["contentBlockIndex"], {}), piece)
    for block in blocks.values():
        if "toolUse" in block:
            block["toolUse"]["input"] = json.loads(block["toolUse"]["input"])
        if "reasoningContent" in block:
            block["reasoningContent"] = {"reasoningText": block["reasoningContent"]}
        if "citations" in block:
            block["citationsContent"] = {
                "content": [{"text": block.pop("text", "")}],
                "citations": block.pop("citations"),
            }
    return [{"role": "assistant", "content": list(blocks.values())}]


def cohere_turn(events):
    if "message" in events[0]:
        return [events[0]["message"]]
    lists = {}
    for event in events[1:]:
        for name, piece in event.get("delta", {}).get("message", {}).items():
            merge(lists.setdefault(name, {}).setdefault(event["index"], {}), piece)
    return [{"role": "assistant"} | {name: list(parts.values()) for name, parts in lists.items()}]


TURNS = {
    "chat": chat_turn,
    "responses": responses_turn,
    "messages": messages_turn,
    "gemini": gemini_turn,
    "converse": converse_turn,
    "cohere": cohere_turn,
}


def turn_of(client, response):
    assert response.status == 200, response.body
    return TURNS[client](list(documents_of(response.body)))


def conversation(client, messages):
    return {LISTS.get(client, "messages"): messages}


def user(client, text):
    forms = {"gemini": {"parts": [{"text": text}]}, "converse": {"content": [{"text": text}]}}
    return {"role": "user"} | forms.get(client, {"content": text})


def call_ids(client, turn):
    if client == "responses":
        return [item["call_id"] for item in turn if "call_id" in item]
    parts = turn[0].get({"gemini": "parts", "messages": "content", "converse": "content"}.get(client, "tool_calls"), [])
    calls = (part.get("functionCall") or part.get("toolUse") or part for part in parts)
    return [found for call in calls if (found := call.get("id") or call.get("toolUseId"))]


def results(client, texts):
    """`texts` are by the ids of calls of the tool f."""
    parts = [
        {
            "responses": {"type": "function_call_output", "call_id": call, "output": text},
            "messages": {"type": "tool_result", "tool_use_id": call, "content": text},
            "gemini": {"functionResponse": {"id": call, "name": "f", "response": {"output": text}}},
            "converse": {"toolResult": {"toolUseId": call, "content": [{"text": text}]}},
        }.get(client, {"role": "tool", "tool_call_id": call, "content": text})
        for call, text in texts.items()
    ]
    member = {"gemini": "parts", "messages": "content", "converse": "content"}.get(client)
    return [{"role": "user", member: parts}] if member else parts

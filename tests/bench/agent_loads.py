"""Agents other than the one of workload.py: those of other protocols, with many tools, or that write long files."""

import functools
import json

import workload

TURN_BYTES = 400_000
TOOLS = 50
ARGUMENT_EVENTS = 500
ARGUMENT_EVENT_BYTES = 16


def turn(scale):
    """The conversation in the Messages protocol, and its pairs of a call and a result."""
    request = json.loads(workload.Conversation("", TURN_BYTES * scale).next())
    messages = request["messages"]
    pairs = zip(messages[1::2], messages[2::2], strict=True)
    steps = [(*said["content"], result["content"][0]["content"]) for said, result in pairs]
    return request, messages[0]["content"], steps


def gemini_turn(scale):
    request, task, steps = turn(scale)
    contents = [{"role": "user", "parts": [{"text": task}]}]
    for said, call, result in steps:
        named = {"id": call["id"], "name": call["name"]}
        parts = [{"text": said["text"]}, {"functionCall": named | {"args": call["input"]}}]
        contents.append({"role": "model", "parts": parts})
        contents.append({"role": "user", "parts": [{"functionResponse": named | {"response": {"output": result}}}]})
    tools = [
        {"name": one["name"], "description": one["description"], "parametersJsonSchema": one["input_schema"]}
        for one in request["tools"]
    ]
    body = {
        "contents": contents,
        "systemInstruction": {"parts": [{"text": request["system"]}]},
        "tools": [{"functionDeclarations": tools}],
        "generationConfig": {"maxOutputTokens": request["max_tokens"]},
    }
    return workload.encode(body).encode()


def converse_turn(scale):
    request, task, steps = turn(scale)
    messages = [{"role": "user", "content": [{"text": task}]}]
    for said, call, result in steps:
        use = {"toolUseId": call["id"], "name": call["name"], "input": call["input"]}
        outcome = {"toolUseId": call["id"], "content": [{"text": result}]}
        messages.append({"role": "assistant", "content": [{"text": said["text"]}, {"toolUse": use}]})
        messages.append({"role": "user", "content": [{"toolResult": outcome}]})
    specs = [
        {"name": one["name"], "description": one["description"], "inputSchema": {"json": one["input_schema"]}}
        for one in request["tools"]
    ]
    body = {
        "messages": messages,
        "system": [{"text": request["system"]}],
        "toolConfig": {"tools": [{"toolSpec": spec} for spec in specs]},
        "inferenceConfig": {"maxTokens": request["max_tokens"]},
    }
    return workload.encode(body).encode()


def responses_turn(model, scale):
    request, task, steps = turn(scale)
    items = [{"type": "message", "role": "user", "content": [{"type": "input_text", "text": task}]}]
    for said, call, result in steps:
        arguments = workload.encode(call["input"])
        items += [
            {"type": "message", "role": "assistant", "content": [{"type": "output_text", "text": said["text"]}]},
            {"type": "function_call", "call_id": call["id"], "name": call["name"], "arguments": arguments},
            {"type": "function_call_output", "call_id": call["id"], "output": result},
        ]
    tools = [
        {"type": "function", "name": one["name"], "description": one["description"], "parameters": one["input_schema"]}
        for one in request["tools"]
    ]
    body = {"model": model, "stream": True, "store": False, "instructions": request["system"], "tools": tools}
    return workload.encode(body | {"max_output_tokens": request["max_tokens"], "input": items}).encode()


def many_tools(model, scale):
    """The first turn of an agent with several MCP servers."""
    tools = [workload.tool(number) for number in range(TOOLS * scale)]
    messages = [{"role": "user", "content": "Make the failing test pass."}]
    body = {"model": model, "stream": True, "max_tokens": 8192, "tools": tools, "messages": messages}
    return workload.encode(body).encode()


def ask_for_file(model, scale):
    messages = [{"role": "user", "content": f"Write a file at scale {scale}."}]
    return workload.encode({"model": model, "stream": True, "max_tokens": 64_000, "messages": messages}).encode()


@functools.cache
def file_events(scale):
    """A stream of Messages in which the model writes source code into the arguments of a call."""
    size = ARGUMENT_EVENTS * ARGUMENT_EVENT_BYTES * scale
    arguments = workload.encode({"path": "src/module.py", "content": "".join(workload.pieces()[:100])[:size]})
    usage = {"input_tokens": 10, "output_tokens": 1}
    message = {"id": "msg_1", "type": "message", "role": "assistant", "model": "m", "content": [], "usage": usage}
    call = {"type": "tool_use", "id": "toolu_1", "name": "write", "input": {}}

    events = [("message_start", {"message": message}), ("content_block_start", {"index": 0, "content_block": call})]
    for at in range(0, len(arguments), ARGUMENT_EVENT_BYTES):
        delta = {"type": "input_json_delta", "partial_json": arguments[at : at + ARGUMENT_EVENT_BYTES]}
        events.append(("content_block_delta", {"index": 0, "delta": delta}))
    events += [
        ("content_block_stop", {"index": 0}),
        ("message_delta", {"delta": {"stop_reason": "tool_use"}, "usage": {"output_tokens": size // 4}}),
        ("message_stop", {}),
    ]
    return "".join(
        f"event: {kind}\ndata: {workload.encode({'type': kind} | rest)}\n\n" for kind, rest in events
    ).encode()

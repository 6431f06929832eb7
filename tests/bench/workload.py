"""What a coding agent sends: a conversation with tools whose results are source code, and the policy that guards it.

The source code is the standard library of the distribution's Python. That of the running Python would move the counts
of the gates by 5 % from one version to the next.
"""

import functools
import glob
import json
import random

TOOLS = 25
RESULT_BYTES = 3000
NOT_ASCII = "# Größe prüfen — 检查大小 → ✓ 🚀\n"
# Every twentieth result names an author, so that a guarded turn is always rewritten.
AUTHOR = "# Maintainer: build-team@example.com\n"
SECRETS = [
    r"AKIA[0-9A-Z]{16}",
    r"ghp_[A-Za-z0-9]{36}",
    r"sk-[A-Za-z0-9_-]{20,}",
    r"xox[baprs]-[0-9A-Za-z-]{10,}",
    r"-----BEGIN [A-Z ]*PRIVATE KEY-----",
]
POLICY = f"""
kind: Budget
name: "path:/agents@month"
spec: {{limit_usd: 1000000}}
---
kind: Guardrail
name: secrets
spec: {{type: regex_block, direction: both, user_path: /agents/guarded, config: {{patterns: {json.dumps(SECRETS)}}}}}
---
kind: Guardrail
name: injection
spec: {{type: prompt_injection, order: 1, user_path: /agents/guarded, config: {{}}}}
---
kind: Guardrail
name: pii
spec:
  type: pii_redact
  direction: both
  order: 2
  user_path: /agents/guarded
  config: {{entities: [email, phone, credit_card, iban, us_ssn]}}
---
kind: Guardrail
name: sensitive
spec: {{type: sensitive_data, order: 2, user_path: /agents/sensitive}}
---
kind: Guardrail
name: withheld-injection
spec: {{type: prompt_injection, action: withhold, order: 1, user_path: /agents/sensitive}}
"""


@functools.cache
def pieces():
    """Source code in pieces of RESULT_BYTES, in a fixed order."""
    found = []
    for path in sorted(glob.glob("/usr/lib/python3.*/*.py")):
        with open(path, encoding="utf-8", errors="replace") as file:
            text = file.read()
        found += [text[at : at + RESULT_BYTES] for at in range(0, len(text) - RESULT_BYTES, RESULT_BYTES)]
    random.Random(1).shuffle(found)
    return found


def encode(value, number=0):
    """As JavaScript writes JSON for even numbers, and with Python's \\u escapes for odd ones."""
    return json.dumps(value, separators=(",", ":"), ensure_ascii=number % 2 == 1)


def source(number):
    """Begins with MARK, which a request replaces."""
    return f"MARK {number}\n" + (AUTHOR if number % 20 == 7 else "") + NOT_ASCII + pieces()[number % len(pieces())]


def tool(number):
    about = "Reads a file of the project and returns its lines with their numbers. Use it before you edit a file. "
    properties = {
        name: {"type": kind, "description": f"MARK The {name} that tool {number} works with; leave it out if unsure."}
        for name, kind in (("path", "string"), ("offset", "integer"), ("limit", "integer"), ("pattern", "string"))
    }
    schema = {"type": "object", "properties": properties, "required": ["path"]}
    return {"name": f"tool_{number}", "description": f"MARK {number} " + about * 6, "input_schema": schema}


@functools.cache
def step(number):
    """A call of a tool and its result."""
    call = {"type": "tool_use", "id": f"toolu_{number:024}", "name": f"tool_{number % TOOLS}"}
    call["input"] = {"path": f"src/MARK/module_{number}.py", "limit": 80}
    said = {"type": "text", "text": "MARK I will read the next file."}
    result = {"type": "tool_result", "tool_use_id": call["id"], "content": source(number)}
    messages = {"role": "assistant", "content": [said, call]}, {"role": "user", "content": [result]}
    return "".join("," + encode(message, number) for message in messages).encode()


class Conversation:
    """Requests to /v1/messages of about `size` bytes. Each has one tool result more than the one before it.

    `unseen`: every text of a request is new. Otherwise only the last result is. So that the size stays, the
    conversation goes back to an earlier point after a while, and continues from there with other results.
    """

    def __init__(self, model, size, unseen=False):
        system = "MARK You are a coding agent. Work in small steps, and run the tests after each change. " * 40
        tools = [tool(number) for number in range(TOOLS)]
        head = encode({"model": model, "stream": True, "max_tokens": 8192, "system": system, "tools": tools})
        self.base = (head[:-1] + ',"messages":[{"role":"user","content":"Make the failing test pass."}').encode()
        self.swing = max(1, min(10, size // 40_000))
        self.steps = 0
        while len(self.base) + (self.swing + 1) * len(step(0)) // 2 < size:
            self.base += step(self.steps)
            self.steps += 1
        self.unseen, self.turns, self.added = unseen, 0, b""

    def next(self):
        if self.turns % self.swing == 0:
            self.added = b""
        self.added += step(self.steps + self.turns)
        self.turns += 1
        mark = "".join(random.choices("abcdefghijklmnopqrstuvwxyz", k=8)) if self.unseen else "sameturn"
        return (self.base + self.added + b"]}").replace(b"MARK", mark.encode())


def chat(model, size=100_000, count=50):
    """A request to /v1/chat/completions with escapes and text that is not ASCII."""
    roles = ("user", "assistant")
    length = size * 92 // 100 // count
    messages = [encode({"role": roles[n % 2], "content": source(n)[:length]}, n) for n in range(count)]
    return f'{{"model":"{model}","max_tokens":512,"messages":[{",".join(messages)}]}}'.encode()

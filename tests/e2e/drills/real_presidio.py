"""Runs the example of docs/reference/remote-guardrails.md against a real Presidio, in a namespace with only loopback.

It fails unless Aurora hides as many names as Presidio finds, and sends it at most 1.2 times the text of 30 turns.
"""

import argparse
import itertools
import json
import os
import random
import shlex
import subprocess
import sys
import time
from pathlib import Path

from support.detectors import Detectors, Json
from support.manual import ROOT, blocks
from support.node import BIN, Node, request, until

PAGE = ROOT / "docs/reference/remote-guardrails.md"
PRESIDIO = ("127.0.0.1", 5002)
TURNS = 30
GIVEN_NAMES = ["Ann", "José", "Priya", "Wei", "Zoë", "Olumide", "Søren", "Fatima", "Michael", "Yuki", "Dmitri", "Grace"]
SURNAMES = ["Lee", "García", "Raman", "Zhang", "Müller", "Adeyemi", "Haddad", "O'Brien", "Tanaka", "Novák", "Baker"]
SENTENCES = [
    "Please ask {} to review the migration before we deploy it.",
    "🎉 The café's order was placed by {}, who wants a refund.",
    "{} reported that the export fails for large files.",
    "Draft a short reply, and sign it as {}.",
    "cc: {}",
]
FILLER = "The build is slow because each test starts its own database, and we would like to share one. "


class CountingProxy(Detectors):
    def presidio(self, request: Json) -> list[Json]:
        self.texts.append(request["text"])
        return analyze(request)


def analyze(body: Json) -> list[Json]:
    response = request(PRESIDIO, "POST", "/analyze", body)
    assert response.status == 200, response.body
    return list(response.json())


def generated_samples() -> list[Json]:
    names = [" ".join(parts) for parts in itertools.product(GIVEN_NAMES, SURNAMES)]
    random.Random(1).shuffle(names)
    return [{"text": text.format(name), "names": [name]} for name, text in zip(names, itertools.cycle(SENTENCES))]


def chat(node: Node, key: str, messages: list[Json]) -> None:
    response = node.chat(key, "oai/echo", messages=messages, timeout=120)
    assert response.status == 200, response.body
    assert response.json()["choices"][0]["message"]["content"] == messages[-1]["content"], "it was not restored"


def compare_recall(node: Node, server: Detectors, samples: list[Json]) -> None:
    """A name counts as found if it no longer occurs in full."""
    key = node.create_key("recall")[1]
    total = alone = through = 0
    for sample in samples:
        masked = list(sample["text"])
        for found in analyze({"text": sample["text"], "language": "en", "entities": ["PERSON"]}):
            masked[found["start"] : found["end"]] = "*" * (found["end"] - found["start"])
        chat(node, key, [{"role": "user", "content": sample["text"]}])
        total += len(sample["names"])
        alone += sum(name not in "".join(masked) for name in sample["names"])
        through += sum(name not in server.prompts[-1][0]["content"] for name in sample["names"])
    print(f"recall of {total} names: Presidio alone {alone / total:.1%}, through Aurora {through / total:.1%}")
    assert through >= alone > 0


def hide_phone_numbers(node: Node, server: Detectors) -> None:
    key = node.create_key("phones")[1]
    numbers = ["(415) 555-2671", "212-555-0198", "+1 646 555 0143", "+44 20 7946 0958"]
    numbers += ["+49 30 901820", "+33 1 42 68 53 00", "312.555.0177", "+91 98765 43210"]
    hidden = 0
    for number in numbers:
        chat(node, key, [{"role": "user", "content": f"You can reach us at {number} tomorrow."}])
        hidden += "[PHONE_NUMBER_" in server.prompts[-1][0]["content"]
    print(f"phone numbers hidden: {hidden} of {len(numbers)}")
    assert hidden == len(numbers)


def converse(node: Node, server: CountingProxy) -> None:
    path = Path(node.dir, "counted.yaml")
    config = f'{{url: "{server.url}", roles: [user]}}'
    path.write_text(f"kind: Guardrail\nname: names\nspec: {{type: presidio, config: {config}}}\n")
    node.ctl("apply", "-f", str(path), "--wait", "all")
    server.reset()
    key = node.create_key("turns")[1]
    texts = [f"{FILLER * 7}{sample['text']}" for sample in generated_samples()[:TURNS]]
    messages: list[Json] = []
    for text in texts:
        messages.append({"role": "user", "content": text})
        chat(node, key, messages)
        messages.append({"role": "assistant", "content": "Done."})
    size = len("".join(texts).encode())
    ratio = len("".join(server.texts).encode()) / size
    stable = sum(later[: len(earlier)] == earlier for earlier, later in itertools.pairwise(server.prompts))
    print(f"{TURNS} turns, {size} bytes: Presidio got {ratio:.2f} times the text; {stable} turns kept their prefix")
    assert size >= 20_000 and ratio <= 1.2 and stable == TURNS - 1
    last_turn = server.prompts[-1]
    other_key = node.create_key("cold")[1]
    began = time.monotonic()
    chat(node, other_key, messages[:-1])
    print(f"the same conversation with nothing remembered: {time.monotonic() - began:.1f} s")
    assert str(server.prompts[-1]).count("[PERSON_") == str(last_turn).count("[PERSON_") > 0
    chat(node, key, [{"role": "user", "content": "\n".join(texts)}])
    assert "[PERSON_" in server.prompts[-1][0]["content"][-2000:], "the last chunk was not checked"


def run_isolated(serve: str, samples: Path | None) -> None:
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    server = CountingProxy()
    node = Node(server.toml())
    with subprocess.Popen(shlex.split(serve), cwd=ROOT, env=os.environ | {"PYTHONDONTWRITEBYTECODE": "1"}) as presidio:
        try:
            node.start()
            until(lambda: presidio.poll() is not None or node.get_status(PRESIDIO), "Presidio listens", 300)
            ctl = f"{BIN}/aurora-ctl --addr unix://{node.socket}"
            example = blocks(PAGE, "sh")[0].replace("aurora-ctl", ctl)
            subprocess.run(["bash", "-ec", example], check=True, stdout=subprocess.DEVNULL)
            if samples:
                compare_recall(node, server, [json.loads(line) for line in samples.read_text().splitlines()])
            else:
                compare_recall(node, server, generated_samples())
                hide_phone_numbers(node, server)
                converse(node, server)
        finally:
            presidio.terminate()
            node.stop()
            server.stop()


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--samples", type=Path, help='only print the recall on lines of {"text": "", "names": [""]}')
    parser.add_argument("--isolated", action="store_true", help=argparse.SUPPRESS)
    arguments = parser.parse_args()
    install, serve = blocks(PAGE, "bash")[0].splitlines()
    if arguments.isolated:
        run_isolated(serve, arguments.samples)
        return 0
    subprocess.run(shlex.split(install), cwd=ROOT, check=True)
    return subprocess.run(["unshare", "-rn", sys.executable, "-BP", *sys.argv, "--isolated"], check=False).returncode


if __name__ == "__main__":
    sys.exit(main())

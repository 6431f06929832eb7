"""tools/bench --tokens: the data plane's CPU for a 1 KB request with a token of sign-in, relative to one with a key.

The rounds alternate. Exit 1 if the token costs more than 10 % extra.
"""

import json
import statistics
import subprocess
import sys
from contextlib import ExitStack
from pathlib import Path

from support.node import BIN, Node, until
from support.sign_in import running_company
from support.suites import running

ROUNDS, MOCK_PORT = 21, 19_444
BODY = json.dumps({"model": "mock/gpt-4o-mini", "messages": [{"role": "user", "content": "word " * 185}]})
SCRIPT = """wrk.method, wrk.body = "POST", [[%s]]
wrk.headers["Content-Type"], wrk.headers["Authorization"] = "application/json", "Bearer %s"
function done(all) print(all.requests, all.errors.status) end
"""
PROVIDER = f"""[providers.mock]
type = "openai"
base_url = "http://127.0.0.1:{MOCK_PORT}/v1"
api_key = "sk-mock"
models = ["gpt-4o-mini"]
"""


def cpu_ns(node):
    threads = Path(f"/proc/{node.children['dataplane'].pid}/task").iterdir()
    return sum(int((thread / "schedstat").read_text().split()[0]) for thread in threads)


def microseconds_per_request(node, credential):
    script = Path(node.dir, "post.lua")
    script.write_text(SCRIPT % (BODY, credential))
    before = cpu_ns(node)
    printed = subprocess.check_output(["wrk", "-t1", "-c64", "-d1s", "-s", script, f"{node.url}/v1/chat/completions"])
    requests, errors = map(int, printed.split()[-2:])
    assert errors == 0, printed
    return (cpu_ns(node) - before) / 1000 / requests


def main():
    with ExitStack() as stack:
        stack.enter_context(running(f"{BIN}/../bench/mock_upstream", str(MOCK_PORT), "0", "100", "600"))
        one_node = running_company(("n1",), lambda **env: Node(PROVIDER, **env), AURORA_SERVER_LOOPS="1")
        company = stack.enter_context(one_node)
        [node] = company.nodes
        key = company.ctl("keys", "create", "--name", "bob", "--user-path", "/eng/bob@example.com")["value"]
        token = company.sign_in("ann")["access_token"]
        company.ctl("people", "sign-out", "eve@example.com")  # so that there is a table to search
        worst = 0
        for name in ("without limits", "with a personal budget"):
            until(lambda: all(node.chat(each, "mock/gpt-4o-mini").status == 200 for each in (key, token)), "both work")
            rounds = [[microseconds_per_request(node, each) for each in (key, token)] for _ in range(ROUNDS)]
            low, median, high = statistics.quantiles(with_token / with_key for with_key, with_token in rounds)
            base = statistics.median(with_key for with_key, _ in rounds)
            print(f"{name}: key {base:.1f} us, token / key {median:.3f} (quartiles {low:.3f} to {high:.3f})")
            worst = max(worst, median)
            company.ctl("budgets", "set", "/eng/*", "--usd", "1000000")
    return 0 if worst <= 1.1 else 1


if __name__ == "__main__":
    sys.exit(main())

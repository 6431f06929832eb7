"""Four llama.cpp servers behind one name. Each reports how much of a prompt it found in its cache."""

import subprocess
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack

from clients.soak_llama import llama_server, model_file
from support.node import free_address, until
from support.pooled import Pooled

CONVERSATIONS = 8


def test_later_turns_find_their_prefix_and_a_killed_server_fails_only_its_running_requests():
    def converse(number):
        """For each later turn, whether the server had the prompt of the turn before."""
        messages, hits, earlier = [{"role": "user", "content": f"{number} ships sail. " * 8}], [], 0
        for _ in range(4):
            response = node.chat(key, "pool/m", messages=messages, max_tokens=3, timeout=120)
            assert response.status == 200, response.body
            body = response.json()
            hits.append(body["timings"]["cache_n"] >= earlier)
            earlier = body["usage"]["prompt_tokens"] - 1
            messages += [body["choices"][0]["message"], {"role": "user", "content": "Go on."}]
        return hits[1:]

    command = [llama_server(), "-m", model_file(), "-t", "1", "-c", "4096", "-np", "4", "-sps", "0.7", "--ignore-eos"]
    quiet = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}
    with ExitStack() as stack:
        servers = {}
        for address in [free_address() for _ in range(4)]:
            server = subprocess.Popen([*command, "--port", "8080", "--host", address], **quiet)
            servers[address] = stack.enter_context(server)
            stack.callback(servers[address].kill)
        node = Pooled(8080, list(servers))
        stack.callback(node.stop)
        until(lambda: all(node.get_status((a, 8080), "/health") == 200 for a in servers), "the models are loaded", 300)
        key = node.start().create_key()[1]
        node.wait_resolved()
        with ThreadPoolExecutor(2) as pool:
            hits = [hit for turns in pool.map(converse, range(CONVERSATIONS)) for hit in turns]
        print(f"{sum(hits)} of {len(hits)} later turns found their prefix")
        assert sum(hits) >= 0.9 * len(hits)

        connection, running = node.open_stream(key, "pool/m", words=20)
        stack.callback(connection.close)
        (busy,) = (address for address, requests in node.running().items() if requests)
        servers[busy].kill()
        assert b"provider_error" in running.read()
        for number in range(CONVERSATIONS):
            converse(number)

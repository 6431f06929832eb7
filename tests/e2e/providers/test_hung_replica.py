"""A replica of a pool accepts connections and never responds. soak_hung_replica.py measures two minutes of that."""

import itertools
import subprocess
from concurrent.futures import ThreadPoolExecutor

from support.node import BIN, until
from support.replicas import replicated


def test_a_hung_replica_fails_no_request_and_is_named_until_it_works_again():
    numbers = itertools.count()

    def ask(number):
        response = node.chat(key, "pool/m", f"conversation {number}", timeout=120, stream=number % 2 == 0)
        assert response.status == 200, response.body
        return response.body

    def state_after_traffic():
        list(clients.map(ask, itertools.islice(numbers, 24)))
        return node.states()[sick.host]

    with replicated() as (node, key, (sick, *_)), ThreadPoolExecutor(12) as clients:
        assert state_after_traffic() == "healthy"
        sick.hung = True
        until(lambda: state_after_traffic() == "hung", "the replica is found to be hung", 120)

        status = node.provider("pool")
        assert status["health"] == "degraded" and f"Server {sick.host} is hung" in status["problems"][0]
        assert [server["verdict"]["title"] for server in status["servers"] if server["nodes"]] == ["Hung"]
        command = [f"{BIN}/aurora-ctl", "--addr", f"unix://{node.socket}", "providers", "status"]
        table = subprocess.check_output(command, text=True, timeout=60)
        assert ["pool", sick.host, "hung"] in [line.split()[:3] for line in table.splitlines()], table
        metrics = node.request(node.dataplane_ops, "GET", "/metrics").body.decode()
        assert f'address="{sick.host}",state="hung"}} 1' in metrics
        until(lambda: "server_avoided" in node.log("dataplane"), "the event is raised")

        sick.hung = False
        until(lambda: state_after_traffic() == "healthy", "the replica is taken back", 120)
        until(lambda: "server_working" in node.log("dataplane"), "the event is raised")

"""A node whose data plane resolves NAME from a file of the test, in a mount namespace of its own."""

import subprocess
from pathlib import Path

import pytest

from support.node import Node, until

NAME = "pool.test"


class Pooled(Node):
    def __init__(self, port, addresses):
        if subprocess.run(["unshare", "-Urm", "true"], check=False, capture_output=True).returncode:
            pytest.skip("this user cannot make a mount namespace")
        url = f"http://{NAME}:{port}/v1"
        super().__init__(f'[providers.pool]\ntype = "llamacpp"\nbase_url = "{url}"\nmodels = ["m"]\npool = true\n')
        Path(self.dir, "hosts").touch()
        self.resolve_to(addresses)

    def resolve_to(self, addresses):
        self.addresses = set(addresses)
        with Path(self.dir, "hosts").open("r+") as hosts:  # it is never empty, so no DNS server is asked
            hosts.write("".join(f"{address} {NAME}\n" for address in addresses).ljust(1000))

    def command(self, name):
        script = f'mount --bind {self.dir}/hosts /etc/hosts && RESOLV_MULTI=on exec "$@"'
        return (["unshare", "-Urm", "sh", "-c", script, "sh"] if name == "dataplane" else []) + super().command(name)

    def running(self):
        """The requests at each server."""
        lines = self.request(self.dataplane_ops, "GET", "/metrics").body.decode().splitlines()
        own = [line for line in lines if line.startswith("aurora_pool_server_requests")]
        return {line.split('address="')[1].split('"')[0]: float(line.split()[-1]) for line in own}

    def states(self):
        """The state of each server, as `providers status` shows it."""
        return {server["address"]: server["state"] for server in self.provider("pool")["servers"]}

    def wait_resolved(self):
        until(lambda: set(self.running()) == self.addresses, "the pool has its servers", 30)

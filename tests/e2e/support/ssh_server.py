"""An SSH server on 127.0.0.1:22 that admits everybody and forwards ports, for a namespace with loopback alone."""

import asyncio

import asyncssh


class Server(asyncssh.SSHServer):
    def begin_auth(self, username):
        return False

    def connection_requested(self, dest_host, dest_port, orig_host, orig_port):
        return True


async def main():
    key = asyncssh.generate_private_key("ssh-ed25519")
    await asyncssh.create_server(Server, "127.0.0.1", 22, server_host_keys=[key])
    await asyncio.Future()


asyncio.run(main())

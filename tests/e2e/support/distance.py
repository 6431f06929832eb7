"""Latency between network namespaces without netem: two bridges, joined by a process that delays every frame.

As a program it is that process: distance.py ONE_WAY_SECONDS, in the namespace of the bridges.
"""

from __future__ import annotations

import fcntl
import os
import select
import struct
import subprocess
import sys
import time
from collections import deque
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress

from support.netns import Net

TUN = "/dev/net/tun"
TUNSETIFF, IFF_TAP, IFF_NO_PI = 0x400454CA, 0x0002, 0x1000


@contextmanager
def far_away(net: Net, hosts: Sequence[int], round_trip_s: float) -> Iterator[None]:
    """Moves these hosts of `net` to a bridge of their own."""
    script = os.path.join(os.path.dirname(__file__), "../script")
    command = [*net.hub.enter, script, "distance.py", str(round_trip_s / 2)]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as wire:
        assert wire.stdout and wire.stdout.readline() == b"ready\n"
        net.hub.run("ip", "link", "add", "br1", "up", "type", "bridge")
        for device, bridge in (("tap0", "br0"), ("tap1", "br1"), *((f"v{k}", "br1") for k in hosts)):
            net.hub.run("ip", "link", "set", device, "master", bridge, "up")
        yield


def open_tap(name: bytes) -> int:
    tap = os.open(TUN, os.O_RDWR)
    fcntl.ioctl(tap, TUNSETIFF, struct.pack("16sH22x", name, IFF_TAP | IFF_NO_PI))
    return tap


def delay_frames(delay_s: float) -> None:
    """Runs until stdin is closed."""
    near, far = open_tap(b"tap0"), open_tap(b"tap1")
    print("ready", flush=True)
    frames: deque[tuple[float, int, bytes]] = deque()
    while True:
        timeout = max(0, frames[0][0] - time.monotonic()) if frames else None
        for source in select.select([0, near, far], [], [], timeout)[0]:
            if source == 0:
                return
            frames.append((time.monotonic() + delay_s, far if source == near else near, os.read(source, 65536)))
        while frames and frames[0][0] <= time.monotonic():
            _, target, frame = frames.popleft()
            with suppress(OSError):  # the device is not up yet
                os.write(target, frame)


if __name__ == "__main__":
    delay_frames(float(sys.argv[1]))

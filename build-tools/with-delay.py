#!/usr/bin/env python3
"""Runs a command in a network namespace of its own, in which each connection on 127.0.0.1 has a round trip.

Usage: build-tools/with-delay.py ROUND_TRIP_MS COMMAND...

All packets pass a tun device and wait in this process, so the kernel needs no netem. It needs Linux, unshare, ip, and
access to /dev/net/tun. The command reaches nothing outside the namespace.
"""

import fcntl
import os
import select
import signal
import struct
import subprocess
import sys
import threading
import time
from collections import deque
from pathlib import Path

DEVICE = "delay"
MAX_PACKET_BYTES = 65_535
MAX_ROUND_TRIP_MS = 10_000

# From linux/if_tun.h.
TUNSETIFF = 0x400454CA
IFF_TUN = 0x0001
IFF_NO_PI = 0x1000

# The first argument of the process inside the namespace.
INSIDE = "--inside"

ROUTES = [
    "link set lo up",
    f"link set {DEVICE} mtu {MAX_PACKET_BYTES} txqueuelen 10000 up",
    f"route add 127.0.0.0/8 dev {DEVICE} src 127.0.0.1 table 100",
    # Packets from the device have waited and are delivered. All others go to the device.
    f"rule add pref 10 iif {DEVICE} lookup local",
    "rule add pref 20 lookup 100",
    "rule add pref 30 lookup local",
    "rule del pref 0",
]


def open_device() -> int:
    """Creates the device, and routes the traffic of 127.0.0.0/8 through it."""
    device = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", DEVICE.encode(), IFF_TUN | IFF_NO_PI))
    for scope in ("all", DEVICE):
        for setting, value in (("route_localnet", "1"), ("accept_local", "1"), ("rp_filter", "0")):
            Path("/proc/sys/net/ipv4/conf", scope, setting).write_text(value)
    subprocess.run(["ip", "-batch", "-"], input="\n".join(ROUTES), text=True, check=True)
    return device


def relay(device: int, delay_seconds: float, child: "subprocess.Popen[bytes]") -> None:
    """Returns each packet to the device after the delay, until the child has ended."""
    ended, running = os.pipe()

    def close_after_child() -> None:
        child.wait()
        os.close(running)

    threading.Thread(target=close_after_child, daemon=True).start()
    packets: deque[tuple[float, bytes]] = deque()
    while True:
        while packets and packets[0][0] <= time.monotonic():
            os.write(device, packets.popleft()[1])
        wait = max(0.0, packets[0][0] - time.monotonic()) if packets else None
        ready = select.select([device, ended], [], [], wait)[0]
        if ended in ready:
            return
        if ready:
            packets.append((time.monotonic() + delay_seconds, os.read(device, MAX_PACKET_BYTES)))


def run_inside(round_trip_ms: float, command: list[str]) -> int:
    device = open_device()
    child = subprocess.Popen(command)
    # The command needs the network to stop its servers, so this process ends after it.
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    signal.signal(signal.SIGTERM, lambda number, frame: child.terminate())
    try:
        os.nice(-10)
    except PermissionError:
        print("with-delay: without root, busy processors make the delay longer", file=sys.stderr)
    try:
        relay(device, round_trip_ms / 2_000, child)
    finally:
        child.terminate()  # if the relay fails, the command must not continue without the delay
    code = child.wait()
    return code if code >= 0 else 128 - code


def main(arguments: list[str]) -> int:
    if arguments[:1] == [INSIDE]:
        return run_inside(float(arguments[1]), arguments[2:])
    if len(arguments) < 2:
        print(__doc__, file=sys.stderr)
        return 2
    if not arguments[0].replace(".", "", 1).isdecimal() or float(arguments[0]) > MAX_ROUND_TRIP_MS:
        print(f"with-delay: ROUND_TRIP_MS is '{arguments[0]}', but must be 0 to {MAX_ROUND_TRIP_MS}", file=sys.stderr)
        return 2
    as_root = [] if os.geteuid() == 0 else ["--map-root-user"]
    os.execvp("unshare", ["unshare", "--net", *as_root, sys.executable, __file__, INSIDE, *arguments])


if __name__ == "__main__":
    try:
        sys.exit(main(sys.argv[1:]))
    except (OSError, subprocess.CalledProcessError) as error:
        sys.exit(f"with-delay: {error}")

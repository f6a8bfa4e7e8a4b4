#!/usr/bin/env python3
"""Measures how a follower that has missed 6 MiB of log catches up behind a narrow link, in Holdfast and in etcd.

Two nodes and this program share a network namespace, and the follower has another one. Each packet between them passes
this process, so the kernel needs no netem. It needs Linux, root, unshare, nsenter, ip, ss and curl.
"""

import argparse
import base64
import fcntl
import json
import os
import random
import select
import socket
import struct
import subprocess
import sys
import tempfile
import threading
import time
from collections import deque
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

HOLDFAST = str(Path(__file__).resolve().parents[2] / "holdfast")
HOSTS = {1: "10.0.0.1", 2: "10.0.0.1", 3: "10.0.0.2"}
VALUES, VALUE_BYTES = 384, 16 << 10
MAX_SECONDS = 180

# A router drops what would wait for longer.
QUEUE_SECONDS = 0.25

# From linux/if_tun.h.
TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x0001, 0x1000


@dataclass(frozen=True)
class Link:
    megabits: float
    round_trip_ms: float = 0
    loss_percent: float = 0

    @staticmethod
    def parse(text: str) -> "Link":
        return Link(*map(float, text.split(",")))


WIDE, CUT = Link(1_000), Link(1_000, 0, 100)


class Relay:
    """Passes the packets between the two namespaces, and counts those to the follower."""

    def __init__(self, follower_pid: int) -> None:
        self.link = WIDE
        self.sent_bytes = 0
        self.near, self.far = self.open_device("near"), self.open_device("far")
        self.inside = ["nsenter", "--net", "--target", str(follower_pid)]
        subprocess.run(["ip", "link", "set", "far", "netns", str(follower_pid)], check=True)
        ends: list[tuple[list[str], str, str]] = [([], "near", HOSTS[1]), (self.inside, "far", HOSTS[3])]
        for prefix, device, host in ends:
            commands = f"link set lo up\naddr add {host}/24 dev {device}\nlink set {device} txqueuelen 10000 up"
            subprocess.run([*prefix, "ip", "-batch", "-"], input=commands, text=True, check=True)
        for source, sink in (self.near, self.far), (self.far, self.near):
            threading.Thread(target=self.forward, args=(source, sink), daemon=True).start()

    @staticmethod
    def open_device(name: str) -> int:
        device = os.open("/dev/net/tun", os.O_RDWR)
        fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", name.encode(), IFF_TUN | IFF_NO_PI))
        return device

    def forward(self, source: int, sink: int) -> None:
        packets: deque[tuple[float, bytes]] = deque()
        free_at = 0.0
        while True:
            while packets and packets[0][0] <= time.monotonic():
                os.write(sink, packets.popleft()[1])
            if not select.select([source], [], [], max(0.0, packets[0][0] - time.monotonic()) if packets else None)[0]:
                continue
            packet, link, now = os.read(source, 2_000), self.link, time.monotonic()
            self.sent_bytes += len(packet) if source == self.near else 0
            if free_at - now < QUEUE_SECONDS and random.uniform(0, 100) >= link.loss_percent:
                free_at = max(free_at, now) + 8 * len(packet) / (link.megabits * 1e6)
                packets.append((free_at + link.round_trip_ms / 2_000, packet))


class Cluster:
    """Three nodes. Node n listens on 7400 + n for clients with HTTP, and on 7410 + n for the others."""

    def __init__(self, folder: Path, relay: Relay, election_ms: int) -> None:
        self.folder, self.relay, self.election_ms = folder, relay, election_ms
        self.processes: dict[int, subprocess.Popen[bytes]] = {}

    def command(self, node: int) -> list[str]:
        raise NotImplementedError

    def position(self, node: int) -> int | None:
        """Returns how much a node has applied, or None if it does not serve."""
        raise NotImplementedError

    def write(self, value: bytes) -> bool:
        raise NotImplementedError

    def inside(self, node: int) -> list[str]:
        return self.relay.inside if node == 3 else []

    def start(self, node: int) -> None:
        with (self.folder / f"n{node}.log").open("ab") as log:
            self.processes[node] = subprocess.Popen(self.inside(node) + self.command(node), stdout=log, stderr=log)

    def stop(self, node: int) -> None:
        self.processes[node].kill()
        self.processes[node].wait()

    def listens(self, node: int) -> bool:
        return bool(subprocess.check_output([*self.inside(node), "ss", "-ltnH", f"sport = :{7400 + node}"]))

    def http(self, node: int, path: str, body: str | None = None) -> str:
        curl = ["curl", "-sf", "--noproxy", "*", "-m", "2", f"http://{HOSTS[node]}:{7400 + node}/{path}"]
        words = self.inside(node) + curl + ([] if body is None else ["-d", "@-"])
        return subprocess.run(words, input=body or "", capture_output=True, text=True, check=False).stdout or "{}"


class Holdfast(Cluster):
    def command(self, node: int) -> list[str]:
        members = [{"id": f"n{n}", "client": f"{at}:{7420 + n}", "raft": f"{at}:{7410 + n}"} for n, at in HOSTS.items()]
        config = {
            "cluster": "catch-up",
            "node": f"n{node}",
            "data": f"n{node}",
            "members": members,
            "bind": {"http": f"{HOSTS[node]}:{7400 + node}", "redis": f"{HOSTS[node]}:{7430 + node}"},
            "access": {"open-to-everybody": "all"},
            "raft": {"election-timeout-min": f"{self.election_ms}ms"},
        }
        file = self.folder / f"n{node}.yaml"
        if not file.exists():
            file.write_text(json.dumps(config))
            subprocess.run([HOLDFAST, "new-cluster", "--config", str(file)], check=True, stdout=subprocess.DEVNULL)
        return [HOLDFAST, "server", "--config", str(file)]

    def position(self, node: int) -> int | None:
        status = json.loads(self.http(node, "v1/node"))
        return int(status["appliedIndex"]) if status.get("serving") else None

    def write(self, value: bytes) -> bool:
        with socket.create_connection((HOSTS[1], 7431)) as redis:
            redis.sendall(b"*3\r\n$3\r\nSET\r\n$3\r\njob\r\n$%d\r\n%b\r\n" % (len(value), value))
            return redis.recv(1_000).startswith(b"+OK")


class Etcd(Cluster):
    def command(self, node: int) -> list[str]:
        client, peer = f"http://{HOSTS[node]}:{7400 + node}", f"http://{HOSTS[node]}:{7410 + node}"
        options = {
            "name": f"n{node}",
            "data-dir": self.folder / f"n{node}",
            "listen-client-urls": client,
            "advertise-client-urls": client,
            "listen-peer-urls": peer,
            "initial-advertise-peer-urls": peer,
            "initial-cluster": ",".join(f"n{n}=http://{at}:{7410 + n}" for n, at in HOSTS.items()),
            "election-timeout": self.election_ms,
            "pre-vote": "true",
        }
        return ["etcd", *(f"--{name}={value}" for name, value in options.items())]

    def position(self, node: int) -> int | None:
        status = json.loads(self.http(node, "v3/maintenance/status", "{}"))
        return int(status["header"]["revision"]) if "leader" in status else None

    def write(self, value: bytes) -> bool:
        return "header" in self.http(1, "v3/kv/put", json.dumps({"key": "am9i", "value": base64.b64encode(value).decode()}))


def wait(condition: Callable[[], object], pause: float = 0.1) -> bool:
    end = time.monotonic() + MAX_SECONDS
    while not condition():
        if time.monotonic() > end:
            return False
        time.sleep(pause)
    return True


def require(condition: Callable[[], object], what: str) -> None:
    if not wait(condition):
        sys.exit(f"catch-up: {what} within {MAX_SECONDS} s")


def measure(cluster: Cluster, link: Link) -> str:
    """Counts from when the follower listens and the link opens, so that the start of its process does not matter."""
    relay = cluster.relay
    relay.link = WIDE
    require(lambda: all(cluster.position(node) for node in HOSTS), "the nodes did not serve")
    cluster.stop(3)
    for _ in range(VALUES):
        require(lambda: cluster.write(os.urandom(VALUE_BYTES)), "a value was not written")
    goal = cluster.position(1) or sys.exit("catch-up: the first node has stopped to serve")
    relay.link = CUT
    cluster.start(3)
    require(lambda: cluster.listens(3), "the follower did not start")
    relay.link, relay.sent_bytes, began = link, 0, time.monotonic()
    has_caught_up = wait(lambda: (cluster.position(3) or 0) >= goal, 0.2)
    seconds = f"{time.monotonic() - began:.1f} s" if has_caught_up else f"not within {MAX_SECONDS} s"
    return f"{seconds}, {relay.sent_bytes / (VALUES * VALUE_BYTES):.2f} times the data"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--systems", nargs="+", choices=["holdfast", "etcd"], default=["holdfast", "etcd"])
    parser.add_argument(
        "--links",
        nargs="+",
        type=Link.parse,
        default=[Link(1), Link(8), Link(100), Link(100, 150, 0.5)],
        metavar="MBIT[,ROUND_TRIP_MS[,LOSS_PERCENT]]",
    )
    parser.add_argument("--election-timeout", type=int, default=1_000, metavar="MS")
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if not options.inside:
        subprocess.run([HOLDFAST, "--version"], check=True)  # a build needs the real network
        os.execvp("unshare", ["unshare", "--net", sys.executable, *sys.argv, "--inside"])
    with subprocess.Popen(["unshare", "--net", "cat"], stdin=subprocess.PIPE) as far:
        require(lambda: os.readlink(f"/proc/{far.pid}/ns/net") != os.readlink("/proc/self/ns/net"), "no namespace was made")
        relay = Relay(far.pid)
        for system in options.systems:
            with tempfile.TemporaryDirectory() as folder:
                cluster = (Holdfast if system == "holdfast" else Etcd)(Path(folder), relay, options.election_timeout)
                try:
                    for node in HOSTS:
                        cluster.start(node)
                    for link in options.links:
                        conditions = f"{link.megabits:g} Mbit/s, {link.round_trip_ms:g} ms, {link.loss_percent:g} % loss"
                        print(f"{system}, {conditions}: {measure(cluster, link)}", flush=True)
                finally:
                    for node in cluster.processes:
                        cluster.stop(node)


if __name__ == "__main__":
    main()

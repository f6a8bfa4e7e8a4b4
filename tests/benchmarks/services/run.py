#!/usr/bin/env python3
"""Measures a small HTTP service in each language, which takes one lock for each request and works for 20 ms.

A request succeeds if it gets status 200 within its deadline of 1 s. Four callers without a pause first find the
capacity of the lock. Requests then arrive at a fixed rate: 80 % of that capacity while the cluster is healthy, while a
follower is frozen and while the leader is frozen, and twice the capacity in overload. The frozen follower is the
first address of the service.

It starts three nodes on this machine. It needs a JDK, Go, and Node.js after `npm ci` in integrations/node.
"""

import argparse
import asyncio
import json
import os
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import urllib.request
from contextlib import ExitStack, suppress
from itertools import pairwise
from pathlib import Path
from typing import Any

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]
CLIENTS = "java", "threads", "asyncio", "node", "go"
DEADLINE = 1
MAX_GAP = 0.5  # a longer time without a success is an interruption
HTTP_OFFSET, RAFT_OFFSET = 30, 10


def free_ports() -> int:
    """Returns a port that has 60 free ones after it, below those that the system gives to connections."""
    for first in range(24_000, 30_000, 100):
        with suppress(OSError):
            for port in range(first, first + 60):
                socket.create_server(("127.0.0.1", port)).close()
            return first
    sys.exit("no free ports from 24000 to 30000")


def start(stack: ExitStack, command: list[str], log: Path, variables: dict[str, str]) -> "subprocess.Popen[bytes]":
    environment = {name: value for name, value in os.environ.items() if not name.startswith("HOLDFAST_")}
    output = stack.enter_context(log.open("w"))
    process = subprocess.Popen(command, env=environment | variables, stdout=output, stderr=output)
    stack.callback(process.wait)
    stack.callback(process.kill)
    return process


class Cluster:
    def __init__(self, stack: ExitStack, folder: Path, port: int) -> None:
        self.port = port
        members = [
            {"id": f"n{i}", "client": f"127.0.0.1:{port + i}", "raft": f"127.0.0.1:{port + RAFT_OFFSET + i}"}
            for i in (1, 2, 3)
        ]
        self.nodes = {}
        for i in 1, 2, 3:
            http = f"127.0.0.1:{port + HTTP_OFFSET + i}"
            config = {"cluster": "services", "node": f"n{i}", "data": f"data{i}", "members": members}
            file = folder / f"n{i}.yaml"
            file.write_text(json.dumps(config | {"bind": {"http": http}}))
            command = [str(ROOT / "holdfast"), "server", "--config", str(file)]
            self.nodes[i] = start(stack, command, folder / f"n{i}.log", {"HOLDFAST_BUILD": "never"})

    def status(self, node: int) -> Any:
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(f"http://127.0.0.1:{self.port + HTTP_OFFSET + node}/v1/node", timeout=3) as answer:
            return json.load(answer)

    def await_leader(self) -> int:
        """Waits until all nodes serve and name the same leader."""
        end = time.monotonic() + 90
        while time.monotonic() < end:
            with suppress(OSError):
                leaders = {it.get("serving") and it.get("leaderId") for it in map(self.status, self.nodes)}
                if len(leaders) == 1 and all(leaders):
                    return int(leaders.pop()[1:])
            time.sleep(0.2)
        sys.exit("the cluster has no leader after 90 s")


async def request(port: int) -> bool:
    start = time.monotonic()
    try:
        reader, writer = await asyncio.open_connection("127.0.0.1", port)
        try:
            writer.write(b"GET / HTTP/1.0\r\n\r\n")
            status = await asyncio.wait_for(reader.readline(), 30)
        finally:
            writer.close()
    except (OSError, asyncio.TimeoutError):
        return False
    return b" 200 " in status and time.monotonic() - start <= DEADLINE


async def capacity(port: int, seconds: int) -> float:
    async def caller() -> int:
        count, end = 0, time.monotonic() + seconds
        while time.monotonic() < end:
            count += await request(port)
        return count

    counts: list[int] = await asyncio.gather(*(caller() for _ in range(4)))
    return sum(counts) / seconds


async def offer(port: int, rate: float, seconds: int) -> list[float]:
    """Sends requests at a fixed rate, and returns the times of the successes within that period."""
    start, successes, requests = time.monotonic(), [], []

    async def send() -> None:
        if await request(port):
            successes.append(time.monotonic() - start)

    for i in range(int(rate * seconds)):
        await asyncio.sleep(start + i / rate - time.monotonic())
        requests.append(asyncio.create_task(send()))
    await asyncio.gather(*requests)
    return [it for it in successes if it < seconds]


async def offer_with_freeze(port: int, rate: float, seconds: int, node: "subprocess.Popen[bytes]") -> list[float]:
    """The node freezes after one second, so that requests are open. The times count from then."""
    asyncio.get_running_loop().call_later(1, node.send_signal, signal.SIGSTOP)
    try:
        return [it - 1 for it in await offer(port, rate, seconds + 1) if it >= 1]
    finally:
        node.send_signal(signal.SIGCONT)


def report(client: str, phase: str, successes: list[float], seconds: int, result: str) -> None:
    counts = " ".join(f"{sum(int(it) == second for it in successes):3}" for second in range(seconds))
    print(f"{client:8} {phase:16} {counts:40} {result}", flush=True)


def recovery(successes: list[float], seconds: int) -> str:
    times = [0, *successes, seconds]
    back = max([later for earlier, later in pairwise(times) if later - earlier > MAX_GAP], default=0)
    if back == seconds:
        return f"not back after {seconds} s"
    return f"back after {back:.1f} s" if back else "no interruption"


async def measure(client: str, port: int, cluster: Cluster, follower: int, warm: int, seconds: int) -> None:
    end = time.monotonic() + 60
    while not await request(port):
        if time.monotonic() > end:
            sys.exit(f"the service for {client} does not answer")
        await asyncio.sleep(0.2)
    await capacity(port, warm)
    most = await capacity(port, 3)
    successes = await offer(port, 0.8 * most, seconds)
    healthy = len(successes) / seconds
    report(client, "healthy", successes, seconds, f"{healthy:.1f} a second; the capacity is {most:.1f}")
    successes = await offer(port, 2 * most, seconds)
    # The queue grows during the first two seconds.
    share = sum(it >= 2 for it in successes) / (seconds - 2) / max(healthy, 0.1)
    report(client, "overload", successes, seconds, f"{share:.0%} of the healthy rate")
    for phase in "frozen follower", "frozen leader":
        leader = cluster.await_leader()
        frozen = leader if phase == "frozen leader" else follower if follower != leader else follower % 3 + 1
        successes = await offer_with_freeze(port, 0.8 * most, seconds + 2, cluster.nodes[frozen])
        report(client, phase, successes, seconds + 2, recovery(successes, seconds + 2))
        cluster.await_leader()
        await capacity(port, 2)


def command_of(client: str, folder: Path) -> list[str]:
    """Builds a service if it needs that."""
    if client == "java":
        lib = ROOT / "cli/target/holdfast/lib"
        jars = os.pathsep.join(str(lib / it) for it in (lib / "client-jars").read_text().split())
        java = str(Path(os.environ["JAVA_HOME"], "bin/java")) if "JAVA_HOME" in os.environ else "java"
        return [java, "-XX:+UseSerialGC", "-cp", jars, str(HERE / "Service.java")]
    if client == "go":
        subprocess.run(["go", "build", "-C", HERE, "-o", folder / "service", "."], check=True)
        return [str(folder / "service")]
    if client == "node":
        subprocess.run(["node", "build.js"], cwd=ROOT / "integrations/node", check=True)
        return ["node", str(HERE / "service.mjs")]
    return [sys.executable, "-B", str(HERE / "service.py"), client]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--clients", nargs="+", choices=CLIENTS, default=CLIENTS, help="default: all")
    parser.add_argument("--seconds", type=int, default=8, help="of a phase; a freeze lasts 2 s longer (default: 8)")
    parser.add_argument("--warm", type=int, default=15, help="seconds of load for the new nodes (default: 15)")
    options = parser.parse_args()
    if options.seconds < 3 or options.warm < 1:
        parser.error("--seconds must be at least 3, and --warm at least 1")
    for program in {"go", "node"}.intersection(options.clients):
        if not shutil.which(program):
            parser.error(f"{program} is not in PATH; install it, or leave it out with --clients")
    subprocess.run([ROOT / "holdfast", "--version"], check=True)  # builds the node and the Java client
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    with ExitStack() as stack:
        folder, port = Path(stack.enter_context(tempfile.TemporaryDirectory())), free_ports()
        commands = {it: command_of(it, folder) for it in options.clients}
        cluster = Cluster(stack, folder, port)
        print(f"{'client':8} {'phase':16} successful requests in each second")
        for i, (client, command) in enumerate(commands.items()):
            follower = cluster.await_leader() % 3 + 1
            endpoints = ",".join(f"127.0.0.1:{port + (follower + it - 1) % 3 + 1}" for it in range(3))
            variables = {"HOLDFAST_ENDPOINTS": endpoints, "PYTHONPATH": str(ROOT / "integrations/python/src")}
            with ExitStack() as service:
                own = port + 50 + i
                start(service, [*command, str(own)], folder / f"{client}.log", variables)
                asyncio.run(measure(client, own, cluster, follower, 2 if i else options.warm, options.seconds))


if __name__ == "__main__":
    main()

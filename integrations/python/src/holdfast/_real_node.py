"""A real node, for the integration tests of an application."""

from __future__ import annotations

import json
import socket
import subprocess
import tempfile
import time
from contextlib import ExitStack
from http.client import HTTPConnection, HTTPException
from pathlib import Path

from . import aio
from ._client import Client, connect
from ._errors import HoldfastError

_MAX_STARTS = 5  # another process can take a port that was free
_MAX_START_SECONDS = 120


class RealNode:
    """Starts the program `holdfast` from the PATH on free ports, and returns when it grants locks.

    Use it in a `with` statement, or call `stop`. With pytest, use the fixture `holdfast_node` instead.
    """

    def __init__(self) -> None:
        self._cleanup = ExitStack()
        for starts in range(1, _MAX_STARTS + 1):
            client, raft, http = _free_addresses(3)
            self.endpoint = f"http://{http}"
            """Its HTTP port, for `holdfast.connect`."""
            self.env = {"HOLDFAST_ENDPOINTS": client, "HOLDFAST_HTTP_ENDPOINTS": self.endpoint}
            """The variables with which a client or the command finds it."""
            try:
                self._start(client, raft, http)
                return
            except BaseException as e:
                self.stop()
                if starts == _MAX_STARTS or "in use" not in str(e):
                    raise

    def _start(self, client: str, raft: str, http: str) -> None:
        folder = Path(self._cleanup.enter_context(tempfile.TemporaryDirectory(prefix="holdfast-test-")))
        config, log = folder / "n1.yaml", folder / "node.log"
        members = [{"id": "n1", "client": client, "raft": raft}]
        settings = {"cluster": "test", "node": "n1", "data": "data", "members": members, "bind": {"http": http}}
        config.write_text(json.dumps(settings), "utf-8")
        try:
            with log.open("wb") as output:
                command = ["holdfast", "server", "--config", str(config)]
                process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=output, stderr=output)
        except OSError as e:
            raise HoldfastError(f"the node cannot start: {e}; install the program holdfast") from e
        self._cleanup.callback(process.wait)
        self._cleanup.callback(process.kill)  # its data is deleted anyway
        end = time.monotonic() + _MAX_START_SECONDS
        while not _is_ready(http):
            if process.poll() is not None or time.monotonic() > end:
                problem = f"is not ready after {_MAX_START_SECONDS} s" if process.poll() is None else "has ended"
                raise HoldfastError(f"the node {problem}; its output is:\n{log.read_text('utf-8', 'replace')}")
            time.sleep(0.05)

    def connect(self) -> Client:
        """Returns a new client, which `stop` closes. It reads no settings from the environment."""
        client = connect(
            self.endpoint,
            access_token="",
            access_token_file="",
            tls_ca="",
            tls_certificate="",
            tls_key="",
            cluster_identity="",
        )
        return self._cleanup.enter_context(client)

    def connect_async(self) -> aio.Client:
        """Like `connect`, for asyncio."""
        return aio.Client(self.connect())

    def stop(self) -> None:
        """Closes its clients, stops the node, and deletes its data."""
        self._cleanup.close()

    def __enter__(self) -> RealNode:  # noqa: PYI034 (Self needs Python 3.11)
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()


def _free_addresses(count: int) -> list[str]:
    with ExitStack() as stack:
        servers = [stack.enter_context(socket.create_server(("127.0.0.1", 0))) for _ in range(count)]
        addresses = [f"127.0.0.1:{it.getsockname()[1]}" for it in servers]
    return addresses


def _is_ready(address: str) -> bool:
    connection = HTTPConnection(address, timeout=1)
    try:
        connection.request("GET", "/readyz")
        return connection.getresponse().status == 200
    except (OSError, HTTPException):
        return False
    finally:
        connection.close()

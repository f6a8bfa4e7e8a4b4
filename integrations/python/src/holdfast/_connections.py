"""Connections to nodes, and the words for their errors."""

from __future__ import annotations

import http.client
import io
import re
import socket
import ssl
from contextlib import suppress
from functools import cached_property
from typing import Any, cast
from urllib.parse import SplitResult

from ._names import Names
from ._timing import now

_RECEIVE_BYTES = 16_384
_USUAL_HEAD = re.compile(
    rb"HTTP/1\.1 ([24]0[09]) [^\r\n]*\r\ncontent-type: application/(?:problem\+)?json\r\n"
    rb"(?:(?!transfer-encoding|connection|content-length)[a-z-]+: [^\r\n]*\r\n)*"
    rb"content-length: ([0-9]{1,9})\r\n(?:idempotency-key: [^\r\n]*\r\n)?\r\n"
)
"""How a node begins its answers. A proxy can send other headers, or spell them in another way."""


class _Received(io.RawIOBase):
    """Gives `http.client` a response whose first bytes were already read from the socket."""

    def __init__(self, first: bytes, sock: socket.socket) -> None:
        self._first, self._sock = io.BytesIO(first), sock

    def makefile(self, _mode: str) -> io.BufferedIOBase:
        return io.BufferedReader(self)

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int:
        return self._first.readinto(buffer) or self._sock.recv_into(buffer)


class Connection(http.client.HTTPConnection):
    """A connection whose `connect` continues the TLS handshake if it is called again after a timeout."""

    def __init__(
        self, url: SplitResult, timeout: float, names: Names, tls: ssl.SSLContext | None, slot: int = 0
    ) -> None:
        self.default_port = http.client.HTTPS_PORT if tls else http.client.HTTP_PORT
        super().__init__(url.netloc, timeout=timeout)
        self.created, self.tls, self._names = now(), tls, names
        self._netloc, self._slot = url.netloc, slot
        self._received: bytes | None = None

    @cached_property
    def _host(self) -> str:
        """The header `Host`, as `http.client` writes it."""
        host = self._netloc.removesuffix(f":{self.default_port}")
        return re.sub(r"%[^\]]*", "", host) if host.isascii() else host.encode("idna").decode()

    def connect(self) -> None:
        # Another kind of context can verify the certificate in `wrap_socket`, so its handshake cannot be deferred.
        defers = type(self.tls) is ssl.SSLContext
        if not self.sock:
            self.sock = self._names.connect(self.host, self.port, self.timeout or 0, self._slot)
            self.sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self.sock.settimeout(self.timeout)
            if self.tls:
                name = self.host.removesuffix(".")  # TLS forbids the final dot of an absolute name
                self.sock = self.tls.wrap_socket(self.sock, server_hostname=name, do_handshake_on_connect=not defers)
        if defers and isinstance(self.sock, ssl.SSLSocket):
            self.sock.settimeout(self.timeout)
            self.sock.do_handshake()

    def send_request(self, target: str, headers: str, body: bytes | None, timeout: float) -> None:
        """Sends a GET, or a POST with a body, on the open connection."""
        self._set_timeout(timeout)
        head = f"{target} HTTP/1.1\r\nHost: {self._host}\r\nAccept-Encoding: identity\r\n{headers}"
        if body is None:
            self.sock.sendall(f"GET {head}\r\n".encode("ascii"))
        else:
            self.sock.sendall(f"POST {head}Content-Length: {len(body)}\r\n\r\n".encode("ascii") + body)

    def _set_timeout(self, timeout: float) -> None:
        if self.sock.gettimeout() != timeout:
            self.sock.settimeout(timeout)

    def has_response(self) -> bool:
        """Waits for the first bytes of the response, as long as the timeout of the request."""
        with suppress(socket.timeout):
            self._received = self.sock.recv(_RECEIVE_BYTES)
        return self._received is not None

    def receive(self, timeout: float) -> tuple[int, bytes | None]:
        """Returns the status of the response, and its body if it is JSON.

        `http.client` needs more processor time than all the rest of a call, so it reads only the unusual responses.
        """
        sock = self.sock
        self._set_timeout(timeout)
        received, self._received = sock.recv(_RECEIVE_BYTES) if self._received is None else self._received, None
        usual = _USUAL_HEAD.match(received)
        if usual and len(received) == usual.end() + int(usual[2]):
            return int(usual[1]), received[usual.end() :]
        with http.client.HTTPResponse(cast(socket.socket, _Received(received, sock))) as response:
            response.begin()
            text = response.read()
        # Close the connection after an interim status (1xx). Otherwise the final answer could be mistaken for the
        # answer to the next request.
        if response.will_close or received[9:10] in (b"", b"1"):
            self.close()
        return response.status, text if "json" in response.getheader("Content-Type", "") else None

    def can_continue(self, error: BaseException) -> bool:
        """Tells whether `connect` has only timed out in its handshake."""
        return isinstance(error, socket.timeout) and isinstance(self.sock, ssl.SSLSocket)

    def explain(self, error: BaseException) -> str:
        if isinstance(error, ssl.SSLCertVerificationError):
            advice = "check HOLDFAST_TLS_CA or tls_ca, and the host name"
            if "key usage" in str(error):
                advice = "`holdfast doctor` shows how to repair the authority"
            return f"its certificate is not trusted: {error}; {advice}"
        if isinstance(error, ssl.SSLError) and re.search("ALERT_.*(CERTIFICATE|UNKNOWN_CA)", str(error)):
            advice = "check HOLDFAST_TLS_CERTIFICATE or tls_certificate"
            return f"it refuses the certificate of this client: {error}; {advice}"
        if isinstance(error, ConnectionResetError) and not self.tls:
            return f"{error}; if this port uses TLS, set HOLDFAST_TLS_CA or tls_ca"
        if type(error) is http.client.BadStatusLine:
            return "this port does not speak HTTP/1; use the HTTP port of the node, such as 7431"
        return str(error) or type(error).__name__

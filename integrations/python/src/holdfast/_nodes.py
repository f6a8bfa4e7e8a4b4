"""Sends requests to the nodes of one cluster, and repeats them at the next node if one fails."""

from __future__ import annotations

import http.client
import json
import os
import re
import socket
import ssl
import time
from contextlib import suppress
from pathlib import Path
from typing import Any, Callable, NamedTuple
from urllib.parse import SplitResult, urlsplit

from ._errors import Denied, HoldfastError, InvalidArgument, Unavailable

Json = dict[str, Any]

_HTTP_PORT_OFFSET = 30
_MAX_IDLE_CONNECTIONS = 8
_ERRORS = {400: InvalidArgument, 401: Denied, 403: Denied}
_TEMPORARY = ("", "FEATURE_LEVEL_TOO_LOW", "OVERLOADED", "REQUEST_TOO_SLOW")  # an error of a proxy has no reason
_NOT_SENT = (ConnectionRefusedError, socket.gaierror, ssl.SSLCertVerificationError)


class Sent(NamedTuple):
    """The clocks just before a request was sent. Only the wall clock runs while the machine is suspended."""

    monotonic: float
    wall: float


class Answer(NamedTuple):
    body: Json
    sent: Sent


def setting(given: object, variable: str) -> str:
    return os.environ.get("HOLDFAST_" + variable, "").strip() if given is None else str(given)


def tls_context(ca: str, certificate: str, key: str) -> ssl.SSLContext:
    try:
        context = ssl.create_default_context(cafile=None if ca in ("", "system") else ca)
        if certificate or key:
            context.load_cert_chain(certificate, key or None)
    except OSError as e:
        raise InvalidArgument(f"cannot use the TLS files {[it for it in (ca, certificate, key) if it]}: {e}") from e
    return context


def parse_endpoints(given: tuple[str, ...], has_tls: bool) -> list[SplitResult]:
    if not all(isinstance(it, str) for it in given):
        raise InvalidArgument('each endpoint must be a string, as in connect("http://lock-1:7431", "lock-2:7431")')
    text = ",".join(given) or setting(None, "HTTP_ENDPOINTS")
    # The command line names the client ports. By convention, the HTTP ports have a fixed distance from them.
    offset = 0 if text else _HTTP_PORT_OFFSET
    text = text or setting(None, "ENDPOINTS") or "127.0.0.1:7401,127.0.0.1:7402,127.0.0.1:7403"
    urls = []
    for word in re.findall(r"[^,\s]+", text) or [text]:
        shown = re.sub(r"(?<=\?).*", "...", re.sub(r"^(\w+://)?.*@", r"\1...@", word))  # without credentials
        try:
            url = urlsplit(word if "://" in word else ("https://" if has_tls else "http://") + word)
            port = (url.port or (7401 if offset else 443 if url.scheme == "https" else 80)) + offset
            if url.scheme not in ("http", "https") or not url.hostname or "@" in url.netloc or url.query:
                raise ValueError
        except ValueError:
            raise InvalidArgument(f"endpoint is {shown!r}; it must be like http://lock-1:7431") from None
        if has_tls and url.scheme == "http":
            raise InvalidArgument(f"endpoint is {shown!r}, but a TLS file is set; it must begin with https://")
        host = f"[{url.hostname}]" if ":" in url.hostname else url.hostname
        urls.append(url._replace(netloc=f"{host}:{port}", path=url.path.rstrip("/")))
    return urls


class Nodes:
    """The nodes of one cluster. Any thread can use it; it needs no lock, so a fork cannot leave one locked."""

    def __init__(self, urls: list[SplitResult], tls: ssl.SSLContext | None, token: str, token_file: str) -> None:
        self.cluster_id = ""
        self._urls, self._tls, self._token, self._token_file = urls, tls, token, token_file
        self._current = 0
        self._idle: dict[tuple[int, int], list[http.client.HTTPConnection]] = {}
        self._headers()

    def call(
        self, path: str, body: Json | None, timeout: float, each: float, is_over: Callable[[], bool] = lambda: False
    ) -> Answer:
        """Repeats a request for `timeout` seconds, and waits up to `each` seconds for one node."""
        end = time.monotonic() + timeout
        data = None if body is None else json.dumps(body).encode()
        problems: dict[int, str] = {}
        other_clusters: dict[int, str] = {}
        may_have_happened = False
        pause = 0.01
        while True:
            node, headers, sent = self._current, self._headers(), Sent(time.monotonic(), time.time())
            try:
                status, answer = self._exchange(node, path, data, headers, each)
            except (OSError, http.client.HTTPException, ValueError) as e:
                may_have_happened |= not isinstance(e, _NOT_SENT)
                problems[node] = str(e) or type(e).__name__
            else:
                if status == 200:
                    cluster = answer.get("header", answer).get("clusterId") or self.cluster_id
                    other_clusters[node] = cluster
                    # If all addresses lead to another cluster, the own one was restored from a backup or replaced.
                    is_everywhere = list(other_clusters.values()) == [cluster] * len(self._urls)
                    if self.cluster_id in ("", cluster) or is_everywhere:
                        self.cluster_id = cluster
                        return Answer(answer, sent)
                    problems[node] = f"it belongs to the cluster {cluster}, not to {self.cluster_id}"
                else:
                    reason = answer.get("reason", "")
                    may_have_happened |= answer.get("mayHaveHappened", not reason)
                    problems[node] = answer.get("detail", f"HTTP status {status}")
                    if status < 500 and reason not in _TEMPORARY:
                        if status in (401, 403, 404):  # the fault can be that of this address alone
                            self._current = (node + 1) % len(self._urls)
                        error = _ERRORS.get(status, HoldfastError) if reason != "TOO_LATE" else HoldfastError
                        raise error(problems[node], reason, may_have_happened and body is not None)
            self._current = (node + 1) % len(self._urls)
            if time.monotonic() + pause >= end or is_over():
                details = "; ".join(f"{self._urls[it].geturl()}: {problem}" for it, problem in problems.items())
                raise Unavailable(f"no node answers ({details})", "UNAVAILABLE", may_have_happened and body is not None)
            time.sleep(pause)
            pause = min(2 * pause, 0.2)

    def _headers(self) -> dict[str, str]:
        try:
            # The file is read each time, so that a token can be replaced while the program runs.
            token = (Path(self._token_file).read_text("utf-8-sig") if self._token_file else self._token).strip()
        except (OSError, ValueError) as e:
            raise InvalidArgument(f"cannot read the access token file {self._token_file}: {e}") from e
        if not re.fullmatch(r"[!-~]+" if self._token_file else r"[!-~]*", token):
            raise InvalidArgument(f"the access token {self._token_file} must be one word of printable ASCII")
        return {"Content-Type": "application/json", **({"Authorization": "Bearer " + token} if token else {})}

    def _exchange(
        self, node: int, path: str, data: bytes | None, headers: dict[str, str], timeout: float
    ) -> tuple[int, Json]:
        url = self._urls[node]
        # A child process must not use the connections of its parent.
        idle = self._idle.setdefault((os.getpid(), node), [])
        try:
            connection = idle.pop()
            connection.sock.settimeout(timeout)
        except IndexError:
            if url.scheme == "https":
                connection = http.client.HTTPSConnection(url.netloc, timeout=timeout, context=self._tls)
            else:
                connection = http.client.HTTPConnection(url.netloc, timeout=timeout)
        try:
            connection.request("GET" if data is None else "POST", f"{url.path}/v1/{path}", data, headers)
            response = connection.getresponse()
            text = response.read()
        except BaseException:
            connection.close()
            self._close(idle)  # they are probably broken too
            raise
        if connection.sock and len(idle) < _MAX_IDLE_CONNECTIONS:
            idle.append(connection)
        else:
            connection.close()
        answer = json.loads(text) if "json" in response.getheader("Content-Type", "") else None
        # The success of another service must not count as a renewal.
        if not isinstance(answer, dict) or (response.status == 200 and not answer.keys() & {"header", "nodeId"}):
            raise http.client.HTTPException(f"the answer with HTTP status {response.status} is not from Holdfast")
        return response.status, answer

    @staticmethod
    def _close(idle: list[http.client.HTTPConnection]) -> None:
        with suppress(IndexError):
            while True:
                idle.pop().close()

    def close(self) -> None:
        for idle in list(self._idle.values()):
            self._close(idle)

"""Sends requests to the nodes of one cluster, and repeats them at the next node if one fails."""

from __future__ import annotations

import http.client
import json
import math
import os
import re
import socket
import ssl
import time
from collections.abc import Callable, Iterable
from contextlib import closing, suppress
from pathlib import Path
from typing import Any, NamedTuple
from urllib.parse import SplitResult, urlencode, urlsplit

from . import _timing as timing
from ._call_limit import CallLimit
from ._errors import Denied, HoldfastError, InvalidArgument, Unavailable
from ._timing import now

Json = dict[str, Any]

_LAST_OPINION_SECONDS = 0.5  # for the id of a node, after most addresses have agreed
_LEASE_TIME_MAX_AGE = 10
_MAX_EVENT_WAIT = 5
_HTTP_PORT_OFFSET = 30
_MAX_CALLS = 64  # at the same time on one route; each has a connection
_ERRORS = {400: InvalidArgument, 401: Denied, 403: Denied}
_TEMPORARY = ("", "FEATURE_LEVEL_TOO_LOW", "OVERLOADED", "REQUEST_TOO_SLOW")  # an error of a proxy has no reason
_NO_ANSWER = (OSError, http.client.HTTPException, ValueError)


class Answer(NamedTuple):
    body: Json
    sent: float
    """The time just before the request was sent."""
    cluster_id: str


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


class _TlsConnection(http.client.HTTPSConnection):
    """A connection whose `connect` continues the handshake if it is called again after a timeout."""

    def __init__(self, address: str, timeout: float, context: ssl.SSLContext) -> None:
        super().__init__(address, timeout=timeout, context=context)
        self.created, self._tls = now(), context

    def connect(self) -> None:
        if not self.sock:
            http.client.HTTPConnection.connect(self)
            self.sock = self._tls.wrap_socket(self.sock, server_hostname=self.host, do_handshake_on_connect=False)
        self.sock.settimeout(self.timeout)
        self.sock.do_handshake()


class Route:
    """The preferred node and the open connections for one kind of requests, in the process that has created it."""

    def __init__(self, node: int = 0) -> None:
        self.node = node
        self.idle: dict[int, list[http.client.HTTPConnection]] = {}
        self.opening: dict[int, list[_TlsConnection]] = {}
        """By node, the connections whose handshake has outlasted an attempt. The next attempt continues it."""
        self.calls = CallLimit(_MAX_CALLS)
        # One caller at a time asks for the lease time, or compares the clusters of the nodes. The others use its result.
        self.discovery, self.comparison = CallLimit(1), CallLimit(1)
        self._pid = os.getpid()

    @property
    def is_inherited(self) -> bool:
        # Fork hooks do not suffice: uWSGI forks without them, and the greenlets of gevent survive a fork.
        return self._pid != os.getpid()

    def check_process(self) -> None:
        if self.is_inherited:
            raise HoldfastError("the call belongs to the parent process", "CANCELLED")

    def close(self) -> None:
        _close_all([*self.idle.values(), *self.opening.values()])


def _close_all(pools: Iterable[list[Any]]) -> None:
    for pool in pools:
        with suppress(IndexError):
            while True:
                pool.pop().close()


class _Retry(Exception):
    """One node has failed, and another one can succeed."""

    def __init__(self, problem: str, may_have_happened: bool) -> None:
        super().__init__(problem)
        self.may_have_happened = may_have_happened


def first_token(content: bytes) -> str:
    """Reads a file of access tokens as a node does: "#" begins a comment at the start of a line or after a space."""
    text = content.decode("utf-16" if content[:2] in (b"\xff\xfe", b"\xfe\xff") else "utf-8-sig", "replace")
    return re.sub(r"(?m)(^|[ \t])#.*", "", text).strip().partition("\n")[0].strip()


class Nodes:
    """The nodes of one cluster. Any thread can use it; it needs no lock, so a fork cannot leave one locked."""

    def __init__(self, urls: list[SplitResult], tls: ssl.SSLContext | None, token: str, token_file: str) -> None:
        self.cluster_id = ""
        self.round_trip: float | None = None
        """The shortest time in which a node has responded."""
        self._urls, self._tls, self._token, self._token_file = urls, tls, token, token_file
        self._cluster_of: dict[int, str] = {}
        self._lease_time = "0", -math.inf
        self._last_token = self._read_token()

    def call(
        self,
        route: Route,
        path: str,
        body: Json | None,
        timeout: float,
        attempt_timeout: float | None = None,
        is_over: Callable[[], bool] = lambda: False,
        open_for: float = 0,
    ) -> Answer:
        """Repeats a request for `timeout` seconds, and waits up to `attempt_timeout` seconds for one node.

        Up to `open_for` seconds of the first attempt do not count, because a healthy node keeps the request open.
        """
        start = now()
        end = start + timeout
        problems: dict[str, str] = {}
        may_have_happened = False
        pause = timing.FIRST_RETRY_PAUSE
        while True:
            node = route.node
            try:
                return self._attempt(route, node, path, body, attempt_timeout or timing.attempt_time(timeout))
            except HoldfastError as e:
                e.may_have_happened = body is not None and (may_have_happened or e.may_have_happened)
                raise
            except _Retry as e:
                may_have_happened |= body is not None and e.may_have_happened
                if not problems:
                    end += min(open_for, now() - start)
                problems[self._urls[node].geturl()] = str(e)
            details = "; ".join(f"{url}: {problem}" for url, problem in problems.items())
            route.calls.failure = route.discovery.failure = details
            route.node = (node + 1) % len(self._urls)
            delay = timing.with_jitter(pause)
            if now() + delay >= end or is_over():
                raise Unavailable(f"no node answers ({details})", "UNAVAILABLE", may_have_happened)
            time.sleep(delay)
            pause = min(2 * pause, timing.MAX_RETRY_PAUSE)

    def _attempt(self, route: Route, node: int, path: str, body: Json | None, timeout: float) -> Answer:
        sent = now()
        status, answer = self._exchange(route, node, path, body, timeout)
        if status != 200:
            raise self._failure(route, node, status, answer)
        cluster = answer.get("header", answer).get("clusterId") or self.cluster_id
        if cluster and not self.cluster_id:
            with route.comparison.permit(sent, math.inf):
                if not self.cluster_id:
                    self._compare_clusters(route, node, cluster)
        if not self._accepts_cluster(node, cluster):
            raise _Retry(f"it belongs to the cluster {cluster}, not to {self.cluster_id}", False)
        if "header" in answer:
            self._lease_time = answer["header"].get("leaseTime", "0"), sent
        route.calls.answered_at, route.calls.failure, route.discovery.failure = now(), "", ""
        _close_all([pool for other, pool in list(route.opening.items()) if other != node])  # no longer needed
        return Answer(answer, sent, cluster)

    def _failure(self, route: Route, node: int, status: int, problem: Json) -> Exception:
        reason, detail = problem.get("reason", ""), problem.get("detail", f"HTTP status {status}")
        may_have_happened = problem.get("mayHaveHappened", not reason)
        if reason == "OTHER_CLUSTER":
            self._accepts_cluster(node, problem["metadata"]["cluster_id"])
        if status >= 500 or reason in (*_TEMPORARY, "OTHER_CLUSTER"):
            return _Retry(detail, may_have_happened)
        if status in (401, 403, 404):  # the fault can be that of this address alone
            route.node = (node + 1) % len(self._urls)
        if reason == "TOO_LATE":
            self._lease_time = "0", -math.inf
            return HoldfastError(detail, reason, may_have_happened)
        return _ERRORS.get(status, HoldfastError)(detail, reason, may_have_happened)

    def _compare_clusters(self, route: Route, first: int, cluster: str) -> None:
        """Adopts the cluster of the first answer, unless another address leads to another one."""
        agreeing = 1
        for node in (it for it in range(len(self._urls)) if it != first):
            timeout = _LAST_OPINION_SECONDS if 2 * agreeing > len(self._urls) else timing.MAX_ATTEMPT
            timeout = timing.allow_for_distance(timeout, self.round_trip)
            with suppress(_Retry):
                other = self._exchange(route, node, "node", None, timeout)[1].get("clusterId")
                if other and other != cluster:
                    raise InvalidArgument(
                        f"{self._urls[first].geturl()} belongs to the cluster {cluster}, and"
                        f" {self._urls[node].geturl()} to {other}: name the nodes of one cluster only",
                        "OTHER_CLUSTER",
                    )
                agreeing += other == cluster
        self.cluster_id = self.cluster_id or cluster

    def _accepts_cluster(self, node: int, cluster: str) -> bool:
        self._cluster_of[node] = cluster
        # If all addresses lead to another cluster, the own one was restored from a backup or replaced.
        if cluster != self.cluster_id and list(self._cluster_of.values()) == [cluster] * len(self._urls):
            self.cluster_id, self._lease_time = cluster, ("0", -math.inf)
        return cluster == self.cluster_id

    def recent_lease_time(self) -> str | None:
        lease_time, seen = self._lease_time
        return lease_time if now() - seen <= _LEASE_TIME_MAX_AGE else None

    def lease_time(self, route: Route, timeout: float, is_over: Callable[[], bool]) -> str:
        """Returns a recent lease time. If none is known, one caller asks a node, and the others wait for it."""
        known = self.recent_lease_time()
        if known:
            return known
        with route.discovery.permit(now(), timeout) as left:
            return self.recent_lease_time() or self._ask_lease_time(route, max(left, timing.MIN_ATTEMPT), is_over)

    def _ask_lease_time(self, route: Route, timeout: float, is_over: Callable[[], bool]) -> str:
        if is_over():
            raise Unavailable("the call was cancelled", "UNAVAILABLE")
        status, sent, _ = self.call(route, "node", None, timeout, None, is_over)
        if status.get("serving") is False:
            # That node has not caught up. With its time, the leader would refuse the request as too old.
            status = self.call(route, "members", None, timeout, None, is_over).body.get("header", status)
        lease_time = str(status.get("leaseTime", "0"))
        self._lease_time = lease_time, sent
        return lease_time

    def await_event(self, route: Route, name: str, after_index: int) -> None:
        """Returns when a lock has changed, and otherwise after a few seconds."""
        end, query = now() + _MAX_EVENT_WAIT, urlencode({"name": name, "fromIndex": after_index + 1})
        with suppress(*_NO_ANSWER), closing(self._connect(route.node, _MAX_EVENT_WAIT)) as connection:
            connection.request("GET", f"{self._urls[route.node].path}/v1/events?{query}", None, self._headers())
            with connection.getresponse() as lines:
                if any(b'"kind"' in line or now() > end for line in lines):
                    return
        time.sleep(max(0, min(timing.with_jitter(0.5), end - now())))  # without a stream, the caller polls

    def _read_token(self) -> str:
        try:
            token = first_token(Path(self._token_file).read_bytes()) if self._token_file else self._token.strip()
        except (OSError, ValueError) as e:
            raise InvalidArgument(f"cannot read the access token file {self._token_file}: {e}") from e
        if not re.fullmatch(r"[!-~]+" if self._token_file else r"[!-~]*", token):
            raise InvalidArgument(f"the access token {self._token_file} must be one word of printable ASCII")
        return token

    def _headers(self) -> dict[str, str]:
        # The file is read each time, so that a token can be replaced. For a moment, it can then be empty or missing.
        with suppress(InvalidArgument):
            self._last_token = self._read_token()
        token = self._last_token
        headers = {"Content-Type": "application/json", "Authorization": token and "Bearer " + token}
        headers["User-Agent"] = re.sub(r"[^ -~]", "?", f"Python process {socket.gethostname()} {os.getpid()}")
        return {name: value for name, value in {**headers, "Holdfast-Cluster-Id": self.cluster_id}.items() if value}

    def _connect(self, node: int, timeout: float) -> http.client.HTTPConnection:
        url = self._urls[node]
        # Another kind of context can verify the certificate in `wrap_socket`, so its handshake cannot be deferred.
        if url.scheme == "https" and type(self._tls) is ssl.SSLContext:
            return _TlsConnection(url.netloc, timeout, self._tls)
        if url.scheme == "https":
            return http.client.HTTPSConnection(url.netloc, timeout=timeout, context=self._tls)
        return http.client.HTTPConnection(url.netloc, timeout=timeout)

    def _open(self, route: Route, node: int, timeout: float) -> http.client.HTTPConnection:
        """Opens a connection. It keeps a waiting handshake, because a new one would lengthen the queue at the node."""
        opening = route.opening.setdefault(node, [])
        connection: http.client.HTTPConnection
        try:
            connection = opening.pop(0)
            connection.timeout = timeout
        except IndexError:
            connection = self._connect(node, timeout)
        try:
            connection.connect()
        except BaseException as e:
            is_waiting = isinstance(e, socket.timeout) and isinstance(connection.sock, ssl.SSLSocket)
            if (
                is_waiting
                and isinstance(connection, _TlsConnection)
                and now() - connection.created < timing.MAX_HANDSHAKE
            ):
                opening.append(connection)
            else:
                connection.close()
            if isinstance(e, _NO_ANSWER):
                raise _Retry(_explain(e, connection), False) from e
            raise
        return connection

    def _exchange(self, route: Route, node: int, path: str, body: Json | None, timeout: float) -> tuple[int, Json]:
        route.check_process()
        headers, data = self._headers(), None if body is None else json.dumps(body).encode()
        idle = route.idle.setdefault(node, [])
        try:
            connection = idle.pop()
            connection.sock.settimeout(timeout)
        except IndexError:
            connection = self._open(route, node, timeout)
        sent = now()
        try:
            connection.request("GET" if data is None else "POST", f"{self._urls[node].path}/v1/{path}", data, headers)
            response = connection.getresponse()
            text = response.read()
            answer = json.loads(text) if "json" in response.getheader("Content-Type", "") else None
        except BaseException as e:
            connection.close()
            _close_all(list(route.idle.values()))  # the other connections are probably broken too
            if isinstance(e, _NO_ANSWER):
                raise _Retry(_explain(e, connection), True) from e
            raise
        if connection.sock:
            idle.append(connection)
        else:
            connection.close()
        route.check_process()
        # The success of another service must not count as a renewal.
        is_known = isinstance(answer, dict) and (response.status != 200 or answer.keys() & {"header", "nodeId", "term"})
        if answer is None or not is_known:
            raise _Retry(f"the answer with HTTP status {response.status} is not from Holdfast", True)
        took = now() - sent
        self.round_trip = took if self.round_trip is None else min(self.round_trip, took)
        return response.status, answer


def _explain(error: BaseException, connection: http.client.HTTPConnection) -> str:
    if isinstance(error, ssl.SSLCertVerificationError):
        advice = "check HOLDFAST_TLS_CA or tls_ca, and the host name"
        if "key usage" in str(error):
            advice = "`holdfast doctor` shows how to repair the authority"
        return f"its certificate is not trusted: {error}; {advice}"
    if isinstance(error, ssl.SSLError) and re.search("ALERT_.*(CERTIFICATE|UNKNOWN_CA)", str(error)):
        advice = "check HOLDFAST_TLS_CERTIFICATE or tls_certificate"
        return f"it refuses the certificate of this client: {error}; {advice}"
    if isinstance(error, ConnectionResetError) and type(connection) is http.client.HTTPConnection:
        return f"{error}; if this port uses TLS, set HOLDFAST_TLS_CA or tls_ca"
    if type(error) is http.client.BadStatusLine:
        return "this port does not speak HTTP/1; use the HTTP port of the node, such as 7431"
    return str(error) or type(error).__name__

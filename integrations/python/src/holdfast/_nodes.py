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
from concurrent.futures import Future
from contextlib import closing, suppress
from functools import partial
from typing import Any, NamedTuple
from urllib.parse import SplitResult, urlencode, urlsplit

from . import _timing as timing
from ._call_limit import CallLimit
from ._credentials import AccessToken, TlsFiles
from ._errors import Denied, HoldfastError, InvalidArgument, Unavailable
from ._failures import Failures
from ._open_waits import MAX_POLLS
from ._threads import Pool
from ._timing import now
from ._workers import log

Json = dict[str, Any]

_LAST_OPINION_SECONDS = 0.5  # for the id of a node, after most addresses have agreed
_LEASE_TIME_MAX_AGE = 10
_MAX_EVENT_WAIT = 5
_HTTP_PORT_OFFSET = 30
_MAX_CALLS = 64  # at the same time on one route; each has a connection
_NO_CLUSTER = "-"  # for an address whose last request has failed
_ERRORS = {400: InvalidArgument, 401: Denied, 403: Denied}
_TEMPORARY = ("", "FEATURE_LEVEL_TOO_LOW", "OVERLOADED", "REQUEST_TOO_SLOW")  # an error of a proxy has no reason
_LOOPBACK = re.compile(r"localhost|127(\.(25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])){3}|::1")
_NO_ANSWER = (OSError, http.client.HTTPException, ValueError)


class Answer(NamedTuple):
    body: Json
    sent: float
    """The time just before the request was sent."""
    cluster_id: str


def setting(given: object, variable: str) -> str:
    return os.environ.get("HOLDFAST_" + variable, "").strip() if given is None else str(given)


def parse_endpoints(given: tuple[str, ...], has_tls: bool) -> list[SplitResult]:
    if not all(isinstance(it, str) for it in given):
        raise InvalidArgument('each endpoint must be a string, as in connect("http://lock-1:7431", "lock-2:7431")')
    text = ",".join(given) or setting(None, "HTTP_ENDPOINTS")
    # The command line names the client ports. By convention, the HTTP ports have a fixed distance from them.
    offset = 0 if text else _HTTP_PORT_OFFSET
    text = text or setting(None, "ENDPOINTS") or "127.0.0.1:7401,127.0.0.1:7402,127.0.0.1:7403"
    if re.search("[@?]", text):  # before any endpoint is shown, because a comma in a password would divide it
        raise InvalidArgument(
            "an endpoint has a user, a password or a query, and is not shown; each must be like http://lock-1:7431."
            " The access token is a separate setting"
        )
    urls = []
    for word in re.findall(r"[^,\s]+", text) or [text]:
        try:
            url = urlsplit(word if "://" in word else ("https://" if has_tls else "http://") + word)
            port = (url.port or (7401 if offset else 443 if url.scheme == "https" else 80)) + offset
            if url.scheme not in ("http", "https") or not url.hostname:
                raise ValueError
        except ValueError:
            raise InvalidArgument(f"endpoint is {word!r}; it must be like http://lock-1:7431") from None
        if has_tls and url.scheme == "http":
            raise InvalidArgument(f"endpoint is {word!r}, but a TLS file is set; it must begin with https://")
        host = f"[{url.hostname}]" if ":" in url.hostname else url.hostname
        urls.append(url._replace(netloc=f"{host}:{port}", path=url.path.rstrip("/")))
    return urls


def require_encryption(urls: list[SplitResult], is_allowed: bool | None) -> None:
    """Refuses endpoints at which an access token would leave this host in clear text, unless that is allowed."""
    text = setting(is_allowed, "ALLOW_UNENCRYPTED_TOKEN")
    if text.lower() not in ("true", "false", ""):
        name = "HOLDFAST_ALLOW_UNENCRYPTED_TOKEN" if is_allowed is None else "allow_unencrypted_token"
        raise InvalidArgument(f"{name} is {text!r}; it must be true or false")
    exposed = [it.netloc for it in urls if it.scheme == "http" and not _LOOPBACK.fullmatch(it.hostname or "")]
    if exposed and text.lower() != "true":
        raise InvalidArgument(
            f"the access token would reach another host without encryption, at {', '.join(exposed)}."
            " Set tls_ca (HOLDFAST_TLS_CA), or accept that with allow_unencrypted_token"
            " (HOLDFAST_ALLOW_UNENCRYPTED_TOKEN=true)"
        )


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

    def __init__(self, node: int = 0, warns_of_outage: bool = False) -> None:
        self.node, self.warns_of_outage = node, warns_of_outage
        self.idle: dict[int, list[http.client.HTTPConnection]] = {}
        self.opening: dict[int, list[_TlsConnection]] = {}
        """By node, the connections whose handshake has outlasted an attempt. The next attempt continues it."""
        self.failures = Failures()
        self.calls, self.polls = CallLimit(_MAX_CALLS, self.failures), CallLimit(MAX_POLLS, self.failures)
        self.discovery = CallLimit(1, self.failures)
        """One caller at a time asks for the lease time. The others use its result."""
        self.comparison: Future[None] | None = None
        self.comparisons = Pool("holdfast-discovery", 1)
        self._log_lines = Pool("holdfast-log", 1)
        self._pid = os.getpid()

    @property
    def is_inherited(self) -> bool:
        # Fork hooks do not suffice: uWSGI forks without them, and the greenlets of gevent survive a fork.
        return self._pid != os.getpid()

    def check_process(self) -> None:
        if self.is_inherited:
            raise HoldfastError("the call belongs to the parent process", "CANCELLED")

    def warn(self, message: str) -> None:
        """Logs in another thread, so that a blocked log delays no renewal."""
        with suppress(RuntimeError):  # it stays in the queue until the next line
            self._log_lines.submit(partial(log.warning, "%s", message))

    def close(self) -> None:
        _close_all([*self.idle.values(), *self.opening.values()])


def _close_all(pools: Iterable[list[Any]]) -> None:
    for pool in pools:
        with suppress(IndexError):
            while True:
                pool.pop().close()


class _Retry(Exception):
    """One node has failed, and another one can succeed."""

    def __init__(self, problem: str, may_have_happened: bool, is_other_cluster: bool = False) -> None:
        super().__init__(problem)
        self.may_have_happened, self.is_other_cluster = may_have_happened, is_other_cluster


class Nodes:
    """The nodes of one cluster. Any thread can use it; it needs no lock, so a fork cannot leave one locked."""

    def __init__(self, urls: list[SplitResult], tls: ssl.SSLContext | TlsFiles | None, token: AccessToken) -> None:
        self.cluster_id = ""
        self.round_trip: float | None = None
        """The shortest time in which a node has responded."""
        self._urls, self._tls, self._token = urls, tls, token
        self._cluster_of: dict[int, str] = {}
        """What each address has last shown since the own cluster has answered."""
        self._lease_time = "0", -math.inf

    def call(
        self,
        route: Route,
        path: str,
        body: Json | None,
        timeout: float,
        attempt_timeout: float | None = None,
        is_over: Callable[[], bool] = lambda: False,
        open_for: float = 0,
        is_urgent: bool = False,
    ) -> Answer:
        """Repeats a request for `timeout` seconds, and waits up to `attempt_timeout` seconds for one node.

        Up to `open_for` seconds of the first attempt do not count, because a healthy node keeps the request open.
        Other callers wait for an urgent request, so its first attempts are shorter.
        """
        start = now()
        end = start + timeout
        problems: dict[str, str] = {}
        may_have_happened = False
        pause = timing.FIRST_RETRY_PAUSE
        limit = longest = attempt_timeout or timing.attempt_time(timeout)
        if is_urgent:
            limit = min(longest, timing.allow_for_distance(timing.FIRST_URGENT_ATTEMPT, self.round_trip))
        while True:
            node = route.node
            try:
                return self._attempt(route, node, path, body, limit)
            except HoldfastError as e:
                e.may_have_happened = body is not None and (may_have_happened or e.may_have_happened)
                raise
            except _Retry as e:
                may_have_happened |= body is not None and e.may_have_happened
                if not problems:
                    end += min(open_for, now() - start)
                problems[self._urls[node].geturl()] = str(e)
                self._note_failure(route, node, e)
            limit, delay = min(longest, 2 * limit), timing.with_jitter(pause)
            if now() + delay >= end or is_over():
                details = "; ".join(f"{url}: {problem}" for url, problem in problems.items())
                raise Unavailable(f"no node answers ({details})", "UNAVAILABLE", may_have_happened)
            time.sleep(delay)
            pause = min(2 * pause, timing.MAX_RETRY_PAUSE)

    def _note_failure(self, route: Route, node: int, failure: _Retry) -> None:
        if route.node == node:
            route.node = (node + 1) % len(self._urls)
        if not failure.is_other_cluster:
            self._accepts_cluster(node, _NO_CLUSTER)
        route.failures.note_failure(self._urls[node].geturl(), str(failure))
        if route.warns_of_outage and route.failures.takes_warning(len(set(self._urls))):
            route.warn(f"No node answers ({route.failures})")

    def _note_caller_left(self, route: Route, node: int, due: float) -> None:
        """Counts the time for which an attempt has waited in vain, so that short calls leave a silent node too."""
        silence = route.failures.note_silence(self._urls[node].geturl(), due)
        if silence >= timing.allow_for_distance(timing.MAX_SILENCE, self.round_trip):
            self._note_failure(route, node, _Retry("timed out", True))

    def _attempt(self, route: Route, node: int, path: str, body: Json | None, timeout: float) -> Answer:
        sent = now()
        try:
            status, answer = self._exchange(route, node, path, body, timeout)
        except (_Retry, HoldfastError):
            raise
        except BaseException:  # such as the exception of a signal handler, or gevent.Timeout
            self._note_caller_left(route, node, sent + (body or {}).get("blockMs", 0) / 1000)
            raise
        if status == 409 and "answer" in answer:  # a refusal of the lock model, which 0.7.0 sends with status 200
            answer = answer["answer"]
        elif status != 200:
            raise self._failure(route, node, status, answer)
        cluster = answer.get("header", answer).get("clusterId") or self.cluster_id
        if cluster and not self.cluster_id:
            self._adopt_cluster(route, node, cluster)
        if not self._accepts_cluster(node, cluster):
            raise _Retry(f"it belongs to the cluster {cluster}, not to {self.cluster_id}", False, True)
        if "header" in answer:
            self._lease_time = answer["header"].get("leaseTime", "0"), sent
        if answer.get("serving") is not False:
            route.failures.note_answer()
        _close_all([pool for other, pool in list(route.opening.items()) if other != node])  # no longer needed
        return Answer(answer, sent, cluster)

    def _failure(self, route: Route, node: int, status: int, problem: Json) -> Exception:
        reason, detail = problem.get("reason", ""), problem.get("detail", f"HTTP status {status}")
        may_have_happened = problem.get("mayHaveHappened", not reason)
        if reason == "OTHER_CLUSTER":
            self._accepts_cluster(node, problem["metadata"]["cluster_id"])
            return _Retry(detail, may_have_happened, True)
        if status >= 500 or reason in _TEMPORARY:
            return _Retry(detail, may_have_happened)
        if status in (401, 403, 404):  # the fault can be that of this address alone
            route.node = (node + 1) % len(self._urls)
        if reason == "TOO_LATE":
            self._lease_time = "0", -math.inf
            return HoldfastError(detail, reason, may_have_happened)
        return _ERRORS.get(status, HoldfastError)(detail, reason, may_have_happened)

    def _adopt_cluster(self, route: Route, first: int, cluster: str) -> None:
        """Waits for the comparison, which has its own thread so that it continues if its callers leave."""
        if len(self._urls) == 1:
            self.cluster_id = cluster
            return
        comparison = route.comparison
        if not comparison or comparison.done():
            comparison = route.comparisons.submit(partial(self._compare_clusters, route, first, cluster))
            route.comparison = comparison
        comparison.result()

    def _compare_clusters(self, route: Route, first: int, cluster: str) -> None:
        """Adopts the cluster of the first answer, unless another address leads to another one."""
        if self.cluster_id:
            return
        agreeing = 1
        for node in (*range(first + 1, len(self._urls)), *range(first)):  # those before the first have just failed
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
        if cluster == self.cluster_id:
            self._cluster_of = {}
        elif self.cluster_id:
            shown = self._cluster_of = {**self._cluster_of, node: cluster}
            others = [it for it in shown.values() if it != _NO_CLUSTER]
            # If most addresses lead to one other cluster and the rest fail, the own one was restored or replaced.
            if len(shown) == len(self._urls) and 2 * len(others) > len(shown) and len(set(others)) == 1:
                self.cluster_id, self._lease_time, self._cluster_of = others[0], ("0", -math.inf), {}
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
        status, sent, _ = self.call(route, "node", None, timeout, None, is_over, is_urgent=True)
        if status.get("serving") is False:
            # That node has not caught up. With its time, the leader would refuse the request as too old.
            status = self.call(route, "members", None, timeout, None, is_over).body.get("header", status)
        lease_time = str(status.get("leaseTime", "0"))
        self._lease_time = lease_time, sent
        return lease_time

    def await_event(self, route: Route, name: str, after_index: int) -> None:
        """Returns when a lock has changed, and otherwise after a few seconds."""
        end, query = now() + _MAX_EVENT_WAIT, urlencode({"name": name, "fromIndex": after_index + 1})
        with suppress(*_NO_ANSWER), closing(self._connect(route, route.node, _MAX_EVENT_WAIT)) as connection:
            connection.request("GET", f"{self._urls[route.node].path}/v1/events?{query}", None, self._headers())
            with connection.getresponse() as lines:
                if any(b'"kind"' in line or now() > end for line in lines):
                    return
        time.sleep(max(0, min(timing.with_jitter(0.5), end - now())))  # without a stream, the caller polls

    def _headers(self) -> dict[str, str]:
        token = self._token.get()
        headers = {"Content-Type": "application/json", "Authorization": token and "Bearer " + token}
        headers["User-Agent"] = re.sub(r"[^ -~]", "?", f"Python process {socket.gethostname()} {os.getpid()}")
        return {name: value for name, value in {**headers, "Holdfast-Cluster-Id": self.cluster_id}.items() if value}

    def _connect(self, route: Route, node: int, timeout: float) -> http.client.HTTPConnection:
        url = self._urls[node]
        if url.scheme != "https":
            return http.client.HTTPConnection(url.netloc, timeout=timeout)
        context = self._tls.context(route.warn) if isinstance(self._tls, TlsFiles) else self._tls
        # Another kind of context can verify the certificate in `wrap_socket`, so its handshake cannot be deferred.
        if type(context) is ssl.SSLContext:
            return _TlsConnection(url.netloc, timeout, context)
        return http.client.HTTPSConnection(url.netloc, timeout=timeout, context=context)

    def _open(self, route: Route, node: int, timeout: float) -> http.client.HTTPConnection:
        """Opens a connection. It keeps a waiting handshake, because a new one would lengthen the queue at the node."""
        opening = route.opening.setdefault(node, [])
        connection: http.client.HTTPConnection
        try:
            connection = opening.pop(0)
            connection.timeout = timeout
        except IndexError:
            connection = self._connect(route, node, timeout)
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
            if isinstance(e, _NO_ANSWER):
                _close_all(list(route.idle.values()))  # the other connections are probably broken too
                raise _Retry(_explain(e, connection), True) from e
            raise
        if connection.sock and len(idle) < _MAX_CALLS:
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

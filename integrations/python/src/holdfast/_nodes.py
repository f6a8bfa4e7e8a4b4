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
from functools import lru_cache, partial
from typing import Any, NamedTuple
from urllib.parse import SplitResult, urlencode, urlsplit

from . import _timing as timing
from ._call_limit import CallLimit
from ._connections import Connection
from ._credentials import AccessToken, TlsFiles
from ._errors import Denied, HoldfastError, InvalidArgument, Unavailable
from ._failures import Failures
from ._members import Members
from ._names import Names
from ._open_waits import MAX_POLLS
from ._threads import Pool
from ._timing import now
from ._workers import log

Json = dict[str, Any]

_LAST_OPINION_SECONDS = 0.5  # for the id of a node, after most addresses have agreed
_MAX_PROOF_SECONDS = 1
_ELECTION_SECONDS = 15  # for which NO_LEADER shows that a node of the own cluster runs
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
    if not text and "HOLDFAST_ENDPOINTS" in os.environ and not setting(None, "ENDPOINTS"):
        # A script has probably failed to set it. The cluster on this machine would be the wrong one.
        raise InvalidArgument("HOLDFAST_ENDPOINTS is empty: name nodes as HOST:PORT,HOST:PORT, or leave it out")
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


def allows_unencrypted_token(is_allowed: bool | None) -> bool:
    text = setting(is_allowed, "ALLOW_UNENCRYPTED_TOKEN")
    if text.lower() not in ("true", "false", ""):
        name = "HOLDFAST_ALLOW_UNENCRYPTED_TOKEN" if is_allowed is None else "allow_unencrypted_token"
        raise InvalidArgument(f"{name} is {text!r}; it must be true or false")
    return text.lower() == "true"


def _is_exposed(url: SplitResult) -> bool:
    return url.scheme == "http" and not _LOOPBACK.fullmatch(url.hostname or "")


def require_encryption(urls: list[SplitResult]) -> None:
    """Refuses endpoints at which an access token would leave this host in clear text."""
    exposed = [it.netloc for it in urls if _is_exposed(it)]
    if exposed:
        raise InvalidArgument(
            f"the access token would reach another host without encryption, at {', '.join(exposed)}."
            " Set tls_ca (HOLDFAST_TLS_CA), or accept that with allow_unencrypted_token"
            " (HOLDFAST_ALLOW_UNENCRYPTED_TOKEN=true)"
        )


def _headers(token: str, cluster_id: str, pid: int) -> dict[str, str]:
    headers = {
        "Content-Type": "application/json",
        "Authorization": token and "Bearer " + token,
        "User-Agent": f"Python process {socket.gethostname()} {pid}",
        "Holdfast-Cluster-Id": cluster_id,
    }
    return {name: re.sub(r"[^ -~]", "?", value) for name, value in headers.items() if value}


@lru_cache(16)
def _header_lines(token: str, cluster_id: str, pid: int) -> str:
    return "".join(f"{name}: {value}\r\n" for name, value in _headers(token, cluster_id, pid).items())


class Route:
    """The preferred node and the open connections for one kind of requests, in the process that has created it."""

    def __init__(self, node: int = 0, warns_of_outage: bool = False) -> None:
        self.node, self.warns_of_outage = node, warns_of_outage
        self.idle: dict[int, list[Connection]] = {}
        self.opening: dict[int, list[Connection]] = {}
        """By node, the connections whose handshake has outlasted an attempt. The next attempt continues it."""
        self.failures = Failures()
        self.calls, self.polls = CallLimit(_MAX_CALLS, self.failures), CallLimit(MAX_POLLS, self.failures)
        self.discovery = CallLimit(1, self.failures)
        """One caller at a time asks for the lease time. The others use its result."""
        self.comparison: Future[None] | None = None
        self.comparisons = Pool("holdfast-discovery", 1)
        self._log_lines = Pool("holdfast-log", 1)
        self._pid = os.getpid()
        self.is_closed = False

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
        self.is_closed = True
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


class _NoLeader(_Retry):
    """A node has accepted the id of the cluster, but has no leader."""


class Nodes:
    """The nodes of one cluster. Any thread can use it; it needs no lock, so a fork cannot leave one locked."""

    def __init__(
        self,
        urls: list[SplitResult],
        tls: ssl.SSLContext | TlsFiles | None,
        token: AccessToken,
        needs_tls: bool = False,
    ) -> None:
        self.cluster_id = ""
        self.round_trip: float | None = None
        """The shortest time in which a node has responded."""
        self._members, self._names = Members(urls), Names([it.hostname or "" for it in urls])
        self._urls, self._tls, self._token = self._members.urls, tls, token
        self._needs_tls = needs_tls
        """Whether requests without TLS must stay on this host."""
        self._cluster_of: dict[int, str] = {}
        """What each address has last shown since the own cluster has answered."""
        self._without_leader: dict[int, float] = {}
        """When each address has last answered that the own cluster has no leader."""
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
            route.node = self._members.after_failure(node)
            if self._names.takes_next_address(self._urls[node].hostname or ""):
                _close_all([route.idle.get(node, [])])
        if isinstance(failure, _NoLeader):
            self._without_leader[node] = now()
            if not self._members.is_member(node):
                _close_all([route.idle.get(node, [])])  # a load balancer chooses a node for each connection
        if not failure.is_other_cluster:
            self._accepts_cluster(node, _NO_CLUSTER)
        route.failures.note_failure(self._urls[node].geturl(), str(failure))
        addresses = {self._urls[it] for it in self._members.current}
        if route.warns_of_outage and route.failures.takes_warning(len(addresses)):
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
            self._follow_cluster(route, node, path, answer)
        if any(list(route.opening.values())):
            _close_all([pool for other, pool in list(route.opening.items()) if other != node])  # no longer needed
        return Answer(answer, sent, cluster)

    def _follow_cluster(self, route: Route, node: int, path: str, answer: Json) -> None:
        """Moves a route to the leader, and learns the members in the background."""
        task = None
        if path == "node":
            named = self._members.named_in(node, answer)
            if all(url is None or self._members.trusts(it, url) for it, url in named.items()):
                self._learn(route, named)
            else:
                task = partial(self._learn, route, named)
        leader = self._members.after_answer(node, answer.get("header", {}).get("nodeId", ""))
        if route.node == node:
            route.node = leader
        if self._members.takes_refresh():
            task = partial(self._refresh_members, route, node)
        if task:
            with suppress(RuntimeError):  # the program is ending
                route.comparisons.submit(task)

    def _refresh_members(self, route: Route, node: int) -> None:
        with suppress(_Retry, HoldfastError):
            status = self._exchange(route, node, "node", None, timing.MAX_ATTEMPT)[1]
            if status.get("serving") and status.get("clusterId") == self.cluster_id:
                self._learn(route, self._members.named_in(node, status))
        if route.is_closed:
            route.close()

    def _learn(self, route: Route, named: dict[str, SplitResult | None]) -> None:
        if named:
            proved = {it: url for it, url in named.items() if url and self._is_member(route, it, url)}
            self._members.use({it: proved.get(it) for it in named})

    def _is_member(self, route: Route, node_id: str, url: SplitResult) -> bool:
        """Tells whether an address leads to a member of the own cluster. It asks without the access token."""
        if self._members.trusts(node_id, url):
            return True
        if self._needs_tls and _is_exposed(url):
            return False
        timeout = timing.allow_for_distance(_MAX_PROOF_SECONDS, self.round_trip)
        with suppress(*_NO_ANSWER), closing(self._connect(route, url, timeout)) as connection:
            connection.request("GET", "/livez")
            page = json.loads(connection.getresponse().read())
            return isinstance(page, dict) and (page.get("node"), page.get("clusterId")) == (node_id, self.cluster_id)
        return False

    def _failure(self, route: Route, node: int, status: int, problem: Json) -> Exception:
        reason, detail = problem.get("reason", ""), problem.get("detail", f"HTTP status {status}")
        may_have_happened = problem.get("mayHaveHappened", not reason)
        if reason == "OTHER_CLUSTER":
            self._without_leader.pop(node, None)
            self._accepts_cluster(node, problem["metadata"]["cluster_id"])
            return _Retry(detail, may_have_happened, True)
        if reason == "NO_LEADER":
            return _NoLeader(detail, may_have_happened)
        if status >= 500 or reason in _TEMPORARY:
            return _Retry(detail, may_have_happened)
        if status in (401, 403, 404) and reason != "ACCESS_DENIED":  # the fault can be that of this address alone
            route.node = self._members.after_failure(node)
        if reason == "TOO_LATE":
            self._lease_time = "0", -math.inf
            return HoldfastError(detail, reason, may_have_happened)
        return _ERRORS.get(status, HoldfastError)(detail, reason, may_have_happened)

    def _adopt_cluster(self, route: Route, first: int, cluster: str) -> None:
        """Waits for the comparison, which has its own thread so that it continues if its callers leave."""
        if len(self._members.given) == 1:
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
        agreeing, given = 1, self._members.given
        for node in (*given[first + 1 :], *given[:first]):  # those before the first have just failed
            timeout = _LAST_OPINION_SECONDS if 2 * agreeing > len(given) else timing.MAX_ATTEMPT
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
            others, given = {it for it in shown.values() if it != _NO_CLUSTER}, self._members.given
            # If most given addresses lead to one other cluster and the rest fail, the own one was restored or replaced.
            # Learned addresses count only beside a given one, because the program has not named them.
            are_shown = shown.keys() >= {*given, *self._members.current}
            lists = (given, self._members.current) if any(shown.get(it) in others for it in given) else ()
            is_majority = any(2 * sum(shown.get(it) in others for it in nodes) > len(nodes) for nodes in lists)
            current = self._members.current
            electing = sum(now() - self._without_leader.get(it, -math.inf) < _ELECTION_SECONDS for it in current)
            if len(others) == 1 and are_shown and is_majority and 2 * electing <= len(current):
                self.cluster_id, self._lease_time, self._cluster_of = others.pop(), ("0", -math.inf), {}
                self._members.forget()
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
        node = route.node
        url = self._urls[node]
        with suppress(_Retry, *_NO_ANSWER), closing(self._connect(route, url, _MAX_EVENT_WAIT)) as connection:
            self._check_server(connection, node)
            headers = _headers(self._token.get(), self.cluster_id, os.getpid())
            connection.request("GET", f"{url.path}/v1/events?{query}", None, headers)
            with connection.getresponse() as lines:
                if any(b'"kind"' in line or now() > end for line in lines):
                    return
        time.sleep(max(0, min(timing.with_jitter(0.5), end - now())))  # without a stream, the caller polls

    def _connect(self, route: Route, url: SplitResult, timeout: float) -> Connection:
        if url.scheme != "https":
            return Connection(url, timeout, self._names, None)
        context = self._tls.context(route.warn) if isinstance(self._tls, TlsFiles) else self._tls
        return Connection(url, timeout, self._names, context or ssl.create_default_context())

    def _check_server(self, connection: Connection, node: int) -> None:
        """Without TLS, nothing else tells whether another server has taken the learned address of a member."""
        if not connection.tls and node not in self._members.given and self._token.get():
            shown = connection.shown_cluster()
            if shown != self.cluster_id:
                problem = f"it belongs to the cluster {shown}, not to {self.cluster_id}"
                self._accepts_cluster(node, shown)
                raise _Retry(problem, False, True)

    def _open(self, route: Route, node: int, timeout: float) -> Connection:
        """Opens a connection. It keeps a waiting handshake, because a new one would lengthen the queue at the node."""
        opening = route.opening.setdefault(node, [])
        try:
            connection = opening.pop(0)
            connection.timeout = timeout
        except IndexError:
            connection = self._connect(route, self._urls[node], timeout)
        try:
            connection.connect()
            self._check_server(connection, node)
        except BaseException as e:
            if connection.can_continue(e) and now() - connection.created < timing.MAX_HANDSHAKE:
                opening.append(connection)
            else:
                connection.close()
            if isinstance(e, _NO_ANSWER):
                raise _Retry(connection.explain(e), False) from e
            raise
        return connection

    def _exchange(self, route: Route, node: int, path: str, body: Json | None, timeout: float) -> tuple[int, Json]:
        route.check_process()
        headers = _header_lines(self._token.get(), self.cluster_id, os.getpid())
        data = None if body is None else json.dumps(body).encode()
        idle = route.idle.setdefault(node, [])
        try:
            connection = idle.pop()
        except IndexError:
            connection = self._open(route, node, timeout)
        sent = now()
        try:
            status, text = connection.exchange(f"{self._urls[node].path}/v1/{path}", headers, data, timeout)
            answer = None if text is None else json.loads(text)
        except BaseException as e:
            connection.close()
            if isinstance(e, _NO_ANSWER):
                _close_all(list(route.idle.values()))  # the other connections are probably broken too
                raise _Retry(connection.explain(e), True) from e
            raise
        if connection.sock and len(idle) < _MAX_CALLS:
            idle.append(connection)
        else:
            connection.close()
        route.check_process()
        # The success of another service must not count as a renewal.
        is_known = isinstance(answer, dict) and (status != 200 or answer.keys() & {"header", "nodeId", "term"})
        if answer is None or not is_known:
            raise _Retry(f"the answer with HTTP status {status} is not from Holdfast", True)
        if path == "node" and "nodeId" in answer:
            self._members.note_id(node, answer["nodeId"])
        took = now() - sent
        self.round_trip = took if self.round_trip is None else min(self.round_trip, took)
        return status, answer

"""Sends requests to the nodes of one cluster, and repeats them at another address if one fails."""

from __future__ import annotations

import http.client
import json
import math
import os
import re
import socket
import ssl
import time
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager, suppress
from functools import lru_cache, partial
from typing import NoReturn
from urllib.parse import SplitResult, urlencode, urlsplit

from . import _timing as timing
from ._addresses import Address, AddressList
from ._connections import Connection
from ._credentials import AccessToken, TlsFiles
from ._errors import Denied, HoldfastError, InvalidArgument, Unavailable
from ._known_cluster import KnownCluster
from ._names import Names
from ._race import STEPS, Begun, Race, Retry
from ._route import MAX_CALLS, Answer, Json, Route, close_all
from ._search import NodeSearch
from ._timing import now

__all__ = ["Answer", "Json", "Nodes", "Route"]

_LEASE_TIME_MAX_AGE = 10
_MAX_EVENT_WAIT = 5
_HTTP_PORT_OFFSET = 30
_CANCEL_CHECK = 0.1  # while a call waits for a search
_ERRORS = {400: InvalidArgument, 401: Denied, 403: Denied}
_TEMPORARY = ("FEATURE_LEVEL_TOO_LOW", "OVERLOADED", "REQUEST_TOO_SLOW", "OTHER_CLUSTER")
_LOOPBACK = re.compile(r"localhost|127(\.(25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])){3}|::1")
_NO_ANSWER = (OSError, http.client.HTTPException, ValueError)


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


class _Slow(Exception):
    """A request has no response yet."""

    def __init__(self, receive: Callable[[], tuple[int, Json]]) -> None:
        self.receive = receive


class Nodes:
    """The nodes of one cluster. Any thread can use it; it needs no lock, so a fork cannot leave one locked."""

    def __init__(
        self, urls: list[SplitResult], tls: ssl.SSLContext | TlsFiles | None, token: AccessToken, identity: str = ""
    ) -> None:
        self.cluster = KnownCluster("", identity)
        self.round_trip: float | None = None
        """The shortest time in which a node has responded."""
        self._names, self._tls, self._token = Names([it.hostname or "" for it in urls]), tls, token
        self.addresses = AddressList(urls, self._names, self.may_use)
        self.search = NodeSearch(self, self.addresses)
        self._lease_time = "0", -math.inf

    @property
    def cluster_id(self) -> str:
        return self.cluster.id

    def change_cluster(self, cluster: KnownCluster) -> None:
        """Switches to a cluster. If the id changes, all leases from the previous cluster are lost."""
        if cluster.id != self.cluster.id:
            self._lease_time = "0", -math.inf
        self.cluster = cluster

    def may_use(self, announced: SplitResult) -> bool:
        """Tells whether the client may send requests to an address that a member announces.

        With an access token and without TLS, the client does not use announced addresses. It could not verify that the
        server at such an address is a member, and another server must not receive the token.
        """
        return announced.scheme == "https" or not self._token.get()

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
        problem, may_have_happened = "", False
        pause = timing.FIRST_RETRY_PAUSE
        limit = longest = attempt_timeout or timing.attempt_time(timeout)
        if is_urgent:
            limit = min(longest, timing.allow_for_distance(timing.FIRST_URGENT_ATTEMPT, self.round_trip))
        while self._await_address(route, end, is_over):
            address, sent = self.addresses.first, now()
            try:
                answer = self._attempt(route, address, path, body, limit)
            except HoldfastError as e:
                e.may_have_happened = body is not None and (may_have_happened or e.may_have_happened)
                raise
            except Retry as e:
                may_have_happened |= body is not None and e.may_have_happened
                if not problem:
                    end += min(open_for, now() - start)
                problem = f"{address}: {e}"
                self.note_failure(route, address, str(e))
                self.addresses.move_to_back(address)
                self.search.start(route)
            except BaseException:  # such as the exception of a signal handler, or gevent.Timeout
                if route.failures.note_silence(str(address), sent + (body or {}).get("blockMs", 0) / 1000):
                    # The caller has given up on a silent node, so search for another one. Otherwise calls that end
                    # before an attempt times out would use the silent node forever.
                    self.search.start(route)
                raise
            else:
                self._note_answer(route, address, answer)
                return answer
            limit, delay = min(longest, 2 * limit), timing.with_jitter(pause)
            if now() + delay >= end or is_over():
                break
            time.sleep(delay)
            pause = min(2 * pause, timing.MAX_RETRY_PAUSE)
        raise _no_node_answers(route, problem, may_have_happened)

    def _await_address(self, route: Route, end: float, is_over: Callable[[], bool]) -> bool:
        """Makes the first contact, or waits for a running search. Tells whether a request can be sent."""
        if self.search.has_met and (not route.search or route.search.done.is_set()):
            return True
        while True:
            search, since = (self.search.has_met and route.search) or self.search.start(route), now()
            try:
                while not search.wait(min(end - now(), _CANCEL_CHECK)):
                    route.check_process()
                    if now() >= end or is_over():
                        self._note_silence(route, since)
                        return False
            except HoldfastError:
                raise
            except BaseException:
                self._note_silence(route, since)
                raise
            if search.has_found or self.search.has_met:
                return True
            if now() >= end or is_over() or route.is_closed:
                return False

    def _note_silence(self, route: Route, since: float) -> None:
        """Records a problem for the first address when a caller stops waiting for a search.

        No attempt may have failed by then, and the caller's error would otherwise name no cause.
        """
        first = self.addresses.first
        of_name = self._names.problem_of(first.url.hostname or "")
        if of_name:
            self.note_failure(route, first, of_name)
        route.failures.note_silence(str(first), since)

    def renew(self, route: Route, body: Json, ttl: float, is_over: Callable[[], bool]) -> Answer:
        """Sends a renewal in a race. It needs no other thread if the open connection answers in time."""
        delay, first, sent = self.search.delay(ttl), self.addresses.first, now()

        def attempt(address: Address, at: float, exchange: Callable[[], tuple[int, Json]]) -> Answer:
            status, answer = exchange()
            # Treat these refusals as a failure of this address, so that the race continues. They do not concern a
            # particular lock, and can come from a server that is not part of the cluster.
            if status == 401 or _is_fault_of_address(status, answer):
                raise Retry(answer.get("detail", f"HTTP status {status}"))
            if answer.get("reason") == "OTHER_CLUSTER":
                self.search.start(route)
            return self._accept(address, at, status, answer)

        def send(address: Address, slow_after: float = 0) -> Answer:
            exchange = partial(self._exchange, route, address, "leases/renew", body, STEPS * delay, slow_after)
            return attempt(address, now(), exchange)

        begun: Begun[Answer] | None = None
        won: tuple[Address, Answer] | None = None
        try:
            won = (first, send(first, delay)) if route.idle.get(first) else None
        except _Slow as e:
            begun = Begun(first, sent, partial(attempt, first, sent, e.receive))
        except Retry as e:
            begun = Begun(first, sent, partial(_raise, e))
        race = Race(self.addresses, delay, send, route.reconnect, partial(self.note_failure, route))
        won = won or race.run(is_over, begun)
        if not won:
            raise _no_node_answers(route, "", True)
        self.search.note_response(now() - won[1].sent)
        self._note_answer(route, *won)
        return won[1]

    def status(self, route: Route, address: Address, timeout: float) -> Answer:
        """Asks one node for its status, whichever cluster it belongs to."""
        sent = now()
        status, answer = self._exchange(route, address, "node", None, timeout)
        if status != 200:
            raise self._failure(address, status, answer)
        return Answer(answer, sent, answer.get("clusterId", ""))

    def note_failure(self, route: Route, address: Address, problem: str) -> None:
        route.failures.note_failure(str(address), problem)
        if route.warns_of_outage and route.failures.takes_warning(len({it.url for it in self.addresses.in_order()})):
            route.warn(f"No node answers ({route.failures})")

    def _note_answer(self, route: Route, address: Address, answer: Answer) -> None:
        header = answer.body.get("header", {})
        route.failures.note_answer()
        self.note_lease_time(header.get("leaseTime", "0"), answer.sent)
        self.search.refresh(route, address, header.get("nodeId", ""))
        if any(list(route.opening.values())):
            close_all([pool for other, pool in list(route.opening.items()) if other != address])  # no longer needed

    def _attempt(self, route: Route, address: Address, path: str, body: Json | None, timeout: float) -> Answer:
        return self._accept(address, now(), *self._exchange(route, address, path, body, timeout))

    def _accept(self, address: Address, sent: float, status: int, answer: Json) -> Answer:
        if status == 409 and "answer" in answer:  # a refusal of the lock model
            answer = answer["answer"]
        elif status != 200:
            raise self._failure(address, status, answer)
        if "header" not in answer:  # the success of another service must not count as a renewal
            raise Retry("the answer is not from Holdfast", True)
        reported = KnownCluster.of(answer["header"])
        if reported.id != self.cluster.id:
            objection = self.cluster.objection(reported)
            if objection:
                raise Retry(objection, True)
            self.change_cluster(self.cluster.after(reported))  # a new cluster had no id at the first contact
        return Answer(answer, sent, reported.id or self.cluster.id)

    def _failure(self, address: Address, status: int, problem: Json) -> Exception:
        reason, detail = problem.get("reason", ""), problem.get("detail", f"HTTP status {status}")
        may_have_happened = problem.get("mayHaveHappened", not reason)
        if status >= 500 or reason in _TEMPORARY:
            return Retry(detail, may_have_happened)
        if _is_fault_of_address(status, problem):
            self.addresses.move_to_back(address)
        if reason == "TOO_LATE":
            self._lease_time = "0", -math.inf
            return HoldfastError(detail, reason, may_have_happened)
        return _ERRORS.get(status, HoldfastError)(detail, reason, may_have_happened)

    def note_lease_time(self, lease_time: object, seen: float) -> None:
        self._lease_time = str(lease_time), seen

    def recent_lease_time(self) -> str | None:
        lease_time, seen = self._lease_time
        return lease_time if now() - seen <= _LEASE_TIME_MAX_AGE else None

    def lease_time(self, route: Route, timeout: float, is_over: Callable[[], bool]) -> str:
        """Returns a recent lease time. If none is known, all callers share one search."""
        end = now() + max(timeout, timing.MIN_ATTEMPT)
        if not self.recent_lease_time():
            self.search.start(route)
            if not self._await_address(route, end, is_over):
                raise _no_node_answers(route, "", False)
        if not self.recent_lease_time():
            # The search has found no recent lease time, so ask the leader. A node that has not caught up would report
            # an old time, and the leader would refuse a request with that time.
            self.call(route, "members", None, end - now(), timing.attempt_time(timeout), is_over)
        return self._lease_time[0]

    def await_event(self, route: Route, name: str, after_index: int) -> None:
        """Returns when a lock has changed, and otherwise after a few seconds."""
        end, query = now() + _MAX_EVENT_WAIT, urlencode({"name": name, "fromIndex": after_index + 1})
        address = self.addresses.first
        with suppress(*_NO_ANSWER), closing(self._connect(route, address, _MAX_EVENT_WAIT)) as connection:
            headers = _headers(self._token.get(), self.cluster_id, os.getpid())
            connection.request("GET", f"{address.url.path}/v1/events?{query}", None, headers)
            with connection.getresponse() as lines:
                if any(b'"kind"' in line or now() > end for line in lines):
                    return
        time.sleep(max(0, min(timing.with_jitter(0.5), end - now())))  # without a stream, the caller polls

    def _connect(self, route: Route, address: Address, timeout: float) -> Connection:
        context = None
        if address.url.scheme == "https":
            context = self._tls.context(route.warn) if isinstance(self._tls, TlsFiles) else self._tls
            context = context or ssl.create_default_context()
        return Connection(address.url, timeout, self._names, context, address.slot)

    def _open(self, route: Route, address: Address, timeout: float) -> Connection:
        """Opens a connection. It keeps a waiting handshake, because a new one would lengthen the queue at the node."""
        opening = route.opening.setdefault(address, [])
        try:
            connection = opening.pop(0)
            connection.timeout = timeout
        except IndexError:
            connection = self._connect(route, address, timeout)
        try:
            connection.connect()
        except BaseException as e:
            if connection.can_continue(e) and now() - connection.created < timing.MAX_HANDSHAKE and not route.is_closed:
                opening.append(connection)
            else:
                connection.close()
            if isinstance(e, _NO_ANSWER):
                raise Retry(connection.explain(e)) from e
            raise
        return connection

    def _exchange(
        self, route: Route, address: Address, path: str, body: Json | None, timeout: float, slow_after: float = 0
    ) -> tuple[int, Json]:
        """Sends a request once. With `slow_after`, it raises `_Slow` if the response has not begun by then."""
        route.check_process()
        headers = _header_lines(self._token.get(), self.cluster_id, os.getpid())
        # Send the span as a header, because a node of version 0.8.0 refuses an unknown field in the body.
        if body and "traceparent" in body:
            body = dict(body)
            headers += f"traceparent: {body.pop('traceparent')}\r\n"
        data = None if body is None else json.dumps(body).encode()
        try:
            connection = route.idle.setdefault(address, []).pop()
        except IndexError:
            connection = self._open(route, address, slow_after or timeout)
        sent = now()
        with _closed_after_error(connection, route.idle[address]):
            connection.send_request(f"{address.url.path}/v1/{path}", headers, data, slow_after or timeout)
            is_slow = slow_after and not connection.has_response()
        if is_slow:
            raise _Slow(partial(self._receive, route, address, connection, sent, timeout))
        return self._receive(route, address, connection, sent, timeout)

    def _receive(
        self, route: Route, address: Address, connection: Connection, sent: float, timeout: float
    ) -> tuple[int, Json]:
        idle = route.idle[address]
        with _closed_after_error(connection, idle):
            status, text = connection.receive(timeout)
            answer = None if text is None else json.loads(text)
        is_known = isinstance(answer, dict) and answer.keys() & ({"header", "nodeId"} if status == 200 else {"reason"})
        if is_known and connection.sock and len(idle) < MAX_CALLS and not route.is_closed:
            idle.append(connection)
        else:
            connection.close()
        route.check_process()
        if answer is None or not is_known:
            raise Retry(f"the answer with HTTP status {status} is not from Holdfast", True)
        took = now() - sent
        self.round_trip = took if self.round_trip is None else min(self.round_trip, took)
        return status, answer


@contextmanager
def _closed_after_error(connection: Connection, idle: list[Connection]) -> Iterator[None]:
    try:
        yield
    except BaseException as e:
        connection.close()
        if isinstance(e, _NO_ANSWER):
            close_all([idle])  # the other connections to that address are probably broken too
            raise Retry(connection.explain(e), True) from e
        raise


def _is_fault_of_address(status: int, problem: Json) -> bool:
    return status in (401, 403, 404) and problem.get("reason") != "ACCESS_DENIED"


def _no_node_answers(route: Route, last_problem: str, may_have_happened: bool) -> Unavailable:
    details = str(route.failures) or last_problem or "timed out"
    return Unavailable(f"no node answers ({details})", "UNAVAILABLE", may_have_happened)


def _raise(error: Exception) -> NoReturn:
    raise error

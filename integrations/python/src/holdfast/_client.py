"""Acquires locks."""

from __future__ import annotations

import atexit
import math
import os
import socket
import time
import weakref
from typing import Any, NamedTuple
from urllib.parse import quote

from ._errors import HoldfastError, InvalidArgument, NotAcquired, Unavailable
from ._held import Held, Leases, new_id
from ._nodes import Json, Nodes, parse_endpoints, setting, tls_context

_clients: weakref.WeakSet[Client] = weakref.WeakSet()


class Leader(NamedTuple):
    value: str
    token: int


def connect(
    *endpoints: str,
    timeout: float = 10,
    access_token: str | None = None,
    access_token_file: str | os.PathLike[str] | None = None,
    tls_ca: str | os.PathLike[str] | None = None,
    tls_certificate: str | os.PathLike[str] | None = None,
    tls_key: str | os.PathLike[str] | None = None,
) -> Client:
    """Creates a client for the HTTP ports of all nodes. It contacts none yet. Use one client for the whole program.

    `timeout` is how long a call looks for a working node, in seconds. Settings that are not given come from the
    variables HOLDFAST_HTTP_ENDPOINTS or HOLDFAST_ENDPOINTS, HOLDFAST_ACCESS_TOKEN, HOLDFAST_TLS_CA and so on.
    """
    files = setting(tls_ca, "TLS_CA"), setting(tls_certificate, "TLS_CERTIFICATE"), setting(tls_key, "TLS_KEY")
    urls = parse_endpoints(endpoints, any(files))
    tls = tls_context(*files) if any(it.scheme == "https" for it in urls) else None
    token_file = "" if access_token and not access_token_file else setting(access_token_file, "ACCESS_TOKEN_FILE")
    nodes = Nodes(urls, tls, setting(access_token, "ACCESS_TOKEN"), token_file)
    return Client(nodes, _seconds("timeout", timeout, 0.1, 86_400))


def _seconds(field: str, value: object, least: float, most: float) -> float:
    if isinstance(value, (int, float)) and not isinstance(value, bool) and least <= value <= most:
        return value
    raise InvalidArgument(f"{field} is {value!r}; it must be a number of seconds from {least} to {most}")


class Client:
    """Takes locks, for any number of threads. After a fork, the child can use it too, but holds none of its locks."""

    def __init__(self, nodes: Nodes, timeout: float) -> None:
        self._nodes, self._timeout = nodes, timeout
        self._is_closed = False
        self._lease_time, self._lease_time_seen = "0", -math.inf
        self._start()
        _clients.add(self)

    def _start(self) -> None:
        self._leases = Leases(self, self._nodes, self._timeout)
        self._acquires: set[Acquire] = set()

    def lock(
        self,
        name: str,
        *,
        ttl: float = 10,
        wait: float | None = None,
        shared: bool = False,
        capacity: int | None = None,
        permits: int = 1,
        value: str = "",
        label: str | None = None,
        progress_within: float | None = None,
    ) -> Held:
        """Takes a lock and renews it until it is released. Use the result in a `with` statement.

        ttl: the seconds for which the lock outlives a holder that has died.
        wait: the seconds after which `NotAcquired` is raised; None waits without a limit.
        shared: other shared holders can have the lock at the same time.
        capacity: makes the name a semaphore with this many permits, of which the holder takes `permits`.
        value: a text that others can read with `leader`.
        label: describes the holder to people.
        progress_within: renews the lock only while `Held.progress` is called at least this often, in seconds.
        """
        return Acquire(self, name, ttl, wait, shared, capacity, permits, value, label, progress_within).run()

    def try_lock(self, name: str, *, wait: float = 0, **options: Any) -> Held | None:
        """Like `lock`, but does not wait by default, and returns None if another client holds the lock."""
        try:
            return self.lock(name, wait=wait, **options)
        except NotAcquired:
            return None

    def elect(self, name: str, value: str, **options: Any) -> Held:
        """Waits until this client is the leader, and publishes a value such as its address."""
        return self.lock(name, value=value, **options)

    def leader(self, name: str) -> Leader | None:
        """Returns the present leader of an election, if there is one."""
        holders = self._read(f"lock?name={quote(name, safe='')}").get("lock", {}).get("holders")
        return Leader(holders[0].get("terms", {}).get("value", ""), int(holders[0]["token"])) if holders else None

    def check(self, name: str, token: int) -> bool:
        """Asks the cluster whether a token is that of a present holder."""
        return "current" in self._read(f"lock/check?name={quote(name, safe='')}&token={quote(str(token), safe='')}")

    def _read(self, path: str) -> Json:
        return self._nodes.call(path, None, self._timeout, min(self._timeout / 3, 3)).body

    def close(self) -> None:
        """Ends all waits and releases all locks. The end of the program does this too."""
        self._is_closed = True
        end = time.monotonic() + self._timeout
        for acquire in list(self._acquires):
            if time.monotonic() < end:
                acquire.cancel()
        with self._leases.changed:
            locks = list(self._leases.held)
            for held in locks:
                held._end("the client was closed")
        end = time.monotonic() + self._timeout
        for held in locks:
            if time.monotonic() < end:
                self._leases.release(held._request, held.token)
        self._nodes.close()

    def __enter__(self) -> Client:  # noqa: PYI034 (Self needs Python 3.11)
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


class Acquire:
    """One call that takes a lock. It has an owner of its own, and all its retries have the same tag."""

    def __init__(
        self,
        client: Client,
        name: str,
        ttl: float = 10,
        wait: float | None = None,
        shared: bool = False,
        capacity: int | None = None,
        permits: int = 1,
        value: str = "",
        label: str | None = None,
        progress_within: float | None = None,
    ) -> None:
        if not isinstance(name, str):
            raise InvalidArgument(f"name is {name!r}; it must be a string")
        if (shared and capacity is not None) or (permits != 1 and capacity is None):
            raise InvalidArgument("permits needs a capacity, and a semaphore cannot be shared")
        self._client, self._leases = client, client._leases
        self._ttl = _seconds("ttl", ttl, 0.1, 86_400)
        self._end = time.monotonic() + (math.inf if wait is None else _seconds("wait", wait, 0, math.inf))
        self._progress_within = progress_within
        if progress_within is not None:
            _seconds("progress_within", progress_within, 0.001, math.inf)
        self._is_cancelled = self._is_queued = False
        terms: Json = {"mode": "SHARED" if shared else "EXCLUSIVE", "value": value}
        if capacity is not None:
            terms.update(mode="SEMAPHORE", capacity=capacity, permits=permits)
        self._request: Json = {
            "name": name,
            "owner": new_id(),
            "ownerLabel": f"Python process {socket.gethostname()} {os.getpid()}" if label is None else label,
            "ttlMs": int(self._ttl * 1000),
            "blockMs": int(min(self._ttl / 3, 5) * 1000),
            "terms": terms,
        }

    def run(self) -> Held:
        self._client._acquires.add(self)
        try:
            return self._wait()
        except BaseException as e:
            # An interrupt or an unknown outcome can have left the request in the queue, or even granted it.
            if not isinstance(e, HoldfastError) or e.may_have_happened or self._is_queued:
                self.cancel()
            raise
        finally:
            self._client._acquires.discard(self)

    def _is_over(self) -> bool:
        return self._is_cancelled or self._client._is_closed

    def _wait(self) -> Held:
        client, request = self._client, self._request
        while not self._is_over():
            left = max(0, self._end - time.monotonic())
            # A working node answers within the first part, and a frozen one leaves time for the others.
            each = (request["blockMs"] / 1000 if left else 0) + min(max(self._ttl / 5, 0.5), client._timeout / 3, 3)
            timeout = max(left, client._timeout) if self._is_queued else client._timeout
            try:
                if "tag" not in request:
                    self._renew_tag(left)
                answer = client._nodes.call("lock/acquire", request, timeout, each, self._is_over)
            except HoldfastError as e:
                if isinstance(e, Unavailable) and self._is_over():
                    raise HoldfastError(self._cancelled(), "CANCELLED", e.may_have_happened) from e
                if e.reason != "TOO_LATE":
                    raise
                client._lease_time_seen = -math.inf
                del request["tag"]  # it has no hold and no place, or it would have been recognized
                time.sleep(0.05)
                if time.monotonic() > self._end + client._timeout:
                    raise
                continue
            body = answer.body
            client._lease_time, client._lease_time_seen = body["header"].get("leaseTime", "0"), answer.sent.monotonic
            self._is_queued = "waiting" in body or "granted" in body
            if "granted" in body:
                held = Held(self._leases, request, answer, self._progress_within)
                # After a slow answer, the same request renews the lease or reports its end.
                with self._leases.changed:  # so that `cancel` and `close` either prevent the hold or find it
                    if time.monotonic() - answer.sent.monotonic < self._ttl / 2 and not self._is_over():
                        self._leases.add(held)
                        return held
                if time.monotonic() > self._end + client._timeout:
                    raise Unavailable(f"the answers take more than half of the TTL of {self._ttl} s", "UNAVAILABLE")
            elif "notGranted" in body:
                raise self._refusal(body["notGranted"])
            elif "ended" in body:
                if body["ended"].get("how") == "TIMED_OUT" or time.monotonic() >= self._end:
                    raise NotAcquired(f"{request['name']} was not granted in time", "TIMED_OUT")
                if not self._is_over():
                    del request["tag"]  # this process was frozen or cut off, and has lost its place
        raise HoldfastError(self._cancelled(), "CANCELLED")

    def _cancelled(self) -> str:
        return f"the wait for {self._request['name']} was cancelled"

    def _renew_tag(self, left: float) -> None:
        client = self._client
        if time.monotonic() - client._lease_time_seen > 10:
            client._lease_time, client._lease_time_seen = client._read("node").get("leaseTime", "0"), time.monotonic()
        self._request["waitMs"] = -1 if left > 1e9 else math.ceil(left * 1000)
        self._request["tag"] = {"id": new_id(), "issuedAt": client._lease_time}

    def _refusal(self, refusal: Json) -> HoldfastError:
        name, reason = self._request["name"], refusal.get("reason", "")
        if reason == "HELD":
            holder = refusal.get("holder", {}).get("ownerLabel") or "another client"
            return NotAcquired(f"{name} is locked by {holder}", reason)
        kind = f"a semaphore with capacity {refusal['capacity']}" if refusal.get("capacity") else "a lock"
        return HoldfastError(f"{name} is in use as {kind}" if reason == "OTHER_KIND" else f"{name}: {reason}", reason)

    def cancel(self) -> None:
        """Leaves the queue, and releases the lock if it was granted meanwhile. Any thread can call this."""
        with self._leases.changed:
            self._is_cancelled = True
            for held in [it for it in self._leases.held if it._request is self._request]:
                held._end("its acquire was cancelled")  # also if no node answers below
        request = dict(self._request)
        if "tag" in request:
            body = {field: request[field] for field in ("name", "owner", "tag")}
            granted = self._leases.try_call("lock/give-up", body, request).get("granted")
            if granted:
                self._leases.release(request, int(granted["token"]))


def _close_all() -> None:
    for client in list(_clients):
        client.close()


def _after_fork() -> None:
    for client in list(_clients):
        client._start()


atexit.register(_close_all)
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_after_fork)

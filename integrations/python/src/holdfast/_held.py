"""A held lock with its deadline, and the threads that renew all locks of a client."""

from __future__ import annotations

import base64
import logging
import math
import os
import threading
import time
from typing import Callable

from ._errors import HoldfastError, LockLost
from ._nodes import Answer, Json, Nodes, Sent

log = logging.getLogger("holdfast")

_MAX_RENEWALS = 500  # in one request, so that long names fit


def _usable(seconds: float) -> float:
    """The part of a lease on which a holder can rely: without 1 % for clock drift, and a margin for the signal."""
    return seconds * 0.99 - min(0.1, seconds / 20)


class Lost(threading.Event):
    """Is set when a lock is lost or released. It reads the clock itself, so it is also right just after a freeze."""

    def __init__(self, is_over: Callable[[], bool]) -> None:
        super().__init__()
        self._is_over = is_over

    def is_set(self) -> bool:
        return self._is_over()

    def wait(self, timeout: float | None = None) -> bool:
        return self._is_over() or super().wait(timeout) or self._is_over()


class Held:
    """A lock that is renewed until it is released or lost. Any thread can use it."""

    def __init__(self, leases: Leases, request: Json, granted: Answer, progress_within: float | None) -> None:
        self.name: str = request["name"]
        self.token = int(granted.body["granted"]["token"])
        """The fencing token. Pass it to everything that the lock protects."""
        self.lost: threading.Event = Lost(lambda: not self.is_held)
        """Is set before another client can get the lock."""
        self._leases, self._request = leases, request
        self._ttl: float = request["ttlMs"] / 1000
        self._cluster = leases.nodes.cluster_id
        self._progress_within = math.inf if progress_within is None else progress_within
        self._progress = time.monotonic()
        self._ended = ""
        self._is_released = False
        self._on_end: Callable[[], object] = lambda: None
        self._extend(granted.sent, granted.body["granted"].get("notice"))

    def _extend(self, sent: Sent, notice: Json | None) -> None:
        self._is_revoked = notice is not None
        seconds = self._ttl if notice is None else min(self._ttl, int(notice.get("remainingMs", 0)) / 1000)
        self._renewed = sent.monotonic
        self._deadline = sent.monotonic + _usable(seconds)
        self._wall_deadline = sent.wall + _usable(seconds) + 1  # a second for corrections of the clock

    @property
    def is_held(self) -> bool:
        """Whether the lease is certainly still running. Needs no network. Once false, it stays false."""
        if self._leases.pid != os.getpid():
            return False
        with self._leases.changed:
            if time.monotonic() >= self._deadline or time.time() >= self._wall_deadline:
                is_idle = time.monotonic() - self._progress > self._progress_within
                cause = "its holder reported no progress" if is_idle else "its lease was not renewed in time"
                self._end("it was revoked" if self._is_revoked else cause)
            return not self._ended

    def _end(self, cause: str) -> None:
        with self._leases.changed:
            if not self._ended:
                self._ended = cause
                self._leases.held.discard(self)
                self.lost.set()
                self._on_end()

    def check(self) -> None:
        """Raises `LockLost` unless the lock is held. Call it before a step that cannot be fenced."""
        if not self.is_held:
            raise LockLost(
                f"{self.name} is no longer held: {self._ended or 'it belongs to the parent process'}", "LOST"
            )

    def progress(self) -> None:
        """Reports that the work continues. With `progress_within`, the lock is renewed only while this is called."""
        self._progress = time.monotonic()

    def release(self) -> None:
        """Releases the lock, and raises `LockLost` if it was lost before. If no node answers, the lease expires."""
        if self._is_released or self._leases.pid != os.getpid():
            return
        self._is_released, was_held = True, self.is_held
        self._end("it was released")
        if not self._leases.release(self._request, self.token) and was_held:
            self._ended, was_held = "another client has ended it", False
        if not was_held:
            self.check()

    def __enter__(self) -> Held:  # noqa: PYI034 (Self needs Python 3.11)
        return self

    def __exit__(self, kind: type[BaseException] | None, *_: object) -> None:
        try:
            self.release()
        except LockLost:
            if kind is None:
                raise


class Leases:
    """The locks of one client in one process. One thread renews them, and another one reports their deadlines."""

    def __init__(self, client: object, nodes: Nodes, timeout: float) -> None:
        self._client = client  # stays alive while it has locks, so that the end of the program releases them
        self.nodes, self.timeout, self.pid = nodes, timeout, os.getpid()
        self.changed = threading.Condition()
        self.held: set[Held] = set()
        self._threads: set[str] = set()

    def add(self, held: Held) -> None:
        with self.changed:
            self.held.add(held)
            self.changed.notify_all()
            for name, step in (("holdfast-renewals", self._renew), ("holdfast-deadlines", self._expire)):
                if name not in self._threads:
                    threading.Thread(target=self._run, args=(name, step), name=name, daemon=True).start()
                    self._threads.add(name)

    def _run(self, name: str, step: Callable[[], None]) -> None:
        while True:
            with self.changed:
                if not self.held and not self.changed.wait(1) and not self.held:
                    self._threads.remove(name)
                    return
            try:
                step()
            except Exception:
                log.exception("%s failed", name)
                time.sleep(0.1)

    def _expire(self) -> None:
        with self.changed:
            deadlines = [it._deadline for it in list(self.held) if it.is_held]
            self.changed.wait(min(1, min(deadlines, default=0) - time.monotonic()))

    def _renew(self) -> None:
        with self.changed:
            now = time.monotonic()
            active = [it for it in self.held if now - it._progress <= it._progress_within]
            first = min((it._renewed + it._ttl / 3 for it in active), default=math.inf)
            shortest = min((it._ttl for it in self.held), default=0)
            if first > now:
                self.changed.wait(min(first - now, shortest / 10))  # a holder can report progress again
                return
            # Locks that are nearly due share the request.
            due = sorted((it for it in active if now - it._renewed >= it._ttl / 4), key=lambda it: it._deadline)
        due = due[:_MAX_RENEWALS]
        holds = [
            {"ownerId": it._request["owner"], "name": it.name, "token": str(it.token), "ttlMs": it._request["ttlMs"]}
            for it in due
        ]
        # Short enough that a frozen node leaves time for the others, also for the lock with the shortest TTL.
        each = min(shortest / 5, 3)
        try:
            answer = self.nodes.call("leases/renew", {"holds": holds}, each, each)
        except HoldfastError as e:
            log.warning("Cannot renew %d locks, such as %s: %s", len(due), due[0].name, e)
            time.sleep(min(each / 4, 0.2))
            return
        gone = set(answer.body.get("goneHolds", []))
        notices = {it.get("hold", 0): it.get("notice", {}) for it in answer.body.get("revoking", [])}
        with self.changed:
            for i, held in enumerate(due):
                if not held.is_held:
                    continue
                if i in gone or held._cluster not in ("", self.nodes.cluster_id):
                    held._end("the cluster has ended it")
                else:
                    held._extend(answer.sent, notices.get(i))
            self.changed.notify_all()

    def release(self, request: Json, token: int) -> bool:
        """Returns false if the cluster says that the lock was no longer held."""
        body = {"name": request["name"], "owner": request["owner"], "token": str(token), "tag": {"id": new_id()}}
        return "notHeld" not in self.try_call("lock/release", body, request)

    def try_call(self, path: str, body: Json, request: Json) -> Json:
        """Sends a request that ends a hold or a wait. If it fails, the lease ends it a little later."""
        timeout = min(self.timeout, max(request["ttlMs"] / 1000, 1))
        try:
            return self.nodes.call(path, body, timeout, min(timeout / 3, 3)).body
        except HoldfastError as e:
            log.warning("%s can stay taken until its lease expires: %s", request["name"], e)
            return {}


def new_id() -> str:
    return base64.b64encode(os.urandom(16)).decode()

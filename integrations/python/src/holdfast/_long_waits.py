"""The calls of this process that wait for a lock. A long wait can have a cause that the cluster cannot see."""

from __future__ import annotations

import math
import os
from collections.abc import Iterator
from contextlib import contextmanager

from ._leases import Request
from ._timing import now
from ._workers import log

LONG_WAIT = 10  # seconds; the other clients have the same limit

_SCAN_PAUSE = 0.25
_MAX_WARNINGS = 1000


class _Waits:
    def __init__(self) -> None:
        self.started: dict[Request, float] = {}
        self._scanned_at = self._minute_start = -math.inf
        self._long: tuple[set[str], list[tuple[Request, float]]] = set(), []
        self._warned: set[str] = set()

    @contextmanager
    def during(self, request: Request) -> Iterator[None]:
        self.started[request] = now()
        try:
            yield
        finally:
            self.started.pop(request, None)

    def long_wait(self, names: list[str], since: float) -> str:
        """Names the lock of a call that has waited long: for one of these names, or for another one after a time.

        A call for another lock that was waiting before, such as that of a standby, is no part of a later transaction.
        """
        if now() - self._scanned_at >= _SCAN_PAUSE:
            self._scanned_at = now()
            calls = [it for it in self.started.copy().items() if self._scanned_at - it[1] >= LONG_WAIT]
            self._long = {name for request, _ in calls for name in request.names}, calls[-1:]
        wanted, latest = self._long
        found = [it for it in names if it in wanted] + [it.title for it, start in latest if start > since]
        return found[0] if found else ""

    def earlier_long_wait(self) -> str:
        """Names the lock of a call that has waited long, if `long_wait` has just found none that counts."""
        return next((it.title for it, _ in self._long[1]), "")

    def warn_each_minute(self, subject: str, message: str, *values: object) -> None:
        """Warns at most once a minute for each subject, because many calls can wait for one lock."""
        if now() - self._minute_start >= 60:
            self._warned, self._minute_start = set(), now()
        if subject not in self._warned and len(self._warned) < _MAX_WARNINGS:
            self._warned.add(subject)
            log.warning(message, *values)


waits = _Waits()
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=waits.started.clear)

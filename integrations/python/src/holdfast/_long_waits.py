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

_MAX_WARNINGS = 1000


class _Waits:
    def __init__(self) -> None:
        self.started: dict[Request, float] = {}
        self._minute_start = -math.inf
        self._warned: set[str] = set()

    @contextmanager
    def during(self, request: Request) -> Iterator[None]:
        self.started[request] = now()
        try:
            yield
        finally:
            self.started.pop(request, None)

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

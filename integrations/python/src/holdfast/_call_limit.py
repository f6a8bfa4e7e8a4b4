"""Limits how many calls of a client run at the same time. `call-limit.ts` of the client for Node.js does the same."""

from __future__ import annotations

import threading
from collections import OrderedDict
from collections.abc import Iterator
from contextlib import contextmanager

from ._errors import Unavailable
from ._failures import Failures
from ._threads import Signal
from ._timing import MAX_LOCAL_PAUSE, now


class CallLimit:
    """A semaphore with a FIFO queue, whose callers do not time out while other calls are answered. Thread safe."""

    def __init__(self, limit: int, failures: Failures) -> None:
        self._failures = failures
        self._limit = limit
        self._lock = threading.RLock()  # its holder never waits
        self._running: set[Signal] = set()
        self._urgent: OrderedDict[Signal, None] = OrderedDict()
        self._others: OrderedDict[Signal, None] = OrderedDict()

    @property
    def is_used(self) -> bool:
        return bool(self._running)

    @contextmanager
    def permit(self, started: float, timeout: float, max_wait: float = 0, is_urgent: bool = False) -> Iterator[float]:
        """Waits until a call may run, and gives what is left of its timeout. Urgent calls pass the others.

        The timeout begins at `started`. Each answer starts it again, up to `max_wait` seconds after `started`.
        """

        def left() -> float:
            return min(max(started, self._failures.answered_at) + timeout, started + max(timeout, max_wait)) - now()

        admitted, queue = Signal(), self._urgent if is_urgent else self._others
        try:
            with self._lock:
                queue[admitted] = None
                self._admit()
            while not admitted.is_set:
                admitted.wait(min(left(), MAX_LOCAL_PAUSE))
                if not admitted.is_set and left() <= 0:
                    raise self._timed_out(timeout)
            yield left()
        finally:
            with self._lock:
                queue.pop(admitted, None)
                self._running.discard(admitted)
                self._admit()

    def _admit(self) -> None:
        while len(self._running) < self._limit and (self._urgent or self._others):
            admitted = (self._urgent or self._others).popitem(last=False)[0]
            self._running.add(admitted)
            admitted.set()

    def _timed_out(self, timeout: float) -> Unavailable:
        failures = str(self._failures)
        if failures or now() - self._failures.answered_at >= timeout:
            return Unavailable(f"no node answers ({failures or 'timed out'})", "UNAVAILABLE")
        problem = f"this call was not sent in time, because the client has {self._limit} open calls"
        return Unavailable(f"too many requests: {problem}; use a longer timeout or wait", "UNAVAILABLE")

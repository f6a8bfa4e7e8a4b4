"""Limits the requests that a node keeps open until the grant. `open-waits.ts` for Node.js does the same."""

from __future__ import annotations

import os
import sys
import threading

MAX_OPEN_FIRSTS = 32  # first requests that may stay open; further ones ask for an answer at once
MAX_OPEN_WAITS = 256  # of calls in a queue, each with a thread; further ones poll
MAX_POLLS = 8

_NEW_WAITER_SECONDS = 5
_OPEN_WAITS_WITHOUT_SPARE_FILES = 32


def _open_files_limit() -> int:
    if sys.platform == "win32":
        return sys.maxsize
    import resource

    limit = resource.getrlimit(resource.RLIMIT_NOFILE)[0]
    return sys.maxsize if limit == resource.RLIM_INFINITY else limit


def _has_spare_files() -> bool:
    """Tells whether a new connection would leave the last quarter of the file descriptors to the program."""
    try:
        lowest_free = os.open(os.devnull, os.O_RDONLY)
    except OSError:
        return False
    os.close(lowest_free)
    return lowest_free < _open_files_limit() * 3 // 4


class OpenWaits:
    """The calls that have an open request. Thread safe."""

    def __init__(self) -> None:
        self.limit = min(MAX_OPEN_WAITS, _open_files_limit() // 4)
        self.polling: set[object] = set()
        """The calls in a queue that have none."""
        self._firsts: set[object] = set()
        self._queued: set[object] = set()
        self._lock = threading.RLock()  # its holder never waits

    def try_first(self, call: object) -> bool:
        return self._try(call, self._firsts, MAX_OPEN_FIRSTS)

    def try_queued(self, call: object, waited: float, is_first: bool) -> bool:
        """Some places are kept for new waiters, so that idle campaigns delay no busy lock.

        Others are kept for the first waiter of each lock, which stays unused while that one polls.
        """
        kept = (self.limit // 4 if waited > _NEW_WAITER_SECONDS else 0) + (0 if is_first else self.limit // 8)
        limit = self.limit - kept
        if _OPEN_WAITS_WITHOUT_SPARE_FILES <= len(self._queued) < limit and not _has_spare_files():
            limit = 0
        is_open = self._try(call, self._queued, limit)
        (self.polling.discard if is_open else self.polling.add)(call)
        return is_open

    def _try(self, call: object, calls: set[object], limit: int) -> bool:
        with self._lock:
            if len(calls) < limit:
                calls.add(call)
            return call in calls

    def end_request(self, call: object) -> None:
        self._firsts.discard(call)
        self._queued.discard(call)

    def end_call(self, call: object) -> None:
        self.end_request(call)
        self.polling.discard(call)

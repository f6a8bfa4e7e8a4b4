"""The connections and the search that one process has open for one kind of requests."""

from __future__ import annotations

import os
import threading
from collections.abc import Iterable
from contextlib import suppress
from functools import partial
from typing import Any, NamedTuple

from ._addresses import Address
from ._call_limit import CallLimit
from ._connections import Connection
from ._errors import HoldfastError
from ._failures import Failures
from ._open_waits import MAX_POLLS
from ._threads import Pool
from ._workers import log

Json = dict[str, Any]

MAX_CALLS = 64  # at the same time on one route; each has a connection


class Answer(NamedTuple):
    body: Json
    sent: float
    """The time just before the request was sent."""
    cluster_id: str


class Search:
    """One search. It has its own thread, and continues if its callers leave."""

    def __init__(self) -> None:
        self.done, self.has_found = threading.Event(), False
        self.error: Exception | None = None
        self.thread: threading.Thread | None = None

    def wait(self, seconds: float) -> bool:
        """Waits for the search, and tells whether it has ended in time.

        If the result is true, the thread of the search has ended too, so the program can safely fork.
        """
        if not self.done.wait(max(0, seconds)):
            return False
        if self.thread:
            self.thread.join()
        # Raise a copy of the error, because each caller modifies the error that it receives.
        if isinstance(self.error, HoldfastError):
            raise type(self.error)(str(self.error), self.error.reason)
        if self.error:
            raise self.error
        return True


class Route:
    """The open connections and the search for one kind of requests, in the process that has created it."""

    def __init__(self, warns_of_outage: bool = False) -> None:
        self.warns_of_outage = warns_of_outage
        self.idle: dict[Address, list[Connection]] = {}
        self.opening: dict[Address, list[Connection]] = {}
        """The connections whose handshake took longer than an attempt. The next attempt continues the handshake."""
        self.failures = Failures()
        self.calls, self.polls = CallLimit(MAX_CALLS, self.failures), CallLimit(MAX_POLLS, self.failures)
        self.search: Search | None = None
        self.starting = threading.RLock()
        """Guards the start of a search. Its holder never waits."""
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
        # If no thread can be started, the message stays in the queue until the next message is logged.
        with suppress(RuntimeError):
            self._log_lines.submit(partial(log.warning, "%s", message))

    def reconnect(self, address: Address, is_shared: bool) -> None:
        """Closes the idle connections to an address, so that the next request uses a new one.

        A connection whose handshake is unfinished is closed only at a load balancer. At a member, a new handshake would
        have to wait again.
        """
        close_all([self.idle.get(address, []), self.opening.get(address, []) if is_shared else []])

    def close(self) -> None:
        self.is_closed = True
        close_all([*self.idle.values(), *self.opening.values()])


def close_all(pools: Iterable[list[Any]]) -> None:
    for pool in pools:
        with suppress(IndexError):
            while True:
                pool.pop().close()

"""Lets the blocks of one transaction take turns with each of its locks. A block inside another one enters at once."""

from __future__ import annotations

import inspect
import sys
import threading
import weakref
from collections.abc import Iterator
from contextvars import ContextVar

from ._errors import NotAcquired
from ._leases import Lease, Request, Use
from ._threads import Signal
from ._timing import now
from ._workers import as_task, current_worker

# A block waits at least this many seconds for each other block that has its lock, even if its own limit is shorter.
LONG_WAIT = 10

_enclosing: ContextVar[tuple[Block, ...]] = ContextVar("holdfast_blocks", default=())
_running: weakref.WeakKeyDictionary[Lease, weakref.WeakSet[Block]] = weakref.WeakKeyDictionary()


class Block:
    """The turn of one `with` block. `lock` guards all blocks of its client, and its holder never waits."""

    def __init__(self, use: Use, request: Request, lock: threading.RLock) -> None:
        self._use, self._request, self._lock = use, request, lock
        self._worker = current_worker()
        self._around = tuple(it for it in _enclosing.get() if it._is_running)
        self._is_lent = not as_task(self._worker) and _is_in_generator()
        self._is_running: bool = False
        self._decided = Signal()
        self._error: NotAcquired | None = None
        self._next: list[Block] = []
        """The blocks that wait for the end of this one, in the order of their arrival."""
        self._waiting_inside: set[Block] = set()
        self._blocker: Block | None = None
        self._blocked_since = 0.0

    def pauses(self, max_wait: float) -> Iterator[tuple[Signal, float]]:
        """Yields what the caller must wait for. `max_wait` limits the wait for each other block, not for all."""
        with self._lock:
            self._try_again()
        start, limit = now(), max(max_wait, LONG_WAIT)
        self._use.ended.listen(self._decided.set)
        while not self._decided.is_set:
            yield self._decided, max(0, min(LONG_WAIT, self._blocked_since + limit - now()))
            if not self._decided.is_set and now() - start >= LONG_WAIT:
                self._give_up_after(limit)
        if self._error:
            raise self._error
        _enclosing.set((*self._around, self))

    def leave(self) -> None:
        """Ends the turn, or the wait for it."""
        with self._lock:
            self._decide()
            self._is_running = False
            self._others().discard(self)
            waiting, self._next = self._next, []
            for it in waiting:
                it._try_again()

    def _give_up_after(self, limit: float) -> None:
        with self._lock:
            if not self._decided.is_set and now() - self._blocked_since >= limit:
                cause = "because another block of its transaction has it"
                self._error = NotAcquired(f"{self._request.title} was not granted in time, {cause}", "TIMED_OUT")
                self._decide()

    def _others(self) -> weakref.WeakSet[Block]:
        return _running.setdefault(self._use.lease, weakref.WeakSet())

    def _decide(self) -> None:
        self._blocker = None
        for it in self._around:
            it._waiting_inside.discard(self)
        self._decided.set()

    def _try_again(self) -> None:
        if self._decided.is_set:
            return
        blocker = next((it for it in self._others() if it._excludes(self)), None)
        if not blocker:
            self._is_running = True
            self._others().add(self)
            self._decide()
        elif cycle := self._around and blocker._path_to(self._around, set()):
            problem = f"{self._request.title} was not granted, because blocks of one transaction wait for each other"
            remedy = f"take {', '.join(cycle)} with one call, or in the same order in each block"
            self._error = NotAcquired(f"{problem}; {remedy}", "DEADLOCK")
            self._decide()
        else:
            self._blocker, self._blocked_since = blocker, now()
            blocker._next.append(self)
            for it in self._around:
                it._waiting_inside.add(self)

    def _excludes(self, later: Block) -> bool:
        task = as_task(self._worker)  # it can have entered for the task that awaits it, as under `wait_for`
        if self._is_lent or self in later._around or self._worker is later._worker or (task and task.done()):
            return False
        own, wanted = self._request, later._request
        return not (own.terms["mode"] == wanted.terms["mode"] == "SHARED" or set(own.names).isdisjoint(wanted.names))

    def _path_to(self, others: tuple[Block, ...], seen: set[Block]) -> list[str]:
        """Returns the locks on the way from this block to one of the others, if it waits for that one."""
        if self in others:
            return [self._request.title]
        seen.add(self)
        for inner in self._waiting_inside:
            if inner._blocker and inner._blocker not in seen and (rest := inner._blocker._path_to(others, seen)):
                return [self._request.title, *rest]
        return []


def _is_in_generator() -> bool:
    """A generator lends its block, because its caller can work in other threads, as with a dependency of FastAPI."""
    frame = sys._getframe()
    while frame.f_back and frame.f_globals.get("__name__", "").startswith(("holdfast.", "contextlib")):
        frame = frame.f_back
    return bool(frame.f_code.co_flags & inspect.CO_GENERATOR)

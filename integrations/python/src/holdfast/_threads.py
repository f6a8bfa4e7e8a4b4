"""The background threads of the client. They are daemons, and end when they have no work."""

from __future__ import annotations

import sys
import threading
import time
from collections import deque
from collections.abc import Callable
from concurrent.futures import Future
from contextlib import suppress
from typing import Any, TypeVar

from ._timing import now
from ._workers import log

_T = TypeVar("_T")

_MAX_IDLE_SECONDS = 0.2
_MAX_POLL_LOAD = 0.2  # of the time


def start_thread(name: str, task: Callable[[], object]) -> threading.Thread | None:
    """Runs a task in a new thread. If the program is ending or has too many threads, the caller runs it."""
    thread = threading.Thread(target=task, name=name, daemon=True)
    if not sys.is_finalizing():  # a thread would never start then
        with suppress(RuntimeError):
            thread.start()
            return thread
    task()
    return None


class Signal:
    """An event with listeners. They run at least once, in the thread that sets it, and must not block."""

    __slots__ = "is_set", "listeners"

    def __init__(self) -> None:
        self.is_set = False
        self.listeners: list[Callable[[], object]] = []

    def listen(self, listener: Callable[[], object]) -> None:
        self.listeners.append(listener)
        if self.is_set:
            listener()

    def set(self) -> None:
        self.is_set = True
        for listener in list(self.listeners):
            listener()

    def wait(self, seconds: float) -> None:
        if seconds > 0 and not self.is_set:
            woken = threading.Event()
            self.listen(woken.set)
            try:
                woken.wait(seconds)
            finally:
                self.listeners.remove(woken.set)


class Pool:
    """A limited number of threads. The pool of the standard library would delay the end of the program."""

    def __init__(self, name: str, limit: int) -> None:
        self._name, self._free = name, threading.Semaphore(limit)
        self._calls: deque[tuple[Callable[[], Any], Future[Any]]] = deque()
        self._urgent: deque[tuple[Callable[[], Any], Future[Any]]] = deque()
        self._idle: list[threading.Lock] = []
        """Each idle thread waits for one of these locks."""

    def submit(self, call: Callable[[], _T], is_urgent: bool = False) -> Future[_T]:
        """Runs a call in the order of arrival. Urgent calls pass the others."""
        result: Future[_T] = Future()
        result.set_running_or_notify_cancel()  # a cancelled task must not cancel its release
        (self._urgent if is_urgent else self._calls).append((call, result))
        with suppress(IndexError):
            self._idle.pop().release()
            return result
        if self._free.acquire(blocking=False):
            try:
                threading.Thread(target=self._work, name=self._name, daemon=True).start()
            except RuntimeError:
                self._free.release()
                raise
        return result

    def _work(self) -> None:
        while True:
            try:
                call, result = (self._urgent or self._calls).popleft()
            except IndexError:
                if self._await_call():
                    continue
                self._free.release()
                if (self._urgent or self._calls) and self._free.acquire(blocking=False):
                    continue  # a call has come just before the release
                return
            try:
                result.set_result(call())
            except BaseException as e:  # noqa: BLE001 (the caller gets it)
                result.set_exception(e)
            del call, result

    def _await_call(self) -> bool:
        """Waits briefly, because a new thread for each call would cost more than the call."""
        woken = threading.Lock()
        woken.acquire()
        self._idle.append(woken)
        if not (self._urgent or self._calls):
            woken.acquire(timeout=_MAX_IDLE_SECONDS)
        try:
            self._idle.remove(woken)
        except ValueError:  # `submit` has chosen this thread
            return True
        return bool(self._urgent or self._calls)


class Poller:
    """One thread that repeats checks until each has returned true. The pauses grow while no check is added."""

    def __init__(self, name: str, first_pause: float, max_pause: float) -> None:
        self._first_pause, self._max_pause = first_pause, max_pause
        self._checks: set[Callable[[], bool]] = set()
        self._added = threading.Event()
        self._thread = Pool(name, 1)
        self._is_started = False

    def add(self, check: Callable[[], bool]) -> None:
        self._checks.add(check)
        self._added.set()
        if not self._is_started:
            self._thread.submit(self._run)

    def _run(self) -> None:
        pause = self._first_pause
        while self._checks:
            self._is_started, start = True, now()
            self._added.clear()
            self._checks.difference_update([it for it in list(self._checks) if _is_done(it)])
            time.sleep(max(self._first_pause, (now() - start) * (1 / _MAX_POLL_LOAD - 1)))
            was_added = self._added.wait(pause - self._first_pause)
            pause = self._first_pause if was_added else min(1.2 * pause, self._max_pause)
            self._is_started = False


def _is_done(check: Callable[[], bool]) -> bool:
    try:
        return check()
    except Exception:  # noqa: BLE001 (the other checks still need this thread)
        log.exception("%s failed", threading.current_thread().name)
        return False

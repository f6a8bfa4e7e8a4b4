"""Connects the threads of the client with event loops, and keeps a crowd of tasks from filling a loop."""

from __future__ import annotations

import asyncio
import functools
import weakref
from collections import deque
from collections.abc import Callable
from contextlib import suppress

from ._threads import Signal


class _Inbox:
    """Wakes a loop once for many callbacks, because a thread that wakes it must wait for the interpreter's lock."""

    def __init__(self) -> None:
        self._callbacks: deque[tuple[Callable[..., object], tuple[object, ...]]] = deque()
        self._is_awake = False

    def post(self, loop: asyncio.AbstractEventLoop, callback: Callable[..., object], *arguments: object) -> None:
        if loop.is_closed():
            self._callbacks.clear()
            return
        self._callbacks.append((callback, arguments))
        if not self._is_awake:
            self._is_awake = True
            with suppress(RuntimeError):  # the loop has just been closed
                loop.call_soon_threadsafe(self._deliver, loop)

    def _deliver(self, loop: asyncio.AbstractEventLoop) -> None:
        self._is_awake = False
        for _ in range(len(self._callbacks)):
            callback, arguments = self._callbacks.popleft()
            loop.call_soon(callback, *arguments)


# An inbox lives as long as a function of `in_loop` or its loop refers to it, and these keep the id of the loop in use.
_inboxes: weakref.WeakValueDictionary[int, _Inbox] = weakref.WeakValueDictionary()


def in_loop(callback: Callable[..., object], loop: asyncio.AbstractEventLoop | None = None) -> Callable[..., None]:
    """Returns a function for any thread, which runs the callback in an event loop: by default, the present one."""
    loop = loop or asyncio.get_running_loop()
    inbox = _inboxes.get(id(loop)) or _inboxes.setdefault(id(loop), _Inbox())
    return functools.partial(inbox.post, loop, callback)


async def wait_for_signal(signal: Signal, seconds: float) -> None:
    woken = asyncio.Event()
    listener, timer = in_loop(woken.set), asyncio.get_running_loop().call_later(seconds, woken.set)
    signal.listen(listener)
    try:
        await woken.wait()
    finally:
        timer.cancel()
        signal.listeners.remove(listener)


class _Places:
    """The places of one event loop, and the tasks that wait for one, in the order of their arrival."""

    def __init__(self, loop: asyncio.AbstractEventLoop, count: int) -> None:
        self.loop, self.free = loop, count
        self.waiting: deque[asyncio.Future[None]] = deque()

    def give_back(self) -> None:
        while self.waiting:
            waiter = self.waiting.popleft()
            if not waiter.done() and not self.loop.is_closed():
                waiter.set_result(None)
                return
        self.free += 1


class Ticket:
    """The right of one call to take a place. The end of its `with` block gives the place back."""

    __slots__ = "_has_place", "_places"

    def __init__(self, places: _Places) -> None:
        self._places, self._has_place = places, False

    async def enter(self) -> None:
        places = self._places
        if self._has_place:
            return
        if places.free:
            places.free -= 1
            self._has_place = True
            return
        waiter = places.loop.create_future()
        places.waiting.append(waiter)
        try:
            await waiter
        finally:
            waiter.cancel()
            self._has_place = not waiter.cancelled()

    def leave(self) -> None:
        if self._has_place:
            self._has_place = False
            self._places.give_back()

    def __enter__(self) -> Ticket:  # noqa: PYI034 (Self needs Python 3.11)
        return self

    def __exit__(self, *_: object) -> None:
        self.leave()


class Admission:
    """Limits how many calls of each event loop prepare a request or wait for its answer.

    The other calls cost the loop almost nothing, so the report of a loss finds a short queue there.
    """

    def __init__(self, limit: int) -> None:
        self._limit = limit
        self._places: weakref.WeakValueDictionary[int, _Places] = weakref.WeakValueDictionary()

    def ticket(self) -> Ticket:
        loop = asyncio.get_running_loop()
        return Ticket(self._places.get(id(loop)) or self._places.setdefault(id(loop), _Places(loop, self._limit)))

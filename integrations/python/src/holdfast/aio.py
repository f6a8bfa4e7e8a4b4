"""The client for asyncio. Requests and renewals run in a few threads, so a busy event loop loses no lock."""

from __future__ import annotations

import asyncio
import functools
import inspect
import os
import sys
import threading
import warnings
from collections import deque
from collections.abc import AsyncIterator, Awaitable, Callable, Coroutine, Generator, Iterable, Mapping
from concurrent.futures import Future
from contextlib import suppress
from typing import TYPE_CHECKING, Any, TypeVar, cast

from . import _client
from ._acquire import MAX_OPEN_WAITS, Acquire, ElectOptions, Options, Seconds, TryOptions, name_list
from ._client import Leader, LockInfo
from ._errors import (
    Denied,
    HoldfastError,
    InvalidArgument,
    LockLost,
    NotAcquired,
    RowMissing,
    StaleToken,
    Unavailable,
    UsageError,
)
from ._held import HeldState
from ._leases import Lease, Signal
from ._mutex import BoundAtEntry, F, MutexState, Owner, is_attempt, too_late, works_later
from ._timing import now
from ._try_block import accepts_none
from ._workers import Worker, current_worker

if TYPE_CHECKING:
    from typing_extensions import Unpack

__all__ = [
    "Client",
    "Denied",
    "Held",
    "HoldfastError",
    "InvalidArgument",
    "LockLost",
    "Mutex",
    "NotAcquired",
    "RowMissing",
    "StaleToken",
    "Unavailable",
    "UsageError",
    "connect",
]

_T = TypeVar("_T")


class _Threads:
    """A pool of daemon threads. The pool of the standard library would delay the end of the program."""

    def __init__(self, limit: int) -> None:
        self._free = threading.Semaphore(limit)
        self._calls: deque[tuple[Callable[[], Any], Future[Any]]] = deque()
        self._urgent: deque[tuple[Callable[[], Any], Future[Any]]] = deque()

    def run(self, call: Callable[[], _T], is_urgent: bool = False) -> asyncio.Future[_T]:
        """Runs a call in the order of arrival. Urgent calls pass the others."""
        result: Future[_T] = Future()
        result.set_running_or_notify_cancel()  # a cancelled task must not cancel its release
        (self._urgent if is_urgent else self._calls).append((call, result))
        if self._free.acquire(blocking=False):
            try:
                threading.Thread(target=self._work, name="holdfast-call", daemon=True).start()
            except RuntimeError:
                self._free.release()
                raise
        return asyncio.wrap_future(result)

    def _work(self) -> None:
        while True:
            try:
                call, result = (self._urgent or self._calls).popleft()
            except IndexError:
                self._free.release()
                if (self._urgent or self._calls) and self._free.acquire(blocking=False):
                    continue  # a call has come just before the release
                return
            try:
                result.set_result(call())
            except BaseException as e:  # noqa: BLE001 (the caller gets it)
                result.set_exception(e)


def _in_loop(callback: Callable[..., object]) -> Callable[..., None]:
    """Returns a function for any thread, which runs the callback in the present event loop."""
    loop = asyncio.get_running_loop()

    def schedule(*arguments: object) -> None:
        with suppress(RuntimeError):  # the loop is closed
            loop.call_soon_threadsafe(callback, *arguments)

    return schedule


async def _wait(signal: Signal, seconds: float) -> None:
    if seconds <= 0:
        return
    woken = asyncio.Event()
    listener, timer = _in_loop(woken.set), asyncio.get_running_loop().call_later(seconds, woken.set)
    signal.listen(listener)
    try:
        await woken.wait()
    finally:
        timer.cancel()
        signal.listeners.remove(listener)


class _Call(Coroutine[Any, Any, _T]):
    """A coroutine that raises an error if the program tests it instead of its result."""

    def __init__(self, text: str, start: Callable[[], Coroutine[Any, Any, _T]]) -> None:
        self._text, self._start = text, start
        self._running: Coroutine[Any, Any, _T] | None = None
        self._is_used = False

    def _begin(self) -> Coroutine[Any, Any, _T]:
        if self._running:
            raise UsageError(
                f"the result of {self._text} can be used once; call it again for each block, or keep the reusable lock"
                " of `locks.mutex(name)`"
            )
        self._is_used, self._running = True, self._start()
        return self._running

    def __await__(self) -> Generator[Any, None, _T]:
        return self._begin().__await__()

    def send(self, value: Any) -> Any:
        return (self._running or self._begin()).send(value)

    def throw(self, *error: Any) -> Any:
        return (self._running or self._begin()).throw(*error)

    def close(self) -> None:
        (self._running or self._begin()).close()

    def __bool__(self) -> bool:
        # Tasks do not test their coroutine, except in their `repr`.
        if self._running:
            return True
        self._is_used = True
        raise UsageError(f"{self._text} has not asked for the lock yet; write `if await {self._text}:`")

    def __del__(self) -> None:
        if not self._is_used:
            warnings.warn(f"{self._text} was never awaited, so it took no lock", RuntimeWarning, stacklevel=2)


class _Locking(_Call[_T]):
    """A call for `await`, for one `async with`, or for use as a decorator."""

    def __aenter__(self) -> Coroutine[Any, Any, _T]:
        return self._enter(self._begin(), False)

    async def _enter(self, acquire: Awaitable[_T], can_be_none: bool) -> _T:
        self._held = held = await acquire
        if isinstance(held, Held):
            await held.__aenter__()
        elif not can_be_none:
            problem = "another client holds the lock, and this block would run without it"
            raise NotAcquired(f"{problem}; write `async with {self._text} as held:` and `if held:`", "HELD")
        return held

    def __bool__(self) -> bool:
        """Is true, for a program that chooses its context manager with `or`."""
        if not self._running:
            warnings.warn(f"{self._text} is true, but has not taken the lock yet", RuntimeWarning, stacklevel=2)
        return True

    async def __aexit__(self, kind: type[BaseException] | None, *_: object) -> None:
        if isinstance(self._held, Held):
            await self._held.__aexit__(kind)

    def __call__(self, function: F) -> F:
        self._is_used = True
        return _decorate(function, lambda: _Locking(self._text, self._start))


class _Trying(_Locking[_T]):
    """A call whose result can be None."""

    def __aenter__(self) -> Coroutine[Any, Any, _T]:
        can_be_none = accepts_none(sys._getframe(1))
        return self._enter(self._begin(), can_be_none)

    __bool__ = _Call.__bool__


def _decorate(function: F, block: Callable[[], Any]) -> F:
    if inspect.isasyncgenfunction(inspect.unwrap(function)):
        raise too_late(function)

    @functools.wraps(function)
    async def locked(*arguments: Any, **keywords: Any) -> Any:
        async with block():
            result = function(*arguments, **keywords)
            if inspect.isawaitable(result):
                result = await result
        if works_later(result):
            problem = f"{locked.__name__} has returned a {type(result).__name__}, whose further work has no lock"
            warnings.warn(problem, RuntimeWarning, stacklevel=2)
        return result

    return cast(F, locked)


class _Lost(asyncio.Event):
    def __init__(self, lease: Lease) -> None:
        super().__init__()
        self._lease = lease
        lease.ended.listen(_in_loop(self.set))

    def is_set(self) -> bool:
        return not self._lease.is_live()


class Held(HeldState):
    """One grant of a lock, like `holdfast.Held`. Its `lost` and `revoked` are events of asyncio."""

    def __init__(self, lease: Lease, threads: _Threads) -> None:
        super().__init__(lease)
        self.lost: asyncio.Event = _Lost(lease)
        self.revoked = asyncio.Event()
        self._threads = threads
        lease.revoked.listen(_in_loop(self.revoked.set))

    def on_lost(self, callback: Callable[[LockLost], object]) -> None:
        """Calls a function in the event loop when the lock is lost. A release does not call it."""
        self._at_loss(_in_loop(callback))

    def release(self) -> asyncio.Future[None]:
        """Starts the release. Await the result, which raises `LockLost` if the lock was lost before."""
        return self._threads.run(self._lease.begin_release(), is_urgent=True)

    async def __aenter__(self) -> Held:  # noqa: PYI034 (Self needs Python 3.11)
        self._lease.enter("`async with locks.lock(name):`")
        return self

    async def __aexit__(self, kind: type[BaseException] | None, *_: object) -> None:
        with suppress(*([LockLost] if kind else [])):
            await self.release()


class Mutex(MutexState[Held]):
    """A reusable lock like `asyncio.Lock`, and a decorator. Each task gets its own grant, and releases it."""

    _WORKER, _BLOCK = "task", "`async with lock:`"

    def __init__(self, client: Client, name: str, options: Options) -> None:
        super().__init__(name, options)
        self._client = client

    @staticmethod
    def _worker() -> Worker:
        return current_worker()

    def acquire(self, blocking: bool = True, timeout: Seconds | None = None) -> Coroutine[Any, Any, bool]:
        """Returns false only with `blocking=False` or a `timeout`. After the option `wait`, it raises `NotAcquired`."""
        owner = self._owner(sys._getframe())  # `wait_for` can run the call in another task

        async def run() -> bool:
            entry = self._enter(owner, blocking, timeout)
            if not await (_or_none(entry) if is_attempt(blocking, timeout) else entry):
                return False
            self._await_release(owner)
            return True

        return _Call("lock.acquire()", run)

    async def _enter(self, owner: Owner, blocking: bool = True, timeout: Seconds | None = None) -> Held:
        held = await self._client._hold([self.name], self._request(owner, blocking, timeout))
        return self._add(owner, await held.__aenter__())

    def release(self) -> asyncio.Future[None]:
        """Releases the grant of the calling task or generator, like `Held.release`."""
        return self._leave(self._owner(sys._getframe())).release()

    def locked(self) -> Coroutine[Any, Any, bool]:
        """Asks the cluster whether any client holds the lock."""

        async def run() -> bool:
            return await self._client.leader(self.name) is not None

        return _Call("lock.locked()", run)

    def __aenter__(self) -> Coroutine[Any, Any, Held]:
        return self._enter(self._owner(sys._getframe()))

    if TYPE_CHECKING:

        async def __aexit__(self, *_: object) -> None: ...

    else:
        __aexit__ = BoundAtEntry(Held.__aexit__)

    def __call__(self, function: F) -> F:
        """Runs each call of a coroutine function under the lock."""
        return _decorate(function, lambda: self)


async def _or_none(acquire: Awaitable[_T]) -> _T | None:
    try:
        return await acquire
    except NotAcquired:
        return None


class Client:
    """Has the methods and options of `holdfast.Client`. Use a lock with `async with`, or `await` it."""

    def __init__(self, client: _client.Client) -> None:
        self._client = client
        self._pools: dict[int, _Threads] = {}

    @property
    def _threads(self) -> _Threads:
        # Open waits cannot fill the pool, so they never block the release for which they wait.
        return self._pools.get(os.getpid()) or self._pools.setdefault(os.getpid(), _Threads(MAX_OPEN_WAITS + 8))

    async def _acquire(self, names: list[str], options: Mapping[str, Any], is_renewed: bool) -> Lease:
        acquire = Acquire(self._client._process(), names, is_renewed, **options)
        try:
            with acquire.in_local_queue():
                while not acquire.lease:
                    await _wait(*acquire.next_pause())
                    await self._threads.run(functools.partial(acquire.step, now()))
                return acquire.lease
        except (Exception, asyncio.CancelledError) as e:
            if acquire.needs_cancel(e):
                acquire.interrupt()
                await self._threads.run(acquire.cancel, is_urgent=True)
            raise

    async def _hold(self, names: list[str], options: Mapping[str, Any]) -> Held:
        return Held(await self._acquire(names, options, True), self._threads)

    def lock(self, name: str, **options: Unpack[Options]) -> _Locking[Held]:
        return _Locking("locks.lock(name)", lambda: self._hold([name], options))

    def try_lock(self, name: str, *, wait: Seconds = 0, **options: Unpack[TryOptions]) -> _Locking[Held | None]:
        """Gives None if another client holds the lock. A block that cannot test this gets `NotAcquired`."""
        every = dict(options, wait=wait)
        return _Trying("locks.try_lock(name)", lambda: _or_none(self._hold([name], every)))

    def lock_all(self, names: Iterable[str], **options: Unpack[Options]) -> _Locking[Held]:
        return _Locking("locks.lock_all(names)", functools.partial(self._hold, name_list(names), options))

    def mutex(self, name: str, **options: Unpack[Options]) -> Mutex:
        return Mutex(self, name, options)

    def lease(
        self, name: str, *, ttl: Seconds, value: str = "", label: str | None = None
    ) -> Coroutine[Any, Any, int | None]:
        async def run() -> int | None:
            options = {"ttl": ttl, "wait": 0, "value": value, "label": label}
            lease = await _or_none(self._acquire([name], options, False))
            return lease.token if lease else None

        return _Call("locks.lease(name, ttl=...)", run)

    def elect(self, name: str, value: str, **options: Unpack[ElectOptions]) -> _Locking[Held]:
        return self.lock(name, value=value, **options)

    async def leader(self, name: str) -> Leader | None:
        return await self._threads.run(lambda: self._client.leader(name))

    async def observe(self, name: str) -> AsyncIterator[Leader | None]:
        observations, thread = self._client._observations(name), _Threads(1)
        while (changes := await thread.run(lambda: next(observations, None))) is not None:
            for leader in changes:
                yield leader

    async def get(self, name: str) -> LockInfo | None:
        return await self._threads.run(lambda: self._client.get(name))

    async def check(self, name: str, token: int) -> bool:
        return await self._threads.run(lambda: self._client.check(name, token))

    async def close(self) -> None:
        await _Threads(1).run(self._client.close)

    async def __aenter__(self) -> Client:  # noqa: PYI034 (Self needs Python 3.11)
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()


def connect(*endpoints: str, **settings: Unpack[_client.Settings]) -> Client:
    """Creates a client, with the arguments of `holdfast.connect`."""
    return Client(_client.connect(*endpoints, **settings))

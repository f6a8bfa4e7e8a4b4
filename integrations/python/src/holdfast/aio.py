"""The client for asyncio. Requests and renewals run in threads, so a busy event loop loses no lock."""

from __future__ import annotations

import asyncio
import functools
import inspect
import os
import sys
import warnings
from collections.abc import AsyncIterator, Awaitable, Callable, Coroutine, Generator, Iterable, Mapping
from contextlib import AbstractAsyncContextManager, suppress
from typing import TYPE_CHECKING, Any, TypeVar, cast

from . import _client
from ._acquire import (
    Acquire,
    ElectOptions,
    Options,
    Seconds,
    TransactionOptions,
    TryOptions,
    name_list,
    transaction_options,
)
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
from ._holds import Hold
from ._loops import Admission, Ticket, in_loop, wait_for_signal
from ._mutex import BoundAtEntry, F, MutexState, Owner, is_attempt, too_late, works_later
from ._open_waits import MAX_OPEN_FIRSTS, MAX_OPEN_WAITS, MAX_POLLS
from ._threads import Pool, Signal
from ._timing import MAX_LATE_RETURN, now
from ._until import transaction_of, warn_unless_released
from ._workers import Caller, Worker, as_task, current_caller, current_worker, known_caller
from .guard import _aio_transactions
from .guard._handles import own_handle
from .guard._scopes import Block, lock_names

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


class _Threads(Pool):
    """Runs the requests of tasks."""

    def __init__(self, limit: int) -> None:
        super().__init__("holdfast-call", limit)
        self.admission = Admission(2 * limit)
        # A call in the queue of the cluster takes no thread from other calls.
        self._waits, self._polls = Pool("holdfast-wait", MAX_OPEN_WAITS), Pool("holdfast-poll", MAX_POLLS)

    async def step(self, acquire: Acquire, ticket: Ticket, started: float) -> None:
        if not acquire.has_waited:
            await ticket.enter()
        is_open = acquire.try_open()
        pool = self._polls if acquire.is_poll() else self._waits if is_open and acquire.has_waited else self
        await asyncio.wrap_future(pool.submit(functools.partial(acquire.step, started)))

    def run(self, call: Callable[[], _T], is_urgent: bool = False) -> asyncio.Future[_T]:
        return asyncio.wrap_future(self.submit(call, is_urgent))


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

    def __init__(self, text: str, prepare: Callable[[], Callable[[], Coroutine[Any, Any, _T]]]) -> None:
        self._is_used = True  # no warning if `prepare` fails
        super().__init__(text, prepare())
        self._prepare = prepare

    def __aenter__(self) -> Coroutine[Any, Any, _T]:
        return self._enter(self._begin())

    async def _enter(self, acquire: Awaitable[_T]) -> _T:
        self._held = held = await acquire
        if not isinstance(self._held, Held):
            problem = "another client holds the lock, and this block would run without it"
            advice = f"catch NotAcquired, or write `held = await {self._text}` and `if held:`"
            raise NotAcquired(f"{problem}; to skip the work, {advice}", "HELD")
        await self._held.__aenter__()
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
        return _decorate(function, lambda: _Locking(self._text, self._prepare))


class _Trying(_Locking[_T]):
    """A call whose result can be None."""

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


class _Event(asyncio.Event):
    """Follows a signal, in the loop that has taken the lock."""

    def __init__(self, signal: Signal, loop: asyncio.AbstractEventLoop) -> None:
        super().__init__(**({"loop": loop} if sys.version_info < (3, 10) else {}))
        if signal.is_set:
            self.set()
        else:
            signal.listen(in_loop(self.set, loop))


class _Lost(_Event):
    def __init__(self, hold: Hold, loop: asyncio.AbstractEventLoop) -> None:
        super().__init__(hold.ended, loop)
        self._hold = hold

    def is_set(self) -> bool:
        return not self._hold.is_live()


class Held(HeldState):
    """One grant of a lock, like `holdfast.Held`. Its `lost` and `revoked` are events of asyncio."""

    def __init__(self, hold: Hold, threads: _Threads) -> None:
        super().__init__(hold)
        self._threads, self._loop = threads, asyncio.get_running_loop()

    @functools.cached_property
    def lost(self) -> asyncio.Event:
        return _Lost(self._hold, self._loop)

    @functools.cached_property
    def revoked(self) -> asyncio.Event:
        return _Event(self._hold.revoked, self._loop)

    def on_lost(self, callback: Callable[[LockLost], object]) -> None:
        """Calls a function in the event loop when the lock is lost. A release does not call it."""
        self._at_loss(in_loop(callback))

    def release(self) -> asyncio.Future[None]:
        """Starts the release. Await the result, which raises `LockLost` if the lock was lost before."""
        return self._threads.run(self._hold.begin_release(), is_urgent=True)

    async def __aenter__(self) -> Held:  # noqa: PYI034 (Self needs Python 3.11)
        with self._hold.turn() as pauses:
            for signal, pause in pauses:
                await wait_for_signal(signal, pause)
            self._hold.enter("`async with locks.lock(name):`")
        return self

    async def __aexit__(self, kind: type[BaseException] | None, *_: object) -> None:
        with suppress(*([LockLost] if kind else [])):  # an error of the block has priority
            await self.release()


_Start = Callable[..., Coroutine[Any, Any, Held]]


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
        start = self._client._prepare([self.name], self._options)

        async def run() -> bool:
            entry = self._enter(owner, start, blocking, timeout)
            if not await (_or_none(entry) if is_attempt(blocking, timeout) else entry):
                return False
            self._await_release(owner)
            return True

        return _Call("lock.acquire()", run)

    async def _enter(self, owner: Owner, start: _Start, blocking: bool = True, timeout: Seconds | None = None) -> Held:
        if lost := self._take_lost(owner):
            with suppress(LockLost):
                await lost.release()
        held = await start(wait=self._request(owner, blocking, timeout).get("wait"))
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
        return self._enter(self._owner(sys._getframe()), self._client._prepare([self.name], self._options))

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
        # Open requests cannot fill the pool, so they never block the release for which they wait.
        return self._pools.get(os.getpid()) or self._pools.setdefault(os.getpid(), _Threads(MAX_OPEN_FIRSTS + 8))

    async def _acquire(
        self, names: list[str], options: dict[str, Any], caller: Caller | None, is_renewed: bool
    ) -> Hold:
        process, threads, started = self._client._process(), self._threads, now()
        transaction = transaction_of(options.pop("until", None))
        with threads.admission.ticket() as ticket:
            if not process.until.has_any(names):  # a lock that the caller has already needs no thread
                await ticket.enter()
            acquire = Acquire(process, names, is_renewed, transaction, caller, started, **options)
            with acquire.running():
                try:
                    while not acquire.hold:
                        signal, pause = acquire.next_pause()
                        if pause > 0:
                            ticket.leave()
                            await wait_for_signal(signal, pause)
                            started = now()
                        await threads.step(acquire, ticket, started)
                        ticket.leave()
                        started = now()
                    acquire.report_grant(acquire.hold)
                    return acquire.hold
                except (Exception, asyncio.CancelledError) as e:
                    ticket.leave()
                    acquire.explain(e)
                    if acquire.needs_cancel(e):
                        await wait_for_signal(acquire.start_cancel(), MAX_LATE_RETURN)
                    raise

    def _prepare(self, names: list[str], options: Mapping[str, Any]) -> _Start:
        """Binds a call to the present task, because `wait_for` can run it in another one."""
        caller = current_caller() if "until" in options else known_caller()
        if "until" in options and as_task(current_worker()):  # a decorator is created without a task
            options = {**options, "until": own_handle(options["until"])}

        async def start(**changes: object) -> Held:
            hold = await self._acquire(names, {**options, **changes}, caller, True)
            if options.get("until", True) is None:
                warn_unless_released(hold)
            return Held(hold, self._threads)

        return start

    def lock(self, name: str, **options: Unpack[Options]) -> _Locking[Held]:
        """Like `holdfast.Client.lock`. `until` also takes an AsyncSession of SQLAlchemy."""
        return _Locking("locks.lock(name)", lambda: self._prepare([name], options))

    def try_lock(self, name: str, *, wait: Seconds = 0, **options: Unpack[TryOptions]) -> _Locking[Held | None]:
        """Gives None if another client holds the lock. Await it, and test the result.

        With `async with`, it raises NotAcquired instead, because the block would run without the lock.
        """

        def prepare() -> Callable[[], Coroutine[Any, Any, Held | None]]:
            start = self._prepare([name], options)
            return lambda: _or_none(start(wait=wait))

        return _Trying("locks.try_lock(name)", prepare)

    def lock_all(self, names: Iterable[str], **options: Unpack[Options]) -> _Locking[Held]:
        return _Locking("locks.lock_all(names)", functools.partial(self._prepare, name_list(names), options))

    def transaction(
        self, names: str | Iterable[str], database: object, **options: Unpack[TransactionOptions]
    ) -> AbstractAsyncContextManager[Any]:
        """Like `holdfast.Client.transaction`, for `async with`.

        database: an async_sessionmaker, AsyncEngine, AsyncSession or AsyncConnection of SQLAlchemy, or a pool or
            connection of asyncpg or psycopg.
        """
        wanted, own = lock_names(names), transaction_options(options)
        block = _aio_transactions.locked(wanted, database, lambda: self.lock_all(wanted, **own))
        return Block("locks.transaction", block)

    def mutex(self, name: str, **options: Unpack[Options]) -> Mutex:
        return Mutex(self, name, options)

    def lease(
        self, name: str, *, ttl: Seconds, value: str = "", label: str | None = None
    ) -> Coroutine[Any, Any, int | None]:
        async def run() -> int | None:
            options = {"ttl": ttl, "wait": 0, "value": value, "label": label}
            hold = await _or_none(self._acquire([name], options, None, False))
            return hold.lease.token if hold else None

        return _Call("locks.lease(name, ttl=...)", run)

    def elect(self, name: str, value: str, **options: Unpack[ElectOptions]) -> _Locking[Held]:
        return self.lock(name, value=value, **options)

    async def leader(self, name: str) -> Leader | None:
        return await self._read(name, lambda: self._client.leader(name))

    async def _read(self, name: str, call: Callable[[], _T]) -> _T:
        try:
            return await self._threads.run(call)
        except asyncio.CancelledError as e:
            self._client._process().explain(e, f"the call was waiting for an answer about {name}")
            raise

    async def observe(self, name: str) -> AsyncIterator[Leader | None]:
        observations, thread = self._client._observations(name), _Threads(1)
        while (changes := await thread.run(lambda: next(observations, None))) is not None:
            for leader in changes:
                yield leader

    async def get(self, name: str) -> LockInfo | None:
        return await self._read(name, lambda: self._client.get(name))

    async def check(self, name: str, token: int) -> bool:
        return await self._read(name, lambda: self._client.check(name, token))

    async def close(self) -> None:
        await _Threads(1).run(self._client.close)

    async def __aenter__(self) -> Client:  # noqa: PYI034 (Self needs Python 3.11)
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()


def connect(*endpoints: str, **settings: Unpack[_client.Settings]) -> Client:
    """Creates a client, with the arguments of `holdfast.connect`."""
    return Client(_client.connect(*endpoints, **settings))

"""What a program sees of its locks."""

from __future__ import annotations

import functools
import inspect
import os
import sys
import threading
import warnings
from collections.abc import AsyncGenerator, Awaitable, Callable, Coroutine, Generator
from concurrent.futures import Future
from types import FrameType, MethodType
from typing import TYPE_CHECKING, Any, Generic, TypeVar, cast

from ._acquire import Options, Seconds
from ._errors import LockLost, NotAcquired, UsageError
from ._leases import Lease, Notice, Worker, has_ended
from ._nodes import now

if TYPE_CHECKING:
    from ._client import Client

F = TypeVar("F", bound=Callable[..., Any])
H = TypeVar("H", bound="HeldState")
Caller = tuple[int, Worker]  # with the id of its process


class HeldState:
    """What `holdfast.Held` and `holdfast.aio.Held` have in common."""

    def __init__(self, lease: Lease) -> None:
        self.name = lease.request.names[0]
        self.names = tuple(lease.request.names)
        self.token = lease.token
        """The fencing token. Pass it to everything that the lock protects."""
        self._lease = lease

    @property
    def is_held(self) -> bool:
        """Whether the lease is certainly still running. Needs no network. Once false, it stays false."""
        return self._lease.is_held()

    @property
    def remaining(self) -> float:
        """The seconds for which the lock is certainly held if no further renewal succeeds."""
        return max(0, self._lease.deadline - now()) if self.is_held else 0

    @property
    def notice(self) -> Notice | None:
        """Is set when an operator revokes the lock. Finish within `remaining` seconds, and release it."""
        return self._lease.notice

    def check(self) -> None:
        """Raises `LockLost` unless the lock is held. Call it before a step that cannot be fenced."""
        if not self.is_held:
            raise self._lease.error()

    def progress(self) -> None:
        """Reports that the work continues. With `progress_within`, the lock is renewed only while this is called."""
        self._lease.progressed_at = now()
        self._lease.is_held()

    def _at_loss(self, report: Callable[[LockLost], object]) -> None:
        once = threading.Lock()

        def listener() -> None:
            loss = self._lease.loss()
            # No thread can start while the interpreter ends.
            if loss and not sys.is_finalizing() and once.acquire(blocking=False):
                report(loss)

        self._lease.ended.listen(listener)

    def __del__(self) -> None:
        # The work can continue without this object, so its end must not release the lock.
        if not self._lease.is_in_block and self._lease.is_renewed() and not sys.is_finalizing():
            problem = f"{self.name} is renewed until the program ends, because its grant was dropped"
            warnings.warn(f"{problem}; keep the result, and write `with held:`", RuntimeWarning, stacklevel=2)

    def __repr__(self) -> str:
        return f"<Held {self._lease.request.title} token={self.token}>"

    if not TYPE_CHECKING:

        def __getattr__(self, name):
            hint = "; `lock` has acquired it already. For a reusable lock, write `locks.mutex(name)`"
            raise AttributeError(f"Held has no attribute {name!r}{hint if name in ('acquire', 'locked') else ''}")


class _Lost(threading.Event):
    """Reads the clock itself, so it is also right just after a freeze."""

    def __init__(self, lease: Lease) -> None:
        super().__init__()
        self._lease = lease
        lease.ended.listen(self.set)

    def is_set(self) -> bool:
        return not self._lease.is_held()

    def wait(self, timeout: float | None = None) -> bool:
        return self.is_set() or super().wait(timeout) or self.is_set()


class Held(HeldState):
    """One grant of a lock, which is renewed until it is released or lost. One `with` block can use it."""

    def __init__(self, lease: Lease) -> None:
        super().__init__(lease)
        self.lost: threading.Event = _Lost(lease)
        """Is set before another client can get the lock: at a loss, and at the release."""
        self.revoked: threading.Event = lease.revoked
        """Is set together with `notice`."""

    def on_lost(self, callback: Callable[[LockLost], object]) -> None:
        """Calls a function in a new thread when the lock is lost. A release does not call it."""
        self._at_loss(lambda loss: threading.Thread(target=callback, args=(loss,), daemon=True).start())

    def release(self) -> None:
        """Releases the lock, and raises `LockLost` if it was lost before. If no node answers, the lease expires."""
        self._lease.begin_release()()

    def __enter__(self) -> Held:  # noqa: PYI034 (Self needs Python 3.11)
        self._lease.enter("`with locks.lock(name):`")
        return self

    def __exit__(self, kind: type[BaseException] | None, *_: object) -> None:
        try:
            self.release()
        except LockLost:
            if kind is None:
                raise

    if not TYPE_CHECKING:

        def __call__(self, _):
            self.release()
            raise UsageError("`lock` acquires at once, so it is no decorator; write `@locks.mutex(name)`")


class MutexState(Generic[H]):
    """What `holdfast.Mutex` and `holdfast.aio.Mutex` have in common: the grant of each thread or task."""

    _WORKER, _BLOCK = "thread", "`with lock:`"

    def __init__(self, name: str, options: Options) -> None:
        self.name, self._options = name, options
        self._held: dict[Caller, H] = {}
        self._generators: dict[Caller, FrameType] = {}

    @staticmethod
    def _caller() -> Caller:
        return os.getpid(), threading.current_thread()

    @property
    def held(self) -> H:
        """The grant of the calling thread or task, with its token."""
        return self._grant_of(self._caller())

    def _grant_of(self, caller: Caller) -> H:
        if caller not in self._held:
            raise UsageError(f"this {self._WORKER} has not acquired {self.name}; write {self._BLOCK}")
        return self._held[caller]

    def _request(self, caller: Caller, blocking: bool = True, timeout: Seconds | None = None) -> Options:
        options = self._options.copy()
        if is_attempt(blocking, timeout):
            options["wait"] = timeout if blocking else 0
        if caller in self._held:
            problem = f"this {self._WORKER} holds {self.name} already, and the lock is not reentrant"
            if options.get("wait") == 0:
                raise NotAcquired(problem, "HELD")
            raise UsageError(problem + "; pass `lock.held` on instead")
        return options

    def _await_release(self, caller: Caller, frame: FrameType) -> None:
        """Records who can release the grant of an `acquire`. A generator can continue in any thread or task."""
        if frame.f_code.co_flags & (inspect.CO_GENERATOR | inspect.CO_ASYNC_GENERATOR):
            self._generators[caller] = frame
        else:
            lease = self._held[caller]._lease
            lease.worker = caller[1]
            lease.ended.listen(lambda: self._forget_if_ended(caller))

    def _forget_if_ended(self, caller: Caller) -> None:
        if has_ended(caller[1]):
            self._held.pop(caller, None)

    def _releaser(self, frame: FrameType) -> Caller:
        return next((caller for caller, it in self._generators.copy().items() if it is frame), self._caller())

    def _leave(self, caller: Caller) -> H:
        if caller not in self._held:  # the child of a fork can leave the block of its parent
            caller = next((it for it in list(self._held) if it[1] is caller[1]), caller)
        held = self._grant_of(caller)
        self._generators.pop(caller, None)
        del self._held[caller]
        return held


def is_attempt(blocking: bool, timeout: Seconds | None) -> bool:
    """Tells whether the caller of `acquire` expects that it can return false."""
    return not blocking or timeout not in (-1, None)


class BoundAtEntry:
    """The `__exit__` of a mutex, which ends the grant of the thread or task that has entered the block.

    A generator can leave its block in another one. But `with` and exit stacks look this method up at the entry.
    """

    def __init__(self, leave: Callable[[Any, Any], object]) -> None:
        self._leave = leave

    def __get__(self, mutex: MutexState[Any] | None, kind: type[MutexState[Any]]) -> object:
        caller = kind._caller()

        def leave(own: MutexState[Any], error: type[BaseException] | None, *_: object) -> object:
            return self._leave(own._leave(caller), error)

        return leave if mutex is None else MethodType(leave, mutex)


class Mutex(MutexState[Held]):
    """A reusable lock like `threading.Lock`, and a decorator. Each thread gets its own grant, and releases it."""

    def __init__(self, client: Client, name: str, options: Options) -> None:
        super().__init__(name, options)
        self._client = client

    def acquire(self, blocking: bool = True, timeout: Seconds | None = -1) -> bool:
        """Returns false only with `blocking=False` or a `timeout`. After the option `wait`, it raises `NotAcquired`."""
        try:
            self._enter(blocking, timeout)
        except NotAcquired:
            if is_attempt(blocking, timeout):
                return False
            raise
        self._await_release(self._caller(), sys._getframe(1))
        return True

    def _enter(self, blocking: bool = True, timeout: Seconds | None = None) -> Held:
        options = self._request(self._caller(), blocking, timeout)
        held = self._held[self._caller()] = self._client.lock(self.name, **options).__enter__()
        return held

    def release(self) -> None:
        """Releases the grant of the calling thread or generator, and raises `LockLost` if it was lost before."""
        self._leave(self._releaser(sys._getframe(1))).release()

    def locked(self) -> bool:
        """Asks the cluster whether any client holds the lock."""
        return self._client.leader(self.name) is not None

    def __enter__(self) -> Held:
        return self._enter()

    if TYPE_CHECKING:

        def __exit__(self, *_: object) -> None: ...

    else:
        __exit__ = BoundAtEntry(Held.__exit__)

    def __call__(self, function: F) -> F:
        """Runs each call of a function under the lock."""
        if inspect.isclass(function):
            raise UsageError(f"a lock on the class {function.__name__} would protect no method; decorate each method")
        kinds = inspect.iscoroutinefunction, inspect.isgeneratorfunction, inspect.isasyncgenfunction
        if any(is_kind(inspect.unwrap(function)) for is_kind in kinds):
            raise too_late(function)

        @functools.wraps(function)
        def locked(*arguments: Any, **keywords: Any) -> Any:
            with self:
                return finished(function, function(*arguments, **keywords))

        return cast(F, locked)


def finished(function: object, result: object) -> object:
    """Returns the result of a decorated function, unless it stands for work that has not been done yet."""
    lazy = Generator, AsyncGenerator, Awaitable, Future, map, filter
    is_generator_block = type(result).__module__ == "contextlib" and hasattr(result, "gen")
    if not isinstance(result, lazy) and not is_generator_block:
        return result
    if isinstance(result, Coroutine):
        result.close()
    raise too_late(function)


def too_late(function: object) -> UsageError:
    return UsageError(
        f"the work of {getattr(function, '__name__', function)} would run after the release; return a finished result,"
        " write `with lock:` inside a generator, and use `holdfast.aio` for `async def`"
    )

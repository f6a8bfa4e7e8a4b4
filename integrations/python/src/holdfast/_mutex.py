"""What the reusable locks for threads and for asyncio share: who owns each grant."""

from __future__ import annotations

import inspect
import os
import sys
import threading
from collections.abc import AsyncGenerator, Awaitable, Callable, Generator
from concurrent.futures import Future
from contextvars import ContextVar
from types import FrameType, MethodType
from typing import Any, Generic, TypeVar, Union

from ._acquire import Options, Seconds
from ._errors import NotAcquired, UsageError
from ._held import HeldState
from ._holds import Hold
from ._workers import Worker, has_ended, has_returned, log, outside_contextlib

F = TypeVar("F", bound=Callable[..., Any])
H = TypeVar("H", bound=HeldState)
Owner = tuple[int, Union[Worker, FrameType]]  # the id of a process, and a thread, a task or the frame of a generator

# The code that has started a generator can use its grant, as in the block of a `contextmanager`. A server gives each
# request its own context, so other requests in the same thread cannot.
_lent: ContextVar[tuple[tuple[Worker, HeldState], ...]] = ContextVar("holdfast_lent_grants", default=())


class MutexState(Generic[H]):
    """What `holdfast.Mutex` and `holdfast.aio.Mutex` have in common: the grant of each thread, task or generator."""

    _WORKER, _BLOCK = "thread", "`with lock:`"

    def __init__(self, name: str, options: Options) -> None:
        self.name, self._options = name, options
        self._held: dict[Owner, H] = {}

    @staticmethod
    def _worker() -> Worker:
        return threading.current_thread()

    @classmethod
    def _owner(cls, method: FrameType) -> Owner:
        """A generator owns its grant, because it can continue in any thread or task while they do other work."""
        frame = outside_contextlib(method.f_back or method)  # a call from `atexit` or a greenlet has no caller
        is_generator = frame.f_code.co_flags & (inspect.CO_GENERATOR | inspect.CO_ASYNC_GENERATOR)
        # An expression has no later statement that could release the lock.
        return os.getpid(), frame if is_generator and frame.f_code.co_name != "<genexpr>" else cls._worker()

    def _running_owner(self) -> Owner | None:
        """Returns the generator that runs the present code, or else its thread or task, if that has a grant."""
        frame: FrameType | None = sys._getframe()
        while frame and (os.getpid(), frame) not in self._held:
            frame = frame.f_back
        owner = os.getpid(), frame or self._worker()
        return owner if owner in self._held else None

    def _visible_owner(self) -> Owner:
        grants = self._held.copy()
        lent = [held for worker, held in reversed(_lent.get()) if worker is self._worker()]
        owners = [self._running_owner(), *(owner for held in lent for owner in grants if grants[owner] is held)]
        # A task can acquire for the task that awaits it, as under `gather`.
        returned = [it for it in grants if not isinstance(it[1], FrameType) and has_returned(it[1])]
        for owner in owners + (returned if len(returned) == 1 else []):
            if owner and owner[0] == os.getpid():
                return owner
        raise UsageError(f"this {self._WORKER} has not acquired {self.name}; write {self._BLOCK}")

    @property
    def held(self) -> H:
        """The grant of the calling thread, task or generator, with its token."""
        return self._held[self._visible_owner()]

    def _take_lost(self, owner: Owner) -> H | None:
        """Removes the lost grant of an earlier `acquire`, because a program can skip the release of such a lock."""
        own = owner if owner in self._held else self._running_owner()
        if own and self._held[own]._hold.is_acquired and not self._held[own]._hold.is_live():
            return self._held.pop(own)
        return None

    def _request(self, owner: Owner, blocking: bool, timeout: Seconds | None) -> Options:
        options = self._options.copy()
        if is_attempt(blocking, timeout):
            options["wait"] = timeout if blocking else 0
        if owner in self._held or self._running_owner():
            problem = f"this {self._WORKER} holds {self.name} already, and the lock is not reentrant"
            if options.get("wait") == 0:
                raise NotAcquired(problem, "HELD")
            raise UsageError(problem + "; pass `lock.held` on instead")
        return options

    def _add(self, owner: Owner, held: H) -> H:
        self._held[owner] = held
        if isinstance(owner[1], FrameType):
            _lent.set((*(it for it in _lent.get() if it[1]._hold.is_in_block), (self._worker(), held)))
        return held

    def _await_release(self, owner: Owner) -> None:
        """Lets the grant of an `acquire` expire if its thread or task ends without a release."""
        hold, worker = self._held[owner]._hold, owner[1]
        hold.is_acquired = True
        if not isinstance(worker, FrameType):
            self._watch(owner, hold, worker)

    def _watch(self, owner: Owner, hold: Hold, worker: Worker) -> None:
        hold.worker = worker

        def check() -> bool:
            if not has_ended(worker):
                return not (hold.worker and hold.is_live())
            # The worker can have passed its work on, so the lock stays taken in both cases.
            if has_returned(worker):
                if hold.worker and hold.is_live():
                    log.warning("%s stays held after its task has ended, until another task releases it", self.name)
                hold.worker = None
            elif self._held.pop(owner, None) and hold.is_live():
                log.warning("%s expires, because its thread or task has ended without `release()`", self.name)
                hold.lease.lose("its thread or task has ended without a release")
            return True

        hold.lease.leases.workers.add(check)

    def _leave(self, owner: Owner) -> H:
        # The child of a fork can leave the block of its parent.
        same = [owner] if owner in self._held else [it for it in list(self._held) if it[1] is owner[1]]
        return self._held.pop(same[0] if same else self._visible_owner())


def is_attempt(blocking: bool, timeout: Seconds | None) -> bool:
    """Tells whether the caller of `acquire` expects that it can return false."""
    return not blocking or timeout not in (-1, None)


class BoundAtEntry:
    """The `__exit__` of a mutex, which ends the grant of the owner that has entered the block.

    An exit stack can leave its block in another thread or task. But it looks this method up at the entry, like `with`.
    """

    def __init__(self, leave: Callable[[Any, Any], object]) -> None:
        self._leave = leave

    def __get__(self, mutex: MutexState[Any] | None, kind: type[MutexState[Any]]) -> object:
        owner = kind._owner(sys._getframe())

        def leave(own: MutexState[Any], error: type[BaseException] | None, *_: object) -> object:
            return self._leave(own._leave(owner), error)

        return leave if mutex is None else MethodType(leave, mutex)


def works_later(result: object) -> bool:
    """Tells whether the result of a decorated function can stand for work that has not been done yet."""
    lazy = Generator, AsyncGenerator, Awaitable, Future, map, filter
    is_generator_block = type(result).__module__ == "contextlib" and hasattr(result, "gen")
    return isinstance(result, lazy) or is_generator_block


def too_late(function: object) -> UsageError:
    return UsageError(
        f"the work of {getattr(function, '__name__', function)} would run after the release; return a finished result,"
        " write `with lock:` inside a generator, and use `holdfast.aio` for `async def`"
    )

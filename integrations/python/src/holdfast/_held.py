"""What a program sees of its locks."""

from __future__ import annotations

import functools
import inspect
import os
import threading
from collections.abc import Callable
from typing import TYPE_CHECKING, Any, TypeVar, cast

from ._acquire import Options, Seconds
from ._errors import LockLost, NotAcquired, UsageError
from ._leases import Lease, Notice
from ._nodes import now

if TYPE_CHECKING:
    from ._client import Client

F = TypeVar("F", bound=Callable[..., Any])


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
            if loss and once.acquire(blocking=False):
                report(loss)

        self._lease.ended.listen(listener)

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

    def check(self) -> None:
        self._lease.workers.add(threading.current_thread())
        super().check()

    def on_lost(self, callback: Callable[[LockLost], object]) -> None:
        """Calls a function in a new thread when the lock is lost. A release does not call it."""
        self._at_loss(lambda loss: threading.Thread(target=callback, args=(loss,), daemon=True).start())

    def release(self) -> None:
        """Releases the lock, and raises `LockLost` if it was lost before. If no node answers, the lease expires."""
        self._lease.begin_release()()

    def __enter__(self) -> Held:  # noqa: PYI034 (Self needs Python 3.11)
        self._lease.enter(threading.current_thread(), "`with locks.lock(name):`")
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


class Mutex:
    """A reusable lock like `threading.Lock`, and a decorator. Each thread gets its own grant, and releases it."""

    def __init__(self, client: Client, name: str, options: Options) -> None:
        self.name = name
        self._client, self._options = client, options
        self._held: dict[tuple[int, threading.Thread], Held] = {}

    @staticmethod
    def _caller() -> tuple[int, threading.Thread]:
        return os.getpid(), threading.current_thread()

    @property
    def held(self) -> Held:
        """The grant of the calling thread, with its token."""
        if self._caller() not in self._held:
            raise UsageError(f"this thread has not acquired {self.name}; write `with lock:`")
        return self._held[self._caller()]

    def acquire(self, blocking: bool = True, timeout: Seconds | None = -1) -> bool:
        """Returns false if the lock was not granted in time. Without a `timeout`, the option `wait` applies."""
        wait = 0 if not blocking else self._options.get("wait") if timeout in (-1, None) else timeout
        try:
            self._enter(wait)
        except NotAcquired:
            return False
        return True

    def _enter(self, wait: Seconds | None) -> Held:
        if self._caller() in self._held:
            problem = f"this thread holds {self.name} already, and the lock is not reentrant"
            raise NotAcquired(problem, "HELD") if wait == 0 else UsageError(problem + "; pass `lock.held` on instead")
        options = self._options.copy()
        options["wait"] = wait
        held = self._held[self._caller()] = self._client.lock(self.name, **options).__enter__()
        return held

    def release(self) -> None:
        """Releases the grant of the calling thread, and raises `LockLost` if it was lost before."""
        self.__exit__(None)

    def locked(self) -> bool:
        """Asks the cluster whether any client holds the lock."""
        return self._client.leader(self.name) is not None

    def __enter__(self) -> Held:
        return self._enter(self._options.get("wait"))

    def __exit__(self, kind: type[BaseException] | None, *_: object) -> None:
        if self._caller() not in self._held and any(it is threading.current_thread() for _, it in list(self._held)):
            return  # the child of a fork leaves the block of its parent
        held = self.held
        del self._held[self._caller()]
        held.__exit__(kind)

    def __call__(self, function: F) -> F:
        """Runs each call of a function under the lock."""
        too_late = UsageError(
            f"the body of {getattr(function, '__name__', function)} would run after {self.name} was released; write"
            " `with lock:` inside a generator, and use `holdfast.aio` for `async def`"
        )
        kinds = inspect.iscoroutinefunction, inspect.isgeneratorfunction, inspect.isasyncgenfunction
        if any(is_kind(inspect.unwrap(function)) for is_kind in kinds):
            raise too_late

        @functools.wraps(function)
        def locked(*arguments: Any, **keywords: Any) -> Any:
            with self:
                result = function(*arguments, **keywords)
            if inspect.iscoroutine(result):
                result.close()
                raise too_late
            return result

        return cast(F, locked)

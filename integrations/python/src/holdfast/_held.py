"""What a program sees of a grant."""

from __future__ import annotations

import functools
import sys
import threading
import warnings
from collections.abc import Callable
from typing import TYPE_CHECKING

from ._errors import LockLost, UsageError
from ._holds import Hold
from ._leases import Notice
from ._timing import now


class HeldState:
    """What `holdfast.Held` and `holdfast.aio.Held` have in common."""

    def __init__(self, hold: Hold) -> None:
        self.name = hold.names[0]
        self.names = tuple(hold.names)
        self.token = hold.lease.token
        """The fencing token. Pass it to everything that the lock protects."""
        self._hold, self._lease = hold, hold.lease

    @property
    def is_held(self) -> bool:
        """Whether the lease is certainly still running. Needs no network. Once false, it stays false."""
        return self._hold.is_held()

    @property
    def remaining(self) -> float:
        """The seconds for which the lock is certainly held if no further renewal succeeds."""
        return max(0, self._lease.ends_at() - now()) if self.is_held else 0

    @property
    def notice(self) -> Notice | None:
        """Is set when an operator revokes the lock. Finish within `remaining` seconds, and release it."""
        return self._lease.notice

    def check(self) -> None:
        """Raises `LockLost` unless the lock is held. Call it before a step that cannot be fenced."""
        if not self.is_held:
            raise self._hold.error()

    def progress(self) -> None:
        """Reports that the work continues. With `progress_within`, the lock is renewed only while this is called."""
        if not self._hold.cause:
            self._lease.progressed_at = now()
        self._hold.is_held()

    def _at_loss(self, report: Callable[[LockLost], object]) -> None:
        once = threading.Lock()

        def listener() -> None:
            loss = self._hold.loss()
            if loss and not sys.is_finalizing() and once.acquire(blocking=False):
                report(loss)

        self._hold.ended.listen(listener)

    def __del__(self) -> None:
        # The work can continue without this object, so its end must not release the lock.
        if self._hold.needs_release() and not sys.is_finalizing():
            problem = f"{self.name} is renewed until the program ends, because its grant was dropped"
            warnings.warn(f"{problem}; keep the result, and write `with held:`", RuntimeWarning, stacklevel=2)

    def __repr__(self) -> str:
        return f"<Held {', '.join(self.names)} token={self.token}>"

    if not TYPE_CHECKING:

        def __getattr__(self, name):
            hint = "; `lock` has acquired it already. For a reusable lock, write `locks.mutex(name)`"
            raise AttributeError(f"Held has no attribute {name!r}{hint if name in ('acquire', 'locked') else ''}")


class _Lost(threading.Event):
    """Reads the clock itself, so it is also right just after a freeze."""

    def __init__(self, hold: Hold) -> None:
        super().__init__()
        self._hold = hold
        hold.ended.listen(self.set)

    def is_set(self) -> bool:
        return not self._hold.is_held()

    def wait(self, timeout: float | None = None) -> bool:
        return self.is_set() or super().wait(timeout) or self.is_set()


class Held(HeldState):
    """One grant of a lock, which is renewed until it is released or lost. One `with` block can use it."""

    # The events are created on demand, because the garbage collector stops the renewals while it visits all objects.

    @functools.cached_property
    def lost(self) -> threading.Event:
        """Is set before another client can get the lock: at a loss, and at the release."""
        return _Lost(self._hold)

    @functools.cached_property
    def revoked(self) -> threading.Event:
        """Is set together with `notice`."""
        event = threading.Event()
        self._hold.revoked.listen(event.set)
        return event

    def on_lost(self, callback: Callable[[LockLost], object]) -> None:
        """Calls a function in a new thread when the lock is lost. A release does not call it."""
        self._at_loss(lambda loss: self._lease.leases.report(functools.partial(callback, loss)))

    def release(self) -> None:
        """Releases the lock, and raises `LockLost` if it was lost before.

        If no node answers within the timeout, this logs a warning, and the release continues in the background.
        A lock with `until` stays held until its transaction has ended.
        """
        self._hold.begin_release()()

    def __enter__(self) -> Held:  # noqa: PYI034 (Self needs Python 3.11)
        with self._hold.turn() as pauses:
            for signal, pause in pauses:
                signal.wait(pause)
            self._hold.enter("`with locks.lock(name):`")
        return self

    def __exit__(self, kind: type[BaseException] | None, *_: object) -> None:
        try:
            self.release()
        except LockLost:
            if kind is None:  # an error of the block has priority
                raise

    if not TYPE_CHECKING:

        def __call__(self, _):
            self.release()
            raise UsageError("`lock` acquires at once, so it is no decorator; write `@locks.mutex(name)`")

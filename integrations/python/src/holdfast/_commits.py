"""Keeps a lock until the transactions of its fenced writes have ended."""

from __future__ import annotations

import threading
import time
from collections.abc import Callable
from typing import TYPE_CHECKING, NamedTuple

from ._timing import now
from ._workers import log

if TYPE_CHECKING:
    from ._leases import Lease, Leases

_FIRST_PAUSE, _MAX_PAUSE = 0.002, 0.05
_MAX_DELAY = 10  # seconds; a call can be part of the transaction, which then waits for itself
_RIGHT_FORM = "put the whole transaction inside the block of the lock"

_warned: set[str] = set()


class FencedWrite(NamedTuple):
    """A write in a transaction that the application ends."""

    resource: str
    is_open: Callable[[], bool]
    """Any thread can call it."""
    transaction: object | None
    """Stands for this very transaction. It is None for a driver that only says whether there is any."""
    is_callers: Callable[[], bool] = lambda: False
    """Whether the calling code certainly works in this transaction. The same thread or task does not prove that."""


class KeptLock:
    """A lock that the program has released, and that stays renewed until its transactions have ended."""

    def __init__(self, leases: Leases, lease: Lease, writes: list[FencedWrite]) -> None:
        self.lease, self._since = lease, now()
        self._leases, self._writes = leases, writes
        self._releasing = threading.Lock()

    def is_needed(self) -> bool:
        return any(it.is_open() for it in self._writes)

    def is_callers(self) -> bool:
        return any(it.is_open() and it.is_callers() for it in self._writes)

    def watch(self) -> None:
        """Polls, because no library reports each end of a transaction after it has happened."""
        pause, has_warned = _FIRST_PAUSE, False
        while self.is_needed() and self.lease.is_live():
            if now() - self._since > _MAX_DELAY and self._has_delayed_a_call():
                self.release(f"a call of this process has waited for a lock for {_MAX_DELAY} s")
            elif now() - self._since > _MAX_DELAY and not has_warned:
                has_warned = True
                log.warning(
                    "%s is still held %s s after its block, because the transaction of its fenced write is open;"
                    " commit or roll back, also after a refused write",
                    *(self.lease.request.title, _MAX_DELAY),
                )
            time.sleep(pause)
            pause = min(1.2 * pause, _MAX_PAUSE)
        loss = None if self.lease.is_live() else self.lease.loss()
        self.release(str(loss) if loss else "")

    def _has_delayed_a_call(self) -> bool:
        """A call for another lock that was waiting before, such as that of a standby, is no part of the transaction."""
        return any(
            now() - started > _MAX_DELAY and (started > self._since or set(names) & set(self.lease.request.names))
            for started, names in self._leases.waits()
        )

    def release(self, cause: str = "") -> None:
        """Returns when the cluster has got the release, also if another thread sends it."""
        if self._leases.route.is_inherited:
            return
        with self._releasing:
            if self in self._leases.kept.locks:
                if cause and self.is_needed():
                    log.warning("%s ends before its commit (%s); %s", self.lease.request.title, cause, _RIGHT_FORM)
                self.lease.stop()
                self._leases.release(self.lease.request, self.lease.token)
                self._leases.kept.locks.discard(self)


class KeptLocks:
    """The kept locks of one client in one process."""

    def __init__(self, leases: Leases) -> None:
        self.locks: set[KeptLock] = set()
        self._leases = leases

    def keep(self, lease: Lease) -> bool:
        """Takes over a lease that has just ended for the program. Returns false if it can be released now."""
        writes = [it for it in lease.writes if it.is_open()]
        for it in writes:
            if not it.transaction and it.resource not in _warned:
                _warned.add(it.resource)
                log.warning(
                    "%s is released while the connection that wrote to %s is in a transaction. If that write is not"
                    " committed yet, the next holder reads old data; %s",
                    *(lease.request.title, it.resource, _RIGHT_FORM),
                )
        writes = [it for it in writes if it.transaction]
        if not writes:
            return False
        kept = KeptLock(self._leases, lease.successor(), writes)
        self.locks.add(kept)
        self._leases.renew(kept.lease)
        threading.Thread(target=kept.watch, name="holdfast-commit", daemon=True).start()
        return True

    def release_finished(self, token: int) -> None:
        """Lets the thread that has committed release the lock, so that it is free when the commit returns."""
        for it in list(self.locks):
            if it.lease.token == token and not it.is_needed():
                it.release()

    def in_the_way(self, names: list[str]) -> list[tuple[KeptLock, bool]]:
        """Returns the locks with one of these names, and for each whether the calling code is in its transaction."""
        return [(it, it.is_callers()) for it in list(self.locks) if set(names) & set(it.lease.request.names)]

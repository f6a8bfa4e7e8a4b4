"""The use of a lease by one call of the program, from the grant to the release."""

from __future__ import annotations

import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager

from ._errors import LockLost, UsageError
from ._leases import Lease, Limits, Use
from ._threads import Signal
from ._timing import now
from ._workers import Worker, log

CLOSED = "the client was closed"


class Hold(Use):
    """The internal state of one `Held`: its use of a lease, and the names of its locks."""

    def __init__(self, lease: Lease, limits: Limits, names: list[str]) -> None:
        super().__init__(lease, limits)
        self.names = names
        self.is_acquired = False
        """Whether it comes from `acquire` of a mutex."""
        self.worker: Worker | None = None
        """The thread or task that has called `acquire`, and must release it."""
        self._is_released = False

    def begin(self) -> None:
        """Is called when the program is about to get this hold."""

    def cancel(self) -> None:
        """Ends a new hold that the program will not get."""
        self.lease.lose("its acquire was cancelled")

    def is_held(self) -> bool:
        """Like `is_live`, for the threads of the program."""
        if self.lease.group and self.is_live():
            self.lease.group.give_way(self.lease)
        return self.is_live()

    def needs_release(self) -> bool:
        """Takes no lock, so that a finalizer can call it."""
        return not self.is_in_block and not self.cause and not self.lease.leases.route.is_inherited

    def can_end_with_program(self) -> bool:
        return self.worker is not None or not self.is_in_block

    @contextmanager
    def turn(self) -> Iterator[Iterator[tuple[Signal, float]]]:
        """Gives the pauses that must come before `enter`, which is the last statement of this block."""
        yield iter(())

    def enter(self, right_form: str) -> None:
        """Gives the lock to a block, which must be the only one."""
        if self.lease.leases.route.is_inherited:
            raise self.error()
        with self.lease.lock:
            if self.is_in_block or self._is_released:
                raise UsageError(
                    f"{', '.join(self.names)} was acquired once, and another block has used that; write {right_form}"
                    " for each block, or keep the reusable lock of `locks.mutex(name)`"
                )
            if not self.is_live():
                raise self.error()
            self.is_in_block = True

    def begin_release(self) -> Callable[[], None]:
        """Ends the hold in this process. Returns the step that tells the cluster and raises `LockLost` after a loss."""
        lease = self.lease
        if lease.leases.route.is_inherited:
            return lambda: None
        with lease.lock:
            if self._is_released:
                return lambda: None
            self._is_released, self.is_in_block, self.worker = True, False, None
            self._on_release()
            loss = self.loss()
            # The end of the interpreter also closes the blocks of suspended generators, whose work has not ended.
            stays_taken = sys.is_finalizing() or bool(lease.uses)

        def finish() -> None:
            was_known = stays_taken or lease.release()
            if loss:
                raise loss
            # After the deadline, the lease can have expired while its release waited behind many others.
            if not was_known and now() < lease.ends_at():
                raise LockLost(f"{lease.request.title} is no longer held: another client has ended it", "LOST")
            if not was_known:
                log.warning("%s had ended when its release arrived: it has expired or was revoked", lease.request.title)

        return finish

    def _on_release(self) -> None:
        self.leave()

    def close(self) -> None:
        if self.is_in_block:
            self.lease.lose(CLOSED)
        elif self.is_live():
            self.end(CLOSED)
            self.leave()

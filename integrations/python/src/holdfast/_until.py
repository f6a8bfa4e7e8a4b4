"""The option `until`: locks that last until the transaction of a SQLAlchemy session ends, which its events report."""

from __future__ import annotations

import functools
import os
import sys
import weakref
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any, NamedTuple

from ._blocks import Block
from ._errors import InvalidArgument, UsageError
from ._holds import CLOSED, Hold
from ._leases import RELEASED, Lease, Leases, Limits, Request
from ._threads import Signal
from ._timing import now
from ._workers import Caller, as_task, current_worker, log
from .guard._drivers import describe, packages_of
from .guard._handles import joins_outer_transaction, own_handle

_TIME_FOR_BLOCK = 1  # in seconds, from the grant to the `with` statement

# This module has only weak references to sessions and their transactions. If the program drops a session, it can be
# collected, and its locks are then released.
_known: weakref.WeakKeyDictionary[Any, Transaction] = weakref.WeakKeyDictionary()


class Transaction:
    """The outermost transaction of a session, with the holds that wait for its end."""

    def __init__(self, root: Any) -> None:
        self._root = weakref.ref(root)
        self._has_ended = False
        self.holds: list[Hold] = []
        self.id = str(int.from_bytes(os.urandom(7), "big") + 1)
        """Tells the cluster that the locks belong together."""

    def is_open(self) -> bool:
        return not self._has_ended and self._root() is not None

    def check_locks(self) -> None:
        for hold in list(self.holds):
            loss = None if hold.lease.leases.route.is_inherited or hold.lease.is_live() else hold.loss()
            if loss:
                loss.args = (f"the transaction was not committed, because {loss}",)
                raise loss

    def end(self) -> None:
        """Marks the transaction as ended, and releases the locks that no block still uses.

        In a thread, this method waits for the releases, so the locks are free when the commit returns. In an asyncio
        task, it does not wait, because that would block the event loop.
        """
        self._has_ended = True
        leases = [it for it in {hold.lease for hold in self.holds} if not it.leases.route.is_inherited and it.settle()]
        releases = [it.leases.releases.submit(functools.partial(_release, it)) for it in leases]
        for it in [] if as_task(current_worker()) else releases:
            it.result()


def _release(lease: Lease) -> None:
    """Releases a lease after its transaction, and logs an error if the cluster had already ended it.

    No block waits for this release, so there is no caller to whom the loss could be raised.
    """
    if not lease.release() and lease.cause == RELEASED and now() < lease.ends_at():
        log.error("%s was lost before its transaction ended: the cluster has ended it", lease.request.title)


def _before_commit(session: Any) -> None:
    if session.get_transaction() in _known:
        # Flush before checking the locks, because a lock can be lost during a long flush.
        session.flush()
        _known[session.get_transaction()].check_locks()


def _after_end(_: object, transaction: Any) -> None:
    if transaction in _known:
        _known.pop(transaction).end()


def transaction_of(until: Any) -> Transaction | None:
    """Returns the transaction that the option names, and begins it if necessary. That takes no connection."""
    if until is None:
        return None
    session = own_handle(until)
    session = getattr(session, "sync_session", session) if "sqlalchemy" in packages_of(session) else None
    if not hasattr(session, "get_bind") or joins_outer_transaction(session):
        raise InvalidArgument(
            f"until is {describe(until)}, which does not report the end of its transaction; only a Session of"
            " SQLAlchemy with a transaction of its own does. Use `locks.transaction(name, database)`"
        )
    return _transaction_of(session)


def _transaction_of(session: Any) -> Transaction:
    if not session.is_active:
        raise UsageError("`until` needs an open transaction, but that of the session has failed; roll it back first")
    event, root = sys.modules["sqlalchemy"].event, session.get_transaction() or session.begin()
    for name, listener in ("before_commit", _before_commit), ("after_transaction_end", _after_end):
        if not event.contains(session, name, listener):
            event.listen(session, name, listener)
    return _known.get(root) or _known.setdefault(root, Transaction(root))


class Ask(NamedTuple):
    """A call that wants a lock."""

    request: Request
    caller: Caller | None
    transaction: Transaction | None
    max_wait: float


class _TransactionHold(Hold):
    """The hold of a call with `until`. It ends when its transaction and its block have both ended."""

    def __init__(self, locks: UntilLocks, lease: Lease, limits: Limits, ask: Ask, transaction: Transaction) -> None:
        super().__init__(lease, limits, ask.request.names)
        self.transaction, self.caller, self._locks, self._ask = transaction, ask.caller, locks, ask
        self._block: Block | None = None

    @contextmanager
    def turn(self) -> Iterator[Iterator[tuple[Signal, float]]]:
        if self._block or self.lease.leases.route.is_inherited:  # `enter` refuses both
            yield iter(())
            return
        block = Block(self, self._ask.request, self.lease.leases.lock)
        try:
            yield block.pauses(self._ask.max_wait)
            self._block = block
        except BaseException:
            block.leave()
            raise

    def begin(self) -> None:
        self.transaction.holds.append(self)
        self._locks.add(self.lease, self.transaction)

    def cancel(self) -> None:
        self.leave()  # the transaction can continue without the lock

    def needs_release(self) -> bool:
        return False

    def _on_release(self) -> None:
        self.settle()

    def begin_release(self) -> Callable[[], None]:
        finish = super().begin_release()
        if self._block and not self.lease.leases.route.is_inherited:
            self._block.leave()
        return finish

    def settle(self) -> None:
        if not self.is_in_block and not self.transaction.is_open():
            self.leave()

    def close(self) -> None:
        self.settle()
        if self.is_live():
            self.lease.lose(CLOSED)


class UntilLocks:
    """The leases of one client in one process that wait for the end of a transaction."""

    def __init__(self, leases: Leases) -> None:
        self._leases = leases
        self._by_name: dict[str, set[Lease]] = {}

    def new_hold(self, lease: Lease, ask: Ask, limits: Limits) -> Hold:
        transaction = ask.transaction
        names = ask.request.names
        hold = _TransactionHold(self, lease, limits, ask, transaction) if transaction else Hold(lease, limits, names)
        lease.add(hold)
        return hold

    def add(self, lease: Lease, transaction: Transaction) -> None:
        with self._leases.lock:
            is_new = lease not in self._by_name.get(lease.request.names[0], ())
            for name in lease.request.names:
                self._by_name.setdefault(name, set()).add(lease)
        if is_new:
            self._leases.workers.add(functools.partial(self._forget_after, lease, transaction))

    def _forget_after(self, lease: Lease, transaction: Transaction) -> bool:
        """Releases and forgets a lease once its transaction has ended. Returns false if it must be called again.

        This also covers a session that the program has dropped, for which SQLAlchemy sends no event.
        """
        if self._leases.route.is_inherited:
            return True
        if transaction.is_open() or not lease.settle():
            return False
        self._leases.releases.submit(lease.release).add_done_callback(lambda _: self._forget(lease))
        return True

    def _forget(self, lease: Lease) -> None:
        with self._leases.lock:
            for name in lease.request.names:
                self._by_name[name].discard(lease)
                if not self._by_name[name]:
                    del self._by_name[name]

    def has_any(self, names: list[str]) -> bool:
        return any(isinstance(it, str) and it in self._by_name for it in names)

    def _overlapping(self, ask: Ask) -> set[Lease]:
        return {lease for name in ask.request.names for lease in list(self._by_name.get(name, ()))}

    def join(self, ask: Ask, limits: Limits) -> Hold | None:
        """Returns a new hold of a lease that the transaction of the call has already. It sends no request."""
        for lease in self._overlapping(ask):
            with lease.lock:
                holds = [it for it in list(lease.uses) if isinstance(it, _TransactionHold)]
                first = next((it for it in holds if it.transaction is ask.transaction), None)
                if first:
                    return self._add_hold(first, ask, limits)
                is_own = any(it.caller is ask.caller and it.transaction.is_open() for it in holds)
                if is_own and not ask.transaction and not any(it.is_in_block for it in holds) and lease.is_live():
                    raise UsageError(
                        f"{lease.request.title} was not taken, because this thread or task holds it until the end of a"
                        " transaction; give this call its transaction too, with `until`"
                    )
        return None

    def _add_hold(self, first: Hold, ask: Ask, limits: Limits) -> Hold:
        held, wanted = first.lease.request, ask.request
        if not first.is_live():
            raise first.error()
        if not held.covers(wanted):
            raise UsageError(
                f"the call for {wanted.title} would wait for its own transaction, which holds {held.title} with other"
                " names or options until it ends; ask for all names and the strongest mode in the first call"
            )
        hold = self.new_hold(first.lease, ask, limits)
        hold.begin()
        return hold

    def release_due(self, ask: Ask) -> None:
        """Releases the wanted locks whose transaction has just ended, so that a call is not refused for them."""
        for lease in self._overlapping(ask):
            if lease.settle():
                lease.release()


def warn_unless_released(hold: Hold) -> None:
    """Logs a warning if a call with `until=None` has returned a lock that no block uses within a second.

    The program may expect a transaction to release that lock, but none will.
    """
    granted = now()

    def check() -> bool:
        if hold.needs_release() and now() - granted >= _TIME_FOR_BLOCK:
            log.warning(
                "No transaction will release %s, because `until` is None. Pass the transaction, or release the lock"
                " yourself and leave the option out",
                hold.lease.request.title,
            )
            return True
        return not hold.needs_release()

    hold.lease.leases.workers.add(check)

"""The locks that last until a transaction ends: because the program has named it, or because a guard has written."""

from __future__ import annotations

import functools
import threading
import weakref
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from itertools import islice
from typing import NamedTuple
from urllib.parse import urlencode

from ._blocks import Block
from ._errors import HoldfastError, NotAcquired, UsageError
from ._holds import CLOSED, Hold, Writer
from ._leases import Lease, Leases, Limits, Request
from ._long_waits import LONG_WAIT, waits
from ._threads import Poller, Signal
from ._timing import now
from ._transactions import Transaction, release_after_end
from ._workers import Caller

_MAX_SHOWN_NAMES = 5
_TIME_FOR_BLOCK = 1  # in seconds, from the grant to the `with` statement
_FIRST_POLL, _MAX_POLL = 0.002, 0.05
MAX_WAIT_BESIDE_KEPT = 20  # seconds; the other clients have the same limit


class Ask(NamedTuple):
    """A call that wants a lock."""

    request: Request
    caller: Caller | None
    transaction: Transaction | None
    """From the option `until`."""
    is_renewed: bool
    max_wait: float
    thread: threading.Thread


class _TransactionHold(Hold):
    """The hold of a call with `until`. It ends when its transaction and its block have both ended."""

    def __init__(self, locks: KeptLocks, lease: Lease, limits: Limits, ask: Ask, transaction: Transaction) -> None:
        super().__init__(lease, limits, ask.request.names, locks.keep)
        self.transaction, self.caller, self._locks = transaction, ask.caller, locks
        self._request, self._max_wait = ask.request, ask.max_wait
        self._block: Block | None = None

    @contextmanager
    def turn(self) -> Iterator[Iterator[tuple[Signal, float]]]:
        if self._block or self.lease.leases.route.is_inherited:  # `enter` refuses both
            yield iter(())
            return
        block = Block(self, self._request, self.lease.leases.lock)
        try:
            yield block.pauses(self._max_wait)
            self._block = block
        except BaseException:
            block.leave()
            raise

    def begin(self) -> None:
        self.transaction.require(self)
        self._locks.watch(self.lease)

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
            self._pass_on()
            self.leave()

    def close(self) -> None:
        self.settle()
        if self.is_live():
            self.lease.lose(CLOSED)


class _Kept(Writer):
    """Continues a hold that the program has released, until the transactions of its fenced writes have ended."""

    def __init__(self, hold: Hold) -> None:
        super().__init__(hold.lease, hold.limits)
        self.since, self.threads = now(), set(hold.threads)

    def belongs_to(self, ask: Ask) -> bool:
        """Tells whether a call is certainly a part of the transactions. Must run in the calling thread or task."""
        writes = [it for it in self.writes if it.is_open()]
        return all(it.is_same(ask.transaction) if ask.transaction else it.is_callers() for it in writes)

    def may_wait_for(self, ask: Ask, started: float) -> bool:
        """Tells whether its transactions may be waiting for a call. They do not wait for an election."""
        if not set(self.lease.request.names).isdisjoint(ask.request.names):
            return True
        if self.since > started or ask.request.terms["value"]:
            return False
        if any(map(ask.transaction.is_same, self.writes)) if ask.transaction else ask.thread in self.threads:
            # Without a waiter for the kept lock, the call is part of no cycle. After an error, the call asks again.
            with suppress(HoldfastError):
                paths, leases = (f"lock?{urlencode({'name': it})}" for it in self.lease.request.names), self.lease.leases
                return any(leases.call(it, None, leases.timeout).get("lock", {}).get("waiterCount") for it in paths)
        return False

    def settle(self) -> None:
        if not self.is_live() or not any(it.is_open() for it in self.writes):
            self.leave()


_kept: set[weakref.ref[_Kept]] = set()  # of all clients, because a transaction can use several


class KeptLocks:
    """The leases of one client in one process that wait for the end of a transaction."""

    def __init__(self, leases: Leases) -> None:
        self._leases = leases
        self._by_name: dict[str, set[Lease]] = {}
        # A library can end a transaction without an event, as Django does at a rollback, so this thread looks.
        self._poller = Poller("holdfast-commit", _FIRST_POLL, _MAX_POLL)

    def new_hold(self, lease: Lease, ask: Ask, limits: Limits) -> Hold:
        hold = (
            _TransactionHold(self, lease, limits, ask, ask.transaction)
            if ask.transaction
            else Hold(lease, limits, ask.request.names, self.keep)
        )
        lease.add(hold)
        return hold

    def keep(self, hold: Hold) -> None:
        """Continues a hold that is about to end, if one of its fenced writes is not committed."""
        lease = hold.lease
        writes = [it for it in hold.writes if it.is_open() and not _hold_for(lease, it)]
        if writes:
            kept = _Kept(hold)
            lease.add(kept)
            _kept.add(weakref.ref(kept, _kept.discard))
            for it in writes:
                kept.add_write(it)
            self.watch(lease)

    def watch(self, lease: Lease) -> None:
        names = lease.request.names
        with self._leases.lock:
            is_new = lease not in self._by_name.get(names[0], ())
            for name in names:
                self._by_name.setdefault(name, set()).add(lease)
        if is_new:
            self._poller.add(functools.partial(self._poll, lease))

    def _poll(self, lease: Lease) -> bool:
        if self._leases.route.is_inherited:
            return True
        with lease.lock:
            if not lease.settle():
                if any(isinstance(it, (_Kept, _TransactionHold)) for it in lease.uses):
                    return False
                self._forget(lease)
                return True
        self._leases.releases.submit(lambda: release_after_end(lease)).add_done_callback(lambda _: self._forget(lease))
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

    def take_back(self, ask: Ask, limits: Limits) -> Hold | None:
        """Returns a new hold of a lease that the transaction or the caller has already. It sends no request."""
        hold = self.join(ask, limits)
        for lease in self._overlapping(ask) if ask.is_renewed else ():
            hold = hold or self._take_back(lease, ask, limits)
        return hold

    def join(self, ask: Ask, limits: Limits) -> Hold | None:
        """Serves a call with `until` whose transaction has taken one of the locks in the same way."""
        for lease in self._overlapping(ask) if ask.transaction else ():
            with lease.lock:
                first = _hold_for(lease, ask.transaction)
                if first:
                    if not first.is_live():
                        raise first.error()
                    return self._add_hold(lease, ask, limits)
        return None

    def _take_back(self, lease: Lease, ask: Ask, limits: Limits) -> Hold | None:
        with lease.lock:
            if lease.settle() or not lease.is_live():
                return None
            kept = [it for it in lease.uses if isinstance(it, _Kept) and it.belongs_to(ask)]
            named = [it for it in lease.uses if isinstance(it, _TransactionHold) and not it.is_in_block]
            if len(kept) + len(named) < len(lease.uses):
                return None  # a block has the lock, or another caller has kept it
            if named and (ask.transaction or all(it.caller is not ask.caller for it in named)):
                return None
            # One thread or task can serve several sessions, as the worker of a pool does.
            if not all(it.transaction.belongs_to_thread for it in named):
                raise UsageError(
                    f"{lease.request.title} was not taken, because this thread or task holds it until the end of a"
                    " transaction; give this call its transaction too, with `until`"
                )
            hold = self._add_hold(lease, ask, limits)
            hold.written = set()
            for write in (write for it in kept for write in it.writes):
                hold.add_write(write)
            for it in kept:
                it.leave()
            return hold

    def _add_hold(self, lease: Lease, ask: Ask, limits: Limits) -> Hold:
        held, wanted = lease.request, ask.request
        if not held.covers(wanted):
            raise UsageError(
                f"the call for {_describe(wanted)} would wait for its own transaction, which holds {_describe(held)}"
                " until it ends; ask for all names and the strongest mode in the first call, as with `lock_all`"
            )
        hold = self.new_hold(lease, ask, limits)
        hold.begin()
        return hold

    @contextmanager
    def waiting(self, ask: Ask) -> Iterator[None]:
        """Notes that a call waits. If a transaction is involved, a long wait causes a warning."""
        with waits.during(ask.request):
            if ask.transaction or self.has_any(ask.request.names):
                self._leases.workers.add(functools.partial(self._warn_if_long, ask))
            yield

    def _warn_if_long(self, ask: Ask) -> bool:
        started, title = waits.started.get(ask.request), ask.request.title
        if started is None or now() - started < LONG_WAIT:
            return started is None
        if ask.transaction:  # the cluster cannot see a cycle that passes through a row lock
            held = ", ".join(it.request.title for it in islice(ask.transaction.leases.copy(), _MAX_SHOWN_NAMES))
            waits.warn_each_minute(
                f"by a transaction {title}",
                "A transaction%s has waited for %s for 10 s. If the holder of that lock waits for a row of this"
                " transaction, neither can continue. Take all locks before the first statement",
                *(held and f" that holds {held}", title),
            )
        if any(isinstance(it, _TransactionHold) for lease in self._overlapping(ask) for it in list(lease.uses)):
            waits.warn_each_minute(
                f"for a transaction {title}",
                "A call has waited for %s for 10 s, which this client holds until a transaction ends. If that"
                " transaction waits for the call, neither can continue. Give the call its transaction too, with `until`",
                title,
            )
        return True

    def release_due(self, ask: Ask) -> None:
        """Releases the wanted locks whose transaction has just ended, so that a call is not refused for them."""
        for lease in self._overlapping(ask):
            if lease.settle():
                lease.release()


def check_wait(ask: Ask, started: float) -> None:
    """Fails a long wait for which the transaction of a kept lock can be waiting, which no client can see."""
    long_ago = now() - MAX_WAIT_BESIDE_KEPT
    for it in [reference() for reference in _kept.copy()] if started <= long_ago else ():
        is_old = it and it.since <= long_ago and not it.cause and not it.lease.leases.route.is_inherited
        if it and is_old and it.may_wait_for(ask, started):
            raise NotAcquired(
                f"{ask.request.title} was not granted: the call has waited for {MAX_WAIT_BESIDE_KEPT} s while this"
                f" process keeps {it.lease.request.title} for the open transaction of a guarded write, which may wait"
                " for the call. Commit inside the lock, or use one client and pass `until` to each call of that"
                " transaction",
                "DEADLOCK",
            )


def warn_unless_released(hold: Hold) -> None:
    """The option `until` was None, so the program may expect a transaction to release the lock."""
    granted = now()

    def check() -> bool:
        if hold.needs_release() and now() - granted >= _TIME_FOR_BLOCK:
            waits.warn_each_minute(
                "until",
                "No transaction will release %s, because `until` is None. Pass the transaction, or release the lock"
                " yourself and leave the option out",
                hold.lease.request.title,
            )
            return True
        return not hold.needs_release()

    hold.lease.leases.workers.add(check)


def _hold_for(lease: Lease, transaction: Transaction | None) -> _TransactionHold | None:
    named = (it for it in list(lease.uses) if isinstance(it, _TransactionHold))
    return next((it for it in named if transaction and it.transaction.is_same(transaction)), None)


def _describe(request: Request) -> str:
    terms = request.terms
    mode = f"{terms['permits']} of {terms['capacity']} permits" if "permits" in terms else terms["mode"].lower()
    return f"{request.title} ({mode})"

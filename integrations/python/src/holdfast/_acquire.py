"""Waits for locks, with a limited number of connections."""

from __future__ import annotations

import math
import os
import socket
from collections import OrderedDict
from collections.abc import Callable, Iterable, Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext
from datetime import timedelta
from functools import partial
from itertools import islice
from typing import TypedDict, Union

from . import _timing as timing
from ._errors import HoldfastError, InvalidArgument, NotAcquired, Unavailable, add_note
from ._holds import Hold
from ._leases import NO_LIMITS, Lease, Leases, Limits, Request, new_id
from ._nodes import Answer, Json, Nodes
from ._open_waits import OpenWaits
from ._telemetry import Wait, begin_wait
from ._threads import Pool, Signal
from ._timing import now
from ._until import Ask, Transaction, UntilLocks
from ._workers import Caller, current_caller, known_caller, log, remaining_work

Seconds = Union[float, timedelta]

_MAX_WAITS_PER_LOCK = 16  # in the queue of the cluster; further ones queue in this process
_MAX_OVERTAKING_PER_LOCK = 100
_MAX_CANCELLATIONS = 32
_MAX_TTL_SECONDS = 400 * 86_400


class _CommonOptions(TypedDict, total=False):
    ttl: Seconds
    shared: bool
    capacity: int | None
    permits: int
    label: str | None
    progress_within: Seconds | None
    max_hold: Seconds | None


class TryOptions(_CommonOptions, total=False):
    value: str
    until: object


class TransactionOptions(TypedDict, total=False):
    ttl: Seconds
    wait: Seconds | None
    label: str | None
    max_hold: Seconds | None


def transaction_options(options: TransactionOptions) -> TransactionOptions:
    for name in options.keys() - TransactionOptions.__annotations__.keys():
        known = ", ".join(TransactionOptions.__annotations__)
        raise InvalidArgument(f"a transaction has an exclusive lock, and no option {name}; its options are {known}")
    return options


class ElectOptions(_CommonOptions, total=False):
    wait: Seconds | None


class Options(TryOptions, total=False):
    """The options of `Client.lock`."""

    wait: Seconds | None


def seconds(field: str, value: object, least: float, most: float = math.inf) -> float:
    number = value.total_seconds() if isinstance(value, timedelta) else value
    if isinstance(number, (int, float)) and not isinstance(number, bool) and least <= number <= most:
        return number
    raise InvalidArgument(f"{field} is {value!r}; it must be a number of seconds from {least} to {most}")


def name_list(names: Iterable[str]) -> list[str]:
    found = [] if isinstance(names, str) else list(dict.fromkeys(names))
    if not found:
        raise InvalidArgument(f'names is {names!r}; it must be a list of names, as in lock_all(["a", "b"])')
    return found


class Process(Leases):
    """The leases and the waits of one client in one process."""

    def __init__(self, client: object, nodes: Nodes, timeout: float | None) -> None:
        super().__init__(client, nodes, timeout)
        self.queues: dict[str, OrderedDict[Acquire, None]] = {}
        self.holders: dict[str, str] = {}
        """For each of these queues, the label of the holder that the cluster has last reported."""
        self.overtaking: dict[str, set[Acquire]] = {}
        """For each of these queues, the calls that ask the cluster before their turn."""
        self.leaving: set[Acquire] = set()
        """The calls whose caller has left, until the cluster knows it."""
        self.cancellations = Pool("holdfast-cancel", _MAX_CANCELLATIONS)
        self.open_waits = OpenWaits()
        self.until = UntilLocks(self)

    def explain(self, error: BaseException, cause: str) -> None:
        """Adds to an exception that has ended a call from outside what the call was waiting for."""
        if not isinstance(error, (HoldfastError, KeyboardInterrupt, SystemExit)):
            failures = str(self.route.failures)
            add_note(error, f"holdfast: {cause}" + (failures and f"; no node answers ({failures})"))

    def close(self) -> None:
        """Ends all waits and holds. The lock of a running block stays taken, until the block ends or it expires."""
        calls = self._end_waits()
        for lease in list(self.open):
            with lease.lock:
                for use in list(lease.uses):
                    use.close()
                if lease.settle():
                    calls.append(lease.release)
        self._finish(calls)

    def end_program(self) -> None:
        """Ends all waits, and frees the locks unless something can continue their work."""
        calls = self._end_waits()
        calls += [it.release for it in list(self.open) if it.settle()]
        leases = [it for it in list(self.open) if it.is_live() and all(u.can_end_with_program() for u in list(it.uses))]
        work = remaining_work() if leases else ""
        for lease in leases:
            if work:
                log.warning("%s stays taken until it expires, because %s can still work", lease.request.title, work)
                continue
            for use in list(lease.uses):
                use.leave()
            calls.append(lease.release)
        self._finish(calls)

    def _end_waits(self) -> list[Callable[[], object]]:
        """Returns the calls that tell the cluster."""
        with self.lock:
            self.is_closed = True
            waits = [it for queue in self.queues.values() for it in queue if not it.hold]
            waits += self.leaving.copy().difference(waits)
        for wait in waits:
            wait.interrupt()
        return [partial(self.abandon, it.request) for it in waits]

    def _finish(self, calls: list[Callable[[], object]]) -> None:
        end = now() + self.timeout
        for call in calls:
            if now() < end:
                call()
        self.route.close()


class Acquire:
    """One call that takes a lock, as a series of steps with one request each."""

    def __init__(
        self,
        process: Process,
        names: list[str],
        is_renewed: bool = True,
        transaction: Transaction | None = None,
        caller: Caller | None = None,
        started: float | None = None,
        /,
        ttl: Seconds = 10,
        wait: Seconds | None = None,
        shared: bool = False,
        capacity: int | None = None,
        permits: int = 1,
        value: str = "",
        label: str | None = None,
        progress_within: Seconds | None = None,
        max_hold: Seconds | None = None,
    ) -> None:
        for name in names:
            if not isinstance(name, str):
                raise InvalidArgument(f"name is {name!r}; it must be a string")
        if (shared and capacity is not None) or (permits != 1 and capacity is None):
            raise InvalidArgument("permits needs a capacity, and a semaphore cannot be shared")
        terms: Json = {"mode": "SHARED" if shared else "EXCLUSIVE", "value": value}
        if capacity is not None:
            terms.update(mode="SEMAPHORE", capacity=capacity, permits=permits)
        self.request = Request(names, round(seconds("ttl", ttl, 0.1, _MAX_TTL_SECONDS), 3), terms)
        self.hold: Hold | None = None
        self._process = process
        caller = caller or (current_caller() if transaction else known_caller())
        self._max_wait = math.inf if wait is None else seconds("wait", wait, 0)
        self._ask = Ask(self.request, caller, transaction, self._max_wait)
        self._is_renewed = is_renewed
        self._started = started or now()
        self._end = self._started + self._max_wait
        self._max_hold = math.inf if max_hold is None else seconds("max_hold", max_hold, 0.001)
        self._progress = math.inf if progress_within is None else seconds("progress_within", progress_within, 0.001)
        self._turn, self._cancelled = Signal(), Signal()
        self._first = Signal()
        """Is set when this call is the first one of the process for its lock."""
        self._is_queued = self._is_open = False
        self.has_waited = False
        """Whether the call has been in the queue of the cluster, perhaps with an earlier tag."""
        self._pause, self._pause_ends_with = 0.0, self._cancelled
        self._holder = ""
        self._wait: Wait | None = None
        wants: list[Json] = [{"name": name, "terms": terms} for name in names]
        self._body: Json = {
            **(wants[0] if len(wants) == 1 else {"wants": wants}),
            "owner": self.request.owner,
            "ownerLabel": f"Python process {socket.gethostname()} {os.getpid()}" if label is None else label,
            "ttlMs": round(self.request.ttl * 1000),
            **({"transactionId": transaction.id} if transaction else {}),
        }

    def run(self) -> Hold:
        with self.running():
            try:
                while not self.hold:
                    signal, pause = self.next_pause()
                    signal.wait(pause)
                    self.try_open()
                    self.step(now())
                self.report_grant(self.hold)
                return self.hold
            except BaseException as e:
                self.explain(e)
                if self.needs_cancel(e):
                    self.start_cancel().wait(timing.MAX_LATE_RETURN)
                raise

    def report_grant(self, hold: Hold) -> None:
        """Ends the span of the wait with the grant.

        This method can be interrupted, so call it only while the grant can still be cancelled.
        """
        if self._wait:
            self._wait.granted(hold.lease.token)
            self._wait = None

    @contextmanager
    def running(self) -> Iterator[None]:
        """Sets `hold` if the caller has the lock already. Otherwise the call is in the queue of the process."""
        process, key = self._process, self.request.title
        if not process.is_closed:
            self.hold = process.until.join(self._ask, self._limits())
        if self.hold:
            yield
            return
        self._wait = begin_wait(self.request.names)
        if self._wait and self._wait.traceparent:
            self._body["traceparent"] = self._wait.traceparent
        with process.lock:
            queue = process.queues.setdefault(key, OrderedDict())
            queue[self] = None
            position = len(queue)
        try:
            if position <= _MAX_WAITS_PER_LOCK or process.is_closed:
                self.begin_turn(position == 1)
            self._overtake_for_transaction()
            yield
        except BaseException as e:
            if self._wait:
                self._wait.failed(e)
            raise
        finally:
            process.open_waits.end_call(self)
            with process.lock:
                del queue[self]
                process.overtaking.get(key, set()).discard(self)
                first = list(islice(queue, _MAX_WAITS_PER_LOCK))
                if not queue:
                    del process.queues[key]
                    process.holders.pop(key, None)
                    process.overtaking.pop(key, None)
            for it in first:
                it.begin_turn(it is first[0])

    def _overtake_for_transaction(self) -> None:
        """A transaction with locks can be in a deadlock, which the cluster finds only among the waits that it knows."""
        process, transaction = self._process, self._ask.transaction
        if self._turn.is_set or not (transaction and transaction.holds):
            return
        with process.lock:
            overtaking = process.overtaking.setdefault(self.request.title, set())
            if len(overtaking) >= _MAX_OVERTAKING_PER_LOCK:
                return
            overtaking.add(self)
        self._turn.set()

    def _limits(self) -> Limits:
        limits = Limits(now() + self._max_hold, self._progress)
        return NO_LIMITS if limits == NO_LIMITS else limits

    def begin_turn(self, is_first: bool) -> None:
        """Lets this call leave the queue of the process, and enter that of the cluster."""
        self._turn.set()
        if is_first and not self._first.is_set:
            self._first.set()

    def next_pause(self) -> tuple[Signal, float]:
        """Returns the longest pause before the next step, and the signal that ends it early."""
        if self._turn.is_set:
            return self._pause_ends_with, self._pause
        return self._turn, min(self._left(), timing.MAX_LOCAL_PAUSE)

    def _joins_transaction(self) -> bool:
        """Another call of the same transaction can have got the lock while this one was waiting."""
        hold = self._process.until.join(self._ask, self._limits()) if self._ask.transaction else None
        if hold:
            self._process.abandon(self.request)
            self.hold = hold
        return hold is not None

    def try_open(self) -> bool:
        """Decides whether the node may keep the request of the next step open until the grant."""
        waits = self._process.open_waits
        self._pause_ends_with = self._cancelled if self._first.is_set else self._first
        if not self._left() or not self._turn.is_set:
            self._is_open = False
        elif self.has_waited:
            self._is_open = waits.try_queued(self, now() - self._started, self._first.is_set)
        else:
            self._is_open = waits.try_first(self)
        return self._is_open

    def is_poll(self) -> bool:
        """Polls have their own limit, so that no other request waits for them. The one after the wait is exempt."""
        return self.has_waited and not self._is_open and self._left() > 0

    def step(self, started: float) -> None:
        """Sends one request, and sets `hold` after a grant. The time limit for finding a node began at `started`."""
        try:
            self._step(started)
        finally:
            self._process.open_waits.end_request(self)

    def _step(self, started: float) -> None:
        self._pause = 0
        self._check_wanted()
        if self._joins_transaction():
            return
        self._process.until.release_due(self._ask)
        if self._left() and not self._turn.is_set:
            self._overtake_for_transaction()
            return
        try:
            with self._permit(started) as left:
                if not self._is_queued:
                    left -= self._process.await_renewals(left / 2)
                self._check_wanted()
                answer = self._send(max(left, timing.MIN_ATTEMPT))
        except HoldfastError as e:
            self._on_error(e)
            return
        body = answer.body
        if self._wait:
            self._wait.link(body.get("holderTraceparent"))
        self._is_queued = "waiting" in body or "granted" in body
        if "granted" in body:
            self._on_granted(answer)
        elif "notGranted" in body:
            raise self._refusal(body["notGranted"])
        elif "ended" in body:
            self._on_ended(body["ended"])
        else:
            self._on_waiting(body.get("waiting", {}))
        if not self.hold and self._is_over():
            self._process.abandon(self.request)  # the cancellation can have come before the request had its tag
            self._is_queued = False

    def _permit(self, started: float) -> AbstractContextManager[float]:
        process = self._process
        if self.has_waited and self._is_open:
            return nullcontext(process.timeout)  # it has its place among the open waits
        limit = process.route.polls if self.is_poll() else process.route.calls
        return limit.permit(started, process.timeout, self._end - started if self._max_wait else process.max_queue_time)

    def _send(self, timeout: float) -> Answer:
        process, request = self._process, self.request
        nodes, route = process.nodes, process.route
        if not request.tag:
            lease_time = nodes.lease_time(route, timeout, self._is_over)
            self._body["waitMs"] = -1 if self._left() > timing.ENDLESS_WAIT else math.ceil(self._left() * 1000)
            request.tag = {"id": new_id(), "issuedAt": lease_time}
        left = self._left()
        within = left + timing.OPEN_AFTER_WAIT if self.has_waited else min(timing.FIRST_LONG_POLL, left / 2)
        open_for = timing.long_poll_time(request.ttl, within) if self._is_open else timing.ANSWER_AT_ONCE
        answer_within = timing.allow_for_distance(timing.answer_time(request.ttl, process.timeout), nodes.round_trip)
        body = {**self._body, "tag": request.tag, "blockMs": round(open_for * 1000)}
        extension = timing.timeout_extension(open_for, self._left(), timeout)
        path = f"{request.path}/acquire"
        return nodes.call(route, path, body, timeout, open_for + answer_within, self._is_over, extension)

    def _on_error(self, error: HoldfastError) -> None:
        if isinstance(error, Unavailable) and self._is_over():
            raise self._cancellation(error.may_have_happened) from error
        if error.reason == "TOO_LATE" and not self._is_overdue():
            self.request.tag = None  # it has no hold and no place, or it would have been recognized
        elif not (isinstance(error, Unavailable) and self._is_queued and self._left()):
            raise error
        self._pause = timing.with_jitter(timing.PAUSE_AFTER_ERROR)

    def _on_granted(self, answer: Answer) -> None:
        if now() - answer.sent >= self.request.ttl / 2:
            if self._is_overdue():
                raise Unavailable(f"the answers take more than half of the TTL of {self.request.ttl} s", "UNAVAILABLE")
            return  # the same request renews the lease or reports its end
        process = self._process
        lease = Lease(process, self.request, answer)
        hold = process.until.new_hold(lease, self._ask, self._limits())
        with process.lock:  # so that `cancel` and `close` either prevent the hold or find it
            if self._is_over():
                return
            self.hold = hold
            if self._is_renewed:
                process.open.add(lease)
        if self._is_renewed:
            process.renew(lease)
            if holding := self._wait and self._wait.begin_hold(lease.token):
                lease.trace(holding)
            hold.begin()

    def _on_waiting(self, waiting: Json) -> None:
        self._note_holder(waiting)
        if self.has_waited and not self._is_open:
            self._pause = timing.poll_pause(self.request.ttl, self._left(), len(self._process.open_waits.polling))
        self.has_waited = True

    def _note_holder(self, answer: Json) -> None:
        process, title = self._process, self.request.title
        self._holder = answer.get("holder", {}).get("ownerLabel", "")
        with process.lock:
            if self._holder and title in process.queues:
                process.holders[title] = self._holder

    def explain(self, error: BaseException) -> None:
        title = self.request.title
        holder = self._process.holders.get(title)
        cause = f"{title} is locked by {holder}" if holder else f"the call was waiting for {title}"
        self._process.explain(error, cause)

    def _on_ended(self, ended: Json) -> None:
        if ended.get("how") == "TIMED_OUT" or not self._left():
            raise self._timed_out()
        self.request.tag = None  # this process was frozen or cut off, and has lost its place

    def _refusal(self, refusal: Json) -> HoldfastError:
        name, reason = refusal.get("name") or self.request.title, refusal.get("reason", "")
        if reason == "HELD":
            self._note_holder(refusal)
            held = NotAcquired(f"{name} is locked by {self._holder or 'another client'}", reason)
            return self._timed_out() if self._max_wait else held
        if reason == "DEADLOCK":
            names = ", ".join(it["name"] for it in refusal.get("cycle", []))
            cause = f"DEADLOCK; the holders of {names} wait for each other. Roll back, and try again"
            return NotAcquired(f"{self.request.title} was not granted: {cause}", reason)
        kind = f"a semaphore with capacity {refusal['capacity']}" if refusal.get("capacity") else "a lock"
        return HoldfastError(f"{name} is in use as {kind}" if reason == "OTHER_KIND" else f"{name}: {reason}", reason)

    def _timed_out(self) -> NotAcquired:
        holder = self._holder and f"; it is locked by {self._holder}"
        return NotAcquired(f"{self.request.title} was not granted in time{holder}", "TIMED_OUT")

    def _cancellation(self, may_have_happened: bool = False) -> HoldfastError:
        cause = "the client is closed" if self._process.is_closed else "its caller has left"
        message = f"the wait for {self.request.title} was cancelled: {cause}"
        return HoldfastError(message, "CANCELLED", may_have_happened)

    def _check_wanted(self) -> None:
        self._process.route.check_process()
        if self._is_over():
            raise self._cancellation()

    def _left(self) -> float:
        return max(0, self._end - now())

    def _is_overdue(self) -> bool:
        return now() > self._end + self._process.timeout

    def _is_over(self) -> bool:
        return self._cancelled.is_set or self._process.is_closed

    def needs_cancel(self, error: BaseException) -> bool:
        """An interrupt or an unknown outcome can have left the request in the queue, or even granted it."""
        is_unknown = not isinstance(error, HoldfastError) or error.may_have_happened
        return (is_unknown or self._is_queued) and not self._process.route.is_inherited

    def interrupt(self) -> None:
        self._cancelled.set()
        self._turn.set()
        self._first.set()

    def start_cancel(self) -> Signal:
        """Runs `cancel` in another thread, so that an outage does not keep the caller. The result tells its end."""
        process, done = self._process, Signal()

        def run() -> None:
            try:
                self.cancel()
            finally:
                process.leaving.discard(self)
                done.set()

        self.interrupt()
        process.leaving.add(self)
        try:
            process.cancellations.submit(run)
        except RuntimeError:  # no thread can start
            run()
        return done

    def cancel(self) -> None:
        """Leaves the queue, and releases the lock if it was granted meanwhile. Only for a caller that has left."""
        self.interrupt()
        with self._process.lock:
            hold = self.hold
        if hold and hold.lease.request is self.request:
            hold.cancel()  # also if no node answers below
        self._process.abandon(self.request)

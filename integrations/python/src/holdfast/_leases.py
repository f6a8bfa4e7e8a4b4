"""The leases of a client: their deadlines, their renewal and their release.

The threads that renew leases and report deadlines take no lock that callers share, and run no code of the program, not
even a log handler (I10 and I11 in docs/contributors/architecture.md).
"""

from __future__ import annotations

import base64
import math
import os
import sys
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import suppress
from functools import partial, reduce
from typing import NamedTuple

from . import _timing as timing
from ._errors import HoldfastError, LockLost, Unavailable
from ._nodes import Answer, Json, Nodes, Route
from ._telemetry import Holding
from ._threads import Poller, Pool, Signal
from ._timing import now
from ._workers import log

RELEASED = "it was released"

_MAX_RENEWALS = 500  # in one request, so that long names fit
_MAX_GIVE_WAY_SECONDS = 0.25
_MAX_ADMISSION_DELAY, _ADMISSION_POLL = 2, 0.1  # a release can wait for the connection of such a call
_AGE_WHEN_BEHIND = 0.6  # of the TTL
_SCAN_PAUSE_PER_LEASE = 2e-5  # so that looking for deadlines takes a small part of the time
_MAX_BACKGROUND_RELEASES = 16
_MAX_LATE_REQUESTS = 8
_WORKER_POLL = 0.25


class Notice(NamedTuple):
    """Announces that an operator revokes a lock."""

    reason: str
    by: str


class Request:
    """Asks for one lock or several. It has an owner of its own, and all its retries have the same tag."""

    def __init__(self, names: list[str], ttl: float, terms: Json) -> None:
        self.names, self.title, self.ttl, self.terms = names, ", ".join(names), ttl, terms
        self.owner = new_id()
        self.tag: Json | None = None
        self.path = "lock" if len(names) == 1 else "locks"
        self.subject: Json = {"name": names[0]} if len(names) == 1 else {"names": names}
        self.subject["owner"] = self.owner

    def equals(self, other: Request) -> bool:
        return set(self.names) == set(other.names) and self.terms == other.terms

    def covers(self, other: Request) -> bool:
        """Tells whether a holder of this request has all that the other one asks for."""
        own, wanted = self.terms, other.terms
        return (
            set(self.names) >= set(other.names)
            and own["mode"] in (wanted["mode"], "EXCLUSIVE")
            and own.get("capacity") == wanted.get("capacity")
            and own.get("permits", 1) >= wanted.get("permits", 1)
        )


class Limits(NamedTuple):
    """What `max_hold` and `progress_within` of one call allow."""

    last_deadline: float = math.inf
    progress_within: float = math.inf

    def within(self, other: Limits) -> Limits:
        if other is NO_LIMITS:
            return self
        return Limits(min(self.last_deadline, other.last_deadline), min(self.progress_within, other.progress_within))


NO_LIMITS = Limits()


class Ending:
    """Something that ends once, with the first of its causes. It needs no lock."""

    def __init__(self) -> None:
        self._causes: dict[None, str] = {}

    @property
    def cause(self) -> str:
        return self._causes.get(None, "")

    def _set_cause(self, cause: str) -> None:
        self._causes.setdefault(None, cause)


class Use(Ending):
    """One reason to have a lease. The lease lasts until its last use is removed."""

    def __init__(self, lease: Lease, limits: Limits) -> None:
        super().__init__()
        self.lease, self.limits = lease, limits
        self.ended, self.revoked = Signal(), Signal()
        self.is_in_block = False

    def end(self, cause: str) -> None:
        """Tells the program."""
        self._set_cause(cause)
        self.ended.set()

    def is_live(self) -> bool:
        if not self.cause and not self.lease.is_live() and self.lease.cause:
            self.end(self.lease.cause)  # the thread that has ended the lease may not have come to this use yet
        return not self.cause and not self.lease.leases.route.is_inherited

    def loss(self) -> LockLost | None:
        return None if self.is_live() or self.cause == RELEASED else self.error()

    def error(self) -> LockLost:
        cause = self.cause or "it belongs to the parent process"
        return LockLost(f"{self.lease.request.title} is no longer held: {cause}", "LOST")

    def leave(self) -> None:
        """Ends this use and removes it from its lease. It sends no request."""
        self.is_live()
        self.end(RELEASED)
        self.lease.remove(self)

    def settle(self) -> None:
        """Leaves if this use has only waited for a transaction, which has ended."""

    def close(self) -> None:
        """Is called when the client is closed."""

    def can_end_with_program(self) -> bool:
        return not self.is_in_block


class Lease(Ending):
    """A granted request with its deadline. Any thread can use it."""

    def __init__(self, leases: Leases, request: Request, grant: Answer) -> None:
        super().__init__()
        granted = grant.body["granted"]
        self.leases, self.request, self.token = leases, request, int(granted["token"])
        self.notice: Notice | None = None
        self.uses: dict[Use, None] = {}
        self.lock = threading.RLock()
        """Guards the changes of `uses`."""
        self.progressed_at = now()
        self.refused_at: float | None = None
        self.group: RenewalGroup | None = None
        self.limits = NO_LIMITS
        """The strictest limits of its uses."""
        self._cluster_id = grant.cluster_id
        self._is_settling = False
        self._releasing = threading.Lock()
        self._was_known: bool | None = None
        self._holding: Holding | None = None
        self.extend(grant.sent, [it["notice"] for it in granted.get("holds", [granted]) if "notice" in it])

    def extend(self, sent: float, notices: list[Json]) -> None:
        seconds = min([self.request.ttl, *(int(it.get("remainingMs", 0)) / 1000 for it in notices)])
        self.renewed_at, self.renewable_at, self.refused_at = sent, sent + self.request.ttl / 4, None
        self.deadline = sent + timing.usable_time(seconds)
        if notices and not self.notice:
            self.notice = Notice(notices[0].get("reason", ""), notices[0].get("by", ""))
            for use in list(self.uses):
                use.revoked.set()

    def add(self, use: Use) -> None:
        with self.lock:
            self.uses[use] = None
            self.limits, self.progressed_at = self.limits.within(use.limits), now()
        if self.notice:
            use.revoked.set()
        if self.cause:
            use.end(self.cause)

    def remove(self, use: Use) -> None:
        with self.lock:
            self.uses.pop(use, None)
            if not self.uses:
                self._end(RELEASED)
            elif use.limits != NO_LIMITS and not self._is_settling:
                self._update_limits()

    def _update_limits(self) -> None:
        self.limits = reduce(Limits.within, [it.limits for it in self.uses])

    def ends_at(self) -> float:
        """Returns the time at which the lease is lost unless it is renewed."""
        return min(self.deadline, self.limits.last_deadline)

    def age(self) -> float:
        """Returns the part of the TTL that has passed since the last renewal."""
        return (now() - self.renewed_at) / self.request.ttl

    def is_active(self) -> bool:
        within = self.limits.progress_within
        return within == math.inf or now() - self.progressed_at <= within

    def is_live(self) -> bool:
        if self._causes or self.leases.route.is_inherited:
            return False
        if self._cluster_id not in ("", self.leases.nodes.cluster_id):
            self.lose("its cluster was restored from a backup")
        elif now() >= self.limits.last_deadline <= self.deadline:
            self.lose("it was held for longer than max_hold")
        elif now() >= self.deadline:
            cause = "its lease was not renewed in time" if self.is_active() else "its holder reported no progress"
            self.lose(f"it was revoked ({self.notice.reason})" if self.notice else cause)
        return not self._causes

    def lose(self, cause: str) -> None:
        self._end(cause)
        if self.cause != RELEASED:
            self.leases.open.discard(self)
            if self._holding:
                self.leases.log_later(self._end_trace)  # an exporter can block

    def trace(self, holding: Holding) -> None:
        self._holding = holding
        if self.cause:  # it has ended before its span began
            self._end_trace()

    def _end_trace(self) -> None:
        if self._holding:
            in_cluster = "the cluster has ended it" if self._was_known is False else ""
            self._holding.end(in_cluster if self.cause == RELEASED else self.cause)

    def _end(self, cause: str) -> None:
        self._set_cause(cause)
        if self.group:
            self.group.members.discard(self)
        for use in list(self.uses):
            use.end(self.cause)

    def settle(self) -> bool:
        """Removes the uses whose transactions have ended. Returns true if none is left, so that `release` is due."""
        with self.lock:
            uses, self._is_settling = list(self.uses), True  # a transaction can have thousands
            try:
                for use in uses:
                    use.settle()
            finally:
                self._is_settling = False
            if self.uses and list(self.uses) != uses:
                self._update_limits()
            return not self.uses

    def release(self) -> bool:
        """Tells the cluster, or waits for the thread that does. Returns false if the lock was no longer held there."""
        with self._releasing:
            if self._was_known is None:
                self._was_known = self.leases.release(self.request, self.token)
                self.leases.open.discard(self)
                self._end_trace()
            return self._was_known


class Leases:
    """The leases of one client in one process."""

    def __init__(self, client: object, nodes: Nodes, timeout: float | None) -> None:
        self._client = client  # stays alive while it has locks
        self.nodes, self.timeout, self.route = nodes, timeout or timing.DEFAULT_TIMEOUT, Route(warns_of_outage=True)
        self.max_queue_time = 0 if timeout else math.inf
        """How long a call can wait behind others that are being answered, if that is longer than the timeout."""
        self.lock = threading.RLock()
        """Guards short steps of callers. Under gevent it can be a native lock, so its holder must never wait."""
        self.is_closed = False
        self.open: set[Lease] = set()
        self.groups: dict[float, RenewalGroup] = {}
        self.releases = Pool("holdfast-release", _MAX_BACKGROUND_RELEASES)
        """For releases that no thread of the program sends."""
        self.workers = Poller("holdfast-workers", _WORKER_POLL, _WORKER_POLL)
        """Notices that the thread or task of a holder has ended."""
        self._late_requests = Pool("holdfast-late", _MAX_LATE_REQUESTS)
        self._reports, self._log_lines = Pool("holdfast-reports", 1), Pool("holdfast-log", 1)

    def renew(self, lease: Lease) -> None:
        shortest_ttl = 4.0 ** math.floor(math.log(lease.request.ttl, 4))
        with self.lock:
            is_new = shortest_ttl not in self.groups
            if is_new:
                self.groups[shortest_ttl] = RenewalGroup(self, shortest_ttl)
            lease.group = self.groups[shortest_ttl]
            lease.group.members.add(lease)
        if lease.cause:  # it has ended before it was a member
            lease.group.members.discard(lease)
        if is_new:
            lease.group.start()

    def await_renewals(self, timeout: float) -> float:
        """Delays a call for a further lock while the renewals are behind. Returns the length of the delay."""
        start, limit = now(), min(timeout, _MAX_ADMISSION_DELAY)
        while any(it.is_behind for it in list(self.groups.values())) and now() - start < limit:
            time.sleep(_ADMISSION_POLL)
        return now() - start

    def report(self, callback: Callable[[], object]) -> None:
        """Runs a function of the program in a new thread, without waiting for its start."""

        def start() -> None:
            try:
                threading.Thread(target=callback, daemon=True).start()
            except RuntimeError:  # the process has too many threads
                callback()

        if not sys.is_finalizing():  # no thread can start then
            with suppress(RuntimeError):  # it stays in the queue until the next report
                self._reports.submit(start)

    def log_later(self, write: Callable[[], object]) -> None:
        with suppress(RuntimeError):  # it stays in the queue until the next line
            self._log_lines.submit(write)

    def call(self, path: str, body: Json | None, timeout: float, is_urgent: bool = False) -> Json:
        """Sends a request as soon as the limit of open calls allows it."""
        with self.route.calls.permit(now(), timeout, self.max_queue_time, is_urgent) as left:
            return self.nodes.call(self.route, path, body, left, timing.attempt_time(timeout), is_urgent=is_urgent).body

    def release(self, request: Request, token: int) -> bool:
        """Returns false if the cluster says that the lock was no longer held."""
        tag = {"id": new_id(), "issuedAt": self.nodes.recent_lease_time() or "0"}
        return "notHeld" not in self._try_call("release", request, {"token": str(token), "tag": tag})

    def abandon(self, request: Request) -> None:
        """Leaves the queue, and releases the lock if it was granted."""
        if request.tag:
            self._release_if_granted(request, self._try_call("give-up", request, {"tag": request.tag}))

    def _release_if_granted(self, request: Request, answer: Json) -> None:
        if "granted" in answer:
            self.release(request, int(answer["granted"]["token"]))

    def _try_call(self, verb: str, request: Request, fields: Json) -> Json:
        """Sends a request that ends a hold or a wait. If no node answers, it continues in the background."""
        path, body = f"{request.path}/{verb}", {**request.subject, **fields}
        try:
            return self.call(path, body, timing.release_time(request.ttl, self.timeout), is_urgent=True)
        except HoldfastError as e:
            log.warning("%s can stay taken until its lease expires: %s", request.title, e)
            if isinstance(e, Unavailable) and not self.is_closed and not sys.is_finalizing():
                end = now() + timing.LATE_REQUEST_TIME
                with suppress(RuntimeError):  # it stays in the queue until the next one
                    self._late_requests.submit(partial(self._repeat_late, request, path, body, end))
            return {}

    def _repeat_late(self, request: Request, path: str, body: Json, end: float) -> None:
        """A short timeout can end during an election. The next leader would then keep the lock for a whole TTL."""
        if now() < end and not self.is_closed:
            attempt = timing.allow_for_distance(timing.FIRST_URGENT_ATTEMPT, self.nodes.round_trip)
            with suppress(HoldfastError):  # the warning has been logged
                answer = self.nodes.call(self.route, path, body, end - now(), attempt, lambda: self.is_closed)
                self._release_if_granted(request, answer.body)


class RenewalGroup:
    """Leases with similar TTLs. One thread renews them on its own connection, and another one reports deadlines.

    One scan of all leases serves many requests or deadlines, so the work grows only in proportion to their number.
    """

    def __init__(self, leases: Leases, shortest_ttl: float) -> None:
        self.members: set[Lease] = set()
        self.is_behind = False
        """Whether leases are overdue because there are too many for one request."""
        self._leases, self._shortest_ttl, self._route = leases, shortest_ttl, Route()
        self._tick = min(shortest_ttl / 20, 0.5)
        self._deadline_moved = threading.Event()
        self._cluster_id = ""
        self._is_failing = self._is_over = False
        self._gave_way_at = -math.inf

    def start(self) -> None:
        try:
            for name, step in (("holdfast-renewals", self._renew), ("holdfast-deadlines", self._expire)):
                threading.Thread(target=self._run, args=(step,), name=name, daemon=True).start()
        except BaseException:
            self._stop()
            raise

    def _stop(self) -> None:
        self._is_over = True
        self._leases.groups.pop(self._shortest_ttl, None)

    def _run(self, step: Callable[[list[Lease]], None]) -> None:
        while not self._is_over and not self._route.is_inherited:
            try:
                if not self.members:
                    self._stop_if_empty()
                step(list(self.members))
            except Exception as e:  # noqa: BLE001 (the other leases still need this thread)
                self._leases.log_later(partial(log.error, "%s failed", threading.current_thread().name, exc_info=e))
                time.sleep(self._tick)
        self._route.close()

    def _stop_if_empty(self) -> None:
        if self._leases.lock.acquire(blocking=False):  # otherwise the next tick tries again
            try:
                if not self.members and not self._is_over:
                    self._stop()
            finally:
                self._leases.lock.release()

    def _expire(self, leases: list[Lease]) -> None:
        # A new lease has almost half of its TTL left, so the next scan finds its deadline in time.
        end = now() + max(self._tick, min(len(leases) * _SCAN_PAUSE_PER_LEASE, self._shortest_ttl / 4))
        if self._cluster_id != self._leases.nodes.cluster_id:
            self._cluster_id = self._leases.nodes.cluster_id
            for lease in leases:
                lease.is_live()
        ending = [it for it in leases if it.deadline < end or it.limits.last_deadline < end]
        for lease in sorted(ending, key=Lease.ends_at):
            while lease.is_live() and (ends_at := lease.ends_at()) < end:
                if self._has_moved_before(ends_at):
                    return
        self._has_moved_before(end)

    def _has_moved_before(self, end: float) -> bool:
        """Waits until a time, or until a revocation has shortened a lease."""
        has_moved = self._deadline_moved.wait(end - now())
        if has_moved:
            self._deadline_moved.clear()
        return has_moved

    def _renew(self, leases: list[Lease]) -> None:
        # Leases that are nearly due share the request. One that was refused is sent alone, when no other one is due.
        start = now()
        due = [it for it in leases if it.renewable_at <= start and it.is_active()]
        due.sort(key=lambda it: it.deadline)
        accepted = [it for it in due if it.refused_at is None]
        refused = [it for it in due if it.refused_at is not None and start - it.refused_at > it.request.ttl / 10]
        if any(it.age() >= 1 / 3 for it in accepted):
            self._send_many(accepted)
            return
        self.is_behind = False
        if refused and refused[0].is_live():
            self._send(refused[:1])
        else:
            time.sleep(self._tick)

    def _send_many(self, due: list[Lease]) -> None:
        """Stops early enough to notice the leases that have become due meanwhile."""
        end = now() + self._shortest_ttl / 8
        for batch in _batches(due):
            age = batch[0].age()
            self.is_behind = len(due) > _MAX_RENEWALS and age > _AGE_WHEN_BEHIND
            self._send(batch)
            if self._is_failing or now() >= end or age < 1 / 3:
                return

    def _send(self, due: list[Lease]) -> None:
        named = [(lease, name) for lease in due for name in lease.request.names]
        holds = [
            {"ownerId": it.request.owner, "name": name, "token": str(it.token), "ttlMs": round(it.request.ttl * 1000)}
            for it, name in named
        ]
        ttl = min(it.request.ttl for it in due)
        try:
            answer = self._leases.nodes.renew(self._route, {"holds": holds}, ttl, lambda: self._is_over)
        except Unavailable as e:
            if not self._is_failing:
                self._warn("Cannot renew %d locks, such as %s: %s", len(due), due[0].request.title, e)
            self._is_failing = True
            time.sleep(timing.with_jitter(min(self._tick, timing.MAX_RETRY_PAUSE)))
        except HoldfastError as e:
            self._find_refused(due, e)
        else:
            self._is_failing = False
            self._apply(answer, [lease for lease, _ in named])

    def _find_refused(self, due: list[Lease], error: HoldfastError) -> None:
        """A node refuses the whole request for one name without a permission, so the halves are sent separately."""
        if len(due) > 1:
            self._send(due[: len(due) // 2])
            self._send(due[len(due) // 2 :])
        elif due[0].is_live():
            if due[0].refused_at is None:
                self._warn("Cannot renew %s: %s", due[0].request.title, error)
            due[0].refused_at = now()

    def _warn(self, message: str, *values: object) -> None:
        self._leases.log_later(partial(log.warning, message, *values))

    def _apply(self, answer: Answer, lease_at: list[Lease]) -> None:
        for position in answer.body.get("goneHolds", []):
            lease_at[position].lose("the cluster has ended it")
        notices: dict[Lease, list[Json]] = {lease: [] for lease in lease_at}
        for it in answer.body.get("revoking", []):
            notices[lease_at[it.get("hold", 0)]].append(it.get("notice", {}))
        for lease, own in notices.items():
            if lease.is_live():
                lease.extend(answer.sent, own)
        if answer.body.get("revoking"):
            self._deadline_moved.set()

    def give_way(self, lease: Lease) -> None:
        """Pauses the caller for an overdue renewal, which needs the interpreter's lock several times in a row."""
        is_overdue = lease.age() > 0.4 and lease.is_active() and lease.refused_at is None
        if is_overdue and not self._is_failing and now() - self._gave_way_at > lease.request.ttl / 5:
            self._gave_way_at = now()
            end = now() + min(_MAX_GIVE_WAY_SECONDS, lease.request.ttl / 20)
            while lease.age() > 1 / 3 and now() < end:
                time.sleep(0.002)


def _batches(leases: list[Lease]) -> Iterator[list[Lease]]:
    """Yields the live leases, in groups that fit into one request."""
    batch: list[Lease] = []
    names = 0
    for lease in filter(Lease.is_live, leases):
        if batch and names + len(lease.request.names) > _MAX_RENEWALS:
            yield batch
            batch, names = [], 0
        batch.append(lease)
        names += len(lease.request.names)
    if batch:
        yield batch


def new_id() -> str:
    return base64.b64encode(os.urandom(16)).decode()

"""The leases of a client: their deadlines, their renewal, and their release, which can wait for a commit."""

from __future__ import annotations

import base64
import copy
import math
import os
import sys
import threading
import time
from collections.abc import Callable
from typing import NamedTuple

from . import _timing as timing
from ._errors import HoldfastError, LockLost, Unavailable, UsageError
from ._nodes import Answer, Json, Nodes, Route
from ._timing import now
from ._workers import Worker, has_ended, has_returned, log

_MAX_RENEWALS = 500  # in one request, so that long names fit
_MAX_GIVE_WAY_SECONDS = 0.25
_RELEASED = "it was released"

# For a lock that is kept until a commit.
_FIRST_POLL, _MAX_POLL = 0.002, 0.05
_MAX_COMMIT_WAIT = 10  # seconds; a call can be part of the transaction, which then waits for itself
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


class Notice(NamedTuple):
    """Announces that an operator revokes a lock."""

    reason: str
    by: str


class Signal(threading.Event):
    """An event with listeners. They run at least once, in the thread that sets it, and must not block."""

    def __init__(self) -> None:
        super().__init__()
        self.listeners: list[Callable[[], object]] = []

    def listen(self, listener: Callable[[], object]) -> None:
        self.listeners.append(listener)
        if self.is_set():
            listener()

    def set(self) -> None:
        super().set()
        for listener in list(self.listeners):
            listener()


class Request:
    """Asks for one lock or several. It has an owner of its own, and all its retries have the same tag."""

    def __init__(self, names: list[str], ttl: float) -> None:
        self.names, self.title, self.ttl = names, ", ".join(names), ttl
        self.owner = new_id()
        self.tag: Json | None = None
        self.path = "lock" if len(names) == 1 else "locks"
        self.subject: Json = {"name": names[0]} if len(names) == 1 else {"names": names}
        self.subject["owner"] = self.owner


class Lease:
    """A granted request with its deadline. Any thread can use it."""

    def __init__(
        self, leases: Leases, request: Request, grant: Answer, progress_within: float, max_hold: float
    ) -> None:
        granted = grant.body["granted"]
        self.request, self.token = request, int(granted["token"])
        self.ended, self.revoked = Signal(), Signal()
        self.notice: Notice | None = None
        self.worker: Worker | None = None
        """The thread or task that has called `acquire` of a mutex, and must release it."""
        self.writes: list[FencedWrite] = []
        self.is_in_block = False
        self.progressed_at = now()
        self.refused_at: float | None = None
        self.group: RenewalGroup | None = None
        self.leases, self._cluster_id, self._progress_within = leases, grant.cluster_id, progress_within
        self._last_deadline = now() + max_hold
        self._cause = ""
        self._is_released = False
        self.extend(grant.sent, [it["notice"] for it in granted.get("holds", [granted]) if "notice" in it])

    def extend(self, sent: float, notices: list[Json]) -> None:
        seconds = min([self.request.ttl, *(int(it.get("remainingMs", 0)) / 1000 for it in notices)])
        self.renewed_at, self.refused_at = sent, None
        self.deadline = min(sent + timing.usable_time(seconds), self._last_deadline)
        if notices and not self.notice:
            self.notice = Notice(notices[0].get("reason", ""), notices[0].get("by", ""))
            self.revoked.set()

    def age(self) -> float:
        """Returns the part of the TTL that has passed since the last renewal."""
        return (now() - self.renewed_at) / self.request.ttl

    def is_active(self) -> bool:
        return now() - self.progressed_at <= self._progress_within

    def is_live(self) -> bool:
        if self.leases.route.is_inherited:
            return False
        if self._cluster_id not in ("", self.leases.nodes.cluster_id):
            self.lose("its cluster was replaced")
        elif now() >= self.deadline == self._last_deadline:
            self.lose("it was held for longer than max_hold")
        elif now() >= self.deadline:
            cause = "its lease was not renewed in time" if self.is_active() else "its holder reported no progress"
            self.lose(f"it was revoked ({self.notice.reason})" if self.notice else cause)
        return not self._cause

    def is_renewed(self) -> bool:
        """Takes no lock, so that a finalizer can call it."""
        return not self._cause and not self.leases.route.is_inherited

    def is_held(self) -> bool:
        """Like `is_live`, for the threads of the program."""
        if self.group and self.is_live():
            self.group.give_way(self)
        return self.is_live()

    def loss(self) -> LockLost | None:
        return None if self._cause == _RELEASED else self.error()

    def error(self) -> LockLost:
        cause = self._cause or "it belongs to the parent process"
        return LockLost(f"{self.request.title} is no longer held: {cause}", "LOST")

    def lose(self, cause: str) -> None:
        if self.end(cause):
            self.leases.open.discard(self)

    def end(self, cause: str) -> bool:
        """Stops the renewal and tells the program, unless this has happened before."""
        with self.leases.lock:
            if self._cause:
                return False
            self._cause = cause
        self.ended.set()
        return True

    def stop(self) -> bool:
        """Ends the hold as a release does. Returns false if it had ended before."""
        return self.is_live() and self.end(_RELEASED)

    def successor(self) -> Lease:
        """Returns a lease that continues this one, after this one has ended for the program."""
        lease = copy.copy(self)
        lease.ended, lease.revoked, lease.worker, lease.writes = Signal(), Signal(), None, []
        lease._cause, lease.progressed_at = "", now()
        return lease

    def enter(self, right_form: str) -> None:
        """Gives the lock to a block, which must be the only one."""
        if self.leases.route.is_inherited:
            raise self.error()
        with self.leases.lock:
            if self.is_in_block or self._is_released:
                raise UsageError(
                    f"{self.request.title} was acquired once, and another block has used that; write {right_form} for"
                    " each block, or keep the reusable lock of `locks.mutex(name)`"
                )
            self.is_in_block = True
        if not self.is_live():
            self.is_in_block = False
            raise self.error()

    def begin_release(self) -> Callable[[], None]:
        """Ends the hold in this process. Returns the step that tells the cluster and raises `LockLost` after a loss."""
        if self.leases.route.is_inherited:
            return lambda: None
        with self.leases.lock:
            if self._is_released:
                return lambda: None
            self._is_released, self.is_in_block = True, False
        was_held = self.stop()
        # The end of the interpreter also closes the blocks of suspended generators, whose work has not ended.
        stays_taken = sys.is_finalizing() or (was_held and self.leases.kept.keep(self))

        def finish() -> None:
            was_known = stays_taken or self.leases.release(self.request, self.token)
            self.leases.open.discard(self)
            if not was_held:
                raise self.error()
            # After the deadline, the lease can have expired while its release waited behind many others.
            if not was_known and now() < self.deadline:
                raise LockLost(f"{self.request.title} is no longer held: another client has ended it", "LOST")
            if not was_known:
                log.warning("%s had ended when its release arrived: it has expired or was revoked", self.request.title)

        return finish

    def check_worker(self) -> None:
        """Lets the lease expire if nobody can release it. The worker can have passed its work on, so it stays taken."""
        if self.worker and has_returned(self.worker):
            log.warning("%s stays held after its task has ended, until another task releases it", self.request.title)
            self.worker = None
        elif self.worker and has_ended(self.worker):
            log.warning("%s expires, because its thread or task has ended without `release()`", self.request.title)
            self.lose("its thread or task has ended without a release")


class Leases:
    """The leases of one client in one process."""

    def __init__(self, client: object, nodes: Nodes, timeout: float | None) -> None:
        self._client = client  # stays alive while it has locks
        self.nodes, self.timeout, self.route = nodes, timeout or timing.DEFAULT_TIMEOUT, Route()
        self.max_queue_time = 0 if timeout else math.inf
        """How long a call can wait behind others that are being answered, if that is longer than the timeout."""
        self.lock = threading.RLock()
        """Guards short steps only. Under gevent it can be a native lock, so its holder must never wait."""
        self.open: set[Lease] = set()
        self.groups: dict[float, RenewalGroup] = {}
        self.kept = KeptLocks(self)

    def waits(self) -> list[tuple[float, list[str]]]:
        """Returns the start and the names of each call that waits for locks."""
        return []

    def renew(self, lease: Lease) -> None:
        shortest_ttl = 4.0 ** math.floor(math.log(lease.request.ttl, 4))
        with self.lock:
            is_new = shortest_ttl not in self.groups
            if is_new:
                self.groups[shortest_ttl] = RenewalGroup(self, shortest_ttl)
            lease.group = self.groups[shortest_ttl]
            lease.group.members.add(lease)
        if is_new:
            lease.group.start()

    def call(self, path: str, body: Json | None, timeout: float, is_urgent: bool = False) -> Json:
        """Sends a request as soon as the limit of open calls allows it."""
        with self.route.calls.permit(now(), timeout, self.max_queue_time, is_urgent) as left:
            return self.nodes.call(self.route, path, body, left, timing.attempt_time(timeout)).body

    def release(self, request: Request, token: int) -> bool:
        """Returns false if the cluster says that the lock was no longer held."""
        tag = {"id": new_id(), "issuedAt": self.nodes.recent_lease_time() or "0"}
        return "notHeld" not in self._try_call("release", request, {"token": str(token), "tag": tag})

    def abandon(self, request: Request) -> None:
        """Leaves the queue, and releases the lock if it was granted."""
        granted = request.tag and self._try_call("give-up", request, {"tag": request.tag}).get("granted")
        if granted:
            self.release(request, int(granted["token"]))

    def _try_call(self, verb: str, request: Request, fields: Json) -> Json:
        """Sends a request that ends a hold or a wait. If it fails, the lease ends it a little later."""
        timeout = timing.release_time(request.ttl, self.timeout)
        try:
            return self.call(f"{request.path}/{verb}", {**request.subject, **fields}, timeout, is_urgent=True)
        except HoldfastError as e:
            log.warning("%s can stay taken until its lease expires: %s", request.title, e)
            return {}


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
        pause, has_warned = _FIRST_POLL, False
        while self.is_needed() and self.lease.is_live():
            if now() - self._since > _MAX_COMMIT_WAIT and self._has_delayed_a_call():
                self.release(f"a call of this process has waited for a lock for {_MAX_COMMIT_WAIT} s")
            elif now() - self._since > _MAX_COMMIT_WAIT and not has_warned:
                has_warned = True
                log.warning(
                    "%s is still held %s s after its block, because the transaction of its fenced write is open;"
                    " commit or roll back, also after a refused write",
                    *(self.lease.request.title, _MAX_COMMIT_WAIT),
                )
            time.sleep(pause)
            pause = min(1.2 * pause, _MAX_POLL)
        loss = None if self.lease.is_live() else self.lease.loss()
        self.release(str(loss) if loss else "")

    def _has_delayed_a_call(self) -> bool:
        """A call for another lock that was waiting before, such as that of a standby, is no part of the transaction."""
        return any(
            now() - started > _MAX_COMMIT_WAIT
            and (started > self._since or set(names) & set(self.lease.request.names))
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


class RenewalGroup:
    """Leases with similar TTLs. One thread renews them on its own connection, and another one reports deadlines."""

    def __init__(self, leases: Leases, shortest_ttl: float) -> None:
        self.members: set[Lease] = set()
        self._leases, self._shortest_ttl, self._route = leases, shortest_ttl, Route(leases.route.node)
        self._tick = min(shortest_ttl / 20, 0.5)
        self._deadline_moved = threading.Event()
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
                self.members.difference_update([it for it in list(self.members) if not it.is_live()])
                with self._leases.lock:
                    if not self.members and not self._is_over:
                        self._stop()
                step(list(self.members))
            except Exception:  # noqa: BLE001 (the other leases still need this thread)
                log.exception("%s failed", threading.current_thread().name)
                time.sleep(self._tick)
        self._route.close()

    def _expire(self, leases: list[Lease]) -> None:
        for lease in leases:
            lease.check_worker()
        self._deadline_moved.wait(min([self._tick, *(it.deadline - now() for it in leases)]))
        self._deadline_moved.clear()

    def _renew(self, leases: list[Lease]) -> None:
        # Leases that are nearly due share the request. One that was refused is sent alone, when no other one is due.
        due = sorted((it for it in leases if it.age() >= 1 / 4 and it.is_active()), key=lambda it: it.deadline)
        accepted = [it for it in due if it.refused_at is None]
        refused = [it for it in due if it.refused_at is not None and now() - it.refused_at > it.request.ttl / 10]
        if any(it.age() >= 1 / 3 for it in accepted):
            self._send(accepted[: _MAX_RENEWALS // max(len(it.request.names) for it in accepted)])
        elif refused:
            self._send(refused[:1])
        else:
            time.sleep(self._tick)

    def _send(self, due: list[Lease]) -> None:
        named = [(lease, name) for lease in due for name in lease.request.names]
        holds = [
            {"ownerId": it.request.owner, "name": name, "token": str(it.token), "ttlMs": round(it.request.ttl * 1000)}
            for it, name in named
        ]
        timeout = timing.renewal_time(min(it.request.ttl for it in due))
        timeout = timing.allow_for_distance(timeout, self._leases.nodes.round_trip)
        try:
            answer = self._leases.nodes.call(self._route, "leases/renew", {"holds": holds}, timeout, timeout)
        except Unavailable as e:
            if not self._is_failing:
                log.warning("Cannot renew %d locks, such as %s: %s", len(due), due[0].request.title, e)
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
                log.warning("Cannot renew %s: %s", due[0].request.title, error)
            due[0].refused_at = now()

    def _apply(self, answer: Answer, lease_at: list[Lease]) -> None:
        for position in answer.body.get("goneHolds", []):
            lease_at[position].lose("the cluster has ended it")
        notices: dict[Lease, list[Json]] = {lease: [] for lease in lease_at}
        for it in answer.body.get("revoking", []):
            notices[lease_at[it.get("hold", 0)]].append(it.get("notice", {}))
        for lease, own in notices.items():
            if lease.is_live():
                lease.extend(answer.sent, own)
        self._deadline_moved.set()

    def give_way(self, lease: Lease) -> None:
        """Pauses the caller for an overdue renewal, which needs the interpreter's lock several times in a row."""
        is_overdue = lease.age() > 0.4 and lease.is_active() and lease.refused_at is None
        if is_overdue and not self._is_failing and now() - self._gave_way_at > lease.request.ttl / 5:
            self._gave_way_at = now()
            end = now() + min(_MAX_GIVE_WAY_SECONDS, lease.request.ttl / 20)
            while lease.age() > 1 / 3 and now() < end:
                time.sleep(0.002)


def new_id() -> str:
    return base64.b64encode(os.urandom(16)).decode()

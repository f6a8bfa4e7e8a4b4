"""Answers the requests of the client from a table in memory, as the HTTP port of a node does."""

from __future__ import annotations

import itertools
import math
import threading
from collections.abc import Callable
from dataclasses import dataclass
from urllib.parse import parse_qsl, urlsplit

from ._addresses import Address
from ._credentials import AccessToken
from ._errors import InvalidArgument
from ._nodes import Answer, Json, Nodes, Route
from ._timing import now

_MAX_NAME_BYTES = 512
_TICK = 0.02  # how often a waiting request looks for expired leases

_tokens = itertools.count(1)  # for all tables, because tests can share a database


@dataclass
class _Entry:
    """A request that holds its locks, or waits for them if it has no token."""

    label: str
    terms: dict[str, Json]
    deadline: float
    wait_end: float
    token: int = 0
    notice: Json | None = None
    last_deadline: float = math.inf

    def renew(self, ttl_ms: int) -> None:
        self.deadline = min(now() + ttl_ms / 1000, self.last_deadline)

    def remaining_ms(self) -> int:
        return max(0, int((self.deadline - now()) * 1000))


class MemoryTable:
    """The holders and waiters by their owner, in the order of their arrival. Any thread can use it."""

    def __init__(self) -> None:
        self._entries: dict[str, _Entry] = {}
        self._changed = threading.Condition()
        self._index = 0

    def answer(self, path: str, body: Json) -> Json:
        verbs = {
            "acquire": self._acquire,
            "release": self._release,
            "give-up": self._give_up,
            "renew": self._renew,
            "check": self._check,
            "lock": self._get,
        }
        with self._changed:
            self._settle()
            answer = verbs.get(path.rpartition("/")[2], lambda _: {})(body)
            self._settle()
            return {**answer, "header": {"appliedIndex": self._index}}

    def end(self, name: str, grace: float, notice: Json | None) -> None:
        with self._changed:
            holders = self._holders(name)
            if not holders:
                raise InvalidArgument(f"{name} has no holder")
            for it in holders:
                it.notice, it.last_deadline = notice, now() + grace
                it.deadline = min(it.deadline, it.last_deadline)
            self._settle()

    def await_change(self, index: int, seconds: float) -> None:
        with self._changed:
            self._changed.wait_for(lambda: self._index > index, seconds)

    def _settle(self) -> None:
        """Removes what has expired, and grants what is free, first come first served."""
        for owner, it in list(self._entries.items()):
            if now() >= it.deadline:
                self._remove(owner)
        queued: set[str] = set()
        for it in self._entries.values():
            if not it.token and queued.isdisjoint(it.terms) and all(map(self._fits, it.terms, it.terms.values())):
                it.token = next(_tokens)
                self._report_change()
            queued.update(() if it.token else it.terms)

    def _remove(self, owner: str) -> None:
        del self._entries[owner]
        self._report_change()

    def _report_change(self) -> None:
        self._index += 1
        self._changed.notify_all()

    def _holders(self, name: str) -> list[_Entry]:
        return [it for it in self._entries.values() if it.token and name in it.terms]

    def _fits(self, name: str, wanted: Json) -> bool:
        all_terms = [wanted, *(it.terms[name] for it in self._holders(name))]
        if wanted["mode"] == "SEMAPHORE":
            return bool(sum(it["permits"] for it in all_terms) <= wanted["capacity"])
        return len(all_terms) == 1 or all(it["mode"] == "SHARED" for it in all_terms)

    def _acquire(self, request: Json) -> Json:
        owner, terms = request["owner"], {it["name"]: it["terms"] for it in request.get("wants", [request])}
        if owner not in self._entries:
            refusal = next(filter(None, map(self._refusal, terms, terms.values())), None)
            if refusal:
                return {"notGranted": refusal}
            wait = math.inf if request["waitMs"] < 0 else request["waitMs"] / 1000
            self._entries[owner] = _Entry(request["ownerLabel"], terms, 0, now() + wait)
        entry = self._entries[owner]
        entry.renew(request["ttlMs"])
        self._settle()
        end = min(now() + request["blockMs"] / 1000, entry.wait_end)
        while not entry.token and owner in self._entries and now() < end:
            self._changed.wait(min(_TICK, end - now()))
            self._settle()
        if entry.token:
            return {"granted": {"token": entry.token}}
        blocker = next((holder for name in terms for holder in self._holders(name)), None)
        found = {"holder": {"ownerLabel": blocker.label if blocker else ""}}
        if now() < entry.wait_end and owner in self._entries:
            return {"waiting": found}
        self._entries.pop(owner, None)
        return {"notGranted": {**found, "reason": "HELD"}} if now() >= entry.wait_end else {"ended": {}}

    def _refusal(self, name: str, wanted: Json) -> Json | None:
        if not 1 <= len(name.encode()) <= _MAX_NAME_BYTES:
            raise InvalidArgument(f"name has {len(name.encode())} bytes; it must have 1 to {_MAX_NAME_BYTES}")
        if not 1 <= wanted.get("permits", 1) <= wanted.get("capacity", 1):
            raise InvalidArgument(f"permits is {wanted['permits']}; it must be from 1 to {wanted['capacity']}")
        for it in self._entries.values():
            capacity = it.terms.get(name, wanted).get("capacity")
            if capacity != wanted.get("capacity"):
                return {"name": name, "reason": "OTHER_KIND", "capacity": capacity}
        return None

    def _release(self, request: Json) -> Json:
        if request["owner"] not in self._entries:
            return {"notHeld": {}}
        self._remove(request["owner"])
        return {}

    def _give_up(self, request: Json) -> Json:
        self._release(request)
        return {}

    def _renew(self, request: Json) -> Json:
        gone, revoking = [], []
        for position, hold in enumerate(request["holds"]):
            entry = self._entries.get(hold["ownerId"])
            if not entry:
                gone.append(position)
                continue
            entry.renew(hold["ttlMs"])
            if entry.notice:
                revoking.append({"hold": position, "notice": {**entry.notice, "remainingMs": entry.remaining_ms()}})
        return {"goneHolds": gone, "revoking": revoking}

    def _check(self, request: Json) -> Json:
        return (
            {"current": {}} if any(str(it.token) == request["token"] for it in self._holders(request["name"])) else {}
        )

    def _get(self, request: Json) -> Json:
        name = request["name"]
        holders = [
            {"ownerLabel": it.label, "terms": it.terms[name], "token": it.token, "remainingMs": it.remaining_ms()}
            for it in self._holders(name)
        ]
        waiters = sum(name in it.terms and not it.token for it in self._entries.values())
        return {"lock": {"name": name, "holders": holders, "waiterCount": waiters}} if holders or waiters else {}


class MemoryNodes(Nodes):
    """Sends the requests of a client to a table instead of a node."""

    def __init__(self, table: MemoryTable) -> None:
        super().__init__([urlsplit("memory:")], None, AccessToken("", ""))
        self._table = table
        self.search.has_met, self.search.refreshed_at = True, math.inf

    def lease_time(self, route: Route, timeout: float, is_over: Callable[[], bool]) -> str:
        return "0"

    def renew(self, route: Route, body: Json, ttl: float, is_over: Callable[[], bool]) -> Answer:
        return self.call(route, "leases/renew", body, ttl)

    def _exchange(
        self, route: Route, address: Address, path: str, body: Json | None, timeout: float, slow_after: float = 0
    ) -> tuple[int, Json]:
        route.check_process()
        path, _, query = path.partition("?")
        return 200, self._table.answer(path, body or dict(parse_qsl(query, keep_blank_values=True)))

    def await_event(self, route: Route, name: str, after_index: int) -> None:
        self._table.await_change(after_index, 5 * _TICK)

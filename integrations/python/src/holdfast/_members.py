"""Knows at which addresses the client reaches the members of its cluster. `members.ts` has the same rules."""

from __future__ import annotations

import math
from typing import Any
from urllib.parse import SplitResult

from ._timing import now

_AVOIDANCE = 30  # of an address that has failed, even if the leader is there: a follower can still reach it
_REFRESH_INTERVAL = 10


class Members:
    """The given addresses, followed by those that the cluster has announced. An address keeps its number.

    Threads can race only for the choice of the next address.
    """

    def __init__(self, given: list[SplitResult]) -> None:
        self.urls = list(given)
        self.given = list(range(len(given)))
        self.current = self.given
        """The addresses that calls use. The other given ones are only tried if all of these fail."""
        self._announced: dict[str, int] = {}
        self._ids: dict[int, str] = {}
        self._failed_at: dict[int, float] = {}
        self._answered_at, self._refreshed_at = -math.inf, now()  # an answer from a new leader starts a refresh
        self._leader, self._turn = "", 0
        self._entrance = self._left = -1
        """Fallbacks, or -1 after a failure: a load balancer or shared name, and the node used before the leader."""

    def after_failure(self, node: int) -> int:
        """Returns the address to try next."""
        self._failed_at[node], current = now(), self.current
        self._entrance, self._left = (-1 if it == node else it for it in (self._entrance, self._left))
        working = self._left if self._left in current else self._entrance
        if working >= 0:
            return working
        others = [it for it in self.given if it not in current]
        have_all_failed = all(self._failed_at.get(it, -math.inf) > self._answered_at for it in current)
        if others and node == current[-1] and have_all_failed:
            self._turn += 1
            return others[self._turn % len(others)]
        return min(current, key=lambda it: (self._failed_at.get(it, -math.inf), it <= node))

    def note_id(self, node: int, node_id: str) -> None:
        self._ids[node] = node_id

    def after_answer(self, node: int, leader: str) -> int:
        """Returns the address of the leader, because a follower needs a further round trip to forward a request."""
        self._answered_at = now()
        if leader and leader != self._leader:
            self._leader = leader
            if leader not in self._announced:
                self._refreshed_at = -math.inf
        found = self._announced.get(leader)
        if found is None and leader and self._ids.get(node) != leader:
            found = next((it for it in self.given if self._ids.get(it) == leader), None)
        if node in self.given and node not in self.current:
            self._entrance = node
        if found is None or found == node or now() - self._failed_at.get(found, -math.inf) <= _AVOIDANCE:
            return node
        self._left = node
        return found

    def takes_refresh(self) -> bool:
        """Tells whether the caller must now ask for the members."""
        if now() - self._refreshed_at < _REFRESH_INTERVAL:
            return False
        self._refreshed_at = now()
        return True

    def named_in(self, node: int, status: dict[str, Any]) -> dict[str, SplitResult | None]:
        """Returns the address of each member. Returns no member to a client that uses a proxy at another port."""
        self._refreshed_at, self._leader = now(), status.get("leaderId", "")
        url, members = self.urls[node], status.get("members", [])
        port = next((it.get("httpPort") for it in members if it["nodeId"] == status["nodeId"]), None)
        if url.path or port != url.port:
            if url.path or port:
                self._refreshed_at = math.inf  # a client behind a proxy need not ask again
            return {}
        return {
            it["nodeId"]: url._replace(netloc=f"{it['endpoint'].rpartition(':')[0]}:{it['httpPort']}".lower())
            if it.get("httpPort")
            else None
            for it in members
        }

    def is_member(self, node: int) -> bool:
        return node in self._announced.values()

    def trusts(self, node_id: str, url: SplitResult) -> bool:
        known = self._announced.get(node_id)
        return url in self.urls[: len(self.given)] or (known is not None and self.urls[known] == url)

    def use(self, members: dict[str, SplitResult | None]) -> None:
        """Replaces the members. One that has not proved its address keeps its earlier one, if it has any."""
        announced = {it: node for it, node in self._announced.items() if it in members}
        for node_id, url in members.items():
            if url:
                if url not in self.urls:
                    self.urls.append(url)
                announced[node_id] = self.urls.index(url)
        given = self.given if len(announced) < len(members) else []
        self._announced, self.current = announced, sorted({*announced.values(), *given})

    def forget(self) -> None:
        """Returns to the given addresses, for another cluster. The learned ones stay until it names its own."""
        self._announced, self._ids, self._refreshed_at = {}, {}, -math.inf
        self.current = sorted({*self.current, *self.given})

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
        self._answered_at = self._refreshed_at = -math.inf
        self._is_direct, self._leader, self._turn = False, "", 0

    def after_failure(self, node: int) -> int:
        """Returns the address to try next."""
        self._failed_at[node], current = now(), self.current
        others = [it for it in self.given if it not in current]
        have_all_failed = all(self._failed_at.get(it, -math.inf) > self._answered_at for it in current)
        if others and node == current[-1] and have_all_failed:
            self._turn += 1
            return others[self._turn % len(others)]
        return current[(current.index(node) + 1) % len(current)] if node in current else current[0]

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
        return found if found is not None and now() - self._failed_at.get(found, -math.inf) > _AVOIDANCE else node

    def takes_refresh(self) -> bool:
        """Tells whether the caller must now ask for the members."""
        if not self._is_direct or now() - self._refreshed_at < _REFRESH_INTERVAL:
            return False
        self._refreshed_at = now()
        return True

    def named_in(self, node: int, status: dict[str, Any]) -> dict[str, SplitResult | None]:
        """Returns the address of each member. Returns no member to a client that uses a proxy at another port."""
        url, members = self.urls[node], status.get("members", [])
        if url.path or not any(it["nodeId"] == status["nodeId"] and it.get("httpPort") == url.port for it in members):
            return {}
        self._is_direct, self._refreshed_at, self._leader = True, now(), status.get("leaderId", "")
        return {
            it["nodeId"]: url._replace(netloc=f"{it['endpoint'].rpartition(':')[0]}:{it['httpPort']}".lower())
            if it.get("httpPort")
            else None
            for it in members
        }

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

"""The addresses at which a client can reach its cluster, beginning with the one that answered last."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, NamedTuple
from urllib.parse import SplitResult

from ._names import Names


class Address(NamedTuple):
    url: SplitResult
    slot: int = 0
    """The index among the IP addresses of the host name. A name with several has one `Address` for each."""

    def __str__(self) -> str:
        return self.url.geturl()


class AddressList:
    """The configured endpoints, which always stay, and those that the members announce.

    It needs no lock, because threads can race only for the order.
    """

    def __init__(self, configured: list[SplitResult], names: Names, may_use: Callable[[SplitResult], bool]) -> None:
        self.configured, self._names, self.may_use = configured, names, may_use
        self._order = [Address(configured[0])]
        self._announced: dict[str, SplitResult] = {}
        self._ids: dict[Address, str] = {}
        """The node that answered last at each address."""

    @property
    def first(self) -> Address:
        return self._order[0]

    @property
    def has_answers(self) -> bool:
        return bool(self._ids)

    def in_order(self) -> list[Address]:
        urls = [*self.configured, *filter(self.may_use, self._announced.values())]
        known = [Address(url, slot) for url in urls for slot in range(self._names.count(url.hostname or ""))]
        return list(dict.fromkeys([it for it in self._order if it in known] + known))

    def move_to_front(self, address: Address) -> None:
        """Lets the next calls use an address that has won a race."""
        if address != self.first:
            self._order = sorted(self.in_order(), key=address.__ne__)

    def move_to_back(self, address: Address) -> None:
        """Lets the next race ask the other addresses first, because a call has failed at this one."""
        if address in self._ids:
            self._ids[address] = ""
        self._order = sorted(self.in_order(), key=address.__eq__)

    def is_shared(self, address: Address) -> bool:
        """Tells whether a new connection to an address can lead to another node, as at a load balancer."""
        return self.has_answers and address.url not in self._announced.values()

    def address_of(self, node_id: str) -> Address | None:
        """Returns the address at which a member has answered, or else the one that it announces."""
        known = self.in_order()
        answered = [it for it in known if node_id and self._ids.get(it) == node_id]
        return next(iter(answered + [it for it in known if it.url == self._announced.get(node_id)]), None)

    def learn(self, address: Address, status: dict[str, Any]) -> None:
        """Records which node has answered at an address, and updates the addresses of the members from its status."""
        self._ids[address] = status.get("nodeId", "")
        # If the node knows no leader, its list of members can only add addresses, not remove any. Such a node may have
        # been removed from the cluster, so its list can be out of date.
        kept = {} if status.get("leaderId") else self._announced
        members = {it["nodeId"] for it in status.get("members", [])}
        # Keep the known URL of each member, because this node may not know the HTTP ports of all members.
        known = {it: url for it, url in self._announced.items() if it in members}
        self._announced = {**kept, **known, **announced_in(address, status)}
        for url in filter(self.may_use, self._announced.values()):
            self._names.prepare(url.hostname or "")
        self._order = self.in_order()


def announced_in(address: Address, status: dict[str, Any]) -> dict[str, SplitResult]:
    """Returns the HTTP URL of each member.

    The result is empty if the client has reached the node through a proxy with another port or a path. Such a client
    keeps using only its configured endpoints.
    """
    url, members = address.url, [it for it in status.get("members", []) if it.get("httpPort")]
    if url.path or not any(it["nodeId"] == status.get("nodeId") and it["httpPort"] == url.port for it in members):
        return {}
    return {
        it["nodeId"]: url._replace(netloc=f"{it['endpoint'].rpartition(':')[0]}:{it['httpPort']}".lower())
        for it in members
    }

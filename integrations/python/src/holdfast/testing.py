"""Clusters for tests: one in memory, whose clients are the real ones but need no network, and a real node."""

from __future__ import annotations

import weakref
from collections.abc import Iterator
from contextlib import contextmanager

from . import aio
from ._acquire import Seconds, seconds
from ._client import Client
from ._leases import Lease
from ._memory import MemoryNodes, MemoryTable
from ._real_node import RealNode
from ._timing import now
from .guard._handles import test_transactions

__all__ = ["InMemoryCluster", "RealNode", "rolling_back"]


@contextmanager
def rolling_back() -> Iterator[None]:
    """Lets the guards use a session of SQLAlchemy that is bound to the open transaction of a test."""
    test_transactions.append(None)
    try:
        yield
    finally:
        test_transactions.pop()


class InMemoryCluster:
    """Grants locks to the clients of one process, in real time. A test can end a lock at any moment."""

    def __init__(self) -> None:
        self._table = MemoryTable()
        self._clients: weakref.WeakSet[Client] = weakref.WeakSet()

    def connect(self) -> Client:
        """Returns a new client, like `holdfast.connect`."""
        client = Client(MemoryNodes(self._table), None)
        self._clients.add(client)
        return client

    def connect_async(self) -> aio.Client:
        """Returns a new client, like `holdfast.aio.connect`."""
        return aio.Client(self.connect())

    def expire(self, name: str) -> None:
        """Ends the lease of each holder, as after a long pause. The holders know it when this call returns."""
        for lease in self._leases(name):
            lease.lose("its lease was not renewed in time")
        self._table.end(name, 0, None)

    def revoke(self, name: str, grace: Seconds = 0, reason: str = "") -> None:
        """Takes the lock away like `holdfast revoke`. The holders get the notice now, and lose it after `grace`."""
        grace = seconds("grace", grace, 0)
        notice = {"reason": reason, "by": "test", "remainingMs": int(grace * 1000)}
        for lease in self._leases(name):
            lease.extend(now(), [notice])
            lease.is_live()
        self._table.end(name, grace, notice)

    def _leases(self, name: str) -> list[Lease]:
        groups = [it for client in list(self._clients) for it in list(client._process().groups.values())]
        return [it for group in groups for it in list(group.members) if name in it.request.names]

"""The cluster that a client uses. The rule is in docs/developers/failover.md, and the same in all clients."""

from __future__ import annotations

import re
from typing import Any, NamedTuple

from ._errors import InvalidArgument

_IDENTITY_DIGITS = 16


def checked_identity(identity: str) -> str:
    if not re.fullmatch("([0-9a-f]{16})?", identity):
        raise InvalidArgument(
            f"cluster_identity (HOLDFAST_CLUSTER_IDENTITY) is {identity!r}; it must be the 16 digits from 0-9 and a-f"
            " that 'holdfast cluster status' shows as the identity"
        )
    return identity


class KnownCluster(NamedTuple):
    """The cluster that a client uses.

    A client never changes to another identity or to a lower epoch, because two clusters would grant the same lock
    twice.
    """

    id: str
    """Changes with each restore. It is empty until a node has reported one."""
    identity: str
    """The end of the id, which a restore keeps. It is empty while any identity is permitted."""
    epoch: int = 0
    """Rises with each restore."""

    @staticmethod
    def of(status: dict[str, Any]) -> KnownCluster:
        cluster_id = status.get("clusterId", "")
        return KnownCluster(cluster_id, cluster_id[-_IDENTITY_DIGITS:], int(status.get("epoch", 0)))

    def is_foreign(self, other: KnownCluster) -> bool:
        return bool(other.id and self.identity) and other.identity != self.identity

    def objection(self, other: KnownCluster) -> str:
        """Tells why a node of a cluster must not be used. The text is empty if it may be used."""
        if self.is_foreign(other):
            return (
                f"it belongs to the cluster with the identity {other.identity}, not to {self.identity}; correct the"
                " endpoints or HOLDFAST_CLUSTER_IDENTITY, and restart this program"
            )
        if other.id and self.id and other.id != self.id:
            return f"it belongs to another epoch of the cluster, with the id {other.id}, not {self.id}"
        return ""

    def after(self, other: KnownCluster) -> KnownCluster:
        """Returns the cluster to use after a node has reported the other one.

        That is the other cluster if its identity is permitted, and either the client knows no cluster yet or the other
        epoch is higher. Otherwise the client keeps its cluster.
        """
        is_newer = other.id and not self.is_foreign(other) and (not self.id or other.epoch > self.epoch)
        return other if is_newer else self

    def choose(self, reported: list[tuple[str, KnownCluster]]) -> KnownCluster:
        """Returns the cluster with the highest epoch among those that the endpoints of a new client report.

        Raises `InvalidArgument` if the endpoints belong to different clusters.
        """
        named = [it for it in reported if it[1].id]
        permitted = [it for it in named if not self.is_foreign(it[1])]
        if named and not permitted:
            raise InvalidArgument(f"{named[0][0]}: {self.objection(named[0][1])}", "OTHER_CLUSTER")
        endpoint, newest = max(permitted, key=lambda it: it[1].epoch, default=("", self))
        for other_endpoint, other in permitted:
            if newest.is_foreign(other) or (other.id != newest.id and other.epoch == newest.epoch):
                raise InvalidArgument(
                    f"{endpoint} belongs to the cluster {newest.id}, and {other_endpoint} to {other.id}:"
                    " name the nodes of one cluster only",
                    "OTHER_CLUSTER",
                )
        return self.after(newest)

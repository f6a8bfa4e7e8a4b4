"""Finds the address for the calls of a client, with a race of status requests, and then moves to the leader."""

from __future__ import annotations

import math
import threading
from contextlib import suppress
from functools import partial
from typing import Protocol

from ._addresses import Address, AddressList, announced_in
from ._errors import HoldfastError
from ._known_cluster import KnownCluster
from ._race import STEPS, Race, Retry, race_delay
from ._route import Answer, Route, Search
from ._threads import start_thread
from ._timing import now

_TTL = 10  # a search has the delays of a renewal with the default TTL
_MIN_OPINION, _MAX_STATUS = 0.5, 4
_REFRESH, _MIN_REFRESH = 10, 1


class _Nodes(Protocol):
    """What a search needs from `Nodes`."""

    cluster: KnownCluster

    def status(self, route: Route, address: Address, timeout: float) -> Answer: ...
    def change_cluster(self, cluster: KnownCluster) -> None: ...
    def note_failure(self, route: Route, address: Address, problem: str) -> None: ...
    def note_lease_time(self, lease_time: object, seen: float) -> None: ...


class NodeSearch:
    """Searches for a working node. Any thread can use this object.

    The running search belongs to a route, so a child process does not inherit it.
    """

    def __init__(self, nodes: _Nodes, addresses: AddressList) -> None:
        self._nodes, self._addresses, self._is_identity_required = nodes, addresses, bool(nodes.cluster.identity)
        self.has_met = False
        """Whether the first contact has decided which cluster the client uses."""
        self.refreshed_at = -math.inf
        self._refreshed_for = self._addresses.first, ""
        self._responses = 0.0, 0.0
        """The response times of the last two races.

        The delay of the next race depends on the shorter one, so that one slow response during an election does not
        slow down that race.
        """

    def delay(self, ttl: float) -> float:
        return race_delay(ttl, min(self._responses))

    def note_response(self, seconds: float) -> None:
        self._responses = self._responses[1], seconds

    def start(self, route: Route) -> Search:
        """Starts a search, unless one runs."""
        with route.starting:
            running = route.search
            if running and not running.done.is_set():
                return running
            search = route.search = Search()
        search.thread = start_thread("holdfast-search", partial(self._run, route, search))
        return search

    def _run(self, route: Route, search: Search) -> None:
        try:
            search.has_found = self._find(route)
        except Exception as e:  # noqa: BLE001 (the callers get it, or find it with their own request)
            search.error = None if self.has_met else e
        finally:
            search.done.set()

    def _find(self, route: Route) -> bool:
        delay, is_first_contact = self.delay(_TTL), not self.has_met
        ask = partial(self._valid_status, route, STEPS * delay, is_first_contact)
        race = Race(self._addresses, delay, ask, route.reconnect, partial(self._nodes.note_failure, route))
        won = race.run(lambda: route.is_inherited or (route.is_closed and not route.calls.is_used))
        if not won:
            return False
        address, status = won
        self.note_response(now() - status.sent)
        if is_first_contact:
            self._compare(route, address, status)
        else:
            cluster = self._nodes.cluster
            if cluster.id != status.cluster_id:
                self._nodes.change_cluster(cluster.after(KnownCluster.of(status.body)))
            self._learn(address, status)
        route.failures.note_status(str(address))
        return True

    def _valid_status(self, route: Route, timeout: float, is_first_contact: bool, address: Address) -> Answer:
        """Asks a node for its status, and raises `Retry` unless the node can win the search.

        At the first contact, any node can win, except that it must report a cluster id if the user has set an identity.
        Later, the node must be serving, and must belong to the client's cluster or to one that was restored from it.
        """
        status = self._nodes.status(route, address, timeout)
        reported, body = KnownCluster.of(status.body), status.body
        objection = "" if is_first_contact else self._nodes.cluster.after(reported).objection(reported)
        if objection:
            raise Retry(objection)
        if (self._is_identity_required and not reported.id) if is_first_contact else not body.get("serving"):
            why = "".join(f": {it.get('message')}" for it in body.get("troubles", [])[:1])
            raise Retry(f"node {body.get('nodeId')} does not serve{why}")
        return status

    def _compare(self, route: Route, first: Address, status: Answer) -> None:
        """Completes the first contact: asks the other configured addresses and the leader, and chooses the cluster.

        Otherwise two clients with the same endpoints could get the same lock from two clusters.
        """
        configured = [it for it in self._addresses.in_order() if it.url in self._addresses.configured]
        leader = announced_in(first, status.body).get(status.body.get("leaderId", ""))
        others = set(configured)
        if leader and status.body["leaderId"] != status.body["nodeId"] and self._addresses.may_use(leader):
            others.add(Address(leader))
        answers, limit = {first: status}, min(max(2 * (now() - status.sent), _MIN_OPINION), _MAX_STATUS)

        def ask(address: Address) -> None:
            with suppress(Retry, HoldfastError):
                answers[address] = self._nodes.status(route, address, limit)

        end = now() + limit
        for thread in [start_thread("holdfast-attempt", partial(ask, it)) for it in others - {first}]:
            if thread:
                thread.join(max(0, end - now()))
        known = answers.copy()
        reported = [(str(it), KnownCluster.of(known[it].body)) for it in configured if it in known]
        cluster = self._nodes.cluster.choose(reported)
        self._nodes.change_cluster(cluster)
        # Each node moves to the front in turn, so the best one must come last: the leader, or else a node that is
        # serving.
        for address in sorted(known, key=lambda it: _rank(known[it])):
            if known[address].cluster_id == cluster.id:
                self._learn(address, known[address])
                self._addresses.move_to_front(address)
        self._refreshed_for = self._addresses.first, status.body.get("leaderId", "")
        self.has_met = bool(cluster.id) or any(it.body.get("serving") for it in known.values())

    def _learn(self, address: Address, status: Answer) -> bool:
        """Records the members and the lease time from the status of a node.

        Returns false, and records nothing, if the node belongs to another cluster or epoch.
        """
        cluster, reported = self._nodes.cluster, KnownCluster.of(status.body)
        if cluster.objection(reported):
            return False
        self._addresses.learn(address, status.body)
        self.refreshed_at = now()
        if status.body.get("serving"):
            # The client learns the epoch here, because only a status contains it. Nodes of version 0.8.0 do not report
            # it.
            if reported.epoch > cluster.epoch:
                self._nodes.change_cluster(reported)
            self._nodes.note_lease_time(status.body.get("leaseTime", "0"), status.sent)
        return True

    def refresh(self, route: Route, address: Address, leader: str) -> None:
        """Refreshes the list of members in the background, from a node that has just answered.

        It does so if the list is old, or sooner if the leader or the address in use has changed.
        """
        present = self._addresses.first, leader
        if now() - self.refreshed_at >= (_REFRESH if present == self._refreshed_for else _MIN_REFRESH):
            self.refreshed_at, self._refreshed_for = now(), present
            with suppress(RuntimeError):  # the program is ending, or has too many threads
                ask = partial(self._follow_leader, route, address)
                threading.Thread(target=ask, name="holdfast-search", daemon=True).start()

    def _follow_leader(self, route: Route, address: Address) -> None:
        """Asks a node who the leader is, and moves the calls there as soon as the leader has answered.

        Failures are ignored, because the next call or refresh detects them.
        """
        with suppress(Retry, HoldfastError):
            status = self._nodes.status(route, address, _MAX_STATUS)
            leader = self._learn(address, status) and self._addresses.address_of(status.body.get("leaderId", ""))
            if leader and leader != self._addresses.first:
                status = self._nodes.status(route, leader, _MAX_STATUS)
                if self._learn(leader, status) and _rank(status) == 2:
                    self._addresses.move_to_front(leader)
                    self._refreshed_for = leader, status.body["leaderId"]


def _rank(status: Answer) -> int:
    body = status.body
    return 0 if not body.get("serving") else 2 if body.get("leaderId", "") == body.get("nodeId") else 1

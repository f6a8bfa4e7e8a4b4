"""Sends one request to more and more addresses, until one gives a valid answer (docs/developers/failover.md)."""

from __future__ import annotations

import queue
import threading
from collections import defaultdict
from collections.abc import Callable
from functools import partial
from typing import Generic, TypeVar

from ._addresses import Address, AddressList
from ._threads import start_thread
from ._timing import now

_T = TypeVar("_T")

STEPS = 12
_REPEAT_STEPS = 4  # after this many steps, a silent address can get the request again, on a new connection
_USUAL_DELAY, _MIN_DELAY, _LONG_TTL = 0.25, 0.05, 60


def race_delay(ttl: float, response_time: float) -> float:
    """Returns the delay between two steps.

    The delay is 250 ms, or more if nodes answer slowly or the TTL is long. It is at most an eighth of the TTL, so that
    the lease has time for several steps, but never less than 50 ms.
    """
    return min(max(_USUAL_DELAY, 2 * response_time, min(ttl, _LONG_TTL) / 40), max(ttl / 8, _MIN_DELAY))


class Retry(Exception):
    """One address has failed, and another one can succeed."""

    def __init__(self, problem: str, may_have_happened: bool = False) -> None:
        super().__init__(problem)
        self.may_have_happened = may_have_happened


class _Turn:
    """The state of one address in a race, which decides when the address is asked next."""

    due_step, connected_step, has_failed = -1, -_REPEAT_STEPS, False


class Race(Generic[_T]):
    """Sends one request to more and more addresses, in steps with a delay between them.

    Each step begins at most one attempt. If an attempt fails, the race also begins one at once, but only at an address
    that it has not asked yet. These rules limit the load while a cluster has no leader. Each attempt has its own
    thread, and ends by its own timeout.
    """

    def __init__(
        self,
        addresses: AddressList,
        delay: float,
        send: Callable[[Address], _T],
        reconnect: Callable[[Address, bool], object],
        failed: Callable[[Address, str], object],
    ) -> None:
        self._addresses, self._delay = addresses, delay
        self._send, self._reconnect, self._failed = send, reconnect, failed
        self._turns: dict[Address, _Turn] = defaultdict(_Turn)
        self._open: dict[object, tuple[Address, threading.Thread | None]] = {}
        self._ended: queue.Queue[tuple[object, _T | Exception]] = queue.Queue()
        self._step = 0

    def run(self, is_over: Callable[[], bool], begun: Begun[_T] | None = None) -> tuple[Address, _T] | None:
        """Returns the winning address with its answer, or None if no address wins.

        The client's other calls then use that address too. An error other than `Retry` ends the race.
        """
        if begun:
            self._begin(begun.address, begun.finish)
        else:
            self._begin_attempt(0)
        step_end = (begun.at if begun else now()) + self._delay
        while self._step < STEPS and not is_over():
            try:
                attempt, result = self._ended.get(timeout=max(0, step_end - now()))
            except queue.Empty:
                self._step, step_end = self._step + 1, now() + self._delay
                self._begin_attempt(self._step)
                continue
            address, thread = self._open.pop(attempt)
            if thread:
                thread.join()
            if not isinstance(result, Exception):
                self._addresses.move_to_front(address)
                return address, result
            if not isinstance(result, Retry):
                raise result
            turn = self._turns[address]
            turn.due_step, turn.has_failed = self._step + 1, True
            self._failed(address, str(result))
            self._begin_attempt(-1)
        for address, _ in self._open.values():
            self._failed(address, "timed out")
        return None

    def _place_of(self, address: Address) -> int:
        """Returns the rank of an address; the lowest rank is asked next.

        Addresses that have not been asked yet come first. Next comes a load balancer that is due for a new connection,
        so that retries at failing members cannot delay it. The other addresses follow in the order in which they are
        due.
        """
        turn = self._turns[address]
        is_due = turn.due_step <= self._step and self._step - turn.connected_step >= _REPEAT_STEPS
        needs_connection = is_due and self._addresses.is_shared(address)
        return -STEPS if turn.due_step < 0 else turn.due_step - (STEPS if needs_connection else 0)

    def _begin_attempt(self, latest_step: int) -> None:
        """Asks the next address, if one is due at this step."""
        is_first = not self._turns
        address = min(self._addresses.in_order(), key=self._place_of)
        turn = self._turns[address]
        if turn.due_step > latest_step or self._step >= STEPS:
            return
        # If this attempt gets no answer, the race repeats it on a new connection in only two cases. The first attempt
        # of a race uses an existing connection, which can be dead. At a load balancer, a new connection can lead to
        # another node. In all other cases, a repetition would only add handshakes.
        is_shared = self._addresses.is_shared(address)
        if not is_first and (is_shared or not turn.has_failed) and self._step - turn.connected_step >= _REPEAT_STEPS:
            turn.connected_step = self._step
            self._reconnect(address, is_shared)
        self._begin(address, partial(self._send, address), is_first)

    def _begin(self, address: Address, send: Callable[[], _T], is_first: bool = True) -> None:
        is_repeated = self._addresses.is_shared(address) or (is_first and self._addresses.has_answers)
        self._turns[address].due_step = self._step + _REPEAT_STEPS if is_repeated else STEPS
        attempt = object()

        def run() -> None:
            try:
                self._ended.put((attempt, send()))
            except Exception as e:  # noqa: BLE001 (the race gets it)
                self._ended.put((attempt, e))

        self._open[attempt] = address, start_thread("holdfast-attempt", run)


class Begun(Generic[_T]):
    """A first attempt that its caller has made without a race, and that has not succeeded in time."""

    def __init__(self, address: Address, at: float, finish: Callable[[], _T]) -> None:
        self.address, self.at, self.finish = address, at, finish

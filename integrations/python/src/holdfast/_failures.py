"""What the calls of a client have found since a node has last answered. `failures.ts` for Node.js does the same."""

from __future__ import annotations

import math

from ._timing import now

_MIN_OUTAGE = 2  # a shorter one, such as an election, is not logged
_WARNING_INTERVAL = 30


class Failures:
    """Outlives each caller, so many short calls learn as much as a long one. Threads can race only for a message."""

    def __init__(self) -> None:
        self.answered_at = -math.inf
        self._problems: dict[str, str] = {}
        self._since = math.inf
        self._warned_at = -math.inf
        self._silences: dict[str, tuple[float, float]] = {}
        """By address: how long callers have waited in vain before they have left, and up to when that is counted."""

    def note_answer(self) -> None:
        self.answered_at, self._since, self._problems, self._silences = now(), math.inf, {}, {}

    def note_failure(self, address: str, problem: str) -> None:
        self._problems[address], self._silences[address] = problem, (0, now())
        self._since = min(self._since, now())

    def note_silence(self, address: str, due: float) -> float:
        """Records that a caller has left before an answer that was due at some time. Returns the sum for the node."""
        total, counted_to = self._silences.get(address, (0, -math.inf))
        total += max(0, now() - max(due, counted_to, self.answered_at))
        self._silences[address] = total, now()
        return total

    def takes_warning(self, addresses: int) -> bool:
        """Tells whether the client must now warn that it reaches none of its addresses."""
        is_outage = len(self._problems) >= addresses and now() - self._since >= _MIN_OUTAGE
        if not is_outage or now() - self._warned_at < _WARNING_INTERVAL:
            return False
        self._warned_at = now()
        return True

    def __str__(self) -> str:
        silent = {address: "no answer yet" for address, (total, _) in self._silences.copy().items() if total}
        return "; ".join(f"{address}: {problem}" for address, problem in {**silent, **self._problems}.items())

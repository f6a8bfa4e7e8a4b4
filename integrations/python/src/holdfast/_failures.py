"""What the calls of a client have found since a node has last answered. `failures.ts` for Node.js does the same."""

from __future__ import annotations

import math

from ._timing import now

_MIN_OUTAGE = 2  # a shorter one, such as an election, is not logged
_WARNING_INTERVAL = 30
_SILENT = "no answer yet"


class Failures:
    """Outlives each caller, so many short calls learn as much as a long one. Threads can race only for a message."""

    def __init__(self) -> None:
        self.answered_at = -math.inf
        self._problems: dict[str, str] = {}
        self._since = math.inf
        self._warned_at = -math.inf

    def note_answer(self) -> None:
        self.answered_at, self._since, self._problems = now(), math.inf, {}

    def note_failure(self, address: str, problem: str) -> None:
        self._since = min(self._since, now()) if self._problems else now()
        self._problems[address] = problem

    def note_silence(self, address: str, due: float) -> bool:
        """Records that a caller has stopped waiting for a node, and tells whether that node is silent.

        A node is silent if the response was already due and the client has received no response since that time.
        """
        is_silent = self.answered_at <= due <= now()
        if is_silent and address not in self._problems:
            self.note_failure(address, _SILENT)
        return is_silent

    def note_status(self, address: str) -> None:
        """Records that an address has won a search, so that it no longer counts as silent.

        Other problems of the address stay, because a successful status request does not show that calls succeed there.
        """
        if self._problems.get(address) == _SILENT:
            self._problems.pop(address, None)

    def takes_warning(self, addresses: int) -> bool:
        """Tells whether the client must now warn that it reaches none of its addresses."""
        is_outage = len(self._problems) >= addresses and now() - self._since >= _MIN_OUTAGE
        if not is_outage or now() - self._warned_at < _WARNING_INTERVAL:
            return False
        self._warned_at = now()
        return True

    def __str__(self) -> str:
        return "; ".join(f"{address}: {problem}" for address, problem in self._problems.copy().items())

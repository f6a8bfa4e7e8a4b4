"""The deprecated form `async with locks.try_lock(name)`. Its behaviour is frozen, and only this form imports it."""

from __future__ import annotations

import functools
import sys
from types import FrameType

from .._workers import log

_NEWEST_KNOWN = 3, 15
_NEW_FORMS = "write `async with locks.lock(name, wait=0):` and catch NotAcquired, or `await locks.try_lock(name)`"


def block_accepts_none(frame: FrameType) -> bool:
    """Tells whether the block that the frame enters runs with None if another client holds the lock."""
    if sys.implementation.name != "cpython" or sys.version_info[:2] > _NEWEST_KNOWN:
        _log_once("is deprecated, and with this interpreter it raises NotAcquired instead of giving None")
        return False
    from .try_block import accepts_none

    _log_once("is deprecated")
    return accepts_none(frame)


@functools.cache
def _log_once(problem: str) -> None:
    """A DeprecationWarning would be an exception in programs that run with `-W error`."""
    log.warning("`async with locks.try_lock(name)` %s; %s", problem, _NEW_FORMS)

"""Searches the calling functions for an object of SQLAlchemy. Released programs rely on it; add no further use.

A call with `until` or `commit` needs no search. Without them, it recognizes two forms:

- `fenced_transaction` does not commit after `transaction = connection.begin()`, which SQLAlchemy does not show.
- A session gets back the lock that it has kept, in any thread or task. The next request of the same worker does not.
"""

from __future__ import annotations

import sys
from collections.abc import Callable
from contextlib import suppress
from types import FrameType
from typing import Any

_OWN_MODULES = __name__, f"{__package__}._handles"


def is_used_by_caller(given: Callable[[], Any], database: Callable[[], Any]) -> bool:
    handle = given()
    if hasattr(handle, "session_factory"):
        with suppress(Exception):  # the function for the scope fails outside of a request
            session = handle.registry() if handle.registry.has() else None
            return session is not None and getattr(session, "sync_session", session) is database()
        return False
    return handle is not None and is_variable(handle)


def is_variable(value: object) -> bool:
    """Tells whether a running function of the program has the value as a variable, or as an attribute of its object."""
    frame: FrameType | None = sys._getframe(1)
    while frame:
        if frame.f_globals.get("__name__") not in _OWN_MODULES:
            variables = list(frame.f_locals.values())
            with suppress(AttributeError, KeyError):
                variables += object.__getattribute__(frame.f_locals["self"], "__dict__").values()
            if any(it is value for it in variables):
                return True
        frame = frame.f_back
    return False

"""The errors of the client."""

from __future__ import annotations


class HoldfastError(Exception):
    """A failure with its `reason`, such as LIMIT_REACHED. `may_have_happened` tells if it can have had an effect."""

    def __init__(self, message: str, reason: str = "", may_have_happened: bool = False) -> None:
        super().__init__(message)
        self.reason = reason
        self.may_have_happened = may_have_happened


class NotAcquired(HoldfastError):
    """Another client holds the lock, and the wait is over."""


class LockLost(HoldfastError):
    """The lease has ended, so another client can have the lock. Stop the work."""


class Unavailable(HoldfastError):
    """No node with a majority has answered in time. A lock that was granted unnoticed expires after its TTL."""


class Denied(HoldfastError):
    """The credentials are missing or invalid, or lack a permission."""


class InvalidArgument(HoldfastError, ValueError):
    """A value or a setting is not allowed. Nothing was changed."""


class UsageError(HoldfastError, RuntimeError):
    """The program uses a lock in a way that would not protect its work. The message shows the right form."""


class StaleToken(HoldfastError):
    """A guard has refused a write, because the resource has seen a newer token. Stop the work."""

    token: int | None = None
    """The token of the refused write."""
    newest: int | None = None
    """The newest token of the resource, if the database has refused it. It equals `token` after a refusal by `once`."""


class HoldEnded(StaleToken, LockLost):
    """A guard has refused a write, because its lock was lost or released. A program can catch either base class."""


class RowMissing(HoldfastError):
    """No row matches the condition of a fenced update."""


def add_note(error: BaseException, note: str) -> None:
    """Like `BaseException.add_note`, which Python has since 3.11. An exception object can be raised many times."""
    notes = vars(error).setdefault("__notes__", [])
    notes[:] = [it for it in notes if not str(it).startswith("holdfast: ")] + [note]

"""The errors about who commits a fenced transaction."""

from __future__ import annotations

from .._errors import InvalidArgument, UsageError


def check_argument(commit: object) -> None:
    if commit is not None and not isinstance(commit, bool):
        raise InvalidArgument(f"commit is {commit!r}; it must be True or False")


def refuse_commit() -> UsageError:
    return UsageError(
        "fenced_transaction cannot commit, because it is inside a transaction that the program has begun; pass"
        " commit=False, or move it out of that transaction"
    )


def refuse_savepoint() -> UsageError:
    return UsageError(
        "fenced_transaction with commit=False needs a transaction, but the connection is in autocommit mode; begin a"
        " transaction first, or pass commit=True"
    )


def refuse_guess() -> UsageError:
    return UsageError(
        "fenced_transaction has found an open transaction, and cannot tell who commits it; pass commit=True if the"
        " block must commit, or commit=False if the program commits later"
    )

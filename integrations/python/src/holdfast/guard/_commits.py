"""The errors and warnings about who commits a fenced transaction."""

from __future__ import annotations

import functools
import sys
import warnings
from types import FrameType

from .._errors import InvalidArgument, UsageError
from .._workers import log

_ARGUMENT = "Pass commit=True if the block must commit, or commit=False if the program commits later"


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


def takes_implicit(is_taken: bool) -> bool:
    """Warns of a transaction that a library has begun by itself, at an earlier statement of the program.

    After mere reads, synchronous programs rely on the commit by the guard. Otherwise the program must commit.
    """
    outcome = "It has only read, so the block commits it" if is_taken else "The block does not commit it"
    warnings.warn(
        f"fenced_transaction has found a transaction that no block has begun. {outcome}. {_ARGUMENT}",
        RuntimeWarning,
        stacklevel=_frame_of_program()[1],
    )
    return is_taken


def leaves_commit() -> None:
    """Warns of a transaction for which the library cannot show that the program will commit it.

    The program can be correct, so this is a line in the log, which no filter turns into an exception.
    """
    frame = _frame_of_program()[0]
    _log_once(frame.f_code.co_filename, frame.f_lineno)


@functools.cache
def _log_once(file: str, line: int) -> None:
    log.warning(
        "fenced_transaction at %s:%d has found an open transaction, so the block does not commit. %s",
        *(file, line, _ARGUMENT),
    )


def _frame_of_program() -> tuple[FrameType, int]:
    """Returns the place for a warning, and its `stacklevel`."""
    frame, level = sys._getframe(1), 1
    while frame.f_back and frame.f_globals.get("__name__", "").startswith(("holdfast.", "contextlib")):
        frame, level = frame.f_back, level + 1
    return frame, level

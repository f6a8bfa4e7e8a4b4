"""Storage guards: the database refuses the write of a holder whose lock has a newer one.

Most programs need only `Client.transaction`. These functions are for a lock that the program holds itself. `database`
is a DB-API connection, a `Connection` or `Session` of SQLAlchemy, or a connection of Django. With a session, a guard
flushes first, and reloads its row afterwards. `holdfast.guard.aio` has the same functions for asyncio.
"""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import AbstractContextManager
from typing import Any, Protocol, TypeVar, Union, overload

from .._errors import RowMissing, StaleToken
from .._held import HeldState
from . import _transactions
from ._fence import Fence
from ._handles import handle_of
from ._rows import RowGuard
from ._scopes import Block

__all__ = [
    "Database",
    "RowMissing",
    "StaleToken",
    "claim",
    "fenced_transaction",
    "fenced_update",
    "overwrite",
    "present",
]

_M = TypeVar("_M")


class _WithCursor(Protocol):
    def cursor(self) -> Any: ...


class _WithSavepoints(Protocol):
    def begin_nested(self) -> Any: ...


class _DjangoProxy(Protocol):
    def __getattr__(self, name: str, /) -> Any: ...


Database = Union[_WithCursor, _WithSavepoints, _DjangoProxy]


@overload
def claim(
    database: Database, held: HeldState | int, table: str, *, where: Mapping[str, object], column: str = ...
) -> dict[str, Any]: ...
@overload
def claim(
    database: Database, held: HeldState | int, table: type[_M], *, where: Mapping[str, object], column: str = ...
) -> _M: ...
def claim(
    database: Database,
    held: HeldState | int,
    table: str | type,
    *,
    where: Mapping[str, object],
    column: str = "last_fencing_token",
) -> Any:
    """Stores the token in one row, and returns that row, or raises `StaleToken` or `RowMissing`. Does not commit.

    table: a name, or the class of a model. The result is a dictionary for a name, and an object for a model.
    where: the values that select the row; None stands for NULL. A key can end with a comparison, as in "balance >=".
    """
    handle = handle_of(database)
    return handle.claim(RowGuard(handle.dialect, Fence(held), handle.table(table), where, column))


def fenced_update(
    database: Database,
    held: HeldState | int,
    table: str | type,
    values: Mapping[str, object] | None = None,
    *,
    where: Mapping[str, object],
    add: Mapping[str, object] | None = None,
    column: str = "last_fencing_token",
) -> None:
    """Updates a row that this holder has claimed. Raises `UsageError` without that claim, and otherwise as `claim`.

    values: the new values by column. Without any, the call is the claim.
    add: numbers to add to columns.
    """
    handle, writes = handle_of(database), bool(values or add)
    target = handle.table(table)
    handle.write(RowGuard(handle.dialect, Fence(held), target, where, column, values or {}, add or {}, writes))


def overwrite(
    database: Database,
    held: HeldState | int,
    table: str | type,
    values: Mapping[str, object] | None = None,
    *,
    where: Mapping[str, object],
    add: Mapping[str, object] | None = None,
    once: bool = False,
    column: str = "last_fencing_token",
) -> None:
    """Like `fenced_update`, but needs no claim. Use it only for a write that depends on no earlier read.

    once: also refuses the same token, for a write that must not be repeated.
    """
    handle = handle_of(database)
    target = handle.table(table)
    handle.write(RowGuard(handle.dialect, Fence(held), target, where, column, values or {}, add or {}, once=once))


def present(database: Database, held: HeldState | int, resource: str | None = None, *, once: bool = False) -> None:
    """Presents the token to the open transaction of PostgreSQL, or raises `StaleToken`. Does not commit.

    It needs the schema of `holdfast guard postgres`. The resource is by default the name of the lock.
    """
    fence = Fence(held)
    _transactions.present(handle_of(database), fence, fence.resources(resource), once)


def fenced_transaction(
    database: object,
    held: HeldState | int,
    resource: str | None = None,
    *,
    once: bool = False,
    commit: bool | None = None,
) -> AbstractContextManager[Any]:
    """Like `Client.transaction`, for a lock that the program holds. An error undoes the writes of the block.

    commit: with True, the block is a new transaction. With False, it is a savepoint in the program's transaction of
        PostgreSQL. Without the argument, it is a savepoint only if the library shows that the program has begun the
        open transaction. Any other open transaction is a `UsageError`.
    """
    fence = Fence(held)
    return Block("fenced_transaction", _transactions.fenced(database, fence, fence.resources(resource), once, commit))

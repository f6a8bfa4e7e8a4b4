"""The storage guards for asyncio, with the functions and rules of `holdfast.guard`.

`database` is an `AsyncSession` or `AsyncConnection` of SQLAlchemy, an `AsyncConnection` of psycopg, or a connection or
pool of asyncpg.
"""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import AbstractAsyncContextManager
from typing import Any, Protocol

from .._errors import RowMissing, StaleToken
from .._held import HeldState
from . import _aio_transactions
from ._aio_transactions import handle_of
from ._fence import Fence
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


class _WithExecute(Protocol):
    @property
    def execute(self) -> Any: ...


Database = _WithExecute


async def claim(
    database: Database,
    held: HeldState | int,
    table: str | type,
    *,
    where: Mapping[str, object],
    column: str = "last_fencing_token",
) -> Any:
    """Like `holdfast.guard.claim`."""
    fence = Fence(held)
    return await handle_of(database).guard(table, lambda dialect, it: RowGuard(dialect, fence, it, where, column), True)


async def fenced_update(
    database: Database,
    held: HeldState | int,
    table: str | type,
    values: Mapping[str, object] | None = None,
    *,
    where: Mapping[str, object],
    add: Mapping[str, object] | None = None,
    column: str = "last_fencing_token",
) -> None:
    """Like `holdfast.guard.fenced_update`."""
    fence, rest = Fence(held), (where, column, values or {}, add or {}, bool(values or add))
    await handle_of(database).guard(table, lambda dialect, it: RowGuard(dialect, fence, it, *rest), False)


async def overwrite(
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
    """Like `holdfast.guard.overwrite`."""
    fence, rest = Fence(held), (where, column, values or {}, add or {}, False, once)
    await handle_of(database).guard(table, lambda dialect, it: RowGuard(dialect, fence, it, *rest), False)


async def present(
    database: Database, held: HeldState | int, resource: str | None = None, *, once: bool = False
) -> None:
    """Like `holdfast.guard.present`."""
    fence = Fence(held)
    await _aio_transactions.present(handle_of(database), fence, fence.resources(resource), once)


def fenced_transaction(
    database: object,
    held: HeldState | int,
    resource: str | None = None,
    *,
    once: bool = False,
    commit: bool | None = None,
) -> AbstractAsyncContextManager[Any]:
    """Like `holdfast.guard.fenced_transaction`, for `async with`."""
    fence = Fence(held)
    block = _aio_transactions.fenced(database, fence, fence.resources(resource), once, commit)
    return Block("fenced_transaction", block)

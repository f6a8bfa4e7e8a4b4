"""The storage guards for asyncio, with the functions and rules of `holdfast.guard`.

`database` is an `AsyncSession` or `AsyncConnection` of SQLAlchemy, an `AsyncConnection` of psycopg, or a connection of
asyncpg. `fenced_update` also takes a pool of asyncpg.
"""

from __future__ import annotations

import sys
from collections.abc import AsyncIterator, Mapping
from contextlib import AbstractAsyncContextManager, AsyncExitStack, asynccontextmanager, suppress
from typing import Any, Protocol, Union

from .._drivers import describe, has_transaction, is_async, packages_of
from .._errors import InvalidArgument, RowMissing, StaleToken
from .._held import HeldState
from ._commits import check_argument, refuse_commit, refuse_guess, refuse_savepoint
from ._driver_transactions import note_write
from ._handles import BEGINS_TRANSACTION, handle_of, is_implicit_in_psycopg, keeping_lock, one_worker
from ._rules import Block, Dialect, Fence, Query, Result, Steps, Update

__all__ = ["Database", "RowMissing", "StaleToken", "fenced_transaction", "fenced_update", "present"]


class _WithExecute(Protocol):
    @property
    def execute(self) -> Any: ...


Database = _WithExecute


async def fenced_update(
    database: Database,
    held: HeldState | int,
    table: str,
    values: Mapping[str, object] | None = None,
    *,
    where: Mapping[str, object],
    add: Mapping[str, object] | None = None,
    once: bool = False,
    column: str = "last_fencing_token",
) -> None:
    """Like `holdfast.guard.fenced_update`."""
    fence, handle = Fence(held), _handle_of(database, accepts_pool=True)
    update = Update(handle.dialect, fence, table, values or {}, where, add or {}, once, column)
    await handle.update(update)


async def present(
    database: Database, held: HeldState | int, resource: str | None = None, *, once: bool = False
) -> None:
    """Like `holdfast.guard.present`."""
    fence, handle = Fence(held), _handle_of(database)
    resources = fence.resources(handle.dialect, resource)
    await handle.present(fence, resources, once)


def fenced_transaction(
    database: Database,
    held: HeldState | int,
    resource: str | None = None,
    *,
    once: bool = False,
    commit: bool | None = None,
) -> AbstractAsyncContextManager[None]:
    """Like `holdfast.guard.fenced_transaction`, for `async with`."""
    check_argument(commit)
    fence = Fence(held)
    resources = fence.resources(_handle_of(database).dialect, resource)
    return _Block(lambda: _transaction(_handle_of(database), fence, resources, once, commit))


@asynccontextmanager
async def _transaction(
    handle: _Handle, fence: Fence, resources: list[str], once: bool, commit: bool | None
) -> AsyncIterator[None]:
    fence.check()
    with keeping_lock(fence):
        async with handle.transaction(commit):
            await handle.present(fence, resources, once)
            yield
            await handle.run(fence.confirm(handle.dialect, resources))


class _Block(Block[AbstractAsyncContextManager[None]], AbstractAsyncContextManager[None]):
    async def __aenter__(self) -> None:
        await self.begin().__aenter__()

    async def __aexit__(self, *error: Any) -> bool | None:  # noqa: PYI036 (it passes them on)
        return await self.running.__aexit__(*error)


class _Asyncpg:
    dialect = Dialect("dollar", "postgresql")

    def __init__(self, database: Any) -> None:
        self.database = database

    async def run(self, steps: Steps) -> None:
        with suppress(StopIteration):
            query = next(steps)
            while True:
                query = steps.send(await self.execute(query))

    async def execute(self, query: Query) -> Result:
        if query.has_rows:
            return Result(0, [list(it.values()) for it in await self.database.fetch(query.sql, *query.parameters)])
        return Result(int((await self.database.execute(query.sql, *query.parameters)).split()[-1]), [])

    @asynccontextmanager
    async def transaction(self, commit: bool | None) -> AsyncIterator[None]:
        is_own = not has_transaction(self.database)
        with one_worker(self.database):
            if commit not in (None, is_own):
                raise refuse_commit() if commit else refuse_savepoint()
            async with self.database.transaction():
                yield

    async def update(self, update: Update) -> None:
        await self.run(update.steps(note_write(update.fence.hold, self.database), bool(has_transaction(self.database))))

    async def present(self, fence: Fence, resources: list[str], once: bool) -> None:
        await self.run(fence.present(self.dialect, resources, once, note_write(fence.hold, self.database)))


class _Psycopg(_Asyncpg):
    dialect = Dialect("format", "postgresql")

    async def execute(self, query: Query) -> Result:
        database = self.database
        async with database.cursor(row_factory=sys.modules["psycopg.rows"].tuple_row) as cursor:
            # A pipeline gets its results at the end of a block.
            async with database.pipeline() if database.pgconn.pipeline_status else AsyncExitStack():
                await cursor.execute(query.sql, query.parameters)
            return Result(cursor.rowcount, [list(it) for it in await cursor.fetchall()] if query.has_rows else [])

    @asynccontextmanager
    async def transaction(self, commit: bool | None) -> AsyncIterator[None]:
        if self.database.pgconn.pipeline_status:
            async with self.database.pipeline():
                pass  # the status is known only after the results of all queued statements
        database = self.database
        if commit is False and not has_transaction(database) and not database.autocommit:
            await self.execute(BEGINS_TRANSACTION)
        if commit is None and is_implicit_in_psycopg(database):
            raise refuse_guess()
        takes_open = commit and is_implicit_in_psycopg(database)
        async with self._committing() if takes_open else super().transaction(commit):
            yield

    @asynccontextmanager
    async def _committing(self) -> AsyncIterator[None]:
        with one_worker(self.database) as is_nested:
            if is_nested:
                raise refuse_commit()
            try:
                yield
            except BaseException:
                with suppress(Exception):  # the first error explains a broken connection
                    await self.database.rollback()
                raise
            await self.database.commit()


class _SqlAlchemy:
    """Runs the handle for threads through `run_sync`, as SQLAlchemy runs its own code."""

    def __init__(self, given: Any) -> None:
        self._database = database = given() if hasattr(given, "session_factory") else given
        self._handle = handle_of(getattr(database, "sync_session", None) or database.sync_connection)
        self.dialect = self._handle.dialect

    async def run(self, steps: Steps) -> None:
        await self._database.run_sync(lambda _: self._handle.run(steps))

    @asynccontextmanager
    async def transaction(self, commit: bool | None) -> AsyncIterator[None]:
        block = self._handle.transaction(commit)
        await self._database.run_sync(lambda _: block.__enter__())
        error: tuple[Any, Any, Any] = None, None, None
        try:
            yield
        except BaseException:
            error = sys.exc_info()
            raise
        finally:
            await self._database.run_sync(lambda _: block.__exit__(*error))

    async def update(self, update: Update) -> None:
        await self._database.run_sync(lambda _: self._handle.update(update))

    async def present(self, fence: Fence, resources: list[str], once: bool) -> None:
        await self._database.run_sync(lambda _: self._handle.present(fence, resources, once))


_Handle = Union[_Asyncpg, _SqlAlchemy]


def _handle_of(database: Any, accepts_pool: bool = False) -> _Handle:
    packages = packages_of(database)
    if "sqlalchemy.ext.asyncio" in packages and (hasattr(database, "run_sync") or hasattr(database, "session_factory")):
        return _SqlAlchemy(database)
    if "psycopg" in packages and is_async(database) and hasattr(database, "pgconn"):
        return _Psycopg(database)
    if "asyncpg" in packages and hasattr(database, "fetch") and (accepts_pool or hasattr(database, "transaction")):
        return _Asyncpg(database)
    raise InvalidArgument(
        f"database is {describe(database)}; it must be an AsyncSession or AsyncConnection of SQLAlchemy, or a"
        " connection of asyncpg or psycopg. Take a connection from a pool or an engine first, and use holdfast.guard"
        " for a synchronous one"
    )

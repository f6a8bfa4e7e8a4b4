"""The handles and transactions of the guards, for asyncio. The rules are those of `_transactions`."""

from __future__ import annotations

import asyncio
import sys
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import AsyncExitStack, asynccontextmanager, suppress
from typing import Any, TypeVar, Union, cast

from .._errors import InvalidArgument, LockLost
from . import _handles
from ._drivers import describe, has_transaction, is_async, packages_of
from ._fence import MARK, MAX_TRIES, Fence, in_autocommit_mode, is_conflict
from ._handles import is_source, own_handle
from ._models import not_a_table
from ._rows import RowGuard, Table
from ._scopes import Scope, in_open_transaction, is_own, joins, one_worker
from ._sql import Dialect, Query, Result, Steps

_T = TypeVar("_T")

MakeGuard = Callable[[Dialect, Table], RowGuard]


class _Asyncpg:
    dialect = Dialect("dollar", "postgresql")

    def __init__(self, database: Any) -> None:
        self.database = database

    async def run(self, steps: Steps[_T]) -> _T:
        try:
            query = next(steps)
            while True:
                try:
                    result = await self.execute(query)
                except Exception as error:  # noqa: BLE001 (the steps raise it, or a clearer one)
                    query = steps.throw(error)
                else:
                    query = steps.send(result)
        except StopIteration as end:
            return cast(_T, end.value)

    async def execute(self, query: Query) -> Result:
        if query.has_rows:
            return Result(0, [dict(it) for it in await self.database.fetch(query.sql, *query.parameters)])
        count = (await self.database.execute(query.sql, *query.parameters)).split()[-1]
        return Result(int(count) if count.isdigit() else 0, [])

    async def guard(self, table: object, make: MakeGuard, is_claim: bool) -> Any:
        if not isinstance(table, str):
            raise not_a_table(table)
        guard = make(self.dialect, Table(*table.split(".")))
        return await (self.run(guard.claim()) if is_claim else self.run(guard.write()))

    async def flush(self) -> bool:
        return True

    async def reload(self) -> None:
        """Does nothing, because a plain connection has no ORM objects to reload."""

    def before_own_commit(self, check: Callable[[], Steps[None]]) -> None:
        """Does nothing, because a block on a plain connection must not commit by itself."""

    def is_in_transaction(self) -> bool:
        return bool(has_transaction(self.database))

    def is_in_block(self) -> bool:
        return bool(getattr(self.database, "autocommit", True))

    @asynccontextmanager
    async def transaction(self, is_savepoint: bool) -> AsyncIterator[None]:
        if is_savepoint and not self.is_in_transaction():
            if self.is_in_block():
                raise in_autocommit_mode()
            # Open the program's transaction with a statement first. Otherwise psycopg would begin a transaction instead
            # of a savepoint, and commit it at the end of the block.
            await self.execute(Query("SELECT 1"))
        async with self.database.transaction():
            yield


class _Psycopg(_Asyncpg):
    dialect = Dialect("format", "postgresql")

    async def execute(self, query: Query) -> Result:
        database = self.database
        async with database.cursor(row_factory=sys.modules["psycopg.rows"].dict_row) as cursor:
            # In pipeline mode, use a nested pipeline block, because the results arrive only at the end of a block.
            async with database.pipeline() if database.pgconn.pipeline_status else AsyncExitStack():
                await cursor.execute(query.sql, query.parameters)
            return Result(cursor.rowcount, await cursor.fetchall() if query.has_rows else [])


class _SqlAlchemy:
    """Adapts SQLAlchemy for asyncio by running the synchronous handle through `run_sync`, as SQLAlchemy does itself."""

    def __init__(self, database: Any) -> None:
        self._database = database
        self._handle = handle = _handles.handle_of(getattr(database, "sync_session", None) or database.sync_connection)
        self.dialect = handle.dialect
        self.is_in_transaction, self.is_in_block = handle.is_in_transaction, handle.is_in_block
        self.before_own_commit = handle.before_own_commit

    async def _call(self, function: Callable[[], _T]) -> _T:
        return cast(_T, await self._database.run_sync(lambda _: function()))

    async def run(self, steps: Steps[_T]) -> _T:
        return await self._call(lambda: self._handle.run(steps))

    async def execute(self, query: Query) -> Result:
        return await self._call(lambda: self._handle.execute(query))

    async def guard(self, table: object, make: MakeGuard, is_claim: bool) -> Any:
        use = self._handle.claim if is_claim else self._handle.write
        return await self._call(lambda: use(make(self.dialect, self._handle.table(table))))

    async def flush(self) -> bool:
        return await self._call(self._handle.flush)

    async def reload(self) -> None:
        """Reloads all objects of the session now, because an expired attribute cannot load itself under asyncio."""
        for it in list(getattr(self._database, "identity_map", {}).values()):
            with suppress(sys.modules["sqlalchemy"].exc.InvalidRequestError):  # its row was deleted
                await self._database.refresh(it)

    @asynccontextmanager
    async def transaction(self, is_savepoint: bool) -> AsyncIterator[None]:
        block = await self._call(self._handle.savepoint if is_savepoint else self._handle.transaction)
        await self._call(block.__enter__)
        error: tuple[Any, Any, Any] = None, None, None
        try:
            yield
        except BaseException:
            error = sys.exc_info()
            raise
        finally:
            await self._call(lambda: block.__exit__(*error))


Handle = Union[_Asyncpg, _SqlAlchemy]


def handle_of(given: Any) -> Handle:
    database = own_handle(given)
    packages = packages_of(database)
    if "sqlalchemy.ext.asyncio" in packages and hasattr(database, "run_sync"):
        return _SqlAlchemy(database)
    if "psycopg" in packages and is_async(database) and hasattr(database, "pgconn"):
        return _Psycopg(database)
    if "asyncpg" in packages and hasattr(database, "fetch"):
        return _Asyncpg(database)
    raise InvalidArgument(
        f"database is {describe(database)}; it must be an AsyncSession or AsyncConnection of SQLAlchemy, or a"
        " connection of asyncpg or psycopg. Only a transaction of the guard also takes their pools, engines and"
        " sessionmakers. Use the client for threads with a synchronous library"
    )


@asynccontextmanager
async def _lent(database: Any) -> AsyncIterator[Any]:
    """Yields a connection or session, which it borrows if `database` is a pool, an engine or a function.

    An error in returning it is ignored, because that error must not make a committed transaction look failed.
    """
    if not is_source(database):
        yield database
        return
    if not callable(database) and not is_async(database):
        handle_of(database)  # refuses it
    stack = AsyncExitStack()
    method = next(it for it in ("__call__", "acquire", "connection", "connect") if hasattr(database, it))
    lender = getattr(database, method)()
    if not hasattr(lender, "__aenter__"):
        raise InvalidArgument(f"database has given {describe(lender)}; that must be one for `async with`")
    try:
        yield await stack.enter_async_context(lender)
    finally:
        with suppress(Exception):
            await stack.aclose()


@asynccontextmanager
async def locked(names: list[str], given: Any, take: Callable[[], Awaitable[Any]]) -> AsyncIterator[Any]:
    """Takes the locks, runs a block in a transaction, commits, and releases."""
    database = own_handle(given)
    while outer := Scope.current():
        outer.require_joinable(names, database)
        async with outer.turn:
            if outer.is_running:
                outer.require_success()
                async with _block(Scope(outer.database, outer.session, outer.resources, asyncio.Lock(), outer)):
                    yield outer.session
                return
    is_session_maker = "sqlalchemy" in packages_of(database) and callable(database)
    given = database() if is_session_maker else database  # a new session has no connection yet
    if not is_source(given) and handle_of(given).is_in_transaction():
        raise in_open_transaction()
    held = await (await take()).__aenter__()
    try:
        async with _new(database, Fence(held), sorted(names), False) as session:
            yield session
    finally:
        # Ignore a loss of the lock here: the commit or rollback has already decided the outcome.
        with suppress(LockLost):
            await held.release()


@asynccontextmanager
async def fenced(given: Any, fence: Fence, resources: list[str], once: bool, commit: bool | None) -> AsyncIterator[Any]:
    database = own_handle(given)
    handle = None if is_source(database) else handle_of(database)
    is_open = handle is not None and handle.is_in_transaction()
    if not joins(commit, is_open, handle is not None and (is_own(database) or handle.is_in_block())):
        async with _new(database, fence, resources, once) as session:
            yield session
        return
    if not handle:
        raise in_autocommit_mode()
    with one_worker(database):
        async with handle.transaction(True):
            await present(handle, fence, resources, once)
            yield database


async def present(handle: Handle, fence: Fence, resources: list[str], once: bool) -> None:
    await handle.flush()
    await handle.run(fence.present_to_open(handle.dialect, resources, once))
    await handle.reload()


@asynccontextmanager
async def _new(database: Any, fence: Fence, resources: list[str], once: bool) -> AsyncIterator[Any]:
    async with _lent(database) as session:
        handle = handle_of(session)
        if handle.is_in_transaction():
            raise in_open_transaction()
        with one_worker(session):
            async with await _begin(handle, fence, resources, once):
                await handle.reload()
                scope = Scope(database, session, resources, asyncio.Lock(), None)
                handle.before_own_commit(lambda: scope.check_commit(fence))
                async with _block(scope):
                    yield session
                scope.require_success()
                if await handle.flush():
                    await handle.run(scope.check_commit(fence))


async def _begin(
    handle: Handle, fence: Fence, resources: list[str], once: bool, tries: int = MAX_TRIES
) -> AsyncExitStack:
    try:
        async with AsyncExitStack() as stack:
            await stack.enter_async_context(handle.transaction(False))
            await handle.run(fence.present(handle.dialect, resources, once))
            await handle.execute(MARK)
            return stack.pop_all()
    except Exception as error:
        if tries == 1 or not is_conflict(error):
            raise
    return await _begin(handle, fence, resources, once, tries - 1)


@asynccontextmanager
async def _block(scope: Scope) -> AsyncIterator[None]:
    try:
        with scope.running():
            yield
    finally:
        try:
            # Wait for nested calls that are still running in other tasks. After a rollback, they would write without a
            # guard.
            async with scope.turn:
                pass
        finally:
            scope.is_running = False

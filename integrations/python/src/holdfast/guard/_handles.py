"""Recognizes the handle of a database, and runs statements and transactions in the way of its library."""

from __future__ import annotations

import sys
import warnings
import weakref
from collections.abc import Callable, Iterator, Mapping
from contextlib import ExitStack, closing, contextmanager, nullcontext, suppress
from functools import partial
from types import FrameType
from typing import Any, Protocol, Union

from .._errors import InvalidArgument, UsageError
from .._leases import FencedWrite
from .._workers import Worker, as_task, current_worker
from ._drivers import PG_IN_FAILED_TRANSACTION, has_transaction, packages_of, transaction_test
from ._rules import Dialect, Fence, Query, Result, Steps


class _WithCursor(Protocol):
    def cursor(self) -> Any: ...


class _WithSavepoints(Protocol):
    def begin_nested(self) -> Any: ...


class _DjangoProxy(Protocol):
    def __getattr__(self, name: str, /) -> Any: ...


Database = Union[_WithCursor, _WithSavepoints, _DjangoProxy]

# `SELECT … FOR UPDATE` and `nextval` also assign a transaction id, but take no such lock on a table.
HAS_WRITTEN = Query(
    "SELECT txid_current_if_assigned() IS NOT NULL AND EXISTS (SELECT 1 FROM pg_locks JOIN pg_class ON oid = relation"
    " WHERE pid = pg_backend_pid() AND mode NOT IN ('AccessShareLock', 'RowShareLock')"
    " AND relkind IN ('r', 'p', 'f'))"
)

_NO_SUCH_SAVEPOINT = "3B001"

_blocks: dict[int, Worker] = {}  # the running fenced transactions, by the id of their connection


class Handle:
    """A connection of DB-API."""

    def __init__(self, database: Any, dialect: Dialect) -> None:
        self.database, self.dialect = database, dialect
        self.given = database
        """The object that the program has passed, which can be a proxy."""
        self.commits_reads = True

    def run(self, steps: Steps) -> None:
        try:
            query = next(steps)
            while True:
                query = steps.send(self.execute(query))
        except StopIteration:
            pass

    def execute(self, query: Query) -> Result:
        with closing(self.database.cursor()) as cursor:
            cursor.execute(query.sql, query.parameters)
            rows = cursor.fetchall() if query.has_rows else []
            return Result(cursor.rowcount, [list(it.values() if isinstance(it, Mapping) else it) for it in rows])

    @contextmanager
    def transaction(self) -> Iterator[bool]:
        """Runs a block in a transaction or a savepoint, and yields whether the end of the block commits."""
        with one_worker(self.database) as is_nested, ExitStack() as stack:
            is_own = not is_nested and self._takes_transaction(stack)
            stack.enter_context(self._committing() if is_own else self._savepoint())
            yield is_own

    def _takes_transaction(self, stack: ExitStack) -> bool:
        """Decides whether the guard ends the transaction."""
        return has_transaction(self.database) is False or not self._has_written()

    def _has_written(self) -> bool:
        return any(row[0] for row in self.execute(HAS_WRITTEN).rows)

    @contextmanager
    def _committing(self) -> Iterator[None]:
        try:
            yield
        except BaseException:
            with suppress(Exception):  # the first error explains a broken connection
                self.database.rollback()
            raise
        self.database.commit()

    @contextmanager
    def _savepoint(self) -> Iterator[None]:
        self.execute(Query("SAVEPOINT holdfast"))
        try:
            yield
        except BaseException:
            with suppress(Exception):
                self.execute(Query("ROLLBACK TO SAVEPOINT holdfast"))
                self.execute(Query("RELEASE SAVEPOINT holdfast"))
            raise
        try:
            self.execute(Query("RELEASE SAVEPOINT holdfast"))
        except Exception as error:
            if getattr(error, "pgcode", None) != _NO_SUCH_SAVEPOINT:
                raise
            self.database.rollback()
            raise _ended_by_block() from error

    def can_commit(self) -> bool:
        return True

    def keep_lock(self, fence: Fence, resource: str) -> None:
        """Tells the hold of a write that is not committed yet."""
        note_write(fence, resource, self.database)


def _ended_by_block() -> UsageError:
    return UsageError(
        "the block of fenced_transaction has committed or rolled back the transaction that it had joined. What it has"
        " committed is stored, and its later statements are not. Commit after the block",
        "",
        True,
    )


class _Psycopg2(Handle):
    def _takes_transaction(self, stack: ExitStack) -> bool:
        is_open = has_transaction(self.database)
        if is_open and (self.database.autocommit or self._has_written()):
            return False
        try:
            stack.enter_context(self.database)
        except sys.modules["psycopg2"].ProgrammingError:  # the only sign that the program is in `with connection:`
            return False
        if not is_open and not self.database.autocommit:
            stack.close()  # so that the block can use `with connection:` itself
        return takes_implicit(True) if is_open else True


class _Psycopg(Handle):
    def execute(self, query: Query) -> Result:
        database = self.database
        with database.cursor(row_factory=sys.modules["psycopg.rows"].tuple_row) as cursor:
            # A pipeline gets its results at the end of a block.
            with database.pipeline() if database.pgconn.pipeline_status else nullcontext():
                cursor.execute(query.sql, query.parameters)
            return Result(cursor.rowcount, [list(it) for it in cursor.fetchall()] if query.has_rows else [])

    @contextmanager
    def transaction(self) -> Iterator[bool]:
        database = self.database
        if database.pgconn.pipeline_status:
            with database.pipeline():
                pass  # the status is known only after the results of all queued statements
        with one_worker(database) as is_nested:
            is_own = not is_nested and not has_transaction(database)
            if not is_nested and is_implicit_in_psycopg(database):
                is_own = takes_implicit(not self._has_written())
            # A block of psycopg forbids `rollback()`, so it is only used where it is needed.
            with self._committing() if is_own and not database.autocommit else database.transaction():
                yield is_own


def is_implicit_in_psycopg(connection: Any) -> bool:
    in_block = getattr(connection, "_num_transactions", 1)
    return bool(has_transaction(connection)) and not connection.autocommit and not in_block


class _Django(Handle):
    @contextmanager
    def transaction(self) -> Iterator[bool]:
        is_own = self.database.get_autocommit()
        with sys.modules["django.db.transaction"].atomic(using=self.database.alias):
            yield is_own

    def can_commit(self) -> bool:
        """After an error that the block has caught, the last statement of the guard reports the rollback."""
        status = self.database.connection.info.transaction_status
        return not self.database.needs_rollback or status == PG_IN_FAILED_TRANSACTION

    def keep_lock(self, fence: Fence, resource: str) -> None:
        database = self.database
        if not fence.lease or any(it._from_testcase for it in getattr(database, "atomic_blocks", ())):
            return  # a `TestCase` never commits
        if not (database.in_atomic_block and database.commit_on_exit):
            note_write(fence, resource, database.connection)
        elif not any(isinstance(it, _OnCommit) and it.fence.lease is fence.lease for it in _hooks(database)):
            hook = _OnCommit(fence)
            database.on_commit(hook)
            database.run_on_commit[-1][0].clear()  # the program can continue after the rollback of a savepoint
            is_callers = partial(_is_current_in_django, database)
            add_write(fence, FencedWrite(resource, lambda: hook in _hooks(database), hook, is_callers))


def _hooks(database: Any) -> list[object]:
    """Django takes a hook from this list after the commit or the rollback."""
    return [it[1] for it in list(database.run_on_commit)]


def _is_current_in_django(database: Any) -> bool:
    return sys.modules["django.db"].connections[database.alias] is database


class _OnCommit:
    def __init__(self, fence: Fence) -> None:
        self.fence = fence

    def __call__(self) -> None:
        _release_after_commit(self.fence)


class _SqlAlchemyConnection(Handle):
    def execute(self, query: Query) -> Result:
        result = self.database.execute(sys.modules["sqlalchemy"].text(query.sql), query.parameters or {})
        return Result(0, [list(it) for it in result]) if query.has_rows else Result(result.rowcount, [])

    def _connection(self) -> Any:
        return self.database

    def _takes_transaction(self, stack: ExitStack) -> bool:
        if not self.database.in_transaction():
            return True
        # A `Connection` of version 1.4 has no `commit`, and begins no transaction by itself.
        is_explicit = self.database._trans_context_manager or not hasattr(self.database, "commit")
        if is_explicit or self.database.in_nested_transaction() or _is_variable(self.database.get_transaction()):
            return False
        return takes_implicit(self.commits_reads and not self._has_written())

    def _committing(self) -> Any:
        return super()._committing() if hasattr(self.database, "commit") else self.database.begin()

    @contextmanager
    def _savepoint(self) -> Iterator[None]:
        with self.database.begin_nested():
            try:
                yield
            except sys.modules["sqlalchemy"].exc.InvalidRequestError as error:
                if self.database.in_transaction():
                    raise
                raise _ended_by_block() from error

    def keep_lock(self, fence: Fence, resource: str) -> None:
        if not fence.lease:
            return
        connection = self._connection()
        transaction = connection.get_transaction()
        # With the isolation level AUTOCOMMIT, SQLAlchemy has a transaction that the database knows nothing of.
        if transaction is None or has_transaction(connection.connection.driver_connection) is False:
            return
        reference = weakref.ref(transaction)
        if all(it.transaction != reference for it in fence.lease.writes):
            is_callers = partial(_is_used_by_caller, weakref.ref(self.given), weakref.ref(self.database))
            add_write(
                fence, FencedWrite(resource, lambda: getattr(reference(), "is_active", False), reference, is_callers)
            )
            self._after_transaction(fence)

    def _after_transaction(self, fence: Fence) -> None:
        """The events of a `Connection` come before the commit, so they are of no use."""


def _is_used_by_caller(given: Callable[[], Any], database: Callable[[], Any]) -> bool:
    handle = given()
    if hasattr(handle, "session_factory"):
        with suppress(Exception):  # the function for the scope fails outside of a request
            session = handle.registry() if handle.registry.has() else None
            return session is not None and getattr(session, "sync_session", session) is database()
        return False
    return handle is not None and _is_variable(handle)


def _is_variable(value: object) -> bool:
    """Tells whether a running function of the program has the value as a variable, or as an attribute of its object."""
    frame: FrameType | None = sys._getframe(1)
    while frame:
        if frame.f_globals is globals():
            frame = frame.f_back
            continue
        variables = list(frame.f_locals.values())
        with suppress(AttributeError, KeyError):
            variables += object.__getattribute__(frame.f_locals["self"], "__dict__").values()
        if any(it is value for it in variables):
            return True
        frame = frame.f_back
    return False


class _SqlAlchemySession(_SqlAlchemyConnection):
    def _connection(self) -> Any:
        return self.database.connection()

    @contextmanager
    def transaction(self) -> Iterator[bool]:
        """A session can be bound to a connection that has a transaction. Its commit then leaves that one open."""
        session, bind = self.database, self.database.get_bind()
        if not (hasattr(bind, "in_transaction") and bind.in_transaction()):
            with super().transaction() as is_own:
                yield is_own
            return
        # A rollback of the session can end that transaction too, so the block always gets a savepoint.
        with one_worker(session) as is_nested:
            ends_session = not is_nested and self._takes_transaction(ExitStack())
            try:
                with session.begin_nested():
                    yield False
            except BaseException:
                if ends_session and self._owns_its_transactions():
                    with suppress(Exception):
                        session.rollback()
                raise
            if ends_session:
                session.commit()

    def _owns_its_transactions(self) -> bool:
        """Tells whether the session would commit the transaction or savepoint of each of its connections."""
        transaction = self.database.get_transaction()
        return transaction is not None and all(it[2] for it in transaction._connections.values())

    def _takes_transaction(self, stack: ExitStack) -> bool:
        session = self.database
        if not session.in_transaction():
            return True
        if session._trans_context_manager or session.in_nested_transaction() or _is_variable(session.get_transaction()):
            return False
        origin = getattr(session.get_transaction(), "origin", None)  # since version 2.0
        if origin and origin.name == "BEGIN":  # by a bare `begin()`, or by a `begin_nested()` that came first
            return takes_implicit(False)
        has_changes = session.new or session.deleted or any(map(session.is_modified, session.dirty))
        return takes_implicit(self.commits_reads and not has_changes and not self._has_written())

    def _has_written(self) -> bool:
        """A session can have a connection for each of several databases."""
        for connection in {it[0] for it in self.database.get_transaction()._connections.values()}:
            if (
                connection.dialect.name != "postgresql"
                or _SqlAlchemyConnection(connection, self.dialect)._has_written()
            ):
                return True
        return False

    def _after_transaction(self, fence: Fence) -> None:
        session = self.database
        if "holdfast" not in session.info:
            sys.modules["sqlalchemy"].event.listen(session, "after_transaction_end", _after_session_transaction)
        session.info.setdefault("holdfast", []).append(fence)


def _after_session_transaction(session: Any, transaction: Any) -> None:
    while transaction.parent is None and session.info.get("holdfast"):
        _release_after_commit(session.info["holdfast"].pop())


def _release_after_commit(fence: Fence) -> None:
    if fence.lease and not as_task(current_worker()):  # an event loop must not wait for the cluster
        fence.lease.leases.kept.release_finished(fence.token)


def takes_implicit(is_taken: bool) -> bool:
    """Warns of a transaction that a library has begun by itself, at an earlier statement of the program.

    After mere reads, synchronous programs rely on the commit by the guard. Otherwise the program must commit.
    """
    outcome = "It has only read, so the block commits it" if is_taken else "The block does not commit it"
    warnings.warn(
        f"fenced_transaction has found a transaction that no block has begun. {outcome}. End that transaction"
        " first, or begin it with a block such as `with session.begin():`, which then decides on the commit",
        RuntimeWarning,
        stacklevel=_level_of_program(),
    )
    return is_taken


def _level_of_program() -> int:
    frame, level = sys._getframe(1), 1
    while frame.f_back and frame.f_globals.get("__name__", "").startswith(("holdfast.", "contextlib")):
        frame, level = frame.f_back, level + 1
    return level


@contextmanager
def one_worker(connection: object) -> Iterator[bool]:
    """Yields whether the block is inside another one. The blocks of two workers would end each other's transaction."""
    key, worker = id(connection), current_worker()
    is_nested = _blocks.get(key) is worker
    if _blocks.setdefault(key, worker) is not worker:
        raise UsageError("another thread or task has a fenced transaction on this connection; give each its own one")
    try:
        yield is_nested
    finally:
        if not is_nested:
            del _blocks[key]


@contextmanager
def keeping_lock(fence: Fence, resource: str) -> Iterator[None]:
    """Lets a release inside the block of a fenced transaction wait for the end of that block."""
    is_running = True
    add_write(fence, FencedWrite(resource, lambda: is_running, fence))
    try:
        yield
    finally:
        is_running = False
        _release_after_commit(fence)


def note_write(fence: Fence, resource: str, connection: Any) -> None:
    """Lets the release warn if the driver is in a transaction then."""
    if fence.lease and has_transaction(connection):
        add_write(fence, FencedWrite(resource, transaction_test(connection), None))


def add_write(fence: Fence, write: FencedWrite) -> None:
    if fence.lease:
        with fence.lease.leases.lock:
            # Of the connections that cannot tell, the last one suffices for a warning.
            fence.lease.writes = [*(it for it in fence.lease.writes if it.transaction and it.is_open()), write]


def handle_of(database: Any) -> Handle:
    packages = packages_of(database)
    if is_async(database):
        raise InvalidArgument(f"database is {describe(database)}; import the guards for it from holdfast.guard.aio")
    if "django" in packages and hasattr(database, "vendor"):
        is_proxy = type(database).__name__.endswith("ConnectionProxy")  # it stands for the connection of each thread
        own = sys.modules["django.db"].connections[database.alias] if is_proxy else database
        return _Django(own, Dialect("format", database.vendor))
    if "sqlalchemy" in packages:
        if hasattr(database, "session_factory"):  # threads share a `scoped_session`, but not its session
            handle = handle_of(database())
            handle.given = database
            return handle
        if hasattr(database, "get_bind"):
            return _SqlAlchemySession(database, Dialect("named", database.get_bind().dialect.name, True))
        if hasattr(database, "in_transaction"):
            return _SqlAlchemyConnection(database, Dialect("named", database.dialect.name, True))
        if hasattr(database, "dbapi_connection"):  # from `raw_connection()`
            return handle_of(database.dbapi_connection)
    if "mysql.connector.pooling" in packages and hasattr(database, "cursor"):
        return handle_of(database._cnx)
    for package in packages if hasattr(database, "cursor") else []:
        if hasattr(sys.modules.get(package), "paramstyle"):
            kind = _Psycopg if "psycopg" in packages else _Psycopg2 if "psycopg2" in packages else Handle
            return kind(database, Dialect(sys.modules[package].paramstyle, package))
    raise InvalidArgument(
        f"database is {describe(database)}; it must be a DB-API connection, a Connection or Session of SQLAlchemy, or"
        " django.db.connection. Take a connection from a pool or an engine first"
    )


def is_async(database: object) -> bool:
    names = [f"{it.__module__}.{it.__name__}".lower() for it in type(database).__mro__]
    return any("async" in it or it.startswith("aio") for it in names)


def describe(database: object) -> str:
    return f"a {type(database).__module__}.{type(database).__name__}"

"""Recognizes the handle of a database, and runs statements and transactions in the way of its library."""

from __future__ import annotations

import sys
import weakref
from collections.abc import Iterator, Mapping
from contextlib import ExitStack, closing, contextmanager, nullcontext, suppress
from functools import partial
from typing import Any, Protocol, Union

from .._drivers import PG_IN_FAILED_TRANSACTION, describe, has_transaction, is_async, packages_of, transaction_test
from .._errors import InvalidArgument, UsageError
from .._holds import FencedWrite
from .._transactions import (
    Transaction,
    begin_in_connection,
    begin_in_session,
    connection_transaction,
    django_transaction,
    is_in_django_test,
    own_connection,
    session_transaction,
)
from .._workers import Worker, current_worker
from ._commits import leaves_commit, refuse_commit, refuse_savepoint, takes_implicit
from ._frames import is_used_by_caller, is_variable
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

BEGINS_TRANSACTION = Query("SELECT 1")  # otherwise a block of psycopg would begin one, and commit it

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
    def transaction(self, commit: bool | None = None) -> Iterator[bool]:
        """Runs a block in a transaction or a savepoint, and yields whether the end of the block commits."""
        with one_worker(self.database) as is_nested, ExitStack() as stack:
            is_own = self._commits(commit, is_nested, stack)
            stack.enter_context(self._committing() if is_own else self._savepoint())
            yield is_own

    def _commits(self, commit: bool | None, is_nested: bool, stack: ExitStack) -> bool:
        """Decides whether the guard ends the transaction."""
        if commit is None:
            return not is_nested and self._takes_transaction(stack)
        if commit and (is_nested or self._is_in_block(stack)):
            raise refuse_commit()
        if not commit and not is_nested and not self._begin():
            raise refuse_savepoint()
        return commit

    def _is_in_block(self, stack: ExitStack) -> bool:
        """Tells whether the library shows a transaction that the program has begun."""
        return False

    def _begin(self) -> bool:
        """Prepares a savepoint. Returns false if no transaction is open or begins by itself."""
        return bool(has_transaction(self.database)) or getattr(self.database, "autocommit", False) is not True

    def _takes_transaction(self, stack: ExitStack) -> bool:
        """Decides for a call without the argument `commit`."""
        if has_transaction(self.database) is False or not self._has_written():
            return True
        leaves_commit()
        return False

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

    def connection_id(self) -> int:
        return id(self.database)


def _ended_by_block() -> UsageError:
    return UsageError(
        "the block of fenced_transaction has committed or rolled back the transaction that it had joined. What it has"
        " committed is stored, and its later statements are not. Commit after the block",
        "",
        True,
    )


class _Psycopg2(Handle):
    def _enter(self, stack: ExitStack) -> bool:
        """Returns false inside `with connection:`, of which there is no other sign. Otherwise the stack commits."""
        is_open = has_transaction(self.database)
        try:
            stack.enter_context(self.database)
        except sys.modules["psycopg2"].ProgrammingError:
            return False
        if not is_open and not self.database.autocommit:
            stack.close()  # so that the block can use `with connection:` itself
        return True

    def _is_in_block(self, stack: ExitStack) -> bool:
        return bool(has_transaction(self.database) and self.database.autocommit) or not self._enter(stack)

    def _begin(self) -> bool:
        with ExitStack() as stack:
            has_one = super()._begin() or not self._enter(stack)
        return has_one

    def _takes_transaction(self, stack: ExitStack) -> bool:
        is_open = has_transaction(self.database)
        if is_open and not self.database.autocommit and self._has_written():
            leaves_commit()  # also inside `with connection:`, because the test for that would end the transaction
            return False
        if self._is_in_block(stack):
            return False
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
    def transaction(self, commit: bool | None = None) -> Iterator[bool]:
        database = self.database
        if database.pgconn.pipeline_status:
            with database.pipeline():
                pass  # the status is known only after the results of all queued statements
        with one_worker(database) as is_nested:
            is_own = self._commits(commit, is_nested, ExitStack())
            # A block of psycopg forbids `rollback()`, so it is only used where it is needed.
            with self._committing() if is_own and not database.autocommit else database.transaction():
                yield is_own

    def _is_in_block(self, stack: ExitStack) -> bool:
        return bool(has_transaction(self.database)) and not is_implicit_in_psycopg(self.database)

    def _begin(self) -> bool:
        if not has_transaction(self.database) and not self.database.autocommit:
            self.execute(BEGINS_TRANSACTION)
        return bool(has_transaction(self.database))

    def _takes_transaction(self, stack: ExitStack) -> bool:
        if is_implicit_in_psycopg(self.database):
            return takes_implicit(not self._has_written())
        return not has_transaction(self.database)


def is_implicit_in_psycopg(connection: Any) -> bool:
    in_block = getattr(connection, "_num_transactions", 1)
    return bool(has_transaction(connection)) and not connection.autocommit and not in_block


class _Django(Handle):
    @contextmanager
    def transaction(self, commit: bool | None = None) -> Iterator[bool]:
        database, atomic = self.database, sys.modules["django.db.transaction"].atomic
        is_own = database.get_autocommit()
        is_manual = not is_own and not database.in_atomic_block
        if commit is False and is_own:
            raise refuse_savepoint()
        if commit is None and is_manual:
            leaves_commit()
        with ExitStack() as stack:
            if commit and is_manual:
                stack.enter_context(self._committing())
            try:
                # A durable block refuses an outer one, except that of a `TestCase`.
                stack.enter_context(atomic(database.alias, durable=True) if commit else atomic(database.alias))
            except RuntimeError as error:
                if not commit or not database.in_atomic_block:
                    raise
                raise refuse_commit() from error
            yield is_own or bool(commit)

    def can_commit(self) -> bool:
        """After an error that the block has caught, the last statement of the guard reports the rollback."""
        status = self.database.connection.info.transaction_status
        return not self.database.needs_rollback or status == PG_IN_FAILED_TRANSACTION

    def keep_lock(self, fence: Fence, resource: str) -> None:
        database = self.database
        if not fence.hold or is_in_django_test(database):
            return  # a `TestCase` never commits
        transaction = django_transaction(database)
        if transaction:
            is_callers = partial(_is_current_in_django, database)
            add_write(fence, FencedWrite(resource, transaction.is_open, transaction, is_callers, self.connection_id()))
        else:
            note_write(fence, resource, database.connection)


def _is_current_in_django(database: Any) -> bool:
    return sys.modules["django.db"].connections[database.alias] is database


class _SqlAlchemyConnection(Handle):
    def execute(self, query: Query) -> Result:
        result = self.database.execute(sys.modules["sqlalchemy"].text(query.sql), query.parameters or {})
        return Result(0, [list(it) for it in result]) if query.has_rows else Result(result.rowcount, [])

    def _connection(self) -> Any:
        return self.database

    def _is_in_block(self, stack: ExitStack) -> bool:
        connection = self.database
        # A `Connection` of version 1.4 has no `commit`, and begins no transaction by itself.
        is_explicit = connection._trans_context_manager or not hasattr(connection, "commit")
        return bool(connection.in_transaction() and (is_explicit or connection.in_nested_transaction()))

    def _begin(self) -> bool:
        return begin_in_connection(self._connection())

    def _takes_transaction(self, stack: ExitStack) -> bool:
        if not self.database.in_transaction():
            return True
        if self._is_in_block(stack) or is_variable(self.database.get_transaction()):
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
        if not fence.hold:
            return
        connection = self._connection()
        # With the isolation level AUTOCOMMIT, SQLAlchemy has a transaction that the database knows nothing of.
        if connection.get_transaction() is None or has_transaction(connection.connection.driver_connection) is False:
            return
        transaction = connection_transaction(connection)
        is_callers = partial(is_used_by_caller, weakref.ref(self.given), weakref.ref(self.database))
        write = FencedWrite(resource, transaction.is_open, transaction, is_callers, self.connection_id())
        # A session that has joined the transaction of a connection, as in a test, ends before that transaction.
        has_joined = getattr(self.database, "bind", None) is connection
        add_write(fence, write._replace(can_change_worker=not has_joined))

    def connection_id(self) -> int:
        return id(self._connection().connection.driver_connection)


class _SqlAlchemySession(_SqlAlchemyConnection):
    def _connection(self) -> Any:
        return self.database.connection()

    @contextmanager
    def transaction(self, commit: bool | None = None) -> Iterator[bool]:
        """A session can be bound to a connection that has a transaction. Its commit then leaves that one open."""
        session, bind = self.database, self.database.get_bind()
        if not (hasattr(bind, "in_transaction") and bind.in_transaction()):
            with super().transaction(commit) as is_own:
                yield is_own
            return
        # A rollback of the session can end that transaction too, so the block always gets a savepoint.
        with one_worker(session) as is_nested:
            ends_session = self._commits(commit, is_nested, ExitStack())
            if commit and not (self._begin() and self._owns_its_transactions()):
                raise refuse_commit()
            try:
                with session.begin_nested():
                    if commit is None and ends_session and self._leaves_commit_to(bind):
                        leaves_commit()
                    yield False
            except BaseException:
                if ends_session and self._owns_its_transactions():
                    with suppress(Exception):
                        session.rollback()
                raise
            if ends_session:
                session.commit()

    def _leaves_commit_to(self, bind: Any) -> bool:
        """Tells whether the session has joined a transaction that no block has begun."""
        self._connection()
        return not self._owns_its_transactions() and not bind._trans_context_manager and hasattr(bind, "commit")

    def _owns_its_transactions(self) -> bool:
        """Tells whether the session would commit the transaction or savepoint of each of its connections."""
        transaction = self.database.get_transaction()
        return transaction is not None and all(it[2] for it in transaction._connections.values())

    def _is_in_block(self, stack: ExitStack) -> bool:
        session = self.database
        is_explicit = session._trans_context_manager or session.in_nested_transaction() or self._was_begun()
        return bool(session.in_transaction() and is_explicit)

    def _was_begun(self) -> bool:
        """Since version 2.0, a session shows a bare `begin()`, or a `begin_nested()` that came first."""
        origin = getattr(self.database.get_transaction(), "origin", None)
        return origin is not None and origin.name == "BEGIN"

    def _begin(self) -> bool:
        return begin_in_session(self.database) and super()._begin()

    def _takes_transaction(self, stack: ExitStack) -> bool:
        session = self.database
        if not session.in_transaction():
            return True
        if session._trans_context_manager or session.in_nested_transaction() or is_variable(session.get_transaction()):
            return False
        if self._was_begun():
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

    def keep_lock(self, fence: Fence, resource: str) -> None:
        super().keep_lock(fence, resource)
        if fence.hold and self.database.in_transaction():
            session_transaction(self.database).leases.add(fence.hold.lease)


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
    block = Transaction(lambda: is_running)
    add_write(fence, FencedWrite(resource, block.is_open, block))
    try:
        yield
    finally:
        is_running = False
        block.release_locks()


def note_write(fence: Fence, resource: str, connection: Any) -> None:
    """Lets the release warn if the driver is in a transaction then."""
    if fence.hold and has_transaction(connection):
        add_write(fence, FencedWrite(resource, transaction_test(connection), None))


def add_write(fence: Fence, write: FencedWrite) -> None:
    hold = fence.hold
    if hold:
        with hold.lease.lock:
            # One write is enough for a warning, so the new write replaces the earlier ones of its transaction. It also
            # replaces those without a transaction, whose driver does not say which transaction is open.
            others = [it for it in hold.writes if it.transaction not in (None, write.transaction) and it.is_open()]
            earlier = [it.is_accepted for it in hold.writes if it.transaction is write.transaction]
            hold.writes = [*others, write._replace(is_accepted=fence.has_found_row or any(earlier))]
        if write.transaction:
            write.transaction.leases.add(hold.lease)


def handle_of(database: Any) -> Handle:
    packages = packages_of(database)
    if is_async(database):
        raise InvalidArgument(f"database is {describe(database)}; import the guards for it from holdfast.guard.aio")
    if "django" in packages and hasattr(database, "vendor"):
        return _Django(own_connection(database), Dialect("format", database.vendor))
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

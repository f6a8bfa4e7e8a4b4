"""Recognizes the handle of a database, and runs statements and transactions in the way of its library."""

from __future__ import annotations

import sys
from collections.abc import Iterator, Mapping
from contextlib import ExitStack, closing, contextmanager, nullcontext, suppress
from typing import Any, Protocol, Union

from .. import _objects
from .._drivers import PG_IN_FAILED_TRANSACTION, describe, has_transaction, is_async, packages_of
from .._errors import InvalidArgument, UsageError
from .._holds import Hold
from .._transactions import (
    Transaction,
    begin_in_connection,
    begin_in_session,
    check_at_commit,
    django_transaction,
    is_in_django_test,
    own_connection,
    session_transaction,
)
from .._workers import Worker, current_worker
from ._commits import refuse_commit, refuse_guess, refuse_savepoint
from ._driver_transactions import note_write
from ._rules import Dialect, Fence, Query, Result, Steps, Update


class _WithCursor(Protocol):
    def cursor(self) -> Any: ...


class _WithSavepoints(Protocol):
    def begin_nested(self) -> Any: ...


class _DjangoProxy(Protocol):
    def __getattr__(self, name: str, /) -> Any: ...


Database = Union[_WithCursor, _WithSavepoints, _DjangoProxy]

BEGINS_TRANSACTION = Query("SELECT 1")  # otherwise a block of psycopg would begin one, and commit it

_NO_SUCH_SAVEPOINT = "3B001"

_blocks: dict[int, Worker] = {}  # the running fenced transactions, by the id of their connection


class Handle:
    """A connection of DB-API."""

    def __init__(self, database: Any, dialect: Dialect) -> None:
        self.database, self.dialect = database, dialect

    def update(self, update: Update) -> None:
        self.run(update.steps(self._note_write(update.fence.hold), self._is_in_transaction()))

    def present(self, fence: Fence, resources: list[str], once: bool) -> None:
        self.run(fence.present(self.dialect, resources, once, self._note_write(fence.hold)))

    def _is_in_transaction(self) -> bool:
        return has_transaction(self.database) is not False

    def _note_write(self, hold: Hold | None) -> Steps:
        return note_write(hold, self.database)

    def run(self, steps: Steps) -> None:
        with suppress(StopIteration):
            query = next(steps)
            while True:
                try:
                    result = self.execute(query)
                except Exception as error:  # noqa: BLE001 (the steps raise it, unless they expect it)
                    query = steps.throw(error)
                else:
                    query = steps.send(result)

    def execute(self, query: Query) -> Result:
        with closing(self.database.cursor()) as cursor:
            cursor.execute(query.sql, query.parameters)
            rows = cursor.fetchall() if query.has_rows else []
            return Result(cursor.rowcount, [list(it.values() if isinstance(it, Mapping) else it) for it in rows])

    @contextmanager
    def transaction(self, commit: bool | None = None) -> Iterator[None]:
        """Runs a block in a transaction or a savepoint."""
        with one_worker(self.database) as is_nested, ExitStack() as stack:
            is_own = self._commits(commit, is_nested, stack)
            stack.enter_context(self._committing() if is_own else self._savepoint())
            yield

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
        if not self._is_in_transaction():
            return True
        if self._is_in_block(stack):
            return False
        raise refuse_guess()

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
        if has_transaction(self.database) and not self.database.autocommit:
            raise refuse_guess()  # also inside `with connection:`, because the test for that would end the transaction
        return not self._is_in_block(stack)


class _Psycopg(Handle):
    def execute(self, query: Query) -> Result:
        database = self.database
        with database.cursor(row_factory=sys.modules["psycopg.rows"].tuple_row) as cursor:
            # A pipeline gets its results at the end of a block.
            with database.pipeline() if database.pgconn.pipeline_status else nullcontext():
                cursor.execute(query.sql, query.parameters)
            return Result(cursor.rowcount, [list(it) for it in cursor.fetchall()] if query.has_rows else [])

    @contextmanager
    def transaction(self, commit: bool | None = None) -> Iterator[None]:
        database = self.database
        if database.pgconn.pipeline_status:
            with database.pipeline():
                pass  # the status is known only after the results of all queued statements
        with one_worker(database) as is_nested:
            is_own = self._commits(commit, is_nested, ExitStack())
            # A block of psycopg forbids `rollback()`, so it is only used where it is needed.
            with self._committing() if is_own and not database.autocommit else database.transaction():
                yield

    def _is_in_block(self, stack: ExitStack) -> bool:
        return bool(has_transaction(self.database)) and not is_implicit_in_psycopg(self.database)

    def _begin(self) -> bool:
        if not has_transaction(self.database) and not self.database.autocommit:
            self.execute(BEGINS_TRANSACTION)
        return bool(has_transaction(self.database))


def is_implicit_in_psycopg(connection: Any) -> bool:
    in_block = getattr(connection, "_num_transactions", 1)
    return bool(has_transaction(connection)) and not connection.autocommit and not in_block


class _Django(Handle):
    @contextmanager
    def transaction(self, commit: bool | None = None) -> Iterator[None]:
        database, atomic = self.database, sys.modules["django.db.transaction"].atomic
        is_manual = not database.get_autocommit() and not database.in_atomic_block
        if commit is False and database.get_autocommit():
            raise refuse_savepoint()
        if commit is None and is_manual:
            raise refuse_guess()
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
            yield

    def can_commit(self) -> bool:
        """After an error that the block has caught, the last statement of the guard reports the rollback."""
        status = self.database.connection.info.transaction_status
        return not self.database.needs_rollback or status == PG_IN_FAILED_TRANSACTION

    def _is_in_transaction(self) -> bool:
        return bool(self.database.in_atomic_block)

    def _note_write(self, hold: Hold | None) -> Steps:
        if not hold or is_in_django_test(self.database):
            return  # a `TestCase` never commits
        transaction = django_transaction(self.database)
        if transaction:
            hold.add_write(transaction)
        else:
            yield from note_write(hold, self.database.connection)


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

    def _is_in_transaction(self) -> bool:
        return bool(self.database.in_transaction())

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

    def _note_write(self, hold: Hold | None) -> Steps:
        connection = self._connection()
        # With the isolation level AUTOCOMMIT, SQLAlchemy has a transaction that the database knows nothing of.
        is_open = has_transaction(connection.connection.driver_connection) is not False
        if hold and is_open and connection.get_transaction() is not None:
            hold.add_write(check_at_commit(connection))
        yield from ()


class _SqlAlchemySession(_SqlAlchemyConnection):
    def _connection(self) -> Any:
        return self.database.connection()

    def update(self, update: Update) -> None:
        session, hold = self.database, update.fence.hold
        if not hold:
            return super().update(update)
        update.fence.check()
        steps, grant = update.steps(self._note_write(hold), self._is_in_transaction()), hold.lease.orm_query
        states = _objects.selected(session, update, grant)
        _objects.check(session, states, grant, [*update.values, *update.add])
        self.run(steps)
        if update.is_claim:
            _objects.refresh(session, states, grant)

    def present(self, fence: Fence, resources: list[str], once: bool) -> None:
        if not fence.hold:
            return super().present(fence, resources, once)
        session, grant = self.database, fence.hold.lease.orm_query
        states = [it for it in session.identity_map.all_states() if not (it.expired or _objects.is_compared(it, grant))]
        _objects.check(session, [it for it in states if it.modified], grant)
        super().present(fence, resources, once)
        _objects.refresh(session, [it for it in states if it.persistent], grant)

    @contextmanager
    def transaction(self, commit: bool | None = None) -> Iterator[None]:
        """A session can be bound to a connection that has a transaction. Its commit then leaves that one open."""
        session, bind = self.database, self.database.get_bind()
        if not (hasattr(bind, "in_transaction") and bind.in_transaction()):
            with super().transaction(commit):
                yield
            return
        # A rollback of the session can end that transaction too, so the block always gets a savepoint.
        with one_worker(session) as is_nested:
            ends_session = self._commits(commit, is_nested, ExitStack())
            if commit and not (self._begin() and self._owns_its_transactions()):
                raise refuse_commit()
            if commit is None and ends_session and self._leaves_commit_to(bind):
                raise refuse_guess()
            try:
                with session.begin_nested():
                    yield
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
        return bool(session.in_transaction() and (session._trans_context_manager or session.in_nested_transaction()))

    def _commits(self, commit: bool | None, is_nested: bool, stack: ExitStack) -> bool:
        # Since version 2.0, a session shows a bare `begin()`, or a `begin_nested()` that came first.
        origin = getattr(self.database.get_transaction(), "origin", None)
        if commit and origin is not None and origin.name == "BEGIN":
            raise refuse_commit()
        return super()._commits(commit, is_nested, stack)

    def _begin(self) -> bool:
        return begin_in_session(self.database) and super()._begin()

    def _note_write(self, hold: Hold | None) -> Steps:
        yield from super()._note_write(hold)
        if hold and self.database.in_transaction():
            session_transaction(self.database).leases.add(hold.lease)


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
def keeping_lock(fence: Fence) -> Iterator[None]:
    """Lets a release inside the block of a fenced transaction wait for the end of that block."""
    is_running, worker = True, current_worker()
    block = Transaction(lambda: is_running, lambda: current_worker() is worker)
    if fence.hold:
        fence.hold.add_write(block)
    try:
        yield
    finally:
        is_running = False
        block.release_locks()


def handle_of(database: Any) -> Handle:
    packages = packages_of(database)
    if is_async(database):
        raise InvalidArgument(f"database is {describe(database)}; import the guards for it from holdfast.guard.aio")
    if "django" in packages and hasattr(database, "vendor"):
        return _Django(own_connection(database), Dialect("format", database.vendor))
    if "sqlalchemy" in packages:
        if hasattr(database, "session_factory"):  # threads share a `scoped_session`, but not its session
            return handle_of(database())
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

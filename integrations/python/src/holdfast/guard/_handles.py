"""Runs statements and transactions in the way of each library, and only through its public interface."""

from __future__ import annotations

import sys
from collections.abc import Callable, Iterator, Mapping
from contextlib import ExitStack, closing, contextmanager, nullcontext, suppress
from typing import Any, TypeVar, cast

from .._errors import InvalidArgument, UsageError
from ._drivers import describe, has_code, has_transaction, is_async, packages_of
from ._fence import ended_early, in_autocommit_mode
from ._models import DjangoModel, SqlAlchemyModel, SqlAlchemyName, Typed, not_a_table
from ._rows import RowGuard, Table
from ._sql import Dialect, Query, Result, Steps

_T = TypeVar("_T")

_TRANSACTION_IN_PROGRESS = 1568  # an error of MySQL


class Handle:
    """A connection of DB-API."""

    def __init__(self, database: Any, dialect: Dialect) -> None:
        self.database, self.dialect = database, dialect

    def run(self, steps: Steps[_T]) -> _T:
        try:
            query = next(steps)
            while True:
                try:
                    result = self.execute(query)
                except Exception as error:  # noqa: BLE001 (the steps raise it, or a clearer one)
                    query = steps.throw(error)
                else:
                    query = steps.send(result)
        except StopIteration as end:
            return cast(_T, end.value)

    def execute(self, query: Query) -> Result:
        with closing(self.database.cursor()) as cursor:
            cursor.execute(query.sql, query.parameters)
            rows = cursor.fetchall() if query.has_rows else []
            names = [it[0] for it in cursor.description] if rows else []
            return Result(cursor.rowcount, [dict(it if isinstance(it, Mapping) else zip(names, it)) for it in rows])

    def table(self, table: object) -> Table:
        if not isinstance(table, str):
            raise not_a_table(table)
        return Table(*table.split("."))

    def claim(self, guard: RowGuard) -> Any:
        self.flush()
        return guard.table.load(guard, self.run(guard.claim()))

    def write(self, guard: RowGuard) -> None:
        self.flush()
        self.run(guard.write())
        guard.table.reload(guard)

    def flush(self) -> bool:
        """Sends the changes of the ORM. Returns false if the program has itself committed through the library."""
        return True

    def expire(self) -> None:
        """Makes the ORM load its objects again."""

    def before_own_commit(self, check: Callable[[], Steps[None]]) -> None:
        """Runs a check if the program commits inside `transaction`. Only SQLAlchemy allows that."""

    def is_in_transaction(self) -> bool:
        if not self.dialect.is_mysql:
            return bool(has_transaction(self.database))
        # Ask the server, because MySQL drivers do not notice a transaction that has only read. This statement fails
        # inside a transaction.
        try:
            self.execute(Query("SET TRANSACTION READ WRITE"))
        except Exception as error:
            if has_code(error, _TRANSACTION_IN_PROGRESS):
                return True
            raise
        return False

    def is_in_block(self) -> bool:
        """Tells whether the program has certainly begun the open transaction, and so will end it."""
        return getattr(self.database, "autocommit", False) is True

    def require_transaction(self) -> None:
        """Refuses a connection whose next statement would commit itself."""
        if self.is_in_block() and not self.is_in_transaction():
            raise in_autocommit_mode()

    @contextmanager
    def transaction(self) -> Iterator[None]:
        # Send BEGIN and COMMIT as SQL, except in PostgreSQL without autocommit. In autocommit mode, the `commit` and
        # `rollback` methods of some drivers do nothing.
        uses_sql = not self.dialect.is_postgres or self.database.autocommit
        if uses_sql:
            self.execute(Query("BEGIN"))
        try:
            yield
            self.execute(Query("COMMIT")) if uses_sql else self.database.commit()
        except BaseException:
            with suppress(Exception):  # the first error explains a broken connection
                self.execute(Query("ROLLBACK")) if uses_sql else self.database.rollback()
            raise

    @contextmanager
    def savepoint(self) -> Iterator[None]:
        self.execute(Query("SAVEPOINT holdfast"))
        try:
            yield
        except BaseException:
            with suppress(Exception):
                self.execute(Query("ROLLBACK TO SAVEPOINT holdfast"))
                self.execute(Query("RELEASE SAVEPOINT holdfast"))
            raise
        self.execute(Query("RELEASE SAVEPOINT holdfast"))


class _Psycopg(Handle):
    def execute(self, query: Query) -> Result:
        """Runs a query with its own row factory, because the program can have set another one on the connection.

        In pipeline mode, it uses a nested pipeline block, because the results arrive only at the end of a block.
        """
        database = self.database
        with database.cursor(row_factory=sys.modules["psycopg.rows"].dict_row) as cursor:
            with database.pipeline() if database.pgconn.pipeline_status else nullcontext():
                cursor.execute(query.sql, query.parameters)
            return Result(cursor.rowcount, cursor.fetchall() if query.has_rows else [])


class _Django(Handle):
    def __init__(self, connection: Any) -> None:
        super().__init__(connection, Dialect("format", connection.vendor))
        self._transactions = sys.modules["django.db.transaction"]

    def table(self, table: object) -> Table:
        apps = sys.modules["django.apps"].apps
        if isinstance(table, type) and hasattr(table, "_meta"):
            return DjangoModel(self.database, table._meta.concrete_model, False)
        for model in apps.get_models() if apps.ready else ():
            if model._meta.db_table == table and not model._meta.proxy:
                return DjangoModel(self.database, model, True)
        return super().table(table)

    def flush(self) -> bool:
        if self.database.in_atomic_block and self._transactions.get_rollback(self.database.alias):
            raise UsageError("the transaction was rolled back, because its block has ignored the error of a statement")
        return True

    def is_in_transaction(self) -> bool:
        """Tells whether the program has an open transaction, without opening a connection.

        The atomic block of a `TestCase` does not count. To tell the two apart, this method enters a durable block,
        which Django refuses inside any atomic block except that of a `TestCase`.
        """
        if not self.database.in_atomic_block:
            return self.database.connection is not None and not self.database.get_autocommit()
        try:
            with self._transactions.atomic(self.database.alias, savepoint=False, durable=True):
                return False
        except RuntimeError:
            return True

    def is_in_block(self) -> bool:
        return bool(self.database.in_atomic_block)

    def require_transaction(self) -> None:
        if self.database.get_autocommit():
            raise in_autocommit_mode()

    def transaction(self) -> Any:
        if not self.database.in_atomic_block and not self.database.get_autocommit():
            raise UsageError("Django would not commit the transaction, because AUTOCOMMIT is off; switch it on")
        return self.savepoint()

    def savepoint(self) -> Any:
        return self._transactions.atomic(self.database.alias)


class _SqlAlchemyConnection(Handle):
    _begun: Any = None
    _check: Callable[[], Steps[None]] | None = None
    _is_committed = False

    def connection(self) -> Any:
        return self.database

    def execute(self, query: Query) -> Result:
        sqlalchemy = sys.modules["sqlalchemy"]
        parameters = [
            sqlalchemy.bindparam(name, it.value, type_=it.type)
            for name, it in dict(query.parameters).items()
            if isinstance(it, Typed)
        ]
        plain = {name: it for name, it in dict(query.parameters).items() if not isinstance(it, Typed)}
        result = self.database.execute(sqlalchemy.text(query.sql).bindparams(*parameters), plain)
        if query.sql.startswith(("INSERT INTO holdfast_fencing", "SELECT holdfast.present")):
            self._refuse_autocommit()
        return Result(0, [dict(it) for it in result.mappings()]) if query.has_rows else Result(result.rowcount, [])

    def _refuse_autocommit(self) -> None:
        """Raises an error if the driver's connection has no open transaction.

        With the isolation level AUTOCOMMIT, SQLAlchemy reports a transaction although the database has none.
        """
        if has_transaction(self.connection().connection.driver_connection) is False:
            raise in_autocommit_mode()

    def flush(self) -> bool:
        is_open = self._begun is None or self.database.get_transaction() is self._begun
        if not is_open and not self._is_committed:
            raise ended_early()
        return is_open

    def before_own_commit(self, check: Callable[[], Steps[None]]) -> None:
        self._check = check

    def _listeners(self) -> dict[str, Callable[[object], None]]:
        return {"commit": self._before_commit}

    def _before_commit(self, _: object) -> None:
        try:
            if self._check:
                self.run(self._check())
        except BaseException:
            # Roll back here, because SQLAlchemy sends no rollback after a failed commit.
            with suppress(Exception):
                self.database.connection.rollback()
            raise
        self._is_committed = True

    def is_in_transaction(self) -> bool:
        return bool(self.database.in_transaction())

    def is_in_block(self) -> bool:
        return bool(self.database.in_nested_transaction())

    def require_transaction(self) -> None:
        """Does nothing, because SQLAlchemy begins a transaction with the next statement."""

    @contextmanager
    def transaction(self) -> Iterator[None]:
        """Runs a block in a new transaction. If the block commits by itself, SQLAlchemy refuses further statements."""
        sqlalchemy = sys.modules["sqlalchemy"]
        with ExitStack() as stack:
            # Version 1.4 has no events for a connection from `engine.execution_options`, so its block cannot commit.
            with suppress(sqlalchemy.exc.InvalidRequestError):
                for listener in self._listeners().items():
                    sqlalchemy.event.listen(self.database, *listener)
                    stack.callback(sqlalchemy.event.remove, self.database, *listener)
            stack.enter_context(self.database.begin())
            self._begun = self.database.get_transaction()
            self.expire()
            yield
            self._check = None  # the guard has checked its own commit

    def savepoint(self) -> Any:
        return self.database.begin_nested()


class _SqlAlchemySession(_SqlAlchemyConnection):
    def _listeners(self) -> dict[str, Callable[[object], None]]:
        """Returns the listeners for a commit. They must ignore savepoints, which send the same events."""
        return {"before_commit": self._before_commit, "after_commit": self._after_commit}

    def _before_commit(self, _: object) -> None:
        if self._check and not self.database.in_nested_transaction():
            self.run(self._check())

    def _after_commit(self, _: object) -> None:
        self._is_committed = not self.database.in_nested_transaction()

    def connection(self) -> Any:
        return self.database.connection()

    def table(self, table: object) -> Table:
        if isinstance(table, str):
            return SqlAlchemyName(self.database, table)
        mapper = sys.modules["sqlalchemy"].inspect(table, raiseerr=False)
        if not hasattr(mapper, "local_table"):
            raise not_a_table(table)
        return SqlAlchemyModel(self.database, self.connection(), mapper)

    def flush(self) -> bool:
        if not super().flush():
            return False
        self.database.flush()
        return True

    def expire(self) -> None:
        self.database.expire_all()

    def is_in_transaction(self) -> bool:
        return super().is_in_transaction() or joins_outer_transaction(self.database)

    def is_in_block(self) -> bool:
        origin = getattr(self.database.get_transaction(), "origin", None)  # since version 2.0
        return super().is_in_block() or getattr(origin, "name", "") == "BEGIN"


test_transactions: list[object] = []
"""Is not empty during `holdfast.testing.rolling_back`."""


def joins_outer_transaction(session: Any) -> bool:
    """Tells whether a session is bound to a connection whose transaction outlasts the session's commit."""
    bind = session.bind
    return not test_transactions and hasattr(bind, "in_transaction") and bool(bind.in_transaction())


def own_handle(database: Any) -> Any:
    """Resolves a proxy, such as `django.db.connection` or a `scoped_session`, to the caller's connection or session."""
    if "django" in packages_of(database) and hasattr(database, "alias"):
        return sys.modules["django.db"].connections[database.alias] if _is_proxy(database) else database
    return database() if hasattr(database, "session_factory") else database


def _is_proxy(database: object) -> bool:
    return type(database).__name__.endswith("ConnectionProxy")


def is_source(database: Any) -> bool:
    """Tells whether it gives connections or sessions: a pool, an engine, a `sessionmaker` or a function."""
    if hasattr(database, "cursor") or hasattr(database, "session_factory"):
        return False
    return callable(database) or any(hasattr(database, it) for it in ("getconn", "dispose", "acquire"))


@contextmanager
def lent(database: Any) -> Iterator[Any]:
    """Yields a connection or session, which it borrows if `database` is a pool, an engine or a function.

    An error in returning it is ignored, because that error must not make a committed transaction look failed.
    """
    if not is_source(database):
        yield database
        return
    is_pool = hasattr(database, "getconn")
    connection = database.getconn() if is_pool else database() if callable(database) else database.connect()
    try:
        # With autocommit=False, a new connection of sqlite3 is in a transaction already, which is empty.
        is_always_open = "sqlite3" in packages_of(connection) and getattr(connection, "autocommit", None) is False
        if is_always_open and connection.in_transaction and not connection.total_changes:
            connection.execute("COMMIT")
        yield connection
    finally:
        with suppress(Exception):
            database.putconn(connection) if is_pool else connection.close()


def refuse_async(database: object) -> None:
    if is_async(database):
        raise InvalidArgument(f"database is {describe(database)}; use it with holdfast.aio and holdfast.guard.aio")


def handle_of(given: Any) -> Handle:
    refuse_async(given)
    database = own_handle(given)
    packages = packages_of(database)
    if "django" in packages and hasattr(database, "vendor"):
        return _Django(database)
    if "sqlalchemy" in packages:
        if hasattr(database, "get_bind"):
            return _SqlAlchemySession(database, Dialect("named", database.get_bind().dialect.name, True))
        if hasattr(database, "in_transaction") and hasattr(database, "dialect"):
            return _SqlAlchemyConnection(database, Dialect("named", database.dialect.name, True))
        if hasattr(database, "dbapi_connection"):  # from `raw_connection()`
            return handle_of(database.dbapi_connection)
    for package in packages if hasattr(database, "cursor") else []:
        if hasattr(sys.modules.get(package), "paramstyle"):
            kind = _Psycopg if "psycopg" in packages else Handle
            return kind(database, Dialect(sys.modules[package].paramstyle, package))
    raise InvalidArgument(
        f"database is {describe(database)}; it must be a DB-API connection, a Connection or Session of SQLAlchemy, or"
        " django.db.connection. Only a transaction of the guard also takes a pool, an engine or a sessionmaker"
    )

"""Storage guards: the database refuses the write of a holder whose lock has a newer one.

`database` is a DB-API connection, a `Connection` or `Session` of SQLAlchemy, or a connection of Django. The columns
and rules are those of the guards for Java and Node.js.
"""

from __future__ import annotations

import importlib
import sys
from collections.abc import Callable, Iterator, Mapping
from contextlib import closing, contextmanager
from typing import Any

from ._errors import InvalidArgument, RowMissing, StaleToken, UsageError
from ._held import HeldState

__all__ = ["RowMissing", "StaleToken", "fenced_transaction", "fenced_update"]

_MAX_TRIES = 3  # the row can be added or changed between the update and the query that explains its failure
_MARKERS = {"qmark": "?", "format": "%s", "pyformat": "%s", "numeric": ":{}", "named": ":p{}"}
_transactions: dict[int, object] = {}  # the running ones, by the id of their connection


def fenced_update(
    database: Any,
    held: HeldState | int,
    table: str,
    values: Mapping[str, object] | None = None,
    *,
    where: Mapping[str, object],
    add: Mapping[str, object] | None = None,
    once: bool = False,
    column: str = "last_fencing_token",
) -> None:
    """Updates one row and stores the token in it, or raises `StaleToken` or `RowMissing`. Does not commit.

    values: the new values by column. Without any, the call claims the row, so that earlier holders are refused.
    where: the values that select the row; None stands for NULL.
    add: numbers to add to columns.
    once: also refuses the same token, for a write that must not be repeated.
    """
    token, driver = _token(held), _driver(database)
    if not where or column.lower() in map(str.lower, [*(values or {}), *(add or {})]):
        raise InvalidArgument(f"`where` must select one row of {table}, and only the guard may set {column}")
    target, fence = ".".join(map(driver.quote, table.split("."))), driver.quote(column)
    assignments: dict[str, object] = {**(values or {})}
    assignments[column] = token
    for _ in range(_MAX_TRIES):
        sql = _Statement(driver)
        changes = [f"{driver.quote(name)} = {sql.bind(it)}" for name, it in assignments.items()]
        changes += [f"{driver.quote(name)} = {driver.quote(name)} + {sql.bind(it)}" for name, it in (add or {}).items()]
        # The cast prevents that tokens are compared as text. MySQL can read the target only in a derived table.
        count, _rows = sql.run(
            f"UPDATE {target} SET {', '.join(changes)} WHERE {sql.condition(where)}"
            f" AND ({fence} IS NULL OR CAST({fence} AS DECIMAL(19)) {'<' if once else '<='} {sql.bind(token)})"
            f" AND 1 = (SELECT n FROM (SELECT COUNT(*) AS n FROM {target} WHERE {sql.condition(where)}) matching)"
        )
        if count == 1:
            return
        if count != 0:
            raise UsageError(f"{count} rows of {table} were written, but `where` must select one; roll back", "", True)
        sql = _Statement(driver)
        not_from_snapshot = " FOR UPDATE" if driver.is_mysql else ""
        _count, rows = sql.run(f"SELECT {fence} FROM {target} WHERE {sql.condition(where)}{not_from_snapshot}")
        if len(rows) > 1:
            raise UsageError(f"`where` selects {len(rows)} rows of {table}, so none was written; use a unique key")
        if not rows:
            raise RowMissing(f"{table} has no row with the given {', '.join(where)}", "MISSING")
        newest = int(rows[0][0] or 0)
        if newest > token or (once and newest == token):
            raise _stale(table, token, newest)
    if driver.is_mysql and newest == token:
        return  # MySQL does not count a row that has these values already
    # The update sees the newer token and the query does not, because it reads from a snapshot.
    raise _stale(table, token, "a newer one")


@contextmanager
def fenced_transaction(
    database: Any, held: HeldState | int, resource: str | None = None, *, once: bool = False
) -> Iterator[None]:
    """Presents the token to PostgreSQL or raises `StaleToken`. Commits after the block, or rolls back after an error.

    It needs the schema of `holdfast guard postgres --install`. The resource is by default the name of the lock.
    """
    token, driver = _token(held), _driver(database)
    resources = [resource] if resource else sorted(held.names) if isinstance(held, HeldState) else []
    if not resources:
        raise InvalidArgument('a token needs a resource, as in fenced_transaction(database, token, "orders/42")')

    def present(again: bool) -> None:
        for name in resources:
            sql = _Statement(driver)
            _, rows = sql.run(f"SELECT holdfast.present({sql.bind(name)}, {sql.bind(token)}, {sql.bind(again)})")
            if rows[0][0] is not None:
                raise _stale(name, token, rows[0][0])

    with driver.transaction():
        present(again=not once)
        if not driver.run("SELECT current_setting('holdfast.presented', true)", [])[1][0][0]:
            raise UsageError("the connection is in autocommit mode, so the token would protect nothing; switch it off")
        yield
        try:
            present(again=True)
        except StaleToken as error:
            problem = f"the block has committed by itself, and token {token} has become stale since"
            raise StaleToken(f"{problem}; what it has committed is stored without the guard", "STALE", True) from error


def _token(held: HeldState | int) -> int:
    token = held.token if isinstance(held, HeldState) else held
    if type(token) is not int or token < 1:
        raise InvalidArgument(f"held is {held!r}; it must be a held lock or its token")
    return token


def _stale(resource: str, token: int, newest: object) -> StaleToken:
    cause = "has written already" if newest == token else f"is stale, and the newest one is {newest}"
    return StaleToken(f"the write to {resource} was refused: token {token} {cause}", "STALE")


class _Statement:
    """Collects the parameters of one statement, in the order of their markers."""

    def __init__(self, driver: _DbApi) -> None:
        self._driver = driver
        self._values: list[object] = []

    def bind(self, value: object) -> str:
        self._values.append(value)
        return _MARKERS[self._driver.style].format(len(self._values))

    def condition(self, where: Mapping[str, object]) -> str:
        tests = {name: "IS NULL" if it is None else "= " + self.bind(it) for name, it in where.items()}
        return " AND ".join(f"{self._driver.quote(name)} {test}" for name, test in tests.items())

    def run(self, sql: str) -> tuple[int, list[list[Any]]]:
        return self._driver.run(sql, self._values)


class _DbApi:
    def __init__(self, database: Any, style: str, product: str) -> None:
        self.database, self.style = database, style
        self.is_mysql = "mysql" in product.lower() or "mariadb" in product
        # SQLite takes an unknown name in double quotes for a string.
        self._quote = "`" if self.is_mysql or "sqlite" in product else '"'

    def quote(self, name: str) -> str:
        quoted = self._quote + name.replace(self._quote, 2 * self._quote) + self._quote
        return quoted.replace("%", "%%") if _MARKERS[self.style] == "%s" else quoted

    def parameters(self, values: list[object]) -> object:
        return {f"p{i}": it for i, it in enumerate(values, 1)} if self.style == "named" else values

    def run(self, sql: str, values: list[object]) -> tuple[int, list[list[Any]]]:
        """Returns the number of changed rows, and the rows of a query."""
        with closing(self.database.cursor()) as cursor:
            cursor.execute(sql, self.parameters(values))
            rows = cursor.fetchall() if cursor.description else []
            return cursor.rowcount, [list(it.values() if isinstance(it, Mapping) else it) for it in rows]

    def transaction(self) -> Any:
        return _alone(self.database, lambda: _committing(self.database))


class _Django(_DbApi):
    def transaction(self) -> Any:
        return importlib.import_module("django.db.transaction").atomic(using=self.database.alias)


class _SqlAlchemy(_DbApi):
    def quote(self, name: str) -> str:
        return super().quote(name).replace(":", r"\:")

    def run(self, sql: str, values: list[object]) -> tuple[int, list[list[Any]]]:
        result = self.database.execute(sys.modules["sqlalchemy"].text(sql), self.parameters(values))
        return result.rowcount, [list(it) for it in result] if result.returns_rows else []

    def transaction(self) -> Any:
        database = self.database
        if hasattr(database, "get_bind"):  # threads can share a `scoped_session`, but not its connection
            return _alone(database.connection(), lambda: _committing(database))
        # A `Connection` of version 1.4 has no `commit`.
        return super().transaction() if hasattr(database, "commit") else _alone(database, database.begin)


@contextmanager
def _alone(connection: object, transaction: Callable[[], Any]) -> Iterator[None]:
    """The end of a second block would also end the transaction of the first one, and with it the protection."""
    if _transactions.setdefault(id(connection), transaction) is not transaction:
        raise UsageError("this connection is in a fenced transaction already; use one connection for each")
    try:
        with transaction():
            yield
    finally:
        del _transactions[id(connection)]


@contextmanager
def _committing(database: Any) -> Iterator[None]:
    try:
        yield
    except BaseException:
        database.rollback()
        raise
    database.commit()


def _driver(database: Any) -> _DbApi:
    kinds = type(database).__mro__
    is_async = any("async" in f"{it.__module__}.{it.__name__}".lower() for it in kinds)
    for package in [] if is_async else [it.__module__.partition(".")[0] for it in kinds]:
        if package == "django" and hasattr(database, "vendor"):
            return _Django(database, "format", database.vendor)
        if package == "sqlalchemy" and hasattr(database, "get_bind"):
            return _SqlAlchemy(database, "named", database.get_bind().dialect.name)
        if package == "sqlalchemy" and hasattr(database, "in_transaction"):
            return _SqlAlchemy(database, "named", database.dialect.name)
        if hasattr(sys.modules.get(package), "paramstyle") and hasattr(database, "cursor"):
            return _DbApi(database, sys.modules[package].paramstyle, package)
    raise InvalidArgument(
        f"database is a {type(database).__name__}; it must be a synchronous DB-API connection, a Connection or Session"
        " of SQLAlchemy, or django.db.connection"
    )

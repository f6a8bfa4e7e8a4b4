"""The statements of the guards, and what their results mean. The same code serves threads and asyncio."""

from __future__ import annotations

import warnings
from collections.abc import Callable, Generator, Hashable, Mapping
from dataclasses import dataclass
from typing import Any, Generic, NamedTuple, TypeVar

from .._errors import HoldEnded, InvalidArgument, RowMissing, StaleToken, UsageError
from .._held import HeldState
from .._objects import old_read

_T = TypeVar("_T")

_MAX_TRIES = 3  # the row can be added or changed between the update and the query that explains its failure
_MAX_INT = 2**31 - 1
_RECORD_CHANGED, _UNKNOWN_VARIABLE = 1020, 1193  # errors of MariaDB
# A locking read then fails if the transaction has a snapshot, and that lacks the row's last change. A plain read could
# tell the same, but would open a snapshot itself. For MySQL, this is a comment.
_CHECK_SNAPSHOT = "/*M! SET STATEMENT innodb_snapshot_isolation=ON FOR */ "
_MARKERS = {"qmark": "?", "format": "%s", "pyformat": "%s", "numeric": ":{}", "named": ":p{}", "dollar": "${}"}
_POSTGRES = "postg", "psycopg", "pg8000", "asyncpg"
# It is a part of the update, so that it also counts in autocommit mode. `holdfast.present` sets the same limit.
_LIMIT_WAIT = (
    " AND (SELECT set_config('lock_timeout', COALESCE(NULLIF(current_setting('lock_timeout'), '0'), '20s'), true))"
    " IS NOT NULL"
)


class Dialect:
    """How a driver and its database want names and parameters."""

    def __init__(self, style: str, product: str, escapes_colons: bool = False) -> None:
        self.style, self.product, self._escapes_colons = style, product.lower(), escapes_colons
        self.is_mysql = "mysql" in self.product or "mariadb" in self.product
        self.is_sqlite = "sqlite" in self.product
        self.is_postgres = self.product.startswith(_POSTGRES)

    def quote(self, name: str) -> str:
        mark = "`" if self.is_mysql or self.is_sqlite else '"'  # SQLite takes an unknown "name" for a string
        quoted = mark + name.replace(mark, 2 * mark) + mark
        if self._escapes_colons:
            return quoted.replace(":", r"\:")
        return quoted.replace("%", "%%") if _MARKERS[self.style] == "%s" else quoted


class Query(NamedTuple):
    sql: str
    parameters: Any = ()

    @property
    def has_rows(self) -> bool:
        return self.sql.startswith(("SELECT", _CHECK_SNAPSHOT))


class Result(NamedTuple):
    changed: int
    rows: list[list[Any]]


Steps = Generator[Query, Result, None]


class _Statement:
    """Collects the parameters of one statement, in the order of their markers."""

    def __init__(self, dialect: Dialect) -> None:
        self._dialect = dialect
        self._values: list[object] = []

    def bind(self, value: object) -> str:
        self._values.append(value)
        return _MARKERS[self._dialect.style].format(len(self._values))

    def token(self, token: int) -> str:
        """asyncpg would refuse a number for a text column without the cast."""
        return f"CAST({self.bind(token)} AS bigint)" if self._dialect.is_postgres else self.bind(token)

    def condition(self, where: Mapping[str, object], prefix: str = "") -> str:
        tests = {name: "IS NULL" if it is None else "= " + self.bind(it) for name, it in where.items()}
        return " AND ".join(f"{prefix}{self._dialect.quote(name)} {test}" for name, test in tests.items())

    def query(self, sql: str) -> Query:
        is_named = self._dialect.style == "named"
        return Query(sql, {f"p{i}": it for i, it in enumerate(self._values, 1)} if is_named else self._values)


def _mysql_code(error: Exception) -> object:
    cause = getattr(error, "orig", error)  # SQLAlchemy wraps the error of the driver
    return getattr(cause, "errno", None) or next(iter(cause.args), None)


class Fence:
    """The token of a write, with its hold if the program has given one."""

    def __init__(self, held: HeldState | int) -> None:
        self._names = sorted(held.names) if isinstance(held, HeldState) else []
        token = held.token if isinstance(held, HeldState) else held
        if type(token) is not int or token < 1:
            raise InvalidArgument(f"held is {held!r}; it must be a held lock or its token")
        self.token = token
        # The child of a fork can work for its parent, and does not know whether that still holds the lock.
        self.hold = held._hold if isinstance(held, HeldState) and not held._lease.leases.route.is_inherited else None

    def is_held(self) -> bool:
        return self.hold is not None and self.hold.is_held()

    def is_first_write(self, target: Hashable) -> bool:
        """Tells whether only an earlier hold with the same token can have written a row or a resource."""
        return self.hold is not None and self.hold.written is not None and target not in self.hold.written

    def note_write(self, target: Hashable) -> None:
        if self.hold and self.hold.written is not None:
            self.hold.written.add(target)

    def check(self) -> None:
        if self.hold and not self.hold.is_held():
            error = HoldEnded(f"the write was refused, because {self.hold.error()}", "LOST")
            error.token = self.token
            raise error

    def stale(self, resource: str, newest: int | None) -> StaleToken:
        cause = f"is stale, and the newest one is {newest}" if newest else "is stale"
        if newest == self.token:
            cause = "has claimed it or has written already"
        error = StaleToken(f"the write to {resource} was refused: token {self.token} {cause}", "STALE")
        error.token, error.newest = self.token, newest
        return error

    def resources(self, dialect: Dialect, resource: str | None) -> list[str]:
        if dialect.is_mysql or dialect.is_sqlite:
            raise InvalidArgument(
                f"the database is {dialect.product}; only PostgreSQL has this guard. Use fenced_update"
            )
        if not resource and not self._names:
            raise InvalidArgument('a token needs a resource, as in fenced_transaction(database, token, "orders/42")')
        return [resource] if resource else self._names

    def present(self, dialect: Dialect, resources: list[str], once: bool, note_write: Steps) -> Steps:
        self.check()
        yield from self._present(dialect, resources, not once)
        if not (yield Query("SELECT current_setting('holdfast.presented', true)")).rows[0][0]:
            raise UsageError("the connection is in autocommit mode, so the token would protect nothing; switch it off")
        yield from note_write

    def confirm(self, dialect: Dialect, resources: list[str]) -> Steps:
        """Runs at the end of a block, which can have committed by itself."""
        self._check_unless_released()
        try:
            yield from self._present(dialect, resources, True)
        except StaleToken as error:
            problem = f"the block has committed by itself, and token {self.token} has become stale since"
            error.args = (f"{problem}; what it has committed is stored without the guard",)
            error.may_have_happened = True
            raise
        self._check_unless_released()

    def _check_unless_released(self) -> None:
        """A lock that the program has released in the block is kept until its end."""
        if self.hold and (self.hold.loss() or not self.hold.lease.is_live()):
            self.check()

    def _present(self, dialect: Dialect, resources: list[str], again: bool) -> Steps:
        for name in resources:
            sql = _Statement(dialect)
            accepts_equal = again or self.is_first_write(name)
            call = f"SELECT holdfast.present({sql.bind(name)}, {sql.token(self.token)}, {sql.bind(accepts_equal)})"
            newest = (yield sql.query(call)).rows[0][0]
            if newest is not None:
                raise self.stale(name, int(newest))
            self.note_write(name)


@dataclass
class Update:
    """A fenced update of one row."""

    dialect: Dialect
    fence: Fence
    table: str
    values: Mapping[str, object]
    where: Mapping[str, object]
    add: Mapping[str, object]
    once: bool
    column: str

    def __post_init__(self) -> None:
        if not isinstance(self.table, str):
            raise InvalidArgument(f"table is {self.table!r}; it must be the name of a table")
        if not self.where or self.column.lower() in map(str.lower, [*self.values, *self.add]):
            raise InvalidArgument(
                f"`where` must select one row of {self.table}, and only the guard may set {self.column}"
            )

    @property
    def is_claim(self) -> bool:
        return not (self.values or self.add)

    def condition(self, prefix: str) -> Query:
        sql = _Statement(self.dialect)
        return sql.query(sql.condition(self.where, prefix))

    def _row(self) -> Hashable:
        return self.table, self.column, frozenset((name, str(it)) for name, it in self.where.items())

    def steps(self, note_write: Steps, was_in_transaction: bool) -> Steps:
        try:
            yield from self._steps()
        except RowMissing:
            # The program can insert the row under the lock. A transaction that only this update has begun may never end.
            if self.fence.is_held() and (was_in_transaction or self.is_claim):
                yield from note_write
            raise
        yield from note_write

    def _steps(self) -> Steps:
        self.fence.check()
        row = self._row()
        self.once = self.once and not self.fence.is_first_write(row)
        for _ in range(_MAX_TRIES):
            if (yield from self._try_in_mysql() if self.dialect.is_mysql else self._try()):
                self.fence.note_write(row)
                yield from self._check_column()
                return
        # The update sees the newer token and the query does not, because it reads from a snapshot.
        raise self.fence.stale(self.table, None)

    def _try(self) -> Generator[Query, Result, bool]:
        if (yield from self._write()):
            return True
        self._judge((yield self._read()))
        return False

    def _try_in_mysql(self) -> Generator[Query, Result, bool]:
        """Locks the row first. A subquery would take a shared lock, and two writers would deadlock."""
        try:
            newest = self._judge((yield self._read()))
        except RowMissing:
            if self.fence.hold:
                yield Query("DO 0")  # PyMySQL notices the transaction only after a statement without rows
            raise
        # Without a transaction, the row is not locked, and can have a newer token by now.
        if not self.is_claim and 0 < newest < self.fence.token and newest > (yield from self._token_in_snapshot()):
            raise old_read(self.table, "the row has changed since the snapshot of this transaction")
        self.fence.check()
        if (yield from self._write()):
            return True
        return self._judge((yield self._read())) == self.fence.token  # MySQL does not count an unchanged row

    def _token_in_snapshot(self) -> Generator[Query, Result, int]:
        """Other servers show the snapshot only to a plain read. That opens one, so mere additions do without it."""
        read = self._read(" /*M! FOR UPDATE */") if self.values else self._read()
        try:
            rows = (yield Query(_CHECK_SNAPSHOT + read.sql, read.parameters)).rows
        except Exception as error:
            if _mysql_code(error) == _RECORD_CHANGED:
                return 0
            if _mysql_code(error) != _UNKNOWN_VARIABLE:
                raise
            rows = (yield self._read("") if self.values else self._read()).rows
        return int(rows[0][0] or 0) if rows else 0

    def _write(self) -> Generator[Query, Result, bool]:
        sql, quote, token = _Statement(self.dialect), self.dialect.quote, self.fence.token
        changes = [f"{quote(name)} = {sql.bind(it)}" for name, it in self.values.items()]
        changes += [f"{quote(name)} = {quote(name)} + {sql.bind(it)}" for name, it in self.add.items()]
        fence = quote(self.column)
        # The cast prevents that tokens are compared as text.
        text = (
            f"UPDATE {self._target()} SET {', '.join([*changes, f'{fence} = {sql.token(token)}'])}"
            f" WHERE {sql.condition(self.where)}"
            f" AND ({fence} IS NULL OR CAST({fence} AS DECIMAL(19)) {'<' if self.once else '<='} {sql.token(token)})"
        )
        if not self.dialect.is_mysql:
            text += f" AND 1 = (SELECT COUNT(*) FROM {self._target()} WHERE {sql.condition(self.where)})"
        changed = (yield sql.query(text + _LIMIT_WAIT if self.dialect.is_postgres else text)).changed
        if changed < 0:
            raise UsageError(f"the driver does not say whether {self.table} was written; roll back", "", True)
        if changed > 1:
            raise UsageError(f"{changed} rows of {self.table} were written, but `where` must select one", "", True)
        return changed == 1

    def _read(self, locking: str = " FOR UPDATE") -> Query:
        sql, locking = _Statement(self.dialect), locking if self.dialect.is_mysql else ""
        rows = f"{self._target()} WHERE {sql.condition(self.where)}"
        return sql.query(f"SELECT {self.dialect.quote(self.column)} FROM {rows}{locking}")

    def _judge(self, read: Result) -> int:
        """Returns the newest token of the row, if that permits the write."""
        if len(read.rows) > 1:
            several = f"{len(read.rows)} rows of {self.table}"
            raise UsageError(f"`where` selects {several}, so none was written; use a unique key")
        if not read.rows:
            raise RowMissing(f"{self.table} has no row with the given {', '.join(self.where)}", "MISSING")
        newest = int(read.rows[0][0] or 0)
        if newest > self.fence.token or (self.once and newest == self.fence.token):
            raise self.fence.stale(self.table, newest)
        return newest

    def _check_column(self) -> Steps:
        """MySQL without strict mode and SQLite store another number if the token does not fit."""
        token = self.fence.token
        if token <= _MAX_INT or not (self.dialect.is_mysql or self.dialect.is_sqlite):
            return
        if not self.where.keys().isdisjoint([*self.values, *self.add]):
            return  # the condition no longer selects the row
        for (stored,) in (yield self._read()).rows[:1]:
            if int(stored or 0) < token or (isinstance(stored, float) and stored != token):
                problem = f"{self.column} of {self.table} has stored token {token} as {stored}"
                raise UsageError(f"{problem}, so it would accept late writes; make it a bigint", "", True)

    def _target(self) -> str:
        return ".".join(map(self.dialect.quote, self.table.split(".")))


class Block(Generic[_T]):
    """The result of `fenced_transaction`, which warns if no block uses it."""

    def __init__(self, create: Callable[[], _T]) -> None:
        self._create, self._is_used = create, False

    def begin(self) -> _T:
        self._is_used, self.running = True, self._create()
        return self.running

    def __del__(self) -> None:
        if not self._is_used:
            problem = "fenced_transaction was called without `with`, so it has presented no token"
            warnings.warn(f"{problem}; write a block, or call `present`", RuntimeWarning, stacklevel=2)

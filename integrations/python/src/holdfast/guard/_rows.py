"""The guard with a column for the token: claim the row, read it, write it."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from .._errors import InvalidArgument, RowMissing, UsageError
from ._fence import Fence
from ._sql import Dialect, Query, Statement, Steps

_MAX_TRIES = 3  # the row can be added or changed between the update and the query that explains its failure
_MAX_INT = 2**31 - 1


class Condition(NamedTuple):
    name: str
    operator: str
    value: object


class Table:
    """A table that a program has named by a text. The subclasses for models translate names and values."""

    def __init__(self, *path: str) -> None:
        self.path, self.title = path, ".".join(path)

    def column(self, name: str) -> str:
        return name

    def value(self, name: str, value: object) -> object:
        return value

    def load(self, guard: RowGuard, row: dict[str, Any]) -> Any:
        """Returns the result of a claim."""
        return row

    def reload(self, guard: RowGuard) -> None:
        """Refreshes what the ORM has loaded from the row."""


@dataclass
class RowGuard:
    """One claim or write."""

    dialect: Dialect
    fence: Fence
    table: Table
    where: Mapping[str, object]
    column: str
    values: Mapping[str, object] = field(default_factory=dict)
    add: Mapping[str, object] = field(default_factory=dict)
    needs_claim: bool = False
    once: bool = False

    def __post_init__(self) -> None:
        if not self.where or self.column.lower() in map(str.lower, [*self.values, *self.add]):
            raise InvalidArgument(
                f"`where` must select one row of {self.table.title}, and only the guard may set {self.column}"
            )
        self.conditions = [_condition(*it) for it in self.where.items()]
        self.key = [
            Condition(name, "=", self.values.get(name, value))
            for name, operator, value in self.conditions
            if operator == "=" and name not in self.add
        ]
        """The conditions that still select the row after the write."""

    def claim(self) -> Steps[dict[str, Any]]:
        yield from self.write()
        row = self._accepted((yield self.select(self.conditions, "*, ")).rows)
        del row["holdfast_token"]
        return row

    def write(self) -> Steps[None]:
        token, is_mysql = self.fence.token, self.dialect.is_mysql
        self.fence.check()
        # In MySQL, check the row with a separate locking query first. A subquery in the update would take a shared lock
        # before the exclusive one, and two writers would deadlock.
        before = _token(self._accepted((yield self.select(self.conditions)).rows)) if is_mysql else 0
        for _ in range(_MAX_TRIES):
            if (yield from self._update()):
                return (yield from self._check_column())
            newest = _token(self._accepted((yield self.select(self.conditions)).rows))
            if is_mysql and before == newest == token:
                return None  # MySQL does not count a row that has the new values already
            before = newest
        cause = "the row has changed during each try, or a trigger or a policy skips the update"
        raise UsageError(f"nothing was written to {self.table.title}: {cause}")

    def _update(self) -> Steps[bool]:
        self.fence.check()
        sql, token, fence = Statement(self.dialect), self.fence.token, self.dialect.quote(self.column)
        changes = [f"{self._name(name)} = {self._bind(sql, name, it)}" for name, it in self.values.items()]
        changes += [f"{self._name(n)} = {self._name(n)} + {self._bind(sql, n, it)}" for n, it in self.add.items()]
        comparison = "=" if self.needs_claim else "<" if self.once else "<="
        # Cast the stored token to a number, so that tokens in a text column are not compared as text.
        text = (
            f"UPDATE {self._target()} SET {', '.join([*changes, f'{fence} = {sql.token(token)}'])}"
            f" WHERE {self._matches(sql, self.conditions)}"
            f" AND COALESCE(CAST({fence} AS DECIMAL(19)), 0) {comparison} {sql.token(token)}"
        )
        if not self.dialect.is_mysql:
            text += f" AND 1 = (SELECT COUNT(*) FROM {self._target()} WHERE {self._matches(sql, self.conditions)})"
        changed = (yield sql.query(text)).changed
        if changed not in (0, 1):
            count = f"{changed} rows of {self.table.title}"
            raise UsageError(f"the driver reports that {count} were written instead of one; roll back", "", True)
        return changed == 1

    def select(self, conditions: list[Condition], columns: str = "") -> Query:
        """Builds the query that reads the matching rows, at most two.

        In MySQL, the query uses FOR UPDATE. A plain read would see an old snapshot of the transaction, or would begin a
        snapshot that makes the later reads of the application out of date.
        """
        sql, locking = Statement(self.dialect), " FOR UPDATE" if self.dialect.is_mysql else ""
        rows = f"{self._target()} WHERE {self._matches(sql, conditions)}"
        token = f"{self.dialect.quote(self.column)} AS holdfast_token"
        return sql.query(f"SELECT {columns}{token} FROM {rows} LIMIT 2{locking}")

    def _accepted(self, rows: list[dict[str, Any]]) -> dict[str, Any]:
        """Returns the row, or raises the reason why it refuses the token."""
        title, token = self.table.title, self.fence.token
        if len(rows) > 1:
            raise UsageError(f"`where` selects several rows of {title}, so none was written; use a unique key")
        if not rows:
            raise RowMissing(f"{title} has no row with the given {', '.join(self.where)}", "MISSING")
        newest = _token(rows[0])
        if newest > token or (self.once and newest == token):
            raise self.fence.stale(title, newest)
        if self.needs_claim and newest != token:
            raise UsageError(
                f"nothing was written: token {token} has not claimed the row of {title}. Call `claim` before you read"
                " the row. If the write depends on no read, call `overwrite`. `locks.transaction` needs neither"
            )
        return rows[0]

    def _check_column(self) -> Steps[None]:
        """Raises an error if the token column is too small for the token that was just written.

        SQLite, and MySQL without strict mode, silently store another number if the token does not fit.
        """
        token = self.fence.token
        if token <= _MAX_INT or self.needs_claim or self.dialect.is_postgres or not self.key:
            return
        rows = (yield self.select(self.key)).rows
        if len(rows) == 1 and _token(rows[0]) < token:
            problem = f"{self.column} of {self.table.title} has stored token {token} as {_token(rows[0])}"
            raise UsageError(f"{problem}, so it would accept late writes; make it a bigint", "", True)

    def _matches(self, sql: Statement, conditions: list[Condition]) -> str:
        return " AND ".join(
            f"{self._name(name)} IS {'' if operator == '=' else 'NOT '}NULL"
            if value is None
            else f"{self._name(name)} {operator} {self._bind(sql, name, value)}"
            for name, operator, value in conditions
        )

    def _bind(self, sql: Statement, name: str, value: object) -> str:
        return sql.bind(self.table.value(name, value))

    def _name(self, name: str) -> str:
        return self.dialect.quote(self.table.column(name))

    def _target(self) -> str:
        return ".".join(map(self.dialect.quote, self.table.path))


def _condition(key: str, value: object) -> Condition:
    parts = re.fullmatch(r"(.+?) *(<=|>=|!=|<|>)", key)
    condition = Condition(parts[1], parts[2], value) if parts else Condition(key, "=", value)
    if value is None and condition.operator not in ("=", "!="):
        raise InvalidArgument(f"the value of {key!r} is None; it must be one that can be compared")
    return condition


def _token(row: dict[str, Any]) -> int:
    return int(row["holdfast_token"] or 0)

"""Builds statements. A guard is a generator of queries, so the same code serves threads and asyncio."""

from __future__ import annotations

from collections.abc import Generator
from typing import Any, NamedTuple, TypeVar

_T = TypeVar("_T")

_MARKERS = {"qmark": "?", "format": "%s", "pyformat": "%s", "numeric": ":{}", "named": ":p{}", "dollar": "${}"}


class Dialect:
    """How a driver and its database want names and parameters."""

    def __init__(self, style: str, product: str, escapes_colons: bool = False) -> None:
        self.style, self.product, self._escapes_colons = style, product.lower(), escapes_colons
        self.is_mysql = "mysql" in self.product or "mariadb" in self.product
        self.is_sqlite = "sqlite" in self.product
        self.is_postgres = self.product.startswith(("postg", "psycopg", "pg8000", "asyncpg"))

    def quote(self, name: str) -> str:
        # Use backticks in SQLite too, because SQLite treats an unknown name in double quotes as a string.
        mark = "`" if self.is_mysql or self.is_sqlite else '"'
        quoted = mark + name.replace(mark, 2 * mark) + mark
        if self._escapes_colons:
            return quoted.replace(":", r"\:")
        return quoted.replace("%", "%%") if _MARKERS[self.style] == "%s" else quoted


class Query(NamedTuple):
    sql: str
    parameters: Any = ()

    @property
    def has_rows(self) -> bool:
        return self.sql.startswith("SELECT")


class Result(NamedTuple):
    changed: int
    rows: list[dict[str, Any]]


Steps = Generator[Query, Result, _T]


class Statement:
    """Collects the parameters of one statement, in the order of their markers."""

    def __init__(self, dialect: Dialect) -> None:
        self._dialect = dialect
        self._values: list[object] = []

    def bind(self, value: object) -> str:
        self._values.append(value)
        return _MARKERS[self._dialect.style].format(len(self._values))

    def token(self, token: int) -> str:
        """Binds a token. In PostgreSQL, it adds a cast, without which asyncpg refuses a number for a text column."""
        return f"CAST({self.bind(token)} AS bigint)" if self._dialect.is_postgres else self.bind(token)

    def query(self, sql: str) -> Query:
        is_named = self._dialect.style == "named"
        return Query(sql, {f"p{i}": it for i, it in enumerate(self._values, 1)} if is_named else self._values)

"""What the connection of a database driver says about its transaction, without a statement."""

from __future__ import annotations

import sys
from typing import Any

_PG_IN_STATEMENT = 1
_PG_IN_TRANSACTION = 2
PG_IN_FAILED_TRANSACTION = 3
_MYSQL_IN_TRANSACTION = 1


def packages_of(value: object) -> list[str]:
    """Returns the modules of its class and base classes, each followed by the packages that contain it."""
    paths = [it.__module__.split(".") for it in type(value).__mro__]
    return [".".join(path[:length]) for path in paths for length in range(len(path), 0, -1)]


def is_async(database: object) -> bool:
    names = [f"{it.__module__}.{it.__name__}".lower() for it in type(database).__mro__]
    return any("async" in it or it.startswith("aio") for it in names)


def describe(database: object) -> str:
    return f"a {type(database).__module__}.{type(database).__name__}"


def next_orm_query() -> int:
    """SQLAlchemy numbers its queries, and each object has the number of the one that has loaded it as its `runid`."""
    return int(getattr(sys.modules.get("sqlalchemy.orm.loading"), "_new_runid", int)())


def has_transaction(connection: Any, or_statement: bool = False) -> bool | None:
    """Returns None for a driver that does not tell. While a statement runs, psycopg gives `or_statement`."""
    packages = packages_of(connection)
    try:
        if "psycopg" in packages or "psycopg2" in packages:
            status = connection.info.transaction_status
            is_open = status in (_PG_IN_TRANSACTION, PG_IN_FAILED_TRANSACTION)
            return or_statement if status == _PG_IN_STATEMENT else is_open
        if "asyncpg" in packages:
            return bool(connection.is_in_transaction())
        if "pymysql" in packages or "aiomysql" in packages:
            return bool(connection.server_status & _MYSQL_IN_TRANSACTION)
        if "MySQLdb" in packages:  # it has no status
            return bool(connection.open and not connection.get_autocommit())
        if "sqlite3" in packages or "mysql.connector" in packages:
            return bool(connection.in_transaction)
    except Exception:  # noqa: BLE001 (each driver has its own error for a closed or returned connection)
        return False
    return False if getattr(connection, "autocommit", False) is True else None

"""Recognizes the objects of database libraries, without importing a library."""

from __future__ import annotations

from typing import Any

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


def has_transaction(connection: Any) -> bool | None:
    """Tells whether a connection is in a transaction, or returns None if its driver does not tell.

    The drivers for MySQL notice only a transaction that has written.
    """
    packages = packages_of(connection)
    if "psycopg" in packages or "psycopg2" in packages:
        return bool(connection.info.transaction_status)
    if "asyncpg" in packages:
        return bool(connection.is_in_transaction())
    if "pymysql" in packages or "aiomysql" in packages:
        return bool(connection.server_status & _MYSQL_IN_TRANSACTION)
    if "MySQLdb" in packages:
        return not connection.get_autocommit()
    return getattr(connection, "in_transaction", None)


def has_code(error: BaseException, *codes: object) -> bool:
    """Tells whether a driver's error has one of the given SQL states or error numbers.

    The causes of the error are checked too, because Django and SQLAlchemy wrap the errors of the driver.
    """
    found = [getattr(error, it, None) for it in ("sqlstate", "pgcode", "errno")] + list(error.args[:1])
    return any(it in codes for it in found) or (error.__cause__ is not None and has_code(error.__cause__, *codes))

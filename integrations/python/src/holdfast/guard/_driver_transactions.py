"""Finds the transaction of a plain driver. Its end is seen without a statement, because any thread must see it."""

from __future__ import annotations

import os
import re
import socket
import weakref
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from typing import Any

from .._drivers import has_transaction, packages_of
from .._holds import Hold
from .._transactions import Transaction, intercept
from ._rules import Query, Steps

_ENDS = re.compile(r"\s*(commit|rollback(?!\s+(work\s+)?to\b)|begin|start\s+transaction)\b", re.IGNORECASE)

_marked: weakref.WeakValueDictionary[str, Transaction] = weakref.WeakValueDictionary()
_running: weakref.WeakKeyDictionary[Any, Transaction] = weakref.WeakKeyDictionary()  # by connection


def note_write(hold: Hold | None, connection: Any) -> Steps:
    """Tells a hold of the open transaction, if there is one."""
    if not hold:
        return
    packages, is_open, transaction = packages_of(connection), has_transaction(connection), None
    if is_open and not {"psycopg", "psycopg2", "asyncpg"}.isdisjoint(packages):
        transaction = _marked.get(_application_name(connection))
        if not transaction:
            mark = f"holdfast:{os.urandom(6).hex()}"
            yield Query(
                f"SELECT set_config('application_name', '{mark} ' || current_setting('application_name'), true)"
            )
            transaction = _Postgres(connection)
            if _application_name(connection).startswith(mark):
                _marked[_application_name(connection)] = transaction
    elif is_open and "sqlite3" in packages:
        if getattr(connection, "autocommit", None) is not False:  # in that mode, it is always in a transaction
            transaction = _marked.setdefault(
                str(id(connection)), Transaction(lambda: bool(has_transaction(connection)))
            )
    elif is_open or (is_open is None and getattr(connection, "autocommit", None) is False):
        with suppress(TypeError):  # an unknown driver can forbid changes of its objects
            transaction = _running.get(connection) or _observe(connection)
    if transaction:
        hold.add_write(transaction)


def _reference(connection: Any) -> Callable[[], Any]:
    """A connection that the program has dropped must be closed."""
    try:
        return weakref.ref(connection)
    except TypeError:
        return lambda: connection


def _application_name(connection: Any) -> str:
    try:
        if hasattr(connection, "get_settings"):
            return "" if connection.is_closed() else str(connection.get_settings().application_name)
        return "" if connection.closed else str(connection.info.parameter_status("application_name"))
    except Exception:  # noqa: BLE001 (each driver has its own error for a closed or returned connection)
        return ""


class _Postgres(Transaction):
    """The server tells the driver of each change of `application_name`, and resets it when the transaction ends."""

    def __init__(self, connection: Any) -> None:
        reference, name = _reference(connection), _application_name(connection)
        # A proxy can hide the change, so that only the status is left.
        is_marked = name.startswith("holdfast:")
        super().__init__(
            lambda: _application_name(reference()) == name if is_marked else bool(has_transaction(reference()))
        )
        self._connection = reference

    def prevent_commit(self) -> bool:
        """Lets the connection send nothing more. A commit that is under way still gets its answer."""
        if not self.is_open():
            return False
        with suppress(Exception):  # the connection has just ended
            it = self._connection()
            source = it._transport.get_extra_info("socket") if hasattr(it, "get_settings") else it
            channel = socket.socket(fileno=source.fileno())
            try:
                channel.shutdown(socket.SHUT_WR)
            finally:
                channel.detach()
        return True


def _observe(connection: Any) -> Transaction:
    """The drivers for MySQL are classes of Python, so the calls that end a transaction can be intercepted."""
    for method in ("commit", "rollback", "begin", "close", "query", "cmd_query"):
        intercept(connection, method, partial(_around, method))
    reference = weakref.ref(connection)

    def is_open() -> bool:
        it = reference()
        return it is not None and _running.get(it) is transaction and has_transaction(it) is not False

    transaction = _running[connection] = Transaction(is_open)
    return transaction


def _around(method: str, connection: Any, call: Callable[[], object], arguments: tuple[Any, ...]) -> object:
    transaction, verb = _running.get(connection), method
    if transaction and method.endswith("query"):
        text = arguments[0][:80] if arguments else ""
        found = _ENDS.match(text if isinstance(text, str) else bytes(text).decode("latin-1"))
        verb = found[1].lower() if found else ""
    if not transaction or not verb:
        return call()
    try:
        commits = verb not in ("rollback", "close") and transaction.is_open()
        return transaction.check_before(call, connection.rollback) if commits else call()
    finally:
        _running.pop(connection, None)
        transaction.release_locks()

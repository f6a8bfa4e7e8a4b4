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
from .._errors import LockLost
from .._holds import Hold
from .._transactions import Transaction, intercept
from ._rules import Query, Steps

_ENDS = re.compile(r"\s*(commit|rollback(?!\s+(work\s+)?to\b)|begin|start\s+transaction)\b", re.IGNORECASE)

# The calls that end a transaction without a commit. A pool resets each connection that returns to it.
_DISCARDS = "rollback", "close", "disconnect", "reconnect", "cmd_reset_connection", "cmd_change_user"
_MARK = "holdfast:"

_open: weakref.WeakValueDictionary[object, Transaction] = weakref.WeakValueDictionary()  # by mark, and id of connection
_running: weakref.WeakKeyDictionary[Any, Transaction] = weakref.WeakKeyDictionary()  # by connection


def note_write(hold: Hold | None, connection: Any) -> Steps:
    """Tells a hold of the open transaction, if there is one."""
    if not hold:
        return
    packages, is_open, transaction = packages_of(connection), has_transaction(connection), None
    if is_open and not {"psycopg", "psycopg2", "asyncpg"}.isdisjoint(packages):
        transaction = _find(_application_name(connection)) or _find(id(connection))
        if not transaction:
            mark, earlier_name = _MARK + os.urandom(6).hex(), _application_name(connection)
            yield Query(
                f"SELECT set_config('application_name', '{mark} ' || current_setting('application_name'), true)"
            )
            transaction = _open[id(connection)] = _Postgres(connection, mark, earlier_name)
            if _application_name(connection) != earlier_name:
                _open[_application_name(connection)] = transaction
    elif is_open and "sqlite3" in packages:
        if getattr(connection, "autocommit", None) is not False:  # in that mode, it is always in a transaction
            transaction = _open[id(connection)] = _find(id(connection)) or _Sqlite(connection)
    elif is_open or (is_open is None and getattr(connection, "autocommit", None) is False):
        with suppress(TypeError):  # an unknown driver can forbid changes of its objects
            transaction = _running.get(connection) or _observe(connection)
    if transaction:
        hold.add_write(transaction)


def _find(key: object) -> Transaction | None:
    found = _open.get(key)
    return found if found and found.is_open() else None


def _reference(connection: Any) -> Callable[[], Any]:
    """A connection that the program has dropped must be closed."""
    try:
        return weakref.ref(connection)
    except TypeError:
        return lambda: connection


def _application_name(connection: Any) -> str | None:
    """Returns None for a closed connection."""
    try:
        if hasattr(connection, "get_settings"):
            return None if connection.is_closed() else str(connection.get_settings().application_name)
        # psycopg2 lets other threads run while it closes, and only this call tests for that in the same step.
        if hasattr(connection, "get_parameter_status"):
            return str(connection.get_parameter_status("application_name"))
        return None if connection.closed else str(connection.info.parameter_status("application_name"))
    except Exception:  # noqa: BLE001 (each driver has its own error for a closed or returned connection)
        return None


class _Postgres(Transaction):
    """The server tells the driver of each change of `application_name`, and resets it when the transaction ends."""

    def __init__(self, connection: Any, mark: str, earlier_name: str | None) -> None:
        super().__init__(self._is_open)
        self._connection, self._mark, self._has_ended = _reference(connection), mark, False
        # A proxy can hide the change, so that only the status is left.
        self._earlier_name = earlier_name if _application_name(connection) != earlier_name else None

    def _is_open(self) -> bool:
        connection = self._connection()
        name = _application_name(connection)
        if name is None or name == self._earlier_name or name.startswith(_MARK):
            is_open = name is not None and name.startswith(self._mark)
        else:  # the program has set a name of its own
            is_open = has_transaction(connection, or_statement=True) is True
        self._has_ended |= not is_open
        return not self._has_ended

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


class _Sqlite(Transaction):
    """Only the thread of a connection may use it, and only the trace callback runs there before a commit."""

    def __init__(self, connection: Any) -> None:
        super().__init__(self._is_open)
        self._connection = connection
        connection.set_trace_callback(self._before)

    def _is_open(self) -> bool:
        if not has_transaction(self._connection):
            self._connection = None
        return self._connection is not None

    def _before(self, statement: str) -> None:
        if self._is_open() and statement.lstrip()[:6].upper().startswith(("COMMIT", "END")):
            with suppress(LockLost):  # the commit then fails, because it finds no transaction
                self.check_before(lambda: None, self._connection.rollback)

    def prevent_commit(self) -> bool:
        return self.is_open()


def _observe(connection: Any) -> Transaction:
    """The drivers for MySQL are classes of Python, so the calls that end a transaction can be intercepted."""
    for method in ("commit", "begin", "query", "cmd_query", *_DISCARDS):
        intercept(connection, method, partial(_around, method))
    reference = weakref.ref(connection)

    def is_open() -> bool:
        it = reference()
        return it is not None and _running.get(it) is transaction and has_transaction(it) is not False

    transaction = _running[connection] = Transaction(is_open)
    return transaction


def _around(method: str, connection: Any, call: Callable[[], object], arguments: tuple[Any, ...]) -> object:
    transaction, verb = _running.get(connection), method
    if transaction and not transaction.is_open():  # it has ended in another way, and the next one must not inherit it
        _running.pop(connection, None)
        transaction = None
    if transaction and method.endswith("query"):
        text = arguments[0][:80] if arguments else ""
        found = _ENDS.match(text if isinstance(text, str) else bytes(text).decode("latin-1"))
        verb = found[1].lower() if found else ""
    if not transaction or not verb:
        return call()
    try:
        commits = verb not in _DISCARDS and transaction.is_open()
        return transaction.check_before(call, connection.rollback) if commits else call()
    finally:
        _running.pop(connection, None)
        transaction.release_locks()

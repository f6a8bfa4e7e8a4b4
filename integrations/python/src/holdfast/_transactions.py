"""The transactions of Django and SQLAlchemy, which are the libraries that `until` accepts."""

from __future__ import annotations

import os
import sys
import weakref
from collections.abc import Callable
from concurrent import futures
from contextlib import suppress
from functools import partial
from typing import Any

from ._drivers import describe, is_async, packages_of
from ._errors import InvalidArgument, LockLost, UsageError
from ._leases import RELEASED, Lease, Use
from ._objects import check_flush, loaded_objects
from ._timing import now
from ._workers import as_task, current_worker, log

_COMMIT_INSIDE = "take the lock first, and commit inside its block"


class Transaction:
    """One outermost transaction, with the leases that wait for its end."""

    belongs_to_thread = False
    """Whether each statement of its thread is part of it."""

    def __init__(self, is_open: Callable[[], bool], is_callers: Callable[[], bool] = lambda: False) -> None:
        self.is_open = is_open
        """Any thread can call it."""
        self.is_callers = is_callers
        """Tells whether the calling code certainly works in it."""
        self.leases: set[Lease] = set()
        self._required: list[Use] = []
        self._id = 0

    def id(self) -> str:
        """Returns the number that tells the cluster that the locks belong together."""
        parts = self.parts()
        number = next((it._id for it in parts if it._id), 0) or int.from_bytes(os.urandom(7), "big") + 1
        for it in parts:
            it._id = number
        return str(number)

    def parts(self) -> list[Transaction]:
        """Returns this transaction, and for a session those of its connections."""
        return [self]

    def is_same(self, other: Transaction) -> bool:
        return self is other or not set(self.parts()).isdisjoint(other.parts())

    def require(self, use: Use) -> None:
        """Lets the commit fail if the lock is lost."""
        self.leases.add(use.lease)
        self._required.append(use)

    def prevent_commit(self) -> bool:
        """Is called at a loss, for a library that lets no check run. Returns true if it has ended the connection."""
        return False

    def check_before(self, commit: Callable[[], object], rollback: Callable[[], object]) -> object:
        try:
            self.check_locks()
        except LockLost:
            rollback()
            raise
        return commit()

    def check_locks(self) -> None:
        for use in list(self._required):
            loss = None if use.lease.leases.route.is_inherited or use.lease.is_live() else use.loss()
            if loss:
                loss.args = (f"the transaction was rolled back, because {loss}",)
                raise loss

    def release_locks(self) -> None:
        """Is called after the end, so that the locks are free when the commit returns."""
        done = [it for it in list(self.leases) if not it.leases.route.is_inherited and it.settle()]
        if not as_task(current_worker()):
            others = [it.leases.releases.submit(partial(release_after_end, it)) for it in done[1:]]
            for lease in done[:1]:
                release_after_end(lease)
            futures.wait(others)
            return
        for release in [it.leases.releases.submit(partial(release_after_end, it)) for it in done]:
            self._await_in_task(release)

    def _await_in_task(self, release: futures.Future[bool]) -> None:
        """Does nothing, because an event loop must not wait for the cluster."""


def release_after_end(lease: Lease) -> bool:
    """Releases a lock for which no block waits, so only the log can report that the cluster had ended it."""
    was_known = lease.release()
    if not was_known and lease.cause == RELEASED and now() < lease.ends_at():
        log.error("%s was lost before its transaction ended: the cluster has ended it", lease.request.title)
    return was_known


def intercept(target: Any, method: str, around: Callable[[Any, Callable[[], object], tuple[Any, ...]], object]) -> None:
    """Passes the calls of a method of one object through a function. It does not keep the object alive."""
    reference = weakref.ref(target)

    def call(*arguments: Any, **keywords: Any) -> object:
        it = reference()
        return around(it, partial(getattr(type(it), method), it, *arguments, **keywords), arguments)

    if hasattr(type(target), method) and method not in vars(target):
        setattr(target, method, call)


def transaction_of(until: Any) -> Transaction | None:
    """Returns the transaction that the option `until` names."""
    if until is None:
        return None
    packages = packages_of(until)
    if "django" in packages and hasattr(until, "vendor"):
        return _required_in_django(own_connection(until))
    if "sqlalchemy.ext.asyncio" in packages and (hasattr(until, "run_sync") or hasattr(until, "session_factory")):
        raise InvalidArgument(f"until is {describe(until)}; use it with the client of `holdfast.aio.connect`")
    if "sqlalchemy" in packages and not is_async(until):
        database = own_session(until)
        if hasattr(database, "get_bind"):
            return _required_in_session(database)
        if hasattr(database, "in_transaction"):
            return _required_in_connection(database)
    raise InvalidArgument(
        f"until is {describe(until)}, which does not report the end of a transaction; pass a Session or Connection of"
        f" SQLAlchemy, or django.db.connection. With another library, {_COMMIT_INSIDE}"
    )


async def transaction_of_async(until: Any) -> Transaction | None:
    if until is not None and "sqlalchemy.ext.asyncio" in packages_of(until):
        until = own_session(until)
        if hasattr(until, "run_sync"):
            found: Transaction | None = await until.run_sync(transaction_of)
            return found
    return transaction_of(until)


def _no_transaction(problem: str, remedy: str) -> UsageError:
    return UsageError(f"`until` needs an open transaction, but {problem}; {remedy}, or {_COMMIT_INSIDE}")


# Django


def own_connection(database: Any) -> Any:
    """Resolves `django.db.connection`, which stands for the connection of each thread."""
    is_proxy = type(database).__name__.endswith("ConnectionProxy")
    return sys.modules["django.db"].connections[database.alias] if is_proxy else database


def is_in_django_test(database: Any) -> bool:
    return any(it._from_testcase for it in getattr(database, "atomic_blocks", ()))


class _DjangoHook(Transaction):
    """An entry of `on_commit`. Django drops it after the commit, the rollback, or the end of the connection."""

    belongs_to_thread = True

    def __init__(self, database: Any) -> None:
        super().__init__(
            lambda: any(it[1] is self for it in list(database.run_on_commit)),
            lambda: sys.modules["django.db"].connections[database.alias] is database,
        )

    def __call__(self) -> None:
        self.release_locks()


def _hook_of(database: Any) -> _DjangoHook | None:
    return next((it[1] for it in database.run_on_commit if isinstance(it[1], _DjangoHook)), None)


def _commit_in_django(database: Any, commit: Callable[[], object], _: object) -> object:
    hook = _hook_of(database)
    return hook.check_before(commit, database.rollback) if hook else commit()


def django_transaction(database: Any) -> Transaction | None:
    """Returns None outside of `atomic`, and if the program commits by hand."""
    if not (database.in_atomic_block and database.commit_on_exit):
        return None
    hook = _hook_of(database)
    if not hook:
        intercept(database, "commit", _commit_in_django)
        hook = _DjangoHook(database)
        database.on_commit(hook)
        database.run_on_commit[-1][0].clear()  # the program can continue after the rollback of a savepoint
    return hook


class _DjangoTestBlock(Transaction):
    """A `TestCase` never commits, so the outermost block of the program, or else the test, is the transaction."""

    belongs_to_thread = True

    def __init__(self, database: Any) -> None:
        depth = min(sum(it._from_testcase for it in database.atomic_blocks) + 1, len(database.atomic_blocks))

        def blocks() -> object:
            return database.atomic_blocks[:depth], database.savepoint_ids[: depth - 1]

        self._blocks = blocks()
        super().__init__(lambda: blocks() == self._blocks)

    def is_same(self, other: Transaction) -> bool:
        return isinstance(other, _DjangoTestBlock) and other._blocks == self._blocks


def _required_in_django(database: Any) -> Transaction:
    transaction = _DjangoTestBlock(database) if is_in_django_test(database) else django_transaction(database)
    if not transaction or database.closed_in_transaction:
        problem = f"the connection {database.alias!r} is in none that `atomic` has begun"
        raise _no_transaction(problem, "take the lock inside `transaction.atomic()`")
    return transaction


# SQLAlchemy. Nothing here keeps a session or a connection alive, so the locks of a dropped one are released.

_known: weakref.WeakKeyDictionary[Any, Any] = weakref.WeakKeyDictionary()  # by the transaction object of the library
_listening: weakref.WeakSet[Any] = weakref.WeakSet()  # sessions and connections


def own_session(database: Any) -> Any:
    """Resolves a `scoped_session`, which stands for the session of each thread or task."""
    return database() if hasattr(database, "session_factory") and "sqlalchemy" in packages_of(database) else database


def _listen_once(target: Any, **listeners: Callable[..., None]) -> None:
    if target not in _listening:
        _listening.add(target)
        for event, listener in listeners.items():
            sys.modules["sqlalchemy"].event.listen(target, event, listener)


def _is_active(transaction: Any) -> bool:
    return transaction is not None and transaction.is_active and not transaction.connection.invalidated


class _ConnectionTransaction(Transaction):
    """The events of a `Connection` come before the commit, so only polling notices the end."""

    def __init__(self, root: Any) -> None:
        reference = weakref.ref(root)
        super().__init__(lambda: _is_active(reference()))
        self.checked: list[Transaction] = []
        """The transactions whose locks the commit needs."""


def _of_root(root: Any) -> _ConnectionTransaction:
    found: _ConnectionTransaction = _known.get(root) or _known.setdefault(root, _ConnectionTransaction(root))
    return found


def check_at_commit(connection: Any, transaction: Transaction | None = None) -> Transaction:
    """Lets the commit of a connection check the locks of a transaction, by default of its own, which it returns."""
    own = _of_root(connection.get_transaction())
    if (transaction or own) not in own.checked:
        own.checked.append(transaction or own)
    _listen_once(connection.get_transaction().connection, commit=_before_commit, prepare_twophase=_check_locks)
    return own


def _check_locks(connection: Any, *_: object) -> None:
    root = connection.get_transaction()
    for transaction in _known[root].checked if root is not None and root in _known else ():
        transaction.check_locks()


def _before_commit(connection: Any) -> None:
    try:
        _check_locks(connection)
    except BaseException:
        # After an error in a commit, SQLAlchemy assumes that the database has ended the transaction.
        try:
            connection.dialect.do_rollback(connection.connection)
        except BaseException as e:
            connection.invalidate()
            if not isinstance(e, Exception):
                raise
        raise


def begin_in_connection(connection: Any) -> bool:
    """Begins the transaction that the next statement would begin. Returns false if there is none."""
    if connection.closed or connection._is_autocommit_isolation():
        return False
    if connection.get_transaction() is None and hasattr(connection, "commit"):  # version 1.4 can lack both
        connection.begin()
    return _is_active(connection.get_transaction())


def _required_in_connection(connection: Any) -> Transaction:
    if not begin_in_connection(connection):
        problem = "the connection is closed, has failed, or commits each statement"
        raise _no_transaction(problem, "take the lock inside `engine.begin()`")
    return check_at_commit(connection)


class _SessionTransaction(Transaction):
    def __init__(self, root: Any) -> None:
        super().__init__(self._is_open)
        self._root = weakref.ref(root)
        self.is_checked = False
        self.early_objects: weakref.WeakSet[Any] = weakref.WeakSet()
        """The objects that the session had loaded before the first call with `until`."""

    def _entries(self) -> list[Any]:
        """Each begins with a connection, its transaction or savepoint, and whether the session commits that."""
        return list((getattr(self._root(), "_connections", None) or {}).values())

    def _is_open(self) -> bool:
        # `is_active` is also false while the session connects or commits.
        root, entries = self._root(), self._entries()
        if root is None or root._state.name in ("DEACTIVE", "CLOSED"):
            return False
        return not entries or any(_is_active(it[1]) for it in entries)

    def parts(self) -> list[Transaction]:
        return [self, *(_of_root(it[1]) for it in self._entries())]

    def commits(self, connection: Any) -> bool:
        return any(it[1] is connection.get_transaction() and it[2] for it in self._entries())

    def check_at_commit(self) -> None:
        self.is_checked = True
        for it in self._entries():
            if _is_active(it[1]):
                check_at_commit(it[0], self)

    def _await_in_task(self, release: futures.Future[bool]) -> None:
        """An `AsyncSession` runs its events in a greenlet, which can wait without blocking the loop."""
        sqlalchemy = sys.modules["sqlalchemy"]
        if "sqlalchemy.ext.asyncio" in sys.modules and "greenlet" in sys.modules:
            with suppress(sqlalchemy.exc.MissingGreenlet):
                sqlalchemy.util.await_only(sys.modules["asyncio"].wrap_future(release))


def session_transaction(session: Any) -> _SessionTransaction:
    """The session must be in a transaction."""
    root = session.get_transaction()
    _listen_once(session, after_begin=_after_begin, before_flush=_before_flush, after_transaction_end=_after_end)
    found: _SessionTransaction = _known.get(root) or _known.setdefault(root, _SessionTransaction(root))
    return found


def _after_begin(session: Any, transaction: Any, connection: Any) -> None:
    if transaction in _known and _known[transaction].is_checked:
        check_at_commit(connection, _known[transaction])


def _before_flush(session: Any, *_: object) -> None:
    """The option `until` does not say which rows its lock covers, so all changed objects count."""
    root = session.get_transaction()
    if root in _known and _known[root].is_checked:
        grant = max((it.orm_query for it in list(_known[root].leases)), default=0)
        check_flush(session, grant, _known[root].early_objects)
    else:
        check_flush(session, 0, set())


def _after_end(session: Any, transaction: Any) -> None:
    if transaction in _known:
        _known.pop(transaction).release_locks()


def begin_in_session(session: Any) -> bool:
    """Like `begin_in_connection`. It takes no connection, which the pool would miss during the wait for a lock."""
    if session.get_transaction() is None:
        with suppress(sys.modules["sqlalchemy"].exc.InvalidRequestError):  # for `autobegin=False`
            # After the public `begin`, the transaction would count as one that the program has begun.
            (getattr(session, "_autobegin_t", None) or session._autobegin)()
    return session.get_transaction() is not None


def _required_in_session(session: Any) -> Transaction:
    if not begin_in_session(session):
        raise _no_transaction("the session begins none by itself", "take the lock inside `session.begin()`")
    transaction = session_transaction(session)
    if not transaction.is_open():
        raise _no_transaction("that of the session has failed", "call `session.rollback()` first")
    with suppress(sys.modules["sqlalchemy"].exc.UnboundExecutionError, TypeError):  # it can have several databases
        bind = session.get_bind()
        if hasattr(bind, "in_transaction") and bind.in_transaction() and not transaction.commits(bind):
            return _required_in_connection(bind)  # the session has joined an outer transaction
    if not transaction.is_checked:
        transaction.early_objects.update(loaded_objects(session))
    transaction.check_at_commit()
    return transaction

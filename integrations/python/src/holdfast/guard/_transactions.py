"""The transactions of the guards, for threads."""

from __future__ import annotations

import threading
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from typing import Any

from .._errors import LockLost
from .._held import Held
from ._drivers import packages_of
from ._fence import MARK, MAX_TRIES, Fence, in_autocommit_mode, is_conflict
from ._handles import Handle, handle_of, is_source, lent, own_handle, refuse_async
from ._scopes import Scope, in_open_transaction, is_own, joins, one_worker


@contextmanager
def locked(names: list[str], given: Any, take: Callable[[], Held]) -> Iterator[Any]:
    """Takes the locks, runs a block in a transaction, commits, and releases."""
    refuse_async(given)
    database = own_handle(given)
    while outer := Scope.current():
        outer.require_joinable(names, database)
        with outer.turn:
            if outer.is_running:
                outer.require_success()
                with _block(Scope(outer.database, outer.session, outer.resources, threading.Lock(), outer)):
                    yield outer.session
                return
    is_session_maker = "sqlalchemy" in packages_of(database) and callable(database)
    given = database() if is_session_maker else database  # a new session has no connection yet
    if not is_source(given) and handle_of(given).is_in_transaction():
        raise in_open_transaction()
    held = take().__enter__()

    def release() -> None:
        # Ignore a loss of the lock here: the commit or rollback has already decided the outcome.
        with suppress(LockLost):
            held.release()

    try:
        with _new(database, Fence(held), sorted(names), False, release) as session:
            yield session
    finally:
        release()


@contextmanager
def fenced(given: Any, fence: Fence, resources: list[str], once: bool, commit: bool | None) -> Iterator[Any]:
    refuse_async(given)
    database = own_handle(given)
    handle = None if is_source(database) else handle_of(database)
    is_open = handle is not None and (is_own(database) or handle.is_in_transaction())
    if not joins(commit, is_open, handle is not None and (is_own(database) or handle.is_in_block())):
        with _new(database, fence, resources, once) as session:
            yield session
        return
    if not handle:
        raise in_autocommit_mode()
    handle.require_transaction()
    with one_worker(database), handle.savepoint():
        present(handle, fence, resources, once)
        yield database


def present(handle: Handle, fence: Fence, resources: list[str], once: bool) -> None:
    handle.flush()
    handle.run(fence.present_to_open(handle.dialect, resources, once))
    handle.expire()


@contextmanager
def _new(
    database: Any, fence: Fence, resources: list[str], once: bool, release: Callable[[], None] | None = None
) -> Iterator[Any]:
    with lent(database) as session, one_worker(session):
        handle = handle_of(session)
        if handle.is_in_transaction():
            raise in_open_transaction()
        with _begin(handle, fence, resources, once):
            # In Django, release the lock in the first `on_commit` hook, because the program's own hooks can need the
            # lock.
            if release and hasattr(session, "on_commit"):
                session.on_commit(release)
            scope = Scope(database, session, resources, threading.Lock(), None)
            handle.before_own_commit(lambda: scope.check_commit(fence))
            with _block(scope):
                yield session
            scope.require_success()
            if handle.flush():
                handle.run(scope.check_commit(fence))


def _begin(handle: Handle, fence: Fence, resources: list[str], once: bool, tries: int = MAX_TRIES) -> ExitStack:
    """Begins a transaction and presents the token.

    After a serialization failure or a deadlock, it retries with a new transaction. That is safe, because no code of the
    application has run yet.
    """
    try:
        with ExitStack() as stack:
            stack.enter_context(handle.transaction())
            handle.run(fence.present(handle.dialect, resources, once))
            handle.execute(MARK)
            return stack.pop_all()
    except Exception as error:
        if tries == 1 or not is_conflict(error):
            raise
    return _begin(handle, fence, resources, once, tries - 1)


@contextmanager
def _block(scope: Scope) -> Iterator[None]:
    try:
        with scope.running():
            yield
    finally:
        # Wait for a nested call that is still running in another thread.
        with scope.turn:
            scope.is_running = False

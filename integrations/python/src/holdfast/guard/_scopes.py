"""What the transactions of threads and of asyncio share: who may begin one, and which nested call may join it."""

from __future__ import annotations

import warnings
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from typing import Any, Generic, TypeVar

from .._errors import InvalidArgument, UsageError
from .._workers import Worker, current_worker
from ._fence import Fence, release_mark
from ._sql import Steps

_T = TypeVar("_T")

_innermost: ContextVar[Scope | None] = ContextVar("holdfast_transaction", default=None)
_busy: dict[int, Worker] = {}  # by the id of a connection


class Scope:
    """The block of a transaction that a guard has begun, or of a nested call that has joined it."""

    def __init__(self, database: Any, session: Any, resources: list[str], turn: Any, outer: Scope | None) -> None:
        self.database, self.session, self.resources, self.outer = database, session, resources, outer
        self.turn = turn
        """A lock, so that the nested calls of several tasks or threads run one after the other."""
        self.is_running = True
        self.failures: list[BaseException] = outer.failures if outer else []

    @staticmethod
    def current() -> Scope | None:
        scope = _innermost.get()
        while scope and not scope.is_running:
            scope = scope.outer
        return scope

    def require_joinable(self, names: list[str], database: Any) -> None:
        own = ", ".join(self.resources)
        if not set(names) <= set(self.resources):
            raise UsageError(
                f"cannot lock {', '.join(map(str, names))} inside the transaction of {own}, which can have read old"
                " values; name all locks in the outer call"
            )
        if database is not self.database and database is not self.session:
            raise UsageError(f"cannot join the transaction of {own} with another database; call this after its block")

    @contextmanager
    def running(self) -> Iterator[None]:
        """Makes this scope the innermost one during a block, and records an error of the block.

        The context variable is restored with `set` instead of `reset`. A dependency of FastAPI ends in another context
        than it began in, and `reset` would fail there.
        """
        before = _innermost.get()
        _innermost.set(self)
        try:
            yield
        except BaseException as error:
            self.failures.append(error)
            raise
        finally:
            _innermost.set(before)

    def require_success(self) -> None:
        """Raises an error if the block or a nested call has failed.

        This check runs before the commit and before each nested call. After a deadlock, MariaDB has already rolled
        back, so a nested call would run without a transaction.
        """
        if self.failures:
            problem = "the transaction is rolled back, because its block or a nested call has failed"
            raise UsageError(problem) from self.failures[0]

    def check_commit(self, fence: Fence) -> Steps[None]:
        self.require_success()
        yield from release_mark()
        fence.check()


def lock_names(names: str | Iterable[str]) -> list[str]:
    found = list(dict.fromkeys(names)) if isinstance(names, Iterable) and not isinstance(names, str) else [names]
    if not found:
        raise InvalidArgument("names is empty; it must be the name of a lock, or a list of names")
    return found


def in_open_transaction() -> UsageError:
    return UsageError(
        "nothing was done, because the database is in an open transaction, which can have read old values. Make the"
        " call outside of it, or pass a sessionmaker, a pool or a function that opens a connection"
    )


def joins(commit: object, is_in_transaction: bool, is_in_block: bool) -> bool:
    """Decides whether `fenced_transaction` is a savepoint in a transaction of the program."""
    if commit is not None and not isinstance(commit, bool):
        raise InvalidArgument(f"commit is {commit!r}; it must be True or False")
    if commit is not False and is_in_transaction and (commit or not is_in_block):
        raise UsageError(
            "fenced_transaction has found an open transaction, and commits only one that it has begun; end that"
            " transaction first, or pass commit=False if the program commits it later"
        )
    return commit is False or is_in_transaction


def is_own(connection: object) -> bool:
    """Tells whether this thread or task runs a block of a guard on the connection."""
    return _busy.get(id(connection)) is current_worker()


@contextmanager
def one_worker(connection: object) -> Iterator[None]:
    """Reserves a connection for this thread or task during a block, and raises an error if another one has it.

    The blocks of two threads or tasks on one connection would end each other's transaction.
    """
    is_nested, worker = is_own(connection), current_worker()
    if _busy.setdefault(id(connection), worker) is not worker:
        raise UsageError("another thread or task has a fenced transaction on this connection; give each its own one")
    try:
        yield
    finally:
        if not is_nested:
            del _busy[id(connection)]


class Block(Generic[_T]):
    """A context manager that warns if no block uses it."""

    def __init__(self, title: str, manager: Any) -> None:
        self._title, self._manager, self._is_used = title, manager, False

    def __enter__(self) -> _T:
        result: _T = self._use("__enter__", "async with")()
        return result

    def __exit__(self, *error: object) -> None:
        self._manager.__exit__(*error)

    async def __aenter__(self) -> _T:
        result: _T = await self._use("__aenter__", "with")()
        return result

    async def __aexit__(self, *error: object) -> None:
        await self._manager.__aexit__(*error)

    def _use(self, method: str, other_form: str) -> Any:
        was_used, self._is_used = self._is_used, True
        if was_used or not hasattr(self._manager, method):
            title = self._title
            raise UsageError(f"call {title} for each block" if was_used else f"{title} needs `{other_form}`")
        return getattr(self._manager, method)

    def __del__(self) -> None:
        if not self._is_used:
            warnings.warn(f"{self._title} was called without `with`, so it did nothing", RuntimeWarning, stacklevel=2)

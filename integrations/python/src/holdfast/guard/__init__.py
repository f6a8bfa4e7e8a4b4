"""Storage guards: the database refuses the write of a holder whose lock has a newer one.

`database` is a DB-API connection, a `Connection` or `Session` of SQLAlchemy, or a connection of Django.
`holdfast.guard.aio` has the same functions for asyncio. The rules are those of the guards for Java and Node.js.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import AbstractContextManager, ContextDecorator, contextmanager
from typing import Any

from .._errors import RowMissing, StaleToken
from .._held import HeldState
from ._commits import check_argument
from ._handles import Database, Handle, handle_of, keeping_lock
from ._rules import Block, Fence, Update

__all__ = ["Database", "RowMissing", "StaleToken", "fenced_transaction", "fenced_update", "present"]


def fenced_update(
    database: Database,
    held: HeldState | int,
    table: str,
    values: Mapping[str, object] | None = None,
    *,
    where: Mapping[str, object],
    add: Mapping[str, object] | None = None,
    once: bool = False,
    column: str = "last_fencing_token",
) -> None:
    """Updates one row and stores the token in it, or raises `StaleToken` or `RowMissing`. Does not commit.

    values: the new values by column. Without any, the call claims the row, so that earlier holders are refused.
    where: the values that select the row; None stands for NULL.
    add: numbers to add to columns.
    once: also refuses the same token, for a write that must not be repeated. A claim uses the token too.
    """
    fence, handle = Fence(held), handle_of(database)
    update = Update(handle.dialect, fence, table, values or {}, where, add or {}, once, column)
    handle.update(update)


def present(database: Database, held: HeldState | int, resource: str | None = None, *, once: bool = False) -> None:
    """Presents the token to the open transaction of PostgreSQL, or raises `StaleToken`. Does not commit.

    It needs the schema of `holdfast guard postgres --install`. The resource is by default the name of the lock.
    """
    fence, handle = Fence(held), handle_of(database)
    resources = fence.resources(handle.dialect, resource)
    handle.present(fence, resources, once)


def fenced_transaction(
    database: Database,
    held: HeldState | int,
    resource: str | None = None,
    *,
    once: bool = False,
    commit: bool | None = None,
) -> AbstractContextManager[None]:
    """Runs a `with` block after `present`. An error undoes the writes of the block.

    commit: with True, the end of the block commits, also earlier statements of a transaction that the library has begun
        by itself, and an error rolls all of them back. Inside a transaction block of the program, it is a `UsageError`.
        With False, the block is a savepoint, and the program commits. In autocommit mode, that is a `UsageError`.
        Without the argument, the block commits if no transaction is open, and is a savepoint inside a transaction block
        that the library shows. Any other open transaction is a `UsageError`.
    """
    check_argument(commit)
    fence = Fence(held)
    resources = fence.resources(handle_of(database).dialect, resource)
    # A proxy can stand for another session at each call of a decorated function.
    return _Block(lambda: _transaction(handle_of(database), fence, resources, once, commit))


@contextmanager
def _transaction(handle: Handle, fence: Fence, resources: list[str], once: bool, commit: bool | None) -> Iterator[None]:
    fence.check()
    with keeping_lock(fence), handle.transaction(commit):
        handle.present(fence, resources, once)
        yield
        if handle.can_commit():
            handle.run(fence.confirm(handle.dialect, resources))


class _Block(Block[AbstractContextManager[None]], ContextDecorator, AbstractContextManager[None]):
    def __enter__(self) -> None:
        self.begin().__enter__()

    def __exit__(self, *error: Any) -> bool | None:  # noqa: PYI036 (it passes them on)
        return self.running.__exit__(*error)

    def _recreate_cm(self) -> AbstractContextManager[None]:
        self._is_used = True
        return self._create()

"""Presents a token to the table of fencing tokens. The clients for the other languages send the same statements."""

from __future__ import annotations

from .._errors import HoldEnded, InvalidArgument, StaleToken, UsageError
from .._held import HeldState
from .._telemetry import report_refusal
from ._drivers import has_code
from ._sql import Dialect, Query, Statement, Steps

# The maximum number of attempts to begin a transaction. Each conflict means that another transaction has committed, so
# few attempts are enough.
MAX_TRIES = 20

# The guard sets this savepoint after it has presented the token, and releases it before the commit. The release fails
# if the transaction has ended or failed in between.
MARK = Query("SAVEPOINT holdfast_transaction")


def is_conflict(error: Exception) -> bool:
    """Tells whether presenting has met a serialization failure or a deadlock."""
    return has_code(error, "40001", "40P01", 1213, 1020)


class Fence:
    """The token of a write, with its hold if the program has given one."""

    def __init__(self, held: HeldState | int) -> None:
        token = held.token if isinstance(held, HeldState) else held
        if type(token) is not int or token < 1:
            raise InvalidArgument(f"held is {held!r}; it must be a held lock or its token")
        self.token = token
        self.names = sorted(held.names) if isinstance(held, HeldState) else []
        # In a forked child, use only the token and do not check the hold. The child can work for its parent, but does
        # not know whether the parent still holds the lock.
        self._hold = held._hold if isinstance(held, HeldState) and not held._lease.leases.route.is_inherited else None
        if isinstance(held, HeldState) and held._lease.request.terms["mode"] != "EXCLUSIVE":
            raise InvalidArgument(
                "a guard needs an exclusive lock, because the holders of a shared lock or a semaphore would refuse each"
                " other's tokens"
            )

    def check(self) -> None:
        if self._hold and not self._hold.is_held():
            error = HoldEnded(f"the write was refused, because {self._hold.error()}", "LOST")
            error.token = self.token
            raise error

    def stale(self, resource: str, newest: int) -> StaleToken:
        is_own = newest == self.token
        cause = "has claimed it or has written already" if is_own else f"is stale, and the newest one is {newest}"
        error = StaleToken(f"the write to {resource} was refused: token {self.token} {cause}", "STALE")
        error.token, error.newest = self.token, newest
        report_refusal(resource, self.token, newest)
        return error

    def resources(self, resource: str | None) -> list[str]:
        if not resource and not self.names:
            raise InvalidArgument('a token needs a resource, as in fenced_transaction(database, token, "orders/42")')
        return [resource] if resource else self.names

    def present(self, dialect: Dialect, resources: list[str], once: bool) -> Steps[None]:
        """Locks the rows of the resources until the transaction ends, or raises `StaleToken`."""
        self.check()
        try:
            if dialect.is_postgres:
                yield from self._call_function(dialect, resources, once)
            elif once or not (dialect.is_mysql or dialect.is_sqlite):
                needed = "PostgreSQL for `once`" if once else "PostgreSQL, MariaDB, MySQL or SQLite"
                raise InvalidArgument(f"the database is {dialect.product}; it must be {needed}")
            else:
                yield from self._write_table(dialect, resources)
        except Exception as error:
            if not has_code(error, "3F000", "42883", 1146) and "no such table" not in str(error):
                raise
            command = "postgres" if dialect.is_postgres else "mariadb" if dialect.is_mysql else "sqlite"
            problem = "the database has no table for fencing tokens"
            raise UsageError(f"{problem}; create it with the SQL of `holdfast guard {command}`") from error
        # Check the lock again, because the statement can have waited for an earlier holder.
        self.check()

    def present_to_open(self, dialect: Dialect, resources: list[str], once: bool) -> Steps[None]:
        if not dialect.is_postgres:
            raise InvalidArgument(
                f"the database is {dialect.product}, where a token must be the first statement of its transaction; use"
                " `locks.transaction`"
            )
        yield from self.present(dialect, resources, once)
        if not (yield Query("SELECT current_setting('holdfast.presented', true) AS mark")).rows[0]["mark"]:
            raise in_autocommit_mode()

    def _call_function(self, dialect: Dialect, resources: list[str], once: bool) -> Steps[None]:
        for name in resources:
            sql = Statement(dialect)
            call = f"holdfast.present({sql.bind(name)}, {sql.token(self.token)}, {sql.bind(not once)})"
            newest = (yield sql.query(f"SELECT {call} AS newest")).rows[0]["newest"]
            if newest is not None:
                raise self.stale(name, int(newest))

    def _write_table(self, dialect: Dialect, resources: list[str]) -> Steps[None]:
        """Writes the token to the rows of the resources, and then reads their newest token.

        The query must come after the write, because the first query begins the snapshot of the transaction. A snapshot
        from before all rows are locked could miss the commit of the previous holder.
        """
        write, read = Statement(dialect), Statement(dialect)
        rows = ", ".join(f"({write.bind(it)}, {write.token(self.token)})" for it in resources)
        keep_newest = (
            "ON DUPLICATE KEY UPDATE token = GREATEST(token, VALUES(token))"
            if dialect.is_mysql
            else "ON CONFLICT (resource) DO UPDATE SET token = max(token, excluded.token)"
        )
        yield write.query(f"INSERT INTO holdfast_fencing (resource, token) VALUES {rows} {keep_newest}")
        names = ", ".join(map(read.bind, resources))
        query = read.query(f"SELECT max(token) AS newest FROM holdfast_fencing WHERE resource IN ('', {names})")
        newest = int((yield query).rows[0]["newest"] or 0)
        if newest != self.token:
            raise self.stale(", ".join(resources), newest)


def release_mark() -> Steps[None]:
    """Checks that the transaction can still commit.

    Releasing the savepoint fails if the transaction has failed or ended. Without this check, a commit after an ignored
    error could report success although the database has rolled back.
    """
    try:
        yield Query("RELEASE " + MARK.sql)
    except Exception as error:
        raise ended_early() from error


def ended_early() -> UsageError:
    return UsageError(
        "the transaction had failed or ended before the end of its block. The block must not ignore the error of a"
        " statement, commit or roll back. Only what it has committed itself is stored",
        "",
        True,
    )


def in_autocommit_mode() -> UsageError:
    return UsageError("the connection is in autocommit mode, so the token would protect nothing; begin a transaction")

"""The client for threads."""

from __future__ import annotations

import atexit
import functools
import inspect
import os
import ssl
import sys
import weakref
from collections.abc import Callable, Coroutine, Iterable, Iterator
from contextlib import AbstractContextManager, suppress
from typing import TYPE_CHECKING, Any, NamedTuple, TypedDict, cast
from urllib.parse import urlencode

from ._acquire import (
    Acquire,
    ElectOptions,
    Options,
    Process,
    Seconds,
    TransactionOptions,
    TryOptions,
    name_list,
    seconds,
    transaction_options,
)
from ._credentials import AccessToken, TlsFiles
from ._errors import LockLost, NotAcquired, Unavailable, UsageError
from ._held import Held
from ._known_cluster import checked_identity
from ._mutex import BoundAtEntry, F, MutexState, Owner, is_attempt, too_late, works_later
from ._nodes import Json, Nodes, allows_unencrypted_token, parse_endpoints, require_encryption, setting
from ._until import Transaction, transaction_of, warn_unless_released
from ._workers import log
from .guard._scopes import Block, lock_names
from .guard._transactions import locked

if TYPE_CHECKING:
    from typing_extensions import Unpack

_clients: weakref.WeakSet[Client] = weakref.WeakSet()
_NOT_GIVEN = object()  # for `until`, because None can come from a variable that lacks its transaction


class Leader(NamedTuple):
    value: str
    token: int


class Holder(NamedTuple):
    label: str
    value: str
    token: int
    remaining: float
    """The seconds until its lease expires, unless it is renewed."""


class LockInfo(NamedTuple):
    name: str
    holders: list[Holder]
    waiters: int


class Settings(TypedDict, total=False):
    timeout: Seconds | None
    access_token: str | None
    access_token_file: str | os.PathLike[str] | None
    tls_ca: str | os.PathLike[str] | None
    tls_certificate: str | os.PathLike[str] | None
    tls_key: str | os.PathLike[str] | None
    ssl_context: ssl.SSLContext | None
    cluster_identity: str | None
    allow_unencrypted_token: bool | None


def connect(
    *endpoints: str,
    timeout: Seconds | None = None,
    access_token: str | None = None,
    access_token_file: str | os.PathLike[str] | None = None,
    tls_ca: str | os.PathLike[str] | None = None,
    tls_certificate: str | os.PathLike[str] | None = None,
    tls_key: str | os.PathLike[str] | None = None,
    ssl_context: ssl.SSLContext | None = None,
    cluster_identity: str | None = None,
    allow_unencrypted_token: bool | None = None,
) -> Client:
    """Creates a client for the HTTP ports of some nodes, which name the others. Use one client for the whole program.

    `timeout` is how long a call looks for a working node, in seconds. By default, that is 10 s, and a call waits behind
    other calls of this client as long as they are answered. A given timeout limits that time too, unless the call may
    wait longer for a lock.

    Other settings that are not given come from the variables HOLDFAST_HTTP_ENDPOINTS or HOLDFAST_ENDPOINTS,
    HOLDFAST_ACCESS_TOKEN, HOLDFAST_TLS_CA and so on. The client reads the files again when they have changed.
    `ssl_context` replaces the three TLS files. Without TLS, an access token is sent to another host only with
    `allow_unencrypted_token`, and only to the given endpoints. With `cluster_identity`, the client refuses all other
    clusters.
    """
    files = setting(tls_ca, "TLS_CA"), setting(tls_certificate, "TLS_CERTIFICATE"), setting(tls_key, "TLS_KEY")
    urls = parse_endpoints(endpoints, any(files) or ssl_context is not None)
    tls = ssl_context or (TlsFiles(*files) if any(it.scheme == "https" for it in urls) else None)
    token_file = "" if access_token and not access_token_file else setting(access_token_file, "ACCESS_TOKEN_FILE")
    token = AccessToken(setting(access_token, "ACCESS_TOKEN"), token_file)
    needs_tls = not allows_unencrypted_token(allow_unencrypted_token) and bool(token.get())
    require_encryption(urls if needs_tls else [])
    nodes = Nodes(urls, tls, token, checked_identity(setting(cluster_identity, "CLUSTER_IDENTITY")))
    return Client(nodes, None if timeout is None else seconds("timeout", timeout, 0.1, 86_400))


class Mutex(MutexState[Held]):
    """A reusable lock like `threading.Lock`, and a decorator. Each thread gets its own grant, and releases it."""

    def __init__(self, client: Client, name: str, options: Options) -> None:
        super().__init__(name, options)
        self._client = client

    def acquire(self, blocking: bool = True, timeout: Seconds | None = -1) -> bool:
        """Returns false only with `blocking=False` or a `timeout`. After the option `wait`, it raises `NotAcquired`."""
        owner = self._owner(sys._getframe())
        try:
            self._enter(owner, blocking, timeout)
        except NotAcquired:
            if is_attempt(blocking, timeout):
                return False
            raise
        self._await_release(owner)
        return True

    def _enter(self, owner: Owner, blocking: bool = True, timeout: Seconds | None = None) -> Held:
        if lost := self._take_lost(owner):
            with suppress(LockLost):
                lost.release()
        return self._add(owner, self._client.lock(self.name, **self._request(owner, blocking, timeout)).__enter__())

    def release(self) -> None:
        """Releases the grant of the calling thread or generator, and raises `LockLost` if it was lost before."""
        self._leave(self._owner(sys._getframe())).release()

    def locked(self) -> bool:
        """Asks the cluster whether any client holds the lock."""
        return self._client.leader(self.name) is not None

    def __enter__(self) -> Held:
        return self._enter(self._owner(sys._getframe()))

    if TYPE_CHECKING:

        def __exit__(self, *_: object) -> None: ...

    else:
        __exit__ = BoundAtEntry(Held.__exit__)

    def __call__(self, function: F) -> F:
        """Runs each call of a function under the lock."""
        if inspect.isclass(function):
            raise UsageError(f"a lock on the class {function.__name__} would protect no method; decorate each method")
        kinds = inspect.iscoroutinefunction, inspect.isgeneratorfunction, inspect.isasyncgenfunction
        if any(is_kind(inspect.unwrap(function)) for is_kind in kinds):
            raise too_late(function)

        @functools.wraps(function)
        def run(*arguments: Any, **keywords: Any) -> Any:
            with self:
                result = function(*arguments, **keywords)
                if not works_later(result):
                    return result
                if isinstance(result, Coroutine):
                    result.close()
                raise too_late(function)

        return cast(F, run)


class Client:
    """Takes locks, for any number of threads. After a fork, the child can use it too, but holds none of its locks."""

    def __init__(self, nodes: Nodes, timeout: float | None) -> None:
        self._nodes, self._timeout = nodes, timeout
        self._processes: dict[int, Process] = {}
        _clients.add(self)

    def _process(self) -> Process:
        """Creates the state at its first use in each process, which is also after gevent has patched the threads."""
        pid = os.getpid()
        if pid not in self._processes:
            own = self._processes.setdefault(pid, Process(self, self._nodes, self._timeout))
            for parent in self._processes.copy().keys() - {pid}:
                own.is_closed |= self._processes.pop(parent, own).is_closed
        return self._processes[pid]

    def lock(
        self,
        name: str,
        *,
        ttl: Seconds = 10,
        wait: Seconds | None = None,
        shared: bool = False,
        capacity: int | None = None,
        permits: int = 1,
        value: str = "",
        label: str | None = None,
        progress_within: Seconds | None = None,
        max_hold: Seconds | None = None,
        until: object = _NOT_GIVEN,
    ) -> Held:
        """Takes a lock now, and renews it until it is released. Use the result in one `with` statement.

        ttl: the seconds for which the lock outlives a holder that has died.
        wait: the seconds after which `NotAcquired` is raised; None waits without a limit.
        shared: other shared holders can have the lock at the same time.
        capacity: makes the name a semaphore with this many permits, of which the holder takes `permits`.
        value: a text that others can read with `leader`.
        label: describes the holder to people.
        progress_within: renews the lock only while `Held.progress` is called at least this often, in seconds.
        max_hold: the seconds after which the lock is lost, so that work that never ends does not keep it.
        until: a Session of SQLAlchemy. The lock then lasts until its transaction and its own block, if it has one, have
            both ended. That transaction can take the lock again, and its blocks take turns.
        """
        options = ttl, wait, shared, capacity, permits, value, label, progress_within, max_hold
        return self._hold(until, lambda it: Acquire(self._process(), [name], True, it, None, None, *options))

    @staticmethod
    def _hold(until: object, acquire: Callable[[Transaction | None], Acquire]) -> Held:
        hold = acquire(None if until is _NOT_GIVEN else transaction_of(until)).run()
        if until is None:
            warn_unless_released(hold)
        return Held(hold)

    def try_lock(self, name: str, *, wait: Seconds = 0, **options: Unpack[TryOptions]) -> Held | None:
        """Like `lock`, but does not wait by default, and returns None if another client holds the lock.

        Test the result before a `with` statement, because None is no context manager. To get `NotAcquired` instead,
        write `with locks.lock(name, wait=0):`.
        """
        try:
            return self.lock(name, wait=wait, **options)
        except NotAcquired:
            return None

    def lock_all(self, names: Iterable[str], **options: Unpack[Options]) -> Held:
        """Takes all of several locks or none, with one token. Such calls cannot deadlock each other."""
        wanted = name_list(names)
        others: dict[str, Any] = dict(options)
        until = others.pop("until", _NOT_GIVEN)
        return self._hold(until, lambda it: Acquire(self._process(), wanted, True, it, **others))

    def transaction(
        self, names: str | Iterable[str], database: object, **options: Unpack[TransactionOptions]
    ) -> AbstractContextManager[Any]:
        """Runs a `with` block in a new transaction under one lock or several, and gives it the session or connection.

        The call takes the lock, presents its token as the first statement, runs the block, commits, and releases. An
        error or a known loss of the lock rolls back. The database needs the table of `holdfast guard`.

        database: a sessionmaker, Engine, Session or Connection of SQLAlchemy; `django.db.connection`; a pool of
            psycopg; a DB-API connection, or a function that opens one. An open transaction is a `UsageError`, except
            that a nested call for locks that the outer call has joins it.
        """
        wanted, own = lock_names(names), transaction_options(options)
        return Block("locks.transaction", locked(wanted, database, lambda: self.lock_all(wanted, **own)))

    def mutex(self, name: str, **options: Unpack[Options]) -> Mutex:
        """Returns a reusable lock, which is also a decorator. It acquires nothing yet."""
        return Mutex(self, name, options)

    def lease(self, name: str, *, ttl: Seconds, value: str = "", label: str | None = None) -> int | None:
        """Takes a lock for `ttl`, without renewal or release. Returns its token, or None if the lock is held."""
        try:
            hold = Acquire(self._process(), [name], False, ttl=ttl, wait=0, value=value, label=label).run()
            return hold.lease.token
        except NotAcquired:
            return None

    def elect(self, name: str, value: str, **options: Unpack[ElectOptions]) -> Held:
        """Waits until this client is the leader, and publishes a value such as its address."""
        return self.lock(name, value=value, **options)

    def leader(self, name: str) -> Leader | None:
        """Returns the present leader of an election, if there is one."""
        return _leader(self._read("lock", name=name))

    def observe(self, name: str) -> Iterator[Leader | None]:
        """Yields the present leader or None, and then each change, until the client is closed."""
        return (it[0] for it in self._observations(name) if it)

    def _observations(self, name: str) -> Iterator[list[Leader | None]]:
        """Yields at least every few seconds: a list with the change, or an empty one."""
        known: list[Leader | None] = []
        while not self._process().is_closed:
            try:
                answer = self._read("lock", name=name)
            except Unavailable as e:
                if not known:
                    raise
                log.warning("Cannot observe %s: %s", name, e)
                yield []
                continue
            before, known = known, [_leader(answer)]
            yield known if known != before else []
            self._nodes.await_event(self._process().route, name, int(answer["header"].get("appliedIndex", 0)))

    def get(self, name: str) -> LockInfo | None:
        """Returns the holders of a lock and the number of its waiters, or None if it is free."""
        return _info(self._read("lock", name=name))

    def check(self, name: str, token: int) -> bool:
        """Asks the cluster whether a token is that of a present holder."""
        return "current" in self._read("lock/check", name=name, token=token)

    def _read(self, path: str, **query: object) -> Json:
        process = self._process()
        try:
            return process.call(f"{path}?{urlencode(query)}", None, process.timeout)
        except BaseException as e:
            process.explain(e, f"the call was waiting for an answer about {query['name']}")
            raise

    def close(self) -> None:
        """Ends all waits, reports all locks as lost, and releases them.

        The lock of a running block or transaction stays taken until that ends or it expires. A `lease` stays too.
        """
        self._process().close()

    def __enter__(self) -> Client:  # noqa: PYI034 (Self needs Python 3.11)
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


def _info(answer: Json) -> LockInfo | None:
    lock = answer.get("lock")
    if not lock:
        return None
    holders = [
        Holder(
            it.get("ownerLabel", ""),
            it.get("terms", {}).get("value", ""),
            int(it["token"]),
            int(it.get("remainingMs", 0)) / 1000,
        )
        for it in lock.get("holders", [])
    ]
    return LockInfo(lock["name"], holders, lock.get("waiterCount", 0))


def _leader(answer: Json) -> Leader | None:
    info = _info(answer)
    return Leader(info.holders[0].value, info.holders[0].token) if info and info.holders else None


@atexit.register
def _end_program() -> None:
    for client in list(_clients):
        client._process().end_program()

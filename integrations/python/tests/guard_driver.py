"""Runs the programs of GuardsIT. The class Steps there explains each step.

One coroutine interprets the steps for all libraries. With a synchronous library, it never suspends.
"""

import asyncio
import contextlib
import enum
import functools
import importlib
import inspect
import json
import sqlite3
import sys
import threading
import traceback
from typing import Any, NamedTuple
from urllib.parse import urlsplit

import django.conf
import sqlalchemy
import sqlalchemy.orm
from sqlalchemy.ext.asyncio import AsyncSession, create_async_engine

import holdfast.aio
import holdfast.guard.aio

POOL_SIZE = 8

django.conf.settings.configure(DATABASES={"default": {}})
django.setup()
models = importlib.import_module("django.db.models")


class Failed(Exception):
    pass


class State(str, enum.Enum):
    """The models store the name."""

    OPEN, PAID = "open", "paid"


class Account(sqlalchemy.orm.declarative_base()):
    __tablename__ = "accounts"
    id = sqlalchemy.Column(sqlalchemy.Integer, primary_key=True)
    balance = sqlalchemy.Column(sqlalchemy.Integer)
    state = sqlalchemy.Column(sqlalchemy.Enum(State, native_enum=False))


class StateField(models.TextField):
    def get_prep_value(self, value):
        return value.name

    def from_db_value(self, value, *_):
        return State[value]


class DjangoAccount(models.Model):
    id, balance, state = models.IntegerField(primary_key=True), models.IntegerField(), StateField()

    class Meta:
        app_label, db_table = "bank", "accounts"


async def result(value):
    return await value if inspect.isawaitable(value) else value


async def inside(manager, body):
    if hasattr(manager, "__aenter__") and asyncio._get_running_loop():
        async with manager as it:
            return await body(it)
    with manager as it:
        return await body(it)


def place(url):
    parts = urlsplit(url)
    return {"host": parts.hostname, "port": parts.port, "user": parts.username, "database": parts.path[1:]}


class DbApi:
    """`source` is what a locked transaction gets. `connection` lends a handle, and commits after its block."""

    is_async, table, paid = False, "accounts", "PAID"

    def __init__(self, source):
        self.source = source

    @contextlib.contextmanager
    def connection(self):
        with contextlib.closing(self.source()) as database:
            yield database
            database.commit()

    def own(self):
        return self.connection()

    async def sql(self, database, text):
        with contextlib.closing(database.cursor()) as cursor:
            cursor.execute(text)
            return cursor.fetchall() if cursor.description else None

    async def load(self, database, key):
        return {"balance": (await self.sql(database, f"SELECT balance FROM accounts WHERE id = {key}"))[0][0]}

    async def change(self, database, key, name, value):
        await self.sql(database, f"UPDATE accounts SET {name} = '{value}' WHERE id = {key}")


class Sqlite(DbApi):
    def __init__(self, url):
        super().__init__(lambda: sqlite3.connect(urlsplit(url).path, timeout=60))

    @contextlib.contextmanager
    def own(self):
        with self.connection() as database:
            database.execute("BEGIN")
            yield database


class Psycopg2(DbApi):
    def __init__(self, url):
        super().__init__(importlib.import_module("psycopg2.pool").ThreadedConnectionPool(2, 50, url))

    @contextlib.contextmanager
    def connection(self):
        database = self.source.getconn()
        try:
            with database:
                yield database
        finally:
            self.source.putconn(database)


class Psycopg(DbApi):
    def __init__(self, url):
        pools = importlib.import_module("psycopg_pool")
        super().__init__(pools.ConnectionPool(url, min_size=1, max_size=POOL_SIZE, timeout=100, open=True))
        self.connection = self.source.connection


class Django(DbApi):
    table, paid = DjangoAccount, State.PAID

    def __init__(self, url):
        self.db, at, scheme = importlib.import_module("django.db"), place(url), urlsplit(url).scheme
        own = {"HOST": at["host"], "PORT": at["port"], "USER": at["user"], "NAME": at["database"], "OPTIONS": {}}
        if scheme == "sqlite":
            scheme, own = "sqlite3", {"NAME": urlsplit(url).path, "OPTIONS": {"timeout": 60}}
        self.alias, own["ENGINE"] = url, "django.db.backends." + scheme
        self.db.connections.settings[url] = {**self.db.connections["default"].settings_dict, **own}

    @property
    def source(self):
        return self.db.connections[self.alias]

    def connection(self):
        return contextlib.nullcontext(self.source)

    @contextlib.contextmanager
    def own(self):
        with self.db.transaction.atomic(self.alias):
            yield self.source

    async def load(self, _, key):
        return DjangoAccount.objects.using(self.alias).get(id=key)

    async def change(self, database, key, name, value):
        account = await self.load(database, key)
        setattr(account, name, value)
        account.save(update_fields=[name])


class SqlAlchemy(DbApi):
    table, paid = Account, State.PAID

    def __init__(self, url):
        mysql = "mysql+mysqldb:" if importlib.util.find_spec("MySQLdb") else "mysql+pymysql:"
        url = url.replace("mysql:", mysql).replace("postgresql:", "postgresql+psycopg2:")
        url = url.replace("sqlite://", "sqlite:///")
        options = {"connect_args": {"timeout": 60}} if url.startswith("sqlite") else {"pool_size": POOL_SIZE}
        super().__init__(sqlalchemy.orm.sessionmaker(sqlalchemy.create_engine(url, **options)))

    def connection(self):
        return self.source.begin()

    async def sql(self, session, text):
        await result(session.execute(sqlalchemy.text(text)))

    async def load(self, session, key):
        account = await result(session.get(Account, key))
        session.info[key] = account  # as the variable of a program would, so that the session keeps it
        return account

    async def change(self, session, key, name, value):
        setattr(await self.load(session, key), name, value)


class AsyncSqlAlchemy(SqlAlchemy):
    is_async = True

    def __init__(self, url):
        url = url.replace("mysql:", "mysql+aiomysql:").replace("postgresql:", "postgresql+asyncpg:")
        self.source = sqlalchemy.orm.sessionmaker(create_async_engine(url, pool_size=POOL_SIZE), class_=AsyncSession)

    @contextlib.asynccontextmanager
    async def connection(self):
        async with self.source() as session, session.begin():
            yield session


class Asyncpg(DbApi):
    is_async = True

    def __init__(self, url):
        async def create():
            return await importlib.import_module("asyncpg").create_pool(url, min_size=1, max_size=POOL_SIZE)

        super().__init__(asyncio.run_coroutine_threadsafe(create(), loop).result())
        self.lend = self.source.acquire

    @contextlib.asynccontextmanager
    async def connection(self):
        async with self.lend() as database, database.transaction():
            yield database

    async def sql(self, database, text):
        return await database.fetch(text)


class AsyncPsycopg(Asyncpg):
    def __init__(self, url):
        pools = importlib.import_module("psycopg_pool")
        self.source = pools.AsyncConnectionPool(url, min_size=1, max_size=POOL_SIZE, timeout=100, open=False)
        self.lend = self.source.connection
        asyncio.run_coroutine_threadsafe(self.source.open(), loop).result()

    async def sql(self, database, text):
        cursor = await database.execute(text)
        return await cursor.fetchall() if cursor.description else None


def connecting(module, **options):
    return lambda url: DbApi(lambda: importlib.import_module(module).connect(**place(url), **options))


LIBRARIES = {
    "asyncpg": Asyncpg,
    "django": Django,
    "mysql-connector": connecting("mysql.connector", use_pure=True),  # its C library lacks the login
    "mysqlclient": connecting("MySQLdb"),
    "psycopg": Psycopg,
    "psycopg-async": AsyncPsycopg,
    "psycopg2": Psycopg2,
    "pymysql": connecting("pymysql"),
    "sqlalchemy": SqlAlchemy,
    "sqlalchemy-async": AsyncSqlAlchemy,
    "sqlite3": Sqlite,
}


class Place(NamedTuple):
    handle: Any = None
    own: Any = None
    """The program's own transaction, which a locked one then gets instead of the pool."""
    fence: Any = None


class Program:
    def __init__(self, number, library):
        self.number, self.library, self.balance = number, library, 0
        self.locks, self.guard = (async_locks, holdfast.guard.aio) if library.is_async else (locks, holdfast.guard)
        self.proceed = threading.Semaphore(0)

    async def run(self, steps):
        try:
            await self.all(steps, Place())
            say(id=self.number, state="ended", error="")
        except Exception as error:  # noqa: BLE001 (the test judges it)
            say(id=self.number, state="ended", error=kind_of(error), message=traceback.format_exc())

    async def all(self, steps, at):
        for step in steps:
            await self.one(at, *step)

    async def one(self, at, name, first, second, body):
        library = self.library

        def then(*fields):
            return lambda it: self.all(body, at._replace(**dict.fromkeys(fields, it)))

        if name == "transaction":
            await inside(self.locks.transaction(first, at.own or library.source, ttl=second / 1000), then("handle"))
        elif name == "under":
            await inside(self.guard.fenced_transaction(library.source, at.fence, first, commit=True), then("handle"))
        elif name == "own":
            await inside(library.own(), then("handle", "own"))
        elif name == "lock":
            await inside(self.locks.lock(first, ttl=600, shared=second), then("fence"))
        elif name == "token":
            await then("fence")(int(first))
        elif name == "ignore":
            with contextlib.suppress(Exception):
                await self.all(body, at)
        elif name == "release":
            await result(at.fence.release())
        elif name == "pause":
            say(id=self.number, state="paused")
            wait = self.proceed.acquire
            await result(loop.run_in_executor(None, wait) if library.is_async else wait())
        elif name == "fail":
            raise Failed
        elif at.handle is None:
            await inside(library.connection(), lambda it: self.use(it, at.fence, name, first, second))
        else:
            await self.use(at.handle, at.fence, name, first, second)

    async def use(self, handle, fence, name, first, second):
        library, row = self.library, {"id": first}
        guarded = handle, fence, library.table
        if name in ("read", "claim"):
            found = library.load(handle, first) if name == "read" else self.guard.claim(*guarded, where=row)
            account = await result(found)
            self.account, self.balance = account, account["balance"] if isinstance(account, dict) else account.balance
        elif name == "write":
            await library.change(handle, first, "balance", self.balance - 30)
        elif name == "pay":
            await library.change(handle, first, "state", library.paid)
        elif name == "update":
            await result(self.guard.fenced_update(*guarded, {"balance": self.balance - 30}, where=row))
        elif name == "overwrite":
            options = {"add": {"balance": -30}, "where": {**row, "balance >=": 30}, "once": second}
            await result(self.guard.overwrite(*guarded, {"state": library.paid}, **options))
        else:
            assert name == "sql", name
            await library.sql(handle, first)


def kind_of(error):
    if isinstance(error, (holdfast.UsageError, holdfast.InvalidArgument)):
        return "Refused"
    kinds = Failed, holdfast.LockLost, holdfast.StaleToken, holdfast.RowMissing
    return next((it.__name__ for it in kinds if isinstance(error, it)), "Other")


def say(**message):
    with output:
        print(json.dumps(message), flush=True)


def run_in_thread(coroutine):
    with contextlib.suppress(StopIteration):
        coroutine.send(None)
    importlib.import_module("django.db").connections.close_all()


locks, async_locks = holdfast.connect(timeout=60), holdfast.aio.connect(timeout=60)
output, loop, programs = threading.Lock(), asyncio.new_event_loop(), {}
loop.set_default_executor(importlib.import_module("concurrent.futures").ThreadPoolExecutor(100))
threading.Thread(target=loop.run_forever, daemon=True).start()
library_of = functools.lru_cache(None)(lambda name, url: LIBRARIES[name](url))

for line in sys.stdin:
    order = json.loads(line)
    if "steps" not in order:
        programs[order["id"]].proceed.release()
        continue
    program = programs[order["id"]] = Program(order["id"], library_of(order["library"], order["url"]))
    if program.library.is_async:
        program.future = asyncio.run_coroutine_threadsafe(program.run(order["steps"]), loop)
    else:
        threading.Thread(target=run_in_thread, args=[program.run(order["steps"])], daemon=True).start()

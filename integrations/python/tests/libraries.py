"""Each database library in its usual form, with a pool, behind one interface for guard_driver.py.

`connection()` lends a handle for the guards, and commits after its block. `transaction()` does the same with a
transaction that the application has begun.
"""

import contextlib
import importlib.util
import queue
from urllib.parse import urlsplit

POOL_SIZE = 8


def place(url):
    parts = urlsplit(url)
    return {"host": parts.hostname, "port": parts.port, "user": parts.username, "database": parts.path[1:]}


class DbApi:
    is_async = False

    def __init__(self, module, url, **options):
        self.free = queue.LifoQueue()
        self.connect = lambda: importlib.import_module(module).connect(**place(url), **options)
        for _ in range(POOL_SIZE):
            self.free.put(None)

    @contextlib.contextmanager
    def connection(self):
        database = self.free.get() or self.connect()
        try:
            yield database
            database.commit()
        except BaseException:
            try:
                database.rollback()
            except Exception:  # noqa: BLE001 (a pool drops a broken connection)
                database = None
            raise
        finally:
            self.free.put(database)

    transaction = connection

    def sql(self, database, text):
        with contextlib.closing(database.cursor()) as cursor:
            cursor.execute(text)
            return cursor.fetchall() if cursor.description else None


class Psycopg2(DbApi):
    @contextlib.contextmanager
    def transaction(self):
        with self.connection() as database, database:
            yield database


class Psycopg(DbApi):
    def __init__(self, url):
        from psycopg_pool import ConnectionPool

        self.connection = ConnectionPool(url, min_size=1, max_size=POOL_SIZE, timeout=100, open=True).connection

    @contextlib.contextmanager
    def transaction(self):
        with self.connection() as database, database.transaction():
            yield database


class Django(DbApi):
    """Django has a connection for each thread."""

    def __init__(self, url):
        import django.conf
        import django.db

        if not django.conf.settings.configured:
            django.conf.settings.configure(DATABASES={"default": {}})
            django.setup()
        self.alias, at = urlsplit(url).scheme, place(url)
        self.db = importlib.import_module("django.db")
        own = {"HOST": at["host"], "PORT": at["port"], "USER": at["user"], "NAME": at["database"], "OPTIONS": {}}
        own["ENGINE"] = "django.db.backends." + self.alias
        self.db.connections.settings[self.alias] = {**self.db.connections["default"].settings_dict, **own}

    @contextlib.contextmanager
    def connection(self):
        with contextlib.closing(self.db.connections[self.alias]) as database:
            yield database

    @contextlib.contextmanager
    def transaction(self):
        with self.connection() as database, self.db.transaction.atomic(self.alias):
            yield database


class SqlAlchemy:
    is_async = False

    def __init__(self, url):
        import sqlalchemy.orm

        mysql = "mysql+mysqldb:" if importlib.util.find_spec("MySQLdb") else "mysql+pymysql:"
        url = url.replace("mysql:", mysql).replace("postgresql:", "postgresql+psycopg2:")
        self.sessions = sqlalchemy.orm.sessionmaker(sqlalchemy.create_engine(url, pool_size=POOL_SIZE))
        self.transaction, self.text = self.sessions.begin, sqlalchemy.text

    @contextlib.contextmanager
    def connection(self):
        with self.sessions() as session:
            yield session
            session.commit()

    def sql(self, session, text):
        result = session.execute(self.text(text))
        return result.all() if result.returns_rows else None


class AsyncSqlAlchemy:
    is_async = True

    def __init__(self, url):
        import sqlalchemy.orm
        from sqlalchemy.ext.asyncio import AsyncSession, create_async_engine

        url = url.replace("mysql:", "mysql+aiomysql:").replace("postgresql:", "postgresql+asyncpg:")
        self.sessions = sqlalchemy.orm.sessionmaker(create_async_engine(url, pool_size=POOL_SIZE), class_=AsyncSession)
        self.text = sqlalchemy.text

    @contextlib.asynccontextmanager
    async def connection(self):
        async with self.sessions() as session:
            yield session
            await session.commit()

    @contextlib.asynccontextmanager
    async def transaction(self):
        async with self.sessions() as session, session.begin():
            yield session

    async def sql(self, session, text):
        result = await session.execute(self.text(text))
        return result.all() if result.returns_rows else None


class Asyncpg:
    is_async = True

    def __init__(self, url):
        import asyncio

        import asyncpg

        self.pool = asyncio.ensure_future(asyncpg.create_pool(url, min_size=1, max_size=POOL_SIZE))

    @contextlib.asynccontextmanager
    async def connection(self):
        async with (await self.pool).acquire() as database:
            yield database

    @contextlib.asynccontextmanager
    async def transaction(self):
        async with self.connection() as database, database.transaction():
            yield database

    async def sql(self, database, text):
        return await database.fetch(text)


class AsyncPsycopg(Asyncpg):
    def __init__(self, url):
        from psycopg_pool import AsyncConnectionPool

        self.pool = AsyncConnectionPool(url, min_size=1, max_size=POOL_SIZE, timeout=100, open=False)

    @contextlib.asynccontextmanager
    async def connection(self):
        await self.pool.open()
        async with self.pool.connection() as database:
            yield database

    async def sql(self, database, text):
        cursor = await database.execute(text)
        return await cursor.fetchall() if cursor.description else None


LIBRARIES = {
    "asyncpg": Asyncpg,
    "django": Django,
    "mysql-connector": lambda url: DbApi("mysql.connector", url, use_pure=True),  # its C library lacks the login
    "mysqlclient": lambda url: DbApi("MySQLdb", url),
    "psycopg": Psycopg,
    "psycopg-async": AsyncPsycopg,
    "psycopg2": lambda url: Psycopg2("psycopg2", url),
    "pymysql": lambda url: DbApi("pymysql", url),
    "sqlalchemy": SqlAlchemy,
    "sqlalchemy-async": AsyncSqlAlchemy,
}

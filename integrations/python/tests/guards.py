"""The forms of the guards that only Python has. GuardScenariosIT runs this, and has the rules for all languages.

It needs the PostgreSQL of DATABASE_URL with its schema `holdfast`, and the MariaDB of MYSQL_URL.
"""

import asyncio
import contextlib
import datetime
import gc
import importlib.util
import os
import sqlite3
import threading
import unittest
import warnings
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

import django.conf
import django.db
import psycopg2
import pymysql
import sqlalchemy
import sqlalchemy.orm
from forms import until
from libraries import place

from holdfast import InvalidArgument, LockLost, RowMissing, StaleToken, UsageError
from holdfast.guard import aio, fenced_transaction, fenced_update, present
from holdfast.guard._handles import Handle
from holdfast.guard._rules import Dialect
from holdfast.testing import InMemoryCluster

URL, MYSQL_URL = os.environ["DATABASE_URL"], os.environ["MYSQL_URL"]
ENGINE_URL = URL.replace("postgresql:", "postgresql+psycopg2:")
HAS_NEW_DRIVERS = importlib.util.find_spec("psycopg") and importlib.util.find_spec("asyncpg")
TABLE, QUOTED, COLUMN = 'odd "%s :a ?', '"odd ""%s :a ?"', "select"
TOKEN = 2**60 + 1  # not exact as a float


class Updates:
    def setUp(self):
        self.database = self.connect()
        self.addCleanup(self.database.close)
        self.admin(f"DROP TABLE IF EXISTS {QUOTED}")
        self.admin(f'CREATE TABLE {QUOTED} (id int, "select" text, stock int, last_fencing_token bigint)')
        self.admin(f"INSERT INTO {QUOTED} (id, stock) VALUES (1, 5), (2, 5)")

    def admin(self, sql):
        with psycopg2.connect(URL) as connection, connection.cursor() as cursor:
            cursor.execute(sql)
            return cursor.fetchall() if cursor.description else None

    def row(self):
        return self.admin(f'SELECT "select", stock, last_fencing_token FROM {QUOTED} WHERE id = 1')[0]

    def commit(self):
        self.database.commit()

    def update(self, token, values=None, **options):
        fenced_update(self.database, token, TABLE, values, **{"where": {"id": 1}, **options})

    def test_the_first_and_an_equal_token_are_accepted_and_an_older_one_is_not(self):
        self.update(TOKEN, {COLUMN: "'; --"}, where={"id": 1, COLUMN: None})
        self.update(TOKEN, add={"stock": -1})
        self.assertRaisesRegex(StaleToken, "written already", self.update, TOKEN, add={"stock": -1}, once=True)
        self.assertRaisesRegex(StaleToken, f"newest one is {TOKEN}", self.update, TOKEN - 1, {COLUMN: "late"})
        self.commit()
        self.assertEqual(self.row(), ("'; --", 4, TOKEN))

    def test_the_condition_must_select_one_row(self):
        self.assertRaises(RowMissing, self.update, TOKEN, where={"id": 3})
        self.assertRaises(UsageError, self.update, TOKEN, where={"stock": 5})
        self.assertRaises(InvalidArgument, self.update, TOKEN, where={})
        self.assertRaises(InvalidArgument, self.update, None)

    def test_a_condition_for_several_rows_writes_none(self):
        self.update(TOKEN, where={"id": 2})
        for token in (TOKEN - 1, TOKEN):
            self.assertRaises(UsageError, self.update, token, {COLUMN: "both"}, where={"stock": 5})
        self.commit()
        self.assertEqual(self.row(), (None, 5, None))

    def test_tokens_in_a_text_column_are_compared_as_numbers(self):
        self.update(10, column=COLUMN)
        self.assertRaises(StaleToken, self.update, 9, column=COLUMN)
        self.update(100, column=COLUMN)

    def test_only_the_guard_sets_the_token(self):
        self.assertRaises(InvalidArgument, self.update, TOKEN, add={"LAST_FENCING_TOKEN": 0})


class Transactions(Updates):
    def setUp(self):
        super().setUp()
        self.admin("DELETE FROM holdfast.fencing WHERE resource LIKE '%.test_%'")

    def transaction(self, token, value):
        with fenced_transaction(self.database, token, self.id()):
            self.update(TOKEN, {COLUMN: value})
            if value == "fails":
                raise KeyError

    def test_a_transaction_commits_unless_its_token_is_stale_or_its_block_fails(self):
        self.transaction(TOKEN, "first")
        self.assertRaises(StaleToken, self.transaction, TOKEN - 1, "late")
        self.assertRaises(KeyError, self.transaction, TOKEN + 1, "fails")
        self.assertEqual(self.row()[0], "first")
        self.transaction(TOKEN, "again")
        self.assertEqual(self.row()[0], "again")

    def test_a_transaction_is_also_a_decorator(self):
        work = fenced_transaction(self.database, TOKEN, self.id())(lambda: self.update(TOKEN, add={"stock": 1}))
        work()
        ThreadPoolExecutor(1).submit(lambda: (work(), self.database.close())).result()
        self.assertEqual(self.row()[1], 7)

    def test_a_transaction_without_a_block_warns(self):
        with self.assertWarnsRegex(RuntimeWarning, "without `with`"):
            fenced_transaction(self.database, TOKEN, self.id())


class ImplicitTransactions(Transactions):
    """For libraries that begin a transaction at the first statement."""

    after_a_joined_commit = "has committed or rolled back|commit.. forbidden"  # psycopg 3 prevents it

    def test_after_a_read_the_program_must_say_who_commits(self):
        self.assertRaises(RowMissing, self.update, TOKEN, where={"id": 3})
        self.assertRaisesRegex(UsageError, "who commits", self.transaction, TOKEN, "refused")
        self.commit()
        self.assertIsNone(self.row()[0])

    def test_a_block_can_decline_with_a_rollback(self):
        with fenced_transaction(self.database, TOKEN, self.id()):
            self.update(TOKEN, {COLUMN: "undone"})
            self.database.rollback()
        self.assertIsNone(self.row()[0])

    def test_a_token_is_presented_to_the_open_transaction(self):
        present(self.database, TOKEN, self.id())
        self.database.rollback()
        present(self.database, TOKEN - 1, self.id())
        self.commit()
        self.assertRaises(StaleToken, present, self.database, TOKEN - 2, self.id())
        self.assertRaises(StaleToken, present, self.database, TOKEN - 1, self.id(), once=True)

    def test_the_error_says_that_a_joined_block_has_committed(self):
        self.update(TOKEN, add={"stock": 1})
        with self.assertRaisesRegex(Exception, self.after_a_joined_commit) as caught:  # noqa: SIM117 (it is clearer)
            with fenced_transaction(self.database, TOKEN, self.id(), commit=False):
                self.commit()
                self.update(TOKEN, add={"stock": 10})
        self.assertEqual(self.row()[1], 6 if isinstance(caught.exception, UsageError) else 5)

    def test_a_write_after_a_commit_in_the_block_is_still_fenced(self):
        with self.assertRaisesRegex(StaleToken, "by itself"), fenced_transaction(self.database, TOKEN, self.id()):
            self.commit()
            self.admin(f"SELECT holdfast.require('{self.id()}', {TOKEN + 1})")
            self.update(TOKEN, {COLUMN: "late"})
        self.assertIsNone(self.row()[0])


class Sqlite(Updates, unittest.TestCase):
    def connect(self):
        return sqlite3.connect(":memory:")

    def admin(self, sql):
        return self.database.execute(sql).fetchall()

    def test_an_unknown_column_is_not_a_string(self):
        self.assertRaises(sqlite3.OperationalError, self.update, TOKEN, where={"id": 1, "typo": "typo"})

    def test_a_column_that_rounds_the_token_is_reported(self):
        self.admin(f"ALTER TABLE {QUOTED} ADD COLUMN rounded real")
        self.update(2**40, column="rounded")
        self.assertRaisesRegex(UsageError, "make it a bigint", self.update, TOKEN, column="rounded")

    def test_the_refusal_for_a_lost_lock_is_both_errors(self):
        cluster = InMemoryCluster()
        held = cluster.connect().lock("a")
        cluster.expire("a")
        for kind in (StaleToken, LockLost):
            self.assertRaisesRegex(kind, "not renewed", self.update, held, {COLUMN: "late"})
        self.update(held.token)

    def test_a_loss_prevents_the_commit_but_not_the_next_one(self):
        cluster = InMemoryCluster()
        self.database.commit()
        with cluster.connect().lock("a") as held:
            self.update(held, add={"stock": 1})
        cluster.expire("a")
        gc.collect()
        self.assertRaises(sqlite3.OperationalError, self.database.commit)
        self.update(TOKEN, add={"stock": 10})
        self.database.commit()
        self.assertEqual(self.row()[1], 15)

    def test_the_child_of_a_fork_writes_with_the_hold_of_its_parent(self):
        with InMemoryCluster().connect().lock("a") as held, warnings.catch_warnings():
            warnings.simplefilter("ignore", DeprecationWarning)  # for a fork beside threads
            if os.fork() == 0:
                with contextlib.suppress(Exception):
                    os._exit(self.update(held) or 7)
                os._exit(1)
            self.assertEqual(os.waitstatus_to_exitcode(os.wait()[1]), 7)


class MariaDb(Updates, unittest.TestCase):
    def connect(self):
        return pymysql.connect(**place(MYSQL_URL), sql_mode="ANSI_QUOTES")

    def admin(self, sql):
        with self.database.cursor() as cursor:
            cursor.execute(sql)
            return cursor.fetchall()

    def test_a_column_that_cuts_the_token_off_is_reported(self):
        self.update(2**31 - 2, column="stock")
        self.assertRaisesRegex(UsageError, "make it a bigint", self.update, TOKEN, column="stock")

    def test_a_guard_opens_no_snapshot_and_refuses_values_from_an_old_one(self):
        def write(database, token, row):
            fenced_update(database, token, "pair", {"n": token}, where={"id": row})

        self.admin("CREATE OR REPLACE TABLE pair (id int PRIMARY KEY, n int, last_fencing_token bigint)")
        self.admin("INSERT INTO pair VALUES (1, 0, 1), (2, 0, 1), (3, 0, 1)")
        self.database.commit()
        with pymysql.connect(**place(MYSQL_URL), autocommit=True) as other:
            write(self.database, 2, 1)
            write(other, 3, 2)
            write(self.database, 4, 2)
            write(other, 5, 3)
            self.assertEqual(self.admin("SELECT n FROM pair WHERE id = 3"), ((5,),))
            write(other, 6, 3)
        self.assertRaisesRegex(StaleToken, "since the snapshot", write, self.database, 7, 3)

    def read_before_a_write(self, token):
        self.database.commit()
        self.row()
        with self.connect() as other:
            fenced_update(other, token, TABLE, add={"stock": -5}, where={"id": 1})
            other.commit()

    def test_an_addition_is_refused_after_an_old_snapshot_unless_the_row_is_claimed(self):
        self.read_before_a_write(1)
        self.assertRaisesRegex(StaleToken, "since the snapshot", self.update, 2, add={"stock": -5})
        self.read_before_a_write(3)
        self.update(4)
        self.update(4, add={"stock": -5})

    def test_a_named_transaction_stores_no_object_from_an_old_snapshot(self):
        class Item(sqlalchemy.orm.declarative_base()):
            __tablename__ = "items"
            id, n = sqlalchemy.Column(sqlalchemy.Integer, primary_key=True), sqlalchemy.Column(sqlalchemy.Integer)

        self.admin("CREATE OR REPLACE TABLE items (id int PRIMARY KEY, n int) SELECT 1 AS id, 100 AS n")
        locks, engine = InMemoryCluster().connect(), sqlalchemy.create_engine("mysql+pymysql://", creator=self.connect)
        with sqlalchemy.orm.Session(engine, future=True) as session:

            def debit():
                locks.lock("a", until=session)
                session.get(Item, 1).n -= 30
                session.commit()

            session.execute(sqlalchemy.text("SELECT n FROM items"))
            self.admin("UPDATE items SET n = 70")
            self.database.commit()
            self.assertRaisesRegex(StaleToken, "old value of n", debit)
            session.rollback()
            debit()
        self.assertEqual(self.admin("SELECT n FROM items"), ((40,),))

    @contextlib.contextmanager
    def with_item(self):
        class Item(sqlalchemy.orm.declarative_base()):
            __tablename__ = "items"
            id, seen = sqlalchemy.Column(sqlalchemy.Integer, primary_key=True), sqlalchemy.Column(sqlalchemy.DateTime)
            price, data = sqlalchemy.Column(sqlalchemy.Numeric(9, 2)), sqlalchemy.Column(sqlalchemy.PickleType)

        self.admin("CREATE OR REPLACE TABLE items (id int PRIMARY KEY, seen datetime, price decimal(9, 2), data blob)")
        self.admin("INSERT INTO items (id) VALUES (1)")
        self.database.commit()
        locks, engine = InMemoryCluster().connect(), sqlalchemy.create_engine("mysql+pymysql://", creator=self.connect)
        with sqlalchemy.orm.Session(engine, future=True, expire_on_commit=False) as session:
            yield session, lambda: (locks.lock("a", until=session), session.get(Item, 1))[1]

    def test_a_value_that_the_database_has_rounded_is_not_old(self):
        with self.with_item() as (session, locked_item):
            for n in (1, 2, 3):
                item = locked_item()
                item.seen, item.price = datetime.datetime(2020, 1, n, microsecond=7), n + 0.111  # noqa: DTZ001
                session.commit()
            self.admin("UPDATE items SET price = price + 0.01")
            self.database.commit()
            locked_item().price = 1
            self.assertRaisesRegex(StaleToken, "old value of price", session.commit)

    def test_a_value_without_equality_that_was_loaded_under_the_lock_is_not_old(self):
        with self.with_item() as (session, locked_item):
            for n in range(2):
                locked_item().data = ValueError(n)
                session.commit()
                session.expunge_all()

    def test_a_flush_locks_no_row_that_it_does_not_write(self):
        with self.with_item() as (session, locked_item):
            item = locked_item()
            item.price = None  # dirty without a change of its row, like the parent of a new object
            session.flush()
            self.assertEqual(self.admin("SELECT id FROM items FOR UPDATE NOWAIT"), ((1,),))

    def test_without_a_transaction_a_concurrent_write_of_the_same_holder_is_no_old_snapshot(self):
        def query_after_a_write(sql):
            if "snapshot_" in sql:
                fenced_update(other, 2, TABLE, add={"stock": -1}, where={"id": 1})
                other.commit()
            return query(sql)

        query = self.database.query
        self.database.autocommit(True)
        self.update(1)
        with self.connect() as other, mock.patch.object(self.database, "query", query_after_a_write):
            self.update(2, add={"stock": -1})
        self.assertEqual(self.row()[1], 3)

    def test_a_server_that_cannot_check_its_snapshot_also_refuses_values_from_an_old_one(self):
        query = self.database.query
        for token, part in ((1, "M!"), (3, "snapshot_")):  # as in MySQL, and in an older MariaDB
            with mock.patch.object(self.database, "query", lambda sql, part=part: query(sql.replace(part, ""))):
                self.read_before_a_write(token)
                self.assertRaisesRegex(StaleToken, "since the snapshot", self.update, token + 1, {"stock": 1})
                self.database.rollback()
                self.update(token + 1, {"stock": 1})

    def test_the_next_user_of_a_pooled_connection_does_not_inherit_a_loss(self):
        if not HAS_NEW_DRIVERS:
            return  # Debian has no MySQL Connector
        cluster, pooling = InMemoryCluster(), importlib.import_module("mysql.connector.pooling")
        pool = pooling.MySQLConnectionPool(pool_size=1, pool_name="one", use_pure=True, **place(MYSQL_URL))
        self.admin("CREATE OR REPLACE TABLE pooled (id int, last_fencing_token bigint) SELECT 1 AS id")
        with self.assertRaises(LockLost), pool.get_connection() as first, cluster.connect().lock("a") as held:
            fenced_update(first, held, "pooled", where={"id": 1})
            cluster.expire("a")
        with pool.get_connection() as second:
            second.cursor().execute("UPDATE pooled SET id = 2")
            second.commit()
        self.assertEqual(self.admin("SELECT id FROM pooled"), ((2,),))

    def test_only_postgresql_has_fenced_transactions(self):
        self.assertRaisesRegex(InvalidArgument, "Use fenced_update", fenced_transaction, self.database, TOKEN, "a")


class Psycopg2(ImplicitTransactions, unittest.TestCase):
    def connect(self):
        return psycopg2.connect(URL)

    def test_another_thread_cannot_use_the_connection_of_a_transaction(self):
        with fenced_transaction(self.database, TOKEN, self.id()):
            self.assertIsInstance(ThreadPoolExecutor().submit(self.transaction, TOKEN, "a").exception(), UsageError)

    def test_in_autocommit_mode_a_transaction_works_and_a_bare_token_is_refused(self):
        self.database.autocommit = True
        self.assertRaises(KeyError, self.transaction, TOKEN, "fails")
        self.assertIsNone(self.row()[0])
        self.assertRaisesRegex(UsageError, "autocommit", present, self.database, TOKEN, self.id())

    def test_the_limit_of_the_application_for_a_wait_stays(self):
        with self.database.cursor() as cursor:
            cursor.execute("SET lock_timeout = '5min'")
            self.update(TOKEN)
            cursor.execute("SHOW lock_timeout")
            self.assertEqual(cursor.fetchone(), ("5min",))


class RawConnectionOfSqlAlchemy(Transactions, unittest.TestCase):
    def connect(self):
        return sqlalchemy.create_engine(ENGINE_URL).raw_connection()


class KeepsLock:
    """For libraries in which a release waits for the commit."""

    def test_the_lock_is_renewed_until_the_commit_and_free_after_it(self):
        locks, left = InMemoryCluster().connect(), [4]
        with self.begin():
            with locks.lock("a", ttl=4) as held:
                self.update(held)
            self.assertFalse(held.is_held)
            until(lambda: left.append(locks.get("a").holders[0].remaining) or left[-1] > left[-2])
            self.assertTrue(locks.check("a", held.token))
        self.await_free(locks)

    def await_free(self, locks):
        self.assertIsNone(locks.get("a"))

    def test_close_leaves_a_lock_to_its_transaction(self):
        cluster = InMemoryCluster()
        with self.begin():
            with cluster.connect() as locks:
                held = locks.lock("a", ttl=600)
                self.update(held)
            self.assertTrue(cluster.connect().check("a", held.token))
        self.await_free(cluster.connect())


class SqlAlchemyConnection(ImplicitTransactions, KeepsLock, unittest.TestCase):
    def connect(self):
        return sqlalchemy.create_engine(ENGINE_URL, future=True).connect()

    def begin(self):
        return self.database.begin()

    def await_free(self, locks):
        until(lambda: locks.get("a") is None)

    def test_in_autocommit_mode_a_release_waits_for_nothing(self):
        self.database = self.database.execution_options(isolation_level="AUTOCOMMIT")
        locks = InMemoryCluster().connect()
        with locks.lock("a", ttl=600) as held:
            self.update(held)
        self.assertIsNone(locks.get("a"))
        self.database.rollback()
        self.assertRaisesRegex(UsageError, "autocommit", self.transaction, TOKEN, "unprotected")


class SqlAlchemySession(ImplicitTransactions, KeepsLock, unittest.TestCase):
    if sqlalchemy.__version__ < "2":
        after_a_joined_commit = "closed transaction"  # this version commits only the savepoint

    def connect(self):
        return sqlalchemy.orm.scoped_session(sqlalchemy.orm.sessionmaker(sqlalchemy.create_engine(ENGINE_URL)))

    def begin(self):
        return self.database.begin()

    def test_a_dropped_session_frees_the_lock(self):
        locks, session = InMemoryCluster().connect(), self.database.session_factory()
        with locks.lock("a", ttl=600) as held:
            fenced_update(session, held, TABLE, where={"id": 1})
        self.assertIsNotNone(locks.get("a"))
        del session
        until(lambda: gc.collect() >= 0 and locks.get("a") is None)

    def test_a_session_on_a_connection_stores_its_write_and_keeps_the_lock_for_the_outer_commit(self):
        locks, engine = InMemoryCluster().connect(), sqlalchemy.create_engine(ENGINE_URL, future=True)
        for stock, reads_first in ((6, False), (7, True)):
            with engine.begin() as outer:  # noqa: SIM117 (it is clearer)
                with outer.begin_nested(), sqlalchemy.orm.Session(outer, future=True) as session:
                    with locks.lock(self.id(), ttl=600) as held:
                        if reads_first:
                            session.execute(sqlalchemy.text("SELECT 1"))
                        with fenced_transaction(session, held, commit=False if reads_first else None):
                            fenced_update(session, TOKEN, TABLE, add={"stock": 1}, where={"id": 1})
                        if reads_first:
                            session.commit()
                    self.assertTrue(locks.check(self.id(), held.token))
            self.assertEqual(self.row()[1], stock)

    def test_an_error_in_a_session_on_a_connection_keeps_the_outer_transaction(self):
        with sqlalchemy.create_engine(ENGINE_URL, future=True).begin() as outer:
            session = sqlalchemy.orm.Session(outer, future=True)
            session.execute(sqlalchemy.text("SELECT 1"))
            with self.assertRaises(KeyError), fenced_transaction(session, TOKEN, self.id(), commit=False):
                raise KeyError
            fenced_update(outer, TOKEN, TABLE, add={"stock": 1}, where={"id": 1})
        self.assertEqual(self.row()[1], 6)

    def test_an_error_ends_the_transaction_that_a_session_has_begun_on_its_connection(self):
        with sqlalchemy.create_engine(ENGINE_URL, future=True).connect() as connection:
            session = sqlalchemy.orm.Session(connection, future=True)
            session.execute(sqlalchemy.text("SELECT 1"))
            with self.assertRaises(KeyError), fenced_transaction(session, TOKEN, self.id(), commit=True):
                raise KeyError
            self.assertFalse(connection.in_transaction())

    def test_a_transaction_after_a_first_savepoint_is_refused(self):
        self.database.begin_nested().rollback()
        with self.assertRaisesRegex(UsageError, "who commits"):
            self.transaction(TOKEN, "a")

    def test_an_engine_is_refused(self):
        with self.assertRaisesRegex(InvalidArgument, "Take a connection"):
            fenced_update(self.database.get_bind(), TOKEN, TABLE, where={"id": 1})


class Django(Transactions, KeepsLock, unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        at = place(URL)
        database = {"HOST": at["host"], "PORT": at["port"], "NAME": at["database"], "USER": at["user"]}
        django.conf.settings.configure(DATABASES={"default": {"ENGINE": "django.db.backends.postgresql", **database}})
        django.setup()

    def connect(self):
        return django.db.connection

    def begin(self):
        return django.db.transaction.atomic()

    def test_a_second_connection_is_not_replaced_by_that_of_the_thread(self):
        second = django.db.connections.create_connection("default")
        with contextlib.closing(second), self.begin():
            fenced_update(second, TOKEN, TABLE, {COLUMN: "stays"}, where={"id": 1})
            django.db.transaction.set_rollback(True)
        self.assertEqual(self.row()[0], "stays")

    def test_a_block_that_has_caught_an_error_of_the_database_does_not_end_normally(self):
        with self.assertRaises(django.db.Error), fenced_transaction(self.database, TOKEN, self.id()):
            failing = django.db.transaction.atomic(savepoint=False)
            with contextlib.suppress(django.db.Error), failing, self.database.cursor() as cursor:
                cursor.execute("SELECT 1 / 0")

    def test_the_lock_is_free_after_a_commit_whose_first_hook_fails(self):
        locks, failure = InMemoryCluster().connect(), None
        try:
            with self.begin(), locks.lock("a", ttl=600) as held:
                django.db.transaction.on_commit([].pop)
                self.update(held)
        except IndexError as e:
            failure = e
        until(lambda: failure and locks.get("a") is None)

    def test_the_lock_lasts_if_a_missing_row_has_ended_a_savepoint(self):
        locks = InMemoryCluster().connect()
        with self.begin():
            with locks.lock("a", ttl=600) as held, self.assertRaises(RowMissing), self.begin():
                self.update(held, where={"id": 3})
            self.assertTrue(locks.check("a", held.token))
        self.await_free(locks)

    def test_a_block_can_ask_for_its_rollback(self):
        with fenced_transaction(self.database, TOKEN, self.id()):
            self.update(TOKEN, {COLUMN: "undone"})
            django.db.transaction.set_rollback(True)
        self.assertIsNone(self.row()[0])

    def test_debits_inside_an_outer_transaction_are_all_stored(self):
        locks, start = InMemoryCluster().connect(), threading.Barrier(4)

        def debit(_):
            with contextlib.closing(django.db.connection), self.begin(), django.db.connection.cursor() as cursor:
                start.wait()
                with locks.lock("a", ttl=600) as held:
                    cursor.execute(f"SELECT stock FROM {QUOTED} WHERE id = 1")
                    self.update(held, {"stock": cursor.fetchone()[0] - 1})
                cursor.execute("SELECT pg_sleep(0.02)")

        list(ThreadPoolExecutor(4).map(debit, range(20)))
        self.assertEqual(self.row()[1], -15)


if HAS_NEW_DRIVERS:
    import asyncpg
    import psycopg
    import psycopg.rows

    class Psycopg(ImplicitTransactions, unittest.TestCase):
        def connect(self):
            return psycopg.connect(URL, row_factory=psycopg.rows.scalar_row)

        def test_a_pipeline_gets_the_right_results(self):
            with self.database.pipeline():
                self.transaction(TOKEN, "stored")
                self.assertRaises(StaleToken, self.update, TOKEN - 1)
            self.assertEqual(self.row()[0], "stored")

        def test_in_a_pipeline_an_error_undoes_only_the_block(self):
            with self.database.pipeline(), self.database.transaction():
                self.database.execute(f"UPDATE {QUOTED} SET stock = 9")
                self.assertRaises(KeyError, self.transaction, TOKEN, "fails")
            self.assertEqual(self.row()[:2], (None, 9))

        def test_in_autocommit_mode_both_blocks_nest_in_either_order(self):
            self.database.autocommit = True
            with self.database.transaction(force_rollback=True):
                self.transaction(TOKEN, "undone")
            with fenced_transaction(self.database, TOKEN, self.id()), self.database.transaction():
                self.update(TOKEN, add={"stock": 1})
            self.assertEqual(self.row()[:2], (None, 6))

        def test_the_guards_for_asyncio_take_their_own_handles_only(self):
            async def run():
                async with asyncpg.create_pool(URL, min_size=1) as pool:
                    await aio.fenced_update(pool, 10, TABLE, where={"id": 1}, column=COLUMN)
                    self.assertRaisesRegex(InvalidArgument, "Take a connection", aio.fenced_transaction, pool, 1, "a")
                    self.assertRaisesRegex(InvalidArgument, "holdfast.guard.aio", fenced_transaction, pool, 1, "a")
                self.assertRaisesRegex(InvalidArgument, "synchronous", aio.fenced_transaction, self.database, 1, "a")
                async with await psycopg.AsyncConnection.connect(URL) as database:
                    await database.execute("SELECT 1")
                    with self.assertRaisesRegex(UsageError, "who commits"):
                        await aio.fenced_transaction(database, TOKEN, self.id()).__aenter__()
                    async with aio.fenced_transaction(database, TOKEN, self.id(), commit=False):
                        await aio.fenced_update(database, TOKEN, TABLE, add={"stock": 1}, where={"id": 1})
                    self.assertEqual(self.row()[1], 5)
                    await database.commit()
                    self.assertEqual(self.row(), ("10", 6, TOKEN))
                    with self.assertRaises(StaleToken):
                        await aio.present(database, TOKEN - 1, self.id())

            asyncio.run(run())


class Stubs(unittest.TestCase):
    def test_a_stub_without_rows_for_unknown_queries_is_committed(self):
        database = mock.Mock(spec=["cursor", "commit", "rollback"])
        database.cursor().fetchall.return_value = []
        with Handle(database, Dialect("format", "stub")).transaction(True):
            pass
        database.commit.assert_called_once()


if __name__ == "__main__":
    unittest.main()

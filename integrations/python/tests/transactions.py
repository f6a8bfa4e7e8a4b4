"""Locks that last until a transaction ends, and the argument `commit`, in the forms that only Python has.

GuardScenariosIT runs this with the PostgreSQL of DATABASE_URL. TransactionScenariosIT has the rules for all languages.
"""

import asyncio
import contextlib
import datetime
import gc
import importlib.util
import json
import os
import time
import unittest
import warnings
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

import django.conf
import django.db
import django.test
import psycopg2
import sqlalchemy
import sqlalchemy.orm
from forms import until
from libraries import place
from sqlalchemy.orm.attributes import flag_modified

from holdfast import InvalidArgument, LockLost, NotAcquired, RowMissing, StaleToken, UsageError
from holdfast.guard import aio, fenced_transaction, fenced_update, present
from holdfast.guard._handles import handle_of
from holdfast.guard._rules import Query
from holdfast.testing import InMemoryCluster

URL = os.environ["DATABASE_URL"]
HAS_NEW_DRIVERS = importlib.util.find_spec("psycopg") and importlib.util.find_spec("asyncpg")
ENGINE = sqlalchemy.create_engine(URL.replace("postgresql:", "postgresql+psycopg2:"), future=True)
TTL = 600  # a lock that is free afterwards was released
ADD = "UPDATE counters SET n = n + 1 WHERE id = 1"

DJANGO = {key.upper().replace("DATABASE", "NAME"): value for key, value in place(URL).items()}
django.conf.settings.configure(DATABASES={"default": {"ENGINE": "django.db.backends.postgresql", **DJANGO}})
django.setup()


class Counter(sqlalchemy.orm.declarative_base()):
    __tablename__ = "counters"
    id, n = sqlalchemy.Column(sqlalchemy.Integer, primary_key=True), sqlalchemy.Column(sqlalchemy.Integer)


class Order(sqlalchemy.orm.declarative_base()):
    __tablename__ = "orders"
    id, n = sqlalchemy.Column(sqlalchemy.Text, primary_key=True), sqlalchemy.Column(sqlalchemy.Integer)
    items, seen = sqlalchemy.Column(sqlalchemy.JSON), sqlalchemy.Column(sqlalchemy.DateTime(timezone=True))


def admin(sql):
    with contextlib.closing(psycopg2.connect(URL)) as connection, connection, connection.cursor() as cursor:
        cursor.execute(sql)
        return cursor.fetchone()[0] if cursor.description else None


def stored():
    return admin("SELECT n FROM counters WHERE id = 1")


def in_thread(function, *arguments):
    return ThreadPoolExecutor(1).submit(function, *arguments)


@contextlib.contextmanager
def no_warning():
    with warnings.catch_warnings(), mock.patch("holdfast._workers.log.warning") as warning:
        warnings.simplefilter("error", RuntimeWarning)
        yield
    warning.assert_not_called()


@contextlib.contextmanager
def short_waits():
    with mock.patch("holdfast._kept.MAX_WAIT_BESIDE_KEPT", 0.5):
        yield


def setUpModule():
    admin("CREATE TABLE IF NOT EXISTS counters (id int PRIMARY KEY, n int, last_fencing_token bigint)")


class WithLocks:
    def setUp(self):
        admin("DELETE FROM counters; INSERT INTO counters VALUES (1, 0), (2, 0)")
        admin("DELETE FROM holdfast.fencing WHERE resource = 'a'")
        self.cluster = InMemoryCluster()
        self.locks, self.other = self.cluster.connect(), self.cluster.connect()

    def is_locked(self, name="a"):
        return self.other.get(name) is not None

    def await_free(self):
        until(lambda: not self.is_locked())


class WithDatabase(WithLocks):
    def setUp(self):
        super().setUp()
        self.database = self.connect()
        self.addCleanup(self.database.close)

    def add(self):
        handle_of(self.database).execute(Query(ADD))

    def write(self, held, row=1, **options):
        fenced_update(self.database, held, "counters", add={"n": 1}, where={"id": row}, **options)


class Commits(WithDatabase):
    """`begin` opens a block of the program. After `begins_by_itself`, any statement opens a transaction."""

    def fenced(self, commit):
        return fenced_transaction(self.database, 1, "a", commit=commit)

    def begins_by_itself(self):
        pass

    def test_with_true_the_block_commits_or_undoes_an_earlier_write_too(self):
        self.begins_by_itself()
        with no_warning():
            self.add()
            with self.assertRaises(KeyError), self.fenced(True):
                raise KeyError
            self.add()
            with self.fenced(True):
                self.add()
        self.assertEqual(stored(), 2)

    def test_true_is_refused_in_a_block_of_the_program_which_can_continue(self):
        with self.begin():
            self.add()
            with self.assertRaisesRegex(UsageError, "commit=False"), self.fenced(True):
                self.add()
            self.assertEqual(stored(), 0)
        with self.fenced(True), self.assertRaises(UsageError), self.fenced(True):
            self.add()
        self.assertEqual(stored(), 1)

    def test_with_false_the_block_is_a_savepoint_also_as_the_first_statement(self):
        self.begins_by_itself()
        with no_warning():
            with self.fenced(False):
                self.add()
            with self.assertRaises(KeyError), self.fenced(False):
                self.add()
                raise KeyError
            self.assertEqual(stored(), 0)
            with self.fenced(True):
                pass
        self.assertEqual(stored(), 1)

    def test_false_is_refused_in_autocommit_mode(self):
        self.autocommit()
        with self.assertRaisesRegex(UsageError, "commit=True"), self.fenced(False):
            self.add()
        self.assertEqual(stored(), 0)

    def test_without_the_argument_an_open_transaction_is_refused_and_can_continue(self):
        self.begins_by_itself()
        self.add()
        with self.assertRaisesRegex(UsageError, "commit=True.*commit=False"), self.fenced(None):
            self.add()
        self.assertEqual(stored(), 0)
        self.database.commit()
        self.assertEqual(stored(), 1)

    def test_the_argument_is_a_boolean(self):
        self.assertRaises(InvalidArgument, self.fenced, "no")


class Until(WithDatabase):
    def lock(self, name="a", **options):
        return self.locks.lock(name, ttl=TTL, until=self.database, **options)

    def assert_free_after_commit(self):
        self.assertFalse(self.is_locked())

    def test_a_lock_without_a_block_lasts_until_the_commit_and_needs_no_variable(self):
        with no_warning(), self.begin():
            token = self.lock().token
            gc.collect()
            self.assertTrue(self.other.check("a", token))
        self.assert_free_after_commit()

    def test_the_handle_is_valid_until_the_rollback_and_a_savepoint_does_not_end_it(self):
        with self.assertRaises(KeyError), self.begin():
            with contextlib.suppress(IndexError), self.savepoint(), self.lock() as held:
                raise IndexError
            with self.savepoint():
                self.write(held)
            self.assertEqual((held.lost.is_set(), self.is_locked()), (False, True))
            raise KeyError
        self.await_free()
        self.assertFalse(held.is_held)

    def test_a_block_keeps_the_lock_beyond_the_commit(self):
        with contextlib.ExitStack() as block:
            with self.begin():
                held = block.enter_context(self.lock())
            held.check()
            self.assertTrue(self.is_locked())
        self.assertFalse(self.is_locked())

    def test_the_transaction_gets_what_its_lock_covers_and_is_refused_the_rest(self):
        with self.begin():
            first = self.locks.lock_all(["a", "b"], ttl=TTL, until=self.database)
            with self.lock("b", shared=True, wait=0) as second:
                self.assertEqual((second.token, second.names), (first.token, ("b",)))
            self.lock("shared", shared=True)
            self.assertRaisesRegex(UsageError, "wait for its own", self.lock, "shared")
            self.lock("permits", capacity=3, permits=2)
            self.lock("permits", capacity=3, wait=0)
            self.assertRaises(UsageError, self.lock, "permits", capacity=3, permits=3)
        until(lambda: not any(map(self.is_locked, ["a", "b", "shared", "permits"])))

    def test_an_ordinary_call_gets_the_lock_after_the_block_only_if_the_transaction_belongs_to_its_thread(self):
        with self.begin():
            with self.lock() as first:
                self.assertIsNone(self.locks.try_lock("a"))
            self.assertIsNone(in_thread(self.locks.try_lock, "a").result())
            if isinstance(self, SqlAlchemy):
                self.assertRaisesRegex(UsageError, "with `until`", self.locks.try_lock, "a")
                return
            with self.locks.lock("a", wait=0, max_hold=100) as second:
                self.assertEqual(second.token, first.token)
                self.assertIsNone(self.locks.try_lock("a"))
            self.assertFalse(second.is_held)
            self.assertGreater(first.remaining, 100)
        self.assert_free_after_commit()

    def test_a_mutex_takes_the_option_for_each_transaction(self):
        token = self.locks.mutex("a", ttl=TTL, until=self.database)(lambda: self.other.leader("a").token)
        with self.begin():
            first = token()
            self.assertEqual(token(), first)
        with self.begin():
            self.assertGreater(token(), first)

    def test_the_end_of_the_connection_frees_the_lock(self):
        with self.begin():
            self.lock()
            self.database.close()
            self.await_free()

    def test_close_reports_a_loss_and_leaves_the_lock_to_its_transaction(self):
        with contextlib.suppress(LockLost), self.begin():
            held = self.lock()
            self.locks.close()
            self.assertEqual((held.is_held, self.is_locked()), (False, True))
        self.await_free()

    def block(self, **options):
        with self.locks.lock("a", **{"ttl": TTL, "wait": 0, **options}) as held:
            self.write(held, once=True)
        return held

    def again(self, **options):
        """A thread of Django has one transaction, so its calls need not name it."""
        named = {"until": self.database} if isinstance(self, SqlAlchemy) else {}
        return self.locks.lock("a", **{"wait": 0, **named, **options})

    def test_a_kept_lock_comes_back_with_a_new_handle_and_new_limits(self):
        with no_warning(), self.begin():
            first = self.block(max_hold=100)
            with self.again() as second:
                self.assertEqual((first.is_held, second.token), (False, first.token))
                self.assertGreater(second.remaining, 100)
                self.write(second, once=True)
                self.write(second, row=2)
                self.assertRaises(StaleToken, self.write, second, once=True)
                self.assertRaises(StaleToken, self.write, second, row=2, once=True)
        self.assertEqual(stored(), 2)

    def test_each_block_can_present_its_token_once(self):
        with self.begin():
            for block in (lambda: self.locks.lock("a", ttl=TTL), self.again):
                with block() as held:
                    with fenced_transaction(self.database, held, once=True):
                        self.add()
                    with self.assertRaises(StaleToken), fenced_transaction(self.database, held, once=True):
                        self.add()
        self.assertEqual(stored(), 2)

    def test_a_kept_lock_that_came_back_lasts_until_the_end_of_its_block(self):
        with contextlib.ExitStack() as block:
            with self.begin():
                self.block()
                held = block.enter_context(self.again())
            self.assertTrue(held.is_held and self.is_locked())
        self.assertFalse(self.is_locked())

    def test_a_kept_lock_is_renewed_while_it_comes_back_again_and_again(self):
        with self.begin():
            first = self.block(ttl=3)
            granted_at = first._lease.renewed_at
            while first._lease.renewed_at == granted_at:
                with self.again() as held:
                    self.assertEqual(held.token, first.token)

    def test_a_kept_lock_stays_if_its_transaction_asks_for_more(self):
        with self.begin():
            first = self.block(shared=True)
            self.assertRaisesRegex(UsageError, "wait for its own", self.again)
            self.assertTrue(self.other.check("a", first.token))

    def test_a_wait_for_a_kept_lock_fails_with_each_client_and_a_try_returns_at_once(self):
        with self.begin():
            first = self.block()
            self.assertIsNone(in_thread(self.locks.try_lock, "a").result(10))
            for locks in (self.locks, self.other):
                with short_waits():
                    call = in_thread(lambda it: it.lock("a", ttl=1), locks)
                    self.assertRegex(str(call.exception(30)), "^a was not granted.*keeps a ")
            self.assertTrue(self.other.check("a", first.token))
        self.assertEqual(stored(), 1)


class SqlAlchemy(Until, Commits):
    def begin(self):
        return self.database.begin()

    def savepoint(self):
        return self.database.begin_nested()

    def test_a_transaction_begins_by_itself_and_a_failed_wait_leaves_no_lock(self):
        with self.other.lock("a"):
            self.assertRaises(NotAcquired, self.lock, wait=0)
        self.lock()
        with self.fenced(True):
            self.add()
        self.assert_free_after_commit()

    def test_a_commit_with_a_lost_lock_fails_and_leaves_no_write_in_the_pool(self):
        for writes_first in (True, False):
            with self.assertRaisesRegex(LockLost, "rolled back"), self.begin():
                if writes_first:
                    self.add()
                self.lock()
                self.add()
                self.cluster.expire("a")
                self.assertRaises(LockLost, self.lock)
            self.database.rollback()
            with self.begin(), self.lock():
                self.add()
            self.await_free()
        self.assertEqual(stored(), 2)

    def test_a_broken_connection_frees_the_lock(self):
        self.lock()
        pid = self.database.execute(sqlalchemy.text("SELECT pg_backend_pid()")).scalar()
        admin(f"SELECT pg_terminate_backend({pid})")
        until(lambda: not admin(f"SELECT count(*) FROM pg_stat_activity WHERE pid = {pid}"))
        self.assertRaises(sqlalchemy.exc.DBAPIError, self.add)
        self.await_free()
        self.assertRaises(UsageError, self.lock)

    def test_the_transaction_counts_and_not_the_thread(self):
        token = self.lock().token
        self.assertEqual(in_thread(self.lock).result(30).token, token)
        with contextlib.closing(self.connect()) as second:
            self.assertIsNone(self.locks.try_lock("a", until=second))

    def test_two_waiting_calls_of_one_transaction_both_get_the_lock(self):
        self.add()
        with self.other.lock("a"):
            calls = [in_thread(lambda: self.locks.lock("a", ttl=3, until=self.database)) for _ in range(2)]
            until(lambda: self.other.get("a").waiters == 2)
        self.assertEqual(calls[0].result(30).token, calls[1].result(30).token)
        self.assertEqual(self.other.get("a").waiters, 0)

    def test_only_a_call_that_names_the_transaction_gets_a_kept_lock_back(self):
        first = self.block()
        with contextlib.closing(self.connect()) as second, short_waits():
            self.assertRaises(NotAcquired, self.lock_for, second)
            self.assertRaises(NotAcquired, self.block)
        self.assertEqual(in_thread(self.lock).result(20).token, first.token)

    def test_a_wait_for_another_lock_fails_only_if_it_can_belong_to_the_transaction_of_a_kept_lock(self):
        def reason(call, *arguments, **options):
            with self.assertRaises(NotAcquired) as caught:
                call("b", *arguments, ttl=0.3, wait=0.6, **options)
            return caught.exception.reason

        self.block()
        no_delay = mock.patch("holdfast._kept.MAX_WAIT_BESIDE_KEPT", 0)
        with self.other.lock("b"), contextlib.closing(self.connect()) as second:
            with no_delay:
                others = [reason(self.locks.lock)]  # nobody waits for the kept lock
            elsewhere = in_thread(lambda: self.other.lock("a", ttl=TTL).release())
            until(lambda: self.other.get("a").waiters)
            with no_delay:
                own = [reason(self.locks.lock), reason(self.locks.lock, until=self.database)]
                others += [reason(self.locks.elect, "me"), reason(self.locks.lock, until=second)]
                others.append(in_thread(reason, self.locks.lock).result(30))
        self.database.rollback()
        elsewhere.exception(30)
        self.assertEqual((own, others), (2 * ["DEADLOCK"], 4 * ["TIMED_OUT"]))

    def lock_for(self, database):
        return self.locks.lock("a", until=database, wait=0)


class SqlAlchemyConnection(SqlAlchemy, unittest.TestCase):
    def connect(self):
        return ENGINE.connect()

    def autocommit(self):
        self.database.execution_options(isolation_level="AUTOCOMMIT")

    def assert_free_after_commit(self):
        self.await_free()

    def test_autocommit_mode_and_other_libraries_are_refused(self):
        self.autocommit()
        self.assertRaisesRegex(UsageError, "open transaction", self.lock)
        for handle in (ENGINE, self.database.connection.driver_connection, True):
            self.assertRaisesRegex(InvalidArgument, "commit inside its block", self.locks.lock, "a", until=handle)
        self.assertFalse(self.is_locked())


class SqlAlchemySession(SqlAlchemy, unittest.TestCase):
    def connect(self):
        return sqlalchemy.orm.Session(ENGINE, future=True)

    def autocommit(self):
        self.database.bind = ENGINE.execution_options(isolation_level="AUTOCOMMIT")

    def test_the_wait_for_a_lock_takes_no_connection(self):
        before = ENGINE.pool.checkedout()
        held = self.lock()
        self.assertEqual(ENGINE.pool.checkedout(), before)
        self.assertEqual(self.locks.lock("a", until=self.database.connection(), wait=0).token, held.token)

    def test_a_dropped_session_frees_the_lock(self):
        self.locks.lock("a", ttl=TTL, until=self.connect())
        until(lambda: gc.collect() >= 0 and not self.is_locked())

    def test_each_thread_has_its_own_transaction_of_a_scoped_session(self):
        self.database = sqlalchemy.orm.scoped_session(self.connect)
        self.lock()
        self.assertIsInstance(in_thread(lambda: self.lock(wait=0)).exception(), NotAcquired)
        self.database.remove()
        self.assertFalse(self.is_locked())

    def test_the_lock_lasts_until_the_end_of_a_transaction_that_the_session_has_joined(self):
        with ENGINE.begin() as outer:
            for _ in range(2):
                with sqlalchemy.orm.Session(outer, future=True) as session, session.begin():
                    held = self.locks.lock("a", ttl=TTL, wait=0, until=session)
                self.assertTrue(held.is_held)
            with self.assertRaises(UsageError), fenced_transaction(session, held, commit=True):
                pass
        self.await_free()

    def test_a_claim_refreshes_loaded_objects_and_refuses_what_was_computed_from_an_old_one(self):
        guards = (
            lambda held: fenced_update(self.database, held, "counters", where={"id": 1}),
            lambda held: present(self.database, held),
        )
        for guard in guards:
            counter = self.database.get(Counter, 1)
            admin(ADD)
            with self.lock() as held:
                guard(held)
                seen = counter.n
            self.database.commit()
            self.assertEqual(seen, stored())
        counter = self.database.get(Counter, 1)
        admin(ADD)
        with self.lock() as held, self.assertRaisesRegex(StaleToken, "old value of n"):
            fenced_update(self.database, held, "counters", {"n": counter.n + 1}, where={"id": 1})
        with self.lock() as held, self.assertRaisesRegex(StaleToken, "old value of n"):
            self.write(held)
        counter.n += 1
        for guard in guards:
            with self.lock() as held, self.assertRaisesRegex(StaleToken, "old value of n"):
                guard(held)

    def test_an_update_that_has_begun_the_transaction_and_has_found_no_row_keeps_no_lock(self):
        for is_kept in (False, True):
            with self.assertRaises(RowMissing), self.locks.lock("a", ttl=TTL) as held:
                self.write(held, row=3)
            self.assertEqual(self.is_locked(), is_kept)


class Objects(WithLocks, unittest.TestCase):
    """What a guard does with the objects of a session."""

    def setUp(self):
        super().setUp()
        admin("CREATE TABLE orders (id text PRIMARY KEY, n int, items json, seen timestamptz, last_fencing_token int8)")
        admin("INSERT INTO orders SELECT i, 0, '[]' FROM generate_series(1, 600) i")
        self.addCleanup(admin, "DROP TABLE orders")
        self.session = sqlalchemy.orm.Session(ENGINE, future=True, autoflush=False)
        self.addCleanup(self.session.close)

    def update(self, held, values=None, **options):
        fenced_update(self.session, held, "orders", values, where={"id": "1"}, **options)

    def committed(self, column):
        self.session.commit()
        return admin(f"SELECT {column} FROM orders WHERE id = '1'")

    def test_no_guard_erases_a_change_in_place(self):
        with self.locks.lock("a") as held:
            order = self.session.get(Order, "1")
            order.items.append("own")
            self.update(held)
            present(self.session, held)
            self.update(held, add={"n": 1})
            flag_modified(order, "items")
            self.assertEqual(self.committed("items"), ["own"])

    def test_own_changes_are_not_taken_for_those_of_another_holder(self):
        for claims in (True, False):
            self.session.expunge_all()
            early = claims and self.session.get(Order, "1")
            with self.locks.lock("a") as held:
                if early:
                    self.update(held)
                order = self.session.get(Order, "1")
                order.seen = datetime.datetime.now()  # noqa: DTZ005 (the database adds the zone)
                self.session.flush()
                order.n += 1
                order.items.append("own")
                for _ in range(2):
                    self.update(held, {"n": order.n, "items": json.dumps(order.items), "seen": order.seen})
                self.session.commit()
        self.assertEqual((self.committed("n"), self.committed("items")), (2, ["own", "own"]))

    def test_an_old_value_that_can_change_in_place_is_refused_until_it_is_loaded_again(self):
        order = self.session.get(Order, "1")
        admin("""UPDATE orders SET items = '["other"]'""")
        with self.locks.lock("a") as held:
            self.update(held)
            self.assertRaisesRegex(StaleToken, "old value of items", self.update, held, {"items": "[]"})
            order.items = [*order.items, "own"]
            self.assertRaisesRegex(StaleToken, "old value of items", self.session.flush)
            self.session.refresh(order)
            order.items = [*order.items, "own"]
            self.assertEqual(self.committed("items"), ["other", "own"])

    def test_without_a_guard_a_named_transaction_stores_no_value_from_before_its_lock(self):
        order = self.session.get(Order, "1")
        admin("UPDATE orders SET n = 70")
        self.locks.lock("a", until=self.session)
        self.session.get(Order, "1").n -= 30
        self.assertRaisesRegex(StaleToken, "old value of n", self.session.commit)
        self.session.rollback()
        for name in ("a", "b"):
            order.n -= 30
            order.seen = datetime.datetime.now()  # noqa: DTZ005 (the database adds the zone)
            self.locks.lock(name, until=self.session)
            self.session.flush()
        self.assertEqual(self.committed("n"), 10)

    def test_an_object_that_an_earlier_transaction_has_inserted_can_be_old(self):
        with sqlalchemy.orm.Session(ENGINE, future=True, expire_on_commit=False) as session:
            order = Order(id="new", n=100)
            session.add(order)
            session.commit()
            admin("UPDATE orders SET n = 70")
            with self.locks.lock("a") as held, self.assertRaisesRegex(StaleToken, "old value of n"):
                fenced_update(session, held, "orders", {"n": order.n - 30}, where={"id": "new"})
            self.locks.lock("a", until=session)
            order.n -= 30
            self.assertRaisesRegex(StaleToken, "old value of n", session.commit)

    def test_an_object_stays_old_if_one_other_column_is_loaded_under_the_lock(self):
        order = self.session.get(Order, "1")
        admin("UPDATE orders SET n = 70")
        self.locks.lock("a", until=self.session)
        self.session.refresh(order, ["seen"])  # as for a deferred column
        order.n -= 30
        self.assertRaisesRegex(StaleToken, "old value of n", self.session.commit)

    def test_a_guard_refuses_an_old_object_of_which_one_other_column_is_loaded_under_the_lock(self):
        order = self.session.get(Order, "1")
        admin("UPDATE orders SET n = 70")
        with self.locks.lock("a") as held:
            self.session.refresh(order, ["seen"])
            with self.assertRaisesRegex(StaleToken, "old value of n"):
                fenced_update(self.session, held, "orders", {"n": order.n - 30}, where={"id": "1"})
            self.session.rollback()

    def test_a_guard_accepts_a_current_object_that_was_loaded_in_parts(self):
        with self.locks.lock("a") as held:
            order = self.session.get(Order, "1")
            self.session.refresh(order, ["seen"])
            order.items.append("own")
            fenced_update(self.session, held, "orders", {"n": order.n - 30}, where={"id": "1"})
            self.session.commit()
        self.assertEqual(self.committed("n"), -30)

    def test_an_object_stays_old_if_one_other_column_was_written_before_the_lock(self):
        order = self.session.get(Order, "1")
        admin("UPDATE orders SET n = 70")
        order.items = ["own"]
        self.session.flush()
        self.locks.lock("a", until=self.session)
        order.n -= 30
        self.assertRaisesRegex(StaleToken, "old value of n", self.session.commit)

    def test_an_early_object_can_be_changed_after_a_refresh_under_the_lock(self):
        order = self.session.get(Order, "1")
        admin("UPDATE orders SET n = 70")
        self.locks.lock("a", until=self.session)
        self.session.refresh(order)
        order.n -= 30
        order.items.append("own")
        flag_modified(order, "items")
        self.assertEqual((self.committed("n"), self.committed("items")), (40, ["own"]))

    def test_an_update_reads_only_its_own_row_and_only_once(self):
        orders, statements = self.session.query(Order).all(), []
        admin("UPDATE orders SET n = 7 WHERE id <> '1'")
        connection = self.session.connection()
        sqlalchemy.event.listen(connection, "before_cursor_execute", lambda *it: statements.append(it[2]))
        with self.locks.lock("a") as held:
            for n in range(3):
                self.update(held, {"n": n})
        self.assertEqual({it.n for it in orders}, {0})
        self.assertEqual(sum("orders.n" in it for it in statements), 1)


class Django(Until, Commits, unittest.TestCase):
    def connect(self):
        return django.db.connection

    def begin(self):
        return django.db.transaction.atomic()

    savepoint = begin

    def begins_by_itself(self):
        self.database.set_autocommit(False)

    def autocommit(self):
        pass

    def test_a_connection_outside_of_atomic_is_refused(self):
        self.assertRaisesRegex(UsageError, "transaction.atomic", self.lock)
        self.begins_by_itself()
        with self.begin():
            self.assertRaises(UsageError, self.lock)
        self.assertFalse(self.is_locked())


class InDjangoTestCase(WithLocks, django.test.TestCase):
    @unittest.skipIf(django.VERSION < (4, 1), "this version does not show the blocks of a test")
    def test_the_outermost_block_of_the_program_is_the_transaction(self):
        with django.db.transaction.atomic():
            with django.db.transaction.atomic():
                held = self.locks.lock("a", ttl=TTL, until=django.db.connection)
            self.assertEqual(self.locks.lock("a", wait=0, until=django.db.connection).token, held.token)
        self.await_free()

    def test_a_fenced_transaction_that_must_commit_is_not_refused(self):
        with fenced_transaction(django.db.connection, 1, "a", commit=True):
            handle_of(django.db.connection).execute(Query(ADD))
        self.assertEqual(handle_of(django.db.connection).execute(Query("SELECT sum(n) FROM counters")).rows, [[1]])


class Psycopg2(Commits, unittest.TestCase):
    def connect(self):
        return psycopg2.connect(URL)

    def begin(self):
        return self.database

    def autocommit(self):
        self.database.autocommit = True

    def test_a_name_of_the_program_does_not_end_the_wait_for_the_commit(self):
        with self.locks.lock("a", ttl=TTL) as held:
            self.write(held)
        self.database.cursor().execute("SET LOCAL application_name = 'audit'")
        with self.locks.lock("b", ttl=TTL) as held:
            self.write(held, row=2)
        self.assertEqual((self.locks.try_lock("a"), self.locks.try_lock("b")), (None, None))
        self.database.commit()
        self.database.cursor().execute("SELECT 1")
        self.locks.lock_all(["a", "b"], wait=0).release()

    def test_both_values_work_in_autocommit_mode_if_there_is_a_transaction(self):
        self.autocommit()
        with self.assertRaises(KeyError), self.begin():
            with self.fenced(False):
                self.add()
            raise KeyError
        with self.fenced(True):
            self.add()
        self.assertEqual(stored(), 1)


if HAS_NEW_DRIVERS:
    import asyncpg
    import psycopg
    from sqlalchemy.ext.asyncio import AsyncSession, async_scoped_session, create_async_engine

    class Psycopg(Psycopg2):
        def connect(self):
            return psycopg.connect(URL)

        def begin(self):
            return self.database.transaction()

    class Tasks(WithLocks, unittest.IsolatedAsyncioTestCase):
        async def asyncSetUp(self):
            self.locks = self.cluster.connect_async()
            self.engine = create_async_engine(URL.replace("postgresql:", "postgresql+asyncpg:"))
            self.session = AsyncSession(self.engine)
            self.addAsyncCleanup(self.engine.dispose)
            self.addAsyncCleanup(self.session.close)

        async def test_the_lock_is_free_when_the_commit_returns(self):
            async with self.locks.lock("a", ttl=TTL, until=self.session) as held:
                await self.session.execute(sqlalchemy.text(ADD))
            self.assertEqual((await self.locks.try_lock("a", until=self.session)).token, held.token)
            release = held._lease.leases.release
            with mock.patch.object(held._lease.leases, "release", lambda *it: time.sleep(0.1) or release(*it)):
                await self.session.commit()
                self.assertFalse(self.is_locked())
            await held.lost.wait()

        async def test_a_commit_with_a_lost_lock_fails(self):
            async with self.engine.connect() as connection:
                for database in (self.session, connection):
                    await self.locks.lock("a", ttl=TTL, until=database)
                    await database.execute(sqlalchemy.text(ADD))
                    self.cluster.expire("a")
                    with self.assertRaises(LockLost):
                        await database.commit()
                    await database.rollback()
                    await database.execute(sqlalchemy.text(ADD))
                    await database.commit()
            self.assertEqual(stored(), 2)

        async def test_a_scoped_session_is_that_of_the_calling_task(self):
            sessions = async_scoped_session(lambda: AsyncSession(self.engine), asyncio.current_task)
            await asyncio.create_task(self.locks.lock("a", ttl=TTL, until=sessions))
            await sessions.commit()
            self.assertFalse(self.is_locked())
            self.assertRaisesRegex(InvalidArgument, "holdfast.aio", self.other.lock, "a", until=sessions)

        async def test_the_transaction_gets_a_kept_lock_back_while_another_task_waits(self):
            session = AsyncSession(self.engine)
            self.addAsyncCleanup(session.close)
            async with self.locks.lock("a", ttl=TTL) as first:
                await aio.fenced_update(session, first, "counters", where={"id": 1})

            async def child(locks):
                async with locks.lock("a") as held:
                    return held.token

            other_task = asyncio.create_task(child(self.locks))
            while not self.other.get("a").waiters:
                await asyncio.sleep(0.01)
            self.assertEqual((await self.locks.try_lock("a", until=session)).token, first.token)
            await session.commit()
            self.assertGreater(await other_task, first.token)

        async def test_the_argument_commit_works_with_each_library(self):
            async with await psycopg.AsyncConnection.connect(URL) as connection:
                for database, add in ((connection, ADD), (self.session, sqlalchemy.text(ADD))):
                    before = stored()
                    with no_warning():
                        await database.execute(add)
                        with self.assertRaises(KeyError):
                            async with aio.fenced_transaction(database, 1, "a", commit=True):
                                raise KeyError
                        async with aio.fenced_transaction(database, 1, "a", commit=False):
                            await database.execute(add)
                        self.assertEqual(stored(), before)
                        async with aio.fenced_transaction(database, 1, "a", commit=True):
                            await database.execute(add)
                    self.assertEqual(stored(), before + 2)
            async with asyncpg.create_pool(URL, min_size=1) as pool, pool.acquire() as connection:
                with self.assertRaisesRegex(UsageError, "autocommit"):
                    async with aio.fenced_transaction(connection, 1, "a", commit=False):
                        pass


if __name__ == "__main__":
    unittest.main()

"""The forms of the guards that only Python has, with the locks in memory and PostgreSQL at DATABASE_URL.

GuardsIT runs this with the oldest and the newest libraries, and has the rules of all languages.
"""

import asyncio
import enum
import gc
import itertools
import os
import sqlite3
import sys
import tempfile
import unittest
import uuid
from contextlib import closing, suppress
from urllib.parse import urlsplit

import django.conf
import django.test
import psycopg2
import sqlalchemy
from django.db import connection, models, transaction
from forms import until
from sqlalchemy import Column, Integer, create_engine
from sqlalchemy.ext.asyncio import AsyncSession, create_async_engine
from sqlalchemy.orm import Session, declarative_base, scoped_session, sessionmaker

from holdfast import InvalidArgument, LockLost, StaleToken, UsageError
from holdfast.guard import claim, fenced_transaction, fenced_update, overwrite, present
from holdfast.testing import InMemoryCluster, rolling_back

URL, TOKEN = os.environ["DATABASE_URL"], 2**60 + 1
AT = urlsplit(URL)
SETTINGS = {"HOST": AT.hostname, "PORT": AT.port, "USER": AT.username, "NAME": AT.path[1:]}
django.conf.settings.configure(DATABASES={"default": {"ENGINE": "django.db.backends.postgresql", **SETTINGS}})
django.setup()


class State(str, enum.Enum):
    OPEN, PAID = "open", "paid"


class Wallet(declarative_base()):
    __tablename__ = "wallets"
    id, balance, visits = Column(Integer, primary_key=True), Column(Integer, default=100), Column(Integer, default=0)
    state, data = Column(sqlalchemy.Enum(State, native_enum=False)), Column(sqlalchemy.JSON)
    last_fencing_token = Column(sqlalchemy.BigInteger)


class DjangoWallet(models.Model):
    id, balance, data = models.IntegerField(primary_key=True), models.IntegerField(), models.JSONField()

    class Meta:
        app_label, db_table = "bank", "wallets"


engine = create_engine(URL.replace("postgresql:", "postgresql+psycopg2:"))
Sessions = sessionmaker(engine)
Wallet.metadata.drop_all(engine)
Wallet.metadata.create_all(engine)
with engine.begin() as setup:
    setup.execute(sqlalchemy.text("ALTER TABLE wallets ALTER data TYPE jsonb"))


class WithWallet:
    def setUp(self):
        self.cluster, self.name = InMemoryCluster(), str(uuid.uuid4())
        self.locks = self.cluster.connect()
        with Sessions.begin() as session:
            session.add(wallet := Wallet())
            session.flush()
            self.id, self.row = wallet.id, {"id": wallet.id}
        self.debit = f"UPDATE wallets SET balance = balance - 30 WHERE id = {self.id}"

    def stored(self, name="balance"):
        with Sessions() as session:
            return getattr(session.get(Wallet, self.id), name)


class SqlAlchemy(WithWallet, unittest.TestCase):
    def test_a_guard_flushes_before_and_reloads_its_row_afterwards(self):
        for table in Wallet, "wallets":
            with self.locks.lock(self.name) as held, Sessions.begin() as session:
                wallet = session.get(Wallet, self.id)
                claim(session, held, table, where=self.row)
                wallet.balance -= 1
                fenced_update(session, held, table, add={"balance": -10}, where={**self.row, "balance >": 0})
                wallet.balance -= 20
        self.assertEqual(self.stored(), 38)

    def test_a_session_that_keeps_its_objects_is_not_refused(self):
        with Session(engine, expire_on_commit=False) as session:
            wallet = session.get(Wallet, self.id)
            for _ in range(2):
                with self.locks.lock(self.name) as held:
                    overwrite(session, held, "wallets", add={"balance": -15}, where=self.row)
                    session.commit()
            self.assertEqual(wallet.balance, 70)

    def test_an_increment_of_the_database_is_stored_beside_a_debit(self):
        with Sessions.begin() as session, self.locks.lock(self.name, until=session) as held:
            wallet = claim(session, held, Wallet, where=self.row)
            wallet.balance, wallet.visits = wallet.balance - 30, Wallet.visits + 1
        self.assertEqual((self.stored(), self.stored("visits")), (70, 1))

    def test_a_model_converts_values_and_a_name_refuses_them(self):
        with Sessions.begin() as session:
            with self.assertRaisesRegex(InvalidArgument, "pass the class of the model"):
                overwrite(session, TOKEN, "wallets", {"state": State.PAID}, where=self.row)
            overwrite(session, TOKEN, Wallet, {"state": State.PAID, "data": []}, where=self.row)
        self.assertEqual((self.stored("state"), self.stored("data")), (State.PAID, []))

    def test_a_session_of_the_program_forgets_its_old_objects(self):
        session = scoped_session(sessionmaker(engine, expire_on_commit=False))
        self.addCleanup(session.remove)
        wallet = session.get(Wallet, self.id)
        session.commit()
        with self.locks.transaction(self.name, engine) as other:
            other.execute(sqlalchemy.text(self.debit))
        with self.locks.transaction(self.name, session):
            wallet.balance -= 30
        self.assertEqual(self.stored(), 40)

    def test_a_block_can_end_with_its_own_commit(self):
        with self.locks.transaction(self.name, Sessions) as session:
            session.get(Wallet, self.id).balance -= 30
            session.commit()
        with self.locks.transaction(self.name, engine) as other:
            other.execute(sqlalchemy.text(self.debit))
            other.get_transaction().commit()
        self.assertEqual(self.stored(), 40)

    def test_the_own_commit_of_a_block_fails_after_an_ignored_error_a_failed_nested_call_or_a_loss(self):
        def ignore_error(session):
            with suppress(sqlalchemy.exc.DataError):
                session.execute(sqlalchemy.text("SELECT 1 / 0"))

        def ignore_nested_call(session):
            with suppress(KeyError), self.locks.transaction(self.name, session):
                raise KeyError

        faults = (ignore_error, UsageError), (ignore_nested_call, UsageError)
        faults += ((lambda _: self.cluster.expire(self.name), LockLost),)
        for database, (fault, error) in itertools.product((Sessions, engine), faults):
            with self.subTest(database=database, fault=fault):
                with self.assertRaises(error), self.locks.transaction(self.name, database) as it:
                    it.execute(sqlalchemy.text(self.debit))
                    fault(it)
                    it.get_transaction().commit()
                with self.locks.transaction(self.name, database):  # it would commit what the connection has kept
                    pass
                self.assertEqual(self.stored(), 100)

    def test_a_nested_call_does_not_run_after_the_failure_of_another_one(self):
        with self.assertRaisesRegex(UsageError, "nested call has failed"), self.locks.transaction(self.name, engine):
            with suppress(KeyError), self.locks.transaction(self.name, engine):
                raise KeyError
            with self.locks.transaction(self.name, engine):
                self.fail()

    def test_a_block_that_rolls_back_or_closes_reports_no_success(self):
        ends = lambda it: it.get_transaction().rollback(), lambda it: it.close()
        for database, end in itertools.product((Sessions, engine), ends):
            with self.assertRaisesRegex(UsageError, "had failed"), self.locks.transaction(self.name, database) as it:
                with it.begin_nested():
                    it.execute(sqlalchemy.text(self.debit))
                end(it)
        self.assertEqual(self.stored(), 100)

    def test_an_engine_that_commits_each_statement_is_refused_before_the_block(self):
        refused = self.assertRaisesRegex(UsageError, "autocommit")
        with refused, self.locks.transaction(self.name, engine.execution_options(isolation_level="AUTOCOMMIT")):
            self.fail()

    def test_a_test_that_rolls_back_must_say_so(self):
        with engine.connect() as outer:
            test = outer.begin()
            refused = self.assertRaisesRegex(UsageError, "open transaction")
            with refused, self.locks.transaction("a", sessionmaker(outer)):
                self.fail()
            with rolling_back(), self.locks.transaction(self.name, sessionmaker(outer)) as session:
                session.get(Wallet, self.id).balance -= 30
            self.assertEqual(Session(outer).get(Wallet, self.id).balance, 70)
            test.rollback()
        self.assertEqual(self.stored(), 100)

    def test_a_joined_block_reloads_objects_and_is_a_savepoint(self):
        with self.locks.lock(self.name) as held, Sessions.begin() as session:
            wallet = session.get(Wallet, self.id)
            with engine.begin() as other:
                other.execute(sqlalchemy.text(self.debit))
            with self.assertRaises(KeyError), fenced_transaction(session, held, commit=False):
                session.execute(sqlalchemy.text(self.debit))
                raise KeyError
            with fenced_transaction(session, held, commit=False):
                wallet.balance -= 30
        self.assertEqual(self.stored(), 40)


class Until(WithWallet, unittest.TestCase):
    def test_a_lock_lasts_until_the_commit_and_the_transaction_gets_it_again(self):
        with Sessions() as session:
            with self.locks.lock(self.name, until=session) as first, session.begin_nested():
                pass
            with self.assertRaisesRegex(UsageError, "give this call its transaction"):
                self.locks.lock(self.name, wait=0)
            with self.assertRaisesRegex(UsageError, "wait for its own transaction"):
                self.locks.lock_all([self.name, "b"], until=session)
            self.assertEqual(self.locks.lock(self.name, until=session).token, first.token)
            session.commit()
            self.assertIsNone(self.locks.get(self.name))

    def test_a_loss_prevents_the_commit(self):
        with self.assertRaisesRegex(LockLost, "not committed"), Sessions.begin() as session:
            self.locks.lock(self.name, until=session)
            session.get(Wallet, self.id).balance -= 30
            self.cluster.expire(self.name)
        self.assertEqual(self.stored(), 100)

    def test_a_dropped_session_frees_the_lock(self):
        self.locks.lock(self.name, until=Sessions())
        gc.collect()
        until(lambda: not self.locks.get(self.name))

    def test_a_library_without_a_report_of_the_end_is_refused(self):
        with engine.connect() as plain:
            for database in plain, connection:
                with self.assertRaisesRegex(InvalidArgument, r"locks\.transaction"):
                    self.locks.lock(self.name, until=database)


class Tasks(WithWallet, unittest.IsolatedAsyncioTestCase):
    async def test_the_nested_calls_of_tasks_take_turns(self):
        locks, url = self.cluster.connect_async(), os.environ["ASYNC_URL"]
        database, read = create_async_engine(url), sqlalchemy.text("SELECT balance FROM accounts WHERE id = :id")
        self.addAsyncCleanup(database.dispose)
        sessions, row = sessionmaker(database, class_=AsyncSession), {"id": int(os.environ["ACCOUNT"])}

        async def debit():
            async with locks.transaction(self.name, sessions) as session:
                balance = await session.scalar(read, row) - 30
                await session.execute(sqlalchemy.text(f"UPDATE accounts SET balance = {balance} WHERE id = :id"), row)

        async with locks.transaction(self.name, sessions) as session:
            before = await session.scalar(read, row)
            await asyncio.gather(debit(), debit(), debit())
        async with sessions() as session:
            await locks.lock(self.name, until=session)
            self.assertEqual(await session.scalar(read, row), before - 90)
        await (await locks.lock(self.name, wait=0)).release()

    async def test_a_block_can_commit_itself_unless_a_nested_call_has_failed(self):
        locks, database = self.cluster.connect_async(), create_async_engine(os.environ["ASYNC_URL"])
        self.addAsyncCleanup(database.dispose)
        sessions, row = sessionmaker(database, class_=AsyncSession), {"id": int(os.environ["ACCOUNT"])}
        read = sqlalchemy.text("SELECT balance FROM accounts WHERE id = :id")
        debit = sqlalchemy.text("UPDATE accounts SET balance = balance - 30 WHERE id = :id")

        async with locks.transaction(self.name, sessions) as session:
            before = await session.scalar(read, row)
            await session.execute(debit, row)
            await session.commit()
        with self.assertRaisesRegex(UsageError, "nested call has failed"):
            async with locks.transaction(self.name, sessions) as session:
                with suppress(KeyError):
                    async with locks.transaction(self.name, sessions):
                        await session.execute(debit, row)
                        raise KeyError
                with self.assertRaisesRegex(UsageError, "nested call has failed"):
                    async with locks.transaction(self.name, sessions):
                        self.fail()
                await session.commit()
        async with sessions() as session:
            self.assertEqual(await session.scalar(read, row), before - 30)

    async def test_the_rollback_waits_for_a_nested_call_of_another_task(self):
        locks, database = self.cluster.connect_async(), create_async_engine(os.environ["ASYNC_URL"])
        self.addAsyncCleanup(database.dispose)
        sessions, row = sessionmaker(database, class_=AsyncSession), {"id": int(os.environ["ACCOUNT"])}
        read, has_begun = sqlalchemy.text("SELECT balance FROM accounts WHERE id = :id"), asyncio.Event()

        async def debit():
            async with locks.transaction(self.name, sessions) as session:
                has_begun.set()
                for _ in range(2):
                    await session.execute(sqlalchemy.text("UPDATE accounts SET balance = 0 WHERE id = :id"), row)

        with self.assertRaises(KeyError):
            async with locks.transaction(self.name, sessions) as session:
                before, task = await session.scalar(read, row), asyncio.create_task(debit())
                await has_begun.wait()
                raise KeyError
        await task
        async with sessions() as session:
            self.assertEqual(await session.scalar(read, row), before)


class Psycopg2(WithWallet, unittest.TestCase):
    def test_the_program_must_say_who_commits_an_open_transaction(self):
        with closing(psycopg2.connect(URL)) as database, self.locks.lock(self.name) as held:
            with fenced_transaction(database, held), fenced_transaction(database, held):
                database.cursor().execute(self.debit)
            present(database, held)
            for commit in None, True:
                refused = self.assertRaisesRegex(UsageError, "commit=False")
                with refused, fenced_transaction(database, held, commit=commit):
                    self.fail()
            with self.assertRaises(StaleToken), fenced_transaction(database, held, commit=False, once=True):
                self.fail()
        self.assertEqual(self.stored(), 70)

    def test_in_autocommit_mode_the_guard_begins_the_transaction(self):
        with closing(psycopg2.connect(URL)) as database:
            database.autocommit = True
            with self.assertRaisesRegex(UsageError, "autocommit"):
                present(database, 1, self.name)
            with self.assertRaises(LockLost), self.locks.transaction(self.name, database):
                database.cursor().execute(self.debit)
                self.cluster.expire(self.name)
        self.assertEqual(self.stored(), 100)

    def test_wrong_forms_are_reported(self):
        with self.assertWarnsRegex(RuntimeWarning, "without `with`"):
            self.locks.transaction(self.name, engine)
        with self.assertRaisesRegex(InvalidArgument, "no option shared"):
            self.locks.transaction(self.name, engine, shared=True)


class Sqlite(unittest.TestCase):
    def test_text_tokens_are_numbers_and_a_column_that_loses_a_token_is_reported(self):
        with closing(sqlite3.connect(":memory:")) as database:
            database.executescript("CREATE TABLE t (id, branch, a text, b real); INSERT INTO t (id) VALUES (1), (2)")
            for token in 9, 10:
                claim(database, token, "t", where={"id": 1}, column="a")
            with self.assertRaises(StaleToken):
                claim(database, 9, "t", where={"id": 1}, column="a")
            with self.assertRaisesRegex(UsageError, "several rows"):
                claim(database, 11, "t", where={"branch": None}, column="a")
            with self.assertRaisesRegex(UsageError, "make it a bigint"):
                claim(database, TOKEN, "t", where={"id": 1}, column="b")

    if sys.version_info >= (3, 12):  # the first version with the option autocommit

        def test_a_function_can_open_a_connection_that_is_always_in_a_transaction(self):
            path = os.path.join(self.enterContext(tempfile.TemporaryDirectory()), "shop.db")
            locks = InMemoryCluster().connect()

            def connect():
                return sqlite3.connect(path, autocommit=False)

            with closing(connect()) as own:
                own.executescript("CREATE TABLE holdfast_fencing (resource PRIMARY KEY, token); CREATE TABLE t (n)")
                own.commit()
                with locks.transaction("t", connect) as database:
                    database.execute("INSERT INTO t VALUES (1)")
                with self.assertRaises(KeyError), locks.transaction("t", connect) as database:
                    database.execute("INSERT INTO t VALUES (2)")
                    raise KeyError
                self.assertEqual(own.execute("SELECT n FROM t").fetchall(), [(1,)])
                own.execute("INSERT INTO t VALUES (3)")
                for given in own, lambda: own:
                    with self.assertRaisesRegex(UsageError, "function that opens"), locks.transaction("t", given):
                        self.fail()


class Django(WithWallet, unittest.TestCase):
    def test_a_model_converts_json_values(self):
        overwrite(connection, TOKEN, DjangoWallet, {"data": {"a": []}}, where={"pk": self.id})
        self.assertEqual(claim(connection, TOKEN, DjangoWallet, where=self.row).data, {"a": []})

    def test_a_hook_can_take_the_lock_after_the_commit(self):
        def debit():
            with self.locks.transaction(self.name, connection, wait=0):
                DjangoWallet.objects.filter(id=self.id).update(balance=models.F("balance") - 30)

        with self.locks.transaction(self.name, connection):
            transaction.on_commit(debit)
        self.assertEqual(self.stored(), 70)


class DjangoTestCase(WithWallet, django.test.TestCase):
    def test_the_transaction_of_a_test_is_no_open_transaction(self):
        with self.locks.transaction(self.name, connection):
            DjangoWallet.objects.filter(id=self.id).update(balance=70)
        self.assertEqual((DjangoWallet.objects.get(id=self.id).balance, self.stored()), (70, 100))


if __name__ == "__main__":
    unittest.main()

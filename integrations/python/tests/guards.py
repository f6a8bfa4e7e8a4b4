"""The guards, with the PostgreSQL of DATABASE_URL and its schema `holdfast`. ClientScenariosIT runs this."""

import os
import sqlite3
import sys
import types
import unittest
from urllib.parse import parse_qs, urlsplit

import django.conf
import django.db
import psycopg2
import sqlalchemy
import sqlalchemy.orm

from holdfast import InvalidArgument, RowMissing, StaleToken, UsageError
from holdfast.guard import fenced_transaction, fenced_update

URL = os.environ["DATABASE_URL"]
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
    def transaction(self, token, value):
        with fenced_transaction(self.database, token, self.id()):
            self.update(TOKEN, {COLUMN: value})
            if value == "fails":
                raise KeyError

    def test_a_transaction_commits_unless_its_token_is_stale_or_its_block_fails(self):
        self.admin("DELETE FROM holdfast.fencing")
        self.transaction(TOKEN, "first")
        self.assertRaises(StaleToken, self.transaction, TOKEN - 1, "late")
        self.assertRaises(KeyError, self.transaction, TOKEN + 1, "fails")
        self.assertEqual(self.row()[0], "first")
        self.transaction(TOKEN, "again")
        self.assertEqual(self.row()[0], "again")


class Sqlite(Updates, unittest.TestCase):
    def connect(self):
        return sqlite3.connect(":memory:")

    def admin(self, sql):
        return self.database.execute(sql).fetchall()

    def test_an_unknown_column_is_not_a_string(self):
        self.assertRaises(sqlite3.OperationalError, self.update, TOKEN, where={"id": 1, "typo": "typo"})


class ChangedRows(unittest.TestCase):
    """A fake of a driver for MySQL, which does not count a row whose values stay the same."""

    def test_a_repeated_write_is_accepted_unless_the_present_token_is_newer(self):
        class Cursor:
            rowcount, description = 0, True

            def execute(self, sql, _):
                self.fetchall = lambda: [(present if sql.endswith("FOR UPDATE") else TOKEN,)]

            def close(self):
                pass

        sys.modules["fakemysql"] = types.SimpleNamespace(paramstyle="format")
        database = type("Connection", (), {"__module__": "fakemysql", "cursor": Cursor})()
        present = TOKEN
        fenced_update(database, TOKEN, "orders", where={"id": 1})
        present = TOKEN + 1
        self.assertRaises(StaleToken, fenced_update, database, TOKEN, "orders", where={"id": 1})


class Psycopg(Transactions, unittest.TestCase):
    def connect(self):
        return psycopg2.connect(URL)

    def test_an_inner_transaction_cannot_commit_the_outer_one(self):
        with fenced_transaction(self.database, TOKEN, self.id()):
            self.assertRaisesRegex(UsageError, "already", self.transaction, TOKEN, "inner")

    def test_a_write_after_a_commit_in_the_block_is_still_fenced(self):
        with self.assertRaisesRegex(StaleToken, "by itself"), fenced_transaction(self.database, TOKEN, self.id()):
            self.commit()
            self.admin(f"SELECT holdfast.require('{self.id()}', {TOKEN + 1})")
            self.update(TOKEN, {COLUMN: "late"})
        self.assertIsNone(self.row()[0])

    def test_a_transaction_refuses_autocommit(self):
        self.database.autocommit = True
        self.assertRaisesRegex(UsageError, "autocommit", self.transaction, TOKEN, "unprotected")


class SqlAlchemyConnection(Transactions, unittest.TestCase):
    def connect(self):
        return sqlalchemy.create_engine(URL, future=True).connect()


class SqlAlchemySession(Transactions, unittest.TestCase):
    def connect(self):
        return sqlalchemy.orm.Session(sqlalchemy.create_engine(URL))


class Django(Transactions, unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        url = urlsplit(URL)
        options = {name: values[0] for name, values in parse_qs(url.query).items()}
        place = {"HOST": url.hostname, "PORT": url.port, "NAME": url.path[1:], "OPTIONS": options}
        django.conf.settings.configure(DATABASES={"default": {"ENGINE": "django.db.backends.postgresql", **place}})

    def connect(self):
        return django.db.connection


if __name__ == "__main__":
    unittest.main()

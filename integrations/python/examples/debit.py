import os

import psycopg

import holdfast
from holdfast.guard import fenced_update

locks = holdfast.connect()
database = psycopg.connect(os.environ["DATABASE_URL"])

with locks.lock("accounts/1", wait=60) as held, database.transaction():  # the commit comes before the release
    fenced_update(database, held, "accounts", where={"id": 1})  # from here on, earlier holders are refused
    [(balance,)] = database.execute("SELECT balance FROM accounts WHERE id = 1")
    if balance >= 30:
        fenced_update(database, held, "accounts", {"balance": balance - 30}, where={"id": 1})
print("debited" if balance >= 30 else "declined")

import os

import psycopg2

import holdfast
from holdfast.guard import fenced_update

locks = holdfast.connect()  # or connect("http://lock-1:7431", "http://lock-2:7431", "http://lock-3:7431")
database = psycopg2.connect(os.environ["DATABASE_URL"])

try:
    with locks.lock("orders/42", ttl=10, wait=60) as held, database:
        fenced_update(database, held, "orders", {"state": "paid"}, where={"id": 42})
    print("paid")
except holdfast.StaleToken:
    print("refused: the lock has a newer holder")

import os

import psycopg2

import holdfast

locks = holdfast.connect()  # or connect("http://lock-1:7431", "http://lock-2:7431", "http://lock-3:7431")
database = psycopg2.connect(os.environ["DATABASE_URL"])

try:
    with locks.transaction("orders/42", database, wait=60) as connection:
        connection.cursor().execute("UPDATE orders SET state = 'paid' WHERE id = 42")
    print("paid")
except holdfast.StaleToken:
    print("refused: the lock has a newer holder")

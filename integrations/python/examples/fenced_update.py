import os

import psycopg2

import holdfast

locks = holdfast.connect()  # or connect("http://lock-1:7431", "http://lock-2:7431", "http://lock-3:7431")
database = psycopg2.connect(os.environ["DATABASE_URL"])

with locks.lock("orders/42", ttl=10, wait=60) as held, database, database.cursor() as sql:
    sql.execute(
        "UPDATE orders SET state = 'paid', last_fencing_token = %s WHERE id = 42 AND last_fencing_token <= %s",
        (held.token, held.token),
    )
    print("paid" if sql.rowcount else "refused: the lock has a newer holder")

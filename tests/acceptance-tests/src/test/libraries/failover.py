"""Takes a lock again and again with redis-py through Sentinel. RedisFailoverIT describes the arguments and output."""

import sys
import threading
import time
import uuid
from pathlib import Path

from redis.exceptions import LockError, RedisError
from redis.sentinel import Sentinel

addresses, name, folder = sys.argv[1], sys.argv[2], Path(sys.argv[3])
nodes = [(host, int(port)) for host, port in (it.split(":") for it in addresses.split(","))]
redis = Sentinel(nodes, socket_timeout=20).master_for("mymaster")
stop = threading.Event()
threading.Thread(target=lambda: (sys.stdin.read(), stop.set()), daemon=True).start()


def update():
    (folder / "holder").mkdir()
    counter = folder / "counter"
    value = int(counter.read_text())
    time.sleep(0.002)
    counter.write_text(str(value + 1))
    (folder / "holder").rmdir()
    print("update", flush=True)


def release(lock, token):
    while True:
        try:
            return lock.do_release(token)
        except LockError:
            return None  # it was not granted, or an earlier attempt has released it
        except RedisError as e:
            print("error", e, flush=True)
            time.sleep(0.05)


while not stop.wait(0.02):
    lock, token = redis.lock(name, timeout=120), uuid.uuid4().hex
    try:
        if lock.acquire(blocking=False, token=token):
            update()
    except RedisError as e:
        print("error", e, flush=True)
    release(lock, token)

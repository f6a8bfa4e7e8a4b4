"""Times locks from Python for `holdfast-bench features`.

Each line of input has a system, a feature, the callers and the seconds. The answer is the milliseconds for each lock.
"""

import importlib
import os
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from functools import cache
from typing import Any


@cache
def client(system: str) -> Any:
    if system == "holdfast":
        return importlib.import_module("holdfast").connect()
    return importlib.import_module("etcd3").client(
        *os.environ["ETCDCTL_ENDPOINTS"].split(",")[0].split(":")
    )


FEATURES: dict[str, Callable[[Any, int], Any]] = {
    "lock": lambda locks, caller: locks.lock(f"python/{caller}"),
    "hand-off": lambda locks, _: locks.lock("python/one"),
    "shared": lambda locks, _: locks.lock("python/shared", shared=True),
    "set": lambda locks, _: locks.lock_all([f"python/set/{i}" for i in range(50)]),
}


def measure(system: str, feature: str, callers: int, seconds: float) -> float:
    locks, start = client(system), time.monotonic()

    def call(caller: int) -> int:
        count = 0
        while time.monotonic() < start + seconds:
            with FEATURES[feature](locks, caller):
                count += 1
        return count

    with ThreadPoolExecutor(callers) as pool:
        count = sum(pool.map(call, range(callers)))
    return (time.monotonic() - start) * 1000 / count


if __name__ == "__main__":
    for words in map(str.split, sys.stdin):
        print(measure(words[0], words[1], int(words[2]), float(words[3])), flush=True)

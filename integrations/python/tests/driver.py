"""Runs one command from each line of its input, and prints one line for each. ClientScenariosIT lists the commands.

With the argument `asyncio`, it uses `holdfast.aio`.
"""

import asyncio
import contextlib
import json
import os
import signal
import sys
import threading
import time
import traceback
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import holdfast
import holdfast.aio
from holdfast.guard import overwrite

TIMEOUT = float(os.environ.get("TIMEOUT", "60"))
MAX_THREADS = 2000
held, waits, rushes = {}, {}, {}


def options(words):
    return {key: json.loads(value) for key, value in (word.split("=") for word in words)}


def keep(lock):
    if lock is None:
        return "none"
    held[lock.name] = lock
    return lock.token


def increment(file):
    value = int(Path(file).read_text())
    time.sleep(0.002)
    Path(file).write_text(str(value + 1))


def count_granted_and_lost(results):
    granted = [it for it in results if isinstance(it, (holdfast.Held, holdfast.aio.Held))]
    return f"{len(granted)} {sum(not it.is_held for it in granted)}"


class Deadline(BaseException):
    """Ends a call of a thread, as `gevent.Timeout` does."""


def raise_deadline(*_):
    raise Deadline


def describe_deadline(error):
    """Returns what a log shows of an error, without the lines of code."""
    lines = "".join(traceback.format_exception(error)).splitlines()
    return "Deadline: " + " ".join(it for it in lines if not it.startswith(" "))


class Threads:
    def __init__(self):
        self.locks = holdfast.connect(timeout=TIMEOUT)

    def next_line(self):
        return sys.stdin.readline()

    def lock(self, name, *words):
        return keep(self.locks.lock(name, **options(words)))

    def try_(self, name, *words):
        return keep(self.locks.try_lock(name, **options(words)))

    def within(self, name, millis, *words):
        signal.signal(signal.SIGALRM, raise_deadline)
        try:
            try:
                signal.setitimer(signal.ITIMER_REAL, int(millis) / 1000)
                lock = self.locks.lock(name, **options(words))
            finally:
                signal.setitimer(signal.ITIMER_REAL, 0)
        except Deadline as e:
            return describe_deadline(e)
        return lock.release()

    def elect(self, name, value):
        return keep(self.locks.elect(name, value))

    def leader(self, name):
        return " ".join(map(str, self.locks.leader(name) or ["none"]))

    def check(self, name, token):
        return self.locks.check(name, int(token))

    def held(self, name):
        return held[name].is_held and not held[name].lost.is_set()

    def await_loss(self, name):
        held[name].lost.wait()

    def release(self, name):
        held[name].release()

    def queue(self, name, *words):
        # A thread cannot be interrupted, so it has a client that `cancel` closes.
        own = holdfast.connect(timeout=TIMEOUT)
        waits[name] = own, ThreadPoolExecutor().submit(own.lock, name, **options(words))

    def granted(self, name):
        return keep(waits[name][1].result())

    def cancel(self, name):
        waits[name][0].close()
        assert waits[name][1].exception().reason == "CANCELLED"

    def count(self, name, file, times):
        for _ in range(int(times)):
            with self.locks.lock(name, ttl=60):
                increment(file)

    def fail(self, name):
        with self.locks.lock(name, ttl=600):
            raise IndexError(name)

    def work(self, name, seconds):
        end = time.monotonic() + float(seconds)
        while time.monotonic() < end:
            held[name].progress()
            time.sleep(0.05)
        return held[name].is_held

    def block(self, name, seconds):
        time.sleep(float(seconds))
        return held[name].is_held

    def write(self, name, url, row):
        import psycopg2

        with psycopg2.connect(url) as database:
            overwrite(database, held[name].token, "orders", {"state": "python"}, where={"id": row})

    def lock_all(self, name, other, *words):
        return keep(self.locks.lock_all([name, other], **options(words)))

    def await_notice(self, name):
        held[name].revoked.wait()
        return held[name].notice.reason

    def remaining(self, name):
        return int(held[name].remaining * 1000)

    def crowd(self, prefix, count):
        for i in range(int(count)):
            threading.Thread(target=self.locks.lock, args=(f"{prefix}/{i}",), kwargs={"ttl": 60}, daemon=True).start()

    def burst(self, prefix, count):
        barrier = threading.Barrier(int(count))

        def take(i):
            barrier.wait()
            return self.locks.lease(f"{prefix}/{i}", ttl=600)

        with ThreadPoolExecutor(int(count)) as threads:
            return sum(map(bool, threads.map(take, range(int(count)))))

    def rush(self, prefix, count, *words):
        numbers, results, start = iter(range(int(count))), [], threading.Event()

        def call():
            start.wait()
            for i in numbers:
                results.append(self.locks.try_lock(f"{prefix}/{i}", **options(words)))

        threads = [threading.Thread(target=call, daemon=True) for _ in range(min(int(count), MAX_THREADS))]
        for thread in threads:
            thread.start()
        start.set()
        rushes[prefix] = threads, results

    def rush_end(self, prefix):
        threads, results = rushes[prefix]
        for thread in threads:
            thread.join()
        return count_granted_and_lost(results)

    def on_loss(self, name, file):
        held[name].on_lost(lambda _: Path(file).touch())

    def hang_on_loss(self, name):
        held[name].on_lost(lambda _: threading.Event().wait())

    def begin(self, name):
        keep(self.locks.lock(name, ttl=600).__enter__())

    def end(self, name):
        held[name].__exit__(None)

    def close(self):
        self.locks.close()

    def many(self, name, count, *words):
        for i in range(int(count)):
            self.lock(f"{name}/{i}", *words)

    def all_held(self, prefix):
        return sum(it.is_held for name, it in held.items() if name.startswith(prefix))

    def fork(self, name):
        """The child leaves the block of its parent's lock, takes a lock of its own, and ends in the usual way."""
        if os.fork() == 0:
            assert held[name].lost.wait() and not held[name].is_held
            held[name].__exit__(None)
            self.locks.lock(name + "/child", ttl=600).release()
            sys.exit(7)
        return os.waitstatus_to_exitcode(os.wait()[1])


class Tasks(Threads):
    def __init__(self):
        self.locks = holdfast.aio.connect(timeout=TIMEOUT)
        self.loop = asyncio.new_event_loop()
        self.run = self.loop.run_until_complete

    def next_line(self):
        """The loop runs between the commands as soon as it has a crowd."""
        if not rushes:
            return super().next_line()
        return self.run(self.loop.run_in_executor(None, super().next_line))

    async def take(self, call):
        return keep(await call)

    def lock(self, name, *words):
        return self.run(self.take(self.locks.lock(name, **options(words))))

    def try_(self, name, *words):
        return self.run(self.take(self.locks.try_lock(name, **options(words))))

    def within(self, name, millis, *words):
        async def call():
            async with asyncio.timeout(int(millis) / 1000):
                lock = await self.locks.lock(name, **options(words))
            await lock.release()

        try:
            return self.run(call())
        except TimeoutError as e:
            return describe_deadline(e)

    def elect(self, name, value):
        return self.run(self.take(self.locks.elect(name, value)))

    def leader(self, name):
        return " ".join(map(str, self.run(self.locks.leader(name)) or ["none"]))

    def check(self, name, token):
        return self.run(self.locks.check(name, int(token)))

    def await_loss(self, name):
        self.run(held[name].lost.wait())

    def release(self, name):
        self.run(held[name].__aexit__(None))

    def queue(self, name, *words):
        async def start():
            waits[name] = asyncio.create_task(self.take(self.locks.lock(name, **options(words))))
            await asyncio.sleep(0.01)

        self.run(start())

    def granted(self, name):
        return self.run(waits[name])

    def cancel(self, name):
        waits[name].cancel()
        with contextlib.suppress(asyncio.CancelledError):
            return self.granted(name)

    def lock_all(self, name, other, *words):
        return self.run(self.take(self.locks.lock_all([name, other], **options(words))))

    def await_notice(self, name):
        self.run(held[name].revoked.wait())
        return held[name].notice.reason

    def crowd(self, prefix, count):
        async def start():
            rushes[prefix] = [asyncio.create_task(self.locks.lock(f"{prefix}/{i}", ttl=60)) for i in range(int(count))]
            while not (await self.locks.get(f"{prefix}/{int(count) - 1}")).waiters:
                await asyncio.sleep(0.1)

        self.run(start())

    def burst(self, prefix, count):
        async def take_all():
            return await asyncio.gather(*(self.locks.lease(f"{prefix}/{i}", ttl=600) for i in range(int(count))))

        return sum(map(bool, self.run(take_all())))

    def rush(self, prefix, count, *words):
        async def call(i):
            return await self.locks.try_lock(f"{prefix}/{i}", **options(words))

        rushes[prefix] = [self.loop.create_task(call(i)) for i in range(int(count))]

    def rush_end(self, prefix):
        return count_granted_and_lost(self.run(asyncio.gather(*rushes[prefix], return_exceptions=True)))

    async def listen(self, name, listener):
        held[name].on_lost(listener)

    def on_loss(self, name, file):
        self.run(self.listen(name, lambda _: Path(file).touch()))

    def hang_on_loss(self, name):
        self.run(self.listen(name, lambda _: waits.update({name: asyncio.create_task(asyncio.Event().wait())})))

    def begin(self, name):
        self.lock(name, "ttl=600")
        self.run(held[name].__aenter__())

    end = release

    def close(self):
        self.run(self.locks.close())

    async def inside(self, name, work):
        async with self.locks.lock(name, ttl=600):
            work()

    def count(self, name, file, times):
        for _ in range(int(times)):
            self.run(self.inside(name, lambda: increment(file)))

    def fail(self, name):
        self.run(self.inside(name, [].pop))


signal.signal(signal.SIGINT, signal.default_int_handler)  # a parent in the background ignores it
driver = Tasks() if sys.argv[1:] == ["asyncio"] else Threads()
for line in iter(driver.next_line, ""):
    verb, *arguments = line.split()
    try:
        result = getattr(driver, {"try": "try_"}.get(verb, verb.replace("-", "_")))(*arguments)
    except holdfast.HoldfastError as e:
        result = f"{type(e).__name__} {str(e.may_have_happened).lower()}: {e}"
    except IndexError as e:
        result = f"failed: {e}"
    print("ok" if result is None else str(result).lower() if isinstance(result, bool) else result, flush=True)

"""Runs the programs of the guard scenarios and BankIT. The class Steps there explains each step.

One interpreter serves threads and asyncio. For a synchronous library, it never suspends, and runs in a thread.
"""

import asyncio
import contextlib
import copy
import importlib
import inspect
import json
import logging
import os
import sys
import threading
import traceback
import types
from concurrent.futures import ThreadPoolExecutor

from libraries import LIBRARIES, Psycopg2

import holdfast
import holdfast.aio

ERRORS = "LockLost", "NotAcquired", "StaleToken", "RowMissing", "InvalidArgument", "UsageError"
locks, async_locks = holdfast.connect(timeout=60), holdfast.aio.connect(timeout=60)
libraries, pauses, output = {}, {}, threading.Lock()
unreleased = []


class Failed(Exception):
    pass


def say(**message):
    with output:
        print(json.dumps(message), flush=True)


async def result(value):
    return await value if inspect.isawaitable(value) else value


async def inside(block, work):
    if hasattr(block, "__aenter__"):
        async with block as value:
            return await work(value)
    with block as value:
        return await work(value)


class Program:
    held = database = None
    is_handle_unknown = False

    def __init__(self, number, library):
        self.number, self.library, self.balances, self.tokens = number, library, {}, []
        self.locks = async_locks if library.is_async else locks

    @property
    def guard(self):
        return importlib.import_module("holdfast.guard.aio" if self.library.is_async else "holdfast.guard")

    async def run(self, steps, **changes):
        scope = copy.copy(self)
        vars(scope).update(changes)
        for verb, *arguments in steps:
            await getattr(scope, {"try": "try_"}.get(verb, verb.replace("-", "_")))(*arguments)

    async def connected(self, work):
        if self.database is not None:
            return await result(work(self.database))
        return await inside(self.library.connection(), lambda database: result(work(database)))

    def handle(self, database):
        wrapper = types.SimpleNamespace(cursor=lambda: database.cursor(), execute=lambda *it: database.execute(*it))
        return wrapper if self.is_handle_unknown else database

    def lock(self, names, ttl_ms, body):
        return inside(self.locks.lock_all(names, ttl=ttl_ms / 1000), lambda held: self.run(body, held=held))

    def lock_until(self, names, ttl_ms, max_hold_ms, body):
        def work(database):
            options = {"ttl": ttl_ms / 1000, "max_hold": max_hold_ms / 1000 or None, "until": self.handle(database)}
            return inside(self.locks.lock_all(names, **options), lambda it: self.run(body, held=it, database=database))

        return self.connected(work)

    async def lock_until_nothing(self, name):
        unreleased.append(await result(self.locks.lock(name, until=None)))

    async def together(self, steps):
        if self.library.is_async:
            await asyncio.gather(*(self.run([it]) for it in steps))
        elif hasattr(self.database, "vendor"):  # a transaction of Django has one thread
            await self.run(steps)
        else:
            with ThreadPoolExecutor(len(steps)) as threads:
                list(threads.map(lambda it: run_without_loop(self.run([it])), steps))

    async def report_token(self):
        self.tokens.append(str(self.held.token))

    async def check(self):
        self.held.check()

    def token(self, token, body):
        return self.run(body, held=int(token))

    def release(self):
        return result(self.held.release())

    def transaction(self, body):
        return inside(self.library.transaction(), lambda database: self.run(body, database=database))

    def fenced(self, resource, body):
        is_in_doubt = isinstance(self.library, Psycopg2) and self.database is not None
        return self.fenced_commit(resource, False if is_in_doubt else None, body)

    def fenced_commit(self, resource, commit, body):
        def work(database):
            block = self.guard.fenced_transaction(self.handle(database), self.held, resource, commit=commit)
            return inside(block, lambda _: self.run(body, database=database))

        return self.connected(work)

    def sql(self, text):
        return self.connected(lambda database: self.library.sql(database, text))

    def update(self, values, **options):
        return self.connected(
            lambda it: self.guard.fenced_update(self.handle(it), self.held, "accounts", values, **options)
        )

    def claim(self, account):
        return self.update(None, where={"id": account})

    async def read(self, account):
        self.balances[account] = (await self.sql(f"SELECT balance FROM accounts WHERE id = {account}"))[0][0]

    def write(self, account, amount):
        return self.update({"balance": self.balances[account] + amount}, where={"id": account})

    def store(self, account, amount):
        return self.sql(f"UPDATE accounts SET balance = {self.balances[account] + amount} WHERE id = {account}")

    def add(self, column, value, amount, once):
        return self.update(None, add={"balance": amount}, where={column: value}, once=once)

    def unknown_handle(self, body):
        return self.run(body, is_handle_unknown=True)

    async def try_(self, body):
        with contextlib.suppress(Exception):
            await self.run(body)

    def fail(self):
        raise Failed

    async def pause(self):
        event = pauses[self.number] = asyncio.Event() if self.library.is_async else threading.Event()
        say(id=self.number, state="paused")
        await result(event.wait())


async def report(program, steps):
    try:
        await program.run(steps)
        say(id=program.number, state="ended", tokens=program.tokens)
    except Exception as e:  # noqa: BLE001 (the test gets it)
        name = next((it for it in ERRORS if isinstance(e, getattr(holdfast, it))), None)
        name = name or ("Failed" if isinstance(e, Failed) else "Other")
        tokens = {it: str(getattr(e, it, None) or "") for it in ("token", "newest")}
        message = traceback.format_exc() if name == "Other" else str(e)
        say(id=program.number, state="ended", error=name, message=message, tokens=program.tokens, **tokens)


def run_without_loop(coroutine):
    with contextlib.suppress(StopIteration):
        coroutine.send(None)


class Warnings(logging.Handler):
    def emit(self, record):
        say(warning=record.getMessage())


async def main():
    logging.captureWarnings(True)
    for name in ("holdfast", "py.warnings"):
        logging.getLogger(name).addHandler(Warnings())
    tasks = []
    while line := await asyncio.to_thread(sys.stdin.readline):
        order = json.loads(line)
        if "continue" in order:
            pauses.pop(order["continue"]).set()
            continue
        key = order["library"], order["url"]
        libraries[key] = libraries.get(key) or LIBRARIES[key[0]](key[1])
        work = report(Program(order["id"], libraries[key]), order["steps"])
        if libraries[key].is_async:
            tasks.append(asyncio.create_task(work))
        else:
            threading.Thread(target=run_without_loop, args=(work,), daemon=True).start()
    os._exit(0)


asyncio.run(main())

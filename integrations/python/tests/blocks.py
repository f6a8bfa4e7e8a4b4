"""The blocks of one transaction take turns. The locks are in memory, and the database is SQLite."""

import asyncio
import contextvars
import unittest
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

import sqlalchemy
from sqlalchemy.orm import Session

from holdfast import NotAcquired
from holdfast.testing import InMemoryCluster


class Blocks(unittest.IsolatedAsyncioTestCase):
    def setUp(self):
        self.cluster, self.session = InMemoryCluster(), Session(sqlalchemy.create_engine("sqlite://"))
        self.locks = self.cluster.connect_async()
        self.addCleanup(self.session.close)
        self.inside = self.most = 0

    def lock(self, name, **options):
        return self.locks.lock(name, until=self.session, **options)

    async def work(self, name="a", **options):
        async with self.lock(name, **options):
            self.inside += 1
            self.most = max(self.most, self.inside)
            await asyncio.sleep(0.005)
            self.inside -= 1

    async def test_tasks_take_turns_also_inside_a_block_and_without_a_wait(self):
        async with self.lock("a"):
            await asyncio.wait_for(asyncio.gather(*(self.work(wait=0) for _ in range(5))), 60)
        self.assertEqual(self.most, 1)

    async def test_shared_blocks_and_those_of_different_locks_overlap(self):
        async def meet(name, own, other, **options):
            async with self.lock(name, **options):
                own.set()
                await other.wait()

        for names, options in ((["s", "s"], {"shared": True}), (["a", "b"], {})):
            one, two = asyncio.Event(), asyncio.Event()
            both = asyncio.gather(meet(names[0], one, two, **options), meet(names[1], two, one, **options))
            self.assertEqual(await asyncio.wait_for(both, 60), [None, None])

    async def test_one_of_two_blocks_that_wait_for_each_other_is_refused(self):
        async def nested(outer, inner, own, other):
            async with self.lock(outer):
                own.set()
                await other.wait()
                await self.work(inner)

        one, two = asyncio.Event(), asyncio.Event()
        both = asyncio.gather(nested("a", "b", one, two), nested("b", "a", two, one), return_exceptions=True)
        [error] = filter(None, await asyncio.wait_for(both, 60))
        self.assertIsInstance(error, NotAcquired)
        self.assertRegex(str(error), "wait for each other; take (a, b|b, a) with one call")

    async def test_a_cancelled_block_passes_its_turn_on(self):
        start = asyncio.Event()

        async def later():
            await start.wait()
            await self.work()

        cancelled, last = asyncio.create_task(later()), asyncio.create_task(later())
        async with self.lock("a"):
            start.set()
            await asyncio.wait([cancelled, last], timeout=0.05)
            cancelled.cancel()
        await asyncio.wait_for(last, 60)
        self.assertEqual([cancelled.cancelled(), self.most], [True, 1])

    def test_a_thread_enters_the_block_of_a_generator_or_of_its_context(self):
        locks, thread = self.cluster.connect(), ThreadPoolExecutor(1)

        def inner():
            with locks.lock("a", until=self.session) as held:
                return held.token

        def dependency():
            with locks.lock("a", until=self.session) as held:
                yield held.token

        for token in dependency():
            self.assertEqual(thread.submit(inner).result(60), token)
        with locks.lock("a", until=self.session):
            self.assertEqual(thread.submit(contextvars.copy_context().run, inner).result(60), token)

    def test_the_wait_ends_if_a_block_waits_for_a_thread_that_is_not_inside_it(self):
        locks, thread = self.cluster.connect(), ThreadPoolExecutor(1)

        def inner():
            with locks.lock("a", until=self.session, wait=0) as held:
                return held.token

        with locks.lock("a", until=self.session) as held, mock.patch("holdfast._blocks.LONG_WAIT", 0.05):
            error = thread.submit(inner).exception(60)
        self.assertRegex(str(error), "^a was not granted in time, because another block of its transaction has it")
        self.assertEqual(thread.submit(inner).result(60), held.token)


if __name__ == "__main__":
    unittest.main()

"""The forms in which programs use locks, with the cluster of HOLDFAST_HTTP_ENDPOINTS. ClientScenariosIT runs this."""

import asyncio
import contextlib
import datetime
import gc
import subprocess
import sys
import threading
import time
import unittest
import uuid
from concurrent.futures import Future, ThreadPoolExecutor

import holdfast
import holdfast.aio
from holdfast import LockLost, NotAcquired, UsageError

TTL = 600  # a lock that is free afterwards was released


def until(condition):
    end = time.monotonic() + 60
    while not condition():
        assert time.monotonic() < end, "the condition is still false"
        time.sleep(0.02)


async def async_generator():
    yield


class WithCluster:
    def setUp(self):
        self.name = str(uuid.uuid4())
        self.other = holdfast.connect(timeout=60)
        self.addCleanup(self.other.close)

    def assert_free(self):
        self.assertIsNone(self.other.get(self.name))


class Threads(WithCluster, unittest.TestCase):
    def setUp(self):
        super().setUp()
        self.locks = holdfast.connect(timeout=60)
        self.addCleanup(self.locks.close)

    def test_a_grant_has_one_block(self):
        held = self.locks.lock(self.name, ttl=TTL)
        with held:
            self.assertIsInstance(ThreadPoolExecutor().submit(held.__enter__).exception(), UsageError)
            self.assertTrue(self.other.check(self.name, held.token))
        with self.assertRaisesRegex(UsageError, "locks.mutex"), held:
            self.fail("the block runs")

    def test_no_block_starts_with_a_lost_lock(self):
        held = self.locks.lock(self.name, ttl=TTL)
        self.locks.close()
        with self.assertRaises(LockLost), held:
            self.fail("the block runs")

    def test_threads_share_a_mutex_and_its_decorator(self):
        lock, inside = self.locks.mutex(self.name, ttl=TTL), []

        @lock
        def work(_):
            inside.append(lock.held.token)
            time.sleep(0.01)
            self.assertEqual(inside, [lock.held.token])
            return inside.pop()

        self.assertEqual(len(set(ThreadPoolExecutor(8).map(work, range(16)))), 16)
        self.assert_free()

    def test_a_mutex_belongs_to_the_thread_that_has_acquired_it(self):
        lock, thread = self.locks.mutex(self.name, ttl=TTL), ThreadPoolExecutor(1)
        self.assertTrue(lock.acquire())
        self.assertFalse(lock.acquire(blocking=False))
        self.assertRaisesRegex(UsageError, "not reentrant", lock.acquire)
        self.assertFalse(thread.submit(lock.acquire, timeout=0.1).result())
        self.assertIsInstance(thread.submit(lock.release).exception(), RuntimeError)
        self.assertTrue(lock.locked())
        lock.release()
        self.assertFalse(lock.locked())

    def test_the_decorator_refuses_a_function_whose_body_runs_later(self):
        async def coroutine():
            pass

        def generator():
            yield

        lock = self.locks.mutex(self.name, ttl=TTL)
        for form in (lambda: lock(coroutine), lambda: lock(generator), lock(lambda: coroutine())):
            self.assertRaises(UsageError, form)
        for function in (generator, async_generator, contextlib.contextmanager(generator), Future):
            self.assertRaisesRegex(UsageError, "after the release", lock(lambda it=function: it()))
        self.assertRaises(UsageError, lock(lambda: map(print, [1])))
        self.assertRaisesRegex(UsageError, "decorate each method", lock, Future)
        self.assertRaisesRegex(UsageError, "@locks.mutex", self.locks.lock(self.name, ttl=TTL), print)
        self.assert_free()

    def test_a_generator_releases_its_own_grant_in_any_thread(self):
        lock = self.locks.mutex(self.name, ttl=TTL, capacity=2)

        def block():
            with lock:
                yield

        def stack():
            with contextlib.ExitStack() as exits:
                exits.enter_context(lock)
                yield

        def calls():
            lock.acquire()
            try:
                yield
            finally:
                lock.release()

        for generator in (block(), stack(), calls()):
            with ThreadPoolExecutor(1) as thread:
                thread.submit(next, generator).result()
            with lock as own:
                generator.close()
                self.assertEqual([it.token for it in self.other.get(self.name).holders], [own.token])

    def test_an_acquire_without_arguments_never_returns_false(self):
        lock = self.locks.mutex(self.name, wait=0.1)
        with self.other.lock(self.name, ttl=TTL):
            self.assertRaises(NotAcquired, lock.acquire)
            self.assertFalse(lock.acquire(timeout=0.1))

    def test_the_grant_of_an_ended_thread_is_lost_and_expires(self):
        lock = self.locks.mutex(self.name, ttl=TTL)
        with self.assertLogs("holdfast"):
            with ThreadPoolExecutor(1) as thread:
                held = thread.submit(lambda: lock.acquire() and lock.held).result()
            self.assertTrue(held.lost.wait(30))
        self.assertRaisesRegex(LockLost, "has ended without", held.check)
        self.assertTrue(self.other.check(self.name, held.token))

    def test_a_dropped_grant_stays_held_with_a_warning(self):
        with self.assertWarnsRegex(RuntimeWarning, "with held"):
            self.assertTrue(self.locks.try_lock(self.name, ttl=TTL))
            gc.collect()
        self.assertIsNotNone(self.other.get(self.name))

    def test_close_reports_the_loss_and_leaves_the_release_to_the_work(self):
        held, losses = self.locks.lock(self.name, ttl=TTL), []
        held.on_lost(losses.append)
        self.locks.close()
        self.assertTrue(self.other.check(held.name, held.token))
        until(lambda: losses)
        self.assertRaisesRegex(LockLost, "closed", held.release)
        self.assert_free()

    def test_the_end_of_the_program_keeps_the_lock_of_a_working_thread(self):
        program = f"""if True:
            import holdfast, threading
            def work(held):
                with locks.lock("{self.name}", ttl=600):
                    started.set(), threading.Event().wait()
            locks, started = holdfast.connect(timeout=60), threading.Event()
            passed = locks.lock("{self.name}/passed", ttl=600)
            threading.Thread(target=work, args=(passed,), daemon=True).start(), started.wait()"""
        subprocess.run([sys.executable, "-B", "-c", program], check=True, timeout=120)
        self.assertIsNotNone(self.other.get(self.name))
        self.assertIsNotNone(self.other.get(self.name + "/passed"))

    def test_the_child_of_a_fork_without_hooks_takes_and_releases_its_own_lock(self):
        program = f"""if True:
            import ctypes, holdfast, os
            locks = holdfast.connect(timeout=60)
            locks.leader("a")
            if ctypes.PyDLL(None).fork() == 0:
                with locks.lock("{self.name}", ttl=600) as held:
                    print(held.is_held, flush=True)
                os._exit(0)
            os.wait()"""
        self.assertEqual(subprocess.check_output([sys.executable, "-B", "-c", program], timeout=120), b"True\n")
        self.assert_free()

    def test_a_lease_outlives_its_client(self):
        token = self.locks.lease(self.name, ttl=datetime.timedelta(days=1), value="done", label="cron")
        self.locks.close()
        self.assertIsNone(self.other.lease(self.name, ttl=TTL))
        (holder,) = self.other.get(self.name).holders
        self.assertEqual(holder[:3], ("cron", "done", token))
        self.assertGreater(holder.remaining, 86_000)

    def test_several_locks_are_taken_all_or_none(self):
        with self.other.lock(self.name + "/b", ttl=TTL):
            self.assertRaises(NotAcquired, self.locks.lock_all, [self.name, self.name + "/b"], wait=0.1)
            self.assert_free()
        with self.locks.lock_all([self.name, self.name + "/b"], ttl=TTL) as held:
            self.assertTrue(all(self.other.check(name, held.token) for name in held.names))
        self.assert_free()

    def test_an_observer_sees_each_leader(self):
        leaders = self.locks.observe(self.name)
        self.assertIsNone(next(leaders))
        with self.other.elect(self.name, "a:1", ttl=TTL) as held:
            self.assertEqual(next(leaders), ("a:1", held.token))
        self.assertIsNone(next(leaders))
        self.locks.close()
        self.assertEqual(list(leaders), [])


class Tasks(WithCluster, unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self):
        asyncio.get_running_loop().set_debug(False)
        self.locks = holdfast.aio.connect(timeout=60)
        self.addAsyncCleanup(self.locks.close)

    async def test_a_block_of_try_lock_starts_without_the_lock_only_if_it_tests_that(self):
        other = self.other.lock(self.name, ttl=TTL)
        self.addCleanup(other.release)
        async with self.locks.try_lock(self.name) as held:
            if held:
                self.fail("the work runs")
        for _ in range(1):
            async with self.locks.try_lock(
                self.name,
            ) as held:
                if held is None:
                    continue
                self.fail("the work runs")
        with self.assertRaises(NotAcquired):
            async with self.locks.try_lock(self.name) as held:
                self.assertIsNotNone(held, "the work runs before the test")
                if held:
                    pass
        with self.assertRaises(NotAcquired):
            async with self.locks.try_lock(self.name) as held:
                token = held.token if held else None
                self.fail(f"the work runs with {token}")
        with self.assertRaises(NotAcquired):
            async with self.locks.try_lock(self.name) as held:
                if not held:
                    pass
                self.fail("the work runs after the test")
        with self.assertRaisesRegex(NotAcquired, "held = await"):
            async with self.locks.try_lock(self.name):
                self.fail("the block runs")
        with self.assertRaises(NotAcquired):
            async with self.locks.try_lock(self.name) as held:
                self.fail(held)
        held = await self.locks.try_lock(self.name)
        if held:
            self.fail("the work runs")

    async def test_a_block_of_try_lock_can_end_in_the_branch_for_either_case(self):
        async def returns_after_the_work():
            async with self.locks.try_lock(self.name) as held:
                if isinstance(held, holdfast.aio.Held):
                    return "worked"
                return "skipped"

        async def is_one_expression():
            async with self.locks.try_lock(self.name) as held:
                return "worked" if held else "skipped"

        async def exits():
            with contextlib.suppress(SystemExit):
                async with self.locks.try_lock(self.name) as held:
                    if not held:
                        sys.exit(0)
                    return "worked"
            return "skipped"

        for form in (returns_after_the_work, is_one_expression, exits):
            self.assertEqual(await form(), "worked")
            with self.other.lock(self.name, ttl=TTL):
                self.assertEqual(await form(), "skipped")

    async def test_a_generator_releases_its_own_grant_in_any_task(self):
        lock = self.locks.mutex(self.name, ttl=TTL, capacity=2)

        async def block():
            async with lock:
                yield

        async def stack():
            async with contextlib.AsyncExitStack() as exits:
                await exits.enter_async_context(lock)
                yield

        async def calls():
            await lock.acquire()
            try:
                yield
            finally:
                await lock.release()

        for generator in (block(), stack(), calls()):
            await asyncio.ensure_future(generator.__anext__())
            async with lock as own:
                await generator.aclose()
                self.assertEqual([it.token for it in self.other.get(self.name).holders], [own.token])

    async def test_the_decorator_refuses_a_result_that_works_later(self):
        async def returns(function):
            return function()

        lock = self.locks.mutex(self.name, ttl=TTL)
        for function in (async_generator, lambda: asyncio.sleep(0), lambda: (it for it in [1])):
            with self.assertRaisesRegex(UsageError, "after the release"):
                await lock(returns)(function)
        with self.assertRaisesRegex(UsageError, "after the release"):
            await lock(lambda: async_generator())()
        self.assert_free()

    async def test_an_acquire_without_arguments_never_returns_false(self):
        lock = self.locks.mutex(self.name, wait=0.1)
        with self.other.lock(self.name, ttl=TTL):
            self.assertFalse(await lock.acquire(timeout=0.1))
            with self.assertRaises(NotAcquired):
                await lock.acquire()

    async def test_the_grant_of_an_ended_task_is_lost(self):
        async def forget():
            await lock.acquire()
            return lock.held

        lock = self.locks.mutex(self.name, ttl=TTL)
        with self.assertLogs("holdfast"):
            held = await asyncio.create_task(forget())
            await asyncio.wait_for(held.lost.wait(), 30)

    async def test_a_call_without_await_is_neither_true_nor_silent(self):
        lock = self.locks.mutex(self.name)
        for call in (self.locks.try_lock(self.name), self.locks.lease(self.name, ttl=1), lock.acquire()):
            self.assertRaisesRegex(UsageError, "if await", bool, call)
        with self.assertWarnsRegex(RuntimeWarning, "never awaited"):
            self.locks.lock(self.name)

    async def test_a_call_can_be_awaited_or_become_a_task_or_a_decorator(self):
        for call in (lambda it: it, asyncio.create_task, lambda it: asyncio.wait_for(it, 60)):
            await (await call(self.locks.lock(self.name, ttl=TTL))).release()

        @self.locks.lock(self.name, ttl=TTL)
        async def token():
            return (await self.locks.leader(self.name)).token

        self.assertLess(await token(), await token())
        self.assert_free()

    async def test_a_call_has_one_block(self):
        call = self.locks.lock(self.name, ttl=TTL)
        async with call as held:
            pass
        for again in (call, held):
            with self.assertRaisesRegex(UsageError, "locks.mutex"):
                async with again:
                    self.fail("the block runs")

    async def test_many_tasks_share_a_mutex_and_a_few_threads(self):
        lock, inside, before = self.locks.mutex(self.name, ttl=TTL), [], threading.active_count()

        @lock
        async def work():
            inside.append(lock.held.token)
            await asyncio.sleep(0.001)
            self.assertEqual(inside, [lock.held.token])
            self.assertLess(threading.active_count() - before, 15)
            inside.pop()

        await asyncio.gather(*(work() for _ in range(40)))
        self.assertTrue(await asyncio.wait_for(lock.acquire(), 60))
        await lock.release()
        self.assert_free()

    async def test_waits_end_in_time_also_while_they_queue_in_the_process(self):
        self.addCleanup(self.other.lock(self.name, ttl=TTL, label="the other").release)
        long = [asyncio.create_task(self.locks.lock(self.name, ttl=TTL)) for _ in range(8)]
        await asyncio.sleep(0)
        with self.assertRaisesRegex(NotAcquired, "not granted in time; it is locked by the other"):
            await self.locks.lock(self.name, wait=0.1)
        for task in long:
            task.cancel()
        await asyncio.wait(long)
        self.assertEqual(self.other.get(self.name).waiters, 0)

    async def test_a_loss_calls_the_listener_and_a_release_does_not(self):
        losses = asyncio.Queue()
        async with self.locks.lock(self.name + "/released", ttl=TTL) as held:
            held.on_lost(losses.put_nowait)
        held = await self.locks.lock(self.name, ttl=TTL)
        held.on_lost(losses.put_nowait)
        await self.locks.close()
        self.assertIn("closed", str(await asyncio.wait_for(losses.get(), 60)))
        self.assertTrue(self.other.check(self.name, held.token))
        with self.assertRaises(LockLost):
            await held.release()
        self.assert_free()

    async def test_an_observer_sees_each_leader(self):
        leaders = self.locks.observe(self.name)
        self.assertIsNone(await leaders.__anext__())
        held = self.other.elect(self.name, "a:1", ttl=TTL)
        self.assertEqual(await leaders.__anext__(), ("a:1", held.token))
        await leaders.aclose()
        held.release()


if __name__ == "__main__":
    unittest.main()

"""The forms in which programs use locks, with the cluster of HOLDFAST_HTTP_ENDPOINTS. ClientScenariosIT runs this.

The classes `…InMemory` run the same tests with the double of `holdfast.testing`, and need no cluster.
"""

import asyncio
import contextlib
import contextvars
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
from holdfast.testing import InMemoryCluster

TTL = 600  # a lock that is free afterwards was released


def until(condition):
    end = time.monotonic() + 60
    while not condition():
        assert time.monotonic() < end, "the condition is still false"
        time.sleep(0.02)


async def async_generator():
    yield


class WithCluster:
    def connect(self):
        return holdfast.connect(timeout=60)

    def connect_async(self):
        return holdfast.aio.connect(timeout=60)

    def setUp(self):
        self.name = str(uuid.uuid4())
        self.other = self.connect()
        self.addCleanup(self.other.close)

    def assert_free(self):
        self.assertIsNone(self.other.get(self.name))


class Threads(WithCluster, unittest.TestCase):
    def setUp(self):
        super().setUp()
        self.locks = self.connect()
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

    def test_close_releases_a_lock_without_a_block_and_leaves_the_other_one_to_its_block(self):
        held, losses = self.locks.lock(self.name, ttl=TTL), []
        held.on_lost(losses.append)
        with self.assertRaisesRegex(LockLost, "closed"), self.locks.lock(self.name + "/block", ttl=TTL) as running:
            self.locks.close()
            self.assert_free()
            self.assertTrue(self.other.check(running.name, running.token))
        self.assertIsNone(self.other.get(running.name))
        until(lambda: losses)
        self.assertRaisesRegex(LockLost, "closed", held.release)

    def test_a_lock_is_lost_after_its_longest_hold(self):
        with self.assertRaisesRegex(LockLost, "max_hold"), self.locks.lock(self.name, ttl=TTL, max_hold=2) as held:
            self.assertLessEqual(held.remaining, 2)
            self.assertTrue(held.lost.wait(30))
        self.assert_free()

    def test_requests_that_begin_in_one_thread_get_their_own_grants_from_a_generator(self):
        lock = self.locks.mutex(self.name, ttl=TTL, capacity=3)

        @contextlib.contextmanager
        def dependency():
            with lock as held:
                yield held
                self.assertIs(lock.held, held)

        requests = [dependency(), dependency()]
        tokens = [contextvars.copy_context().run(it.__enter__).token for it in requests]
        self.assertEqual([it.token for it in self.other.get(self.name).holders], tokens)
        self.assertRaisesRegex(UsageError, "has not acquired", getattr, lock, "held")
        with dependency() as own:
            self.assertIs(lock.held, own)
        for it in requests:
            ThreadPoolExecutor(1).submit(it.__exit__, None, None, None).result()
        self.assert_free()

    def test_shared_holders_and_permits_exclude_what_does_not_fit(self):
        with self.locks.lock(self.name, ttl=TTL, shared=True), self.other.lock(self.name, ttl=TTL, shared=True):
            self.assertIsNone(self.other.try_lock(self.name))
            self.assertRaisesRegex(holdfast.HoldfastError, "in use as a lock", self.other.lock, self.name, capacity=2)
        with self.locks.lock(self.name, ttl=TTL, capacity=3, permits=2):
            self.assertIsNone(self.other.try_lock(self.name, capacity=3, permits=2))
            self.other.lock(self.name, capacity=3, wait=0).release()
        for name in ("", "x" * 513):
            self.assertRaisesRegex(holdfast.InvalidArgument, "name", self.locks.lock, name)

    def test_six_threads_get_the_lock_before_a_later_client(self):
        order = []

        def work(client, number):
            with client.lock(self.name, ttl=TTL):
                order.append(number)

        with ThreadPoolExecutor(7) as threads, self.other.lock(self.name, ttl=TTL):
            for number, client in enumerate([self.locks] * 6 + [self.other], 1):
                threads.submit(work, client, number)
                until(lambda number=number: self.other.get(self.name).waiters == number)
        self.assertEqual(order, [1, 2, 3, 4, 5, 6, 7])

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


class Programs(WithCluster, unittest.TestCase):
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


class Tasks(WithCluster, unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self):
        asyncio.get_running_loop().set_debug(False)
        self.locks = self.connect_async()
        self.addAsyncCleanup(self.locks.close)

    async def test_a_block_of_try_lock_runs_only_with_the_lock(self):
        async with self.locks.try_lock(self.name, ttl=TTL) as held:
            self.assertTrue(self.other.check(self.name, held.token))
        self.assert_free()
        with self.other.lock(self.name, ttl=TTL), self.assertRaisesRegex(NotAcquired, "held = await locks.try_lock"):
            async with self.locks.try_lock(self.name) as held:
                if held:
                    self.fail("the lock has two holders")

    async def test_mutexes_from_a_generator_expression_belong_to_the_task(self):
        locks = [self.locks.mutex(self.name + it, ttl=TTL) for it in ("", "/b")]
        await asyncio.gather(*(it.acquire() for it in locks))
        for it in locks:
            await it.release()
        self.assert_free()

    async def test_a_task_can_acquire_for_the_task_that_awaits_it(self):
        async def acquire():
            await lock.acquire()

        lock = self.locks.mutex(self.name, ttl=TTL)
        with self.assertLogs("holdfast") as logs:
            await asyncio.gather(acquire())
            await asyncio.to_thread(until, lambda: logs.output)
        self.assertTrue(lock.held.is_held)
        await lock.release()
        self.assert_free()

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

    async def test_the_decorator_warns_of_a_result_that_works_later(self):
        @self.locks.lock(self.name, ttl=TTL)
        async def start():
            return asyncio.create_task(asyncio.sleep(0, "sent"))

        with self.assertWarnsRegex(RuntimeWarning, "start has returned a Task"):
            self.assertEqual(await (await start()), "sent")
        self.assertRaisesRegex(UsageError, "after the release", self.locks.mutex(self.name), async_generator)
        self.assert_free()

    async def test_an_acquire_without_arguments_never_returns_false(self):
        lock = self.locks.mutex(self.name, wait=0.1)
        with self.other.lock(self.name, ttl=TTL):
            self.assertFalse(await lock.acquire(timeout=0.1))
            with self.assertRaises(NotAcquired):
                await lock.acquire()

    async def test_the_grant_of_a_failed_task_is_lost(self):
        async def fail():
            await lock.acquire()
            raise KeyError(lock.held)

        lock = self.locks.mutex(self.name, ttl=TTL)
        with self.assertLogs("holdfast"):
            (error,) = await asyncio.gather(fail(), return_exceptions=True)
            await asyncio.wait_for(error.args[0].lost.wait(), 30)

    async def test_a_call_without_await_is_neither_true_nor_silent(self):
        lock = self.locks.mutex(self.name)
        for call in (self.locks.try_lock(self.name), self.locks.lease(self.name, ttl=1), lock.acquire()):
            self.assertRaisesRegex(UsageError, "if await", bool, call)
        with self.assertWarnsRegex(RuntimeWarning, "never awaited"):
            self.locks.lock(self.name)
        with self.assertWarnsRegex(RuntimeWarning, "has not taken the lock yet"):
            async with self.locks.lock(self.name) or contextlib.AsyncExitStack() as held:
                self.assertTrue(held.is_held)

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
            # The threads of a race depend on the addresses and on the speed of the nodes, not on the tasks.
            racing = ("holdfast-search", "holdfast-attempt", "holdfast-lookup")
            # The pool for calls has at most 40 threads, and 16 calls of one lock wait at the cluster, each with a
            # thread. How many of these exist at one moment depends on the scheduler.
            self.assertLess(sum(it.name not in racing for it in threading.enumerate()) - before, 75)
            inside.pop()

        await asyncio.gather(*(work() for _ in range(160)))
        self.assertTrue(await asyncio.wait_for(lock.acquire(), 60))
        await lock.release()
        self.assert_free()

    async def test_waits_end_in_time_also_while_they_queue_in_the_process(self):
        self.addCleanup(self.other.lock(self.name, ttl=TTL, label="the other").release)
        long = [asyncio.create_task(self.locks.lock(self.name, ttl=TTL)) for _ in range(20)]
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
        self.assert_free()
        with self.assertRaises(LockLost):
            await held.release()

    async def test_an_observer_sees_each_leader(self):
        leaders = self.locks.observe(self.name)
        self.assertIsNone(await leaders.__anext__())
        held = self.other.elect(self.name, "a:1", ttl=TTL)
        self.assertEqual(await leaders.__anext__(), ("a:1", held.token))
        await leaders.aclose()
        held.release()


class WithDouble:
    def setUp(self):
        self.cluster = InMemoryCluster()
        self.connect, self.connect_async = self.cluster.connect, self.cluster.connect_async
        super().setUp()


class ThreadsInMemory(WithDouble, Threads):
    def test_an_expired_lock_is_lost_at_once_and_goes_to_the_next_client(self):
        with self.assertRaisesRegex(LockLost, "not renewed"), self.locks.lock(self.name, ttl=TTL) as held:
            waiter = ThreadPoolExecutor(1).submit(self.other.lock, self.name, ttl=TTL)
            self.cluster.expire(self.name)
            self.assertFalse(held.is_held)
            self.assertGreater(waiter.result(30).token, held.token)
        waiter.result().release()
        self.assertRaisesRegex(holdfast.InvalidArgument, "has no holder", self.cluster.expire, self.name)

    def test_a_mutex_can_be_acquired_again_after_a_loss_without_a_release(self):
        lock = self.locks.mutex(self.name, ttl=TTL)
        lock.acquire()
        lost = lock.held
        lost._lease.lose("its holder has hung")  # the cluster still has it
        self.assertTrue(lock.acquire(blocking=False))
        self.assertGreater(lock.held.token, lost.token)
        self.cluster.expire(self.name)
        with self.assertRaises(LockLost), lock:
            self.cluster.expire(self.name)
            self.assertRaisesRegex(UsageError, "not reentrant", lock.acquire)
        self.assertRaises(UsageError, lock.release)

    def test_a_revoked_lock_gets_its_notice_and_its_grace_period(self):
        held = self.locks.lock(self.name, ttl=TTL)
        self.cluster.revoke(self.name, 100, "repair")
        self.assertEqual((held.is_held, held.revoked.is_set(), held.notice.reason), (True, True, "repair"))
        self.assertLessEqual(held.remaining, 100)
        self.cluster.revoke(self.name)
        self.assertRaisesRegex(LockLost, "revoked", held.check)
        self.assert_free()

    def test_a_mutex_is_released_by_a_caller_that_is_no_python_code(self):
        program = """if True:
            import atexit, holdfast.testing
            mutex = holdfast.testing.InMemoryCluster().connect().mutex("a")
            mutex.acquire()
            atexit.register(lambda: print(mutex.locked()))
            atexit.register(mutex.release)"""
        self.assertEqual(subprocess.check_output([sys.executable, "-B", "-c", program], timeout=120), b"False\n")

    def test_a_lock_is_renewed_and_a_lease_expires(self):
        with self.locks.lock(self.name, ttl=3) as held:
            self.other.lease(self.name + "/lease", ttl=3.5)
            self.other.lock(self.name + "/lease", wait=30).release()
            self.assertTrue(self.other.check(self.name, held.token))


class TasksInMemory(WithDouble, Tasks):
    async def test_a_mutex_can_be_acquired_again_after_a_loss_without_a_release(self):
        lock = self.locks.mutex(self.name, ttl=TTL)
        await lock.acquire()
        self.cluster.expire(self.name)
        self.assertTrue(await lock.acquire())
        await lock.release()
        self.assert_free()


if __name__ == "__main__":
    unittest.main()

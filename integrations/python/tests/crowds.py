"""Renewals and the reports of losses wait neither for callers nor for the program. ClientCrowdIT uses real nodes."""

import asyncio
import logging
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

from forms import until

import holdfast.aio
from holdfast import Unavailable
from holdfast._leases import Lease, Limits, Request, Use
from holdfast._nodes import Answer
from holdfast._threads import Pool
from holdfast._timing import now
from holdfast.testing import InMemoryCluster


class Crowds(unittest.TestCase):
    def setUp(self):
        self.cluster = InMemoryCluster()
        self.locks = self.cluster.connect()
        self.process = self.locks._process()

    def test_a_lock_is_renewed_and_a_loss_is_reported_while_a_caller_has_the_lock_of_the_client(self):
        held, short, reported = self.locks.lock("a", ttl=3), self.locks.lock("b", ttl=3, max_hold=1), threading.Event()
        short.on_lost(lambda _: reported.set())
        with held, self.process.lock:
            self.assertTrue(reported.wait(30))
            renewed_at = held._lease.renewed_at
            until(lambda: held._lease.renewed_at > renewed_at)

    def test_renewals_continue_while_a_log_handler_hangs(self):
        logged, resume, handler = threading.Event(), threading.Event(), logging.Handler()
        handler.emit = lambda _: logged.set() or resume.wait()
        logging.getLogger("holdfast").addHandler(handler)
        self.addCleanup(logging.getLogger("holdfast").removeHandler, handler)
        self.addCleanup(resume.set)
        with self.locks.lock("a", ttl=3) as held:
            with mock.patch.object(self.process.nodes, "call", side_effect=Unavailable("no node answers")):
                self.assertTrue(logged.wait(30))
            renewed_at = held._lease.renewed_at
            until(lambda: held._lease.renewed_at > renewed_at or not held.is_held)

    def test_a_loss_is_noticed_while_the_thread_for_another_listener_cannot_start(self):
        first, second = (self.locks.lock(name, ttl=600, max_hold=it) for name, it in (("a", 0.2), ("b", 0.3)))
        resume, noticed, start = threading.Event(), threading.Event(), threading.Thread.start
        self.addCleanup(resume.set)
        with mock.patch.object(
            threading.Thread, "start", lambda it: ("holdfast" in it.name or resume.wait()) and start(it)
        ):
            first.on_lost(lambda _: None)
            second._hold.ended.listen(noticed.set)  # unlike `lost`, this does not read the clock
            self.assertTrue(noticed.wait(30))

    def test_one_round_of_renewals_looks_at_each_lease_a_few_times(self):
        count, looks, is_active = 20_000, [], Lease.is_active
        self.process.nodes.call = lambda *_: Answer({}, now(), "")
        with mock.patch.object(Lease, "is_active", lambda it: looks.append(None) or is_active(it)):
            leases = self.renew_overdue(count)
            until(lambda: leases[-1].age() < 0.3)
        self.assertLess(len(looks), 10 * count)  # a scan for each of the 40 requests would need 20 times

    def test_a_call_for_a_further_lock_waits_while_the_renewals_are_behind(self):
        paths, resume, call = [], threading.Event(), self.process.nodes.call
        self.addCleanup(resume.set)

        def slow_call(route, path, *others, **named):
            paths.append(path)
            return resume.wait() and Answer({}, now(), "") if "renew" in path else call(route, path, *others, **named)

        self.process.nodes.call, self.process.timeout = slow_call, 600
        self.renew_overdue(1500)
        until(lambda: paths)
        with mock.patch("holdfast._leases._MAX_ADMISSION_DELAY", 600), ThreadPoolExecutor(1) as thread:
            later = thread.submit(self.locks.lease, "a", ttl=600)
            until(lambda: later.done() or self.process.route.calls._running)
            resume.set()
            later.result(30)
        self.assertEqual(paths[:3], ["leases/renew"] * 3)

    def renew_overdue(self, count):
        leases = [self.old_lease(str(i)) for i in range(count)]
        with mock.patch("holdfast._leases.RenewalGroup.start"):
            for lease in leases:
                self.process.renew(lease)
                self.addCleanup(lease.lose, "the test has ended")
        leases[0].group.start()
        return leases

    def old_lease(self, name):
        lease = Lease(self.process, Request([name], 600, {}), Answer({"granted": {"token": 1}}, now() - 400, ""))
        lease.add(Use(lease, Limits()))
        return lease

    def test_a_crowd_of_tasks_enters_the_client_in_small_groups_and_can_be_cancelled(self):
        async def run():
            locks, resume = holdfast.aio.Client(self.locks), threading.Event()
            self.addCleanup(resume.set)
            with mock.patch("holdfast._acquire.Acquire.step", lambda *_: resume.wait()):
                tasks = [asyncio.create_task(locks.lease(str(i), ttl=600)) for i in range(1000)]
                await asyncio.sleep(0)
                entered = len(self.process.queues)
            for task in tasks[:-100]:
                task.cancel()
            resume.set()
            self.assertLess(entered, 100)
            self.assertTrue(all(await asyncio.wait_for(asyncio.gather(*tasks[-100:]), 60)))

        asyncio.run(run())

    def test_waiters_above_the_limit_poll_and_leave_places_to_new_waiters(self):
        async def run():
            locks, waits = holdfast.aio.Client(self.locks), self.process.open_waits
            waits.limit = 8
            held = [self.locks.lock(str(i), ttl=600) for i in range(20)]
            with mock.patch("holdfast._open_waits._NEW_WAITER_SECONDS", 0):
                tasks = [asyncio.create_task(locks.lock(str(i), ttl=600)) for i in range(20)]
                await asyncio.to_thread(until, lambda: (len(waits._queued), len(waits.polling)) == (6, 14))
                self.assertTrue(waits.try_queued("a new waiter", 0, True))
                waits.end_call("a new waiter")
                for it in held:
                    it.release()
                for it in await asyncio.wait_for(asyncio.gather(*tasks), 60):
                    await it.release()
            self.assertEqual((waits._queued, waits.polling, self.process.holders), (set(), set(), {}))

        asyncio.run(run())

    def test_waiters_leave_the_last_file_descriptors_to_the_program(self):
        waits = self.process.open_waits
        waits.limit = 100
        for files, open_waits in (4, 32), (1_000_000, 100):
            with mock.patch("holdfast._open_waits._open_files_limit", return_value=files):
                self.assertEqual(sum(waits.try_queued(i, 0, True) for i in range(200)), open_waits)

    def test_calls_that_follow_each_other_share_a_thread(self):
        pool = Pool("holdfast-test", 10)
        with mock.patch("holdfast._threads._MAX_IDLE_SECONDS", 60):
            first = pool.submit(threading.current_thread).result(30)
            until(lambda: pool._idle or not first.is_alive())
            self.assertIs(pool.submit(threading.current_thread).result(30), first)

    def test_many_losses_wake_the_event_loop_once(self):
        async def run():
            locks, loop = holdfast.aio.Client(self.locks), asyncio.get_running_loop()
            holds = [await locks.lock(str(i), ttl=600) for i in range(20)]
            waits = asyncio.gather(*(it.lost.wait() for it in holds))
            await asyncio.sleep(0)
            with mock.patch.object(loop, "call_soon_threadsafe", wraps=loop.call_soon_threadsafe) as wake:
                for held in holds:
                    self.cluster.expire(held.name)
            await asyncio.wait_for(waits, 30)
            self.assertEqual(wake.call_count, 1)

        asyncio.run(run())


if __name__ == "__main__":
    unittest.main()

"""Runs usual and generated blocks of `async with locks.try_lock(name) as held:` while another client holds the lock.

No block may work without a warning. A block whose test guards its work must not be refused.
"""

import asyncio
import contextlib
import itertools
import random
import sys
import unittest
import warnings

from holdfast import NotAcquired, aio
from holdfast.testing import InMemoryCluster

BLOCKS = 60
USUAL = "async with locks.try_lock('a') as held:"
HELPERS = """
import asyncio, contextlib, logging, sys, time, types
log, todo, stats, metrics = logging.getLogger("blocks"), [1], {"n": 0}, types.SimpleNamespace(inc=lambda *_: None)
count, session, state = 0, contextlib.AsyncExitStack, types.SimpleNamespace(log=log)
async def other(*_, **__): pass
async def work(*_): write()
def abort(status): raise KeyError(status)
def is_ours(lock): return lock is not None
def token_of(lock): return lock.token if lock else None
async def run_if(name, lock):
    if lock: await work()
async def save(name, lock=None):
    if lock: await work(lock.token)
    else: await work()
async def save_unless_none(lock=None):
    if lock: await work()
async def run_anyway(lock):
    if not lock: log.info("busy")
    await work()
metrics.rollup = work
class Job:
    async def run(self, lock, spare=None):
        if lock is None: return
        await work()
job = Job()
@contextlib.asynccontextmanager
async def working():
    yield await work()
@contextlib.asynccontextmanager
async def is_leader():
    async with locks.try_lock('a') as held:
        try: yield held is not None
        finally: log.debug("done")
"""
# A block that begins with `async with` brings its own first line.
GET_NONE = [
    "await run_if('a', held)",
    "return await run_if('a', lock=held)",
    "state.leads = held is not None\nif state.leads: await work()",
    "state.leads = bool(held)\nif not state.leads: return\nawait work()",
    f"{USUAL[:-5]}state.held:\n if state.held: await work()",
    "state.held = held\nif held: await work()",
    "return held is not None",
    "state.held = held",
    "if not held or not todo: return []\nawait work()",
    "if held is None or not todo: raise KeyError('busy')\nawait work()",
    "if held and held.is_held: await work()\nelse: await other()",
    "if held and todo: await work()\nelse: log.info('skipped %s', todo, extra={'a': 1})",
    "if held: await work()\nelse:\n metrics.inc('busy')\n await asyncio.sleep(0)\n continue",
    "got = held is not None\nif got: await work()",
    "busy = not held\nif busy: return await other()\nawait work()",
    "got = bool(held)\nif got is False: return\nawait work()",
    "go = False\nif held: go = True\nif go: await work()",
    "if got := held is not None: await work()\nreturn got",
    "if (lock := held) is None: return\nawait work(lock.token)",
    "token = held.token if held else None\nif token is None: return await other()\nawait work(token)",
    "token = held and held.token\nif token: await work(token)",
    "state.is_leader = held is not None\nif held: await work()",
    "stats['ran'] = bool(held)\nif held: await work()",
    "print('', end='', flush=True)\nif held: await work()",
    "print(end='', file=sys.stderr)\nif not held: return\nawait work()",
    "state.log.debug(f'got {held!r} for {todo[0]:>3}')\nif held: await work()",
    "logging.getLogger('blocks').info('trying')\nif held: await work()",
    "tries = 0\ntries += 1\nif held: await work()",
    "if not todo: raise ValueError('nothing to do')\nif held: await work()",
    "try:\n if held: await work()\nexcept ValueError: log.exception('failed')",
    "try:\n if held: await work()\nexcept Exception as e:\n await other(e)\n raise",
    "try:\n log.debug('trying')\n if held: await work()\nexcept Exception: await other()",
    "try:\n if not held: return\n await work()\nfinally: log.info('done')",
    "try:\n if held: await work()\nfinally:\n if held: await work()",
    "if not held: return\ntry: await work()\nfinally: await work()",
    "if held:\n try: await work()\n finally:\n  async with session(): await work()\nelse: await other()",
    "for it in todo:\n if not held: break\n await work(it)",
    "while held and held.is_held:\n await work()\n break",
    "while held: await work()\nreturn 0",
    "return await work() if held else await other()",
    "return held and await work()",
    "held and await work()",
    "if held: await work()\nreturn bool(held)",
    "if held: await work()\nreturn {'ran': held is not None}",
    "if held: await work()\nreturn 'ran' if held else 'skipped', 200",
    "if not held:\n if not todo: log.info(held.token)\n return\nawait work()",
    "if is_ours(held): await work()",
    "await job.run(held)",
    "if not held: return\n" + "".join(f"v{i} = None\nif todo: v{i} = await work()\n" for i in range(16)),
    "async with is_leader() as leads:\n if leads: await work()",
    "async with session() as it:\n if await it.enter_async_context(locks.try_lock('a')): await work()\nawait other()",
]
if sys.version_info >= (3, 10):
    GET_NONE += [
        "match held:\n case None: return await other()\n case _: await work()",
        "match held:\n case aio.Held(): await work()\n case _: await other()",
    ]
GET_NONE_AND_A_WARNING = [
    "return await other(1) if held else await other(2)",
    "for _ in 'ab':\n if todo and held: await work()\n await other()",
    "try:\n len(todo)\n if held: await work()\nexcept KeyError: await other()\nfinally:\n if held: await work()",
    "if not todo: return await other()\nif not held: return\nawait work()",
    "if not todo: await other()\nelif held: await work()",
    "for _ in todo:\n if held: await work()\n await other()",
    (
        "async with session() as it:\n held = await it.enter_async_context(locks.try_lock('a'))\n"
        " await it.enter_async_context(session())\n if held: await work()"
    ),
    "if not todo or held is None:\n await other()\n return {'status': 'skipped'}\nawait work()",
    "if held is None or not todo:\n await asyncio.sleep(0)\n continue\nawait work()",
    "if not held or await other():\n return await other()\nawait work()",
    "if held and todo: await work()\nelse: count += 1",
    "if todo and held: await work()\nelse: stats['n'] += 1",
    "if held and todo: await work()\nelif stats: await other()\nelse: await other(1)",
    "if held and todo:\n await work()\n return True\nawait other()\nreturn False",
    "if held: await work()\nawait asyncio.sleep(0)",
    "if held: await work()\nmetrics.inc('ran' if held else 'busy')",
    "await other(acquired=held is not None)\nif held: await work()",
    "log.info('%d jobs at %s', len(todo), time.time())\nif held: await work()",
    "log.debug('got %s' % held if todo else '{}'.format(', '.join(['a'])))\nif held: await work()",
    "start = time.monotonic()\nif held: await work()\nlog.info('%s', round(time.monotonic() - start, 2))",
    "done = []\nif held: done.append(await work())\nreturn {'done': done, 'count': len(done)}",
    "try:\n if not held: return await other()\n await work()\nexcept Exception: await other()",
    "try:\n if not held: raise KeyError\n await work()\nexcept KeyError: await other()",
    "with contextlib.suppress(KeyError):\n if held: await work()",
    f"{USUAL[:-1]}, locks.try_lock('b') as second:\n if held and second: await work()",
    "async with locks.try_lock('b') as first, locks.try_lock('a') as held:\n if not first or not held: return\n write()",
    f"{USUAL[:-1]}, session() as it:\n if not held: return\n await work(it)",
    "with contextlib.nullcontext():\n if held: await work()",
    "if held: await held.lost.wait()\nawait asyncio.sleep(0)",
    "await asyncio.sleep(0)\nawait run_if('a', held)",
    "if not held: abort(409)\nawait work()",
    "if not held: abort(409)\nawait other()\nawait work(held.token)",
    "state.is_leader = bool(held)\nawait other()",
]
# These cannot be told from the blocks above.
WORK_WITH_A_WARNING = [
    "state.leads = held is not None\nstate.leads = True\nif state.leads: await work()",
    "if held and todo: await other()\nawait work()",
    "if held and await other(): return\nawait work()",
    "if held and held.lost.is_set(): return await other()\nawait work()",
    "if held:\n if not todo: return await other()\nawait work()",
    "if held: await other()\nif held and not todo: return\nawait work()",
    "while held and todo:\n await other()\nawait work()",
    "try:\n if held: return await other()\nexcept KeyError: pass\nawait work()",
    "if held and not todo: await work(held.token)\nelse: await work()",
]
GET_NOT_ACQUIRED = [
    "return [await work(), 1 if held else 0]",
    "print(end='', file=state)\nif held: log.info('ours')",
    "await work()\nif held: await other(held.token)",
    "if todo: await work()\nif held: await other()",
    "with contextlib.nullcontext():\n await work()\n if held: await other()",
    "for _ in todo:\n await work()\n if held and held.lost.is_set(): break",
    "await work(str(held.token) if held else '')",
    "await work()\nheld.check()\nawait other()",
    "await work()\nawait other(held.token)",
    "if held: log.info('ours')\nawait work()\nheld.check()\nawait other()",
    "await save('a', held)",
    "await save('a', lock=held)",
    "await save_unless_none(held)",
    "await work(fenced=held is not None)",
    "token = held.token if held else None\nawait work(token)",
    "log.info('%s', held.token if held else None)\nawait metrics.rollup()",
    "if held: held.on_lost(print)\nawait work()",
    "assert held\nawait work()",
    f"{USUAL[:-9]}:\n pass",
    "await work(held)",
    "await work(held.token)",
    "await work(token_of(held))",
    "await run_anyway(held)",
    "await run_if(held, True)",
    "await job.run(True, held)",
    "is_ours(held)\nawait work()",
    "if not held and not todo: return\nawait work()",
    "if not held or not todo: log.info('busy')\nawait work()",
    "if held or todo: await work()",
    "if held and todo: pass\nawait work()",
    "if held and not todo: return\nawait work()",
    "got = held is not None\ngot = True\nif got: await work()",
    "got = held is not None\nif got is None: return\nawait work()",
    "held = held or todo\nif held: await work()",
    "if not held: log.info('busy')\nlog.info('%s', write())",
    "if not held: log.info('busy')\nprint(await work(), flush=True)",
    "if not held: log.info('busy')\nawait asyncio.sleep(0, write())",
    "if not held: log.info('busy')\nstats['n'] += 1",
    "if not held: log.info('busy')\ncount += 1",
    "if not held: log.info('busy')\nrows = todo\nrows += [1]",
    "if not held: log.info('busy')\nawait todo",
    "if not held: log.info('busy')\n[write() for _ in todo]",
    "if not held: log.info('busy')\n[write][0]()",
    "if not held: log.info('busy')\ntry: stats['cached']\nexcept KeyError: await work()",
    "if not held: log.info('busy')\ntry: state.cached\nexcept AttributeError: await work()",
    "try:\n if not held: raise KeyError\nfinally: await work()",
    f"{USUAL[:-1]}, working():\n if held: pass",
    f"{USUAL[:-1]}, session():\n await work()",
    f"{USUAL[:-1]}, locks.try_lock('b') as second:\n if second: await work()",
    "async with is_leader() as leads:\n if leads is None: return\n await work()",
    (
        "async with session() as it:\n with contextlib.suppress(KeyError):\n"
        "  if not await it.enter_async_context(locks.try_lock('a')): raise KeyError\n await work()"
    ),
]

# In a program that catches NotAcquired, only the forms for which version 0.4.0 gives None get it.
PLAIN = [
    "if held: await work()",
    "if held is None:\n await other()\n return\nawait work()",
    "if isinstance(held, aio.Held): await work()\nelse: log.info('busy')",
    "return await work() if held else await other()",
    "return dict(result=await work()) if held else dict(result='cached')",
    "return await work() if held else count or 'cached'",
    "if held: await work(count or 2)",
]
NOT_PLAIN = [
    "await save('a', held)",
    "await run_if('a', held)",
    "if held: await other()\nawait work()",
    "return await work(held.token) if held and todo else await work()",
    "async with is_leader() as leads:\n if leads: await work()",
]
# These would get None without the handler, which can be meant for another lock.
NOT_PLAIN_WITH_A_WARNING = [
    "log.info('trying')\nif held: await work()",
    "if held: await work()\nlog.info('done')",
    "if held and todo: await work()",
    "return await work() if held and todo else 'nothing'",
    "try:\n if held: await work()\nfinally: pass",
]
CATCHING = [
    "try: await run()\nexcept NotAcquired: return 'busy'",
    "try:\n try: await run()\n finally: pass\nexcept OSError: pass\nexcept (KeyError, aio.NotAcquired): return 'busy'",
    "with contextlib.suppress(KeyError, NotAcquired): return await run()\nreturn 'busy'",
]


def inside(lines):
    return [" " + it for it in lines]


def statements(choice, depth, call):
    def body():
        return inside(statements(choice, depth - 1, call))

    simple = [f"await {call}()", "x = 1", "x = [None, None, None]", "if no: return x", "if no: raise KeyError"]
    nested = [
        lambda: ["try:", *body(), "except KeyError:", *body()],
        lambda: ["try:", *body(), "finally:", *body()],
        lambda: ["with suppress():", *body()],
        lambda: ["async with stack(), stack():", *body()],
        lambda: ["for _ in 'a':", *body()],
        lambda: ["if no:", *body(), "else:", *body()],
    ]
    return [line for _ in "ab" for line in (choice(nested)() if depth and choice([0, 1]) else [choice(simple)])]


def program(choice, is_correct):
    absent, present = choice(["not held", "held is None"]), choice(["held", "isinstance(held, aio.Held)"])
    other, work = statements(choice, 2, "other"), [*statements(choice, 2, "work"), "await work()"]
    leave = choice(["return", "return x", "continue", "break"])
    correct = [
        [f"if {absent}:", *inside([*other, leave]), *work],
        [f"if {present}:", *inside(work), "else:", *inside(other)],
        [f"if {present}:", *inside([*work, leave]), *other],
    ]
    wrong = [
        [f"if {absent}:", *inside(other), *work],
        ["try:", f" if {absent}:", "  raise KeyError", "except KeyError:", *inside(other), *work],
        ["try:", f" if {absent}:", f"  {leave}", "finally:", *inside(work)],
    ]
    block = ["async with locks.try_lock('a') as held:", *inside(choice(correct if is_correct else wrong))]
    around = choice(
        [block, ["try:", *inside(block), "finally:", " await other()"], ["with suppress():", *inside(block)]]
    )
    return "\n".join(["async def run(no=False, x=0):", *inside(["for _ in 'a':", *inside(around)])])


class TryBlocks(unittest.IsolatedAsyncioTestCase):
    async def outcome(self, block, caller="await run()"):
        """Returns whether the block was refused, whether it got a warning, and whether it worked."""
        cluster, writes = InMemoryCluster(), []
        cluster.connect().lease("a", ttl=600)
        lines = block.split("\n") if block.startswith("async with") else [USUAL, *inside(block.split("\n"))]
        source = "\n".join([HELPERS, "async def run():", " global count", " for _ in 'a':", *inside(inside(lines))])
        source = "\n".join([source, "async def call():", *inside(caller.split("\n"))])
        asyncio.get_running_loop().set_debug(False)
        async with cluster.connect_async() as locks:
            names = {"locks": locks, "aio": aio, "NotAcquired": NotAcquired, "write": lambda: writes.append(1)}
            exec(source, names)  # noqa: S102
            with warnings.catch_warnings(record=True) as caught:
                warnings.simplefilter("always")
                (result,) = await asyncio.gather(names["call"](), return_exceptions=True)
        if isinstance(result, Exception) and not isinstance(result, (NotAcquired, KeyError)):
            raise result
        is_refused = isinstance(result, NotAcquired) or result == "busy"
        return is_refused, any("try_lock" in str(it.message) for it in caught), bool(writes)

    async def test_a_usual_block_that_skips_its_work_gets_none(self):
        for block in GET_NONE:
            with self.subTest(block):
                self.assertEqual(await self.outcome(block), (False, False, False))

    async def test_a_block_with_further_work_beside_its_test_gets_none_and_a_warning(self):
        for block in GET_NONE_AND_A_WARNING + WORK_WITH_A_WARNING:
            with self.subTest(block):
                self.assertEqual(await self.outcome(block), (False, True, block in WORK_WITH_A_WARNING))

    async def test_a_program_that_catches_the_refusal_gets_none_only_for_a_plain_test(self):
        for caller, block in itertools.product(CATCHING, PLAIN + NOT_PLAIN + NOT_PLAIN_WITH_A_WARNING):
            with self.subTest(block, caller=caller):
                expected = block not in PLAIN, block in NOT_PLAIN_WITH_A_WARNING, False
                self.assertEqual(await self.outcome(block, caller), expected)

    async def test_a_handler_for_other_code_does_not_count(self):
        caller = "try: await other()\nexcept NotAcquired: pass\ntry: await run()\nexcept KeyError: raise NotAcquired"
        self.assertEqual(await self.outcome("got = bool(held)\nif got: await work()", caller), (False, False, False))

    async def test_a_similar_block_that_could_work_without_the_lock_is_refused(self):
        for block in GET_NOT_ACQUIRED:
            with self.subTest(block):
                self.assertEqual(await self.outcome(block), (True, True, False))

    async def test_no_block_works_without_the_lock_and_no_correct_one_is_refused(self):
        async def other():
            pass

        async def work():
            self.fail(source)

        cluster, choice = InMemoryCluster(), random.Random(1).choice
        cluster.connect().lease("a", ttl=600)
        names = {"stack": contextlib.AsyncExitStack, "suppress": contextlib.suppress, "other": other, "work": work}
        names.update(locks=cluster.connect_async(), aio=aio)
        warnings.simplefilter("ignore")
        asyncio.get_running_loop().set_debug(False)
        for i in range(BLOCKS):
            source = program(choice, is_correct=i % 2)
            exec(source, names)  # noqa: S102
            with self.subTest(source), contextlib.nullcontext() if i % 2 else self.assertRaises(NotAcquired):
                await names["run"]()


if __name__ == "__main__":
    unittest.main()

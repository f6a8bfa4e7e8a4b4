"""Generates blocks of `async with locks.try_lock(name) as held:`, and runs them while another client holds the lock.

No block may work. A block that tests first, and whose work needs the lock, must not be refused.
"""

import asyncio
import contextlib
import random
import unittest
import warnings

from holdfast import NotAcquired, aio
from holdfast.testing import InMemoryCluster

BLOCKS = 60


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

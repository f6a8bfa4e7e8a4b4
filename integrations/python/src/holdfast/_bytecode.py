"""Finds out whether a block tests the result of its `async with`.

A context manager cannot skip its block. So `async with locks.try_lock(name) as held:` may start without the lock only
if the block asks `if held:`. Code that this module does not recognize counts as not asking, which is the safe answer.
"""

from __future__ import annotations

import dis
from types import FrameType

_PARTS_OF_A_TEST = ("LOAD_CONST", "IS_OP", "COMPARE_OP", "TO_BOOL", "UNARY_NOT", "COPY", "EXTENDED_ARG")


def tests_result(frame: FrameType) -> bool:
    """Takes a frame that is calling `__aenter__`."""
    steps = [step for it in dis.get_instructions(frame.f_code) if it.offset > frame.f_lasti for step in _split(it)]
    start = next((i for i, (name, _) in enumerate(steps) if name.startswith(("STORE_", "POP_TOP"))), None)
    if start is None or steps[start][0] == "POP_TOP":
        return False
    variable, is_loaded = steps[start][1], False
    for name, argument in steps[start + 1 :]:
        if name.startswith("STORE_") and argument == variable:
            return False
        if is_loaded and "JUMP" in name and "_IF_" in name:
            return True
        if name not in _PARTS_OF_A_TEST:
            is_loaded = name.startswith("LOAD_") and name != "LOAD_ATTR" and argument == variable
    return False


def _split(instruction: dis.Instruction) -> list[tuple[str, object]]:
    """Since Python 3.13, one instruction can store or load two variables."""
    verbs = [it for it in instruction.opname.split("_") if it in ("STORE", "LOAD")]
    if len(verbs) == 2:
        return [(verb + "_FAST", variable) for verb, variable in zip(verbs, instruction.argval)]
    return [(instruction.opname, instruction.argval)]

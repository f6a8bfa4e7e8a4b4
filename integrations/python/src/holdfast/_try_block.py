"""Decides what the block of `async with locks.try_lock(name)` gets if another client holds the lock.

A context manager cannot skip its block. So the block gets None only if its compiled code tests this very value before
it uses it. Any other block gets `NotAcquired`, also one whose code this module does not recognize.
"""

from __future__ import annotations

import dis
import functools
import inspect
import re
import warnings
from collections.abc import Iterator
from enum import Enum, auto
from types import CodeType, FrameType
from typing import NamedTuple

# The instructions between the call of `__aenter__` and the one that takes its result.
_AWAIT = {
    *("CLEANUP_THROW", "END_SEND", "GET_AWAITABLE", "JUMP_BACKWARD_NO_INTERRUPT", "LOAD_CONST"),
    *("NOP", "RESUME", "SEND", "SETUP_ASYNC_WITH", "YIELD_FROM", "YIELD_VALUE"),
}
_TESTS = "POP_JUMP", "JUMP_IF", "TO_BOOL", "UNARY_NOT", "COPY"
_HAND_OVERS = "ASYNC_GEN_WRAP", "INTRINSIC_ASYNC_GEN_WRAP", "YIELD_VALUE"


class _Use(Enum):
    TESTED_FIRST = auto()
    TESTED_LATER = auto()
    """A call comes before the test. It can be a line for the log, or a part of the work."""
    HANDED_OVER = auto()
    """The function is a wrapper, and returns or yields the value."""
    UNTESTED = auto()


def accepts_none(frame: FrameType) -> bool:
    """Takes the frame that calls `__aenter__`, and warns unless the block begins with a test."""
    frame = outside_contextlib(frame)
    while (use := _use(frame.f_code, frame.f_lasti)) is _Use.HANDED_OVER and frame.f_back:
        frame = outside_contextlib(frame.f_back)
    if use is _Use.TESTED_FIRST:
        return True
    if _expects_error(frame):
        return False
    outcome = "what comes before it runs" if use is _Use.TESTED_LATER else "it ends with NotAcquired"
    warnings.warn_explicit(
        f"the block of try_lock does not begin with `if held:`, so {outcome} if another client holds the lock; begin"
        " it with that test, or use `locks.lock(name, wait=0)`",
        RuntimeWarning,
        frame.f_code.co_filename,
        frame.f_lineno,
        frame.f_globals.get("__name__", ""),
        frame.f_globals.setdefault("__warningregistry__", {}),
    )
    return use is _Use.TESTED_LATER


def outside_contextlib(frame: FrameType) -> FrameType:
    """Returns the frame of the program that uses an exit stack or a `contextmanager`, or else the frame itself."""
    while frame.f_back and frame.f_globals.get("__name__") == "contextlib":
        frame = frame.f_back
    return frame


def _expects_error(frame: FrameType | None) -> bool:
    """Tells whether the function, or one that awaits it, catches `NotAcquired` instead of testing the result."""
    while frame and frame.f_code.co_flags & inspect.CO_COROUTINE:
        if "NotAcquired" in frame.f_code.co_names:
            return True
        frame = frame.f_back
    return False


@functools.lru_cache(maxsize=256)
def _use(code: CodeType, offset: int) -> _Use:
    steps = [it for it in _steps(code) if it.offset > offset]
    while steps and steps[0].name in _AWAIT:
        del steps[0]
    if steps and steps[0].name == "RETURN_VALUE":
        return _Use.HANDED_OVER
    if not steps or not steps[0].name.startswith("STORE") or steps[0].name in ("STORE_ATTR", "STORE_SUBSCR"):
        return _Use.UNTESTED
    variable, has_called = steps[0].value, False
    steps = [_Step(0, "", None), *steps[1:], *[_Step(0, "END", None)] * 2]
    for before, step, first, second in zip(steps, steps[1:], steps[2:], steps[3:]):
        if _ends_block(step, first, second) or (step.name.startswith("STORE") and step.value == variable):
            break
        has_called |= step.name.startswith("CALL") and not step.name.startswith("CALL_INTRINSIC")
        if step.value != variable or not step.name.startswith(("LOAD_FAST", "LOAD_DEREF", "LOAD_GLOBAL", "LOAD_NAME")):
            continue
        is_compared = first.is_none and second.name in ("IS_OP", "COMPARE_OP")
        if first.name.startswith(_TESTS) or is_compared or before.value in ("isinstance", "bool"):
            return _Use.TESTED_LATER if has_called else _Use.TESTED_FIRST
        if first.name in ("LOAD_ATTR", "LOAD_METHOD"):
            break
        if first.name in (*_HAND_OVERS, "RETURN_VALUE"):
            return _Use.HANDED_OVER
    return _Use.UNTESTED


def _ends_block(step: _Step, first: _Step, second: _Step) -> bool:
    """Recognizes the three arguments of `__aexit__`."""
    return step.is_none and all(it.is_none or it.name == "DUP_TOP" for it in (first, second))


class _Step(NamedTuple):
    offset: int
    name: str
    value: object

    @property
    def is_none(self) -> bool:
        return self.name == "LOAD_CONST" and self.value is None


def _steps(code: CodeType) -> Iterator[_Step]:
    """Yields the instructions in one form for all versions of Python, some of which join two or call an intrinsic."""
    for it in dis.get_instructions(code):
        if it.opname.count("_FAST") == 2:
            names = re.findall("(?:LOAD|STORE)_FAST", it.opname)
            yield from (_Step(it.offset, name, value) for name, value in zip(names, it.argval))
        elif it.argrepr == "INTRINSIC_ASYNC_GEN_WRAP":
            yield _Step(it.offset, it.argrepr, None)
        elif it.opname not in ("EXTENDED_ARG", "PUSH_NULL"):
            yield _Step(it.offset, it.opname, it.argval)

"""Decides what the block of `async with locks.try_lock(name)` gets if another client holds the lock.

A context manager cannot skip its block. So the block gets None, unless its compiled code proves that it cannot react
to that. Code that this module does not recognize, such as that of a later Python, gets None and a warning.
"""

from __future__ import annotations

import dis
import functools
import inspect
import warnings
from enum import Enum, auto
from types import CodeType, FrameType

# The instructions between the call of `__aenter__` and the one that takes its result.
_AWAIT = {
    *("CLEANUP_THROW", "END_SEND", "EXTENDED_ARG", "GET_AWAITABLE", "JUMP_BACKWARD_NO_INTERRUPT", "LOAD_CONST"),
    *("NOP", "RESUME", "SEND", "SETUP_ASYNC_WITH", "YIELD_FROM", "YIELD_VALUE"),
}
_TESTS = "POP_JUMP", "JUMP_IF", "TO_BOOL", "UNARY_NOT", "COPY"


class _Use(Enum):
    TESTED = auto()
    NEVER_TESTED = auto()
    PASSED_ON = auto()


def accepts_none(frame: FrameType) -> bool:
    """Takes the frame that calls `__aenter__`, and warns if the block can lack a test."""
    frame = outside_contextlib(frame)
    use = _use(frame.f_code, frame.f_lasti)
    if use is _Use.TESTED:
        return True
    if _expects_error(frame):
        return False
    outcome = "gets None" if use is _Use.PASSED_ON else "ends with NotAcquired"
    warnings.warn_explicit(
        f"this function does not test the result of try_lock, and its block {outcome} if another client holds the"
        " lock; write `as held:` and `if held:`, or use `locks.lock(name, wait=0)`",
        RuntimeWarning,
        frame.f_code.co_filename,
        frame.f_lineno,
        frame.f_globals.get("__name__", ""),
        frame.f_globals.setdefault("__warningregistry__", {}),
    )
    return use is _Use.PASSED_ON


def outside_contextlib(frame: FrameType) -> FrameType:
    """Returns the frame of the program that uses an exit stack, or else the frame itself."""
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
    steps = [it for it in dis.get_instructions(code) if it.opname != "EXTENDED_ARG"]
    target = next((it for it in steps if it.offset > offset and it.opname not in _AWAIT), steps[-1])
    if target.opname == "POP_TOP":
        return _Use.NEVER_TESTED
    if not target.opname.startswith(("STORE_FAST", "STORE_DEREF")):
        return _Use.PASSED_ON
    variable = _variables(target)[0]
    uses = {_use_of_load(variable, steps[i : i + 3]) for i in range(len(steps) - 1)}
    if _Use.TESTED in uses or (_Use.PASSED_ON in uses and "isinstance" in code.co_names):
        return _Use.TESTED
    is_shared = target.opname == "STORE_DEREF" or "locals" in code.co_names
    return _Use.PASSED_ON if _Use.PASSED_ON in uses or is_shared else _Use.NEVER_TESTED


def _use_of_load(variable: str, steps: list[dis.Instruction]) -> _Use | None:
    load, after = steps[:2]
    if "LOAD_FAST" not in load.opname and load.opname != "LOAD_DEREF":
        return None
    loaded = _variables(load)[load.opname.startswith("STORE") :]
    if variable not in loaded:
        return None
    if variable in loaded[:-1]:
        return _Use.PASSED_ON
    if after.opname.startswith(_TESTS) or steps[-1].opname in ("IS_OP", "COMPARE_OP"):
        return _Use.TESTED
    return _Use.NEVER_TESTED if after.opname in ("LOAD_ATTR", "LOAD_METHOD") else _Use.PASSED_ON


def _variables(step: dis.Instruction) -> tuple[str, ...]:
    """Since Python 3.13, one instruction can store or load two variables."""
    return step.argval if isinstance(step.argval, tuple) else (step.argval,)

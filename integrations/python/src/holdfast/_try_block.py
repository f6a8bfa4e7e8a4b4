"""Decides what the block of `async with locks.try_lock(name)` gets if another client holds the lock.

A context manager cannot skip its block. So this module follows the compiled code of the block twice, with a lock and
with None. The block gets None only if it tests the value, and if no work is on both paths. Any other block gets
`NotAcquired`, also one whose code this module does not recognize.
"""

from __future__ import annotations

import dis
import functools
import re
import sys
import warnings
from collections.abc import Iterator
from enum import Enum, auto
from types import CodeType, FrameType
from typing import Any, NamedTuple

# The instructions between the call of `__aenter__` and the one that takes its result.
_AWAIT = {
    *("CLEANUP_THROW", "END_SEND", "GET_AWAITABLE", "JUMP_BACKWARD_NO_INTERRUPT", "LOAD_CONST"),
    *("NOP", "RESUME", "SEND", "SETUP_ASYNC_WITH", "YIELD_FROM", "YIELD_VALUE"),
}
_YIELD = "YIELD_VALUE" if sys.version_info < (3, 11) else "ASYNC_GEN_WRAP"  # later, an await yields too
_LOADS = "LOAD_FAST", "LOAD_DEREF", "LOAD_GLOBAL", "LOAD_NAME"
_STORES = "STORE_FAST", "STORE_DEREF", "STORE_GLOBAL", "STORE_NAME"
_WITH = "BEFORE_WITH", "BEFORE_ASYNC_WITH", "SETUP_WITH"
_WORK = "GET_AWAITABLE", "GET_AITER", "STORE_ATTR", "STORE_SUBSCR", "STORE_GLOBAL", "STORE_DEREF", "DELETE_", *_WITH
_NAMES = "LOAD_ATTR", "LOAD_METHOD", "LOAD_GLOBAL"
_HARMLESS_CALLS = {"print", "debug", "info", "warning", "bool", "isinstance", "repr", "str"}


class _Verdict(Enum):
    SKIPS_WORK = auto()
    HANDS_OVER = auto()
    """The function is a wrapper that yields or returns the value, so its caller must test it."""
    CAN_WORK = auto()


def accepts_none(frame: FrameType) -> bool:
    """Takes the frame that calls `__aenter__`, and warns if its block could work without the lock."""
    frame = outside_contextlib(frame)
    while (verdict := _judge(frame.f_code, frame.f_lasti)) is _Verdict.HANDS_OVER and frame.f_back:
        frame = outside_contextlib(frame.f_back)
    if verdict is not _Verdict.SKIPS_WORK:
        warnings.warn_explicit(
            "the block of try_lock could work without the lock, so it ends with NotAcquired if another client holds"
            " it; put all its work under `if held:`, or use `locks.lock(name, wait=0)`",
            RuntimeWarning,
            frame.f_code.co_filename,
            frame.f_lineno,
            frame.f_globals.get("__name__", ""),
            frame.f_globals.setdefault("__warningregistry__", {}),
        )
    return verdict is _Verdict.SKIPS_WORK


def outside_contextlib(frame: FrameType) -> FrameType:
    """Returns the frame of the program that uses an exit stack or a `contextmanager`, or else the frame itself."""
    while frame.f_back and frame.f_globals.get("__name__") == "contextlib":
        frame = frame.f_back
    return frame


class _Step(NamedTuple):
    offset: int
    name: str
    value: Any

    @property
    def is_none(self) -> bool:
        return self.name == "LOAD_CONST" and self.value is None

    @property
    def is_call(self) -> bool:
        return self.name.startswith("CALL") and "INTRINSIC" not in self.name


def _steps(code: CodeType) -> Iterator[_Step]:
    """Yields the instructions in one form for all versions of Python."""
    for it in dis.get_instructions(code):
        if it.opname.count("_FAST") == 2:
            names = re.findall("(?:LOAD|STORE)_FAST", it.opname)
            yield from (_Step(it.offset, name, value) for name, value in zip(names, it.argval))
        elif it.opname == "LOAD_SPECIAL" and "enter" in it.argrepr:
            yield _Step(it.offset, "BEFORE_WITH", None)
        elif it.opname == "LOAD_ASSERTION_ERROR" or it.argrepr == "AssertionError":
            yield _Step(it.offset, "ASSERT", None)
        elif it.opname == _YIELD or it.argrepr == "INTRINSIC_ASYNC_GEN_WRAP":
            yield _Step(it.offset, "YIELD", None)
        elif it.opname not in ("EXTENDED_ARG", "PUSH_NULL", "NOT_TAKEN"):
            yield _Step(it.offset, it.opname, it.argval)


@functools.lru_cache(maxsize=256)
def _judge(code: CodeType, offset: int) -> _Verdict:
    steps = [*_steps(code), *[_Step(len(code.co_code), "RETURN_VALUE", None)] * 4]
    start = next(i for i, it in enumerate(steps) if it.offset > offset and it.name not in _AWAIT)
    if steps[start].name == "RETURN_VALUE":
        return _Verdict.HANDS_OVER
    without, holding = _Path(steps, start, False), _Path(steps, start, True)
    shared = without.visited & holding.visited
    calls = sum(steps[i].is_call for i in shared)
    harmless = sum(steps[i].name in _NAMES and steps[i].value in _HARMLESS_CALLS for i in shared)
    if without.fails or calls > harmless or any(steps[i].name.startswith(_WORK) for i in shared):
        return _Verdict.CAN_WORK
    yields = {i for i in shared if steps[i].name == "YIELD"}
    if yields:
        return _Verdict.HANDS_OVER if yields <= without.hand_overs else _Verdict.CAN_WORK
    return _Verdict.SKIPS_WORK if without.has_tested else _Verdict.CAN_WORK


class _Path:
    """The steps that can run with a lock, or without one up to the end of the block."""

    def __init__(self, steps: list[_Step], start: int, is_held: bool) -> None:
        self.visited: set[int] = set()
        self.hand_overs: set[int] = set()
        self.has_tested = self.fails = False
        self._steps, self._is_held = steps, is_held
        is_copied = steps[start].name in ("COPY", "DUP_TOP")
        store = steps[start + is_copied]
        self._variable = store.value if store.name.startswith(_STORES) else None
        # Each entry has a step, the truth of the top of the stack if that depends on the lock, and the inner blocks.
        todo: list[tuple[int, bool | None, int]] = [(start, is_held, 0)]
        if self._variable:
            todo = [(start + is_copied + 1, is_held if is_copied else None, 0)]
        seen = set()
        while todo:
            state = todo.pop()
            if state not in seen and state[2] < len(steps):
                seen.add(state)
                todo += self._follow(*state)

    def _follow(self, i: int, top: bool | None, depth: int) -> list[tuple[int, bool | None, int]]:
        step, first, second = self._steps[i : i + 3]
        if step.is_none and all(it.is_none or it.name == "DUP_TOP" for it in (first, second)):  # a call of `__aexit__`
            return [(i + 3, None, max(0, depth - 1))] if depth or self._is_held else []
        self.visited.add(i)
        if step.name.startswith(_LOADS) and step.value == self._variable:
            self.fails |= first.name in ("LOAD_ATTR", "LOAD_METHOD")
            if self._steps[i - 1].value in ("isinstance", "bool"):
                self.has_tested, i = True, next(k for k in range(i, len(self._steps)) if self._steps[k].is_call)
                self.visited.add(i)
            return [(i + 1, self._is_held, depth)]
        if step.name.startswith(_STORES) and step.value == self._variable:
            self.fails |= not self._is_held
            return []
        if top is not None and step.is_none and first.name in ("IS_OP", "COMPARE_OP"):
            self.has_tested = True
            return [(i + 2, top == (first.value in (1, "!=")), depth)]
        if top is not None and step.name in ("TO_BOOL", "COPY", "DUP_TOP", "UNARY_NOT"):
            return [(i + 1, top != (step.name == "UNARY_NOT"), depth)]
        if step.name == "YIELD" and top is self._is_held:
            self.hand_overs.add(i)
        self.fails |= step.name == "ASSERT"
        return [(k, None, depth + (step.name in _WITH)) for k in self._next(i, top)]

    def _next(self, i: int, top: bool | None) -> list[int]:
        step = self._steps[i]
        is_exit = step.value == "exit" and self._steps[i - 1].value == "sys"
        if step.name.startswith(("RETURN_", "RAISE", "RERAISE")) or is_exit:
            return []
        if "JUMP" not in step.name and step.name not in ("FOR_ITER", "SEND"):
            return [i + 1]
        target = next(k for k, it in enumerate(self._steps) if it.offset >= step.value)
        if step.name.startswith("JUMP") and "_IF_" not in step.name:
            return [target]
        if top is None or "_IF_" not in step.name:
            return [i + 1, target]
        self.has_tested = True
        return [target if top == ("IF_TRUE" in step.name or "IF_NOT_NONE" in step.name) else i + 1]

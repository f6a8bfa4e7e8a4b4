"""Decides what the block of `async with locks.try_lock(name)` gets if another client holds the lock.

A context manager cannot skip its block. So the block gets None only if it tests the value, and if each instruction
that runs both with and without the lock is on a short list: tests, local variables and lines for the log. Anything
else means `NotAcquired`, also an instruction of a later Python, or a `try` or `with` around the test.
"""

from __future__ import annotations

import bisect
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
_ATTRIBUTES = "LOAD_ATTR", "LOAD_METHOD"
_STORES = "STORE_FAST", "STORE_DEREF", "STORE_GLOBAL", "STORE_NAME"
_WITH = "BEFORE_WITH", "BEFORE_ASYNC_WITH", "SETUP_WITH"
_VALUES = "LOAD_", "FORMAT_", "CONVERT_VALUE", "BUILD_STRING", "PRECALL"
_WITHOUT_EFFECT = (
    *_VALUES,
    *("STORE_FAST", "POP_", "JUMP_", "TO_BOOL", "UNARY_NOT", "IS_OP", "COMPARE_OP", "COPY", "DUP_TOP", "SWAP", "ROT_"),
    *("NOP", "RESUME", "RETURN_", "YIELD"),
)
_LOG_FUNCTION = re.compile(r"print|(.*[._])?log(ger|ging)?\.(debug|info|warning|error)", re.IGNORECASE)


class _Verdict(Enum):
    SKIPS_WORK = auto()
    HANDS_OVER = auto()
    """The function is a wrapper that yields or returns the value, so its caller must test it."""
    CAN_WORK = auto()


def accepts_none(frame: FrameType) -> bool:
    """Takes the frame that calls `__aenter__`, and warns if its block could work without the lock."""
    while True:
        caller, frame = frame, outside_contextlib(frame)
        # The variables of the function that refer to the exit stack, if one enters the block.
        stack = caller.f_locals.get("self") if caller.f_code.co_name == "enter_async_context" else None
        names = frozenset(name for name, it in frame.f_locals.items() if it is stack) if stack else frozenset()
        verdict = _judge(frame.f_code, frame.f_lasti, names)
        if verdict is not _Verdict.HANDS_OVER or not frame.f_back:
            break
        frame = frame.f_back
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
    handler: int | None = None
    """The offset at which an exception continues, since Python 3.11. Earlier, a `SETUP_` instruction names it."""

    @property
    def is_none(self) -> bool:
        return self.name == "LOAD_CONST" and self.value is None


def _steps(code: CodeType) -> Iterator[_Step]:
    """Yields the instructions in one form for all versions of Python."""
    bytecode = dis.Bytecode(code)
    handlers = {at: it.target for it in getattr(bytecode, "exception_entries", ()) for at in range(it.start, it.end)}
    for it in bytecode:
        parts = [(it.opname, it.argval)]
        if it.opname.count("_FAST") == 2:
            parts = list(zip(re.findall("(?:LOAD|STORE)_FAST", it.opname), it.argval))
        elif it.opname == "LOAD_SPECIAL" and "enter" in it.argrepr:
            parts = [("BEFORE_WITH", None)]
        elif it.opname == "LOAD_ASSERTION_ERROR" or (it.opname, it.argrepr) == (
            "LOAD_COMMON_CONSTANT",
            "AssertionError",
        ):
            parts = [("ASSERT", None)]
        elif it.opname == _YIELD or it.argrepr == "INTRINSIC_ASYNC_GEN_WRAP":
            parts = [("YIELD", None)]
        if it.opname not in ("EXTENDED_ARG", "PUSH_NULL", "NOT_TAKEN"):
            yield from (_Step(it.offset, name, value, handlers.get(it.offset)) for name, value in parts)


@functools.lru_cache(maxsize=256)
def _judge(code: CodeType, offset: int, stack_names: frozenset[str]) -> _Verdict:
    steps = [*_steps(code), *[_Step(len(code.co_code), "RETURN_VALUE", None)] * 5]
    start = _result_of_await(steps, next(i for i, it in enumerate(steps) if it.offset > offset))
    if steps[start].name == "RETURN_VALUE":
        return _Verdict.HANDS_OVER
    is_statement = _enters(steps, max((i for i in range(start) if steps[i].name == "GET_AWAITABLE"), default=0))
    own_blocks = [
        _result_of_await(steps, i + 1) for i in range(start) if steps[i].name == "GET_AWAITABLE" and _enters(steps, i)
    ]
    if not is_statement and not any(
        steps[i].value in stack_names for i in own_blocks if steps[i].name.startswith(_STORES)
    ):
        return _Verdict.CAN_WORK  # the lock would outlive the function, whose caller is unknown
    extent = _Extent(steps, start, is_statement)
    without, holding = _Path(steps, start, extent, False), _Path(steps, start, extent, True)
    shared = without.visited & holding.visited
    for i in shared:
        is_listed = steps[i].name.startswith(_WITHOUT_EFFECT) or _LOG_FUNCTION.fullmatch(_called_name(steps, i))
        if not is_listed or _is_exit(steps, i) or extent.inner_handler(i) is not None:
            return _Verdict.CAN_WORK
    yields = {i for i in shared if steps[i].name == "YIELD"}
    if without.fails or not yields <= without.hand_overs:
        return _Verdict.CAN_WORK
    return _Verdict.HANDS_OVER if yields else _Verdict.SKIPS_WORK if without.has_tested else _Verdict.CAN_WORK


def _enters(steps: list[_Step], wait: int) -> bool:
    """Tells whether an await is that of `async with`, which since Python 3.14 has a call before it."""
    return any(it.name in _WITH for it in steps[max(0, wait - 2) : wait])


def _result_of_await(steps: list[_Step], inside: int) -> int:
    return next(i for i in range(inside, len(steps)) if steps[i].name not in _AWAIT)


def _is_exit(steps: list[_Step], i: int) -> bool:
    return (steps[i - 1].value, steps[i].value) == ("sys", "exit")


def _called_name(steps: list[_Step], call: int) -> str:
    """Returns the function of a whole statement such as `log.debug("got %s", held)`, whose arguments call nothing."""
    if steps[call].name not in ("CALL", "CALL_FUNCTION", "CALL_METHOD") or steps[call + 1].name != "POP_TOP":
        return ""
    first = call
    while steps[first - 1].name.startswith(_VALUES):
        first -= 1
    names = [steps[first].value]
    while steps[first + len(names)].name in _ATTRIBUTES:
        names.append(steps[first + len(names)].value)
    begins_statement = steps[first - 1].name.startswith(("POP_", "STORE_", "JUMP_", "NOP", "RETURN_", "RERAISE"))
    return ".".join(map(str, names)) if begins_statement else ""


class _Extent:
    """Knows which steps belong to the block, from the records that the interpreter itself uses for its exceptions."""

    def __init__(self, steps: list[_Step], start: int, is_statement: bool) -> None:
        self._steps, self._own = steps, steps[start].handler
        self._is_statement = is_statement
        self._offsets = [it.offset for it in steps]

    def at(self, offset: int) -> int:
        return bisect.bisect_left(self._offsets, offset)

    def ends_at(self, i: int, inner_blocks: int) -> bool:
        """The lock of an exit stack lasts for an unknown time, so all the rest of the function counts."""
        step = self._steps[i]
        if not self._is_statement or sys.version_info < (3, 11):
            return self._is_statement and step.name == "POP_BLOCK" and not inner_blocks
        # Python also leaves out some instructions in the middle of a block, which cannot fail.
        while self._steps[i].name.startswith(("SWAP", "NOP", "POP_TOP", "POP_EXCEPT")) and not self._is_inside(i):
            i += 1
        return not self._is_inside(i) and all(it.is_none for it in self._steps[i : i + 3])

    def _is_inside(self, i: int) -> bool:
        handler = self._steps[i].handler
        return handler is not None and (handler == self._own or self._is_inside(self.at(handler)))

    def inner_handler(self, i: int) -> int | None:
        """Returns the step that handles an exception, if that does not end the block."""
        step = self._steps[i]
        if step.handler == self._own:
            is_inner = not self._is_statement and step.name.startswith("RAISE")
        else:
            is_inner = self._is_inside(i)
        return self.at(step.handler) if is_inner and step.handler is not None else None


class _State(NamedTuple):
    step: int
    top: bool | None = None
    """The truth of the top of the stack, if the lock decides it."""
    inner_blocks: int = 0
    """Before Python 3.11, the number of `try` and `with` statements that have begun."""
    is_replaced: bool = False
    """Whether the variable has another value now."""


class _Path:
    """The steps of the block that can run with a lock, or without one."""

    def __init__(self, steps: list[_Step], start: int, extent: _Extent, is_held: bool) -> None:
        self.visited: set[int] = set()
        self.hand_overs: set[int] = set()
        self.has_tested = self.fails = False
        self._steps, self._start, self._extent, self._is_held = steps, start, extent, is_held
        is_copied = steps[start].name in ("COPY", "DUP_TOP")
        store = steps[start + is_copied]
        self._variable = store.value if store.name.startswith(_STORES) else None
        todo, seen = [_State(start, is_held)], set()
        if self._variable:
            todo = [_State(start + is_copied + 1, is_held if is_copied else None)]
        while todo:
            state = todo.pop()
            if state not in seen and abs(state.inner_blocks) < 30:
                seen.add(state)
                todo += self._follow(state)

    def _follow(self, state: _State) -> list[_State]:
        i, top, depth, is_replaced = state
        if self._extent.ends_at(i, depth) or (i == self._start and self.visited):
            return []
        self.visited.add(i)
        step, first = self._steps[i : i + 2]
        after = _State(i + 1, None, depth, is_replaced)
        handler = self._extent.inner_handler(i)
        states = [] if handler is None else [after._replace(step=handler)]
        is_variable = step.value == self._variable and not is_replaced
        if is_variable and step.name.startswith(_LOADS):
            self.fails |= first.name in _ATTRIBUTES
            return [*states, after._replace(step=self._end_of_test(i) + 1, top=self._is_held)]
        if top is not None and step.is_none and first.name in ("IS_OP", "COMPARE_OP"):
            self.has_tested = True
            return [*states, after._replace(step=i + 2, top=top == (first.value in (1, "!=")))]
        if top is not None and step.name in ("TO_BOOL", "COPY", "DUP_TOP", "UNARY_NOT"):
            return [*states, after._replace(top=top != (step.name == "UNARY_NOT"))]
        if step.name == "YIELD" and top is self._is_held:
            self.hand_overs.add(i)
        if step.name.startswith("SETUP_"):
            return [after._replace(inner_blocks=depth + 1), after._replace(step=self._extent.at(step.value))]
        is_replaced |= is_variable and step.name.startswith(_STORES)
        return states + [_State(k, None, depth - (step.name == "POP_BLOCK"), is_replaced) for k in self._next(i, top)]

    def _end_of_test(self, load: int) -> int:
        """Skips the rest of `bool(held)` and `isinstance(held, Held)`."""
        call = load + 1
        while self._steps[call].name.startswith(("LOAD_", "PRECALL")):
            call += 1
        names = [it.value for it in self._steps[load - 1 : call] if it.name != "PRECALL"]
        is_test = names == ["bool", self._variable] or (names[0] == "isinstance" and str(names[-1]).endswith("Held"))
        if not is_test or not self._steps[call].name.startswith("CALL"):
            return load
        self.has_tested = True
        return call

    def _next(self, i: int, top: bool | None) -> list[int]:
        step = self._steps[i]
        if step.name.startswith(("RETURN_", "RAISE", "RERAISE")) or _is_exit(self._steps, i):
            return []
        if "JUMP" not in step.name and step.name not in ("FOR_ITER", "SEND"):
            return [i + 1]
        target = self._extent.at(step.value)
        if step.name.startswith("JUMP") and "_IF_" not in step.name:
            return [target]
        if top is None or "_IF_" not in step.name:
            return [i + 1, target]
        taken = target if top == ("IF_TRUE" in step.name or "IF_NOT_NONE" in step.name) else i + 1
        self.has_tested, self.fails = True, self.fails or self._steps[taken].name == "ASSERT"
        return [taken]

"""Presents the instructions of a function, and the extent of a block in it, in one form for all versions of Python."""

from __future__ import annotations

import bisect
import dis
import functools
import itertools
import re
import sys
from collections.abc import Iterator
from types import CodeType
from typing import Any, NamedTuple

# The instructions between the call of `__aenter__` and the one that takes its result.
_AWAIT = (
    *("CLEANUP_THROW", "END_SEND", "GET_AWAITABLE", "JUMP_BACKWARD_NO_INTERRUPT", "LOAD_CONST"),
    *("NOP", "RESUME", "SEND", "SETUP_ASYNC_WITH", "YIELD_FROM", "YIELD_VALUE"),
)
LEAVES = "RETURN_VALUE", "RAISE_VARARGS", "RERAISE"
_NEW_NAMES = {
    **dict.fromkeys(("CALL_FUNCTION", "CALL_FUNCTION_EX", "CALL_FUNCTION_KW", "CALL_KW", "CALL_METHOD"), "CALL"),
    **dict.fromkeys(("BEFORE_ASYNC_WITH", "BEFORE_WITH", "SETUP_WITH"), "WITH"),
    "YIELD_VALUE" if sys.version_info < (3, 11) else "ASYNC_GEN_WRAP": "YIELD",  # later, an await yields too
    "INTRINSIC_ASYNC_GEN_WRAP": "YIELD",
    "LOAD_ASSERTION_ERROR": "ASSERT",
    "LOAD_METHOD": "LOAD_ATTR",
    "DUP_TOP": "COPY",
    **dict.fromkeys(("LOAD_COMMON_CONSTANT", "LOAD_SMALL_INT"), "LOAD_CONST"),
}


class Step(NamedTuple):
    """One instruction. It refers to other steps by their indexes."""

    name: str
    value: Any
    """The argument. For a call, it is the names of the keyword arguments."""
    effect: int
    """The growth of the stack, if the step does not jump."""
    offset: int
    line: int
    target: int | None = None
    jump_effect: int = 0
    handler: int | None = None
    """The step at which an exception continues."""


def steps_of(code: CodeType) -> list[Step]:
    steps = list(_translate(code))
    index = functools.partial(bisect.bisect_left, [it.offset for it in steps])
    entries = [(it.start, it.end, it.target) for it in getattr(dis.Bytecode(code), "exception_entries", ())]
    handlers = {at: index(target) for start, end, target in entries for at in range(start, end)}
    steps = [
        it._replace(handler=handlers.get(it.offset), target=None if it.target is None else index(it.target))
        for it in steps
    ]
    # Before Python 3.11, instructions begin and end the range of a handler.
    todo: list[tuple[int, tuple[int, ...]]] = [(0, ())] if sys.version_info < (3, 11) else []
    seen = set()
    while todo:
        i, blocks = todo.pop()
        if i not in seen:
            seen.add(i)
            step = steps[i] = steps[i]._replace(handler=blocks[-1] if blocks else None)
            if step.name in ("SETUP_ASYNC_WITH", "SETUP_FINALLY") or (step.name == "WITH" and step.value):
                todo += [(index(step.value), blocks), (i + 1, (*blocks, index(step.value)))]
            elif step.name not in (*LEAVES, "JUMP_ABSOLUTE", "JUMP_FORWARD"):
                todo.append((i + 1, blocks[:-1] if step.name == "POP_BLOCK" else blocks))
            if step.target is not None:
                todo.append((step.target, blocks))
    return steps


def _translate(code: CodeType) -> Iterator[Step]:
    instructions = [it for it in dis.get_instructions(code) if it.opname not in ("EXTENDED_ARG", "NOT_TAKEN")]
    lines = dict(dis.findlinestarts(code))
    line, offset, skipped, keywords = 0, -1, 0, ()
    for i, it in enumerate(instructions):
        line = [line, *(lines[at] or 0 for at in range(offset + 1, it.offset + 1) if at in lines)][-1]
        offset = it.offset
        name = it.argrepr if it.opname.startswith("CALL_INTRINSIC") else it.opname
        step = Step(
            _NEW_NAMES.get(name, name), it.argval, dis.stack_effect(it.opcode, it.arg, jump=False), offset, line
        )
        if skipped or name == "PRECALL":
            skipped = max(skipped - 1, 0)
        elif name == "KW_NAMES":
            keywords = code.co_consts[it.arg or 0]
        elif name == "COPY" and instructions[i + 1].opname == "LOAD_SPECIAL":  # the `with` of Python 3.14
            skipped = 5
            yield step._replace(name="WITH", effect=2)
        elif name == "PUSH_NULL" and instructions[i - 1].opname in ("GET_AWAITABLE", "GET_ANEXT"):
            pass  # an await of Python 3.15 has one more slot, up to its END_SEND
        elif name == "END_SEND":
            yield step._replace(effect=-1)
        elif step.name == "CALL":
            if name.endswith("_KW"):
                keywords = instructions[i - 1].argval
                yield step._replace(name="POP_TOP", effect=-1)
            effect = -1 - it.argval if name == "CALL" else step.effect + name.endswith("_KW")
            yield step._replace(value=keywords, effect=effect)
            keywords = ()
        elif name.count("_FAST") == 2:
            for part, value in zip(re.findall("(?:LOAD|STORE)_FAST", name), it.argval):
                yield step._replace(name=part, value=value, effect=1 if part == "LOAD_FAST" else -1)
        elif name == "RETURN_CONST":
            yield from (step._replace(name="LOAD_CONST", effect=1), step._replace(name="RETURN_VALUE", effect=-1))
        elif name == "LOAD_COMMON_CONSTANT" and it.argrepr == "AssertionError":
            yield step._replace(name="ASSERT")
        elif name == "STORE_DEREF" and it.argval in code.co_cellvars:
            yield step._replace(name="STORE_CELL")
        elif name == "BINARY_OP" and it.argrepr.endswith("="):
            yield step._replace(name="INPLACE_OP")
        elif "JUMP" in name or name in ("FOR_ITER", "SEND"):
            yield step._replace(target=it.argval, jump_effect=dis.stack_effect(it.opcode, it.arg, jump=True))
        else:
            yield step._replace(value=1) if name == "DUP_TOP" else step


def result_of_await(steps: list[Step], inside: int) -> int:
    return next(i for i in range(inside, len(steps)) if steps[i].name not in _AWAIT)


@functools.lru_cache(maxsize=256)
def catches(code: CodeType, offset: int, name: str) -> bool:
    """Tells whether an `except` or `with` around an instruction names an error, as in `with suppress(KeyError):`."""
    if name not in code.co_names + code.co_varnames + code.co_freevars + code.co_cellvars:
        return False
    steps, handlers = steps_of(code), []
    handler = [it for it in steps if it.offset <= offset][-1].handler
    while handler is not None:
        handlers.append(handler)
        handler = steps[handler].handler
    for i, step in enumerate(steps):
        if step.name == "WITH" and steps[i + 1].handler in handlers:
            manager = itertools.takewhile(lambda it: it.name.startswith(("LOAD_", "CALL")), reversed(steps[:i]))
            if any(it.value == name for it in manager):
                return True
    while handlers:
        first = handlers.pop()
        end = next(i for i in range(first, len(steps)) if steps[i].target is not None or steps[i].name in LEAVES)
        clause, next_clause = steps[first : end + 1], steps[end].target
        if next_clause is not None and any("EXC_MATCH" in it.name for it in clause):
            if any(it.value == name for it in clause):
                return True
            handlers.append(next_clause)
    return False


class Block:
    """The body of an `async with`, or a whole function. It uses the records that the interpreter has for exceptions."""

    def __init__(self, steps: list[Step], first: int | None) -> None:
        self.steps, self._is_function = steps, first is None
        self._handler = None if first is None else steps[first].handler

    def depth(self, i: int) -> int | None:
        """Returns the number of the block's `try` and `with` statements around a step, or None for one outside."""
        depth, handler = 0, self.steps[i].handler
        while handler != self._handler:
            if handler is None:
                return None
            depth, handler = depth + 1, self.steps[handler].handler
        return depth

    def ends_at(self, i: int) -> bool:
        if self._is_function or sys.version_info < (3, 11):
            return not self._is_function and self.steps[i].name == "POP_BLOCK" and self.depth(i) == 0
        # The records also leave out some instructions in the middle of a block, which cannot fail.
        while self.steps[i].name in ("SWAP", "NOP", "POP_TOP", "POP_EXCEPT") and self.depth(i) is None:
            i += 1
        return all(it[:2] == ("LOAD_CONST", None) for it in self.steps[i : i + 3]) and self.depth(i) is None

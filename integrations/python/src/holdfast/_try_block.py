"""Decides what the block of `async with locks.try_lock(name)` gets if another client holds the lock.

A context manager cannot skip its block. So this module follows the block twice, with the lock and with None. The block
gets None if it tests the value, and no work is on both paths. Work is each instruction that is not known to be
harmless, also one of a later Python.
"""

from __future__ import annotations

import functools
import inspect
import itertools
import re
import warnings
from collections.abc import Iterator
from types import CodeType, FrameType
from typing import Any, NamedTuple

from ._bytecode import AWAIT, LEAVES, Block, Step, result_of_await, steps_of

_MAX_STATES = 20_000
_LOADS = "LOAD_FAST", "LOAD_DEREF", "LOAD_GLOBAL", "LOAD_NAME"
_STORES = "STORE_FAST", "STORE_CELL", "STORE_DEREF", "STORE_GLOBAL", "STORE_NAME"
_NO_RESULT = "POP_", "JUMP", "NOP", "RESUME", "SETUP_"
_CANNOT_FAIL = (
    *(*_NO_RESULT, *_LOADS, *_STORES, "LOAD_CONST", "PUSH_", "COPY", "SWAP", "ROT_", "TO_BOOL", "UNARY_NOT", "IS_OP"),
    *("BUILD_", "FORMAT_", "CONVERT_VALUE", "RETURN_", "END_", "SEND", "YIELD_"),
)
_HARMLESS = (
    *(*AWAIT, *_CANNOT_FAIL, "LOAD_", "BINARY_", "UNARY_", "COMPARE_OP", "CONTAINS_OP", "LIST_", "DICT_", "MAP_ADD"),
    *("GET_ITER", "FOR_ITER", "UNPACK_", "MATCH_", "MAKE_", "SET_", "GEN_START", "DELETE_FAST", "INTRINSIC_"),
    *("ASSERT", "RAISE_", "RERAISE", "CHECK_EXC_MATCH", "WITH_EXCEPT_START"),
)
_LOG_FUNCTION = re.compile(
    r"print|(.*[._])?(log(ger|ging)?\.(debug|info|warn(ing)?|error|exception|critical|log|getLogger|bind)|metrics\..*)",
    re.IGNORECASE,
)
_HARMLESS_FUNCTION = re.compile(
    r"bool|float|int|isinstance|len|repr|round|str(\.format|\.join)?|(asyncio|anyio)\.sleep|os\.getpid"
    r"|time\.(time|monotonic|perf_counter)|(datetime\.)+(now|utcnow)"
)
# Context managers that only provide something to the work inside them.
_RESOURCE = re.compile(
    r"(.*[._])?(lock|mutex|semaphore|\w*session|transaction|atomic|begin|connect(ion)?|acquire|cursor|timeout|span"
    r"|suppress|nullcontext|\w*ExitStack)",
    re.IGNORECASE,
)


class _Known(NamedTuple):
    """A value whose truth is known. On the stack, a string is the name of an unknown value, and "" has no name."""

    value: bool | str | None
    """A string stands for any object that is true."""
    source: str = "constant"
    """Otherwise "lock" for the result of `try_lock`, or "test" for the result of a test of it."""


_Values = tuple[_Known, _Known]  # without the lock, and with it
_Helpers = tuple[tuple[str, CodeType, int], ...]  # the name in the block, the code, and the number of bound arguments
_LOCK = _Known(None, "lock"), _Known("held", "lock")
_TEST = _Known(False, "test"), _Known(True, "test")
_NULL, _RESULT = "(the empty slot of a call)", "(the result of a call)"


class _Verdict(NamedTuple):
    skips_work: bool = False
    handed_over: _Values | None = None
    """What a wrapper yields or returns to its caller, which must test it."""
    receivers: frozenset[str] = frozenset()
    """The names of the functions to which the block passes the value."""
    results: tuple[Any, Any] = (_RESULT, _RESULT)
    """What a function returns without the lock, and with it."""


def accepts_none(frame: FrameType) -> bool:
    """Takes the frame that calls `__aenter__`, and warns if its block could work without the lock."""
    values = _LOCK
    while True:
        caller, frame = frame, outside_contextlib(frame)
        # The variables of the function that refer to the exit stack, if one enters the block.
        stack = caller.f_locals.get("self") if caller.f_code.co_name == "enter_async_context" else None
        names = frozenset(name for name, it in frame.f_locals.items() if it is stack) if stack else frozenset()
        verdict = _judge_block(frame.f_code, frame.f_lasti, names, values, ())
        if not verdict.skips_work and verdict.receivers:
            verdict = _judge_block(frame.f_code, frame.f_lasti, names, values, tuple(_find(frame, verdict.receivers)))
        if not verdict.handed_over or not frame.f_back:
            break
        frame, values = frame.f_back, verdict.handed_over
    if not verdict.skips_work:
        warnings.warn_explicit(
            "the block of try_lock could work without the lock, so it ends with NotAcquired if another client holds"
            " it; put all its work under `if held:`, or use `locks.lock(name, wait=0)`",
            RuntimeWarning,
            frame.f_code.co_filename,
            frame.f_lineno,
            frame.f_globals.get("__name__", ""),
            frame.f_globals.setdefault("__warningregistry__", {}),
        )
    return verdict.skips_work


def outside_contextlib(frame: FrameType) -> FrameType:
    """Returns the frame of the program that uses an exit stack or a `contextmanager`, or else the frame itself."""
    while frame.f_back and frame.f_globals.get("__name__") == "contextlib":
        frame = frame.f_back
    return frame


def _find(frame: FrameType, names: frozenset[str]) -> Iterator[tuple[str, CodeType, int]]:
    """Looks up functions and methods without running code of the program."""
    for name in sorted(names):
        first, *attributes = name.split(".")
        owner, found = None, frame.f_locals.get(first, frame.f_globals.get(first))
        for attribute in attributes:
            owner, found = found, inspect.getattr_static(found, attribute, None)
        if inspect.isfunction(found):
            is_method = bool(attributes) and inspect.getattr_static(type(owner), attributes[-1], None) is found
            yield name, found.__code__, int(is_method)


@functools.lru_cache(maxsize=256)
def _judge_block(code: CodeType, offset: int, stacks: frozenset[str], values: _Values, helpers: _Helpers) -> _Verdict:
    steps = steps_of(code)
    start = result_of_await(steps, next(i for i, it in enumerate(steps) if it.offset > offset))
    if steps[start].name == "RETURN_VALUE":
        return _Verdict(handed_over=values)
    bodies = [result_of_await(steps, i + 1) for i in range(start) if steps[i].name == "WITH"]
    own = [i for i in bodies if i == start or (steps[i].name in _STORES and steps[i].value in stacks)]
    block = Block(steps, own[-1] if own else None)
    if not own or block.depth(start) is None:
        return _Verdict()  # the lock would outlive the function, whose caller is unknown
    return _compare(block, [_State(start, (it,)) for it in values], helpers)


@functools.lru_cache(maxsize=256)
def _judge_helper(code: CodeType, parameter: str, values: _Values) -> _Verdict:
    starts = [_State(0, variables=frozenset({(parameter, it)})) for it in values]
    verdict = _compare(Block(steps_of(code), None), starts, ())
    if code.co_flags & (inspect.CO_GENERATOR | inspect.CO_ASYNC_GENERATOR):
        return _Verdict()
    return verdict._replace(results=(_RESULT, _RESULT)) if code.co_flags & inspect.CO_COROUTINE else verdict


def _compare(block: Block, starts: list[_State], helpers: _Helpers) -> _Verdict:
    without = _Path(block, starts[0], helpers)
    holding = _Path(block, starts[1], helpers, without)
    if without.work & holding.reached:
        # The `else` of `if held and todo:` is written for None, although it can run with the lock too. That is not
        # certain for `if held and held.token < 5:`, or if the other branch has no work.
        branches = {it for it in without.branches if it[0] not in holding.attribute_lines}
        narrower = _Path(block, starts[1], helpers, without, frozenset(branches))
        holding = narrower if narrower.has_worked else holding
    refusal = _Verdict(receivers=frozenset(without.receivers))
    if without.work & holding.reached or without.is_refused or holding.is_refused:
        return refusal
    if lines := {line for line, _ in without.yields} & {line for line, _ in holding.yields}:
        yielded = [{value for line, value in it.yields if line in lines} for it in (without, holding)]
        return refusal._replace(handed_over=next((it for it in (_LOCK, _TEST) if yielded == [{it[0]}, {it[1]}]), None))
    return _Verdict(without.has_tested, results=(without.result(), holding.result()))


class _State(NamedTuple):
    step: int
    stack: tuple[Any, ...] = ()
    """The top of the stack. The values below it are unknown."""
    variables: frozenset[tuple[str, _Known]] = frozenset()
    has_worked: bool = False
    handles_own_error: bool = False
    """Whether this is the handler of an error in code that runs only with the lock."""

    def top(self, count: int) -> tuple[Any, ...]:
        return (("",) * count + self.stack)[len(self.stack) :]

    def then(self, popped: int, *pushed: Any) -> _State:
        stack = self.stack[: max(len(self.stack) - popped, 0)] + pushed
        while stack and not stack[0]:
            stack = stack[1:]
        return self._replace(step=self.step + 1, stack=stack)


class _Path:
    """What a block can do without the lock or, if it is given that path, with the lock."""

    def __init__(
        self,
        block: Block,
        start: _State,
        helpers: _Helpers,
        without: _Path | None = None,
        avoided_branches: frozenset[tuple[int, int]] = frozenset(),
    ) -> None:
        self._block, self._helpers, self._without, self._avoided = block, helpers, without, avoided_branches
        self.visited: set[int] = set()
        # Python copies code, such as that of `finally`. So these sets contain a line and a name instead of a step.
        self.reached: set[tuple[int, str]] = set()
        self.work: set[tuple[int, str]] = set()
        self.branches: set[tuple[int, int]] = set()
        """The line of each test of the value, and the step that follows it."""
        self.attribute_lines: set[int] = set()
        self.receivers: set[str] = set()
        self.yields: set[tuple[int, Any]] = set()
        self._results: set[Any] = set()
        self.has_tested = self.has_worked = self.is_refused = False
        todo, seen = [start], set()
        while todo and not self.is_refused:
            state = todo.pop()
            if state not in seen and not block.ends_at(state.step):
                seen.add(state)
                todo += self._follow(state)
                self.is_refused |= len(seen) > _MAX_STATES

    def result(self) -> Any:
        first = next(iter(self._results), None)
        return _Known(first.value, "test") if isinstance(first, _Known) and len(self._results) == 1 else _RESULT

    def _follow(self, state: _State) -> list[_State]:
        i, step = state.step, self._block.steps[state.step]
        self.visited.add(i)
        subject = step.value if isinstance(step.value, str) else ""
        if step.name == "CALL":
            subject, is_work, states = self._call(state, step)
        else:
            is_work, states = self._is_work(state, step), self._execute(state, step)
        if not state.handles_own_error:
            key = step.line, f"{step.name} {subject}"
            self.reached.add(key)
            self.work.update([key] * is_work)
        if is_work and self._avoided and not self._is_in_condition(i):
            self.has_worked, state = True, state._replace(has_worked=True)
            states = [it._replace(has_worked=True) for it in states]
        if step.handler is not None and self._block.depth(i) and self._can_fail(state, step, subject):
            is_own = self._without is not None and i not in self._without.visited and step.name != "RAISE_VARARGS"
            is_own |= state.handles_own_error
            states.append(state._replace(step=step.handler, stack=(), handles_own_error=is_own))
        return states

    def _is_in_condition(self, i: int) -> bool:
        steps = self._block.steps
        rest = itertools.takewhile(lambda it: it.line == steps[i].line and it.name != "POP_BLOCK", steps[i:])
        return any("_IF_" in it.name for it in rest)

    def _can_fail(self, state: _State, step: Step, subject: str) -> bool:
        """Assumes that a line for the log does not fail."""
        if step.name == "LOAD_ATTR" and isinstance(owner := state.top(1)[0], str):
            subject = f"{owner}.{subject}"
            return not _LOG_FUNCTION.fullmatch(subject) and self._block.steps[state.step + 1].name != "LOAD_ATTR"
        return not step.name.startswith(_CANNOT_FAIL) and not (step.name == "CALL" and _LOG_FUNCTION.fullmatch(subject))

    def _is_work(self, state: _State, step: Step) -> bool:
        top = state.top(1)[0]
        if step.name in ("GET_AWAITABLE", "WITH"):  # a call is judged by itself
            return top != _RESULT and not (step.name == "WITH" and isinstance(top, str) and _RESOURCE.fullmatch(top))
        if step.name in ("STORE_DEREF", "STORE_GLOBAL", "STORE_NAME"):
            return top not in _LOCK + _TEST
        if step.name in ("STORE_ATTR", "STORE_SUBSCR"):
            return state.top(-step.effect)[0] not in _TEST
        if step.name.startswith("INPLACE_"):  # anything but a counter can change a shared object
            operand = self._block.steps[state.step - 1]
            return operand.name != "LOAD_CONST" or not isinstance(operand.value, int)
        if step.name == "LOAD_ATTR":
            return top is _LOCK[0]
        return step.name != "YIELD" and not step.name.startswith(_HARMLESS)

    def _call(self, state: _State, step: Step) -> tuple[str, bool, list[_State]]:
        """Returns the name of the function, whether the call is work, and the next states."""
        function, *arguments = [it for it in state.top(1 - step.effect) if it != _NULL] or [""]
        name, following = function if isinstance(function, str) else "", self._block.steps[state.step + 1].name
        result: Any = _RESULT
        is_test = name == "bool" or (name == "isinstance" and str(arguments[-1]).endswith("Held"))
        if name == "sys.exit":
            return name, True, []
        if is_test and arguments and arguments[0] in _LOCK + _TEST:
            result = self._test(arguments[0], bool(arguments[0].value))
        is_harmless = (
            _LOG_FUNCTION.fullmatch(name)
            or _HARMLESS_FUNCTION.fullmatch(name)
            or following == "RAISE_VARARGS"
            or (following == "WITH" and _RESOURCE.fullmatch(name))
            or (not name and state.top(3) == (_Known(None),) * 3)  # the end of a `with`
            or any(it in _TEST for it in arguments)
        )
        position = next((k for k, it in enumerate(arguments) if it in _LOCK), None)
        if position is not None and not is_harmless:
            self.receivers.add(name)
            keywords = (None,) * (len(arguments) - len(step.value)) + step.value
            for _, code, bound in (it for it in self._helpers if it[0] == name):
                parameters = code.co_varnames[bound : code.co_argcount] + ("",) * len(arguments)
                verdict = _judge_helper(code, keywords[position] or parameters[position], _LOCK)
                if verdict.skips_work:
                    is_harmless = self.has_tested = True
                    result = verdict.results[self._without is not None]
        if name == "logging.getLogger" or (name.endswith(".bind") and _LOG_FUNCTION.fullmatch(name)):
            result = "logger"
        return name, not is_harmless, [state.then(1 - step.effect, result)]

    def _test(self, tested: _Known, result: bool) -> _Known:
        self.has_tested |= tested.source != "constant"
        return _Known(result, "constant" if tested.source == "constant" else "test")

    def _execute(self, state: _State, step: Step) -> list[_State]:
        name, (below, top) = step.name, state.top(2)
        slot = (_NULL,) * (step.effect - name.startswith(_LOADS))
        if name in ("POP_EXCEPT", "END_ASYNC_FOR"):
            state = state._replace(handles_own_error=False)
        if name == "YIELD":
            self.yields.add((step.line, top))
        if name == "RETURN_VALUE":
            self._results.add(top)
        if name in LEAVES or (name == "LOAD_ATTR" and top == _LOCK[0]):
            return []
        if step.target is not None:
            return self._jump(state, step, step.target)
        if name.startswith(_LOADS):
            return [state.then(0, *slot, dict(state.variables).get(step.value, step.value))]
        if name in _STORES:
            variables = {it for it in state.variables if it[0] != step.value}
            if isinstance(top, _Known) and (name == "STORE_FAST" or top.source != "constant"):
                variables.add((step.value, top))
            return [state.then(1)._replace(variables=frozenset(variables))]
        if name == "LOAD_CONST":
            is_known = step.value is None or isinstance(step.value, bool)
            return [state.then(0, _Known(step.value) if is_known else "str" if isinstance(step.value, str) else "")]
        if name == "LOAD_ATTR" and top == _LOCK[1]:
            self.attribute_lines.update([step.line] * (step.value != "is_held"))
            return [state.then(1, *slot, {"is_held": _Known(True), "token": _Known("token")}.get(step.value, ""))]
        if name == "LOAD_ATTR":
            return [state.then(1, *slot, f"{top if isinstance(top, str) else ''}.{step.value}")]
        if name in ("PUSH_NULL", "COPY"):
            return [state.then(0, _NULL if name == "PUSH_NULL" else state.top(step.value)[0])]
        if name in ("WITH", "WITH_EXCEPT_START"):
            return [state.then(1, *[""] * step.effect, _RESULT)]
        if name in ("TO_BOOL", "UNARY_NOT") and isinstance(top, _Known):
            return [state.then(1, self._test(top, bool(top.value) == (name == "TO_BOOL")))]
        if name == "MATCH_CLASS" and state.top(3)[0] in _LOCK and str(below).endswith("Held"):
            return [state.then(1 - step.effect, state.top(3)[0])]
        is_comparison = name == "IS_OP" or (name == "COMPARE_OP" and step.value in ("==", "!="))
        if is_comparison and isinstance(below, _Known) and isinstance(top, _Known) and not isinstance(top.value, str):
            is_true = (below.value is top.value) == (step.value in (0, "=="))
            return [state.then(2, self._test(top if below.source == "constant" else below, is_true))]
        if name.startswith(_NO_RESULT):
            return [state.then(max(-step.effect, 0), *[""] * step.effect)]
        if name.startswith(("SWAP", "ROT_")):
            return [state.then(len(state.stack))]
        changed = max(1 - step.effect, 0 if name.startswith(("LOAD_", "BUILD_")) else 1)
        return [state.then(changed, *[""] * (changed + step.effect))]

    def _jump(self, state: _State, step: Step, target: int) -> list[_State]:
        jumped = state.then(max(-step.jump_effect, 0), *[""] * step.jump_effect)._replace(step=target)
        continued, top = state.then(max(-step.effect, 0), *[""] * step.effect), state.top(1)[0]
        if "_IF_" not in step.name:
            return [jumped] if step.name.startswith("JUMP") else [jumped, continued]
        if not isinstance(top, _Known) or "EXC_MATCH" in step.name:
            others = [it for it in (jumped, continued) if (step.line, it.step) not in self._avoided]
            return others if others and not state.has_worked else [jumped, continued]
        truth = top.value is not None if "NONE" in step.name else bool(top.value)
        taken = jumped if truth == ("IF_TRUE" in step.name or "IF_NOT_NONE" in step.name) else continued
        if top.source != "constant":
            self.has_tested = True
            self.branches.add((step.line, taken.step))
            # `assert held` is for a type checker, and expects NotAcquired.
            self.is_refused |= not self._without and self._block.steps[taken.step].name == "ASSERT"
        return [taken]

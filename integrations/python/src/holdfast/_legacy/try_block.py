"""Decides what the block of `async with locks.try_lock(name)` gets if another client holds the lock.

A context manager cannot skip its block. So this module follows the block twice, with the lock and with None:

1. A program that catches NotAcquired relies on it. It gets None only if the whole block is one plain test of the value.
2. Any other block gets None if its test guards work, with a warning if further work is on both paths. A block that
   awaits work before it has looked at the value relies on the lock, so its later test does not count.
3. The rest would work without the lock, and gets NotAcquired and a warning.
"""

from __future__ import annotations

import functools
import inspect
import re
import warnings
from collections.abc import Iterator
from types import CodeType, FrameType
from typing import Any, NamedTuple

from .._workers import outside_contextlib
from .bytecode import LEAVES, Block, Step, catches, result_of_await, steps_of

_MAX_STATES = 5_000
_CAN_AWAIT = inspect.CO_COROUTINE | inspect.CO_ASYNC_GENERATOR | inspect.CO_GENERATOR
_LOADS = "LOAD_FAST", "LOAD_DEREF", "LOAD_GLOBAL", "LOAD_NAME"
_STORES = "STORE_FAST", "STORE_CELL", "STORE_DEREF", "STORE_GLOBAL", "STORE_NAME"
_CALLS = "CALL", "GET_AWAITABLE", "GET_ANEXT", "WITH"
_NO_RESULT = "POP_", "JUMP", "NOP", "RESUME", "SETUP_"
_MOVES = *_NO_RESULT, *_LOADS, *_STORES, "STORE_ATTR", "LOAD_CONST", "COPY", "SWAP", "ROT_"
_CAN_FAIL = *_CALLS, "BINARY_", "LOAD_ATTR", "RAISE_", "RERAISE", "UNPACK_", "FOR_ITER"
_HARMLESS_AWAITS = "sleep", ".enter_async_context"
_CONVERSIONS = "str", "repr", "int"
_LOGGING = re.compile(
    r"print|(.*[._])?log(ger|ging)?\.a?(debug|info|warn(ing)?|error|exception|critical|log|getLogger|bind)",
    re.IGNORECASE,
)


class _Known(NamedTuple):
    """A value whose truth is known. On the stack, a string is the name of an unknown value, and "" has no name."""

    value: bool | str | None
    """A string stands for any object that is true."""
    source: str = "constant"
    """Otherwise "lock" for the result of `try_lock`, or "test" for the result of a test of it."""


_Values = tuple[_Known, _Known]  # without the lock, and with it
_Helpers = tuple[tuple[str, CodeType, int, frozenset[str]], ...]  # name, code, bound arguments, optional parameters
_LOCK = _Known(None, "lock"), _Known("held", "lock")
_TEST = _Known(False, "test"), _Known(True, "test")
_NULL, _RESULT, _HELD = "(the empty slot of a call)", "(the result of a call)", "(the held lock)"


class _Verdict(NamedTuple):
    gets_none: bool = False
    shares_work: bool = False
    """Whether some work runs both with and without the lock."""
    is_plain: bool = False
    """Whether the block begins with a test of only the value, and all its other code is in the branches."""
    handed_over: _Values | None = None
    """What a wrapper yields or returns to its caller, which must test it."""
    receivers: frozenset[str] = frozenset()
    """The names of the functions to which the block passes the value."""


def accepts_none(frame: FrameType) -> bool:
    """Takes the frame that calls `__aenter__`, and warns if its block has work that does not depend on the lock."""
    if _expects_not_acquired(frame):
        verdict = _judge_block(frame.f_code, frame.f_lasti, frozenset(), _LOCK, ())
        if verdict.gets_none and not verdict.shares_work and not verdict.is_plain:
            _warn(
                frame,
                "the calling code catches NotAcquired, so this block of try_lock ends with it instead of getting None;"
                " to get None, begin the block with `if held:` and put everything else into its branches",
            )
        return verdict.is_plain
    values, shares_work = _LOCK, False
    while True:
        caller, frame = frame, outside_contextlib(frame)
        # The variables of the function that refer to the exit stack, if one enters the block.
        stack = caller.f_locals.get("self") if caller.f_code.co_name == "enter_async_context" else None
        names = frozenset(name for name, it in frame.f_locals.items() if it is stack) if stack else frozenset()
        verdict = _judge_block(frame.f_code, frame.f_lasti, names, values, ())
        if verdict.shares_work and verdict.receivers:
            verdict = _judge_block(frame.f_code, frame.f_lasti, names, values, tuple(_find(frame, verdict.receivers)))
        shares_work |= verdict.shares_work
        if not verdict.handed_over or not frame.f_back:
            break
        frame, values = frame.f_back, verdict.handed_over
    if shares_work or not verdict.gets_none:
        _warn(
            frame,
            "a part of the block of try_lock also runs without the lock; if it needs the lock, put it under `if held:`,"
            " and otherwise move it out of the block"
            if verdict.gets_none
            else "the block of try_lock would work without the lock, so it ends with NotAcquired if another client"
            " holds it; put its work under `if held:`, or use `locks.lock(name, wait=0)`",
        )
    return verdict.gets_none


def _warn(frame: FrameType, message: str) -> None:
    module, registry = frame.f_globals.get("__name__", ""), frame.f_globals.setdefault("__warningregistry__", {})
    warnings.warn_explicit(message, RuntimeWarning, frame.f_code.co_filename, frame.f_lineno, module, registry)


def _expects_not_acquired(frame: FrameType) -> bool:
    """Looks at the frame and at those that await it, up to the event loop."""
    while not catches(frame.f_code, frame.f_lasti, "NotAcquired"):
        if not frame.f_back or not frame.f_back.f_code.co_flags & _CAN_AWAIT:
            return False
        frame = frame.f_back
    return True


def _find(frame: FrameType, names: frozenset[str]) -> Iterator[tuple[str, CodeType, int, frozenset[str]]]:
    """Looks up functions and methods without running code of the program."""
    for name in sorted(names):
        first, *attributes = name.split(".")
        owner, found = None, frame.f_locals.get(first, frame.f_globals.get(first))
        for attribute in attributes:
            owner, found = found, inspect.getattr_static(found, attribute, None)
        if inspect.isfunction(found) and not found.__code__.co_flags & _CAN_AWAIT & ~inspect.CO_COROUTINE:
            code = found.__code__
            is_method = bool(attributes) and inspect.getattr_static(type(owner), attributes[-1], None) is found
            optional = code.co_varnames[code.co_argcount - len(found.__defaults__ or ()) : code.co_argcount]
            yield name, code, int(is_method), frozenset((*optional, *(found.__kwdefaults__ or ())))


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
    without, holding = (_path_of(block, _State(start, (it,)), helpers) for it in values)
    if without.is_refused or holding.is_refused:
        return _Verdict()
    shared = without.work & holding.work
    verdict = _Verdict(shares_work=bool(shared), receivers=frozenset(without.receivers))
    if lines := {line for line, _ in without.yields} & {line for line, _ in holding.yields}:
        yielded = [{value for line, value in it.yields if line in lines} for it in (without, holding)]
        if handed_over := next((it for it in (_LOCK, _TEST) if yielded == [{it[0]}, {it[1]}]), None):
            return verdict._replace(handed_over=handed_over)
        verdict = verdict._replace(shares_work=True)  # the caller works at the yield
    visited = [steps[i] for i in without.visited]
    is_used = any(
        it.name == "STORE_ATTR" if steps[start].name not in _STORES else _loads(it, steps[start]) for it in visited
    )
    only_stores = is_used and steps[start].name != "POP_TOP" and all(it.name.startswith(_MOVES) for it in visited)
    # A failure at `held.token` also skips later work, but the block does not expect None then.
    guards_work = (bool(holding.calls - without.calls) or without.stores_test) and not without.fails_at_none
    acts_on_test = guards_work or bool(without.calls - holding.calls)  # a call such as `abort(409)` need not return
    if not lines and _is_plain(steps, start, without, holding):
        return verdict._replace(gets_none=True, is_plain=True)
    if verdict.shares_work:
        return verdict._replace(gets_none=acts_on_test and not without.awaits_before_test)
    return verdict._replace(gets_none=without.has_tested or only_stores)


def _loads(step: Step, store: Step) -> bool:
    return step.name.startswith(_LOADS) and step.value == store.value


def _is_plain(steps: list[Step], start: int, without: _Path, holding: _Path) -> bool:
    """Recognizes the forms for which version 0.4.0 gives None."""
    test = next((i for i in range(start + 1, len(steps)) if steps[i].target is not None), start)
    before, both = steps[start + 1 : test], without.visited & holding.visited
    # In `if held and other:`, the second jump can reach the branch for None. In `work(a or b)`, it cannot.
    jumps = [i for i in holding.visited if i > test and steps[i].line == steps[test].line and "_IF_" in steps[i].name]
    is_compound = any({steps[i].target, i + 1} & {steps[test].target, *without.visited} for i in jumps)
    return (
        test in without.tests
        and not without.work_steps & holding.work_steps
        and not any(it.name.startswith(("STORE_", "POP_TOP", "NOP", "SETUP_", "WITH")) for it in before)
        and not is_compound
        and not any(steps[i].name.startswith((*_LOADS, *_CALLS)) for i in both if i > test)
    )


@functools.lru_cache(maxsize=256)
def _judge_helper(code: CodeType, parameter: str) -> tuple[_Path, _Path] | None:
    """Returns the paths of a function that tests its parameter, and does no work for None."""
    block = Block(steps_of(code), None)
    without, holding = (_path_of(block, _State(0, variables=frozenset({(parameter, it)})), ()) for it in _LOCK)
    return (without, holding) if without.has_tested and not without.work and not without.is_refused else None


def _path_of(block: Block, start: _State, helpers: _Helpers) -> _Path:
    """Follows a block, again without the values of its variables if they cause too many states."""
    path = _Path(block, start, helpers, knows_constants=True)
    return _Path(block, start, helpers, knows_constants=False) if path.is_refused else path


class _State(NamedTuple):
    step: int
    stack: tuple[Any, ...] = ()
    """The top of the stack. The values below it are unknown."""
    variables: frozenset[tuple[str, _Known]] = frozenset()
    """Also attributes, with names such as `self.is_leader`."""
    first: int | None = None
    """The first step on the way here that has tested the value or awaited work."""

    def top(self, count: int) -> tuple[Any, ...]:
        return (("",) * count + self.stack)[len(self.stack) :]

    def then(self, popped: int, *pushed: Any) -> _State:
        stack = self.stack[: max(len(self.stack) - popped, 0)] + pushed
        while stack and not stack[0]:
            stack = stack[1:]
        return self._replace(step=self.step + 1, stack=stack)

    def storing(self, name: str, value: Any, keeps_constant: bool) -> _State:
        variables = {it for it in self.variables if it[0] != name}
        if isinstance(value, _Known) and (keeps_constant or value.source != "constant"):
            variables.add((name, value))
        return self._replace(variables=frozenset(variables))


class _Path:
    """What a block can do for one value of `try_lock`."""

    def __init__(self, block: Block, start: _State, helpers: _Helpers, knows_constants: bool) -> None:
        self._block, self._helpers, self._knows_constants = block, helpers, knows_constants
        self.visited: set[int] = set()
        self.tests: set[int] = set()
        """The jumps that depend on the value."""
        # Python copies code, such as that of `finally`. So these sets contain a line and a name instead of a step.
        self.calls: set[tuple[int, str]] = set()
        """The calls and awaits, except those for the log."""
        self.work: set[tuple[int, str]] = set()
        """The calls, and the changes of objects that outlive the function."""
        self.work_steps: set[int] = set()
        """The steps that do such work."""
        self.receivers: set[str] = set()
        self.yields: set[tuple[int, Any]] = set()
        self._results: set[Any] = set()
        self._testing: set[int] = set()
        """The steps that look at the value."""
        self._before_test: set[int] = set()
        """The values of `_State.first` with which a test was reached."""
        self.stores_test = self.fails_at_none = self.is_refused = False
        todo, seen = [start], set()
        while todo and not self.is_refused:
            state = todo.pop()
            if state not in seen and not block.ends_at(state.step):
                seen.add(state)
                todo += self._follow(state)
                self.is_refused |= len(seen) > _MAX_STATES

    @property
    def has_tested(self) -> bool:
        return bool(self._testing)

    @property
    def awaits_before_test(self) -> bool:
        """Whether awaited work comes before all tests, both in the code and on a way through it."""
        return any(it < min(self._testing) for it in self._before_test)

    def result(self) -> Any:
        first = next(iter(self._results), None)
        return _Known(first.value, "test") if isinstance(first, _Known) and len(self._results) == 1 else _RESULT

    def _follow(self, state: _State) -> list[_State]:
        step = self._block.steps[state.step]
        self.visited.add(state.step)
        subject = step.value if isinstance(step.value, str) else ""
        if step.name == "CALL":
            subject, is_work, states = self._call(state, step)
        else:
            is_work, states = self._is_work(state, step), self._execute(state, step)
        if is_work:
            key = step.line, f"{step.name} {subject}"
            self.work.add(key)
            self.calls.update([key] * (step.name in _CALLS))
            self.work_steps.add(state.step)
        if step.handler is not None and self._block.depth(state.step) and self._can_fail(state, step, subject):
            states.append(state._replace(step=step.handler, stack=()))
        if state.first is not None:
            self._before_test.update([state.first] * (state.step in self._testing))
            return states
        names = step.name, self._block.steps[min(state.step + 1, len(self._block.steps) - 1)].name
        is_awaited = "GET_AWAITABLE" in names and "WITH" not in names and not subject.endswith(_HARMLESS_AWAITS)
        is_first = state.step in self._testing or (is_work and is_awaited)
        return [it._replace(first=state.step) for it in states] if is_first else states

    def _can_fail(self, state: _State, step: Step, subject: str) -> bool:
        """Assumes that a line for the log does not fail."""
        if step.name == "LOAD_ATTR":
            if self._block.steps[state.step + 1].name == "LOAD_ATTR":
                return False
            subject = f"{state.top(1)[0]}.{subject}"
        return step.name.startswith(_CAN_FAIL) and not _LOGGING.fullmatch(subject)

    def _is_work(self, state: _State, step: Step) -> bool:
        if step.name in _CALLS:
            return state.top(1) != (_RESULT,)  # a call is judged by itself
        if step.name in ("STORE_ATTR", "STORE_SUBSCR", "STORE_SLICE", "STORE_DEREF", "STORE_GLOBAL", "STORE_NAME"):
            return state.top(-step.effect)[0] not in _LOCK + _TEST
        if step.name.startswith("INPLACE_"):  # anything but a counter can change a shared object
            operand = self._block.steps[state.step - 1]
            return operand.name != "LOAD_CONST" or not isinstance(operand.value, int)
        return step.name in ("DELETE_ATTR", "DELETE_SUBSCR")

    def _call(self, state: _State, step: Step) -> tuple[str, bool, list[_State]]:
        """Returns the name of the function, whether the call is work, and the next states."""
        function, *arguments = [it for it in state.top(1 - step.effect) if it != _NULL] or [""]
        name, following = function if isinstance(function, str) else "", self._block.steps[state.step + 1].name
        is_test = name == "bool" or (name == "isinstance" and str(arguments[-1]).endswith("Held"))
        result: Any = _RESULT
        is_work = False
        if name == "sys.exit":
            return name, True, []
        if is_test and arguments and arguments[0] in _LOCK + _TEST:
            result = self._test(state, arguments[0], bool(arguments[0].value))
        elif _LOGGING.fullmatch(name) and ("file" not in step.value or {"sys.stderr", "sys.stdout"} & {*arguments}):
            result = "logger" if name.endswith((".getLogger", ".bind")) else _RESULT
        elif name in _CONVERSIONS:
            result = ""
        elif name.startswith(_HELD):
            result = ""  # only an await of it is work, as in `await held.lost.wait()`
        elif helper := self._follow_helper(name, arguments, step.value):
            self._testing.add(state.step)
            is_work = bool(helper.calls)
            result = _RESULT if following == "GET_AWAITABLE" else helper.result()
        else:
            is_end_of_with = not name and state.top(3) == (_Known(None),) * 3
            is_work = following != "RAISE_VARARGS" and not is_end_of_with
        return name, is_work, [state.then(1 - step.effect, result)]

    def _follow_helper(self, name: str, arguments: list[Any], keywords: tuple[str, ...]) -> _Path | None:
        for position, value in enumerate(arguments):
            if value in _LOCK:
                self.receivers.add(name)
                for _, code, bound, optional in (it for it in self._helpers if it[0] == name):
                    positional = code.co_varnames[bound : code.co_argcount] + ("",) * len(arguments)
                    parameter = (positional[: len(arguments) - len(keywords)] + keywords)[position]
                    # For a parameter with a default, None means that the caller needs no lock.
                    if parameter not in optional and (paths := _judge_helper(code, parameter)):
                        return paths[_LOCK.index(value)]
        return None

    def _test(self, state: _State, tested: _Known, result: bool) -> _Known:
        if tested.source != "constant":
            self._testing.add(state.step)
        return _Known(result, "constant" if tested.source == "constant" else "test")

    def _execute(self, state: _State, step: Step) -> list[_State]:
        name, (below, top) = step.name, state.top(2)
        slot = (_NULL,) * (step.effect - name.startswith(_LOADS))
        if name == "YIELD":
            self.yields.add((step.line, top))
        if name == "RETURN_VALUE":
            self._results.add(top)
        is_attribute_of_none = name == "LOAD_ATTR" and top == _LOCK[0]
        self.fails_at_none |= is_attribute_of_none
        self.stores_test |= name == "STORE_ATTR" and below in _TEST
        if name in LEAVES or is_attribute_of_none:
            return []
        if step.target is not None:
            return self._jump(state, step, step.target)
        if name.startswith(_LOADS):
            return [state.then(0, *slot, dict(state.variables).get(step.value, step.value))]
        if name in _STORES:
            return [state.then(1).storing(step.value, top, self._knows_constants and name == "STORE_FAST")]
        if name == "STORE_ATTR":
            return [state.then(2).storing(f"{top}.{step.value}", below if top else "", False)]
        if name == "LOAD_CONST":
            is_known = step.value is None or isinstance(step.value, bool)
            return [state.then(0, _Known(step.value) if is_known else "")]
        if name == "LOAD_ATTR" and top == _LOCK[1]:
            known = {"is_held": _Known(True), "token": _Known("token")}
            return [state.then(1, *slot, known.get(step.value, _HELD))]
        if name == "LOAD_ATTR":
            attribute = f"{top if isinstance(top, str) else ''}.{step.value}"
            return [state.then(1, *slot, dict(state.variables).get(attribute, attribute))]
        if name in ("PUSH_NULL", "COPY"):
            return [state.then(0, _NULL if name == "PUSH_NULL" else state.top(step.value)[0])]
        if name in ("WITH", "WITH_EXCEPT_START"):
            return [state.then(1, *[""] * step.effect, _RESULT)]
        if name in ("TO_BOOL", "UNARY_NOT") and isinstance(top, _Known):
            return [state.then(1, self._test(state, top, bool(top.value) == (name == "TO_BOOL")))]
        if name == "MATCH_CLASS" and state.top(3)[0] in _LOCK and str(below).endswith("Held"):
            return [state.then(1 - step.effect, state.top(3)[0])]
        is_comparison = name == "IS_OP" or (name == "COMPARE_OP" and step.value in ("==", "!="))
        if is_comparison and isinstance(below, _Known) and isinstance(top, _Known) and not isinstance(top.value, str):
            is_true = (below.value is top.value) == (step.value in (0, "=="))
            return [state.then(2, self._test(state, top if below.source == "constant" else below, is_true))]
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
            return [jumped, continued]
        truth = top.value is not None if "NONE" in step.name else bool(top.value)
        taken = jumped if truth == ("IF_TRUE" in step.name or "IF_NOT_NONE" in step.name) else continued
        if top.source != "constant":
            self._testing.add(state.step)
            self.tests.add(state.step)
            # `assert held` is for a type checker, and expects NotAcquired.
            self.is_refused |= not top.value and self._block.steps[taken.step].name == "ASSERT"
        return [taken]

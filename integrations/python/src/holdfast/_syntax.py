"""Recognizes the forms in which the block of `async with locks.try_lock(name) as held:` may start with None.

A context manager cannot skip its block, so each statement that can run without the lock must be in a branch that was
written for this case. The block must begin with a test of `held`. If more statements follow the test, one of its
branches must leave the block. Any other block, and a program without its source, gets an error instead.
"""

from __future__ import annotations

import ast
import functools
import linecache
import re


@functools.lru_cache(maxsize=256)
def handles_none(file: str, line: int) -> bool:
    """Takes the place that is calling `__aenter__`."""
    try:
        module = ast.parse("".join(linecache.getlines(file)))
    except SyntaxError:
        return False
    for node in ast.walk(module):
        if isinstance(node, ast.AsyncWith) and node.lineno <= line < node.body[0].lineno:
            variable, first = node.items[0].optional_vars, node.body[0]
            if len(node.items) > 1 or not isinstance(variable, ast.Name):
                return False
            if isinstance(first, ast.Return) and isinstance(first.value, ast.IfExp):
                return _tests(first.value.test, variable.id)
            if isinstance(first, ast.If) and _tests(first.test, variable.id):
                return len(node.body) == 1 or any(map(_leaves, first.body + first.orelse))
    return False


def _tests(test: ast.expr, name: str) -> bool:
    forms = rf"(not )?({name}|{name} is (not )?None|isinstance\({name}, [\w.]*Held\))"
    return re.fullmatch(forms, ast.unparse(test)) is not None


def _leaves(statement: ast.stmt) -> bool:
    is_jump = isinstance(statement, (ast.Return, ast.Raise, ast.Continue, ast.Break))
    return is_jump or ast.unparse(statement).startswith("sys.exit(")

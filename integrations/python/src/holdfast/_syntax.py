"""Recognizes the two forms in which the block of `async with locks.try_lock(name) as held:` may start with None.

A context manager cannot skip its block, so each statement that can run without the lock must be in a branch that was
written for this case. Either the block is one `if held:` statement, or it begins with `if not held:` and leaves there.
Any other block, and a program without its source, gets an error instead.
"""

from __future__ import annotations

import ast
import functools
import linecache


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
            if len(node.items) > 1 or not isinstance(variable, ast.Name) or not isinstance(first, ast.If):
                return False
            test, name = ast.unparse(first.test), variable.id
            if test in (name, f"{name} is not None"):
                return len(node.body) == 1 or _leaves(first.orelse)
            return test in (f"not {name}", f"{name} is None") and (len(node.body) == 1 or _leaves(first.body))
    return False


def _leaves(branch: list[ast.stmt]) -> bool:
    return any(isinstance(it, (ast.Return, ast.Raise, ast.Continue, ast.Break)) for it in branch)

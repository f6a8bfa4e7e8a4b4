"""Checks the imports between the modules of the client."""

import ast
import graphlib
import unittest
from importlib.util import resolve_name
from pathlib import Path

SOURCES = Path(__file__).resolve().parent.parent / "src"
MODULES = {
    ".".join(file.relative_to(SOURCES).with_suffix("").parts).removesuffix(".__init__"): file
    for file in SOURCES.rglob("*.py")
}


def imports_of(file):
    """Includes the imports in functions, and those that only a type checker reads."""
    package = ".".join(file.parent.relative_to(SOURCES).parts)
    for node in ast.walk(ast.parse(file.read_bytes())):
        if isinstance(node, ast.Import):
            yield from (it.name for it in node.names)
        elif isinstance(node, ast.ImportFrom):
            source = resolve_name("." * node.level + (node.module or ""), package)
            yield from (f"{source}.{it.name}" if f"{source}.{it.name}" in MODULES else source for it in node.names)


class Imports(unittest.TestCase):
    def test_the_imports_have_no_cycle(self):
        graph = {name: set(imports_of(file)) for name, file in MODULES.items()}

        self.assertIn("holdfast._client", graph["holdfast.aio"])
        graphlib.TopologicalSorter(graph).prepare()


if __name__ == "__main__":
    unittest.main()

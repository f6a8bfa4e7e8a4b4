"""Checks the imports between the modules of the client."""

import ast
import graphlib
import subprocess
import sys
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

    def test_only_a_block_of_try_lock_loads_its_analysis_and_only_on_a_known_interpreter(self):
        program = """if True:
            import asyncio, sys, holdfast.guard.aio, holdfast.testing
            async def main():
                cluster = holdfast.testing.InMemoryCluster()
                locks = cluster.connect_async()
                with cluster.connect().mutex("a"):
                    async with locks.lock("b", wait=0), locks.mutex("c"), await locks.try_lock("d"):
                        print(any("_legacy" in it for it in sys.modules))
                    {change}
                    for _ in range(2):
                        try:
                            async with locks.try_lock("a") as held:
                                if not held:
                                    print("None")
                        except Exception as e:
                            print(type(e).__name__)
                print("holdfast._legacy.bytecode" in sys.modules)
            asyncio.run(main())"""
        for change, expected in (
            ("pass", "False None None True"),
            ("sys.implementation.name = 'pypy'", "False NotAcquired NotAcquired False"),
            ("sys.version_info = 3, 99, 0", "False NotAcquired NotAcquired False"),
        ):
            command = [sys.executable, "-B", "-W", "error", "-c", program.format(change=change)]
            run = subprocess.run(command, cwd=SOURCES, check=True, capture_output=True, text=True)
            self.assertEqual((run.stdout.split(), run.stderr.count("is deprecated")), (expected.split(), 1))


if __name__ == "__main__":
    unittest.main()

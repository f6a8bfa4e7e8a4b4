#!/usr/bin/env python3
"""Selects the tests for `.ci/run --changed`.

Usage: .ci/changed_tests.py changed|affected <FILES   prints the options of Maven that name their classes

A module has changed if one of the files is in it. It is affected if it has changed, or if its tests use one of the files.
"""

import sys
from collections.abc import Iterable
from dataclasses import dataclass
from fnmatch import fnmatchcase

from modules import ROOT, Modules

ACCEPTANCE = "tests/acceptance-tests"
DISTRIBUTION = "build-tools/distribution"

# The clients for other languages have no module. Their integration tests are in this one.
TESTED_IN = {f"integrations/{it}/*": ACCEPTANCE for it in ("python", "node", "go")}

# The modules whose integration tests read a file outside of all modules. Any other such file affects all modules.
READ_BY: dict[str, list[str]] = {
    "docs/contributors/*": [],
    "docs/*": [ACCEPTANCE, "cli", DISTRIBUTION, "examples", "lock-server"],
    "README.md": [ACCEPTANCE, DISTRIBUTION],
    "config/*": [ACCEPTANCE, DISTRIBUTION, "lock-server"],
    "holdfast": [ACCEPTANCE, "cli", DISTRIBUTION],
    "install": ["cli"],
    "holdfast-*": [],
    ".github/*": [],
    ".ci/*": [],
    "*.md": [],
}


@dataclass
class Selection:
    changed: set[str]
    affected: set[str]


def select(files: Iterable[str], modules: Modules) -> Selection:
    changed: set[str] = set()
    affected: set[str] = set()
    for file in files:
        module = modules.containing(file)
        if module and not file.endswith(".md"):
            changed.add(module)
            if not file.startswith(module + "/src/test/"):
                affected |= modules.users_of(module)
        elif tested_in := {it for pattern, it in TESTED_IN.items() if fnmatchcase(file, pattern)}:
            changed |= tested_in
        else:
            readers = [it for pattern, it in READ_BY.items() if fnmatchcase(file, pattern)]
            affected.update(readers[0] if readers else modules.all())
    return Selection(changed, changed | affected)


def classes_of(modules: Iterable[str], *endings: str) -> list[str]:
    files = (file for module in modules for file in (ROOT / module / "src/test/java").glob("**/*.java"))
    return sorted({file.stem for file in files if file.stem.endswith(endings)})


if __name__ == "__main__":
    selection = select(sys.stdin.read().splitlines(), Modules())
    chosen = {"changed": selection.changed, "affected": selection.affected}[sys.argv[1]]
    if chosen:
        # An empty list would mean all tests.
        print("-Dtest=" + (",".join(classes_of(chosen, "Test", "Properties")) or "none"))
        print("-Dit.test=" + (",".join(classes_of(chosen, "IT")) or "none"))

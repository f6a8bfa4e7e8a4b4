#!/usr/bin/env python3
"""Knows which Maven module uses which.

Usage: .ci/modules.py MODULE...   prints the POMs and main sources that these modules are built from
"""

import sys
from collections.abc import Iterable
from pathlib import Path
from xml.etree import ElementTree

ROOT = Path(__file__).resolve().parent.parent
POM = {"": "http://maven.apache.org/POM/4.0.0"}


class Modules:
    """The modules of a checkout, each named by its folder. The root POM is not one of them."""

    def __init__(self, root: Path = ROOT) -> None:
        folders = [it.text or "" for it in ElementTree.parse(root / "pom.xml").iterfind(".//module", POM)]
        poms = {folder: ElementTree.parse(root / folder / "pom.xml") for folder in folders}
        folder_of = {pom.findtext("artifactId", "", POM): folder for folder, pom in poms.items()}
        group = ElementTree.parse(root / "pom.xml").findtext("groupId", "", POM)
        self._uses: dict[str, set[str]] = {}
        self._ships: dict[str, set[str]] = {}
        for folder, pom in poms.items():
            edges = [
                (folder_of[it.findtext("artifactId", "", POM)], it.findtext("scope", "", POM))
                for it in pom.findall("parent", POM) + pom.findall("dependencies/dependency", POM)
                if it.findtext("groupId", "", POM) == group and it.findtext("artifactId", "", POM) in folder_of
            ]
            self._uses[folder] = {used for used, _ in edges}
            self._ships[folder] = {used for used, scope in edges if scope != "test"}

    def all(self) -> set[str]:
        return set(self._uses)

    def containing(self, file: str) -> str:
        """Returns the innermost module with this file, or an empty text."""
        return max((it for it in self._uses if file.startswith(it + "/")), key=len, default="")

    def needed_by(self, modules: Iterable[str]) -> set[str]:
        """Returns the modules, and all whose main code they or their tests run."""
        needed = set(modules)
        new = {used for module in needed for used in self._uses[module]}
        while new:
            needed |= new
            new = {used for module in new for used in self._ships[module]} - needed
        return needed

    def users_of(self, module: str) -> set[str]:
        """Returns the module, and all that run its main code."""
        return {it for it in self._uses if module in self.needed_by([it])}


if __name__ == "__main__":
    for name in sorted(Modules().needed_by(sys.argv[1:])):
        print(f"{name}/pom.xml\n{name}/src/main")

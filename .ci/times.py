#!/usr/bin/env python3
"""Prints the time of each module's tests and of the slowest test classes, from the reports of Surefire and Failsafe.

Usage: .ci/times.py [CHECKOUT]
"""

import sys
from collections import defaultdict
from dataclasses import dataclass
from pathlib import Path
from xml.etree import ElementTree

SLOWEST = 10


@dataclass
class ClassRun:
    module: str
    name: str
    is_quick: bool
    start: float
    end: float


def read(root: Path) -> list[ClassRun]:
    runs = []
    for report in [*root.glob("*/target/*-reports/TEST-*.xml"), *root.glob("*/*/target/*-reports/TEST-*.xml")]:
        with report.open("rb") as file:
            _, suite = next(ElementTree.iterparse(file, events=["start"]))
        end = report.stat().st_mtime  # a report is written when its class ends
        runs.append(
            ClassRun(
                module=str(report.parents[2].relative_to(root)),
                name=suite.get("name", "").rpartition(".")[2],
                is_quick=report.parent.name == "quick-reports",
                start=end - float(suite.get("time", "0").replace(",", "")),
                end=end,
            )
        )
    return runs


def busy_seconds(runs: list[ClassRun]) -> float:
    """Returns the time in which at least one of the classes ran."""
    seconds = counted_until = 0.0
    for run in sorted(runs, key=lambda it: it.start):
        seconds += max(0.0, run.end - max(run.start, counted_until))
        counted_until = max(counted_until, run.end)
    return seconds


def main(root: Path) -> None:
    runs = read(root)
    by_module = defaultdict(list)
    for run in runs:
        by_module[run.module].append(run)
    print(f"== Seconds of each module's tests; modules overlap\n{'quick':>7} {'others':>7}")
    for module, its in sorted(by_module.items(), key=lambda it: -busy_seconds(it[1])):
        quick, others = (busy_seconds([it for it in its if it.is_quick == kind]) for kind in (True, False))
        print(f"{quick:7.0f} {others:7.0f}  {module}")
    print(f"== Seconds of the {SLOWEST} slowest classes; classes overlap")
    for run in sorted(runs, key=lambda it: it.start - it.end)[:SLOWEST]:
        print(f"{run.end - run.start:7.0f}  {run.name} in {run.module}")


if __name__ == "__main__":
    main(Path(sys.argv[1]) if len(sys.argv) > 1 else Path(__file__).resolve().parent.parent)

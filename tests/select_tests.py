"""Tells which tests cover some files or folders, and which targets those tests need.

  select_tests.py BUILD_DIRECTORY PATH...

Prints the targets on one line, and on the next a regular expression for `ctest -R`. Prints nothing if no test covers
the paths. It reads the table that quorate_covers (cmake/rooms.cmake) writes.
"""

import os
import sys
from pathlib import Path, PurePath


def overlap(a: str, b: str) -> bool:
    return PurePath(a).is_relative_to(b) or PurePath(b).is_relative_to(a)


def select(table: str, paths: list[str]) -> tuple[list[str], list[str]]:
    """The tests and their targets. A row of the table is `TEST | COVERED PATHS | TARGETS`."""
    tests: list[str] = []
    targets: set[str] = set()
    for row in table.splitlines():
        (test,), covered, needed = (column.split() for column in row.split("|"))
        if any(overlap(path, other) for path in paths for other in covered):
            tests.append(test)
            targets.update(needed)
    return tests, sorted(targets)


def main() -> None:
    build, *paths = sys.argv[1:]
    tests, targets = select(Path(build, "covers.txt").read_text(), [os.path.relpath(path) for path in paths])
    if tests:
        print(" ".join(targets))
        print(f"^({'|'.join(tests)})([.][0-9])?$")


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
"""Keeps BUILD_DIRECTORY/edited.txt, the source files that units.cmake compiles apart from their folder's unit.

  edited.py BUILD_DIRECTORY

A file enters the list when it is one of a few that were saved since the previous build. That build recompiles
the rest of its unit once; from then on an edit recompiles only the file.
"""

import subprocess
import sys
from pathlib import Path

# When more files have changed, as after a pull or a sweeping change, whole units are the faster way.
SAVED_AT_ONCE_MAX = 4
LISTED_MAX = 12


def next_list(listed: list[str], saved: list[str]) -> list[str]:
    """The most recently saved files come last."""
    if len(saved) > SAVED_AT_ONCE_MAX:
        return listed
    return ([file for file in listed if file not in saved] + saved)[-LISTED_MAX:]


def saved_since(moment_ns: int) -> list[str]:
    sources = subprocess.run(["git", "ls-files", "-co", "--exclude-standard", "*.cc"], capture_output=True, text=True)
    return [f for f in sources.stdout.splitlines() if Path(f).exists() and Path(f).stat().st_mtime_ns > moment_ns]


def main() -> None:
    build = Path(sys.argv[1])
    build.mkdir(parents=True, exist_ok=True)
    # CMake runs again whenever edited.txt is written, so the order and the time are kept in another file.
    history, result = build / "edited-history.txt", build / "edited.txt"
    listed = next_list(history.read_text().split(), saved_since(history.stat().st_mtime_ns)) if history.exists() else []
    history.write_text("\n".join(listed))
    text = "\n".join(sorted(listed))
    if not result.exists() or result.read_text() != text:
        result.write_text(text)


if __name__ == "__main__":
    main()

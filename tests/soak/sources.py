"""The sources that a verdict is about. Changes that are not committed count too."""

import hashlib
import os
import re
import shutil
import subprocess
import tempfile
from typing import Iterable, Optional

# The soak writes these files itself.
OUTPUTS = ("tests/soak/result.txt", "tests/long/planted.txt")
UNIT_TEST = re.compile(r"_test\.cc$|/testing/|/testdata/")


def git(*arguments: str, env: Optional[dict[str, str]] = None) -> str:
    return subprocess.run(["git", *arguments], capture_output=True, check=True, text=True, env=env).stdout.strip()


def is_manual(path: str) -> bool:
    return path.endswith(".md") or path.startswith("docs/")


def touching(paths: Iterable[str], touched_by: tuple[str, ...], unit_tests: bool) -> list[str]:
    """The paths that begin with an entry of `touched_by`. A page of the manual counts only if an entry names it."""
    return [path for path in paths if path.startswith(touched_by) and path not in OUTPUTS
            and (path in touched_by or not is_manual(path)) and (unit_tests or not UNIT_TEST.search(path))]


def time_of(commit: str) -> int:
    """When it was committed, or 0 if git does not know it. A suffix `+changes` is ignored."""
    try:
        return int(git("log", "-1", "--format=%ct", commit.partition("+")[0] + "^{commit}", "--"))
    except subprocess.CalledProcessError:
        return 0


class Sources:
    """The files of the working tree, as they are at this moment."""

    def __init__(self) -> None:
        with tempfile.TemporaryDirectory() as scratch:
            env = {**os.environ, "GIT_INDEX_FILE": shutil.copy2(git("rev-parse", "--git-path", "index"), scratch)}
            git("add", "--all", env=env)
            self.tree = git("write-tree", env=env)
        entries = (line.split("\t", 1) for line in git("ls-tree", "-rz", self.tree).split("\0") if line)
        self.ids = {path: entry for entry, path in entries}
        self.commit = git("rev-parse", "--short=8", "HEAD") + "+changes" * bool(self.changed_since("HEAD"))
        self.hashes: dict[tuple[tuple[str, ...], bool], str] = {}

    def changed_since(self, commit: str) -> list[str]:
        names = git("diff", "--name-only", "--no-renames", commit.partition("+")[0], self.tree).splitlines()
        return touching(names, ("",), unit_tests=True)

    def fingerprint(self, command: str, touched_by: tuple[str, ...], unit_tests: bool) -> str:
        """A hash of a command and of the files that touch it. It does not depend on git's history."""
        key = touched_by, unit_tests
        if key not in self.hashes:
            listing = "".join(f"{self.ids[path]} {path}\n" for path in touching(self.ids, *key))
            self.hashes[key] = hashlib.sha256(listing.encode()).hexdigest()
        return hashlib.sha256(f"{command} {self.hashes[key]}".encode()).hexdigest()[:10]

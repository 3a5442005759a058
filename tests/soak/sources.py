"""The sources that a verdict is about, as git's id of their tree. Changes that are not committed count too."""

import functools
import os
import shutil
import subprocess
import tempfile
from typing import Optional


def git(*arguments: str, env: Optional[dict[str, str]] = None) -> str:
    return subprocess.run(["git", *arguments], capture_output=True, check=True, text=True, env=env).stdout.strip()


def current_tree() -> str:
    with tempfile.TemporaryDirectory() as scratch:
        index = shutil.copy2(git("rev-parse", "--git-path", "index"), scratch)
        env = {**os.environ, "GIT_INDEX_FILE": index}
        git("add", "--all", env=env)
        return git("write-tree", env=env)


def tree_before_branch() -> str:
    """What counts as the last soak where there was none."""
    try:
        return git("rev-parse", git("merge-base", "HEAD", "main") + "^{tree}")
    except subprocess.CalledProcessError:
        return git("rev-parse", "HEAD^{tree}")


def commit_of(tree: str) -> str:
    return git("rev-parse", "HEAD") + "+changes" * (tree != git("rev-parse", "HEAD^{tree}"))


@functools.cache
def changed_files(old: str, new: str) -> list[str]:
    """Without the manual. All files, if git has forgotten the old tree."""
    try:
        names = git("diff", "--name-only", "--no-renames", old, new)
    except subprocess.CalledProcessError:
        names = git("ls-tree", "-r", "--name-only", new)
    return [name for name in names.splitlines() if not name.endswith(".md") and not name.startswith("docs/")]

#!/usr/bin/env python3
"""Lints the files that the first release did not have, with the tools' own output.

  lint.py BUILD_DIRECTORY
  lint.py BUILD_DIRECTORY --tidy-all    clang-tidy alone, on old files too

C++: clang-format and clang-tidy (.clang-format, .clang-tidy); Python: flake8 and mypy, whose sources have
type annotations and whose tests need none. Older files are left as they are. JavaScript of the pages: ESLint.
"""

import json
import os
import shlex
import shutil
import subprocess
import sys
import tempfile
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor

RELEASED = "446857d"
PROGRAM_FOLDERS = ("tests", "tests/e2e/clients", "tests/micro")  # each file is a program of its own
FLAKE8 = ["flake8", "--max-line-length=120"]
MYPY = ["mypy", "--no-error-summary", "--ignore-missing-imports", "--follow-imports=silent"]


def git(*arguments: str) -> set[str]:
    out = subprocess.run(["git", *arguments], stdout=subprocess.PIPE, check=True, text=True)
    return set(out.stdout.splitlines())


def compiler_options(build: str) -> list[str]:
    """The macros and header folders of all targets."""
    with open(os.path.join(build, "compile_commands.json"), encoding="utf-8") as f:
        words = [word for entry in json.load(f) for word in shlex.split(entry["command"])]
    options = {word for word in words if word.startswith(("-I", "-D"))}
    options |= {word + folder for word, folder in zip(words, words[1:]) if word == "-isystem"}
    return sorted(options)


def run(command: list[str]) -> bool:
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    if done.returncode != 0:
        print(f"{command[0]}:\n{done.stdout}", flush=True)
    return done.returncode == 0


def tidy(files: list[str], build: str) -> bool:
    """Reads the new files of a folder as one unit, as the build does."""
    units: dict[str, str] = defaultdict(str)
    for file in files:
        folder = os.path.dirname(file)
        alone = folder in PROGRAM_FOLDERS or file.endswith("_main.cc")
        name = file if alone else folder + ("_test" if file.endswith("_test.cc") else "")
        units[name] += f'#include "{file}"\n'
    options = ["-std=c++20", "-w", *compiler_options(build)]
    shown = "--header-filter=/(" + "|".join(files) + ")$"

    with tempfile.TemporaryDirectory() as scratch, ThreadPoolExecutor(os.cpu_count()) as pool:
        common = os.path.join(scratch, "common.pch")
        precompile = ["clang++-19", *options, "-fpch-instantiate-templates", "-xc++-header"]
        if not run([*precompile, "cmake/pch.h", "-o", common]):
            return False
        options += ["-include-pch", common]

        def one(name: str) -> bool:
            unit = os.path.join(scratch, name.replace("/", "-") + ".cc")
            with open(unit, "w", encoding="utf-8") as f:
                f.write(units[name])
            return run(["clang-tidy-19", "--quiet", "--config-file=.clang-tidy", shown, unit, "--", *options])

        return all(list(pool.map(one, units)))


def eslint(build: str) -> bool:
    if shutil.which("npm") is None:
        print("skipped: ESLint needs Node.js and npm")
        return True
    return run(["env", f"QUORATE_BUILD_DIR={build}", "tests/e2e/demo/page/node", "tests/e2e/demo/page/lint.js"])


def new_files() -> list[str]:
    """A file that was only moved is not new."""
    added = git("diff", "--name-only", "--find-renames", "-l0", "--diff-filter=A", RELEASED)
    return sorted(added | git("ls-files", "-o", "--exclude-standard"))


def main() -> int:
    build = os.path.abspath(sys.argv[1])
    os.chdir(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
    if sys.argv[2:] == ["--tidy-all"]:
        return 0 if tidy(sorted(git("ls-files", "*.cc", "*.h")), build) else 1
    if subprocess.run(["git", "cat-file", "-e", RELEASED], stderr=subprocess.DEVNULL).returncode != 0:
        print(f"needs commit {RELEASED}, to tell new files from old ones: git fetch --unshallow")
        return 1
    os.environ["MYPYPATH"] = "tests/e2e/fixture"
    new = new_files()
    cc = [f for f in new if f.endswith((".cc", ".h"))]
    py = [f for f in new if f.endswith(".py")]
    checks = [eslint(build)]
    if cc:
        checks.append(run(["clang-format-19", "--dry-run", "--Werror", *cc]))
        checks.append(tidy(cc, build))
    if py:
        checks.append(run([*FLAKE8, *py]))
    for f in py:
        checks.append(run([*MYPY, *([] if f.startswith("tests/") else ["--disallow-untyped-defs"]), f]))
    print(f"{len(cc)} C++ and {len(py)} Python files looked at")
    return 0 if all(checks) else 1


if __name__ == "__main__":
    sys.exit(main())

#!/usr/bin/env python3
"""Lints the files that the first release did not have, with the tools' own output.

  lint.py BUILD_DIRECTORY               those that have changed since the whole lint last passed
  lint.py BUILD_DIRECTORY --all         all of them; this is the soak's job `lint`
  lint.py BUILD_DIRECTORY --only FILE...   those of the given files; `./dev check` uses this
  lint.py BUILD_DIRECTORY --tidy-all    clang-tidy alone, on old files too

C++: clang-format and clang-tidy (.clang-format, .clang-tidy); Python: flake8 and mypy, whose sources have
type annotations and whose tests need none. Older files are left as they are. JavaScript of the pages: ESLint.

The soak's record names the commit on which the whole lint last passed. A file that has passed since then is
remembered in the build directory by a hash of its content, and is not read again.
"""

import argparse
import hashlib
import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Optional

RELEASED = "446857d"
RECORD = Path("tests/soak/result.txt")
CONFIGURATION = (".clang-format", ".clang-tidy")
SELF = "tests/lint.py"  # It holds the configuration of flake8 and mypy.
LIBRARIES = "cmake/pch/libraries.h"  # The build includes it in every unit.
PAGES = ("page/", "tests/e2e/demo/page/")
PROGRAM_FOLDERS = ("tests", "tests/e2e/clients", "tests/micro")  # each file is a program of its own
FLAKE8 = ["flake8", "--max-line-length=120"]
MYPY = ["mypy", "--no-error-summary", "--ignore-missing-imports", "--follow-imports=silent"]
SKIPPED = 77


def git(*arguments: str) -> set[str]:
    out = subprocess.run(["git", *arguments], stdout=subprocess.PIPE, check=True, text=True)
    return set(out.stdout.splitlines())


def is_known(commit: str) -> bool:
    return subprocess.run(["git", "cat-file", "-e", commit + "^{commit}"], stderr=subprocess.DEVNULL).returncode == 0


def untracked_files() -> set[str]:
    return git("ls-files", "-o", "--exclude-standard")


def is_cpp(file: str) -> bool:
    return file.endswith((".cc", ".h"))


def is_page(file: str) -> bool:
    return file.startswith(PAGES) and not file.endswith(".md")


def lintable_files() -> set[str]:
    """A file that was only moved is not new."""
    added = git("diff", "--name-only", "--find-renames", "-l0", "--diff-filter=A", RELEASED)
    return {file for file in added | untracked_files() if is_cpp(file) or file.endswith(".py") or is_page(file)}


def changed_files(files: set[str]) -> tuple[set[str], str]:
    """Those of the files that may fail although the whole lint once passed, and the reason for that choice."""
    passed = re.search(r"^lint +passed +([0-9a-f]+)", RECORD.read_text("utf-8") if RECORD.exists() else "", re.M)
    if not passed or not is_known(passed[1]):
        return files, f"{RECORD} names no known commit on which the whole lint passed"
    changed = git("diff", "--name-only", "--no-renames", passed[1]) | untracked_files()
    if changed.intersection(CONFIGURATION):
        return files, f"the linters' configuration has changed since {passed[1]}"
    if SELF in changed:
        changed |= {file for file in files if file.endswith(".py")}
    if changed & files:
        return changed & files, f"changed since {passed[1]}"
    # A run that reads nothing would not notice that a linter is missing or broken.
    last = git("log", "-1", "--format=", "--name-only", "--no-renames", "--", *sorted(files))
    return last & files, f"none has changed since {passed[1]}, so these are the ones that changed last"


def content_hash(file: str) -> str:
    """It covers the configuration that the file is judged by."""
    names = (file, *CONFIGURATION) if is_cpp(file) else (file, SELF)
    return hashlib.sha256(b"\0".join(Path(name).read_bytes() for name in names)).hexdigest()


def output_if_failed(command: list[str]) -> Optional[str]:
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    return None if done.returncode == 0 else f"{command[0]}:\n{done.stdout}"


def report(output: Optional[str]) -> bool:
    if output is not None:
        print(output, flush=True)
    return output is None


def run(command: list[str]) -> bool:
    return report(output_if_failed(command))


def compiler_options(build: Path) -> list[str]:
    """The macros and header folders of all targets. Those of the sanitizers are left out."""
    entries = json.loads((build / "compile_commands.json").read_text("utf-8"))
    words = [word for command in {entry["command"].split(" -o ")[0] for entry in entries}
             for word in shlex.split(command)]
    options = {word for word in words if word.startswith(("-I", "-D")) and not word.startswith("-D__SANITIZE_")}
    options |= {word + folder for word, folder in zip(words, words[1:]) if word == "-isystem"}
    return ["-std=c++20", "-w", f"-I{os.getcwd()}", *sorted(options)]


def unit_of(file: str) -> str:
    """The files of a folder are read as one unit, as the build does."""
    folder = os.path.dirname(file)
    if folder in PROGRAM_FOLDERS or file.endswith("_main.cc"):
        return file
    return folder + ("_test" if file.endswith("_test.cc") else "")


def user_of(header: str) -> list[str]:
    """The source that is nearest to a header with templates, since most checks see only their instances."""
    if not re.search(r"\btemplate\b|[(,]\s*(const )?auto\b", Path(header).read_text("utf-8")):
        return []
    found = subprocess.run(["git", "grep", "--untracked", "-lF", f'#include "{header}"', "--", "*.cc"],
                           stdout=subprocess.PIPE, text=True).stdout.splitlines()
    return sorted(found, key=lambda source: -len(os.path.commonprefix([source, header])))[:1]


def tidy(files: set[str], everything: set[str], build: Path) -> set[str]:
    """Returns the files that have passed clang-tidy."""
    units: dict[str, set[str]] = defaultdict(set)
    vouches_for: dict[str, set[str]] = defaultdict(set)
    for file in files:
        for read in [file, *(user_of(file) if file.endswith(".h") else [])]:
            units[unit_of(read)].add(read)
            vouches_for[unit_of(read)].add(file)
    options = compiler_options(build)
    shown = "--header-filter=/(" + "|".join(sorted(files)) + ")$"

    with tempfile.TemporaryDirectory() as scratch, ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        if len(units) <= 2:
            options += ["-include", LIBRARIES]
        else:
            common = os.path.join(scratch, "common.pch")
            if not run(["clang++-19", *options, "-fpch-instantiate-templates", "-xc++-header", LIBRARIES,
                        "-o", common]):
                return set()
            options += ["-include-pch", common]

        def findings(name: str, members: set[str]) -> Optional[str]:
            unit = Path(scratch, name.replace("/", "-") + ".cc")
            unit.write_text("".join(f'#include "{file}"\n' for file in sorted(members)), "utf-8")
            return output_if_failed(["clang-tidy-19", "--quiet", "--config-file=.clang-tidy", shown, str(unit),
                                     "--", *options])

        def passes(name: str) -> bool:
            output = findings(name, units[name])
            whole = units[name] | {file for file in everything if is_cpp(file) and unit_of(file) == name}
            if output and "clang-diagnostic-error" in output and whole != units[name]:
                # In the build, a file may rely on what an earlier file of its unit includes.
                output = findings(name, whole)
            return report(output)

        failed = [name for name, passed in zip(units, pool.map(passes, units)) if not passed]
    return files.difference(*(vouches_for[name] for name in failed))


def lint_cpp(files: set[str], everything: set[str], build: Path) -> set[str]:
    """Returns the files that have passed."""
    unformatted = output_if_failed(["clang-format-19", "--dry-run", "--Werror", *sorted(files)])
    passed = tidy(files, everything, build)
    if report(unformatted):
        return passed
    return passed - (files.intersection(re.findall(r"^(\S+?):\d+", unformatted or "", re.M)) or files)


def mypy(files: set[str], build: Path) -> bool:
    """Runs once for the tests and once for the rest, and again only because it refuses two modules of one name."""
    runs: dict[tuple[bool, int], list[str]] = defaultdict(list)
    seen: dict[tuple[bool, str], int] = defaultdict(int)
    for file in sorted(files):
        is_test, module = file.startswith("tests/"), os.path.basename(file)
        runs[is_test, seen[is_test, module]].append(file)
        seen[is_test, module] += 1
    os.environ["MYPYPATH"] = "tests/e2e/fixture"
    return all([run([*MYPY, f"--cache-dir={build}/mypy/{'tests' if is_test else 'sources'}-{turn}",
                     *([] if is_test else ["--disallow-untyped-defs"]), *group])
                for (is_test, turn), group in runs.items()])


def lint_python(files: set[str], everything: set[str], build: Path) -> set[str]:
    """Returns the files that have passed. mypy sees all files, because a change can break those that import it."""
    checks = [run([*FLAKE8, *sorted(files)]), mypy({file for file in everything if file.endswith(".py")}, build)]
    return files if all(checks) else set()


def lint_pages(files: set[str], everything: set[str], build: Path) -> set[str]:
    """Returns the files that have passed. ESLint reads all pages, whichever file has changed."""
    command = ["env", f"QUORATE_BUILD_DIR={build}", "tests/e2e/demo/page/node", "tests/e2e/demo/page/lint.js"]
    return files if run(command) else set()


def lint(build: Path, whole: bool, only: Optional[list[str]] = None) -> int:
    everything = lintable_files()
    if only is not None:
        chosen, reason = everything.intersection(only), "as given"
    else:
        chosen, reason = (everything, "all") if whole else changed_files(everything)
    memory = build / "lint-passed.json"
    remembered: dict[str, str] = json.loads(memory.read_text("utf-8")) if memory.exists() else {}
    hashes = {file: content_hash(file) for file in chosen}
    due = {file for file in chosen if whole or remembered.get(file) != hashes[file]}
    print(f"{len(chosen)} files ({reason}); {len(chosen) - len(due)} of them have passed before", flush=True)

    skipped = {file for file in due if is_page(file) and shutil.which("npm") is None}
    if skipped:
        print("skipped: ESLint needs Node.js and npm")
    due -= skipped
    passed: set[str] = set()
    for linter, files in ((lint_pages, set(filter(is_page, due))),
                          (lint_python, {file for file in due if file.endswith(".py")}),
                          (lint_cpp, set(filter(is_cpp, due)))):
        passed |= linter(files, everything, build) if files else set()

    remembered = {file: value for file, value in remembered.items() if file not in due}
    memory.with_suffix(".new").write_text(json.dumps(remembered | {file: hashes[file] for file in passed}), "utf-8")
    memory.with_suffix(".new").replace(memory)
    print(f"{len(due)} files linted")
    return 1 if passed != due else SKIPPED if skipped and whole else 0


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=Path)
    parser.add_argument("--all", action="store_true")
    parser.add_argument("--only", nargs="*")
    parser.add_argument("--tidy-all", action="store_true")
    options = parser.parse_args()
    build = options.build.resolve()
    os.chdir(Path(__file__).resolve().parents[1])
    if options.tidy_all:
        files = git("ls-files", "*.cc", "*.h")
        return 0 if tidy(files, files, build) == files else 1
    if not is_known(RELEASED):
        print(f"needs commit {RELEASED}, to tell new files from old ones: git fetch --unshallow")
        return 1
    return lint(build, options.all, options.only)


if __name__ == "__main__":
    sys.exit(main())

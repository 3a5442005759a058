#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""examples.py [PAGE...]: runs the examples of these pages of the manual, or of all pages for users.
README.md in this folder tells authors how the examples are run.

Each page is translated into a shell script whose line numbers are the page's. The script runs in namespaces of its
own, so it can use the usual ports beside other tests, and its processes end with it.
"""

import os
import re
import shlex
import subprocess
import sys
import tempfile
import textwrap
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from typing import Iterator

from script import CALLERS_FOLDER, ROOT, needs, skip
from servers import SLOWER

HERE = Path(__file__).resolve().parent
SECONDS_PER_PAGE = 90 * SLOWER
PAGES_AT_ONCE = 4
ISOLATE = ["unshare", "--net", "--pid", "--mount-proc", "--kill-child"]
if os.geteuid() != 0:
    ISOLATE += ["--map-current-user", "--keep-caps"]

PIECE = re.compile(r"^ *```(?P<language>\w*)\n(?P<code>.*?)^ *```$"
                   r"|<!-- *(?P<directive>[a-z ]+?)(?::(?P<argument>.*?))? *-->", re.M | re.S)
SERVER = re.compile(r"\s*quorate (start|demo .*--no-psql)\b(?!.*--help)")
SANITIZER_REPORT = re.compile(r"(ERROR|WARNING): [A-Za-z]*Sanitizer|: runtime error: ")


class BadPage(Exception):
    pass


@dataclass
class Step:
    kind: str  # sql, sh, cluster or postgresql
    line: int  # the line of the page on which `text` begins
    text: str


def steps_of(page: str) -> Iterator[Step]:
    is_excused = False
    for piece in PIECE.finditer(page):
        line = page.count("\n", 0, piece.start()) + 1
        language, directive, argument = piece["language"], piece["directive"], piece["argument"] or ""
        if directive in ("not run", "page not run") and not argument.strip():
            raise BadPage(f"line {line}: give the reason after `{directive}:`")
        if directive == "page not run":
            return
        if directive in ("sql", "sh", "cluster", "postgresql"):
            yield Step(directive, line, argument.lstrip(" "))
        elif language in ("", "bash", "shell", "console", "psql") and not is_excused:
            raise BadPage(f"line {line}: mark this block as sql, sh or text")
        elif language in ("sql", "sh") and not is_excused:
            yield Step(language, line + 1, textwrap.dedent(piece["code"]).rstrip("\n"))
        is_excused = directive == "not run"


def as_typed(commands: str) -> str:
    """Does what a reader does: gives each server a terminal, waits until it is up, and expects announced failures."""
    lines = []
    for command in re.split(r"(?<!\\)\n", commands):
        bare = re.sub(r"\s+# .*", "", command)
        if re.search(r"\s# fails\b", command):
            command = f"if {bare}; then fail 'line' $LINENO 'should have failed'; fi"
        elif SERVER.match(bare.replace("\\\n", "")):
            command = f"{bare.rstrip('& ')} & await_server $!"
        elif re.match(r"\s*quorate init\b", bare):
            command = f"{bare}; await_sql"
        lines.append(command)
    return "\n".join(lines)


def script_of(steps: list[Step], work: Path) -> str:
    """Returns the page's script, and writes the SQL of each psql session into a file in `work`."""
    starts_servers = any(SERVER.match(line) for step in steps if step.kind == "sh" for line in step.text.splitlines())
    script = f"source {shlex.quote(str(HERE / 'page.bash'))}; "
    if not starts_servers and all(step.kind != "cluster" for step in steps):
        script += "cluster single; "
    session = None
    for step in steps:
        script += "\n" * (step.line - 1 - script.count("\n"))
        if step.kind == "sql":
            if session is None:
                session = work / f"{step.line}.sql"
                session.touch()
                script += f"run_sql {session.name}; "
            before = session.read_text()
            session.write_text(before + "\n" * (step.line - 1 - before.count("\n")) + step.text + "\n")
        else:
            session = None
            script += (as_typed(step.text) if step.kind == "sh" else f"{step.kind} {step.text}") + "\n"
    return script + "\npassed\n"


def run(page: Path) -> tuple[bool, str]:
    """Returns whether the page's examples passed, and what they printed."""
    try:
        steps = list(steps_of(page.read_text()))
    except BadPage as error:
        return False, str(error)
    if not steps:
        return True, ""
    with tempfile.TemporaryDirectory() as directory:
        work = Path(directory)
        (work / "page").write_text(script_of(steps, work))
        limit = ["timeout", "--foreground", "--signal=KILL", str(SECONDS_PER_PAGE)]
        with open(work / "output", "w") as output:
            status = subprocess.run([*limit, *ISOLATE, "bash", "page"], cwd=work, stdin=subprocess.DEVNULL,
                                    stdout=output, stderr=output).returncode
        printed = (work / "output").read_text(errors="replace")
        if status == 128 + 9:
            printed += f"FAILED: not finished after {SECONDS_PER_PAGE} s\n"
        return (work / "passed").exists() and not SANITIZER_REPORT.search(printed), printed


def check(page: Path) -> bool:
    began = time.monotonic()
    passed, printed = run(page)
    lines = printed.splitlines()
    shown = lines if os.environ.get("VERBOSE") or SANITIZER_REPORT.search(printed) else [] if passed else lines[-40:]
    verdict = f"{'passed' if passed else 'FAILED'}: {os.path.relpath(page, ROOT)} ({time.monotonic() - began:.1f} s)"
    print("\n    ".join([verdict, *shown]), flush=True)
    return passed


def main() -> int:
    needs("pg_isready", "ip", "ss", "unshare")
    if subprocess.run([*ISOLATE, "true"]).returncode != 0:
        skip("no network and process namespaces here")
    pages = [(CALLERS_FOLDER / name).resolve() for name in sys.argv[1:]] or [ROOT / "README.md"] + [
        page for page in sorted(ROOT.glob("docs/**/*.md")) if page.parent.name not in ("dev", "decisions")]
    with ThreadPoolExecutor(PAGES_AT_ONCE) as pool:
        return 0 if all(list(pool.map(check, pages))) else 1


if __name__ == "__main__":
    sys.exit(main())

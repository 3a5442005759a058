"""The tracked file that has the latest verdict of each job. tests/lint.py reads its row `lint`."""

from dataclasses import dataclass
from pathlib import Path
from typing import Optional

PATH = Path("tests/soak/result.txt")
PASSED, FAILED, SKIPPED, NOT_RUN = "passed", "FAILED", "skipped", "not-run"
HEADER = """\
# The latest verdict of each job. `./dev soak` writes this file, and docs/dev/testing.md explains it.
# Columns: job, verdict, commit, seed, seconds, and a hash of the job's command and of the files that touch it.
"""


@dataclass(frozen=True)
class Row:
    verdict: str = NOT_RUN
    commit: str = "-"
    seed: Optional[int] = None
    seconds: Optional[int] = None
    fingerprint: str = "-"


def number(text: str) -> Optional[int]:
    return None if text == "-" else int(text)


def line(name: str, row: Row) -> str:
    seed, seconds = ("-" if value is None else value for value in (row.seed, row.seconds))
    return f"{name:40} {row.verdict:7} {row.commit:16} {seed:>9} {seconds:>5} {row.fingerprint}"


def read() -> dict[str, Row]:
    rows = {}
    for text in PATH.read_text("utf-8").splitlines() if PATH.exists() else []:
        if not text.strip() or text.startswith("#"):
            continue
        try:
            name, verdict, commit, seed, seconds, fingerprint = text.split()
            rows[name] = Row(verdict, commit, number(seed), number(seconds), fingerprint)
        except ValueError:
            raise SystemExit(f"{PATH} has a line that is not the row of a job: {text}") from None
    return rows


def write(sections: dict[str, dict[str, Row]], scratch: Path) -> None:
    """The file is replaced in one step, so that a soak that is killed leaves it whole."""
    text = HEADER
    for title, rows in sections.items():
        if rows:
            text += f"\n# {title}\n" + "".join(line(name, rows[name]) + "\n" for name in sorted(rows))
    new = scratch / "result.new"
    new.write_text(text, "utf-8")
    try:
        new.replace(PATH)
    except OSError:  # The build directory is on another file system.
        PATH.write_text(text, "utf-8")

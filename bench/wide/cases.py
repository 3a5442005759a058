"""The files of cases, whose format README.md describes."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from protocol import Connection, Row

ONCE = ("once", "copy", "shell", "restart")
REPEATED = ("prepared", "unprepared", "literal", "pipelined", "generated", "connect")


@dataclass
class Section:
    kind: str
    argument: str
    body: str


@dataclass
class Case:
    name: str
    sections: list[Section]

    def header(self, kind: str, default: str = "") -> str:
        return next((s.argument for s in self.sections if s.kind == kind), default)

    def filled(self, kinds: Sequence[str], n: int, base: int = 0) -> list[Section]:
        def fill(text: str) -> str:
            return text.replace("{n}", str(n)).replace("{base}", str(base))

        return [Section(s.kind, fill(s.argument), fill(s.body)) for s in self.sections if s.kind in kinds]


def read_cases(path: Path) -> Iterator[Case]:
    for block in re.split(r"^(?=-- name: )", path.read_text(), flags=re.M)[1:]:
        parts = re.findall(r"^-- ([a-z]+):(.*)\n((?:(?!-- [a-z]+:).*\n)*)", block, flags=re.M)
        sections = [Section(kind, argument.strip(), re.sub(r"^--.*\n", "", body, flags=re.M).strip()) for kind,
                    argument, body in parts]
        yield Case(sections[0].argument, sections[1:])


def statements_of(section: Section) -> list[str]:
    """A semicolon at the end of a line ends a statement, unless an indented line or `END` follows."""
    return [sql for sql in re.split(r";\n(?![ \t]|END|BEGIN\n|EXCEPTION)", section.body + "\n") if sql.strip()]


@dataclass
class Step:
    """A timed section with its arguments, which PostgreSQL has computed for both servers."""

    section: Section
    rows: list[Row] = field(default_factory=list)
    feed: bytes = b""

    @staticmethod
    def of(section: Section, source: Connection, base: int) -> Step:
        if section.kind == "copy":
            return Step(section, feed=b"".join(source.run(section.argument)))
        if section.kind in ONCE:
            return Step(section)
        count, _, values = section.argument.partition("|")
        values = section.body if section.kind == "generated" else values
        numbers = f"generate_series(1, {count}) j, LATERAL (SELECT {base} + j AS i) k"
        return Step(section, source.table(f"SELECT {values} FROM {numbers} ORDER BY k.i"))


def renumbered(sql: str) -> tuple[str, list[int]]:
    """The statement with its parameters numbered without gaps, and the columns of the arguments that it takes."""
    used = sorted({int(k) for k in re.findall(r"\$(\d+)", sql)})
    return re.sub(r"\$(\d+)", lambda m: f"${used.index(int(m[1])) + 1}", sql), [k - 1 for k in used]


def with_literals(sql: str, row: Row) -> str:
    return re.sub(r"\$(\d+)", lambda m: "'" + str(row[int(m[1]) - 1]).replace("'", "''") + "'", sql)

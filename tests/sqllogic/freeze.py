#!/usr/bin/env python3
"""Writes PostgreSQL's answers into the scripts of this folder; sql/sqllogic_test.cc compares them with ours.

    freeze.py "host=... port=... user=postgres" FILE...

A script is a list of blocks separated by empty lines: comments (# or --), a statement, a line "----", the answer.
A new block needs no answer and may hold several statements, each ending its line with a semicolon.
Each script runs in one session, in a new database. Its extension selects the notation of the answers:

    .txt  column names and type OIDs, rows (sorted if there is no ORDER BY), the tag, all fields of an error
    .slt  what psql -At prints: rows in the order received, an error with its detail and hint
"""
import ctypes
import ctypes.util
import os
import re
import sys
from dataclasses import dataclass, field
from pathlib import Path

pq = ctypes.CDLL(ctypes.util.find_library("pq"))
for function in (pq.PQconnectdb, pq.PQexec):
    function.restype = ctypes.c_void_p
for function in (pq.PQresultErrorField, pq.PQfname, pq.PQgetvalue, pq.PQcmdStatus, pq.PQerrorMessage):
    function.restype = ctypes.c_char_p
NoticeReceiver = ctypes.CFUNCTYPE(None, ctypes.c_void_p, ctypes.c_void_p)
COMMAND_OK, TUPLES_OK = 1, 2
LABELS = {"D": "DETAIL", "H": "HINT", "P": "POSITION", "s": "SCHEMA", "t": "TABLE", "c": "COLUMN", "n": "CONSTRAINT"}

Report = dict[str, str]  # the fields of an error or notice, by their codes in the protocol


def read_report(result: ctypes.c_void_p) -> Report:
    return {code: (pq.PQresultErrorField(result, ord(code)) or b"").decode() for code in ["V", "C", "M", *LABELS]}


def short_report(report: Report) -> list[str]:
    return ["{V}:  {C}: {M}".format(**report)] + [f"{LABELS[code]}:  {report[code]}" for code in "DH" if report[code]]


@dataclass
class Answer:
    """The counterpart of sql/testing/answer.h."""

    notices: list[Report]
    error: Report | None = None
    columns: str | None = None
    rows: list[str] = field(default_factory=list)
    tag: str = ""

    def full_text(self, sort_rows: bool) -> list[str]:
        lines = ["NOTICE " + notice["M"] for notice in self.notices]
        if self.error:
            lines.append("ERROR {C}: {M}".format(**self.error))
            return lines + [f"{label}: {self.error[code]}" for code, label in LABELS.items() if self.error[code]]
        if self.columns is not None:
            lines.append(self.columns)
        rows = [row or "''" for row in self.rows]
        return lines + (sorted(rows) if sort_rows else rows) + [self.tag]

    def short_text(self) -> list[str]:
        lines = [line for notice in self.notices for line in short_report(notice)]
        if self.error:
            return lines + short_report(self.error)
        return lines + self.rows + ([] if self.columns is not None and self.tag.startswith("SELECT") else [self.tag])


class Connection:
    def __init__(self, conninfo: str) -> None:
        self.handle = ctypes.c_void_p(pq.PQconnectdb(conninfo.encode()))
        if pq.PQstatus(self.handle) != 0:
            sys.exit(pq.PQerrorMessage(self.handle).decode())
        self.notices: list[Report] = []
        self.receiver = NoticeReceiver(lambda _, result: self.notices.append(read_report(ctypes.c_void_p(result))))
        pq.PQsetNoticeReceiver(self.handle, self.receiver, None)

    def close(self) -> None:
        pq.PQfinish(self.handle)

    def run(self, sql: str) -> Answer:
        self.notices = []
        result = ctypes.c_void_p(pq.PQexec(self.handle, sql.encode()))
        answer = Answer(self.notices)
        status = pq.PQresultStatus(result)
        if status in (COMMAND_OK, TUPLES_OK):
            answer.tag = pq.PQcmdStatus(result).decode()
        else:
            answer.error = read_report(result)
        if status == TUPLES_OK:
            columns = range(pq.PQnfields(result))
            answer.columns = "|".join(f"{pq.PQfname(result, c).decode()}:{pq.PQftype(result, c)}" for c in columns)
            for row in range(pq.PQntuples(result)):
                values = (b"NULL" if pq.PQgetisnull(result, row, c) else pq.PQgetvalue(result, row, c) for c in columns)
                answer.rows.append(b"|".join(values).decode())
        pq.PQclear(result)
        return answer


def freeze(connection: Connection, path: Path) -> None:
    out = []
    for block in re.split(r"\n\n+", path.read_text(encoding="utf-8").strip("\n")):
        head, separator, _ = (block + "\n").partition("\n----\n")
        lines = head.rstrip("\n").split("\n")
        comments = []
        while lines and lines[0].startswith(("#", "--")):
            comments.append(lines.pop(0))
        text = "\n".join(lines).rstrip(";")
        if not text:
            out.append(block)
            continue
        for sql in [text] if separator else text.split(";\n"):
            answer = connection.run(sql)
            printed = answer.short_text() if path.suffix == ".slt" else answer.full_text("order by" not in sql.lower())
            out.append("\n".join([*comments, sql, "----", *printed]).rstrip("\n"))
            comments = []
    path.write_text("\n\n".join(out) + "\n", encoding="utf-8")


def main() -> None:
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    conninfo, database = sys.argv[1], f"quorate_freeze_{os.getpid()}"
    admin = Connection(conninfo)
    for name in sys.argv[2:]:
        if error := admin.run(f"CREATE DATABASE {database} TEMPLATE template0").error:
            sys.exit(error["M"])
        connection = Connection(f"{conninfo} dbname={database}")
        try:
            freeze(connection, Path(name))
        finally:
            connection.close()
            admin.run(f"DROP DATABASE {database}")
    admin.close()


if __name__ == "__main__":
    main()

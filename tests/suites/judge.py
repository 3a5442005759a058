#!/usr/bin/env python3
"""Compares the outcomes of a suite's tests with its list of expected failures. README.md describes that list."""

import argparse
import re
import sys
from dataclasses import dataclass, field
from pathlib import Path
from typing import Iterable, Iterator, NamedTuple
from xml.etree import ElementTree

# The tests under these headings must fail. When one no longer does, its line has to leave the list.
ALWAYS = ("refused", "differs")
# The tests under these headings may pass, by chance or with other versions of their libraries.
SOMETIMES = ("order of storage", "fails on PostgreSQL too", "depends on timing")


class Outcome(NamedTuple):
    verdict: str  # ok, skip or FAIL
    test: str
    message: str


@dataclass
class Expected:
    passes: int = 0  # With fewer, the suite has stopped early or has skipped tests that it used to run.
    reasons: dict[str, str] = field(default_factory=dict)  # by the pattern of a test's name


def read_junit(text: str) -> Iterator[Outcome]:
    for case in ElementTree.fromstring(text).iter("testcase"):
        name = f"{case.get('classname')}.{case.get('name')}"
        failures = case.findall("failure") + case.findall("error")
        notes = failures + case.findall("skipped")
        message = (notes[0].get("message") or notes[0].text or "") if notes else ""
        yield Outcome("FAIL" if failures else "skip" if notes else "ok", name, message)


def read_tsv(text: str) -> Iterator[Outcome]:
    return (Outcome(*line.split("\t", 2)) for line in text.split("\n") if line)


def read_go(text: str) -> Iterator[Outcome]:
    """Reads the output of -test.v. A test with its subtests counts once."""
    for name, output in re.findall(r"^=== TEST (\S+)\n(.*?)(?=^=== TEST |\Z)", text, re.DOTALL | re.MULTILINE):
        if not re.search("^PASS$", output, re.MULTILINE):
            yield Outcome("FAIL", name, re.sub(r"(?m)^\s*(=== |--- PASS).*\n", "", output))
        else:
            yield Outcome("skip" if re.search("^--- SKIP", output, re.MULTILINE) else "ok", name, "")


READERS = {"junit": read_junit, "tsv": read_tsv, "go": read_go}


def merged(outcomes: Iterable[Outcome]) -> list[Outcome]:
    """A test that is reported several times has failed if any of its reports says so."""
    by_test: dict[str, Outcome] = {}
    for verdict, test, message in outcomes:
        name = " ".join(test.split())
        if name not in by_test or by_test[name].verdict != "FAIL":
            by_test[name] = Outcome(verdict, name, " ".join(message.split())[:500])
    return [by_test[name] for name in sorted(by_test)]


def read_expected(text: str) -> Expected:
    expected, reason = Expected(), ""
    for line in text.splitlines():
        if passes := re.fullmatch(r"At least (\d+) tests pass\.", line):
            expected.passes = int(passes[1])
        elif line.startswith("  ") and reason:
            expected.reasons[line.strip()] = reason
        elif line.partition(":")[0] in ALWAYS + SOMETIMES:
            reason = line
        elif line:
            raise ValueError(f"neither a known reason nor a test under one: {line}")
    return expected


def matches(pattern: str, test: str) -> bool:
    return re.fullmatch(".*".join(map(re.escape, pattern.split("*"))), test) is not None


def complaints(outcomes: list[Outcome], expected: Expected, partial: bool) -> Iterator[str]:
    failed = [outcome for outcome in outcomes if outcome.verdict == "FAIL"]
    for _, test, message in failed:
        if not any(matches(pattern, test) for pattern in expected.reasons):
            yield f"{test}: {message}"
    passed = sum(outcome.verdict == "ok" for outcome in outcomes)
    least = 1 if partial else expected.passes
    if passed < least:
        yield f"{passed} tests passed, but at least {least} must"
    if partial:
        return
    for pattern, reason in expected.reasons.items():
        if reason.startswith(ALWAYS) and not any(matches(pattern, outcome.test) for outcome in failed):
            yield f"{pattern} no longer fails; remove it from the list"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--partial", action="store_true", help="only a part of the suite has run")
    parser.add_argument("format", choices=READERS)
    parser.add_argument("outcomes", type=Path, help="what the suite wrote")
    parser.add_argument("expected", type=Path, help="the list of expected failures")
    parser.add_argument("table", type=Path, help="receives the outcome of each test")
    arguments = parser.parse_args()
    name = arguments.expected.stem
    if not arguments.outcomes.exists():
        print(f"{name}: no test has run")
        return 1
    outcomes = merged(READERS[arguments.format](arguments.outcomes.read_text("utf-8", "replace")))
    arguments.table.write_text("".join("\t".join(outcome) + "\n" for outcome in outcomes), "utf-8")
    wrong = list(complaints(outcomes, read_expected(arguments.expected.read_text("utf-8")), arguments.partial))
    for complaint in wrong:
        print("FAIL ", complaint)
    passed, failed, skipped = (sum(outcome.verdict == v for outcome in outcomes) for v in ("ok", "FAIL", "skip"))
    print(f"{name}: {passed} passed, {failed} failed, {skipped} skipped; {len(wrong)} unexpected")
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())

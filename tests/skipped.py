"""Tells what a run of ctest skipped, and why: skipped.py JUNIT_FILE

A script gives each reason in a line `skipped: REASON`, and leaves with 77 if it is skipped as a whole.
"""

import re
import sys
from collections import Counter
from typing import Iterator
from xml.etree import ElementTree

SCRIPT_SKIP = re.compile(r"^skipped: (.*)", re.MULTILINE)
GOOGLETEST_SKIP = re.compile(r"^\S+:\d+: Skipped\n(?:(?!\[|\S+:\d+: )(.*))?", re.MULTILINE)
NO_REASON = "no reason given"


def skips(test: ElementTree.Element) -> Iterator[str]:
    name, output = test.get("name"), test.findtext("system-out", "")
    reasons = SCRIPT_SKIP.findall(output)
    if test.find("skipped") is not None:
        yield f"{name}: {'; '.join(reasons) or NO_REASON}"
        return
    for reason in reasons:
        yield f"{name}, in part: {reason}"
    for reason, cases in Counter(GOOGLETEST_SKIP.findall(output)).items():
        yield f"{name}, {cases} {'case' if cases == 1 else 'cases'}: {reason or NO_REASON}"


def main() -> None:
    lines = [line for test in ElementTree.parse(sys.argv[1]).iter("testcase") for line in skips(test)]
    print("\n  ".join(["Skipped:", *lines]) if lines else "Nothing was skipped.")


if __name__ == "__main__":
    main()

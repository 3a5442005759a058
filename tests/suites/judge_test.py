#!/usr/bin/env python3
"""A suite must fail for a new failure, for an expected failure that is gone, and when it stops early."""

import unittest
from pathlib import Path

import judge

LIST = """At least 2 tests pass.

refused: rules
  rule[*]

order of storage: it reads without ORDER BY
  unordered
"""


def complaints(outcomes, partial=False):
    lines = "".join(f"{verdict}\t{test}\twhy\n" for verdict, test in map(str.split, outcomes.split(", ")))
    return list(judge.complaints(judge.merged(judge.read_tsv(lines)), judge.read_expected(LIST), partial))


class JudgeTest(unittest.TestCase):
    def test_expected_failures_pass(self):
        self.assertEqual(complaints("ok a, ok b, FAIL rule[1], FAIL unordered"), [])
        self.assertEqual(complaints("ok a, ok unordered, FAIL rule[1]"), [])

    def test_a_new_failure_counts_even_if_a_part_of_the_test_passed(self):
        self.assertEqual(complaints("ok a, ok b, FAIL rule[1], FAIL rule1, ok rule1"), ["rule1: why"])

    def test_a_mended_test_must_leave_the_list(self):
        self.assertEqual(complaints("ok a, ok rule[1]"), ["rule[*] no longer fails; remove it from the list"])

    def test_too_few_tests_fail_the_suite(self):
        self.assertEqual(complaints("ok a, skip b, FAIL rule[1]"), ["1 tests passed, but at least 2 must"])
        self.assertEqual(complaints("ok a", partial=True), [])
        self.assertEqual(complaints("skip a", partial=True), ["0 tests passed, but at least 1 must"])

    def test_each_format_tells_failures_from_skips(self):
        junit = """<t><testcase classname="c" name="a"/><testcase classname="c" name="b"><error/></testcase>
                   <testcase classname="c" name="c"><skipped/></testcase></t>"""
        go = "=== TEST a\n--- PASS: a\nPASS\n=== TEST b\npanic: b\n=== TEST c\n--- SKIP: c\nPASS\n"
        for outcomes in judge.read_junit(junit), judge.read_go(go):
            self.assertEqual([outcome.verdict for outcome in outcomes], ["ok", "FAIL", "skip"])

    def test_each_suite_has_a_list_with_known_reasons(self):
        self.assertRaises(ValueError, judge.read_expected, "flaky: sometimes\n  a\n")
        for script in Path(__file__).parent.glob("*.sh"):
            if script.name != "run.sh":
                self.assertGreater(judge.read_expected(script.with_suffix(".failures").read_text()).passes, 100)


if __name__ == "__main__":
    unittest.main()

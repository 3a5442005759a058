"""Tests which files the quick build takes out of their units, and which tests `./dev test PATH` chooses."""

import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from select_tests import select

EDITED = Path(__file__).resolve().parents[1] / "cmake/edited.py"
TABLE = """sql_test | sql | sql_test
sql_test | tests/sqllogic | sql_test
range_test | range | range_test
e2e_wire | tests/e2e/clients/wire.sh tests/e2e/clients/wire | e2e_programs
"""


class Selection(unittest.TestCase):
    def test_a_file_chooses_the_tests_of_its_folder(self):
        self.assertEqual(select(TABLE, ["sql/plan/plan.h"]), (["sql_test"], ["sql_test"]))

    def test_a_folder_chooses_the_tests_in_it(self):
        self.assertEqual(select(TABLE, ["tests/e2e", "range"]),
                         (["range_test", "e2e_wire"], ["e2e_programs", "range_test"]))

    def test_a_common_beginning_of_names_chooses_nothing(self):
        self.assertEqual(select(TABLE, ["sqlite", "tests/e2e/clients/wire_client.cc"]), ([], []))


class EditedFiles(unittest.TestCase):
    def setUp(self):
        self.top = Path(self.enterContext(tempfile.TemporaryDirectory()))
        subprocess.run(["git", "init", "-q"], cwd=self.top, check=True)
        self.assertEqual(self.build_after_saving("old.cc"), [])

    def build_after_saving(self, *names):
        """Explicit times make the order certain, whatever the resolution of the file system's clock."""
        for path in self.top.rglob("*.cc"):
            os.utime(path, (1, 1))
        for path in self.top.glob("build/edited-history.txt"):
            os.utime(path, (2, 2))
        for name in names:
            (self.top / name).touch()
        subprocess.run([sys.executable, EDITED, "build"], cwd=self.top, check=True)
        return (self.top / "build/edited.txt").read_text().split()

    def test_a_second_edit_does_not_make_cmake_run_again(self):
        self.assertEqual(self.build_after_saving("a.cc", "b.cc", "a.h"), ["a.cc", "b.cc"])
        listed = self.top / "build/edited.txt"
        os.utime(listed, (3, 3))
        self.assertEqual(self.build_after_saving("a.cc"), ["a.cc", "b.cc"])
        self.assertEqual(listed.stat().st_mtime, 3)

    def test_a_sweeping_change_keeps_the_units(self):
        self.assertEqual(self.build_after_saving(*(f"{n}.cc" for n in range(5))), [])

    def test_the_file_that_was_saved_longest_ago_returns_to_its_unit(self):
        for names in "a", "bcde", "fghi", "jkl", "a", "m":
            listed = self.build_after_saving(*(f"{name}.cc" for name in names))
        self.assertEqual("".join(name[0] for name in listed), "acdefghijklm")


if __name__ == "__main__":
    unittest.main()

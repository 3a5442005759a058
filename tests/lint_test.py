#!/usr/bin/env python3
"""lint.py must not skip a file that may fail. These tests run the real linters in a small repository."""

import contextlib
import io
import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import lint

ROOT = Path(__file__).resolve().parents[1]
GOOD = "int {}() { return 1; }\n"
BAD = "int {}() { return sizeof(sizeof(int)); }\n"


def write(name, text):
    Path(name).parent.mkdir(parents=True, exist_ok=True)
    Path(name).write_text(text.replace("{}", Path(name).stem))


def commit():
    lint.git("add", "--all")
    lint.git("-c", "user.name=test", "-c", "user.email=test@example.org", "commit", "--message=change")
    return lint.git("rev-parse", "--short", "HEAD").pop()


class LintTest(unittest.TestCase):
    def setUp(self):
        os.chdir(self.enterContext(tempfile.TemporaryDirectory()))
        self.addCleanup(os.chdir, "/")
        subprocess.run(["git", "init", "--quiet", "--initial-branch=main"], check=True)
        for name in lint.CONFIGURATION:
            shutil.copy(ROOT / name, name)
        write(".gitignore", "build/\n")
        write("build/compile_commands.json", '[{"command": "g++ -DONE=1 -o a.o -c a.cc"}]')
        write(lint.LIBRARIES, "")
        write(lint.SELF, "")
        write("a/old.cc", BAD)
        self.enterContext(mock.patch.object(lint, "RELEASED", commit()))
        # The record claims a pass that this file would have prevented, so its finding shows when it is read.
        write("a/unchanged.cc", "long {}() { return sizeof(42); }\n")
        self.record("passed", commit())

    def record(self, verdict, at):
        write(lint.RECORD, f"lint  {verdict}  {at}  -  700\n")

    def lint(self, whole=False):
        """The exit code, and the number of files that were read."""
        with contextlib.redirect_stdout(io.StringIO()) as out:
            code = lint.lint(Path("build").resolve(), whole)
        self.output = out.getvalue()
        return code, int(self.output.splitlines()[-1].split()[0])

    def test_committed_changes_are_read_and_a_pass_is_remembered(self):
        write("a/first.cc", GOOD)
        write("a/second.cc", GOOD)
        write("a/old.cc", BAD + "\n")
        commit()
        self.assertEqual(self.lint(), (0, 2))
        self.assertEqual(self.lint(), (0, 0))
        for text, finding in (BAD, "bugprone-sizeof"), ("int  {}();\n", "clang-format"):
            write("a/second.cc", text)
            for _ in range(2):
                self.assertEqual(self.lint(), (1, 1))
                self.assertIn(finding, self.output)
        self.assertEqual(self.lint(whole=True), (1, 3))

    def test_everything_is_read_without_a_pass_that_still_holds(self):
        head = commit()
        write("b/added.cc", GOOD)
        self.assertEqual(self.lint(), (0, 1))
        for verdict, at in ("passed", "0123abcd"), ("FAILED", head):
            self.record(verdict, at)
            self.assertEqual(self.lint(), (1, 1))
            self.assertIn("a/unchanged.cc", self.output)
        self.record("passed", head)
        write(".clang-tidy", Path(".clang-tidy").read_text() + "# changed\n")
        self.assertEqual(self.lint(), (1, 2))

    def test_a_clone_without_changes_reads_the_files_that_changed_last(self):
        write("a/last.cc", GOOD)
        self.record("passed", commit())
        commit()
        self.assertEqual(self.lint(), (0, 1))

    def test_a_template_of_a_changed_header_is_instantiated(self):
        header = "#pragma once\ntemplate <class T>\nlong size(T* t) {\n  return %s;\n}\n"
        write("a/size.h", header % "*t")
        write("b/user.cc", '#include "a/size.h"\nstruct S {\n  int i;\n};\nlong use(S* s) { return size(s); }\n')
        self.record("passed", commit())
        write("a/size.h", header % "t->missing")
        self.assertEqual(self.lint(), (1, 1))
        self.assertIn("a/size.h:4", self.output)
        write("a/size.h", header % "t->i")
        self.assertEqual(self.lint(), (0, 1))

    def test_a_changed_module_is_checked_against_those_that_import_it(self):
        write("tools/one.py", "ONE = 1\n")
        write("tools/two.py", "import one\nTWO = one.ONE + 1\n")
        self.record("passed", commit())
        write("tools/one.py", 'ONE = "1"\n')
        self.assertEqual(self.lint(), (1, 1))
        self.assertIn("tools/two.py:2", self.output)


if __name__ == "__main__":
    unittest.main()

"""The end of `./dev test`: a copy of ./dev runs the real ctest on a few scripts."""

import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
FIXTURE = f"source '{ROOT}/tests/e2e/fixture/script.bash'\n"
# As GoogleTest prints them with --gtest_brief.
GOOGLETEST = """./a_test.cc:41: Skipped
no ext4 here
./a_test.cc:41: Skipped
no ext4 here
./a_test.cc:50: Skipped
./a_test.cc:51: Skipped

[==========] 9 tests from 1 test suite ran. (1 ms total)
[  SKIPPED ] 4 tests.
"""


def dev_test(**scripts):
    """The exit code, and the summary of what was skipped. Nothing is installed or built."""
    with tempfile.TemporaryDirectory() as folder:
        top = Path(folder)
        for name in "bin", "build", "cmake", "tests":
            (top / name).mkdir()
        for name in "dev", "tests/skipped.py", "tests/slowest.py":
            shutil.copy(ROOT / name, top / name)
        for name in [*ROOT.glob("cmake/debian-packages*.txt"), ROOT / "cmake/progress.py", ROOT / "cmake/edited.py"]:
            (top / "cmake" / name.name).touch()
        for name in "cmake", "ninja":
            (top / "bin" / name).symlink_to(shutil.which("true"))
        with open(top / "build/CTestTestfile.cmake", "w") as tests:
            for name, text in scripts.items():
                (top / name).write_text(text)
                print(f'add_test({name} bash "{top / name}")', file=tests)
                print(f"set_tests_properties({name} PROPERTIES SKIP_RETURN_CODE 77)", file=tests)
        done = subprocess.run([top / "dev", "test"], capture_output=True, text=True, timeout=60,
                              env={"PATH": f"{top}/bin:{os.environ['PATH']}"})
    *lines, phases = done.stdout.splitlines()
    assert phases.startswith("Minutes: installing"), done.stdout
    assert ("Slowest tests:" in lines) == (len(scripts) > 1), done.stdout
    return done.returncode, lines[lines.index("Skipped:") + 1:] if "Skipped:" in lines else lines[-1:]


class Summary(unittest.TestCase):
    def test_nothing_skipped(self):
        self.assertEqual(dev_test(fine="echo row 1 skipped: locked"), (0, ["Nothing was skipped."]))

    def test_each_kind_of_skip_has_its_reason(self):
        code, lines = dev_test(whole=FIXTURE + "needs bash no-such-program; exit 1",
                               silent="exit 77",
                               part=FIXTURE + "seq 20000; skip_part 'one <check> needs root'",
                               cases=f"cat <<'END'\n{GOOGLETEST}END")
        self.assertEqual(code, 0)
        self.assertCountEqual(lines, ["  whole: no no-such-program on this machine",
                                      "  silent: no reason given",
                                      "  part, in part: one <check> needs root",
                                      "  cases, 2 cases: no ext4 here",
                                      "  cases, 2 cases: no reason given"])

    def test_a_failure_keeps_its_exit_code_and_the_summary(self):
        code, lines = dev_test(broken="exit 1", whole=FIXTURE + "skip why")
        self.assertNotEqual(code, 0)
        self.assertEqual(lines, ["  whole: why"])


if __name__ == "__main__":
    unittest.main()

#!/usr/bin/env python3
"""Which jobs are due, their order and their verdicts, with small commands in a repository of its own."""

import contextlib
import io
import os
import shutil
import tempfile
import unittest
from pathlib import Path

import record
from record import FAILED, NOT_RUN, PASSED, SKIPPED, Row
from scheduler import Job, Soak, minutes_of
from sources import git


def job(name, then="true", half=1, **options):
    return Job(name, f"echo {name} >>build/ran; {then}", half=half, **options)


def build(name, then="true"):
    return job(name, then, half=None, alone=True, is_build=True)


def write(name, text="text"):
    Path(name).parent.mkdir(parents=True, exist_ok=True)
    Path(name).write_text(text)


def commit(*options):
    git("add", "--all")
    git("-c", "user.name=test", "-c", "user.email=test@example.org", "commit", "--message=change", *options)
    return git("rev-parse", "--short=8", "HEAD")


def verdicts():
    return {name: row.verdict for name, row in record.read().items()}


class SchedulerTest(unittest.TestCase):
    def setUp(self):
        os.chdir(self.enterContext(tempfile.TemporaryDirectory()))
        self.addCleanup(os.chdir, "/")
        self.enterContext(contextlib.redirect_stdout(io.StringIO()))
        git("init", "--initial-branch=main")
        write(".gitignore", "build/\n")
        write(record.PATH, "")
        self.head = commit()

    def soak(self, *jobs, seconds=600, cores=1, ends_at=None, order=Soak.in_table_order):
        """The names of the jobs that started. The time is up as soon as the file `ends_at` exists."""
        write("build/ran", "")
        soak = Soak(list(jobs), Path("build"), seconds, cores)
        poll = soak.poll

        def poll_with_deadline():
            if ends_at and Path(ends_at).exists():
                soak.deadline = 0
            return poll()

        setattr(soak, "poll", poll_with_deadline)
        soak.run(order(soak, list(jobs)))
        self.summary = soak.summary(list(jobs))
        return Path("build/ran").read_text().split()

    def test_a_pass_holds_until_a_file_that_touches_the_job_changes(self):
        jobs = (job("sql", touched_by=("sql/",)), job("unit", touched_by=("sql/",), unit_tests=True),
                job("manual", touched_by=("docs/steps.md", "tests/")))
        self.assertEqual(self.soak(*jobs), ["sql", "unit", "manual"])
        self.assertEqual(record.read()["sql"].commit, self.head)
        self.assertTrue(self.summary.startswith(PASSED))
        for name, due in (("raft/a.cc", []), ("sql/README.md", []), ("sql/a_test.cc", ["unit"]),
                          ("docs/steps.md", ["manual"]), ("sql/a.cc", ["sql", "unit"])):
            write(name)
            self.assertEqual(self.soak(*jobs), due, name)
        self.assertEqual(record.read()["sql"].commit, self.head + "+changes")
        self.assertEqual(self.soak(job("sql", "true again", touched_by=("sql/",))), ["sql"])
        self.assertEqual(list(verdicts()), ["sql"])

    def test_another_machine_continues_although_the_history_is_rewritten(self):
        jobs = job("a", touched_by=("a",)), job("b", touched_by=("b",)), job("c", "echo {seed}")
        write("a.cc")
        self.soak(*jobs[:2])
        shutil.rmtree(".git")
        shutil.rmtree("build")
        git("init")
        write("b.cc")
        commit()
        self.assertEqual(self.soak(*jobs, order=Soak.in_turns), ["b", "c"])

    def test_after_a_fix_the_failed_job_keeps_its_seed_and_only_touched_jobs_follow(self):
        jobs = (job("touched", touched_by=("raft/",)), job("other", touched_by=("sql/",)),
                job("fails", "echo {seed} >>build/seeds; test -e raft/fix.cc"))
        self.soak(*jobs)
        self.assertEqual(self.soak(*jobs), ["fails"])
        self.assertTrue(self.summary.startswith(FAILED))
        write("raft/fix.cc")
        fixed = commit()
        self.assertEqual(self.soak(*jobs), ["fails", "touched"])
        self.assertEqual([row.commit for row in record.read().values()], [fixed, self.head, fixed])
        self.assertEqual(self.soak(*jobs, order=Soak.in_turns), ["fails"])
        seeds = Path("build/seeds").read_text().split()
        self.assertEqual(seeds[:3], seeds[:1] * 3)
        self.assertNotEqual(seeds[3], seeds[0])
        self.assertEqual(record.read()["fails"].seed, int(seeds[3]))

    def test_forgotten_passes_are_due_and_keep_their_commit(self):
        jobs = [job("a"), job("b")]
        self.soak(*jobs)
        Soak(jobs, Path("build"), 0, 1).forget_passes(jobs[:1])
        self.assertEqual((record.read()["a"].verdict, record.read()["a"].commit), (PASSED, self.head))
        self.assertEqual(self.soak(*jobs), ["a"])

    def test_touched_families_take_turns_by_their_time(self):
        seconds = {"old/1": 1, "long/1": 100, "long/2": 100, "short/1": 60, "short/2": 60, "short/3": 60}
        write(record.PATH, "".join(f"{name} passed {self.head} - {n} -\n" for name, n in seconds.items()))
        write("sql/a.cc")
        commit()
        jobs = [job(name, touched_by=("raft/" if name == "old/1" else "sql/",)) for name in seconds]
        self.assertEqual(self.soak(*jobs, order=Soak.in_turns),
                         ["long/1", "short/1", "short/2", "long/2", "short/3", "old/1"])

    def test_a_stopped_build_goes_on_and_only_needed_builds_run(self):
        slow = build("slow", "test -e build/half || (sleep 600 & echo $! >build/pid; touch build/half; wait)")
        jobs = [job("first", needs=(build("quick"),)), job("a", needs=(slow,)), job("b", needs=(slow,))]
        self.assertEqual(self.soak(*jobs, ends_at="build/half"), ["quick", "first", "slow"])
        self.assertEqual(verdicts(), {"quick": PASSED, "first": PASSED, "slow": NOT_RUN, "a": NOT_RUN, "b": NOT_RUN})
        self.assertTrue(self.summary.startswith("incomplete"))
        stat = Path(f"/proc/{Path('build/pid').read_text().strip()}/stat")
        self.assertTrue(not stat.exists() or " Z " in stat.read_text())
        self.assertEqual(self.soak(*jobs), ["slow", "a", "b"])
        self.assertTrue(self.summary.startswith(PASSED))

    def test_what_did_not_run_never_passes(self):
        write(record.PATH, "still_failed FAILED 0123abcd 7 1 -\n")
        jobs = [job("skips", "exit 77"), job("ctest", "echo '***Skipped'"), job("still_failed", "exit 77"),
                job("a", needs=(build("broken", "false"),)), job("hangs", "sleep 600", limit_seconds=0.1),
                job("edits", "touch new.cc", touched_by=("new",)), job("later", touched_by=("new",))]
        self.assertFalse({"a", "later"}.intersection(self.soak(*jobs)))
        self.assertEqual(verdicts(), {"skips": SKIPPED, "ctest": SKIPPED, "still_failed": FAILED, "a": NOT_RUN,
                                      "broken": FAILED, "hangs": FAILED, "edits": NOT_RUN, "later": NOT_RUN})

    def test_a_crash_of_a_fuzzer_is_not_taken_for_a_skip(self):
        self.soak(job("crashes", "echo 'SUMMARY: libFuzzer: deadly signal'; exit 77"))
        self.assertEqual(verdicts(), {"crashes": FAILED})

    def test_a_job_that_does_not_fit_gives_way_and_a_build_keeps_its_longest_time(self):
        write(record.PATH, "long passed - - 1000 -\nbuilt passed - - 900 -\n")
        jobs = job("long"), job("short", needs=(build("built"),))
        self.assertEqual(self.soak(*jobs), ["built", "short"])
        self.assertEqual(record.read()["built"].seconds, 900)
        self.assertEqual(self.soak(*jobs, seconds=2000), ["long"])

    def test_the_time_of_a_half_counts_its_builds_and_two_cores(self):
        needs = (build("built"),)
        jobs = [job("a", needs=needs), job("b", needs=needs), job("alone", alone=True), job("hung"), job("new")]
        rows = {name: Row(PASSED, seconds=600) for name in ("a", "b", "alone", "built")}
        self.assertEqual(minutes_of(jobs, rows | {"hung": Row(FAILED, seconds=2400)}), 30)

    def test_jobs_share_the_cores_unless_one_takes_all(self):
        def meets(own, other, seconds):
            return job(own, f"touch build/{own}; until test -e build/{other}; do sleep 0.01; done; "
                       f"sleep {seconds}; touch build/{own}-ended", limit_seconds=60)

        alone = job("c", "ls build/a-ended build/b-ended", alone=True)
        self.soak(meets("a", "b", 0), meets("b", "a", 1), alone, cores=2)
        self.assertTrue(self.summary.startswith(PASSED), self.summary)


if __name__ == "__main__":
    unittest.main()

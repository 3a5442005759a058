#!/usr/bin/env python3
"""The order of jobs, their verdicts, and going on after a stop: with small commands in a repository of its own."""

import contextlib
import io
import os
import tempfile
import unittest
from pathlib import Path

from scheduler import CLEAN, FAILED, NOT_RUN, Job, Soak
from sources import git


def job(name, then="true", **options):
    return Job(name, f"echo {name} >>build/ran; {then}", **options)


class SchedulerTest(unittest.TestCase):
    def setUp(self):
        os.chdir(self.enterContext(tempfile.TemporaryDirectory()))
        self.addCleanup(os.chdir, "/")
        self.enterContext(contextlib.redirect_stdout(io.StringIO()))
        Path("build").mkdir()
        git("init", "--initial-branch=main")
        Path(".gitignore").write_text("build/\n")
        self.commit()

    def commit(self):
        git("add", "--all")
        git("-c", "user.name=test", "-c", "user.email=test@example.org", "commit", "--message=change")

    def soak(self, *jobs, seconds=600, cores=1, ends_at=None):
        """The names of the jobs that started. The time is up as soon as the file `ends_at` exists."""
        Path("build/ran").write_text("")
        soak = Soak(Path("build"), seconds, cores)
        poll = soak.poll

        def poll_with_deadline():
            if ends_at and Path(ends_at).exists():
                soak.deadline = 0
            return poll()

        setattr(soak, "poll", poll_with_deadline)
        soak.add(list(jobs))
        soak.complete = True
        soak.run(soak.in_order(list(jobs)))
        self.result = Path("build/result.txt").read_text().splitlines()
        self.verdicts = {line[9:].split()[0]: line[:8].strip() for line in self.result[3:]}
        return Path("build/ran").read_text().split()

    def test_a_pass_holds_until_the_sources_change(self):
        self.assertEqual(self.soak(job("a"), job("b")), ["a", "b"])
        self.assertEqual(self.result[:2], ["commit " + git("rev-parse", "HEAD"), "clean: 2 clean, 0 failed, 0 not run"])
        Path("README.md").write_text("words")
        self.assertEqual(self.soak(job("a"), job("b")), [])
        Path("new.cc").write_text("code")
        self.assertEqual(self.soak(job("a"), job("b"), seconds=0), [])
        self.assertEqual(self.verdicts, {"a": NOT_RUN, "b": NOT_RUN})
        self.assertTrue(self.result[0].endswith("+changes") and self.result[1].startswith("incomplete"))

    def test_a_changed_test_outdates_only_its_own_jobs(self):
        jobs = job("a", touched_by=("tests/a",)), job("b")
        self.soak(*jobs)
        Path("tests/e2e/fixture").mkdir(parents=True)
        Path("tests/a.sh").write_text("test")
        self.assertEqual(self.soak(*jobs), ["a"])
        Path("tests/e2e/fixture/cluster.bash").write_text("shared")
        self.assertEqual(sorted(self.soak(*jobs)), ["a", "b"])

    def test_failed_then_touched_then_longest_waiting(self):
        jobs = [job("recent"), job("old"), job("touched", touched_by=("raft",)), job("failed", "false"), job("new")]
        self.soak(jobs[1])
        self.soak(jobs[0], jobs[2], jobs[3])
        Path("raft.cc").write_text("code")
        self.commit()
        # A soak that does not reach a job leaves it touched.
        self.soak(*jobs, seconds=0)
        self.assertEqual(self.soak(*jobs), ["failed", "touched", "new", "old", "recent"])
        self.assertTrue(self.result[1].startswith(FAILED))

    def test_a_failing_seed_comes_again_until_it_passes(self):
        seeded = job("a", "echo {seed} >>build/seeds; test -e build/mended")
        self.soak(seeded)
        self.soak(seeded)
        self.assertEqual(self.verdicts, {"a": FAILED})
        Path("build/mended").touch()
        self.soak(seeded)
        self.soak(seeded)
        seeds = Path("build/seeds").read_text().split()
        self.assertEqual(seeds[:3], seeds[:1] * 3)
        self.assertNotEqual(seeds[3], seeds[0])
        self.assertIn(f"seed {seeds[3]}", self.result[3])
        self.assertEqual([line.split()[-1] for line in Path("build/history.txt").read_text().splitlines()], seeds)

    def test_a_stopped_build_goes_on_and_its_jobs_wait(self):
        build = job("build", "test -e build/half || (sleep 600 & echo $! >build/pid; touch build/half; wait)",
                    resumes=True)
        jobs = [job("first"), job("a", needs=build), job("b", needs=build)]
        self.assertEqual(self.soak(*jobs, ends_at="build/half"), ["first", "build"])
        self.assertEqual(self.verdicts, {"first": CLEAN, "build": NOT_RUN, "a": NOT_RUN, "b": NOT_RUN})
        stat = Path(f"/proc/{Path('build/pid').read_text().strip()}/stat")
        self.assertTrue(not stat.exists() or " Z " in stat.read_text())
        self.assertEqual(self.soak(*jobs), ["build", "a", "b"])
        self.assertTrue(self.result[1].startswith(CLEAN))

    def test_what_did_not_run_is_never_clean(self):
        jobs = [job("skips", "exit 77"), job("ctest", "echo '***Skipped'"), job("a", needs=job("build", "false")),
                job("hangs", "sleep 600", limit_seconds=0.1), job("edits", "touch new.cc")]
        self.assertNotIn("a", self.soak(*jobs))
        self.assertEqual(self.verdicts, {"skips": NOT_RUN, "ctest": NOT_RUN, "a": NOT_RUN, "edits": NOT_RUN,
                                         "build": FAILED, "hangs": FAILED})

    def test_a_job_that_does_not_fit_gives_way(self):
        soak = Soak(Path("build"), 0, 1)
        soak.add([job("long")])
        soak.records["long"].seconds = 1000
        soak.save()
        self.assertEqual(self.soak(job("long"), job("short")), ["short"])
        self.assertEqual(self.soak(job("long"), job("short"), seconds=2000), ["long"])

    def test_jobs_share_the_cores_unless_one_takes_all(self):
        def meets(own, other, seconds):
            return job(own, f"touch build/{own}; until test -e build/{other}; do sleep 0.01; done; "
                       f"sleep {seconds}; touch build/{own}-ended", limit_seconds=60)

        alone = job("c", "ls build/a-ended build/b-ended", alone=True)
        self.soak(meets("a", "b", 0), meets("b", "a", 1), alone, cores=2)
        self.assertTrue(self.result[1].startswith(CLEAN), self.result)


if __name__ == "__main__":
    unittest.main()

#!/usr/bin/env python3
"""The table of jobs must fit its time, and must name only what exists. The soak would find that out hours later.

  jobs_test.py BUILD_DIRECTORY
"""

import json
import os
import re
import subprocess
import sys
import unittest
from pathlib import Path

import jobs
import record
from scheduler import HALF_MINUTES, builds_of, minutes_of


def ctests(*options):
    out = subprocess.check_output(["ctest", "--test-dir", BUILD, "--show-only=json-v1", *options])
    return {test["name"] for test in json.loads(out)["tests"]}


class JobsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.jobs = jobs.all_jobs()

    def test_each_half_fits_its_time(self):
        for half in 1, 2:
            minutes = minutes_of([job for job in self.jobs if job.half == half], record.read())
            self.assertLessEqual(minutes, HALF_MINUTES, f"half {half} has outgrown its time: shorten or remove a job")

    def test_jobs_name_files_that_exist(self):
        self.assertEqual(len({job.name for job in self.jobs}), len(self.jobs))
        presets = {preset["name"] for preset in json.loads(jobs.read("CMakePresets.json"))["configurePresets"]}
        for job in self.jobs + builds_of(self.jobs):
            command = job.command.format(seed=1, cores=2, scratch="scratch")
            for script in re.findall(r"tests/\S+\.(?:sh|py)", command):
                self.assertTrue(os.access(script, os.X_OK), f"{job.name}: {script}")
            self.assertLessEqual(set(re.findall(r"--preset (\w+)", command)), presets, job.name)
        for entry in {entry for job in self.jobs for entry in job.touched_by if "fuzz/corpus/" not in entry}:
            self.assertTrue(any(Path().glob(entry.rstrip("/") + "*")), f"no path begins with {entry}")

    def test_each_planted_bug_is_touched_by_its_code(self):
        for job in jobs.planted_bugs():
            self.assertTrue([entry for entry in job.touched_by if not entry.startswith(("tests/", *jobs.SIMULATOR))],
                            job.name)

    def test_the_tests_are_those_of_the_build(self):
        known = ctests("-C", "slow")
        run = {name for job in self.jobs for name in re.findall(r"-R '\^(\w+)\$'", job.command)}
        self.assertLessEqual(run, known)
        self.assertEqual({name for name in known if name.endswith("_test")} - {"house_test"}, set(jobs.test_programs()))
        self.assertEqual(known - ctests(), {f"e2e_{name}" for name in jobs.listed("slow")})

    def test_the_workloads_are_those_of_the_simulator(self):
        listing = subprocess.run(f"'{BUILD}/quorate' sim --list-workloads", shell=True, capture_output=True, text=True)
        if listing.returncode != 0:
            print("skipped: the comparison of workloads, because this build has no simulator")
            return
        self.assertEqual(sorted(jobs.workloads()), sorted(listing.stdout.split()))


if __name__ == "__main__":
    BUILD = os.path.abspath(sys.argv.pop(1))
    os.chdir(Path(__file__).resolve().parents[2])
    unittest.main()

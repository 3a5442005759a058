"""Decides which jobs are due, runs them until the time is up, and records each verdict as soon as it is known."""

import dataclasses
import os
import random
import shutil
import signal
import subprocess
import time
from collections import Counter
from dataclasses import dataclass
from pathlib import Path
from typing import Iterable, Iterator, Optional

import record
from record import FAILED, NOT_RUN, PASSED, SKIPPED, Row
from sources import Sources, time_of, touching

SKIP_CODE = 77  # the exit code of a script that lacks what it needs
HALF_MINUTES = 170  # what each half may take on two cores
UNKNOWN_SECONDS = 120  # what a job is expected to take before it has ever passed


@dataclass(frozen=True)
class Job:
    name: str  # FAMILY/NAME, or a single word
    # For bash, at the top of the sources. It may use {seed}, {cores} and {scratch}, an empty folder.
    command: str
    touched_by: tuple[str, ...] = ()  # A change of a path that begins with one of these makes the job due.
    needs: tuple["Job", ...] = ()  # These builds run first, once in each call of the soak.
    half: Optional[int] = None  # No release waits for a job without a half.
    alone: bool = False  # It takes all cores.
    is_build: bool = False  # It runs only when a job needs it, and its work is not lost when it is stopped.
    unit_tests: bool = False  # The unit tests and their data in `touched_by` count too.
    limit_seconds: float = 40 * 60  # A job that is not a build fails after this time.

    @property
    def seeded(self) -> bool:
        return "{seed}" in self.command

    @property
    def family(self) -> str:
        return self.name.partition("/")[0]

    def fingerprint(self, sources: Sources) -> str:
        return sources.fingerprint(self.command, self.touched_by, self.unit_tests)


@dataclass
class Running:
    job: Job
    process: subprocess.Popen[bytes]
    commit: str
    seed: Optional[int]
    began: float


def builds_of(jobs: Iterable[Job]) -> list[Job]:
    return list(dict.fromkeys(build for job in jobs for build in job.needs))


def minutes_of(jobs: list[Job], rows: dict[str, Row]) -> float:
    """How long the jobs and their builds take on two cores, by the recorded seconds of those that have passed."""
    passed = [job for job in jobs + builds_of(jobs) if rows.get(job.name, Row()).verdict == PASSED]
    return sum((rows[job.name].seconds or 0) / (1 if job.alone else 2) for job in passed) / 60


def stop(process: subprocess.Popen[bytes]) -> None:
    """With all that it started. Scripts get some time to remove their servers."""
    try:
        os.killpg(process.pid, signal.SIGTERM)
        for _ in range(200):
            process.poll()
            os.killpg(process.pid, 0)
            time.sleep(0.05)
        os.killpg(process.pid, signal.SIGKILL)
    except ProcessLookupError:
        pass
    process.wait()


class Soak:
    def __init__(self, jobs: list[Job], folder: Path, seconds: float, cores: int) -> None:
        self.jobs, self.folder, self.cores = jobs, folder, cores
        self.deadline = time.monotonic() + seconds
        self.sources = Sources()  # Verdicts are about the sources as they were when the soak began.
        self.latest = self.sources
        self.built_at: dict[Job, str] = {}  # A build that begins hours later may see a later commit.
        self.rows = record.read()
        self.ended: dict[str, str] = {}  # the verdicts of this call
        self.running: list[Running] = []

    def row(self, job: Job) -> Row:
        return self.rows.get(job.name, Row())

    def is_due(self, job: Job) -> bool:
        """A pass holds until the job's command or a file that touches it changes."""
        return self.row(job).verdict != PASSED or self.row(job).fingerprint != job.fingerprint(self.sources)

    def forget_passes(self, jobs: list[Job]) -> None:
        self.save({job.name: dataclasses.replace(self.row(job), fingerprint="-") for job in jobs})

    def in_table_order(self, jobs: list[Job]) -> list[Job]:
        """The jobs that are due, with those that have failed first."""
        return sorted(filter(self.is_due, jobs), key=lambda job: self.row(job).verdict != FAILED)

    def in_turns(self, jobs: list[Job]) -> Iterator[Job]:
        """For a soak that will not get through them all.

        First come the jobs that have failed, then those that the changes since the last soak touch, then the others
        that are due, and then fresh seeds of those that have passed. In each of these groups, the turn goes to the
        family that has had the least time, and there to the job that has waited longest.
        """
        times = {commit: time_of(commit) for commit in {row.commit for row in self.rows.values()} - {"-"}}
        last_soak = max(filter(times.get, times), key=times.__getitem__, default="HEAD")
        recent = self.sources.changed_since(last_soak)
        touches = {job: len(touching(recent, job.touched_by, job.unit_tests)) for job in jobs}

        def group(job: Job) -> int:
            return 0 if self.row(job).verdict == FAILED else 3 if not self.is_due(job) else 1 if touches[job] else 2

        groups = {job: group(job) for job in jobs if job.seeded or self.is_due(job)}
        spent: Counter[str] = Counter()
        while groups:
            job = min(groups, key=lambda j: (groups[j], spent[j.family], times.get(self.row(j).commit, 0), -touches[j]))
            del groups[job]
            spent[job.family] += self.row(job).seconds or UNKNOWN_SECONDS
            yield job

    def run(self, jobs: Iterable[Job]) -> None:
        """In this order, each at most once."""
        try:
            for job in jobs:
                self.start(job)
            self.wait_for(self.cores)
        finally:
            for running in self.running:
                stop(running.process)
                print(f"{running.job.name}: stopped before its end", flush=True)
            self.running = []

    def fits(self, job: Job) -> bool:
        """A job that has failed is tried again however little time is left."""
        row = self.row(job)
        needed = (row.seconds or 0) if row.verdict == PASSED and not job.is_build else 0
        return time.monotonic() + needed < self.deadline

    def is_outdated(self, job: Job) -> bool:
        return job.fingerprint(self.latest) != job.fingerprint(self.sources)

    def start(self, job: Job) -> None:
        if job.name in self.ended or any(r.job == job for r in self.running) or not self.fits(job):
            return
        for build in job.needs:
            self.start(build)
            while any(r.job == build for r in self.running) and self.poll():
                pass
            if self.ended.get(build.name) != PASSED:
                return
        if not self.wait_for(self.cores if job.alone else 1) or not self.fits(job):
            return
        if self.is_outdated(job):
            print(f"{job.name}: left for the next call, because its sources have changed during this one", flush=True)
            return
        row = self.row(job)
        seed = row.seed if row.verdict == FAILED and row.seed else random.SystemRandom().randrange(10**6, 10**9)
        commit = self.built_at[job.needs[0]] if job.needs else self.latest.commit
        scratch = self.scratch(job)
        shutil.rmtree(scratch, ignore_errors=True)
        scratch.mkdir(parents=True)
        command = job.command.format(seed=seed, cores=self.cores, scratch=scratch)
        print(f"{time.strftime('%T')} {job.name}: {command}", flush=True)
        with open(scratch / "log", "wb", buffering=0) as log:
            log.write(f"{commit}: {command}\n".encode())
            process = subprocess.Popen(["bash", "-c", command], stdin=subprocess.DEVNULL, stdout=log,
                                       stderr=subprocess.STDOUT, start_new_session=True)
        self.running.append(Running(job, process, commit, seed if job.seeded else None, time.monotonic()))

    def scratch(self, job: Job) -> Path:
        return self.folder / "jobs" / job.name.replace("/", "-")

    def wait_for(self, cores: int) -> bool:
        """Until so many are free. False when the time is up."""
        while self.cores - sum(self.cores if r.job.alone else 1 for r in self.running) < cores:
            if not self.poll():
                return False
        return True

    def poll(self) -> bool:
        time.sleep(0.05)
        for running in list(self.running):
            hangs = not running.job.is_build and time.monotonic() - running.began > running.job.limit_seconds
            if hangs or running.process.poll() is not None:
                seconds = round(time.monotonic() - running.began)
                stop(running.process)
                self.running.remove(running)
                self.judge(running, seconds, hangs)
        return time.monotonic() < self.deadline

    def judge(self, running: Running, seconds: int, hangs: bool) -> None:
        job, code, log = running.job, running.process.returncode, self.scratch(running.job) / "log"
        before = self.row(job)
        try:
            self.latest = Sources()
        except subprocess.CalledProcessError:  # A file vanished while git read it.
            self.latest = Sources()
        verdict, note = PASSED, ""
        # libFuzzer ends with the same code when it has found a crash.
        if hangs or code not in (0, SKIP_CODE) or (code == SKIP_CODE and b"SUMMARY: " in log.read_bytes()):
            # This copy outlives a later pass.
            kept = shutil.copy(log, self.folder / f"failed-{self.scratch(job).name}.log")
            verdict, note = FAILED, f"; {'it does not end' if hangs else f'exit code {code}'}; see {kept}"
        elif code == SKIP_CODE or b"***Skipped" in log.read_bytes():
            verdict, note = SKIPPED, f"; see {log}"
        elif self.is_outdated(job):
            verdict, note = NOT_RUN, "; its sources have changed during the soak"
        self.ended[job.name] = verdict
        self.built_at[job] = running.commit
        print(f"{time.strftime('%T')} {job.name}: {verdict} after {seconds} s{note}", flush=True)
        with open(self.folder / "history.txt", "a", encoding="utf-8") as history:
            print(time.strftime("%F %T"), running.commit, job.name, verdict, running.seed or "-", seconds, file=history)
        # Only a pass ends a failure.
        if verdict == NOT_RUN or (verdict == SKIPPED and before.verdict == FAILED):
            return
        if job.is_build:  # Most builds find their work done, so the longest is the nearest to a build from nothing.
            seconds = max(seconds, before.seconds or 0)
        self.save({job.name: Row(verdict, running.commit, running.seed, seconds, job.fingerprint(self.sources))})

    def save(self, changes: dict[str, Row]) -> None:
        """The file is read again first, because a merge may have changed other rows. Unknown jobs are dropped."""
        self.rows = record.read() | changes
        sections = {"Builds": {job.name: self.row(job) for job in builds_of(self.jobs)}}
        for half in 1, 2:
            sections[f"Half {half}"] = {job.name: self.row(job) for job in self.jobs if job.half == half}
        sections["The search that no release waits for"] = {
            job.name: self.row(job) for job in self.jobs if job.half is None and self.row(job).verdict != NOT_RUN}
        record.write(sections, self.folder)

    def failed(self, jobs: list[Job]) -> list[Job]:
        return [job for job in builds_of(jobs) + jobs if self.row(job).verdict == FAILED]

    def summary(self, jobs: list[Job]) -> str:
        due, failed = sum(map(self.is_due, jobs)), self.failed(jobs)
        names = f" ({', '.join(job.name for job in failed)})" if failed else ""
        return (f"{FAILED if failed else 'incomplete' if due else PASSED}: {len(jobs) - due} of {len(jobs)} jobs have "
                f"passed on these sources, {len(failed)} failed{names}; {minutes_of(jobs, self.rows):.0f} minutes "
                "recorded")

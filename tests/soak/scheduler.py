"""Runs jobs in the order of their urgency until the time is up, and remembers their verdicts for the next time."""

import json
import os
import random
import shutil
import signal
import subprocess
import time
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Optional

import sources

CLEAN, FAILED, NOT_RUN = "clean", "FAILED", "not run"
SKIPPED = 77  # the exit code of a script that lacks what it needs
SHARED_BY_TESTS = ("tests/CMakeLists.txt", "tests/e2e/fixture/", "tests/sqllogic/", "tests/stored/")


@dataclass(frozen=True)
class Job:
    name: str
    # For bash, at the top of the sources. It may use {seed}, {cores} and {scratch}, an empty folder.
    command: str
    touched_by: tuple[str, ...] = ()  # beginnings of paths whose change makes it urgent
    needs: Optional["Job"] = None  # which must have passed in this soak
    alone: bool = False  # it takes all cores
    resumes: bool = False  # when it is stopped, its work is not lost
    limit_seconds: float = 40 * 60  # a job that does not resume fails after this time

    @property
    def seeded(self) -> bool:
        return "{seed}" in self.command

    def differs(self, old: str, new: str) -> bool:
        """Between two trees: in the product, in what all tests share, or in this job's own tests."""
        return any(not name.startswith("tests/") or name.startswith(SHARED_BY_TESTS + self.touched_by)
                   for name in sources.changed_files(old, new))


@dataclass
class Record:
    tree: str  # of the last verdict, or of the last soak before the job was known
    verdict: str = NOT_RUN
    commit: str = ""
    at: float = 0
    seed: Optional[int] = None
    seconds: float = 0  # that it needs, as far as is known
    note: str = ""


@dataclass
class Running:
    job: Job
    process: subprocess.Popen[bytes]
    seed: Optional[int]
    began: float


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


def replace(path: Path, text: str) -> None:
    path.with_suffix(".new").write_text(text, encoding="utf-8")
    path.with_suffix(".new").replace(path)


class Soak:
    def __init__(self, folder: Path, seconds: float, cores: int) -> None:
        self.folder, self.cores = folder, cores
        self.deadline = time.monotonic() + seconds
        self.tree = sources.current_tree()
        self.commit = sources.commit_of(self.tree)
        state = folder / "state.json"
        kept = json.loads(state.read_text(encoding="utf-8")) if state.exists() else {}
        self.last_tree: str = kept.get("tree") or sources.tree_before_branch()
        self.records = {name: Record(**record) for name, record in kept.get("jobs", {}).items()}
        self.jobs: dict[str, Job] = {}
        self.complete = False  # all jobs are known
        self.passed: dict[str, bool] = {}  # of the jobs that have ended in this soak
        self.running: list[Running] = []

    def add(self, jobs: list[Job]) -> None:
        for job in jobs:
            self.add([job.needs] if job.needs else [])
            self.jobs.setdefault(job.name, job)
            self.records.setdefault(job.name, Record(self.last_tree))

    def verdict(self, job: Job) -> str:
        """A pass holds for its sources only. A failure holds until the job passes."""
        record = self.records[job.name]
        return NOT_RUN if record.verdict == CLEAN and job.differs(record.tree, self.tree) else record.verdict

    def in_order(self, jobs: list[Job]) -> list[Job]:
        """What failed, what changes have touched, and then what has waited longest."""
        def urgency(job: Job) -> tuple[bool, bool, float]:
            record = self.records[job.name]
            touched = any(name.startswith(job.touched_by) for name in sources.changed_files(record.tree, self.tree))
            return record.verdict != FAILED, not touched, record.at

        return sorted((job for job in jobs if job.seeded or self.verdict(job) != CLEAN), key=urgency)

    def run(self, jobs: list[Job]) -> None:
        """In this order, each at most once."""
        try:
            for job in jobs:
                self.start(job)
            self.wait_for(self.cores)
        finally:
            for running in self.running:
                stop(running.process)
                record = self.records[running.job.name]
                record.seconds = max(record.seconds, time.monotonic() - running.began)
                record.note = "stopped before its end"
                print(f"{running.job.name}: {record.note}", flush=True)
            self.running = []
            self.save()

    def fits(self, job: Job) -> bool:
        needed = 0 if job.resumes else min(self.records[job.name].seconds, job.limit_seconds)
        return time.monotonic() + needed < self.deadline

    def start(self, job: Job) -> None:
        if job.name in self.passed or any(r.job == job for r in self.running) or not self.fits(job):
            return
        record = self.records[job.name]
        if job.needs:
            self.start(job.needs)
            while any(r.job == job.needs for r in self.running) and self.poll():
                pass
            if not self.passed.get(job.needs.name):
                record.note = f"needs {job.needs.name}"
                return
        if not self.wait_for(self.cores if job.alone else 1) or not self.fits(job):
            return
        seed = record.seed if record.verdict == FAILED else random.SystemRandom().randrange(10**6, 10**9)
        scratch = self.scratch(job)
        shutil.rmtree(scratch, ignore_errors=True)
        scratch.mkdir(parents=True)
        command = job.command.format(seed=seed, cores=self.cores, scratch=scratch)
        print(f"{job.name}: {command}", flush=True)
        with open(scratch / "log", "wb", buffering=0) as log:
            log.write(f"{self.commit}: {command}\n".encode())
            process = subprocess.Popen(["bash", "-c", command], stdin=subprocess.DEVNULL, stdout=log,
                                       stderr=subprocess.STDOUT, start_new_session=True)
        self.running.append(Running(job, process, seed if job.seeded else None, time.monotonic()))

    def scratch(self, job: Job) -> Path:
        return self.folder / "jobs" / job.name

    def wait_for(self, cores: int) -> bool:
        """Until so many are free. False when the time is up."""
        while self.cores - sum(self.cores if r.job.alone else 1 for r in self.running) < cores:
            if not self.poll():
                return False
        return True

    def poll(self) -> bool:
        time.sleep(0.05)
        for running in list(self.running):
            hangs = not running.job.resumes and time.monotonic() - running.began > running.job.limit_seconds
            if hangs or running.process.poll() is not None:
                stop(running.process)
                self.running.remove(running)
                self.judge(running, hangs)
        return time.monotonic() < self.deadline

    def judge(self, running: Running, hangs: bool) -> None:
        job, code, seconds = running.job, running.process.returncode, time.monotonic() - running.began
        log = self.scratch(job) / "log"
        verdict, note = CLEAN, ""
        if hangs or code not in (0, SKIPPED):
            # This copy outlives a later pass.
            kept = shutil.copy(log, self.folder / f"failed-{job.name.replace('/', '-')}.log")
            verdict, note = FAILED, f"{'it does not end' if hangs else f'exit code {code}'}; see {kept}"
        elif code == SKIPPED or b"***Skipped" in log.read_bytes():
            verdict, note = NOT_RUN, f"skipped; see {log}"
        elif job.differs(self.tree, sources.current_tree()):
            verdict, note = NOT_RUN, "the sources changed during the soak"
        self.passed[job.name] = verdict == CLEAN
        if verdict != NOT_RUN or self.records[job.name].verdict != FAILED:
            # A job that failed is tried again however little time is left.
            self.records[job.name] = Record(self.tree, verdict, self.commit, time.time(), running.seed,
                                            0 if verdict == FAILED else seconds, note)
        print(f"{job.name}: {verdict} after {seconds:.0f} s" + f"; {note}" * bool(note), flush=True)
        with open(self.folder / "history.txt", "a", encoding="utf-8") as history:
            print(time.strftime("%F %T"), self.commit, job.name, verdict, running.seed or "-", file=history)
        self.save()

    def count(self, verdict: str) -> int:
        return sum(self.verdict(job) == verdict for job in self.jobs.values())

    def summary(self) -> str:
        whole = FAILED if self.count(FAILED) else CLEAN if self.complete and not self.count(NOT_RUN) else "incomplete"
        counts = ", ".join(f"{self.count(verdict)} {verdict.lower()}" for verdict in (CLEAN, FAILED, NOT_RUN))
        return f"{whole}: {counts}" + "; the other jobs are not listed yet" * (not self.complete)

    def line(self, job: Job) -> str:
        record, verdict = self.records[job.name], self.verdict(job)
        details = [f"seed {record.seed}" if record.seed else "", record.note]
        if record.verdict != NOT_RUN:
            when = time.strftime("%F %H:%M", time.localtime(record.at))
            commit = record.commit[:7] + record.commit[40:]
            details.insert(0, f"{'last passed ' * (verdict == NOT_RUN)}at {commit}, {when}")
        return f"{verdict:8} {job.name:44} {'; '.join(filter(None, details))}".rstrip()

    def save(self) -> None:
        state = {"tree": self.tree if self.complete else self.last_tree,
                 "jobs": {name: asdict(record) for name, record in self.records.items()}}
        replace(self.folder / "state.json", json.dumps(state, indent=1))
        jobs = sorted(self.jobs.values(), key=lambda job: [FAILED, NOT_RUN, CLEAN].index(self.verdict(job)))
        replace(self.folder / "result.txt",
                "\n".join([f"commit {self.commit}", self.summary(), "", *map(self.line, jobs), ""]))

"""The table of what `./dev soak` runs. Among equals, an earlier job goes first."""

import glob
import json
import re
import subprocess
from typing import Iterator

from scheduler import Job

STORE = ("base/", "runtime/", "storage/", "raft/", "range/", "txn/")
SQL = ("sql/", "values/")
SERVER = ("pgwire/", "node/", "server/")
BUILD = ("CMake", "cmake/", "tests/CMakeLists.txt")
SIMULATOR = ("sim/", "check/")
# Three run no C++. The others need jemalloc, which a sanitizer replaces.
NOT_SANITIZED = ("lint", "soak_scheduler", "skipped_summary", "e2e_out_of_memory", "e2e_many_large_rows",
                 "e2e_small_followers")


def build(preset: str, *targets: str) -> Job:
    name = ":".join([f"build/{preset}", *targets])
    return Job(name, " ".join(["./dev build --preset", preset, *targets]), BUILD, alone=True, resumes=True)


RELEASE = build("release", "quorate")


def read(path: str) -> str:
    with open(path, encoding="utf-8") as file:
        return file.read()


def output(*command: str) -> str:
    return subprocess.run(command, stdout=subprocess.PIPE, check=True, text=True).stdout


def comparisons() -> Iterator[Job]:
    def job(name: str, arguments: str, *touched_by: str, alone: bool = False) -> Job:
        script = f"tests/e2e/random/{name}"
        return Job(name, f"{script}.sh {arguments}", (script, *touched_by), RELEASE, alone=alone)

    yield job("random_migrations", "{seed} 500", "sql/", "txn/", "tests/e2e/random/migration_", alone=True)
    yield job("random_interleavings", "{seed} 1000", "sql/", "txn/", "range/", "tests/e2e/random/interleaving_",
              alone=True)
    yield job("random_queries", "{seed} 20000", "sql/")
    yield job("random_policies", "{seed} 10000", "sql/")
    yield job("random_published", "{seed} 20", "replication/")
    yield job("random_writes", "{seed} 5000", "sql/")
    yield job("random_definitions", "{seed} 8000", "sql/analyze/", "values/")
    yield job("random_windows", "{seed} 20000", "sql/")
    yield job("random_search", "{seed} 20000", "values/")
    yield job("random_expressions", "{seed}", "values/", "sql/eval/", "sql/analyze/")
    yield job("random_times", "100 $(({seed} % 1000000))", "values/")
    yield job("sqlsmith", "10000 {seed}", *SQL)


def simulations() -> Iterator[Job]:
    for name in output("build/quorate", "sim", "--list-workloads").split():
        command = f"build/quorate sim --scenario {name} --seeds {{seed}}..$(({{seed}} + 49)) --jobs {{cores}}"
        yield Job(f"sim/{name}", command, STORE + SIMULATOR + ("sql/", "node/") * name.startswith("sql"), RELEASE,
                  alone=True)


def real_faults() -> Iterator[Job]:
    yield Job("check", "tests/e2e/cluster/check.sh --continuous", STORE + SERVER + ("sql/", "check/"), RELEASE)
    yield Job("lessons", "tests/e2e/demo/demo_lessons.sh {seed}", ("server/demo/", "range/", "tests/e2e/demo/"),
              RELEASE)


def applications() -> Iterator[Job]:
    for path in sorted(set(glob.glob("tests/apps/*.sh")) - {"tests/apps/run.sh"}):
        name = path.removeprefix("tests/apps/").removesuffix(".sh")
        yield Job(f"app/{name}", f"tests/apps/run.sh 3 {name}", (path, *SQL), RELEASE)


def upgrades() -> Iterator[Job]:
    released = Job("build/released", "tests/soak/build_released.sh build/released", ("tests/stored/",), RELEASE,
                   alone=True, resumes=True)
    yield released
    yield Job("upgrade", "BENCHMARKS=1 tests/e2e/upgrade/upgrade.sh 2 build/released/quorate",
              STORE + SERVER + ("sql/catalog/", "sql/schema/", "tests/e2e/upgrade/upgrade"), released, alone=True)
    yield Job("upgrade_slow_transfer", "tests/soak/slow_transfer.sh build/released/quorate",
              ("range/", "txn/", "tests/soak/slow_transfer"), released, alone=True)


def ctests(*options: str) -> dict[str, bool]:
    """The names of the tests, and whether each must run alone."""
    tests = json.loads(output("ctest", "--test-dir", "build", "--show-only=json-v1", *options))["tests"]
    return {test["name"]: any(p["name"] == "RUN_SERIAL" for p in test["properties"]) for test in tests}


def ctest_job(family: str, name: str, preset: str, alone: bool) -> Job:
    folders = [path.rpartition("/")[0] + "/" for path in glob.glob(f"tests/e2e/*/{name[4:]}.sh")]
    touched_by = ((*folders, "runtime/real/", *SERVER) if name.startswith("e2e_")
                  else (f"{name.removesuffix('_test')}/", f"tests/{name.split('_')[0]}"))
    directory = "build" if preset == "release" else f"build/{preset}"
    return Job(f"{family}/{name}",
               f"ctest --test-dir {directory} -C slow --output-on-failure --no-tests=error -R '^{name}$'",
               touched_by, build(preset), alone=alone)


def slow_tests() -> Iterator[Job]:
    usual = ctests()
    for name, alone in ctests("-C", "slow").items():
        if name not in usual:
            yield ctest_job("slow", name, "release", alone)


def sanitized_tests() -> Iterator[Job]:
    for preset in "asan", "tsan":
        for name, alone in ctests("-C", "slow").items():
            if name not in NOT_SANITIZED:
                yield ctest_job(preset, name, preset, alone)


def planted_bugs() -> Iterator[Job]:
    """A plant is touched by the folders of its code. planted.sh writes into its list, so it gets a copy."""
    plants = re.findall(r"^[^#|\n]+\| (\w+) \|", read("tests/long/planted.txt"), re.MULTILINE)
    uses = output("git", "grep", "-owF", *(f"-e{plant}" for plant in plants), "--", "*.cc", "*.h", ":!base/", ":!sim/")
    for plant in plants:
        folders = set(re.findall(rf"^(.*/).*:{plant}$", uses, re.MULTILINE))
        yield Job(f"planted/{plant}",
                  "cp tests/long/planted.txt {scratch} && tests/long/planted.sh --jobs 1 "
                  f"--list {{scratch}}/planted.txt --results {{scratch}}/results {plant}",
                  tuple(sorted(folders)), build("planted", "quorate"))


def fuzzers() -> Iterator[Job]:
    """A target is touched by the folders whose headers it includes."""
    for path in sorted(glob.glob("tests/fuzz/*.cc")):
        folders = re.findall(r'^#include "(.*/)', read(path), re.MULTILINE)
        for target in re.findall(r"^FUZZ_TARGET\((\w+)", read(path), re.MULTILINE):
            yield Job(f"fuzz/{target}", f"./dev fuzz {target} --seconds 60 --seed {{seed}} --no-merge",
                      (path, *folders), build("fuzz", "fuzzer"), alone=True)


def presets() -> Iterator[Job]:
    for preset in json.loads(read("CMakePresets.json"))["configurePresets"]:
        if not preset.get("hidden"):
            yield build(preset["name"])


def all_jobs() -> list[Job]:
    """Needs RELEASE, which knows the workloads and the tests."""
    families = (comparisons, simulations, real_faults, applications, upgrades, slow_tests, sanitized_tests,
                planted_bugs, fuzzers, presets)
    return [job for family in families for job in family()]

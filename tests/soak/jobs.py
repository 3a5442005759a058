"""The table of what `./dev soak` runs. A half runs its jobs in this order.

The table is read from the sources, so that it needs no build. jobs_test.py compares it with what a build has.
"""

import dataclasses
import functools
import glob
import os
import re
from pathlib import Path
from typing import Callable, Iterator

from scheduler import Job
from sources import git

STORE = ("base/", "runtime/", "storage/", "raft/", "range/", "txn/")
SQL = ("sql/", "values/")
SERVER = ("pgwire/", "node/", "server/")
SIMULATOR = ("sim/", "check/")
FIXTURE = "tests/e2e/fixture/"
# What the scripts in each folder of tests/e2e are about, besides the server. The default is STORE and SQL.
SUBJECTS = {
    "backup": ("backup/", "objects/", "sql/jobs/", "sql/catalog/"),
    "benchmarks": ("bench/", "txn/", "range/"),
    "clients": SQL,
    "cluster": (*STORE, "check/"),
    "demo": ("page/", "range/"),
    "limits": (*SQL, "storage/", "range/"),
    "operations": ("objects/", "packaging/", "sql/monitor/", "sql/system/"),
    "random": SQL,
    "replication": ("replication/", "txn/"),
    "schema": ("sql/", "txn/"),
    "security": ("sql/auth/",),
    "sql": SQL,
    "transactions": ("sql/", "txn/", "range/"),
    "upgrade": (*STORE, "sql/catalog/", "sql/schema/", "backup/", "tests/stored/"),
}
# Files outside its folder that a script runs.
ALSO_READS = {"cut_over": ("docs/migrate.md",), "restore_scripts": ("tests/e2e/sql/psql/",)}

# The simulator and the unit tests run most code under AddressSanitizer. These scripts reach what they do not.
ASAN_SCRIPTS = (
    # Bytes from a real socket: the wire protocol, TLS, authentication and HTTP.
    "wire", "tls", "authentication", "http_pieces", "monitoring", "limits",
    # Many statements that no workload has, and extreme ones.
    "psql_scripts", "dump", "random_expressions", "sqlsmith", "deep", "migrations",
    # Real files and object stores, also damaged and old ones.
    "single_node", "stored_data", "stored_backups", "every_object", "bad_days", "backup_s3",
    # Objects that are destroyed while others still run: nodes, sessions and streams that stop.
    "cores", "load_balancer", "demo_controls", "recover", "slots", "subscriptions",
    # The commands besides the server.
    "command_line",
)
# In these scripts, sessions on several reactors share something with each other or with the store's thread.
TSAN_SCRIPTS = (
    # Sessions that move, are cancelled and are drained.
    "cores", "wire", "load_balancer", "tls", "direct_reads",
    # Counters, views and settings that all reactors share.
    "monitoring", "usage_counts", "system_settings", "follower_reads",
    # Locks, notifications and the cached catalog.
    "advisory", "notify", "routines", "temporary_tables", "schema_contention",
    # Work in the background that reports to a session.
    "backup_jobs", "slots",
)
TSAN_PROGRAMS = ("runtime_test", "node_thread_test", "parallel_commits_test", "parallel_reads_test")
# These limit or count what the server's own allocator does, which a sanitizer replaces.
NOT_SANITIZED = ("statement_cost_test", "out_of_memory", "memory_budget", "many_large_rows", "small_followers")
# The longest test programs are split, so that each part ends within the limit of a job.
SHARDS = {"sim_test": 4, "sql_test": 2, "range_test": 2}


def build(name: str, command: str) -> Job:
    return Job(f"build/{name}", command, alone=True, is_build=True)


RELEASE = build("release", "./dev build --preset release quorate tpcc")
SQL_TEST = build("sql_test", "./dev build --preset release sql_test")
PLANTED = build("planted", "./dev build --preset planted quorate")
PLANTED_SQL_TEST = build("planted-sql_test", "./dev build --preset planted sql_test")
LAST_RELEASE = build("released", "tests/soak/build_released.sh build/released")
RELEASE_0_2 = build("released-0.2", "tests/soak/build_released.sh build/released-0.2 13bb8ef")
ASAN = build("asan", "./dev build --preset asan all fuzzer")
TSAN = build("tsan", "./dev build --preset tsan quorate wire_client " + " ".join(TSAN_PROGRAMS))
GENERATED_HEADERS = build("generated", "./dev build --preset release cluster_proto")


def read(path: str) -> str:
    return Path(path).read_text("utf-8")


@functools.cache
def scripts() -> dict[str, str]:
    """The path of each end-to-end script, by its name."""
    python = [path for path in glob.glob("tests/e2e/*/*.py") if re.match("#!.*fixture/launch.py", read(path))]
    return {Path(path).stem: path for path in sorted(glob.glob("tests/e2e/*/*.sh") + python)}


def listed(name: str) -> list[str]:
    """The scripts in a list of tests/CMakeLists.txt."""
    [names] = re.findall(rf"^set\({name}\s([^)]*)\)", read("tests/CMakeLists.txt"), re.MULTILINE)
    return [script for script in names.split() if script in scripts()]


def workloads() -> list[str]:
    return re.findall(r'\{"([a-z-]+)",\s+(?:check::)?make_',
                      read("sim/workloads/kv_workload.cc") + read("check/workloads/sql_workloads.cc"))


def touches_script(name: str) -> tuple[str, ...]:
    """Its subject, and the files of its folder except those of other scripts."""
    path = scripts()[name]
    folder = os.path.dirname(path)
    others = set(scripts()) - {name}
    helpers = [entry for entry in sorted(glob.glob(f"{folder}/*"))
               if Path(entry).stem not in others or Path(entry).name in read(path)]
    return (*helpers, *ALSO_READS.get(name, ()), FIXTURE, "runtime/real/", *SERVER,
            *SUBJECTS.get(os.path.basename(folder), STORE + SQL))


def comparisons() -> Iterator[Job]:
    def job(name: str, arguments: str, *touched_by: str, alone: bool = False) -> Job:
        script = scripts()[name if name == "sqlsmith" else f"random_{name}"]
        return Job(f"random/{name}", f"{script} {arguments}", (os.path.splitext(script)[0], FIXTURE, *touched_by),
                   (RELEASE,), alone=alone)

    yield job("migrations", "{seed} 500", "sql/", "txn/", "tests/e2e/random/migration_", alone=True)
    yield job("interleavings", "{seed} 1000", "sql/", "txn/", "range/", "tests/e2e/random/interleaving_", alone=True)
    yield job("queries", "{seed} 20000", "sql/")
    yield Job("random/plans",
              "QUORATE_SEED={seed} QUORATE_QUERIES=10000 build/sql_test --gtest_filter='RandomPlans.*'",
              ("sql/plan/", "sql/exec/", "sql/context/", "sql/testing/"), (SQL_TEST,))
    yield job("policies", "{seed} 10000", "sql/")
    yield job("settings", "{seed} 1000", "sql/", "pgwire/")
    yield job("published", "{seed} 20", "replication/")
    yield job("changes", "{seed} 10000", "replication/", "sql/exec/", "sql/context/")
    yield job("writes", "{seed} 5000", "sql/")
    yield job("definitions", "{seed} 8000", "sql/analyze/", "values/")
    yield job("windows", "{seed} 20000", "sql/")
    yield job("search", "{seed} 20000", "values/")
    yield job("collations", "{seed}", "values/", "sql/")
    yield job("extensions", "{seed} 10000", "values/", "sql/plan/", "sql/exec/")
    yield job("expressions", "{seed}", "values/", "sql/eval/", "sql/analyze/")
    yield job("times", "100 $(({seed} % 1000000))", "values/")
    yield job("sqlsmith", "10000 {seed}", *SQL)


def real_faults() -> Iterator[Job]:
    yield Job("check", "tests/e2e/cluster/check.sh --continuous", (*touches_script("check"), "sql/"), (RELEASE,))
    yield Job("large_arguments", "tests/e2e/limits/large_arguments.py --all --seed {seed}",
              touches_script("large_arguments"), (RELEASE,))
    yield Job("lessons", "tests/e2e/demo/demo_lessons.sh {seed}", touches_script("demo_lessons"), (RELEASE,))
    yield Job("all_features", "tests/long/all_features.sh --seed {seed} --minutes 5",
              ("tests/long/all_features", FIXTURE, *STORE, *SERVER, "sql/", "backup/", "objects/", "replication/"),
              (RELEASE,))


def memory_loads() -> Iterator[Job]:
    for limit in (512, 1024):
        yield Job(f"memory/{limit}", f"tests/long/memory_load.sh --limit {limit} --seconds 600 --seed {{seed}}",
                  ("tests/long/memory_load", FIXTURE, "base/", "runtime/", "txn/", "sql/", "pgwire/"), (RELEASE,),
                  alone=True)


def simulations() -> Iterator[Job]:
    own = {"sql-backup": ("backup/", "objects/"), "sql-feed": ("replication/",), "sql-publish": ("replication/",),
           "sql-subscribe": ("replication/",)}
    for name in workloads():
        above = ("sql/", "pgwire/") if name.startswith("sql") else ()
        yield Job(f"sim/{name}", f"build/quorate sim --scenario {name} --seeds {{seed}}..$(({{seed}} + 49)) --jobs 1",
                  (*STORE, *SIMULATOR, "node/", *above, *own.get(name, ())), (RELEASE,))


def slow_scripts() -> Iterator[Job]:
    for name in sorted(listed("slow"), key=lambda name: name not in listed("alone")):
        yield Job(f"slow/{name}", scripts()[name], touches_script(name), (RELEASE,), alone=name in listed("alone"))


def applications() -> Iterator[Job]:
    shared = ("tests/apps/run.sh", "tests/apps/lib.bash", "tests/apps/web.py")
    for path in sorted(set(glob.glob("tests/apps/*.sh")) - set(shared)):
        name = Path(path).stem
        yield Job(f"app/{name}", f"tests/apps/run.sh 3 {name}", (path, *shared, *SQL, "pgwire/"), (RELEASE,))


def suites() -> Iterator[Job]:
    shared = ("tests/apps/run.sh", "tests/apps/lib.bash", "tests/suites/lib.bash", "tests/suites/judge.py",
              "tests/suites/Outcomes.java")
    for path in sorted(glob.glob("tests/suites/*.failures")):
        name = Path(path).stem
        yield Job(f"suite/{name}", f"tests/suites/run.sh 1 {name}", (f"tests/suites/{name}.", *shared, *SQL, "pgwire/"),
                  (RELEASE,))


def planted_bugs() -> Iterator[Job]:
    """A planted bug is touched by the folders of its code, and by the workloads and checkers that must find it."""
    rows = re.findall(r"^[^#|\n]+\| (\w+) \| (.*) \|", read("tests/long/planted.txt"), re.MULTILINE)
    uses = git("grep", "-oE", r'has<"\w+">', "--", "*.cc", "*.h", ":!*_test.cc")
    for plant, search in rows:
        folders = set(re.findall(rf'^(.*/).*"{plant}">$', uses, re.MULTILINE))
        # With the comment, a change of the bug's row changes the command.
        yield Job(f"planted/{plant}",
                  f"tests/long/planted.sh --jobs 1 --results {{scratch}}/results {plant} # {search}",
                  (*sorted(folders), *SIMULATOR, "tests/long/planted.sh"), (PLANTED,))
    # The random comparison of plans must find the planner's bugs too. A build without them would skip the test.
    yield Job("planted/random_plans",
              "build/planted/sql_test --gtest_filter=RandomPlans.planted_bugs_are_found"
              " | awk '{{ print }} /PASSED.* 1 test/ {{ ok = 1 }} END {{ exit !ok }}'",
              ("sql/plan/", "sql/testing/"), (PLANTED_SQL_TEST,))


def upgrades() -> Iterator[Job]:
    yield Job("upgrade/rolling", "BENCHMARKS=1 tests/e2e/upgrade/upgrade.sh 2 build/released/quorate",
              touches_script("upgrade"), (RELEASE, LAST_RELEASE), alone=True)
    yield Job("upgrade/migration", "ROUNDS=5 tests/e2e/upgrade/migration.sh build/released-0.2/quorate",
              touches_script("migration"), (RELEASE, RELEASE_0_2))


def ctest(preset: str, test: str) -> str:
    """ctest sets the sanitizer's options, and the factor by which the tests stretch their timeouts."""
    return f"ctest --test-dir build/{preset} -C slow --output-on-failure --no-tests=error -R '^{test}$'"


def test_programs() -> dict[str, tuple[str, ...]]:
    """What touches each GoogleTest program. Those of tests/house only read the sources, and are left out."""
    programs: dict[str, tuple[str, ...]] = {}
    for path in git("ls-files", "*_test.cc", ":!tests/*/*").split():
        top = path.partition("/")[0]
        if top == "tests":
            programs[Path(path).stem] = (path, "runtime/", "objects/", *SERVER)
        else:
            also = {"sql": ("tests/sqllogic/", "values/"), "sim": (*STORE, "backup/")}.get(top, ())
            programs[f"{top}_test"] = (f"{top}/", *also)
    return programs


def asan_programs() -> Iterator[Job]:
    for program, touched_by in sorted(test_programs().items(), key=lambda item: -SHARDS.get(item[0], 1)):
        shards = 0 if program in NOT_SANITIZED else SHARDS.get(program, 1)
        for shard in range(shards):
            part = f"GTEST_TOTAL_SHARDS={shards} GTEST_SHARD_INDEX={shard} " * (shards > 1)
            yield Job(f"asan/{program}" + f"-{shard + 1}" * (shards > 1), part + ctest("asan", program), touched_by,
                      (ASAN,), unit_tests=True)
    yield Job("asan/fuzz_corpus", ctest("asan", "fuzz_corpus"), ("tests/fuzz/", *STORE, *SQL, "pgwire/", "backup/"),
              (ASAN,))


def asan_simulation() -> Iterator[Job]:
    yield Job("asan/workloads", "build/asan/quorate sim --seeds {seed}..$(({seed} + 1)) --jobs {cores} --timeout 1500",
              (*STORE, *SIMULATOR, *SQL, "pgwire/", "node/", "backup/", "replication/"), (ASAN,), alone=True)


def sanitized_script(prefix: str, preset: str, name: str) -> Job:
    command = "QUORATE_CORES=3 QUORATE_SPREAD=shuffle " * (preset == "tsan") + ctest(preset, f"e2e_{name}")
    return Job(f"{prefix}{preset}/{name}", command, touches_script(name), (ASAN if preset == "asan" else TSAN,),
               alone=name in listed("alone"))


def asan_scripts() -> Iterator[Job]:
    return (sanitized_script("", "asan", name) for name in ASAN_SCRIPTS)


def fuzzers() -> Iterator[Job]:
    """A target is touched by the folders whose headers it includes.

    The limits are those of `./dev fuzz`, which cannot run twice at once because it builds. An input that fails is
    written to the kept corpus, so the job goes on failing until the bug is mended.
    """
    for path in sorted(glob.glob("tests/fuzz/*.cc")):
        folders = sorted(set(re.findall(r'^#include "(?!tests/)(.*/)', read(path), re.MULTILINE)))
        for target in re.findall(r"^FUZZ_TARGET\((\w+)", read(path), re.MULTILINE):
            kept, found = f"tests/fuzz/corpus/{target}/", f"build/asan/corpus/{target}"
            yield Job(f"fuzz/{target}",
                      f"mkdir -p {kept} {found} && QUORATE_FUZZ_TARGET={target} QUORATE_FUZZ_SEEDS={found} "
                      "build/asan/fuzzer -timeout=10 -rss_limit_mb=1024 -malloc_limit_mb=256 -max_len=8192 "
                      f"-max_total_time=60 -seed={{seed}} -artifact_prefix={kept} {found} {kept}",
                      (path, kept, *folders), (ASAN,), unit_tests=True)


def tsan_tests() -> Iterator[Job]:
    for program in TSAN_PROGRAMS:
        yield Job(f"tsan/{program}", ctest("tsan", program), test_programs()[program], (TSAN,), unit_tests=True)
    yield from (sanitized_script("", "tsan", name) for name in TSAN_SCRIPTS)


def lint() -> Iterator[Job]:
    """Each test run lints the files that have changed since this job passed, so no mend has to repeat it."""
    yield Job("lint", "tests/lint.py build --all", ("tests/lint.py", ".clang-"), (GENERATED_HEADERS,), alone=True,
              limit_seconds=60 * 60)


def search() -> Iterator[Job]:
    """The other scripts under the sanitizers, except those that need programs which the preset has not built."""
    for preset, named in ("asan", ASAN_SCRIPTS), ("tsan", TSAN_SCRIPTS):
        for name, path in scripts().items():
            other_program = re.search(r"\$build_dir/(floor|tpcc|\w+_test|pqxx_client)\b|bench/compare", read(path))
            if name not in named + NOT_SANITIZED and not (preset == "tsan" and other_program):
                yield sanitized_script("search/", preset, name)


FAMILIES: dict[int | None, tuple[Callable[[], Iterator[Job]], ...]] = {
    1: (comparisons, real_faults, memory_loads, slow_scripts, simulations, applications, suites, planted_bugs,
        upgrades),
    2: (lint, asan_simulation, asan_programs, asan_scripts, fuzzers, tsan_tests),
    None: (search,),
}


def all_jobs() -> list[Job]:
    return [dataclasses.replace(job, half=half) for half, families in FAMILIES.items() for family in families
            for job in family()]

"""The systems under comparison: each starts in a directory, with the data that is there, listens, and can be stopped.

Every system knows its process ids, so that what its servers spent in CPU time can be read from /proc.
Durability is equal everywhere: every commit waits for fdatasync (PostgreSQL's fsync and full_page_writes at
their defaults), and replicated ones for a second machine's disk as well.
"""

import argparse
import collections
import contextlib
import os
import re
import sys
import tempfile
from collections.abc import Callable, Iterator
from pathlib import Path

TOP = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
BUILD = os.path.abspath(os.environ.get("QUORATE_BUILD_DIR") or os.path.join(TOP, "build"))
LOCKED = None  # the SIZE of --lock-pages

sys.path.append(os.path.join(TOP, "tests/e2e/fixture"))
import postgres  # noqa: E402
from nodes import Cluster  # noqa: E402
from servers import PortBlock, Server, psql, stop_all, tree, url_of  # noqa: E402


class LockPages(argparse.Action):
    """Some kernels evict page cache that is seldom used, even while memory is free. Each server has a setting against that."""

    def __call__(self, parser: argparse.ArgumentParser, namespace: argparse.Namespace, size: object, flag: str | None = None) -> None:
        global LOCKED
        LOCKED = size


def add_lock_pages_option(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--lock-pages", action=LockPages, nargs="?", const="4GB", metavar="SIZE",
                        help="start Quorate's nodes with this flag, and give PostgreSQL shared buffers of this size. SIZE defaults to 4GB")


def enter_cgroup():
    """Puts this process, and so all that it starts, into one CPU cgroup of its own.

    Otherwise the kernel's autogrouping gives each PostgreSQL backend, a session of its own, the CPU weight of
    a whole multi-threaded server. Returns what was done, in words for the report.
    """
    for base, enable in (("/sys/fs/cgroup/cpu", False), ("/sys/fs/cgroup", True)):
        path = os.path.join(base, "quorate-bench")
        try:
            if enable:
                with open(os.path.join(base, "cgroup.subtree_control"), "w") as f:
                    f.write("+cpu")
            os.makedirs(path, exist_ok=True)
            with open(os.path.join(path, "cgroup.procs"), "w") as f:
                f.write(str(os.getpid()))
            return "servers and clients in one CPU cgroup"
        except OSError:
            continue
    try:
        with open("/proc/sys/kernel/sched_autogroup_enabled") as f:
            if f.read().strip() == "0":
                return "no CPU cgroup; autogrouping is off"
    except OSError:
        pass
    return "NO CPU CGROUP COULD BE MADE: autogrouping favours systems with many processes"


@contextlib.contextmanager
def memory_cgroup(limit: int, name: str = "") -> Iterator[Path]:
    own = re.search(r"^\d+:memory:/(.*)$", Path("/proc/self/cgroup").read_text(), re.MULTILINE)
    parent = Path("/sys/fs/cgroup/memory", own[1]) if own else Path("/sys/fs/cgroup")
    path = parent / f"quorate-bench-{os.getpid()}{name}"
    path.mkdir()
    try:
        (path / ("memory.limit_in_bytes" if own else "memory.max")).write_text(str(limit))
        yield path
    finally:
        path.rmdir()


def evict(directory: str) -> int:
    """Takes the files out of the page cache. Gives the size of the largest one, which is LMDB's."""
    files = [path for path in Path(directory).rglob("*") if path.is_file()]
    for path in files:
        with path.open("rb") as file:
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
    return max(512 * path.stat().st_blocks for path in files)


def cpu_seconds(pids):
    """User and system time of a process tree; a process's dead and reaped children are counted with it."""
    ticks = 0
    for pid in tree(pids):
        try:
            with open(f"/proc/{pid}/stat") as f:
                fields = f.read().rsplit(")", 1)[1].split()
        except OSError:
            continue
        ticks += sum(int(x) for x in fields[11:15])  # utime, stime, cutime, cstime
    return ticks / os.sysconf("SC_CLK_TCK")


class System:
    name = ""
    title = ""
    database = "postgres"
    user = "postgres"
    isolation = None  # what TPC-C asks for; None: the server's default
    canned = False  # answers with fixed bytes: nothing to load, few workloads

    def __init__(self, directory):
        self.directory = os.path.join(directory, self.name.replace("/", "_").replace("=", "_"))
        self.ports = []
        self.servers: list[Server] = []
        self.cgroups: list[Path] = []  # if there are any, each server runs in the next one
        self.port_block = PortBlock()
        self.base_port = self.port_block.first

    def urls(self):
        return ",".join(url_of(port, database=self.database) for port in self.ports)

    def sql(self, text):
        return psql(url_of(self.ports[0], database=self.database), text)

    def pids(self):
        return [server.pid for server in self.servers if server.process]

    def cpu(self):
        return cpu_seconds(self.pids())

    def checkpoints(self) -> float | None:
        """How many a node has finished, on average; None if they are not counted."""
        return None

    def confine(self) -> None:
        """Makes each server enter its cgroup. Only root may do so, so a server changes its user after that."""
        for server, cgroup in zip(self.servers, self.cgroups):
            become = [f"--reuid={server.user}", f"--regid={server.user}", "--clear-groups"] if server.user else []
            server.command[:0] = ["sh", "-c", 'echo $$ >"$0" && exec setpriv "$@"', f"{cgroup}/cgroup.procs", *become]
            server.user = None

    def launch(self, *servers: Server) -> None:
        os.makedirs(self.directory, exist_ok=True)
        self.servers = list(servers)
        self.confine()
        for server in servers:
            server.start()

    def kill(self, i):
        self.servers[i].kill()

    def restart(self, i):
        self.servers[i].start()

    def relaunch(self, change: Callable[[list[str]], list[str]]) -> None:
        """Stops all servers, and starts each with `change(command)`."""
        self.stop()
        for server in self.servers:
            server.command = change(server.command)
            server.start()
        self.wait_for_sql()

    def wait_for_sql(self):
        for server in self.servers:
            server.wait_for_sql(600)

    def stop(self):
        stop_all(self.servers)


class Postgres(System):
    """PostgreSQL, alone or with standbys of which any one must have synced."""

    isolation = "read committed"
    shared_buffers = "1GB"

    def __init__(self, directory, standbys=0, serializable=False):
        self.standbys = standbys
        self.name = ("pg-ser" if serializable else "pg") + (f"+{standbys}" if standbys else "")
        self.level = "serializable" if serializable else "read committed"
        self.isolation = self.level
        self.title = "PostgreSQL" + (f" + {standbys} standbys, ANY 1" if standbys else "") + f", {self.level.upper()}"
        super().__init__(directory)
        programs = postgres.debian_programs()
        if programs is None:
            raise RuntimeError("PostgreSQL is not installed: see cmake/debian-packages-test.txt")
        self.bin = programs

    def server(self, name: str, port: int, **more: object) -> postgres.Postgres:
        return postgres.Postgres(self.bin, Path(self.directory, name), port, max_connections=300,
                                 shared_buffers=LOCKED or self.shared_buffers, max_wal_size="4GB",
                                 default_transaction_isolation=self.level, **more)

    def start(self):
        os.makedirs(self.directory, exist_ok=True)
        self.ports = [self.base_port]
        # This overrides the address that pg_basebackup has stored, which may be of an earlier run.
        upstream = f"host=127.0.0.1 port={self.base_port} user=postgres application_name=standby"
        standbys = [self.server(f"standby{i}", self.base_port + 1 + i, primary_conninfo=f"{upstream}{i}")
                    for i in range(self.standbys)]
        if not Path(self.directory, "data").exists():
            self.create(standbys)
        self.launch(self.server("data", self.base_port, synchronous_standby_names="ANY 1 (*)" if standbys else ""),
                    *standbys)
        self.wait_for_sql()

    def create(self, standbys: list[postgres.Postgres]) -> None:
        primary = self.server("data", self.base_port)
        primary.create("initdb", "-A", "trust")
        if not standbys:
            return
        # Until a standby streams, a commit waits for ever: so the base backups are taken before it is asked for.
        self.launch(primary)
        self.wait_for_sql()
        for standby in standbys:
            standby.create("pg_basebackup", "-R", "-C", "-S", standby.data.name, "-c", "fast", "-d", primary.url)
        self.stop()


class Quorate(System):
    """Quorate, one node or a cluster of three, at its default isolation level: SERIALIZABLE."""

    def __init__(self, directory, nodes, binary=""):
        self.nodes = nodes
        self.name = f"q{nodes}" + (f"={os.path.basename(binary)}" if binary else "")
        self.title = f"Quorate, {nodes} node{'s' if nodes > 1 else ''}, SERIALIZABLE"
        super().__init__(directory)
        self.binary = binary or os.path.join(BUILD, "quorate")
        self.flags = ["--lock-pages", LOCKED] if LOCKED else []

    def start(self):
        os.makedirs(self.directory, exist_ok=True)
        self.cluster = Cluster(Path(self.binary), Path(self.directory), self.base_port)
        self.servers = [self.cluster.add(*["--single"] * (self.nodes == 1), *self.flags) for _ in range(self.nodes)]
        self.confine()
        self.ports = self.cluster.form(600)

    def metrics(self, suffix: str = "") -> collections.Counter[str]:
        """Sums over all nodes, of the metrics whose names end so, by the name without `quorate_` and that end."""
        sums: collections.Counter[str] = collections.Counter()
        for node in self.cluster.nodes:
            for name, value in re.findall(rf"^quorate_(\w+){suffix} (\d+)$", node.metrics(), re.MULTILINE):
                sums[name] += int(value)
        return sums

    def counters(self):
        sums = self.metrics("_total")
        sums["cpu_micros"] = round(1e6 * self.cpu())
        return sums

    def checkpoints(self) -> float | None:
        return self.counters()["checkpoints"] / self.nodes


def share_on_one_node(counters):
    """Of the commits that wrote: those whose ranges had one leaseholder."""
    one_range = counters["txn_one_phase"]
    return (one_range + counters["txn_colocated"]) / max(1, one_range + counters["txn_parallel"])


class Floor(System):
    """Canned answers. `floor` alone; `floor+2` with a synced log and two followers; options as in
    floor+2/sync=helper/reactors=2."""

    canned = True

    def __init__(self, directory, text):
        self.name = text
        parts = text.split("/")
        self.replicas = parts[0] == "floor+2"
        self.flags = [x for p in parts[1:] for x in ("--" + p.split("=")[0], p.split("=")[1])]
        self.title = "canned answers" + (", synced log, two followers" if self.replicas else "") + \
            ("; " + ", ".join(parts[1:]) if parts[1:] else "")
        super().__init__(directory)

    def start(self):
        self.ports = [self.base_port]
        log = ["--log", self.directory, "--replicas"] if self.replicas else []
        self.launch(Server([os.path.join(BUILD, "floor"), "--port", self.base_port, *log, *self.flags],
                           Path(self.directory, "floor.log"), self.base_port))
        self.wait_for_sql()


class Demo(System):
    """Three nodes in one process, which alone can delay its links."""

    name = "demo"

    def start(self, *flags: str) -> None:
        self.ports = [self.base_port + n for n in (1, 2, 3)]
        command = [os.path.join(BUILD, "quorate"), "demo", "--no-psql", "--port", self.ports[0], "--data", "data", *flags]
        self.launch(Server(command, Path(self.directory, "demo.log"), self.ports[-1]))
        self.wait_for_sql()


def make(name, directory):
    if name.startswith("pg"):
        base, _, standbys = name.partition("+")
        if base in ("pg", "pg-ser") and (standbys or "0").isdigit():
            return Postgres(directory, int(standbys or 0), base == "pg-ser")
    base, _, binary = name.partition("=")
    if base in ("q1", "q3"):
        return Quorate(directory, int(base[1:]), binary)
    if name.split("/")[0] in ("floor", "floor+2"):
        return Floor(directory, name)
    raise SystemExit(f"compare: no such system: {name} (pg, pg+2, pg-ser, q1, q3, floor, floor+2)")


@contextlib.contextmanager
def running(name):
    """One system, started from nothing in a temporary directory."""
    with tempfile.TemporaryDirectory(prefix="quorate-bench-") as directory:
        os.chmod(directory, 0o755)
        system = make(name, directory)
        try:
            system.start()
            yield system
        finally:
            system.stop()

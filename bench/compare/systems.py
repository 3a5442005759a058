"""The systems under comparison: each starts in a directory, with the data that is there, listens, and can be stopped.

Every system knows its process ids, so that what its servers spent in CPU time can be read from /proc.
Durability is equal everywhere: every commit waits for fdatasync (PostgreSQL's fsync and full_page_writes at
their defaults), and replicated ones for a second machine's disk as well.
"""

import argparse
import collections
import contextlib
import glob
import json
import os
import pwd
import re
import signal
import socket
import subprocess
import tempfile
import time
import urllib.request
from collections.abc import Iterator
from pathlib import Path

TOP = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
BUILD = os.path.abspath(os.environ.get("QUORATE_BUILD_DIR") or os.path.join(TOP, "build"))
CGROUP = None  # path of the cgroup that servers and clients share, set by enter_cgroup()
LOCKED = None  # the SIZE of --lock-pages


class LockPages(argparse.Action):
    """Some kernels evict page cache that is seldom used, even while memory is free. Each server has a setting against that."""

    def __call__(self, parser: argparse.ArgumentParser, namespace: argparse.Namespace, size: object, flag: str | None = None) -> None:
        global LOCKED
        LOCKED = size


def add_lock_pages_option(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--lock-pages", action=LockPages, nargs="?", const="4GB", metavar="SIZE",
                        help="start Quorate's nodes with this flag, and give PostgreSQL shared buffers of this size. SIZE defaults to 4GB")


def free_port():
    with socket.socket() as s:
        s.bind(("127.0.0.1", 0))
        return s.getsockname()[1]


def wait_for_port(port, seconds=30, process=None):
    until = time.time() + seconds
    while time.time() < until:
        if process is not None and process.poll() is not None:
            raise RuntimeError(f"the server on port {port} ended with code {process.returncode}")
        try:
            socket.create_connection(("127.0.0.1", port), 1).close()
            return
        except OSError:
            time.sleep(0.1)
    raise RuntimeError(f"nothing listens on port {port} after {seconds} s")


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


def tree(pids):
    """The processes and all their descendants that are alive now."""
    children = {}
    for stat in glob.glob("/proc/[0-9]*/stat"):
        try:
            with open(stat) as f:
                text = f.read()
        except OSError:
            continue
        pid = int(text.split(" ", 1)[0])
        parent = int(text.rsplit(")", 1)[1].split()[1])
        children.setdefault(parent, []).append(pid)
    found, todo = set(), list(pids)
    while todo:
        pid = todo.pop()
        if pid not in found:
            found.add(pid)
            todo.extend(children.get(pid, []))
    return found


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
        self.processes = []
        self.launched = {}  # pid -> what spawn() was given
        self.cgroups: list[Path] = []  # if there are any, each server runs in the next one

    def port(self, name: str) -> int:
        """A free one, and the same at each start in this directory."""
        file = Path(self.directory, "ports.json")
        ports: dict[str, int] = json.loads(file.read_text()) if file.exists() else {}
        while name not in ports:
            if (port := free_port()) not in ports.values():
                ports[name] = port
        file.write_text(json.dumps(ports))
        return ports[name]

    def urls(self):
        return ",".join(f"postgresql://{self.user}@127.0.0.1:{p}/{self.database}" for p in self.ports)

    def sql(self, text):
        command = ["psql", "-XqAt", "-v", "ON_ERROR_STOP=1", self.urls().split(",")[0], "-c", text]
        return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout.strip()

    def pids(self):
        return [p.pid for p in self.processes]

    def cpu(self):
        return cpu_seconds(self.pids())

    def checkpoints(self) -> float | None:
        """How many a node has finished, on average; None if they are not counted."""
        return None

    def launch(self, command, log, user=None):
        """Starts a server process; `kill` and `restart` know it by its place in `processes`."""
        if self.cgroups:
            # From its first instruction on, since a node sizes its buffers by the limit.
            enter = f'echo $$ >"{self.cgroups[len(self.processes)]}/cgroup.procs" && exec "$@"'
            as_user = ["setpriv", f"--reuid={user}", f"--regid={user}", "--clear-groups"] if user else []
            command, user = ["sh", "-c", enter, "sh", *as_user, *command], None
        process = self.spawn(command, log, user)
        self.processes.append(process)
        return process

    def kill(self, i):
        """As a power cut for the process: it and its children get SIGKILL."""
        for pid in tree([self.processes[i].pid]):
            try:
                os.kill(pid, signal.SIGKILL)
            except ProcessLookupError:
                pass
        self.processes[i].wait()

    def restart(self, i):
        self.processes[i] = self.spawn(*self.launched[self.processes[i].pid])

    def relaunch(self, change):
        """Stops all processes, and starts each with `change(command)`."""
        launched = [self.launched[pid] for pid in self.pids()]
        self.stop()
        for command, log, user in launched:
            self.launch(change(command), log, user)
        wait_for_port(self.ports[0], 300, self.processes[0])
        self.wait_for_sql()

    def spawn(self, command, log, user):
        out = open(os.path.join(self.directory, log), "ab")
        options = {}
        if user is not None and os.geteuid() == 0:
            entry = pwd.getpwnam(user)
            options = {"user": entry.pw_uid, "group": entry.pw_gid, "extra_groups": []}
        with out:
            process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=out, stderr=out, cwd=self.directory, **options)
        self.launched[process.pid] = (command, log, user)
        return process

    def wait_for_sql(self):
        for port in self.ports:
            for attempt in range(150):
                done = subprocess.run(["psql", "-qAtX", "-h", "127.0.0.1", "-p", str(port), "-U", self.user,
                                       "-d", self.database, "-c", "SELECT 1"], capture_output=True, text=True)
                if done.returncode == 0:
                    break
                time.sleep(0.2)
            else:
                raise RuntimeError(f"no SQL on port {port}: {done.stderr.strip()}")

    def stop(self):
        for p in self.processes:
            if p.poll() is None:
                p.send_signal(self.stop_signal)
        for p in self.processes:
            try:
                p.wait(120)
            except subprocess.TimeoutExpired:
                p.kill()
                p.wait()
        self.processes = []

    stop_signal = signal.SIGTERM


class Postgres(System):
    """PostgreSQL, alone or with standbys of which any one must have synced."""

    user = "postgres"
    isolation = "read committed"
    stop_signal = signal.SIGINT  # a fast shutdown: clients are cut off
    shared_buffers = "1GB"

    def __init__(self, directory, standbys=0, serializable=False):
        self.standbys = standbys
        self.name = ("pg-ser" if serializable else "pg") + (f"+{standbys}" if standbys else "")
        self.level = "serializable" if serializable else "read committed"
        self.isolation = self.level
        self.title = "PostgreSQL" + (f" + {standbys} standbys, ANY 1" if standbys else "") + f", {self.level.upper()}"
        super().__init__(directory)
        bins = sorted(glob.glob("/usr/lib/postgresql/*/bin"), key=lambda p: int(p.split("/")[4]))
        if not bins:
            raise RuntimeError("PostgreSQL is not installed: see cmake/debian-packages-test.txt")
        self.bin = bins[-1]

    def run(self, *command):
        prefix = ["runuser", "-u", "postgres", "--"] if os.geteuid() == 0 else []
        subprocess.run(prefix + list(command), check=True, stdout=subprocess.DEVNULL, cwd="/")

    def settings(self, port):
        given = {
            "port": port, "unix_socket_directories": self.directory, "listen_addresses": "127.0.0.1",
            "max_connections": 300, "shared_buffers": LOCKED or self.shared_buffers, "max_wal_size": "4GB", "wal_level": "replica",
            "max_wal_senders": 10, "hot_standby": "on", "default_transaction_isolation": self.level,
        }
        return [x for k, v in given.items() for x in ("-c", f"{k}={v}")]

    def start(self):
        os.makedirs(self.directory, exist_ok=True)
        if os.geteuid() == 0:
            entry = pwd.getpwnam("postgres")
            os.chown(self.directory, entry.pw_uid, entry.pw_gid)
        data = os.path.join(self.directory, "data")
        self.ports = [self.port("primary")]
        names = [f"standby{i}" for i in range(self.standbys)]
        if not os.path.exists(data):
            self.create(data, names)
        more = ["-c", "synchronous_standby_names=ANY 1 (*)"] if names else []
        wait_for_port(self.ports[0], process=self.postgres(data, self.ports[0], more))
        for n in names:
            wait_for_port(self.port(n), process=self.postgres(os.path.join(self.directory, n), self.port(n), []))
        self.wait_for_sql()

    def create(self, data: str, standbys: list[str]) -> None:
        self.run(os.path.join(self.bin, "initdb"), "-D", data, "-U", "postgres", "-A", "trust", "--no-sync")
        if not standbys:
            return
        # Until a standby streams, a commit waits for ever: so the base backups are taken before it is asked for.
        wait_for_port(self.ports[0], process=self.postgres(data, self.ports[0], []))
        self.wait_for_sql()
        for n in standbys:
            self.run(os.path.join(self.bin, "pg_basebackup"), "-D", os.path.join(self.directory, n), "-R", "-X", "stream",
                     "-C", "-S", n, "-c", "fast", "-d", f"host=127.0.0.1 port={self.ports[0]} user=postgres application_name={n}")
        self.stop()

    def postgres(self, data, port, more):
        command = [os.path.join(self.bin, "postgres"), "-D", data] + self.settings(port) + more
        return self.launch(command, f"{os.path.basename(data)}.log", user="postgres")


class Quorate(System):
    """Quorate, one node or a cluster of three, at its default isolation level: SERIALIZABLE."""

    def __init__(self, directory, nodes, binary=""):
        self.nodes = nodes
        self.name = f"q{nodes}" + (f"={os.path.basename(binary)}" if binary else "")
        self.title = f"Quorate, {nodes} node{'s' if nodes > 1 else ''}, SERIALIZABLE"
        super().__init__(directory)
        self.binary = binary or os.path.join(BUILD, "quorate")
        self.http = []

    def start(self):
        os.makedirs(self.directory, exist_ok=True)
        is_new = not os.path.exists(os.path.join(self.directory, "node0"))
        self.ports = [self.port(f"sql{i}") for i in range(self.nodes)]
        rpc = [f"127.0.0.1:{self.port(f'rpc{i}')}" for i in range(self.nodes)]
        self.http = [f"127.0.0.1:{self.port(f'http{i}')}" for i in range(self.nodes)]
        for i in range(self.nodes):
            how = ["--single"] if self.nodes == 1 else ["--join", rpc[0]]
            command = [self.binary, "start", "--data", os.path.join(self.directory, f"node{i}"),
                       "--sql", f"127.0.0.1:{self.ports[i]}", "--rpc", rpc[i], "--http", self.http[i]] + how
            command += ["--lock-pages", LOCKED] if LOCKED else []
            self.launch(command, f"node{i}.log")
        if self.nodes > 1 and is_new:
            self.initialize(rpc[0])
        for port, process in zip(self.ports, self.processes):
            wait_for_port(port, process=process)
        self.wait_for_sql()

    def initialize(self, rpc):
        for attempt in range(50):
            done = subprocess.run([self.binary, "init", "--rpc", rpc], capture_output=True, text=True)
            if done.returncode == 0:
                return
            time.sleep(0.2)
        raise RuntimeError(f"quorate init: {done.stderr.strip()}")

    def metrics(self, suffix: str = "") -> collections.Counter[str]:
        """Sums over all nodes, of the metrics whose names end so, by the name without `quorate_` and that end."""
        sums: collections.Counter[str] = collections.Counter()
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        for address in self.http:
            with direct.open(f"http://{address}/metrics", timeout=30) as page:
                for name, value in re.findall(rf"^quorate_(\w+){suffix} (\d+)$", page.read().decode(), re.MULTILINE):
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
        os.makedirs(self.directory, exist_ok=True)
        self.ports = [free_port()]
        log = ["--log", self.directory, "--replicas"] if self.replicas else []
        process = self.launch([os.path.join(BUILD, "floor"), "--port", str(self.ports[0])] + log + self.flags, "floor.log")
        wait_for_port(self.ports[0], process=process)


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

"""The two systems that are compared, and the CPU time that they use."""

import argparse
import contextlib
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from abc import ABC, abstractmethod
from collections.abc import Callable, Iterator
from pathlib import Path

from protocol import DATABASE, HOST, PASSWORD, Connection, Failure

sys.path.append(str(Path(__file__).resolve().parents[2] / "tests/e2e/fixture"))
import postgres  # noqa: E402
from nodes import Cluster  # noqa: E402
from servers import PortBlock, Server, stop_all  # noqa: E402

HBA = f"host all guarded {HOST}/32 scram-sha-256\nhost all all {HOST}/32 trust\n"


def command(*words: object) -> str:
    done = subprocess.run([str(w) for w in words], capture_output=True, text=True, cwd="/", check=False)
    if done.returncode:
        raise Failure((done.stderr or done.stdout).strip()[-300:])
    return done.stdout


def eventually(attempt: Callable[[], object]) -> None:
    end = time.monotonic() + 120
    while True:
        try:
            attempt()
            return
        except (OSError, Failure):
            if time.monotonic() > end:
                raise
            time.sleep(0.05)


def cpu_of_process(pid: int) -> float:
    """Seconds that the process, its threads and its children have used. Children that have ended count in ticks."""
    try:
        ticks = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[13:15]
        ended = sum(map(int, ticks)) / os.sysconf("SC_CLK_TCK")
        children = Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
        return time.clock_gettime(~pid << 3 | 2) + ended + sum(cpu_of_process(int(child)) for child in children)
    except OSError:
        return 0.0


class System(ABC):
    """It lives in a folder of its own. Clients connect to the first of its servers."""

    def __init__(self, options: argparse.Namespace, folder: Path, certs: Path | None) -> None:
        self.options, self.folder, self.certs = options, folder, certs
        self.nodes: int = options.nodes
        self.ports = PortBlock()
        self.servers: list[Server] = []
        self.idle = self.of_ended = 0.0
        folder.mkdir()

    @property
    def port(self) -> int:
        return self.servers[0].port

    @abstractmethod
    def create(self) -> None:
        """Makes the data directories and starts."""

    @abstractmethod
    def clear(self) -> None:
        """Leaves the database of the cases empty."""

    def arrange(self) -> None:
        """Called after a case's setup."""

    def counters(self) -> tuple[float, float]:
        """The seconds of CPU that checkpoints took, and the requests that the client's node has sent to ranges."""
        return 0.0, 0.0

    def admin(self, *statements: str) -> None:
        with contextlib.closing(Connection(self.port, "postgres")) as db:
            for sql in statements:
                db.run(sql)

    def start(self) -> None:
        """Returns once a write succeeds."""
        for server in self.servers:
            server.start()
        eventually(lambda: self.admin("COMMENT ON DATABASE postgres IS 'up'"))

    def stop(self) -> None:
        self.of_ended = self.cpu()
        for server in self.servers:
            stop_all([server])

    def kill(self) -> None:
        for server in self.servers:
            server.kill()

    def cpu(self) -> float:
        return self.of_ended + sum(cpu_of_process(server.pid) for server in self.servers if server.process)

    def settle(self) -> None:
        """Waits a while for background work to end, and notes the rate of CPU use without work."""
        for _ in range(30):
            before, start = self.cpu(), time.monotonic()
            time.sleep(0.1)
            self.idle = max(self.cpu() - before, 0) / (time.monotonic() - start)
            if self.idle < 0.02 * self.nodes:
                return


class Postgres(System):
    """Beside three nodes it has two standbys, of which one confirms each commit."""

    SETTINGS = {"shared_buffers": "512MB", "work_mem": "64MB", "random_page_cost": 1.1, "jit": "off",
                "max_parallel_workers_per_gather": 0, "max_parallel_maintenance_workers": 0, "autovacuum": "off",
                "max_locks_per_transaction": 512, "max_connections": 200, "max_wal_size": "4GB",
                "checkpoint_timeout": "1h"}

    def create(self) -> None:
        first = self.ports.first
        settings = self.SETTINGS | {"ssl": bool(self.certs),
                                    "primary_conninfo": f"host={HOST} port={first} user=postgres sslmode=prefer",
                                    "synchronous_standby_names": "ANY 1 (*)" if self.nodes > 1 else ""}
        primary, *standbys = [postgres.Postgres(self.options.postgres, self.folder / str(i), first + i, **settings)
                              for i in range(self.nodes)]
        self.servers = [primary, *standbys]
        primary.create("initdb", "-A", "trust", "-E", "UTF8", "--locale=C.UTF-8", "--lc-collate=C")
        (primary.data / "pg_hba.conf").write_text(HBA + f"host replication all {HOST}/32 trust\n")
        if self.certs:
            for name in ("crt", "key"):
                shutil.copy(self.certs / f"node.{name}", primary.data / f"server.{name}")
                shutil.chown(primary.data / f"server.{name}", primary.data.owner())
        for standby in standbys:
            command("cp", "-a", primary.data, standby.data)
            (standby.data / "standby.signal").touch()
        self.start()

    def clear(self) -> None:
        self.admin(f"DROP DATABASE {DATABASE} WITH (FORCE)", f"CREATE DATABASE {DATABASE}")


class Quorate(System):
    """Of three nodes, the client's holds no lease and one other holds all."""

    def create(self) -> None:
        (self.folder / "hba").write_text(HBA)
        self.cluster = Cluster(self.options.program, self.folder, self.ports.first)
        certs = ["--certs", self.certs] if self.certs else []
        for _ in range(self.nodes):
            node = self.cluster.add("--single" if self.nodes == 1 else "--bootstrap", "--hba", self.folder / "hba",
                                    *(certs or ["--insecure"]))
            node.stop_signal = signal.SIGINT
            self.servers.append(node)
        self.start()
        if self.nodes > 1:
            command(self.options.program, "node", "wait", "--rpc", self.cluster[1].rpc, *certs)
            command(self.options.program, "cluster", "balance", "--pause", "--rpc", self.cluster[1].rpc, *certs)

    def clear(self) -> None:
        """The rows of a dropped database would be removed in the background, at the cost of later cases."""
        eventually(lambda: self.admin(f"ALTER DATABASE {DATABASE} RENAME TO done_{time.monotonic_ns()}"))
        self.admin(f"CREATE DATABASE {DATABASE}")

    def arrange(self) -> None:
        if self.nodes == 1:
            return
        holder = f"(SELECT node_id FROM quorate.nodes WHERE sql_address = '{HOST}:{self.cluster[2].port}')"
        move = f"SELECT quorate.transfer_lease(range_id, {holder}) FROM quorate.ranges WHERE leaseholder <> {holder}"
        eventually(lambda: self.admin(move))

    def counters(self) -> tuple[float, float]:
        if self.certs:  # the metrics are then served by HTTPS, and such cases write nothing
            return super().counters()
        pages = [node.metrics() for node in self.cluster.nodes]

        def total(names: str, text: str) -> float:
            return sum(map(float, re.findall(rf"^quorate_(?:{names})_total\S* (\S+)$", text, re.M)))

        return total("checkpoint_cpu_microseconds", "".join(pages)) / 1e6, total("txn_requests|sequence_requests",
                                                                                 pages[0])


@contextlib.contextmanager
def both_systems(options: argparse.Namespace, tls: bool) -> Iterator[tuple[System, System]]:
    with tempfile.TemporaryDirectory(prefix="wide") as name, contextlib.ExitStack() as stack:
        folder = Path(name)
        folder.chmod(0o755)
        certs = folder / "certs" if tls else None
        if certs:
            command(options.program, "cert", "ca", "--certs", folder / "ca")
            command(options.program, "cert", "node", "--ca", folder / "ca", "--certs", certs, HOST)
        pair = Postgres(options, folder / "postgres", certs), Quorate(options, folder / "quorate", certs)
        for system in pair:
            stack.callback(system.kill)
            system.create()
            system.admin(f"CREATE ROLE guarded LOGIN PASSWORD '{PASSWORD}'", "CREATE ROLE app",
                         f"CREATE DATABASE {DATABASE}")
        yield pair

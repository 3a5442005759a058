"""The machines of a run. Each has a network namespace, a disk in memory, and perhaps a node."""
import http.client
import os
import re
import shutil
import subprocess
from pathlib import Path

from hosts import Hosts, ip
from run import require
from servers import Server

SQL_PORT, RPC_PORT, HTTP_PORT = 26257, 26357, 26287
DISK_BYTES = 8 << 30


class Machine(Server):
    def __init__(self, number: int, hosts: Hosts, scratch: Path, command: list[str]) -> None:
        self.name = f"m{number}"
        hosts.place(self.name, number)
        self.address = hosts.addresses[self.name]
        self.rpc = f"{self.address}:{RPC_PORT}"
        self._disk = scratch / self.name
        super().__init__([*hosts.on(self.name), *command, "--data", self._disk / "data", "--rpc", self.rpc,
                          "--sql", f"{self.address}:{SQL_PORT}", "--http", f"{self.address}:{HTTP_PORT}"],
                         scratch / f"{self.name}.log")
        self._disk.mkdir()
        subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={DISK_BYTES}", "none", self._disk], check=True)

    def require_running(self) -> None:
        process = self.process
        if process and process.poll() is not None and process is self.process:
            require(False, f"the node on {self.name} has ended by itself:\n{self.log.read_text()[-2000:]}")

    def metric(self, name: str) -> int:
        connection = http.client.HTTPConnection(self.address, HTTP_PORT, timeout=60)
        connection.request("GET", "/metrics")
        [value] = re.findall(rf"^quorate_{name} (\d+)", connection.getresponse().read().decode(), re.MULTILINE)
        return int(value)

    def wipe(self) -> None:
        shutil.rmtree(self._disk / "data")

    def plug(self, plugged: bool) -> None:
        """Without its cable the machine reaches nobody, and senders get no error."""
        ip(f"link set v{int(self.name[1:]) - 1} {'master lan' if plugged else 'nomaster'}")

    def reach(self, other: "Machine", reaches: bool) -> None:
        """Lets through, or drops, the packets of this direction."""
        ip(f"-n {self.name} route {'del' if reaches else 'add'} blackhole {other.address}/32")

    def fill_disk(self, to_the_last_byte: bool) -> None:
        """Leaves less room than a node needs to accept data, or none."""
        self._resize(shutil.disk_usage(self._disk).used + (64 << 20))
        if to_the_last_byte:
            subprocess.run(["dd", "if=/dev/zero", f"of={self._disk}/filler", "bs=1M"], stderr=subprocess.DEVNULL)

    def free_disk(self) -> None:
        (self._disk / "filler").unlink(missing_ok=True)
        self._resize(DISK_BYTES)

    def _resize(self, size: int) -> None:
        subprocess.run(["mount", "-o", f"remount,size={size}", self._disk], check=True)


class Cluster:
    """Five machines, of which `members` have a node, and a sixth for a cluster of its own, to restore into."""

    def __init__(self, program: str, scratch: Path, cpu_limit: float) -> None:
        self._program = program
        hosts = Hosts(scratch)
        (scratch / "backups").mkdir()
        start = [program, "start", "--insecure", "--backup-dir", str(scratch / "backups"), "--cores", "1",
                 "--store-memory", "64MB"]
        member = [*start, "--join", ",".join(f"10.90.0.{number}:{RPC_PORT}" for number in range(1, 6)),
                  "--merge-after", "10", "--cpu-limit", str(cpu_limit)]
        self.machines = [Machine(number, hosts, scratch, member) for number in range(1, 6)]
        self.members = self.machines[:4]
        self.restorer = Machine(6, hosts, scratch, [*start, "--single"])

    def command(self, *words: str) -> bool:
        """Runs an operator's command at the first member, and returns whether it has succeeded."""
        return subprocess.run([self._program, *words, "--rpc", self.members[0].rpc], stdout=subprocess.DEVNULL,
                              stderr=subprocess.DEVNULL).returncode == 0

    def is_replicated(self) -> bool:
        return self.command("node", "wait", "--timeout", "5")

    def logged(self, text: str) -> int:
        """How often the nodes, also the lost ones, have logged this."""
        return sum(machine.log.read_text().count(text) for machine in self.machines if machine.log.exists())

    def require_running(self) -> None:
        for machine in self.machines:
            machine.require_running()

    def kill_all(self) -> None:
        for machine in (*self.machines, self.restorer):
            machine.kill()


def processor_seconds() -> float:
    """Of this program, and of the nodes that have ended."""
    return sum(os.times()[:4])

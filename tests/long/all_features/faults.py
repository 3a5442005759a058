"""The faults. They come one at a time, but the next may begin before the cluster has recovered from the last."""
import signal
from typing import Callable, Iterator

from client import PATIENCE_SECONDS, Client
from cluster import Cluster, Machine
from run import Run

Fault = Callable[[], None]


class Faults:
    def __init__(self, run: Run, cluster: Cluster, client: Client) -> None:
        self._run, self._cluster, self._client = run, cluster, client
        self._random = run.random("faults")

    def round(self) -> Iterator[Fault]:
        """Every fault once. Ranges neither merge nor move for a minute after a restart, so restarts come together."""
        restarts = [self.kill, self.kill_all, self.add_node, self.lose_node]
        others = [self.pause, self.isolate, self.cut, self.mute, self.fill_disk]
        for group in restarts, others:
            yield from self._random.sample(group, len(group))

    def inject(self, fault: Fault) -> None:
        fault()
        self._run.count(f"fault {fault.__name__}")
        self.rest(self._random.uniform(2, 10))

    def rest(self, seconds: float) -> None:
        self._run.sleep(seconds)
        self._cluster.require_running()

    def kill(self) -> None:
        [victim] = self._choose("kill", 1)
        victim.kill()
        self._last()
        victim.start()

    def kill_all(self) -> None:
        victims = self._choose("kill", len(self._cluster.members))
        for victim in victims:
            victim.kill()
        for victim in victims:
            self._run.sleep(self._random.uniform(0, 2))
            victim.start()

    def add_node(self) -> None:
        machine = self._random.choice([m for m in self._cluster.machines if m not in self._cluster.members])
        self._run.say(f"add {machine.name}")
        machine.start()
        self._run.wait_until("the new node joins", PATIENCE_SECONDS, lambda: self._ids_at(machine))
        self._cluster.members = [*self._cluster.members, machine]

    def lose_node(self) -> None:
        """The node's disk is gone for good, and an operator removes it."""
        self._await_replicas()
        [victim] = self._choose("lose", 1)
        [node_id] = self._ids_at(victim)
        victim.kill()
        victim.wipe()
        self._cluster.members = [machine for machine in self._cluster.members if machine is not victim]
        self._last()
        self._run.wait_until(f"node {node_id} is removed", PATIENCE_SECONDS,
                             lambda: self._cluster.command("node", "remove", str(node_id)))

    def pause(self) -> None:
        [victim] = self._choose("pause", 1)
        victim.signal(signal.SIGSTOP)
        self._last()
        victim.signal(signal.SIGCONT)

    def isolate(self) -> None:
        [victim] = self._choose("isolate", 1)
        victim.plug(False)
        self._last()
        victim.plug(True)

    def cut(self) -> None:
        one, other = self._choose("cut the link between", 2)
        self._drop([(one, other), (other, one)])

    def mute(self) -> None:
        one, other = self._choose("drop the packets in one direction of", 2)
        self._drop([(one, other)])

    def fill_disk(self) -> None:
        # A range with one replica lost and one full refuses writes, and the cluster then gives up slots and backups.
        self._await_replicas()
        to_the_last_byte = self._random.random() < 0.5
        [victim] = self._choose("fill to the last byte the disk of" if to_the_last_byte else "fill the disk of", 1)
        victim.fill_disk(to_the_last_byte)
        self._run.sleep(10)
        self._last()
        victim.free_disk()

    def _choose(self, action: str, count: int) -> list[Machine]:
        chosen = self._random.sample(self._cluster.members, count)
        self._run.say(" ".join([action, *(machine.name for machine in chosen)]))
        return chosen

    def _last(self) -> None:
        """Some faults end before the other nodes notice them, and some outlast all timeouts."""
        self._run.sleep(self._random.choice([1, 3, 6, 12, 20]))

    def _drop(self, directions: list[tuple[Machine, Machine]]) -> None:
        for sender, receiver in directions:
            sender.reach(receiver, False)
        self._last()
        for sender, receiver in directions:
            sender.reach(receiver, True)

    def _await_replicas(self) -> None:
        self._run.wait_until("all ranges have all replicas", PATIENCE_SECONDS, self._cluster.is_replicated)

    def _ids_at(self, machine: Machine) -> list[int]:
        rows = self._client(f"SELECT max(node_id) FROM quorate.nodes WHERE address = '{machine.rpc}' AND is_live")
        return [node_id for node_id, in rows if node_id]

"""What all parts of a run share: the seed, the threads, the counters and the first failure."""
import random
import threading
import time
import traceback
from collections import Counter
from typing import Callable


class Wrong(Exception):
    """The cluster has broken a promise."""


class Stopped(Exception):
    """Ends a thread whose work is no longer wanted."""


def require(condition: object, complaint: str) -> None:
    if not condition:
        raise Wrong(complaint)


class Run:
    def __init__(self, seed: int) -> None:
        self.seed = seed
        self.failure = ""
        self._counts: Counter[str] = Counter()
        self._counts_lock = threading.Lock()
        self._stopping = threading.Event()
        self._threads: list[threading.Thread] = []

    def random(self, purpose: str) -> random.Random:
        """Each purpose has its own sequence, so that its choices do not depend on the timing of other threads."""
        return random.Random(f"{self.seed} {purpose}")

    @staticmethod
    def say(text: str) -> None:
        """The time is in UTC, like that in the nodes' logs."""
        print(f"{time.strftime('%H:%M:%S', time.gmtime())} {text}\n", end="", flush=True)

    def count(self, what: str) -> None:
        with self._counts_lock:
            self._counts[what] += 1

    def counts(self) -> dict[str, int]:
        with self._counts_lock:
            return dict(sorted(self._counts.items()))

    def spawn(self, name: str, work: Callable[[], None]) -> None:
        """Any exception in the thread fails the run."""
        def guarded() -> None:
            try:
                work()
            except Stopped:
                pass
            except Exception as error:
                self.failure = self.failure or f"{name}: {error if type(error) is Wrong else traceback.format_exc()}"

        self._threads.append(threading.Thread(target=guarded, name=name, daemon=True))
        self._threads[-1].start()

    def check(self) -> None:
        require(not self.failure, self.failure)

    def sleep(self, seconds: float) -> None:
        """A spawned thread ends here once the run stops. The main thread learns of their failures here."""
        if threading.current_thread() is threading.main_thread():
            time.sleep(seconds)
            self.check()
        elif self._stopping.wait(seconds):
            raise Stopped()

    def wait_until(self, what: str, seconds: float, condition: Callable[[], object]) -> float:
        """Returns how long it took."""
        began = time.monotonic()
        while not condition():
            require(time.monotonic() < began + seconds, f"not within {seconds:.0f} s: {what}")
            self.sleep(1)
        return time.monotonic() - began

    def stop_threads(self, seconds: float) -> None:
        self._stopping.set()
        self.wait_until("all clients end", seconds, lambda: not any(thread.is_alive() for thread in self._threads))
        self.check()

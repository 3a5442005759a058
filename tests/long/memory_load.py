"""The clients of memory_load.sh. Large work may wait or fail with 53200; nothing else may go wrong."""
import argparse
import collections
import contextlib
import multiprocessing
import random
import re
import sys
import threading
import time
from pathlib import Path
from typing import Any, Callable, Iterator

import psycopg2

ROWS = 100_000
# Also conflicts, the keys of an import that could not be deleted, and the cancellation with which the run ends.
# The nodes' logs must account for each closed connection.
TOLERATED = {"53200", "40001", "23505", "57014", "closed"}
Work = Callable[[random.Random, int], Iterator[str]]


def text_of(kilobytes: int) -> str:
    return f"repeat(repeat('x', 1000), {kilobytes})"


def imports(chance: random.Random, client: int) -> Iterator[str]:
    yield "BEGIN"
    yield (f"INSERT INTO imported SELECT {client} * 100000 + g, repeat('x', 500)"
           f" FROM generate_series(1, {chance.choice([1000, 10_000, 20_000])}) g")
    time.sleep(chance.uniform(0, 5))
    if chance.random() < 0.2:
        yield "COMMIT"
        yield f"DELETE FROM imported WHERE id BETWEEN {client} * 100000 AND {client} * 100000 + 99999"


def documents(chance: random.Random, client: int) -> Iterator[str]:
    yield f"INSERT INTO documents VALUES ({client}, {text_of(chance.choice([500, 2000, 8000]))}) ON CONFLICT DO NOTHING"
    yield f"SELECT body FROM documents WHERE id = {client}"
    yield f"DELETE FROM documents WHERE id = {client}"


def cursors(chance: random.Random, client: int) -> Iterator[str]:
    yield "BEGIN; DECLARE c CURSOR FOR SELECT * FROM source"
    for _ in range(chance.randint(1, 3)):
        yield f"MOVE {chance.choice([100, 5000, 20_000])} c; FETCH 100 c"
        time.sleep(chance.uniform(0, 5))


def sorts(chance: random.Random, client: int) -> Iterator[str]:
    rows = f"source WHERE id <= {chance.choice([ROWS // 10, ROWS])}"
    yield chance.choice([f"SELECT pad FROM {rows} ORDER BY pad, v OFFSET {ROWS - 1}",
                         f"SELECT count(*) FROM (SELECT pad, count(*) FROM {rows} GROUP BY pad) s",
                         f"SELECT octet_length(string_agg(pad, '')) FROM {rows}"])


def huge_statements(chance: random.Random, client: int) -> Iterator[str]:
    size = chance.choice([5000, 20_000, 100_000])
    if chance.random() < 0.5:
        yield f"SELECT count(*) FROM small WHERE id + 1 IN ({'1234567,' * size}0)"
    else:
        yield f"SELECT octet_length('{'x' * 100 * size}')"


def prepared(chance: random.Random, client: int) -> Iterator[str]:
    yield "DEALLOCATE ALL"
    for n in range(chance.randint(1, 10)):
        yield f"PREPARE p{n} AS SELECT count(*) FROM source WHERE v IN ({'1234567,' * 500}{chance.randrange(ROWS)})"
    time.sleep(chance.uniform(0, 5))
    yield "DEALLOCATE ALL"


def descriptors(chance: random.Random, client: int) -> Iterator[str]:
    yield f"BEGIN; SELECT count(lo_open(4242, 262144)) FROM generate_series(1, {chance.choice([1000, 20_000])})"
    time.sleep(chance.uniform(0, 5))


KINDS: dict[str, Work] = {work.__name__: work
                          for work in (imports, documents, cursors, sorts, huge_statements, prepared, descriptors)}


def connect(port: int) -> Any:
    connection = psycopg2.connect(host="127.0.0.1", port=port, user="postgres")
    connection.autocommit = True
    return connection.cursor()


def set_up(port: int) -> None:
    db = connect(port)
    db.execute("CREATE TABLE source (id int PRIMARY KEY, v int, pad text);"
               "CREATE TABLE small (id int PRIMARY KEY, n int);"
               "CREATE TABLE imported (id int, pad text, PRIMARY KEY (id));"
               "CREATE TABLE documents (id int PRIMARY KEY, body text)")
    db.execute(f"INSERT INTO source SELECT g, g, repeat(md5(g::text), 6) FROM generate_series(1, {ROWS}) g")
    db.execute("INSERT INTO small SELECT g, 0 FROM generate_series(1, 100) g; SELECT lo_create(4242)")
    db.execute("ANALYZE")
    db.connection.close()


def small_client(port: int, started: Any, over: Any, results: Any) -> None:
    """Has a process of its own, so that it does not wait for the other clients' interpreter."""
    seconds, failure = [], None
    try:
        db = connect(port)
        started.wait()
        while not over.wait(0.02):
            began = time.monotonic()
            db.execute("UPDATE small SET n = n + 1 WHERE id = 1 RETURNING n")
            seconds.append(time.monotonic() - began)
    except psycopg2.Error as error:
        failure = f"{error.pgcode}: {error}"
    results.put((seconds, failure))


class Load:
    def __init__(self, kinds: list[str], seed: int) -> None:
        self.kinds, self.seed = kinds, seed
        self.end = 0.0
        self.outcomes: collections.Counter[tuple[str, str]] = collections.Counter()
        self.unexpected: collections.Counter[str] = collections.Counter()
        self.busy: dict[int, Any] = {}  # the connections that wait for an answer, by client
        self.lock = threading.Lock()

    def execute(self, number: int, db: Any, text: str) -> None:
        self.busy[number] = db.connection
        try:
            db.execute(text)
        finally:
            del self.busy[number]

    def client(self, number: int, port: int, db: Any) -> None:
        chance = random.Random(self.seed * 10_000 + number)
        while time.monotonic() < self.end:
            kind, outcome = chance.choice(self.kinds), "ok"
            try:
                if db.connection.closed:
                    db = connect(port)
                for text in KINDS[kind](chance, number):
                    if time.monotonic() >= self.end:
                        db.connection.close()
                        return
                    self.execute(number, db, text)
            except psycopg2.Error as error:
                outcome = error.pgcode or "closed"
                if outcome not in TOLERATED:
                    with self.lock:
                        self.unexpected[f"{kind}: {outcome}: {str(error)[:200]}"] += 1
            with self.lock:
                self.outcomes[kind, outcome] += 1
            try:
                if db.connection.info.transaction_status != psycopg2.extensions.TRANSACTION_STATUS_IDLE:
                    db.execute("ROLLBACK")
            except psycopg2.Error:
                db.connection.close()
            time.sleep(chance.uniform(0, 2))
        db.connection.close()


def resident_mb(pid: int) -> int | None:
    """None if the process has ended."""
    try:
        found = re.search(r"RssAnon:\s+(\d+)", Path(f"/proc/{pid}/status").read_text())
    except OSError:
        return None
    return int(found[1]) >> 10 if found else None


def watch(pids: list[int], end: float) -> tuple[int, bool]:
    """The highest resident memory of any node until `end`, and whether all have lived."""
    peak = 0
    while time.monotonic() < end:
        for pid in pids:
            resident = resident_mb(pid)
            if resident is None:
                return peak, False
            peak = max(peak, resident)
        time.sleep(0.05)
    return peak, True


def stop(clients: list[threading.Thread], load: Load) -> bool:
    """Cancels the large statements. False if some client does not end."""
    deadline = time.monotonic() + 60
    while any(client.is_alive() for client in clients) and time.monotonic() < deadline:
        for connection in list(load.busy.values()):
            with contextlib.suppress(psycopg2.Error):
                connection.cancel()
        time.sleep(1)
    return not any(client.is_alive() for client in clients)


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser()
    parser.add_argument("--servers", nargs="+", required=True, metavar="PORT:PID")
    parser.add_argument("--logs", nargs="+", required=True, type=Path)
    parser.add_argument("--limit", type=int, default=512)
    parser.add_argument("--nodes", type=int, default=1)
    parser.add_argument("--seconds", type=float, default=600)
    parser.add_argument("--connections", type=int, default=1000)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--only", nargs="+", choices=KINDS, default=list(KINDS))
    return parser.parse_args()


def main() -> int:
    options = parse_options()
    ports, pids = ([int(server.split(":")[part]) for server in options.servers] for part in (0, 1))
    set_up(ports[0])
    started, over = multiprocessing.Event(), multiprocessing.Event()
    results: Any = multiprocessing.Queue()
    multiprocessing.Process(target=small_client, args=(ports[0], started, over, results), daemon=True).start()
    load = Load(options.only, options.seed)
    threading.stack_size(512 << 10)
    clients = [threading.Thread(target=load.client, args=(n, port, connect(port)), daemon=True)
               for n in range(options.connections - 1) for port in [ports[n % len(ports)]]]
    load.end = time.monotonic() + options.seconds
    started.set()
    for client in clients:
        client.start()
    peak, lived = watch(pids, load.end)
    over.set()
    if not lived:
        print(f"FAILED: a node has died, after a peak of {peak} of {options.limit} MB")
        return 1
    seconds, failure = results.get(timeout=120)
    seconds.sort()
    with load.lock:
        outcomes = sorted(load.outcomes.items())
    for kind in options.only:
        print(f"{kind}:", {outcome: count for (of, outcome), count in outcomes if of == kind})
    p99 = seconds[len(seconds) * 99 // 100] if seconds else float("inf")
    print(f"peak {peak} of {options.limit} MB; {len(seconds)} small transactions, p99 {p99:.3f} s,"
          f" longest {max(seconds, default=0):.3f} s")
    ended = stop(clients, load)
    wrong = [f"{count} times {what}" for what, count in load.unexpected.most_common(10)]
    wrong += [f"the small client got {failure}"] * (failure is not None)
    wrong += ["the small client's p99 is above a second"] * (p99 >= 1)
    closed = sum(count for (_, outcome), count in outcomes if outcome == "closed")
    explained = sum(log.read_text().count(" is closed: ") for log in options.logs)
    wrong += [f"{closed} connections were lost, and {explained} closed for memory"] * (closed > explained)
    wrong += ["some clients do not end"] * (not ended)
    wrong += ["a node has died"] * any(resident_mb(pid) is None for pid in pids)
    wrong += [f"no work of the kind {kind} has succeeded" for kind in options.only if not load.outcomes[kind, "ok"]]
    for what in wrong:
        print("FAILED:", what)
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())

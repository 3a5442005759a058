#!/usr/bin/env python3
"""CPU time that a node takes for each catalog query of psql, pg_dump and ORMs, in a database with many tables.

The clients connect through a proxy that passes one query at a time and reads the node's CPU clock around it.
Needs cmake/debian-packages-test.txt, and the npm packages that tests/e2e/clients/clients.sh installs.
"""

import argparse
import os
import socket
import subprocess
import sys
import tempfile
import threading
import time
from contextlib import suppress
from pathlib import Path
from typing import BinaryIO

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
sys.path.append(str(ROOT / "tests/e2e/fixture"))
from nodes import Cluster  # noqa: E402
from servers import PortBlock  # noqa: E402

TABLE = """
CREATE TABLE t{n} (id serial PRIMARY KEY, parent int REFERENCES t{parent}, name varchar(40) NOT NULL UNIQUE,
  price numeric(8, 2) CHECK (price > 0), made timestamptz DEFAULT now(), doc jsonb, tags text[], note text);
CREATE INDEX ON t{n} (parent, made);
COMMENT ON TABLE t{n} IS 'table {n}';
"""
DJANGO = """
import django.conf, django.core.management
django.conf.settings.configure(DATABASES={'default': {'ENGINE': 'django.db.backends.postgresql', 'NAME': 'postgres'}})
django.setup()
django.core.management.call_command('inspectdb', 't7')
"""
SQLALCHEMY = "import sqlalchemy as s; s.MetaData().reflect(s.create_engine('postgresql://'), only=['t7'])"
CLIENTS = {
    "pg_dump": ["pg_dump", "--schema-only"],
    "django": ["/usr/bin/python3", "-c", DJANGO],
    "sqlalchemy": ["/usr/bin/python3", "-c", SQLALCHEMY],
    **{orm: ["node", str(HERE / "introspect.js"), orm] for orm in ("knex", "kysely", "prisma", "sequelize", "typeorm")},
    "psql": [str(ROOT / "tests/e2e/clients/drivers/psql.sh")],
}


def read_message(stream: BinaryIO, header_size: int = 5) -> bytes:
    header = stream.read(header_size)
    if len(header) < header_size:
        raise EOFError
    return header + stream.read(int.from_bytes(header[-4:], "big") - 4)


def read_through(stream: BinaryIO, last_types: bytes) -> list[bytes]:
    messages = [read_message(stream)]
    while messages[-1][0] not in last_types:
        messages.append(read_message(stream))
    return messages


class Proxy:
    def __init__(self, port: int, node_port: int, node_pid: int) -> None:
        self.listener = socket.create_server(("127.0.0.1", port))
        self.node_port = node_port
        self.clock = ~node_pid << 3 | 2  # what clock_getcpuclockid() returns on Linux
        self.turn = threading.Lock()
        self.queries: list[tuple[float, str]] = []  # milliseconds, text
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self) -> None:
        while True:
            threading.Thread(target=self.serve, args=(self.listener.accept()[0],), daemon=True).start()

    def serve(self, client: socket.socket) -> None:
        with client, socket.create_connection(("127.0.0.1", self.node_port)) as node, suppress(EOFError):
            requests, answers = client.makefile("rb"), node.makefile("rb")
            request = [read_message(requests, 4)]
            while True:
                with self.turn:
                    start = time.clock_gettime(self.clock)
                    node.sendall(b"".join(request))
                    answer = read_through(answers, b"Z")
                    took = 1000 * (time.clock_gettime(self.clock) - start)
                self.queries.append((took, request[0][5:].replace(b"\0", b" ").decode(errors="replace")))
                client.sendall(b"".join(answer))
                request = read_through(requests, b"QSX")


def measure(proxy: Proxy, name: str, limit: float) -> bool:
    proxy.queries.clear()
    failed = subprocess.run(CLIENTS[name], stdout=subprocess.DEVNULL).returncode != 0
    times = [took for took, _ in proxy.queries] or [0]
    print(f"{name:12}{len(times):8}{max(times):12.0f}{sum(times):10.0f}{'  failed' if failed else ''}", flush=True)
    for took, text in proxy.queries:
        if took > limit:
            print(f"    {took:.0f} ms: {' '.join(text.split())[:200]}")
    return not failed and max(times) <= limit


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", type=Path, default=ROOT / "build", help="folder with quorate and npm-clients")
    parser.add_argument("--clients", nargs="+", choices=CLIENTS, default=list(CLIENTS))
    parser.add_argument("--tables", type=int, default=500)
    parser.add_argument("--limit", type=float, default=100, help="a query over this many ms is shown and fails the run")
    args = parser.parse_args()
    os.environ.update(PGHOST="127.0.0.1", PGUSER="postgres", PGDATABASE="postgres",
                      PGSSLMODE="disable", PGGSSENCMODE="disable",
                      NODE_PATH=str(args.build.resolve() / "npm-clients/node_modules"))
    ports = PortBlock()
    with tempfile.TemporaryDirectory() as directory:
        cluster = Cluster(args.build.resolve() / "quorate", Path(directory), ports.first)
        try:
            node = cluster.start_single()
            schema = "".join(TABLE.format(n=n, parent=n // 2) for n in range(args.tables))
            subprocess.run(["psql", "-Xq1", "-v", "ON_ERROR_STOP=1", node.url], input=schema, text=True, check=True)
            proxy = Proxy(ports.first, node.port, node.pid)
            os.environ["PGPORT"] = str(ports.first)
            print(f"{'client':12}{'queries':>8}{'slowest ms':>12}{'all ms':>10}")
            passed = [measure(proxy, name, args.limit) for name in args.clients]
            return 0 if all(passed) else 1
        finally:
            cluster[1].kill()


if __name__ == "__main__":
    sys.exit(main())

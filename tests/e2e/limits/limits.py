#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""A client that goes past the limits of a session gets their SQLSTATE, keeps its session, and leaves the node small."""

import resource
import socket
import struct

from script import cluster, has_sanitizer, skip_part

node = cluster.start_single("--cores", 1)
if has_sanitizer():
    skip_part("the cap on the node's memory, which a sanitizer would exceed")
else:
    resource.prlimit(node.pid, resource.RLIMIT_DATA, (1 << 30, 1 << 30))
connection = socket.create_connection(("127.0.0.1", node.port))
answers = connection.makefile("rb")


def message(kind, body=b""):
    return kind + struct.pack("!I", len(body) + 4) + body


def ask(request):
    """The SQLSTATE of the error, or None."""
    connection.sendall(request)
    state = None
    while True:
        kind, size = struct.unpack("!cI", answers.read(5))
        body = answers.read(size - 4)
        if kind == b"E":
            state = body.split(b"\0C")[1][:5].decode()
        if kind == b"Z":
            return state


def query(text):
    return ask(message(b"Q", text.encode() + b"\0"))


def parse(name, text):
    return message(b"P", f"{name}\0{text}\0\0\0".encode())


def bind(portal, *values):
    counted = b"".join(struct.pack("!I", len(value)) + value for value in values)
    return message(b"B", f"{portal}\0\0".encode() + struct.pack("!HH", 0, len(values)) + counted + b"\0\0")


def sync(*messages):
    return ask(b"".join(messages) + message(b"S"))


def run(text, *values):
    return sync(parse("", text), bind("", *values), message(b"E", bytes(5)))


assert ask(message(b"", b"\0\3\0\0user\0postgres\0\0")) is None

# Prepared statements.
assert sync(*(parse(n, "SELECT 1") for n in range(10_000))) is None
assert sync(parse("more", "SELECT 1")) == query("PREPARE more AS SELECT 1") == "54000"
assert run("DEALLOCATE ALL") is None

# Portals and cursors.
assert query("BEGIN") is None
assert sync(parse("", "SELECT 1"), *(bind(n) for n in range(10_000))) is None
assert query("DECLARE more CURSOR FOR SELECT 1") == "54000"
assert query("ROLLBACK") is None

# Parameters and columns.
assert run(f"SELECT ARRAY[{','.join(f'${n + 1}' for n in range(65_535))}]", *[b"1"] * 65_535) is None
assert run("SELECT $65536") == run("SELECT $2000000000") == "42P02"
assert query("SELECT 1" + ",1" * 1663) is None
assert query("SELECT 1" + ",1" * 1664) == query("VALUES (1" + ",1" * 1664 + ")") == "54011"
assert query("SELECT *, * FROM (" * 40 + "SELECT 1" + ") s" * 40) == "54011"
assert query(f"CREATE TABLE wide ({','.join(f'c{n} int' for n in range(1601))})") == "54011"

# Length: tokens count, not what is inside quotes or comments.
many = ",1" * 2_000_001
for first in ("1", "'\\'", "E'\\''", "E''\n'\\''", "$a$'$a$", "/* /* */ ' */ 1", "-- '\n 1", 'a$$ + "\'"'):
    assert query(f"SELECT ARRAY[{first}{many}]") == "54000", first
assert run(f"SELECT ARRAY[1{many}]") == query(f"DO $$ BEGIN PERFORM ARRAY[1{many}]; END $$") == "54000"
assert query(f"SELECT length('{many}'), length($a${many}$a$) /* {many} */") is None

#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""Rules of pg_hba.conf against PostgreSQL's verdicts; then passwords, limits and the audit log."""

import os
import resource
import signal
import socket
import struct
import time
from concurrent.futures import ThreadPoolExecutor

import psycopg2

from script import SCRATCH, cluster, start_postgres

POSTGRES = start_postgres()
HBA, PASSWORD = SCRATCH / "hba", SCRATCH / "password"
os.environ["PGPASSWORD"] = "first-secret"
PASSWORD.write_text("first-secret\n")
HBA.write_text("host all all all scram-sha-256\n")
NODE = cluster.start_single("--hba", HBA, "--password-file", PASSWORD, "--audit", "--insecure")
OURS, THEIRS, LOG = NODE.port, POSTGRES.port, NODE.log
SETUP = [
    "CREATE ROLE team PASSWORD 'secret'",
    "CREATE USER ann PASSWORD 'secret' IN ROLE team",
    "CREATE USER wide PASSWORD '\uff53e\u00adcret'",  # SASLprep makes it "secret"
    "CREATE USER late PASSWORD 'secret' VALID UNTIL '2001-01-01'",
    "CREATE USER bare",
    "CREATE USER many PASSWORD 'secret' CONNECTION LIMIT 0",
    "CREATE DATABASE ann",
    "CREATE DATABASE team",
    "REVOKE CONNECT ON DATABASE team FROM PUBLIC",
]
RULES = [
    "host all all all trust",
    "host all all 127.0.0.1/32 scram-sha-256",
    "host all all 127.0.0.0 255.0.0.0 password",
    "local all all peer\nhostssl all all all trust\nhostnossl all +team all md5 # members",
    "host sameuser all all trust\nhost samerole all all reject\nhost postgres wide, \\\n bare all trust",
    'host all all 127.0.0.2/31 trust\nhost all all ::/0 trust\nhost "all" all all trust\nhost all "ann" all trust',
]
CLIENTS = [(user, "secret", "postgres") for user in ("team", "ann", "wide", "late", "bare", "many", "nobody")]
CLIENTS += [("ann", "wrong", "postgres")] + [("ann", "secret", name) for name in ("ann", "team", "nowhere")]


def connect(port, user="postgres", password="first-secret", database="postgres"):
    connection = psycopg2.connect(host="127.0.0.1", port=port, user=user, password=password, dbname=database,
                                  sslmode="disable", gssencmode="disable")
    connection.autocommit = True
    return connection


def run(connection, text):
    """The rows, or the SQLSTATE."""
    try:
        with connection.cursor() as cursor:
            cursor.execute(text)
            return cursor.fetchall() if cursor.description else []
    except psycopg2.Error as error:
        return error.pgcode


def verdict(*client):
    try:
        connect(*client).close()
        return "ok"
    except psycopg2.OperationalError as error:
        return str(error).split("FATAL:")[1].strip()


def same(got, expected):
    assert got == expected, f"expected {expected!r}, got {got!r}"


def until(condition):
    for _ in range(2000):
        if condition():
            return
        time.sleep(0.01)
    raise AssertionError("timed out")


def matrix(ours, theirs):
    for text in SETUP:
        same(run(ours, text), run(theirs, text))
    for rules in RULES:
        HBA.write_text(rules + "\n")
        (POSTGRES.data / "pg_hba.conf").write_text(rules + "\n")
        loaded = run(theirs, "SELECT pg_conf_load_time()")
        same(run(ours, "SELECT pg_reload_conf()"), run(theirs, "SELECT pg_reload_conf()"))
        until(lambda: run(theirs, "SELECT pg_conf_load_time()") != loaded)
        listed = "SELECT line_number, type, database, user_name, address, netmask, auth_method FROM pg_hba_file_rules"
        same(run(ours, listed), run(theirs, listed))
        with ThreadPoolExecutor(len(CLIENTS)) as pool:
            list(pool.map(lambda c: same((rules, c, verdict(OURS, *c)), (rules, c, verdict(THEIRS, *c))), CLIENTS))


def reloads(admin):
    HBA.write_text("host all all all scram-sha-256\n")
    NODE.signal(signal.SIGHUP)
    until(lambda: "--hba reloaded" in LOG.read_text())
    for wrong in ("", "host all all all ldap", "host all all 127.0.0.1/33 trust", "host all all all cert", "host all"):
        HBA.write_text(wrong)
        same(run(admin, "SELECT pg_reload_conf()"), "F0000")
    same(verdict(OURS), "ok")


def passwords(admin, theirs):
    [(verifier,)] = run(theirs, "SELECT rolpassword FROM pg_authid WHERE rolname = 'ann'")
    run(admin, f"ALTER ROLE postgres PASSWORD '{verifier}'")
    same(verdict(OURS, "postgres", "secret"), "ok")
    same(verdict(OURS), 'password authentication failed for user "postgres"')
    run(admin, "ALTER ROLE wide SET log_statement = 'all'")
    wide, watcher = connect(OURS, "wide", "secret"), connect(OURS, "postgres", "secret")
    run(admin, "CREATE EXTENSION IF NOT EXISTS pg_stat_statements")
    same(run(wide, "ALTER USER wide PASSWORD 'new-secret'"), [])
    same(run(admin, f"SELECT query FROM pg_stat_activity WHERE pid = {wide.get_backend_pid()}"),
         [("ALTER USER wide PASSWORD ********",)])
    same(verdict(OURS, "wide", "new-secret"), "ok")
    verdict(OURS, "two\nlines")
    run(admin, "SET log_statement = 'all'; SET log_min_duration_statement = 0; SET quorate.slow_statement_time = 0")
    body = f"DECLARE p text := 'new-secret'; BEGIN{' ' * 2000}EXECUTE format('ALTER ROLE wide PASSWORD %L', p); END"
    for text in (f"DO $${body}$$", f"CREATE PROCEDURE renew() LANGUAGE plpgsql AS $${body}$$", "CALL renew()",
                 "/* create subscription connection = */ DROP PROCEDURE renew"):
        same(run(admin, text), [])
        for view in "pg_stat_activity", "pg_stat_statements", "quorate.slow_statements":
            rows = run(watcher, f"SELECT query FROM {view}")
            assert isinstance(rows, list) and rows and "secret" not in repr(rows), (view, rows)
    run(admin, "SET password_encryption = md5")
    same(run(admin, "ALTER ROLE wide PASSWORD 'md5-secret'"), "0A000")
    same(run(admin, f"ALTER ROLE wide PASSWORD '{verifier}'"), [])
    run(admin, "RESET ALL; SET debug_print_plan = on")
    run(admin, "SELECT FROM pg_am WHERE amname = 'secret'")
    run(admin, "RESET ALL; SELECT set_config('role', 'wide', true)")
    run(admin, "SELECT FROM pg_cast")
    log = LOG.read_text()
    assert "plan: System Scan on pg_am" in log and "Scan on pg_cast" not in log
    assert "secret" not in log and verifier not in log and "two\nlines" not in log
    assert "audit: login refused" in log
    for text in ("CREATE DATABASE ann", "ALTER ROLE wide PASSWORD ********", "DROP PROCEDURE renew",
                 "CREATE PROCEDURE renew() LANGUAGE plpgsql AS ********", "SELECT set_config('role', 'wide', true)"):
        assert f'statement="{text}"' in log, text


def prepared_passwords(admin):
    """The node stores what libpq proves: prohibited before normalizing, directions and ages of Unicode 3.2."""
    for password in ("a\u0340", "\uff41\u0341", "\uff41\u200b", "\u00ad", "\uff41\u0221", "\u2135a", "\ufb1d",
                     "\u05d0\u00a0\u2800\u05d0", "\u05d0\u00a0\u17b4\u05d0", "\U0002f868", "\ufe70"):
        run(admin, f"ALTER ROLE wide PASSWORD '{password}'")
        same((password, verdict(OURS, "wide", password)), (password, "ok"))
    # Release 0.2 stored this one normalized, and took it in the clear.
    run(admin, "ALTER ROLE wide PASSWORD '\u00e0'")
    HBA.write_text("host all wide all password\nhost all all all scram-sha-256\n")
    run(admin, "SELECT pg_reload_conf()")
    same(verdict(OURS, "wide", "a\u0340"), "ok")
    same(verdict(OURS, "wide", "a\u0341"), 'password authentication failed for user "wide"')
    run(admin, "ALTER ROLE wide PASSWORD 'new-secret'")


def bad_messages():
    start = b"\0\3\0\0user\0ann\0\0"
    for message in (b"p\0\1\0\0", b"Q\0\0\0\5\0", b"p\0\0\0\4", b"p\0\0\0\x12SCRAM-SHA-256\0"):
        with socket.create_connection(("127.0.0.1", OURS), timeout=30) as client:
            client.sendall(struct.pack("!i", len(start) + 4) + start + message)
            assert b"C08P01" in client.makefile("rb").read(), message


def foreign_types(admin):
    """A parameter can't have the type of another database, whose labels and checks would come with it."""
    other = connect(OURS, "postgres", "secret", "team")
    [(enum,)] = run(other, "CREATE TYPE e AS ENUM ('hidden'); SELECT 'e'::regtype::oid")
    HBA.write_text("host all all all trust\n")
    run(admin, "SELECT pg_reload_conf()")
    parse = b"\0SELECT enum_range($1)\0" + struct.pack("!hi", 1, enum)
    for database, answer in ((b"team", b"1\0\0\0\4"), (b"postgres", b"C42704")):
        start = b"\0\3\0\0user\0postgres\0database\0" + database + b"\0\0"
        with socket.create_connection(("127.0.0.1", OURS), timeout=30) as client:
            client.sendall(struct.pack("!i", len(start) + 4) + start + b"P" + struct.pack("!i", len(parse) + 4) + parse
                           + b"S\0\0\0\4X\0\0\0\4")
            assert answer in client.makefile("rb").read(), database
    HBA.write_text("host all all all scram-sha-256\n")
    run(admin, "SELECT pg_reload_conf()")


def crowds(admin):
    """Silent connections keep nobody out; sessions do, at their limit."""
    resource.setrlimit(resource.RLIMIT_NOFILE, (4000, 4000))
    crowd = [socket.create_connection(("127.0.0.1", OURS), timeout=30) for _ in range(3500)]
    same(run(connect(OURS, "ann", "secret"), "SELECT 1"), [(1,)])
    assert b"C57P01" in crowd[0].makefile("rb").read()
    for client in crowd:
        client.close()
    HBA.write_text("host all all all trust\n")
    run(admin, "SELECT pg_reload_conf()")
    sessions = []
    try:
        while len(sessions) < 1000:
            sessions.append(connect(OURS))
    except psycopg2.OperationalError as error:
        assert "too many clients" in str(error), error
    assert 990 < len(sessions) < 1000, len(sessions)


def limits(admin):
    run(admin, "ALTER ROLE ann IN DATABASE ann SET quorate.max_statement_time = '50ms'")
    same(run(connect(OURS, "ann", "secret", "ann"), "SET statement_timeout = 0; SELECT pg_sleep(60)"), "57014")
    run(admin, "ALTER ROLE ann SET quorate.max_statement_memory = '1MB'")
    ann = connect(OURS, "ann", "secret")
    same(run(ann, "SELECT length(string_agg(repeat('x', 10000), '')) FROM generate_series(1, 3000)"), "53200")
    run(admin, "CREATE TABLE t (a int PRIMARY KEY); GRANT SELECT, UPDATE (a) ON t TO ann; CREATE ROLE crew ROLE ann")
    moment = f"AS OF SYSTEM TIME '{run(admin, 'SELECT now()')[0][0]}'"
    past = f"SELECT a FROM t {moment}"
    guards = f"""SELECT has_table_privilege('t', 'SELECT'), has_column_privilege('t', 'a', 'UPDATE'),
                 pg_has_role('crew', 'MEMBER') FROM (SELECT) s {moment}"""
    same(run(ann, past), [])
    same(run(ann, guards), [(True, True, True)])
    run(admin, "REVOKE ALL ON t FROM ann; REVOKE crew FROM ann")
    same(run(ann, guards), [(False, False, False)])
    same(run(ann, "MERGE INTO t USING (SELECT) s ON true WHEN MATCHED THEN DO NOTHING"), "42501")
    for text in (past, "SET quorate.max_statement_memory = 0", "ALTER ROLE ann RESET quorate.max_statement_memory",
                 "TABLE quorate.ranges", "TABLE quorate.locks", "SELECT quorate.transfer_lease(1, 1)",
                 "ALTER TABLE t SPLIT AT VALUES (1)", "SELECT pg_reload_conf()", "TABLE pg_hba_file_rules",
                 "SET SESSION AUTHORIZATION postgres", f"SELECT pg_terminate_backend({admin.get_backend_pid()})"):
        same((text, run(ann, text)), (text, "42501"))
    until(lambda: 'statement="ALTER TABLE t SPLIT AT VALUES (1)"' in LOG.read_text())
    same(run(ann, "SELECT DISTINCT query FROM pg_stat_activity WHERE usename = 'postgres'"),
         [("<insufficient privilege>",)])


def main():
    ours, theirs = connect(OURS), connect(THEIRS)
    matrix(ours, theirs)
    reloads(ours)
    passwords(ours, theirs)
    prepared_passwords(ours)
    bad_messages()
    limits(ours)
    foreign_types(ours)
    crowds(ours)


main()

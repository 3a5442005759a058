#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""docs/monitoring.md on three nodes: views, signals between nodes, metrics, logs and spans."""

import json
import os
import re
import signal
import time

import psycopg

from script import ROOT, SCRATCH, cluster
from sessions import Error, Session

(SCRATCH / "json.toml").write_text('log-format = "json"')
cluster.add("--config", SCRATCH / "json.toml", "--trace-file", SCRATCH / "spans", "--cores", 1)
cluster.add("--cores", 2, "--spread", "shuffle")
PORTS = cluster.start_three()
a, b, c = (Session(p) for p in PORTS)


def same(got, wanted):
    assert got == wanted, f"got {got!r}, wanted {wanted!r}"


def becomes(ask, wanted):
    until = time.time() + 30
    while (got := ask()) != wanted and time.time() < until:
        time.sleep(0.05)
    same(got, wanted)


def pid(session):
    return session("SELECT pg_backend_pid()")[0][0]


def metrics():
    text = cluster[1].metrics()
    return {name: float(value) for name, value in re.findall(r"^(\S+) ([\d.]+)$", text, re.M)}


def driver(node):
    return psycopg.connect(host="127.0.0.1", port=PORTS[node], user="postgres", autocommit=True)


def json_lines(name):
    # AddressSanitizer writes this warning itself, when a node first switches stacks.
    notice = re.compile(r"==\d+==WARNING: ASan doesn't fully support makecontext")
    return [json.loads(line) for line in (SCRATCH / name).read_text().splitlines() if not notice.match(line)]


def statements():
    a("CREATE TABLE t (id int PRIMARY KEY, v int); CREATE EXTENSION pg_stat_statements")
    a("INSERT INTO t SELECT g, 0 FROM generate_series(1, 9) g")
    for session in (a, b, c):
        for n in (1, -2, 3):
            same(session(f"UPDATE t SET v = v + {n} WHERE id = 1"), "UPDATE 1")
    same(c("update T  set v=v+2147483647 /* too much */ where id=1"), "22003")
    update = "query = 'UPDATE t SET v = v + $1 WHERE id = $2'"
    same(b(f"SELECT calls, rows, errors, round_trips >= 9, max_ms >= mean_ms FROM quorate.statements WHERE {update}"),
         [["9", "9", "1", "t", "t"]])
    for node in (0, 1):
        with driver(node) as connection:
            for n in range(5):
                connection.execute("SELECT v FROM t WHERE id = %s", [n], prepare=True)
    a("SELECT v FROM t WHERE id = 1; SELECT v FROM t WHERE id = 2")
    point = "SELECT calls, rows FROM public.pg_stat_statements WHERE query = 'SELECT v FROM t WHERE id = $1'"
    same(c(point), [["12", "10"]])
    same(c(f"SELECT pg_stat_statements_reset(0, 0, queryid) FROM pg_stat_statements WHERE {update}"), [[""]])
    same(a(f"SELECT calls FROM pg_stat_statements WHERE {update}"), [])
    a(";".join(f"SELECT 1 AS c{n}" for n in range(2100)))
    same(c("SELECT dealloc FROM pg_stat_statements_info"), [["1"]])
    same(c(point), [["12", "10"]])
    same(b("SELECT public.pg_stat_statements_reset()"), [[""]])
    same(c(point), [])


def secrets():
    a("SET quorate.slow_statement_time = 0")
    same(a("CREATE ROLE ann LOGIN PASSWORD 'hunter2'"), "CREATE ROLE")
    a(r"ALTER ROLE ann PASSWORD E'\'hunter2' -- hunter2")
    a("DO $x$ BEGIN ALTER ROLE ann PASSWORD 'hunter2'; END $x$")
    a("SELECT id FROM t WHERE v::text = $$hunter2$$")
    a("RESET quorate.slow_statement_time")
    shown = str(b("SELECT * FROM quorate.slow_statements") + b("SELECT * FROM pg_stat_statements"))
    assert "hunter2" not in shown and "PASSWORD $1" in shown and "Scan" in shown, shown
    ann = Session(PORTS[2], user="ann")
    same(ann("SELECT DISTINCT query, queryid FROM pg_stat_statements WHERE userid = 10"),
         [["<insufficient privilege>", ""]])
    same(ann("SELECT pid, ssl FROM pg_stat_ssl"), [[pid(ann), "f"]])
    for text in ("SELECT pg_stat_statements_reset()", f"SELECT pg_cancel_backend({pid(a)})", "TABLE quorate.contention",
                 "SET quorate.slow_statement_time = 0"):
        same(ann(text), "42501")
    ann.close()


def locks():
    holder, waiter = pid(a), pid(b)
    blocked = """SELECT w.pid, w.wait_event, h.pid FROM pg_stat_activity w
                 JOIN pg_stat_activity h ON h.pid = ANY (pg_blocking_pids(w.pid))"""
    a("BEGIN; UPDATE t SET v = 1 WHERE id = 7")
    b.send("DELETE FROM t WHERE id = 7")
    becomes(lambda: c(blocked), [[waiter, "transactionid", holder]])
    same(c(f"SELECT pg_blocking_pids({waiter}), pg_blocking_pids(1)"), [["{" + holder + "}", "{}"]])
    same(c("""SELECT w.pid, h.pid, relation::regclass FROM pg_locks w JOIN pg_locks h USING (relation, page, tuple)
              WHERE h.granted AND NOT w.granted"""), [[waiter, holder, "t"]])
    same(c("""SELECT t.pid, state, has_writes, key FROM quorate.transactions t
              JOIN quorate.contention ON holder = id AND waiting"""),
         [[holder, "idle in transaction", "t", "/t/t_pkey/7"]])
    a("COMMIT")
    same(b.result(), "DELETE 1")
    same(c("""SELECT DISTINCT waiting, waiter_pid, waiter_statement, holder_pid, holder_statement
              FROM quorate.contention WHERE key = '/t/t_pkey/7'"""),
         [["f", waiter, "DELETE FROM t WHERE id = $1", holder, "UPDATE t SET v = $1 WHERE id = $2"]])
    a("SELECT pg_advisory_lock(1)")
    b.send("SELECT pg_advisory_lock(1)")
    becomes(lambda: c(blocked), [[waiter, "advisory", holder]])
    same(c(f"SELECT pg_cancel_backend({waiter})"), [["t"]])
    same(b.result(), "57014")
    a("SELECT pg_advisory_unlock(1)")


def signals():
    for port in PORTS:
        Session(port).send("SELECT pg_sleep(60)")
    sleeping = "FROM pg_stat_activity WHERE wait_event = 'PgSleep'"
    becomes(lambda: b(f"SELECT count(DISTINCT pid) {sleeping}"), [["3"]])
    same(b(f"SELECT bool_and(pg_terminate_backend(pid)) {sleeping}"), [["t"]])
    becomes(lambda: b("SELECT count(*) FROM pg_stat_activity"), [["3"]])
    # With a timeout, the session has ended when the call returns, on whichever node it was.
    for port in PORTS:
        victim = Session(port)
        pid = victim("SELECT pg_backend_pid()")[0][0]
        same(b(f"SELECT pg_terminate_backend({pid}, 60000)"), [["t"]])
        same(b(f"SELECT count(*) FROM pg_stat_activity WHERE pid = {pid}"), [["0"]])


def traces():
    def context(n, flags="01"):
        return f"00-{n:032x}-00f067aa0ba902b7-{flags}"

    with driver(0) as connection:
        planned = metrics()["quorate_sql_plans_total"]
        for n in range(1, 6):
            comment = f"/*route='a%2Fb',traceparent='{context(n)}'*/"
            same(a(f"SELECT id FROM t WHERE id = {n} {comment};"), [[str(n)]])
            same(a(f"{comment} SELECT id FROM t WHERE id = {n}"), [[str(n)]])
            connection.execute("SELECT id FROM t WHERE id = %s " + comment.replace("%", "%%"), [n])
        same(metrics()["quorate_sql_plans_total"] - planned, 2)
    for n in "12":
        same(a(f"SELECT '/*', {n} --*/"), [["/*", n]])
    same(a("SELECT id FROM t WHERE id = 1 /* /* */"), "42601")
    for ignored in (context(0), context(9, "00"), "junk"):
        same(a(f"SELECT 1 /*traceparent='{ignored}'*/"), [["1"]])
    same(a("SET quorate.traceparent = 'junk'"), "22023")
    a(f"SET log_min_duration_statement = 0; SET quorate.traceparent = '{context(6)}'")
    same(a("SELECT 1 / (id - id) FROM t"), "22012")
    spans = [line["resourceSpans"][0]["scopeSpans"][0]["spans"][0] for line in json_lines("spans")]
    same([int(s["traceId"], 16) for s in spans], sorted([1, 2, 3, 4, 5] * 3) + [6])
    same((spans[-1]["parentSpanId"], spans[-1]["status"]), ("00f067aa0ba902b7", {"code": 2}))
    assert {"key": "db.response.status_code", "value": {"stringValue": "22012"}} in spans[-1]["attributes"]
    assert f"trace_id: {6:032x}" in (SCRATCH / "n1.log").read_text()
    os.truncate(SCRATCH / "spans", 64 << 20)
    a("SELECT 1")
    same((len(json_lines("spans")), (SCRATCH / "spans.1").stat().st_size), (1, 64 << 20))


def logs():
    text = "SELECT 'é\n\r\x1b\u2028\"\\'"
    for session in (a, b):
        session("SET log_min_duration_statement = 0")
        session(text)
        session("RESET ALL")
    same([(e["node"], str(e["pid"])) for e in json_lines("n1.log") if e["message"].endswith(text)], [(1, pid(a))])
    assert r"SELECT 'é\n\u000d\u001b\u2028" in (SCRATCH / "n2.log").read_text()


def histogram():
    before, prefix = metrics(), "quorate_sql_statement_seconds_"
    a("SELECT pg_sleep(0.02)")
    added = {name.removeprefix(prefix): n - before[name] for name, n in metrics().items() if name.startswith(prefix)}
    assert added.pop("sum") > 0.01
    same((added['bucket{le="0.0001"}'], added['bucket{le="0.01"}']), (0, 0))
    same((added['bucket{le="+Inf"}'], added["count"], len(added)), (1, 1, 13))
    same(list(added.values()), sorted(added.values()))


def parameters():
    with driver(0) as connection, connection.transaction():
        for prefix in (b"EXPLAIN", b"EXPLAIN ANALYZE", b"DECLARE c CURSOR FOR"):
            query = prefix + b" SELECT id FROM t WHERE id = $1"
            same(a(f"BEGIN; {query.decode()}"), "42P02")
            a("ROLLBACK")
            connection.pgconn.prepare(b"", query)
            same(connection.pgconn.describe_prepared(b"").param_type(0), 23)
            same(connection.pgconn.exec_prepared(b"", [b"2"]).error_message, b"")
        same(connection.execute("FETCH c").fetchall(), [(2,)])


def conflict_detail():
    a("GRANT UPDATE ON t TO ann")
    a("BEGIN; UPDATE t SET v = 1 WHERE id = 3")
    with driver(1) as connection:
        error = connection.pgconn.exec_(b"SET LOCAL ROLE ann; SET lock_timeout = 50; UPDATE t SET v = 0").error_message
    assert b"a row of t" in error and b"ran:" not in error, error
    a("ROLLBACK")


def partition_owner():
    a("CREATE TABLE p (k int) PARTITION BY LIST (k); CREATE TABLE p1 PARTITION OF p DEFAULT")
    a("CREATE INDEX ON p1 (k) WHERE k > 0; ALTER TABLE p1 OWNER TO ann")
    same((a("REINDEX TABLE p"), a("REINDEX TABLE p1")), ("REINDEX", "REINDEX"))


def dashboard():
    board = json.loads((ROOT / "packaging/grafana-dashboard.json").read_text())
    # These appear only after a backup, and after a slot was read.
    served = {"quorate_backup_destination_age_seconds", "quorate_replication_sent_transactions_total"}
    served |= {name.split("{")[0] for name in metrics()}
    queries = [target["expr"] for panel in board["panels"] for target in panel["targets"]]
    queries += [v["query"] for v in board["templating"]["list"] if v["type"] == "query"]
    for query in queries:
        # All but strings, selectors, windows and functions.
        names = set(re.findall(r"\b[a-z_]\w*", re.sub(r'\{.*?\}|".*?"|\[.*?\]|\w+\(', " ", query)))
        assert names & served, query
        same(names - served - {"or", "bool", "sum", "min", "max", "le", "job", "instance", "folder", "state"}, set())


def documented_queries():
    for block in re.findall(r"```sql\n(.*?)```", (ROOT / "docs/monitoring.md").read_text(), re.S):
        for line in block.splitlines():
            assert not isinstance(c(line), Error), line


def without_quorum():
    connection = driver(1)
    cluster[3].signal(signal.SIGSTOP)
    becomes(lambda: b("SELECT count(*) FROM pg_stat_activity"), [["3"]])
    cluster[1].kill()
    # The transaction is read-only once the schema lease has run out.
    becomes(lambda: b("SELECT count(*), current_setting('transaction_read_only') FROM pg_stat_activity"), [["2", "on"]])
    same(b("SELECT count(*) > 0 FROM quorate.statements"), [["t"]])
    for _ in range(2):
        same(connection.execute("SELECT count(*) FROM PG_STAT_ACTIVITY WHERE pid > %s", [0], prepare=True).fetchall(),
             [(2,)])
    becomes(lambda: "ranges have no quorum" in (SCRATCH / "n2.log").read_text(), True)


for test in (statements, secrets, locks, signals, traces, logs, dashboard,
             histogram, parameters, conflict_detail, partition_owner, documented_queries, without_quorum):
    test()
cluster[3].signal(signal.SIGCONT)  # a quorum for quorate.verify()

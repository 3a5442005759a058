#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""What the comparison with PostgreSQL does not reach: positions, large transactions, publications that race with
writers, transaction IDs, origins, row filters and quiet slots.
"""

import select
import time
from typing import Any, Callable

import psycopg2
import psycopg2.extras

from script import cluster
from servers import SLOWER
from sessions import Error, Session

PORT = cluster.start_single().port
db = Session(PORT)


def run(text: str, session: Session = db) -> Any:
    answer = session(text, 60 * SLOWER)
    assert not isinstance(answer, Error), f"{text}: {answer}"
    return answer


def expect(got: Any, wanted: Any) -> None:
    assert got == wanted, f"{got!r} instead of {wanted!r}"


def soon(holds: Callable[[], bool], what: str) -> None:
    end = time.time() + 20 * SLOWER
    while not holds():
        assert time.time() < end, what
        time.sleep(0.1)


def publish(name: str, columns: str = "id int PRIMARY KEY, v text", plugin: str = "test_decoding") -> None:
    """Makes a table, a publication and a slot of that name."""
    run(f"CREATE TABLE {name} ({columns}); CREATE PUBLICATION {name} FOR TABLE {name}")
    run(f"SELECT pg_create_logical_replication_slot('{name}', '{plugin}')")


def lines(slot: str, options: str = "", how: str = "get", upto: str = "NULL") -> list[tuple[int, str]]:
    rows = run(f"SELECT lsn - '0/0', left(data, 200) FROM pg_logical_slot_{how}_changes('{slot}', {upto}, NULL, "
               f"'include-xids', 'off'{options})")
    return [(int(lsn), data) for lsn, data in rows]


def texts(slot: str, options: str = "") -> str:
    return "|".join(data.replace(f"table public.{slot}: ", "") for _, data in lines(slot, options))


def kinds(slot: str, session: Session = db) -> Any:
    """The letters of pgoutput's messages, or an error."""
    rows = session("SELECT chr(get_byte(data, 0)) FROM pg_logical_slot_get_binary_changes("
                   f"'{slot}', NULL, NULL, 'proto_version', '1', 'publication_names', '{slot}')", 60 * SLOWER)
    return rows if isinstance(rows, Error) else "".join(row[0] for row in rows).replace("R", "")


def drop_slot(name: str) -> None:
    run(f"SELECT pg_drop_replication_slot('{name}')")


def large_transaction() -> None:
    """Its record goes to a temporary file, is cut within a block, and commits as sorted runs."""
    publish("large")
    run("SET work_mem = '64kB'; SET logical_decoding_work_mem = '256kB'")
    run("INSERT INTO large VALUES (0)")
    run("""BEGIN; INSERT INTO large SELECT -g, repeat('a', 100) FROM generate_series(1, 4200) g;
           SAVEPOINT s; UPDATE large SET v = repeat('b', 1000) WHERE id > -600; ROLLBACK TO s;
           INSERT INTO large VALUES (1, repeat('c', 700000)); DELETE FROM large WHERE id < -4000; COMMIT""")
    sent = lines("large")
    changes = [(lsn, data) for lsn, data in sent if data.startswith("table")]
    expect([int(data.split("id[integer]:")[1].split()[0]) for _, data in changes],
           [*range(0, -4201, -1), 1, *range(-4200, -4000)])
    rising = [lsn for lsn, data in sent if data != "BEGIN"]
    expect(rising, sorted(set(rising)))
    run("RESET ALL")
    drop_slot("large")


def one_microsecond() -> None:
    """A read of the slot closes the present, so the open transactions all commit right above it."""
    publish("tied")
    writers = [Session(PORT) for _ in range(3)]
    for i, writer in enumerate(writers):
        run(f"BEGIN; INSERT INTO tied VALUES ({i})" + f", ({i + 10})" * (i > 0), writer)
    lines("tied")
    for writer in writers:
        run("COMMIT", writer)
    sent = lines("tied", how="peek")
    ends = [lsn for lsn, data in sent if data == "COMMIT"]
    expect((len(ends), len({lsn // 4096 for lsn in ends})), (3, 1))
    first = sent.index((ends[0], "COMMIT")) + 1
    expect(lines("tied", upto=f"'0/0'::pg_lsn + {ends[0]}"), sent[:first])
    run(f"SELECT pg_replication_slot_advance('tied', '0/0'::pg_lsn + {ends[1]})")
    expect(lines("tied"), sent[sent.index((ends[1], "COMMIT")) + 1:])
    drop_slot("tied")


def other_publications() -> None:
    """A consumer stops between the commits of one microsecond, and comes back with other publications."""
    publish("kept", plugin="pgoutput")
    run("CREATE TABLE added (id int PRIMARY KEY); CREATE PUBLICATION added FOR TABLE added")

    def inserted(publications: str, most: str = "NULL") -> list[int]:
        rows = run(f"SELECT substr(data, 14, 1) FROM pg_logical_slot_get_binary_changes('kept', NULL, {most}, "
                   f"'proto_version', '1', 'publication_names', '{publications}') WHERE get_byte(data, 0) = ascii('I')")
        return [int(bytes.fromhex(row[0][2:])) for row in rows]

    def commit_together(*inserts: str) -> None:
        writers = [Session(PORT) for _ in inserts]
        for insert, writer in zip(inserts, writers):
            run(f"BEGIN; INSERT INTO {insert}", writer)
        expect(inserted("kept"), [])
        for writer in writers:
            run("COMMIT", writer)

    commit_together("kept VALUES (1)", "kept VALUES (2)", "added VALUES (3)")
    first = inserted("kept", most="1")
    run("INSERT INTO added VALUES (4)")
    expect((len(first), sorted(first + inserted("kept,added"))), (1, [1, 2, 4]))
    commit_together("kept VALUES (5)", "added VALUES (6)", "added VALUES (7)")
    first = inserted("kept,added", most="1")
    expect((len(first), sorted(first + inserted("kept"))), (1, [5, 6, 7]))
    drop_slot("kept")


def late_publication() -> None:
    """A statement that outlasts ALTER PUBLICATION sends the rows that it writes afterwards."""
    run("CREATE TABLE late (id int PRIMARY KEY); CREATE PUBLICATION late; SELECT pg_advisory_lock(1)")
    run("SELECT pg_create_logical_replication_slot('late', 'pgoutput')")
    writer = Session(PORT)
    writer.send("WITH first AS (INSERT INTO late VALUES (1) RETURNING id) "
                "INSERT INTO late SELECT id + 1 FROM first WHERE pg_advisory_xact_lock(id) IS NOT NULL")
    soon(lambda: bool(run("SELECT 1 FROM pg_locks WHERE NOT granted")), "the writer does not wait")
    run("ALTER PUBLICATION late ADD TABLE late")
    run("SELECT pg_advisory_unlock(1)")
    expect(writer.result(60 * SLOWER), "INSERT 0 1")
    expect(kinds("late"), "BIC")
    drop_slot("late")


def without_publication() -> None:
    """test_decoding gets each change of any table, and leaves nothing to be seen in the catalog."""
    run("CREATE DATABASE bare")
    bare = Session(PORT, database="bare")
    run("CREATE TABLE outbox (id int PRIMARY KEY); CREATE TABLE heap (id int)", bare)
    run("SELECT pg_create_logical_replication_slot('bare', 'test_decoding')", bare)
    run("INSERT INTO outbox VALUES (2), (1); INSERT INTO heap VALUES (3); DELETE FROM outbox WHERE id = 2; "
        "UPDATE heap SET id = 4", bare)
    expect([row[0] for row in run("SELECT substr(data, 14) FROM pg_logical_slot_get_changes('bare', NULL, NULL) "
                                  "WHERE data LIKE 'table%'", bare)],
           ["outbox: INSERT: id[integer]:2", "outbox: INSERT: id[integer]:1", "heap: INSERT: id[integer]:3",
            "outbox: DELETE: id[integer]:2", "heap: UPDATE: id[integer]:4"])
    expect(run("SELECT pubname FROM pg_publication UNION ALL SELECT pubname FROM pg_publication_tables", bare), [])
    bare.close()
    drop_slot("bare")


def transaction_ids() -> None:
    """A stream shows the ID that a transaction has asked for. Its role gets no snapshots to compare with the others."""
    publish("numbered")
    asked = [run(f"INSERT INTO numbered VALUES {rows} RETURNING pg_current_xact_id()::xid")[0]
             for rows in ("(1)", "(2), (3)")]
    expect(run("SELECT xid FROM pg_logical_slot_get_changes('numbered', NULL, NULL) WHERE data LIKE 'BEGIN%'"), asked)
    run("CREATE ROLE consumer LOGIN REPLICATION")
    consumer = Session(PORT, user="consumer")
    run("SELECT pg_current_snapshot()", consumer)
    link = psycopg2.connect(f"host=127.0.0.1 port={PORT} user=consumer dbname=postgres",
                            connection_factory=psycopg2.extras.LogicalReplicationConnection)
    link.cursor().start_replication("numbered")
    for function in "pg_current_snapshot", "txid_current_snapshot":
        expect(consumer(f"SELECT {function}()"), "0A000")
        run(f"SELECT {function}()")
    link.close()
    soon(lambda: run("SELECT active FROM pg_replication_slots") == [["f"]], "the slot stays in use")
    run("SELECT pg_current_snapshot()", consumer)
    drop_slot("numbered")


def origins() -> None:
    publish("replayed")
    other = Session(PORT)
    expect(run("SELECT pg_replication_origin_create('east'), pg_replication_origin_create('west')"), [["1", "2"]])
    expect(db("SELECT pg_replication_origin_create('east')"), "23505")
    expect(db("SELECT pg_replication_origin_create('pg_mine')"), "42939")
    expect(db("SELECT pg_replication_origin_session_setup('north')"), "42704")
    expect(db("SELECT pg_replication_origin_xact_setup('0/1', now())"), "55000")
    run("BEGIN; SELECT pg_replication_origin_create('undone'); ROLLBACK")
    expect(run("TABLE pg_replication_origin"), [["1", "east"], ["2", "west"]])

    run("SELECT pg_replication_origin_session_setup('east'); SELECT pg_advisory_unlock_all()", other)
    for call in "session_setup('east')", "drop('east')", "advance('east', '0/1')":
        expect(db(f"SELECT pg_replication_origin_{call}"), "55006")
    run("SELECT pg_replication_origin_xact_setup('0/20', '2020-01-01 UTC'); INSERT INTO replayed VALUES (1)", other)
    run("BEGIN; SELECT pg_replication_origin_xact_setup('0/30', now()); INSERT INTO replayed VALUES (2)", other)
    run("ROLLBACK", other)
    expect(run("SELECT pg_replication_origin_session_progress(true)", other), [["0/20"]])
    run("INSERT INTO replayed VALUES (3)")
    expect(lines("replayed", ", 'include-timestamp', 'on'", "peek")[2][1], "COMMIT (at 2020-01-01 00:00:00+00)")
    expect(texts("replayed", ", 'only-local', 'on'"), "BEGIN|INSERT: id[integer]:3 v[text]:null|COMMIT")

    run("SELECT pg_replication_origin_session_reset()", other)
    run("SELECT pg_replication_origin_advance('east', '0/10'), pg_replication_origin_drop('west')")
    for source in "pg_replication_origin_status", "pg_show_replication_origin_status()":
        expect(run(f"SELECT local_id, external_id, remote_lsn FROM {source}"), [["1", "east", "0/10"]])
    run("CREATE ROLE plain; SET ROLE plain", other)
    expect(other("SELECT pg_replication_origin_drop('east')"), "42501")
    drop_slot("replayed")


def two_way() -> None:
    """One side filters as the subscriber, and the other lets its publisher filter."""
    sides = {}
    for name in "east", "west":
        run(f"CREATE DATABASE {name}")
        sides[name] = Session(PORT, database=name)
        run("CREATE TABLE log (said text); CREATE PUBLICATION p FOR TABLE log", sides[name])
    to = f"host=127.0.0.1 port={PORT} user=postgres dbname"
    run(f"CREATE SUBSCRIPTION from_west CONNECTION '{to}=west' PUBLICATION p WITH (copy_data = false, origin = none)",
        sides["east"])
    run(f"CREATE SUBSCRIPTION from_east CONNECTION '{to}=east options=-cquorate.stream_origin=none' PUBLICATION p "
        "WITH (copy_data = false)", sides["west"])
    said: list[list[str]] = []
    # A row that came back would arrive before the next one.
    for turn, name in enumerate(["east", "west", "east", "west"]):
        said.append([f"{turn} {name}"])
        run(f"INSERT INTO log VALUES ('{turn} {name}')", sides[name])
        for side in sides.values():
            soon(lambda: said[-1] in run("TABLE log", side), f"{said[-1]} does not arrive")
            expect(run("SELECT * FROM log ORDER BY 1", side), said)
    expect(run("SELECT count(*) FROM pg_replication_origin_status JOIN pg_subscription ON external_id = 'pg_' || oid"),
           [["2"]])
    run("DROP SUBSCRIPTION from_west", sides["east"])
    run("DROP SUBSCRIPTION from_east", sides["west"])


def row_filters() -> None:
    publish("filtered", "id int, v text, PRIMARY KEY (id, v)", "pgoutput")
    run("""CREATE FUNCTION even(int) RETURNS bool IMMUTABLE LANGUAGE sql AS 'SELECT $1 % 2 = 0';
           CREATE FUNCTION odd(int) RETURNS bool IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN $1 % 2 = 1; END';
           CREATE FUNCTION small(int) RETURNS bool IMMUTABLE RETURN $1 < 5;
           CREATE OPERATOR !# (RIGHTARG = int, FUNCTION = odd);
           CREATE TEXT SEARCH CONFIGURATION mine (COPY = english)""")
    choose = "ALTER PUBLICATION filtered SET TABLE filtered"
    for condition in "even(id)", "odd(id)", "small(id)", "!# id", "id > 0 AND odd(1)":
        expect(db(f"{choose} WHERE ({condition})"), "0A000")
    run(f"{choose} WHERE (to_tsvector('mine', v) @@ to_tsquery('mine', 'lamp'))")
    run("INSERT INTO filtered VALUES (1, 'two lamps'), (2, 'a desk')")
    expect(kinds("filtered"), "BIC")

    for cure, sent in (" WHERE (id > 0)", "BIC"), ("", "BIIC"):
        run(f"{choose} WHERE (10 / id > 1)")
        run(f"INSERT INTO filtered VALUES (0, '{cure}'), (3, '{cure}')")
        expect(kinds("filtered"), "22012")
        run(choose + cure)
        expect(kinds("filtered"), sent)
    drop_slot("filtered")


def quiet_slot() -> None:
    """A consumer confirms commits and no keepalives. Its slot moves on all the same, but never past a message that it
    has not confirmed. The changes of a publication that it does not read show how far the slot has come."""
    publish("quiet", plugin="pgoutput")
    run("CREATE TABLE noise (); CREATE PUBLICATION noise FOR TABLE noise")

    def visit(confirms: bool) -> None:
        """Stays until a keepalive has passed a row of noise that was written after its reply."""
        link = psycopg2.connect(f"host=127.0.0.1 port={PORT} user=postgres",
                                connection_factory=psycopg2.extras.LogicalReplicationConnection)
        stream = link.cursor()
        stream.start_replication("quiet", options={"proto_version": "1", "publication_names": "quiet"})
        while not (message := stream.read_message()) or message.payload[:1] != b"C":
            assert message or select.select([stream], [], [], 20 * SLOWER)[0], "no commit arrives"
        # psycopg2 would go on to confirm keepalives, so the stream is not read any further.
        stream.send_feedback(flush_lsn=message.data_start * confirms, force=True)
        if confirms:
            soon(lambda: run("SELECT confirmed_flush_lsn - '0/0' FROM pg_replication_slots") ==
                 [[str(message.data_start)]], "the commit is not confirmed")
        run("INSERT INTO noise DEFAULT VALUES")
        for _ in range(2):
            now = run("SELECT pg_current_wal_lsn()")[0][0]
            soon(lambda: run(f"SELECT sent_lsn > '{now}' FROM pg_stat_replication") == [["t"]], "the stream stalls")
        link.close()
        soon(lambda: run("SELECT active FROM pg_replication_slots") == [["f"]], "the slot stays in use")

    def kept() -> Any:
        return run("SELECT count(*) FROM pg_logical_slot_peek_binary_changes('quiet', NULL, NULL, "
                   "'proto_version', '1', 'publication_names', 'quiet,noise') WHERE get_byte(data, 0) = ascii('I')")

    run("INSERT INTO quiet VALUES (1)")
    visit(confirms=False)
    expect(kept(), [["2"]])
    visit(confirms=True)
    expect(kept(), [["0"]])
    drop_slot("quiet")


for step in (large_transaction, one_microsecond, other_publications, late_publication, without_publication,
             transaction_ids, origins, two_way, row_filters, quiet_slot):
    step()
    print(step.__name__, "passes", flush=True)

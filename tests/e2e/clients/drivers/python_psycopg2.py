"""psycopg2's replication connection: commands, a stream, and who may use a slot."""
import time
from typing import Any

import psycopg2
import psycopg2.extras


def replicate(**options: str) -> Any:
    return psycopg2.connect("", connection_factory=psycopg2.extras.LogicalReplicationConnection, **options).cursor()


def attempt(cursor: Any, text: str) -> None:
    try:
        cursor.execute(text)
        print(text, "->", cursor.statusmessage, [(c.name, c.type_code) for c in cursor.description or []])
    except psycopg2.Error as error:
        print(text, "->", error.pgcode, str(error.diag.message_primary).split(" PID")[0])


def wait_until(condition: str) -> None:
    while True:
        sql.execute("SELECT " + condition)
        if sql.fetchone() == (True,):
            return
        time.sleep(0.02)


def show(message: Any) -> None:
    print(message.payload)
    if message.payload == "COMMIT":
        stream.send_feedback(flush_lsn=message.data_start, force=True)
        wait_until(f"confirmed_flush_lsn - '0/0' >= {message.data_start} "
                   "FROM pg_replication_slots WHERE slot_name = 's'")
        raise psycopg2.extras.StopReplication


sql, stream, other = replicate(), replicate(application_name="reader"), replicate()
sql.execute("CREATE TABLE t (id int PRIMARY KEY, v text); CREATE ROLE no_replication LOGIN PASSWORD 'secret'")
try:
    replicate(user="no_replication")
except psycopg2.OperationalError as refusal:
    print(str(refusal).split("FATAL:")[1].strip())
for command in ["IDENTIFY_SYSTEM", "IDENTIFY_SYSTEM now", "SHOW wal_level", "DROP_REPLICATION_SLOT s",
                'DROP_REPLICATION_SLOT "s',
                'CREATE_REPLICATION_SLOT "S" LOGICAL pgoutput',
                "CREATE_REPLICATION_SLOT s LOGICAL pgoutput (SNAPSHOT 'keep')",
                "CREATE_REPLICATION_SLOT s LOGICAL pgoutput USE_SNAPSHOT EXPORT_SNAPSHOT",
                "START_REPLICATION SLOT s LOGICAL 0/0",
                "CREATE_REPLICATION_SLOT brief TEMPORARY LOGICAL pgoutput (SNAPSHOT 'nothing');"]:
    attempt(other, command)
other.connection.close()
wait_until("count(*) = 0 FROM pg_replication_slots WHERE slot_name = 'brief'")

stream.create_replication_slot("s", output_plugin="test_decoding")
stream.start_replication("s", decode=True, options={"include-xids": "off", "skip-empty-xacts": "on"})
sql.execute("INSERT INTO t VALUES (1, 'é'), (2, NULL)")
try:
    stream.consume_stream(show)
except psycopg2.extras.StopReplication:
    pass
wait_until("state = 'streaming' AND flush_lsn <= sent_lsn FROM pg_stat_replication WHERE application_name = 'reader'")
attempt(sql, "START_REPLICATION SLOT s LOGICAL 0/0")
sql.execute("SELECT pg_terminate_backend(active_pid) FROM pg_replication_slots WHERE slot_name = 's'")
attempt(sql, "DROP_REPLICATION_SLOT s WAIT")

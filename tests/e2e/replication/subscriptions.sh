#!/bin/bash
# A node subscribes to PostgreSQL, over TLS and with a password.
set -u
NODES=1 source "$(dirname "$0")/../fixture/cluster.bash"
source "$fixture/publisher.bash"
node_flags="--backup-dir $cluster_dir"
cluster_start
refused() { out=$(sql 1 "$1"); [[ $out = *ERROR*"$2"* ]] || fail "$1: expected \"$2\", got \"$out\""; }

echo "--- connecting"
certs=$cluster_dir/certs
for ca in "$certs" "$certs.other"; do "$quorate" cert ca --certs "$ca"; done >/dev/null
{ "$quorate" cert node --certs "$certs" 127.0.0.1 && "$quorate" cert client --certs "$certs" carrier; } >/dev/null
cp "$certs"/{ca.crt,node.crt,node.key} "$PG_DATA"
printf '%s\n' ssl=on "ssl_ca_file='ca.crt'" "ssl_cert_file='node.crt'" "ssl_key_file='node.key'" >>"$PG_DATA/postgresql.conf"
printf '%s\n' "host all postgres all trust" "hostssl all mover all scram-sha-256" "hostssl all carrier all cert" >"$PG_DATA/pg_hba.conf"
there "CREATE USER mover REPLICATION PASSWORD 'hush' IN ROLE pg_read_all_data; CREATE USER carrier REPLICATION"
pg_restart_hard
here "ALTER DATABASE postgres SET log_statement = 'all'; ALTER DATABASE postgres SET log_min_duration_statement = 0"
mover="$publisher user=mover password=hush"
trial() { echo "BEGIN; CREATE SUBSCRIPTION t CONNECTION '$mover $1' PUBLICATION p WITH (create_slot = false); ROLLBACK"; }
here "$(trial sslmode=require)"
here "$(trial "host=localhost sslmode=verify-ca sslrootcert=$certs/ca.crt")"
here "$(trial "user=carrier sslcert=$(echo "$certs"/*carrier.crt) sslkey=$(echo "$certs"/*carrier.key)")"
refused "$(trial "host=localhost sslmode=verify-full sslrootcert=$certs/ca.crt")" "mismatch"
refused "$(trial "sslmode=require sslrootcert=$certs.other/ca.crt")" "TLS"
refused "$(trial sslmode=disable)" "no encryption"
refused "$(trial password=hushed)" "password authentication failed"

echo "CREATE SUBSCRIPTION t CONNECTION '$publisher' PUBLICATION p;" | "$quorate" assess - >/dev/null
expect "$(pg "TABLE pg_replication_slots")" "" "slots after an assessment"

echo "--- copy and stream"
both "CREATE TABLE item (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, code int UNIQUE, body text, twice int GENERATED ALWAYS AS (2 * code) STORED);
  CREATE TABLE part (id int PRIMARY KEY, item int REFERENCES item ON DELETE CASCADE);
  CREATE TABLE bag (n numeric, j json); ALTER TABLE bag REPLICA IDENTITY FULL;
  CREATE TABLE \"Odd name\" (\"order\" text NOT NULL CONSTRAINT k UNIQUE, n int UNIQUE DEFERRABLE); ALTER TABLE \"Odd name\" REPLICA IDENTITY USING INDEX k;
  CREATE TABLE tree (id int PRIMARY KEY, n int) PARTITION BY RANGE (id); CREATE TABLE rest PARTITION OF tree DEFAULT"
there "ALTER TABLE item ALTER body SET STORAGE EXTERNAL; CREATE TABLE few (id int PRIMARY KEY, n int, private int);
  INSERT INTO item (code, body) SELECT i, repeat(i::text, 5000) FROM generate_series(1, 20) i; INSERT INTO part VALUES (1, 1), (2, 20);
  INSERT INTO few SELECT i, i, i FROM generate_series(1, 20) i; INSERT INTO tree SELECT i, 0 FROM generate_series(1, 20) i;
  CREATE PUBLICATION p FOR TABLE item, part, bag, \"Odd name\", tree, few (id, n) WHERE (id > 10) WITH (publish_via_partition_root)"
subscribe="CREATE SUBSCRIPTION s CONNECTION '$mover sslmode=verify-full sslrootcert=$certs/ca.crt' PUBLICATION p"
refused "$subscribe" 'relation "public.few" does not exist'
here "CREATE TABLE few (own serial, n bigint, id int PRIMARY KEY);
  CREATE TABLE low (n int, id int NOT NULL); ALTER TABLE tree ATTACH PARTITION low FOR VALUES FROM (0) TO (10)"
here "$subscribe"
expect_soon 1 "SELECT count(*) FROM pg_subscription_rel WHERE srsubstate = 'r'" 6
expect "$(sql 1 "SELECT subname FROM pg_stat_subscription JOIN pg_stat_activity USING (pid)")" s
tables=(item part bag '"Odd name"' tree "(SELECT id, n FROM few WHERE id > 10)")
there "UPDATE item SET code = -1 WHERE id = 1; UPDATE item SET code = 1 WHERE id = 2; UPDATE item SET code = 2 WHERE id = 1;
  DELETE FROM item WHERE id = 20; UPDATE item SET id = DEFAULT WHERE id = 19;
  INSERT INTO bag VALUES (1.0, '{}'), (1.00, '{}'), (NULL, NULL), (NULL, NULL); UPDATE bag SET j = '[]' WHERE n::text = '1.00';
  DELETE FROM bag WHERE ctid = (SELECT min(ctid) FROM bag WHERE n IS NULL);
  INSERT INTO \"Odd name\" VALUES ('a', 1), ('b', 2); UPDATE \"Odd name\" SET \"order\" = 'c' WHERE n = 1; UPDATE \"Odd name\" SET n = n + 5;
  DELETE FROM \"Odd name\" WHERE n = 7; UPDATE tree SET id = id + 100 WHERE id < 4; UPDATE tree SET n = n + 1; UPDATE tree SET n = n + 1;
  DELETE FROM tree WHERE id IN (5, 15); INSERT INTO tree VALUES (5, 5); UPDATE few SET id = 41 WHERE id = 1; UPDATE few SET n = -n"
same "${tables[@]}"
expect "$(sql 1 "SELECT count(*), count(DISTINCT own) FROM few")" "11|11"
here "ALTER SUBSCRIPTION s REFRESH SEQUENCES"
expect "$(sql 1 "SELECT nextval('item_id_seq')")" 22
here "ALTER SUBSCRIPTION s REFRESH SEQUENCES"
expect "$(sql 1 "SELECT nextval('item_id_seq') > 22")" t
there "INSERT INTO part VALUES (3, 3); TRUNCATE item, tree CASCADE; INSERT INTO tree SELECT i, 0 FROM generate_series(1, 40000) i;
  UPDATE tree SET n = 1 WHERE id % 2 = 0; DELETE FROM tree WHERE id > 30000; INSERT INTO tree SELECT i, 2 FROM generate_series(35000, 60000) i"
same "${tables[@]}"

echo "--- triggers, and changes of the schema"
here "CREATE TABLE seen (what text); CREATE FUNCTION see() RETURNS trigger LANGUAGE plpgsql AS
    'BEGIN INSERT INTO public.seen SELECT TG_NAME || TG_OP || count(*) FROM public.item; RETURN NULL; END';
  CREATE TRIGGER a AFTER INSERT ON part FOR EACH ROW EXECUTE FUNCTION see();
  CREATE TRIGGER b AFTER INSERT OR UPDATE OF item OR DELETE ON part FOR EACH ROW EXECUTE FUNCTION see();
  CREATE TRIGGER c AFTER INSERT ON part EXECUTE FUNCTION see(); ALTER TABLE part ENABLE REPLICA TRIGGER b, ENABLE ALWAYS TRIGGER c"
there "INSERT INTO part VALUES (1); INSERT INTO item (code) VALUES (1); UPDATE part SET item = NULL; DELETE FROM part"
expect_soon 1 "SELECT string_agg(what, ' ' ORDER BY what) FROM seen" "bDELETE1 bINSERT0 bUPDATE1"
there "ALTER TABLE item ADD more date; UPDATE item SET more = '2024-02-29'"
job_says running 'missing replicated column: "more"'
"$quorate" debug zip "$cluster_dir/report.zip" --sql "127.0.0.1:$(sql_port 1)" >/dev/null || fail "debug zip"
grep -aq 'is held up: SQLSTATE' "$cluster_dir/report.zip" && ! grep -aq 'missing replicated' "$cluster_dir/report.zip" ||
  fail "the archive has the message of a job's error"
here "ALTER TABLE item ADD more date"
both "CREATE TABLE late (id int PRIMARY KEY)"
there "CREATE PUBLICATION q FOR TABLE late; INSERT INTO late VALUES (0)"
same item
expect_soon 1 "SELECT latest_end_lsn >= '$(pg 'SELECT pg_current_wal_lsn()')' FROM pg_stat_subscription" t
here "ALTER SUBSCRIPTION s ADD PUBLICATION q"
same late

echo "--- conflicts"
here "ALTER SUBSCRIPTION s DISABLE; ALTER SUBSCRIPTION s SET (binary); INSERT INTO late VALUES (3), (5), (7)"
for id in 1 2 3 4 5 6; do there "INSERT INTO late VALUES ($id), (-$id)"; done
here "ALTER SUBSCRIPTION s ENABLE"
job_says paused "inserted row (id)=(3) of public.late"
expect "$(sql 1 "CREATE ROLE exporter IN ROLE pg_monitor; SET ROLE exporter; $(job error)")" "SQLSTATE 23505" "a monitor reads no row"
expect "$(sql 1 "SELECT min(id) FROM late")" -2
here "ALTER SUBSCRIPTION s SKIP (lsn = '$(sql 1 "$(job "substring(error FROM 'finished at (.*)\.')")")')"
job_says paused "row (id)=(5)"
here "DELETE FROM late WHERE id = 5"
here "RESUME JOB $(sql 1 "$(job job_id)")"
expect_soon 1 "SELECT array_agg(-id ORDER BY -id), (SELECT subskiplsn FROM pg_subscription) FROM late WHERE id < 0" "{1,2,4,5,6}|0/0"
here "ALTER SUBSCRIPTION s SET (disable_on_error)"
there "INSERT INTO late VALUES (7)"
job_says failed "row (id)=(7)"
expect "$(sql 1 "SELECT subenabled, apply_error_count >= 4 FROM pg_subscription, pg_stat_subscription_stats")" "f|t"
there "SELECT pg_replication_slot_advance('s', pg_current_wal_lsn())"
here "ALTER SUBSCRIPTION s ENABLE"
job_says failed "but changes are applied only up to"
here "ALTER SUBSCRIPTION s SET (slot_name = s); INSERT INTO late VALUES (-3); ALTER SUBSCRIPTION s ENABLE"
# PostgreSQL forgets the advance in a crash, so the position must be stored here first.
there "INSERT INTO late VALUES (8)"
same late

echo "--- secrets"
here "CREATE ROLE watcher IN ROLE pg_monitor, pg_read_all_data"
for column in subconninfo '*' s; do refused "SET ROLE watcher; SELECT $column FROM pg_subscription s" "permission denied"; done
here "ALTER SUBSCRIPTION s CONNECTION '$mover'; TABLE pg_stat_activity; TABLE pg_stat_statements; TABLE quorate.slow_statements; TABLE quorate.jobs"
! grep hush - "$cluster_dir/n1.log" <<<"$out" || fail "the password is shown"
pg_dump -s -h 127.0.0.1 -p "$(sql_port 1)" -U postgres | grep -qF "CREATE SUBSCRIPTION s CONNECTION '$mover' PUBLICATION p, q" || fail "pg_dump"

echo "--- restarts and copies"
pg_restart_hard
there "INSERT INTO bag VALUES (1)"
same bag
node_kill 1
there "INSERT INTO bag VALUES (2)"
node_start 1
same bag late
here "BACKUP INTO 'file://all'"
here "RESTORE DATABASE postgres FROM 'file://all' INTO restored"
expect "$(sql 1 "SELECT count(*) FROM pg_subscription")" 1
node_flags="$node_flags --restore-from file://all" node_start 2
expect_soon 2 "SELECT subname, subenabled, subslotname FROM pg_subscription" "s|f|"
expect "$(sql 2 "DROP SUBSCRIPTION s")" ""
expect "$(sql 1 "DROP SUBSCRIPTION s")" 'NOTICE:  dropped replication slot "s" on publisher'
expect "$(pg "SELECT count(*) FROM pg_replication_slots")" 0
expect_soon 1 "SELECT count(*) FROM quorate.jobs WHERE ended_at IS NULL" 0

#!/bin/bash
# What users run after a mistake gives the right result or changes nothing: RESTORE ROWS from each of
# its sources, restores at a time that the backup lacks, restored rules and defaults, and backups without their volume.
set -u
NODES=1 source "$(dirname "$0")/../fixture/cluster.bash"
backups=$cluster_dir/backups
mkdir "$backups"
node_flags="--backup-dir $backups"
cluster_start
export PGOPTIONS="-c client_min_messages=warning"
works() { local text; for text; do out=$(sql 1 "$text") || fail "$text: $out"; done; }
gives() { expect "$(sql 1 "$1" | xargs)" "$2" "$1"; }
refused() { out=$(sql 1 "$1"); [[ $out == *ERROR:*$2* ]] || fail "$1: expected \"$2\", got \"$out\""; }
note_time() { past="AS OF SYSTEM TIME '$(sql 1 "SELECT now()")'"; }

# --- each source, with cascades, triggers, swapped keys, duplicates, partitions and inheritance ---
works "CREATE TYPE mood AS ENUM ('sad', 'glad');
  CREATE TABLE orders (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, code text UNIQUE, n numeric,
                       twice numeric GENERATED ALWAYS AS (2 * n) STORED, moods mood[], tags jsonb);
  CREATE INDEX ON orders USING gin (tags);
  CREATE TABLE lines (id int PRIMARY KEY, order_id int REFERENCES orders ON DELETE CASCADE) WITH (interleave = 'o');
  CREATE TABLE heap (a int, b text);
  CREATE TABLE parted (id int PRIMARY KEY, v text) PARTITION BY RANGE (id);
  CREATE TABLE low PARTITION OF parted FOR VALUES FROM (0) TO (10);
  CREATE TABLE high PARTITION OF parted FOR VALUES FROM (10) TO (20);
  CREATE TABLE animal (name text); CREATE TABLE dog (tricks int) INHERITS (animal);
  INSERT INTO orders (code, n, moods, tags) VALUES ('a', 1.0, '{sad}', '[1]'), ('b', 2, NULL, '[2]'), ('c', 3, '{glad}', '[3]');
  INSERT INTO lines VALUES (1, 1), (2, 2); INSERT INTO heap VALUES (1, 'x'), (1, 'x'), (NULL, '');
  INSERT INTO parted VALUES (1, 'l'), (11, 'h'); INSERT INTO animal VALUES ('cat'); INSERT INTO dog VALUES ('rex', 2);
  CREATE TABLE fired (op text);
  CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO fired VALUES (TG_OP); RETURN NULL; END';
  CREATE TRIGGER noted AFTER INSERT OR UPDATE OR DELETE ON orders FOR EACH ROW EXECUTE FUNCTION note();
  ALTER TABLE orders ENABLE ALWAYS TRIGGER noted"
everything="SELECT concat('orders', t) FROM orders t UNION ALL SELECT concat('lines', t) FROM lines t UNION ALL
  SELECT concat('heap', t) FROM heap t UNION ALL SELECT concat(tableoid::regclass, t) FROM parted t UNION ALL
  SELECT concat('animal', t) FROM animal t UNION ALL SELECT concat('dog', t) FROM dog t UNION ALL TABLE fired ORDER BY 1"
before=$(sql 1 "$everything")
works "ALTER SYSTEM SET quorate.history = '1h'" "BACKUP INTO 'file://b'" "ATTACH BACKUP 'file://b' AS old" \
  "RESTORE TABLE orders, heap, parted, animal FROM 'file://b' INTO SCHEMA copies"
note_time
for source in "$past" "FROM 'file://b'" "FROM SCHEMA copies" "FROM SCHEMA old"; do
  works "UPDATE orders SET code = NULL; UPDATE orders SET code = chr(99 - id) WHERE id < 3; UPDATE orders SET n = 1.00, tags = '[9]';
    DELETE FROM orders WHERE id = 3; INSERT INTO orders (code) VALUES ('c');
    DELETE FROM heap; INSERT INTO heap VALUES (1, 'x'), (NULL, NULL);
    UPDATE parted SET id = 12 WHERE id = 1; UPDATE parted SET v = '?'; DELETE FROM animal; DELETE FROM fired"
  gives "RESTORE ROWS OF orders, heap, parted, low, animal $source" "6|3|3"
  expect "$(sql 1 "$everything")" "$before" "the rows $source"
  gives "RESTORE ROWS OF orders, heap, parted, animal $source" "0|0|0"
done
works "DETACH BACKUP old" "DELETE FROM animal"
gives "RESTORE ROWS OF ONLY animal $past" "1|0|0"
gives "BEGIN; RESTORE ROWS OF dog $past; SELECT count(*) FROM dog; ROLLBACK; SELECT count(*) FROM dog" "1|0|0 1 0"

gives "BEGIN; INSERT INTO heap VALUES (5, 'own'); SELECT pg_sleep(0.3); RESTORE ROWS OF heap AS OF SYSTEM TIME '-0.1s'; COMMIT" "0|0|1"

# --- foreign keys hold in both directions ---
works "INSERT INTO orders OVERRIDING SYSTEM VALUE VALUES (50, 'new'); INSERT INTO lines VALUES (3, 50)"
refused "RESTORE ROWS OF orders $past" '"lines_order_id_fkey"'
gives "SELECT count(*) FROM orders" 4
works "DELETE FROM orders WHERE id = 1"
refused "RESTORE ROWS OF lines $past" '"lines_order_id_fkey"'
gives "RESTORE ROWS OF lines, orders FROM 'file://b'" "2|0|2"

# --- tables that have changed since ---
works "TRUNCATE orders, lines RESTART IDENTITY" "RESTORE ROWS OF orders $past"
gives "INSERT INTO orders DEFAULT VALUES RETURNING id" 4
works "DROP TABLE low; ALTER TABLE parted RENAME v TO w; ALTER TABLE parted ADD extra int DEFAULT 7;
  UPDATE parted SET extra = 8, w = '?'"
refused "RESTORE ROWS OF parted $past" "outside the partition bounds"
works "CREATE TABLE rest PARTITION OF parted DEFAULT"
refused "RESTORE ROWS OF parted FROM 'file://b'" 'have a column "v"'
gives "RESTORE ROWS OF parted $past; SELECT * FROM parted ORDER BY id" "1|1|0 1|l|7 11|h|8"
works "ALTER TABLE heap ALTER a TYPE bigint; DELETE FROM heap WHERE a IS NULL; ALTER TABLE heap ADD CHECK (b <> '')"
refused "RESTORE ROWS OF heap $past" "check constraint"
works "ALTER TABLE heap DROP CONSTRAINT heap_b_check" "RESTORE ROWS OF heap $past" "ALTER TABLE heap ALTER a TYPE numeric USING a / 100.0"
refused "RESTORE ROWS OF heap $past" "has changed its type"
works "CREATE ROLE clerk; CREATE VIEW seen AS TABLE heap"
refused "SET ROLE clerk; RESTORE ROWS OF dog $past" "must be superuser"
refused "RESTORE ROWS OF seen $past" "is not a table"
refused "BEGIN; DROP TABLE dog; RESTORE ROWS OF animal $past" 'no longer has its child table "dog"'
refused "BEGIN READ ONLY; RESTORE ROWS OF dog $past" "read-only"

works "CREATE TABLE prices (id int PRIMARY KEY, n numeric(6, 3)) PARTITION BY RANGE (id);
  CREATE TABLE first_prices PARTITION OF prices FOR VALUES FROM (0) TO (10); INSERT INTO prices VALUES (1, 1.23);
  CREATE TABLE next_prices (LIKE prices); INSERT INTO next_prices VALUES (25, 1)"
note_time
refused "BEGIN; ALTER TABLE prices ATTACH PARTITION next_prices DEFAULT; RESTORE ROWS OF prices $past" "was not a partition"
works "ALTER TABLE prices ALTER n TYPE numeric(6, 1)"
refused "RESTORE ROWS OF prices $past" "without rounding"
works "ALTER TABLE prices ALTER n TYPE numeric(6, 2)"
gives "RESTORE ROWS OF prices $past; SELECT n FROM prices" "0|1|0 1.23"

# --- more rows than memory holds, hidden by a policy, with a change stream ---
works "CREATE TABLE large (id int PRIMARY KEY, v text); INSERT INTO large SELECT g, md5(g::text) FROM generate_series(1, 9000) g;
  ALTER TABLE large OWNER TO clerk, ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY"
note_time
works "DELETE FROM large WHERE id % 3 = 0; UPDATE large SET v = '' WHERE id % 3 = 1; CREATE PUBLICATION p FOR TABLE large" \
  "SELECT pg_create_logical_replication_slot('s', 'test_decoding')"
gives "SET work_mem = '64kB'; RESTORE ROWS OF large $past; SELECT count(*) FROM large WHERE v = md5(id::text)" "3000|3000|0 9000"
gives "SELECT substr(data, 21, 6), count(*) FROM pg_logical_slot_get_changes('s', NULL, NULL) WHERE data LIKE 'table%' GROUP BY 1 ORDER BY 1" \
  "INSERT|3000 UPDATE|3000"
works "SELECT pg_drop_replication_slot('s')" "DROP TABLE large"

# --- an interleaved table among others of its group, with more rows than one read of a backup gives ---
works "CREATE TABLE wide (id int PRIMARY KEY, v text) WITH (interleave = 'o');
  INSERT INTO wide SELECT g, repeat('x', 200000) FROM generate_series(1, 100) g; INSERT INTO lines VALUES (7, 1)" \
  "BACKUP INTO 'file://wide'" "DELETE FROM wide WHERE id IN (1, 100); DELETE FROM lines"
gives "RESTORE ROWS OF wide FROM 'file://wide'; SELECT count(*) FROM lines" "2|0|0 0"
works "DROP TABLE wide"

# --- no older backup stands in for the one that was asked for ---
for statement in "RESTORE TABLE heap FROM 'file://b' $past INTO SCHEMA late" "RESTORE DATABASE postgres FROM 'file://b' $past INTO late" \
  "ATTACH BACKUP 'file://b' $past AS late" "RESTORE ROWS OF dog FROM 'file://b' $past"; do
  refused "$statement" "reaches only to"
done

# --- restored objects are as strict as the saved ones ---
works "CREATE TABLE notes (id int PRIMARY KEY); INSERT INTO notes VALUES (1);
  CREATE TABLE remarks (note int REFERENCES notes); INSERT INTO remarks VALUES (1);
  CREATE TABLE votes (note int REFERENCES notes) PARTITION BY LIST (note);
  CREATE TABLE all_votes PARTITION OF votes DEFAULT; INSERT INTO votes VALUES (1);
  CREATE MATERIALIZED VIEW kept AS TABLE notes; ALTER MATERIALIZED VIEW kept OWNER TO clerk;
  ALTER VIEW seen OWNER TO clerk; ALTER TABLE orders OWNER TO clerk" "BACKUP INTO 'file://b'"
refused "RESTORE TABLE heap FROM 'file://b' $past INTO SCHEMA late" "lies in a gap"
works "DROP VIEW seen; DROP MATERIALIZED VIEW kept; DROP TABLE remarks; ALTER ROLE clerk RENAME TO teller"
for name in seen kept orders; do refused "RESTORE TABLE $name FROM 'file://b' INTO SCHEMA owned" 'cannot keep its owner "clerk"'; done
key="SELECT convalidated FROM pg_constraint WHERE conname = 'remarks_note_fkey'"
works "RESTORE TABLE remarks FROM 'file://b' WITH (detached)"
expect_soon 1 "SELECT state FROM quorate.jobs WHERE job_id = $out" succeeded
gives "$key" t
works "DROP TABLE votes" "RESTORE TABLE votes FROM 'file://b'"
gives "SELECT count(*) FROM pg_constraint WHERE conname = 'votes_note_fkey' AND convalidated" 2
works "DROP TABLE remarks, votes; DELETE FROM notes" "RESTORE TABLE remarks FROM 'file://b'"
gives "$key" f
works "RESTORE TABLE votes FROM 'file://b' WITH (detached)"
expect_soon 1 "SELECT state, error LIKE '%\"votes_note_fkey\"%could not be added%' FROM quorate.jobs WHERE job_id = $out" "failed|t"
refused "INSERT INTO votes VALUES (9)" '"votes_note_fkey"'
works "DROP TABLE remarks, votes, notes"
refused "RESTORE TABLE remarks FROM 'file://b'" 'refers to table "notes"'

manifests=("$backups"/b/*/manifest/*)
mv "${manifests[0]}" "$cluster_dir/manifest"
refused "CHECK BACKUP 'file://b'" "newest manifest is missing"
refused "RESTORE TABLE heap FROM 'file://b' INTO SCHEMA late" "newest manifest is missing"
mv "$cluster_dir/manifest" "${manifests[0]}"

# --- the volume is away, and an empty directory is in its place ---
works "BACKUP INTO 'file://secret' WITH (passphrase = 'p')"
mv "$backups" "$backups.away"
mkdir "$backups"
for rest in "'file://b'" "'file://b' WITH (continuous)" "'file://secret'" "'file://another'"; do
  refused "BACKUP INTO $rest" "is missing"
done
refused "BACKUP INTO 'file://secret' WITH (new_folder)" "needs its passphrase"
expect "$(ls -A "$backups")" "" "files on the local disk"
rmdir "$backups"
mv "$backups.away" "$backups"
works "BACKUP INTO 'file://b'" "CHECK BACKUP 'file://b'" "BACKUP INTO 'file://another'"
mv "$backups/b" "$cluster_dir/older"
works "ALTER SYSTEM SET timezone = 'Asia/Tokyo'" "BACKUP INTO 'file://b' WITH (new_folder)" "CHECK BACKUP 'file://b'"
mv "$backups/b" "$backups/newer"
mv "$cluster_dir/older" "$backups/b"
refused "RESTORE TABLE heap FROM 'file://b' INTO SCHEMA late" "is missing"

# --- a restored cluster has the defaults of the restored moment ---
works "BACKUP INTO 'file://defaults' WITH (continuous)" "ALTER SYSTEM SET datestyle = 'ISO, DMY'" "ALTER SYSTEM SET work_mem = '9MB'"
note_time
works "ALTER SYSTEM RESET ALL" "ATTACH BACKUP 'file://defaults' $past AS reached"
cluster_verify
node_kill 1
rm -r "$cluster_dir/n1"
cluster_start
works "ALTER SYSTEM SET work_mem = '7MB'" "RESTORE CLUSTER FROM 'file://defaults' $past"
gives "SELECT current_setting('timezone'), '01/02/2027'::date, current_setting('work_mem')" "Asia/Tokyo|2027-02-01|7MB"
echo "after_a_mistake: passed"

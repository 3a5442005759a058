#!/bin/bash
# Writes that have no change record, as at cluster version 4, are sent beside a schema change, or their commit is refused.
set -u
NODES=1 source "$(dirname "$0")/../fixture/cluster.bash"
node_flags="--newest 4"
cluster_start
works() { out=$(sql 1 "$1") || fail "$1: $out"; }
# refused STATEMENTS WORDS
refused() {
  out=$(sql 1 "$1")
  [[ $out == *"a transaction that both $2"* ]] || fail "$1: $out"
}
# sends STATEMENTS KINDS_OF_MESSAGES
sends() {
  works "$1"
  expect "$(sql 1 "SELECT string_agg(kind, '') FROM pg_logical_slot_get_binary_changes('s', NULL, NULL, 'proto_version', '1', 'publication_names', 'p'),
    chr(get_byte(data, 0)) kind WHERE kind ~ '[IUDT]'")" "$2" "$1"
}

works "CREATE TABLE t (id int PRIMARY KEY, u int NOT NULL UNIQUE, maybe int UNIQUE); INSERT INTO t VALUES (1, 1);
  CREATE TABLE heap AS SELECT 1 AS n;
  CREATE TABLE bare (); INSERT INTO bare DEFAULT VALUES;
  CREATE TABLE root (id int PRIMARY KEY) PARTITION BY RANGE (id);
  CREATE TABLE low PARTITION OF root FOR VALUES FROM (0) TO (10);
  CREATE TABLE high PARTITION OF root DEFAULT PARTITION BY RANGE (id);
  CREATE TABLE leaf PARTITION OF high DEFAULT; INSERT INTO root VALUES (1), (11);
  UPDATE heap SET n = 2; CREATE PUBLICATION p FOR TABLE t, heap, bare, root WITH (publish_via_partition_root)"
works "SELECT pg_create_logical_replication_slot('s', 'pgoutput')"

refused "ALTER TABLE heap REPLICA IDENTITY FULL; DELETE FROM heap; ALTER TABLE heap REPLICA IDENTITY DEFAULT" changes
refused "DELETE FROM t; ALTER TABLE t REPLICA IDENTITY NOTHING" changes
refused "UPDATE t SET maybe = 1; ALTER TABLE t ALTER maybe SET NOT NULL; ALTER TABLE t REPLICA IDENTITY USING INDEX t_maybe_key" changes
refused "ALTER TABLE t ADD z int; UPDATE t SET z = id; ALTER TABLE t ALTER z SET NOT NULL, ADD UNIQUE (z);
  ALTER TABLE t REPLICA IDENTITY USING INDEX t_z_key" changes
refused "UPDATE t SET u = 2; ALTER PUBLICATION p SET TABLE t (u)" changes
sends "ALTER TABLE t ADD z int; UPDATE t SET z = id" U
sends "UPDATE t SET u = 2; ALTER TABLE t REPLICA IDENTITY USING INDEX t_u_key" U
sends "DELETE FROM t; TRUNCATE t; ALTER TABLE t REPLICA IDENTITY NOTHING" T
sends "INSERT INTO heap VALUES (3); ALTER TABLE heap ADD m int" I
sends "ALTER TABLE bare REPLICA IDENTITY FULL; DELETE FROM bare" D

for change in "ALTER TABLE root DETACH PARTITION low" "ALTER TABLE root DETACH PARTITION high" "DROP TABLE leaf" "TRUNCATE high" "ANALYZE low; TRUNCATE low"; do
  refused "DELETE FROM root; $change" detaches
done
refused "DELETE FROM low; ANALYZE low; TRUNCATE low; INSERT INTO low VALUES (1)" detaches
sends "DELETE FROM leaf; ALTER TABLE root DETACH PARTITION high; ALTER TABLE root ATTACH PARTITION high DEFAULT" D
sends "INSERT INTO root VALUES (12); ANALYZE leaf" I

works "CREATE TABLE free (id int PRIMARY KEY); INSERT INTO free VALUES (-1); CREATE TABLE unsent (LIKE free INCLUDING ALL)"
works "ALTER PUBLICATION p ADD TABLE free"
attach="ALTER TABLE root ATTACH PARTITION free FOR VALUES FROM (-10) TO (0)"
refused "TRUNCATE free; $attach" lets
refused "DELETE FROM free; $attach" lets
sends "TRUNCATE unsent; INSERT INTO unsent VALUES (-11); ALTER TABLE root ATTACH PARTITION unsent FOR VALUES FROM (-20) TO (-10)" I
works "$attach; ALTER PUBLICATION p SET (publish_via_partition_root = false)"
refused "TRUNCATE free; ALTER PUBLICATION p SET (publish_via_partition_root)" lets
sends "ALTER PUBLICATION p SET (publish_via_partition_root)" ""
sends "DELETE FROM root; TRUNCATE root; DROP TABLE low" T
sends "INSERT INTO root VALUES (13); DROP TABLE root" ""
echo "hidden_writes: passed"

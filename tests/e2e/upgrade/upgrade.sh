#!/bin/bash
# upgrade.sh [ROUNDS [OLD_BINARY]]
# Three nodes under load and schema changes go from the previous release to this build and back, ROUNDS times and one
# node at a time. Then the upgrade is finalized, and nodes leave. Without OLD_BINARY this build plays the old
# one with --newest.
# STATEMENT_LIMIT=2 fails on a statement slower than that.
# BENCHMARKS=1 adds sysbench and TPC-C to the load.
set -u
rounds=${1:-1} old=${2:+$(realpath "$2")}
source "$(dirname "$0")/../fixture/cluster.bash"
needs_python psycopg2
previous=5 # the cluster version of the previous release
mkdir "$cluster_dir/backups"
node_flags="--backup-dir $cluster_dir/backups"
old_flags=$node_flags
[ -n "$old" ] || old_flags+=" --newest $previous"
new=$quorate old=${old:-$quorate}
[ -z "${BENCHMARKS:-}" ] || source ./upgrade_benchmarks.bash

start_old() { quorate=$old node_flags=$old_flags node_start "$1"; }
start_new() { node_start "$1"; }
admin() { "$new" "${@:2}" --rpc "127.0.0.1:$(rpc_port "$1")" --timeout "$(within 60)" 2>&1; }
says() { case "$1" in *"$2"*) ;; *) fail "expected \"$2\", got \"$1\"" ;; esac; }
ends_with() { # NODE CODE [TEXT]
  timeout "$(within 60)" tail -s 0.02 --pid "${node_pid[$1]}" -f /dev/null || fail "node $1 does not stop"
  wait "${node_pid[$1]}"
  expect $? "$2" "exit code of node $1"
  says "$(tail -3 "$cluster_dir/n$1.log")" "${3:-}"
}
stop() { kill -TERM "${node_pid[$1]}"; ends_with "$1" 0; }
roll() {
  local n
  for n in 1 2 3; do stop $n; "start_$1" $n; says "$(admin $n node wait)" "up to date"; done
}
check_until_stopped() {
  until [ -e "$cluster_dir/stop" ]; do
    "$new" check --url "127.0.0.1:$(sql_port 1),127.0.0.1:$(sql_port 2),127.0.0.1:$(sql_port 3)" \
      --workload sql-append --sessions 2 --duration 4 || return 1
  done
}
# migrate NODE: rewrites, indexes and replaces the table that upgrade_load.py appends to, block after block on one
# connection.
migrations=0
migrate() {
  local n=$((++migrations)) out try
  out=$(psql -XqAt -v ON_ERROR_STOP=1 -h 127.0.0.1 -p "$(sql_port "$1")" -U postgres -d postgres 2>&1 <<SQL
SET default_transaction_isolation = 'read committed';
BEGIN; ALTER TABLE journal ALTER n TYPE numeric; COMMIT;
BEGIN; CREATE TABLE migration$n (n int PRIMARY KEY); ALTER TABLE journal ALTER n TYPE bigint; COMMIT;
SELECT count(*) FROM migration$n;
SQL
  )
  expect "$out" 0 "migration $n through node $1"
  for try in $(seq 20); do
    out=$(sql "$1" "BEGIN; LOCK TABLE journal; CREATE TABLE copy$n (client int, n bigint, PRIMARY KEY (client, n));
      INSERT INTO copy$n SELECT * FROM journal; DROP TABLE journal; ALTER TABLE copy$n RENAME TO journal; COMMIT") && break
    [ "$try" -lt 20 ] && [[ $out == *"could not serialize"* ]] || fail "replacing the table through node $1: $out"
    echo "replacing the table through node $1: try $try failed"
  done
  sql "$1" "CREATE INDEX ON journal (n)" || fail "an index through node $1"
}

# The new binary makes these, and the old one uses them after going back.
make_objects() {
  sql 2 "CREATE ROLE r$round LOGIN PASSWORD 'p'; CREATE TYPE e$round AS ENUM ('a', 'b');
    CREATE TABLE p$round (a int PRIMARY KEY, e e$round, j jsonb) PARTITION BY HASH (a);
    CREATE TABLE p${round}_all PARTITION OF p$round FOR VALUES WITH (MODULUS 1, REMAINDER 0);
    CREATE INDEX ON p$round USING gin (j); INSERT INTO p$round VALUES (1, 'b', '[1]'); TRUNCATE p$round;
    INSERT INTO p$round VALUES (2, 'b', '[2]'); CREATE MATERIALIZED VIEW m$round AS SELECT a FROM p$round;
    CREATE FUNCTION f$round(n int) RETURNS e$round LANGUAGE sql SECURITY DEFINER RETURN (SELECT e FROM p$round WHERE a = n);
    CREATE VIEW v$round AS SELECT f$round(a) FROM m$round; GRANT SELECT ON v$round TO r$round" || fail "objects of the new binary"
}
use_objects() {
  expect "$(insist 3 "SELECT a FROM p$round WHERE j @> '[2]'; SET ROLE r$round; TABLE v$round")" $'2\nb' "objects of the new binary"
}
# back_up FOLDER VERSION: a release refuses a backup whose header names a cluster version that it does not know.
back_up() {
  local out
  out=$(sql 1 "BACKUP INTO 'file://$1'") || fail "a backup: $out"
  expect "$(od -An -tu1 -j5 -N1 "$cluster_dir/backups/$1"/*/key | xargs)" 4 "the version of the key of $1, whose format has not changed"
  expect "$(od -An -tu1 -j5 -N1 "$cluster_dir/backups/$1"/*/manifest/* | xargs)" "$2" "the version of the manifest of $1"
}
restore_backup() {
  local out
  out=$(sql 3 "CHECK BACKUP 'file://$1'" && sql 3 "RESTORE DATABASE d$round FROM 'file://$1' INTO $2") || fail "backup $1: $out"
}

quorate=$old node_flags=$old_flags cluster_start
wait_replicated
from=$(sql 1 "SELECT max(active_version) FROM quorate.versions")
expect "$from" $previous "the version of the previous release"
sql 1 "CREATE TABLE account (id int PRIMARY KEY, n int); INSERT INTO account SELECT generate_series(0, 199), 0" &&
  sql 1 "CREATE TABLE journal (client int, n bigint, PRIMARY KEY (client, n))" &&
  sql 1 "ALTER TABLE account SPLIT AT VALUES (100)" >/dev/null || fail "set-up"
[ -z "${BENCHMARKS:-}" ] || benchmarks_start
/usr/bin/python3 upgrade_load.py "${STATEMENT_LIMIT:-inf}" "$(sql_port 1)" "$(sql_port 2)" "$(sql_port 3)" &
node_pid[load]=$!
check_until_stopped >"$cluster_dir/check.log" 2>&1 &
node_pid[check]=$!
sleep 1
stop 1; start_new 1
says "$(admin 1 node wait)" "up to date"
to=$(sql 1 "SELECT max(newest_version) FROM quorate.versions")
if [ "$to" != "$from" ]; then
  for n in 1 2; do says "$(admin $n cluster version --finalize)" "knows cluster versions only up to $from"; done
fi
# What asks other nodes must work beside old ones.
for view in pg_stat_activity pg_locks quorate.{events,jobs,statements,transactions,contention,locks,ranges}; do
  sql 1 "TABLE $view" >/dev/null || fail "$view beside old nodes"
done
# Through the new node beside writers on the old ones, and the other way round.
migrate 1
migrate 2

for round in $(seq "$rounds"); do
  roll new
  says "$(admin 2 cluster version --hold)" "cluster version $from (held)"
  sql 1 "CREATE TABLE t$round (id serial PRIMARY KEY, a varchar(9) UNIQUE CHECK (length(a) > 0), b timestamptz DEFAULT now());
         INSERT INTO t$round (a) VALUES ('new')" || fail "a table that both releases know"
  sql 1 "CREATE DATABASE d$round" || fail "a database"
  make_objects
  migrate 2
  # Statistics and the holders of a sequence must not mislead after the old binary has run.
  sql 1 "CREATE INDEX ON t$round (a varchar_pattern_ops) WITH (fillfactor = 50)" || fail "an index with hints"
  sql 1 "ANALYZE t$round; CREATE SEQUENCE s$round CACHE 10" || fail "ANALYZE and a sequence"
  expect "$(sql 1 "SELECT setval('s$round', 50), nextval('s$round')")" "50|51" "a block of a sequence"
  # The old binary continues a chain of backups that began while a dropped table lay between two others.
  psql -XqAt -v ON_ERROR_STOP=1 -h 127.0.0.1 -p "$(sql_port 1)" -U postgres -d "d$round" -c "CREATE TABLE a AS SELECT 1;
    CREATE TABLE b AS SELECT 2; CREATE TABLE c AS SELECT 3" -c "ALTER SYSTEM SET quorate.history = '1h'" -c "DROP TABLE b" ||
    fail "a dropped table"
  back_up "held$round" "$from"
  says "$(sql 1 "BACKUP INTO 'file://held$round'")" incremental
  roll old
  use_objects
  says "$(insist 3 "BACKUP INTO 'file://held$round'")" incremental
  sql 3 "ALTER SYSTEM RESET quorate.history" || fail "the usual history"
  restore_backup "held$round" "by_old$round"
  expect "$(insist 3 "SELECT setval('s$round', 7)")" 7 "setval after going back"
  expect "$(insist 3 "INSERT INTO t$round (a) VALUES ('old'); SELECT count(*) FROM t$round")" 2 "after going back"
done
roll new
# No id may come twice when the version changes, and later ones are in order.
sql 1 "CREATE TABLE drawn (id serial PRIMARY KEY, turn int)" || fail "a table of ids"
for n in 1 2 3; do sql $n "INSERT INTO drawn (turn) SELECT 0 FROM generate_series(1, 300)" || fail "ids before finalizing"; done
says "$(admin 3 cluster version --finalize)" "cluster version $to"
expect_soon 1 "SELECT min(active_version) FROM quorate.versions" "$to"
for turn in $(seq 9); do sql $((turn % 3 + 1)) "INSERT INTO drawn (turn) VALUES ($turn)" || fail "ids after finalizing"; done
expect "$(sql 1 "SELECT string_agg(turn::text, '' ORDER BY id) FROM drawn WHERE turn > 0")" 123456789 "the order of ids"
migrate 3
use_objects
back_up final "$to"
restore_backup "held$round" by_new
expect "$(sql 1 "CREATE VIEW v AS SELECT sum(n) FROM account")$(sql 1 "TABLE v")" 0 "a view after finalizing"
expect "$(sql 1 "SELECT nextval('s1'), count(*) > 0 FROM pg_stats WHERE tablename = 't1'")" "8|t" "stale records"
expect "$(sql 2 "SELECT count(*) FROM quorate.versions WHERE newest_version = $to AND NOT is_held")" 3 quorate.versions
touch "$cluster_dir/stop"
kill -TERM "${node_pid[load]}"
wait "${node_pid[load]}" || fail "the clients noticed"
wait "${node_pid[check]}" || fail "quorate check"
[ -z "${BENCHMARKS:-}" ] || benchmarks_check

says "$("$new" inspect --data "$cluster_dir/n3")" "promised: $to"
if [ "$to" != "$from" ]; then
  stop 3
  for n in 3 4; do start_old $n; ends_with $n 1 "the cluster is at $to: start a newer release"; done
  start_new 3
  says "$(admin 3 node wait)" "up to date"
fi

# Node 4 takes over from node 1, then node 2 dies.
says "$(admin 1 node decommission)" "Add a node first"
start_new 4
says "$(admin 4 node wait)" "up to date"
says "$(admin 1 node decommission)" "node 1 decommissioned"
ends_with 1 0
expect "$(sql 4 "SELECT count(*) FROM quorate.ranges WHERE 1 = ANY (replicas) OR cardinality(replicas) <> 3")" 0 "moved"
start_new 1
ends_with 1 1 "was removed from the cluster"
id=$(sql 4 "SELECT node_id FROM quorate.nodes WHERE address = '127.0.0.1:$(rpc_port 2)'")
says "$(admin 4 node remove "$id")" "is live"
says "$(admin 4 node remove 99)" "does not exist"
stop 2
for _ in $(seq 100); do admin 4 node status | grep -q down && break; sleep 0.1; done
says "$(admin 4 node remove "$id")" "node $id removed"
start_new 2
ends_with 2 1 "was removed from the cluster"
expect "$(insist 4 "TABLE v")" 0 "in the end"
echo "upgrade: passed"

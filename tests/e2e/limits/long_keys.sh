#!/bin/bash
# Keys of up to 8 kB: written, searched, split at and read back from the checkpoint.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
restart_all() {
  kill "${node_pid[@]}"
  wait "${node_pid[@]}"
  for n in 1 2 3; do node_start $n; done
  for n in 1 2 3; do wait_sql $n; done
}
refused() { [[ "$(insist 1 "$1")" == "ERROR:  "$2 ]] || fail "$1: expected \"$2\", got \"$(sql 1 "$1" | cut -c1-200)\""; }
# The key number $1: all share 3,000 bytes, and their lengths differ.
key() { echo "(repeat('k', 3000) || lpad(($1)::text, 4, '0') || repeat('é', ($1) * 25))"; }

cluster_start
wait_replicated
expect "$(insist 1 "CREATE TABLE t (k text PRIMARY KEY, n int, u text UNIQUE, tags int[]);
  CREATE INDEX ON t (u DESC); CREATE INDEX ON t USING gin (tags); CREATE TABLE plain (v text);
  INSERT INTO t VALUES ('a', -1, 'a'), ('z', -2, 'z'); INSERT INTO plain VALUES (repeat('v', 600))")" "" "set-up"
expect "$(insist 1 "CREATE INDEX ON plain (v)")" "" "an index on long values"
expect "$(insist 1 "INSERT INTO t SELECT $(key g), g, NULL, ARRAY[g % 10] FROM generate_series(0, 40) g")" "" "long entries with two long parts"
refused "UPDATE t SET u = k WHERE n = 40" 'index row requires * bytes, maximum size is 8191'
refused "INSERT INTO t VALUES (repeat('k', 8200))" 'index row requires * bytes, maximum size is 8191'
expect "$(insist 2 "UPDATE t SET u = k WHERE n BETWEEN 0 AND 20; INSERT INTO t VALUES (repeat('y', 8100), 99)")" "" "long unique keys"
refused "INSERT INTO t VALUES ('other', 0, $(key 7))" 'duplicate key value violates unique constraint "t_u_key"*'
for at in 10 30; do expect "$(insist 1 "ALTER TABLE t SPLIT AT VALUES ('$(sql 1 "SELECT $(key $at)")')")" "" "split at key $at"; done
expect "$(insist 3 "SELECT count(DISTINCT quorate.range_of('t', k)) FROM t")" 3 "ranges of t"
expect "$(insist 3 "CREATE TABLE child (k text REFERENCES t ON DELETE CASCADE); CREATE INDEX ON child (k)")" "" "a child"
expect "$(insist 3 "INSERT INTO child SELECT k FROM t")" "" "references"

look() {
  local plan="SET enable_seqscan = off; SET enable_sort = off;"
  for node in 1 2 3; do
    expect "$(insist $node "$plan SELECT string_agg(n::text, ' ') FROM (SELECT n FROM t WHERE k > $(key 7) AND k <= $(key 32) ORDER BY k) s")" \
      "$(seq -s' ' 8 "$2" 32)" "$1: forwards"
    expect "$(insist $node "$plan SELECT string_agg(n::text, ' ') FROM (SELECT n FROM t WHERE k >= $(key 8) AND k < $(key 33) ORDER BY k DESC) s")" \
      "$(seq -s' ' 32 "-$2" 8)" "$1: backwards"
    expect "$(insist $node "$plan SELECT n FROM t WHERE u = $(key 12) FOR UPDATE")" 12 "$1: by a unique key"
    expect "$(insist $node "$plan SELECT sum(n) FROM t WHERE tags @> '{2}'")" 68 "$1: by GIN"
    expect "$(insist $node "$plan SELECT n FROM t WHERE k IN (repeat('y', 8100), repeat('y', 8099), repeat('y', 100000))")" 99 "$1: absent keys"
    expect "$(insist $node "$plan SELECT k FROM t WHERE k > repeat('y', 100000)")" z "$1: a bound that is too long"
  done
}
look "in memory" 1
restart_all
look "from the checkpoint" 1
expect "$(insist 2 "DELETE FROM t WHERE n % 2 = 1 AND n < 99")" "" "delete"
restart_all
look "after deletes" 2
expect "$(insist 1 "SELECT count(*) FROM child")" 24 "cascade"

# A lock on a long key names no anchor. A load that met it took its holder, a large transaction, for aborted.
awaits_lock() {
  for _ in $(seq "$(within 300)"); do
    [ "$(sql 1 "SELECT count(*) FROM pg_locks WHERE NOT granted")" -gt 0 ] && return
    sleep 0.1
  done
  fail "the load does not wait"
}
large() { echo "SELECT '$1' || g, repeat('v', 1000) FROM generate_series(1, 20000) g"; }
expect "$(insist 1 "CREATE TABLE met (k text PRIMARY KEY, v text); INSERT INTO met VALUES ($(key 1), 'old')")" "" "a row to wait for"
coproc holder { psql -XqAt -h 127.0.0.1 -p "$(sql_port 1)" -U postgres 2>&1; }
hold() { echo "$1; SELECT 'done';" >&"${holder[1]}" && read -r -u "${holder[0]}" said && expect "$said" "done" "${1:0:30}"; }
hold "BEGIN; UPDATE met SET v = 'new' WHERE k = $(key 1)"
sql 1 "COPY met FROM STDIN" < <(sql 2 "COPY ($(large z) UNION ALL SELECT $(key 1), 'v') TO STDOUT") >/dev/null &
load=$!
awaits_lock
hold "INSERT INTO met $(large a)"
# Until the load has asked again.
hold "DO 'BEGIN PERFORM pg_sleep(12); END'; COMMIT"
wait $load
echo '\q' >&"${holder[1]}"
expect "$(insist 2 "SELECT count(*), count(*) FILTER (WHERE v = 'new') FROM met")" "20001|1" "a large transaction that others waited for"

grep "exceeds the maximum" "$cluster_dir"/n?.log && fail "a range is not in the directory"
echo "long_keys: passed"

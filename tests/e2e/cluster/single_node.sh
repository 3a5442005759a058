#!/bin/bash
# One node: what was acknowledged survives kill -9; wrong command lines and taken directories are told.
set -u
NODES=1 source "$(dirname "$0")/../fixture/cluster.bash"
cluster_start
sql 1 "CREATE TABLE t (id serial PRIMARY KEY, name text UNIQUE, at timestamptz DEFAULT now())" || fail "create"
for i in $(seq 30); do sql 1 "INSERT INTO t (name) VALUES ('n$i')" || fail "insert $i"; done
node_kill 1
node_start 1
wait_sql 1
expect "$(sql 1 'SELECT count(*) FROM t')" 30 "after kill -9"
case "$(sql 1 "INSERT INTO t (name) VALUES ('n7')")" in
  *'duplicate key value violates unique constraint "t_name_key"'*) ;; *) fail "unique" ;;
esac
# Ranges split where they are told to, an index's too.
starts="SELECT string_agg(start_key, ' ' ORDER BY start_key) FROM quorate.ranges WHERE start_key LIKE '/t/t\_%'"
sql 1 "ALTER TABLE t SPLIT AT VALUES (10), (20)" || fail "split a table"
sql 1 "ALTER INDEX t_name_key SPLIT AT VALUES ('n2')" || fail "split an index"
expect "$(sql 1 "$starts")" "/t/t_name_key/n2 /t/t_pkey/10 /t/t_pkey/20" "where ranges begin"
expect "$(sql 1 "SELECT count(*), min(id) FROM t WHERE name >= 'n2'")" "19|2" "read by the split index"
case "$(sql 1 "ALTER INDEX nowhere SPLIT AT VALUES (1)")" in
  *'relation "nowhere" does not exist'*) ;; *) fail "no such index" ;;
esac
case "$(sql 1 "ALTER INDEX t_name_key SPLIT AT VALUES ('a', 1)")" in
  *'SPLIT AT has more values than the index has columns'*) ;; *) fail "too many values" ;;
esac
out=$("$quorate" start --data "$cluster_dir/n1" --sql "127.0.0.1:$(sql_port 9)" --rpc "127.0.0.1:$(rpc_port 9)" --single 2>&1)
[ $? -ne 0 ] || fail "a directory in use was taken twice"
out=$("$quorate" start --data "$cluster_dir/n2" --sql "127.0.0.1:$(sql_port 1)" --rpc "127.0.0.1:$(rpc_port 9)" --single 2>&1)
[ $? -ne 0 ] || fail "a used port was no error"
"$quorate" start --data "$cluster_dir/n3" --sql "0.0.0.0:$(sql_port 8)" --single >/dev/null 2>&1 && fail "listened everywhere"
# SIGTERM at any moment of a start ends it: by the signal's default action (143) or in order.
for delay in 0 0.01 0.02 0.03 0.05 0.1 0.2 0.4; do
  node_start 4
  # Until then it is this script, and would run its trap.
  for i in $(seq 500); do [ "$(cat /proc/$!/comm 2>/dev/null)" = quorate ] && break; done
  sleep $delay
  kill -TERM $!
  wait $!
  code=$?
  [ $code = 0 ] || [ $code = 143 ] || fail "SIGTERM after $delay s of a start: exit code $code"
done
cluster_verify_last 1
# A single node that has been given a peer comes back with an empty directory, and later with --join on what it made.
stops_with() {  # N TEXT
  for i in $(seq "$(within 200)"); do kill -0 "${node_pid[$1]}" 2>/dev/null && sleep 0.1; done
  kill -0 "${node_pid[$1]}" 2>/dev/null && fail "node $1 serves a second cluster"
  [[ $(tail -2 "$cluster_dir/n$1.log") == *$2* ]] || fail "node $1 does not say \"$2\""
}
node_start 5
wait_sql 5
nodes=2 node_join=127.0.0.1:$(rpc_port 5) node_start 6
wait_sql 6
node_kill 5
rm -r "$cluster_dir/n5"
for _ in first again; do
  node_start 5
  stops_with 5 "belongs to node 1 of another cluster"
done
rm "$cluster_dir/n5/claimed"
: >"$cluster_dir/n5.log"
nodes=2 node_join=127.0.0.1:$(rpc_port 6) node_start 5
stops_with 5 "another cluster"
grep -q "serves clients" "$cluster_dir/n5.log" && fail "the data of another cluster was served"
node_kill 6
if [ "$(ulimit -l)" = unlimited ] || [ "$(ulimit -l)" -ge 4096 ]; then
  node_kill 1
  node_flags="--lock-pages 4MB" node_start 1
  wait_sql 1
  expect "$(awk '/^VmLck/ { print $2 }' "/proc/${node_pid[1]}/status")" 4096 "the kilobytes that --lock-pages locks"
else
  skip_part "--lock-pages needs ulimit -l 4096"
fi
# A store that can't be read, and nobody who has a copy: said in a word, and refused from then on.
truncate -s 8192 "$cluster_dir/n1/store/lmdb/data.mdb"
for i in $(seq 50); do
  sql 1 "SELECT name FROM t WHERE id = $((1000 + i))" >/dev/null
  kill -0 "${node_pid[1]}" 2>/dev/null || break
  sleep 0.1
done
wait "${node_pid[1]}"
expect $? 74 "the exit code of a node whose store can't be read"
node_start 1
wait "${node_pid[1]}"
expect $? 1 "the exit code of its next start"
case "$(tail -2 "$cluster_dir/n1.log")" in
  *'no other node has a copy'*'an empty data directory and --restore-from'*) ;; *) fail "no clear error" ;;
esac
"$quorate" start --nonsense >/dev/null 2>&1 && fail "a bad flag was no error"
"$quorate" --help >/dev/null || fail "--help"
echo "single node: passed"

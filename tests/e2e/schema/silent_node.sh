#!/bin/bash
# A database is neither dropped nor renamed while a node that may have sessions in it does not answer. A node whose
# process has ended does not stand in the way.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
works() { local out; out=$(insist 1 "$1") || fail "$1: $out"; }
in_use() { # the lock timeout shortens the wait of five seconds
  local out
  out=$(PGOPTIONS="-c lock_timeout=${2:-0}" sql 1 "$1") && fail "$1 has succeeded"
  [[ $out == *"may be in use on node"*"which does not answer"* ]] || fail "$1: $out"
}
cluster_start
wait_replicated
for name in used forced after_kill; do works "CREATE DATABASE $name"; done
coproc session { psql -XqAt -h 127.0.0.1 -p "$(sql_port 3)" -U postgres used 2>&1; }
node_pid[session]=$session_PID
ask() { local line; echo "$1" >&"${session[1]}"; read -r -t "$(within 30)" line <&"${session[0]}"; echo "$line" >"$cluster_dir/answer"; }
ask "CREATE TABLE t AS SELECT 7; TABLE t;"

kill -STOP "${node_pid[3]}"
works "SELECT pg_sleep(3)" # until its ranges have other leaseholders
in_use "DROP DATABASE used"
in_use "ALTER DATABASE used RENAME TO other" 1000 # its lease is gone by now
works "CREATE DATABASE made"
works "DROP DATABASE forced WITH (FORCE)"
kill -CONT "${node_pid[3]}"
wait_sql 3
ask "TABLE t;"
expect "$(<"$cluster_dir/answer")" 7 "the session of the stalled node"

node_kill 3
works "DROP DATABASE used"
works "ALTER DATABASE after_kill RENAME TO other"
echo "silent node: passed"

#!/bin/bash
# Every function that returns a set obeys quorate.max_statement_memory, in FROM and in a select list: it gives its
# first row or 53200, and the node's resident memory stays within a small multiple of the limit.
set -u
NODES=1 source "$(dirname "$0")/../fixture/cluster.bash"
needs python3
if grep -qE '__[at]san_init' "$quorate"; then skip "a sanitizer keeps freed memory"; fi
node_flags="--cores 1"
cluster_start
python3 -B set_functions.py "$(sql_port 1)" "${node_pid[1]}" || fail "set_functions.py"
echo "set functions: passed"

#!/bin/bash
# Exclusion constraints among writers at three nodes, at each pair of isolation levels; reindexdb beside them.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
needs reindexdb
cluster_start
wait_replicated
/usr/bin/python3 exclusion.py "$(sql_port 1)" "$(sql_port 2)" "$(sql_port 3)" || fail "exclusion.py"
echo "exclusion: passed"

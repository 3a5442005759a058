#!/bin/bash
# Migrations on one connection and beside the sessions of three nodes: no row is lost or mixed.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
needs python3
cluster_start
wait_replicated
python3 migrations.py "$(sql_port 1),$(sql_port 2),$(sql_port 3)" "${node_pid[2]}" "$@" || fail "migrations.py"
echo "migrations: passed"

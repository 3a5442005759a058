#!/bin/bash
# Migrations on one connection and beside the sessions of three nodes: no row is lost or mixed.
set -u
cd "$(dirname "$0")" && source ./cluster.bash
command -v python3 >/dev/null || { echo "skipped: no python3 on this machine"; exit 77; }
cluster_start
wait_replicated
python3 migrations.py "$(sql_port 1),$(sql_port 2),$(sql_port 3)" "${node_pid[2]}" "$@" || fail "migrations.py"
echo "migrations: passed"

#!/bin/bash
# Migrations and advisory locks in a cluster whose upgrade from release 0.2 is not finalized, so that it has no table locks.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
needs python3
node_flags="--newest 3"
cluster_start
wait_replicated
export BEFORE_SWITCH=1
ports="$(sql_port 1),$(sql_port 2),$(sql_port 3)"
python3 ../schema/migrations.py "$ports" "${node_pid[2]}" || fail "migrations.py"
python3 ../transactions/advisory.py "$ports" "${node_pid[3]}" || fail "advisory.py"
echo "before_switch: passed"

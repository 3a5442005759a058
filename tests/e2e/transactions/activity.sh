#!/bin/bash
# What sessions see of each other, the outcome of transactions, and the rows of dropped tables.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
needs python3
node_flags=$short_history
cluster_start
wait_replicated
python3 activity.py "$(sql_port 1),$(sql_port 2),$(sql_port 3)" || fail "activity.py"
echo "activity: passed"

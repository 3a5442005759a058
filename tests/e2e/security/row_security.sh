#!/bin/bash
# Row-level security where PostgreSQL has nothing to compare with: plans, other nodes, the past, backups, Quorate's own
# details and views. The rest is in sql/psql/row_security.sql.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
needs python3
mkdir "$cluster_dir/backups"
node_flags="--backup-dir $cluster_dir/backups"
cluster_start
wait_replicated
python3 row_security.py "$(sql_port 1)" "$(sql_port 2)" || fail "row_security.py"
echo "row_security: passed"

#!/bin/bash
# What the comparison with PostgreSQL does not reach: positions, large transactions, publications that race with
# writers, transaction IDs, origins, row filters, quiet slots, and the changes from before an upgrade.
set -u
NODES=1 source "$(dirname "$0")/../fixture/cluster.bash"
needs_python psycopg2
node_flags="--newest 4"
cluster_start
/usr/bin/python3 -B change_records.py "$(sql_port 1)" "$slower" before_upgrade || fail "at cluster version 4"
node_kill 1
node_flags="--finalize-after 0"
node_start 1
expect_soon 1 "SELECT pg_logical_emit_message(false, 'upgraded', '') IS NOT NULL" t
/usr/bin/python3 -B change_records.py "$(sql_port 1)" "$slower" after_upgrade large_transaction one_microsecond other_publications late_publication \
  without_publication transaction_ids origins two_way row_filters quiet_slot || fail "at cluster version 5"
echo "change_records: passed"

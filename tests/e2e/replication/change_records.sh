#!/bin/bash
# What the comparison with PostgreSQL does not reach: positions, large transactions, publications that race with
# writers, transaction IDs, origins, row filters and quiet slots.
set -u
NODES=1 source "$(dirname "$0")/../fixture/cluster.bash"
needs_python psycopg2
cluster_start
/usr/bin/python3 -B change_records.py "$(sql_port 1)" "$slower" large_transaction one_microsecond other_publications late_publication \
  without_publication transaction_ids origins two_way row_filters quiet_slot || fail change_records.py
echo "change_records: passed"

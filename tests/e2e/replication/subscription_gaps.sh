#!/bin/bash
# What a publisher can do to make a subscription lose or double rows without an error.
set -u
NODES=1 source "$(dirname "$0")/../fixture/cluster.bash"
source "$fixture/publisher.bash"
cluster_start

echo "--- a partition is published by itself and through its root"
both "CREATE TABLE tree (n int) PARTITION BY LIST (n); CREATE TABLE leaf PARTITION OF tree DEFAULT"
there "CREATE USER mover REPLICATION IN ROLE pg_read_all_data; INSERT INTO tree VALUES (1);
  CREATE PUBLICATION p FOR ALL TABLES; CREATE PUBLICATION root FOR TABLE tree WITH (publish_via_partition_root)"
here "CREATE SUBSCRIPTION s CONNECTION '$publisher user=mover' PUBLICATION p, root"
expect_soon 1 "SELECT srrelid::regclass, srsubstate FROM pg_subscription_rel" "tree|r"
there "INSERT INTO leaf VALUES (2)"
same tree

echo "--- row security"
both "CREATE TABLE guarded (n int)"
there "INSERT INTO guarded VALUES (1); ALTER TABLE guarded ENABLE ROW LEVEL SECURITY"
here "ALTER SUBSCRIPTION s REFRESH PUBLICATION"
job_says running "row-level security"
there "ALTER USER mover BYPASSRLS"
same guarded

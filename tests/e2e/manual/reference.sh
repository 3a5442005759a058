#!/bin/bash
# reference.sh [--write]: fails if the pages in docs/reference/ differ from what the program says about its settings,
# flags and metrics. With --write, it updates the pages instead.
set -u
NODES=1 source "$(dirname "$0")/../fixture/cluster.bash"
http=127.0.0.1:$((base_port + 150))
# Some metrics appear only when sessions have threads of their own, or after a checkpoint or a read from a slot.
node_flags="--http $http --cores 2 --spread always --measure-locks"
cluster_start
sql 1 "SELECT pg_create_logical_replication_slot('s', 'test_decoding')" >/dev/null || fail "creating a slot"
sql 1 "SELECT count(*) FROM pg_logical_slot_peek_changes('s', NULL, NULL)" >/dev/null || fail "reading the slot"
sql 1 CHECKPOINT || fail "CHECKPOINT"
PYTHONPATH=$root/packaging python3 -B reference.py "$quorate" "$(sql_port 1)" "$http" "$@"

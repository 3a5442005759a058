#!/bin/bash
# make.sh BINARY: lets release 0.2 damage three nodes in each way that it can (damage.py), and keeps their data
# directories in store.tar.xz. It takes two minutes. tests/e2e/schema/verify.py opens them.
set -u
old=$(realpath "${1:?usage: make.sh BINARY_OF_RELEASE_0.2}")
source "$(dirname "$0")/../../fixture/cluster.bash"
source ./addresses.bash
quorate=$old
verify_at_end=  # the release lacks it
cluster_start
wait_replicated
python3 -B damage.py "$(sql_port 1),$(sql_port 2),$(sql_port 3)" "${node_pid[3]}" || fail damage.py
kill -TERM "${node_pid[@]}"
wait
tar -cSf - -C "$cluster_dir" n1 n2 n3 | xz -9e >store.tar.xz || fail "pack the directories"
ls -l store.tar.xz

#!/bin/bash
# quorate.verify() names the damage in a cluster of release 0.2 (damaged/make.sh).
# The repairs of docs/verify.md leave nothing to find. Then rights, transactions and other sessions (verify.py).
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
needs python3
source damaged/addresses.bash
tar -xJf damaged/store.tar.xz -C "$cluster_dir" || fail "unpack the directories"
for n in 1 2 3; do node_start $n; done
for n in 1 2 3; do wait_sql $n; done
insist 2 "SELECT * FROM quorate.verify()" | diff damaged/expected.txt - || fail "other findings"
[[ $(verdict_of_verify) == *"shared storage"* ]] || fail "the end of a cluster test would not notice"
expect "$(sql 1 "SET quorate.skip_damaged_rows = on; SELECT * FROM mixed.tags" | cut -d"|" -f1)" 3 \
  "the rows that are not damaged"

psql -Xq -v ON_ERROR_STOP=1 -h 127.0.0.1 -p "$(sql_port 1)" -U postgres -f damaged/repair.sql || fail repair.sql
cluster_verify 1
python3 -B verify.py "$(sql_port 1),$(sql_port 2),$(sql_port 3)" || fail verify.py
echo "verify: passed"

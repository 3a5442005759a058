#!/bin/bash
# make.sh BINARY_OF_RELEASE_0.2: writes nodes.tar.xz and hello into this folder (../README.md).
set -u -o pipefail
old=$(realpath "${1:?usage: make.sh BINARY_OF_RELEASE_0.2}")
source "$(dirname "$0")/../../e2e/fixture/cluster.bash"
quorate=$old
verify_at_end=  # the release lacks it
source ./addresses.bash
keep() { mkdir "$cluster_dir/$1" && cp -a "$cluster_dir"/n? "$cluster_dir/$1" || fail "copy the directories"; }

# One after the other, so that directory N is node N.
node_start 1
nodes=2 node_start 2
nodes=2 cluster_init
node_start 3
wait_sql 3
wait_replicated
sql 1 "CREATE TABLE account (id int PRIMARY KEY, owner text UNIQUE, balance int CHECK (balance >= 0))" &&
  sql 1 "ALTER TABLE account SPLIT AT VALUES (100), (200)" >/dev/null &&
  sql 2 "INSERT INTO account SELECT g, 'owner ' || g, g FROM generate_series(1, 300) g" &&
  sql 3 "CREATE VIEW total AS SELECT count(*), sum(balance) FROM account" || fail "fill the cluster"
"$quorate" node wait --rpc "127.0.0.1:$(rpc_port 1)" || fail "the replicas do not catch up"
for n in 1 2 3; do node_kill $n; done
keep crashed

for n in 1 2 3; do node_start $n; done
for n in 1 2 3; do wait_sql $n; done
"$quorate" cluster version --hold --rpc "127.0.0.1:$(rpc_port 1)" || fail "hold the version"
kill -TERM "${node_pid[@]}"
wait
keep held
tar -cSf - --owner=0 --group=0 -C "$cluster_dir" crashed held | xz -9e >nodes.tar.xz || fail "pack the directories"

node_start 2
python3 -B ../../e2e/upgrade/old_node.py record "$(rpc_port 1)" hello || fail "record the hello"
ls -l nodes.tar.xz hello

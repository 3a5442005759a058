#!/bin/bash
# add_release.sh FOLDER: keeps what later versions must stay compatible with. FOLDER has fill.sql and look.sql; this
# build adds store.tar.xz and expected.txt, and writes contract.txt beside the folder.
set -u
folder=$(realpath "${1:?usage: add_release.sh FOLDER}")
[ ! -e "$folder/store.tar.xz" ] || { echo "$folder has its data already"; exit 1; }
NODES=1 source "$(dirname "$0")/../e2e/fixture/cluster.bash"
script() { (cd "$folder" && psql -Xq -h 127.0.0.1 -p "$(sql_port 1)" -U postgres -d postgres "$@" 2>&1); }

cluster_start
script -v ON_ERROR_STOP=1 -f fill.sql >"$cluster_dir/fill.log" || fail fill.sql
node_kill 1
cp -a "$cluster_dir/n1" "$cluster_dir/crashed"
cluster_start
kill -TERM "${node_pid[1]}"
wait "${node_pid[1]}" || fail "the node does not stop in order"
cp -a "$cluster_dir/n1" "$cluster_dir/stopped"
cluster_start
script -f look.sql >"$folder/expected.txt" || fail look.sql
tar -cJSf "$folder/store.tar.xz" -C "$cluster_dir" crashed stopped || fail "pack the directories"
"$quorate" inspect --list >"$folder/../contract.txt"
echo "wrote $folder: review expected.txt, then commit it"

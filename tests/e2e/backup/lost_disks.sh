#!/bin/bash
# TPC-C on three nodes beside a full and an incremental backup, whose node is killed. Then all directories are deleted.
# A new cluster starts with --restore-from and is killed in the middle. It has the rows of the backup's time.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
needs curl
urls=$(for n in 1 2 3; do echo "postgresql://postgres@127.0.0.1:$(sql_port $n)/postgres"; done | paste -sd,)
tpcc() { "$quorate" bench tpcc "$@" -q --url "$urls" --warehouses 1; }
checksums() {
  local table
  for table in warehouse district customer history new_order orders order_line item stock; do
    echo "SELECT '$table', count(*), sum(hashtext(t::text)) FROM $table t;"
  done
}
mkdir "$cluster_dir/backups"
node_flags="--backup-dir $cluster_dir/backups"
cluster_start
wait_replicated
expect "$(sql 1 "ALTER SYSTEM SET quorate.history = '1h'")" "" "a longer history"
tpcc load --no-foreign-keys || fail "load"

"$quorate" bench tpcc run -q --url "$urls" --warehouses 1 --terminals 2 --duration 60m --no-wait >/dev/null 2>&1 &
node_pid[clients]=$!
expect "$(sql 2 "BACKUP INTO 'file://tpcc'" | grep -c '|full|')" 1 "the first backup"
tpcc run --terminals 2 --duration 1 --no-wait --acked-log "$cluster_dir/acked" >/dev/null || fail "run"

job=$(sql 1 "BACKUP INTO 'file://tpcc' WITH (detached, rate = '25MB')")
expect_soon 2 "SELECT node_id, state, fraction > 0 FROM quorate.jobs WHERE job_id = $job" "1|running|t"
node_kill 1
node_start 1
wait_sql 1
expect_soon 2 "SELECT state, resumed > 0 FROM quorate.jobs WHERE job_id = $job" "succeeded|t"
node_kill clients
as_of=$(sql 2 "SHOW BACKUPS" | awk -F'|' '$3 == "incremental" { print $5 }')
wanted=$(sql 2 "BEGIN AS OF SYSTEM TIME '$as_of'; $(checksums) COMMIT") || fail "the checksums: $wanted"
orders="SELECT sum(d_next_o_id) FROM district"
[ "$(sql 2 "$orders")" -gt "$(sql 2 "$orders AS OF SYSTEM TIME '$as_of'")" ] || fail "nothing was written beside the backup"

for n in 1 2 3; do node_kill $n; done
rm -r "$cluster_dir"/n[123] "$cluster_dir"/*.log
start_restoring() { node_flags="$node_flags --restore-from file://tpcc --http 127.0.0.1:$((base_port + 50 + $1))" node_start "$1"; }
health() { curl -s --noproxy '*' -o /dev/null -w '%{http_code}' "http://127.0.0.1:$((base_port + 50 + $1))/health"; }
await() {
  local end=$((SECONDS + $(within 120)))
  until "$@" >/dev/null 2>&1; do
    [ $SECONDS -lt $end ] || fail "in vain: $*"
    sleep 0.05
  done
}
has_some_rows() { [ "$(du -sm "$cluster_dir/n1/store/lmdb" | cut -f1)" -ge 8 ]; }
for n in 1 2 3; do start_restoring $n; done
await "$quorate" init --rpc "127.0.0.1:$(rpc_port 1)"
await has_some_rows
expect "$(health 2)" 503 "/health during the restore"
for n in 1 2 3; do node_kill $n; done
for n in 1 2 3; do start_restoring $n; done
for n in 1 2 3; do await sql $n "SELECT 1"; done
expect "$(health 2)" 200 "/health after the restore"
expect "$(sql 3 "SELECT command, state, resumed > 0 FROM quorate.jobs")" "RESTORE|succeeded|t" "the job"
expect "$(sql 3 "$(checksums)")" "$wanted" "the checksums"
tpcc check --acked-log "$cluster_dir/acked" || fail "the conditions do not hold"

# The flag now does nothing, even without the backup.
expect "$(sql 1 "CREATE TABLE later AS SELECT 7")" "" "a new table"
rm -r "$cluster_dir/backups/tpcc"
node_kill 3
start_restoring 3
expect_soon 3 "TABLE later" 7
echo "lost disks: passed"

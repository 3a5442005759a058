#!/bin/bash
# TPC-C on three nodes beside a full, an incremental and a continuous backup, while nodes are killed. Then all directories
# are deleted. A new cluster starts with --restore-from and is killed in the middle. It has all that was acknowledged before
# the recovery point. Single nodes restore earlier moments. The backups are in MinIO, or without it in a directory.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
source "$fixture/minio.bash"
trap 'minio_stop; cluster_remove' EXIT
needs curl
urls=$(for n in 1 2 3; do echo "postgresql://postgres@127.0.0.1:$(sql_port $n)/postgres"; done | paste -sd,)
tpcc() { "$quorate" bench tpcc "$@" -q --url "$urls" --warehouses 1; }
checksums() {
  local table
  for table in warehouse district customer history new_order orders order_line item stock; do
    echo "SELECT '$table', count(*), sum(hashtext(t::text)) FROM $table t;"
  done
}
await() {
  local end=$((SECONDS + $(within 120)))
  until "$@" >/dev/null 2>&1; do
    [ $SECONDS -lt $end ] || fail "in vain: $*"
    sleep 0.1
  done
}
micros() { date -d "$1" +%s%6N; }
now() { date -u '+%F %T.%6N+00'; }
# newest KIND [IN ...]
newest() { sql 2 "SHOW BACKUPS ${2:-}" | awk -F'|' -v kind="$1" '$3 == kind { time = $5 } END { print time }'; }
saved() { [ "$(micros "$(newest continuous | grep . || echo @0)")" -ge "$(micros "$1")" ]; }

acked=$cluster_dir/acked
has_acked() { [ "$(wc -l <"$acked")" -ge "$1" ]; }
more_commits() { await has_acked $(($(wc -l <"$acked") + 100)); }
# Each line says how long the clients' log was before a time.
date_acked() { while sleep 0.05; do echo "$(wc -l <"$acked") $(micros now)"; done >"$acked.times"; }
# TPC-C's conditions hold, and all is there that was acknowledged before that time. Later payments may be there.
check_at() {
  local lines out
  lines=$(awk -v time="$(micros "$1")" 'NF == 2 && $2 <= time { lines = $1 } END { print lines }' "$acked.times")
  [ "${lines:-0}" -ge 50 ] || fail "hardly anything was acknowledged before $1"
  sed "1,$lines b; /^n/d; s/^p/u/" "$acked" >"$acked.then"
  out=$(tpcc check --acked-log "$acked.then" 2>&1) || fail "the conditions as of $1: $out"
  echo "as of $1: $lines acknowledged commits are there, after $SECONDS s"
}
lose_all() {
  local n
  for n in $(seq "$nodes"); do node_kill "$n"; done
  rm -r "$cluster_dir"/n[123]
}

mkdir "$cluster_dir/backups"
url=file://tpcc node_flags="--backup-dir $cluster_dir/backups"
if minio_start "$cluster_dir/backups" $((base_port + 60)); then url=s3://bucket/tpcc node_flags=${minio_flags[*]}; fi
cluster_start
wait_replicated
expect "$(sql 1 "ALTER SYSTEM SET quorate.history = '1h'")" "" "a longer history"
tpcc load --no-foreign-keys || fail "load"

touch "$acked"
"$quorate" bench tpcc run -q --url "$urls" --warehouses 1 --terminals 3 --duration 60m --no-wait --acked-log "$acked" >/dev/null 2>&1 &
node_pid[clients]=$!
date_acked &
node_pid[dates]=$!
expect "$(sql 2 "BACKUP INTO '$url'" | grep -c '|full|')" 1 "the first backup"
more_commits

job=$(sql 1 "BACKUP INTO '$url' WITH (detached, rate = '25MB')")
expect_soon 2 "SELECT node_id, state, fraction > 0 FROM quorate.jobs WHERE job_id = $job" "1|running|t"
node_kill 1
node_start 1
wait_sql 1
expect_soon 2 "SELECT state, resumed > 0 FROM quorate.jobs WHERE job_id = $job" "succeeded|t"
moments=("$(newest incremental)")

# The job's node is killed twice, and another once. One moment lies in each outage.
job=$(sql 1 "BACKUP INTO '$url' WITH (continuous, detached, period = '1s')") || fail "$job"
for beside in 0 1 0; do
  await saved "$(now)"
  port=$(sql 2 "SELECT split_part(sql_address, ':', 2) FROM quorate.jobs JOIN quorate.nodes USING (node_id) WHERE job_id = $job") ||
    fail "$port"
  victim=$(((port - base_port - 1 + beside) % 3 + 1))
  node_kill $victim
  more_commits
  moments+=("$(now)")
  more_commits
  node_start $victim
  wait_sql $victim
done
declare -A wanted
for moment in "${moments[@]}"; do
  wanted[$moment]=$(sql 2 "BEGIN AS OF SYSTEM TIME '$moment'; $(checksums) COMMIT") || fail "the checksums: ${wanted[$moment]}"
done
await saved "$(now)"
expect "$(sql 2 "SELECT state, resumed >= 2 FROM quorate.jobs WHERE job_id = $job")" "running|t" "the continuous job"
reported=$(newest continuous)
lose_all
node_kill dates
sleep 1 # the clients note the commits that got no answer
node_kill clients

start_restoring() { node_flags="$node_flags --store-memory 64MB --restore-from $url --http 127.0.0.1:$((base_port + 50 + $1))" node_start "$1"; }
health() { curl -s --noproxy '*' -o /dev/null -w '%{http_code}' "http://127.0.0.1:$((base_port + 50 + $1))/health"; }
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
point=$(newest continuous "IN '$url'")
[ "$(micros "${point:-@0}")" -ge "$(micros "$reported")" ] || fail "$reported was reported, and the backup ends at $point"
check_at "$point"
cluster_verify
out=$(sql 1 "CHECK BACKUP '$url'") || fail "$out"

# The flag now does nothing, even without a backup.
expect "$(sql 1 "CREATE TABLE later AS SELECT 7")" "" "a new table"
node_kill 3
url=$url-absent start_restoring 3
expect_soon 3 "TABLE later" 7

for moment in "${moments[@]}"; do
  lose_all
  nodes=1
  node_flags="$node_flags --restore-to ${moment/ /T}" start_restoring 1
  await sql 1 "SELECT 1"
  expect "$(sql 1 "$(checksums)")" "${wanted[$moment]}" "the checksums as of $moment"
  check_at "$moment"
  cluster_verify_last
done
echo "lost disks: passed, with $url"

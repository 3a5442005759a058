#!/bin/bash
# A slow backup as psql's user sees it, with sessions on their own threads: notices, quorate.jobs, pause, Ctrl-C, a lost
# client, a restart. Its passphrase is in no log, span, view or feed.
set -u
NODES=1
source "$(dirname "$0")/../fixture/cluster.bash"
needs curl
d=$cluster_dir http=127.0.0.1:$((base_port + 81))
mkdir "$d/backups"
node_flags="--backup-dir $d/backups --audit --trace-file $d/spans --http $http --cores 3 --spread shuffle"
cluster_start
expect "$(sql 1 "CREATE TABLE t AS SELECT k, repeat(md5(k::text), 8) FROM generate_series(1, 30000) k")" "" "a table"

traced="/*traceparent='00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01'*/"
begin() {
  PGOPTIONS='-c log_statement=all -c log_min_duration_statement=0' psql -XqAt -h 127.0.0.1 -p "$(sql_port 1)" -U postgres \
    -c 'SELECT' -c 'SELECT' -c "$traced $1" >"$d/told" 2>&1 &
  node_pid[client]=$!
}
is_told() {
  for _ in $(seq "$(within 300)"); do grep -q "$1" "$d/told" && return; sleep 0.1; done
  fail "psql was not told \"$1\", but: $(<"$d/told")"
}
job() { expect_soon 1 "SELECT $2 FROM quorate.jobs WHERE job_id = $1" "$3"; }
look() {
  curl -s "http://$http/api/feed" -d '0 0 0 0 0 1'
  sql 1 "TABLE pg_stat_activity; TABLE pg_stat_statements; TABLE quorate.jobs"
} >>"$d/shown"
slow="BACKUP INTO 'file://b' WITH (rate = '100kB', passphrase = 'sesame')"

look
begin "$slow"
is_told 'NOTICE:  job 1: .* %, about .* left'
job 1 "command, description, state, fraction < 1, time_left > '0', ended_at, error" "BACKUP|file://b|running|t|t||"
look
grep -q '"jobs":\[{"id":1,"command":"BACKUP"' "$d/shown" || fail "the live page lacks the job"
expect "$(sql 1 "ALTER TABLE t ADD c int")" "" "a schema change beside it"
expect "$(sql 1 "PAUSE JOB 1")" "" "PAUSE JOB"
job 1 "state, time_left" "paused|"
kill -INT "${node_pid[client]}"
is_told 'canceling statement due to user request'
job 1 "state, ended_at > started_at, error" "canceled|t|canceling job due to user request"

begin "BACKUP INTO 'file://b' WITH (passphrase = \"sesame\")"
is_told 'syntax error'
look

begin "$slow"
job 2 state running
node_kill client
expect_soon 1 "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'Job'" 0
job 2 "state, resumed" "running|0"
begin "BACKUP INTO 'file://other' WITH (rate = '100kB')"
job 3 state running
kill "${node_pid[1]}"
is_told 'Job 3 may go on'
wait "${node_pid[1]}" || fail "the node did not stop cleanly"
node_start 1
job 2 "state, resumed" "running|1"
expect "$(sql 1 "CANCEL JOB 2; CANCEL JOB 3")" "" "CANCEL JOB"
job 2 state canceled

begin "BACKUP INTO 'file://b' WITH (passphrase = 'sesame')"
is_told '^4|full|'
job 4 "state, fraction, error" "succeeded|1|"
look
for file in n1.log spans shown; do
  grep -q passphrase "$d/$file" || fail "$file lacks the statement"
  ! grep sesame "$d/$file" || fail "$file has the passphrase"
done

expect "$(sql 1 "CREATE ROLE reader IN ROLE pg_read_all_data; CREATE ROLE monitor IN ROLE pg_monitor")" "" "roles"
expect "$(sql 1 "SET ROLE reader; SELECT count(*) FROM quorate.jobs")" 0 "the jobs of others"
expect "$(sql 1 "SET ROLE monitor; SELECT count(*) FROM quorate.jobs")" 4 "all jobs"

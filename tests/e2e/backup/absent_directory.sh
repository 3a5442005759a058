#!/bin/bash
# A continuous backup outlasts a directory that is away for a while, and moves to a node that can reach it.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
backups=$cluster_dir/backups
mkdir "$backups"
node_flags="--backup-dir $backups" cluster_start
wait_replicated
sql 1 "CREATE TABLE t (id serial PRIMARY KEY); CREATE TABLE beat (at timestamptz)" || fail "the tables"
job=$(sql 1 "BACKUP INTO 'file://b' WITH (continuous, period = '1s')" | tail -1 | cut -d'|' -f1)
of_job() { echo "SELECT $1 FROM quorate.jobs WHERE job_id = $job"; }
# The recovery point waits for a minute while nothing changes, so a second write follows the moment that it must pass.
saves_a_row() {
  sql 2 "INSERT INTO t DEFAULT VALUES" || fail "an insert"
  local moment
  moment=$(sql 2 "INSERT INTO beat VALUES (now()) RETURNING at") || fail "a later insert"
  expect_soon 2 "$(of_job "state, error, recovery_point >= '$moment'")" "running||t"
}

# Its node comes back without the flag, sooner than others would take the job over.
node_kill 1
node_flags= node_start 1
wait_sql 1
saves_a_row
expect "$(sql 1 "$(of_job "node_id <> pg_backend_pid() / 1000000")")" t "the job's node"

# As a volume that is not mounted: first the directory is missing, and then it is empty.
mv "$backups" "$backups.away"
sql 2 "INSERT INTO t DEFAULT VALUES"
expect_soon 2 "$(of_job "state, node_id, error IS NOT NULL")" "running||t"
mv "$backups.away" "$backups"
saves_a_row
mv "$backups/b" "$backups.away"
sql 2 "INSERT INTO t DEFAULT VALUES"
expect_soon 2 "$(of_job "state, node_id, error IS NOT NULL")" "running||t"
rm -rf "$backups/b" # what a write that was under way has left
mv "$backups.away" "$backups/b"
saves_a_row

out=$(sql 2 "CHECK BACKUP 'file://b'") || fail "$out"
out=$(sql 2 "RESTORE TABLE t FROM 'file://b' INTO SCHEMA s") || fail "$out"
expect "$(sql 2 "SELECT count(*) FROM s.t")" 5

# A job that no node can run can still be canceled.
mv "$backups" "$backups.away"
sql 2 "INSERT INTO t DEFAULT VALUES"
expect_soon 2 "$(of_job "node_id IS NULL")" t
sql 2 "CANCEL JOB $job"
expect_soon 2 "$(of_job state)" canceled
echo "absent directory: passed"

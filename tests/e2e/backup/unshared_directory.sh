#!/bin/bash
# A file:// backup is refused unless all live nodes see one directory.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
shared=$cluster_dir/shared
mkdir "$shared" "$cluster_dir/apart"
for n in 1 2; do node_flags="--backup-dir $shared" node_start $n; done
node_flags="--backup-dir $cluster_dir/apart" node_start 3
cluster_init
wait_replicated

answer=$(sql 1 "BACKUP INTO 'file://prod'")
[[ $answer == *'do not share the folder "file://prod"'* ]] || fail "a directory of its own: $answer"
expect "$(find "$shared" -type f)" "" "files after the refusal"
expect "$(sql 1 "SELECT count(*) FROM quorate.jobs")" 0 "jobs after the refusal"

node_kill 3
expect "$(insist 1 "BACKUP INTO 'file://prod'" | tail -1 | cut -d'|' -f2)" full "without that node"

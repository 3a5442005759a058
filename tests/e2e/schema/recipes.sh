#!/bin/bash
# The recipes for migrations without a long lock read and lock no more than in PostgreSQL, which runs them first.
# A table whose primary key was swapped that way survives a dump, a backup and a change stream.
set -u
source "$(dirname "$0")/../fixture/script.bash"
needs python3 pg_dump
pg_settings="-c fsync=off -c wal_level=logical" source "$fixture/postgres.bash"
source "$fixture/cluster.bash"
trap 'pg_remove; cluster_remove' EXIT
mkdir "$cluster_dir/backups"
node_flags="--backup-dir $cluster_dir/backups"
cluster_start
python3 -B recipes.py postgres "$pg_port" "$@" || fail "recipes.py on PostgreSQL"
python3 -B recipes.py quorate "$(sql_port 1),$(sql_port 2),$(sql_port 3)" "$@" || fail "recipes.py"
cluster_verify_last
echo "recipes: passed"

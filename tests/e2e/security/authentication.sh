#!/bin/bash
# Rules of pg_hba.conf against PostgreSQL's verdicts; then passwords, limits and the audit log.
set -u
source "$(dirname "$0")/../fixture/postgres.bash"
needs_python psycopg2
NODES=1
source "$fixture/cluster.bash"
trap 'pg_remove; cluster_remove' EXIT
export PGPASSWORD=first-secret
echo "$PGPASSWORD" >"$cluster_dir/password"
echo "host all all all scram-sha-256" >"$cluster_dir/hba"
node_flags="--hba $cluster_dir/hba --password-file $cluster_dir/password --audit --insecure"
cluster_start
/usr/bin/python3 authentication.py "$(sql_port 1)" "$cluster_dir" "${node_pid[1]}" "$pg_port" "$PG_DATA" || fail "authentication.py"
echo "authentication: passed"

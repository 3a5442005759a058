#!/bin/bash
# Runs whole applications (README.md): run.sh 1|3|postgres [NAME...], on one node, on three or on PostgreSQL.
set -u
server=${1:?usage: run.sh 1|3|postgres [NAME...]}
shift
if [ "$server" = postgres ]; then
  source "$(dirname "$0")/../e2e/fixture/postgres.bash"
  export PGPORT=$pg_port
else
  NODES=$server source "$(dirname "$0")/../e2e/fixture/cluster.bash"
  cluster_start
  wait_replicated
  export PGPORT=$(sql_port "$server")
fi
export PGHOST=127.0.0.1 PGUSER=postgres APPS_DIR=${APPS_DIR:-$build_dir/apps} APPS_PORT=$((base_port + 50))
mkdir -p "$APPS_DIR"
[ $# -gt 0 ] || set -- $(basename -s .sh ./*.sh | grep -vx run)
status=77
for name; do
  timeout -k 20 1500 "./$name.sh" </dev/null
  case $? in
    0) [ $status = 1 ] || status=0 ;;
    77) ;;
    *) status=1 && echo "FAILED: $name; its logs are in $APPS_DIR/run/$name" ;;
  esac
done
exit $status

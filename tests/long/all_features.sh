#!/bin/bash
# All features at once on real processes, under faults. all_features/README.md describes the run and its options.
# It needs root, because it makes network and mount namespaces of its own, outside which it changes nothing.
set -u
if [ $$ != 1 ]; then
  source "$(dirname "$0")/../e2e/fixture/script.bash"
  needs ip unshare nsenter
  needs_python psycopg2
  [ -x "$build_dir/quorate" ] || skip "$build_dir/quorate is not built"
  isolated=(unshare --net --mount --pid --fork --kill-child --mount-proc)
  [ "$(id -u)" = 0 ] && "${isolated[@]}" true 2>/dev/null || skip "this user cannot make namespaces"
  exec "${isolated[@]}" "$PWD/all_features.sh" "$@"
fi
ip link set lo up
pg_settings="-c listen_addresses=* -c wal_level=logical -c wal_retrieve_retry_interval=1s -c wal_receiver_timeout=20s -c fsync=off"
source "$(dirname "$0")/../e2e/fixture/postgres.bash"
echo "host all all samenet trust" >>"$PG_DATA/pg_hba.conf"
pg_restart_hard
scratch=$(mktemp -d)
if /usr/bin/python3 -B all_features/main.py "$build_dir/quorate" "$scratch" "$pg_port" "$@"; then
  umount "$scratch"/m? && rm -rf "$scratch"
else
  cp "$pg_dir/log" "$scratch/postgresql.log"
  echo "FAILED: the logs and the backup are left in $scratch"
  exit 1
fi

#!/bin/bash
# The client programs of PostgreSQL 18.
set -u -o pipefail
NODES=1 source "$(dirname "$0")/../fixture/cluster.bash"
source "$fixture/postgres_18.bash"
cluster_start
export PATH=$programs:$PATH PGHOST=127.0.0.1 PGPORT=$(sql_port 1) PGUSER=postgres PGMAXPROTOCOLVERSION=3.2
ok() { "$@" >"$cluster_dir/said" 2>&1 || fail "$*: $(tail "$cluster_dir/said")"; }
dumped() { pg_dump --restrict-key=k "$@"; }

ok pg_isready
for database in original script archive bench; do ok createdb $database; done
ok psql -X -v ON_ERROR_STOP=1 -f dump.sql original
ok dumped -f "$cluster_dir/plain" original
ok psql -X -v ON_ERROR_STOP=1 -f "$cluster_dir/plain" script
ok pg_dump -Fd --jobs 2 -f "$cluster_dir/archive" original
ok pg_restore --exit-on-error --transaction-size 20 -d archive "$cluster_dir/archive"
diff <(dumped script) <(dumped archive) || fail "the two restores differ"
diff <(dumped --section data original) <(dumped --section data script) || fail "the restored rows differ"

for command in d da dA dAc dAf dAo dAp db dc dconfig dC dd dD ddp dE des det deu dew df dF dFd dFp dFt dg di dl dL dm dn do dO dp dP \
  drds drg dRp dRs ds dt dT du dv dx dX dy l z; do
  echo "\\$command"
  [[ $command = @(z|dRp) ]] || echo "\\$command+"
done >"$cluster_dir/commands"
ok psql -X -v ON_ERROR_STOP=1 -f "$cluster_dir/commands" -c '\d+ cellar.*' -c '\d+ public.*' -c '\dconfig+ *' -c '\sv a_stock' \
  -c '\sf largest_crate' -c '\conninfo' original
ok vacuumdb --analyze-only --missing-stats-only original
for database in original script archive; do ok dropdb --force $database; done

ok pgbench -i -I dtpf bench
ok psql -X bench -c "INSERT INTO pgbench_branches VALUES (1, 0)"
ok pgbench -S -M prepared -t 20 bench
ok createuser --createdb --member-of pg_monitor watcher
ok pg_dumpall
ok dropuser watcher
ok vacuumdb --all --analyze
ok vacuumdb --analyze-in-stages bench
ok reindexdb bench

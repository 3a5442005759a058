#!/bin/bash
# Drivers and ORMs, used as applications use them. What drivers/NAME.* prints is compared with what it printed
# against PostgreSQL 15: drivers/NAME.out. The programs find the server through PGHOST, PGPORT and so on.
#   clients.sh [NAME...]            run all clients, or those named
#   clients.sh --freeze [NAME...]   write the .out files
# If a client is not installed, the others still run, and the test counts as skipped unless one of them fails.
set -u
source "$(dirname "$0")/../fixture/script.bash"
python=/usr/bin/python3 # the one that has Debian's packages
jdbc=/usr/share/java/postgresql.jar
over_tls=go_pgx,jdbc,node_pg,python_psycopg,python_psycopg2,python_asyncpg,ruby_pg # with verify-full and SCRAM
npm_dir=$build_dir/npm-clients
export GO111MODULE=off GOPATH=/usr/share/gocode GOCACHE=$build_dir/go-clients/cache
export PGHOST=127.0.0.1 PGUSER=postgres PGPORT PGDATABASE TZ=UTC LC_ALL=C.UTF-8 NODE_PATH=$npm_dir/node_modules

installed() {
  case $1 in
    psql) ;;
    python_*) $python -c "import ${1#python_}" ;;
    go_pq) go list github.com/lib/pq ;;
    go_pgx) go list github.com/jackc/pgx/v4 ;;
    jdbc*) command -v javac && [ -e $jdbc ] ;;
    node_*) has_node ;;
    perl_dbd) perl -MDBD::Pg -e1 ;;
    ruby_pg) ruby -rpg -e1 ;;
    php_pdo) php --ri pdo_pgsql ;;
    odbc) $python -c 'import pyodbc; assert "PostgreSQL Unicode" in pyodbc.drivers()' ;;
  esac >/dev/null 2>&1
}

npm_install() {
  cmp -s drivers/package-lock.json "$npm_dir/installed" && return
  mkdir -p "$npm_dir"
  cp drivers/package{,-lock}.json "$npm_dir"
  (cd "$npm_dir" && npm ci --ignore-scripts --no-audit --no-fund --loglevel=error >&2 && cp package-lock.json installed)
}

run() {
  local program
  case $1 in
    psql) program=(drivers/psql.sh) ;;
    python_* | odbc) program=($python "drivers/$1.py") ;;
    go_*)
      go build -ldflags='-s -w' -o "$build_dir/go-clients/$1" "drivers/$1.go" || return
      program=(env "PGSSLMODE=${PGSSLMODE:-disable}" "$build_dir/go-clients/$1") ;;
    jdbc*) program=(java -XX:TieredStopAtLevel=1 -cp $jdbc "drivers/$1.java") ;;
    node_*) npm_install || return; program=(node "drivers/$1.js") ;;
    perl_dbd) program=(perl drivers/perl_dbd.pl) ;;
    ruby_pg) program=(ruby drivers/ruby_pg.rb) ;;
    php_pdo) program=(php drivers/php_pdo.php) ;;
    *) echo "no such client: $1" >&2; return 1 ;;
  esac
  psql -X -q -d postgres -c "CREATE DATABASE $1" &&
    PGDATABASE=$1 timeout $((60 * ${QUORATE_SLOWER:-1})) "${program[@]}"
}

freeze=
[ "${1:-}" != --freeze ] || { freeze=1; shift; }
[ $# -gt 0 ] || set -- $(basename -s .out drivers/*.out)
if [ -n "$freeze" ]; then
  pg_settings="-c wal_level=logical" source "$fixture/postgres.bash"
  PGPORT=$pg_port failed=0
  for client; do run "$client" >"drivers/$client.out" || failed=1; done
  exit $failed
fi
NODES=1 source "$fixture/cluster.bash"
source "$fixture/compare.bash"
certs=$cluster_dir/certs
{ "$quorate" cert ca --certs "$certs" && "$quorate" cert node --certs "$certs" 127.0.0.1 localhost; } >/dev/null || fail "certificates"
export PGPASSWORD=secret
echo $PGPASSWORD >"$cluster_dir/password"
printf '%s\n' "hostnossl $over_tls all all reject" "hostssl $over_tls all all scram-sha-256" "host all all all trust" \
  >"$cluster_dir/hba"
node_flags="--certs $certs --hba $cluster_dir/hba --password-file $cluster_dir/password"
cluster_start
PGPORT=$(sql_port 1) missing=
for client; do
  installed "$client" || { missing+="$client "; continue; }
  (
    [[ ,$over_tls, != *,$client,* ]] ||
      export PGSSLMODE=verify-full PGSSLROOTCERT=$certs/ca.crt NODE_EXTRA_CA_CERTS=$certs/ca.crt
    run "$client"
  ) >"$cluster_dir/$client.got" || { echo "$client: exit status $?"; failed=1; }
  compare "drivers/$client"
done
[ $failed = 0 ] || exit 1
[ -z "$missing" ] || skip "$missing(they need cmake/debian-packages-test.txt, Node.js 18.18 or later, and npm)"

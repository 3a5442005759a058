#!/bin/bash
# Django and SQLAlchemy, used as applications use them. What orm_NAME.py prints is compared with what it
# printed against PostgreSQL 15: orm_NAME.out, which `orms.sh --freeze` writes.
set -u
source "$(dirname "$0")/../fixture/script.bash"
python=/usr/bin/python3 # the one that has Debian's packages
$python -c 'import django, psycopg2, sqlalchemy' 2>/dev/null ||
  skip "no Django or SQLAlchemy on this machine (cmake/debian-packages-test.txt)"
if [ "${1:-}" = --freeze ]; then
  source "$fixture/postgres.bash"
  for orm in django sqlalchemy; do
    psql -X -q "$PG_URL" -c "CREATE DATABASE $orm"
    $python "orm_$orm.py" "$pg_port" "$orm" >"orm_$orm.out" || exit 1
  done
  exit 0
fi
NODES=1 source "$fixture/cluster.bash"
source "$fixture/compare.bash"
for orm in django sqlalchemy; do
  fresh_node
  $python "orm_$orm.py" "$(sql_port 1)" postgres >"$cluster_dir/orm_$orm.got" || failed=1
  compare "./orm_$orm"
done
exit $failed

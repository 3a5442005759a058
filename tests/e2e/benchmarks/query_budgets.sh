#!/bin/bash
# Everyday statements and TPC-H's give PostgreSQL's results, and read no more rows than their budgets allow.
# A plan that falls back to reading a whole table fails here on any machine (bench/queries/README.md).
set -u
source "$(dirname "$0")/../fixture/script.bash"
needs psql
[ -x "$build_dir/quorate" ] || skip "$build_dir/quorate is not built"
compgen -G '/usr/lib/postgresql/*/bin/initdb' >/dev/null || skip "no PostgreSQL server on this machine (cmake/debian-packages-test.txt)"
for database in shop tpch; do
  QUORATE_BUILD_DIR=$build_dir python3 -B "$root/bench/queries/queries.py" $database --budgets check \
    --timeout $((30 * ${QUORATE_SLOWER:-1})) || exit 1
done
echo "query_budgets: passed"

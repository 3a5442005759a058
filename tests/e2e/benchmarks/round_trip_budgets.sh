#!/bin/bash
# On three nodes, everyday statements give PostgreSQL's results, and take at most 20 round trips plus one for each 256
# rows that they read (bench/queries/README.md).
set -u
source "$(dirname "$0")/../fixture/script.bash"
needs psql
[ -x "$build_dir/quorate" ] || skip "$build_dir/quorate is not built"
compgen -G '/usr/lib/postgresql/*/bin/initdb' >/dev/null || skip "no PostgreSQL server on this machine (cmake/debian-packages-test.txt)"
QUORATE_BUILD_DIR=$build_dir python3 -B "$root/bench/queries/queries.py" shop --system q3 --budgets check \
  --timeout $((30 * ${QUORATE_SLOWER:-1})) || exit 1
echo "round_trip_budgets: passed"

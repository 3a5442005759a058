#!/bin/bash
# Time arithmetic in every zone, compared with a real PostgreSQL: ten expressions on each of some random moments.
# Half of the moments lie in the hours around a Sunday night, when most zones change their clocks.
#   random_times.sh [MOMENTS-A-ZONE [SEED]]      1700 make ten million cases
set -u
source "$(dirname "$0")/../fixture/script.bash"
moments=${1:-20} seed=${2:-1}
source "$fixture/postgres.bash"
NODES=1 source "$fixture/cluster.bash"
trap 'pg_remove; cluster_remove' EXIT
cluster_start
zones=$(psql -XAt "$PG_URL" -c "SELECT name FROM pg_timezone_names WHERE name !~ '^(posix|right/|localtime)' ORDER BY 1")
n=0
for zone in $zones; do
  n=$((n + 1))
  cat <<SQL
SET TIME ZONE '$zone';
SELECT '$zone', t, l::timestamptz, t AT TIME ZONE '$zone', l AT TIME ZONE '$zone', (l::text || ' $zone')::timestamptz,
       date_trunc((ARRAY['hour', 'day', 'week', 'month'])[b % 4 + 1], t), t + b % 400 * interval '1 day',
       t - b % 30 * interval '1 month', age(t, t - b % 20000 * interval '1 hour'), to_char(t, 'YYYY-MM-DD HH24:MI TZ OF')
FROM (SELECT l, l AT TIME ZONE 'UTC' AS t, b
      FROM (SELECT CASE WHEN b / 8 % 2 = 0 THEN timestamp '1880-01-01' + a * 4 * interval '1 second'
                   ELSE timestamp '1970-01-03 20:00' + a % 4200 * interval '7 days' + b / 16 % 56 * interval '15 minutes'
                   END AS l, b
            FROM (SELECT x * x % 2147483647 AS a, (x * x % 2147483629)::int AS b
                  FROM (SELECT (($seed * 1000 + $n)::bigint * 100000 + g) * 48271 % 2147483647 AS x
                        FROM generate_series(1, $moments) g) s) s) s) s;
SQL
done >"$cluster_dir/times.sql"
answers() { psql -XAtq -v ON_ERROR_STOP=1 -h 127.0.0.1 -p "$1" -U postgres -f "$cluster_dir/times.sql" postgres; }
answers "$pg_port" >"$cluster_dir/expected" || fail "PostgreSQL refused a statement"
answers "$(sql_port 1)" >"$cluster_dir/got" || fail "a statement was refused"
[ "$n" -gt 300 ] || fail "only $n zones"
expect "$(wc -l <"$cluster_dir/got")" $((n * moments)) rows
cmp -s "$cluster_dir/expected" "$cluster_dir/got" || fail "seed $seed: $(diff "$cluster_dir/expected" "$cluster_dir/got" | head -20)"
echo "random times: $((n * moments * 10)) cases in $n zones agree (seed $seed)"

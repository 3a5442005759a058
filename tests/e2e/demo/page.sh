#!/bin/bash
# The live page: who is let in, and then each of its controls in Chromium (page/browser.js).
set -u
source "$(dirname "$0")/../fixture/demo.bash"
d=$cluster_dir

# single N HTTP_HOST FLAG...
single() {
  "$quorate" start --single --data "$d/n$1" --sql "127.0.0.1:$((base_port + 60 + $1))" --rpc "127.0.0.1:$((base_port + 70 + $1))" \
    --http "$2:$((base_port + 80 + $1))" "${@:3}" >"$d/n$1.log" 2>&1 &
  node_pid[$1]=$!
  url=http://127.0.0.1:$((base_port + 80 + $1))
  soon '^ok' curl -s "$url/health"
}
answers() { shows "^$1\$" curl -s -o /dev/null -w '%{http_code}' "$url$2" "${@:3}"; }

single 1 127.0.0.1
answers 200 /api/feed -d ''
answers 200 /api/feed -d '0 1 99999 -1 x' -H "Origin: $url"
answers 503 /api/feed -d 9
answers 405 /api/feed
answers 400 /api/feed -d "$(printf %20000s)"
for origin in http://site.example null http://127.0.0.1:1 http://localhost; do answers 403 /api/feed -d '' -H "Origin: $origin"; done
answers 401 /api/feed -d '' -H 'Host: 127.0.0.1.example' -H 'Origin: http://127.0.0.1.example'
answers 401 /api/feed -d '' -H 'X-Forwarded-For: 192.0.2.1'
answers 401 /api/feed -d '' --http1.0
for path in demo sql; do shows 'only `quorate demo`' curl -s "$url/api/$path" -d state; done

# Of more ranges than fit in a feed, a busy one is listed.
sql 61 "CREATE TABLE t (k int PRIMARY KEY)" && sql 61 "ALTER TABLE t SPLIT AT VALUES ($(seq -s '), (' 260))" || fail "splits"
read -r range key < <(sql 61 "SELECT quorate.range_of('t', k), k FROM generate_series(1, 260) k ORDER BY 1 DESC LIMIT 1" | tr '|' ' ')
listed() { curl -s "$url/api/feed" -d '' | grep -o "\"id\":$1,\"generation\"" | wc -l; }
write_and_look() { sql 61 "DELETE FROM t WHERE k = $key; INSERT INTO t VALUES ($key)" && listed "$range"; }
soon '^0$' listed "$range"
soon '^1$' write_and_look
shows '^256$' listed '[0-9]*'
sql 61 'DROP TABLE t' || fail "drop"

single 2 0.0.0.0
answers 401 /api/feed -d ''

echo 'host all all all scram-sha-256' >"$d/hba"
single 3 127.0.0.1 --hba "$d/hba" --insecure
token=$(<"$d/n3/page-token") locked=$url/
answers 200 /metrics
answers 401 /api/feed -d ''
answers 401 /api/feed -d '' -H "Authorization: Bearer ${token%?}"
answers 200 /api/feed -d '' -H "Authorization: Bearer $token"

demo_start --secure
export PGSSLCERT=$d/demo/certs/client.postgres.crt PGSSLKEY=$d/demo/certs/client.postgres.key
soon '#token=' cat "$d/demo.log"
printed=$(grep -o 'http://[^ ]*#token=[0-9a-f]*' "$d/demo.log")
url=${printed%/*}
answers 401 /api/demo -d 'kill 1'
answers 401 /api/sql -d 'SELECT 1'
shows '^3$' sql 2 'SELECT count(DISTINCT node_id) FROM quorate.events'
shows 'lease_acquired.*replicas' sql 2 'SELECT kind FROM quorate.events WHERE range_id = 3 AND time <= now()'

export CHROMIUM=${CHROMIUM:-$(command -v chromium)}
[ -n "$CHROMIUM" ] && has_node || skip "the browser's part needs Chromium, Node.js 18.18 or later, and npm"
"$quorate" sim --seed 4 --scenario register --until 3 --sessions 1 --timeline "$d/run.html" >/dev/null || fail "quorate sim"
page/node page/browser.js "$d" "$printed" "$(sql_port 1)" "$locked" "$token" || fail "in the browser"
demo_stop

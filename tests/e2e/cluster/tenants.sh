#!/bin/bash
# Plain tables whose keys begin with a uuid are cut by it, and follow the tenants' clients. A table without a key
# that the same transactions insert into gets a lane on each node, and its rows behave like any others.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
command -v pgbench >/dev/null || skip "pgbench is not installed"
node_flags="--cpu-limit 0.5" # which also lowers the rate of commits from which tenants are placed
cluster_start
wait_replicated
expect "$(sql 1 "
  CREATE TABLE accounts (tenant uuid, id int, balance int NOT NULL, PRIMARY KEY (tenant, id));
  CREATE TABLE totals (tenant uuid PRIMARY KEY, total int NOT NULL);
  CREATE TABLE journal (tenant uuid, amount int);
  INSERT INTO journal VALUES (NULL, 10);
  INSERT INTO totals SELECT md5(t::text)::uuid, 0 FROM generate_series(1, 6) t;
  INSERT INTO accounts SELECT tenant, id, 0 FROM totals, generate_series(1, 20) id")" "" "the tables"

# Each node has the clients of two tenants.
cat >"$cluster_dir/pay.sql" <<'SQL'
\set tenant :node + 3 * random(0, 1)
\set id random(1, 20)
BEGIN;
UPDATE totals SET total = total + 1 WHERE tenant = md5(:tenant::text)::uuid;
UPDATE accounts SET balance = balance + 1 WHERE tenant = md5(:tenant::text)::uuid AND id = :id;
INSERT INTO journal VALUES (md5(:tenant::text)::uuid, 1);
COMMIT;
SQL
pay_for() {
  local n clients=()
  for n in 1 2 3; do
    pgbench -n -h 127.0.0.1 -p "$(sql_port "$n")" -U postgres -f "$cluster_dir/pay.sql" -D node="$n" -R 50 -T "$1" \
      --max-tries 20 postgres >"$cluster_dir/pay$n.out" 2>&1 &
    clients+=($!)
  done
  for n in 1 2 3; do wait "${clients[n - 1]}" || fail "pgbench: $(cat "$cluster_dir/pay$n.out")"; done
}
# Whether the same transaction sends nothing to another node.
is_local() {
  local tenant="md5('$2')::uuid" plan
  plan=$(sql "$1" "EXPLAIN ANALYZE WITH total AS (UPDATE totals SET total = total + 1 WHERE tenant = $tenant RETURNING tenant),
    account AS (UPDATE accounts SET balance = balance + 1 WHERE tenant = $tenant AND id = 1)
    INSERT INTO journal SELECT tenant, 1 FROM total")
  [[ $plan == *" remote=0 "* ]]
}
all_are_local() {
  local tenant
  for tenant in 1 2 3 4 5 6; do is_local $(((tenant - 1) % 3 + 1)) "$tenant" || return 1; done
}

end=$((SECONDS + $(within 180)))
until all_are_local; do
  [ $SECONDS -lt $end ] || fail "the tenants have not come to their clients: $(sql 1 "SELECT * FROM quorate.ranges")"
  pay_for 15
done
echo "the tenants are with their clients after $SECONDS s"

# Duplicates are deleted by the order of ctid, which must be that of insertion across all lanes.
for amount in 11 12 13 14 15 16; do sql $((3 - amount % 3)) "INSERT INTO journal VALUES (NULL, $amount)"; done
expect "$(sql 1 "SELECT array_agg(amount ORDER BY ctid) FROM journal WHERE tenant IS NULL")" "{10,11,12,13,14,15,16}" "by ctid"
expect "$(sql 1 "CREATE TABLE journals (LIKE journal); ALTER TABLE journal INHERIT journals")" "" "a parent"
expect "$(sql 1 "SELECT array_agg(amount ORDER BY ctid) FROM journals WHERE tenant IS NULL")" "{10,11,12,13,14,15,16}" "through it"
expect "$(sql 2 "SELECT amount FROM journal WHERE ctid = '$(sql 3 "SELECT ctid FROM journal WHERE amount = 12")'")" 12 "a ctid"
expect "$(sql 3 "DELETE FROM journal a USING journal b WHERE a.amount > 1 AND b.amount > 1 AND a.ctid > b.ctid;
  DELETE FROM journal WHERE amount > 1 RETURNING amount")" 10 "the oldest of the duplicates"

pay_for 3
paid=$(sql 1 "SELECT sum(total) FROM totals")
expect "$(sql 2 "SELECT sum(balance) FROM accounts")" "$paid" "the balances"
expect "$(sql 3 "SELECT count(*), count(DISTINCT ctid) FROM journal")" "$paid|$paid" "the journal"
expect "$(sql 1 "SELECT count(*) FROM journal WHERE ctid >= '(0,0)' AND ctid < '(1000000,0)'")" "$paid" "a walk by pages"
expect "$(sql 2 "WITH gone AS (DELETE FROM journal WHERE ctid IN (SELECT ctid FROM journal LIMIT 100) RETURNING 1)
  SELECT count(*) FROM gone")" 100 "rows of a lane, by ctid"
expect "$(sql 3 "ALTER TABLE journal ADD id serial PRIMARY KEY; SELECT count(*) FROM journal")" $((paid - 100)) "with a key"
echo "tenants: passed"

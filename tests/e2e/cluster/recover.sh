#!/bin/bash
# Two of three nodes are lost for good under transfers, one of them with the only replica of a table. The cluster uses TLS
# and passwords. `quorate cluster recover` brings it back, and a lost node is refused.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
needs pgbench
export QUORATE_CERTS=$cluster_dir/certs PGPASSWORD=secret
{ "$quorate" cert ca --certs "$QUORATE_CERTS" && "$quorate" cert node --certs "$QUORATE_CERTS" 127.0.0.1; } >/dev/null || fail certificates
echo "hostssl all all all scram-sha-256" >"$cluster_dir/hba"
(umask 077 && echo $PGPASSWORD >"$cluster_dir/password")
secure="--hba $cluster_dir/hba --password-file $cluster_dir/password"
rpc=(--rpc "127.0.0.1:$(rpc_port 1)")
# recover CODE PATTERN FLAG...
recover() {
  local out
  out=$("$quorate" cluster recover "${rpc[@]}" "${@:3}" 2>&1)
  [[ $? = "$1" && $out =~ $2 ]] || fail "recover ${*:3}: $out"
  echo "$out"
}
for n in 1 2 3; do node_flags="$secure --locality host=h$n" node_start $n; done
cluster_init
wait_replicated
sql 1 "CREATE TABLESPACE third LOCATION '' WITH (replicas = 1, nodes = 'host=h3')" >/dev/null || fail tablespace
sql 1 "CREATE TABLE accounts (id serial PRIMARY KEY, balance int NOT NULL);
  CREATE TABLE scratch (id int PRIMARY KEY) TABLESPACE third; CREATE TABLE notes (id int PRIMARY KEY REFERENCES scratch);
  CREATE SEQUENCE tickets; CREATE SEQUENCE falling INCREMENT -1; CREATE TABLE small (id smallserial);
  CREATE TABLE far (id int DEFAULT nextval('falling')); INSERT INTO far VALUES (-500000);
  INSERT INTO accounts SELECT g, 100 FROM generate_series(1, 100) g; INSERT INTO scratch VALUES (7); INSERT INTO notes VALUES (7)" || fail create
"$quorate" node wait --balanced "${rpc[@]}" >/dev/null 2>&1 || fail "the table does not move"
recover 1 'node 2 is live' --lost 2 --apply
recover 1 'node 1 is live' --lost 1 --apply
recover 1 'node 9 does not exist' --lost 9 --apply

cat >"$cluster_dir/transfer.sql" <<'SQL'
\set a random(1, 50)
UPDATE accounts SET balance = balance + CASE id WHEN :a THEN -1 ELSE 1 END WHERE id IN (:a, :a + 50);
SQL
pgbench -n -c 2 -R 200 -T 600 --max-tries 100 -f "$cluster_dir/transfer.sql" -h 127.0.0.1 -p "$(sql_port 2)" -U postgres postgres &>/dev/null &
for _ in $(seq "$(within 100)"); do
  [ "$(sql 1 'SELECT min(balance) < 98 FROM accounts')" = t ] && break
  sleep 0.1
done
ticket=$(sql 2 "SELECT nextval('tickets')")
node_kill 2
node_kill 3
recover 1 'node 3 does not answer' --lost 2 --apply --timeout "$(within 4)"
# By mistake, a new cluster is founded at a lost node's address, after the survivor has connected to it.
mv "$cluster_dir"/{n3,n3.lost}
node_flags=$secure node_start 3
sleep 1
"$quorate" init --force --rpc "127.0.0.1:$(rpc_port 3)" >/dev/null || fail "a second cluster"
for _ in $(seq "$(within 100)"); do grep -q 'belongs to node . of another cluster' "$cluster_dir/n3.log" || sleep 0.1; done
grep -q 'belongs to node . of another cluster' "$cluster_dir/n3.log" || fail "the other cluster does not give way"
grep -q 'belongs to another cluster' "$cluster_dir/n1.log" || fail "the other cluster is not refused"
node_kill 3
recover 0 'node 1 .*UTC +\(catalog\), accounts.*all rows are lost +scratch.*Nothing was changed' --lost 2,3
recover 1 'quorate: some keys have no surviving replica' --lost 2,3 --apply
recover 0 'recovered: .*sequence was behind \| public.falling \| it is now at -500000.*foreign key violation \| notes' --lost 2,3 --apply --accept-empty
expect "$(sql 1 'SELECT count(*), sum(balance), min(balance) < 100 FROM accounts')" "100|10000|t" accounts
expect "$(sql 1 'INSERT INTO scratch VALUES (7) RETURNING id')" 7 "the empty table"
# The lost nodes may have handed out values that no row holds.
expect "$(sql 1 "SELECT nextval('tickets') > $ticket + 90000, nextval('falling'), nextval('small_id_seq') < 1000")" "t|-500001|t" sequences
recover 0 'without a quorum: 0 of.*finds nothing' --lost 2,3 --apply

node_flags=$secure
node_start 2
for _ in $(seq "$(within 100)"); do kill -0 "${node_pid[2]}" 2>/dev/null && sleep 0.1; done
grep -q 'quorate: node . was removed from the cluster' "$cluster_dir/n2.log" || fail "a lost node is not refused"
rm -r "$cluster_dir"/n[23]
for n in 2 3; do node_start $n; done
for n in 2 3; do wait_sql $n; done
sql 2 'ALTER TABLE scratch SET TABLESPACE pg_default' || fail "a schema change"
wait_replicated
echo "recover: passed"

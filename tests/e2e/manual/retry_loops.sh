#!/bin/bash
# The retry loops of docs/connecting.md, taken from the page. Each transfer must happen exactly once, although attempts
# fail with every error that the page lists and the node that all clients use is killed.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
jdbc=/usr/share/java/postgresql.jar
needs javac java
needs_python psycopg
[ -e $jdbc ] || skip "no JDBC driver on this machine"
cd "$cluster_dir" || exit 1
block() {
  sed -n "/^\`\`\`$1\$/,/^\`\`\`\$/{/^\`\`\`/!p}" "$root/docs/connecting.md" |
    sed "s/:26257/:$(sql_port 1)/; s/:26258/:$(sql_port 2)/; s/:26259/:$(sql_port 3)/"
}

# Each client submits every transfer twice, as after a lost answer, and prints a line for it.
block python >bank.py
cat >>bank.py <<'P'
import os
print("done")
while not os.path.exists("stop"):
    id = uuid.uuid4()
    transfer(id, 1, 2, 10)
    transfer(id, 1, 2, 10)
    print("done", flush=True)
P
block java >Bank.java
cat >>Bank.java <<'J'
class Client {
  public static void main(String[] args) throws Exception {
    Bank.main(args);
    System.out.println("done");
    while (!new java.io.File("stop").exists()) {
      UUID id = UUID.randomUUID();
      Bank.transfer(id, 1, 2, 10);
      Bank.transfer(id, 1, 2, 10);
      System.out.println("done");
    }
  }
}
J
javac Bank.java || fail "javac"

cluster_start
wait_replicated
block sh | bash -e >/dev/null || fail "the page's tables"
# Every third transfer fails, with each of the codes in turn. A row in `stall` stops the transactions of node 1 halfway.
expect "$(sql 1 "CREATE SEQUENCE updates; CREATE TABLE stall (k int);
  CREATE FUNCTION sometimes_fail() RETURNS trigger LANGUAGE plpgsql AS \$\$
  DECLARE n int := nextval('updates');
  BEGIN
    IF n % 3 = 0 THEN RAISE 'planned' USING ERRCODE = (ARRAY['40001', '40P01', '57P01', '57P03', '08007'])[n / 3 % 5 + 1]; END IF;
    IF pg_backend_pid() / 1000000 = 1 AND EXISTS (SELECT FROM stall) THEN PERFORM pg_sleep(600); END IF;
    RETURN NEW;
  END \$\$;
  CREATE TRIGGER sometimes_fail BEFORE UPDATE ON accounts FOR EACH ROW WHEN (OLD.id = 2) EXECUTE FUNCTION sometimes_fail()")" "" "the trigger"

/usr/bin/python3 bank.py >python.out 2>python.log &
node_pid[python]=$!
java -XX:TieredStopAtLevel=1 -cp "$jdbc:." Client >java.out 2>java.log &
node_pid[java]=$!
await_transfers() {
  local client goal end=$((SECONDS + $(within 90)))
  for client in python java; do
    goal=$(($(wc -l <$client.out) + 20))
    until [ "$(wc -l <$client.out)" -ge $goal ]; do
      kill -0 "${node_pid[$client]}" 2>/dev/null && [ $SECONDS -lt $end ] || fail "the $client client makes no progress $1"
      sleep 0.1
    done
  done
}
await_transfers "on a healthy cluster"
expect "$(sql 2 'INSERT INTO stall VALUES (1)')" "" "stalling"
expect_soon 2 "SELECT count(*), count(*) FILTER (WHERE wait_event = 'PgSleep') FROM pg_stat_activity
               WHERE wait_event IN ('PgSleep', 'transactionid')" "2|1"
node_kill 1
await_transfers "after node 1 was killed"
touch stop
for client in python java; do wait "${node_pid[$client]}" || fail "the $client client"; done

count=$(cat python.out java.out | wc -l)
expect "$(sql 2 'SELECT count(*) FROM transfers')" "$count" "recorded transfers"
expect "$(sql 2 'SELECT balance FROM accounts ORDER BY id' | xargs)" "$((100 - 10 * count)) $((100 + 10 * count))" "balances"
echo "retry_loops: passed, $count transfers"

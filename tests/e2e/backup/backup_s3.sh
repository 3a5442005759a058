#!/bin/bash
# Backups in MinIO: a wrong key, an absent bucket, a server that is away for a moment, and a new node from the bucket alone.
# Then the same with a continuous backup, which is read at a moment of the outage.
set -u
NODES=1 source "$(dirname "$0")/../fixture/cluster.bash"
source "$fixture/minio.bash"
source "$fixture/refusals.bash"
trap 'minio_stop; cluster_remove' EXIT
start_s3() { minio_start "$cluster_dir/minio" $((base_port + 60)); }
start_s3 || skip "$no_minio"
keys=$cluster_dir/keys
sed 's/dummy-secret/a-wrong-secret/' "$minio_keys" >"$keys"
node_flags="--s3-endpoint $minio_endpoint --s3-credentials $keys"
cluster_start
sum="SELECT count(*), sum(hashtext(t::text)) FROM t"
expect "$(sql 1 "CREATE TABLE t (id serial PRIMARY KEY, v text UNIQUE); INSERT INTO t (v) SELECT md5(i::text) FROM generate_series(1, 20000) i")" ""

refused 1 "BACKUP INTO 's3://bucket/prod'" 28000 "does not accept this node's access key"
refused 1 "BACKUP INTO 'file://prod'" 55000 "needs --backup-dir"
cp "$minio_keys" "$keys"
expect_soon 1 "SHOW BACKUPS IN 's3://bucket/prod'" ""
refused 1 "BACKUP INTO 's3://absent/prod'" 42704 'bucket "absent" does not exist'
refused 1 "CHECK BACKUP 's3://bucket/prod'" 58P01 "there is no backup"

# A bucket with Object Lock and a default retention.
s3_put() { # PATH CURL-ARGUMENT...
  curl -qfsS --noproxy '*' -X PUT --aws-sigv4 aws:amz:us-east-1:s3 -u dummy-key:dummy-secret \
    -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' "${@:2}" "$minio_endpoint/$1" || fail "PUT $1"
}
s3_put locked -H 'x-amz-bucket-object-lock-enabled: true'
s3_put 'locked?object-lock=' --data-binary '<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule>
  <DefaultRetention><Mode>COMPLIANCE</Mode><Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration>'
for statement in "BACKUP INTO" "BACKUP INTO" "CHECK BACKUP"; do
  out=$(sql 1 "$statement 's3://locked/prod'") || fail "$statement with Object Lock: $out"
done

out=$(sql 1 "BACKUP INTO 's3://bucket/prod'") || fail "$out"
expect "$(sql 1 "DELETE FROM t WHERE id % 7 = 0; UPDATE t SET v = upper(v) WHERE id % 100 = 1")" ""
wanted=$(sql 1 "$sum")
job=$(sql 1 "BACKUP INTO 's3://bucket/prod' WITH (detached)")
minio_stop
sleep 1
expect "$(sql 1 "$sum")" "$wanted" "a query without the server"
start_s3
expect_soon 1 "SELECT state FROM quorate.jobs WHERE job_id = $job" succeeded

node_kill 1
rm -r "$cluster_dir/n1"
node_flags="$node_flags --restore-from s3://bucket/prod" cluster_start
expect "$(sql 1 "$sum")" "$wanted" "the restored rows"
expect "$(sql 1 "SHOW BACKUPS IN 's3://bucket/prod'" | cut -d'|' -f3 | xargs)" "full incremental" "the list"
out=$(sql 1 "CHECK BACKUP 's3://bucket/prod'") || fail "$out"

# Waits until the recovery point has passed this moment. An idle cluster would move it only once a minute.
await_saved() {
  local end=$((SECONDS + $(within 60))) now point
  now=$(sql 1 "SELECT now()")
  while point=$(sql 1 "SHOW BACKUPS" | awk -F'|' '$3 == "continuous" { print $5 }'); do
    [ "$(sql 1 "INSERT INTO beats DEFAULT VALUES RETURNING '${point:-epoch}'::timestamptz >= '$now'")" != t ] || return 0
    [ $SECONDS -lt $end ] || fail "the recovery point stays at \"$point\""
    sleep 0.1
  done
}
expect "$(sql 1 "CREATE TABLE beats ()")" ""
out=$(sql 1 "BACKUP INTO 's3://bucket/live' WITH (continuous, period = '200ms')") || fail "$out"
await_saved
minio_stop
expect "$(sql 1 "DELETE FROM t WHERE id % 5 = 0; INSERT INTO t (v) VALUES ('kept')")" "" "a write without the server"
before=$(sql 1 "$sum") moment=$(sql 1 "SELECT now()")
expect "$(sql 1 "TRUNCATE t; INSERT INTO t (v) VALUES ('last')")" ""
wanted=$(sql 1 "$sum")
start_s3
await_saved

node_kill 1
rm -r "$cluster_dir/n1"
node_flags="$node_flags --restore-from s3://bucket/live" cluster_start
expect "$(sql 1 "$sum")" "$wanted" "the rows of the recovery point"
expect "$(sql 1 "SELECT nextval('t_id_seq') > id FROM t")" t "the sequence"
then="'s3://bucket/live' AS OF SYSTEM TIME '$moment'"
for text in "ATTACH BACKUP $then AS old" "CREATE SCHEMA back" "RESTORE TABLE t FROM $then INTO SCHEMA back" "CHECK BACKUP 's3://bucket/live'"; do
  out=$(sql 1 "$text") || fail "$text: $out"
done
for schema in old back; do expect "$(sql 1 "SET search_path = $schema; $sum")" "$before" "the rows in $schema"; done
! grep -e dummy-secret -e wrong-secret "$cluster_dir/n1.log" "$cluster_dir/errors" || fail "a key is shown"
echo "backups in S3: passed"

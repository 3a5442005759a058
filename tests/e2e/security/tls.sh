#!/bin/bash
# `quorate cert`, three nodes with --certs, psql over TLS, the refusals, reloading, joining, the secure demo.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
needs openssl
needs curl
d=$cluster_dir
ok() { local out; out=$("$@" 2>&1) || fail "$*: $out"; }
refused() {  # TEXT COMMAND...
  local out
  out=$(timeout "$(within 20)" "${@:2}" 2>&1) && fail "accepted: ${*:2}"
  [[ $out == *"$1"* ]] || fail "${*:2}: expected \"$1\", got \"$out\""
}
logged() {
  for _ in $(seq "$(within 300)"); do grep -q -- "$2" "$d/$1.log" && return; sleep 0.1; done
  fail "no \"$2\" in $1.log"
}

for ca in ca other; do
  ok "$quorate" cert ca --certs "$d/$ca"
  ok "$quorate" cert node --certs "$d/$ca" 127.0.0.1
  for user in ann quorate-node; do ok "$quorate" cert client --certs "$d/$ca" $user; done
done
ok "$quorate" cert node --certs "$d/certs" --ca "$d/ca" 127.0.0.1
expect "$(stat -c %a "$d"/ca/*.key | sort -u)" 600 "mode of keys"
before=$(cat "$d"/ca/*)
refused "File exists" "$quorate" cert ca --certs "$d/ca"
refused "File exists" "$quorate" cert node --certs "$d/ca" localhost
refused "neither a host name" "$quorate" cert node --certs "$d/ca" a,b
refused "user name" "$quorate" cert client --certs "$d/ca" a/b
refused "quorate cert ca" "$quorate" cert client --certs "$d/none" ann
expect "$(cat "$d"/ca/*)" "$before" "nothing is overwritten"
cp -rp "$d/ca" "$d/expired"
for name in node client.ann; do
  ok openssl x509 -x509toreq -copy_extensions copy -in "$d/ca/$name.crt" -key "$d/ca/$name.key" -out "$d/request"
  ok openssl x509 -req -copy_extensions copy -in "$d/request" -CA "$d/ca/ca.crt" -CAkey "$d/ca/ca.key" \
    -days -1 -out "$d/expired/$name.crt"
done

export PGPASSWORD=secret PGSSLMODE=verify-full PGSSLROOTCERT=$d/ca/ca.crt
# As an editor on Windows saves them.
printf '\xef\xbb\xbf%s\r\n' "$PGPASSWORD" >"$d/password"
printf '\xef\xbb\xbfhostssl all ann all cert\r\nhostssl all all all scram-sha-256\r\n' >"$d/hba"
start=("$quorate" start --data "$d/x" --single)
inside=(--sql "127.0.0.1:$(sql_port 4)" --rpc "127.0.0.1:$(rpc_port 4)")
refused --insecure "${start[@]}" --sql "0.0.0.0:$(sql_port 4)" "${inside[@]:2}" --hba "$d/hba"
refused --insecure "${start[@]}" "${inside[@]:0:2}" --rpc "0.0.0.0:$(rpc_port 4)" --certs "$d/certs"
refused "has expired" "${start[@]}" "${inside[@]}" --certs "$d/expired"
chmod 644 "$d/expired/node.key"
refused "world access" "${start[@]}" "${inside[@]}" --certs "$d/expired"
refused "--hba needs --certs" "${start[@]}" "${inside[@]}" --hba "$d/hba"
refused "--audit needs --log-level" "${start[@]}" "${inside[@]}" --audit --log-level warning
printf '\xff\xfep\0w\0\r\0\n\0' >"$d/wide"
refused "wide: the file is in UTF-16" "${start[@]}" "${inside[@]}" --certs "$d/certs" --hba "$d/hba" --password-file "$d/wide"
refused "wide: the file is in UTF-16" "${start[@]}" "${inside[@]}" --certs "$d/certs" --hba "$d/wide"
refused_with() {  # TEXT COMMAND...: the command spoils a copy of the certificates
  rm -rf "$d/spoilt" && cp -rp "$d/certs" "$d/spoilt"
  (cd "$d/spoilt" && "${@:2}") || fail "${*:2}"
  refused "$1" "${start[@]}" "${inside[@]}" --certs "$d/spoilt"
}
as_node() { cp "$d/ca/client.$1.crt" node.crt && cp "$d/ca/client.$1.key" node.key; }
refused_with "node.key: the key has a passphrase" openssl pkey -in "$d/certs/node.key" -aes256 -passout pass:word -out node.key
refused_with "node.key: the file is in DER" openssl pkey -in "$d/certs/node.key" -outform DER -out node.key
refused_with "node.crt: the file is in DER" openssl x509 -in "$d/certs/node.crt" -outform DER -out node.crt
refused_with "ca.crt: the file is in UTF-16" cp "$d/wide" ca.crt
refused_with 'common name must be "quorate-node", not "ann"' as_node ann
refused_with "must have both serverAuth and clientAuth" as_node quorate-node

node_flags="--hba $d/hba --password-file $d/password --cores 2 --spread shuffle"
QUORATE_CERTS=$d/certs cluster_start
rpc=(--rpc "127.0.0.1:$(rpc_port 1)")
for command in "node wait" "node status" "cluster version"; do ok "$quorate" $command "${rpc[@]}" --certs "$d/certs"; done
refused "TLS: " "$quorate" node status "${rpc[@]}" --certs "$d/other" --timeout 1
refused "pass --certs" "$quorate" node status "${rpc[@]}" --timeout 1

# Clients. With --spread shuffle a session changes threads after each statement.
client=(psql -XqAt -v ON_ERROR_STOP=1 -h 127.0.0.1 -p "$(sql_port 1)" -U postgres)
ok sql 1 "CREATE ROLE ann LOGIN; CREATE TABLE t (v text)"
expect "$(seq -f 'SELECT %g;' 100 | "${client[@]}" channel_binding=require)" "$(seq 100)" "SCRAM-SHA-256-PLUS"
expect "$("${client[@]}" "user=ann dbname=postgres sslcert=$d/ca/client.ann.crt sslkey=$d/ca/client.ann.key" -c "SHOW ssl" \
  -c "SELECT ssl, version, client_dn ~ 'CN=ann', client_serial > 0 FROM pg_stat_ssl")" $'on\nt|TLSv1.3|t|t' pg_stat_ssl
ok "${client[@]}" -c 'SELECT 1' "channel_binding=require ssl_max_protocol_version=TLSv1.2"
seq -f '%060000g' 100 >"$d/rows"
ok sql 2 "COPY t FROM STDIN" <"$d/rows"
sql 3 "COPY (SELECT v FROM t ORDER BY v) TO STDOUT" | { sleep 1; cmp - "$d/rows"; } || fail "6 MB to a slow reader"
ann() { echo "user=ann dbname=postgres sslcert=$d/$1.crt sslkey=$d/$1.key"; }
client+=(-c 'SELECT current_user')
expect "$("${client[@]}" "$(ann ca/client.ann)")" ann "client certificate"
refused "certificate authentication failed" "${client[@]}" "$(ann ca/node)"
refused "requires a valid client certificate" "${client[@]}" "$(ann none)"
refused "" "${client[@]}" "$(ann other/client.ann)"
logged n1 "SSL connection.*\(local issuer\|signature failure\)"
refused "" "${client[@]}" "$(ann expired/client.ann)"
logged n1 "SSL connection.*has expired"
refused "no encryption" "${client[@]}" sslmode=disable
refused "password authentication failed" "${client[@]}" password=wrong
refused "does not match host name" "${client[@]}" "host=localhost hostaddr=127.0.0.1"
refused "alert protocol version" openssl s_client -connect "127.0.0.1:$(sql_port 1)" -starttls postgres \
  -tls1_1 -cipher DEFAULT@SECLEVEL=0 </dev/null

# Quorate's own clients.
url=127.0.0.1:$(sql_port 1)
check=("$quorate" check --workload sql-counter --duration 1 --sessions 2 --url)
ok "${check[@]}" "$url" --sslrootcert "$d/ca/ca.crt"
refused "TLS: " "${check[@]}" "$url" --sslrootcert "$d/other/ca.crt"
refused "hostname mismatch" "${check[@]}" "localhost:$(sql_port 1)" --sslrootcert "$d/ca/ca.crt"
PGPASSWORD=wrong refused "authentication failed" "${check[@]}" "$url" --sslrootcert "$d/ca/ca.crt"
refused "does not exist" "$quorate" bench tpcc check --url "postgresql://postgres@$url/postgres" # logs in, finds no tables

python3 - "$d" "$(sql_port 1)" "$(rpc_port 1)" <<'EOF' || fail "handshakes"
import socket, ssl, struct, sys
d, sql, rpc = sys.argv[1:]
REQUEST = struct.pack("!II", 8, 80877103)
def connect(port):
    return socket.create_connection(("127.0.0.1", port), 30)
def secure(s, name=None, protocols=()):
    context = ssl.create_default_context(cafile=f"{d}/ca/ca.crt")
    context.verify_flags |= ssl.VERIFY_X509_STRICT
    if protocols:
        context.set_alpn_protocols(protocols)
    if name:
        context.load_cert_chain(f"{d}/{name}.crt", f"{d}/{name}.key")
    return context.wrap_socket(s, server_hostname="127.0.0.1")

silent = connect(rpc)
assert secure(connect(rpc), "ca/node").recv(4) == b"QRT1"
for name, alert in [(None, "certificate required"), ("other/node", "unknown ca"), ("expired/node", "expired"),
                    ("ca/client.ann", "unsupported"), ("ca/client.quorate-node", "unsupported")]:
    try:
        sys.exit(f"{name} got {secure(connect(rpc), name).recv(4)}")
    except ssl.SSLError as error:
        assert alert in str(error), (name, error)
s = connect(sql)
s.sendall(REQUEST + b"plain")
assert b"unencrypted data" in s.recv(999)
s = connect(sql)
s.sendall(REQUEST)
assert s.recv(1) == b"S"
s = secure(s)
s.sendall(REQUEST)
assert b"08P01" in s.recv(999)

# sslnegotiation=direct
def answer_to_login(protocols):
    try:
        s = secure(connect(sql), protocols=protocols)
        s.sendall(struct.pack("!II", 23, 3 << 16) + b"user\0postgres\0\0")
        return s.selected_alpn_protocol() == "postgresql" and s.recv(999)
    except (ssl.SSLError, ConnectionError):
        return False
assert b"SCRAM-SHA-256-PLUS" in answer_to_login(["h2", "postgresql"])
assert not answer_to_login(["http/1.1"]) and not answer_to_login([])
assert silent.recv(1) == b""
EOF
logged n1 "SSL connection.*needs the ALPN protocol"

# A node never admits clients more easily than its cluster.
fourth=("$quorate" start --data "$d/n4" "${inside[@]}" --certs "$d/certs" --join "$(join_list)")
refused "the cluster runs with --hba" "${fourth[@]}"
echo 'hostssl all all all trust' >"$d/lenient"
refused "the rules of --hba differ" "${fourth[@]}" --hba "$d/lenient"
echo other >"$d/other-password"
refused "a password that the cluster does not accept" "${fourth[@]}" --hba "$d/hba" --password-file "$d/other-password"
node_kill 3
third=("$quorate" start --data "$d/n3" --sql "127.0.0.1:$(sql_port 3)" --rpc "127.0.0.1:$(rpc_port 3)" --certs "$d/certs" --join "$(join_list)")
refused "the data directory has run with --hba" "${third[@]}"
rm "$d/n3/needs-hba"
refused "the cluster runs with --hba" "${third[@]}"

# pg_reload_conf() reaches every node, and names one that it has not reached.
refused "has not reloaded its rules" "${client[@]}" -c "SELECT pg_reload_conf()"
http=127.0.0.1:$(sql_port 9)
QUORATE_CERTS=$d/certs QUORATE_HTTP=$http node_start 3
wait_sql 3
ok sql 1 "CREATE ROLE leaver LOGIN PASSWORD 'secret'"
sed -i '1a hostssl all leaver all reject' "$d/hba"
expect "$(sql 1 "SELECT pg_reload_conf()")" t "a reload"
for n in 1 2 3; do refused "rejects connection" psql -X -h 127.0.0.1 -p "$(sql_port $n)" -U leaver postgres -c 'SELECT 1'; done

# The HTTP port speaks TLS too.
https=(curl -fsS --noproxy '*' --cacert "$d/ca/ca.crt")
ok "${https[@]}" "http://$http/live"
ok "${https[@]}" "https://$http/api/feed" -d '' -H "Authorization: Bearer $(<"$d/n3/page-token")"
refused 401 "${https[@]}" "https://$http/api/feed" -d ''

# One session lives through a bad reload and a good one. Only the new certificate names localhost.
coproc session { "${client[@]}" -f - 2>&1; }
node_pid[session]=$session_PID
read -r line <&"${session[0]}"
echo broken >"$d/certs/node.crt"
kill -HUP "${node_pid[1]}"
logged n1 "--certs not reloaded"
refused node.crt "${client[@]}" -c "SELECT pg_reload_conf()"
ok "${client[@]}"
rm "$d"/certs/node.*
cat "$d/other/ca.crt" >>"$d/certs/ca.crt"
ok "$quorate" cert node --certs "$d/certs" --ca "$d/ca" localhost 127.0.0.1
kill -HUP "${node_pid[1]}"
logged n1 "--certs reloaded"
for ca in ca other; do ok "${client[@]}" "$(ann $ca/client.ann)"; done
ok "${client[@]}" "host=localhost hostaddr=127.0.0.1 channel_binding=require"
echo 'SELECT count(*) FROM t;' >&"${session[1]}"
read -r line <&"${session[0]}"
expect "$line" 100 "a session from before the reload"
node_kill 2
QUORATE_CERTS=$d/certs node_start 2
ok "$quorate" node wait --rpc "127.0.0.1:$(rpc_port 2)" --certs "$d/certs"
ok "$quorate" node drain "${rpc[@]}" --certs "$d/certs"

# The password of the file does not return when a later one is removed.
expect "$("${client[@]}" -c "ALTER ROLE ann SUPERUSER" -c "ALTER ROLE postgres PASSWORD NULL" \
  -c "SELECT rolpassword IS NULL FROM pg_authid WHERE rolname = 'postgres'")" $'postgres\nt' "a removed password"
refused "password authentication failed" "${client[@]}"
ok "${client[@]}" "$(ann ca/client.ann)" -c "ALTER ROLE postgres PASSWORD '$PGPASSWORD'"

"$quorate" demo --secure --no-psql --port "$(sql_port 5)" --data "$d/demo" >"$d/demo.log" 2>&1 &
node_pid[5]=$!
logged demo connects
ok psql -X -h 127.0.0.1 -p "$(sql_port 6)" -U postgres -c 'SELECT 1' "$(grep -o 'dbname=[^"]*' "$d/demo.log")"
refused "no encryption" psql -X -h 127.0.0.1 -p "$(sql_port 6)" -U postgres -c 'SELECT 1' sslmode=disable
kill "${node_pid[5]}" && wait "${node_pid[5]}" || fail "the demo's exit"
echo "tls: passed"

#!/bin/bash
# Builds the Debian package, unpacks it into a temporary folder and runs a node from there. Installs nothing.
set -u
NODES=1 source "$(dirname "$0")/../fixture/cluster.bash"
needs dpkg-shlibdeps
"$root"/packaging/build_deb.sh "${quorate%/*}" "$cluster_dir" -Znone >"$cluster_dir/build.log" 2>&1 || fail "no package"
cd "$cluster_dir" && dpkg-deb -R quorate_*.deb root || fail "cannot unpack"
quorate=$PWD/root/usr/bin/quorate share=root/usr/share config=root/etc/quorate/quorate.toml
has() { [[ $1 == *"$2"* ]] || fail "no \"$2\" in \"$1\""; }
refused() { # TEXT COMMAND...
  local out
  out=$(timeout "$(within 20)" "${@:2}" 2>&1) && fail "${*:2}: not refused"
  has "$out" "$1"
}

# What the package holds. It owns no data, so dpkg removes none.
has "$(dpkg-deb -f quorate_*.deb Depends)" liblmdb
has "$(cat root/DEBIAN/conffiles)" /etc/quorate/quorate.toml
[ ! -e root/var ] && [ ! -e root/etc/quorate/password ] || fail "data or a password in the package"
has "$(readelf -SW "$quorate")" .symtab
! readelf -SW "$quorate" | grep -F .debug_info || fail "debug information in the package"
for script in root/DEBIAN/p*; do sh -n "$script" || fail "$script"; done
has "$(zcat $share/man/man1/quorate.1.gz)" ".SS quorate bench tpcc run"
has "$(cat $config)" '#drain-limit = 30'
source $share/bash-completion/completions/quorate
completed() { COMP_WORDS=(quorate "$@") COMP_CWORD=$#; _quorate; echo "${COMPREPLY[*]}"; }
expect "$(completed node dec)" decommission
expect "$(completed start --single --conf)" --config
expect "$(completed start --log-level w)" warning
expect "$(completed start --data '')" ""
has "$(zsh -fc '_describe() { print $found }; words=(quorate node ""); CURRENT=3; source $0' $share/zsh/*/_quorate)" drain:move
if command -v systemd-analyze >/dev/null; then
  sed "s|/usr/bin/quorate|$quorate|" root/lib/systemd/system/quorate.service >quorate.service
  out=$(systemd-analyze verify --man=no ./quorate.service 2>&1) && [[ $out != *quorate.service* ]] || fail "the unit: $out"
else
  skip_part "the check of the systemd unit needs systemd-analyze"
fi

# Wrong configuration files.
bad() { printf "$1\n" >bad.toml; refused "$2" "$quorate" start --config bad.toml; }
bad '\nsql_memroy = "1GB"' 'bad.toml:2: unknown key "sql_memroy"; did you mean "sql-memory"?'
bad 'config = "bad.toml"' "unknown key"
bad 'data = "open' bad.toml:1
bad 'cores = 1\ncores = 2' bad.toml:2
bad '[start]\ndata = "x"' "top level"
bad 'insecure = "no"' "true or false"
bad 'hba = ""' "is empty"
bad 'data = ["a", "b"]' "takes one value"
bad 'join = ["127.0.0.1:1", "b"]' "bad.toml:1: --join: expected HOST:PORT"
bad 'drain-limit = -1' bad.toml:1
bad 'data = "x"\nsingle = false' "either --single or --join"
bad '' "--data is required"
refused "No such file" "$quorate" start --config missing.toml
refused "larger than" "$quorate" start --config /dev/zero

# The package's configuration with its paths moved here, as a Windows editor saves it. --rpc overrides the file.
root/usr/libexec/quorate/make_secrets root/etc/quorate "$(id -u)" >secrets.log || fail "no secrets"
expect "$(stat -c %a root/etc/quorate/password)" 600
sed -i -e "s|= \"/|= \"$PWD/root/|; s|^#sql = .*|sql = '127.0.0.1:$(sql_port 1)'|; s|^#rpc = .*|rpc = 'overridden'|" \
  -e 's/^#sql-memory.*/sql-memory = "64MB"/; s/^#drain/drain/; 1s/^/\xef\xbb\xbf/; s/$/\r/' $config
"$quorate" start --config $config --rpc "127.0.0.1:$(rpc_port 1)" >n1.log 2>&1 &
node_pid[1]=$!
export PGPASSWORD=$(cat root/etc/quorate/password)
wait_sql 1
[ -d root/var/lib/quorate/data ] || fail "no data directory"
"$quorate" node status --rpc "127.0.0.1:$(rpc_port 1)" --certs root/etc/quorate/certs >status.log || fail "node status"
refused quorate: "$quorate" node status --rpc "127.0.0.1:$(rpc_port 1)" --timeout 1

# quorate sql, with psql and without.
expect "$("$quorate" sql --sql "127.0.0.1:$(sql_port 2),127.0.0.1:$(sql_port 1)" -c 'SELECT 6 * 7' -- -XAt)" 42
prompt=(env PATH=/nowhere "$quorate" sql --config $config)
PGPASSWORD= refused "no password" "${prompt[@]}" </dev/null
PGPASSWORD=wrong refused "authentication failed" "${prompt[@]}" </dev/null
refused "division by zero" "${prompt[@]}" -c 'SELECT 1 / 0'
out=$("${prompt[@]}" 2>&1 <<'SQL'
CREATE TABLE secret_table (k text PRIMARY KEY); -- it's a comment
INSERT INTO secret_table VALUES ('secret;
'), (E'\';
'); SELECT $x$;
$x$ /* ;
*/;
ALTER TABLE secret_table SPLIT AT VALUES ('secret');
CREATE ROLE plain LOGIN PASSWORD 'plain';
SELECT 'rows: ' || count(*) FROM secret_table
SQL
) || fail "$out"
has "$out" "rows: 2"
refused "needs psql" "${prompt[@]}" -c 'COPY secret_table FROM STDIN'

# quorate debug zip, while a session holds a lock.
zip=("$quorate" debug zip --config $config)
"$quorate" sql --config $config -c "BEGIN; DELETE FROM secret_table WHERE k > 'secret'" -c "\\! ${zip[*]} a.zip" >zip.log
out=$(unzip -c a.zip) || fail "no archive"
has "$out" "idle in transaction"
has "$out" leaseholder
has "$out" "acquired the lease"
has "$out" quorate_certificate_expiry_timestamp_seconds'{certificate="ca"}'
! grep -E 'secret|errors.txt' <<<"$out" || fail "users' data or errors in the archive"
refused "File exists" "${zip[@]}" a.zip
has "$(PGPASSWORD=plain "${zip[@]}" -U plain b.zip)" "ranges.csv is missing: SQLSTATE 42501"

cluster_verify_last
kill "${node_pid[1]}" && wait "${node_pid[1]}" || fail "the node did not stop cleanly"
echo ok

#!/bin/bash
# Zabbix 6.0 (C server, PHP front end): load its schema and templates, add hosts by its API, send values, read them back.
. "$(dirname "$0")/lib.bash"
from_debian_with_libraries zabbix zabbix-server-pgsql
from_debian zabbix-web zabbix-frontend-php
system_libraries php-cli php-pgsql php-mbstring php-xml php-bcmath
begin
load() { zcat "$USR/share/zabbix-server-pgsql/$1.sql.gz" | timeout 900 psql -Xq -v ON_ERROR_STOP=1 -d "$DB"; }
migrate "schema.sql" load schema
must "images.sql" load images
must "data.sql" load data
must "ANALYZE" sql -c ANALYZE
sql -c "UPDATE hosts SET status = 1 WHERE status = 0"   # do not poll the sample host
cp -a "$APPS_DIR/zabbix-web/usr/share/zabbix" web
sed -i "s|/etc/zabbix/|$WORK/|" $(grep -rl '/etc/zabbix/zabbix.conf' web/include)
echo "<?php \$DB = ['TYPE' => 'POSTGRESQL', 'SERVER' => '$PGHOST', 'PORT' => '$PGPORT', 'DATABASE' => '$DB', 'USER' => '$PGUSER', 'PASSWORD' => '${PGPASSWORD:-}', 'SCHEMA' => ''];
  \$ZBX_SERVER = '127.0.0.1'; \$ZBX_SERVER_PORT = '$((PORT + 1))';" | tee zabbix.conf.php >web/conf/zabbix.conf.php
PHP_CLI_SERVER_WORKERS=4 serve web.log php -d opcache.enable_cli=1 -d memory_limit=512M -S "127.0.0.1:$PORT" -t web
cat >api.py <<'PY'
from web import *
def api(method, params):
    r = Client()('POST', '/api_jsonrpc.php', {'jsonrpc': '2.0', 'id': 1, 'method': method, 'params': params, 'auth': token})
    if 'error' in r: raise RuntimeError(r['error']['data'][:250])
    return r['result']
token = None
token = api('user.login', {'username': 'Admin', 'password': 'zabbix'})  # the first password of a new installation
def host(i):
    h = api('host.create', {'host': f'h{i}', 'groups': [{'groupid': 2}]})['hostids'][0]
    api('item.create', {'hostid': h, 'name': 'load', 'key_': 'load', 'type': 2, 'value_type': 3})
    api('trigger.create', {'description': 'high', 'expression': f'last(/h{i}/load)>5'})
PY
wait_http "http://127.0.0.1:$PORT/robots.txt" 20
must "a host by the API" py -c "
from api import *
check('host, item and trigger', lambda: host(0))
template = api('template.get', {'filter': {'host': 'Linux by Zabbix agent'}})[0]['templateid']
check('host from a template', lambda: api('host.create', {'host': 'off', 'status': 1, 'groups': [{'groupid': 2}], 'templates': [{'templateid': template}],
    'interfaces': [{'type': 1, 'main': 1, 'useip': 1, 'ip': '127.0.0.1', 'dns': '', 'port': '$((PORT + 2))'}]}))
done()"
step "four users at once" py -c "
from api import *
together('host, item and trigger', lambda i: host(i + 1), 16); done()"
printf '%s\n' "DBHost=$PGHOST" "DBPort=$PGPORT" "DBName=$DB" "DBUser=$PGUSER" ListenIP=127.0.0.1 "ListenPort=$((PORT + 1))" LogType=console AllowRoot=1 \
  "PidFile=$WORK/pid" "SocketDir=$WORK" StartPollers=1 StartPingers=0 StartDiscoverers=0 StartHTTPPollers=0 StartODBCPollers=0 >server.conf
serve server.log zabbix_server -f -c server.conf
must "the server starts" wait_for 120 grep -q 'started \[trapper' server.log
step "values arrive and raise a problem" py - $((PORT + 1)) <<'PY'
from api import *
import socket, struct
hosts = [h['host'] for h in api('host.get', {'with_triggers': True, 'monitored_hosts': True})]
for value in range(10):
    data = json.dumps({'request': 'sender data', 'data': [{'host': h, 'key': 'load', 'value': value} for h in hosts]}).encode()
    with socket.create_connection(('127.0.0.1', int(sys.argv[1]))) as s:
        s.sendall(b'ZBXD\1' + struct.pack('<Q', len(data)) + data); s.recv(999)
    time.sleep(0.3)
for _ in range(30):
    got = int(api('history.get', {'history': 3, 'countOutput': True})), len(api('problem.get', {}))
    if got == (10 * len(hosts), len(hosts)): break
    time.sleep(1)
print(f'# {len(hosts)} hosts: {got[0]} values, {got[1]} problems')
sys.exit(got != (10 * len(hosts), len(hosts)))
PY
quiet() { ! grep -a 'Z3005' server.log | sed 's/.*query failed: /# /' | grep .; }
step "no failed query in the server's log" quiet
finish

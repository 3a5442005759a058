#!/bin/bash
# PowerDNS (C++, libpq): a name server. Zones through its API, DNSSEC, four clients at once, then a lookup.
. "$(dirname "$0")/lib.bash"
from_debian_with_libraries powerdns pdns-server pdns-backend-pgsql
begin
printf '%s\n' launch=gpgsql "module-dir=$LIB/pdns" "gpgsql-host=$PGHOST" "gpgsql-port=$PGPORT" "gpgsql-dbname=$DB" "gpgsql-user=$PGUSER" \
  gpgsql-dnssec=yes local-address=127.0.0.1 "local-port=$((PORT + 1))" security-poll-suffix= socket-dir=. \
  api=yes api-key=test webserver-address=127.0.0.1 "webserver-port=$PORT" >pdns.conf
migrate "schema.pgsql.sql" sql -f "$USR/share/pdns-backend-pgsql/schema/schema.pgsql.sql"
serve server.log pdns_server --config-dir=.
must "start" wait_for 60 grep -q 'ready to distribute' server.log
step "zones and records" py - $((PORT + 1)) <<'PY'
from web import *
import socket
c = Client(X_API_Key='test'); S = '/api/v1/servers/localhost'
def zone(i):
    c('POST', S + '/zones', {'name': f'z{i}.test.', 'kind': 'Native', 'nameservers': ['ns.invalid.'], 'dnssec': True})
    for n in range(4):
        c('PATCH', f'{S}/zones/z{i}.test.', {'rrsets': [{'name': f'h{n % 3}.z{i}.test.', 'type': 'A', 'ttl': 60, 'changetype': 'REPLACE',
                                                       'records': [{'content': f'192.0.2.{n}'}]}]})
together('a zone each', zone, 8)
check('delete', lambda: c('DELETE', S + '/zones/z7.test.'))
check('search', lambda: len(c('GET', S + '/search-data?q=h1.*')) == 7)
s = socket.socket(type=socket.SOCK_DGRAM); s.settimeout(30)
s.sendto(b'id\0\0\0\1\0\0\0\0\0\0\2h0\2z3\4test\0\0\1\0\1', ('127.0.0.1', int(sys.argv[1])))
check('lookup', lambda: s.recv(512).endswith(bytes([192, 0, 2, 3])))
done()
PY
step "rectify-all-zones" pdnsutil --config-dir=. rectify-all-zones
step "check-all-zones" pdnsutil --config-dir=. check-all-zones
finish

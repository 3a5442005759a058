#!/bin/bash
# Prosody (Lua, LuaDBI): a chat server. Accounts, four users that write to one who is away, and her archive.
. "$(dirname "$0")/lib.bash"
from_debian_with_libraries prosody prosody lua-dbi-postgresql lua5.4
begin
export LUA_PATH="$USR/share/lua/5.4/?.lua;;" LUA_CPATH="$LIB/lua/5.4/?.so;;"
for program in prosody prosodyctl; do
  sed "s|/usr/lib/prosody|$USR/lib/prosody|; s|/etc/prosody|$WORK|; s|/var/lib/prosody|$WORK|" "$USR/bin/$program" >$program
done
mkdir certs
cat >prosody.cfg.lua <<LUA
run_as_root = true; interfaces = {"127.0.0.1"}; c2s_ports = {$PORT}; log = {info = "*console"}
modules_enabled = {"roster", "saslauth", "mam"}; modules_disabled = {"s2s"}
c2s_require_encryption = false; allow_unencrypted_plain_auth = true
storage = "sql"; sql = {driver = "PostgreSQL", host = "$PGHOST", port = $PGPORT, database = "$DB", username = "$PGUSER"}
VirtualHost "localhost"
LUA
register() { timeout 100 lua5.4 prosodyctl register "u$1" localhost secret; }
migrate "first account" register 0
must "four accounts at once" at_once register
serve server.log lua5.4 prosody -F
must "start" wait_for 60 bash -c ": </dev/tcp/127.0.0.1/$PORT"
step "messages" py - "$PORT" <<'PY'
from web import *
import base64, socket
def log_in(n):
    s = socket.create_connection(('127.0.0.1', int(sys.argv[1])), 60)
    def ask(text, until):
        s.sendall(text.encode()); got = ''
        while until not in got: got += s.recv(65536).decode() or sys.exit('closed')
        return got
    start = "<stream:stream to='localhost' version='1.0' xmlns='jabber:client' xmlns:stream='http://etherx.jabber.org/streams'>", '</stream:features>'
    ask(*start)
    ask("<auth xmlns='urn:ietf:params:xml:ns:xmpp-sasl' mechanism='PLAIN'>%s</auth>" % base64.b64encode(b'\0u%d\0secret' % n).decode(), '<success')
    ask(*start)
    ask("<iq type='set' id='b'><bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'/></iq>", '</iq>')
    return ask
ARCHIVE = "<iq type='set' id='a'><query xmlns='urn:xmpp:mam:2'/></iq>", '</fin>'
together('write', lambda i: log_in(i + 1)("<message to='u0@localhost' type='chat'><body>hello</body></message>" * 4 + ARCHIVE[0], ARCHIVE[1]), 4)
check('archive', lambda: log_in(0)(*ARCHIVE).count('hello') == 16)
done()
PY
finish

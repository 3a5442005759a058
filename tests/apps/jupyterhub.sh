#!/bin/bash
# JupyterHub (Python, SQLAlchemy, Alembic): users, groups and tokens through its REST API.
. "$(dirname "$0")/lib.bash"
from_conda jupyterhub python=3.12 jupyterhub-base=5 psycopg2
begin
cat >jupyterhub_config.py <<PY
from jupyterhub.proxy import Proxy
class NoProxy(Proxy):
    async def add_route(self, *route): pass
    async def delete_route(self, route): pass
    async def get_all_routes(self): return {}
c.JupyterHub.proxy_class, c.Proxy.should_start = NoProxy, False
c.JupyterHub.db_url, c.JupyterHub.hub_bind_url = "${URL/postgresql/postgresql+psycopg2}", "http://127.0.0.1:$PORT"
c.JupyterHub.bind_url = "http://127.0.0.1:$((PORT + 1))"
c.JupyterHub.authenticator_class = "null"
c.JupyterHub.services = [{"name": "test", "api_token": "secret-token"}]
c.JupyterHub.load_roles = [{"name": "admin", "services": ["test"]}]
PY
start() { serve hub.log "$APPS_DIR/jupyterhub/bin/jupyterhub"; wait_http "http://127.0.0.1:$PORT/hub/api" 300; }
use() { py -c "
from web import *
api = Client(Authorization='token secret-token')
$1
done()"; }
migrate "start" start
step "users, groups and tokens" use "
together('users', lambda i: api('POST', f'/hub/api/users/u{i}'), 12)
check('a group', lambda: api('POST', '/hub/api/groups/staff', {'users': ['u1', 'u2']})['users'] == ['u1', 'u2'])
tokens = together('tokens', lambda i: api('POST', f'/hub/api/users/u{i}/tokens', {'note': 'Åsa', 'expires_in': 9000})['token'], 4)
check('a token logs in', lambda: Client(Authorization='token ' + tokens[2])('GET', '/hub/api/user')['groups'] == ['staff'])
check('delete a user', lambda: api('DELETE', '/hub/api/users/u1'))"
stop_servers
must "start again" start
step "all is kept" use "
check('users', lambda: len(api('GET', '/hub/api/users?state=inactive')) == 11)
check('group', lambda: api('GET', '/hub/api/groups/staff')['users'] == ['u2'])"
finish

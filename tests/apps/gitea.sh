#!/bin/bash
# Gitea (Go, XORM, lib/pq): a forge. Repositories, issues, comments and stars, then four users at once.
. "$(dirname "$0")/lib.bash"
from_conda gitea gitea=1.25.5
begin
cat >app.ini <<INI
WORK_PATH = $WORK
I_AM_BEING_UNSAFE_RUNNING_AS_ROOT = true
[server]
HTTP_ADDR = 127.0.0.1
HTTP_PORT = $PORT
DISABLE_SSH = true
OFFLINE_MODE = true
[database]
DB_TYPE = postgres
HOST = $PGHOST:$PGPORT
NAME = $DB
USER = $PGUSER
PASSWD = ${PGPASSWORD:-}
DB_RETRIES = 1
[security]
INSTALL_LOCK = true
[cron.update_checker]
ENABLED = false
[log]
LEVEL = Warn
INI
G=("$APPS_DIR/gitea/bin/gitea" -c "$WORK/app.ini")
migrate "gitea migrate" timeout 600 "${G[@]}" migrate
users() { for u in ada bob cyd dee; do
  "${G[@]}" admin user create --username $u --password secret-123 --email $u@example.invalid --must-change-password=false --admin &&
  "${G[@]}" admin user generate-access-token -u $u --scopes all --raw | tail -1 >>tokens || return; done; }
must "create users" users
serve web.log "${G[@]}" web
must "start (compares the schema again)" wait_http "http://127.0.0.1:$PORT/api/healthz" 200
step "one user" py - <<'PY'
from web import *
c = Client(Authorization='token ' + open('tokens').read().split()[0]); R = '/api/v1/repos/ada/demo'
check('repository', lambda: c('POST', '/api/v1/user/repos', {'name': 'demo', 'auto_init': True, 'default_branch': 'main'}))
check('label', lambda: c('POST', R + '/labels', {'name': 'bug', 'color': '#ff0000'}))
check('milestone', lambda: c('POST', R + '/milestones', {'title': 'v1'}))
check('issue', lambda: c('POST', R + '/issues', {'title': 'First crash', 'labels': [1], 'milestone': 1, 'assignees': ['ada']}))
check('comment', lambda: c('POST', R + '/issues/1/comments', {'body': 'seen by @bob'}))
check('file on a branch', lambda: c('POST', R + '/contents/a.txt', {'content': 'aGk=', 'new_branch': 'topic'}))
check('pull request', lambda: c('POST', R + '/pulls', {'title': 'Add a', 'head': 'topic', 'base': 'main'}))
check('organization', lambda: c('POST', '/api/v1/orgs', {'username': 'acme'}))
check('close', lambda: c('PATCH', R + '/issues/1', {'state': 'closed'}))
check('search', lambda: len(c('GET', '/api/v1/repos/search?q=dem')['data']) == 1)
for p in '/api/v1/users/ada/heatmap /api/v1/users/ada/activities/feeds /explore/repos /ada /ada/demo /ada/demo/issues /ada/demo/issues/1 /ada/demo/pulls/2 /ada/demo/milestones /ada/demo/activity'.split():
    check(p, lambda: c('GET', p))
done()
PY
step "four users at once" py - <<'PY'
from web import *
cs = [Client(Authorization='token ' + t) for t in open('tokens').read().split()]; R = '/api/v1/repos/ada/demo'
made = together('new issues', lambda i: cs[i % 4]('POST', R + '/issues', {'title': f'issue {i}', 'labels': [1]})['number'], 40)
check('distinct numbers', lambda: len(set(made)) == len(made))
together('comments on one issue', lambda i: cs[i % 4]('POST', R + '/issues/1/comments', {'body': f'c{i}'}), 40)
# Gitea counts them in an UPDATE's sub-query, which misses the comments of those that it waits for. So it does on PostgreSQL.
check('a last comment', lambda: cs[0]('POST', R + '/issues/1/comments', {'body': 'last'}))
together('own repositories', lambda i: cs[i % 4]('POST', '/api/v1/user/repos', {'name': f'r{i}'}), 12)
done()
PY
step "counters agree with rows" equal "$(sql -c "SELECT count(*) FROM issue i WHERE num_comments <> (SELECT count(*) FROM comment WHERE issue_id = i.id AND type = 0)")" 0
step "no comment is lost" equal "$(sql -c "SELECT max(num_comments) FROM issue")" 42
stop_servers
step "doctor" timeout 200 "${G[@]}" doctor check --run check-db-consistency
finish

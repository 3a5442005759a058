#!/bin/bash
# MediaWiki (PHP): install, edit, search, upgrade script, job queue, four editors at once.
. "$(dirname "$0")/lib.bash"
from_debian mediawiki mediawiki mediawiki-classes
system_libraries php-cli php-pgsql php-intl php-mbstring php-xml
begin
MW=$APPS_DIR/mediawiki/usr/share/mediawiki
export MW_CONFIG_FILE=$WORK/LocalSettings.php
mw() { local s=$1; shift; timeout 400 php "$MW/maintenance/$s.php" "$@"; }
migrate "install.php" mw install --dbtype postgres --dbserver "$PGHOST" --dbport "$PGPORT" --dbname "$DB" --dbuser "$PGUSER" --dbpass "${PGPASSWORD:-x}" \
  --confpath "$WORK" --server "http://127.0.0.1:$PORT" --scriptpath "" --skins Vector --pass secret-123456 Demo Admin
cat >>LocalSettings.php <<PHP
\$wgPingback = false; \$wgShowExceptionDetails = true; \$wgRateLimits = []; \$wgCacheDirectory = '$WORK/cache'; \$wgJobRunRate = 0; \$wgDBerrorLog = '$WORK/db.log';
PHP
PHP_CLI_SERVER_WORKERS=4 serve web.log php -d opcache.enable_cli=1 -S "127.0.0.1:$PORT" -t "$MW"
must "start" wait_http "http://127.0.0.1:$PORT/api.php?action=query&meta=siteinfo&format=json" 60
cat >api.py <<'PY'
from web import *
def api(**form):
    r = Client()('POST', '/api.php', form={'format': 'json', **form})
    if 'error' in r: raise RuntimeError(re.sub(r'^\[\w+\] ', '', ' '.join(r['error']['info'].split()))[:250])
    return r
def edit(title, text): return api(action='edit', title=title, text=text, token='+\\')
PY
step "one editor" py - <<'PY'
from api import *
check('create', lambda: edit('Otters', 'Otters swim in [[Rivers]]. [[Category:Animals]]'))
check('change', lambda: edit('Otters', 'Otters are swimming in [[Rivers]]. [[Category:Animals]]'))
check('history', lambda: len(list(api(action='query', prop='revisions', titles='Otters', rvlimit=9)['query']['pages'].values())[0]['revisions']) == 2)
for p in 'Otters Special:RecentChanges Special:AllPages Special:WantedPages Special:Statistics Special:ListUsers Special:Log Category:Animals'.split():
    check(p, lambda: Client()('GET', '/index.php?title=' + p))
done()
PY
step "search" py -c "
from api import *
check('search', lambda: len(api(action='query', list='search', srsearch='otters', srwhat='text')['query']['search']) == 1); done()"
step "four editors at once" py -c "
from api import *
together('different pages of one category', lambda i: edit(f'Page {i}', f'Text {i} [[Otters]] [[Category:Animals]]'), 24); done()"
step "runJobs.php" mw runJobs
step "update.php" mw update --quick
quiet() { ! grep -aoE "ERROR: .{,100}" db.log 2>/dev/null | sed "s/^/# /" | sort | uniq | grep .; }
step "no failed query in its log" quiet
finish

#!/bin/bash
# DAViCal (PHP, PL/pgSQL): a calendar server that computes permissions and recurring events in the database.
. "$(dirname "$0")/lib.bash"
system_libraries php-cli php-pgsql php-xml php-curl libdbd-pg-perl libyaml-perl
from_debian davical davical libawl-php
begin
share=$APPS_DIR/davical/usr/share
cp -r "$share/davical" . && rm -rf davical/config && mkdir davical/config
admin -c 'CREATE ROLE davical_app LOGIN' -c 'CREATE ROLE davical_dba LOGIN' -c "ALTER DATABASE $DB OWNER TO davical_dba"
install() {
  local file
  for file in "$share"/awl/dba/{awl-tables,schema-management}.sql davical/dba/davical.sql; do sql -U davical_dba -f "$file" || return; done
  davical/dba/update-davical-database --dbname "$DB" --dbhost "$PGHOST" --dbport "$PGPORT" --dbuser davical_dba \
    --appuser davical_app --owner davical_dba --nopatch && sql -U davical_dba -f davical/dba/base-data.sql
}
migrate "install" install
sql -c "UPDATE usr SET password = '**secret' WHERE user_no = 1"
echo "<?php \$c->pg_connect[] = 'dbname=$DB host=$PGHOST port=$PGPORT user=davical_app';" >davical/config/config.php
PHP_CLI_SERVER_WORKERS=4 serve php.log php -d "include_path=.:$WORK/davical/inc:$share/awl/inc" -S "127.0.0.1:$PORT" -t davical/htdocs
dav() { curl -sSf -m 120 --noproxy '*' -u admin:secret -X "$1" "http://127.0.0.1:$PORT/caldav.php/admin/$2" "${@:3}"; }
must "start" wait_for 120 dav PROPFIND "" -H 'Depth: 0'
must "a calendar" dav MKCALENDAR work/
put() { # A meeting on each Monday, for as many weeks as its number says.
  printf '%s\r\n' BEGIN:VCALENDAR VERSION:2.0 PRODID:test BEGIN:VEVENT "UID:e$1" DTSTAMP:20300101T000000Z DTSTART:20300107T090000Z \
    DTEND:20300107T100000Z "RRULE:FREQ=WEEKLY;COUNT=$1" "SUMMARY:Möte $1" END:VEVENT END:VCALENDAR |
    dav PUT "work/e$1.ics" -H 'Content-Type: text/calendar' --data-binary @-
}
report() { dav REPORT work/ -H 'Depth: 1' -H 'Content-Type: text/xml' -d "$1" | grep -o 'e[0-9]\.ics' | sort -u | xargs; }
step "four events at once" at_once put
step "the events of the third week" equal "$(report '<calendar-query xmlns="urn:ietf:params:xml:ns:caldav" xmlns:D="DAV:">
  <D:prop><D:getetag/></D:prop><filter><comp-filter name="VCALENDAR"><comp-filter name="VEVENT">
  <time-range start="20300120T000000Z" end="20300127T000000Z"/></comp-filter></comp-filter></filter></calendar-query>')" "e3.ics e4.ics"
step "delete one" dav DELETE work/e2.ics
step "synchronize" equal "$(report '<sync-collection xmlns="DAV:"><sync-token/><prop><getetag/></prop></sync-collection>')" "e1.ics e3.ics e4.ics"
finish

#!/bin/bash
# Mailman 3 (Python, SQLAlchemy, Alembic): lists and their members, through its command line.
. "$(dirname "$0")/lib.bash"
from_debian_with_libraries mailman mailman3 python3-psycopg2
begin
export PYTHONPATH=$USR/lib/python3/dist-packages
cat >mailman.cfg <<CFG
[mailman]
layout: here
[database]
class: mailman.database.postgresql.PostgreSQLDatabase
url: $URL
[mta]
incoming: mailman.mta.null.NullMTA
configuration: python:mailman.config.exim4
CFG
mailman() { timeout 400 /usr/bin/python3 "$USR/lib/mailman3/bin/mailman" -C "$WORK/mailman.cfg" --run-as-root "$@"; }
migrate "the first list" mailman create --owner owner@example.org news@example.org
join() { for i in {1..5}; do echo "Reader $i <reader$1-$i@example.org>"; done | mailman addmembers --no-welcome-msg - news@example.org; }
step "members join, four groups at once" at_once join
step "one member leaves" mailman delmembers --no-goodbye-msg --no-admin-notify --member reader1-1@example.org --list news@example.org
step "the roster" equal "$(mailman members news@example.org | wc -l)" 19
step "remove the list" mailman remove news@example.org
step "its members are gone" equal "$(sql -c 'SELECT count(*) FROM member')" 0
finish

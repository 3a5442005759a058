#!/bin/bash
# pgloader (Common Lisp, Postmodern): moves a SQLite database, with parallel COPY and index builds, twice.
. "$(dirname "$0")/lib.bash"
from_debian_with_libraries pgloader pgloader
begin
py - <<'PY'
import sqlite3
with sqlite3.connect('shop.db') as db:
    db.executescript('''CREATE TABLE artist (id integer PRIMARY KEY AUTOINCREMENT, name text NOT NULL UNIQUE);
        CREATE TABLE track (id integer PRIMARY KEY, artist integer REFERENCES artist (id), price numeric(6,2), cover blob, added datetime);
        CREATE INDEX by_artist ON track (artist); CREATE INDEX by_price ON track (price, added)''')
    db.executemany('INSERT INTO artist (name) VALUES (?)', [(f'né {i}',) for i in range(100)])
    db.executemany("INSERT INTO track VALUES (?, ?, 1.25, x'00ff', '2020-01-02 03:04:05')", [(i, 1 + i % 100) for i in range(5000)])
PY
load() { timeout 300 pgloader --root-dir "$WORK/out" shop.db "$URL" >load.log 2>&1 && ! grep -E ' (ERROR|FATAL) ' load.log; }
migrate "load" load
step "load again" load
step "rows" equal "$(sql -c 'SELECT count(*), sum(price) FROM track JOIN artist a ON a.id = artist')" '5000|6250.00'
step "keys" equal "$(sql -c "SELECT string_agg(contype::text, '' ORDER BY contype) FROM pg_constraint WHERE conrelid = 'track'::regclass")" fp
finish

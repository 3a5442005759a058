#!/bin/bash
# Tryton (Python, python-sql): business software. Exclusion constraints, search by trigrams and without accents.
. "$(dirname "$0")/lib.bash"
from_debian_with_libraries tryton tryton-server tryton-modules-party
begin
export PYTHONPATH=$HERE:$USR/lib/python3/dist-packages PYTHONPYCACHEPREFIX=$APPS_DIR/pyc TRYTOND_DATABASE__URI=${URL%/*}/ TRYTONPASSFILE=$WORK/password
echo only-for-this-test >password
step "extensions" sql -c 'CREATE EXTENSION pg_trgm' -c 'CREATE EXTENSION unaccent'
migrate "trytond-admin" timeout 1200 trytond-admin -d "$DB" --email admin@example.invalid -u party --activate-dependencies
step "parties" timeout 300 /usr/bin/python3 - "$DB" <<'PY'
from web import *
from trytond.pool import Pool
from trytond.transaction import Transaction
Pool.start(); pool = Pool(sys.argv[1]); pool.init()
Party, Category = pool.get('party.party'), pool.get('party.category')
def run(action):
    with Transaction().start(sys.argv[1], 1): return action()
def category():
    try: return run(lambda: Category.create([{'name': 'Shops'}])) and 'made'
    except Exception as e: return type(e).__name__
check('a category, once', lambda: [category(), category()] == ['made', 'SQLConstraintError'])
together('create', lambda i: run(lambda: Party.create([{'name': f'Café {i}', 'addresses': [('create', [{'city': 'Liège'}])]}])), 20)
check('search', lambda: run(lambda: Party.search_count([('rec_name', 'ilike', '%cafe 1%')])) == 11)
check('delete', lambda: run(lambda: Party.delete(Party.search([], limit=5)) or Party.search_count([])) == 15)
done()
PY
step "update (compares the schema)" timeout 600 trytond-admin -d "$DB" -u party
finish

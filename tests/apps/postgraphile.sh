#!/bin/bash
# PostGraphile (TypeScript): a GraphQL API made from the catalogs, with row-level security as its authorization.
. "$(dirname "$0")/lib.bash"
from_npm postgraphile postgraphile@4.14.1
begin
ln -s "$APPS_DIR/postgraphile/node_modules" .
migrate "schema" sql <<'SQL'
CREATE EXTENSION citext; CREATE EXTENSION hstore; CREATE ROLE app_visitor; CREATE SCHEMA app;
CREATE TABLE app.notes (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, author citext NOT NULL DEFAULT current_setting('app.user'), body text, tags hstore);
CREATE INDEX ON app.notes USING gin (to_tsvector('english', body));
CREATE FUNCTION app.search(words text) RETURNS SETOF app.notes STABLE LANGUAGE sql
  AS $$ SELECT * FROM app.notes WHERE to_tsvector('english', body) @@ websearch_to_tsquery('english', words) $$;
ALTER TABLE app.notes ENABLE ROW LEVEL SECURITY;
CREATE POLICY own ON app.notes USING (author = current_setting('app.user')::citext);
GRANT USAGE ON SCHEMA app TO app_visitor; GRANT ALL ON app.notes TO app_visitor;
SQL
serve web.log node -e "require('http').createServer(require('postgraphile').postgraphile('$URL', 'app',
  { pgSettings: r => ({ role: 'app_visitor', 'app.user': r.headers.user }) })).listen($PORT, '127.0.0.1')"
must "start" wait_for 120 curl -sf -m 100 --noproxy '*' -d 'query={__typename}' "http://127.0.0.1:$PORT/graphql"
step "four users at once" py - <<'PY'
from web import *
def ask(user, query):
    r = Client(User=user)('POST', '/graphql', {'query': query})
    if 'errors' in r: raise RuntimeError(r['errors'][0]['message'])
    return r['data']['r']
def error(*args):
    try: return ask(*args) and ''
    except RuntimeError as e: return str(e)
CREATE = 'mutation { r: createNote(input: {note: {%s}}) { note { id } } }'
together('notes', lambda i: ask(f'u{i % 4}', CREATE % f'body: "{"otters swim" if i < 8 else "owls fly"}", tags: {{a: "b"}}'), 40)
check('own notes', lambda: ask('U1', '{ r: allNotes { nodes { author tags } } }')['nodes'] == [{'author': 'u1', 'tags': {'a': 'b'}}] * 10)
check('search', lambda: ask('u2', '{ r: search(words: "swimming otter") { totalCount } }') == {'totalCount': 2})
check("in another's name", lambda: 'row-level security' in error('u0', CREATE % 'author: "u1"'))
check("another's note", lambda: 'No values were deleted' in error('u9', 'mutation { r: deleteNoteById(input: {id: 1}) { deletedNoteId } }'))
done()
PY
finish

#!/bin/bash
# Every backslash command of psql that reads the catalogs: plain, with +, and with a pattern. Only errors are
# printed, since sizes and lists of built-in objects differ. The scripts in ../../sql/psql compare what is shown.
lists='d dA dAc dAf dAo dAp da db dc dconfig dC dd dD ddp dE des det deu dew df dfa dfn dfp dft dfw dF dFd dFp dFt
  dg di dl dL dm dn do dO dp dP dPi dPt dPn drds dRp dRs ds dt dT du dv dx dX dy l z'
{
  cat <<'SQL'
CREATE TYPE app_mood AS ENUM ('sad', 'glad');
CREATE TYPE app_pair AS (a int, b text);
CREATE DOMAIN app_count AS int CHECK (VALUE >= 0);
CREATE TABLE app_item (id serial PRIMARY KEY, parent int REFERENCES app_item, mood app_mood, n app_count);
CREATE VIEW app_view AS SELECT id FROM app_item;
CREATE FUNCTION app_keep() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
CREATE TRIGGER app_keep BEFORE INSERT ON app_item FOR EACH ROW EXECUTE FUNCTION app_keep();
SQL
  for list in $lists; do
    printf '\\warn %s\n' "$list"
    printf '\\%s\n' "$list"
    case $list in dl) ;; *) printf '\\%s app*\n' "$list" ;; esac
    case $list in dx | dF | dFp | dRp | z) ;; *) printf '\\%s+\n' "$list" ;; esac
  done
  for command in 'd+ app*' 'd pg_class' dS dfS dTS doS daS dnS 'df app* -' 'do + int4 int4' dx+ dF+ dFp+ dRp+ lo_list \
    'sf app_keep' 'sv app_view'; do
    printf '\\warn %s\n\\%s\n' "$command" "$command"
  done
  printf '%s\n' '\warn gdesc' 'SELECT * FROM app_item \gdesc'
} | psql -X -q -v VERBOSITY=terse -o /dev/null 2>&1

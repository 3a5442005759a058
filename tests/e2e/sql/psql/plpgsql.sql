-- PL/pgSQL.
create table t (id int primary key, s varchar(5));
insert into t values (1, 'a'), (2, 'b'), (3, 'c');
do $$
<<top>>
declare
  n constant int := 3;
  r t%rowtype;
  s t.s%type not null default 'x';
  a int[];
  rs t[];
  j jsonb := '{}';
  x int;
  rec record;
begin
  for i in reverse 10..1 by n loop a[i] := i; end loop;
  r.id := '7'; rs[1] := r; rs[1].s := 'in'; j['k'] := 1;
  raise notice '% % % % 100%%', a, r, rs, j;
  declare n int := top.n + 1; begin raise notice '% %', n, top.n; end;
  <<outer_loop>> foreach x in array array[1, 2, 3, 4] loop
    while true loop
      continue outer_loop when x = 2;
      exit outer_loop when x = 4;
      case x when 1, 5 then s := s || 'o'; else s := s || x; end case;
      exit;
    end loop;
  end loop;
  foreach a slice 1 in array array[[1, 2], [3, 4]] loop raise notice '% %', s, a; end loop;
  for rec in select * from t order by id loop insert into t values (rec.id + 10, rec.s); end loop;
  select 1.5 as id into rec;
  raise notice '% % %', rec.id, found, to_json(rec);
  execute format('delete from %I where id > $1', 't') using 10;
  get diagnostics x = row_count;
  select * into r from t where id = 9;
  raise notice '% % % %', x, found, r, r is null;
  s := s || ' too long';
end $$;
create function rows_of(n int) returns table (k int, v text) language plpgsql as $$
begin
  k := 0; return next;
  return query select id, s::text from t where id <= n order by 1;
  return query execute 'select $1, null::text' using n * 100;
  if n = 3 then return query select id, s from t; end if;
end $$;
select * from rows_of(2);
select rows_of(3);
create function field(r record) returns text language plpgsql as $$
begin
  perform set_config('timezone', 'Europe/Paris', true);
  return r.s || timestamptz '2020-01-01Z';
end $$;
select field(t) from t order by id;
-- Errors and handlers
create function try(q text) returns text language plpgsql as $$
declare detail text; name text; context text;
begin
  insert into t values (99);
  set local work_mem = '1MB';
  execute q;
  raise 'undone' using errcode = 'ABCDE', detail = 'd', constraint = 'c';
exception
  when division_by_zero then raise;
  when integrity_constraint_violation or sqlstate 'ABCDE' or undefined_table then
    get stacked diagnostics detail = pg_exception_detail, name = constraint_name;
    return concat_ws(' | ', sqlstate, sqlerrm, detail, name, current_setting('work_mem') = '1MB');
end $$;
select try('insert into t values (1)'), try('create table gone (a int)'), try('table gone');
select try('select 1 / (id - 1) from t');
select count(*) from t;
do $$ declare x int; begin select id into strict x from t; end $$;
do $$ declare x int; begin select id into strict x from t where false; end $$;
do $$ begin select 1; end $$;
do $$ begin assert 1 = 2, 'no'; exception when others then null; end $$;
do $$ begin case 1 when 2 then null; end case; end $$;
do $$ declare x int not null := null; begin end $$;
do $$ begin x := 1; end $$;
do $$ begin if true then end loop; end $$;
do $$ begin perform 1 +; end $$;
do $$ begin exit; end $$;
do $$ begin raise notice '% %', 1; end $$;
do $$ begin commit; exception when division_by_zero then null; end $$;
create function no_return() returns int language plpgsql as 'begin end';
select no_return();
\set VERBOSITY sqlstate
do $$ declare id int; begin perform id from t; end $$;
do $$ declare r record; begin perform r.a; end $$;
set statement_timeout = 50;
do $$ begin loop begin null; exception when others then null; end; end loop; end $$;
reset statement_timeout;
\set VERBOSITY verbose
-- Cursors
create function browse(low int) returns refcursor language plpgsql as $$
declare
  c cursor (k int) for select * from t where id >= k order by id for update;
  result refcursor := 'result';
  x int;
begin
  for r in c(k := low) loop update t set s = upper(r.s) where current of c; end loop;
  open result scroll for select * from t order by id;
  fetch last from result into x;
  move backward all in result;
  raise notice 'last %', x;
  return result;
end $$;
begin;
select browse(2);
fetch all from result;
commit;
-- DDL inside, and plans that follow it
create function width() returns text language plpgsql as $$ declare r record; begin select * into r from t where id = 1; return r; end $$;
do $$ declare r record; begin
  raise notice '%', width();
  for r in select tablename from pg_tables where tablename = 't' loop
    execute format('alter table %I add extra int default 5', r.tablename);
  end loop;
  raise notice '%', width();
  create index on t (extra);
  create temp table copy on commit drop as select * from t where s <> r.tablename;
  raise notice '%', (select count(*) from copy);
  begin create type mood as enum ('ok'); create type mood as enum ('ok'); exception when duplicate_object then null; end;
  create type mood as enum ('fine');
end $$;
create function wreck() returns void language plpgsql as $$ begin drop table t; end $$;
select wreck() from t;
select width(), 'fine'::mood;
-- A row variable keeps each value in its column when the table changes.
CREATE TABLE reshaped (id int, n int, m int);
DO $$ DECLARE r reshaped = (9, 1, 8); BEGIN
  COMMIT;
  ALTER TABLE reshaped DROP n, ADD n int;
  INSERT INTO reshaped SELECT (r).*;
END $$;
DO $$ DECLARE r reshaped = (1, 2, 3); c refcursor; BEGIN
  OPEN c FOR SELECT 4, 5, 6;
  ALTER TABLE reshaped RENAME m TO k;
  FETCH c INTO r;
  INSERT INTO reshaped SELECT (r).*;
END $$;
SELECT * FROM reshaped ORDER BY id;
DROP TABLE reshaped;
-- A field comes back with its column, unless the variable was assigned meanwhile.
CREATE TABLE reshaped (id int, n int, m int);
DO $$ DECLARE kept reshaped = (9, 1, 8); assigned reshaped = kept; BEGIN
  BEGIN
    ALTER TABLE reshaped DROP n;
    assigned = '(2,3)';
    RAISE 'undo';
  EXCEPTION WHEN raise_exception THEN END;
  INSERT INTO reshaped SELECT (kept).* UNION ALL SELECT (assigned).*;
END $$;
SELECT * FROM reshaped ORDER BY id;
DROP TABLE reshaped;

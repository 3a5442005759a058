-- Functions, procedures and aggregates: definitions, resolution, and where they can be called.
create table item (id int primary key, name text, price numeric(6,2));
insert into item values (1, 'nail', 0.1), (2, 'saw', 12), (3, 'drill', 80);
create function add(a int, b int default 10) returns int language sql immutable strict as 'select a + $2';
create function add(a text, b text) returns text language sql immutable return a || b;
select add(1), add(1, 2), add(b => 1, a => 5), add('a', 'b'), add(null::int), public.add(2);
select add(1, c => 2);
select add(a => 1, 2);
select add(1, a => 2);
select add(1.5);
select add(distinct 1);
select make_interval(days => 2, secs => 1.5), make_date(day => 1, month => 2, year => 2020);
create function add(a int) returns int language sql as 'select 0';
select add(1);
drop function add;
drop function add(int);
create function total(variadic n numeric[]) returns numeric language sql immutable as 'select sum(x) from unnest(n) x';
select total(1, 2.5), total(variadic array[1, 2]);
create function pair(anyelement, out one anyelement, out two anyarray) language sql as 'select $1, array[$1, $1]';
select pair(1), (pair('a'::text)).two, * from pair(1.5);
select pair('a');
create function cheap(numeric) returns setof item language sql stable as 'select * from item where price < $1 order by id';
select * from cheap(20) with ordinality;
select cheap(20), (cheap(1)).name;
create function names() returns table (n text) language sql begin atomic select name from item order by 1; end;
select * from names();
create function label(item) returns text language sql as $$select $1.name || '!'$$;
select label(item), label(item.*), item.label from item order by id;
create function anything() returns record language sql as $$select 1, 'a'$$;
select * from anything() as (a int, b text);
create function fact(n int) returns numeric language sql as 'select case when n < 2 then 1 else n * fact(n - 1) end';
select fact(25);
-- Wrong definitions
create function bad() returns int language sql as 'select now()';
create function bad() returns item language sql as 'select 1';
create function bad() returns int language sql as 'select nothing from item';
create function bad() returns anyelement language sql as 'select 1';
create function bad(a int default 1, b int) returns int language sql as 'select 1';
create function bad() returns int language perl as '1';
create function fact(n int) returns numeric language sql as 'select 1';
create or replace function fact(n int) returns int language sql as 'select 1';
create or replace function fact(m int) returns numeric language sql as 'select 1';
drop function if exists bad(int, text[]);
drop procedure fact(int);
-- Everywhere, with functions that wait
create function slow(int) returns int language plpgsql immutable as 'begin perform pg_sleep(0.001); return $1 * 2; end';
create table everywhere (a int primary key default slow(2) check (slow(a) < 100), b int generated always as (slow(a)) stored);
insert into everywhere values (1), (default);
create unique index on everywhere (slow(b)) where slow(a) > 0;
alter table everywhere add c int default slow(3) check (slow(c) < 50 and total(5, 1.5) > 0.5);
insert into everywhere values (50);
select id, a, sum(slow(id)) over (order by id) from item left join everywhere on slow(id) = a or slow(a) = id order by slow(-id) limit slow(1);
select a from everywhere where slow(b) = 16 and slow(a) > 0;
create view doubled as select slow(id) from item;
alter function slow rename to twice;
select * from doubled order by 1;
\d everywhere
\set VERBOSITY terse
drop function twice;
drop function twice cascade;
\set VERBOSITY verbose
create domain small as int check (add(value) < 20);
select 1::small, '{2}'::small[];
select '{12}'::small[];
-- Snapshots
create table seen (n bigint, fresh bigint, old bigint);
create function fresh() returns bigint language sql as 'select count(*) from seen';
create function stale() returns bigint language sql stable as 'select count(*) from seen';
create function note(n int) returns bigint language sql as 'insert into seen values (n) returning n';
select note(i), fresh(), stale(), (select count(*) + i - i from seen) from generate_series(1, 3) i;
insert into seen select i, fresh(), stale() from generate_series(4, 6) i returning *;
begin isolation level read committed;
select count(note(n::int)) from seen;
commit;
alter function note stable;
\set VERBOSITY terse
select note(1);
select fact(100000);
\set VERBOSITY verbose
-- SET and SECURITY DEFINER
create function tokyo() returns text language sql set timezone = 'Asia/Tokyo' set search_path = public, "A b" as $$select '2020-01-01 00:00+00'::timestamptz::text$$;
set timezone = 'UTC';
select tokyo(), '2020-01-01 00:00+00'::timestamptz;
create role routines_guest;
create function who() returns text language sql security definer as $$select current_user || count(*) from item$$;
revoke execute on function fact from public;
set role routines_guest;
select who(), current_user;
select fresh();
select fact(1);
drop function who;
reset role;
drop role routines_guest;
-- Procedures
create procedure restock(n int, inout total int, out said text) language plpgsql as $$
begin
  for i in 1..n loop
    insert into item values (10 + i);
    if i % 2 = 0 then rollback; else commit; total := total + 1; end if;
  end loop;
  said := 'done';
end $$;
call restock(3, 100, null);
select id from item order by 1;
begin;
delete from item where id > 10;
call restock(1, 0, null);
rollback;
select restock(1, 1);
call fact(1);
do $$ declare r record; t int := 0; s text; begin
  for r in select id from item where id > 10 loop delete from item where id = r.id; commit; end loop;
  call restock(1, t, s);
  raise notice '% %', t, s;
end $$;
-- Aggregates
create aggregate product(numeric) (sfunc = numeric_mul, stype = numeric, initcond = 1);
create function keep_first(anyelement, anyelement) returns anyelement language sql strict as 'select $1';
create aggregate first(anyelement) (sfunc = keep_first, stype = anyelement);
select product(price), product(id) filter (where false), first(name order by name), product(distinct id % 2 + 2) from item;
select id, product(id) over (order by id rows 1 preceding) from item;
drop function keep_first;
-- Operators and casts
create operator + (function = add, leftarg = text, rightarg = text);
create operator !!! (function = fact, rightarg = int);
create view shouted as select name + '!' as loud, !!! id as n, id + 1 as next from item where id < 4;
select * from shouted order by 1;
drop operator + (text, text);
create type size as enum ('s', 'm');
create cast (varchar as size) with inout as implicit;
create function rank_of(size) returns int language sql return length($1::text);
create cast (size as int) with function rank_of as assignment;
select rank_of('m'::varchar), 's'::size::int;
drop function rank_of;
drop cast (varchar as size);
select rank_of('m'::varchar);
-- Catalogs
comment on function fact is 'n!';
\df
\sf tokyo
\sf restock
\sf add(int, int)
select oid::regprocedure, obj_description(oid, 'pg_proc'), proargmodes, proargnames, proconfig from pg_proc where oid in ('fact'::regproc, 'pair(anyelement)'::regprocedure) order by proname;
select routine_type, r.data_type, parameter_name, parameter_mode from information_schema.routines r join information_schema.parameters using (specific_name) where routine_name = 'restock' order by ordinal_position;
begin;
create schema tools;
alter function fresh set schema tools;
drop schema tools cascade;
rollback;
select fresh();

-- Enums: order, new and renamed labels, indexes, catalogs, dependencies.
create type mood as enum ('sad', 'ok', 'happy');
create type mood as enum ();
create table mood (a int);
create table person (id int primary key, m mood not null default 'ok' check (m <> 'sad' or id < 9), past mood[]);
create index on person (m desc) where m > 'sad';
insert into person values (1, 'happy', '{sad,ok}'), (2, 'sad', null), (3, default, array['ok']::mood[]);
insert into person values (4, 'glad');
insert into person values (10, 'sad');
create view content as select id, m, 'ok'::mood as level from person where m >= 'ok';
alter type mood add value 'meh' before 'ok';
alter type mood add value 'low' after 'sad';
alter type mood add value 'awful' before 'sad';
alter type mood add value '';
alter type mood add value 'glad' before '';
alter type mood add value if not exists 'ok';
alter type mood add value 'x' after 'y';
alter table person add column first mood default 'ok';
alter type mood rename value 'ok' to 'fine';
alter type mood rename to feeling;
insert into person values (4, 'meh'), (5, 'awful'), (6, default);
select * from person order by m, id;
select * from content order by id;
select id from person where m > 'sad' and m in ('meh', 'fine') order by 1;
select min(m), max(m), array_agg(distinct m), json_agg(m order by id) from person;
select m, count(*), m::text || '!', pg_typeof(m), 'sad' = any (max(past)) from person group by m order by m desc;
select enum_first(null::feeling), enum_last(null::feeling), enum_range(null::feeling), enum_range('low'::feeling, 'fine');
select m = 'sad'::text from person;
select m + 1 from person;
select enumlabel, enumsortorder from pg_enum where enumtypid = 'feeling'::regtype order by 2;
select column_name, data_type, udt_name, column_default from information_schema.columns where table_name = 'person' order by 1;
comment on type feeling is 'how one is';
\d person
\dT+ feeling
create table advice (m feeling primary key, words text);
copy advice from stdin;
meh	walk
sad	sleep
\.
insert into advice values ('sad');
alter table person add foreign key (first) references advice;
select id, words from person join advice using (m) order by 1;
prepare by_mood as select words from advice where m = $1;
execute by_mood('meh');
begin;
create type shorter as enum ('meh', 'sad');
alter table advice alter m type shorter using m::text::shorter;
select * from advice order by 1;
rollback;
select 'meh'::shorter;
drop table advice;
create schema kinds;
alter type feeling set schema kinds;
select pg_typeof(past), format_type(pg_typeof(m), null) from person where id = 1;
drop type kinds.feeling;
drop schema kinds cascade;
\d person
drop type if exists feeling, kinds.feeling;
drop type person;
drop table person;

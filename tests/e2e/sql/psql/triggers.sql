-- Triggers.
create function tell() returns trigger language plpgsql as $$
begin
  raise notice '% % % % on %: % -> % %', tg_name, tg_when, tg_op, tg_level, tg_table_name, old, new, tg_argv;
  return coalesce(new, old);
end $$;
create function fix() returns trigger language plpgsql as $$
begin
  if new.s = 'skip' then return null; end if;
  new.s := lower(new.s);
  return new;
end $$;
create table p (id int primary key, gone int, s text unique, g int generated always as (length(s)) stored);
alter table p drop gone;
create table c (id int primary key, p int references p on delete cascade on update cascade);
create trigger a_fix before insert or update on p for each row execute function fix();
create trigger b_row before delete on p for each row execute function tell('x', 1);
create trigger c_row after insert or update of s on p for each row when (new.s <> 'quiet') execute function tell();
create trigger d_before before insert or update or delete or truncate on p execute function tell();
create trigger d_after after insert or update or delete or truncate on p execute function tell();
create trigger changed after update on c for each row when (old.* is distinct from new.*) execute function tell();
create trigger removed after delete on c for each row execute function tell();
insert into p values (1, 'A'), (2, 'skip'), (3, 'Quiet') returning *;
insert into c values (1, 1), (2, 3);
insert into p values (4, 'A'), (5, 'e') on conflict (s) do update set s = 'BB' returning *;
insert into p values (6, 'x'), (7, 'X') on conflict (s) do update set s = 'y';
update p set id = 10 where id = 1;
update c set p = p;
copy p from stdin;
20	T
21	skip
\.
merge into p using (values (3, null), (5, 'M'), (30, 'skip'), (31, 'N')) v (id, s) on p.id = v.id
  when matched and v.s is null then delete when matched then update set s = v.s when not matched then insert values (v.id, v.s);
table p order by 1;
alter table p disable trigger user, enable replica trigger c_row, enable always trigger d_after;
set session_replication_role = replica;
insert into p values (40, 'R');
reset session_replication_role;
alter table p rename s to word;
alter trigger b_row on p rename to before_delete;
\d p
select pg_get_triggerdef(oid), tgtype from pg_trigger where tgrelid = 'c'::regclass and not tgisinternal order by 1;
select trigger_name, event_manipulation, action_condition, action_statement from information_schema.triggers where event_object_table = 'c' order by 1;
alter table c disable trigger all;
insert into c values (9, 999);
alter table c enable trigger all;
insert into c values (8, 999);
truncate p, c;
alter table p drop g;
alter table p alter word type varchar;
alter table p drop word;
alter table p drop word cascade;
drop function fix;
drop trigger if exists nothing on p;
create trigger d_after after insert on p execute function tell();
create trigger bad after insert on p for each row when (old.id = 1) execute function tell();
create trigger bad instead of insert on p for each row execute function tell();
-- Transition tables
create table n (id int primary key, v int unique);
create function sums() returns trigger language plpgsql as $$
begin
  raise notice '%', (select sum(b.v - a.v) from was a join now b using (id));
  return null;
end $$;
create trigger sums after update on n referencing old table was new table now execute function sums();
insert into n select i, i from generate_series(1, 300) i;
update n set v = v + 1000;
drop trigger sums on n;
create trigger quiet before update on n for each row execute function suppress_redundant_updates_trigger();
update n set v = greatest(v, 1002) + 5000 * (id = 1)::int;
-- Triggers that write their own table
create function meddle() returns trigger language plpgsql as $$
begin
  if pg_trigger_depth() = 1 then execute tg_argv[0] using new; end if;
  return new;
end $$;
create trigger meddle before update on n for each row execute function meddle('update n set v = -v where id = $1.id');
update n set v = 0 where id = 1;
create or replace trigger meddle before insert on n for each row execute function meddle('insert into n values (-$1.id, $1.v)');
insert into n values (500, 500);
create or replace trigger meddle after insert on n for each row execute function meddle('update n set v = -v where id = $1.id');
insert into n values (500, 500), (501, 501) returning *;
select * from n where v < 0 order by 1;
-- Constraint triggers
create table entry (amount int);
create function balanced() returns trigger language plpgsql as $$
begin
  if sum(amount) <> 0 from entry then raise check_violation using message = 'unbalanced by ' || new.amount; end if;
  return null;
end $$;
create constraint trigger balanced after insert on entry initially deferred for each row execute function balanced();
insert into entry values (1);
begin;
insert into entry values (5);
savepoint s;
set constraints balanced immediate;
rollback to s;
insert into entry values (-5);
commit;
table entry order by 1;
-- Views
create view totals as select amount, count(*) as times from entry group by 1;
create trigger instead instead of insert or update or delete on totals for each row execute function tell();
create trigger afterwards after update on totals execute function tell();
insert into totals values (1, 2) returning *;
update totals set times = times + n.id from n where n.id = amount returning totals.*, n.v;
delete from totals where amount < 0 returning *;
create view above as select amount from totals where amount > 0;
update above set amount = 7;
copy totals from stdin;
8	9
\.

-- Triggers whose names sort before those of foreign keys see the rows that an action will change.
CREATE TABLE ord_p (id int PRIMARY KEY, v int);
CREATE TABLE ord_c (id int PRIMARY KEY, p int REFERENCES ord_p ON DELETE CASCADE ON UPDATE CASCADE);
CREATE TABLE ord_g (p int REFERENCES ord_c ON DELETE SET NULL);
INSERT INTO ord_p SELECT i, 0 FROM generate_series(1, 6) i;
INSERT INTO ord_c VALUES (10, 1), (20, 2);
INSERT INTO ord_g VALUES (10), (10);
CREATE FUNCTION ord_count() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE n int;
BEGIN
  EXECUTE format('SELECT count(*) FROM %I WHERE p = $1', TG_ARGV[0]) INTO n USING OLD.id;
  RAISE NOTICE '% % %: % children', TG_NAME, TG_OP, TG_TABLE_NAME, n;
  RETURN NULL;
END $$;
CREATE TRIGGER "Archive" AFTER DELETE OR UPDATE ON ord_p FOR EACH ROW EXECUTE FUNCTION ord_count('ord_c');
CREATE TRIGGER "Archive" AFTER DELETE ON ord_c FOR EACH ROW EXECUTE FUNCTION ord_count('ord_g');
DELETE FROM ord_p WHERE id = 1;
CREATE TRIGGER later AFTER DELETE OR UPDATE ON ord_p FOR EACH ROW EXECUTE FUNCTION ord_count('ord_c');
UPDATE ord_p SET v = 1 WHERE id IN (2, 3);
UPDATE ord_p SET id = 7 WHERE id = 2;
DROP TABLE ord_g, ord_c;
DROP FUNCTION ord_count CASCADE;
-- The parts of a WITH fire a table's statement triggers once, with the rows of all.
CREATE FUNCTION ord_rows() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  IF TG_WHEN = 'BEFORE' THEN RAISE NOTICE 'before %', TG_OP;
  ELSE RAISE NOTICE 'after %: %', TG_OP, (SELECT array_agg(id ORDER BY id) FROM gone); END IF;
  RETURN NULL;
END $$;
CREATE TRIGGER b BEFORE DELETE ON ord_p EXECUTE FUNCTION ord_rows();
CREATE TRIGGER a AFTER DELETE ON ord_p REFERENCING OLD TABLE AS gone EXECUTE FUNCTION ord_rows();
WITH x AS (DELETE FROM ord_p WHERE id = 3), y AS (DELETE FROM ord_p WHERE id = 4) DELETE FROM ord_p WHERE id = 5;
WITH x AS (INSERT INTO ord_p VALUES (8, 0)) DELETE FROM ord_p WHERE id = 6;
DROP TABLE ord_p;
DROP FUNCTION ord_rows;

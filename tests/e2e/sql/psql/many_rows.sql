-- Sorts, hash tables, locks and writes of more rows than one batch or the write buffer holds.
create table m (id int primary key, i bigint, f float8, n numeric, t text collate "C", c char(12) collate "C", b bytea, u uuid, y bool);
insert into m select g, nullif(r % 50 - 25, 3), nullif(r % 70, 4) / -7.0, round(nullif(r % 90 - 45, 5) / 4.0, g % 4),
  repeat('x', r % 37) || nullif(r % 11, 6), repeat('a', r % 10) || repeat(' ', g % 2), decode(repeat('00', r % 11), 'hex'),
  md5((r % 99)::text)::uuid, nullif(r % 3, 0) = 1
from generate_series(1, 6000) g, lateral (select g * 7919 % 6007 as r) s;
insert into m (id, i, f, t) values (7001, 9223372036854775807, 'NaN', ''), (7002, -9223372036854775808, '-Infinity', 'é'),
  (7003, 0, '-0', 'xxxxxxxx'), (7004, 0, 'Infinity', 'xxxxxxx');
alter table m add late int default 5;
update m set late = id % 9 where id % 500 = 0;
create function digest_of(keys text, top int) returns text language plpgsql as $$
declare digest text;
begin
  execute format('select left(md5(array_agg(id)::text), 8) from (select id from m order by %s, id desc limit %L) s', keys, top) into digest;
  return digest;
end $$;
select k, digest_of(k, null), digest_of(k || ' desc', null), digest_of(k, 7), digest_of(k || ' desc', 7), digest_of(k || ' desc nulls last', 200)
from unnest(array['i', 'f', 'n', 't', 'c', 'b', 'u', 'late', 'y, t desc, n']) k;
-- numbers without a rank, and sorts in temporary files
insert into m (id, n) values (7005, 'NaN'), (7006, -1e30), (7007, 0.2500000000000000000000001);
set work_mem = '64kB';
select k, digest_of(k, null), digest_of(k || ' desc', 7), digest_of(k, 900) from unnest(array['n', 'y, t', 'i']) k;
select count(*), sum(a.id) from m a where not exists (select from m b where b.id + 0 = a.i);
select count(*), sum(s), sum(d) from (select sum(id) s, count(distinct y) d from m group by id / 2) g;
reset work_mem;
select count(*), sum(a.id), sum(b.id) from m a full join m b on a.i = b.id;
select count(*), sum(s * s), sum(d) from (select sum(id) s, count(distinct y) d from m group by i) g;
-- top-N over the transaction's own rows, and once for each outer row
begin;
update m set i = -100 where id = 5999;
select id from m where f < 1 order by i, id limit 3;
rollback;
select x, (select id from m where i > x order by i, id desc limit 1) from generate_series(-20, 20, 20) x;
-- writes beyond the buffer
create table w (id int primary key, k int, pad text);
insert into w select g, g * 7919 % 20011, repeat('p', 500) from generate_series(1, 20000) g;
create index on w (k);
begin;
select count(*) from (select from w for share) s;
update w set k = -1 where id = 19999;
update w set k = k + 1;
savepoint s;
update w set k = k / (19990 - id);
rollback to s;
insert into w select g, 2 from generate_series(1, 20100) g on conflict (id) do update set k = w.k + excluded.k;
delete from w where id % 3 = 0;
commit;
select count(*), sum(k) from w;
select count(*), sum(id) from w where k between 0 and 100;
insert into w select g % 300 + 1, 0 from generate_series(1, 301) g on conflict (id) do update set k = 0;

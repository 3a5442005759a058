-- A star in VALUES stands for its columns.
create table t (a int, b text);
create table copies (a text, b text, c int default 7);
create function keep() returns trigger language plpgsql as $$
begin
  insert into copies values (new.*);
  insert into copies values (new.*, default), ((new).*, 8);
  return new;
end $$;
create trigger keep before insert on t for each row execute function keep();
insert into t values (1, 'x');
merge into copies using t on false when not matched then insert values (t.*, 9);
insert into copies values (('(2,y)'::t).*), (((select t from t)).*);
select * from copies order by a, c;
select v.* from t, lateral (values (t.*, 1), (5, 'z', 2)) v;
select v.* from t, lateral (values (t.*), (5)) v;
insert into copies values (('(2,y)'::t).*, 1, 2);
insert into copies values (('(2,y)'::t).*), (1);
create table nothing ();
insert into nothing default values;
select count(*) from nothing n, lateral (values (n.*), (n.*)) v;
insert into copies values (('()'::nothing).*) returning *;

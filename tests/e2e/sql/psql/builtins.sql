-- Less common built-in functions, regular expressions that are not regular, and extensions.
\pset format unaligned
\pset tuples_only on
SELECT x, sind(x), cosd(x), tand(x), cotd(x) FROM unnest('{0,30,45,90,180,-180,270,360,540,-17}'::float8[]) x;
SELECT asind(-0.5), acosd(-0.5), atand(1), atan2d(-1, -1), cot(0), sinh(0), atanh(1), acosh(1);
SELECT acosd(2);
SELECT factorial(21), gcd(1.5, 2.25), lcm(1.5, 2.25), lcm(-4, 6), min_scale(1.200), trim_scale(100.00);
SELECT lcm(2147483647, 2);
SELECT width_bucket(x, 0, 10, 3), width_bucket(x::float8, 10, 0, 3), width_bucket(x, '{0,5}'::numeric[]) FROM unnest('{-1,0,3.4,10}'::numeric[]) x;
SELECT get_bit('\x80'::bytea, 7), set_byte('\x0102', 1, 255), bit_count('\xf1'::bytea), btrim('\x000100'::bytea, '\x00'), sha224('a'), float4send(1.5);
SELECT get_byte('', 0);
SELECT unistr('\00e9\\\+01F600\d83d\de00'), parse_ident(' A . "b""C"'), pg_size_bytes('1.5 kB'), quote_nullable(1), length('\xe9', 'latin1');
SELECT parse_ident('a.');
SELECT string_to_table('a,,b', ',', '');
SELECT (date '2020-01-01', interval '2 days') OVERLAPS (date '2020-01-05', date '2020-01-02'), (time '1:00', NULL::time) OVERLAPS (time '2:00', time '3:00');
SELECT make_interval(1, 2, 3, 4, 5, 6, 7.5), make_interval(), length(timeofday()) > 0, pg_sleep_for('1 ms');
SELECT make_interval(1, secs => 2, days => 3), jsonb_path_exists('1', 'strict $.a', silent => true);
SELECT array_fill(7, '{2,2}', '{0,3}'), array_dims('{{1},{2}}'::int[]), trim_array('{{1},{2}}'::int[], 1), '{1,2}'::int[] || '{{3,4}}';
SELECT '{{1}}'::int[] || '{{3,4}}';
SELECT concat_ws('-', VARIADIC ARRAY[1, NULL, 2]), format('%s%s', VARIADIC '{a,b}'::text[]), json_build_object(VARIADIC '{a,b}'::text[]), num_nulls(VARIADIC NULL::int[]);
SELECT format('%2$*1$s|%s', 3, 'a', 'b');
SELECT md5(format('%*s|%*s|%1s', 70001, 'a', -5000, 'b', 'cd'));
SELECT format('%*s|%*s|%*s|', '3', 'a', ' -3'::text, 'b', 2::numeric, 'c');
SELECT format('%*s', date '2000-01-05', 'a');
SELECT format('%*s', true, 'a');
SELECT format('%*s', 5000000000, 'a');
SELECT format('%*s', -2147483648, 'a');
SELECT line(point(1e308, 1e308), point(-1e308, -1e308));
SELECT line(point(1e300, 0), point(1.5e300, 1e308));
SELECT '[(0,1e308),(0.01,0)]'::line;
SELECT line(point(0, 1e308), point(0, -1e308)), line(point(1e308, 0), point(-1e308, 0)), '[(0,1e308),(1,0)]'::line;
SELECT concat(VARIADIC 1);
CREATE TABLE xy AS SELECT nullif(i % 4, 0) AS x, i * i AS y FROM generate_series(1, 9) i;
SELECT array_agg(ARRAY[x, y] ORDER BY y), corr(y, x), covar_samp(y, x), regr_slope(y, x), regr_intercept(y, x), regr_r2(y, x), regr_count(y, x) FROM xy;
SELECT rank(2) WITHIN GROUP (ORDER BY x DESC), dense_rank(2.5) WITHIN GROUP (ORDER BY x), cume_dist(2, 4) WITHIN GROUP (ORDER BY x, y),
  percent_rank(NULL) WITHIN GROUP (ORDER BY x) FILTER (WHERE y > 1) FROM xy;
SELECT rank(1, 2) WITHIN GROUP (ORDER BY x) FROM xy;
SELECT p, regexp_replace('the The cat 1234567 abab a+', p, '<\&|\1>', 'g') FROM unnest(ARRAY['(?i)\m(\w+) \1\M', '(..)\1+', '(?:(a)b\1)+', '\d(?=(\d{3})+\M)',
  '(?<!\w)t', '(?<=c.*)a(?!b)', '(?b)\(ab\)\{2\} a+$']) p;
SELECT 'a' ~ '(a)(?=\1)';

SELECT uuid_generate_v4();
BEGIN;
CREATE EXTENSION pgcrypto;
ROLLBACK;
SELECT digest('a', 'md5');
CREATE EXTENSION IF NOT EXISTS plpgsql WITH SCHEMA pg_catalog;
CREATE EXTENSION pgcrypto;
CREATE EXTENSION pgcrypto;
CREATE EXTENSION "uuid-ossp" WITH SCHEMA public;
COMMENT ON EXTENSION pgcrypto IS 'hashes';
\dx p*
SELECT * FROM pg_available_extensions WHERE name = 'uuid-ossp';
SELECT digest('a', 'SHA1'), hmac('a', '', 'sha256'), length(gen_random_bytes(9)), uuid_generate_v5(uuid_ns_dns(), 'a'), uuid_generate_v3(uuid_ns_x500(), 'a');
SELECT substr(uuid_generate_v1mc()::text, 15, 1), crypt('pw', '$2a$04$abcdefghijklmnopqrstuu'), crypt('pw', '$1$salt'), crypt('pw', 'ab');
SELECT length(crypt('pw', gen_salt(m))) FROM unnest('{bf,md5,des,xdes}'::text[]) m;
SELECT gen_salt('bf', 3);
SELECT digest('a', 'none');
CREATE TABLE account (id uuid DEFAULT uuid_generate_v4(), name text);
CREATE INDEX ON account (digest(name, 'md5'));
CREATE VIEW nothing AS SELECT uuid_nil();
SELECT column_default FROM information_schema.columns WHERE table_name = 'account' AND column_name = 'id';
SET search_path = '';
INSERT INTO public.account (name) VALUES ('a') RETURNING id IS NULL;
SELECT * FROM public.nothing;
SELECT uuid_nil();
RESET search_path;
\set VERBOSITY terse
DROP EXTENSION pgcrypto;
DROP EXTENSION "uuid-ossp" CASCADE;
DROP EXTENSION IF EXISTS "uuid-ossp";
INSERT INTO account DEFAULT VALUES RETURNING id IS NULL;
DROP TABLE account, xy;
DROP SCHEMA public CASCADE;
\dx p*
SELECT array_fill(ARRAY[1], ARRAY[2]);

-- Values that are equal but look different.
SELECT x, sind(x), tand(x), cotd(x) FROM unnest('{-0,0,-180,180,-360,360}'::float8[]) x;
SELECT float8smaller('-0', 0), float4larger(0, '-0'), numeric_larger(1.0, 1.00), interval_smaller('1 day', '24 hours');

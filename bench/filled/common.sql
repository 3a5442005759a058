-- These functions turn a row's number into the same values on every run. Each column uses a salt of its own.
CREATE FUNCTION pg_temp.share(i bigint, salt int) RETURNS float8
  RETURN (hashint8extended(i, salt) & 1048575) / 1048576.0;
CREATE FUNCTION pg_temp.even(i bigint, salt int, n int) RETURNS int RETURN 1 + floor(n * pg_temp.share(i, salt));
-- Of 300 values, the first gets a quarter of the rows and the last one in 1,200.
CREATE FUNCTION pg_temp.skewed(i bigint, salt int, n int) RETURNS int RETURN 1 + floor(n * pg_temp.share(i, salt) ^ 4);
-- Rows 1 to n are spread over the year 2024, in order.
CREATE FUNCTION pg_temp.moment(i bigint, n int) RETURNS timestamptz RETURN to_timestamp(1704067200 + i * 31536000 / n);
CREATE FUNCTION pg_temp.id(kind text, i bigint) RETURNS uuid RETURN md5(kind || i)::uuid;
CREATE FUNCTION pg_temp.words(i bigint, salt int) RETURNS text
  RETURN (ARRAY['Crash', 'Slow', 'Wrong', 'Missing', 'Broken', 'Otter'])[pg_temp.skewed(i, salt, 6)] || ' in part'
    || pg_temp.even(i, salt + 1, 5000) || ' after step ' || i;
SET TimeZone = 'UTC';

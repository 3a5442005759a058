-- to_char, to_timestamp, to_date and to_number.
SET TIME ZONE 'America/St_Johns';
SELECT p, to_char(timestamptz '2021-01-03 15:04:05.678912', p) AS ad, to_char(timestamp '0101-12-31 00:30 BC', p) AS bc
FROM unnest(ARRAY['Y,YYY YYYY YYY YY Y CC', 'IYYY IYY IY I IW ID IDDD', 'MONTH|Mon|FMmonth|TMDay|DY|rm|',
  'DDDth FMDDTH D W WW Q J', 'HH HH24 FMMI SS SSSS a.m. BC', 'MS US FF1 FF5', 'TZ tz TZH:TZM OF FMOF', '"Year \"é" \"YY', '']) p;
SELECT to_char(v::interval, 'YYYY MM DD DDD HH24 HH12 MI SS MS RM')
FROM unnest(ARRAY['14 months 3 days 100:02:03.4', '-14 months -3 days -01:02:03', '0']) v;
SELECT to_char(interval '1 day', 'Day');
SELECT p, to_char(0, p) AS zero, to_char(-0.5, p) AS half, to_char(1234.567, p) AS large, to_char(-42::bigint, p) AS whole,
  to_char(12.3456789::real, p) AS single, to_char(21::float8, p) AS double
FROM unnest(ARRAY['9G999D99', 'FM9999.909', '0999', '99.9', 'S9999', '9999S', 'SG9999', 'MI9999', '9999PL', '9999PR', 'FM9999.99PR',
  'L9999', '9999th', '9999V99', 'FMRN', '9.99EEEE', '99.999999', 'FM"No. "99 99']) p;
SELECT to_char('NaN'::numeric, '9999'), to_char('-Infinity'::float8, '99.9'), to_char('Infinity'::numeric, '9.9EEEE');
SELECT to_char(1, '9.9.9');
SELECT to_char(1, 'S9MI');
SELECT to_char(1, 'PR9');
SELECT to_char(2000000000, '9V9');
SELECT v, p, to_number(v, p) FROM (VALUES ('12345', '999'), ('1.239', '9.99'), ('<7.5>', '9.9PR'), ('1,200.5-', '9G999D9S'),
  ('$17', 'L99'), ('3rd', '9th'), ('1250', '99V99'), ('12-34', '99-99'), ('1', '')) t(v, p);
SELECT to_number('abc', '999');
SELECT to_number('123', '9.9');
SELECT to_number('XI', 'RN');
SELECT v, p, to_timestamp(v, p), to_date(v, p) FROM (VALUES ('20240229', 'YYYYMMDD'), ('2020 53 7', 'IYYY IW ID'),
  ('2024 366', 'YYYY DDD'), ('3rd  viii/69', 'DDth RM YY'), ('19 84', 'CC YY'), ('2460000 3661', 'J SSSS'),
  ('44 BC March', 'YYYY AD Month'), ('2,001 12:05 a.m.', 'Y,YYY HH:MI P.M.'), ('2001 -03:15', 'YYYY TZH:TZM'),
  ('2001 5.678', 'YYYY SS.FF2'), ('2001 5.3', 'YYYY SS.MS')) t(v, p);
SELECT to_date('2023-02-29', 'YYYY-MM-DD');
SELECT to_date('2023-01-123', 'YYYY-MM-DD');
SELECT to_date('2023 5', 'YYYY IW');
SELECT to_date('3 4', 'MM MM');
SELECT to_date('20231', 'YYYYMMDD');
SELECT to_date('Someday 2023', 'Day YYYY');
SELECT to_date('2023  May', 'FXYYYY Mon');
SELECT to_date('99999999999', 'YYYY');
SELECT to_date('9999999', 'YYYY');
SELECT to_timestamp('999999', 'YYYY');
SELECT to_timestamp('13', 'HH');
SELECT to_timestamp('1 xm', 'HH AM');
SELECT to_timestamp('+16', 'TZH');

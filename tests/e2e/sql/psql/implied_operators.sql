-- Forms that stand for an operator silently took the built-in one where a user had defined one. Each now calls the
-- user's operator, or is refused.
CREATE DOMAIN mail AS text;
CREATE FUNCTION alike(mail, mail) RETURNS bool IMMUTABLE RETURN lower($1) = lower($2);
CREATE FUNCTION unlike(mail, mail) RETURNS bool IMMUTABLE RETURN lower($1) <> lower($2);
CREATE OPERATOR = (leftarg = mail, rightarg = mail, function = alike);
CREATE OPERATOR <> (leftarg = mail, rightarg = mail, function = unlike);
CREATE OPERATOR ~~ (leftarg = mail, rightarg = mail, function = alike);
CREATE OPERATOR >= (leftarg = mail, rightarg = mail, function = alike);
CREATE OPERATOR <= (leftarg = mail, rightarg = mail, function = alike);
CREATE TABLE pair (a mail, b mail, CONSTRAINT same CHECK (a IN (b)));
INSERT INTO pair VALUES ('A', 'a');
SELECT a = b, a IN (b), a IN (b, b), a IN ('a'::mail, 'x'::mail), a NOT IN (b), a IN ('a'), a IN ('a', 'x') FROM pair;
SELECT a = 'a', 'a' = a, a LIKE b, a BETWEEN b AND b, CASE a WHEN b THEN 'same' ELSE 'other' END FROM pair;
SELECT count(*) FROM pair JOIN (SELECT b AS a FROM pair) other USING (a);
SELECT a::text IN (b::text), a::text = ANY (ARRAY[b::text]), NULLIF(a::text, b::text) FROM pair;
\set VERBOSITY sqlstate
SELECT a = ANY (ARRAY[b]) FROM pair;
SELECT a IN (SELECT b FROM pair) FROM pair;
SELECT a IS DISTINCT FROM b FROM pair;
SELECT NULLIF(a, b) FROM pair;
SELECT (a, 1) = (b, 1) FROM pair;
CREATE VIEW listed AS SELECT a IN (b) FROM pair;

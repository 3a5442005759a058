#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""deep.py [SIZE...]: statements and values of many shapes, each nested SIZE times. The answer is the result or 54001,
and the session goes on.
"""

import sys
from typing import Callable

import psycopg2

from script import cluster

TOO_DEEP = "54001"
ALWAYS_WORKS = 150  # of any shape, in any build
DEPTH_MAX = 4000
Shape = Callable[[int], str]


def chain(before: str, piece: str, after: str = "") -> Shape:
    return lambda n: before + piece * n + after


def nest(opening: str, core: str, closing: str, before: str = "SELECT ") -> Shape:
    return lambda n: before + opening * n + core + closing * n


def numbered(before: str, piece: str, after: str = "") -> Shape:
    return lambda n: before + "".join(piece.format(i=i + 1, last=i) for i in range(n)) + after.format(n=n)


def grown(kind: str, first: str, step: str, result: str) -> Shape:
    """A value that a loop wraps n times."""
    return lambda n: (f"DO $$ DECLARE v {kind}; BEGIN v := {first}; FOR i IN 1..{n} LOOP {step}; END LOOP; "
                      f"PERFORM {result}; END $$")


def square(shape: Callable[[int], str]) -> Shape:
    """For chains inside of chains: the depth is the square of their length."""
    return lambda n: shape(int(n ** 0.5) + 1)


JSON = "'{\"a\": 1}'::jsonb"
EXPRESSIONS: dict[str, Shape] = {
    "sum": chain("a", "+1"),
    "keyword as a column": chain("", "t.or+", "1"),
    "cast": chain("a", "::text::int"),
    "null test": chain("a", " ISNULL"),
    "collate": chain("a::text", ' COLLATE "C"'),
    "time zone": chain("to_timestamp(a)", " AT TIME ZONE 'UTC'"),
    "subscript": chain("j", "['a']"),
    "chains of subscripts": square(lambda n: "(" * n + "j" + ("['a']" * n + ")") * n),
    "not": chain("", "NOT ", "a = 1"),
    "minus": chain("", "- ", "a"),
    "call": nest("abs(", "a", ")", ""),
    "case": nest("CASE WHEN a = 1 THEN ", "a", " END", ""),
    "and, or": nest("(a = 1 AND (a = 2 OR ", "true", "))", ""),
    "in": nest("true IN (false, ", "a = 1", ")", ""),
    "array": nest("(ARRAY[", "a", "])[1]", ""),
    "row": lambda n: "ROW(" * n + "a" + ")" * n + " IS NULL",
    "row comparison": lambda n: f"(a{', a' * n}) < (2{', 1' * n})",
    "sub-query": nest("(SELECT ", "a", ")", ""),
}
# Each is deeper than DEPTH_MAX at that size.
STATEMENTS: dict[str, Shape] = {
    "union": chain("SELECT 1", " UNION SELECT 1"),
    "from": nest("(SELECT * FROM ", "t", " OFFSET 0) s", "SELECT * FROM "),
    "exists": nest("EXISTS (SELECT FROM t WHERE ", "true", ")"),
    "with inside with": lambda n: nest("WITH w AS (", "SELECT 1", ") TABLE w", "")(n if n > ALWAYS_WORKS else 10),
    "with after with": numbered("WITH w0 AS (SELECT 1 a)", ", w{i} AS (SELECT a FROM w{last})", " TABLE w{n}"),
    "deep with queries": square(lambda n: numbered("WITH w0 AS (SELECT 1 a)", ", w{i} AS (SELECT (TABLE w{last})"
                                                   + "+1" * n + ")", " TABLE w{n}")(n)),
    "outer joins": numbered("SELECT 1 FROM t t0", " LEFT JOIN t t{i} ON t{i}.a = t{last}.a"),
    "default": chain("BEGIN; CREATE TABLE d (a int DEFAULT 1", "+1", "); INSERT INTO d DEFAULT VALUES; ROLLBACK"),
    "check": chain("BEGIN; CREATE TABLE d (j jsonb CHECK (j", "['a']",
                   " ISNULL)); INSERT INTO d VALUES ('1'); ROLLBACK"),
    "view": chain("BEGIN; CREATE VIEW d AS SELECT j", "['a']",
                  " FROM t; TABLE d; SELECT pg_get_viewdef('d'); ROLLBACK"),
    "prepare": chain("PREPARE p(int) AS SELECT 1", "+1", "; EXECUTE p(1); DEALLOCATE p"),
    "argument": chain(f"DEALLOCATE ALL; PREPARE q(jsonb) AS SELECT $1; EXECUTE q(({JSON})", "['a']", ")"),
    "in a routine": chain("DO $$ DECLARE j jsonb; BEGIN PERFORM j", "['a']", "; END $$"),
    "blocks": lambda n: "DO $$ " + "BEGIN " * n + "END; " * n + "$$",
    "recursion": lambda n: f"SELECT down({n})",
    "triggers": lambda n: f"BEGIN; INSERT INTO fired VALUES ({n}); ROLLBACK",
}
# These may work at any size, or end at a limit of their own.
OTHERS: dict[str, Shape] = {
    "between": lambda n: "SELECT true" + " BETWEEN false AND true IS TRUE" * (n if n > ALWAYS_WORKS else 5),
    "parentheses": nest("(", "1", ")"),
    "long list": chain("SELECT a IN (0", ", 1", ") FROM t"),
    "many cases": chain("SELECT CASE", " WHEN a = 2 THEN 1", " END FROM t"),
    "many conditions": chain("SELECT a FROM t WHERE true", " AND a > 0"),
    "list in from": lambda n: numbered("SELECT 1 FROM t", ", t t{i}")(n if n > DEPTH_MAX else 20),
    "syntax error": lambda n: "(SELECT 1 ORDER BY 1) ORDER BY 1" + "+1" * n if n > DEPTH_MAX else "SELECT",
    "json": lambda n: f"SELECT length(jsonb_pretty(j)) > 0, j = j, j @> j, jsonb_strip_nulls(j) "
                      f"FROM (SELECT '{'[' * n}{']' * n}'::jsonb j) s",
    "grown json": grown("jsonb", "'1'", "v := jsonb_build_array(v); EXIT WHEN i > 700", "v = v, v @? '$.**'"),
    "grown row": grown("record", "ROW(1)", "SELECT v INTO v; EXIT WHEN i > 700", "v = v, row_to_json(v)"),
    "jsonpath": lambda n: f"SELECT '{'(' * n}1{'+1)' * n}'::jsonpath",
    "regular expression": lambda n: f"SELECT regexp_match('a', '{'(' * n}a{')' * n}') IS NULL",
    "back reference": lambda n: f"SELECT repeat('a', {n}) ~ '^(a)(\\1)*$'",
    "array literal": lambda n: nest("{", "1", "}", "SELECT '")(n if n > ALWAYS_WORKS else 6) + "'::int[]",
}
OWN_LIMITS = {"regular expression": "2201B", "array literal": "54000", "back reference": "54000",
              "syntax error": "42601", "row comparison": "54011"}

cluster.add("--single").command[:0] = ["prlimit", f"--stack={1 << 20}"]  # threads must not depend on it
connection = psycopg2.connect(host="127.0.0.1", port=cluster.form()[0], user="postgres")
connection.autocommit = True
cursor = connection.cursor()


def run(text: str) -> str:
    """The SQLSTATE. Fails if the session has ended."""
    try:
        cursor.execute(text)
        return "00000"
    except psycopg2.Error as error:
        assert not connection.closed, f"{text[:100]}: {error}"
        cursor.execute("ROLLBACK")
        return str(error.pgcode)


def check(name: str, size: int, text: str, always_deep: bool) -> None:
    allowed = {"00000", TOO_DEEP, OWN_LIMITS.get(name)}
    if size <= ALWAYS_WORKS:
        allowed = {"00000"}
    elif size > DEPTH_MAX and always_deep:
        allowed.remove("00000")
    state = run(text)
    assert state in allowed, f"{name}, {size} times: {state}"


def views_on_views() -> None:
    """A view that has become too deep refuses its readers, and can be dropped."""
    steps = "['a']" * (DEPTH_MAX * 2 // 3)
    assert run(f"CREATE VIEW below AS SELECT j FROM t; CREATE VIEW above AS SELECT (TABLE below){steps} j") == "00000"
    assert run(f"CREATE OR REPLACE VIEW below AS SELECT j{steps} j FROM t") == "00000"
    assert run("TABLE above") == TOO_DEEP
    assert run("TABLE pg_views; TABLE information_schema.views; TABLE information_schema.columns") == "00000"
    assert run("DROP VIEW above; DROP VIEW below") == "00000"


def main() -> None:
    cursor.execute(f"""
        CREATE TABLE t (a int PRIMARY KEY, "or" int, j jsonb); INSERT INTO t VALUES (1, 1, {JSON});
        CREATE FUNCTION down(n int) RETURNS int LANGUAGE plpgsql AS
          $$ BEGIN RETURN CASE n WHEN 0 THEN 0 ELSE down(n - 1) END; END $$;
        CREATE TABLE fired (n int);
        CREATE FUNCTION fire() RETURNS trigger LANGUAGE plpgsql AS
          $$ BEGIN INSERT INTO fired SELECT new.n - 1 WHERE new.n > 0; RETURN NULL; END $$;
        CREATE TRIGGER again AFTER INSERT ON fired FOR EACH ROW EXECUTE FUNCTION fire()""")
    for size in [int(a) for a in sys.argv[1:]] or [ALWAYS_WORKS, DEPTH_MAX + 1, 30_000]:
        for name, shape in EXPRESSIONS.items():
            for form in ("SELECT {} FROM t", "EXPLAIN SELECT FROM t WHERE ({}) IS NULL"):
                check(name, size, form.format(shape(size)), True)
        for name, shape in STATEMENTS.items():
            check(name, size, shape(size), True)
        for name, shape in OTHERS.items():
            check(name, size, shape(size), False)
    # Too deep for any stack of a fixed size.
    assert run("SELECT 1" + " ISNULL" * 300_000) == TOO_DEEP
    cursor.execute("SELECT a" + "+1" * 990 + " FROM t")
    assert cursor.fetchall() == [(991,)]
    views_on_views()


main()

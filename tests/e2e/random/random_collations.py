"""Prints SQL whose answers depend on collations: random_collations.py SEED COUNT.

A column's text passes through a few constructs that should keep, change or drop its collation. Then something
that depends on the collation shows which one has arrived. The words sort differently in each collation.
Other statements search keys, indexes and partitions in their own collation or in another. All of it runs twice:
in a database that sorts by bytes, and in one with an ICU locale.
"""

import random
import sys

rng = random.Random(int(sys.argv[1]))
pick = rng.choice

WORDS = ["a", "A", "ä", "Ä", "b", "B", "ab", "aB", "Ab", "z", "Z", "ö", "v", "w", "rc9", "rc10", "RC9", "_a", "é", "E"]
COLLATIONS = {"plain": '"default"', "en": '"en-x-icu"', "sv": '"sv-x-icu"', "c": '"C"',
              "no_case": "no_case", "by_number": "by_number"}

SCHEMA = """
CREATE COLLATION no_case (PROVIDER = icu, LOCALE = 'und-u-ks-level2', DETERMINISTIC = false);
CREATE COLLATION by_number (PROVIDER = icu, LOCALE = 'en-u-kn-true');
CREATE DOMAIN release AS text COLLATE by_number;
CREATE TYPE pair AS (n int, name text COLLATE "sv-x-icu");
CREATE DOMAIN word AS text;
CREATE FUNCTION same_sql(x text) RETURNS text IMMUTABLE LANGUAGE sql AS 'SELECT x';
CREATE FUNCTION same_pl(x text) RETURNS text IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN x; END';
CREATE FUNCTION same_any(x anyelement, OUT y anyelement, OUT z text) LANGUAGE sql AS 'SELECT x, x::text';
CREATE FUNCTION less_sql(x text, y text) RETURNS bool IMMUTABLE LANGUAGE sql AS 'SELECT x < y';
CREATE FUNCTION less_strict(x text, y text) RETURNS bool STRICT LANGUAGE sql AS 'SELECT $1 < $2';
CREATE FUNCTION less_pl(x text, y text) RETURNS bool LANGUAGE plpgsql AS 'BEGIN RETURN x < y; END';
CREATE FUNCTION less_local(x text, y text) RETURNS bool LANGUAGE plpgsql AS
  'DECLARE a text := x; b varchar := y; BEGIN RETURN a < b; END';
CREATE FUNCTION less_nested(x text, y text) RETURNS bool LANGUAGE plpgsql AS 'BEGIN RETURN less_pl(x, y); END';
CREATE FUNCTION less_using(x text, y text) RETURNS bool LANGUAGE plpgsql AS
  $$DECLARE r bool; BEGIN EXECUTE 'SELECT $1 < $2' INTO r USING x, y; RETURN r; END$$;
CREATE FUNCTION less_any(x anyelement, y text) RETURNS bool LANGUAGE plpgsql AS 'BEGIN RETURN x::text < y; END';
CREATE FUNCTION less_variadic(VARIADIC x text[]) RETURNS bool LANGUAGE sql AS 'SELECT x[1] < x[2]';
CREATE FUNCTION sorted(x text[]) RETURNS SETOF text STABLE LANGUAGE sql AS 'SELECT w FROM unnest(x) w ORDER BY w';
CREATE FUNCTION lesser(x text, y text) RETURNS text STRICT LANGUAGE plpgsql AS 'BEGIN RETURN least(x, y); END';
CREATE AGGREGATE first_word(text) (SFUNC = lesser, STYPE = text);
CREATE OPERATOR <<< (LEFTARG = text, RIGHTARG = text, FUNCTION = less_pl);
"""
OVER_WORDS = """
CREATE VIEW shown AS SELECT * FROM words;
CREATE TABLE copied AS SELECT * FROM words;
CREATE FUNCTION rows_sql() RETURNS SETOF words STABLE LANGUAGE sql AS 'SELECT * FROM words';
CREATE FUNCTION rows_pl() RETURNS SETOF words LANGUAGE plpgsql AS 'BEGIN RETURN QUERY SELECT * FROM words; END';
CREATE FUNCTION row_of(k int) RETURNS words LANGUAGE sql AS 'SELECT * FROM words WHERE id = k';
"""
KEYED = ["key", "index", "range", "list", "hash"]
SOURCES = ["words", "words", "shown", "copied", "rows_sql()", "rows_pl()", "(SELECT * FROM words OFFSET 0)",
           "(SELECT (row_of(id)).* FROM words)", "(SELECT (x).* FROM (SELECT w AS x FROM words w OFFSET 0) s)",
           "unnest(ARRAY(SELECT w FROM words w))", "(WITH m AS MATERIALIZED (SELECT * FROM words) SELECT * FROM m)",
           "(SELECT * FROM words WHERE id < 9 UNION ALL SELECT * FROM shown WHERE id >= 9)",
           "ROWS FROM (rows_pl(), generate_series(1, 2))"]
# {0} stands for a text.
PASSAGES = ["same_sql({0})", "same_pl({0})", "(same_any({0})).y", "(same_any({0})).z", "({0} || '')",
            "coalesce({0}, NULL)", "CASE WHEN id > 0 THEN {0} END", "(ARRAY[{0}])[1]", "(SELECT {0})", "{0}::word",
            "{0}::release", "{0}::varchar(9)", "nullif({0}, 'none')", "(ROW(1, {0})::pair).name",
            "(SELECT (p).f2 FROM (SELECT ROW(1, {0}) AS p OFFSET 0) s)", "(SELECT u FROM unnest(ARRAY[{0}]) u)",
            "(SELECT y FROM same_any({0}))", "(SELECT v FROM (VALUES ({0})) s (v))", "(to_jsonb({0}) #>> '{{}}')",
            "(SELECT max(u) FROM sorted(ARRAY[{0}::text]) u)"]
LESS = ["{0} < {1}", "{0} >= {1}", "less_sql({0}, {1})", "less_strict({0}, {1})", "less_pl({0}, {1})",
        "less_local({0}, {1})", "less_nested({0}, {1})", "less_using({0}, {1})", "less_any({0}, {1})",
        "less_variadic({0}, {1})", "{0}::text <<< {1}", "{0} BETWEEN 'b' AND {1}", "({0}, id) < ({1}, 9)",
        "ARRAY[{0}::text] < ARRAY[{1}]", "{0} < ANY (ARRAY[{1}, 'B'])", "greatest({0}, {1}) = {1}",
        "ROW(1, {0})::pair < ROW(1, {1})::pair", "width_bucket({0}::text, ARRAY[{1}]) = 0",
        "{0} < ALL (SELECT {1}::text)"]
EQUAL = ["{0} = {1}", "{0} <> {1}", "{0} IN ({1}, 'b', 'v', 'w', 'rc9')", "{0} NOT IN ({1}, 'z')",
         "{0} = ANY (ARRAY[{1}, 'z'])", "{0} IS DISTINCT FROM {1}", "nullif({0}, {1}) IS NULL",
         "CASE {0} WHEN {1} THEN true END", "ARRAY[{0}::text] @> ARRAY[{1}]", "ARRAY[{0}::text] = ARRAY[{1}]",
         "array_position(ARRAY[{0}::text], {1}) = 1", "{0} IN (SELECT {1}::text UNION SELECT 'b')",
         "({0}, 1) NOT IN (SELECT {1}::text, 1)", "({0} = {1} OR {0} = 'z')"]


class Text:
    """An expression over one column of the row `w`."""

    def __init__(self) -> None:
        self.column = pick(list(COLLATIONS))
        self.sql = pick(["w.{}"] * 9 + ["(ROW(1, w.{})).f2"]).format(self.column)
        for _ in range(pick([0, 0, 1, 1, 2, 3])):
            self.sql = pick(PASSAGES).format(self.sql)
        if rng.random() < 0.1:
            self.sql = f"({self.sql} COLLATE {pick(list(COLLATIONS.values()))})"
            self.sql = pick(["{0}", "same_pl({0})", "({0} || '')"]).format(self.sql)

    def shown(self, value: str) -> str:
        """Any of the texts that are equal may stand for them."""
        return f'lower(({value}) COLLATE "und-x-icu")' if "no_case" in self.sql else value


def literal() -> str:
    return f"'{pick(WORDS)}'"


def query() -> str:
    t, direction = Text(), pick(["", " DESC"])
    x, source = t.sql, f"{pick(SOURCES)} w"
    values = f"(SELECT id, {x} AS x FROM {source}) q"
    ids = "SELECT string_agg(id::text, ' ' ORDER BY id)"
    other = f"(SELECT id, {t.column} AS x FROM words WHERE id % 3 = 0) o"
    return pick([
        f"{ids} FROM {source} WHERE {pick(LESS).format(x, literal())}",
        f"{ids} FROM {source} WHERE {pick(LESS).format(x, literal())}",
        f"{ids} FROM {source} WHERE {pick(EQUAL).format(x, literal())}",
        f"{ids} FROM {values} WHERE {pick(LESS + EQUAL).format('x', literal())}",
        f"SELECT id FROM {source} ORDER BY {x}{direction}, id{direction} LIMIT 7",
        f"SELECT id FROM {source} ORDER BY {pick(['ROW({})', 'ARRAY[{}]', 'ARRAY[ROW({})]']).format(x)}, id LIMIT 7",
        f"SELECT id FROM (SELECT id, ROW({x}) AS r FROM {source} OFFSET 0) q ORDER BY r{direction}, id LIMIT 7",
        f"SELECT id FROM (SELECT {x}, id FROM {source}) q ORDER BY q{direction} LIMIT 7",
        f"SELECT count(*) FROM (SELECT ROW({x}) AS r FROM {source}) a, (SELECT ROW({x}) AS r FROM {source} "
        f"WHERE id = 3) b WHERE a.r {pick(['<', '>=', '='])} b.r",
        f"SELECT string_agg(id::text, ' ' ORDER BY {x}{direction}, id) FROM {source}",
        f"SELECT {t.shown(pick(['min', 'max', 'first_word']) + '(x)')}, count(DISTINCT x) FROM {values}",
        f"SELECT {t.shown(pick(['min', 'max']) + f'({t.column})')} FROM words",
        "SELECT " + t.shown("string_agg(DISTINCT x, ' ')") + f" FROM {values}",
        f"SELECT {t.shown(pick(['array_agg(DISTINCT x)', 'array_agg(DISTINCT ROW(x))']) + '::text')} FROM {values}",
        f"SELECT {t.shown(pick(['mode()', 'percentile_disc(0.3)']) + ' WITHIN GROUP (ORDER BY x)')} FROM {values}",
        f"SELECT {pick(['rank', 'dense_rank'])}({literal()}, 'b') WITHIN GROUP (ORDER BY {x}, w.sv) FROM {source}",
        f"SELECT sum(id * r) FROM (SELECT id, rank() OVER (ORDER BY x) + count(*) OVER (PARTITION BY x) r "
        f"FROM {values}) s",
        f"SELECT min(id), count(*) FROM {values} GROUP BY x ORDER BY x{direction} LIMIT 7",
        f"SELECT count(*), sum(n * n) FROM (SELECT count(*) n FROM {source} GROUP BY w.{t.column}) s",
        f"SELECT count(*) FROM (SELECT x, count(*) FROM {values} GROUP BY x) s WHERE x = {literal()}",
        f"SELECT DISTINCT ON (x) id FROM {values} ORDER BY x, id LIMIT 7",
        f"SELECT count(*) FROM (SELECT DISTINCT {pick(['x', 'ARRAY[x]', 'ROW(x)'])} FROM {values}) s",
        f"SELECT {t.shown('x')} FROM (SELECT w.{t.column} AS x FROM {source} "
        f"{pick(['UNION', 'INTERSECT', 'EXCEPT'])} SELECT x FROM {other} ORDER BY 1 LIMIT 5) s",
        f"SELECT count(*), sum(w.id * o.id) FROM {source} {pick(['', 'LEFT ', 'FULL '])}JOIN {other} "
        f"ON w.{t.column} = o.x",
        f"{ids} FROM {source} WHERE w.{t.column} {pick(['IN', 'NOT IN'])} (SELECT x FROM {other} WHERE x > '')",
        f"{ids} FROM {source} WHERE {pick(['', 'NOT '])}EXISTS (SELECT FROM {other} WHERE o.x = w.{t.column})",
        f"SELECT {t.shown('string_agg(u, chr(32))')} FROM sorted(ARRAY(SELECT x::text FROM {values})) u",
    ]) + ";"


def variables() -> str:
    """A block that puts each word into a variable, and compares that."""
    column = pick(list(COLLATIONS))
    fetch = "SELECT * INTO r FROM words WHERE id = k"
    declared, step, value = pick([
        (f"v words.{column}%TYPE", f"v := (row_of(k)).{column}", "v"),
        (f"u words.{column}%TYPE; v u%TYPE", f"v := (row_of(k)).{column}", "v"),
        (f"v text COLLATE {COLLATIONS[column]}", "v := (row_of(k)).c", "v"),
        (f"v text COLLATE {COLLATIONS[column]}", "v := (row_of(k)).c", '(v COLLATE "C")'),
        ("v word", "v := (row_of(k)).c", "v"), ("v pair", "v.name := (row_of(k)).c", "v.name"),
        ("r words%ROWTYPE", fetch, f"r.{column}"), ("r words", fetch, f"(r).{column}"),
        ("r record", fetch, f"r.{column}"), ("r record", "r := row_of(k)", f"r.{column}"),
        ("r record", f"SELECT {Text().sql} AS x INTO r FROM words w WHERE id = k", "r.x"),
        ("r record", "EXECUTE 'SELECT * FROM words WHERE id = $1' INTO r USING k", f"r.{column}"),
        ("r record", f"r := (SELECT ROW({column}) FROM words WHERE id = k)", "r.f1"),
        ("r record; u CURSOR (n int) FOR SELECT * FROM shown WHERE id = n", "OPEN u(k); FETCH u INTO r; CLOSE u",
         f"r.{column}")])
    test = pick(LESS + EQUAL).replace(", id)", ", k)").format(value, literal())
    return (f"CREATE OR REPLACE FUNCTION probe(x text) RETURNS text LANGUAGE plpgsql AS $$DECLARE {declared}; "
            f"o text := ''; BEGIN FOR k IN 1..20 LOOP {step}; o := o || coalesce(({test})::int, 2); END LOOP; "
            f"RETURN o; END$$; SELECT probe({pick(['plain', 'en'])}) FROM words WHERE id = 1;")


def trigger() -> str:
    column = pick(list(COLLATIONS))
    test = pick(LESS + EQUAL).replace(", id)", ", 1)")
    timing, body = pick([
        ("BEFORE UPDATE ON copied FOR EACH ROW",
         f"INSERT INTO seen SELECT NEW.id WHERE {test.format(pick(['NEW.', 'OLD.']) + column, literal())}"),
        ("AFTER UPDATE ON copied REFERENCING NEW TABLE AS w FOR EACH STATEMENT",
         f"INSERT INTO seen SELECT id FROM w WHERE {test.format(column, literal())}"),
        (f"AFTER UPDATE ON copied FOR EACH ROW WHEN ({pick(LESS[:7]).format('NEW.' + column, literal())})",
         "INSERT INTO seen VALUES (NEW.id)")])
    return (f"BEGIN; CREATE FUNCTION fired() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN {body}; RETURN NEW; END$$; "
            f"CREATE TRIGGER t {timing} EXECUTE FUNCTION fired(); UPDATE copied SET id = id; "
            "SELECT string_agg(id::text, ' ' ORDER BY id) FROM seen; ROLLBACK;")


def stored() -> str:
    """A generated column and a check."""
    column = pick(list(COLLATIONS))
    test = pick(LESS[:3] + EQUAL[:8]).format(pick(["x", "same_pl(x)", "(ROW(1, x)::pair).name"]), literal())
    return (f"BEGIN; CREATE TABLE kept (id int, x text COLLATE {COLLATIONS[column]}, "
            f"g bool GENERATED ALWAYS AS ({test}) STORED, CHECK (g IS NOT DISTINCT FROM ({test}))); "
            "INSERT INTO kept SELECT id, c FROM words; SELECT string_agg(id::text, ' ' ORDER BY id) FROM kept WHERE g; "
            "ROLLBACK;")


def keyed_tables() -> None:
    """For each collation, a table with it in its primary key, one with indexes, and partitioned ones."""
    for name, collation in COLLATIONS.items():
        column = f"x {pick(['text', 'varchar(9)'])} COLLATE {collation}"
        other = pick(list(COLLATIONS.values()))
        print(f"CREATE TABLE key_{name} ({column} PRIMARY KEY, id int); CREATE INDEX ON key_{name} ((id % 2));")
        print(f"CREATE TABLE index_{name} ({column}, id int PRIMARY KEY);")
        for key in rng.sample(["x", "x DESC", "x, id", f"x COLLATE {other}", "(id % 2), x", "(x || '')"], 3):
            print(f"CREATE INDEX ON index_{name} ({key});")
        for kind, bounds in [("range", ["FROM (MINVALUE) TO ('b')", "FROM ('b') TO ('v')", "FROM ('v') TO (MAXVALUE)"]),
                             ("list", ["IN ('a', 'z')", "IN ('Ab', 'rc9')"]),
                             ("hash", [f"WITH (MODULUS 2, REMAINDER {i})" for i in range(2)])]:
            print(f"CREATE TABLE {kind}_{name} ({column}, id int) PARTITION BY {kind} (x);")
            for i, bound in enumerate([f"FOR VALUES {b}" for b in bounds] + ["DEFAULT"] * (kind == "list")):
                print(f"CREATE TABLE {kind}_{name}_{i} PARTITION OF {kind}_{name} {bound};")
        print(f"CREATE INDEX ON range_{name} (x);")
        for kind in KEYED:
            print(f"INSERT INTO {kind}_{name} SELECT c, id FROM words WHERE c IS NOT NULL ORDER BY id "
                  "ON CONFLICT DO NOTHING;")


def search() -> str:
    name, direction = pick(list(COLLATIONS)), pick(["", " DESC"])
    table = f"{pick(KEYED + KEYED[:2])}_{name}"

    def key() -> str:
        return pick(["x"] * 5 + ["(x || '')", f"(x COLLATE {pick(list(COLLATIONS.values()))})"])

    def test() -> str:
        return pick(["{0} = {1}", "{0} < {1}", "{0} >= {1}", "{0} > {1} AND {0} <= {2}", "{0} IN ({1}, {2})",
                     "{0} = ANY (ARRAY[{1}, {2}])", "({0} = {1} OR {3} = {2})", "({0}, id) > ({1}, 9)",
                     "id % 2 = 0 AND {0} >= {1}", "({0} < {1} OR {3} = {1})", "{0} <> {1}",
                     "{0} COLLATE \"C\" LIKE 'a%'"]).format(key(), literal(), literal(), key())

    ids, x = "SELECT string_agg(id::text, ' ' ORDER BY id)", key()
    lower = 'lower({} COLLATE "und-x-icu")'.format
    return f"SET enable_seqscan = {pick(['on', 'off', 'off'])}; " + pick([
        f"{ids} FROM {table} WHERE {test()}", f"{ids} FROM {table} WHERE {test()} AND {test()}",
        f"SELECT id FROM {table} ORDER BY {x}{direction}, id{direction} LIMIT 6",
        f"SELECT id FROM {table} WHERE {test()} ORDER BY {x}{direction}, id LIMIT 6",
        f"SELECT {lower(f'min({x})')}, {lower(f'max({x})')} FROM {table}",
        f"SELECT min(id), count(*) FROM {table} GROUP BY {x} ORDER BY {x}{direction} LIMIT 4",
        f"SELECT count(*), sum(t.id * w.id) FROM words w JOIN {table} t ON {x} = w.{name}",
        f"SELECT count(*), sum(t.id * u.id) FROM {table} t JOIN key_{name} u USING (x)",
        f"{ids} FROM {table} WHERE {x} IN (SELECT {name} FROM words ORDER BY id LIMIT 4)",
        f"SELECT tableoid::regclass, count(*), sum(id) FROM {table} GROUP BY 1 ORDER BY 1",
        f"BEGIN; DELETE FROM {table} WHERE {test()}; {ids} FROM {table}; ROLLBACK",
        f"BEGIN; INSERT INTO key_{name} VALUES ({literal()}, 99) ON CONFLICT (x) DO UPDATE SET id = -key_{name}.id "
        "RETURNING x, id; ROLLBACK"]) + ";"


def database(count: int) -> None:
    print("SET jit = off;")  # without enable_seqscan, PostgreSQL would compile most queries
    print(SCHEMA)
    columns = ", ".join(f"{name} text COLLATE {collation}" for name, collation in COLLATIONS.items())
    print(f"CREATE TABLE words (id int PRIMARY KEY, {columns}); CREATE TABLE seen (id int);")
    rows = (f"({i}, {', '.join(['NULL' if i == 21 else repr(word)] * len(COLLATIONS))})"
            for i, word in enumerate(rng.sample(WORDS, len(WORDS)) + ["", "a", "z"], 1))
    print(f"INSERT INTO words VALUES {', '.join(rows)};")
    print(OVER_WORDS)
    keyed_tables()
    for _ in range(count):
        print(pick([query] * 14 + [search] * 12 + [variables] * 3 + [trigger, stored])())


database(int(sys.argv[2]) // 2)
print("CREATE DATABASE danish TEMPLATE template0 ENCODING 'UTF8' LOCALE_PROVIDER icu ICU_LOCALE 'da';")
print("\\c danish")
database(int(sys.argv[2]) // 2)

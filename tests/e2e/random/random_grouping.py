"""The grouping queries of random_queries.py: over tables, views and derived tables, with columns of all types.

A query groups by columns, by expressions or by a primary key. Its select list, HAVING and ORDER BY then use the keys
and the columns that depend on them, also from inside sub-queries.
"""

import random
from dataclasses import dataclass

# No two values of a type are equal but printed differently, since either of them might stand for its group.
WITH_EQUALITY = {
    "int2": ["1", "-2"], "int8": ["1", "5000000000"], "numeric": ["1.5", "NaN", "-3"], "float4": ["0.5", "NaN"],
    "float8": ["1e100", "-Infinity"], "bool": ["t", "f"], "varchar(5)": ["a", "A", ""], "char(3)": ["a", "b"],
    "name": ["a", "b"], '"char"': ["a", "b"], "bytea": ["\\x00", "\\x"], "date": ["2020-02-29", "infinity"],
    "time": ["01:02", "24:00"], "timetz": ["01:02+03", "04:05-06"], "timestamp": ["2020-01-01", "-infinity"],
    "timestamptz": ["2020-01-01 00:00+02", "infinity"], "interval": ["1 day", "-3 months"], "oid": ["1", "2"],
    "uuid": ["0" * 32, "f" * 32], "jsonb": ['{"a": 1}', "[]", "null"], "int[]": ["{}", "{1,NULL}", "{{1},{2}}"],
    "text[]": ["{a}", "{a,b}"], "int4range": ["empty", "[1,5)"], "int4multirange": ["{}", "{[1,2),[4,5)}"],
    "bit(2)": ["01", "10"], "varbit": ["", "0", "00"], "inet": ["10.0.0.1", "::1"], "cidr": ["10.0.0.0/8", "::/0"],
    "macaddr": ["08:00:2b:01:02:03", "08:00:2b:01:02:04"], "pg_lsn": ["0/1", "1/0"], "tsvector": ["a b", "a:1"],
    "tsquery": ["a & b", "!a"], "money": ["1", "2.5"], "mood": ["sad", "glad"], "positive": ["1", "2"],
    "pair": ["(1,a)", "(,)", "(1,)"], "mood[]": ["{sad}", "{}"]}
WITHOUT_EQUALITY = {
    "json": ['{"a":  1}', "[]"], "json[]": ["{1}", "{}"], "xml": ["<a/>", "b"], "jsonpath": ["$.a", "$[0]"],
    "point": ["(1,2)", "(0,0)"], "box": ["(1,1),(0,0)", "(3,3),(2,2)"], "circle": ["<(0,0),1>", "<(1,1),1>"],
    "line": ["{1,2,3}", "{0,1,0}"], "lseg": ["(0,0),(1,1)", "(0,0),(2,2)"], "path": ["(0,0),(1,1)", "[(0,0),(2,2)]"],
    "polygon": ["(0,0),(1,1),(1,0)", "(0,0),(2,2),(2,0)"], "pg_snapshot": ["1:2:", "1:5:3"],
    "document": ["{}", "1"], "tagged": ["(1,{})", "(2,)"]}
VALUES = {**WITH_EQUALITY, **WITHOUT_EQUALITY}


@dataclass
class Value:
    sql: str
    type: str


class Grouping:
    def __init__(self, rng: random.Random) -> None:
        self.rng = rng
        self.pick = rng.choice
        self.key: list[str] = []  # the primary key of the table "wide"
        self.columns = {"id": "int", "n": "int", "s": "text", **{f"c{i}": t for i, t in enumerate(VALUES)}}
        self.view: list[Value] = []

    def chance(self, p: float) -> bool:
        return self.rng.random() < p

    def types(self) -> list[str]:
        return ["CREATE TYPE mood AS ENUM ('sad', 'glad');", "CREATE DOMAIN positive AS int CHECK (VALUE > 0);",
                "CREATE DOMAIN document AS json;", "CREATE TYPE pair AS (n int, s text);",
                "CREATE TYPE tagged AS (n int, doc json);"]

    def tables(self) -> list[str]:
        self.key = self.pick([["id"], ["id"], ["n", "id"]])
        columns = ", ".join(f"{name} {type_}" for name, type_ in self.columns.items())
        rows = []
        for i in range(12):
            values = [self.pick(["a", "A", "b"])] + [self.pick(choices) for choices in VALUES.values()]
            literals = ", ".join("NULL" if self.chance(0.15) else f"'{v}'" for v in values)
            rows.append(f"({i}, {self.rng.randint(0, 3)}, {literals})")
        definition, self.view = self.derived()
        return ["DROP TABLE IF EXISTS wide, child CASCADE;",
                f"CREATE TABLE wide ({columns}, PRIMARY KEY ({', '.join(self.key)}));",
                f"INSERT INTO wide VALUES {', '.join(rows)};",
                "CREATE TABLE child AS SELECT g % 15 AS parent, g % 4 AS k FROM generate_series(3, 25) g;",
                f"CREATE VIEW computed AS {definition};"]

    def stored(self, alias: str) -> list[Value]:
        names = ["id", "n", "s"] + self.rng.sample(list(self.columns)[3:], 4)
        return [Value(f"{alias}.{name}", self.columns[name]) for name in names]

    def compute(self, v: Value) -> Value:
        """An expression over the value, or the value itself."""
        x = v.sql
        forms = [v, Value(f"({x})::text", "text"), Value(f"({x} IS NULL)", "bool"),
                 Value(f"coalesce({x}, {x})", v.type), Value(f"(SELECT {x})", v.type),
                 Value(f"({x} IS NOT NULL AND length(({x})::text) > 1)", "bool")]
        if v.type == "int":
            forms += [Value(f"({x} + 1)", "int"), Value(f"({x} % 2)", "int"), Value(f"({x} = 1 OR {x} = 2)", "bool"),
                      Value(f"CASE WHEN {x} > 1 THEN {x} END", "int"), Value("(3 + 4)", "int")]
        if v.type == "text":
            forms += [Value(f"lower({x})", "text"), Value(f'({x} COLLATE "C")', "text"), Value(f"length({x})", "int")]
        return self.pick(forms)

    def derived(self) -> tuple[str, list[Value]]:
        values = [self.compute(v) for v in self.stored("w")]
        targets = ", ".join(f"{v.sql} AS d{i}" for i, v in enumerate(values))
        rest = self.pick(["", "", "", " WHERE w.n < 3", " OFFSET 0", ", child WHERE parent = w.id"])
        return f"SELECT {targets} FROM wide w{rest}", [Value(f"r.d{i}", v.type) for i, v in enumerate(values)]

    def use(self, v: Value) -> str:
        """What a select list may make of a grouped value."""
        x = v.sql
        forms = [x, x, self.compute(v).sql] if is_column(v) else [x, f"({x})::text"]
        if v.type == "text":
            forms.append(f'{x} COLLATE "C"')
        if v.type in WITH_EQUALITY or v.type in ("int", "text"):
            forms.append(f"rank() OVER (ORDER BY {x})")
        if is_column(v):
            forms += [f"(SELECT {x})", f"(SELECT count(*) FROM child z WHERE z.k = length({x}::text))",
                      f"(SELECT y FROM (SELECT (SELECT {x}) y) z)", f"(SELECT max({x}::text))",
                      f"ARRAY(SELECT {x}::text UNION SELECT 'x' ORDER BY 1)"]
        return self.pick(forms)

    def condition(self, v: Value) -> str:
        x = v.sql
        forms = [f"{x} IS NOT NULL", f"(count(*) > 1 OR {x} IS NULL)"] + [x, f"NOT {x}"] * 2 * (v.type == "bool")
        if is_column(v):
            forms += [f"EXISTS (SELECT FROM child z WHERE z.k < length({x}::text))",
                      f"count(*) IN (SELECT z.k FROM child z WHERE {x} IS NOT NULL)",
                      f"(SELECT count(*) FROM child z WHERE {x} IS NULL AND z.k = 1) = 0"]
        return self.pick(forms)

    def source(self) -> tuple[str, str, list[Value]]:
        """A WITH clause, an entry of FROM that is named r, and its columns."""
        definition, values = self.derived()
        return self.pick([
            ("", "wide r", self.stored("r")), ("", "wide r", self.stored("r")), ("", "computed r", self.view),
            ("", f"({definition}) r", values), ("", f"(SELECT * FROM ({definition}) i) r", values),
            (f"WITH r AS {self.pick(['', 'MATERIALIZED '])}({definition}) ", "r", values)])

    def query(self) -> str:
        head, source, values = self.source()
        by_key = source == "wide r" and self.chance(0.7)
        if self.chance(0.4):
            kind = self.pick(["", "LEFT ", "RIGHT ", "FULL "])
            source += f" {kind}JOIN child c ON c.parent::text = {values[0].sql}::text"
        keys = [v if self.chance(0.7) else self.compute(v) for v in self.rng.sample(values, self.pick([1, 2, 3]))]
        keys = [k for k in keys if k.type not in WITHOUT_EQUALITY]
        clause = ", ".join(k.sql for k in keys)
        # PostgreSQL 15 may compute a repeated expression again, also for the sets that leave it out.
        if keys and all(map(is_column, keys)) and self.chance(0.3):
            clause = f"{self.pick(['ROLLUP', 'CUBE'])} ({clause})"
        if by_key:
            clause = ", ".join([f"r.{name}" for name in self.key] + [clause] * bool(keys))
            keys += values
        targets = [self.use(self.pick(keys)) for _ in range(3 if keys else 0)] + ["count(*)"]
        if by_key and self.chance(0.2):
            targets.append(self.pick(["r", "r.*", "to_json(r.s)"]))
        having = f" HAVING {self.condition(self.pick(keys))}" if keys and self.chance(0.4) else ""
        grouped = f"{head}SELECT {', '.join(targets)} FROM {source} GROUP BY {clause or '()'}{having}"
        return f'SELECT count(*), md5(string_agg(q::text, \'\' ORDER BY q::text COLLATE "C")) FROM ({grouped}) q;'


def is_column(v: Value) -> bool:
    """Only a key that is a column may be named in a sub-query."""
    return v.sql.startswith("r.")

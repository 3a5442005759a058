"""The arguments of large_arguments.py: for each type small values that make much work, and large ones."""

import itertools
from typing import Any, NamedTuple

import psycopg2

from edge_values import VALUES

# Beside those of edge_values.py.
AWKWARD = {
    "int2": ["1"],
    "int4": ["1", "30", "32000", "100000", "50000000", "2147483647", "-100000"],
    "int8": ["1", "32000", "50000000", "9223372036854775807"],
    "text": ["a", "", "a*b|a", "(a*)*\\1b", "(a{200}){200}", "%a_%b", "g", "hex", "base64", "escape", "UTF8", "LATIN1",
             "GB18030", "sha512", "aes", "NFKD", "%1$999999s" * 50, "$2a$13$" + "a" * 22, "pg_class", "SELECT", "day",
             "UTC", "999D9", "default", "MaxFragments=99", "[]"],
    "numeric": ["0.5", "1.0000001", "1e131071", "1e-16383", "5999", "2147483647"],
    "_int4": ["{2000,2000}", "{1}"],
    "_text": ["{a}", "{0}", "{a,b}"],
    "_float4": ["{0.1,0.2,0.4,1}"], "_float8": ["{0.5}"], "_char": ["{a}"],
    "jsonb": ['"all"'],
    "jsonpath": ["$.**", "$.**.**.**", "$[*] ? (@ == $[*])", '$.** ? (@ like_regex "a*b|(a*)\\\\1c")', "$.keyvalue()"],
    "interval": ["1 microsecond", "1000 years"],
    "regconfig": ["english", "simple"], "regdictionary": ["english_stem", "unaccent"], "regclass": ["pg_class"],
    "xml": ["<a/>"], "pg_snapshot": ["1:9:3"], "txid_snapshot": ["1:9:3"], "aclitem": ["=r/postgres"],
    "_aclitem": ["{=r/postgres}"], "earth": ["(6378168,0,0)"], "pair": ["(a,{1})"], "mood": ["ok"],
}
# Types of variable length that have only small values, or none that a client can write.
ALWAYS_SMALL = {"inet", "cidr", "earth", "pg_node_tree", "int4range", "int8range", "daterange", "tsrange", "tstzrange"}
# What follows a letter in the texts on which collations and case mappings work hardest.
MARKS = ["\u0301\u0316", "\u0f71", "\u0f73", "\u0307\u0316", "\u0307" * 30 + "a", "\u0e01\u0e32", "\u30a2\u30fc",
         "\ufdfa", "\u03a3\u0301", "\u1000\u103a", "0", " "]


def repeated(size: int, piece: str, before: str = "", after: str = "") -> str:
    return f"'{before}' || repeat('{piece}', {size // len(piece.encode())}) || '{after}'"


def large_texts(size: int) -> dict[str, list[str]]:
    """By type, expressions for the text of values of about so many bytes. The second nearly occurs in the first."""
    def of(piece: str, before: str = "", after: str = "", most: int = size) -> str:
        return repeated(min(size, most), piece, before, after)

    def joined(item: str, bytes_each: int, before: str = "", after: str = "", most: int = size, by: str = ",") -> str:
        return (f"(SELECT '{before}' || string_agg({item}, '{by}') || '{after}' "
                f"FROM generate_series(1, {min(size, most) // bytes_each}) g)")

    def array(item: str, bytes_each: int) -> str:
        return joined(item, bytes_each, "{", "}")

    json = [joined("g::text", 8, "[", "]"), joined("(-g)::text", 8, "[", "]"),
            joined("format('\"%s\":%1$s', g)", 18, "{", "}"), joined("format('[%s]', g)", 10, "[", "]"),
            of("a", '"', '"'), f"repeat('[', 500) || {of('1,', '', '1')} || repeat(']', 500)",
            of("1e9999,", "[", "1]", 7_000)]
    points = "format('(%s,%s)', g, g % 7)"
    words = joined("'w' || g", 8, by=" ")
    texts = [of("a"), of("a", "", "b", size // 2), of("äß漢 "), of(" "), of("9"), of(MARKS[0], "a"), of(MARKS[1], "a"),
             of("%_"), of("a."), of("(a)|"), of("\\\\"), of("("), of("a & "), of("a "), of("<a "), of('"'), of("\n"),
             of("a-"), of("a,"), json[0], words, array("g::text", 8), joined("chr(g % 50000 + 200)", 4, "[", "]")]
    numbers = [of("9", most=131_000), of("7", "1.", most=16_000), of("3", most=60_000)]
    values = {
        "text": texts, "cstring": texts[:6], "varchar": texts[:4], "bpchar": texts[:4], "citext": texts[:7],
        "refcursor": texts[:2], "bytea": [*texts[:3], of("\\001")], "json": json, "jsonb": json,
        "xml": [of("<a/>"), joined("format('a%s=\"\"', g)", 11, "<a ", "/>", by=" "), of("&amp;")],
        "hstore": [joined("g || '=>' || g", 20), joined("-g || '=>' || g", 20), of("a", "a=>")],
        "jsonpath": [of("1,", "$[", "1]", 50_000), of("a", '$."', '"', 900_000)],
        "numeric": numbers, "numrange": [f"'[0,' || {n} || ']'" for n in numbers],
        "bit": [of("0"), of("0", "", "1", size // 2), of("10")],
        "_int4": [array("g::text", 4), array("(-g)::text", 4), of("1,", "{", "1}")],
        "_text": [array("g::text", 7), array("(-g)::text", 7), of("a,", "{", "a}"), of("a", "{", "}")],
        "_numeric": [array("g || '.5'", 7), of("1e100000,", "{", "1}", 200)],
        "_float8": [array("(1.0 / g)::text", 9)],
        "int2vector": [of("1 ")], "oidvector": [of("1 ")],
        "pg_snapshot": [joined("g::text", 8, "1:99999999:")],
        "polygon": [joined(points, 16, "(", ")"), joined(points, 16, "(", ")", 20_000)],
        "path": [joined(points, 16, "[", "]"), joined(points, 16, "(", ")", 20_000)],
        "tsvector": [joined("'w' || g || ':' || g % 16000 + 1", 16, most=900_000, by=" "),
                     joined("'w' || g", 8, most=900_000, by=" "),
                     joined("format('w%s:%s', g % 999, g % 16000 + 1)", 8, by=" ")],
        "tsquery": [joined("'w' || g", 16, by=" | "), joined("'w:*'", 16, by=" & "), joined("'w' || g", 16, by=" <-> "),
                    joined("'w' || g", 8, most=24_000, by=" & "), of("a <-> ", "", "a", 18_000)],
        "ltree": [of("a.", "", "a", 130_000), of("a.", "", "b", 65_000), joined("g::text", 6, most=390_000, by=".")],
        "lquery": [of("*.a.", "", "b", 130_000), of("a|", "", "b", 65_000), of("a%@*{0,}.", "", "b", 500_000)],
        "ltxtquery": [of("b | ", "", "b", 60_000), of("a%@* & ", "", "b", 100_000)],
        "query_int": [joined("(-g)::text", 4, most=60_000, by="|"), joined("g::text", 4, most=60_000, by="&")],
        "cube": [of("1,", "", "1", 198)],
        "pair": [of("a", "(", ",)"), joined("g::text", 8, '(a,"{', '}")')],
    }
    values["varbit"], values["txid_snapshot"] = values["bit"], values["pg_snapshot"]
    bounds = {"int4": "{}", "int8": "{}", "num": "{}", "date": "date '2000-01-01' + {}"}
    bounds["ts"] = bounds["tstz"] = "timestamp '2000-01-01' + ({}) * interval '1 s'"
    for name, bound in bounds.items():
        pairs = [(bound.format(f"4 * g + {n}"), bound.format(f"4 * g + {n + 1}")) for n in (0, 2)]
        values[name + "multirange"] = [array(f"format('[%s,%s)', {low}, {high})", 20) for low, high in pairs]
    return values


class Value(NamedTuple):
    type: str
    text: str  # an expression
    is_large: bool = False

    def __str__(self) -> str:
        return f'({self.text})::"{self.type}"'


def small_values(name: str) -> list[Value]:
    texts = AWKWARD.get(name, []) + VALUES.get(name, [])[1:][-3:] or ["{1}" if name[0] == "_" else "1"]
    return [Value(name, "'" + text.replace("'", "''") + "'") for text in texts]


class LargeValues:
    """Keeps them in tables, so that a call's time is its own."""

    def __init__(self, cursor: Any) -> None:
        self.cursor = cursor
        self.texts: dict[int, dict[str, list[str]]] = {}
        self.tables: dict[Value, str | None] = {}
        self.numbers = itertools.count()

    def of(self, name: str, size: int) -> list[Value]:
        """`text of T` is the type text, with what the input of T accepts."""
        if name.startswith("text of "):
            own = [v._replace(type="text") for v in self.of(name.removeprefix("text of "), size)]
            return own + self.of("text", size)
        if size not in self.texts:
            self.texts[size] = large_texts(size)
        texts = self.texts[size].get(name)
        if texts is None and name[0] == "_":
            texts = [f"array_fill({small_values(name[1:])[-1]}, ARRAY[{size // 64}])::text"]
        return [Value(name, text, True) for text in texts or []]

    def source(self, value: Value) -> str | None:
        """For FROM, with the column v. None: the type does not take a value of that size."""
        if not value.is_large:
            return f"(SELECT {value} AS v OFFSET 0)"
        if value.type.endswith("cstring"):  # no column has this type
            stored = self.source(value._replace(type=value.type.replace("cstring", "text")))
            return f'(SELECT v::"{value.type}" FROM {stored} OFFSET 0)' if stored else None
        if value not in self.tables:
            self.tables[value] = f"large_{next(self.numbers)}"
            try:
                self.cursor.execute(f"CREATE TABLE {self.tables[value]} AS SELECT {value} AS v")
            except psycopg2.Error as e:
                if e.pgcode[:2] not in ("53", "54"):
                    raise AssertionError(f"{value} is no value") from e
                self.tables[value] = None
        return self.tables[value]

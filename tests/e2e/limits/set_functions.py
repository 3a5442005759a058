#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""Every function that returns a set obeys quorate.max_statement_memory, in FROM and in a select list: it gives its
first row or 53200, and the node's resident memory stays within a small multiple of the limit.
"""

import itertools
import re
from pathlib import Path

from script import cluster, has_sanitizer, skip
from sessions import Error, Session

LIMIT_MB, GROWTH_MB_MAX = 2, 16
# By type, values below the limit that have very many parts. A function with no such argument has few rows.
LARGE = {
    "text": ["repeat('a ', 400000)"],
    "citext": ["repeat('a ', 400000)"],
    "json": ["'[' || repeat('{},', 300000) || '{}]'", "'{' || repeat('\"a\":1,', 150000) || '\"a\":1}'"],
    "jsonb": ["'[' || repeat('{},', 200000) || '{}]'",
              "(SELECT jsonb_object_agg(g, 0) FROM generate_series(1, 60000) g)::text",
              "repeat('[', 400) || '\"' || repeat('a', 60000) || '\"' || repeat(']', 400)"],
    "hstore": ["(SELECT string_agg(g || '=>1', ',') FROM generate_series(1, 60000) g)"],
    "tsvector": ["(SELECT string_agg(g::text, ' ') FROM generate_series(1, 60000) g)"],
    "_text": ["'{' || repeat('a,', 200000) || 'a}'"],
    "_int2": ["'{' || repeat('1,', 200000) || '1}'"],
    "_oid": ["'{' || repeat('1,', 150000) || '1}'"],
    "int2vector": ["repeat('1 ', 200000)"],
    "oidvector": ["repeat('1 ', 150000)"],
    "_aclitem": ["'{' || repeat('=arwdDxt/postgres,', 30000) || '=r/postgres}'"],
    "int4multirange": ["(SELECT range_agg(int4range(2 * g, 2 * g + 1)) FROM generate_series(1, 30000) g)::text"],
    "pg_snapshot": ["(SELECT '1:99999:' || string_agg(g::text, ',') FROM generate_series(1, 90000) g)"],
    "txid_snapshot": ["(SELECT '1:99999:' || string_agg(g::text, ',') FROM generate_series(1, 90000) g)"],
}
SMALL = {
    "text": ["' '", "'default'", "'g'"], "citext": ["' '"], "jsonb": ["'{}'"], "_text": ["'{}'"],
    "jsonpath": ["'$[*]'", "'strict $.**'"], "regconfig": ["'english'"], "oid": ["3722"], "bool": ["false"],
    "int4": ["1"], "pair": ["NULL"], "name": ["'none'"], "pg_lsn": ["NULL"],
}
CONCRETE = {"anyarray": "_int2", "anymultirange": "int4multirange", "anyelement": "pair"}
BOUNDED = {"int8", "numeric", "timestamp", "timestamptz", "interval", "regclass"}  # types without parts
# The rows of these do not come from the parts of an argument. That of ts_stat is a query.
BY_HAND = ["ts_stat('SELECT v0 FROM large_tsvector')", "ts_stat('SELECT v0 FROM large_tsvector', 'd')",
           "generate_series(1, 2000000000)", "large_set()"]

if has_sanitizer():
    skip("a sanitizer keeps freed memory")
node = cluster.start_single("--cores", 1)
session, process = Session(node.port), Path(f"/proc/{node.pid}")


def ok(text):
    answer = session(text)
    assert not isinstance(answer, Error), (text, answer)
    return answer


def megabytes(field):
    return int(re.search(field + r":\s*(\d+)", (process / "status").read_text())[1]) / 1024


def bounded(query):
    (process / "clear_refs").write_text("5")  # resets the peak
    before = megabytes("VmRSS")
    answer = session(query)
    growth = megabytes("VmHWM") - before
    assert growth < GROWTH_MB_MAX and answer != "XX000", (query, growth, answer)
    return answer


def calls(name, types):
    for at, large in enumerate(types):
        for i in range(len(LARGE.get(large, []))):
            choices = [[f"v{i}"] if k == at else [f"{v}::{t}" for v in SMALL.get(t, ["NULL"])]
                       for k, t in enumerate(types)]
            # Later arguments are patterns and options, which need no variety beside a large one.
            for arguments in itertools.islice(itertools.product(*choices), 3 if at < 2 else 1):
                yield f"{name}({', '.join(arguments)})", f"large_{large}"


ok("""CREATE EXTENSION citext; CREATE EXTENSION hstore; CREATE TYPE pair AS (a int, b int);
  CREATE FUNCTION large_set() RETURNS SETOF text LANGUAGE sql
    AS $$SELECT repeat('a', 1000) FROM generate_series(1, 30000)$$""")
for type_name, values in LARGE.items():
    columns = ", ".join(f"({value})::{type_name} AS v{i}" for i, value in enumerate(values))
    ok(f"CREATE TABLE large_{type_name} AS SELECT {columns}")
functions = ok("""SELECT pronamespace::regnamespace || '.' || proname, proname ~ 'to_recordset',
    (SELECT string_agg(typname, ' ' ORDER BY n)
     FROM unnest(proargtypes::oid[]) WITH ORDINALITY a (t, n) JOIN pg_type ON oid = t)
  FROM pg_proc WHERE proretset AND pronargs > 0 AND proname <> 'ts_stat' ORDER BY 1, 3""")
ok(f"ALTER ROLE postgres SET quorate.max_statement_memory = '{LIMIT_MB}MB'")
session = Session(node.port)

answers = []
for function, needs_columns, type_names in functions:
    argument_types = [CONCRETE.get(t, t) for t in type_names.split()]
    unknown = set(argument_types) - LARGE.keys() - SMALL.keys() - BOUNDED
    assert not unknown, f"{function} needs a sample of {unknown}"
    for call, table in calls(function, argument_types):
        definition = " AS (a int)" if needs_columns == "t" else ""
        answers.append(bounded(f"SELECT 1 FROM {table}, {call}{definition} LIMIT 1"))
        answers.append(bounded(f"SELECT FROM (SELECT {call} FROM {table}) s LIMIT 1"))
for call in BY_HAND:
    bounded(f"SELECT 1 FROM {call} LIMIT 1")
assert answers.count("53200") > 20 and answers.count([["1"]]) > 20, answers

# These compute only the rows that are read.
for call in ("ts_parse('default', v0)", "ts_debug(v0)", "string_to_table(v0, ' ')"):
    assert bounded(f"SELECT 1 FROM large_text, {call} LIMIT 1") == [["1"]], call
# Each of these sets is below the limit, but one statement keeps them all.
one = "regexp_split_to_table(repeat('a ', 30000), ' {}')"
assert bounded(f"SELECT 1 FROM {one.format('')} LIMIT 1") == [["1"]]
many = ", ".join(one.format("|" + "x" * i) for i in range(1, 60))
assert bounded(f"SELECT {many} LIMIT 1") == "53200"
ok("ALTER ROLE postgres RESET quorate.max_statement_memory")

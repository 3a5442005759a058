"""Prints SQL for a table with a column of each type: `create`, or `insert N` for rows with ids from N."""

import sys

from edge_values import EXTENSIONS, VALUES

# query_int has no binary form.
TYPES = {f'"{name}"': values for name, values in VALUES.items() if "query_int" not in name} | {
    "mood": ["low", "so so"],
    "mood[]": ['{low,"so so"}'],
    "positive": ["1"],
    "pair": ["(low,)", '(,"{1,2}")'],
    "text": ["tab\t, line\n, \\N and \\."],
}


def literal(text: str) -> str:
    return "'" + text.replace("'", "''") + "'"


if sys.argv[1] == "create":
    print(*(f"CREATE EXTENSION {name};" for name in EXTENSIONS))
    print("CREATE TYPE mood AS ENUM ('low', 'so so');")
    print("CREATE DOMAIN positive int CHECK (VALUE > 0); CREATE TYPE pair AS (m mood, n int[]);")
    columns = ", ".join(f"c{n} {name}" for n, name in enumerate(TYPES))
    print(f"CREATE TABLE every_type (id int PRIMARY KEY, {columns})")
else:
    for row in range(max(map(len, TYPES.values()))):
        fields = ",".join(literal(values[row]) if row < len(values) else "NULL" for values in TYPES.values())
        print(f"INSERT INTO every_type VALUES ({int(sys.argv[2]) + row},{fields});")

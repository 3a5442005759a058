"""psycopg 3: text and binary values, pipelines, COPY, server-side cursors and type look-up."""
import datetime
import decimal
import ipaddress
import uuid

import psycopg
from psycopg.types.composite import CompositeInfo, register_composite
from psycopg.types.enum import EnumInfo
from psycopg.types.json import Jsonb
from psycopg.types.range import Range, RangeInfo

VALUES = [True, 7, 2**40, 1.5, decimal.Decimal("12.340"), "żółw", b"\0\xff", uuid.UUID(int=5), [[1, None], [3, 4]],
          datetime.date(2020, 2, 29), datetime.time(1, 2, 3), datetime.timedelta(days=1, seconds=5),
          datetime.datetime(2020, 1, 1, tzinfo=datetime.timezone.utc), Jsonb({"a": [1]}),
          ipaddress.ip_network("10.0.0.0/8"), Range(datetime.date(2020, 1, 1), None)]

with psycopg.connect(autocommit=True) as db:
    for value in VALUES:
        (text,), (binary,) = db.execute("SELECT %t", [value]), db.execute("SELECT %b", [value], binary=True)
        print(*text, *binary)
    db.execute("CREATE TABLE item (id int PRIMARY KEY, name varchar(20), price numeric(6, 2))")
    db.cursor().executemany("INSERT INTO item VALUES (%s, %s, %s)", [(i, f"n{i}", i / 4) for i in range(10)])
    print([tuple(column) for column in db.execute("SELECT * FROM item").description or []])
    try:
        with db.pipeline():
            for i in (20, 1, 21):
                db.execute("INSERT INTO item VALUES (%s)", [i])
    except psycopg.errors.UniqueViolation as error:
        print(error.diag.table_name, error.diag.constraint_name, error.diag.message_detail)
    with db.cursor().copy("COPY item (id, name) FROM STDIN (FORMAT BINARY)") as copy:
        copy.set_types(["int4", "text"])
        copy.write_row((30, "copied"))
    with db.cursor().copy("COPY (SELECT * FROM item WHERE id > 8 ORDER BY id) TO STDOUT") as copy:
        print(list(copy.rows()))
    with db.transaction():
        with db.transaction(force_rollback=True):
            db.execute("DELETE FROM item")
        with db.cursor("items", scrollable=True) as cursor:
            cursor.execute("SELECT id FROM item WHERE id > %s ORDER BY id", [2])
            print(cursor.fetchmany(3))
            cursor.scroll(-2)
            print(cursor.fetchall())
    db.execute("CREATE TYPE mood AS ENUM ('sad', 'glad'); CREATE TYPE pair AS (a int, b text)")
    mood, span, pair = EnumInfo.fetch(db, "mood"), RangeInfo.fetch(db, "int4range"), CompositeInfo.fetch(db, "pair")
    assert mood and span and pair
    print(mood.labels, span.subtype_oid)
    register_composite(pair, db)
    print(db.execute("SELECT (1, 'x y')::pair", binary=True).fetchone())

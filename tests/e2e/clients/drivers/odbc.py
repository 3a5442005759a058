"""psqlODBC through pyodbc: parameters, statement-level rollback, escapes and catalog functions."""
import datetime
import decimal
import os

import pyodbc


def show(rows, columns=None):
    for row in rows:
        print(*row[:columns], sep="|")


db = pyodbc.connect(driver="PostgreSQL Unicode", server=os.environ["PGHOST"], port=os.environ["PGPORT"],
                    database=os.environ["PGDATABASE"], uid=os.environ["PGUSER"], UseDeclareFetch=1, Fetch=2)
cursor = db.cursor()
cursor.execute("""CREATE TABLE item (id serial PRIMARY KEY, name varchar(20) UNIQUE, price numeric(6, 2),
                                     made timestamp, raw bytea, parent int REFERENCES item)""")
cursor.executemany("INSERT INTO item (name, price, made, raw) VALUES (?, ?, ?, ?)",
                   [(f"ż{i}", decimal.Decimal(i) / 4, datetime.datetime(2020, 1, i), b"\0\xff") for i in range(1, 6)])
try:
    cursor.execute("INSERT INTO item (id) VALUES (?)", 1)
except pyodbc.IntegrityError as error:
    print(error.args[0])
db.commit()
show(cursor.execute("SELECT *, {fn length(name)} FROM item WHERE made > {d '2020-01-01'} ORDER BY id"))
show(cursor.tables(schema="public"))
show(cursor.columns("item"), 18)  # the driver's own columns follow, with object ids
show(cursor.primaryKeys("item"))
show(cursor.foreignKeys("item"))
show(cursor.statistics("item"), 10)
db.close()

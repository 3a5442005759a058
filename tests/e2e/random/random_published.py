#!/usr/bin/env python3
"""Prints random transactions on the tables of random_published.sh. Some break a constraint.

    random_published.py SEED COUNT
"""

import random
import sys

rng = random.Random(int(sys.argv[1]))
TABLES = ["keyed", "heap", "filtered", "parted", "woven", "beside", "long_keys", "computed", "apart"]


def statement(t: str) -> str:
    n, step = rng.randrange(20), rng.choice([1, 3, 7, 19])
    some = rng.choice([f"id = {n}", f"id % 3 = {n % 3}", f"u = {n}"])
    insert = (f"INSERT INTO {t} SELECT g, (g * {step} + {n}) % 20, 'new' FROM generate_series({n // 2}, {n}) g "
              "ON CONFLICT DO NOTHING")
    column = rng.choice(["u", "u", "id"])
    permute = f"UPDATE {t} SET {column} = -1 - {column}; UPDATE {t} SET {column} = ({n} - {column} * {step}) % 20"
    return rng.choice([insert, insert, insert, permute, permute, f"DELETE FROM {t} WHERE {some}",
                       f"UPDATE {t} SET v = nullif('{n}', '0') WHERE {some}",
                       f"SAVEPOINT s; DELETE FROM {t}; ROLLBACK TO s",
                       f"TRUNCATE {t}" if n < 5 else f"UPDATE {t} SET u = {n} WHERE id = {step}"])


for _ in range(int(sys.argv[2])):
    tables = rng.sample(TABLES, 2)
    print("BEGIN;", *(statement(rng.choice(tables)) + ";" for _ in range(rng.randint(1, 5))), "COMMIT;")
    if rng.random() < 0.05:
        print(f"ALTER TABLE {tables[0]} ALTER v TYPE text USING v || '';")

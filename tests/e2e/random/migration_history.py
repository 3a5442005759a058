"""Draws the statements of one migration history. It reads PostgreSQL's catalog as it goes, so most of them fit.

No answer may depend on the order in which a statement visits rows. Columns whose names begin with `s` are filled by
sequences or by chance: no condition reads them, and only whether they are null is compared.
"""

import json
import random
from dataclasses import dataclass
from typing import Callable, Iterator, Optional, Protocol, Sequence, TypeVar

T = TypeVar("T")
Statements = Iterator[str]

SET_UP = ["CREATE SCHEMA other", "SET search_path = public, other, moved",
          "CREATE COLLATION natural_order (provider = icu, locale = 'und-u-kn')",
          "CREATE FUNCTION shout(text) RETURNS text LANGUAGE sql AS 'SELECT upper($1)'"]
COLLATIONS = ['"C"', '"en-x-icu"', "natural_order"]
LEVELS = ["READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"]
NUMBERS = ["smallint", "integer", "bigint", "numeric"]
TEXTS = ["text", "character varying"]
TYPES = ["int", "int", "bigint", "numeric(12,2)", "text", "text", "varchar(20)", "boolean", "date", "jsonb", "int[]"]
BOUNDS = {
    "r": ["FROM (MINVALUE) TO (8)", "FROM (8) TO (16)", "FROM (16) TO (40)", "FROM (40) TO (MAXVALUE)"],
    "l": ["IN (0)", "IN (1)", "IN (2, 3)"],
    "h": [f"WITH (MODULUS 2, REMAINDER {i})" for i in range(2)],
}
ACTIONS = ["CASCADE", "CASCADE", "SET NULL", "NO ACTION"]
# Quorate allows what PostgreSQL refuses with these: DDL beside deferred checks, and a new label in its own block.
ONLY_POSTGRES_REFUSES = ("55006", "55P04")

CATALOG = """
SELECT json_build_array((SELECT json_agg(json_build_array(relname, relkind, relispopulated,
  (SELECT inhparent::regclass FROM pg_inherits WHERE inhrelid = c.oid AND c.relispartition),
  (SELECT partstrat FROM pg_partitioned_table WHERE partrelid = c.oid),
  (SELECT json_agg(json_build_array(attname,
      (SELECT CASE typtype WHEN 'd' THEN typbasetype ELSE oid END::regtype FROM pg_type WHERE oid = atttypid),
      attgenerated <> '', atthasdef OR attidentity <> '',
      (SELECT confrelid::regclass FROM pg_constraint
       WHERE conrelid = c.oid AND contype = 'f' AND conkey[1] = attnum ORDER BY oid LIMIT 1)) ORDER BY attnum)
   FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped),
  (SELECT json_agg(json_build_array(indexrelid::regclass, pg_get_indexdef(indexrelid, 1, true),
      pg_get_expr(indpred, indrelid), pg_get_indexdef(indexrelid) LIKE '%USING gin%') ORDER BY indexrelid)
   FROM pg_index WHERE indrelid = c.oid),
  (SELECT json_agg(json_build_array(conname, contype) ORDER BY oid) FROM pg_constraint
   WHERE conrelid = c.oid AND conparentid = 0)) ORDER BY relname)
  FROM pg_class c WHERE oid >= 16384 AND relkind IN ('r', 'p', 'm', 'v') AND pg_table_is_visible(oid)),
 (SELECT json_agg(typname ORDER BY typname) FROM pg_type
  WHERE oid >= 16384 AND typname ~ '^(enum|domain|pair)[0-9]+$'))"""


@dataclass
class Column:
    name: str
    type: str  # of a domain, its base
    generated: bool
    has_default: bool
    references: Optional[str]

    @property
    def masked(self) -> bool:
        return self.name.startswith("s")


@dataclass
class Index:
    name: str
    first_key: str
    predicate: Optional[str]
    gin: bool


@dataclass
class Relation:
    name: str
    kind: str
    populated: bool
    parent: Optional[str]
    strategy: Optional[str]
    columns: list[Column]
    indexes: list[Index]
    constraints: list[tuple[str, str]]

    def row(self) -> str:
        """An expression for what is compared of a row."""
        return "ROW(" + ", ".join(c.name + " IS NULL" * c.masked for c in self.columns) + ")::text"


@dataclass
class Catalog:
    relations: list[Relation]
    types: list[str]

    @staticmethod
    def parse(answer: str) -> "Catalog":
        relations, types = json.loads(answer)
        return Catalog([Relation(name, kind, populated, parent, strategy, [Column(*c) for c in columns],
                                 [Index(*i) for i in indexes or []], constraints or [])
                        for name, kind, populated, parent, strategy, columns, indexes, constraints in relations or []],
                       types or [])


class Reference(Protocol):
    """PostgreSQL, after all statements that were drawn so far."""

    def catalog(self) -> Catalog: ...

    def in_block(self) -> bool: ...

    def in_failed_block(self) -> bool: ...

    def would_fail(self, statement: str) -> Optional[str]: ...


class NothingFits(Exception):
    pass


def literal(type_name: str, n: int) -> str:
    if type_name == "boolean":
        return "true" if n % 2 else "false"
    if type_name in ("date", "timestamp without time zone"):
        return f"'2020-01-{n % 28 + 1:02}'"
    if type_name == "jsonb":
        return f"'[{n % 3}, {n}]'"
    if type_name in ("int[]", "integer[]"):
        return f"'{{{n % 3},{n}}}'"
    if type_name == "uuid":
        return f"'{abs(n):032x}'"
    if type_name.startswith("enum"):
        return f"'{'abc'[n % 3]}'"
    if type_name.startswith("pair"):
        return f"'({n},x)'"
    return f"'{n}'"


class History:
    def __init__(self, seed: int, reference: Reference) -> None:
        self.random = random.Random(seed)
        self.reference = reference
        self.names = 0
        self.ids = 0
        self.large = self.random.random() < 0.02
        changes: list[tuple[int, Callable[[], Statements]]] = [
            (9, self.create_table), (3, self.create_partitioned), (34, self.alter_table), (8, self.create_index),
            (3, self.change_index), (5, self.truncate), (4, self.reindex), (4, self.create_as), (3, self.drop),
            (3, self.rename), (3, self.copy_and_swap), (7, self.change_partitions), (6, self.change_type),
            (5, self.change_view), (2, self.change_schema), (4, self.change_key), (3, self.add_foreign_key),
            (5, self.change_inheritance), (5, self.follow_recipe)]
        # Each history favors some kinds, so that rare ones meet each other.
        self.weights = [weight * self.random.choice([0.3, 1, 1, 4]) for weight, _ in changes]
        self.changes = [change for _, change in changes]

    # Choices

    def chance(self, share: float) -> bool:
        return self.random.random() < share

    def maybe(self, text: str, share: float = 0.3) -> str:
        return text if self.chance(share) else ""

    def pick(self, choices: Sequence[T]) -> T:
        if not choices:
            raise NothingFits
        return self.random.choice(choices)

    def name(self, prefix: str) -> str:
        self.names += 1
        return f"{prefix}{self.names}"

    def unused_number(self) -> int:
        self.names += 1
        return self.names * 10000

    def relations(self, kinds: str = "rp") -> list[Relation]:
        return [r for r in self.reference.catalog().relations if r.kind in kinds]

    def table(self, kinds: str = "rp") -> Relation:
        """Partitions are many, and are chosen less often."""
        return self.pick([r for r in self.relations(kinds) for _ in range(1 if r.parent else 5)])

    def table_name(self) -> str:
        """Names come back after their table was dropped."""
        taken = {r.name for r in self.relations("rpmv")}
        return self.pick([f"t{i}" for i in range(40) if f"t{i}" not in taken][:2])

    def column(self, table: Relation, types: Sequence[str] = ()) -> Column:
        return self.pick([c for c in table.columns
                          if c.name != "id" and not c.masked and (not types or c.type in types)])

    def type(self) -> str:
        return self.pick(TYPES + 3 * self.reference.catalog().types)

    def value(self, type_name: str) -> str:
        return literal(type_name, self.random.randrange(1, 200))

    def condition(self, table: Relation) -> str:
        some = self.random.randint(0, self.ids)
        column = self.pick([c for c in table.columns if not c.masked])
        return self.pick([f"id % 2 = {some % 2}", f"id % 3 = {some % 3}", f"id > {some}", f"id <= {some}",
                          f"id IN (SELECT min(id) FROM {table.name})", f"{column.name} IS NULL",
                          f"{column.name} < {self.value(column.type)}"])

    # Rows

    def cell(self, column: Column) -> str:
        if column.name == "id":
            self.ids += 1
            return str(self.random.randint(1, self.ids) if self.chance(0.04) else self.ids)
        if column.generated or column.has_default and (column.masked or self.chance(0.4)):
            return "DEFAULT"
        if column.masked:
            return literal(column.type, -self.unused_number())
        if column.references and self.chance(0.95):
            return f"(SELECT {self.pick(['min', 'max'])}(id) FROM {column.references})"
        return "NULL" if self.chance(0.07) else self.value(column.type)

    def insert(self, table: Relation) -> str:
        rows = ["(" + ", ".join(map(self.cell, table.columns)) + ")" for _ in range(self.random.randint(1, 4))]
        return f"INSERT INTO {table.name} VALUES {', '.join(rows)}"

    def fill(self, name: str) -> Statements:
        yield self.insert(self.pick([r for r in self.relations() if r.name == name]))

    def write(self) -> Statements:
        table = self.table()
        kind = self.random.randrange(20)
        if self.large and kind < 3:
            first = self.unused_number()
            columns = [c for c in table.columns if c.name == "id" or not c.has_default and not c.masked]
            values = ["n" if c.type in NUMBERS + TEXTS and not c.references else self.cell(c) for c in columns]
            yield (f"INSERT INTO {table.name} ({', '.join(c.name for c in columns)}) SELECT {', '.join(values)} "
                   f"FROM generate_series({first}, {first + self.pick([300, 5000])}) n")
        elif kind < 8:
            yield self.insert(table)
        elif kind < 9:
            row = ", ".join(str(self.random.randint(0, self.ids)) if c.name == "id" else self.cell(c)
                            for c in table.columns)
            column = self.pick([c for c in table.columns if c.name != "id" and not c.masked and not c.generated])
            yield (f"INSERT INTO {table.name} VALUES ({row}) ON CONFLICT (id) "
                   f"DO UPDATE SET {column.name} = excluded.{column.name}")
        elif kind < 14:
            column = self.column(table)
            counted = column.type in NUMBERS + TEXTS and not column.references and not column.generated
            value = f"id + {self.unused_number()}" if counted and self.chance(0.5) else self.cell(column)
            yield f"UPDATE {table.name} SET {column.name} = {value} WHERE {self.condition(table)}"
        elif kind < 15:
            self.ids += 1
            yield f"UPDATE {table.name} SET id = {self.ids} WHERE id IN (SELECT min(id) FROM {table.name})"
        elif kind < 17:
            yield f"DELETE FROM {table.name} WHERE {self.condition(table)} RETURNING {table.row()}"
        else:
            yield f"SELECT {table.row()} FROM {table.name}" + self.maybe(f" WHERE {self.condition(table)}", 0.5)

    # Tables

    def new_column(self, references: bool = True) -> str:
        kind, name, type_name = self.random.randrange(16), self.name("c"), self.type()
        if kind < 2:
            return self.name("s") + " " + self.pick([
                "serial", "bigserial UNIQUE", "int GENERATED ALWAYS AS IDENTITY",
                "bigint GENERATED BY DEFAULT AS IDENTITY", "uuid DEFAULT gen_random_uuid()"])
        if kind < 3:
            return f"{name} int DEFAULT (random() * 0)::int + {self.random.randrange(9)}"
        if kind < 5:
            return name + self.pick([" bigint GENERATED ALWAYS AS (id * 2) STORED",
                                     " text GENERATED ALWAYS AS ('g' || id::text) STORED"])
        if kind < 7 and references and self.relations():
            return f"{name} int {self.references()}"
        if kind < 11:
            return f"{name} {type_name} DEFAULT {self.value(type_name)}" + self.maybe(" NOT NULL", 0.5)
        return f"{name} {type_name}" + self.maybe(" UNIQUE", 0.15)

    def references(self) -> str:
        return (f"REFERENCES {self.table().name} (id) ON DELETE {self.pick(ACTIONS)} ON UPDATE {self.pick(ACTIONS)}"
                + self.maybe(" DEFERRABLE INITIALLY DEFERRED", 0.15))

    def create_table(self) -> Statements:
        name, temporary = self.table_name(), self.chance(0.12)
        key = self.pick([" PRIMARY KEY"] * 8 + ["", " NOT NULL", " UNIQUE", " PRIMARY KEY DEFERRABLE"])
        columns = ", ".join(self.new_column(not temporary) for _ in range(self.random.randint(1, 3)))
        if temporary:
            yield (f"CREATE TEMP TABLE {name} (id int{key}, {columns})"
                   + self.pick(["", "", " ON COMMIT DELETE ROWS", " ON COMMIT DROP"]))
        else:
            yield (f"CREATE{self.maybe(' UNLOGGED', 0.05)} TABLE {name} (id int{key}, {columns})"
                   + self.maybe(" WITH (interleave = g)", 0.12))
        if self.chance(0.9):
            yield from self.fill(name)

    def create_as(self) -> Statements:
        source, name = self.table("rpmv"), self.table_name()
        rest = f"FROM {source.name}" + self.maybe(f" WHERE {self.condition(source)}")
        yield self.pick([f"CREATE TABLE {name} AS SELECT * {rest}" + self.maybe(" WITH NO DATA", 0.1),
                         f"CREATE TABLE {name} AS SELECT * {rest}", f"CREATE TEMP TABLE {name} AS SELECT * {rest}",
                         f"SELECT * INTO {name} {rest}"])
        if self.chance(0.5):
            yield f"ALTER TABLE {name} ADD PRIMARY KEY (id)"

    def copy_and_swap(self) -> Statements:
        table, name = self.table("r"), self.name("copy")
        columns = ", ".join(c.name for c in table.columns if not c.generated and not (c.masked and c.has_default))
        yield f"CREATE TABLE {name} (LIKE {table.name} INCLUDING ALL)"
        yield f"INSERT INTO {name} ({columns}) SELECT {columns} FROM {table.name}"
        yield self.pick([f"DROP TABLE {table.name} CASCADE", f"ALTER TABLE {table.name} RENAME TO {self.name('old')}"])
        yield f"ALTER TABLE {name} RENAME TO {table.name}"

    def drop(self) -> Statements:
        names = sorted({self.table().name for _ in range(self.pick([1, 1, 2]))})
        yield self.pick([f"DROP TABLE {', '.join(names)}" + self.maybe(" CASCADE", 0.7)] * 9 + ["DISCARD TEMP"])
        yield from self.create_table()

    def truncate(self) -> Statements:
        tables = [self.table() for _ in range(self.pick([1, 1, 2]))]
        # A sequence that another table uses too would give duplicates, and which ones is not fixed.
        masked = [c.name for r in self.relations() for c in r.columns if c.masked]
        restart = self.maybe(" RESTART IDENTITY") if len(masked) == len(set(masked)) else ""
        yield f"TRUNCATE {', '.join(t.name for t in tables)}{restart}" + self.maybe(" CASCADE", 0.5)
        yield from self.fill(tables[0].name)

    def rename(self) -> Statements:
        one, other, spare = self.table().name, self.table().name, self.table_name()
        yield f"ALTER TABLE {one} RENAME TO {spare}"
        if one != other:
            yield f"ALTER TABLE {other} RENAME TO {one}"
            yield f"ALTER TABLE {spare} RENAME TO {other}"

    def change_schema(self) -> Statements:
        yield self.pick([f"ALTER TABLE {self.table().name} SET SCHEMA {self.pick(['other', 'other', 'public'])}"] * 6
                        + ["ALTER SCHEMA other RENAME TO moved", "ALTER SCHEMA moved RENAME TO other",
                           "DROP SCHEMA other CASCADE"])
        yield "CREATE SCHEMA IF NOT EXISTS other"

    # ALTER TABLE

    def alter_table(self) -> Statements:
        table = self.table()
        if self.chance(0.08):
            yield f"ALTER TABLE {table.name} " + self.pick([
                f"RENAME {self.column(table).name} TO {self.name('c')}",
                f"RENAME CONSTRAINT {self.pick(table.constraints)[0]} TO {self.name('k')}"])
            return
        forms = ([self.add_column] * 5 + [self.alter_type] * 6 + [self.add_constraint] * 3
                 + [self.alter_column, self.change_constraint, self.drop_column] * 2
                 + [self.alter_identity, self.alter_storage])
        actions = [self.pick(forms)(table) for _ in range(self.pick([1, 1, 1, 1, 2, 3]))]
        yield f"ALTER TABLE {table.name} {', '.join(actions)}"

    def add_column(self, table: Relation) -> str:
        return "ADD " + self.new_column()

    def drop_column(self, table: Relation) -> str:
        return "DROP " + self.pick([c.name for c in table.columns if c.name != "id"]) + self.maybe(" CASCADE", 0.5)

    def alter_type(self, table: Relation) -> str:
        column = self.pick(table.columns)
        if column.name == "id":
            return f"ALTER id TYPE {self.pick(['int', 'bigint', 'numeric'])}" + self.maybe(" USING id + 1", 0.15)
        if column.masked:
            return f"ALTER {column.name} TYPE {self.pick(['bigint', 'text'])}"
        other = self.type()
        choices = ["text", "varchar(40)", f"int USING length({column.name}::text)", "bigint USING id * 3",
                   f"jsonb USING jsonb_build_array(1, {column.name})", "int[] USING ARRAY[1, id]",
                   f"{other} USING {self.value(other)}::{other}"]
        if column.type in NUMBERS:
            choices += ["int", "bigint", "bigint", "smallint", "numeric", "numeric(14,2)", "numeric(9,1)"]
        if column.type in TEXTS:
            choices += ["varchar(2)", "varchar(60)", "varchar", f"int USING {column.name}::int"]
            choices += [f"text COLLATE {collation}" for collation in COLLATIONS]
        if column.type == "date":
            choices += ["timestamp"] * 4
        if column.type == "timestamp without time zone":
            choices += ["timestamp(3)", "timestamp(6)"] * 2
        return f"ALTER {column.name} TYPE {self.pick(choices)}"

    def alter_column(self, table: Relation) -> str:
        column = self.column(table)
        return f"ALTER {column.name} " + self.pick(
            ["DROP EXPRESSION"] * 5 * column.generated
            + ["SET NOT NULL", "SET NOT NULL", "DROP NOT NULL", "DROP DEFAULT", "SET STATISTICS 50",
               f"SET DEFAULT {self.value(column.type)}", f"SET DEFAULT {self.value(column.type)}"])

    def alter_identity(self, table: Relation) -> str:
        name = self.pick([c.name for c in table.columns if c.masked])
        return f"ALTER {name} " + self.pick([
            "DROP IDENTITY IF EXISTS", "SET GENERATED BY DEFAULT", f"RESTART WITH {self.unused_number() * 100}",
            "SET INCREMENT BY 2", "DROP DEFAULT",
            f"ADD GENERATED BY DEFAULT AS IDENTITY (START WITH {self.unused_number() * 100})"])

    def alter_storage(self, table: Relation) -> str:
        hints = ["SET UNLOGGED", "SET LOGGED", "REPLICA IDENTITY FULL", "OWNER TO postgres"]
        # Only PostgreSQL refuses it for a partitioned table (docs/sql/differences.md).
        hints.append("SET WITHOUT CLUSTER" if table.strategy is None else "OWNER TO postgres")
        return self.pick(hints + ["SET (interleave = g)", "SET (interleave = h)", "RESET (interleave)"] * 3)

    def add_constraint(self, table: Relation) -> str:
        column = self.column(table)
        return "ADD " + self.maybe(f"CONSTRAINT {self.name('k')} ", 0.5) + self.pick([
            f"UNIQUE ({column.name})" + self.maybe(" DEFERRABLE", 0.2), f"UNIQUE ({column.name}, id)",
            f"UNIQUE NULLS NOT DISTINCT ({column.name})", "UNIQUE (id)",
            f"CHECK ({column.name} <> {self.value(column.type)})" + self.maybe(" NOT VALID"),
            f"CHECK (id <> {self.random.randint(0, self.ids + 5)})" + self.maybe(" NOT VALID")])

    def change_constraint(self, table: Relation) -> str:
        name, kind = self.pick(table.constraints)
        return self.pick([f"DROP CONSTRAINT {name}" + self.maybe(" CASCADE")] * 2
                         + [f"VALIDATE CONSTRAINT {name}"] * 2 * (kind in "cf")
                         + [f"ALTER CONSTRAINT {name} {self.maybe('NOT ')}DEFERRABLE"] * (kind == "f"))

    def change_key(self) -> Statements:
        table = self.table()
        drop = [f"DROP CONSTRAINT {name} CASCADE" for name, kind in table.constraints if kind == "p"]
        column, index = self.column(table).name, self.name("i")
        add = self.pick(["ADD PRIMARY KEY (id)", f"ADD PRIMARY KEY (id, {column})", f"ADD PRIMARY KEY ({column}, id)",
                         f"ADD {self.name('s')} serial PRIMARY KEY", *[f"ADD PRIMARY KEY USING INDEX {index}"] * 4])
        if "USING" in add:
            yield f"CREATE UNIQUE INDEX {index} ON {table.name} ({self.pick(['id', f'{column}, id', column])})"
        for actions in [", ".join([*drop, add])] if self.chance(0.4) else [*drop, add]:
            yield f"ALTER TABLE {table.name} {actions}"
        yield from self.fill(table.name)

    def add_foreign_key(self) -> Statements:
        table, references = self.table(), self.references()
        column = self.column(table, NUMBERS).name
        if self.chance(0.8):
            yield f"UPDATE {table.name} SET {column} = (SELECT max(id) FROM {references.split()[1]})"
        yield (f"ALTER TABLE {table.name} ADD CONSTRAINT {self.name('k')} FOREIGN KEY ({column}) {references}"
               + self.maybe(" NOT VALID"))

    # Indexes

    def create_index(self) -> Statements:
        table = self.table("rpm")
        # A query can be led to an index only by its first key.
        leading = {index.first_key for index in table.indexes}
        column = self.pick([c for c in table.columns if c.name not in leading])
        head = f"INDEX {self.name('i')} ON {table.name}"
        if column.type in ("jsonb", "integer[]") and self.chance(0.7):
            yield f"CREATE {head} USING gin ({column.name})"
            return
        if column.type in (*NUMBERS, *TEXTS) and self.chance(0.15):
            yield f"CREATE {head} USING {self.pick(['hash', 'brin'])} ({column.name})"
            return
        keys = [column.name] * 3 + [f"{column.name} DESC", f"{column.name} NULLS FIRST, id", f"{column.name}, id DESC"]
        if not column.masked:
            keys += [f"({column.name} + 1)"] * (column.type in NUMBERS)
            if column.type in TEXTS:
                keys += [f"lower({column.name})", f"shout({column.name})",
                         f"{column.name} COLLATE {self.pick(COLLATIONS)}"]
        yield (f"CREATE {self.maybe('UNIQUE ', 0.25)}{head} ({self.pick(keys)})"
               + self.maybe(f" INCLUDE ({self.pick(table.columns).name})", 0.2) + self.maybe(" WHERE id % 2 = 0", 0.2))

    def change_index(self) -> Statements:
        table = self.table("rpm")
        name = self.pick(table.indexes).name
        yield self.pick([f"DROP INDEX {name}", f"DROP INDEX {name}", f"ALTER INDEX {name} RENAME TO {self.name('i')}",
                         f"ALTER INDEX {name} ALTER 1 SET STATISTICS {self.random.randrange(-1, 9)}",
                         f"ALTER TABLE {table.name} ADD UNIQUE USING INDEX {name}"])

    def reindex(self) -> Statements:
        table = self.table("rpm")
        yield self.pick([f"REINDEX TABLE {table.name}", f"ANALYZE {table.name}"]
                        + [f"REINDEX INDEX {index.name}" for index in table.indexes[-1:]])

    # Recipes that avoid a long lock

    def follow_recipe(self) -> Statements:
        table, name = self.table("r"), self.name("k")
        column, alter = self.column(table), f"ALTER TABLE {table.name}"
        kind = self.random.randrange(4)
        if kind < 2:
            # The check may prove that there is no null, or just miss it.
            present = f"{column.name} IS NOT NULL"
            check = self.pick([present, present, f"NOT {column.name} IS NULL AND id > 0", f"{present} OR id > 0",
                               f"{column.name} = {column.name}"])
            yield f"{alter} ADD CONSTRAINT {name} CHECK ({check}) NOT VALID"
            if self.chance(0.6):
                yield f"UPDATE {table.name} SET {column.name} = {self.value(column.type)} WHERE {column.name} IS NULL"
            if self.chance(0.8):
                yield f"{alter} VALIDATE CONSTRAINT {name}"
            last = [f"ALTER {column.name} SET NOT NULL", f"DROP CONSTRAINT {name}"]
            for actions in [", ".join(last)] if self.chance(0.3) else last:
                yield f"{alter} {actions}"
        elif kind == 2:
            yield f"CREATE INDEX CONCURRENTLY ON {table.name} ({column.name}, id)"
        else:
            verb = self.pick(["DROP", "REINDEX"])
            yield f"{verb} INDEX CONCURRENTLY {self.pick(table.indexes).name}"

    # Inheritance

    def change_inheritance(self) -> Statements:
        parent, name = self.table("r"), self.table_name()
        # Quorate refuses to add a serial column to a parent (docs/sql/inheritance.md), so the child does not stay.
        if self.chance(0.5):
            yield f"CREATE TABLE {name} ({self.name('c')} {self.type()}) INHERITS ({parent.name})"
            yield from self.fill(name)
        else:
            yield f"CREATE TABLE {name} (LIKE {parent.name} INCLUDING GENERATED INCLUDING CONSTRAINTS)"
            yield from self.fill(name)
            yield f"ALTER TABLE {name} INHERIT {parent.name}"
        column = self.column(parent)
        yield f"UPDATE {parent.name} SET {column.name} = {self.value(column.type)} WHERE {self.condition(parent)}"
        yield f"ALTER {self.pick(['TABLE', 'TABLE', 'TABLE ONLY'])} {parent.name} " + self.pick([
            f"ADD {self.name('c')} int DEFAULT 7", f"DROP {column.name}", f"RENAME {column.name} TO {self.name('c')}",
            f"ALTER {column.name} TYPE text USING {column.name}::text", f"ALTER {column.name} SET NOT NULL",
            "ADD CHECK (id > 0)"])
        yield f"DELETE FROM {parent.name} WHERE id % 5 = 1"
        yield f"ALTER TABLE {name} NO INHERIT {parent.name}"

    # Partitions

    def create_partitioned(self) -> Statements:
        name, strategy = self.table_name(), self.pick("rrlh")
        by = {"r": "RANGE (id)", "l": "LIST ((id % 4))", "h": "HASH (id)"}[strategy]
        key = self.maybe(" PRIMARY KEY", 0.8) if strategy != "l" else ""
        columns = f"id int{key}, {self.name('c')} {self.type()}, {self.new_column()}"
        yield f"CREATE TABLE {name} ({columns}) PARTITION BY {by}"
        bounds = [f"FOR VALUES {bound}" for bound in self.random.sample(BOUNDS[strategy], 2)]
        for bound in bounds if strategy == "h" or self.chance(0.3) else [bounds[0], "DEFAULT"]:
            yield f"CREATE TABLE {self.name('p')} PARTITION OF {name} {bound}"
        yield from self.fill(name)

    def check_on_id(self) -> str:
        """One that may imply a bound, or just miss it."""
        low, high = sorted(self.random.sample([0, 7, 8, 15, 16, 17, 39, 40, 41, 100000], 2))
        return self.maybe("id IS NOT NULL AND ", 0.7) + self.pick([
            f"id >= {low} AND id < {high}", f"id BETWEEN {low} AND {high}", f"(id < {low} OR id >= {high})",
            f"id > {low}", f"NOT id >= {high}", f"id % 4 IN ({low % 4}, {high % 4})", f"id % 4 <> {low % 4}"])

    def change_partitions(self) -> Statements:
        parent, name = self.table("p"), self.name("p")
        bound = self.pick([f"FOR VALUES {b}" for b in BOUNDS[parent.strategy or ""]] + ["DEFAULT"])
        attach = f"ALTER TABLE {parent.name} ATTACH PARTITION"
        kind = self.random.randrange(6)
        if kind == 0:
            yield f"CREATE TABLE {name} PARTITION OF {parent.name} {bound}" + self.maybe(" WITH (interleave = g)")
        elif kind == 1:
            yield f"CREATE TABLE {name} PARTITION OF {parent.name} {bound} PARTITION BY HASH (id)"
            yield f"CREATE TABLE {self.name('p')} PARTITION OF {name} FOR VALUES WITH (MODULUS 1, REMAINDER 0)"
        elif kind == 2:
            yield f"CREATE TABLE {name} (LIKE {parent.name} INCLUDING GENERATED INCLUDING CONSTRAINTS)"
            yield from self.fill(name)
            if self.chance(0.6):
                yield f"ALTER TABLE {name} ADD CHECK ({self.check_on_id()})" + self.maybe(" NOT VALID", 0.1)
            yield f"{attach} {name} {bound}"
        else:
            name = self.pick([r.name for r in self.relations() if r.parent == parent.name])
            # PostgreSQL would drop these keys of the referring table's partitions (docs/sql/differences.md).
            if self.reference.would_fail(f"""DO $$ BEGIN ASSERT NOT EXISTS (
                    SELECT FROM pg_constraint c JOIN pg_constraint p ON p.oid = c.conparentid
                    WHERE c.confrelid = '{name}'::regclass AND p.confrelid = c.confrelid); END $$""") == "P0004":
                raise NothingFits
            yield f"ALTER TABLE {parent.name} DETACH PARTITION {name}" + self.maybe(" CONCURRENTLY", 0.5)
            yield from self.pick([self.write, self.alter_table, self.reindex])()
            for bound in [f"FOR VALUES {b}" for b in BOUNDS[parent.strategy or ""]] + ["DEFAULT"]:
                if not self.reference.would_fail(f"{attach} {name} {bound}"):
                    yield f"{attach} {name} {bound}"
                    break

    # Types and views

    def change_type(self) -> Statements:
        types = self.reference.catalog().types
        if not types or self.chance(0.2):
            kind = self.pick(["enum", "domain", "pair"])
            name = self.name(kind)
            yield {"enum": f"CREATE TYPE {name} AS ENUM ('a', 'b', 'c')",
                   "pair": f"CREATE TYPE {name} AS (x int, y text)",
                   "domain": f"CREATE DOMAIN {name} AS int" + self.maybe(" CHECK (VALUE <> 0)", 0.5)}[kind]
            yield (f"ALTER TABLE {self.table().name} ADD {self.name('c')} {name}"
                   + self.maybe(f" DEFAULT {self.value(name)}", 0.7))
            return
        name = self.pick(types)
        kind = name.rstrip("0123456789")
        changes = {
            "enum": [f"ADD VALUE '{self.name('l')}'" + self.maybe(" BEFORE 'b'", 0.5), "RENAME VALUE 'c' TO 'z'",
                     "RENAME VALUE 'z' TO 'c'"],
            "pair": ["ADD ATTRIBUTE z int", "RENAME ATTRIBUTE x TO w", "DROP ATTRIBUTE z"],
            "domain": [f"ADD CHECK (VALUE <> {self.random.randrange(200)})" + self.maybe(" NOT VALID"), "SET NOT NULL",
                       "DROP NOT NULL", "SET DEFAULT 5", "ADD CHECK (VALUE < 100)", f"DROP CONSTRAINT {name}_check"],
        }[kind] * 2 + [f"RENAME TO {self.name(kind)}", "SET SCHEMA other"]
        word = "DOMAIN" if kind == "domain" else "TYPE"
        yield f"DROP {word} {name} CASCADE" if self.chance(0.12) else f"ALTER {word} {name} {self.pick(changes)}"

    def change_view(self) -> Statements:
        views = self.relations("mv")
        if not views or self.chance(0.25):
            table = self.table()
            kind = self.pick(["MATERIALIZED VIEW"] * 3 + ["VIEW"])
            yield (f"CREATE {kind} {self.table_name()} AS SELECT id, {self.column(table).name} FROM {table.name}"
                   + self.maybe(" WHERE id % 3 <> 0"))
            return
        view = self.pick(views)
        kind = "MATERIALIZED VIEW" if view.kind == "m" else "VIEW"
        yield self.pick([f"DROP {kind} {view.name} CASCADE", f"ALTER {kind} {view.name} RENAME TO {self.table_name()}"]
                        + [f"REFRESH {kind} {view.name}" + self.maybe(" WITH NO DATA", 0.1)] * 5 * (view.kind == "m")
                        + [f"REFRESH {kind} CONCURRENTLY {view.name}"] * bool(view.indexes))

    # The history

    def step(self) -> Statements:
        """A write or a change, which may take several statements."""
        for _ in range(20):
            drawn = False
            try:
                change = self.random.choices(self.changes, self.weights)[0]
                for statement in self.write() if self.chance(0.45) else change():
                    state = self.reference.would_fail(statement)
                    if state in ONLY_POSTGRES_REFUSES or state and self.chance(0.85):
                        break
                    drawn = True
                    yield statement if state else self.wrapped(statement)
                    if self.reference.in_failed_block():
                        return
            except NothingFits:
                pass
            if drawn:
                return

    def wrapped(self, statement: str) -> str:
        """Migrations also come inside routines and as several statements in one message."""
        if not statement.startswith(("ALTER TABLE", "CREATE", "TRUNCATE", "DROP")) or self.chance(0.92):
            return statement
        return self.pick([f"DO $$BEGIN {statement}; END$$", f"SELECT 1; {statement}", f"{statement}; SELECT 1",
                          f"DO $$BEGIN {statement}; RAISE 'undo'; EXCEPTION WHEN raise_exception THEN NULL; END$$"])

    def block(self) -> Statements:
        yield "BEGIN" + self.maybe(f" ISOLATION LEVEL {self.pick(LEVELS)}", 0.7)
        savepoints: list[str] = []
        for _ in range(self.random.randint(2, 7)):
            if self.chance(0.2):
                savepoints.append(self.name("point"))
                yield f"SAVEPOINT {savepoints[-1]}"
            yield from self.step()
            if self.chance(0.03):
                yield self.pick(["SELECT 1 / 0", "SELECT * FROM missing", "SET CONSTRAINTS ALL IMMEDIATE"])
            if savepoints and (self.reference.in_failed_block() or self.chance(0.25)):
                del savepoints[self.random.randrange(len(savepoints)) + 1:]
                yield f"ROLLBACK TO {savepoints[-1]}"
            elif self.reference.in_failed_block():
                break
            elif savepoints and self.chance(0.15):
                yield f"RELEASE {savepoints.pop()}"
            elif self.chance(0.03):
                savepoints.clear()
                yield self.pick(["COMMIT AND CHAIN", "ROLLBACK AND CHAIN"])
        yield "COMMIT" if self.chance(0.85) else "ROLLBACK"

    def statements(self) -> Statements:
        yield f"SET default_transaction_isolation = '{self.pick(LEVELS).lower()}'"
        while len(self.relations()) < 2:
            try:
                yield from self.create_table()
            except NothingFits:
                pass
        for _ in range(self.random.randint(6, 12)):
            yield from self.block() if self.chance(0.6) else self.step()

"""Draws a schedule: a few sessions whose statements collide on a few rows.

Each row has a `tag` that never changes and a `version` that each UPDATE raises. Each write returns the tags of its
rows first, so the answers alone say what the tables must hold in the end. No schema change alters any row.
"""

import random
from dataclasses import dataclass
from typing import Callable

LEVELS = ["read committed", "repeatable read", "serializable"]
SESSIONS = 4
VARIANTS = ["plain", "restricted", "partitioned", "triggered"]
ROWS = """INSERT INTO team VALUES (1, true), (2, true), (3, false);
INSERT INTO account VALUES (1, 1, 100, 1, 0), (2, 2, 100, 1, 0), (3, 3, 100, 2, 0), (4, 4, 100, 3, 0);
INSERT INTO stay VALUES (15, '[2,4)', 0), (16, '[6,8)', 0);
INSERT INTO entry VALUES (11, 1, 0), (12, 2, 0)"""
FIRST_TAGS = {"account": ["1", "2", "3", "4"], "entry": ["11", "12"], "stay": ["15", "16"]}
TABLES = {"account": "SELECT tag, version, id, coins, team FROM account",
          "entry": "SELECT tag, version, account FROM entry", "team": "SELECT id, open FROM team",
          "audit": "SELECT tag FROM audit", "stay": "SELECT tag, version, lower(hours), upper(hours) FROM stay"}


def tables(variant: str) -> list[str]:
    columns = "id int PRIMARY KEY, tag int NOT NULL, coins int NOT NULL, team int, version int NOT NULL"
    action = "" if variant == "restricted" else " ON DELETE CASCADE ON UPDATE CASCADE"
    statements = ["CREATE TABLE team (id int PRIMARY KEY, open bool NOT NULL)", "CREATE TABLE audit (tag int)",
                  f"CREATE TABLE account ({columns})" + " PARTITION BY RANGE (id)" * (variant == "partitioned")]
    if variant == "partitioned":
        statements += ["CREATE TABLE account_low PARTITION OF account FOR VALUES FROM (MINVALUE) TO (3)",
                       "CREATE TABLE account_high PARTITION OF account DEFAULT"]
    if variant == "triggered":
        statements += ["CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql "
                       "AS $$BEGIN INSERT INTO audit VALUES (NEW.tag); RETURN NEW; END$$",
                       "CREATE TRIGGER note BEFORE UPDATE ON account FOR EACH ROW EXECUTE FUNCTION note()"]
    return statements + [
        f"CREATE TABLE entry (tag int PRIMARY KEY, account int REFERENCES account{action}, version int NOT NULL)",
        "CREATE TABLE stay (tag int PRIMARY KEY, hours int4range, version int, EXCLUDE USING gist (hours WITH &&))",
        "CREATE INDEX ON account (team)", "CREATE INDEX ON entry (account)",
        "CREATE VIEW solvent AS SELECT * FROM account WHERE coins >= 50"]


@dataclass(frozen=True, eq=False)
class Step:
    session: int
    sql: str
    many_rows: bool = False  # it may lock several rows

    @property
    def is_ddl(self) -> bool:
        return self.sql.startswith(("ALTER", "CREATE", "DROP", "REINDEX", "LOCK"))

    @property
    def writes(self) -> bool:
        return self.sql.startswith(("INSERT", "UPDATE", "DELETE"))


@dataclass
class Schedule:
    variant: str
    level: str
    steps: list[Step]

    def has(self, text: str) -> bool:
        return any(text in step.sql for step in self.steps)

    @property
    def has_ddl(self) -> bool:
        return any(step.is_ddl for step in self.steps)

    def with_steps(self, steps: list[Step]) -> "Schedule":
        """Blocks that stay open get a COMMIT."""
        last = {step.session: step.sql for step in steps if step.sql in ("BEGIN", "COMMIT", "ROLLBACK")}
        return Schedule(self.variant, self.level, steps + [Step(s, "COMMIT") for s in last if last[s] == "BEGIN"])

    def spec(self) -> str:
        """As a script for PostgreSQL's isolationtester."""
        lines = ["setup {", *(f"  {s};" for s in tables(self.variant) + ROWS.split(";\n")), "}",
                 "teardown { DROP TABLE team, audit, account, entry, stay CASCADE; DROP FUNCTION IF EXISTS note; }"]
        for session in sorted({step.session for step in self.steps}):
            lines += [f"session s{session}", f"setup {{ SET default_transaction_isolation = '{self.level}'; }}"]
            lines += [f"step n{i} {{ {step.sql}; }}" for i, step in enumerate(self.steps) if step.session == session]
        lines += ["session observer", *(f"step {name} {{ {query} ORDER BY 1; }}" for name, query in TABLES.items())]
        return "\n".join([*lines, " ".join(["permutation", *(f"n{i}" for i in range(len(self.steps))), *TABLES]), ""])


class Drawing:
    def __init__(self, seed: int) -> None:
        self.random = random.Random(seed)
        self.pick = self.random.choice
        self.numbers = 20
        self.hot = self.random.sample([1, 2, 3, 4], self.pick([1, 2, 2, 3]))
        self.many_rows = False
        # A schedule has few kinds of statements, so that each pair of kinds meets often.
        optional: list[Callable[[], str]] = [self.change_key, self.delete, self.insert, self.upsert, self.lock_row,
                                             self.child, self.move, self.advisory, self.take_job]
        self.kinds = [self.withdraw, self.withdraw, self.read] + 2 * self.random.sample(optional, self.pick([1, 2, 3]))
        # SKIP LOCKED and NOWAIT show each lock that is held longer than in PostgreSQL.
        self.savepoints = self.take_job not in self.kinds and self.random.random() < 0.2
        if self.take_job in self.kinds:
            self.kinds = [k for k in self.kinds if k not in (self.upsert, self.insert, self.child)]

    def number(self) -> int:
        self.numbers += 1
        return self.numbers

    def rows(self) -> str:
        one = self.pick(self.hot)
        if self.random.random() < 0.75:
            return self.pick([f"a.id = {one}", f"a.id = {one}", f"a.tag = {one}"])
        self.many_rows = True
        return self.pick([f"a.team = {self.pick([1, 2])}", f"a.id <= {one}", "a.coins >= 50"])

    def guard(self) -> str:
        return self.pick([
            "", "", " AND a.team IN (SELECT id FROM team WHERE open)",
            " AND (a.team IS NULL OR a.team IN (SELECT id FROM team WHERE open))",
            " AND (SELECT count(*) FROM team t WHERE t.id = a.team AND NOT t.open) = 0",
            " AND NOT EXISTS (SELECT FROM team t WHERE t.id = a.team AND NOT t.open)"])

    @staticmethod
    def update(change: str, condition: str, table: str = "account", source: str = "") -> str:
        return (f"UPDATE {table} a SET {change}, version = version + 1{source} WHERE {condition} "
                "RETURNING a.tag, a.id, a.coins")

    def withdraw(self) -> str:
        amount = self.pick([30, 60, 80])
        change, condition = f"coins = coins - {amount}", f"{self.rows()} AND coins >= {amount}"
        if self.random.random() < 0.15:
            return self.update(change, f"{condition} AND t.id = a.team AND t.open", source=" FROM team t")
        return self.update(change, condition + self.guard(), self.pick(["account"] * 5 + ["solvent"]))

    def move(self) -> str:
        if self.random.random() < 0.3:
            return f"UPDATE team SET open = NOT open WHERE id = {self.pick([1, 2, 3])}"
        return self.update(f"team = {self.pick([1, 2, 3])}", self.rows() + self.guard())

    def change_key(self) -> str:
        return self.update(f"id = {self.number()}", f"a.{self.pick(['id', 'tag'])} = {self.pick(self.hot)}")

    def delete(self) -> str:
        condition = self.rows() + self.pick(["", " AND coins >= 50"]) + self.guard()
        return f"DELETE FROM account a WHERE {condition} RETURNING tag"

    def insert(self, conflict: str = "") -> str:
        key = self.pick(self.hot + [5, 5, 6])
        return f"INSERT INTO account AS a VALUES ({key}, {self.number()}, 100, 1, 0){conflict} RETURNING tag, version"

    def upsert(self) -> str:
        return self.insert(" ON CONFLICT (id) DO " + self.pick(
            ["NOTHING", "UPDATE SET coins = a.coins + 5, version = a.version + 1"]))

    def child(self) -> str:
        parent, tag = self.pick(self.hot), self.pick([11, 12])
        return self.pick([f"INSERT INTO entry VALUES ({self.number()}, {parent}, 0) RETURNING tag, version"] * 2 + [
            f"UPDATE entry SET account = {parent}, version = version + 1 WHERE tag = {tag} RETURNING tag",
            f"DELETE FROM entry WHERE tag = {tag} RETURNING tag"])

    def book(self) -> str:
        since, tag = self.random.randrange(12), self.pick([15, 16])
        hours = f"'[{since},{since + self.pick([1, 2, 4])})'"
        insert = f"INSERT INTO stay VALUES ({self.number()}, {hours}, 0)"
        return self.pick([insert, insert, insert + " ON CONFLICT DO NOTHING", f"DELETE FROM stay WHERE tag = {tag}",
                          f"UPDATE stay SET hours = {hours}, version = version + 1 WHERE tag = {tag}"]
                         ) + " RETURNING tag, version"

    def lock_row(self) -> str:
        mode = self.pick(["UPDATE", "UPDATE", "NO KEY UPDATE", "SHARE", "KEY SHARE"])
        source = self.pick(["", "", " LEFT JOIN team t ON t.id = a.team AND a.coins >= 50"])
        return (f"SELECT a.tag, a.coins{', t.open' * bool(source)} FROM account a{source} "
                f"WHERE {self.rows()}{self.pick(['', ' AND coins >= 50'])}{self.guard()} FOR {mode} OF a")

    def take_job(self) -> str:
        return self.pick([
            f"SELECT tag, coins FROM account a WHERE a.id = {self.pick(self.hot)} FOR UPDATE NOWAIT",
            self.update("coins = 0", f"id = (SELECT id FROM account a WHERE coins = 100{self.guard()} "
                        "ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED)")])

    def advisory(self) -> str:
        return f"SELECT pg_advisory_xact_lock{self.pick(['', '', '_shared'])}({self.pick([1, 2])})"

    def read(self) -> str:
        return self.pick(["SELECT tag, coins FROM account", "SELECT sum(coins) FROM solvent",
                          f"SELECT tag, coins FROM account WHERE id = {self.pick(self.hot)}",
                          "SELECT a.tag, e.tag FROM account a JOIN entry e ON e.account = a.id",
                          "SELECT tag FROM account WHERE team = 1"])

    def ddl(self) -> str:
        table = self.pick(["account", "entry"])
        return self.pick([
            "ALTER TABLE entry ALTER version TYPE bigint", f"REINDEX TABLE {table}",
            f"ALTER TABLE {table} ADD extra{self.number()} float8 DEFAULT random()",
            f"ALTER TABLE {table} ADD extra{self.number()} int", f"ALTER TABLE {table} ADD CHECK (version >= 0)",
            f"CREATE INDEX ON {table} (version)", f"LOCK TABLE {table} IN {self.pick(['SHARE', 'EXCLUSIVE'])} MODE"])

    def statement(self, session: int) -> Step:
        self.many_rows = False
        sql = "SELECT 1 / 0" if self.random.random() < 0.02 else self.pick(self.kinds)()
        return Step(session, sql, self.many_rows)

    def transaction(self, session: int, ddl: bool) -> list[Step]:
        body = [self.statement(session) for _ in range(self.pick([0, 0, 1] if ddl else [1, 1, 2, 2, 3]))]
        if ddl:
            body.insert(self.random.randint(0, len(body)), Step(session, self.ddl()))
        if len(body) == 1 and not body[0].sql.startswith("LOCK") and self.random.random() < 0.4:
            return body
        if self.savepoints and self.random.random() < 0.6:
            at = self.random.randrange(len(body))
            body[at:at + 1] = [Step(session, "SAVEPOINT p"), body[at], Step(session, "ROLLBACK TO p")]
        return [Step(session, "BEGIN"), *body, Step(session, self.pick(["COMMIT"] * 6 + ["ROLLBACK"]))]


def draw(seed: int, ddl: bool) -> Schedule:
    d = Drawing(seed)
    if ddl:
        d.kinds = [k for k in d.kinds if k not in (d.take_job, d.advisory)] + [d.child] * 3
    elif seed % 11 == 0:
        d.kinds = [d.book] * 5 + [d.withdraw]
    sessions = [[step for n in range(d.pick([1, 1, 2])) for step in d.transaction(s, ddl and s == n == 0)]
                for s in range(d.pick([2, 2, 3] if ddl else [2, 2, 3, 3, SESSIONS]))]
    turns = [s for s, steps in enumerate(sessions) for _ in steps]
    d.random.shuffle(turns)
    return Schedule(d.pick(VARIANTS), d.pick(LEVELS + LEVELS[:1] * 2), [sessions[s].pop(0) for s in turns])

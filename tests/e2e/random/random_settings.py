#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""Compares the settings of Quorate with those of PostgreSQL.

First every setting is described by both servers, and gets values of every form for its type. Then random histories
change a few settings each: by SET, SET LOCAL, set_config(), startup options, ALTER ROLE, ALTER DATABASE, the SET
clauses of functions and FROM CURRENT, among transactions, savepoints, errors, resets and new connections. After each
step both servers must show the same values and effects. Some histories end with a comparison of their dumps.

Quorate may refuse a value with 0A000, and may accept what is_tolerated() names. Either ends a history.
"""

import argparse
import random
import re
import subprocess
import sys
from dataclasses import dataclass, field
from typing import Any, Callable

from script import cluster, start_postgres
from sessions import Error, Session

SCHEMAS = ["Acme", "acme", "a b", "a,b", 'q"x', "user", "1", "é", "public", "tenant", "n" * 63]
SET_UP = ['CREATE ROLE boss LOGIN SUPERUSER', 'CREATE ROLE "Ann"', 'CREATE ROLE ann', 'CREATE ROLE "None"',
          'CREATE ROLE tenant LOGIN IN ROLE "Ann", "None"', "CREATE DATABASE histories OWNER tenant"]
TEXTS = {
    "search_path": [*SCHEMAS, "", "$user", '"Acme", acme', " ACME ,public", '"open', "a,,b", "pg_catalog", "n" * 70],
    "DateStyle": ["iso", "German", "SQL, DMY", "German, YMD", "ymd,german", "Postgres, Euro", "dmy", "US", "default",
                  "German, default", "default, sql", '"ISO", "YMD"', "iso, sql", "iso mdy", "iso,", "", "x"],
    "TimeZone": ["utc", "Europe/Berlin", "asia/tokyo", "-7", "5.5", "+05:30", "EST", "PST8PDT", "<+03>-3", "x", "200",
                 "INTERVAL '-08:00'", "interval '1 day'"],
    "application_name": ["", "App", "a, b", "it's", 'a"b', "a\\b", "é\t", "n" * 70],
    "client_encoding": ["utf8", "UNICODE", "Utf-8", "SQL_ASCII", "LATIN1", "x"],
    "default_text_search_config": ["simple", "pg_catalog.German", '"english"', "x"],
    "default_tablespace": ["", "pg_default", "x"],
    "temp_tablespaces": ["", "pg_default"],
    "restrict_nonsystem_relation_kind": ["", "foreign-table", "Foreign-Table", "x"],
    "plpgsql.extra_warnings": ["all", "none", "too_many_rows, shadowed_variables", "x"],
    "role": ["Ann", "ann", "None", "none", "tenant", "boss", "x"],
    "session_authorization": ["Ann", "tenant", "boss", "x"],
    "app.tenant": ["", "Acme", " a, B ", "it's", "007", "on", 'a"b', "a\\b", "é"],
}
FAVOURITES = [*["search_path"] * 4, *TEXTS, "IntervalStyle", "bytea_output", "extra_float_digits", "work_mem",
              "statement_timeout", "log_duration", "default_transaction_isolation", "default_transaction_read_only"]
# One of each context that a session cannot change.
FIXED = ["block_size", "huge_pages", "bgwriter_delay", "log_connections", "jit_debugging_support"]
# The catalog stores the value that these mean, because release 0.3 would read their text differently.
RESPELLED = re.compile(r"0\d|0x|\.\d+ ?[A-Za-z]")
# PostgreSQL shows what the operating system has, or asks it, or has the setting only in Debian's build.
OF_THE_SYSTEM = re.compile(r"tcp_|max_stack_depth|extension_destdir|server_version|output_plugin_libraries")
OBSERVED = """SELECT current_schemas(false), current_user, session_user, current_setting('is_superuser'),
  to_timestamp(1e9)::text, make_interval(1, 2, 0, 3, 4)::text, decode('41ff', 'hex')::text, (0.1::float8 * 3)::text,
  current_setting('transaction_isolation'), current_setting('transaction_read_only'),
  current_setting('transaction_deferrable')"""
STORED = """SELECT setdatabase <> 0, setrole::regrole::text, setconfig FROM pg_db_role_setting UNION ALL
  SELECT NULL, proname::text, proconfig FROM pg_proc WHERE proname IN ('f0', 'f1') ORDER BY 1, 2"""


class Difference(Exception):
    pass


class EndOfHistory(Exception):
    pass


@dataclass
class Setting:
    name: str
    kind: str = "string"
    context: str = "user"
    unit: str = ""
    low: str = ""
    high: str = ""
    choices: str = ""
    values: list[str] = field(default_factory=list)  # those that both servers treat alike
    valid: list[str] = field(default_factory=list)


def literal(text: str) -> str:
    return "'" + text.replace("'", "''") + "'"


def identifier(text: str) -> str:
    return '"' + text.replace('"', '""') + '"'


def is_tolerated(setting: str, refusal: Error) -> bool:
    """Whether PostgreSQL refuses something here that Quorate accepts (docs/sql/differences.md)."""
    if refusal.state == "42501":
        return any(part in refusal.message for part in ('"app.tenant"', '"plpgsql.', " to examine "))
    if refusal.state == "25001":
        return setting == "transaction_deferrable"
    return refusal.state == "22023" and '"lc_' in refusal.message


def candidates(s: Setting) -> list[str]:
    booleans = ["on", "OFF", "true", "False", "yes", "no", "1", "0", "t", "N", "of", "tru", "o", "2", "", " on"]
    if s.kind == "bool":
        return booleans
    if s.kind == "enum":
        choices = s.choices.split("|")
        return [*choices, choices[0].upper(), *booleans[:9], "debug", "info", "x", ""]
    if s.kind == "string":
        return TEXTS.get(s.name, ["", "C", "x"])
    numbers = [s.low, s.high, "-2", "0", "1", "+3", " 100 ", "2.5", "0.25", "1e3", "0100", "08", "0x100", "65536",
               "3000000000", "1e400", "nan", "Infinity", "", "x", "1x", "1 2"]
    sizes = ["1MB", "2048 kB", "1.5GB", "0.1GB", "100000B", "1mb"]
    times = ["90s", "120000ms", "1.51min", "0.33h", "1 d", "1500us", "0.5ms", "1S"]
    return numbers + (sizes + times[:1] if s.unit.endswith("B") else times + sizes[:1] if s.unit else ["1s"])


def same_answer(theirs: Any, ours: Any) -> bool:
    # An error of PostgreSQL names the setting as the statement spelled it.
    return repr(theirs).lower() == repr(ours).lower() if isinstance(theirs, Error) else repr(theirs) == repr(ours)


def must(session: Session, text: str) -> Any:
    answer = session(text)
    if isinstance(answer, Error):
        raise Difference(f"{text}: {answer}")
    return answer


def describe(theirs: Session, ours: Session, differences: list[str]) -> dict[str, Setting]:
    query = """SELECT name, vartype, context, unit, min_val, max_val, array_to_string(enumvals, '|')
               FROM pg_settings"""
    our_rows = {row[0]: row for row in must(ours, query)}
    settings = {name: Setting(name) for name in ("role", "session_authorization", "app.tenant")}
    for row in must(theirs, query):
        if OF_THE_SYSTEM.match(row[0]):
            continue
        if row[0] == "plpgsql.variable_conflict":
            row[2] = "user"  # Quorate has no GRANT SET with which others could get the right.
        if row != our_rows.get(row[0]):
            differences.append(f"pg_settings: PostgreSQL {row}, Quorate {our_rows.get(row[0])}")
        settings[row[0]] = Setting(*row)
    return settings


def try_values(theirs: Session, ours: Session, s: Setting, differences: list[str]) -> None:
    for value in candidates(s) if s.context in ("user", "superuser") else ["1"]:
        text = f"SELECT set_config({literal(s.name)}, {literal(value)}, true)"
        got = ours(text)
        if isinstance(got, Error) and got.state == "0A000":
            continue
        expected = theirs(text)
        if same_answer(expected, got):
            s.values.append(value)
            # A short timeout would end the history at a random step.
            if "timeout" in s.name and isinstance(got, list) and re.fullmatch(r"\d{1,4}ms|\ds", got[0][0]):
                s.values.pop()
            elif isinstance(got, list):
                s.valid.append(value)
        elif not (isinstance(expected, Error) and isinstance(got, list) and is_tolerated(s.name, expected)):
            differences.append(f"{text}: PostgreSQL {expected}, Quorate {got}")


def share_defaults(theirs: Session, ours: Session, settings: list[Setting]) -> None:
    """Gives new sessions of PostgreSQL the defaults of Quorate."""
    for s in settings:
        if s.context in ("user", "superuser") and "." not in s.name:
            [[default]] = must(ours, f"SHOW {identifier(s.name)}")
            if [[default]] != must(theirs, f"SHOW {identifier(s.name)}") and not s.name.startswith("transaction_"):
                must(theirs, f"ALTER SYSTEM SET {s.name} = {literal(default)}")
    must(theirs, "SELECT pg_reload_conf()")
    while must(theirs, "SHOW default_transaction_isolation") != [["serializable"]]:
        must(theirs, "SELECT pg_sleep(0.05)")


class History:
    """Runs random steps on both servers. Raises Difference."""

    def __init__(self, seed: int, ports: list[int], admins: list[Session], settings: dict[str, Setting]) -> None:
        self.rng = random.Random(seed)
        self.ports, self.admins = ports, admins
        self.sessions: list[Session] = []
        self.log: list[str] = []
        self.user = self.rng.choice(["boss", "boss", "tenant"])
        others = FIXED + [name for name, s in settings.items() if s.valid and not name.startswith("transaction_")]
        # With this setting PostgreSQL reads pg_settings in a worker, which has other reset values than its session.
        others = ["work_mem" if name == "force_parallel_mode" else name for name in others]
        names = [self.rng.choice(self.rng.choice([FAVOURITES, FAVOURITES, others])) for _ in range(2)]
        if "session_authorization" in names:
            names.append("role")
        self.settings = [settings[name] for name in dict.fromkeys(names)]
        self.catalogs_agree = True  # No stored value is respelled.

    # --- statements ---

    def value(self, s: Setting, stored: bool = False, at_login: bool = False) -> str:
        values = s.valid if s.valid and self.rng.random() < 0.9 else s.values
        # A style and an order from different sources add up in Quorate, while PostgreSQL takes one source.
        if at_login and s.name == "DateStyle":
            values = ["SQL, DMY", "German, YMD", "Postgres, Euro", "x"]
        # The servers check these at different times: at the login, or at their first use.
        if at_login and s.name.startswith(("plpgsql.", "default_text_search_config")):
            values = s.valid
        value = self.rng.choice(values)
        if stored and (len(value) > 63 or s.kind in ("integer", "real") and RESPELLED.search(value)):
            self.catalogs_agree = False
        return value

    def name(self, s: Setting) -> str:
        return identifier(s.name) if "." not in s.name and self.rng.random() < 0.2 else \
            self.rng.choice([s.name, s.name.upper()])

    def argument(self, value: str) -> str:
        is_word = re.fullmatch(r"-?\d+(\.\d+)?|[A-Za-z]+", value) and value.lower() not in ("user", "default")
        forms = [literal(value), *([identifier(value)] if value else []), *([value] if is_word else [])]
        return self.rng.choice(forms)

    def assignment(self, s: Setting, stored: bool = False, at_login: bool = False) -> str:
        """What follows SET or SET LOCAL."""
        draw = self.rng.random()
        if draw < 0.1:
            return f"{self.name(s)} TO DEFAULT"
        if draw < 0.25:
            # The catalog folds the names of a list that was set as one text.
            self.catalogs_agree &= not stored or not re.search("search_path|temp_tablespaces|_libraries", s.name)
            return f"{self.name(s)} FROM CURRENT"
        value = self.value(s, stored, at_login)
        own_syntax = {"search_path": "SCHEMA", "TimeZone": "TIME ZONE", "role": "ROLE", "client_encoding": "NAMES",
                      "session_authorization": "SESSION AUTHORIZATION"}
        if draw < 0.4 and s.name in own_syntax:
            return f"{own_syntax[s.name]} {literal(value)}"
        values = [value]
        if self.rng.random() < (0.4 if s.name == "search_path" else 0.03):
            values.append(self.value(s, stored, at_login))
        return f"{self.name(s)} {self.rng.choice(['=', 'TO'])} {', '.join(map(self.argument, values))}"

    def change(self, select: str = "SELECT") -> str:
        s = self.rng.choice(self.settings)
        local = self.rng.random() < 0.4
        draw = self.rng.random()
        if draw < 0.55:
            return f"SET {'LOCAL ' if local else ''}{self.assignment(s)}"
        if draw < 0.85:
            value = "NULL" if self.rng.random() < 0.25 else literal(self.value(s))
            return f"{select} set_config({literal(s.name)}, {value}, {local}), to_timestamp(1e9)::text"
        return f"RESET {self.rng.choice([self.name(s), self.name(s), 'ALL'])}"

    def clause(self, at_login: bool = False) -> str:
        s = self.rng.choice(self.settings)
        clause = f"RESET {self.name(s)}" if self.rng.random() < 0.1 else f"SET {self.assignment(s, True, at_login)}"
        # Whether removing a custom setting makes it known to PostgreSQL's session depends on what else is stored.
        removes_custom = s.name == "app.tenant" and re.match("RESET|.* TO DEFAULT", clause)
        # PostgreSQL would try to load a library without a name.
        if removes_custom or at_login and s.name.endswith("_libraries") or self.rng.random() < 0.05:
            return "RESET ALL"
        return clause

    def shown(self) -> str:
        return ", ".join(f"quote_nullable(current_setting({literal(s.name)}, true))" for s in self.settings)

    def function(self, number: int) -> str:
        steps = [f"seen := seen || concat_ws('|', {self.shown()}, current_schemas(false), current_user)"]
        for _ in range(self.rng.randrange(3)):
            step = self.rng.choice([self.change("PERFORM")] * 3 + ["seen := seen || public.f0()"] * number)
            if self.rng.random() < 0.2:
                step = f"BEGIN {step}; RAISE 'undone'; EXCEPTION WHEN raise_exception THEN NULL; END"
            steps += [step, steps[0]]
        clauses = " ".join(self.clause() for _ in range(self.rng.randrange(3)))
        return (f"CREATE OR REPLACE FUNCTION public.f{number}() RETURNS text LANGUAGE plpgsql {clauses} "
                f"AS $$DECLARE seen text := ''; BEGIN {'; '.join(steps)}; RETURN seen; END$$")

    def transaction_step(self) -> str:
        if not self.sessions[0].in_block():
            return self.rng.choice(["BEGIN", "BEGIN", "BEGIN; SAVEPOINT s", "DISCARD ALL", "SELECT 1 / 0"])
        return self.rng.choice(["SAVEPOINT s", "SAVEPOINT s", "ROLLBACK TO s", "RELEASE s", "COMMIT", "COMMIT",
                                "ROLLBACK", "SELECT 1 / 0", "SET transaction_read_only = on"])

    # --- running ---

    def compare(self, what: str, ask: Callable[[Session], Any], sessions: list[Session] | None = None) -> Any:
        expected, got = (ask(session) for session in sessions or self.sessions)
        if same_answer(expected, got):
            return got
        if isinstance(got, Error) and got.state == "0A000":
            raise EndOfHistory
        if isinstance(expected, Error):
            # Of two errors in a statement, either may come first.
            if isinstance(got, Error) and re.search("must be owner|read-only tr|only one argument", expected.message):
                return got
            removes_stored = re.match(r"(ALTER|CREATE) [^$]*( RESET | TO DEFAULT)", what)
            if is_tolerated("", expected) or removes_stored and expected.state in ("42501", "55P02"):
                raise EndOfHistory
        raise Difference(f"{what}\n  PostgreSQL: {expected}\n  Quorate:    {got}")

    def ask(self, text: str) -> Any:
        return self.compare(text, lambda session: session(text))

    def step(self, text: str) -> None:
        extended = ";" not in text and self.rng.random() < 0.3
        self.log.append(text + (";  -- extended protocol" if extended else ";"))

        def run(session: Session) -> Any:
            (session.send_extended if extended else session.send)(text)
            return session.result()

        self.compare(text, run)
        if text == "DISCARD ALL":
            self.prepare()
        self.observe()

    def prepare(self) -> None:
        self.ask("PREPARE moment (timestamptz) AS SELECT extract(epoch FROM $1)")

    def observe(self) -> None:
        self.compare("ParameterStatus", lambda session: [
            session.parameter(name) for name in ("is_superuser", *(s.name for s in self.settings))])
        if self.sessions[0].in_failed_block():
            return
        text = b"01/02/03 04:05"
        bind = b"B\0moment\0\0\0\0\1" + len(text).to_bytes(4, "big") + text + b"\0\0"
        self.compare("a parameter of Bind",
                     lambda session: re.findall(rb"\d+\.\d{6}", session.exchange(bind, b"E\0\0\0\0\0")))
        self.ask(f"{OBSERVED}, {self.shown()}")
        s = self.rng.choice(self.settings)
        if self.rng.random() < 0.2 and not self.sessions[0].in_block():
            self.ask(f"SHOW {self.name(s)}")
        if self.rng.random() < 0.3 and s.name != "restrict_nonsystem_relation_kind":
            self.compare_source(s)

    def compare_source(self, s: Setting) -> None:
        reset = "setting" if s.name == "TimeZone" else "reset_val"  # PostgreSQL has it as it was written.
        text = (f"SELECT setting, {reset}, replace(source, 'configuration file', 'default') "
                f"FROM pg_settings WHERE name = {literal(s.name)}")
        # After RESET and SET LOCAL in one transaction, PostgreSQL keeps the source "session" for the reset value.
        if not any(row[0] == row[1] and row[2] == "session" for row in must(self.sessions[0], text)):
            self.ask(text)

    def connect(self) -> None:
        options = ""
        for s in self.settings:
            if self.rng.random() < 0.25 and s.name != "session_authorization":
                value = re.sub(r"([\\\s])", r"\\\1", self.value(s, at_login=True))
                option = f" {self.rng.choice(['-c ', '--'])}{s.name}={value}"
                # Only a superuser may set this one in PostgreSQL (docs/sql/differences.md).
                if s.name != "plpgsql.variable_conflict" or self.user != "tenant":
                    options += option
        self.close()
        self.log.append(f"-- connect as {self.user} with the options {options!r}")
        refusals = []
        for port in self.ports:
            try:
                self.sessions.append(Session(port, self.user, "histories", options))
                refusals.append("")
            except RuntimeError as error:
                refusals.append(str(error).partition("FATAL:")[2].splitlines()[0])
        if refusals[0] != refusals[1] and "plpgsql." not in options:
            raise Difference(f"connecting\n  PostgreSQL: {refusals[0]}\n  Quorate:    {refusals[1]}")
        if any(refusals):
            raise EndOfHistory
        self.ask("DO $$BEGIN END$$")
        self.prepare()
        self.observe()

    def close(self) -> None:
        while self.sessions:
            self.sessions.pop().close()

    def store(self) -> None:
        target = self.rng.choice([f"ROLE {self.user}", f"ROLE {self.user} IN DATABASE histories", "DATABASE histories"])
        self.step(f"ALTER {target} {self.clause(at_login=True)}")

    def run(self) -> None:
        for admin in self.admins:
            for name in "f0", "f1":
                must(admin, f"CREATE OR REPLACE FUNCTION {name}() RETURNS text LANGUAGE sql AS 'SELECT 1'; "
                            f"ALTER FUNCTION {name} OWNER TO tenant")
        self.connect()
        for _ in range(self.rng.randint(8, 20)):
            draw, number = self.rng.random(), self.rng.randrange(2)
            if self.sessions[0].in_failed_block():
                self.step(self.rng.choice(["ROLLBACK", "ROLLBACK TO s"]))
            elif draw < 0.35:
                self.step("; ".join(self.change() for _ in range(self.rng.choice([1, 1, 1, 2]))))
            elif draw < 0.6:
                self.step(self.transaction_step())
            elif draw < 0.7:
                self.step(self.function(number))
                self.step(f"SELECT public.f{number}()")
            elif draw < 0.75:
                self.step(f"ALTER FUNCTION public.f{number}() {self.clause()}")
            elif draw < 0.85:
                self.step(f"SELECT public.f{number}()")
            else:
                self.store()
                if self.rng.random() < 0.5:
                    self.connect()

    def compare_catalogs(self, pg_dump: str | None) -> None:
        if not self.catalogs_agree:
            return
        for text in STORED, "SELECT pg_get_functiondef('f0'::regproc), pg_get_functiondef('f1'::regproc)":
            self.compare(text, lambda session: session(text), self.admins)

        def dumped(session: Session) -> list[str]:
            # The database's own settings could hinder pg_dump.
            options = " ".join(f"-c{name}={value}" for name, value in [("role", "none"), ("client_encoding", "UTF8")])
            dump = subprocess.run([str(pg_dump), "--create", "--schema-only", f"host=127.0.0.1 port={session.port} "
                                   f"user=postgres dbname=histories options='{options}'"],
                                  check=True, capture_output=True, text=True).stdout
            return re.findall(r"^(?:ALTER (?:ROLE|DATABASE) .* SET|    SET) .*", dump, re.MULTILINE)

        if pg_dump:
            self.compare("pg_dump", dumped, self.admins)

    def clean_up(self) -> None:
        self.close()
        for admin in self.admins:
            must(admin, f"ALTER ROLE {self.user} RESET ALL; ALTER ROLE {self.user} IN DATABASE histories RESET ALL; "
                        "ALTER DATABASE histories RESET ALL")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("seed", nargs="?", type=int, default=1)
    parser.add_argument("count", nargs="?", type=int, default=80)
    args = parser.parse_args()
    postgres = start_postgres()
    ports = [postgres.port, cluster.start_single().port]
    theirs, ours = (Session(port) for port in ports)
    for text in [*SET_UP, "DO $$BEGIN END$$"]:
        must(theirs, text), must(ours, text)
    differences: list[str] = []
    settings = describe(theirs, ours, differences)
    share_defaults(theirs, ours, list(settings.values()))
    for s in settings.values():
        try_values(theirs, ours, s, differences)
    for text in differences[:100]:
        print(text, flush=True)
    admins = [Session(port, database="histories") for port in ports]
    for admin in admins:
        for schema in map(identifier, SCHEMAS):
            must(admin, f"CREATE SCHEMA IF NOT EXISTS {schema}; GRANT ALL ON SCHEMA {schema} TO PUBLIC")
    steps = ended_early = 0
    for seed in range(args.seed, args.seed + args.count):
        history = History(seed, ports, admins, settings)
        try:
            try:
                history.run()
                history.close()
                history.compare_catalogs(str(postgres.programs / "pg_dump") if seed % 10 == 0 else None)
            except EndOfHistory:
                ended_early += 1
        except Difference as difference:
            differences.append("\n".join([f"-- history {seed}", *history.log, f"-- differs at: {difference}"]))
            print(differences[-1], flush=True)
        steps += len(history.log)
        history.clean_up()
    print(f"random settings: {sum(len(s.values) for s in settings.values())} values of {len(settings)} settings, "
          f"{steps} steps in {args.count} histories ({ended_early} ended early), {len(differences)} differences")
    return 1 if differences or ended_early > 10 + args.count / 4 else 0


if __name__ == "__main__":
    sys.exit(main())

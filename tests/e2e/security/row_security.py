#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""Row-level security where PostgreSQL has nothing to compare with: plans, other nodes, the past, backups, Quorate's own
details and views. The rest is in sql/psql/row_security.sql.
"""

from typing import Any

from script import SCRATCH, cluster
from sessions import Error, Session

OWN = "tenant = current_setting('app.t')::int"
LISTED = "tenant IN (SELECT tenant FROM member WHERE who = current_user)"
COUNT = "SELECT count(*) FROM doc"


def ok(session: Session, text: str) -> Any:
    answer = session(text)
    assert not isinstance(answer, Error), (text, answer)
    return answer


def gives(text: str, wanted: object) -> None:
    answer = ann(text)
    assert answer == ([[str(wanted)]] if isinstance(wanted, int) else wanted), (text, answer)


def policy(condition: str) -> None:
    ok(admin, f"ALTER POLICY own ON doc USING ({condition})")


def plans() -> None:
    for condition, query, wanted in [
        (OWN, "TABLE doc", "using doc_tenant_n_idx"),
        (OWN, "SELECT * FROM doc WHERE id = 101", "using doc_pkey"),
        (OWN, "SELECT * FROM member JOIN doc ON n = member.tenant", "using doc_tenant_n_idx"),
        ("tenant = (SELECT min(tenant) FROM member)", "TABLE doc", "using doc_tenant_n_idx"),
        (LISTED, "SELECT * FROM doc WHERE id = current_setting('app.t')::int", "using doc_pkey"),
        (LISTED, "UPDATE doc SET word = word WHERE id IN (1, 2)", "using doc_pkey"),
        (OWN, "SELECT * FROM barred WHERE id = 101 AND word::int = 1", "using doc_pkey"),
    ]:
        policy(condition)
        plan = str(ok(ann, f"EXPLAIN {query}"))
        assert wanted in plan, (condition, query, plan)


def counts_tell_nothing() -> None:
    for condition in (LISTED, "tenant + 0 = 1"):
        policy(condition)
        explain = "EXPLAIN (ANALYZE, TIMING off, SUMMARY off)"
        common, absent = (str(ok(ann, f"{explain} SELECT FROM doc WHERE word = '{word}'")).replace(word, "")
                          for word in ("hidden", "absent"))
        assert common == absent, (common, absent)
        # It would fail only if a row came to it.
        gives(f"{COUNT} WHERE word = 'hidden' AND n = 1 / (current_setting('app.t')::int - 1)", 0)
    gives("INSERT INTO doc VALUES (2, 1, -1) ON CONFLICT (id) DO UPDATE SET n = 0 WHERE doc.word::int = 1", "42501")


def changed_rows() -> None:
    for condition in (OWN, LISTED):
        policy(condition)
        for statement, wanted in [("SELECT word FROM doc WHERE id = 1 AND word::int = 1 FOR UPDATE", []),
                                  ("DELETE FROM doc WHERE id = 1", "DELETE 0"),
                                  ("MERGE INTO doc USING member m ON id = m.tenant WHEN MATCHED THEN DELETE",
                                   "MERGE 0")]:
            ok(admin, "BEGIN; UPDATE doc SET tenant = 0, word = 'hidden' WHERE id = 1")
            ann.send(f"BEGIN ISOLATION LEVEL READ COMMITTED; {statement}")
            assert ann.waits()
            ok(admin, "COMMIT")
            assert ann.result() == wanted, (condition, statement)
            ok(ann, "ROLLBACK")
            ok(admin, "UPDATE doc SET tenant = 1, word = '1' WHERE id = 1")


def conflicts_tell_nothing() -> None:
    """Whether the change of a hidden row is a conflict must not depend on the reader's own condition."""
    for condition, wanted in [("tenant + 0 = 1", "COMMIT"), ("abs(tenant) = 1", "40001")]:
        policy(condition)
        for word in ("hidden", "absent"):
            ok(ann, f"BEGIN; {COUNT} WHERE word = '{word}'; UPDATE doc SET n = -1 WHERE id = 1")
            ok(admin, "SELECT sum(n) FROM doc; UPDATE doc SET tenant = tenant + 100 WHERE id = 2777")
            assert ann("COMMIT") == wanted, (condition, word)
            ok(admin, "UPDATE doc SET n = 1 WHERE id = 1")


def keys_stay_hidden() -> None:
    # A hidden row conflicts only under a policy that the leaseholder cannot evaluate.
    policy("md5(tenant::text) = md5('1')")
    ok(ann, f"BEGIN; {COUNT}; UPDATE doc SET n = -1 WHERE id = 1")
    ok(admin, "SELECT sum(n) FROM doc; UPDATE doc SET tenant = 0 WHERE id = 2777")
    error = ann("COMMIT")
    assert error == "40001" and "a row of" in error.detail, error
    assert "id=" not in str(ok(ann, "EXPLAIN (ANALYZE, CONSENSUS) UPDATE doc SET n = n WHERE id = 1"))
    ok(admin, "GRANT pg_monitor TO ann")
    ok(admin, "ALTER TABLE doc SPLIT AT VALUES (2777)")
    ok(admin, "BEGIN; SELECT FROM doc WHERE id = 2777 FOR UPDATE")
    for view in ("ranges", "locks"):
        assert "/2777" in str(ok(admin, f"TABLE quorate.{view}")), view
        assert "/2777" not in str(ok(ann, f"TABLE quorate.{view}")), view
    ok(admin, "ROLLBACK")
    # A boundary outlives the storage of a rewritten table. Its key then has no table, and is shown in hexadecimal.
    ok(admin, "CREATE TABLE word (w text PRIMARY KEY); ALTER TABLE word ENABLE ROW LEVEL SECURITY")
    ok(admin, "ALTER TABLE word SPLIT AT VALUES ('secret')")
    ok(admin, "REINDEX TABLE word")
    assert b"secret".hex() in str(ok(admin, "TABLE quorate.ranges"))
    assert b"secret".hex() not in str(ok(ann, "TABLE quorate.ranges"))
    ok(admin, "DROP TABLE word")
    assert ann("SELECT quorate.range_of('doc', 1)") == "42501"
    # Without policies, a key needs SELECT, and that today.
    ok(admin, "CREATE TABLE token (t text PRIMARY KEY); INSERT INTO token VALUES ('s3cret')")
    ok(admin, "ALTER TABLE token SPLIT AT VALUES ('s3cret')")
    for change, shown in [("GRANT SELECT (t) ON token TO ann", True), ("REVOKE ALL ON token FROM ann", False)]:
        before = ok(admin, "SELECT clock_timestamp()")[0][0]
        ok(admin, change)
        ok(admin, "BEGIN; SELECT FROM token FOR UPDATE")
        for view in ("ranges", "locks", f"locks AS OF SYSTEM TIME '{before}'"):
            assert ("s3cret" in str(ok(ann, f"SELECT * FROM quorate.{view}"))) == shown, (change, view)
        ok(admin, "ROLLBACK")
    ok(admin, "DROP TABLE token")


def key_actions_show_no_hidden_row() -> None:
    """An action runs as the table's owner, and so do its triggers, but the caller reads its errors."""
    ok(admin, """CREATE TABLE folder (id int PRIMARY KEY); INSERT INTO folder VALUES (1), (2), (3);
      CREATE TABLE note (folder int NOT NULL REFERENCES folder ON DELETE SET NULL ON UPDATE CASCADE CHECK (folder < 9),
        body text, UNIQUE (body));
      INSERT INTO note VALUES (1, 'secret 1'), (2, 'secret 2');
      CREATE FUNCTION copy_note() RETURNS trigger LANGUAGE plpgsql AS
        'BEGIN IF NEW.folder = 5 THEN INSERT INTO note VALUES (3, NEW.body); END IF; RETURN NEW; END';
      CREATE TRIGGER copy_note BEFORE UPDATE ON note FOR EACH ROW EXECUTE FUNCTION copy_note();
      ALTER TABLE note ENABLE ROW LEVEL SECURITY; GRANT ALL ON folder, note TO ann""")
    for statement, state in [("DELETE FROM folder WHERE id = 1", "23502"),
                             ("UPDATE folder SET id = 9 WHERE id = 1", "23514"),
                             ("UPDATE folder SET id = 5 WHERE id = 2", "23505")]:
        shown, hidden = admin(statement), ann(statement)
        assert shown == state and "secret" in shown.detail, (statement, shown)
        assert hidden == state and "secret" not in (hidden.detail or ""), (statement, hidden.detail)
    ok(admin, "DROP TABLE note, folder; DROP FUNCTION copy_note")


def the_past() -> None:
    past = f"{COUNT} AS OF SYSTEM TIME '{before_policies}'"
    ok(admin, "ALTER TABLE doc ADD later int")
    for condition, wanted in [(OWN, 30), ("tenant = my_tenant() AND id < 200", 2), (LISTED, "42501"),
                              ("later IS NULL", "42501"),
                              ("tenant = listed_tenant()", "42501")]:
        policy(condition)
        gives(past, wanted)
    policy(LISTED)
    ok(ann, "SET quorate.max_staleness = '1min'")
    gives(COUNT, 30)
    ok(admin, "CREATE TABLE price (id int PRIMARY KEY); GRANT SELECT ON price TO ann")
    for first, wanted in [("SELECT set_config('app.request', '1', true)", 30), ("TABLE price", "42501"),
                          ("SELECT FROM price WHERE id = 1", "42501"), ("SELECT pg_export_snapshot()", "42501")]:
        ok(ann, "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY")
        ok(ann, first)
        gives(COUNT, wanted)
        ok(ann, "ROLLBACK")
    ok(admin, "DELETE FROM member")
    gives(COUNT, 0)
    ok(ann, "RESET quorate.max_staleness")


def former_parts_and_names() -> None:
    ok(admin, """CREATE TABLE parted (a int) PARTITION BY LIST (a); CREATE TABLE part PARTITION OF parted DEFAULT;
        CREATE TABLE parent (a int); CREATE TABLE child () INHERITS (parent); CREATE VIEW parts AS TABLE parted;
        INSERT INTO part VALUES (1); INSERT INTO child VALUES (1); GRANT SELECT ON parted, parent, parts TO ann;
        CREATE TABLE named AS SELECT 'eve'::name AS who; GRANT SELECT ON named TO PUBLIC;
        ALTER TABLE named ENABLE ROW LEVEL SECURITY; CREATE POLICY own ON named USING (who = current_user)""")
    then = f"AS OF SYSTEM TIME '{ok(admin, 'SELECT now() FROM pg_sleep(0.01)')[0][0]}'"
    gives(f"SELECT count(*) FROM parted, parent {then}", 1)
    ok(admin, "ALTER TABLE parted DETACH PARTITION part; DROP TABLE child")
    for name in ("parted", "parent", "parts"):
        gives(f"TABLE {name} {then}", "42501")
    assert ok(admin, f"SELECT count(*) FROM parted, parent {then}") == [["1"]]
    gives(f"SELECT count(*) FROM named {then}", 0)
    ok(admin, "DELETE FROM named; ALTER ROLE ann RENAME TO eve")
    gives(f"SELECT count(*) FROM named {then}", "42501")
    ok(admin, "ALTER ROLE eve RENAME TO ann; DROP TABLE parted, part, parent, named CASCADE")


def extensions() -> None:
    close = "REVOKE ALL ON ALL {} IN SCHEMA public FROM {}"
    ok(admin, "CREATE EXTENSION pgcrypto; CREATE EXTENSION pg_stat_statements")
    for kind in ("FUNCTIONS", "ROUTINES", "TABLES"):
        assert admin(close.format(kind, "PUBLIC")) == "0A000", kind
    ok(admin, f"BEGIN; {close.format('FUNCTIONS', 'ann')}; {close.format('PROCEDURES', 'PUBLIC')}; ROLLBACK")
    ok(admin, "CREATE SCHEMA closed; ALTER EXTENSION pgcrypto SET SCHEMA closed; DROP EXTENSION pg_stat_statements")
    ok(admin, f"BEGIN; {close.format('FUNCTIONS', 'PUBLIC')}; ROLLBACK")
    for schema in ("closed", "public"):
        assert ann(f"SELECT {schema}.gen_salt('bf')") in ("42501", "42883"), schema
    ok(admin, "ALTER DEFAULT PRIVILEGES REVOKE EXECUTE ON FUNCTIONS FROM PUBLIC")
    assert admin("CREATE EXTENSION hstore") == "0A000"
    ok(admin, "CREATE EXTENSION hstore SCHEMA closed")
    ok(admin, "ALTER DEFAULT PRIVILEGES GRANT EXECUTE ON FUNCTIONS TO PUBLIC; DROP SCHEMA closed CASCADE")


def backups() -> None:
    policy("tenant = my_tenant()")
    ok(admin, "ATTACH BACKUP 'file://open' AS old")
    ok(admin, "GRANT USAGE ON SCHEMA old TO ann; GRANT SELECT ON old.doc TO ann")
    gives("SELECT count(*) FROM old.doc", 0)
    ok(admin, f"CREATE POLICY own ON old.doc USING ({OWN})")
    gives("SELECT count(*) FROM old.doc", 30)
    ok(admin, "DETACH BACKUP old")
    ok(admin, "CREATE ROLE gone; CREATE POLICY everything ON doc TO gone USING (true)")
    ok(admin, "CREATE ROLE held; CREATE POLICY little ON doc AS RESTRICTIVE TO held USING (false)")
    ok(admin, "BACKUP INTO 'file://guarded'")
    ok(admin, "DROP TABLE doc CASCADE; DROP ROLE gone; DROP FUNCTION my_tenant")
    ok(admin, "ALTER ROLE held RENAME TO freed")
    assert admin("RESTORE TABLE doc FROM 'file://guarded'") == "42704"
    ok(admin, "ALTER ROLE freed RENAME TO held")
    ok(admin, "RESTORE TABLE doc FROM 'file://guarded'")
    gives(COUNT, 30)
    gives("SELECT count(*) FROM pg_policy", 2)


(SCRATCH / "backups").mkdir()
admin, ann = (Session(port) for port in cluster.start_three("--backup-dir", SCRATCH / "backups")[:2])
ok(admin, """CREATE ROLE ann; CREATE TABLE member AS SELECT 'ann' AS who, 1 AS tenant;
  CREATE TABLE doc (id int PRIMARY KEY, tenant int, n int, word text); CREATE UNIQUE INDEX ON doc (tenant, n);
  INSERT INTO doc SELECT i, i % 100, i, CASE i % 100 WHEN 1 THEN '1' ELSE 'hidden' END FROM generate_series(1, 3000) i;
  CREATE FUNCTION my_tenant() RETURNS int STABLE RETURN current_setting('app.t')::int;
  CREATE FUNCTION listed_tenant() RETURNS int STABLE LANGUAGE sql AS 'SELECT tenant FROM member';
  CREATE VIEW barred WITH (security_barrier) AS SELECT word, id FROM doc WHERE tenant = 1;
  GRANT ALL ON doc, member, barred TO ann""")
ok(admin, "BACKUP INTO 'file://open'")
before_policies = ok(admin, "SELECT clock_timestamp()")[0][0]
ok(ann, "ANALYZE doc")
ok(ann, "SET ROLE ann; SET app.t = 1")
gives(COUNT, 3000)
ok(admin, f"ALTER TABLE doc ENABLE ROW LEVEL SECURITY; CREATE POLICY own ON doc TO ann USING ({OWN})")
gives(COUNT, 30)
for case in (plans, counts_tell_nothing, changed_rows, conflicts_tell_nothing, keys_stay_hidden,
             key_actions_show_no_hidden_row, the_past, former_parts_and_names, extensions, backups):
    case()

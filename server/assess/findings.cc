#include "server/assess/findings.h"

#include <fmt/format.h>

#include <cstring>

namespace quorate::server {
namespace {

struct Remedy {
  std::vector<const char*> words;  // in the error, or at the start of the statement
  std::string_view text;
};

const Remedy kRemedies[] = {
    {{"two-phase"}, "Commit in one step. To change another system too, write to an outbox table."},
    {{"standard_conforming_strings"}, "Turn it on, and write strings with escapes as E'...'."},
    {{"base type", "shell type", "CREATE TYPE is"}, "Use a domain, an enum or a composite type."},
    {{"postgis"}, "For points on the earth, use earthdistance. Keep other geometry in PostgreSQL."},
    {{"\"vector\""}, "Keep the vectors in a real[] column, and search them in another system."},
    {{"\"bloom\""}, "Index the most selective of the columns with B-trees."},
    {{"CREATE RULE"}, "Use a trigger; on a view, an INSTEAD OF trigger."},
    {{"event trigger"}, "Run its work from the migrations. --audit logs all DDL."},
    {{"foreign table", "foreign data", "_fdw", "dblink", "CREATE SERVER", "user mapping"},
     "Copy the rows into a table, or let the application read the other server."},
    {{"publication", "subscription"}, "Dump with --no-publications --no-subscriptions."},
    {{"security label"}, "Dump with --no-security-labels."},
    {{"tablespace"}, "Restore with --no-tablespaces. Here a tablespace places replicas."},
    {{"language"}, "Write the routine in SQL or PL/pgSQL, or move it into the application."},
    {{"extension"}, "Remove it and what uses it. pg_available_extensions lists those that work."},
    {{"lo_import", "lo_export", "COPY with a file"}, "Let the client read or write the file."},
    {{"xml", "xpath"}, "An xml column keeps its text. Process it in the application."},
    {{"CREATE STATISTICS"}, "Leave it out: it changes plans, never results."},
    {{"CREATE DATABASE", "encoding"},
     "Create the database yourself, with its owner, settings and grants. Dump with "
     "--encoding=UTF8, and restore without --create."},
    {{"collation"}, "Use \"C\" or a collation with an ICU locale. A range type needs \"C\"."},
    {{"text search"}, "Use a configuration of pg_ts_config."},
    {{"operator class", "operator family", "access method", "CREATE INDEX"},
     "Use a B-tree or GIN index with a built-in class, or leave the index out."},
    {{"\"lc_"}, "Use C or en_US, and format money, numbers and dates in the application."},
    {{"configuration parameter"}, "Leave the setting out."},
    {{"syntax error"}, "Write it in the SQL of PostgreSQL 15."},
    {{"does not exist"}, "If a refused extension brings it, replace it by a built-in one."},
};

constexpr Difference kDifferences[] = {
    {"SELECT 'database ' || quote_ident(current_database()) WHERE EXISTS (TABLE rel) "
     "AND current_setting('default_transaction_isolation') = 'serializable'",
     "The default isolation level is serializable, so a block can fail with 40001.",
     "Repeat such blocks, or ALTER DATABASE ... SET default_transaction_isolation = 'read "
     "committed'."},
    {"SELECT 'table ' || name FROM rel WHERE relkind = 'r' AND relpersistence = 'u'",
     "An unlogged table is replicated like any other: no faster, and not emptied by a crash.",
     "None is needed, unless the application counts on either."},
    {"SELECT 'table ' || name FROM rel JOIN pg_index ON indrelid = rel.oid "
     "WHERE indisclustered AND NOT indisprimary",
     "Rows are stored in the order of the primary key, whatever CLUSTER ON names.",
     "Add the columns that its queries read to that index with INCLUDE."},
    {"SELECT 'index ' || name FROM rel JOIN pg_am a ON a.oid = relam "
     "WHERE amname IN ('gist', 'spgist', 'brin')",
     "The index is stored in another form. It may be larger or serve fewer conditions, and does "
     "not order by distance.",
     "Check its queries with EXPLAIN."},
    {"SELECT 'column ' || name FROM col JOIN pg_collation c ON c.oid = attcollation "
     "WHERE collprovider = 'c' AND collcollate !~ '^(C|POSIX|C[.].*)$'",
     kOrderOfText.what, kOrderOfText.remedy},
    {"SELECT 'relation ' || rel.name FROM (SELECT ev_class, refobjid, pg_get_viewdef(ev_class) "
     "FROM pg_rewrite r JOIN pg_depend ON objid = r.oid AND classid = 'pg_rewrite'::regclass "
     "UNION SELECT adrelid, adrelid, pg_get_expr(adbin, adrelid) FROM pg_attrdef "
     "UNION SELECT polrelid, polrelid, pg_get_expr(polqual, polrelid) FROM pg_policy "
     "UNION SELECT conrelid, conrelid, pg_get_constraintdef(oid) FROM pg_constraint) d (own, read, "
     "sql) "
     "JOIN rel ON rel.oid = own JOIN col ON attrelid = read JOIN pg_type t ON t.oid = atttypid "
     "WHERE typname = 'citext' AND sql ~ 'USING \\(|NULLIF|IS DISTINCT FROM|CASE \\S' "
     "AND strpos(sql, attname) > 0",
     "After any restore of a dump, USING, NULLIF, IS DISTINCT FROM and CASE x WHEN compare citext "
     "with its case.",
     "If it applies one of them to citext, write that with = before the dump."},
    {"SELECT 'sequence ' || name FROM rel WHERE relkind = 'S' AND rel.oid NOT IN (SELECT objid "
     "FROM pg_depend WHERE classid = 'pg_class'::regclass AND deptype IN ('a', 'i'))",
     "As for serial columns, a crash leaves larger gaps, and CACHE reserves values for each node.",
     "Where numbers must be consecutive, count in a row of a table."},
    {"SELECT 'routine ' || oid::regprocedure FROM pg_proc WHERE oid >= 16384 "
     "AND prosrc ~* '\\m(serialization_failure|deadlock_detected)\\M'",
     "No exception handler catches a conflict between transactions.",
     "Repeat the transaction in the application."},
    {"SELECT 'routine ' || oid::regprocedure FROM pg_proc WHERE oid >= 16384 "
     "AND prosrc ~* '\\m(ctid|xmin|xmax|cmin|cmax)\\M'",
     "System columns tell neither where a row lies nor the order of transactions.",
     "Compare its use with docs/sql/differences.md."},
};

}  // namespace

std::string remedy_for(const Status& error, std::string_view statement) {
  const std::string text = fmt::format(" {} {}", error.message(), statement.substr(0, 22));
  for (const Remedy& remedy : kRemedies) {
    for (const char* word : remedy.words) {
      if (::strcasestr(text.c_str(), word) != nullptr) return std::string(remedy.text);
    }
  }
  const std::string& hint = error.fields().hint;
  return hint.empty() ? "Write it without this part. docs/sql/README.md lists what works." : hint;
}

std::span<const Difference> known_differences() { return kDifferences; }

std::string objects_query(const Difference& difference) {
  return fmt::format(
      "WITH rel AS (SELECT c.*, format('%I.%I', nspname, relname) AS name FROM pg_class c "
      "JOIN pg_namespace n ON n.oid = relnamespace "
      "WHERE nspname NOT IN ('pg_catalog', 'information_schema', 'quorate') AND c.oid >= 16384), "
      "col AS (SELECT a.*, format('%s.%I', name, attname) AS name FROM rel JOIN pg_attribute a "
      "ON attrelid = rel.oid WHERE relkind IN ('r', 'p') AND attnum > 0 AND NOT attisdropped) "
      "SELECT DISTINCT * FROM ({}) objects ORDER BY 1",
      difference.objects);
}

}  // namespace quorate::server

#include "replication/subscribe/publisher.h"

#include <charconv>
#include <set>

#include "pgwire/client/connection_string.h"
#include "values/functions/text/quote.h"

namespace quorate::replication {

using runtime::Task;
using sql::quoted_literal;

namespace {

// The versions of PostgreSQL that brought them.
constexpr int kHasRowFilters = 15, kPublishesGenerated = 18;

constexpr std::pair<const char*, const char*> kPublisherSettings[] = {
    {"replication", "database"},
    {"datestyle", "ISO"},
    {"intervalstyle", "postgres"},
    {"extra_float_digits", "3"},
    {"search_path", ""},
    {"statement_timeout", "0"},
    {"idle_in_transaction_session_timeout", "0"},
    {"row_security", "off"}};

// Replication commands have keywords of their own, and no escapes.
std::string command_word(std::string_view text, char quote = '"') {
  std::string out(1, quote);
  for (const char c : text) out.append(c == quote ? 2 : 1, c);
  return out + quote;
}

void add_to_list(std::string* list, std::string_view item, std::string_view separator = ",") {
  list->append(list->empty() ? "" : separator).append(item);
}

Status strange_answer() {
  return unavailable("the publisher's answer has an unexpected form", sqlstate::kProtocolViolation);
}

}  // namespace

std::string qualified_name(const sql::PublishedName& name) {
  return command_word(name.schema) + "." + command_word(name.name);
}

Task<Status> Publisher::connect(const char* encoding) {
  if (!context_.options.connects) co_return unimplemented("connecting a subscription in a trial");
  CO_ASSIGN_OR_RETURN(auto target, pgwire::parse_connection_string(about_.connection));
  auto& parameters = target.login.parameters;
  // The last of a name counts.
  parameters.emplace(parameters.begin(), "application_name", about_.subscription);
  for (const auto& setting : kPublisherSettings) parameters.emplace_back(setting);
  parameters.emplace_back("client_encoding", encoding);
  const Status connected =
      co_await pgwire::connect_to(&client_, target, &context_.options.tls, cancel_);
  CO_RETURN_IF_ERROR(cancel_.status());
  if (!connected.ok())
    co_return unavailable("could not connect to the publisher: " + connected.message(),
                          sqlstate::kConnectionFailure);
  client_.silence_max = context_.options.command_patience;
  client_.on_error = [](const Status& told) {
    const bool is_about_slot = told.sqlstate() == sqlstate::kUndefinedObject ||
                               told.sqlstate() == sqlstate::kDuplicateObject;
    return unavailable("the publisher says: " + told.message(),
                       is_about_slot ? told.sqlstate() : sqlstate::kConnectionFailure)
        .with_detail(told.fields().detail)
        .with_hint(told.fields().hint);
  };
  co_return Status();
}

Task<Result<Publisher::Rows>> Publisher::query(std::string text, size_t columns) {
  CO_ASSIGN_OR_RETURN(const pgwire::Answer got, co_await client_.query(text, cancel_));
  Rows out;
  for (const pgwire::Answer::Row& row : got.rows) {
    if (row.size() < columns) co_return strange_answer();
    out.emplace_back();
    for (const auto& value : row) out.back().push_back(value.value_or(""));
  }
  co_return std::move(out);
}

std::string Publisher::publication_test() const {
  std::string names;
  for (const std::string& name : about_.publications) add_to_list(&names, quoted_literal(name));
  return " WHERE pubname IN (" + names + ")";
}

Task<Status> Publisher::list_tables(sql::PublisherAnswer* out) {
  std::string text = "SELECT pubname FROM pg_publication" + publication_test();
  CO_ASSIGN_OR_RETURN(const Rows found, co_await query(text, 1));
  out->missing_publications = about_.publications;
  for (const auto& row : found) std::erase(out->missing_publications, row[0]);
  // One publication may list a partition and another its ancestor, whose copy has the same rows.
  text = fmt::format(
      "WITH t AS (SELECT schemaname, tablename, c.oid FROM pg_publication_tables "
      "JOIN pg_namespace n ON nspname = schemaname "
      "JOIN pg_class c ON relnamespace = n.oid AND relname = tablename{}) "
      "SELECT schemaname, tablename FROM t EXCEPT "
      "SELECT t.schemaname, t.tablename FROM t, pg_partition_ancestors(t.oid) a, t above "
      "WHERE above.oid = a.relid::oid AND above.oid <> t.oid",
      publication_test());
  CO_ASSIGN_OR_RETURN(const Rows tables, co_await query(text, 2));
  for (const auto& row : tables) out->tables.push_back({row[0], row[1]});
  co_return Status();
}

// pg_sequences would show NULL for one that the role may not read.
Task<Status> Publisher::read_sequences(sql::PublisherAnswer* out) {
  std::string text =
      "SELECT nspname, relname FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace WHERE "
      "relkind = 'S'";
  CO_ASSIGN_OR_RETURN(const Rows listed, co_await query(text, 2));
  std::set<std::string> names;
  for (const auto& row : listed) names.insert(qualified_name({row[0], row[1]}));
  for (size_t i = 0; i < about_.sequences.size(); ++i) {
    const std::string name = qualified_name(about_.sequences[i]);
    if (!names.contains(name)) continue;
    text = "SELECT last_value, is_called FROM " + name;
    CO_ASSIGN_OR_RETURN(const Rows rows, co_await query(text, 2));
    if (rows.empty()) co_return strange_answer();
    const std::string_view digits = rows[0][0];
    int64_t value = 0;
    if (std::from_chars(digits.begin(), digits.end(), value).ec != std::errc())
      co_return strange_answer();
    out->sequences.push_back({i, value, rows[0][1] == "t"});
  }
  co_return Status();
}

Task<Result<sql::PublisherAnswer>> Publisher::answer() {
  using Kind = sql::PublisherRequest::Kind;
  sql::PublisherAnswer out;
  CO_RETURN_IF_ERROR(pgwire::parse_connection_string(about_.connection));
  if (about_.kind != Kind::kCheck) CO_RETURN_IF_ERROR(co_await connect());
  if (about_.kind == Kind::kTables) CO_RETURN_IF_ERROR(co_await list_tables(&out));
  if (about_.kind == Kind::kSequences) CO_RETURN_IF_ERROR(co_await read_sequences(&out));
  if (about_.kind == Kind::kCreateSlot) {
    const std::string text = "CREATE_REPLICATION_SLOT " + command_word(about_.slot) +
                             " LOGICAL pgoutput NOEXPORT_SNAPSHOT";
    CO_ASSIGN_OR_RETURN(const Rows made, co_await query(text, 2));
    if (!made.empty()) out.slot_start = parse_lsn(made[0][1]).value_or(0);
    if (out.slot_start == 0) co_return strange_answer();
  }
  if (about_.kind == Kind::kDropSlot) {
    const std::string text = "DROP_REPLICATION_SLOT " + command_word(about_.slot) + " WAIT";
    const Result<Rows> dropped = co_await query(text);
    out.slot_was_there = dropped.ok();
    if (dropped.status().sqlstate() != sqlstate::kUndefinedObject)
      CO_RETURN_IF_ERROR(dropped.status());
  }
  co_return std::move(out);
}

std::string Publisher::about_table(std::string_view what, const sql::PublishedName& table) const {
  return fmt::format(
      "SELECT DISTINCT {} FROM pg_publication_tables{} AND schemaname = {} AND tablename = {}",
      what, publication_test(), quoted_literal(table.schema), quoted_literal(table.name));
}

Task<Result<std::string>> Publisher::published_columns(sql::PublishedName table) {
  std::string text =
      "SELECT attname FROM pg_attribute WHERE attnum > 0 AND NOT attisdropped AND attrelid = " +
      quoted_literal(qualified_name(table)) + "::regclass";
  if (client_.server_version() < kPublishesGenerated) text += " AND attgenerated = ''";
  if (client_.server_version() >= kHasRowFilters)
    text += " AND attname IN (" + about_table("unnest(attnames)", table) + ")";
  text += " ORDER BY attnum";
  CO_ASSIGN_OR_RETURN(const Rows rows, co_await query(text, 1));
  std::string list;
  for (const auto& row : rows) add_to_list(&list, command_word(row[0]));
  co_return std::move(list);
}

// What follows FROM.
Task<Result<std::string>> Publisher::published_rows(sql::PublishedName table) {
  const std::string name = qualified_name(table);
  std::string text =
      about_table(client_.server_version() >= kHasRowFilters ? "rowfilter" : "''::text", table);
  CO_ASSIGN_OR_RETURN(const Rows filters, co_await query(text, 1));
  if (filters.empty())
    co_return unavailable("table " + name + " is no longer published", sqlstate::kUndefinedTable)
        .with_detail("ALTER SUBSCRIPTION ... REFRESH PUBLICATION takes it off the list.");
  std::string condition;
  for (const auto& row : filters)
    add_to_list(&condition, row[0].empty() ? "true" : row[0], ") OR (");
  text =
      "SELECT 1 FROM pg_class WHERE relkind = 'p' AND oid = " + quoted_literal(name) + "::regclass";
  CO_ASSIGN_OR_RETURN(const Rows partitioned, co_await query(text));
  co_return fmt::format("{}{} WHERE ({})", partitioned.empty() ? "ONLY " : "", name, condition);
}

// PostgreSQL shows a table as empty to a snapshot from before its rewrite. pg_class is read with
// the snapshot, while the function tells the present file.
Task<Status> Publisher::lock_unless_rewritten(sql::PublishedName table, std::string rows) {
  const std::string name = qualified_name(table);
  std::string text = "SELECT 1 FROM " + rows + " LIMIT 0";
  CO_RETURN_IF_ERROR(co_await query(text));
  text = fmt::format(
      "SELECT 1 FROM pg_class WHERE relkind = 'r' AND relfilenode <> pg_relation_filenode(oid) "
      "AND oid = ANY (ARRAY(SELECT relid::oid FROM pg_partition_tree({0})) || {0}::regclass::oid)",
      quoted_literal(name));
  CO_ASSIGN_OR_RETURN(const Rows rewritten, co_await query(text));
  if (rewritten.empty()) co_return Status();
  co_return unavailable("the publisher has rewritten table " + name + " since the copy's snapshot");
}

Task<Result<Publisher::Copy>> Publisher::begin_copy(sql::PublishedName table) {
  uint64_t unique = 0;
  context_.env.entropy(reinterpret_cast<char*>(&unique), sizeof unique);
  Copy copy;
  copy.slot = fmt::format("quorate_copy_{:x}", unique);
  std::string text = "BEGIN READ ONLY ISOLATION LEVEL REPEATABLE READ";
  CO_RETURN_IF_ERROR(co_await query(text));
  text = "CREATE_REPLICATION_SLOT " + copy.slot + " TEMPORARY LOGICAL pgoutput USE_SNAPSHOT";
  CO_ASSIGN_OR_RETURN(const Rows made, co_await query(text, 2));
  if (!made.empty()) copy.snapshot = parse_lsn(made[0][1]).value_or(0);
  if (copy.snapshot == 0) co_return strange_answer();
  CO_ASSIGN_OR_RETURN(const std::string rows, co_await published_rows(table));
  CO_RETURN_IF_ERROR(co_await lock_unless_rewritten(table, rows));
  CO_ASSIGN_OR_RETURN(copy.columns, co_await published_columns(table));
  text = fmt::format("COPY (SELECT {} FROM {}) TO STDOUT", copy.columns, rows);
  CO_RETURN_IF_ERROR(co_await client_.begin_copy(text, cancel_));
  co_return std::move(copy);
}

Task<Status> Publisher::end_copy(const Copy* copy) {
  const std::string commit = "COMMIT", drop = "DROP_REPLICATION_SLOT " + copy->slot;
  CO_RETURN_IF_ERROR(co_await query(commit));
  CO_RETURN_IF_ERROR(co_await query(drop));
  co_return Status();
}

Task<Result<Lsn>> Publisher::log_end(Lsn applied) {
  std::string text = "IDENTIFY_SYSTEM";
  CO_ASSIGN_OR_RETURN(const Rows system, co_await query(text, 3));
  const Lsn end = system.empty() ? Lsn{0} : parse_lsn(system[0][2]).value_or(0);
  if (end == 0) co_return strange_answer();
  if (end >= applied) co_return end;
  // A cluster tells one node's clock, which may be slow. It refuses such a start by itself.
  text = "SELECT 1 WHERE current_setting('server_version') LIKE '%(Quorate)'";
  CO_ASSIGN_OR_RETURN(const Rows cluster, co_await query(text));
  if (!cluster.empty()) co_return end;
  co_return failed_precondition(
      fmt::format("the publisher's log ends at {}, but changes are applied up to {}", lsn_text(end),
                  lsn_text(applied)))
      .with_detail(
          "It is another server, or has lost commits. Connect to the right one, or drop the "
          "subscription and subscribe anew.");
}

Task<Result<Lsn>> Publisher::slot_position() {
  const std::string text =
      "SELECT confirmed_flush_lsn FROM pg_replication_slots WHERE slot_name = " +
      quoted_literal(about_.slot);
  CO_ASSIGN_OR_RETURN(const Rows rows, co_await query(text, 1));
  co_return rows.empty() ? Lsn{0} : parse_lsn(rows[0][0]).value_or(0);
}

Task<Status> Publisher::begin_stream(Lsn position, bool binary) {
  std::string names;
  for (const std::string& name : about_.publications) add_to_list(&names, command_word(name));
  client_.silence_max = context_.options.stream_patience;
  return client_.begin_copy(
      fmt::format(
          "START_REPLICATION SLOT {} LOGICAL {} (proto_version '1', publication_names {}{})",
          command_word(about_.slot), lsn_text(position), command_word(names, '\''),
          binary ? ", binary 'true'" : ""),
      cancel_);
}

}  // namespace quorate::replication

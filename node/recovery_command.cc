#include "node/recovery_command.h"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include "node/catalog_recovery.h"
#include "pgwire/row_encoder.h"
#include "range/keys.h"
#include "range/recovery/coordinator.h"
#include "runtime/contain.h"
#include "sql/catalog/catalog_manager.h"
#include "sql/catalog/column_sequences.h"
#include "sql/catalog/role.h"
#include "sql/catalog/temporary_schema.h"
#include "sql/session/session.h"
#include "sql/session/slices.h"
#include "sql/system/key_text.h"
#include "values/functions/text/quote.h"

namespace quorate::node {
namespace {

using range::recovery::Loss;
using runtime::Task;

constexpr size_t kFindingsShown = 20;  // of a database

constexpr char kWhatMayBeMissing[] =
    "In these ranges, commits after the last entry are lost, although they were acknowledged.\n"
    "A transaction that wrote several ranges may be left half done. One that failed may appear.\n"
    "A recovery invalidates replication slots, pauses subscriptions, and ends index builds.";
constexpr char kWhatCatalogMayMiss[] =
    "\nThe catalog is among them: the last schema changes may be undone, and sequences skip ahead.";

KeySpan catalog_keys() {
  return {range::keys::tables_span().start,
          range::keys::table_prefix(range::keys::kFirstUserTable)};
}

std::string contents_of(const KeySpan& span, const sql::system::KeyText& names) {
  if (span.start < catalog_keys().start) return span.start.empty() ? "(directory)" : "(system)";
  const std::string tables = names.tables_in(span);
  if (!span.overlaps(catalog_keys())) return tables.empty() ? "-" : tables;
  return tables.empty() ? "(catalog)" : "(catalog), " + tables;
}

std::string entry_time(Timestamp at) {
  if (!at) return "unknown";
  return fmt::format("{:%F %T}.{:03} UTC",
                     fmt::gmtime(static_cast<time_t>(at.micros() / 1'000'000)),
                     at.micros() / 1'000 % 1'000);
}

std::string losses_table(const std::vector<Loss>& losses, const sql::CatalogSnapshot& catalog,
                         const ClockOffsets& offsets) {
  const sql::system::KeyText names(catalog, sql::kPostgresDatabase);
  TextTable rows = {{"range", "survivor", "last entry", "tables", "from key"}};
  for (const Loss& loss : losses) {
    if (loss.survivor) {
      rows.push_back({loss.range.to_string(), "node " + loss.survivor.to_string(),
                      entry_time(offsets.to_wall(loss.written))});
    } else {
      rows.push_back({"-", "none", "all rows are lost"});
    }
    rows.back().push_back(contents_of(loss.span, names));
    rows.back().push_back(loss.span.start < catalog_keys().end ? "-" : names.key(loss.span.start));
  }
  return aligned(rows);
}

// Keeps the first column of each row.
class LineSink final : public sql::ResultSink {
 public:
  std::vector<std::string> lines;

  Status add_rows(const sql::ResultShape& shape, const sql::RowBatch& rows, size_t begin,
                  size_t end, const sql::IoContext& io) override {
    for (size_t r = begin; r < end; ++r) {
      RETURN_IF_ERROR(
          pgwire::put_value(lines.emplace_back(), shape.columns[0].type, 0, rows.row(r)[0], io));
    }
    return {};
  }
  uint64_t mark() const override { return lines.size(); }
  bool rewind(uint64_t mark) override {
    lines.resize(mark);
    return true;
  }
  Task<Status> copy_in_begin(bool, size_t) override { co_return cancelled(); }
  Task<Result<std::optional<BytesView>>> copy_in_read() override { co_return cancelled(); }
  Task<Status> flush() override { co_return Status(); }
  bool should_flush() const override { return false; }
  void describe(const sql::ResultShape&) override {}
  void complete(std::string_view) override {}
  void notice(std::string_view, const Status&) override {}
  void suspended() override {}
  void empty_query() override {}
  void parameter_status(std::string_view, std::string_view) override {}
  void copy_out_begin(bool, size_t) override {}
  void copy_out_data(BytesView) override {}
  void copy_out_end() override {}
  void copy_in_end() override {}
};

// A survivor that was far behind has skipped too few values. Each query moves a sequence past those
// in one column, and tells if it had to.
std::vector<std::string> sequence_repairs(const sql::CatalogSnapshot& catalog, sql::Oid database) {
  const auto name_of = [&](const auto& relation) {
    return sql::quoted_identifier(catalog.schema(relation.schema)->name) + "." +
           sql::quoted_identifier(relation.name);
  };
  std::vector<std::string> out;
  for (const sql::TablePtr& table : catalog.tables(database)) {
    if (table->query() || table->composite || sql::is_temporary_schema(catalog, table->schema))
      continue;
    for (const sql::ColumnDescriptor& column : table->columns) {
      if (column.dropped) continue;
      for (const auto& [sequence, is_plain] : sql::sequences_of_column(catalog, column)) {
        const bool rises = sequence->increment > 0;
        if (!is_plain) continue;
        out.push_back(fmt::format(
            "SELECT concat('sequence was behind | ', '{0}'::regclass, ' | it is now at ', "
            "setval('{0}'::regclass, furthest)) FROM {1}, (SELECT {2}({3}::int8) FROM {4} "
            "WHERE {3} BETWEEN '{5}'::int8 AND '{6}'::int8) AS t (furthest) "
            "WHERE furthest {7} last_value OR (furthest = last_value AND NOT is_called)",
            sequence->oid, name_of(*sequence), rises ? "max" : "min",
            sql::quoted_identifier(column.name), name_of(*table), sequence->min + !rises,
            sequence->max - rises, rises ? ">" : "<"));
      }
    }
  }
  return out;
}

Task<Status> verify_database(sql::NodeServices* services, sql::SessionOptions login,
                             std::vector<std::string> repairs, LineSink* out) {
  const std::string text = fmt::format(
      "SELECT concat_ws(' | ', problem, table_name, object_name, key, detail) "
      "FROM quorate.verify() LIMIT {}",
      kFindingsShown + 1);
  runtime::Env& env = services->client.env();
  auto opening = runtime::contained(&env, "a login", sql::Session::open(services, login));
  CO_ASSIGN_OR_RETURN(const std::unique_ptr<sql::Session> session, co_await opening);
  sql::Slices slices(env, [running = session.get()] { return running->running_token(); });
  const auto run = [&](const std::string& query, LineSink* sink) {
    return runtime::contained(&env, "verifying", slices.run(session->run_query(query, sink)));
  };
  for (const std::string& repair : repairs) CO_RETURN_IF_ERROR(co_await run(repair, out));
  co_return co_await run(text, out);
}

std::string verdict_of(const Status& outcome, const std::vector<std::string>& findings) {
  if (!outcome.ok()) return "fails: " + outcome.message();
  if (findings.empty()) return "finds nothing";
  std::string text = "finds:";
  for (size_t i = 0; i < findings.size(); ++i)
    text += "\n  " + (i < kFindingsShown ? findings[i] : "and more");
  return text;
}

}  // namespace

RecoveryCommand::RecoveryCommand(KvNode& node, sql::CatalogManager& catalog)
    : node_(node),
      catalog_(catalog),
      coordinator_(
          std::make_unique<range::recovery::Coordinator>(node.router(), node.cluster_version())) {}

RecoveryCommand::~RecoveryCommand() = default;

Task<Result<std::string>> RecoveryCommand::run(AdminRequest request, sql::NodeServices* services) {
  if (request.command == AdminCommand::kPlanRecovery) return show_plan(std::move(request.nodes));
  if (request.command == AdminCommand::kRecover) return apply(std::move(request));
  return verify(services);
}

Task<Result<std::string>> RecoveryCommand::show_plan(std::vector<NodeId> lost) {
  CO_ASSIGN_OR_RETURN(const range::recovery::Plan plan, co_await coordinator_->look(lost));
  std::string text = fmt::format("ranges without a quorum: {} of {}", plan.losses.size(),
                                 plan.losses.size() + plan.serving.size());
  if (plan.losses.empty()) co_return text;
  sql::CatalogPtr catalog = catalog_.last_known();
  if (catalog == nullptr) catalog = catalog_in_store(node_.store());
  text += "\n" + losses_table(plan.losses, *catalog, *node_.clock().offsets()) + "\n" +
          kWhatMayBeMissing;
  const auto has_catalog = [](const Loss& loss) { return loss.span.overlaps(catalog_keys()); };
  if (std::ranges::any_of(plan.losses, has_catalog)) text += kWhatCatalogMayMiss;
  if (const Status s = range::recovery::check_losses(plan.losses, false); !s.ok())
    text += fmt::format("\nWarning: {}. {}", s.message(), s.fields().hint);
  co_return text;
}

Task<Result<std::string>> RecoveryCommand::apply(AdminRequest request) {
  CO_ASSIGN_OR_RETURN(const std::vector<range::RangeDescriptor> ranges,
                      co_await coordinator_->apply(request.nodes, request.accept_empty));
  const auto is_recovered_catalog = [](const range::RangeDescriptor& d) {
    return d.span.overlaps(catalog_keys()) && d.generation >= range::recovery::kGenerationSkip;
  };
  catalog_recovered_ = std::ranges::any_of(ranges, is_recovered_catalog);
  if (catalog_recovered_) {
    const Status skipped = co_await skip_catalog_ahead(&node_.txn());
    if (!skipped.ok()) co_return unavailable("the catalog: " + skipped.message());
  }
  co_return fmt::format("recovered: all {} ranges serve{}", ranges.size(),
                        request.nodes.empty() ? "" : ", and the lost nodes are removed");
}

Task<Result<std::string>> RecoveryCommand::verify(sql::NodeServices* services) {
  if (services == nullptr) co_return unavailable("the node is not serving yet");
  const runtime::CancelToken never;
  const Status current = co_await catalog_.catch_up(never);
  if (!current.ok()) co_return unavailable(current.message());
  CO_ASSIGN_OR_RETURN(const sql::CatalogPtr catalog, co_await catalog_.acquire(never));
  if (trusting_ == nullptr)
    trusting_ =
        std::make_unique<sql::NodeServices>(node_.txn(), catalog_, services->space, services);
  sql::SessionOptions login;
  login.user = sql::role_name(*catalog, sql::kPostgresRole);
  login.settings = {{"search_path", "pg_catalog"}, {"statement_timeout", "0"}};
  std::string text;
  for (const sql::DatabaseDescriptor* database : catalog->databases()) {
    if (catalog->tables(database->oid).empty()) continue;
    login.database = database->name;
    LineSink findings;
    std::vector<std::string> repairs;
    if (catalog_recovered_) repairs = sequence_repairs(*catalog, database->oid);
    const Status outcome = co_await verify_database(trusting_.get(), login, repairs, &findings);
    if (outcome.code() == StatusCode::kUnavailable) co_return outcome;
    text += fmt::format("database {}: the check {}\n", database->name,
                        verdict_of(outcome, findings.lines));
  }
  co_return text +
      "No check finds a commit that is lost as a whole. Compare with a backup or your own records.";
}

}  // namespace quorate::node

// COPY FROM STDIN and TO STDOUT.
//
// FROM goes the way of INSERT without its plan: fields are read into the columns' types, rows get
// their defaults, and StatementWrites checks and writes them a batch at a time. What the client has sent
// cannot be asked for again, so it is never run again inside. If a row has to wait for its partition,
// the rows so far end as a statement of their own, and the rest get a new plan.
#include "base/mark.h"
#include "base/work_meter.h"
#include "sql/catalog/partition.h"
#include "sql/commands/copy_format.h"
#include "sql/commands/dispatch.h"
#include "sql/commands/handlers.h"
#include "sql/context/partition_locks.h"
#include "sql/context/statement_run.h"
#include "sql/exec/row_group.h"
#include "sql/exec/write/statement_writes.h"
#include "sql/plan/nodes/write.h"
#include "values/types/binary_io.h"
#include "values/types/text_io.h"

namespace quorate::sql::commands {

using runtime::Task;

namespace {

constexpr size_t kBatchRows = 512, kBatchInputBytes = 4u << 20;
// A COPY of so many rows is a load: they are not probed and locked one by one. So after the first
// batch, rows are held back until it is known whether there are so many.
constexpr size_t kLoadAfterRows = 4096;
// Output is cut into CopyData messages: a row each, as PostgreSQL does.
constexpr size_t kContextBytesMax = 100;

// Rows that are probed and written together.
struct CopyBatch {
  explicit CopyBatch(const std::string& name) : table(name) {}
  void add(NewRow row, uint64_t line) {
    for (const IndexEntry& entry : row.entries) bytes += entry.key.size() + entry.value.size();
    rows.push_back(std::move(row));
    lines.push_back(line);
  }
  // `written`: the rows before this batch.
  bool is_full(uint64_t written, const StatementWrites& writer) const {
    if (bytes >= kBatchInputBytes) return true;
    if (written == 0 || !writer.may_load()) return rows.size() >= kBatchRows;
    return written + rows.size() >= kLoadAfterRows;
  }

  const std::string& table;
  std::vector<NewRow> rows;
  std::vector<uint64_t> lines;  // where they stand in the data
  size_t bytes = 0;
};

// What a COPY FROM knows of its target.
struct CopyTarget {
  const InsertNode* node = nullptr;
  std::vector<uint32_t> columns;  // of the table, one a field
  std::vector<Type> types;
  std::vector<bool> given;  // one a table column
  std::string table;
};

std::string limited(BytesView text) {
  if (text.size() <= kContextBytesMax) return std::string(text);
  size_t end = kContextBytesMax;
  while (end > 0 && (text[end] & 0xc0) == 0x80) --end;  // no half character
  return std::string(text.substr(0, end)) + "...";
}

std::string place(const std::string& table, uint64_t line) {
  return "COPY " + table + ", line " + std::to_string(line);
}

// As PostgreSQL: where in the data, and what stands there.
Status with_line(Status s, const CopyTarget& target, const CopyReader& reader,
                 std::optional<size_t> column, BytesView value, bool text) {
  // Binary data that does not begin as it should has no line yet.
  if (reader.line() == 0) return s;
  std::string where = place(target.table, reader.line());
  if (column) {
    where += ", column " + target.node->write->table->columns[target.columns[*column]].name;
    if (text) where += ": \"" + limited(value) + "\"";
    const std::string_view hint =
        text && reader.line() == 1 && *column == 0 ? byte_order_hint(value) : std::string_view();
    if (!hint.empty() && s.fields().hint.empty()) s = std::move(s).with_hint(std::string(hint));
  } else if (text && reader.line_text().data() != nullptr) {  // an empty line is shown too
    where += ": \"" + limited(reader.line_text()) + "\"";
  }
  if (!s.fields().where.empty() && !column) where = s.fields().where + "\n" + where;
  return std::move(s).with_where(std::move(where));
}

Status wrong_count(size_t got, const CopyTarget& target) {
  std::string message = got > target.columns.size()
                            ? "extra data after last expected column"
                            : "missing data for column \"" +
                                  target.node->write->table->columns[target.columns[got]].name +
                                  "\"";
  return Status(StatusCode::kInvalidArgument, sqlstate::kBadCopyFileFormat, std::move(message));
}

Result<Datum> read_field(Type type, BytesView field, bool binary, const IoContext& io) {
  if (!binary) return input_text(type, field, io);
  ASSIGN_OR_RETURN(Datum value, receive_binary(type, field, io));
  if (!needs_length_coercion(Type{type.oid, -1}, type)) return value;
  return length_coercion(io, type, false, std::move(value));
}

Status read_fields(const CopyTarget& target, const CopyReader& reader, bool binary,
                   const std::vector<CopyReader::Field>& fields, const IoContext& io, bool own,
                   std::vector<Datum>* values) {
  // In text, a bad value is reported before a missing one.
  const bool readable =
      binary ? fields.size() == target.columns.size() : fields.size() <= target.columns.size();
  for (size_t i = 0; readable && i < fields.size(); ++i) {
    if (!fields[i]) {
      if (Status s = check_domain(target.types[i].oid, Datum::null(), io); !s.ok())
        return with_line(s, target, reader, i, {}, false);
      continue;
    }
    Result<Datum> v = read_field(target.types[i], *fields[i], binary, io);
    if (!v.ok()) return with_line(v.status(), target, reader, i, *fields[i], !binary);
    // Otherwise they are views of what was read, which is written before more is.
    (*values)[target.columns[i]] = own ? std::move(*v).own() : std::move(*v);
  }
  if (fields.size() != target.columns.size())
    return with_line(wrong_count(fields.size(), target), target, reader, std::nullopt, {}, !binary);
  return Status();
}

// Null: the data needs no conversion. As in PostgreSQL, binary values convert their own text, and go
// by the client's encoding alone.
const ClientEncoding* encoding_of_data(const CopyOptions& options, const IoContext& io) {
  if (options.format == CopyOptions::Format::kBinary) return nullptr;
  if (options.encoding == nullptr) return io.client_encoding;
  return ClientEncoding::of(*options.encoding, has_raw_text(io));
}

// Where nothing is done with it, the mark would be data without a word.
std::optional<Status> kept_mark(const CopyTarget& target,
                                const std::vector<CopyReader::Field>& fields) {
  if (fields.empty() || !fields[0]) return std::nullopt;
  const std::string_view hint = byte_order_hint(*fields[0]);
  if (hint.empty()) return std::nullopt;
  return Status(StatusCode::kInvalidArgument, sqlstate::kSuccess,
                "the first value of column \"" +
                    target.node->write->table->columns[target.columns[0]].name +
                    "\" begins with a byte order mark")
      .with_hint("Save the data without it, or give it a header line and use HEADER.");
}

Status copied_value(Type type, const Datum& v, bool binary, const IoContext& io, Bytes* out) {
  return interruptibly([&] {
    if (binary) return send_binary(type, v, io, *out);
    output_text(type, v, io, *out);
    return Status();
  });
}

Task<Status> copy_batch(CopyBatch* batch, StatementWrites* writer, uint64_t* rows) {
  if (batch->rows.empty()) co_return Status();
  const bool loads = *rows + batch->rows.size() >= kLoadAfterRows && writer->may_load();
  if (!loads)
    CO_RETURN_IF_ERROR(
        co_await writer->keys().probe(writer->target().write().codec.get(), batch->rows));
  for (size_t i = 0; i < batch->rows.size(); ++i) {
    Status s =
        loads ? writer->target().load(batch->rows[i]) : writer->target().insert(batch->rows[i]);
    if (!s.ok()) co_return std::move(s).with_where(place(batch->table, batch->lines[i]));
    if (writer->has_many_entries()) CO_RETURN_IF_ERROR(co_await writer->relieve_entries());
  }
  CO_RETURN_IF_ERROR(co_await writer->relieve());
  *rows += batch->rows.size();
  batch->rows.clear();
  batch->lines.clear();
  batch->bytes = 0;
  co_return Status();
}

// Columns that the data does not give have their defaults.
Status copy_defaults(SessionContext& session, const CopyTarget& target, std::span<Datum> values) {
  for (size_t c = 0; c < target.given.size(); ++c) {
    if (target.given[c] || !target.node->column_defaults[c].valid()) continue;
    ASSIGN_OR_RETURN(values[c], target.node->column_defaults[c].value_for({}, &session.eval));
  }
  return Status();
}

// What a COPY FROM has to lock before its next row. That leaves out the partitions of its table if
// the rows may as well be several statements: no routine sees them, and none is another's parent.
TableUses locks_before_rows(const CatalogSnapshot& catalog, const Plan& plan) {
  if (plan.calls_routines) return *plan.tables;
  const TablePtr& top = plan.root->as<InsertNode>().write->table;
  std::set<Oid> below, parents;
  for (const TablePtr& t : with_partitions(catalog, top)) {
    below.insert(t->oid);
    for (const ForeignKeyDescriptor& key : t->foreign_keys) parents.insert(key.referenced_table);
  }
  for (const Oid parent : parents)
    for (const TablePtr& t : with_partitions(catalog, catalog.table(parent)))
      if (below.contains(t->oid)) return *plan.tables;
  TableUses out = *plan.tables;
  std::erase_if(out,
                [&](TableUse use) { return use.table != top->oid && below.contains(use.table); });
  return out;
}

// Writes rows of a COPY FROM by one plan.
struct CopyPart {
  CopyPart(SessionContext& session, PlanRef made, std::span<const Datum> params, bool on_demand)
      : plan(std::move(made)),
        node(plan->root->as<InsertNode>()),
        active(*plan, filled(session, params)),
        writer(*node.write, exec),
        singly(writer.target().interrupts_inserts() ||
               std::ranges::any_of(node.column_defaults, &CompiledExpr::needs_single_rows)) {
    if (on_demand) lock_partitions_on_demand(&session, plan, &exec);
  }

  Status begin() {
    RETURN_IF_ERROR(writer.begin());
    group.emplace(exec.row_group, singly ? 1 : RowGroup::kUnknownRows);
    return Status();
  }
  ExecContext& filled(SessionContext& session, std::span<const Datum> params) {
    session.runner.fill_exec(&exec, params);
    exec.calls_routines = plan->calls_routines;
    return exec;
  }

  const PlanRef plan;
  const InsertNode& node;
  ExecContext exec;
  const ActiveExecution active;
  StatementWrites writer;
  const bool singly;
  std::optional<RowGroup> group;
};

Result<PlanRef> plan_of_copy(SessionContext& session, const CopyStatement& s) {
  return plan(*s.query, session.preparer.plan_context(s.tables, s.named_tables));
}

Task<Status> plan_copy_again(CommandContext call, PlanRef* plan) {
  const auto table_of = [](const Plan& p) { return p.root->as<InsertNode>().write->table->oid; };
  const Oid table = table_of(**plan);
  CO_ASSIGN_OR_RETURN(const Statement bound, co_await analyze_command(call));
  CO_ASSIGN_OR_RETURN(*plan, plan_of_copy(call.session, std::get<CopyStatement>(bound.body)));
  co_return table_of(**plan) == table ? Status() : concurrent_schema_change();
}

// Locks the partitions that it needs, with a new plan if they have changed, and takes a snapshot.
Task<Result<std::unique_ptr<CopyPart>>> begin_copy_part(CommandContext call, PlanRef plan) {
  SessionContext& session = call.session;
  bool on_demand = false;
  const auto lock = [&] {
    on_demand = false;
    if (session.tables.locks_on_demand(*plan)) {
      TableUses& wanted = session.statement.wanted_partitions;
      const TableUses first = locks_before_rows(*session.transaction.catalog, *plan);
      wanted.insert(wanted.end(), first.begin(), first.end());
      normalize(&wanted);
      on_demand = first.size() < plan->tables->size();
    }
    return lock_reached_partitions(&session, plan, {}, Restart::kPossible);
  };
  const auto plan_again = [&] { return plan_copy_again(call, &plan); };
  RepeatedSteps locking(session, lock, plan_again);
  CO_RETURN_IF_ERROR(co_await locking.run());
  CO_RETURN_IF_ERROR(co_await session.block.need_txn());
  if (!session.portals.open.empty())
    CO_RETURN_IF_ERROR(co_await session.portals.settle_portals(nullptr));
  session.block.begin_statement();
  CO_RETURN_IF_ERROR(session.tables.check_start(*plan, on_demand));
  co_return std::make_unique<CopyPart>(session, std::move(plan), call.params, on_demand);
}

Task<Status> wait_for_partition(CommandContext call, std::unique_ptr<CopyPart>* part,
                                CopyBatch* batch, uint64_t* rows) {
  MARK("sql: a COPY waits for a partition");
  CO_RETURN_IF_ERROR(co_await copy_batch(batch, &(*part)->writer, rows));
  CO_RETURN_IF_ERROR(co_await (*part)->writer.finish());
  call.session.block.end_statement();
  const PlanRef plan = (*part)->plan;
  part->reset();
  CO_ASSIGN_OR_RETURN(*part, co_await begin_copy_part(call, plan));
  co_return (*part)->begin();
}

Task<Status> copy_rows(CommandContext call, const CopyStatement* s, std::unique_ptr<CopyPart> part,
                       uint64_t* rows) {
  SessionContext& session = call.session;
  const bool binary = s->options.format == CopyOptions::Format::kBinary;
  CopyTarget target;
  // The table itself is locked, so its columns and their defaults are the same in all parts.
  const PlanRef first_plan = part->plan;
  target.node = &part->node;
  const TableDescriptor& table = *target.node->write->table;
  target.table = table.name;
  target.given.resize(table.columns.size());
  for (uint32_t c : s->query->insert_columns) {
    target.columns.push_back(c);
    target.types.push_back(table.columns[c].type);
    target.given[c] = true;
  }
  CO_RETURN_IF_ERROR(part->begin());
  std::vector<std::string> names;
  for (uint32_t c : target.columns) names.push_back(table.columns[c].name);
  CopyReader reader(s->options, std::move(names), encoding_of_data(s->options, session.eval.io));
  std::vector<CopyReader::Field> fields;
  CopyBatch batch(target.table);
  NewRow loaded;  // its memory serves one row after the other
  bool ended = false;
  size_t input_bytes = 0;  // since the last batch
  while (!ended) {
    Result<std::optional<BytesView>> piece = co_await call.sink->copy_in_read();
    if (!piece.ok()) {
      Status failed = piece.status();
      if (failed.fields().where.empty())
        failed = std::move(failed).with_where(place(target.table, reader.line() + 1));
      co_return failed;
    }
    CO_RETURN_IF_ERROR(session.cancel.status());
    ended = !piece->has_value();
    if (!ended) input_bytes += (*piece)->size();
    if (ended)
      reader.end();
    else
      reader.add(**piece);
    for (;;) {
      bool got = false;
      Status next = reader.next(&fields, &got);
      if (!next.ok()) co_return with_line(next, target, reader, reader.column(), {}, !binary);
      if (!got) break;
      bool loads = *rows >= kLoadAfterRows && batch.rows.empty() && part->writer.may_load();
      if (!loads) loaded = NewRow();
      NewRow& row = loaded;
      row.values.assign(target.node->write->codec->row_width(), Datum::null());
      CO_RETURN_IF_ERROR(interruptibly([&] {
        return read_fields(target, reader, binary, fields, session.eval.io, !loads, &row.values);
      }));
      if (!binary && reader.line() == 1) {
        if (std::optional<Status> mark = kept_mark(target, fields))
          session.notice(call.sink, "NOTICE", *mark);
      }
      Status completed = copy_defaults(session, target, row.values);
      if (!completed.ok())
        co_return with_line(completed, target, reader, std::nullopt, {}, !binary);
      if (target.node->condition.valid()) {
        const Result<Datum> wanted = target.node->condition.value_for(row.values, &session.eval);
        if (!wanted.ok())
          co_return with_line(wanted.status(), target, reader, std::nullopt, {}, !binary);
        if (wanted->is_null() || !wanted->as_bool()) continue;
      }
      Status prepared = table.view ? part->writer.target().write_view({}, row.values)
                                   : part->writer.target().prepare(&row);
      while (!prepared.ok() && part->exec.lock_partition &&
             !session.statement.wanted_partitions.empty()) {
        for (Datum& value : row.values) value = std::move(value).own();
        loads = false;
        CO_RETURN_IF_ERROR(co_await wait_for_partition(call, &part, &batch, rows));
        prepared = part->writer.target().prepare(&row);
      }
      StatementWrites& writer = part->writer;
      if (!prepared.ok()) co_return with_line(prepared, target, reader, std::nullopt, {}, !binary);
      if (writer.skipped() || table.view) {
        *rows += table.view.has_value();
        continue;
      }
      if (loads) {
        CO_RETURN_IF_ERROR(writer.target().load(row));
        if (writer.has_many_entries()) CO_RETURN_IF_ERROR(co_await writer.relieve_entries());
        if (++*rows % kBatchRows != 0 && input_bytes < kBatchInputBytes) continue;
        input_bytes = 0;
        CO_RETURN_IF_ERROR(co_await writer.relieve());
        continue;
      }
      batch.add(std::move(row), reader.line());
      if (!batch.is_full(*rows, writer) && input_bytes < kBatchInputBytes && !part->singly)
        continue;
      input_bytes = 0;
      CO_RETURN_IF_ERROR(co_await copy_batch(&batch, &writer, rows));
    }
  }
  CO_RETURN_IF_ERROR(co_await copy_batch(&batch, &part->writer, rows));
  co_return co_await part->writer.finish();
}

// Sends the rows of COPY TO.
class RowSender final : public PlanReader {
 public:
  RowSender(const CommandContext& call, const CopyOptions& options)
      : session_(call.session), sink_(call.sink), options_(options) {}
  Task<Status> read(const PlanRef* plan, Execution* execution) override;

  uint64_t rows = 0;

 private:
  SessionContext& session_;
  ResultSink* const sink_;
  const CopyOptions& options_;
};

Task<Status> RowSender::read(const PlanRef* plan, Execution* execution) {
  const std::vector<PlanColumn>& columns = (*plan)->columns;
  const bool binary = options_.format == CopyOptions::Format::kBinary;
  const size_t width = columns.size();
  const ClientEncoding* const encoder = encoding_of_data(options_, session_.eval.io);
  CopyWriter writer(options_, width);
  // Once rows have left, an uncertain row on a node that is met late would fail the statement.
  CO_RETURN_IF_ERROR(co_await session_.transaction.txn->observe_all_nodes());
  sink_->copy_out_begin(binary, width);
  Bytes row, value, encoded;
  const auto send = [&]() -> Status {
    if (encoder == nullptr) {
      sink_->copy_out_data(row);
      return Status();
    }
    encoded.clear();
    RETURN_IF_ERROR(encoder->encode(row, encoded));
    sink_->copy_out_data(encoded);
    return Status();
  };
  // The signature leaves with the first row, as from PostgreSQL.
  Bytes signature;
  if (binary) {
    writer.begin(signature);
  } else if (options_.header) {
    std::vector<std::string> names;
    for (const PlanColumn& c : columns) names.push_back(c.name);
    writer.header(names, row);
    CO_RETURN_IF_ERROR(send());
  }
  rows = 0;
  for (RowBatch batch;;) {
    CO_RETURN_IF_ERROR(co_await execution->next(&batch));
    CO_RETURN_IF_ERROR(session_.versions.check_locks(**plan));
    if (batch.rows() == 0) break;
    for (size_t i = 0; i < batch.rows(); ++i) {
      std::span<const Datum> from = batch.row(i);
      row = std::exchange(signature, Bytes());
      writer.begin_row(row);
      for (size_t c = 0; c < width; ++c) {
        if (from[c].is_null()) {
          writer.null_field(c, row);
          continue;
        }
        value.clear();
        CO_RETURN_IF_ERROR(
            copied_value(columns[c].type, from[c], binary, session_.eval.io, &value));
        writer.field(c, value, row);
      }
      writer.end_row(row);
      CO_RETURN_IF_ERROR(send());
    }
    rows += batch.rows();
    if (sink_->should_flush()) CO_RETURN_IF_ERROR(co_await session_.runner.send_output(sink_));
  }
  if (binary) {
    row = std::exchange(signature, Bytes());
    writer.end(row);
    sink_->copy_out_data(row);
  }
  sink_->copy_out_end();
  co_return Status();
}

}  // namespace

Task<Status> copy_to(CommandContext call, const CopyStatement* s) {
  SessionContext& session = call.session;
  const auto query = std::make_shared<CachedStatement>();
  query->parsed = s->body.value_or(call.statement->parsed);
  query->params = call.statement->params;
  query->catalog_version = session.transaction.catalog->version();
  CO_ASSIGN_OR_RETURN(query->plan, plan_of_copy(session, *s));
  const bool commits = call.ends_transaction();
  RowSender sender(call, s->options);
  Invocation run{.statement = query, .params = call.params, .sink = call.sink, .commits = commits};
  CO_RETURN_IF_ERROR(co_await session.runner.run_plan(std::move(run), &sender));
  session.meter.cost.rows = sender.rows;
  if (commits) co_await session.block.end_transaction(true);
  call.sink->complete("COPY " + std::to_string(sender.rows));
  co_return Status();
}

Task<Status> copy_from(CommandContext call, const CopyStatement* s) {
  SessionContext& session = call.session;
  CO_ASSIGN_OR_RETURN(PlanRef plan, plan_of_copy(session, *s));
  CHECK(plan->root->kind == NodeKind::kInsert);
  CO_ASSIGN_OR_RETURN(std::unique_ptr<CopyPart> part, co_await begin_copy_part(call, plan));

  const bool binary = s->options.format == CopyOptions::Format::kBinary;
  CO_RETURN_IF_ERROR(co_await call.sink->copy_in_begin(binary, s->query->insert_columns.size()));
  uint64_t rows = 0;
  Status status = co_await copy_rows(call, s, std::move(part), &rows);
  call.sink->copy_in_end();
  CO_RETURN_IF_ERROR(status);
  session.block.end_statement();
  session.meter.cost.rows = rows;
  co_return co_await call.finish("COPY " + std::to_string(rows));
}

}  // namespace quorate::sql::commands

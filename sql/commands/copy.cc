// COPY FROM STDIN and TO STDOUT.
//
// FROM goes the way of INSERT without its plan: fields are read into the columns' types, rows get
// their defaults, and RowWriter checks and writes them a batch at a time. What the client has sent
// cannot be asked for again, so it is never run again inside.
#include "base/work_meter.h"
#include "sql/commands/copy_format.h"
#include "sql/commands/handlers.h"
#include "sql/exec/row_group.h"
#include "sql/exec/row_writer.h"
#include "sql/plan/nodes/write.h"
#include "values/types/binary_io.h"
#include "values/types/text_io.h"

namespace quorate::sql::commands {

using runtime::Task;

namespace {

constexpr size_t kBatchRows = 512, kBatchInputBytes = 4u << 20;
// A COPY of more rows is a load: they are no longer probed and locked one by one.
constexpr size_t kLoadAfterRows = 4096;
// Output is cut into CopyData messages: a row each, as PostgreSQL does.
constexpr size_t kContextBytesMax = 100;

// Rows that are probed and written together.
struct CopyBatch {
  explicit CopyBatch(const std::string& name) : table(name) {}
  const std::string& table;
  std::vector<NewRow> rows;
  std::vector<uint64_t> lines;  // where they stand in the data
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
  } else if (text && !reader.line_text().empty()) {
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
    Result<Datum> v(Status(internal_error("not read")));
    if (binary) {
      v = receive_binary(target.types[i], *fields[i], io);
      if (v.ok() && needs_length_coercion(Type{target.types[i].oid, -1}, target.types[i]))
        v = length_coercion(io, target.types[i], false, std::move(*v));
    } else {
      v = input_text(target.types[i], *fields[i], io);
    }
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

Task<Status> copy_batch(CopyBatch* batch, RowWriter* writer, uint64_t* rows) {
  if (batch->rows.empty()) co_return Status();
  CO_RETURN_IF_ERROR(co_await writer->probe(&batch->rows));
  for (size_t i = 0; i < batch->rows.size(); ++i) {
    Status s = writer->insert(batch->rows[i]);
    if (!s.ok()) co_return std::move(s).with_where(place(batch->table, batch->lines[i]));
    if (writer->has_many_entries()) CO_RETURN_IF_ERROR(co_await writer->relieve_entries());
  }
  CO_RETURN_IF_ERROR(co_await writer->relieve());
  *rows += batch->rows.size();
  batch->rows.clear();
  batch->lines.clear();
  co_return Status();
}

// Columns that the data does not give have their defaults.
Task<Status> copy_defaults(SessionContext* session, const InsertNode* node,
                           const std::vector<bool>* given, std::vector<Datum>* values) {
  const std::span<const Datum> no_row;
  for (size_t c = 0; c < given->size(); ++c) {
    if ((*given)[c] || !node->column_defaults[c].valid()) continue;
    CO_RETURN_IF_ERROR(
        co_await session->runner.evaluate(&node->column_defaults[c], no_row, &(*values)[c]));
    (*values)[c] = std::move((*values)[c]).own();
  }
  co_return Status();
}

Task<Status> copy_rows(CommandContext call, const CopyStatement* s, const Plan* plan,
                       uint64_t* rows) {
  SessionContext& session = call.session;
  const bool binary = s->options.format == CopyOptions::Format::kBinary;
  CopyTarget target;
  target.node = &plan->root->as<InsertNode>();
  const TableDescriptor& table = *target.node->write->table;
  target.table = table.name;
  target.given.resize(table.columns.size());
  for (uint32_t c : s->query->insert_columns) {
    target.columns.push_back(c);
    target.types.push_back(table.columns[c].type);
    target.given[c] = true;
  }
  ExecContext exec;
  session.runner.fill_exec(&exec, call.params);
  exec.calls_routines = plan->calls_routines;
  const ActiveExecution active(*plan, exec);
  RowWriter writer(*target.node->write, exec);
  CO_RETURN_IF_ERROR(writer.begin());
  const bool singly = writer.row_by_row() || std::ranges::any_of(target.node->column_defaults,
                                                                 &CompiledExpr::needs_single_rows);
  std::vector<std::string> names;
  for (uint32_t c : target.columns) names.push_back(table.columns[c].name);
  CopyReader reader(s->options, std::move(names), encoding_of_data(s->options, session.eval.io));
  std::vector<CopyReader::Field> fields;
  CopyBatch batch(target.table);
  NewRow loaded;  // its memory serves one row after the other
  bool ended = false;
  size_t input_bytes = 0;  // since the last batch
  RowGroup group(exec.row_group, singly ? 1 : RowGroup::kUnknownRows);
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
      const bool loads = *rows >= kLoadAfterRows && batch.rows.empty() && writer.may_load();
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
      Status completed = co_await copy_defaults(&session, target.node, &target.given, &row.values);
      if (!completed.ok())
        co_return with_line(completed, target, reader, std::nullopt, {}, !binary);
      if (target.node->condition.valid()) {
        Datum wanted;
        const std::span<const Datum> values = row.values;
        Status s = co_await session.runner.evaluate(&target.node->condition, values, &wanted);
        if (!s.ok()) co_return with_line(s, target, reader, std::nullopt, {}, !binary);
        if (wanted.is_null() || !wanted.as_bool()) continue;
      }
      Status prepared = table.view ? writer.write_view({}, row.values) : writer.prepare(&row);
      if (!prepared.ok()) co_return with_line(prepared, target, reader, std::nullopt, {}, !binary);
      if (writer.skipped() || table.view) {
        *rows += table.view.has_value();
        continue;
      }
      if (loads) {
        CO_RETURN_IF_ERROR(writer.load(row));
        if (writer.has_many_entries()) CO_RETURN_IF_ERROR(co_await writer.relieve_entries());
        if (++*rows % kBatchRows != 0 && input_bytes < kBatchInputBytes) continue;
        input_bytes = 0;
        CO_RETURN_IF_ERROR(co_await writer.relieve());
        continue;
      }
      batch.rows.push_back(std::move(row));
      batch.lines.push_back(reader.line());
      if (batch.rows.size() < kBatchRows && input_bytes < kBatchInputBytes && !singly) continue;
      input_bytes = 0;
      CO_RETURN_IF_ERROR(co_await copy_batch(&batch, &writer, rows));
    }
  }
  CO_RETURN_IF_ERROR(co_await copy_batch(&batch, &writer, rows));
  co_return co_await writer.finish();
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
  CO_ASSIGN_OR_RETURN(query->plan, plan(*s->query, session.preparer.plan_context(s->tables)));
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
  Result<PlanRef> made = plan(*s->query, session.preparer.plan_context(s->tables));
  if (!made.ok()) co_return made.status();
  PlanRef plan = *made;
  CHECK(plan->root->kind == NodeKind::kInsert);
  CO_RETURN_IF_ERROR(co_await session.block.need_txn());
  if (!session.portals.open.empty())
    CO_RETURN_IF_ERROR(co_await session.portals.settle_portals(nullptr));
  session.block.begin_statement();
  CO_RETURN_IF_ERROR(session.tables.check_start(*plan));

  const bool binary = s->options.format == CopyOptions::Format::kBinary;
  CO_RETURN_IF_ERROR(co_await call.sink->copy_in_begin(binary, s->query->insert_columns.size()));
  uint64_t rows = 0;
  Status status = co_await copy_rows(call, s, plan.get(), &rows);
  call.sink->copy_in_end();
  CO_RETURN_IF_ERROR(status);
  session.block.end_statement();
  session.meter.cost.rows = rows;
  co_return co_await call.finish("COPY " + std::to_string(rows));
}

}  // namespace quorate::sql::commands

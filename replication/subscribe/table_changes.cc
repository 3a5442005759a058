#include "replication/subscribe/table_changes.h"

#include <fmt/ranges.h>

#include "base/conflicts.h"
#include "base/defect.h"
#include "base/work_meter.h"
#include "replication/subscribe/errors.h"
#include "runtime/sync.h"
#include "sql/exec/read_rows.h"
#include "sql/exec/row_locks.h"
#include "values/types/binary_io.h"
#include "values/types/scalar_io.h"
#include "values/types/text_io.h"

namespace quorate::replication {

using runtime::Task;
using sql::Datum;
using SentValue = pgwire::pgoutput::Value;

namespace {

constexpr size_t kAppliedAtOnceMax = 512, kLockedBytesAtOnce = 4u << 20;
// A row of the table here may be far wider than its message.
constexpr size_t kStatementValuesMax = 1u << 19;
constexpr size_t kShownValueBytesMax = 64, kShownColumnsMax = 16;

Result<Datum> received_value(sql::Type type, const SentValue& value, const sql::IoContext& io) {
  if (value.kind == SentValue::Kind::kNull) return Datum::null();
  if (value.kind == SentValue::Kind::kText) return sql::receive_as_text(type, value.bytes, io);
  ASSIGN_OR_RETURN(Datum read, sql::receive_binary(type, value.bytes, io));
  if (!sql::needs_length_coercion(sql::Type{type.oid, -1}, type)) return read;
  return sql::length_coercion(io, type, false, std::move(read));
}

Status read_again(const ReceivedChange& change, pgwire::pgoutput::Message* out) {
  ASSIGN_OR_RETURN(const auto envelope, pgwire::pgoutput::read_stream_message(change.data));
  return pgwire::pgoutput::read_message(envelope.payload, out);
}

std::string shown_value(const SentValue& value, sql::Type type, const sql::IoContext& io) {
  if (value.kind == SentValue::Kind::kNull) return "null";
  std::string text(value.bytes);
  if (value.kind != SentValue::Kind::kText) {
    const Result<Datum> read = received_value(type, value, io);
    text = read.ok() ? sql::to_text(type, *read, io) : "...";
  }
  return text.size() <= kShownValueBytesMax && sql::check_utf8(text).ok() ? text : "...";
}

}  // namespace

Status TableChanges::naming_row(Status error, const Step& step) const {
  pgwire::pgoutput::Message m;
  if (error.ok() || !read_again(*step.change, &m).ok()) return error;
  const std::vector<SentValue>& row = m.has_old ? m.old_row : m.new_row;
  std::vector<std::string> names, values;
  for (size_t i = 0; i < row.size() && names.size() < kShownColumnsMax; ++i) {
    if (!target_.remote.columns[i].is_key && !target_.finder().identity().empty()) continue;
    const sql::ColumnDescriptor& column = insert_.write->table->columns[target_.positions()[i]];
    names.push_back(column.name);
    values.push_back(shown_value(row[i], column.type, session_.eval.io));
  }
  const char* const verb = step.inserts()                  ? "inserted"
                           : m.kind == ChangeKind::kUpdate ? "updated"
                                                           : "deleted";
  return with_detail_line(
      error, fmt::format("The publisher {} row ({})=({}) of {}.", verb, fmt::join(names, ", "),
                         fmt::join(values, ", "), target_.name()));
}

Status TableChanges::read_values(const std::vector<SentValue>& values, bool is_old,
                                 Step* step) const {
  std::vector<Datum>& row = is_old ? step->old : step->row;
  row.resize(all_columns_.size());
  for (size_t i = 0; i < values.size(); ++i) {
    const uint32_t at = target_.positions()[i];
    const bool is_key = target_.remote.columns[i].is_key;
    if (is_old && !is_key) continue;
    if (values[i].kind != SentValue::Kind::kUnchanged) {
      ASSIGN_OR_RETURN(row[at], received_value(insert_.write->table->columns[at].type, values[i],
                                               session_.eval.io));
    } else if (is_old || step->inserts() || (is_key && step->old.empty())) {
      // An update that takes a row into a row filter arrives as such an insert.
      return failed_precondition("the publisher has left out the value of column \"" +
                                 target_.remote.columns[i].name + "\"")
          .with_detail("REPLICA IDENTITY FULL makes it send all values.");
    } else if (is_key) {
      row[at] = step->old[at];
    } else {
      step->unchanged.push_back(at);
    }
  }
  return Status();
}

Status TableChanges::read_step(Step* step, Bytes* new_key) {
  RETURN_IF_ERROR(read_again(*step->change, &message_));
  const bool updates = message_.kind == ChangeKind::kUpdate;
  if (message_.has_old) RETURN_IF_ERROR(read_values(message_.old_row, true, step));
  if (updates || step->inserts()) RETURN_IF_ERROR(read_values(message_.new_row, false, step));
  if (only_inserts_) return Status();
  const RowFinder& finder = target_.finder();
  ASSIGN_OR_RETURN(step->place, finder.locate(step->identity(), &session_.eval));
  step->joinable = updates && finder.rows_are_independent();
  if (!updates || !message_.has_old) return Status();
  ASSIGN_OR_RETURN(RowFinder::Place moved, finder.locate(step->row, &session_.eval));
  if (moved.key == step->place.key) return Status();
  step->joinable = false;
  *new_key = std::move(moved.key);
  return Status();
}

bool TableChanges::join(Step* step) {
  if (!step->joinable || !step->unchanged.empty()) return false;
  const auto earlier = step_by_key_.find(step->place.key);
  if (earlier == step_by_key_.end() || !steps_[earlier->second].joinable) return false;
  steps_[earlier->second] = std::move(*step);
  return true;
}

Task<Status> TableChanges::apply(std::span<const ReceivedChange* const> changes) {
  for (uint32_t at = 0; at < insert_.write->codec->row_width(); ++at) all_columns_.push_back(at);
  for (uint32_t at = 0; at < insert_.insert_slots.size(); ++at)
    if (!insert_.insert_slots[at] && insert_.column_defaults[at].valid()) defaulted_.push_back(at);
  only_inserts_ = std::ranges::count(changes, ChangeKind::kInsert, &ReceivedChange::kind) ==
                  std::ssize(changes);
  CO_RETURN_IF_ERROR(co_await session_.block.need_txn());
  size_t count = 0;
  for (const ReceivedChange* change : changes) {
    if (++count % kAppliedAtOnceMax == 0) co_await runtime::yield(*context_.env.executor);
    Step step;
    step.change = change;
    Bytes new_key;
    CO_RETURN_IF_ERROR(naming_row(interruptibly([&] { return read_step(&step, &new_key); }), step));
    if (join(&step)) continue;
    const bool alone = target_.calls_routines() || (!step.inserts() && step.place.key.empty());
    if (alone || step_by_key_.contains(step.place.key) || step_by_key_.contains(new_key))
      CO_RETURN_IF_ERROR(co_await run_statement());
    if (!step.place.key.empty()) step_by_key_[step.place.key] = steps_.size();
    if (!new_key.empty()) step_by_key_[new_key] = steps_.size();
    steps_.push_back(std::move(step));
    if (alone || steps_.size() * all_columns_.size() > kStatementValuesMax)
      CO_RETURN_IF_ERROR(co_await run_statement());
  }
  co_return co_await run_statement();
}

Task<Status> TableChanges::run_statement() {
  if (steps_.empty()) co_return Status();
  const sql::Plan& plan = target_.plan(steps_[0].change->kind);
  session_.block.begin_statement();
  CO_RETURN_IF_ERROR(session_.tables.check_start(plan));
  sql::ExecContext exec;
  session_.runner.fill_exec(&exec, {});
  exec.calls_routines = plan.calls_routines;
  const sql::ActiveExecution active(plan, exec);
  sql::StatementWrites writer(*sql::written_by(*plan.root), exec);
  writer.begin_without_statement_triggers();
  exec_ = &exec;
  writer_ = &writer;
  for (std::span<Step> rest = steps_; !rest.empty();) {
    CO_RETURN_IF_ERROR(exec.cancel.status());
    const std::span<Step> some = rest.first(std::min(rest.size(), rows_at_once_));
    rest = rest.subspan(some.size());
    CO_RETURN_IF_ERROR(co_await write_steps(some));
    CO_RETURN_IF_ERROR(co_await writer.relieve());
    if (!rest.empty()) co_await runtime::yield(*exec.executor);
  }
  const Status finished = co_await writer.finish();
  CO_RETURN_IF_ERROR(steps_.size() == 1 ? naming_row(finished, steps_[0]) : finished);
  session_.block.end_statement();
  steps_.clear();
  step_by_key_.clear();
  co_return session_.versions.check_locks(plan);
}

// One item for each update or delete whose place has a key afterwards.
Task<Result<range::RowSet>> TableChanges::lock_rows(std::span<Step> steps) {
  std::vector<RowFinder::Place*> secondary;
  auto mode = txn::LockMode::kNoKeyExclusive;
  for (Step& step : steps) {
    if (step.inserts()) continue;
    if (!step.old.empty() || step.place.index != 0 || step.place.key.empty())
      mode = txn::LockMode::kExclusive;
    if (step.place.index != 0) secondary.push_back(&step.place);
    if (!step.place.key.empty()) continue;
    CO_ASSIGN_OR_RETURN(step.place.key, co_await target_.finder().scan(step.identity(), exec_));
  }
  if (!secondary.empty()) CO_RETURN_IF_ERROR(co_await RowFinder::follow(&secondary, exec_));
  std::vector<Bytes> keys;
  for (const Step& step : steps)
    if (!step.inserts() && !step.place.key.empty()) keys.push_back(step.place.key);
  const txn::ReadOptions options = sql::row_lock_options(*exec_, mode, txn::WaitPolicy::kBlock);
  co_return co_await sql::get_or_wait(exec_, std::move(keys), options);
}

Task<Status> TableChanges::write_steps(std::span<Step> steps) {
  CO_ASSIGN_OR_RETURN(const range::RowSet found, co_await lock_rows(steps));
  size_t item = 0, largest = 1;
  for (auto step = steps.begin(); step != steps.end();) {
    const std::span<Step> inserts(step,
                                  std::ranges::find_if_not(step, steps.end(), &Step::inserts));
    if (!inserts.empty()) {
      CO_RETURN_IF_ERROR(co_await insert_rows(inserts));
      step += std::ssize(inserts);
      continue;
    }
    if (step->place.key.empty() || !found.present(item)) {
      context_.missing_rows.add();
    } else {
      largest = std::max(largest, found.value(item).size());
      const Status changed = co_await change_row(&*step, &found, item);
      CO_RETURN_IF_ERROR(naming_row(changed, *step));
      if (writer_->has_many_entries()) CO_RETURN_IF_ERROR(co_await writer_->relieve_entries());
    }
    item += step->place.key.empty() ? 0 : 1;
    ++step;
  }
  rows_at_once_ = std::clamp<size_t>(kLockedBytesAtOnce / largest, 1, kAppliedAtOnceMax);
  co_return Status();
}

Task<Status> TableChanges::insert_rows(std::span<Step> steps) {
  std::vector<sql::NewRow> rows(steps.size());
  for (size_t i = 0; i < steps.size(); ++i) {
    rows[i].values = std::move(steps[i].row);
    for (const uint32_t at : defaulted_) {
      Result<Datum> made = insert_.column_defaults[at].value_for({}, &session_.eval);
      CO_RETURN_IF_ERROR(naming_row(made.status(), steps[i]));
      rows[i].values[at] = std::move(*made);
    }
    CO_RETURN_IF_ERROR(naming_row(writer_->target().prepare(&rows[i]), steps[i]));
    if (writer_->skipped()) co_return Status();  // by a trigger, so it is the only one
  }
  const bool loads = large_ && only_inserts_ && writer_->may_load();
  if (!loads) CO_RETURN_IF_ERROR(co_await writer_->keys().probe(insert_.write->codec.get(), rows));
  for (size_t i = 0; i < steps.size(); ++i) {
    CO_RETURN_IF_ERROR(naming_row(
        loads ? writer_->target().load(rows[i]) : writer_->target().insert(rows[i]), steps[i]));
    if (writer_->has_many_entries()) CO_RETURN_IF_ERROR(co_await writer_->relieve_entries());
  }
  co_return Status();
}

Task<Status> TableChanges::change_row(Step* step, const range::RowSet* found, size_t at) try {
  std::vector<Datum> old(all_columns_.size());
  CO_RETURN_IF_ERROR(sql::decode_row(*exec_, *insert_.write->codec, *found, at, all_columns_, old));
  // A scan has found it without a lock.
  if (step->place.codec == nullptr && !target_.finder().same_identity(step->identity(), old))
    co_return serialization_failure(ConflictKind::kUpdate);
  const std::optional<Timestamp> version = found->ts(at);
  if (step->change->kind == ChangeKind::kDelete)
    co_return co_await writer_->target().remove(old, version);
  sql::NewRow updated;
  updated.values = old;
  for (const uint32_t column : target_.positions())
    updated.values[column] = std::move(step->row[column]);
  for (const uint32_t column : step->unchanged) updated.values[column] = old[column];
  co_return co_await writer_->target().update(old, version, &updated);
} catch (const Refusal& refusal) {
  co_return refusal.status();  // a large value could not be read
}

}  // namespace quorate::replication

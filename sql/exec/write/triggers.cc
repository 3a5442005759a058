#include "sql/exec/write/triggers.h"

#include <algorithm>

#include "sql/exec/write/deferred_checks.h"
#include "sql/exec/write/row_image.h"
#include "sql/exec/write/row_writer.h"
#include "sql/plan/partition_tree.h"

namespace quorate::sql {

TableTriggers::TableTriggers(const TableWrite& write, ExecContext& context)
    : write_(write),
      context_(context),
      width_(static_cast<uint32_t>(write.table->columns.size())),
      queue_(context, 2 * width_ + 2),
      held_(context.memory) {}

void TableTriggers::join(Statements* statements) {
  const auto [shared, is_first] =
      statements->emplace(std::pair(write_.table->oid, write_.events), statement_);
  statement_ = shared->second;
  if (!is_first) ++statement_->other_parts;
}

bool TableTriggers::interrupts_inserts() const {
  return std::ranges::any_of(write_.triggers, [](const TriggerStep& s) {
    return s.trigger->for_each_row && s.trigger->fires_on(TriggerEvent::kInsert) &&
           (s.trigger->timing != TriggerTiming::kAfter || s.when.valid());
  });
}

Result<bool> TableTriggers::applies(const TriggerStep& step, TriggerEvent event, Row old,
                                    Row row) const {
  if (!step.trigger->fires_on(event)) return false;
  if (event == TriggerEvent::kUpdate && !step.columns.empty() &&
      std::ranges::none_of(step.columns, [&](ColumnId id) { return assigned_.contains(id); }))
    return false;
  if (!step.when.valid()) return true;
  Frame frame, new_frame;
  frame.row = old;
  frame.context = context_.eval;
  frame.outer = &new_frame;
  new_frame.row = row;
  const bool holds = step.when.holds(frame);
  RETURN_IF_ERROR(frame.error);
  return holds;
}

TriggerCall TableTriggers::call(const TriggerStep& step, TriggerEvent event, Row old, Row row) {
  return {write_.table.get(),           step.trigger, event, old, row, &statement_->old_rows[event],
          &statement_->new_rows[event], &assigned_};
}

Status TableTriggers::fire_statement(TriggerTiming timing, TriggerEvent event) {
  for (const TriggerStep& step : write_.triggers) {
    if (step.trigger->for_each_row || step.trigger->timing != timing) continue;
    ASSIGN_OR_RETURN(const bool fires, applies(step, event, {}, {}));
    if (fires) RETURN_IF_ERROR(context_.routines->fire(call(step, event, {}, {}), {}));
  }
  return {};
}

void TableTriggers::set_assigned(const std::vector<uint32_t>& assigned) {
  assigned_.clear();
  for (uint32_t at : assigned) assigned_.insert(write_.table->columns[at].id);
}

Status TableTriggers::check_not_moved(const TriggerDescriptor& trigger, Row row) const {
  ASSIGN_OR_RETURN(const bool fits, write_.bound->holds(row, context_.eval));
  if (fits) return {};
  return invalid_argument(
             "moving row to another partition during a BEFORE FOR EACH ROW trigger is not "
             "supported",
             sqlstate::kFeatureNotSupported)
      .with_detail(
          fmt::format("Before executing trigger \"{}\", the row was to be in partition \"{}.{}\".",
                      trigger.name, write_.schema, write_.table->name));
}

Status TableTriggers::begin(uint8_t events, const std::vector<uint32_t>& assigned) {
  using enum TriggerEvent;
  set_assigned(assigned);
  for (const TriggerEvent event : {kInsert, kUpdate, kDelete, kTruncate})
    if (events & ~statement_->begun & static_cast<uint8_t>(event))
      RETURN_IF_ERROR(fire_statement(TriggerTiming::kBefore, event));
  statement_->begun |= events;
  return {};
}

Result<bool> TableTriggers::before(TriggerEvent event, Row old, std::span<Datum> row) {
  for (const TriggerStep& step : write_.triggers) {
    if (!step.trigger->for_each_row || step.trigger->timing == TriggerTiming::kAfter) continue;
    ASSIGN_OR_RETURN(const bool fires, applies(step, event, old, row));
    if (!fires) continue;
    const bool placed = event == TriggerEvent::kInsert && step.trigger->parent != 0 &&
                        check_not_moved(*step.trigger, row).ok();
    ASSIGN_OR_RETURN(const bool kept, context_.routines->fire(call(step, event, old, row), row));
    if (!kept) return false;
    if (placed) RETURN_IF_ERROR(check_not_moved(*step.trigger, row));
  }
  return true;
}

Status TableTriggers::keep(Row row, TriggerCall::Rows* rows) {
  std::vector<Datum>& kept = rows->emplace_back();
  size_t bytes = sizeof kept;
  for (size_t i = 0; i < width_; ++i)
    if (!write_.table->columns[i].dropped)
      bytes += sizeof(Datum) + kept.emplace_back(row[i].own()).heap_bytes();
  return held_.need(2 * bytes);  // a scan copies them
}

// In PostgreSQL a foreign key is a trigger with such a name, and triggers fire in the order of names.
bool TableTriggers::precedes_action(const TriggerDescriptor& trigger, TriggerEvent event, Row old,
                                    Row row) const {
  if (event == TriggerEvent::kInsert || trigger.name >= "RI_ConstraintTrigger_a") return false;
  const auto changes = [&](uint32_t c) {
    return event == TriggerEvent::kDelete ||
           !stored_alike(write_.table->columns[c].type, old[c], row[c]);
  };
  return std::ranges::any_of(write_.children, [&](const ChildStep& step) {
    return std::ranges::any_of(step.parent_columns, changes);
  });
}

Status TableTriggers::after(TriggerEvent event, Row old, Row row) {
  bool keeps_old = false, keeps_new = false;
  for (const TriggerStep& step : write_.triggers) {
    const TriggerDescriptor& t = *step.trigger;
    if (t.timing != TriggerTiming::kAfter || !t.fires_on(event)) continue;
    keeps_old |= !t.old_table.empty();
    keeps_new |= !t.new_table.empty();
    if (!t.for_each_row) continue;
    ASSIGN_OR_RETURN(const bool fires, applies(step, event, old, row));
    if (!fires) continue;
    std::vector<Datum> entry(2 * width_);
    if (!old.empty()) std::copy_n(old.begin(), width_, entry.begin());
    if (!row.empty()) std::copy_n(row.begin(), width_, entry.begin() + width_);
    const Deferral deferral{
        t.initially_deferred ? Deferrable::kInitiallyDeferred : Deferrable::kInitiallyImmediate,
        0,
        t.oid,
        {}};
    if (t.deferrable && context_.deferred->is_deferred(deferral)) {
      RETURN_IF_ERROR(context_.deferred->add_trigger(*write_.table, t.oid, event, entry));
      continue;
    }
    entry.push_back(Datum::of_int(&step - write_.triggers.data()));
    entry.push_back(Datum::of_int(static_cast<int64_t>(event)));
    const bool early = precedes_action(t, event, old, row);
    if (early && before_actions_ == nullptr)
      before_actions_ = std::make_unique<KeptRows>(context_, 2 * width_ + 2);
    KeptRows& queue = early ? *before_actions_ : queue_;
    queue.add(entry);
    if (queue.full()) RETURN_IF_ERROR(runtime::Fiber::wait(queue.relieve()));
  }
  if (keeps_old) RETURN_IF_ERROR(keep(old, &statement_->old_rows[event]));
  return keeps_new ? keep(row, &statement_->new_rows[event]) : Status();
}

Status TableTriggers::follow(TableTriggers* partition) {
  const uint64_t end = partition->queue_.rows();
  if (std::exchange(partition->followed_, end) == end) return {};
  if (!partitions_.empty() && partitions_.back().first == partition)
    partitions_.pop_back();
  else
    RETURN_IF_ERROR(held_.need(2 * sizeof partitions_[0]));
  partitions_.emplace_back(partition, end);
  return {};
}

Status TableTriggers::fire_rows(uint64_t end) {
  for (RowBatch batch; fired_ < end; fired_ += batch.rows()) {
    batch.reset(2 * width_ + 2);
    RETURN_IF_ERROR(runtime::Fiber::wait(end == queue_.rows() ? queue_.read(fired_, &batch)
                                                              : queue_.give(fired_, &batch)));
    RETURN_IF_ERROR(fire_entries(batch));
  }
  return {};
}

Status TableTriggers::fire_entries(const RowBatch& batch) {
  for (size_t i = 0; i < batch.rows(); ++i) {
    const Row entry = batch.row(i);
    const TriggerStep& step = write_.triggers[static_cast<size_t>(entry[2 * width_].as_int())];
    const auto event = static_cast<TriggerEvent>(entry.back().as_int());
    RETURN_IF_ERROR(context_.routines->fire(
        call(step, event, entry.first(width_), entry.subspan(width_, width_)), {}));
  }
  return {};
}

Status TableTriggers::fire_before_actions() {
  const std::unique_ptr<KeptRows> queue = std::move(before_actions_);
  RowBatch batch;
  for (uint64_t fired = 0; queue != nullptr && fired < queue->rows(); fired += batch.rows()) {
    batch.reset(2 * width_ + 2);
    RETURN_IF_ERROR(runtime::Fiber::wait(queue->read(fired, &batch)));
    RETURN_IF_ERROR(fire_entries(batch));
  }
  return {};
}

Status TableTriggers::finish() {
  using enum TriggerEvent;
  for (const auto& [partition, end] : partitions_) RETURN_IF_ERROR(partition->fire_rows(end));
  RETURN_IF_ERROR(fire_rows(queue_.rows()));
  if (statement_->other_parts > 0) {
    --statement_->other_parts;
    return {};
  }
  for (const TriggerEvent event : {kTruncate, kDelete, kUpdate, kInsert})
    if (statement_->begun & static_cast<uint8_t>(event))
      RETURN_IF_ERROR(fire_statement(TriggerTiming::kAfter, event));
  return {};
}

// --- RowWriter in a statement that calls routines ---

// All partitions share one count, since the writer of each is made only when it is needed.
static Oid counted_as(const TableWrite& write) {
  const TableDescriptor& t = *write.table;
  return write.bound || write.partitions || !t.parents.empty() || !t.children.empty() ? 0 : t.oid;
}

RowWriter::RowWriter(const TableWrite& write, ExecContext& context, RowWriter* top)
    : write_(write), context_(context), top_(top) {
  if (exclusions_) this->top().any_exclusions_ = true;
  Routines* const routines = context.routines;
  if (routines == nullptr) return;
  const bool counted = top != nullptr && counted_as(top->write_) == counted_as(write);
  if (routines->depth > 0 && !counted) ++routines->writers[counted_as(write)];
  if (!context.calls_routines) return;
  writers_seen_ = counted ? top->writers_seen_ : routines->writers[counted_as(write)];
  triggers_ = std::make_unique<TableTriggers>(write, context);
}

// The keys that the statement remembers may have been changed since; its reads tell instead.
txn::Transaction* RowWriter::forget_keys() {
  top().written_.clear();
  top().removed_.clear();
  return context_.txn;
}

// Since the statement began.
bool RowWriter::written_by_routine() const {
  return context_.routines->writers[counted_as(write_)] != writers_seen_;
}

// Index entries are removed by the old row's values, so these must still be the row's.
Status RowWriter::check_unchanged(TriggerEvent event, std::span<const Datum> old) {
  if (event == TriggerEvent::kInsert || !written_by_routine()) return {};
  const NewestRows newest(context_.txn);
  IndexEntry primary;
  RETURN_IF_ERROR(make_primary(old, true, &primary));
  txn::ReadOptions options;
  options.lock = txn::LockMode::kNoKeyExclusive;
  ASSIGN_OR_RETURN(const range::RowSet found,
                   runtime::Fiber::wait(context_.txn->get({primary.key}, options)));
  std::vector<uint32_t> columns;
  for (uint32_t i = 0; i < write_.table->columns.size(); ++i)
    if (!write_.table->columns[i].dropped) columns.push_back(i);
  if (found.present(0)) {
    std::vector<Datum> now(write_.codec->row_width());
    RETURN_IF_ERROR(write_.codec->decode_primary(found.key(0), found.value(0), columns, now));
    if (std::ranges::all_of(columns, [&](uint32_t i) { return same(i, old[i], now[i]); }))
      return {};
  }
  return invalid_argument(fmt::format("tuple to be {} was already modified by an operation "
                                      "triggered by the current command",
                                      event == TriggerEvent::kDelete ? "deleted" : "updated"),
                          sqlstate::kTriggeredDataChangeViolation)
      .with_hint(
          "Consider using an AFTER trigger instead of a BEFORE trigger to propagate changes to "
          "other rows.");
}

Status RowWriter::before_row(TriggerEvent event, std::span<const Datum> old, std::span<Datum> row) {
  ASSIGN_OR_RETURN(const bool kept, triggers_->before(event, old, row));
  skipped_ = !kept;
  return {};
}

Status RowWriter::after_row(TriggerEvent event, std::span<const Datum> old,
                            std::span<const Datum> row) {
  RETURN_IF_ERROR(triggers_->after(event, old, row));
  if (router_ != nullptr) {
    RETURN_IF_ERROR(top().triggers_->follow(triggers_.get()));
    if (!moving())
      RETURN_IF_ERROR(
          router_->triggers_->after(event, leaf_->from_leaf(old), leaf_->from_leaf(row)));
  }
  return check_unchanged(event, old);
}

Status RowWriter::write_view(std::span<const Datum> old, std::span<Datum> row) {
  return triggers_ ? before_row(static_cast<TriggerEvent>(write_.events), old, row) : Status();
}

Status RowWriter::fire_before_actions() {
  for (size_t i = 0; triggers_ && i <= writers_.size(); ++i)
    RETURN_IF_ERROR(writer_at(i).triggers_->fire_before_actions());
  return {};
}

Status RowWriter::finish_triggers() {
  RETURN_IF_ERROR(triggers_->finish());
  for (const auto& other : write_.others)
    if (const auto writer = others_.find(other.get()); writer != others_.end())
      RETURN_IF_ERROR(writer->second->triggers_->finish());
  return {};
}

}  // namespace quorate::sql

#include "sql/exec/write/triggers.h"

#include <algorithm>

#include "sql/exec/row_group.h"
#include "sql/exec/write/deferred_checks.h"
#include "sql/exec/write/row_image.h"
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
  const RowGroup group(context_.row_group, batch.rows(), RowGroup::Spans::kCalls);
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

}  // namespace quorate::sql

#include "base/conflicts.h"
#include "sql/catalog/xmin.h"
#include "sql/exec/look_ahead.h"
#include "sql/exec/operators/with_state.h"
#include "sql/exec/read_rows.h"
#include "sql/exec/row_group.h"
#include "sql/exec/row_locks.h"
#include "sql/exec/spill/kept_rows.h"
#include "sql/exec/write/moved_rows.h"
#include "sql/exec/write/row_checks.h"
#include "sql/exec/write/statement_writes.h"
#include "sql/plan/nodes/write.h"

namespace quorate::sql {
namespace {

// The part that INSERT, UPDATE and DELETE share: all the work is done at the first call of next();
// rows of RETURNING are handed out afterwards.
class WriteOperator : public OperatorOf<WriteNode> {
 public:
  WriteOperator(const WriteNode& node, ExecContext& context, const Frame* outer)
      : OperatorOf(node, context, outer),
        input_(make_operator(*node.children[0], context, outer)),
        writes_(*node.write, context),
        returned_(context, node.width) {}

  runtime::Task<Status> open() override { return input_->open(); }

  runtime::Task<Status> next(RowBatch* out) override {
    out->reset(node_.width);
    if (!done_) {
      if (one_of_several()) writes_.join(&context_.attempt.with->writes);
      CO_RETURN_IF_ERROR(writes_.begin());
      for (RowBatch batch;;) {
        CO_RETURN_IF_ERROR(context_.cancel.status());
        CO_RETURN_IF_ERROR(co_await input_->next(&batch));
        if (std::exchange(at_cursor_, false)) CO_RETURN_IF_ERROR(co_await check_cursor(batch));
        if (batch.rows() == 0) break;
        CO_RETURN_IF_ERROR(co_await write(batch));
        for (const std::vector<Datum>& row : to_return_) {
          std::vector<Datum> values(node_.returning_exprs.size());
          const Frame f = frame(row);
          for (size_t i = 0; i < values.size(); ++i)
            CO_RETURN_IF_ERROR(evaluate(node_.returning_exprs[i], f, &values[i]));
          returned_.add(values);
          if (returned_.full()) CO_RETURN_IF_ERROR(co_await returned_.relieve());
        }
        to_return_.clear();
        CO_RETURN_IF_ERROR(co_await writes_.relieve());
        if (may_stream()) context_.txn->stream_writes(node_.write->table->storage);
        if (tired(kWriteCost * batch.rows())) CO_RETURN_IF_ERROR(co_await breathe());
      }
      if (one_of_several()) {
        context_.attempt.with->unfinished.push_back(&writes_);
      } else {
        CO_RETURN_IF_ERROR(co_await writes_.finish());
      }
      done_ = true;
    }
    if (position_ == returned_.rows()) co_return Status();
    CO_RETURN_IF_ERROR(co_await returned_.read(position_, out));
    position_ += out->rows();
    co_return Status();
  }

 protected:
  static constexpr size_t kWriteCost = 8;  // in rows read
  virtual runtime::Task<Status> write(RowBatch& batch) = 0;
  bool one_of_several() const {
    return context_.attempt.with != nullptr && context_.attempt.with->writing;
  }

  bool first_touch(std::span<const Datum> row) {
    return writes_.keys().first_touch(*node_.write->codec, row);
  }
  runtime::Task<Status> probe(std::span<NewRow> rows, ConflictLock existing = {}) {
    return writes_.keys().probe(node_.write->codec.get(), rows, existing);
  }
  // Of rows that their triggers may follow with statements of their own.
  RowGroup::Spans group_spans() const {
    return context_.calls_routines ? RowGroup::Spans::kCalls : RowGroup::Spans::kRows;
  }

  // RETURNING sees the table's row, then the row that led to it. Relieve returned_ after each row.
  Status give_back(std::span<const Datum> table_row, std::span<const Datum> input_row,
                   const NewRow* written = nullptr) {
    if (writes_.skipped()) return Status();
    if (node_.counted) ++context_.attempt.rows_written;
    RETURN_IF_ERROR(check_views(table_row));
    if (!node_.returning) return Status();
    const size_t columns = node_.write->table->columns.size() + (node_.write->partitions ? 1 : 0);
    std::vector<Datum> row;
    row.reserve(columns + input_row.size());
    row.assign(table_row.begin(), table_row.begin() + static_cast<std::ptrdiff_t>(columns));
    row.insert(row.end(), input_row.begin(), input_row.end());
    if (node_.returns_xmin) row.push_back(Datum::of_int(xmin_of(written->entries[0].value)));
    if (std::ranges::any_of(node_.returning_exprs, &CompiledExpr::has_effects)) {
      for (Datum& value : row) value = value.own();
      to_return_.push_back(std::move(row));
      return Status();
    }
    Frame f = frame(row);
    std::vector<Datum> values(node_.returning_exprs.size());
    for (size_t i = 0; i < values.size(); ++i) {
      if (!node_.returning_exprs[i].eval(f, &values[i])) return f.error;
    }
    returned_.add(values);
    return Status();
  }

  // The sub-queries of the policies that a new row must pass.
  runtime::Task<Status> rehearse_policies(RehearsedRow* row, std::span<const Datum> values,
                                          PolicyRow which) const {
    row->move_to(values);
    for (const PolicyStep& step : node_.write->policies)
      if (step.row == which) row->compute(step.condition);
    return row->outcome();
  }

  OperatorPtr input_;
  StatementWrites writes_;
  RowTarget& target_ = writes_.target();
  KeptRows returned_;

 private:
  bool may_stream() const {
    const bool loads =
        node_.kind == NodeKind::kInsert && node_.as<InsertNode>().conflict == nullptr;
    return !loads && writes_.may_load() && !context_.calls_routines && !writes_.has_exclusions() &&
           !node_.write->partitions;
  }

  runtime::Task<Status> check_cursor(const RowBatch& found) {
    const auto& change = node_.as<ChangeNode>();
    std::optional<Timestamp> version;
    if (found.rows() > 0)
      version = Timestamp(static_cast<uint64_t>(found.row(0)[change.version_slot].as_int()));
    return check_cursor_row(&context_,
                            context_.cursor != nullptr ? context_.cursor : &change.cursor, version);
  }

  // Check options concern the row that was written, so unique keys and ON CONFLICT come first.
  Status check_views(std::span<const Datum> row) {
    for (const CheckStep& check : node_.write->checks) {
      if (!check.of_view) continue;
      Frame f = frame(row);
      Datum holds;
      if (!check.condition.eval(f, &holds)) return f.error;
      if (holds.is_null() || !holds.as_bool())
        return invalid_argument("new row violates check option for view \"" + check.name + "\"",
                                sqlstate::kWithCheckOptionViolation)
            .with_detail(failing_row(*node_.write->table, row, context_.eval->io));
    }
    return Status();
  }

  std::vector<std::vector<Datum>> to_return_;  // of this batch, where RETURNING has effects
  uint64_t position_ = 0;
  // The statement writes the row of a cursor, which has not been checked yet.
  bool at_cursor_ = ChangeNode::includes(node_.kind) && !node_.as<ChangeNode>().cursor.keys.empty();
  bool done_ = false;
};

// Gives the operator of one kind of write its own kind of node.
template <class NodeType>
class WriteOf : public WriteOperator {
 public:
  using Node = NodeType;
  WriteOf(const Node& node, ExecContext& context, const Frame* outer)
      : WriteOperator(node, context, outer), node_(node) {}

 protected:
  const Node& node_;
};

class Insert : public WriteOf<InsertNode> {
 public:
  using WriteOf::WriteOf;

 private:
  runtime::Task<Status> write(RowBatch& batch) override {
    if (LargeValueReader* const large = context_.attempt.large_values.get())
      CO_RETURN_IF_ERROR(co_await large->load(batch.values()));
    const bool singly = (target_.interrupts_inserts() && !target_.may_try_prepare()) ||
                        needs_single_rows(node_.column_defaults) ||
                        (context_.calls_routines && node_.conflict != nullptr);
    runtime::Task<Status> writing = singly ? write_singly(batch) : write_together(batch);
    co_return co_await writing;
  }

  runtime::Task<Status> write_singly(RowBatch& batch) {
    // An upsert may wait for a row, and so learn of other sessions.
    const RowGroup group(context_.row_group, node_.conflict != nullptr ? 1 : batch.rows(),
                         RowGroup::Spans::kCalls);
    RowBatch one;
    for (size_t r = 0; r < batch.rows(); ++r) {
      one.reset(batch.width());
      std::ranges::copy(batch.row(r), one.add().begin());
      CO_RETURN_IF_ERROR(co_await write_together(one));
    }
    co_return Status();
  }

  runtime::Task<Status> write_together(RowBatch& batch) {
    std::vector<NewRow> rows;  // prepared, and not inserted yet
    rows.reserve(batch.rows());
    Status refused;  // of a later row: the errors of those before it come first
    const bool interrupts = target_.interrupts_inserts();
    std::optional<RowGroup> group(std::in_place, context_.row_group, batch.rows(),
                                  interrupts ? RowGroup::Spans::kCalls : RowGroup::Spans::kRows);
    size_t r = 0;
    Foresight later_rows(context_, [this, &batch](ExecContext* rehearsal, size_t row) {
      return rehearse_insert(rehearsal, batch.row(row));
    });
    const Foresight::Scope foreseen = later_rows.along(&r, batch.rows());
    for (; r < batch.rows(); ++r) {
      NewRow row;
      CO_RETURN_IF_ERROR(fill_row(batch.row(r), &row.values));
      if (node_.write->table->view) {
        CO_RETURN_IF_ERROR(target_.write_view({}, row.values));
        CO_RETURN_IF_ERROR(give_back(row.values, inserted_));
        if (returned_.full()) CO_RETURN_IF_ERROR(co_await returned_.relieve());
        continue;
      }
      const bool overtakes = interrupts && !rows.empty();
      if (!overtakes || !target_.try_prepare(&row)) {
        if (overtakes) CO_RETURN_IF_ERROR(co_await insert_prepared(&rows));
        refused = target_.prepare(&row);
      }
      const bool of_row = refused.code() == StatusCode::kInvalidArgument ||
                          refused.sqlstate() == sqlstate::kInsufficientPrivilege;
      if (r > 0 && of_row && !context_.calls_routines) break;
      CO_RETURN_IF_ERROR(refused);
      if (writes_.skipped()) continue;
      if (node_.conflict != nullptr) CO_RETURN_IF_ERROR(node_.conflict->refusal);
      rows.push_back(std::move(row));
    }
    group.reset();
    if (!rows.empty()) CO_RETURN_IF_ERROR(co_await insert_prepared(&rows));
    co_return refused;
  }

  Status fill_row(std::span<const Datum> input, std::vector<Datum>* values) {
    values->resize(node_.write->codec->row_width());
    std::vector<Datum>& drawn = context_.attempt.drawn_defaults;
    for (size_t c = 0; c < node_.insert_slots.size(); ++c) {
      if (node_.insert_slots[c]) {
        (*values)[c] = input[*node_.insert_slots[c]];
      } else if (!drawn.empty() && node_.column_defaults[c].has_effects()) {
        (*values)[c] = std::move(drawn.back());
        drawn.pop_back();
      } else if (node_.column_defaults[c].valid()) {
        RETURN_IF_ERROR(evaluate(node_.column_defaults[c], frame({}), &(*values)[c]));
      }
    }
    return Status();
  }

  // Leaves `*rows` empty.
  runtime::Task<Status> insert_prepared(std::vector<NewRow>* rows) {
    // A statement that has written so many rows is a load.
    const bool loads = written_ > kLoadAfterRows && node_.conflict == nullptr && writes_.may_load();
    written_ += rows->size();
    if (node_.conflict != nullptr)
      CO_RETURN_IF_ERROR(co_await find_conflicts(rows));
    else if (!loads && !(node_.draws_keys && writes_.keys().take_as_free(*rows)))
      CO_RETURN_IF_ERROR(co_await probe(*rows));
    for (NewRow& row : *rows) {
      if (node_.conflict != nullptr) {
        if (writes_.has_many_entries()) CO_RETURN_IF_ERROR(co_await writes_.relieve_entries());
        if (tired(kConflictCost)) CO_RETURN_IF_ERROR(co_await breathe());
        CO_ASSIGN_OR_RETURN(bool handled, co_await settle_conflict(row));
        if (handled) continue;
        if (context_.calls_routines) first_touch(row.values);
      }
      CO_RETURN_IF_ERROR(loads ? target_.load(row) : target_.insert(row));
      if (writes_.has_many_entries()) CO_RETURN_IF_ERROR(co_await writes_.relieve_entries());
      CO_RETURN_IF_ERROR(give_back(row.values, inserted_, &row));
      if (returned_.full()) CO_RETURN_IF_ERROR(co_await returned_.relieve());
    }
    rows->clear();
    co_return Status();
  }

  runtime::Task<Status> find_conflicts(std::vector<NewRow>* rows) {
    const InsertNode::Conflict& on = *node_.conflict;
    count_arbiters(*rows);
    if (on.do_nothing) {
      CO_RETURN_IF_ERROR(co_await writes_.keys().skip_taken(node_.write.get(), rows, on.arbiters));
      co_return co_await probe(*rows);
    }
    const ConflictLock lock = conflict_lock();
    CO_RETURN_IF_ERROR(co_await probe(*rows, lock));
    if (rows->size() == 1) co_return Status();
    co_return co_await writes_.keys().lock_takers(node_.write.get(), *rows, on.arbiters, lock);
  }

  ConflictLock conflict_lock() const {
    return {node_.conflict->lock, node_.conflict->where.valid()};
  }

  runtime::Task<Status> rehearse_insert(ExecContext* rehearsal,
                                        std::span<const Datum> input) const {
    RehearsedRow row(rehearsal, frame({}));
    std::vector<Datum> values(node_.write->codec->row_width());
    for (size_t c = 0; c < node_.insert_slots.size(); ++c) {
      if (node_.insert_slots[c])
        values[c] = input[*node_.insert_slots[c]];
      else if (node_.column_defaults[c].valid() && !node_.column_defaults[c].has_effects())
        values[c] = row.value_of(node_.column_defaults[c]);
    }
    return rehearse_policies(&row, values, PolicyRow::kInserted);
  }

  // RETURNING's xmax.
  const Datum inserted_[1] = {Datum::of_int(0)}, updated_[1] = {Datum::of_int(1)};
  static constexpr size_t kLoadAfterRows = 4096;
  static constexpr size_t kConflictCost = 4 * kWriteCost;  // the other row is read by itself
  size_t written_ = 0;                                     // one by one

  std::vector<uint32_t> all_columns_;

  // How often the row that has a key may be gone by the time it is locked.
  static constexpr int kProbesMax = 100;

  static Status affected_twice() {
    return invalid_argument("ON CONFLICT DO UPDATE command cannot affect row a second time",
                            sqlstate::kCardinalityViolation)
        .with_hint(
            "Ensure that no rows proposed for insertion within the same command have duplicate "
            "constrained values.");
  }

  bool is_arbiter(const IndexEntry& e) const {
    return sql::is_arbiter(*node_.write, e, node_.conflict->arbiters);
  }

  void count_arbiters(const std::vector<NewRow>& rows) const {
    for (const NewRow& row : rows)
      for (const IndexEntry& e : row.entries)
        if (e.probed && is_arbiter(e)) count_arbiter(context_, *node_.write, e, 1, 0);
  }

  // The key that is taken and that ON CONFLICT is about, or null.
  const IndexEntry* taken_arbiter(NewRow& row) {
    const IndexEntry* hit = nullptr;
    for (IndexEntry& e : row.entries) {
      // Rows before this one in the statement count too.
      if (e.probed && writes_.keys().is_written(e.key)) e.present = true;
      if (e.present && is_arbiter(e)) hit = &e;
    }
    return hit;
  }

  // As in PostgreSQL, REPEATABLE READ does not skip a row for one that it can't see.
  bool is_above_snapshot(const IndexEntry& taken) const {
    return context_.txn->isolation() == txn::Isolation::kRepeatableRead &&
           taken.base > context_.txn->read_timestamp();
  }

  // True when the row met another one and ON CONFLICT has dealt with it.
  runtime::Task<Result<bool>> settle_conflict(NewRow& row) {
    const InsertNode::Conflict& on = *node_.conflict;
    if (on.do_nothing && writes_.has_exclusions() && taken_arbiter(row) == nullptr) {
      CO_ASSIGN_OR_RETURN(const bool excluded, co_await target_.is_excluded(&row, on.arbiters));
      if (excluded) co_return true;
    }
    bool waited = on.do_nothing;  // for the writers of the rows that have its keys
    const std::span<NewRow> one(&row, 1);
    const ConflictLock lock = conflict_lock();
    range::RowSet existing;
    for (int n = 0; n < kProbesMax; ++n) {
      const IndexEntry* hit = taken_arbiter(row);
      if (hit == nullptr) {
        if (!row.conflict()) co_return false;
        const IndexEntry& taken = row.entries[*row.conflict()];
        if (std::exchange(waited, true))
          co_return unique_violation(context_, *node_.write, taken.index, taken.key, taken.value);
        CO_RETURN_IF_ERROR(co_await probe(one));
        continue;
      }
      if (n == 0) count_arbiter(context_, *node_.write, *hit, 0, 1);
      if (on.do_nothing && is_above_snapshot(*hit)) break;
      if (on.do_nothing) co_return true;
      if (writes_.keys().is_written(hit->key)) co_return affected_twice();
      // A routine may have written the row since, and an earlier row may have changed its key.
      if (!hit->locked_row.empty() && !context_.calls_routines &&
          !writes_.keys().is_removed(hit->key)) {
        const bool planted =
            context_.client != nullptr && context_.client->planted.has<"upsert_of_proposed_row">();
        const BytesView value = planted && hit->index == 0 ? hit->value : hit->locked_row;
        co_return co_await update_existing(row, hit->key_of_taker(), value, hit->locked_version);
      }
      // A secondary key counts only if it is found while its row is locked.
      if (existing.size() > 0 && existing.present(0) && existing.key(0) == hit->owner)
        co_return co_await update_existing(row, existing.key(0), existing.value(0), existing.ts(0));
      Bytes primary = hit->key_of_taker();
      CO_ASSIGN_OR_RETURN(existing, co_await lock_existing(std::move(primary)));
      if (existing.present(0) && hit->index == 0)
        co_return co_await update_existing(row, existing.key(0), existing.value(0), existing.ts(0));
      CO_RETURN_IF_ERROR(co_await probe(one, lock));
    }
    co_return serialization_failure(ConflictKind::kUpdate);
  }

  runtime::Task<Result<range::RowSet>> lock_existing(Bytes key) {
    txn::ReadOptions options;
    options.lock = node_.conflict->lock;
    options.promised = node_.conflict->where.valid();
    const NewestRows newest(context_.calls_routines ? context_.txn : nullptr);
    std::vector<Bytes> keys(1, std::move(key));
    co_return co_await get_or_wait(&context_, std::move(keys), options);
  }

  runtime::Task<Result<bool>> update_existing(NewRow& row, BytesView key, BytesView value,
                                              Timestamp version) {
    const InsertNode::Conflict& on = *node_.conflict;
    const RowCodec& codec = *node_.write->codec;
    while (all_columns_.size() < codec.row_width()) all_columns_.push_back(all_columns_.size());
    std::vector<Datum> old(codec.row_width());
    CO_RETURN_IF_ERROR(decode_row(context_, codec, key, value, version, all_columns_, old));
    CO_RETURN_IF_ERROR(writes_.check_policies(PolicyRow::kConflicting, old));
    const size_t columns = node_.write->table->columns.size();
    std::vector<Datum> both;
    both.reserve(2 * columns + 1);
    both.assign(old.begin(), old.begin() + static_cast<std::ptrdiff_t>(columns));
    both.insert(both.end(), row.values.begin(),
                row.values.begin() + static_cast<std::ptrdiff_t>(columns));
    both.push_back(Datum::of_int(xmin_of(value)));
    Frame f = frame(both);
    if (on.where.valid()) {
      Datum holds;
      CO_RETURN_IF_ERROR(evaluate(on.where, f, &holds));
      if (holds.is_null() || !holds.as_bool()) co_return true;
    }
    if (!first_touch(old)) co_return affected_twice();
    NewRow updated;
    updated.may_move = false;
    updated.values.reserve(old.size());
    for (const Datum& d : old) updated.values.push_back(d.own());
    for (const auto& [column, e] : on.assignments) {
      CO_RETURN_IF_ERROR(evaluate(e, f, &updated.values[column]));
    }
    CO_RETURN_IF_ERROR(co_await target_.update(old, version, &updated));
    CO_RETURN_IF_ERROR(give_back(updated.values, updated_, &updated));
    if (returned_.full()) CO_RETURN_IF_ERROR(co_await returned_.relieve());
    co_return true;
  }
};

// Whether a plan gives each row of its table once: no join repeats them.
bool gives_rows_once(const PlanNode& node) {
  switch (node.kind) {
    case NodeKind::kPointGet:
    case NodeKind::kTableScan:
    case NodeKind::kAppend:
      return true;
    case NodeKind::kFilter:
    case NodeKind::kLockRows:
      return gives_rows_once(*node.children[0]);
    default:
      return false;
  }
}

class Update : public WriteOf<UpdateNode> {
 public:
  using WriteOf::WriteOf;

 private:
  runtime::Task<Status> write(RowBatch& batch) override {
    std::vector<Datum> old(node_.target_slots.size());
    const RowGroup group(context_.row_group, batch.rows(), group_spans());
    size_t r = 0;
    Foresight later_rows(context_, [this, &batch](ExecContext* rehearsal, size_t row) {
      return rehearse_update(rehearsal, batch.row(row));
    });
    const Foresight::Scope foreseen = later_rows.along(&r, batch.rows());
    for (bool has_locked = one_of_several(); r < batch.rows(); ++r) {
      if (!has_locked && r + 1 < batch.rows() && context_.txn->stats().remote_requests > 0) {
        has_locked = true;
        CO_RETURN_IF_ERROR(co_await lock_ahead(&batch, r));
      }
      std::span<const Datum> row = batch.row(r);
      for (size_t i = 0; i < old.size(); ++i) old[i] = row[node_.target_slots[i]];
      // Joined with several rows: the first one counts.
      if (!once_ && !touches_late_ && !first_touch(old)) continue;
      const Timestamp version(static_cast<uint64_t>(row[node_.version_slot].as_int()));
      NewRow updated;
      updated.values = old;
      for (const auto& [column, e] : node_.assignments)
        CO_RETURN_IF_ERROR(evaluate(e, frame(row), &updated.values[column]));
      if (touches_late_ && !first_touch(old)) continue;
      CO_RETURN_IF_ERROR(co_await target_.update(old, version, &updated));
      if (writes_.has_many_entries()) CO_RETURN_IF_ERROR(co_await writes_.relieve_entries());
      CO_RETURN_IF_ERROR(give_back(updated.values, row, &updated));
      if (returned_.full()) CO_RETURN_IF_ERROR(co_await returned_.relieve());
    }
    writes_.keys().future.clear();
    co_return Status();
  }

  // Takes the locks that the rows from `first` on will need, up to the first one that will fail.
  runtime::Task<Status> lock_ahead(const RowBatch* batch, size_t first) {
    const auto is_repeatable = [](const auto& assignment) {
      return !assignment.second.has_effects() && !assignment.second.has_subquery();
    };
    std::vector<uint32_t> assigned;
    for (const auto& assignment : node_.assignments) assigned.push_back(assignment.first);
    if (!target_.may_lock_ahead(assigned) || !std::ranges::all_of(node_.assignments, is_repeatable))
      co_return Status();
    for (size_t r = first; r < batch->rows() && foresee(batch->row(r));) ++r;
    co_return co_await writes_.keys().future.lock(&context_, node_.write->codec.get());
  }

  bool foresee(std::span<const Datum> input) {
    std::vector<Datum> old;
    for (const uint32_t slot : node_.target_slots) old.push_back(input[slot]);
    std::vector<Datum> updated = old;
    for (const auto& [column, e] : node_.assignments)
      if (!e.eval(frame(input), &updated[column])) return false;
    return target_.foresee_update(old, std::move(updated)).ok();
  }

  runtime::Task<Status> rehearse_update(ExecContext* rehearsal,
                                        std::span<const Datum> input) const {
    RehearsedRow row(rehearsal, frame(input));
    std::vector<Datum> updated;
    for (const uint32_t slot : node_.target_slots) updated.push_back(input[slot]);
    for (const auto& [column, e] : node_.assignments) updated[column] = row.value_of(e);
    return rehearse_policies(&row, updated, PolicyRow::kUpdated);
  }

  const bool once_ = !one_of_several() && gives_rows_once(*node_.children[0]);
  // A sub-query in SET may start a WITH query that writes the same row. That one comes first.
  const bool touches_late_ =
      one_of_several() &&
      std::ranges::any_of(node_.assignments, [](const auto& a) { return a.second.has_subquery(); });
};

class Delete : public WriteOf<DeleteNode> {
 public:
  using WriteOf::WriteOf;

 private:
  runtime::Task<Status> write(RowBatch& batch) override {
    std::vector<Datum> old(node_.target_slots.size());
    const RowGroup group(context_.row_group, batch.rows(), group_spans());
    for (size_t r = 0; r < batch.rows(); ++r) {
      std::span<const Datum> row = batch.row(r);
      for (size_t i = 0; i < old.size(); ++i) old[i] = row[node_.target_slots[i]];
      if (!once_ && !first_touch(old)) continue;
      const Timestamp version(static_cast<uint64_t>(row[node_.version_slot].as_int()));
      CO_RETURN_IF_ERROR(co_await target_.remove(old, version));
      if (writes_.has_many_entries()) CO_RETURN_IF_ERROR(co_await writes_.relieve_entries());
      CO_RETURN_IF_ERROR(give_back(old, row));
      if (returned_.full()) CO_RETURN_IF_ERROR(co_await returned_.relieve());
    }
    co_return Status();
  }

  const bool once_ = !one_of_several() && gives_rows_once(*node_.children[0]);
};

// UPDATE and DELETE of a view that has INSTEAD OF triggers.
class ViewWrite : public WriteOf<ChangeNode> {
 public:
  using WriteOf::WriteOf;

 private:
  runtime::Task<Status> write(RowBatch& batch) override {
    const bool update = node_.kind == NodeKind::kUpdate;
    for (size_t r = 0; r < batch.rows(); ++r) {
      const Frame f = frame(batch.row(r));
      std::vector<Datum> old, row;
      for (uint32_t slot : node_.target_slots) old.push_back(f.row[slot]);
      if (update) row = old;
      if (update)
        for (const auto& [column, e] : node_.as<UpdateNode>().assignments)
          CO_RETURN_IF_ERROR(evaluate(e, f, &row[column]));
      CO_RETURN_IF_ERROR(target_.write_view(old, row));
      CO_RETURN_IF_ERROR(give_back(update ? row : old, f.row));
      if (returned_.full()) CO_RETURN_IF_ERROR(co_await returned_.relieve());
    }
    co_return Status();
  }
};

class Merge : public WriteOf<MergeNode> {
 public:
  using WriteOf::WriteOf;

 private:
  runtime::Task<Status> write(RowBatch& batch) override {
    for (size_t r = 0; r < batch.rows(); ++r) {
      const std::span<const Datum> row = batch.row(r);
      const Frame f = frame(row);
      for (const MergeNode::Step& step : node_.merge_steps) {
        if (step.matched == row[node_.version_slot].is_null()) continue;
        Datum holds = Datum::of_bool(true);
        if (step.condition.valid()) CO_RETURN_IF_ERROR(evaluate(step.condition, f, &holds));
        if (holds.is_null() || !holds.as_bool()) continue;
        if (step.command) CO_RETURN_IF_ERROR(co_await act(&step, row));
        if (step.command && writes_.skipped()) --context_.attempt.rows_written;
        if (context_.calls_routines) CO_RETURN_IF_ERROR(co_await insert_gathered());
        break;
      }
    }
    co_return co_await insert_gathered();
  }

  runtime::Task<Status> act(const MergeNode::Step* step, std::span<const Datum> row) {
    std::vector<Datum> old(node_.write->codec->row_width());
    if (step->matched) {
      if (!gathered_.empty() && may_affect_keys(*step))
        CO_RETURN_IF_ERROR(co_await insert_gathered());
      for (size_t i = 0; i < node_.target_slots.size(); ++i) old[i] = row[node_.target_slots[i]];
      const bool deletes = step->command == Command::kDelete;
      CO_RETURN_IF_ERROR(writes_.check_policies(
          deletes ? PolicyRow::kMergeDeletes : PolicyRow::kMergeUpdates, old));
      if (!first_touch(old))
        co_return invalid_argument("MERGE command cannot affect row a second time",
                                   sqlstate::kCardinalityViolation)
            .with_hint("Ensure that not more than one source row matches any one target row.");
    }
    NewRow made;
    made.values = old;
    const Frame f = frame(row);
    for (const auto& [column, e] : step->assignments)
      CO_RETURN_IF_ERROR(evaluate(e, f, &made.values[column]));
    ++context_.attempt.rows_written;
    if (!step->matched) {
      CO_RETURN_IF_ERROR(target_.prepare(&made));
      if (!writes_.skipped()) gathered_.push_back(std::move(made));
      co_return Status();
    }
    const Timestamp version(static_cast<uint64_t>(row[node_.version_slot].as_int()));
    if (step->command == Command::kDelete) co_return co_await target_.remove(old, version);
    co_return co_await target_.update(old, version, &made);
  }

  bool may_affect_keys(const MergeNode::Step& step) const {
    if (step.command == Command::kDelete || writes_.has_exclusions()) return true;
    std::vector<uint32_t> assigned;
    for (const auto& assignment : step.assignments) assigned.push_back(assignment.first);
    return may_change_keys(*node_.write, assigned);
  }

  // New rows are probed together, until a step could take or free one of their keys.
  runtime::Task<Status> insert_gathered() {
    CO_RETURN_IF_ERROR(co_await probe(gathered_));
    for (const NewRow& row : gathered_) CO_RETURN_IF_ERROR(target_.insert(row));
    gathered_.clear();
    co_return Status();
  }

  std::vector<NewRow> gathered_;
};

}  // namespace

OperatorPtr make_write(const PlanNode& node, ExecContext& context, const Frame* outer) {
  if (written_by(node)->table->view && node.kind != NodeKind::kInsert)
    return make_as<ViewWrite>(node, context, outer);
  switch (node.kind) {
    case NodeKind::kInsert:
      return make_as<Insert>(node, context, outer);
    case NodeKind::kMerge:
      return make_as<Merge>(node, context, outer);
    case NodeKind::kUpdate:
      return make_as<Update>(node, context, outer);
    default:
      return make_as<Delete>(node, context, outer);
  }
}

}  // namespace quorate::sql

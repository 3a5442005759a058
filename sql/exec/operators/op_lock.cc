#include "base/mark.h"
#include "sql/exec/operators/skip_locked_reads.h"
#include "sql/exec/read_rows.h"
#include "sql/exec/routines.h"
#include "sql/exec/row_locks.h"
#include "sql/exec/spill/kept_rows.h"
#include "sql/exec/write/moved_rows.h"
#include "sql/exec/write/row_image.h"
#include "sql/plan/nodes/lock.h"
#include "values/types/value_encoding.h"

namespace quorate::sql {
namespace {

// Locks the rows that its input found, and reads them again as they are under the lock. One that has
// changed meanwhile passes only if it still meets the condition (what PostgreSQL calls
// EvalPlanQual); one with a new key is followed, or else the statement starts over (safety:
// changed-row). Above READ COMMITTED only SKIP LOCKED meets such rows: otherwise the transaction has
// proved its reads, or has failed. No more rows are locked at a time than are asked for.
class LockRows : public OperatorOf<LockRowsNode> {
 public:
  LockRows(const LockRowsNode& node, ExecContext& context, const Frame* outer)
      : OperatorOf(node, context, outer),
        input_(make_operator(*node.children[0], context, outer)),
        snapshot_(context.txn->read_timestamp()) {}
  runtime::Task<Status> open() override {
    batch_.reset(0);
    row_ = 0;
    given_ = 0;
    at_end_ = has_read_ = false;
    at_a_time_ = UINT64_MAX;
    if (node_.rows_hint.valid()) {
      Frame f = frame({});
      Datum hint;
      if (node_.rows_hint.eval(f, &hint) && !hint.is_null() && hint.as_int() > 0)
        at_a_time_ = static_cast<uint64_t>(hint.as_int());
    }
    if (node_.choice && !skipping_) {
      if (auto look = context_.txn->begin_look()) skipping_.emplace(node_, std::move(look));
    }
    if (!skipping_) return input_->open();
    skipping_->note_open();
    skipping_->go_on();
    return looking(nullptr);
  }

  void want(uint64_t rows) override { wanted_ = rows; }

  runtime::Task<Status> read_ahead() override {
    if (ahead_) co_return Status();
    ahead_.emplace(context_, node_.children[0]->width);
    for (RowBatch batch; !at_end_;) {
      CO_RETURN_IF_ERROR(co_await read_input(&batch));
      at_end_ = batch.rows() == 0;
      for (size_t r = 0; r < batch.rows(); ++r) {
        ahead_->add(batch.row(r));
        if (ahead_->full()) CO_RETURN_IF_ERROR(co_await ahead_->relieve());
      }
    }
    read_ahead_at_ = context_.txn->read_timestamp();
    co_return Status();
  }

  runtime::Task<Status> next(RowBatch* out) override {
    out->reset(node_.width);
    if (skipping_) skipping_->go_on();
    while (out->rows() == 0) {
      if (row_ >= batch_.rows()) {
        if (!std::exchange(has_read_, true) && !ahead_) announce_locks();
        runtime::Task<Status> reading = ahead_ ? next_from_ahead() : read_input(&batch_);
        CO_RETURN_IF_ERROR(co_await reading);
        row_ = 0;
        at_end_ = batch_.rows() == 0;
        if (at_end_) break;
      }
      const uint64_t wanted =
          std::min(wanted_, given_ < at_a_time_ ? at_a_time_ - given_ : at_a_time_);
      const size_t end = static_cast<size_t>(
          std::min<uint64_t>(batch_.rows(), row_ + std::min<uint64_t>(wanted, batch_.rows())));
      std::vector<bool> keep(batch_.rows(), true);
      changed_.clear();
      if (skipping_) keep_sort_values(batch_.row(end - 1));
      for (const auto& target : node_.locks) CO_RETURN_IF_ERROR(co_await lock(target, end, &keep));
      if (starts_over_) {
        // A write first locks its other rows, so that they stay for the next attempt.
        if (!node_.with_version || context_.calls_routines) break;
        row_ = end;
        continue;
      }
      out->pin_input(batch_);
      for (; row_ < end; ++row_) {
        if (node_.keeps_unmatched && batch_.row(row_)[node_.version_slot].is_null())
          keep[row_] = false;
        if (keep[row_] && changed_.contains(row_)) {
          CO_ASSIGN_OR_RETURN(const bool holds, co_await recheck(row_));
          keep[row_] = holds;
        }
        if (!keep[row_]) {
          if (!node_.keeps_unmatched) continue;
          batch_.row(row_)[node_.version_slot] = Datum::null();
        }
        std::span<Datum> from = batch_.row(row_), to = out->add();
        std::move(from.begin(), from.end(), to.begin());
        ++given_;
      }
    }
    if (starts_over_) co_return run_statement_again(context_);
    if (!skipping_) co_return Status();
    if (out->rows() == 0) {
      runtime::Task<Status> confirming = context_.txn->confirm_look(skipping_->look());
      co_return co_await confirming;
    }
    skipping_->stop_at(last_tried_, last_key_, frame({}));
    co_return Status();
  }

 private:
  runtime::Task<Status> read_input(RowBatch* batch) {
    return skipping_ ? looking(batch) : input_->next(batch);
  }

  // Reads the input into `batch`. Without one it opens the input.
  runtime::Task<Status> looking(RowBatch* batch) {
    const SkipLockedReads::Scope scope(&context_, &*skipping_);
    runtime::Task<Status> step = batch == nullptr ? input_->open() : input_->next(batch);
    co_return co_await step;
  }

  void keep_sort_values(std::span<const Datum> row) {
    last_tried_.resize(row.size());
    for (const SortKey& key : node_.choice->order) last_tried_[key.slot] = row[key.slot].own();
  }

  // The lock's own read stands for a row that it has found changed, unless that could now have other
  // partners in a join, or another place in the order. It is not returned from its old place: the
  // look finds it at the new one, or fails (safety: skip-locked).
  bool settle_look(BytesView key, bool is_locked, size_t place) {
    const auto changed = changed_.find(place);
    const bool has_changed = is_locked && changed != changed_.end();
    const auto differs = [&](uint32_t slot) { return changed->second.contains(slot); };
    if (has_changed && std::ranges::any_of(node_.choice->order_slots, differs)) return false;
    if (!is_locked || (has_changed && !node_.choice->joins)) skipping_->pass_over(key);
    return true;
  }

  // To a scan directly below, of which no row is filtered out.
  void announce_locks() {
    if (node_.locks.size() != 1 || node_.locks[0].wait != range::WaitPolicy::kBlock) return;
    input_->will_lock(node_.locks[0].mode,
                      std::min<uint64_t>({wanted_, at_a_time_, RowBatch::kRows}));
  }

  runtime::Task<Status> next_from_ahead() {
    batch_.reset(node_.children[0]->width);
    CO_RETURN_IF_ERROR(co_await ahead_->read(taken_from_ahead_, &batch_));
    taken_from_ahead_ += batch_.rows();
    co_return Status();
  }

  // Rows row_ to `end` of the batch.
  runtime::Task<Status> lock(const LockTarget& target, size_t end, std::vector<bool>* keep) {
    std::vector<Bytes> keys;
    std::vector<size_t> places;
    std::vector<Datum> values(target.key_slots.size());
    for (size_t r = row_; r < end; ++r) {
      bool null = false;
      for (size_t i = 0; i < values.size(); ++i) {
        values[i] = batch_.row(r)[target.key_slots[i]];
        null |= values[i].is_null();
      }
      if (null || !(*keep)[r]) continue;  // null: MERGE found no row
      Bytes key;
      CO_RETURN_IF_ERROR(target.codec->encode_prefix(0, values, &key));
      keys.push_back(std::move(key));
      places.push_back(r);
    }
    if (keys.empty()) co_return Status();
    if (skipping_) last_key_ = keys.back();
    txn::ReadOptions options =
        row_lock_options(context_, target.mode, target.wait, target.free_slots);
    options.in_order = node_.locks_in_order;
    options.promised = target.promised;
    const NewestRows newest(ahead_ ? context_.txn : nullptr);
    auto rows = std::make_shared<range::RowSet>();
    auto locked = co_await get_or_wait(&context_, std::move(keys), options);
    if (!locked.ok()) co_return row_lock_error(locked.status(), *target.table, node_.with_version);
    *rows = std::move(*locked);
    batch_.pin(rows, rows->bytes());
    CO_ASSIGN_OR_RETURN(const Followed followed, co_await follow_moved(&target, rows.get()));
    std::vector<Datum> scratch(target.codec->read_width());
    for (size_t i = 0; i < places.size(); ++i) {
      const auto moved = followed.find(i);
      const range::RowSet& from = moved != followed.end() ? *moved->second : *rows;
      const size_t at = moved != followed.end() ? 0 : i;
      if (from.present(at))
        CO_RETURN_IF_ERROR(decode_row(context_, *target.codec, from, at, target.columns, scratch));
      (*keep)[places[i]] = from.present(at) && take_locked(target, scratch, from.ts(at), places[i]);
      if (skipping_ && !settle_look(from.key(at), from.present(at), places[i]))
        (*keep)[places[i]] = false;
    }
    co_return Status();
  }

  // Rows under their new keys, by their positions among those that were locked.
  using Followed = std::map<size_t, std::shared_ptr<range::RowSet>>;
  runtime::Task<Result<Followed>> follow_moved(const LockTarget* target,
                                               const range::RowSet* rows) {
    Followed followed;
    bool suspect = false;
    for (size_t i = 0; i < rows->size(); ++i) suspect |= moved_.may_have_moved(*rows, i);
    if (!suspect || !target->may_move || target->wait == range::WaitPolicy::kSkipLocked ||
        starts_over_)
      co_return std::move(followed);
    CO_ASSIGN_OR_RETURN(const std::vector<size_t> moved, co_await moved_.find_moved(target, rows));
    const Timestamp input_read = ahead_ ? read_ahead_at_ : context_.txn->read_timestamp();
    for (size_t n = 0; n < moved.size() && !starts_over_; ++n) {
      Bytes key(rows->key(moved[n]));
      auto row = co_await moved_.follow(target, std::move(key), rows->ts(moved[n]), input_read);
      if (!row.ok()) co_return of_relation(row.status(), *target->table);
      starts_over_ = !row->has_value();
      if (starts_over_) break;
      followed[moved[n]] = std::make_shared<range::RowSet>(std::move(**row));
      batch_.pin(followed[moved[n]], followed[moved[n]]->bytes());
    }
    co_return std::move(followed);
  }

  // Puts the row as it was locked in the place of the one that was found. False for a row that the
  // transaction itself has changed since, which PostgreSQL passes over too.
  bool take_locked(const LockTarget& target, std::span<const Datum> locked, Timestamp version,
                   size_t place) {
    const std::span<Datum> row = batch_.row(place);
    bool changed = version > snapshot_;
    if (node_.with_version) {
      const auto number = static_cast<int64_t>(version.packed);
      changed = std::exchange(row[node_.version_slot], Datum::of_int(number)).as_int() != number;
    }
    std::set<uint32_t>* const slots = changed ? &changed_[place] : nullptr;
    for (size_t c = 0; c < target.columns.size(); ++c) {
      const uint32_t slot = target.row_slots[c];
      const Datum& value = locked[target.columns[c]];
      // Only the locked row has the stored value that a family keeps in a dropped column.
      const bool dropped = target.columns[c] < target.table->columns.size() &&
                           target.table->columns[target.columns[c]].dropped;
      if ((changed || ahead_) && !dropped && !stored_alike(node_.types[slot], row[slot], value)) {
        if (!changed) return false;
        slots->insert(slot);
      }
      row[slot] = value;
    }
    return true;
  }

  // Whether a changed row still meets the condition. Its outer joins may become null.
  runtime::Task<Result<bool>> recheck(size_t place) {
    MARK("sql: a changed row is tested again");
    const std::span<Datum> row = batch_.row(place);
    std::set<uint32_t>& changed = changed_[place];
    const Frame f = frame(row);
    const bool read_committed = context_.txn->isolation() == txn::Isolation::kReadCommitted;
    for (const Recheck& step : node_.rechecks) {
      const bool concerned =
          std::ranges::any_of(step.uses, [&](uint32_t slot) { return changed.contains(slot); });
      // No other row would be joined in its place, which only READ COMMITTED allows.
      if (concerned && step.nulls && !read_committed) co_return false;
      bool holds = true;
      if (step.query == nullptr && !step.condition.valid()) {
        // It was chosen by its ctid. Higher levels check the read that chose it.
        holds = !(concerned && read_committed);
      } else if (step.query == nullptr) {
        Datum value;
        CO_RETURN_IF_ERROR(evaluate(step.condition, f, &value));
        holds = !value.is_null() && value.as_bool();
      } else if ((concerned || step.is_volatile) && !planted_.has<"changed_row_untested">()) {
        CO_ASSIGN_OR_RETURN(holds, co_await run_query(&step, place));
      }
      if (holds) continue;
      if (!step.nulls) co_return false;
      for (uint32_t slot : *step.nulls)
        if (!std::exchange(row[slot], Datum::null()).is_null()) changed.insert(slot);
    }
    co_return true;
  }

  runtime::Task<Result<bool>> run_query(const Recheck* step, size_t place) {
    CO_RETURN_IF_ERROR(co_await breathe());
    const std::span<Datum> row = batch_.row(place);
    const Frame f = frame(row);
    const OperatorPtr root = make_operator(*step->query, context_, &f);
    CO_RETURN_IF_ERROR(co_await root->open());
    RowBatch found;
    CO_RETURN_IF_ERROR(co_await root->next(&found));
    if (found.rows() == 0) co_return step->negated;
    for (const auto& [from, to] : step->copies) {
      row[to] = found.row(0)[from].own();
      changed_[place].insert(to);
    }
    co_return !step->negated;
  }

  const PlantedBugs planted_ =
      context_.client != nullptr ? context_.client->planted : PlantedBugs();
  OperatorPtr input_;
  const Timestamp snapshot_;  // no row of the input was read before it
  RowBatch batch_;
  size_t row_ = 0;
  uint64_t given_ = 0;
  uint64_t at_a_time_ = UINT64_MAX;               // rows; what a LIMIT above asks for
  std::map<size_t, std::set<uint32_t>> changed_;  // rows of the batch, and their slots that differ
  uint64_t wanted_ = UINT64_MAX;
  bool has_read_ = false, at_end_ = false;  // of the input
  std::optional<KeptRows> ahead_;           // the rest of the input, after read_ahead()
  uint64_t taken_from_ahead_ = 0;
  Timestamp read_ahead_at_;
  MovedRows moved_{context_, snapshot_};
  bool starts_over_ = false;
  std::optional<SkipLockedReads> skipping_;  // above READ COMMITTED
  std::vector<Datum> last_tried_;            // the sort keys of that row of the input
  Bytes last_key_;                           // its primary key
};

}  // namespace

OperatorPtr make_lock_rows(const PlanNode& node, ExecContext& context, const Frame* outer) {
  return make_as<LockRows>(node, context, outer);
}

}  // namespace quorate::sql

#include "base/mark.h"
#include "sql/exec/moved_rows.h"
#include "sql/exec/operator.h"
#include "values/types/value_encoding.h"

namespace quorate::sql {
namespace {

bool identical_values(Type type, const Datum& a, const Datum& b) {
  if (a.is_null() || b.is_null()) return a.is_null() == b.is_null();
  Bytes x, y;
  encode_value(type.oid, a, x);
  encode_value(type.oid, b, y);
  return x == y;
}

// Locks the rows that its input found, and reads them again as they are under the lock. One that has
// changed meanwhile passes only if it still meets the condition (what PostgreSQL calls
// EvalPlanQual); for one that may have moved, the statement starts over (safety: changed-row). Above
// READ COMMITTED only SKIP LOCKED meets such rows: otherwise the transaction has proved its reads,
// or has failed. With a LIMIT above no more rows are locked at a time than it asks for.
class LockRows : public Operator {
 public:
  LockRows(const PlanNode& node, ExecContext& context, const Frame* outer)
      : Operator(node, context, outer),
        input_(make_operator(*node.children[0], context, outer)),
        snapshot_(context.txn->read_timestamp()) {}
  runtime::Task<Status> open() override {
    batch_.reset(0);
    row_ = 0;
    given_ = 0;
    at_a_time_ = UINT64_MAX;
    if (node_.rows_hint.valid()) {
      Frame f = frame({});
      Datum hint;
      if (node_.rows_hint.eval(f, &hint) && !hint.is_null() && hint.as_int() > 0)
        at_a_time_ = static_cast<uint64_t>(hint.as_int());
    }
    return input_->open();
  }

  runtime::Task<Status> next(RowBatch* out) override {
    out->reset(node_.width);
    while (out->rows() == 0) {
      if (row_ >= batch_.rows()) {
        CO_RETURN_IF_ERROR(co_await input_->next(&batch_));
        row_ = 0;
        if (batch_.rows() == 0) break;
      }
      const uint64_t wanted = given_ < at_a_time_ ? at_a_time_ - given_ : at_a_time_;
      const size_t end = static_cast<size_t>(
          std::min<uint64_t>(batch_.rows(), row_ + std::min<uint64_t>(wanted, batch_.rows())));
      std::vector<bool> keep(batch_.rows(), true);
      changed_.clear();
      for (const auto& target : node_.locks) CO_RETURN_IF_ERROR(co_await lock(target, end, &keep));
      if (starts_over_) {
        // A write first locks its other rows, so that they stay for the next attempt.
        if (!node_.with_version || context_.calls_routines) break;
        row_ = end;
        continue;
      }
      for (const auto& pin : batch_.pins()) out->pin(pin);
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
    co_return Status();
  }

 private:
  // Rows row_ to `end` of the batch.
  runtime::Task<Status> lock(const PlanNode::LockTarget& target, size_t end,
                             std::vector<bool>* keep) {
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
    txn::ReadOptions options;
    options.lock = target.mode;
    options.wait = target.wait;
    options.in_order = node_.locks_in_order;
    auto rows = std::make_shared<range::RowSet>();
    if (!context_.txn->try_get(keys, options, rows.get())) {
      auto locked = co_await context_.txn->get(std::move(keys), options);
      if (!locked.ok()) co_return of_relation(locked.status(), *target.table);
      *rows = std::move(*locked);
    }
    batch_.pin(rows);
    std::vector<Datum> scratch(target.codec->row_width());
    bool suspect = false;
    for (size_t i = 0; i < places.size(); ++i) {
      suspect |= moved_.may_have_moved(*rows, i);
      if (!rows->present(i)) {
        (*keep)[places[i]] = false;
        continue;
      }
      CO_RETURN_IF_ERROR(
          target.codec->decode_primary(rows->key(i), rows->value(i), target.columns, scratch));
      take_locked(target, scratch, rows->ts(i), places[i]);
    }
    if (suspect && target.may_move && target.wait != range::WaitPolicy::kSkipLocked &&
        !starts_over_) {
      CO_ASSIGN_OR_RETURN(starts_over_, co_await moved_.any_moved(&target, rows.get()));
    }
    co_return Status();
  }

  // Puts the row as it was locked in the place of the one that was found.
  void take_locked(const PlanNode::LockTarget& target, std::span<const Datum> locked,
                   Timestamp version, size_t place) {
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
      if (changed && !identical_values(node_.types[slot], row[slot], value)) slots->insert(slot);
      row[slot] = value;
    }
  }

  // Whether a changed row still meets the condition. Its outer joins may become null.
  runtime::Task<Result<bool>> recheck(size_t place) {
    MARK("sql: a changed row is tested again");
    const std::span<Datum> row = batch_.row(place);
    std::set<uint32_t>& changed = changed_[place];
    const Frame f = frame(row);
    for (const Recheck& step : node_.rechecks) {
      const bool concerned =
          std::ranges::any_of(step.uses, [&](uint32_t slot) { return changed.contains(slot); });
      // No other row would be joined in its place, which only READ COMMITTED allows.
      if (concerned && step.nulls && context_.txn->isolation() != txn::Isolation::kReadCommitted)
        co_return false;
      bool holds = true;
      if (step.query == nullptr) {
        Datum value;
        CO_RETURN_IF_ERROR(co_await evaluate(step.condition, f, &value));
        holds = !value.is_null() && value.as_bool();
      } else if ((concerned || step.is_volatile) && !planted_.changed_row_untested) {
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
  MovedRows moved_{context_, snapshot_};
  bool starts_over_ = false;
};

}  // namespace

OperatorPtr make_lock_rows(const PlanNode& node, ExecContext& context, const Frame* outer) {
  return std::make_unique<LockRows>(node, context, outer);
}

}  // namespace quorate::sql

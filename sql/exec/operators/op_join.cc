#include "base/mark.h"
#include "sql/exec/look_ahead.h"
#include "sql/exec/operators/key_numbers.h"
#include "sql/exec/spill/join_parts.h"
#include "sql/exec/spill/keyed_rows.h"
#include "sql/plan/nodes/compute.h"
#include "sql/plan/nodes/join.h"

namespace quorate::sql {
namespace {

Status all_hold(const std::vector<CompiledExpr>& conditions, const Frame& f, bool* result) {
  *result = true;
  for (const CompiledExpr& e : conditions) {
    *result = e.holds(f);
    if (!f.error.ok()) return f.error;
    if (!*result) break;
  }
  return Status();
}

void put(std::span<const Datum> from, std::span<Datum> to) {
  std::copy(from.begin(), from.end(), to.begin());
}

// Semi and anti joins give rows of the left side alone: those with a match, or those without.
bool gives_left_only(JoinKind kind) { return kind == JoinKind::kSemi || kind == JoinKind::kAnti; }

bool keeps_unmatched_right(JoinKind kind) {
  return kind == JoinKind::kRight || kind == JoinKind::kFull;
}

// Whether a left row is given by itself, without (or whatever) its match.
bool gives_alone(JoinKind kind, bool matched) {
  if (matched) return kind == JoinKind::kSemi;
  return kind == JoinKind::kLeft || kind == JoinKind::kFull || kind == JoinKind::kAnti;
}

// Whether a filter in the plan has a sub-query.
bool filters_by_subquery(const PlanNode& node) {
  const auto* filter = node.get_if<FilterNode>();
  return (filter != nullptr && std::ranges::any_of(filter->exprs, &CompiledExpr::has_subquery)) ||
         std::ranges::any_of(node.children,
                             [](const PlanPtr& n) { return filters_by_subquery(*n); });
}

// The inner plan runs anew for each outer row.
class NestedLoop : public OperatorOf<NestedLoopNode> {
 public:
  NestedLoop(const NestedLoopNode& node, ExecContext& context, const Frame* outer)
      : OperatorOf(node, context, outer), left_(make_operator(*node.children[0], context, outer)) {
    row_frame_ = base_;
    right_ = make_operator(*node.children[1], context, &row_frame_);
    const PlanNode &left = *node.children[0], &right = *node.children[1];
    for (uint32_t slot = 0; right.kind == NodeKind::kFunctionScan && slot < left.types.size();
         ++slot)
      if (const Oid type = left.types[slot].oid; type == oid::kJsonb || element_type(type) != 0)
        searched_slots_.push_back(slot);
  }

  runtime::Task<Status> open() override {
    batch_.reset(0);
    row_ = 0;
    in_row_ = false;
    return left_->open();
  }
  void want(uint64_t rows) override { wanted_ = rows; }

  runtime::Task<Status> next(RowBatch* out) override {
    out->reset(node_.width);
    out->pin_input(batch_);
    const uint64_t effects_before = effects();
    while (!out->full() && out->pinned_bytes() < batch_.pinned_bytes() + kInnerBytesMax) {
      if (out->rows() > 0 && (out->rows() >= wanted_ || effects() != effects_before)) break;
      if (!in_row_) {
        if (row_ >= batch_.rows()) {
          if (out->rows() > 0) break;
          CO_RETURN_IF_ERROR(co_await left_->next(&batch_));
          row_ = 0;
          later_rows_.renew();
          if (batch_.rows() == 0) break;
          out->pin_input(batch_);
        }
        // Each joined row gets these values, and only shared ones can keep an opened form.
        for (const uint32_t slot : searched_slots_)
          batch_.row(row_)[slot] = batch_.row(row_)[slot].own();
        row_frame_ = frame(batch_.row(row_));
        const Foresight::Scope foreseen = later_rows_.after(row_, batch_.rows(), wanted_);
        CO_RETURN_IF_ERROR(co_await right_->open());
        in_row_ = true;
        matched_ = false;
      }
      const Foresight::Scope foreseen = later_rows_.after(row_, batch_.rows(), wanted_);
      CO_RETURN_IF_ERROR(co_await right_->next(&inner_));
      if (tired(kLoopCost + inner_.rows())) CO_RETURN_IF_ERROR(co_await breathe());
      if (inner_.rows() > 0) {
        CO_RETURN_IF_ERROR(join_inner(out));
        if (!matched_ || !gives_left_only(node_.join)) continue;
      }
      if (gives_alone(node_.join, matched_)) put(batch_.row(row_), out->add());
      in_row_ = false;
      ++row_;
    }
    co_return Status();
  }

 private:
  // Starting the inner plan costs about as much as so many rows.
  static constexpr size_t kLoopCost = 16;
  // One row can keep a whole chunk of an inner scan alive.
  static constexpr size_t kInnerBytesMax = 8u << 20;

  Status join_inner(RowBatch* out) {
    const bool left_only = gives_left_only(node_.join);
    const size_t before = out->rows();
    for (size_t i = 0; i < inner_.rows(); ++i) {
      if (left_only) joined_.resize(batch_.width() + inner_.width());
      std::span<Datum> row = left_only ? std::span<Datum>(joined_) : out->add();
      put(batch_.row(row_), row);
      put(inner_.row(i), row.subspan(batch_.width()));
      Frame f = frame(row);
      bool holds = true;
      RETURN_IF_ERROR(all_hold(node_.exprs, f, &holds));
      if (holds)
        matched_ = true;
      else if (!left_only)
        out->drop_last();
      if (left_only && matched_) break;
    }
    if (out->rows() > before) out->pin_input(inner_);
    return Status();
  }

  OperatorPtr left_, right_;
  Frame row_frame_;
  std::vector<uint32_t>
      searched_slots_;  // arrays and jsonb beside a function that may number their items
  RowBatch batch_, inner_;
  std::vector<Datum> joined_;  // where the output has no place for the pair
  size_t row_ = 0;
  bool in_row_ = false, matched_ = false;
  uint64_t wanted_ = UINT64_MAX;
  Foresight later_rows_{context_, [this](ExecContext* rehearsal, size_t row) {
                          return rehearse_for_row(
                              rehearsal, node_.children[1].get(), frame(batch_.row(row)),
                              gives_left_only(node_.join) && node_.exprs.empty());
                        }};
};

// The right side becomes a table by key; without keys each left row meets all of it. Where it
// outgrows its share, both sides go to disk (join_parts.h), and the rows come part by part. Left,
// semi and anti joins put them back into the left side's order, on which plans rely.
class HashJoin : public OperatorOf<HashJoinNode> {
 public:
  HashJoin(const HashJoinNode& node, ExecContext& context, const Frame* outer)
      : OperatorOf(node, context, outer),
        left_(make_operator(*node.children[0], context, outer)),
        right_(make_operator(*node.children[1], context, outer)),
        keys_only_(gives_left_only(node.join) && node.exprs.empty()),
        table_(node.children[1]->width) {}

  runtime::Task<Status> open() override {
    clear_table();
    parts_.reset();
    in_order_.reset();
    left_found_.clear();
    left_done_ = false;
    // Without a left row no sub-query of the right side must run. That of a semi or anti join is one.
    const bool left_first = gives_left_only(node_.join) || right_tests_subquery_;
    second_.renew(*node_.children[left_first ? 1 : 0]);
    if (left_first) {
      const Foresight::Scope foreseen = second_.follows();
      CO_RETURN_IF_ERROR(co_await left_->open());
      CO_RETURN_IF_ERROR(co_await left_->next(&first_batch_.emplace()));
      left_done_ = first_batch_->rows() == 0;
      if (left_done_) co_return Status();
    }
    {
      const Foresight::Scope foreseen = second_.follows(!left_first);
      CO_RETURN_IF_ERROR(co_await right_->open());
    }
    for (RowBatch batch;;) {
      const Foresight::Scope foreseen = second_.follows(!left_first);
      CO_RETURN_IF_ERROR(co_await right_->next(&batch));
      if (batch.rows() == 0) break;
      if (right_slot_) keys_.prefetch(batch, *right_slot_);
      for (size_t r = 0; r < batch.rows(); ++r) {
        bool null = false;
        if (const Status made = make_key(node_.right_keys, batch.row(r), &null); !made.ok()) {
          if (left_first) co_return made;
          co_return co_await unless_left_is_empty(made);
        }
        // It cannot match, and nobody misses it.
        if (null && !keeps_unmatched_right(node_.join)) continue;
        if (parts_ != nullptr) {
          TemporaryRows* full = parts_->add_right(null ? nullptr : &key_, stored(batch.row(r)));
          if (full != nullptr) CO_RETURN_IF_ERROR(co_await full->write());
          continue;
        }
        hold(batch.row(r), null);
        if (held_.exceeds(context_.hash_share)) CO_RETURN_IF_ERROR(co_await relieve());
      }
      if (tired(batch.rows())) CO_RETURN_IF_ERROR(co_await breathe());
    }
    // No left row is needed if none can match and none is given alone.
    left_done_ = next_.empty() && parts_ == nullptr && !gives_alone(node_.join, false);
    if (left_done_) co_return Status();
    if (!left_first) CO_RETURN_IF_ERROR(co_await left_->open());
    if (parts_ != nullptr) {
      CO_RETURN_IF_ERROR(co_await spread_left());
      if (node_.join == JoinKind::kInner || keeps_unmatched_right(node_.join)) co_return Status();
      co_return co_await put_in_order();
    }
    if (keeps_unmatched_right(node_.join)) matched_.assign(table_.rows(), false);
    co_return Status();
  }

  runtime::Task<Status> next(RowBatch* out) override {
    out->reset(node_.width);
    if (in_order_ != nullptr) co_return co_await in_order_->next(out);
    numbers_.clear();
    for (bool more = true; more;) {
      out->pin_input(batch_);
      while (!out->full() && !left_done_) {
        if (!in_row_) {
          if (row_ >= batch_.rows()) {
            if (out->rows() > 0) break;
            if (parts_ != nullptr)
              CO_RETURN_IF_ERROR(co_await read_left());
            else if (!take_first_batch(&batch_))
              CO_RETURN_IF_ERROR(co_await left_->next(&batch_));
            row_ = 0;
            if (batch_.rows() == 0) {
              left_done_ = true;
              break;
            }
            out->pin_input(batch_);
            if (left_slot_) find_matches();
            if (tired(batch_.rows())) CO_RETURN_IF_ERROR(co_await breathe());
          }
          CO_RETURN_IF_ERROR(start_row());
        }
        while (match_ != kNone && !out->full()) {
          CO_RETURN_IF_ERROR(join_some(out));
          if (parts_ != nullptr) numbers_.resize(out->rows(), left_numbers_[row_]);
          if (tired(std::exchange(tried_, 0))) CO_RETURN_IF_ERROR(co_await breathe());
        }
        if (match_ != kNone || out->full()) break;
        if (is_given_alone()) put(batch_.row(row_), out->add());
        if (parts_ != nullptr) numbers_.resize(out->rows(), left_numbers_[row_]);
        in_row_ = false;
        ++row_;
      }
      if (left_done_ && keeps_unmatched_right(node_.join)) {
        for (; unmatched_ < table_.rows() && !out->full(); ++unmatched_) {
          if (!matched_[unmatched_])
            put(table_.row(unmatched_), out->add().subspan(node_.width - table_width()));
        }
      }
      more = out->rows() == 0 && parts_ != nullptr;
      if (more) CO_RETURN_IF_ERROR(co_await next_table(&more));
    }
    co_return Status();
  }

 private:
  static constexpr uint32_t kNone = KeyNumbers::kNone;
  static constexpr size_t kSome = 64;
  // Rows of one key, in the order in which they came: next_ leads from one to the next.
  struct Chain {
    uint32_t first, last;
  };

  size_t table_width() const { return node_.children[1]->width; }

  // Without a left row nothing is compared, so a key that cannot be computed does no harm. Queries
  // rely on that when they divide by the number of rows of the other side.
  runtime::Task<Status> unless_left_is_empty(Status error) {
    if (keeps_unmatched_right(node_.join) || !error.sqlstate().view().starts_with("22"))
      co_return error;
    clear_table();
    parts_.reset();
    CO_RETURN_IF_ERROR(co_await left_->open());
    CO_RETURN_IF_ERROR(co_await left_->next(&batch_));
    left_done_ = batch_.rows() == 0;
    co_return left_done_ ? Status() : error;
  }

  bool take_first_batch(RowBatch* out) {
    if (!first_batch_) return false;
    *out = std::move(*first_batch_);
    first_batch_.reset();
    return true;
  }

  void clear_table() {
    table_.clear();
    keys_.clear();
    chains_.clear();
    matches_.clear();
    next_.clear();
    matched_.clear();
    held_.clear();
    unmatched_ = 0;
    batch_.reset(0);
    row_ = 0;
    in_row_ = false;
  }

  // Adds a row of the right side, whose key is in key_.
  void hold(std::span<const Datum> row, bool null) {
    const uint32_t at = static_cast<uint32_t>(next_.size());
    if (!null) {
      const auto [number, fresh] = keys_.add(key_);
      if (fresh) {
        chains_.push_back({at, at});
        held_.add(KeyNumbers::bytes_of(key_) + sizeof(Chain));
      } else if (keys_only_) {
        return;
      } else {
        next_[std::exchange(chains_[number].last, at)] = at;
      }
    }
    next_.push_back(kNone);
    if (keys_only_) return;
    table_.add(row);
    held_.add(table_.last_bytes() + sizeof(uint32_t));
  }

  // Leaves the key in key_.
  Status make_key(const std::vector<CompiledExpr>& exprs, std::span<const Datum> row, bool* null) {
    Frame f = frame(row);
    values_.resize(exprs.size());
    for (size_t i = 0; i < exprs.size(); ++i) {
      if (!exprs[i].eval(f, &values_[i])) return f.error;
    }
    hash_key(node_.key_types, values_, &key_, null);
    return Status();
  }

  void find_matches() {
    if (context_.client != nullptr && context_.client->planted.has<"batch_numbers_stale">() &&
        matches_.size() >= batch_.rows())
      return;
    keys_.find_all(batch_, *left_slot_, &matches_);
    if (keys_only_) return;  // a key's number is its row's
    for (uint32_t& match : matches_) {
      if (match == kNone) continue;
      match = chains_[match].first;
      __builtin_prefetch(&next_[match]);
      for (const Datum& v : table_.row(match)) __builtin_prefetch(&v);
    }
  }

  Status start_row() {
    in_row_ = true;
    found_ = false;
    ++left_number_;
    if (left_slot_) {
      match_ = matches_[row_];
    } else {
      bool null = false;
      RETURN_IF_ERROR(make_key(node_.left_keys, batch_.row(row_), &null));
      const uint32_t number = null ? kNone : keys_.find(key_);
      match_ = number == kNone ? kNone : chains_[number].first;
    }
    if (match_ == kNone || !gives_left_only(node_.join)) return Status();
    if (node_.exprs.empty()) {
      found_ = true;
      match_ = kNone;
      return Status();
    }
    joined_.resize(batch_.width() + table_width());
    put(batch_.row(row_), joined_);
    return Status();
  }

  // Joins the left row with its next candidates, a bounded number of them.
  Status join_some(RowBatch* out) {
    const bool left_only = gives_left_only(node_.join);
    for (size_t i = 0; i < kSome && match_ != kNone && !out->full(); ++i, ++tried_) {
      const uint32_t at = std::exchange(match_, next_[match_]);
      std::span<Datum> row = left_only ? std::span<Datum>(joined_) : out->add();
      if (!left_only) put(batch_.row(row_), row);
      put(table_.row(at), row.subspan(batch_.width()));
      Frame f = frame(row);
      bool holds = true;
      RETURN_IF_ERROR(all_hold(node_.exprs, f, &holds));
      if (!holds) {
        if (!left_only) out->drop_last();
        continue;
      }
      found_ = true;
      if (!matched_.empty()) matched_[at] = true;
      if (left_only) match_ = kNone;
    }
    return Status();
  }

  // Where the table comes in blocks, a left row that has met one may still find its match in another.
  bool is_given_alone() {
    if (left_found_.empty()) return gives_alone(node_.join, found_);
    const bool before = left_found_[left_number_ - 1];
    if (found_) left_found_[left_number_ - 1] = true;
    if (found_ || before) return !before && gives_alone(node_.join, true);
    return last_block_ && gives_alone(node_.join, false);
  }

  // --- on disk ---

  // What is kept there of a right row beside its key.
  std::span<const Datum> stored(std::span<const Datum> row) const {
    return keys_only_ ? std::span<const Datum>() : row;
  }

  runtime::Task<Status> relieve() {
    if (context_.files == nullptr) co_return context_.memory.check();
    MARK("sql: a join goes on in temporary files");
    parts_ = std::make_unique<JoinParts>(context_, node_,
                                         keys_only_ ? 0 : static_cast<uint32_t>(table_width()));
    CO_RETURN_IF_ERROR(co_await parts_->begin());
    std::vector<Bytes> keys;
    if (keys_only_) keys = keys_.take_keys();
    for (size_t i = 0; i < next_.size(); ++i) {
      bool null = false;
      if (!keys_only_) CO_RETURN_IF_ERROR(make_key(node_.right_keys, table_.row(i), &null));
      const Bytes* key = keys_only_ ? &keys[i] : null ? nullptr : &key_;
      const std::span<const Datum> row = keys_only_ ? std::span<const Datum>() : table_.row(i);
      TemporaryRows* full = parts_->add_right(key, row);
      if (full != nullptr) CO_RETURN_IF_ERROR(co_await full->write());
    }
    clear_table();
    co_return Status();
  }

  runtime::Task<Status> spread_left() {
    CO_RETURN_IF_ERROR(co_await parts_->end_right());
    const bool needs_match = !gives_alone(node_.join, false);
    int64_t number = 0;
    for (RowBatch batch;;) {
      if (!take_first_batch(&batch)) CO_RETURN_IF_ERROR(co_await left_->next(&batch));
      if (batch.rows() == 0) break;
      for (size_t r = 0; r < batch.rows(); ++r) {
        bool null = false;
        CO_RETURN_IF_ERROR(make_key(node_.left_keys, batch.row(r), &null));
        if (null && needs_match) continue;
        TemporaryRows* full = parts_->add_left(null ? nullptr : &key_, number++, batch.row(r));
        if (full != nullptr) CO_RETURN_IF_ERROR(co_await full->write());
      }
      if (tired(batch.rows())) CO_RETURN_IF_ERROR(co_await breathe());
    }
    left_done_ = last_block_ = true;  // next() begins with the first pair
    co_return co_await parts_->end_left();
  }

  runtime::Task<Status> put_in_order() {
    auto in_order = std::make_unique<NumberedRows>(context_, node_.width);
    for (RowBatch batch;;) {
      CO_RETURN_IF_ERROR(co_await next(&batch));
      if (batch.rows() == 0) break;
      for (size_t r = 0; r < batch.rows(); ++r) {
        in_order->add(numbers_[r], batch.row(r));
        if (in_order->full()) CO_RETURN_IF_ERROR(co_await in_order->relieve());
      }
    }
    CO_RETURN_IF_ERROR(co_await in_order->finish());
    in_order_ = std::move(in_order);
    co_return Status();
  }

  // The right rows that are met next: another block of the pair's, or another pair's.
  runtime::Task<Status> next_table(bool* more) {
    clear_table();
    if (last_block_) {
      CO_RETURN_IF_ERROR(co_await parts_->next_pair(more));
      if (!*more) co_return Status();
      left_found_.clear();
      row_waits_ = false;
    }
    const bool first = last_block_;
    CO_RETURN_IF_ERROR(co_await load_block());
    if (first && !last_block_ && node_.join != JoinKind::kInner)
      left_found_.assign(parts_->left_count(), false);
    if (keeps_unmatched_right(node_.join)) matched_.assign(table_.rows(), false);
    parts_->restart_left();
    left_number_ = 0;
    left_done_ = false;
    co_return Status();
  }

  runtime::Task<Status> load_block() {
    TemporaryReader& rows = parts_->right_rows();
    for (last_block_ = false;;) {
      if (!row_waits_ && !rows.step()) {
        CO_RETURN_IF_ERROR(co_await rows.load());
        last_block_ = rows.at_end();
        if (last_block_) co_return Status();
        continue;
      }
      row_waits_ = held_.exceeds(context_.hash_share);
      if (row_waits_) co_return Status();
      const Datum& key = rows.row()[0];
      key_ = key.as_bytes();
      hold(rows.row().subspan(JoinParts::kRow), key.is_null());
    }
  }

  runtime::Task<Status> read_left() {
    TemporaryReader& rows = parts_->left_rows();
    batch_.reset(node_.children[0]->width);
    left_numbers_.clear();
    while (!batch_.full()) {
      if (rows.step()) {
        if (batch_.rows() == 0) batch_.pin(rows.block(), rows.block()->size());
        left_numbers_.push_back(rows.row()[JoinParts::kNumber].as_int());
        put(rows.row().subspan(JoinParts::kRow), batch_.add());
        continue;
      }
      if (batch_.rows() > 0) break;  // one block's
      CO_RETURN_IF_ERROR(co_await rows.load());
      if (rows.at_end()) break;
    }
    co_return Status();
  }

  OperatorPtr left_, right_;
  SecondInput second_{context_, base_.outer};
  // Where any match will do, one row a key is enough, and nothing of it but the key.
  const bool keys_only_;
  const bool right_tests_subquery_ = context_.attempt.subqueries != nullptr &&
                                     !keeps_unmatched_right(node_.join) &&
                                     filters_by_subquery(*node_.children[1]);
  RowStore table_;
  KeyNumbers keys_;
  std::vector<Chain> chains_;  // by key
  const std::optional<uint32_t> left_slot_ =
                                    KeyNumbers::integer_slot(node_.left_keys, node_.key_types),
                                right_slot_ =
                                    KeyNumbers::integer_slot(node_.right_keys, node_.key_types);
  std::vector<uint32_t> matches_;  // by that slot: the first ones of batch_'s rows
  size_t tried_ = 0;               // pairs, by join_some()
  std::vector<uint32_t> next_;
  std::vector<bool> matched_;  // of a right or full join
  RowBatch batch_;
  std::optional<RowBatch> first_batch_;  // of the left side, if open() has read it
  std::vector<Datum> values_, joined_;   // joined_: where the output has no place for the pair
  Bytes key_;
  uint32_t match_ = kNone;
  size_t row_ = 0, unmatched_ = 0;
  bool in_row_ = false, found_ = false, left_done_ = false;

  std::unique_ptr<JoinParts> parts_;
  std::vector<int64_t> left_numbers_, numbers_;  // of batch_'s rows, and of the output's left ones
  std::unique_ptr<NumberedRows> in_order_;
  bool last_block_ = true, row_waits_ = false;  // the next block's first row has been read
  std::vector<bool> left_found_;  // left rows with a match, where the right ones come in blocks
  size_t left_number_ = 0;        // of the row that is joined, from 1
};

}  // namespace

OperatorPtr make_join(const PlanNode& node, ExecContext& context, const Frame* outer) {
  if (node.kind == NodeKind::kNestedLoop) return make_as<NestedLoop>(node, context, outer);
  return make_as<HashJoin>(node, context, outer);
}

}  // namespace quorate::sql

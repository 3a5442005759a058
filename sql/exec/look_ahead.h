// Lets the reads of a statement share round trips (docs/decisions/0085-rehearsals.md).
//
// Operators run one row after another, as they do on one node. But before a read waits for another
// node, the statement looks ahead: each operator that is running rehearses the work that it will do
// next, such as the inner side of a join for its later rows. A rehearsal runs copies of the operators
// up to their first read that would wait, and postpones that read. All postponed reads then travel
// with the one that has to wait (txn/read/read_ahead.h).
//
//   real execution   row 1: index ── wait ──► rows ── wait ──► done   row 2: done   row 3: done
//   rehearsals       row 2: index ────┤       rows ────┤
//                    row 3: index ────┘       rows ────┘
//
// Nothing comes of a rehearsal but postponed reads. Its rows and errors are dropped, and it stops where
// it would lock, write or call a volatile built-in function, also inside a routine. So results, errors and their order are
// those of the real execution alone. While all reads stay on this node, nothing is rehearsed.
//
// Bounds: see look_ahead.cc. At each of them a read travels by itself.
#pragma once

#include <functional>

#include "sql/exec/execution.h"

namespace quorate::sql {

class SubqueryRunner;

// Transaction::scan() and get(), with a look ahead before they wait.
runtime::Task<Result<range::RowSet>> scan_looking_ahead(ExecContext* context,
                                                        txn::ScanOptions options, KeySpan* rest);
runtime::Task<Result<range::RowSet>> get_looking_ahead(ExecContext* context,
                                                       std::vector<Bytes> keys,
                                                       txn::ReadOptions options);
// For the options of a read in place, which in a rehearsal is no read of the transaction.
inline txn::Postpone postpone_in(const ExecContext& context) {
  return context.rehearsal_of != nullptr ? txn::Postpone::kRehearsal : txn::Postpone::kNever;
}
// Ends a rehearsal that cannot go on.
Status not_rehearsed();
// Whether the statement has met a read that needs another node.
inline bool reads_remotely(const ExecContext& context) {
  return context.attempt.look_ahead != nullptr || context.rehearsal_of != nullptr;
}

// After a routine has read from another node for `caller`'s present row: fetches what its later rows
// will read. `has_planned`: the call has planned a statement, at which rehearsals may have stopped.
runtime::Task<Status> look_ahead_after_call(ExecContext* caller, bool has_planned);
// Makes `inner` the context of a statement that a routine runs within `rehearsal`.
void share_rehearsal(const ExecContext& rehearsal, ExecContext* inner);

// The work that one operator has before it, as numbered items that it does in order: the rows of a
// batch, its inputs, or the spans of a scan.
class Foresight {
 public:
  // Does an item's work with the context of a rehearsal. Ok only if it has done all of it.
  using Rehearse = std::function<runtime::Task<Status>(ExecContext*, size_t item)>;

  Foresight(ExecContext& context, Rehearse rehearse)
      : context_(context), rehearse_(std::move(rehearse)) {}
  Foresight(const Foresight&) = delete;

  // The numbers stand for other items from now on.
  void renew() {
    marks_.clear();
    window_max_ = std::min(kWindowMax, 4 * window_max_);
  }

  // While it lives, a read that must wait has items of the foresight rehearsed.
  class [[nodiscard]] Scope {
   public:
    Scope(ExecContext& context, Foresight* foresight)
        : context_(context), outer_(context.attempt.foresight) {
      if (foresight == nullptr) return;
      foresight->outer_ = outer_;
      context.attempt.foresight = foresight;
    }
    ~Scope() { context_.attempt.foresight = outer_; }
    Scope(const Scope&) = delete;

   private:
    ExecContext& context_;
    Foresight* const outer_;
  };
  // The operator works on item `current`, and those before `end` follow. Its caller may stop after
  // `wanted` of them.
  Scope after(size_t current, size_t end, uint64_t wanted = UINT64_MAX) {
    items_ = {current, end, wanted, nullptr};
    return {context_, current + 1 < end ? this : nullptr};
  }
  // The same for a loop whose counter is `*current`. The current item is rehearsed too, since it may
  // have parts that do not depend on each other.
  Scope along(const size_t* current, size_t end, uint64_t wanted = UINT64_MAX) {
    items_ = {0, end, wanted, current};
    return {context_, this};
  }

 private:
  friend class LookAhead;
  static constexpr size_t kWindowMax = 1024;
  struct Items {
    size_t current = 0, end = 0;
    uint64_t wanted = 0;
    const size_t* counter = nullptr;  // if set, it has the current item
  };
  struct Mark {
    uint8_t attempts = 0;
    bool finished = false;  // all its reads have been answered
    bool stopped = false;   // its rehearsal can go no further
  };

  ExecContext& context_;
  const Rehearse rehearse_;
  Foresight* outer_ = nullptr;
  Items items_;
  std::vector<Mark> marks_;         // by item; those of later ones may be missing
  size_t window_max_ = kWindowMax;  // smaller after rehearsals that were in vain
};

// --- what a Foresight::Rehearse can do ---

class Operator;
// Reads an open operator to its end, or to its first row.
runtime::Task<Status> rehearse_rows(Operator* root, bool first_row_only = false);
// The same for a plan that sees `outer` one level out, if that is given.
runtime::Task<Status> rehearse_plan(ExecContext* rehearsal, const PlanNode* plan,
                                    const Frame* outer);
runtime::Task<Status> rehearse_for_row(ExecContext* rehearsal, const PlanNode* plan, Frame row,
                                       bool first_row_only);

// For an operator with two inputs: while the one that it reads first is running, the other is rehearsed.
class SecondInput {
 public:
  SecondInput(ExecContext& context, const Frame* outer)
      : outer_(outer), foresight_(context, [this](ExecContext* c, size_t) {
          return rehearse_plan(c, plan_, outer_);
        }) {}
  void renew(const PlanNode& plan) {
    plan_ = &plan;
    foresight_.renew();
  }
  Foresight::Scope follows(bool still = true) { return foresight_.after(0, still ? 2 : 1); }

 private:
  const PlanNode* plan_ = nullptr;
  const Frame* const outer_;
  Foresight foresight_;
};

// Evaluates expressions over one row for the sake of their sub-queries and routines. A sub-query that
// has to wait is taken to be null, so that the others are met too.
class RehearsedRow final : private Subqueries {
 public:
  RehearsedRow(ExecContext* rehearsal, const Frame& row);
  // Later expressions are over this row.
  void move_to(std::span<const Datum> row) { frame_.row = row; }
  // The value; null after an error.
  Datum value_of(const CompiledExpr& e);
  // Does nothing for an expression that cannot read.
  void compute(const CompiledExpr& e);
  // Up to the first that is false.
  void test(std::span<const CompiledExpr> conditions);
  runtime::Task<Status> outcome() const;

 private:
  Result<Datum> evaluate(uint32_t number, const Frame& frame, std::span<const Datum> left) override;

  SubqueryRunner* const runner_;
  Frame frame_;
  Status outcome_;
};

// Runs the rehearsals of one execution. A rehearsal has one of its own, so that it can look ahead too.
class LookAhead {
 public:
  explicit LookAhead(ExecContext& context);
  ~LookAhead();
  LookAhead(const LookAhead&) = delete;

  // After a read was postponed: rehearses. In the real execution it then fetches all postponed reads.
  runtime::Task<Status> look();
  // See look_ahead_after_call().
  runtime::Task<Status> look_after_call(bool has_planned);
  // For the rehearsal's long loops: fails once the present item has had its share of work.
  Status may_go_on();
  // The present item needs what the real execution is waiting for, so it is to be tried again.
  Status wait_for_real();

 private:
  // `next_only`: the present items need nothing more.
  runtime::Task<void> rehearse(bool next_only);
  bool has_room() const;
  size_t window_of(const Foresight& foresight) const;
  runtime::Task<void> rehearse_items(Foresight* foresight, bool next_only);
  runtime::Task<Status> rehearse_item(Foresight* foresight, size_t item);

  ExecContext& context_;
  LookAhead& first_;  // that of the real execution
  const uint32_t depth_;
  ExecContext rehearsal_;
  std::unique_ptr<SubqueryRunner> subqueries_;  // the rehearsal's
  uint32_t breaths_ = 0;                        // of the present item
  // Of the first one alone.
  uint64_t postponed_ = 0;  // reads
  size_t work_ = 0;         // of the present look, in rows
};

}  // namespace quorate::sql

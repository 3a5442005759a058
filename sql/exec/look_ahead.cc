#include "sql/exec/look_ahead.h"

#include <absl/cleanup/cleanup.h>

#include "base/defect.h"
#include "base/mark.h"
#include "base/stack.h"
#include "sql/exec/routines.h"
#include "sql/exec/small_batches.h"
#include "sql/exec/subquery_runner.h"

namespace quorate::sql {

using runtime::Task;

namespace {

// Of the answers to one round trip.
constexpr size_t kLookAheadBytes = limits::kScanBytesMax;
// What a rehearsal may keep in sorts and hash tables. It has no temporary files.
constexpr size_t kRehearsalBytesMax = 4u << 20;
// The work of one item, and of one look. An item counts as so many rows.
constexpr uint64_t kItemRowsMax = 8192, kLookRowsMax = 128 * 1024, kRowsPerItem = 16;
constexpr uint32_t kItemBreathsMax = 32;
// Each attempt begins anew and gets one read further.
constexpr uint8_t kItemAttemptsMax = 12;
// Rehearsals inside each other. Each runs on top of the read that waits, with a plan of any depth.
constexpr uint32_t kRehearsalDepthMax = 8;
constexpr size_t kRehearsalStackBytes = 6u << 20;
// So many items are rehearsed even if the caller may need only one.
constexpr uint64_t kWindowLeast = 16;

// Whether a read that must wait can take others along.
bool may_look_ahead(const ExecContext& context, const txn::ReadOptions& options) {
  return context.attempt.foresight != nullptr && options.lock == range::LockMode::kNone &&
         context.executor != nullptr && !context.skips_damaged_rows;
}

LookAhead& look_ahead_of(ExecContext* context) {
  if (context->attempt.look_ahead == nullptr)
    context->attempt.look_ahead = std::make_shared<LookAhead>(*context);
  return *context->attempt.look_ahead;
}

Task<Status> look_ahead_from(ExecContext* context) { return look_ahead_of(context).look(); }

// A rehearsal gets only what reading needs: no counters, temporary files or WITH queries.
void lend_for_reading(const ExecContext& from, ExecContext* to) {
  to->txn = from.txn;
  to->eval = from.eval;
  to->executor = from.executor;
  to->cancel = from.cancel;
  to->client = from.client;
  to->read_only = true;
}

txn::Postpone first_try_in(const ExecContext& context) {
  return context.rehearsal_of != nullptr ? txn::Postpone::kRehearsal : txn::Postpone::kIfRemote;
}

Task<Result<range::RowSet>> postpone_scan(ExecContext* context, txn::ScanOptions options,
                                          KeySpan* rest) {
  if (options.lock != range::LockMode::kNone) co_return not_rehearsed();
  options.postpone = first_try_in(*context);
  Result<range::RowSet> rows = co_await context->txn->scan(options, rest);
  if (rows.ok() || !txn::is_postponed(rows.status())) co_return std::move(rows);
  CO_RETURN_IF_ERROR(co_await look_ahead_from(context));
  options.postpone = txn::Postpone::kNever;
  co_return co_await context->txn->scan(std::move(options), rest);
}

Task<Result<range::RowSet>> postpone_get(ExecContext* context, std::vector<Bytes> keys,
                                         txn::ReadOptions options) {
  if (options.lock != range::LockMode::kNone) co_return not_rehearsed();
  options.postpone = first_try_in(*context);
  Result<range::RowSet> rows = co_await context->txn->get(keys, options);
  if (rows.ok() || !txn::is_postponed(rows.status())) co_return std::move(rows);
  CO_RETURN_IF_ERROR(co_await look_ahead_from(context));
  options.postpone = txn::Postpone::kNever;
  co_return co_await context->txn->get(std::move(keys), options);
}

Task<Status> finished_with(Status outcome) { co_return outcome; }

}  // namespace

Task<Result<range::RowSet>> scan_looking_ahead(ExecContext* context, txn::ScanOptions options,
                                               KeySpan* rest) {
  if (context->rehearsal_of == nullptr && !may_look_ahead(*context, options))
    return context->txn->scan(std::move(options), rest);
  return postpone_scan(context, std::move(options), rest);
}

Task<Result<range::RowSet>> get_looking_ahead(ExecContext* context, std::vector<Bytes> keys,
                                              txn::ReadOptions options) {
  if (context->rehearsal_of == nullptr && !may_look_ahead(*context, options))
    return context->txn->get(std::move(keys), options);
  return postpone_get(context, std::move(keys), options);
}

Task<Status> look_ahead_after_call(ExecContext* caller, bool has_planned) {
  if (!may_look_ahead(*caller, {})) return finished_with(Status());
  return look_ahead_of(caller).look_after_call(has_planned);
}

void share_rehearsal(const ExecContext& rehearsal, ExecContext* inner) {
  lend_for_reading(rehearsal, inner);
  inner->rehearsal_of = rehearsal.rehearsal_of;
  inner->memory.restrict_to(kRehearsalBytesMax);
}

Status not_rehearsed() { return failed_precondition("this step is not rehearsed"); }

Task<Status> rehearse_rows(Operator* root, bool first_row_only) {
  RowBatch batch;
  for (size_t rows = 0; rows < 4 * RowBatch::kRows; rows += batch.rows()) {
    CO_RETURN_IF_ERROR(co_await root->next(&batch));
    if (batch.rows() == 0 || first_row_only) co_return Status();
  }
  co_return not_rehearsed();
}

Task<Status> rehearse_plan(ExecContext* rehearsal, const PlanNode* plan, const Frame* outer) {
  const OperatorPtr root = make_operator(*plan, *rehearsal, outer);
  CO_RETURN_IF_ERROR(co_await root->open());
  co_return co_await rehearse_rows(root.get());
}

Task<Status> rehearse_for_row(ExecContext* rehearsal, const PlanNode* plan, Frame row,
                              bool first_row_only) {
  const OperatorPtr root = make_operator(*plan, *rehearsal, &row);
  CO_RETURN_IF_ERROR(co_await root->open());
  co_return co_await rehearse_rows(root.get(), first_row_only);
}

// --- RehearsedRow ---

RehearsedRow::RehearsedRow(ExecContext* rehearsal, const Frame& row)
    : runner_(static_cast<SubqueryRunner*>(rehearsal->attempt.subqueries)), frame_(row) {
  frame_.subqueries = this;
  frame_.stable_values = nullptr;  // they must not keep a value that rests on a guess
}

Result<Datum> RehearsedRow::evaluate(uint32_t number, const Frame& frame,
                                     std::span<const Datum> left) {
  Result<Datum> value = runner_->evaluate(number, frame, left);
  if (value.ok()) return value;
  outcome_ = value.status();
  runner_->recover();
  return Datum::null();
}

Datum RehearsedRow::value_of(const CompiledExpr& e) {
  Datum value;
  if (e.eval(frame_, &value)) return value;
  outcome_ = std::exchange(frame_.error, Status());
  return Datum::null();
}

void RehearsedRow::compute(const CompiledExpr& e) {
  if (e.has_subquery() || e.has_effects()) value_of(e);
}

void RehearsedRow::test(std::span<const CompiledExpr> conditions) {
  for (const CompiledExpr& e : conditions) {
    const Datum holds = value_of(e);
    if (holds.is_null() ? outcome_.ok() : !holds.as_bool()) return;
  }
}

Task<Status> RehearsedRow::outcome() const { return finished_with(outcome_); }

// --- LookAhead ---

LookAhead::LookAhead(ExecContext& context)
    : context_(context),
      first_(context.rehearsal_of != nullptr ? context.rehearsal_of->first_ : *this),
      depth_(context.rehearsal_of != nullptr ? context.rehearsal_of->depth_ + 1 : 0) {
  rehearsal_.rehearsal_of = this;
  rehearsal_.memory.restrict_to(kRehearsalBytesMax);
  if (context.attempt.subqueries == nullptr) return;
  subqueries_ = static_cast<SubqueryRunner*>(context.attempt.subqueries)->for_rehearsal(rehearsal_);
  rehearsal_.attempt.subqueries = subqueries_.get();
}

LookAhead::~LookAhead() = default;

Task<void> LookAhead::rehearse(bool next_only) {
  if (depth_ == 0) work_ = 0;
  if (depth_ >= kRehearsalDepthMax || context_.memory.is_short() ||
      stack_room() < kRehearsalStackBytes || context_.eval == nullptr)
    co_return;
  lend_for_reading(context_, &rehearsal_);
  rehearsal_.params = context_.params;
  rehearsal_.attempt.stable_values = context_.attempt.stable_values;
  EvalContext& eval = *context_.eval;
  Routines* const routines = first_.context_.routines;
  ExecContext* const outer =
      routines != nullptr ? std::exchange(routines->rehearsal, &rehearsal_) : nullptr;
  const absl::Cleanup restore = [&eval, routines, outer,
                                 was = std::exchange(eval.rehearses, true)] {
    eval.rehearses = was;
    if (routines != nullptr) routines->rehearsal = outer;
  };
  for (Foresight* f = context_.attempt.foresight; f != nullptr && has_room(); f = f->outer_)
    co_await rehearse_items(f, next_only);
}

Task<Status> LookAhead::look() {
  ++first_.postponed_;
  co_await rehearse(false);
  if (depth_ > 0) co_return txn::postponed();
  co_return co_await context_.txn->fetch_postponed(kLookAheadBytes);
}

// Each round gets the later calls one read further. The calls are rehearsed from here, and not from
// within the routine, because that may have another role and other settings.
Task<Status> LookAhead::look_after_call(bool has_planned) {
  for (Foresight* f = context_.attempt.foresight; has_planned && f != nullptr; f = f->outer_)
    f->marks_.clear();
  for (uint8_t round = 0; round < kItemAttemptsMax; ++round) {
    const uint64_t before = postponed_;
    co_await rehearse(true);
    if (postponed_ == before) break;
    MARK("sql: the reads of later calls of a routine are fetched");
    CO_RETURN_IF_ERROR(co_await context_.txn->fetch_postponed(kLookAheadBytes));
  }
  co_return Status();
}

bool LookAhead::has_room() const {
  return first_.work_ < kLookRowsMax && context_.txn->can_postpone_more() &&
         !context_.cancel.cancelled();
}

// The more items an operator has done, the more it is likely to do yet.
size_t LookAhead::window_of(const Foresight& foresight) const {
  if (wants_small_batches(context_.client)) return context_.client->env().random->below(4);
  const Foresight::Items& items = foresight.items_;
  const uint64_t likely = std::max<uint64_t>({kWindowLeast, items.wanted, 4 * items.current});
  return std::min<uint64_t>(likely, foresight.window_max_);
}

Task<void> LookAhead::rehearse_items(Foresight* foresight, bool next_only) {
  Foresight::Items& items = foresight->items_;
  if (items.counter != nullptr) items.current = *items.counter;
  const size_t first = items.current + (items.counter != nullptr && !next_only ? 0 : 1);
  std::vector<Foresight::Mark>& marks = foresight->marks_;
  const auto shrink = [foresight] { foresight->window_max_ = foresight->window_max_ / 4 + 1; };
  if (items.current < marks.size() && marks[items.current].finished) {
    MARK("sql: what was fetched ahead is gone");
    marks.clear();
    shrink();
  }
  const size_t end = std::min(items.end, first + window_of(*foresight));
  if (marks.size() < end) marks.resize(end);
  for (size_t item = first; item < end && has_room(); ++item) {
    Foresight::Mark& mark = marks[item];
    if (mark.finished || mark.stopped) continue;
    const uint64_t postponed_before = first_.postponed_;
    const Status outcome = co_await rehearse_item(foresight, item);
    const bool waits = first_.postponed_ != postponed_before;
    mark.finished = outcome.ok() && !waits;
    mark.stopped = waits ? ++mark.attempts == kItemAttemptsMax : !outcome.ok();
    if (breaths_ <= kItemBreathsMax) continue;
    MARK("sql: an item is too long for a rehearsal");
    shrink();
    break;
  }
}

Task<Status> LookAhead::rehearse_item(Foresight* foresight, size_t item) {
  MARK("sql: later work is rehearsed");
  rehearsal_.attempt.rows_scanned = breaths_ = 0;
  Status outcome;
  try {
    Task<Status> work = foresight->rehearse_(&rehearsal_, item);
    outcome = co_await work;
  } catch (const Refusal& refusal) {
    outcome = refusal.status();
  }
  if (!outcome.ok() && subqueries_ != nullptr) subqueries_->recover();
  first_.work_ += kRowsPerItem + rehearsal_.attempt.rows_scanned;
  co_return outcome;
}

Status LookAhead::wait_for_real() {
  ++first_.postponed_;
  return txn::postponed();
}

Status LookAhead::may_go_on() {
  if (rehearsal_.attempt.rows_scanned > kItemRowsMax) breaths_ = kItemBreathsMax;
  return ++breaths_ > kItemBreathsMax ? not_rehearsed() : Status();
}

}  // namespace quorate::sql

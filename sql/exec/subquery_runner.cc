#include "sql/exec/subquery_runner.h"

#include <bit>

#include "base/mark.h"
#include "base/memory.h"
#include "base/work_meter.h"
#include "runtime/fiber.h"
#include "sql/eval/stable_values.h"
#include "sql/exec/look_ahead.h"
#include "sql/exec/row_group.h"
#include "values/types/array.h"
#include "values/types/value_encoding.h"

namespace quorate::sql {
namespace {

// A sub-query runs on top of the expression that asks for it. Its own plan may be as deep as any.
constexpr size_t kSubqueryStackBytes = 9u << 20;
constexpr uint32_t kRunsPerRest = 256;

// ARRAY(SELECT array): one more dimension.
Result<Datum> stack_arrays(Oid element, const std::vector<Datum>& parts) {
  Array out;
  out.element = element;
  for (const Datum& part : parts) {
    if (part.is_null())
      return invalid_argument("cannot accumulate null arrays", sqlstate::kNullValueNotAllowed);
    const Array a = Array::open(part);
    if (out.values.empty()) out.dimensions = a.dimensions;
    if (out.dimensions.empty())
      return invalid_argument("cannot accumulate empty arrays", sqlstate::kArraySubscriptError);
    if (a.dimensions != out.dimensions)
      return invalid_argument("cannot accumulate arrays of different dimensionality",
                              sqlstate::kArraySubscriptError);
    out.values.insert(out.values.end(), a.values.begin(), a.values.end());
  }
  if (std::ssize(out.dimensions) == kArrayDimensionsMax)
    return invalid_argument("number of array dimensions (7) exceeds the maximum allowed (6)",
                            sqlstate::kProgramLimitExceeded);
  if (!parts.empty())
    out.dimensions.insert(out.dimensions.begin(),
                          ArrayDimension{static_cast<int32_t>(parts.size()), 1});
  return out.to_datum();
}

// The value of a sub-query other than IN. It reads no more rows than decide that.
runtime::Task<Result<Datum>> read_value(const SubPlan* sub, Operator* root) {
  if (sub->kind != SubqueryKind::kArray) root->want(sub->kind == SubqueryKind::kExists ? 1 : 2);
  CO_RETURN_IF_ERROR(co_await root->open());
  std::vector<Datum> values;
  for (RowBatch batch;;) {
    CO_RETURN_IF_ERROR(co_await root->next(&batch));
    if (batch.rows() == 0) break;
    if (sub->kind == SubqueryKind::kExists) co_return Datum::of_bool(true);
    for (size_t r = 0; r < batch.rows(); ++r) values.push_back(batch.row(r)[0].own());
    if (sub->kind == SubqueryKind::kScalar && values.size() > 1) {
      co_return Status(StatusCode::kInvalidArgument, sqlstate::kCardinalityViolation,
                       "more than one row returned by a subquery used as an expression");
    }
  }
  if (sub->kind == SubqueryKind::kExists) co_return Datum::of_bool(false);
  if (sub->kind == SubqueryKind::kScalar) co_return values.empty() ? Datum::null() : values[0];
  const Oid element = element_type(sub->type.oid);
  if (sub->plan->types[0].oid == sub->type.oid) co_return stack_arrays(element, values);
  co_return Array::of(element, std::move(values)).to_datum();
}

// Whether a row of IN equals its left side. Unknown if they differ nowhere but for nulls.
std::optional<bool> equals_left_side(const SubPlan& sub, std::span<const Datum> row,
                                     std::span<const Datum> left) {
  std::optional<bool> equal = true;
  for (size_t i = 0; i < left.size(); ++i) {
    count_work(kItemWork);
    const Type type = sub.key_types[i];
    if (row[i].is_null() || left[i].is_null())
      equal.reset();
    else if ((type.order != nullptr ? compare(type.oid, type.order, row[i], left[i])
                                    : sub.compare[i](row[i], left[i])) != 0)
      return false;
  }
  return equal;
}

// The value of a correlated IN: true if a row is equal, unknown if one might be, else false.
runtime::Task<Result<Datum>> search_rows(const SubPlan* sub, Operator* root,
                                         std::span<const Datum> left) {
  CO_RETURN_IF_ERROR(co_await root->open());
  bool unknown = false;
  for (RowBatch batch;;) {
    CO_RETURN_IF_ERROR(co_await root->next(&batch));
    if (batch.rows() == 0) break;
    for (size_t r = 0; r < batch.rows(); ++r) {
      const std::optional<bool> equal = equals_left_side(*sub, batch.row(r), left);
      if (equal == true) co_return Datum::of_bool(!sub->negated);
      unknown |= !equal.has_value();
    }
  }
  co_return unknown ? Datum::null() : Datum::of_bool(sub->negated);
}

bool is_same_input(const Datum& a, const Datum& b) {
  if (a.is_null() || b.is_null()) return a.is_null() && b.is_null();
  if (a.holds_bytes()) return b.holds_bytes() && a.as_bytes() == b.as_bytes();
  if (a.holds_int()) return b.holds_int() && a.as_int() == b.as_int();
  if (a.holds_bool()) return b.holds_bool() && a.as_bool() == b.as_bool();
  return a.holds_double() && b.holds_double() &&
         std::bit_cast<uint64_t>(a.as_double()) == std::bit_cast<uint64_t>(b.as_double());
}

// Null for the work table of a recursion, which is read like a column but has no value to compare.
const Datum* input_at(const Frame& frame, Slot slot) {
  const Frame* level = &frame;
  for (uint32_t i = 0; i < slot.level; ++i) level = level->outer;
  return slot.index < level->row.size() ? &level->row[slot.index] : nullptr;
}

// False: the value is too large to compare.
bool append_input(const Datum& value, Bytes* key) {
  constexpr size_t kInputBytesMax = 256;
  if (value.deferred() || value.byte_size() > kInputBytesMax) return false;
  key->push_back(value.is_null() ? 'n' : 'v');
  if (value.holds_bool()) put_varint(value.as_bool(), *key);
  if (value.holds_int()) put_varint(static_cast<uint64_t>(value.as_int()), *key);
  if (value.holds_double()) put_varint(std::bit_cast<uint64_t>(value.as_double()), *key);
  if (value.holds_bytes()) {
    put_varint(value.as_bytes().size(), *key);
    key->append(value.as_bytes());
  }
  return true;
}

}  // namespace

SubqueryRunner::SubqueryRunner(const Plan& plan, ExecContext& context)
    : plan_(plan), context_(context), held_(context.memory), states_(plan.subplans.size()) {}

SubqueryRunner::State& SubqueryRunner::state_of(uint32_t number) {
  if (states_[number] == nullptr) states_[number] = std::make_unique<State>();
  return *states_[number];
}

Result<Datum> SubqueryRunner::evaluate(uint32_t number, const Frame& frame,
                                       std::span<const Datum> left) {
  const SubPlan& sub = *plan_.subplans[number];
  State& state = state_of(number);
  if (state.value) return *state.value;
  if (state.set) return look_up(sub, *state.set, left);
  for (const SubqueryRunner* r = rehearsed_; r != nullptr && !sub.correlated; r = r->rehearsed_) {
    const State* known = r->states_[number].get();
    if (known == nullptr) continue;
    if (known->value) return *known->value;
    if (known->set) return look_up(sub, *known->set, left);
    if (known->root != nullptr) return context_.rehearsal_of->wait_for_real();
  }
  return sub.original ? evaluate_copy(number, frame, left) : evaluate_stable(number, frame, left);
}

Result<Datum> SubqueryRunner::evaluate_stable(uint32_t number, const Frame& frame,
                                              std::span<const Datum> left) {
  // Inputs that seldom come again are not worth remembering.
  constexpr uint64_t kRunsOnTrial = 1024, kRunsPerRepeat = 8;
  const SubPlan& sub = *plan_.subplans[number];
  State& state = state_of(number);
  StableValues* const known = frame.stable_values;
  if (!sub.is_stable || known == nullptr || !known->is_worth_keeping() ||
      state.runs > kRunsOnTrial + kRunsPerRepeat * state.repeats)
    return run_and_wait(number, frame, left);
  Bytes key;
  put_varint(number, key);
  const auto append = [&key](const Datum& value) { return append_input(value, &key); };
  const auto append_slot = [&](Slot slot) {
    const Datum* const value = input_at(frame, slot);
    return value != nullptr && append(*value);
  };
  if (!std::ranges::all_of(left, append) || !std::ranges::all_of(sub.inputs, append_slot))
    return run_and_wait(number, frame, left);
  if (const Datum* const value = known->find_result(key)) {
    MARK("sql: a sub-query's value is used again");
    ++state.repeats;
    return *value;
  }
  ++state.runs;
  ASSIGN_OR_RETURN(Datum value, run_and_wait(number, frame, left));
  if (!value.deferred()) known->keep_result(std::move(key), value);
  return value;
}

std::unique_ptr<SubqueryRunner> SubqueryRunner::for_rehearsal(ExecContext& rehearsal) const {
  auto runner = std::make_unique<SubqueryRunner>(plan_, rehearsal);
  runner->rehearsed_ = this;
  return runner;
}

void SubqueryRunner::recover() {
  failure_ = Status();
  for (const std::unique_ptr<State>& state : states_)
    if (state != nullptr) state->root.reset();
}

Status SubqueryRunner::judge(Status outcome) const { return outcome.ok() ? failure_ : outcome; }

Result<Datum> SubqueryRunner::evaluate_copy(uint32_t number, const Frame& frame,
                                            std::span<const Datum> left) {
  const SubPlan& sub = *plan_.subplans[number];
  std::vector<Datum> inputs;
  for (const Datum& value : left) inputs.push_back(value.own());
  for (const Slot& slot : sub.inputs) {
    const Datum* const value = input_at(frame, slot);
    if (value == nullptr) return run_and_wait(number, frame, left);
    inputs.push_back(value->own());
  }
  std::optional<SharedValue>& shared = state_of(*sub.original).shared;
  if (!shared || std::ranges::count(shared->given_to, number) > 0 ||
      !std::ranges::equal(inputs, shared->inputs, is_same_input)) {
    ASSIGN_OR_RETURN(Datum value, evaluate_stable(number, frame, left));
    shared = SharedValue{std::move(inputs), {}, std::move(value)};
  }
  shared->given_to.push_back(number);
  return shared->value;
}

Result<Datum> SubqueryRunner::run_and_wait(uint32_t number, const Frame& frame,
                                           std::span<const Datum> left) {
  CHECK(runtime::Fiber::inside());
  if (failure_.ok() && runtime::Fiber::stack_left() < kSubqueryStackBytes) failure_ = too_deep();
  if (failure_.ok()) {
    State& state = state_of(number);
    state.row = frame;
    // A value of a sequence that is requested after a row lock must also be drawn after it.
    if (plan_.lock != range::LockMode::kNone && context_.row_group && *context_.row_group)
      (*context_.row_group)->dissolve();
    const AllocationLimit::Lifted lifted;  // of the expression that asks
    Result<Datum> value = interruptibly(
        [&] { return runtime::Fiber::wait(run(plan_.subplans[number].get(), &state, left)); });
    if (value.ok()) return value;
    if (failure_.ok()) failure_ = value.status();
  }
  return failure_;
}

runtime::Task<Result<Datum>> SubqueryRunner::run(const SubPlan* sub, State* state,
                                                 std::span<const Datum> left) {
  if (++runs_ % kRunsPerRest == 0) CO_RETURN_IF_ERROR(co_await breathe(context_));
  CO_RETURN_IF_ERROR(context_.cancel.status());
  if (state->root == nullptr) state->root = make_operator(*sub->plan, context_, &state->row);
  if (sub->kind == SubqueryKind::kIn) {
    if (sub->correlated) co_return co_await search_rows(sub, state->root.get(), left);
    CO_RETURN_IF_ERROR(co_await keep_set(sub, state));
    state->root.reset();
    co_return look_up(*sub, *state->set, left);
  }
  CO_ASSIGN_OR_RETURN(Datum value, co_await read_value(sub, state->root.get()));
  if (!sub->correlated) {
    state->value = value;
    state->root.reset();
  }
  co_return value;
}

runtime::Task<Status> SubqueryRunner::keep_set(const SubPlan* sub, State* state) {
  KeptSet set;
  if (sub->compare.size() > 1) set.rows.emplace(sub->plan->width);
  CO_RETURN_IF_ERROR(co_await state->root->open());
  for (RowBatch batch;;) {
    CO_RETURN_IF_ERROR(co_await state->root->next(&batch));
    if (batch.rows() == 0) break;
    set.empty = false;
    for (size_t r = 0; r < batch.rows(); ++r) {
      bool null = false;
      size_t bytes = 0;
      hash_key(sub->key_types, batch.row(r).first(sub->key_types.size()), &key_, &null);
      set.has_null |= null;
      if (!null && set.keys.insert(key_).second) bytes += key_.size() + 40;
      if (set.rows) {
        set.rows->add(batch.row(r));
        bytes += set.rows->last_bytes();
      }
      CO_RETURN_IF_ERROR(held_.need(bytes));
    }
  }
  state->set = std::move(set);
  co_return Status();
}

// The value of an uncorrelated IN, as search_rows() would give it.
Datum SubqueryRunner::look_up(const SubPlan& sub, const KeptSet& set, std::span<const Datum> left) {
  if (set.empty) return Datum::of_bool(sub.negated);
  bool null = false;
  hash_key(sub.key_types, left, &key_, &null);
  if (!null && set.keys.contains(key_)) return Datum::of_bool(!sub.negated);
  if (!null && !set.has_null) return Datum::of_bool(sub.negated);
  bool unknown = !set.rows;
  for (size_t r = 0; !unknown && r < set.rows->rows(); ++r)
    unknown = equals_left_side(sub, set.rows->row(r), left) != false;
  return unknown ? Datum::null() : Datum::of_bool(sub.negated);
}

}  // namespace quorate::sql
